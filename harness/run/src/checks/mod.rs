//! What watches a run, judges it and measures it.

pub(crate) mod administration;
pub(crate) mod at_once;
pub(crate) mod checklist;
pub mod linearizability;
pub(crate) mod never;
pub(crate) mod oracles;
pub(crate) mod replay_verdict;
pub(crate) mod state_checks;
pub mod statistics;
pub mod stuck;

pub use administration::{Kinds, advice};
pub use checklist::Checklist;
pub use never::given::words_in;
pub use never::monitor::why_unexplorable;
pub use never::{expressions, paths};
pub use oracles::{Alarm, Oracle, Oracles, Weight};
pub use replay_verdict::ReplayVerdict;
pub use state_checks::agreement::{Agreement, Decisions};
pub use state_checks::log_positions::is_dummy;
pub use state_checks::members::Cluster;
pub use state_checks::scoped::Scoped;
