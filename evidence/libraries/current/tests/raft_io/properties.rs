//! What the library promises, as parts of property tests.

use orrery_harness::property::prelude::*;
use orrery_sim::{NodeId, Replayed};
use raft_io::RaftLog;

use crate::server::{Config, Server};
use crate::store::{Operation, Output};

pub type Test = PropertyTest<Replayed<Server>>;

/// Orrery puts a random node in its place.
pub const ANY: NodeId = NodeId(1);

/// The library's defaults, and all workarounds.
pub const PLAIN: Config = Config { syncs: true, lifted: &[], snapshot_threshold: 0, max_batch: 64 };

/// Nothing wrong happens under all faults of the crash-recovery model.
#[track_caller]
pub fn safety(nodes: u32, config: Config) -> Test {
    let puts = (0..2_u64, 0..10_000_u64).prop_map(|(key, value)| Operation::Put { key, value });
    let gets = (0..2_u64).prop_map(|key| Operation::Get { key });
    orrery_harness::sweep::<Replayed<Server>>(config)
        .nodes(nodes)
        .clients(3, prop_oneof![puts, gets])
        .faults(faults::all())
        .faults_for(secs(4))
        .linearizable(model::kv())
        .one_per_epoch("leader")
        .agrees_on_entries("one log", |server| last_applied_terms(server))
        .agrees_on_state("store", "applied")
        .never_decreases(["applied"])
}

/// These rules are broken long before a client sees any harm.
pub fn rules(test: Test) -> Test {
    test.never_decreases(["commit"])
        .always("a majority confirms each read", |w| w.up().all(|server| !server.has_read_early))
}

/// Draws the size of batches and the frequency of snapshots for each run.
pub fn with_random_settings(test: Test, config: Config) -> Test {
    let settings = (prop_oneof![Just(0), 1..20_usize], prop_oneof![Just(64), 1..4_usize]);
    test.configs(settings.prop_map(move |(snapshot_threshold, max_batch)| Config {
        snapshot_threshold,
        max_batch,
        ..config
    }))
}

pub fn with_requests(test: Test, requests: impl IntoIterator<Item = Operation>) -> Test {
    test.administration(requests).members(["voters"])
}

/// The cluster works again after the faults. A client waits for each read, so reads that hang stop the writes too.
pub fn service(test: Test) -> Test {
    test.recurs_after_heal("writes are served", secs(6), has_written)
}

/// Like [`service`], for one write. Its runs are shorter, so they shrink faster.
pub fn recovery(test: Test) -> Test {
    test.after_heal("a write is served", secs(4), has_written)
}

/// The runs do reach the library's features.
pub fn coverage(test: Test) -> Test {
    test.sometimes("a snapshot is installed", |w| w.up().any(|server| server.has_installed))
        .sometimes("there is a learner", |w| w.up().any(|server| !server.learners.is_empty()))
        .sometimes("one voter is left", |w| w.up().any(|server| server.voters.len() == 1))
        .sometimes("a leader removes itself", |w| {
            w.up().any(|it| it.library.is_leader() && !it.voters.contains(&it.library.id()))
        })
}

fn has_written(w: &Seen<'_, Replayed<Server>>) -> bool {
    w.history().answered_since_heal().any(|answer| answer.output == Output::Written)
}

/// Entries with the same index and term are equal, and so are all before them.
fn last_applied_terms(server: &Server) -> Vec<(u64, u64)> {
    let indices = server.applied.saturating_sub(3).max(1)..=server.applied;
    indices.filter_map(|index| Some((index, server.library.log().term_at(index)?))).collect()
}
