//! Raft: consensus by a strong leader and a replicated log.
//!
//! **Sources:** D. Ongaro and J. Ousterhout, *In Search of an Understandable Consensus Algorithm
//! (Extended Version)*, 2014, cited as §5.2 or figure 2; D. Ongaro, *Consensus: Bridging Theory and
//! Practice*, 2014, cited as "dissertation, §6.4"; and his TLA+ specification `raft.tla`, whose
//! names the rules here carry.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links. Safety requires no clocks.
//! Progress requires a majority that is up, connected and timely.
//!
//! # The idea
//!
//! Servers that apply the same commands in the same order have the same state. Raft makes them agree on that order by
//! replicating a *log*, under one *leader* at a time:
//!
//! - Time is divided into *terms*. Each begins with an election and has at most one leader. A server votes once per
//!   term, a candidate needs a majority, and two majorities share a server. So a term never has two leaders.
//! - The leader appends the operations of clients to its log and sends them to its followers. A follower accepts
//!   entries only if its log agrees with the leader's up to that point. Otherwise the leader goes back until the logs
//!   agree, and the follower's log is made equal to the leader's from there on.
//! - An entry of the leader's own term is *committed* when it is durable at a majority. Every later leader will have
//!   it, because voters refuse candidates whose logs are less up to date than theirs. Committed entries are *applied*
//!   to the state machine in order.
//!
//! # Where to read what
//!
//! The first three files are figure 2. A `bug!` statement there is a planted mistake, and a call of
//! `extensions` leads beyond the figure. Skip both at first.
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `server.rs` | figure 2, state | what is kept on disk and in memory; which rule handles what |
//! | `election.rs` | §5.2, §5.4.1 | `timeout`, `request_vote`, `handle_request_vote_request`, `become_leader`, `update_term` |
//! | `replication.rs` | §5.3, §5.4.2 | `client_request`, `append_entries`, `handle_append_entries_request`, `advance_commit_index` |
//! | `storage.rs` | figure 2, persistent state | `write`, `sync`, `respond`, `recover` |
//! | `quorums.rs` | §5.2, §6 | `is_quorum`, `matched_by_quorum` |
//! | `extensions.rs` | | the hooks through which figure 2 reaches the rules below |
//! | `configuration.rs` | §6; dissertation, chapter 4 | who decides |
//! | `membership.rs` | dissertation, chapter 4 | `begin_change`, `caught_up`, `append_configuration`, `configuration_is_committed` |
//! | `snapshot.rs` | §7, figure 13 | `compact_log`, `install_snapshot`, `handle_install_snapshot_request` |
//! | `sessions.rs` | dissertation, §6.3 | `expire_sessions` |
//! | `pre_vote.rs` | dissertation, §9.6 | `start_pre_vote`, `handle_pre_vote_request` |
//! | `check_quorum.rs` | dissertation, §6.2, §4.2.3 | `holds_quorum`, `sticks_to_its_leader` |
//! | `transfer.rs` | dissertation, §3.10 | `transfer_leadership`, `handle_timeout_now` |
//! | `reads.rs` | dissertation, §6.4 | `read_index`, `serve_reads` |
//! | `lease.rs` | dissertation, §6.4.1 | `renew_lease`, `has_lease` |
//! | `follower_reads.rs` | dissertation, §6.4 | `follower_read`, `handle_read_index_request` |
//! | `log.rs` | §5.3 | the log by itself |
//! | `administration.rs` | | what an administrator may ask |
//! | `message.rs` | figure 2, RPCs | every message and what its fields mean |
//! | `protocol.rs` | | settings, journal records, timers and notes |
//! | [`invariants`] | figure 3 | what must hold after every event |
//! | `conformance` | | what a server must do in answer to each input |
//! | `bugs.rs` | | each rule's mistake |
//! | `sites.rs` | | what a server may always do and seldom does |
//! | `forge.rs` | §2 | what a lying server says, which Raft does not bear |
//!
//! # Kept
//!
//! Leader election, log replication, the restriction on commitment, persistence, exactly-once
//! client operations and the end of client sessions (§8; dissertation, §6.3), membership changes by
//! one server and by joint consensus, learners (§6; dissertation, chapter 4), log compaction and
//! `InstallSnapshot` in chunks (§7; dissertation, chapter 5), reads without log entries by ReadIndex (§8;
//! dissertation, §6.4), by leases (dissertation, §6.4.1) and on followers (dissertation, §6.4),
//! Pre-Vote (dissertation, §9.6), check-quorum (dissertation, §6.2), vote stickiness (dissertation,
//! §4.2.3), leadership transfer (dissertation, §3.10), batching and pipelining (dissertation, §10.2),
//! the leader's write to its
//! own disk in parallel with its followers' (dissertation, §10.2.1).
//!
//! # Ours
//!
//! - RPCs are single messages. No server waits for a response, and the next heartbeat makes up for a lost message.
//! - `nextIndex` advances when entries are *sent*. If they are lost, the follower refuses the next ones and says where
//!   to continue. So retransmission and log repair use the same mechanism.
//! - A response to AppendEntries contains the index up to which the logs agree, and a refusal the index to try next (a
//!   simple form of the optimisation at the end of §5.3).
//! - AppendEntries contains a round number. A response to round 5 proves that the sender followed this leader after
//!   round 5 began. Reads wait for such responses from a majority. A leader's requests of its earlier terms get round 0.
//! - A server counts its own vote, and a leader its own entries, only when they are durable, as it does for those of
//!   others.
//! - A snapshot is sent in pieces that consist of values and sessions, not bytes. Its receiver reports how many pieces
//!   it has. Changes of membership wait in a queue at the leader.
//! - A configuration remembers each administrator's last change, so a retry of a change takes effect once.
//! - A refused Pre-Vote contains the voter's term, from which the asking server continues. A server would only vote in
//!   a term that it has not reached. Otherwise a long log in an old term and a short log in a new one refuse each other
//!   forever (etcd #8243).
//! - A learner that refuses a candidate for its log starts an election if no leader appears. It leads until it has
//!   committed an entry. A candidate with an uncommitted promotion needs the learner's vote, and the learner's log may
//!   keep all other voters from winning.
//! - Voters also stick to their leader for the shortest election timeout after a restart, because a lease must survive
//!   the crashes of its voters.
//! - After a leader has sent `TimeoutNow`, it has no leases for the rest of its term, whatever the outcome of the
//!   transfer. The message may still be on its way (etcd #12704).
//! - A leader that steps down redirects its waiting clients. Their operations may still take effect, and the session
//!   table makes the retries harmless.
//! - Messages have no `candidateId` or `leaderId`, because the network names the sender.
//! - The first operation of a client opens its session. Servers remember the last number of an expired session, so a
//!   retry of it ends without a response, and never takes effect twice.
//! - A new server is admitted after the first round of catching up that takes less than an election timeout, within ten
//!   rounds. Further rounds would show the same.
//! - A leader checks its quorum at each heartbeat, and needs no timer for it.
//! - A voter that sticks to its leader drops a request for its vote, unless the request is of an older term or the
//!   leader asked for it. Without check-quorum, it also heeds a candidate from outside of its configuration whose last
//!   entry is of a later term than its own. That entry proves that the leader is deposed, and no heartbeat reaches this
//!   candidate.
//!
//! # Left out
//!
//! - Clients on the network. They contact any server without delay, because their own latency would hide anomalies.
//! - Priorities of servers in elections.
//!
#![doc = include_str!("details.md")]

mod administration;
mod base;
mod bugs;
mod by_server;
mod check_quorum;
mod configuration;
mod conformance;
mod election;
mod extensions;
mod figure;
mod follower_reads;
mod forge;
mod given;
pub mod invariants;
mod lease;
mod log;
mod membership;
mod message;
mod numbers;
mod pre_vote;
mod protocol;
mod quorums;
mod reads;
mod registration;
mod replication;
mod role;
mod server;
mod servers;
mod sessions;
mod sites;
mod snapshot;
mod statistics;
mod storage;
mod transfer;
mod units;
mod variants;

use administration::Operation;
pub(crate) use configuration::Configuration;
use election::is_up_to_date;
use follower_reads::FollowerRead;
use lease::DriftBound;
use log::Log;
pub(crate) use log::{Entry, Payload};
pub use message::Message;
use numbers::{Index, Round, Term};
use protocol::{Config, Note, Settings, Timer};
pub use protocol::{Raft, Record};
use reads::Reads;
use role::{Leadership, Read, Reader, Role};
pub use server::Server;
use snapshot::{Receiving, Snapshot};
use transfer::Transfer;

#[doc(hidden)]
pub use crate::migrate::WithSessions;
