# Attaches the wheel and the VS Code extension to the release of a tag.
name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  attach:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: pipx run build --wheel
      - run: npm ci && npx vsce package --allow-missing-repository --out "$GITHUB_WORKSPACE/dist/planc.vsix"
        working-directory: grammar/editors/vscode
      - run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1 || gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md."
          gh release upload "$GITHUB_REF_NAME" dist/* --clobber
        env:
          GH_TOKEN: ${{ github.token }}
