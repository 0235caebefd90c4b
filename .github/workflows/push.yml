name: push
on: [push, pull_request]
permissions:
  contents: read
jobs:
  linux:
    uses: ./.github/workflows/debian.yml
    with: { command: .ci/run }
  laptop:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: 26 }
      - run: npm ci
      # As on a laptop, a test that needs a program of Linux is skipped.
      - run: npm test
        env: { CI: 'false' }
      - run: node dist/test/run.js --only heavy --brief unit
        env: { CI: 'false' }
