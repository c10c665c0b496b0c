# A GitHub Actions workflow that runs `pulumi up` monthly, because nothing else renews the certificates of `tls: generated`.
# Copy it to .github/workflows/ and set the stack, its backend and the kubeconfig.
# If the project is not at the repository's root, set working-directory.
# Like any `pulumi up`, it deploys everything on the branch. If the rollout fails, the job fails and GitHub notifies you.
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
    defaults:
      run:
        working-directory: .
    env:
      PULUMI_STACK: production
      PULUMI_BACKEND_URL: ${{ secrets.PULUMI_BACKEND_URL }}
      PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: pulumi/actions@v6 # without a command, this only installs the CLI
      - run: npm ci
      - run: install -m 600 -D /dev/stdin ~/.kube/config <<<"$KUBECONFIG_CONTENT"
        env:
          KUBECONFIG_CONTENT: ${{ secrets.KUBECONFIG_CONTENT }}
      - run: pulumi up --yes --skip-preview --non-interactive
