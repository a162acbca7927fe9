# ./test --full, the suites of ./test --all, and a whole release with its check of advisories. See docs/contributors/release.md.
name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100.1-bookworm
      # The tests create namespaces and mounts.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          job: test
      - run: CI=true ./test --full

  suites:
    # GitHub ends a job after six hours.
    strategy:
      fail-fast: false
      matrix:
        share: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100.1-bookworm
      # The tests create namespaces and mounts.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          job: suites
      # Debian 12 lacks the programs of three suites, and the call drill needs six cores. Each of them leaves a warning on the page
      # of the run. Any other suite fails if it is skipped or not measurable.
      - run: >-
          CI=true ./test --suites ${{ matrix.share }}/${{ strategy.job-total }}
          --may-skip push --may-skip deployment --may-skip kubernetes --may-skip web-call-drill

  windows:
    uses: ./.github/workflows/windows.yml

  release:
    needs: windows
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100.1-bookworm
      # The tests create namespaces and mounts.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
        with:
          job: release
      - uses: actions/download-artifact@v4
        with:
          name: windows-desktop
          path: target/windows
      - run: .github/trial-release target/windows/alphorn-desktop.exe
