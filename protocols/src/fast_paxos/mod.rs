//! Fast Paxos: a variant of Paxos in which a value may be chosen two message delays after a client proposes it.
//!
//! **Source:** L. Lamport, *Fast Paxos*, Distributed Computing 19, 2006, cited by its sections. Names of
//! variables, messages and actions are the paper's: `rnd`, `vrnd`, `vval`, `crnd`, `cval`, Phase1a to
//! Phase2b, *any*, O4.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links. Safety
//! needs no clocks; progress needs a classic quorum that is up, connected and timely.
//!
//! # The idea
//!
//! In Paxos, a client's value travels to a coordinator, from there to the acceptors, and from them to the learners:
//! three delays. In a *fast round* the coordinator has completed phase 1 in advance and sends *any* instead of a value.
//! Acceptors may then vote for a value that a proposer sends them directly. This saves a delay and has two costs:
//!
//! - Acceptors may vote for different values: a *collision*. Then no value is chosen in the round, and the next,
//!   classic round has to decide. The votes themselves serve as its phase 1.
//! - A coordinator that asks a quorum may receive reports of several values from the same round. At most one of them
//!   may have been chosen if any two fast quorums and the quorum that was asked share an acceptor. So fast quorums must
//!   be larger. With *n* acceptors, classic quorums of *n* − *F* and fast ones of *n* − *E*, this requires *n* > 2*F*
//!   and *n* > 2*E* + *F*.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `round.rs` | §2.2, §3.3 | rounds, and how large quorums are |
//! | `process.rs` | | what is on disk, which rule handles what |
//! | `coordinator.rs` | §2.1, §2.2, §3.2.1 | `propose`, `begin` (Phase1a), `phase_2a`, `recover_from_collision` |
//! | `acceptor.rs` | §2.1, §2.2 | `phase_1b`, `phase_2b`, `handle_propose` |
//! | `pick.rs` | §2.2, figure 1 | the rule for picking a value, with O4 |
//! | `learner.rs` | §2.1 | `handle_phase_2b` |
//! | `invariants.rs` | §2.1, §2.2 | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Kept
//!
//! Fast and classic rounds, *any*, the rule of figure 1 with O4, quorum sizes by *E* and *F*, coordinated
//! recovery (§3.2.1).
//!
//! # Ours
//!
//! - Every process has all roles. The roles of one process communicate without messages, and only after the data is
//!   durable.
//! - A round consists of a count, its coordinator and its kind. The classic round with a count comes directly after the
//!   fast one, for its coordinator to recover in. In a round between them, acceptors could have voted for something that
//!   the reported votes do not show.
//! - Phase 1 asks a classic quorum in fast rounds too, because the proof requires no more.
//! - Any process whose client waits too long starts a classic round of its own, so no leader election is needed.
//! - Acceptors vote for the value that reached them first, even if it arrived before *any*.
//!
//! # Left out
//!
//! - Uncoordinated recovery (§3.2.2), and fast rounds after the first.
//! - A sequence of decisions.
//! - Disks that are lost as a whole: that is in `paxos`.
//!
#![doc = include_str!("details.md")]

mod acceptor;
mod bugs;
mod coordinator;
mod figure;
mod invariants;
mod learner;
mod message;
mod pick;
mod process;
mod registration;
mod round;

pub use process::FastPaxos;
pub use round::Sizes;
