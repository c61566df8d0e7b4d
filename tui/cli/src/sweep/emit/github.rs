//! A sweep as a GitHub workflow.

use crate::CliError;

use super::{Job, indented};

/// The largest number of jobs in a matrix on GitHub.
const MATRIX: u64 = 256;

impl Job {
    /// A workflow with a matrix of shards, and a job that merges them.
    pub(super) fn github(&self) -> Result<String, CliError> {
        let Self { sweep, name, shards, .. } = self;
        if MATRIX < *shards {
            return Err(CliError::Input(format!(
                "GitHub runs at most {MATRIX} jobs of a matrix: write `--shards {MATRIX}` or less"
            )));
        }
        let numbers: Vec<String> = (1..=*shards).map(|number| number.to_string()).collect();
        let numbers = numbers.join(", ");
        // The scenario has a step of its own, because GitHub limits a step with an expression to 21,000 characters.
        let file = self.file.as_ref().map_or_else(String::new, |_| {
            let script = indented(&format!("mkdir -p {name}\n{}", self.write_file()), 10);
            format!("      - run: |\n{script}")
        });
        // GitHub replaces `${{ .. }}`. The empty word that prevents this means nothing to a shell.
        let typed = sweep.replace("${{", "$''{{");
        Ok(format!(
            r"# A sweep as a GitHub workflow of {shards} shards, for a repository whose program is Orrery or made with its library.
#     orrery sweep {sweep}
# Keep it as .github/workflows/{name}.yml and start it by hand. The job `merge` prints the report, and fails if the sweep does.
name: {name}
on: workflow_dispatch
jobs:
  shard:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        shard: [{numbers}]
    steps:
      - uses: actions/checkout@v5
      - run: cargo build --release
{file}      - run: |
          code=0
          cargo run --release -- sweep {typed} \
            --shard ${{{{ matrix.shard }}}}/{shards} --progress ${{{{ matrix.shard }}}}.sweep || code=$?
          # 1 and 3 tell what the runs came to: the job `merge` judges that.
          case $code in 1 | 3) exit 0 ;; *) exit $code ;; esac
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: {name}-${{{{ matrix.shard }}}}
          path: ${{{{ matrix.shard }}}}.sweep
  merge:
    needs: shard
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with:
          pattern: {name}-*
          merge-multiple: true
      - run: cargo build --release
      - run: cargo run --release -- merge *.sweep
"
        ))
    }
}
