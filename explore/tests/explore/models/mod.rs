//! Models with known numbers of states. The benchmarks in `evidence` include this folder too.

mod paxos;
mod tcommit;
mod two_phase;
mod two_phase_nodes;

pub(crate) use paxos::Paxos;
pub(crate) use tcommit::TCommit;
pub(crate) use two_phase::TwoPhase;
pub(crate) use two_phase_nodes::TwoPhaseNodes;
