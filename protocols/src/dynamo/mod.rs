//! A key-value store modelled on Dynamo. Each key is stored on N nodes, reads wait for R of them and writes for W, and
//! concurrent versions are kept side by side.
//!
//! **Sources:** G. DeCandia et al., *Dynamo: Amazon's Highly Available Key-value Store*, SOSP 2007, cited as §4.4; N.
//! Preguiça et al., *Dotted Version Vectors*, PODC 2012, for clocks that tell versions of one coordinator apart.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links, no leader. Safety needs no
//! clocks, except for the removal of deleted keys: no message and no hint may be older than `grace`.
//!
//! # The idea
//!
//! - The nodes form a ring. A key belongs to the N nodes after its position, its *owners* (§4.2, §4.3). One of them
//!   *coordinates* an operation. A write is complete when it is durable at W owners, and a read when R have answered
//!   (§4.5). If R + W > N, the two sets intersect.
//! - A version records what its writer had seen. It overwrites those versions, and the others remain as its *siblings*
//!   (§4.4). A client that reads all siblings and then writes reconciles them.
//! - If an owner does not answer, a stand-in keeps a *hint* for it and hands it over later (§4.6). With a *sloppy*
//!   quorum, a hint counts as a copy. Writes then always succeed, but reads may miss them.
//! - If a read finds an owner with outdated versions, it repairs them (§5). Owners also compare their keys regularly,
//!   using hashes (§4.7).
//! - A deletion is a version too, a *tombstone*. It is removed when all owners have been known to have it for
//!   `grace`.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `ring.rs` | §4.2, §4.3 | `owners`, `stand_ins` |
//! | `store.rs` | §4.4, §4.6 | versions, hints, the journal |
//! | `server.rs` | | a node's state; which rule handles what |
//! | `coordinator.rs` | §4.5, §5 | `get`, `put`, `on_read_reply`, `on_write_reply`, `stand_in`, read repair |
//! | `replica.rs` | §4.5, §4.6 | `on_read`, `on_write`, `hand_off` |
//! | `entropy.rs` | §4.7 | comparison by hashes; removal of tombstones |
//! | [`invariants`] | | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Ours
//!
//! - *Contexts.* In the paper, a client passes back the context of its last read. The clients here have no memory, so
//!   `Put` and `Delete` read first, as part of the same operation, and overwrite what they have read. `Add` does not
//!   read, and overwrites nothing.
//! - Dotted version vectors instead of vector clocks. With vector clocks, two writes through the same coordinator
//!   overwrite each other although neither writer knew of the other. For the same reason, all siblings of a key are
//!   sent together.
//! - Hashes are compared in two steps, the root and then 16 leaves, instead of a deep tree.
//! - One place per node on the ring.
//! - A coordinator makes one version for an operation, and gives up a further attempt with an unknown result.
//! - The first owner of a key removes its tombstones `grace` after the last owner has confirmed the same state. The paper
//!   does not say when. Cassandra removes them by age alone, and warns that deleted data may return.
//!
//! # Left out
//!
//! Virtual nodes, joining and leaving, the gossip of membership (§4.8), session guarantees, truncation of clocks except
//! as a planted bug.
//!
//! # Cost
//!
//! Without faults, and with a coordinator that owns the key, `Get` and `Add` take 2 message delays and 2(N − 1) messages.
//! `Put` and `Delete` take twice as much. `scenarios/tests/all/scripts/dynamo/costs.toml` tests these as equalities.

mod assertions;
mod bugs;
mod coordinator;
mod entropy;
mod figure;
pub mod invariants;
mod message;
mod registration;
mod replica;
pub mod ring;
mod server;
pub mod staleness;
mod store;
mod units;

use message::Message;
pub use registration::Parameters;
use server::Note;
pub use server::{Dynamo, Operation, Server};
use store::{Name, Record, Siblings};
