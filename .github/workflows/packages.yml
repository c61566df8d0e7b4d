# Builds and tries the packages on each system, and attaches them to a draft of the tag's release.
name: packages
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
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
      - uses: actions/upload-artifact@v6
        with:
          name: site
          path: dist/site
          if-no-files-found: error
  build:
    needs: site
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: linux, runner: ubuntu-24.04 }
          - { system: macos, runner: macos-latest }
          - { system: windows, runner: windows-latest }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install && rustup component add llvm-tools
      - name: The tag names the version
        if: github.ref_type == 'tag'
        run: grep -x "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: actions/download-artifact@v7
        with:
          name: site
          path: target/site
      - run: python packaging/build ${{ matrix.system }} --site target/site --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - if: matrix.system == 'linux'
        run: sudo apt-get update && sudo apt-get install --yes redis-server
      - run: python packaging/try
      - if: matrix.system == 'windows'
        run: cargo test --locked --package orrery-sandbox --test windows
      - uses: actions/upload-artifact@v6
        with:
          name: packages-${{ matrix.system }}
          path: dist/
          if-no-files-found: error
  release:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: packages-*
          path: dist
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" dist/orrery* dist/students/* --draft --verify-tag --repo "$GITHUB_REPOSITORY"
        env:
          GH_TOKEN: ${{ github.token }}
