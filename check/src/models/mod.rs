//! Ready-made models.

// A new model needs a file in this folder, the names of its operations in `linearizability/words.rs`, an entry in
// `linearizability/subjects.rs`, and a line in `docs/test/checking.md`.
//
// The tests compare each checker with its definition on a few hundred small random histories. Before you change a checker, compare
// 10,000 for each model: `ORRERY_CASES=10000 cargo test --release -p orrery-check --test check`.
// The readers of files must not keep what they have read, so a test gives them 200 MB of each kind if `ORRERY_ALL` is set.

pub mod bag;
pub mod container;
pub mod counter;
pub mod keyed;
pub mod kv;
pub(crate) mod monitors;
pub mod multi_register;
mod phrases;
mod pieces;
pub mod power_set;
mod prefixes;
mod provenance;
pub mod register;
pub mod semaphore;
pub mod set;
pub mod token;
