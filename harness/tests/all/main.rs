//! All of the tests but one in one program: each program links everything, and builds the engine for its nodes again.

#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]

mod abridged;
mod adaptive;
mod administration;
mod classics;
mod determinism;
mod evidence;
mod explore;
mod explored_cases;
mod fault_models;
mod figures;
mod goals;
mod groups;
mod handle;
mod hunt;
mod invariants;
mod kinds;
mod layers;
mod long_logs;
mod long_maps;
mod lost_responses;
mod messages;
mod oracles;
mod own_models;
mod progress;
mod properties;
mod races;
mod rare_paths;
mod recordings;
mod recoveries;
mod runs;
mod saved;
mod saved_counter;
mod sessions;
mod settings;
mod shrinking;
mod shrinking_fairly;
mod shrinking_faults;
mod shrinking_orders;
mod state_checks;
mod stories;
mod story_rows;
mod stuck_states;
mod support;
mod swarms;
mod sweeps;
mod test_reports;
mod upgrades;
mod useless_nodes;
mod writebacks;

/// A test's size: `quick` for `cargo test`, and `full` for `cargo thorough`.
fn size<T>(quick: T, full: T) -> T {
    if cfg!(feature = "thorough") { full } else { quick }
}

/// Whether the long tests have their full sizes, as at night.
#[expect(clippy::disallowed_methods, reason = "it decides which runs are made, not what happens")]
fn tests_all() -> bool {
    std::env::var_os("ORRERY_ALL").is_some()
}

/// The size of a long test: `few`, or `all` if `ORRERY_ALL` is set.
fn sample<T>(few: T, all: T) -> T {
    if tests_all() { all } else { few }
}
