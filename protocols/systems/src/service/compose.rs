//! Reads the parts of a scenario, checks that they fit together, and assigns their nodes.

use std::sync::Arc;

use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};
use strum::{EnumString, IntoStaticStr, VariantNames};

use orrery_sim::{Duration, NodeId, Probability};

use orrery_sim::suggest::did_you_mean;

use super::keys::{Keys, MILLION, whole};
use super::policy::{self, Balance, Policy};
use super::tally::Measured;
use super::{
    broker, cache, device, gate, groups, guard, replayer, rollout, server, sizing, source,
};

pub(super) const NODES_MAX: u64 = 100_000;
/// The most bytes of an offloaded request.
const OFFLOAD_MAX: u64 = 1_000_000_000;
const PARTS_MAX: usize = 200;

/// The kinds of part. A node has the kind of its part as its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString, IntoStaticStr, VariantNames)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Kind {
    Source,
    Balancer,
    Limiter,
    Server,
    Function,
    Store,
    Cache,
    Broker,
    Guard,
    Authority,
    Replayer,
    Rollout,
    Device,
}

impl Kind {
    pub(super) fn word(self) -> &'static str {
        self.into()
    }

    /// Whether the part makes requests of its own, and serves none.
    const fn is_origin(self) -> bool {
        matches!(self, Self::Source | Self::Rollout | Self::Device)
    }
}

/// What other parts need to know about a part in order to refer to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Address {
    pub(super) name: Arc<str>,
    pub(super) kind: Kind,
    /// Its place in the list of parts.
    pub(super) index: usize,
    pub(super) first: NodeId,
    /// Its nodes, and its `count` as written. Only a node of a fleet can stand for several members.
    pub(super) count: u32,
    pub(super) members: u32,
}

impl Address {
    /// Its node with this place, from 0.
    pub(super) const fn node(&self, place: u32) -> NodeId {
        NodeId(self.first.0 + place)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        (0..self.count).map(|place| self.node(place))
    }

    pub(super) fn place(&self) -> String {
        format!("the {} `{}`", self.kind.word(), self.name)
    }
}

/// The addresses of all parts.
pub(super) struct Directory(Vec<Address>);

impl Directory {
    /// The part with this name, to which `key` refers.
    pub(super) fn find(&self, keys: &mut Keys<'_>, key: &str, name: &str) -> Option<Address> {
        let found = self.0.iter().find(|address| *address.name == *name);
        if found.is_none() {
            let names: Vec<&str> = self.0.iter().map(|address| &*address.name).collect();
            let hint = did_you_mean(name, &names, "parts");
            keys.refuse(true, &format!("names the unknown part `{name}` in `{key}`: {hint}"));
        }
        found.cloned()
    }

    /// The parts that `key` names, alone or in a list. They must be of this kind.
    pub(super) fn all(&self, keys: &mut Keys<'_>, key: &'static str, kind: Kind) -> Vec<Address> {
        let wanted = format!("the name of a {}", kind.word());
        let names: Option<Vec<&str>> = keys
            .read(key, &wanted, |value| policy::items(value).iter().map(Json::as_str).collect());
        let names = names.into_iter().flatten();
        let found: Vec<Address> = names.filter_map(|name| self.find(keys, key, name)).collect();
        for other in found.iter().filter(|address| address.kind != kind) {
            keys.refuse(true, &format!("names {} in `{key}`: write {wanted}", other.place()));
        }
        found
    }

    /// The one part of this kind that `key` names.
    pub(super) fn one(
        &self,
        keys: &mut Keys<'_>,
        key: &'static str,
        kind: Kind,
    ) -> Option<Address> {
        let mut found = self.all(keys, key, kind);
        keys.refuse(1 < found.len(), &format!("names several parts in `{key}`: name one"));
        found.pop()
    }

    pub(super) fn has(&self, kind: Kind) -> bool {
        self.0.iter().any(|address| address.kind == kind)
    }
}

