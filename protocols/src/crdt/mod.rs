//! Conflict-free replicated data types: replicas apply updates immediately, without coordination, and agree once they
//! have received the same updates.
//!
//! **Sources:** M. Shapiro, N. Preguica, C. Baquero and M. Zawirski, *Conflict-free Replicated Data Types*, SSS 2011,
//! and *A comprehensive study of Convergent and Commutative Replicated Data Types*, INRIA RR-7506, 2011. P. Almeida, A.
//! Shoker and C. Baquero, *Delta state replicated data types*, J. Parallel Distrib. Comput. 111, 2018. RGA: H.-G. Roh,
//! M. Jeon, J.-S. Kim and J. Lee, *Replicated abstract data types*, J. Parallel Distrib. Comput. 71(3), 2011.
//!
//! **System model:** asynchronous, fair-loss links; replicas may crash and lose everything. An update may be lost if
//! its replica crashes before another one has received it.
//!
//! # The idea
//!
//! The states of a type form a *join semilattice*: any two states have a least upper bound, and the result of joining
//! states does not depend on their order or on repetitions. An update always moves a state up. So it is enough that
//! replicas regularly send each other their states (`exchange = "state"`), or the *deltas* that have not been
//! acknowledged yet (`delta`). Replicas that send *operations* (`op`) need a channel that delivers each operation once
//! and after those on which it depends.
//!
//! | `kind` | concurrent updates |
//! |---|---|
//! | `g-counter`, `pn-counter` | add up |
//! | `g-set`, `2p-set` | unite; what is removed stays removed |
//! | `or-set` | an addition wins over a removal that did not know of it |
//! | `lww` | the later one wins, by the clocks; the higher replica of equal ones |
//! | `mv` | are both kept |
//! | `rga` | letters put at one place stand one behind the other, the newer ones first |
//!
//! **Kept:** all of that. **Ours:** one protocol for all types; version vectors beside every state, by which a rule
//! knows what a replica has received; a replica that restarts has a new name. **Left out:** garbage collection of
//! tombstones, types within types.
//!
#![doc = include_str!("details.md")]

mod assertions;
mod bugs;
mod deltas;
mod dot;
mod figure;
mod fingerprint;
mod invariants;
mod meaning;
mod message;
mod ops;
mod outcome;
mod parameters;
mod registration;
mod replica;
mod state;
mod variants;

pub use dot::{Dot, ReplicaId, Versions};
pub use invariants::Convergence;
pub use meaning::{Made, meaning};
use message::Note;
pub use message::{ElementId, Update, Value};
pub use parameters::Kind;
pub use registration::Crdt;
use replica::Replica;
pub use state::State;
