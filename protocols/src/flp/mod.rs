//! FLP: every deterministic consensus protocol has an asynchronous run in which it never decides, even if no process
//! crashes.
//!
//! **Sources:** M. Fischer, N. Lynch and M. Paterson, *Impossibility of Distributed Consensus with One
//! Faulty Process*, JACM 32 (2), 1985, cited by its sections and lemmas; H. Völzer, *A constructive proof for FLP*,
//! Information Processing Letters 92, 2004, for the idea to look at runs in which one process is silent.
//!
//! **System model:** that of the paper. A step is an *event*: a process receives a message, or nothing, and sends
//! messages. Messages wait in a buffer for as long as the scheduler likes, and none is lost. There are no clocks.
//!
//! # The idea
//!
//! Three processes agree on a bit with Paxos (`consensus`). The protocol tolerates one failure, so from each
//! configuration any two processes can decide without the third. A configuration is *bivalent* if both values can still
//! be decided. Lemma 3 of the paper says: from a bivalent configuration, whatever message is due, there are steps after
//! which it has been received and the configuration is still bivalent. So a scheduler that always chooses these steps
//! delivers every message and gives every process its turn, but the processes never decide.
//!
//! The scheduler (`n4`, which has the message buffer) does not know the steps of the lemma. It *searches* for them,
//! using the code of the protocol, which the adversary in the proof may do too. The processes take turns, and the
//! oldest message of each is due. If both values remain possible after its receipt, it is delivered. Otherwise, other
//! steps happen first. Two schedules that decide differently prove that a configuration is bivalent
//! ([`configuration`]). The monitor `Bivalent` repeats this proof after each step, from the states of the actual
//! processes.
//!
//! # What ends it
//!
//! After a chosen number of steps, the scheduler becomes fair and the processes get a reliable *failure detector*,
//! which names the same leader to all (Chandra and Toueg 1996, Ω). They then decide within a few turns. With such a
//! detector from the start, the scheduler fails immediately.
//!
//! # Where to read what
//!
//! | the paper (§2) | here |
//! |---|---|
//! | a process with an input bit, and an output that is written once | `consensus.rs::Process`: Paxos on one bit, without timers |
//! | the message buffer; *receive* may return a message or nothing | `scheduler.rs`: it holds all messages, and sends a process its `Step` |
//! | event, configuration | `configuration.rs::Event`, `Configuration` |
//! | bivalence | `Configuration::reachable`, which tries only schedules in which one process is silent and another leads |
//! | lemma 3 | `Configuration::postpone`: a breadth-first search for its steps |
//! | lemma 2, a bivalent initial configuration | the parameter `inputs` |
//!
//! # Left out
//!
//! Crashes. The schedule needs none, which makes the result stronger than its name suggests. Unbounded ballots: the
//! numbers grow by three each time.

pub mod configuration;
mod consensus;
mod figure;
mod node;
mod scheduler;

use consensus::Content;
pub use node::{Flp, Member, Parameters};
