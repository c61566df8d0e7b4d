//! Multi-Paxos: a sequence of commands, each chosen by an instance of Paxos, with one leader for all instances.
//!
//! **Sources:** L. Lamport, *The Part-Time Parliament*, 1998, §3, and *Paxos Made Simple*, 2001, §3, cited as "Paxos
//! Made Simple"; R. van Renesse and D. Altinbuken, *Paxos Made Moderately Complex*, 2015, cited as PMMC, whose names
//! for messages, state and functions are used here; T. Chandra, R. Griesemer and J. Redstone, *Paxos Made Live*, 2007;
//! H. Howard, D. Malkhi and A. Spiegelman, *Flexible Paxos: Quorum Intersection Revisited*, 2016; L. Lamport, D. Malkhi
//! and L. Zhou, *Reconfiguring a State Machine*, 2010.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links. Safety requires no clocks,
//! except that leases need a bound on clock drift. Progress requires a quorum of each phase that is up, connected and
//! timely.
//!
//! # The idea
//!
//! Replicas that perform the same commands in the same order have the same state. So each position in that order, a
//! *slot*, is filled by consensus, with one instance of Paxos per slot:
//!
//! - A *ballot* is a round with one leader. In phase 1, the leader asks the acceptors to *promise* that they will
//!   ignore lower ballots, and to report what they have accepted. In phase 2 it proposes commands, and they *accept*
//!   them.
//! - A command is *chosen* if a quorum has accepted it at the same ballot. Quorums of the two phases intersect. So
//!   every leader that later completes phase 1 learns of the command, and may propose nothing else in that slot.
//! - Phase 1 does not mention commands. So a new leader executes it once for all slots. After that, each command only
//!   costs one round trip, that of phase 2.
//! - Slots are decided independently, so there may be *gaps*: a later slot is chosen but an earlier one is not. A new
//!   leader fills gaps with no-ops. Replicas *perform* commands in the order of slots, and never skip a gap.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `server.rs` | | what is kept on disk and in memory; which rule handles what |
//! | `acceptor.rs` | PMMC, figure 4 | `p1a`, `p2a`, `promise`, `accept` |
//! | `leader.rs` | PMMC, figures 6 and 7 | `election_timeout` (spawns a scout), `p1b`, `adopted`, `propose`, `commander`, `p2b`, `is_preempted_by` |
//! | `replica.rs` | PMMC, figure 1 | `request`, `perform`, `reconfigure`; catching up and snapshots: Paxos Made Live, §5 |
//! | `reads.rs` | Paxos Made Live, §5.2 | heartbeats, reads by a quorum and under a lease, the end of sessions |
//! | `quorums.rs` | Flexible Paxos | which sets are quorums |
//! | `configuration.rs` | Reconfiguring a State Machine | who decides which slot |
//! | `message.rs` | | every message and what its fields mean |
//! | `invariants/` | | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//! | `forge.rs` | | what a process says that lies |
//!
//! # Kept
//!
//! Phase 1 once for all slots; phase 2 pipelined, within a window; no-ops in gaps; acceptors that keep one pvalue per
//! slot (PMMC, §4.1); replica, leader and acceptor in one process (PMMC, §4.4); catching up by commands and by
//! snapshots, a disk that is lost, master leases (Paxos Made Live, §5); any quorums that meet (Flexible Paxos);
//! configurations by the α window.
//!
//! # Ours
//!
//! - There are no separate messages for decisions. Each P2a and each heartbeat contains the slot up to which the leader
//!   knows them. A follower that accepted those slots at that ballot then knows them too, and any other follower asks
//!   for them.
//! - With its heartbeats, a leader repeats requests that were not answered. PMMC assumes links that lose nothing.
//! - Leader elections are started by random timeouts. PMMC leaves this open, and increases a timeout after each
//!   preemption (§3).
//! - An acceptor that has replaced slots by a snapshot sends the snapshot with its promise.
//! - Clients' sessions, as for all replicated logs here: [`crate::shared::kv`].
//! - A process that lost its disk never votes again, and an administrator may replace it. Paxos Made Live (§5.1) lets it
//!   vote after a whole instance, which is easy to get wrong: see Michael et al., *Recovering Shared Objects Without
//!   Stable Storage*, 2017. The journal's position tells a lost disk from a new one, as in [`crate::paxos`].
//! - A leader steps down when it installs a snapshot, or learns that another command than its own was chosen. It
//!   announces decisions by their slots alone.
//! - A leader counts its own promise and acceptances when they are durable, as it does those of others.
//! - A client's request goes to the leader, not to all replicas. A leader that is preempted redirects its clients.
//!
//! # Left out
//!
//! - Reconfiguration by methods other than α (stopping, Vertical Paxos, Matchmaker).
//! - Snapshots in parts: one message carries all of it.
//! - Processes with only one of the roles replica, leader and acceptor. However, processes outside of the configuration
//!   only learn.
//! - A poll before a scout, like Raft's Pre-Vote. A process that was cut off preempts the leader once when it returns.
//! - A leader that steps down when it hears from nobody. Its clients wait for their timeout.
//!
#![doc = include_str!("details.md")]

mod acceptor;
mod base;
mod bugs;
pub(crate) mod configuration;
mod conformance;
mod figure;
mod forge;
mod invariants;
mod leader;
mod message;
mod numbers;
mod quorums;
mod reads;
mod registration;
mod replica;
mod role;
mod server;
mod sites;
mod slots;
mod statistics;
mod units;
mod variants;

use message::{Administration, Command, Message};
use numbers::{Ballot, Round, Slot};
use role::{Leadership, Role};
pub use server::MultiPaxos;
use server::{Note, Reads, Record, Server, Timer};
