//! What watches a run, judges it and measures it.

pub(crate) mod administration;
pub(crate) mod at_once;
pub(crate) mod checklist;
pub(crate) mod linearizability;
pub(crate) mod never;
pub(crate) mod oracles;
pub(crate) mod replay_verdict;
pub(crate) mod state_checks;
pub mod statistics;
pub(crate) mod stuck;
