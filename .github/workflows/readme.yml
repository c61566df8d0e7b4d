# The README's two commands, on the systems that `.ci/run` does not cover.
name: readme
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  readme:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-latest, windows-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install
      - run: cargo run -- run raft --crash leader
      - run: cargo test --workspace
      # The image has a JDK and Node.js.
      - if: runner.os == 'macOS'
        uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - if: runner.os == 'macOS'
        name: Start Go, Java and Node.js in the sandbox
        run: cargo install --locked --debug cargo-nextest && cargo thorough --test sandbox
        env:
          ORRERY_REQUIRE_TOOLS: 1
