# Publishes the lab and the manual. In the repository's settings, the source of Pages must be "GitHub Actions".
name: pages
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: pages
jobs:
  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install && rustup target add wasm32-unknown-unknown
      - uses: mamba-org/setup-micromamba@v3
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - run: packaging/site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: dist/site
  deploy:
    needs: site
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