/// The keys that depend on the kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Settings {
    Source(Arc<source::Settings>),
    Gate(gate::Settings),
    Server(Arc<server::Settings>),
    Cache(cache::Settings),
    Broker(broker::Settings),
    Guard(guard::Settings),
    Replayer(replayer::Settings),
    Rollout(rollout::Settings),
    Device(Arc<device::Settings>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Part {
    pub(super) address: Address,
    pub(super) settings: Settings,
    /// The parts that it calls for a request.
    pub(super) calls: Vec<Arc<Policy>>,
    /// The part that a guard asks about tokens.
    pub(super) authority: Option<Arc<Policy>>,
    /// The part that takes the requests which a server does not keep.
    pub(super) offload: Option<Arc<Policy>>,
    /// Whether the system has devices. The figure is then about them.
    pub(super) has_fleet: bool,
    pub(super) is_parallel: bool,
    pub(super) deadline: Option<Duration>,
    /// Whether it puts the time of its wall clock on each attempt.
    pub(super) signs: bool,
    pub(super) measured: Measured,
}

impl Part {
    pub(super) fn policies(&self) -> impl Iterator<Item = &Arc<Policy>> {
        self.calls.iter().chain(&self.authority).chain(&self.offload)
    }

    fn read(address: &Address, mut keys: Keys<'_>, directory: &Directory) -> Result<Self, String> {
        for key in ["name", "kind", "count"] {
            keys.get(key);
        }
        let kind = address.kind;
        let mut part = Self {
            address: address.clone(),
            settings: settings(address, &mut keys, directory),
            calls: vec![],
            authority: None,
            offload: None,
            has_fleet: directory.has(Kind::Device),
            is_parallel: false,
            deadline: None,
            signs: kind.is_origin() && directory.has(Kind::Guard),
            measured: Measured::default(),
        };
        if !matches!(kind, Kind::Store | Kind::Authority) {
            part.read_calls(&mut keys, directory);
        }
        keys.finish().map(|()| part)
    }

    fn read_calls(&mut self, keys: &mut Keys<'_>, directory: &Directory) {
        if !matches!(self.address.kind, Kind::Server | Kind::Function) {
            keys.require("calls", "\"web\"");
        }
        self.calls = policy::read(keys, "calls", directory);
        self.is_parallel = keys.flag("parallel").unwrap_or(false);
        self.deadline = keys.period("deadline");
        for key in policy::KEYS.into_iter().chain(["parallel", "deadline"]) {
            keys.depend(key, "calls");
        }
        let has_quorum = self.calls.iter().any(|policy| policy.quorum < policy.fan_out);
        let text = "has both `parallel` and a `quorum`: call the parts one after the other";
        keys.refuse(self.is_parallel && has_quorum, text);
        if self.address.kind == Kind::Guard {
            let mut asked = policy::read(keys, "authority", directory);
            let is_wrong = asked.iter().any(|policy| policy.to.kind != Kind::Authority);
            let text = "has a wrong `authority`: name one part of the kind `authority`";
            keys.refuse(is_wrong || 1 < asked.len(), text);
            self.authority = asked.pop();
        }
        if self.address.kind == Kind::Server {
            self.offload = read_offload(keys, directory);
        }
        if let (Settings::Rollout(rollout), [call]) = (&mut self.settings, &self.calls[..])
            && call.to.kind == Kind::Device
        {
            let is_direct =
                (call.balance, call.fan_out, call.share) == (Balance::Key, 1, Probability::ALWAYS);
            let text =
                "must reach each device once: remove `balance`, `choices`, `fan_out` and `share`";
            keys.refuse(!is_direct, text);
            return rollout.aim_at(call, keys);
        }
        for callee in self.policies().filter(|policy| policy.to.kind.is_origin()) {
            let callee = callee.to.place();
            keys.refuse(
                true,
                &format!("calls {callee}, which takes no requests: call another part"),
            );
        }
    }
}

fn read_offload(keys: &mut Keys<'_>, directory: &Directory) -> Option<Arc<Policy>> {
    let mut calls = policy::read(keys, "offload", directory);
    let call = calls.pop()?;
    let text = "has a wrong `offload`: write one call with a `timeout` and no `share`, as in { to = \"cloud\", timeout = \"1s\" }";
    keys.refuse(
        !calls.is_empty() || call.timeout.is_none() || call.share != Probability::ALWAYS,
        text,
    );
    keys.refuse(OFFLOAD_MAX < call.tariff.sends, "sends too much in `offload`: write at most 1GB");
    Some(call)
}

fn settings(address: &Address, keys: &mut Keys<'_>, directory: &Directory) -> Settings {
    match address.kind {
        Kind::Source => Settings::Source(Arc::new(source::Settings::read(keys, directory))),
        Kind::Balancer => Settings::Gate(gate::Settings::OPEN),
        Kind::Limiter => Settings::Gate(gate::Settings::read(keys)),
        Kind::Server | Kind::Function | Kind::Store | Kind::Authority => {
            Settings::Server(Arc::new(server::Settings::read(address.kind, keys, directory)))
        }
        Kind::Cache => Settings::Cache(cache::Settings::read(keys)),
        Kind::Broker => Settings::Broker(broker::Settings::read(keys)),
        Kind::Guard => Settings::Guard(guard::Settings::read(keys)),
        Kind::Replayer => Settings::Replayer(replayer::Settings::read(keys)),
        Kind::Rollout => Settings::Rollout(rollout::Settings::read(keys)),
        Kind::Device => Settings::Device(Arc::new(device::Settings::read(keys))),
    }
}

/// The configuration of a node: the part to which it belongs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config(pub(super) Arc<Part>);

impl Serialize for Config {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0.address.name)
    }
}

