//! Tests in one program: each program links everything.
//!
//! These modules cover every protocol, also a new one. They try a sample, and everything with `ORRERY_ALL=1 cargo thorough`.
//!
//! | module | what it requires |
//! |---|---|
//! | `registry` | Handlers are pure, a seed or a copy gives the same run, and unknown parameters are refused. `parameters.toml` and `sweeps.toml` there have further refused values and sweeps; a protocol needs no row. |
//! | `invariants` | Some scenario checks each invariant, and some run makes it fail. It tries the protocol's introductory scenario and the tokens of its planted bugs; other runs need a line in `witnesses.txt` there. |
//! | `shrunk` | A shrunk failure of a planted bug does not fail without that bug. |
//! | `agreement` | `run`, `sweep`, `hunt` and `explore` do not contradict each other. |
//! | `crashes` | The crash of any one node gives no runaway, and no note about another node or fault. |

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

/// Whether the long tests have their full sizes, as at night.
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

/// The size of a long test: `few`, or `all` if `ORRERY_ALL` is set.
fn sample<T>(few: T, all: T) -> T {
    if tests_all() { all } else { few }
}

/// Whether a long test over all names takes this one: the four core protocols, and about one in `one_in` of the others.
/// The sum of a name's bytes decides, so a new name does not change the sample.
fn is_in_sample(name: &str, one_in: u32) -> bool {
    const CORE: [&str; 8] = [
        "raft",
        "paxos",
        "gossip",
        "2pc",
        "raft/election",
        "paxos/first-decree",
        "gossip/small",
        "commit/transfer",
    ];
    tests_all() || CORE.contains(&name) || name.bytes().map(u32::from).sum::<u32>() % one_in == 0
}
