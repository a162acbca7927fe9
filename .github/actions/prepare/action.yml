name: Prepare
description: Adds Node, micromamba and Debian's packages to the container with the compiler.
inputs:
  job:
    description: The argument of .github/prepare.
    required: true
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v5
      with:
        node-version: 26.15.1
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - run: .github/prepare "$JOB"
      shell: bash
      env:
        JOB: ${{ inputs.job }}
