name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        command:
          - npm test
          - npm test -- all --file tests/scripts/
          - npm test -- all --file tests/archive/
          - npm test -- all --file examples/installation
          - npm test -- all --file e2e/project/
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # Some tests run earlier versions.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      # The built-in cluster needs root, and with CI=true a skipped tier fails.
      - run: sudo env "PATH=$PATH" CI=true ${{ matrix.command }}

  audit:
    # The lockfile of components/ is a subset of this one.
    name: Known vulnerabilities in dependencies
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
      - run: npm audit --omit=dev --audit-level=high

  eks-example:
    # The AWS SDKs are too large for npm test.
    name: Type check of examples/eks
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
      - run: npm ci && npm run package
      - run: npm install && npx tsc
        working-directory: examples/eks

  kind:
    name: Without root, on Kubernetes ${{ matrix.kubernetes }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        # The oldest and newest versions in docs/production.md.
        kubernetes: [1.34.3, 1.38.0]
    env:
      KIND_IMAGE: kindest/node:v${{ matrix.kubernetes }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
          cache: npm
      - run: npm run up
      - run: npm run shell -- etcd-cluster doctor
      - run: npm run down
      - run: npm test -- check
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: report-${{ matrix.kubernetes }}
          path: etcd-check-*-report.json
