name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
      - run: npm ci
      - name: Check the tag
        run: npx tsx tools/release/main.ts "$GITHUB_REF_NAME"
      - name: Check the version of the other packages
        run: npx mocha tests/unit/package.test.ts
      - run: npm run package
      - name: Write the checksum
        working-directory: dist
        run: |
          tarball="etcd-cluster-${GITHUB_REF_NAME#v}.tgz"
          sha256sum "$tarball" > "$tarball.sha256"
      - uses: actions/upload-artifact@v4
        with:
          name: package
          path: dist/etcd-cluster-*.tgz*
          if-no-files-found: error
          overwrite: true

  # Only this job may write, and it runs no code of the repository or of a dependency.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: package
      - name: Attach the tarball and its checksum
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          TAG: ${{ github.ref_name }}
          CHANGELOG: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/CHANGELOG.md
        # The release stays a draft until it has both files. After an interrupted run, the draft exists already.
        run: |
          sha256sum --check ./*.sha256
          if ! gh release view "$TAG"; then
            gh release create "$TAG" --draft --verify-tag --title "$TAG" --notes "Read the [upgrade notes]($CHANGELOG) first."
          fi
          gh release upload "$TAG" --clobber ./*.tgz ./*.sha256
          gh release edit "$TAG" --draft=false
