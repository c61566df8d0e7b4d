//! CRAQ: a chain whose servers all answer queries.
//!
//! **Source:** J. Terrace and M. J. Freedman, *Object Storage on CRAQ: High-Throughput Chain Replication for
//! Read-Mostly Workloads*, USENIX ATC 2009, cited as §2.3.
//!
//! **System model:** the same as for [chain replication](crate::chain), with the same servers, master and clients. This
//! file contains the differences.
//!
//! # The idea
//!
//! - A server keeps several *versions* of each key. An update creates a new version, which is *dirty* until its
//!   acknowledgement returns from the tail, and then *clean*. Older versions are then freed.
//! - Any server answers queries. If the newest version of the key is clean, the server returns it, because no newer one
//!   can have been returned before. If it is dirty, the server asks the tail which version it processed last, and
//!   returns its own copy of that version (*apportioned queries*).
//!
//! # Kept
//!
//! Strong consistency, version queries, versions freed by acknowledgements.
//!
//! # Ours
//!
//! - The paper says that a server *is guaranteed* to have the version that the tail names. This is wrong if an
//!   acknowledgement overtakes the tail's response and the version is freed. So here a version is kept while a query
//!   waits for the tail's response about its key. *protocol-bugs-list* also notes that the paper's rule is not
//!   sufficient. `Q12` is the mistake.
//! - A version is identified by the place in `Hist` of the update that created it.
//! - A server returns the version that the tail names only while it is in the chain and has its lease. A removed head may
//!   have another update at that place.
//!
//! # Left out
//!
//! Eventual consistency with a bound, chains over data centres, mini-transactions, multicast.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::registration::{
    FaultModel, Measurements, Membership, NodeLimit, NoteEntry, Statistic, Workload,
};
use orrery_sim::{
    Bug, Context, Monitor, NodeId, OperationId, Registration, Topology, Vocabulary, WorldRef, bug,
    bugs,
};

use crate::chain::message::{Message, Query};
use crate::chain::{
    self, Chain, Config, Note, Parameters, Place, STATISTICS, Server, Station, invariants,
};
use crate::shared::kv::{self, Operation, Output, Reply, Store};

/// The versions of the keys, which a server keeps in addition to its state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Versions {
    /// The versions of each key, the oldest first. A key that was never written has none.
    keys: BTreeMap<String, Vec<Version>>,
    /// The queries that wait for the tail's response.
    asked: BTreeMap<OperationId, Query>,
}

/// One version of a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Version {
    /// The place of the update that made it.
    place: Place,
    /// The value; `None` if the update deleted the key.
    value: Option<String>,
}

impl Versions {
    /// Adds the version that an update at `place` created in `store`. It is dirty for now (§2.3).
    pub(crate) fn add(&mut self, operation: &Operation, place: Place, store: &Store) {
        let key = key_of(operation);
        let Output::Value(value) = store.outcome(&Operation::Get { key: key.to_owned() }) else {
            return;
        };
        self.keys.entry(key.to_owned()).or_default().push(Version { place, value });
    }

    /// The versions for a joining server: the newest one of each key. At a tail, all of them are clean.
    #[must_use]
    pub(crate) fn newest_of_all(&self) -> Self {
        let newest = |(key, versions): (&String, &Vec<Version>)| {
            Some((key.clone(), vec![versions.last()?.clone()]))
        };
        Self { keys: self.keys.iter().filter_map(newest).collect(), asked: BTreeMap::new() }
    }

    /// The place of the newest version of `key`.
    fn newest(&self, key: &str) -> Place {
        let versions = self.keys.get(key);
        versions.and_then(|versions| versions.last()).map_or(Place(0), |version| version.place)
    }

    /// The place of the newest version of `key` that is clean: made by the update at `clean` or an earlier one.
    fn newest_clean(&self, key: &str, clean: Place) -> Place {
        let versions = self.keys.get(key);
        let is_clean = |version: &&Version| version.place <= clean;
        let newest = versions.and_then(|versions| versions.iter().rfind(is_clean));
        newest.map_or(Place(0), |version| version.place)
    }

