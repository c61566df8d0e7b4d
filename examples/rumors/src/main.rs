//! The command line of Orrery for this protocol: `cargo run -- run scenarios/first.toml`.

mod protocol;

fn main() -> std::process::ExitCode {
    orrery::Cli::new().with(orrery::harness::registered::<protocol::Rumors>()).main()
}
