# Runs `pulumi up` once a month, so that what only it renews does not end: the certificates of `tls: generated`. For GitHub Actions: copy this
# to .github/workflows/ of your repository, and set the stack, its backend and how it reaches the Kubernetes cluster. The job fails, and
# GitHub writes to you, when the rollout does not end well. It rolls out whatever the branch holds, as your own `pulumi up` would.
name: pulumi up, monthly
on:
  schedule:
    - cron: "17 4 3 * *"
  workflow_dispatch:
concurrency: pulumi-production
jobs:
  up:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      PULUMI_STACK: production
      PULUMI_BACKEND_URL: ${{ secrets.PULUMI_BACKEND_URL }}
      PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
      - uses: pulumi/actions@v6 # without a command it installs the CLI
      - run: npm ci
      - run: install -m 600 -D /dev/stdin ~/.kube/config <<<"$KUBECONFIG_CONTENT"
        env:
          KUBECONFIG_CONTENT: ${{ secrets.KUBECONFIG_CONTENT }}
      - run: pulumi up --yes --skip-preview --non-interactive