    /// The value of `key` in that version; `None` if the version is not here.
    fn value(&self, key: &str, version: Place) -> Option<Output> {
        if version == Place(0) {
            return Some(Output::Value(None));
        }
        let versions = self.keys.get(key)?;
        let found = versions.iter().find(|known| known.place == version)?;
        Some(Output::Value(found.value.clone()))
    }

    /// Whether a query waits for the tail's response about `key`.
    fn is_awaited(&self, key: &str) -> bool {
        self.asked.values().any(|query| key_of(&query.operation) == key)
    }

    /// Frees the versions of `key` before its newest clean one.
    fn free(&mut self, key: &str, clean: Place) {
        let Some(versions) = self.keys.get_mut(key) else { return };
        if let Some(newest) = versions.iter().rposition(|version| version.place <= clean) {
            versions.drain(..newest);
        }
    }
}

/// The key that an operation is about.
const fn key_of(operation: &Operation) -> &str {
    match operation {
        Operation::Put { key, .. }
        | Operation::Get { key }
        | Operation::Cas { key, .. }
        | Operation::Append { key, .. }
        | Operation::Delete { key } => key.as_str(),
    }
}

/// Answers a query at any server of the chain: with the newest version if it is clean, and otherwise with the version
/// that the tail names (§2.3).
pub(crate) fn query(server: &mut Server, query: Query, ctx: &mut Context<'_, Chain>) {
    let Some(configuration) = &server.configuration else { return };
    let tail = configuration.tail();
    if !server.is_in_chain() || !server.has_lease(ctx) {
        return; // Not certain to be up to date: the client asks another.
    }
    let (is_tail, clean) = (server.is_tail(), server.acknowledged);
    let Some(versions) = &mut server.versions else { return };
    let key = key_of(&query.operation);
    let newest = if is_tail { versions.newest_clean(key, clean) } else { versions.newest(key) };
    let mut is_clean = newest <= clean;
    bug!(ctx, READS_DIRTY_VERSION, is_clean = true);
    if is_clean {
        return answer(server, &query, newest, false, ctx);
    }
    if tail == server.id {
        return; // It has ceased to be the tail, and does not know of the next one.
    }
    ctx.probe("dirty");
    let (id, key) = (query.id, key.to_owned());
    versions.asked.retain(|known, _| known.client != id.client);
    versions.asked.insert(id, query);
    ctx.send(tail, Message::VersionQuery { id, key });
}

/// A version query: the tail reports the last version that it has processed.
pub(crate) fn version_query(
    server: &Server,
    from: NodeId,
    (id, key): (OperationId, String),
    ctx: &mut Context<'_, Chain>,
) {
    let Some(versions) = &server.versions else { return };
    if server.is_tail() && server.has_lease(ctx) {
        let version = versions.newest_clean(&key, server.acknowledged);
        ctx.send(from, Message::VersionReply { id, key, version });
    }
}

/// Answers the query with the version that the tail named. The server must still be in the chain, because a removed
/// head may have another update at that place.
pub(crate) fn version_reply(
    server: &mut Server,
    id: OperationId,
    key: &str,
    version: Place,
    ctx: &mut Context<'_, Chain>,
) {
    let clean = server.acknowledged;
    let Some(versions) = &mut server.versions else { return };
    let Some(query) = versions.asked.remove(&id) else { return };
    if server.is_in_chain() && server.has_lease(ctx) {
        answer(server, &query, version, true, ctx);
    }
    let Some(versions) = &mut server.versions else { return };
    if !versions.is_awaited(key) {
        versions.free(key, clean);
    }
}

