//! HyParView and Plumtree: each node knows only a few others, and broadcasts still reach all.
//!
//! **Sources:** J. Leitão, J. Pereira and L. Rodrigues, *HyParView: a membership protocol for reliable gossip-based
//! broadcast*, DSN 2007, cited as "HyParView, §4.2"; by the same, *Epidemic Broadcast Trees*, SRDS 2007, cited as
//! "Plumtree, §3.2".
//!
//! **System model:** crashes lose all memory, asynchronous, fair-loss links, no disk. A node that knows no others can
//! be told of one other node, its contact. Both papers use TCP, which loses nothing and detects failures. Here peers
//! ask each other for signs of life instead, and announcements by other nodes make up for lost messages.
//!
//! # The idea
//!
//! - A node has a small *active view* of peers with which it exchanges messages, and a larger *passive view* of other
//!   nodes, which replace failed peers. Both have a constant size, however many nodes there are.
//! - Active links are mutual. A random walk introduces a new node at different places of the overlay. If a node's
//!   active view is full, it drops a peer and informs it.
//! - Passive views are shuffled: at intervals, a node exchanges a few names with another one some steps away.
//! - A broadcast is sent completely to some peers (*eager*) and only announced to the others (*lazy*). A duplicate
//!   *prunes* its link, which becomes lazy, so that the eager links form a tree. If an announced broadcast does not
//!   arrive, its link is *grafted*, which makes it eager again.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `peer.rs` | | a node's state; which rule handles what |
//! | `views.rs` | HyParView, §4.1 | the two views |
//! | `membership.rs` | HyParView, §4.2, §4.3, algorithm 1 | `join`, `on_forward_join`, `on_neighbor`, `on_disconnect`, `period` |
//! | `shuffle.rs` | HyParView, §4.4 | `begin_shuffle`, `on_shuffle`, `on_shuffle_reply` |
//! | `broadcast.rs` | Plumtree, §3.2 to §3.4, algorithms 1 to 3 | `broadcast`, `on_gossip`, `on_prune`, `on_i_have`, `graft`, `on_graft` |
//! | `message.rs` | | every message and what its fields mean |
//! | `invariants.rs`, [`liveness`] | | what must hold after every event, and what must come about within a bound |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Kept
//!
//! Both views, ARWL and PRWL, priorities of requests, shuffles by random walks, replacing the names that were just
//! sent first; eager and lazy peers, prune, graft with its two timers, the optimisation of the tree by `threshold`.
//!
//! # Ours
//!
//! - Liveness checks replace TCP. In each `period`, a node asks each active peer, and drops peers that have answered
//!   none of the last `patience` questions. If a node is asked by one that is not its peer, it answers with
//!   `Disconnect`. So links that became one-sided, because a message was lost or a node lost its memory, do not
//!   persist.
//! - Each node that adds a new node to its view tells it (`Welcome`). With TCP, the new node would notice the
//!   connection.
//! - Lost peers are remembered for a while and asked again, so that the parts of a healed partition find each other.
//! - The nodes join one after the other, each through a random node that has joined already, as if a bootstrap service
//!   had named it. A restarted node joins through any other.
//!
//! # Left out
//!
//! Batches of announcements, X-BOT, forgetting old broadcasts: a node keeps what it has delivered.

mod broadcast;
mod bugs;
mod figure;
mod invariants;
pub mod liveness;
mod membership;
mod message;
mod peer;
mod registration;
mod shuffle;
mod views;

pub use peer::{Overlay, Peer};
