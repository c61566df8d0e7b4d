//! The program `orrery`, with the protocols and scenarios that come with it.

use std::process::ExitCode;

/// Worlds consist of many small allocations, and a sweep creates thousands of worlds.
#[cfg(feature = "allocator")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    orrery::Cli::builtin().main()
}
