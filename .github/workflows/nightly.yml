# The rates of the searches, and the tests of other people's code. No change waits for this workflow.
name: nightly
on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: nightly
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "steps=$(.ci/nightly --list | jq --raw-input . | jq --slurp --compact-output .)" >>"$GITHUB_OUTPUT"
  # Each step has a job of its own, because GitHub ends a job after six hours.
  step:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Install the Rust of rust-toolchain.toml
        run: rustup toolchain install
      - uses: mamba-org/setup-micromamba@v3
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      # Slurm's daemons start as root.
      - if: matrix.step == 'slurm'
        run: sudo env "HOME=$HOME" "PATH=$PATH" .ci/nightly slurm
      - if: matrix.step != 'slurm'
        run: .ci/nightly "$STEP"
        env:
          STEP: ${{ matrix.step }}
