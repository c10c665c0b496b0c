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
  static:
    name: Lint, types and unit tests
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
          cache: npm
      # The package prometheus has promtool, which tests the alerts.
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends prometheus shellcheck
      - run: npm ci
      - run: npm run lint
      - run: npm run typecheck
      - run: npm run test:unit

  check:
    name: Check on Kubernetes ${{ matrix.kubernetes }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        # The oldest and newest versions in docs/production.md. The images belong to the release of kind below.
        kubernetes: [1.33.7, 1.35.0]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
          cache: npm
      # Without a command, this only installs the CLI.
      - uses: pulumi/actions@v6
      - uses: helm/kind-action@v1
        with:
          version: v0.31.0
          cluster_name: check
          node_image: kindest/node:v${{ matrix.kubernetes }}
          kubectl_version: v${{ matrix.kubernetes }}
      - run: npm ci
      - run: npx --no-install etcd-cluster check --context kind-check
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: report-${{ matrix.kubernetes }}
          path: etcd-check-*-report.json
