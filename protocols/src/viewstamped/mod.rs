//! Viewstamped Replication Revisited: consensus with a primary and views, without a disk.
//!
//! **Sources:** B. Liskov and J. Cowling, *Viewstamped Replication Revisited*, MIT-CSAIL-TR-2012-021, 2012, cited as
//! §4.1; B. Oki and B. Liskov, *Viewstamped Replication*, PODC 1988; E. Michael, D. Ports, N. Sharma and A. Szekeres,
//! *Recovering Shared Objects Without Stable Storage*, DISC 2017, for what the recovery of 2012 forgets.
//!
//! **System model:** crashes lose all memory, asynchronous, fair-loss links, no disk. Safety requires no clocks. At
//! most f of 2f + 1 replicas are down or recovering at the same time. Progress requires f + 1 replicas that are up,
//! connected, timely and not recovering.
//!
//! # The idea
//!
//! - Time is divided into *views*. The replicas take turns as the *primary*. There are no elections, because the number
//!   of a view determines its primary.
//! - The primary assigns each request a position, the *op-number*, and the backups append the requests to their logs in
//!   that order. A request that f backups have in addition to the primary is *committed*, and is then executed.
//! - If the primary is silent, the others change to the next view. They first agree to leave the old one
//!   (`StartViewChange`), and then send the new primary their logs (`DoViewChange`). Of f + 1 logs, it takes the one
//!   from the latest normal view. That log contains all committed requests, because f + 1 replicas had each of them,
//!   and two sets of this size share a replica.
//! - A crash loses everything. A restarted replica asks the others (*recovery*). It does not take part in the protocol
//!   until f + 1 have answered, including the primary of the latest view.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `replica.rs` | figure 2 | a replica's state; which rule handles what; `execute` |
//! | `normal.rs` | §4.1 | `request`, `on_prepare`, `on_prepare_ok`, `on_commit` |
//! | `view_change.rs` | §4.2 | `start_view_change`, `do_view_change`, `start_view`, `on_start_view` |
//! | `recovery.rs` | §4.3 | `recover`, `on_recovery`, `on_recovery_response` |
//! | `state_transfer.rs` | §5.2 | `get_state`, `on_get_state`, `on_new_state` |
//! | `crash_vector.rs` | DISC 2017 | quorums that are consistent with crashes |
//! | `message.rs` | §4, §5 | every message and what its fields mean |
//! | `invariants.rs` | | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Kept
//!
//! Normal operation, view changes, recovery with a nonce, state transfer, the client-table (in the store's sessions).
//!
//! # Ours
//!
//! - *The published flaw.* A replica may ask for a view, crash, and recover in an earlier one. It then continues there,
//!   while its old message still counts for the view change, and requests that it then helps to commit may be lost. So
//!   messages of a view change and of a recovery contain *crash vectors*, as Michael et al. propose. A message that was
//!   sent before a crash does not count together with one whose sender knows of that crash. The parameter
//!   `crash_vectors = false` gives the protocol as published.
//! - The nonce of a recovery is the replica's restart count. The paper suggests a clock or a counter on disk.
//! - `PrepareOk` acknowledges everything up to its op-number. A primary repeats its last Prepare until that is
//!   committed.
//! - A replica that finds itself in an old view keeps its log until it has received the new one. In the paper (§5.2),
//!   it immediately deletes what is not committed. If another view change happens before the response arrives, this may
//!   have been the last copy of a committed request.
//! - A primary answers every client whose request it executes. All other replicas redirect clients to the primary.
//!
//! # Left out
//!
//! Checkpoints and the garbage collection of the log (§5.1); witnesses, batching, fast reads at the primary and at
//! backups (§6); reconfiguration (§7). A recovery and a view change carry whole logs.
//!
#![doc = include_str!("details.md")]

mod bugs;
mod crash_vector;
mod figure;
mod invariants;
mod message;
mod normal;
mod numbers;
mod recovery;
mod registration;
mod replica;
mod state_transfer;
mod units;
mod view_change;

use message::Message;
use numbers::ViewNumber;
pub use replica::Vr;
use replica::{Note, Replica};
