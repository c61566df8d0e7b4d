//! Paxos: processes that may fail choose a single value, although messages may be lost.
//!
//! **Sources:** L. Lamport, *Paxos Made Simple*, 2001, cited by its sections (§2.2); L. Lamport, *The
//! Part-Time Parliament*, 1998, where the same algorithm is called the synod; his TLA+ specification
//! `Paxos`, whose actions Phase1a to Phase2b are the rules here.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links. Safety requires no clocks.
//! Progress requires a majority of the acceptors, and one proposer without competition for four message delays.
//!
//! # The idea
//!
//! Several processes may propose a value, but only one value may ever be chosen. A value is chosen when a *majority of
//! acceptors* have accepted the same proposal of it, because two majorities share an acceptor. But several proposals
//! may each reach only a few acceptors, so acceptors must be able to accept more than one. Therefore proposals are
//! *numbered*, and the rules ensure that once a value is chosen, every higher-numbered proposal has that value:
//!
//! - **Phase 1.** A proposer asks the acceptors to promise that they will ignore proposals with lower numbers, and to
//!   report what they have accepted. With the responses of a majority, it knows every value that has been chosen, or may
//!   still be chosen, with a lower number.
//! - **Phase 2.** It asks them to accept the value of the *highest-numbered* reported proposal, or its own value if
//!   none was reported. An acceptor accepts unless it has promised a higher number since.
//!
//! The chosen value is not stored in one place. It is a fact about the disks of a majority, and learners find it out.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `process.rs` | §2.5 | which agents a process plays, what is on its disk, which rule handles what |
//! | `proposer.rs` | §2.2, §2.4 | `prepare` (1a), `choose_value` (P2c), `accept` (2a), `hear_of`, `retry` |
//! | `acceptor.rs` | §2.2 | `handle_prepare` (1b), `handle_accept` (2b) |
//! | `learner.rs` | §2.3 | `handle_accepted`, `learn` |
//! | `message.rs` | | every message and what its fields mean |
//! | `invariants/` | §2.1, §2.2 | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Kept
//!
//! Proposers, acceptors and learners are separate agents, and a process may have any of these roles. Stable storage
//! contains what acceptors promise and accept, and the numbers that proposers use (§2.5). Both ways to learn (§2.3). An
//! optional distinguished proposer (§2.4), which may execute phase 1 before any client proposes a value.
//!
//! # Ours
//!
//! - A number consists of a round and the proposer's id, so that numbers are unique (§2.5 leaves this open).
//! - An acceptor that accepts a proposal thereby also promises its number, as in the TLA+ specification. In the paper,
//!   acceptors remember the highest number *accepted* separately from the highest *promised*.
//! - Agents of the same process communicate without messages. What one tells another takes effect when it is durable,
//!   as for agents of other processes.
//! - The parameter `quorum` replaces the majority of both phases by any number of acceptors, also by too few.
//! - A process also abandons its number when its own acceptor promises a higher one.
//! - An acceptor whose disk was lost does not take part again, as in *Paxos Made Live* (Chandra, Griesemer and Redstone
//!   2007, §5.1). Its journal is then empty although a write has reached it. One that crashed before its first sync has
//!   promised nothing, and takes part.
//!
//! # Left out
//!
//! - A sequence of decisions: that is Multi-Paxos.
//! - Different quorums for the two phases: that is Flexible Paxos.
//! - Learners do not ask for missing messages. A learner that misses one learns the value when a proposer proposes
//!   again.
//!
#![doc = include_str!("details.md")]

mod acceptor;
mod ballot;
mod base;
mod bugs;
mod conformance;
mod figure;
mod given;
mod invariants;
mod learner;
mod message;
mod process;
mod proposer;
mod registration;
mod statistics;
mod units;
mod variants;

use ballot::{Ballot, Proposal};
use message::Message;
pub use process::Paxos;
use process::{Learning, Note, Process, Record, Timer};
