# Builds the desktop program with Microsoft's linker. Start it by hand on a tag to get the program for a release.
name: Windows

on:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: windows-2022
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - run: desktop/build
      - uses: actions/upload-artifact@v4
        with:
          name: windows-desktop
          path: desktop/target/release/alphorn-desktop.exe
          if-no-files-found: error
