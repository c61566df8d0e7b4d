name: Autograding Tests
on: [push, repository_dispatch, workflow_dispatch]
permissions:
  actions: read
  checks: write
  contents: read
jobs:
  run-autograding-tests:
    if: github.actor != 'github-classroom[bot]'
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
      - name: Grade
        id: grade
        run: bash .github/orrery/grade.sh
      - name: Report the points
        uses: classroom-resources/autograding-grading-reporter@v1
        env:
          @RESULTS@
        with:
          runners: @RUNNERS@
