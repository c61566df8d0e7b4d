//! Tests of the engine's rules. Each is a short story with puppets: nodes that follow a script and keep a diary.

// The lint ignores an `expect` that is closer to the macro, which makes the thread-local counter in `purity.rs`.
#![expect(clippy::disallowed_macros, reason = "one of the leaks that are to be caught")]

mod behind;
mod buggify;
mod byzantine;
mod clients;
mod clocks;
mod clogs;
mod connections;
mod disk;
mod disk_faults;
mod disturbances;
mod erased;
mod laws;
mod lost_responses;
mod network;
mod nodes;
mod partitions;
mod pipeline;
mod plan;
mod predicate;
mod purity;
mod recovery;
mod replayed;
mod setup;
mod slow;
mod support;
mod ties;
mod topology;
mod upgrade_items;
