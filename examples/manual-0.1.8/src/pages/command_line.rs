//! `docs/test/command-line.md`

use crate::starter::test;

fn main() -> std::process::ExitCode {
    orrery::Cli::new().with_test("mine", test()).main()
}
