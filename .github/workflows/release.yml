name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  check:
    uses: ./.github/workflows/debian.yml
    with: { command: .ci/run }
  publish:
    needs: check
    runs-on: ubuntu-24.04
    permissions: { contents: write, packages: write }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: 26 }
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - run: .ci/publish
        env:
          GH_TOKEN: ${{ github.token }}
