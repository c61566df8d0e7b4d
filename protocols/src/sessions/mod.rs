//! The use of clocks: a store whose followers lag, logical clocks on every message, and sessions in which a client
//! reads its own writes.
//!
//! **Sources:** L. Lamport, *Time, Clocks, and the Ordering of Events in a Distributed System*, CACM 1978, cited as
//! "Lamport"; C. Fidge 1988 and F. Mattern 1988 for vector clocks; S. Kulkarni et al., *Logical Physical Clocks*,
//! OPODIS 2014, cited as "HLC"; D. Terry et al., *Session Guarantees for Weakly Consistent Replicated Data*, PDIS 1994,
//! cited as "Terry et al."; M. Tyulenev et al., *Implementation of Cluster-wide Logical Clock and Causal Consistency in
//! MongoDB*, SIGMOD 2019, for a token that is a hybrid time.
//!
//! **System model:** no crashes; asynchronous, fair-loss links; wall clocks with any drift and any jumps.
//!
//! # The idea
//!
//! - n1 is the primary. It orders writes and gives each a hybrid time. Followers receive the entries later and apply
//!   them in order. The last nodes are clients, with a register each. They write at the primary and read at any
//!   follower.
//! - Followers lag, so a client might not find what it has just written. Therefore it sends a *token*, the time of the
//!   newest entry that it knows, and the follower waits until it has applied that entry.
//! - Everything that a node does is an event with three stamps: from Lamport's clock, a vector clock and a hybrid
//!   clock. Each message contains the stamps of the event that sent it. Only the tokens are necessary for the store.
//!   Monitors compare the stamps with the actual causal order.
//!
//! # Where to read what
//!
//! | file | rules |
//! |---|---|
//! | `stamps.rs` | the clocks of a process, and `happen`: IR1 and IR2 of Lamport, figure 5 of HLC |
//! | `process.rs` | a node's state; which rule handles what |
//! | `store.rs` | primary and followers: `on_write`, `replicate`, `on_append`, `serve` |
//! | `client.rs` | writes, reads and the token |
//! | `invariants.rs` | what must hold after every event |
//! | `bugs.rs` | each rule's mistake |
//!
//! # Ours
//!
//! A call of a handler is one event: receiving, computing and sending have the same stamp. A client has one operation
//! open at a time, and repeats it until it is answered.
//!
//! # Left out
//!
//! Crashes and disks: a clock that must not go backwards would have to be durable. Changes of the primary. Writes
//! Follow Reads and Monotonic Writes hold because one node orders all writes.

mod bugs;
mod client;
mod figure;
mod invariants;
mod message;
mod outcome;
mod process;
mod registration;
mod stamps;
mod store;
mod units;

pub use process::Sessions;
use process::{Note, Process};
