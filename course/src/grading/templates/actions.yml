name: Tests
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: sudo apt-get update && sudo apt-get install --yes @PACKAGES@
      - id: cache
        uses: actions/cache/restore@v5
        with:
          path: ${{ runner.temp }}/orrery
          key: orrery-${{ hashFiles('.github/orrery/**') }}
      - name: Install Orrery
        if: steps.cache.outputs.cache-hit != 'true'
        run: sh .github/orrery/install.sh "$RUNNER_TEMP/orrery"
      # The cache is saved here, because the job fails as long as points are missing.
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/orrery
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - name: Test with the public seeds
        run: $RUNNER_TEMP/orrery/bin/orrery test --all
