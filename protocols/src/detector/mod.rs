//! Failure detectors that use heartbeats. They suspect a process if it is silent for longer than a fixed timeout, or
//! for longer than its earlier heartbeats make likely.
//!
//! **Sources:** T. Chandra and S. Toueg, *Unreliable Failure Detectors for Reliable Distributed Systems*, JACM 1996,
//! figure 10, cited as "Chandra & Toueg"; N. Hayashibara, X. Défago, R. Yared and T. Katayama, *The φ Accrual Failure
//! Detector*, SRDS 2004, cited as §IV; W. Chen, S. Toueg and M. Aguilera, *On the Quality of Service of Failure
//! Detectors*, DSN 2000, for what is measured.
//!
//! **System model:** crash-recovery, asynchronous, fair-loss links, and clocks that only measure durations. A process
//! keeps one number on disk, its restart count. No detector in such a system is always right, because a slow process
//! cannot be distinguished from a failed one.
//!
//! # The idea
//!
//! - Each process sends all others a heartbeat every `interval`.
//! - *Heartbeat*: a process that is silent for `timeout` is suspected. A short timeout causes wrong suspicions, and a
//!   long one detects failures late. The timeout may grow after each mistake. There are then only finitely many
//!   mistakes, provided that delays have any bound (Chandra & Toueg).
//! - *φ accrual*: the recent intervals between heartbeats determine how likely a longer one is, and φ is -log10 of that
//!   probability. If intervals are distributed as assumed, one suspicion in ten is wrong at φ = 1, and one in a hundred
//!   million at φ = 8. A process is suspected when its φ exceeds `threshold`. This happens early on a network with
//!   little jitter, and late on one with much.
//! - A process that was paused itself has received no heartbeats, which says nothing about the others.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `process.rs` | Chandra & Toueg; §IV.A | `beat`, `on_heartbeat`, `on_deadline`, `look_at_oneself` |
//! | `estimate.rs` | §IV.A, §IV.B | the window of intervals, φ, and when it reaches the threshold |
//! | `tail.rs` | §IV.B | the tail of the normal law in fixed point |
//! | `invariants.rs` | | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Kept
//!
//! Fixed timeouts, which may grow after mistakes; φ from a window of intervals under a normal
//! distribution (the paper) or an exponential one (Cassandra).
//!
//! # Ours
//!
//! - φ is not computed continuously. When a heartbeat arrives, the time at which φ will reach the threshold is
//!   computed.
//! - Heartbeats are numbered, so that late ones and duplicates are ignored.
//! - The deviation has a lower bound (`least_deviation`, as in Akka). Without it, on a network without jitter, a
//!   heartbeat that is a microsecond late would have a probability of one in a million.
//! - An interval above `outage` counts as an outage rather than as jitter, and is not added to the window (as in
//!   Cassandra).
//! - A process that is more than `own_pause` late with its own heartbeat was paused (Cassandra checks itself in a
//!   similar way). The heartbeats that waited for it arrive all at once. Their intervals are not added to the window,
//!   and all other processes get their full time again.
//! - Until a window has two intervals, the mean is `interval`, and the deviation a quarter of it (as in Akka).
//!
//! # Left out
//!
//! Several thresholds on the same level for different uses; gossip about suspicions, which is in [`swim`](crate::swim).
//!
#![doc = include_str!("details.md")]

mod bugs;
mod estimate;
mod figure;
mod invariants;
mod message;
mod outcome;
mod process;
mod registration;
mod statistics;
mod tail;

pub use process::Detector;
use process::{Note, Process};
