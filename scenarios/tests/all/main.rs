//! Tests in one program: each program links everything.

#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]

mod agreement;
mod aimed;
mod answers;
mod catalogue;
mod citations;
mod conformance;
mod crashes;
mod damage;
mod experiments;
mod explore;
mod format;
mod golden;
mod hunts;
mod invariants;
mod known_answers;
mod large;
mod lasting;
mod lessons;
mod limits;
mod members;
mod monitors;
mod offered;
mod options;
mod protocols;
mod rare;
mod real_bugs;
mod recordings;
mod reference;
mod registry;
mod schema;
mod scripts;
mod settings;
mod shrunk;
// For its unit test. The crate `systems` has no test program of its own.
#[allow(dead_code, reason = "the test does not call every method")]
#[path = "../../../protocols/systems/src/service/slab.rs"]
mod slab;
mod starters;
mod state_checks;
mod support;
mod time_travel;

/// Whether the tests over all protocols take every case, and not a sample.
#[expect(clippy::disallowed_methods, reason = "it decides which runs are made, not what happens")]
fn tests_all() -> bool {
    std::env::var_os("ORRERY_ALL").is_some()
}

/// With the system's allocator, these tests spend a sixth of their time there.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A test's size: `quick` for `cargo test`, and `full` for `cargo thorough`.
fn size<T>(quick: T, full: T) -> T {
    if cfg!(feature = "thorough") { full } else { quick }
}