/// Everything up to `through` is clean, so older versions of the affected keys are freed.
pub(crate) fn clean(server: &mut Server, through: Place, ctx: &mut Context<'_, Chain>) {
    let Some(versions) = &mut server.versions else { return };
    for (place, processed) in server.hist.behind_place(server.acknowledged) {
        if through < place {
            break;
        }
        let key = key_of(&processed.update.request.operation);
        let mut is_awaited = versions.is_awaited(key);
        bug!(ctx, FREES_AWAITED_VERSION, is_awaited = false);
        if !is_awaited {
            versions.free(key, through);
        }
    }
}

fn answer(
    server: &Server,
    query: &Query,
    version: Place,
    was_asked: bool,
    ctx: &mut Context<'_, Chain>,
) {
    let Some(versions) = &server.versions else { return };
    let mut output = versions.value(key_of(&query.operation), version);
    bug!(ctx, FREES_AWAITED_VERSION, output = output.or(Some(Output::Value(None))));
    let Some(output) = output else { return };
    ctx.note(Note::AnsweredVersion { operation: query.id, version, was_asked });
    let reply = Reply::Output(output);
    ctx.send(query.client, Message::Reply { id: query.id, reply });
}

use Q11 as READS_DIRTY_VERSION;
use Q12 as FREES_AWAITED_VERSION;

bugs! {
    Q11: Easy, "a server answers a query with its newest version, clean or dirty",
        breaks ["Clean Versions", "linearizability"]
        of "Terrace & Freedman 2009, §2.3: if the latest version is dirty, ask the tail",
        found by ["replication/craq-dirty-read", "replication/craq-chaos"];
    Q12: Medium, "a server frees an old version although the tail's answer that names it is still on its way",
        breaks ["linearizability"] of "Terrace & Freedman 2009, §2.3, read as it stands; protocol-bugs-list",
        found by ["replication/craq-dirty-read", "replication/craq-chaos"];
}

/// The registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Craq;

impl Registration for Craq {
    type Node = Station;
    type Parameters = Parameters;

    const NAME: &'static str = "craq";
    const SUMMARY: &'static str =
        "CRAQ: a chain whose servers all answer queries (Terrace & Freedman 2009)";
    const VOCABULARY: Option<Vocabulary> = Chain::VOCABULARY;
    const HAS_CLIENT_NODES: bool = true;
    const BUGS: &'static [Bug] = &[Q11, Q12];
    const PROBES: &'static [&'static str] =
        &["dirty", "answered-as-new-tail", "asked-again", "out-of-order", "resent"];
    const STATISTICS: &'static [Statistic] = STATISTICS;
    const BASE: Option<&'static Base> = Chain::BASE;
    const INVARIANTS: &'static [(&'static str, &'static str)] = Chain::INVARIANTS;

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        chain::set_up(parameters, nodes, true)
    }

    /// After each change of the chain, each server gets a list of all others.
    fn node_limit(_parameters: &Parameters) -> NodeLimit {
        NodeLimit::Always(20_000)
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Station>>> {
        invariants::all(nodes)
    }

    fn measure(world: WorldRef<'_, Station>, notes: &[NoteEntry<Chain>]) -> Measurements {
        chain::of_run(world, notes)
    }

    fn describe_outcome(world: WorldRef<'_, Station>, notes: &[NoteEntry<Chain>]) -> Vec<String> {
        chain::describe_outcome(world, notes)
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        kv::generator(workload)
    }

    fn entries(parameters: &Parameters, nodes: u32) -> Vec<NodeId> {
        chain::entries(parameters, nodes)
    }

    fn fault_model(parameters: &Parameters, _nodes: u32) -> FaultModel {
        chain::fault_model(parameters)
    }

    fn is_core(parameters: &Parameters, _nodes: u32, set: &[NodeId]) -> bool {
        chain::is_core(parameters, set)
    }

    /// Goes by the nodes' own memory, for callers that have only a world. Checks use [`Self::membership`].
    fn has_core(world: WorldRef<'_, Station>) -> Option<bool> {
        Some(chain::has_core(world))
    }

    fn membership(_parameters: &Parameters, _nodes: u32) -> Option<Box<dyn Membership<Station>>> {
        Some(Box::new(invariants::Members::default()))
    }
}
