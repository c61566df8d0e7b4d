//! The program `orrery`, with the protocols and scenarios that come with it.
//!
//! Its allocator, mimalloc, saves a tenth of a sweep. jemalloc saves a little more, but adds a minute to the build and
//! lacks some platforms.

use std::process::ExitCode;

/// Worlds consist of many small allocations, and a sweep creates thousands of worlds.
#[cfg(feature = "allocator")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A run watches the memory between its events. If an allocation fails nonetheless, Rust prints that reason and aborts. The
/// program then exits with the code for `unknown`. Without a limit on addresses an abort has other causes, and stays what it is.
#[cfg(target_os = "linux")]
fn end_as_unknown_without_memory() {
    use std::sync::Arc;

    const UNKNOWN: i32 = 3;
    if orrery_run::support::address_limit().is_some() {
        let always = Arc::new(true.into());
        let signal = signal_hook::consts::SIGABRT;
        // If the system refuses the handler, the abort remains.
        let _ = signal_hook::flag::register_conditional_shutdown(signal, UNKNOWN, always);
    }
}

fn main() -> ExitCode {
    #[cfg(target_os = "linux")]
    end_as_unknown_without_memory();
    let main = || orrery::Cli::builtin().main();
    // The main thread of Windows has an eighth of the stack that it has elsewhere.
    if cfg!(windows)
        && let Ok(thread) = std::thread::Builder::new().stack_size(8 << 20).spawn(main)
    {
        return thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    }
    main()
}
