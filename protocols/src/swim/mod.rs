//! SWIM: group membership and failure detection, at a cost per member that does not grow with the group.
//!
//! **Sources:** A. Das, I. Gupta and A. Motivala, *SWIM: Scalable Weakly-consistent Infection-style Process Group
//! Membership Protocol*, DSN 2002, cited as §4.1; A. Dadgar, J. Phillips and J. Currey, *Lifeguard: Local Health
//! Awareness for More Accurate Failure Detection*, DSN 2018, cited as "Lifeguard".
//!
//! **System model:** crash-recovery, asynchronous, fair-loss links. A member keeps one number on disk, its incarnation.
//! No information is ever certain, because a slow member cannot be distinguished from a failed one.
//!
//! # The idea
//!
//! - In each *protocol period*, a member pings one other. If no ack arrives in time, it asks *k* others to ping that
//!   member on its behalf, over different links. If there is still no ack at the end of the period, it *suspects* the
//!   member.
//! - A suspected member has time for a denial: it raises its *incarnation* and declares that it is alive. Only the
//!   member itself may do so. If it does not deny the suspicion in time, its failure is *confirmed*.
//! - News is piggybacked on pings and acks, so no other messages are needed. Each member passes on each piece of news a
//!   bounded number of times, about log n.
//! - Targets are taken in turn from a randomly ordered list. So every member notices any failure within 2n − 1 periods,
//!   and not only on average.
//! - Lifeguard: a member that receives too few answers doubts its own health before it accuses others.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `member.rs` | figure 1 | a member's state; which rule handles what |
//! | `probe.rs` | §3.1, §4.3 | `begin_period`, `end_period`, `on_ping`, `on_ack`, `ask_others`, `on_ping_req` |
//! | `suspicion.rs` | §4.2 | `hear`, `adopt`, `hear_of_itself`, `confirm` |
//! | `targets.rs` | §4.3 | the list in random order |
//! | `dissemination.rs` | §4.1 | what is passed on, and how often |
//! | `lifeguard.rs` | Lifeguard, §IV | `LocalHealth`, `suspicion_timeout` |
//! | `message.rs` | §4.1, §4.2 | every message, and the order of opinions |
//! | `invariants.rs`, [`liveness`] | | what must hold after every event, and what must come about within a bound |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Kept
//!
//! Pings, ping-reqs, suspicion, incarnations, piggybacked news with bounded retransmission, least-sent news first,
//! targets at random or in turn. Of Lifeguard: the local health multiplier with its nacks, suspicion timeouts that
//! shrink with each further accuser ("dogpile"), and telling a suspect first (the buddy system). Each is a parameter.
//!
//! # Ours
//!
//! - *Rejoining.* In the paper, a confirmation is final. Here a higher incarnation overrides it, as in practical
//!   systems based on SWIM. A restarted member uses the next incarnation, and a member that learns of its own failure
//!   denies it. Every `reconnect` periods, a member also pings one of those that it considers failed, so that both
//!   sides of a healed partition find each other.
//! - Opinions about a member are totally ordered: by incarnation, then alive, suspect, faulty. So the order in which
//!   news arrives does not matter.
//! - All members know the group at the start. A member only stores opinions other than "alive, in incarnation 0", and
//!   the random order of its list is a keyed permutation instead of an array. So ten thousand members fit into memory,
//!   where a hundred million entries would not.
//! - If a ping contains news about the pinged member, the ack contains that member's own statement about it.
//!
//! # Left out
//!
//! Joining by multicast (§5), voluntary leaving, the proxy for members on one subnet (§5).
//!
#![doc = include_str!("details.md")]

mod base;
mod bugs;
mod conformance;
mod dissemination;
mod figure;
mod invariants;
mod lifeguard;
pub mod liveness;
mod member;
mod message;
mod probe;
mod registration;
mod statistics;
mod suspicion;
mod targets;
mod units;

pub use lifeguard::suspicion_timeout;
pub use member::{Member, Swim};
use member::{Note, Timer};
pub use message::{Message, Opinion};
use message::{Status, Update};
pub use registration::Parameters;