/// One configuration for each node.
pub(super) fn configs(written: &[Json], nodes: u32) -> Result<Vec<Config>, String> {
    let mut parts = if written.is_empty() { parts(&default(nodes)) } else { parts(written) }?;
    sizing::complete(&mut parts)?;
    groups::divide(&mut parts)?;
    let needed: u64 = parts.iter().map(|part| u64::from(part.address.count)).sum();
    if needed != u64::from(nodes) {
        return Err(format!(
            "the parts have {needed} nodes, and the scenario has {nodes}: write `nodes = {needed}`, or leave it out"
        ));
    }
    let copies = |part: Part| {
        let count = part.address.count as usize;
        vec![Config(Arc::new(part)); count]
    };
    Ok(parts.into_iter().flat_map(copies).collect())
}

/// The name and the nodes of each part. A wrong count reads as 1, and [`parts`] reports it.
pub(super) fn sizes(written: &[Json]) -> Vec<(String, u32)> {
    let name = |table: &Json| table["name"].as_str().unwrap_or_default().into();
    written.iter().map(|table| (name(table), count(table).map_or(1, |(nodes, _)| nodes))).collect()
}

/// The nodes and the members of a part.
fn count(table: &Json) -> Option<(u32, u32)> {
    let members = table.get("count").map_or(Some(1), whole)?;
    let nodes =
        table.get("max_nodes").and_then(whole).map_or(members, |most| members.min(most.max(1)));
    ((1..=NODES_MAX).contains(&nodes) && members <= MILLION)
        .then_some((nodes as u32, members as u32))
}

fn default(nodes: u32) -> [Json; 2] {
    let servers = nodes.max(2) - 1;
    [
        json!({ "name": "users", "kind": "source", "utilisation": "50%", "calls": "web" }),
        json!({ "name": "web", "kind": "server", "count": servers, "service": "100ms" }),
    ]
}

