//! The command line of Orrery for this protocol: `cargo run -- --help`.

mod protocol;

pub(crate) use protocol::test;

use orrery::CommandLine;

fn main() -> std::process::ExitCode {
    protocol::Store::cli().main()
}
