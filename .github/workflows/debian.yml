# Runs a script of .ci/ where it is at home: as root on Debian 12, with namespaces and loop devices.
name: debian
on:
  workflow_call:
    inputs:
      command: { type: string, required: true }
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /dev:/dev --volume /var/tmp
    steps:
      # The tests build the last release from the history.
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-java@v5
        with: { distribution: temurin, java-version: 25 }
      - uses: actions/setup-go@v6
        with: { go-version-file: test/compat/go/go.mod }
      - run: chown -R root . && ${{ inputs.command }}