/// The parts as they are written.
pub(super) fn parts(written: &[Json]) -> Result<Vec<Part>, String> {
    if PARTS_MAX < written.len() {
        return Err(format!(
            "there are too many parts: write at most {PARTS_MAX}, and use `count`"
        ));
    }
    let mut directory = Directory(vec![]);
    for table in written {
        let address = address(table, &directory.0)?;
        directory.0.push(address);
    }
    let tables = written.iter().filter_map(Json::as_object);
    let read = |(address, table): (&Address, _)| {
        Part::read(address, Keys::new(address.place(), table), &directory)
    };
    let parts: Vec<Part> = directory.0.iter().zip(tables).map(read).collect::<Result<_, _>>()?;
    check_graph(&parts)?;
    Ok(parts)
}

/// The address of the part after the `earlier` ones.
fn address(table: &Json, earlier: &[Address]) -> Result<Address, String> {
    let index = earlier.len();
    let Some(name) = table["name"].as_str().filter(|name| !name.is_empty() && *name != "none")
    else {
        let number = index + 1;
        return Err(format!("part {number} has no name: write one, as in `name = \"web\"`"));
    };
    if earlier.iter().any(|other| *other.name == *name) {
        return Err(format!("two parts are named `{name}`: rename one, or write `count = 2`"));
    }
    let word = table["kind"].as_str().unwrap_or_default();
    let Ok(kind) = word.parse() else {
        let wrong =
            if word.is_empty() { "no `kind`" } else { &format!("the unknown kind `{word}`") };
        return Err(format!(
            "the part `{name}` has {wrong}: {}",
            did_you_mean(word, Kind::VARIANTS, "kinds")
        ));
    };
    let Some((count, members)) = count(table) else {
        let count = &table["count"];
        let more =
            if kind == Kind::Device { &format!(", or to {MILLION} with `max_nodes`") } else { "" };
        return Err(format!(
            "the part `{name}` cannot have `count = {count}`: write a whole number from 1 to {NODES_MAX}{more}"
        ));
    };
    let first = earlier.last().map_or(NodeId(1), |last| last.node(last.count));
    Ok(Address { name: name.into(), kind, index, first, count, members })
}

/// Refuses cycles, and parts that no request can reach.
fn check_graph(parts: &[Part]) -> Result<(), String> {
    let mut is_checked = vec![false; parts.len()];
    for index in 0..parts.len() {
        check_cycles(parts, index, &mut vec![], &mut is_checked)?;
    }
    let is_called = |part: &Part| {
        parts.iter().flat_map(Part::policies).any(|policy| policy.to.index == part.address.index)
    };
    match parts.iter().find(|part| !part.address.kind.is_origin() && !is_called(part)) {
        Some(Part { address, .. }) => Err(format!(
            "no part calls {}: write `calls = \"{}\"` in a source or another part",
            address.place(),
            address.name
        )),
        None => Ok(()),
    }
}

fn check_cycles(
    parts: &[Part],
    index: usize,
    path: &mut Vec<usize>,
    is_checked: &mut [bool],
) -> Result<(), String> {
    if let Some(start) = path.iter().position(|earlier| *earlier == index) {
        let cycle = path[start..].iter().chain([&index]);
        let names: Vec<&str> = cycle.map(|index| &*parts[*index].address.name).collect();
        let (cycle, last) = (names.join(" -> "), parts[path[path.len() - 1]].address.place());
        return Err(format!(
            "`calls` of {last} closes the cycle {cycle}: remove one of these calls"
        ));
    }
    if !std::mem::replace(&mut is_checked[index], true) {
        path.push(index);
        for policy in parts[index].policies() {
            check_cycles(parts, policy.to.index, path, is_checked)?;
        }
        path.pop();
    }
    Ok(())
}

/// For each part, whether requests of the part `from` can reach it.
pub(super) fn reached(parts: &[Part], from: usize) -> Vec<bool> {
    let (mut is_reached, mut open) = (vec![false; parts.len()], vec![from]);
    while let Some(index) = open.pop() {
        let callees = parts[index].policies().map(|policy| policy.to.index);
        open.extend(callees.filter(|callee| !std::mem::replace(&mut is_reached[*callee], true)));
    }
    is_reached
}
