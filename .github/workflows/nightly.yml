name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  full:
    # In parts, because GitHub ends a job after six hours.
    strategy:
      fail-fast: false
      matrix:
        layers:
          - lint newcomer node20 jute unit slow sim cost
          - e2e interop differential helm console
          - fault vip soak drill apps
          - package macos wine arm64
          - seeds
          - k8s
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/full ${{ matrix.layers }}
  arm64-soak:
    runs-on: ubuntu-24.04-arm
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: 26 }
      - run: npm ci
      - run: npm run soak -- --minutes 60
