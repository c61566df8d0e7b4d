//! The invariants. Each looks only at the node that handled the event, so its cost does not grow with the system.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_protocols::shared::assertion::journal_assertions;
use orrery_protocols::shared::kit::{Facts, Invariant, require};
use orrery_sim::{Duration, Monitor, NodeId, SimTime, Step, Violation, WallTime};

use super::broker::Guarantee;
use super::compose::{Address, Kind, Part, Settings};
use super::keys::{MILLION, UNLIMITED};
use super::node::{Member, State};
use super::policy::{Balance, Policy};
use super::route::Circuit;
use super::statistics::{confirmed, recorded};
use super::wire::{Note, RequestId};
use super::{Service, World, assertions, fleet, server, sizing, store};

/// An invariant about the state of one node.
#[derive(Clone, Serialize)]
struct Local {
    name: &'static str,
    #[serde(skip)]
    source: &'static str,
    /// For each part, whether it promises the invariant.
    #[serde(skip)]
    applies: Vec<bool>,
    #[serde(skip)]
    broken: Check,
}

/// The fact that violates an invariant.
type Check = fn(&Member, &Step<Service>) -> Option<String>;

impl Monitor<Member> for Local {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<Service>, world: World<'_>) -> Result<(), Violation> {
        let Some((id, member)) = handler(step, world) else { return Ok(()) };
        let address = &member.part.0.address;
        let applies = self.applies.get(address.index).copied().unwrap_or(true);
        let Some(fact) = applies.then(|| (self.broken)(member, step)).flatten() else {
            return Ok(());
        };
        let facts = vec![format!("{id} ({}) {fact}, at {}", address.name, step.when())];
        Err(Violation { rule: self.name, source: self.source, facts, nodes: vec![id] })
    }
}

fn handler<'a>(step: &Step<Service>, world: World<'a>) -> Option<(NodeId, &'a Member)> {
    step.handled_by.and_then(|id| Some((id, world.node(id)?)))
}

/// The invariants that these parts promise. Without parts, all invariants.
pub(super) fn of(parts: &[Part]) -> Vec<Box<dyn Monitor<Member>>> {
    let any = |is: &dyn Fn(&Part) -> bool| parts.is_empty() || parts.iter().any(is);
    let mut all: Vec<Box<dyn Monitor<Member>>> = vec![];
    let mut local = |name, source, broken: Check, applies: &dyn Fn(&Part) -> bool| {
        if any(applies) {
            all.push(Box::new(Local {
                name,
                source,
                applies: parts.iter().map(applies).collect(),
                broken,
            }));
        }
    };
    let calls = |part: &Part, is: fn(&Policy) -> bool| part.policies().any(|policy| is(policy));
    let has_deadline = any(&|part| part.deadline.is_some());
    local("Conservation", "Little 1961", conservation, &|_| true);
    local("Retry Limit", "Beyer et al. 2016, chapter 22", retry_limit, &|part| {
        calls(part, |policy| {
            policy.timeout.is_some() || 0 < policy.retries.most || policy.hedge.is_some()
        })
    });
    local("One Probe", "Nygard, Release It!", one_probe, &|part| {
        calls(part, |policy| policy.breaker.is_some())
    });
    local("No Late Work", "Beyer et al. 2016, chapter 22", late_work, &|part| {
        has_deadline && server_of(part).is_some_and(|server| server.drops_late)
    });
    local(
        "Rate Limit",
        "Turner 1986",
        rate_limit,
        &|part| matches!(part.settings, Settings::Gate(gate) if gate.rate.is_some()),
    );
    local("Effect Once", "Birrell and Nelson 1984", effect_once, &|part| {
        sizing::promises_once(parts, part.address.index)
    });
    local("Never Oversold", "O'Neil 1986", oversold, &|part| {
        store_of(part).is_some_and(|store| store.stock != UNLIMITED)
    });
    let has_store = any(&|part| part.address.kind == Kind::Store);
    local("Purged Stays Purged", "Nishtala et al. 2013", purged, &|part| {
        has_store && part.address.kind == Kind::Cache
    });
    local("Halt on Failure", "Beyer et al. 2016, chapter 27", halt, &|part| {
        part.address.kind == Kind::Rollout
    });
    local("Site Autonomy", "Satyanarayanan 2017", autonomy, &|part| {
        server_of(part).and_then(|server| server.offload).is_some_and(|rule| rule.falls_back)
    });
    all.extend(across_nodes(parts));
    all.extend(any(&assertions::has_journal).then(|| journal_assertions(assertions::check)));
    all
}

/// The invariants that relate several nodes.
fn across_nodes(parts: &[Part]) -> Vec<Box<dyn Monitor<Member>>> {
    let any = |is: &dyn Fn(&Part) -> bool| parts.is_empty() || parts.iter().any(is);
    let mut all = vec![];
    let has_ttl =
        any(&|part| matches!(&part.settings, Settings::Cache(cache) if cache.ttl.is_some()));
    if parts.is_empty() || has_ttl && has_one_history(parts) {
        all.push(Invariant::always("Freshness", "RFC 9111, section 4.2", freshness));
    }
    if any(&|part| part.authority.is_some()) {
        all.push(Invariant::always("Revocation", "RFC 7662, section 4", revocation));
    }
    if any(&|part| matches!(part.settings, Settings::Guard(guard) if guard.skew.is_some())) {
        all.push(Invariant::always("No Replay", "RFC 4120, section 3.2.3", no_replay));
    }
    if any(&is_durable) {
        let after = |(): &mut (), _: &Step<Service>, _: World<'_>| vec![];
        all.push(Invariant::with_precondition(
            "No Lost Write",
            "Härder and Reuter 1983",
            after,
            |(), world| lost(world),
            |(), world| require_writer(world),
        ));
        if any(&|part| matches!(&part.settings, Settings::Device(device) if device.buffers)) {
            let (name, source) = ("No Lost Reading", "MQTT 3.1.1, section 4.3.2");
            all.push(Invariant::with_precondition(
                name,
                source,
                after,
                |(), world| fleet::lost(world),
                |(), world| require_uploader(world),
            ));
        }
    }
    if any(&|part| matches!(&part.settings, Settings::Rollout(rollout) if rollout.fleet.is_some()))
    {
        all.push(Invariant::always("Recall Is Final", "A/B updates", fleet::recall_is_final));
    }
    all
}

fn server_of(part: &Part) -> Option<&server::Settings> {
    if let Settings::Server(server) = &part.settings { Some(server) } else { None }
}

fn store_of(part: &Part) -> Option<&store::Settings> {
    server_of(part)?.store.as_ref()
}

pub(super) fn is_durable(part: &Part) -> bool {
    match part.settings {
        Settings::Broker(broker) => broker.guarantee != Guarantee::AtMostOnce,
        _ => part.address.kind == Kind::Store,
    }
}

/// Whether one node makes all versions of a key, so that versions can be compared.
fn has_one_history(parts: &[Part]) -> bool {
    let mut calls =
        parts.iter().flat_map(Part::policies).filter(|policy| policy.to.kind == Kind::Store);
    parts.iter().filter_map(store_of).count() == 1
        && calls.all(|policy| {
            policy.to.count == 1 || policy.balance == Balance::Key && policy.fan_out == 1
        })
}

/// Each request is in exactly one place, no limit is exceeded, and no worker is idle while requests wait.
fn conservation(member: &Member, _: &Step<Service>) -> Option<String> {
    let (calling, ended) = (member.calls.jobs(), member.common.ok + member.common.failed);
    match &member.state {
        State::Source(source) if source.issued != ended + calling => Some(format!(
            "sent {} requests, of which {ended} have ended and {calling} are open",
            source.issued
        )),
        State::Gate(gate) if gate.open != calling || gate.settings.concurrency < calling => {
            Some(format!("counts {} open requests and has {calling}", gate.open))
        }
        State::Cache(cache) if cache.contents.capacity < cache.contents.len() => {
            Some(format!("holds {} copies, more than its capacity", cache.contents.len()))
        }
        State::Server(state) => {
            let (queued, tasks, busy) = (state.queue.len() as u64, state.tasks(), state.busy);
            let server::Settings { workers, queue, is_blocking, .. } = *state.settings;
            let working = if is_blocking { tasks } else { tasks + state.away() - calling };
            let tasks = tasks + state.away();
            if state.received != ended + queued + tasks {
                Some(format!(
                    "received {} requests, ended {ended} and has {}",
                    state.received,
                    queued + tasks
                ))
            } else if busy != working {
                Some(format!("has {busy} busy workers for {working} requests"))
            } else {
                let is_wrong = workers < busy || queue < queued || 0 < queued && busy < workers;
                is_wrong.then(|| format!("has {busy} busy workers and {queued} queued requests"))
            }
        }
        _ => None,
    }
}

fn retry_limit(member: &Member, _: &Step<Service>) -> Option<String> {
    member.calls.routes.iter().find_map(|route| {
        let (retries, tries) = (route.policy.retries, route.most_tries);
        if retries.most.saturating_add(1) < tries.into() {
            return Some(format!(
                "made {tries} attempts of one call, with `retries = {}`",
                retries.most
            ));
        }
        let earned = u128::from(retries.budget?) * u128::from(route.calls) / u128::from(MILLION);
        (earned < route.extra.into())
            .then(|| format!("made {} retries and hedges with a budget of {earned}", route.extra))
    })
}

fn one_probe(member: &Member, _: &Step<Service>) -> Option<String> {
    member.calls.routes.iter().find_map(|route| match route.circuit {
        Circuit::HalfOpen { probes: probes @ 2.. } => Some(format!(
            "sent {probes} calls through a half-open breaker to `{}`",
            route.policy.to.name
        )),
        _ => None,
    })
}

fn late_work(member: &Member, _: &Step<Service>) -> Option<String> {
    let is_late = matches!(&member.state, State::Server(server) if 0 < server.begun_late);
    is_late.then(|| "began to work on a request after its deadline".into())
}

fn rate_limit(member: &Member, _: &Step<Service>) -> Option<String> {
    let State::Gate(gate) = &member.state else { return None };
    let (most, worst, window) =
        (gate.settings.allowance()?, gate.worst_window, gate.settings.window);
    (most < worst.into())
        .then(|| format!("admitted {worst} requests within {window}, and may admit {most}"))
}

fn effect_once(member: &Member, _: &Step<Service>) -> Option<String> {
    let State::Server(server) = &member.state else { return None };
    server.store.as_ref()?.duplicate.map(|id| format!("applied the request {id} twice"))
}

fn oversold(member: &Member, _: &Step<Service>) -> Option<String> {
    let State::Server(server) = &member.state else { return None };
    let store = server.store.as_ref().filter(|store| store.settings.stock < store.writes)?;
    Some(format!("sold {} items from a stock of {}", store.writes, store.settings.stock))
}

fn purged(member: &Member, step: &Step<Service>) -> Option<String> {
    let State::Cache(cache) = &member.state else { return None };
    let Some(Note::Hit { key, version, .. }) = step.notes.first() else { return None };
    let floor = cache.floors.get(key).filter(|floor| version < *floor)?;
    Some(format!(
        "served version {version} of key {key} after a purge of all below version {floor}"
    ))
}

/// Each offloaded request is still away, has been served there, or is back at its site.
fn autonomy(member: &Member, _: &Step<Service>) -> Option<String> {
    let State::Server(server) = &member.state else { return None };
    let offload = server.offload.as_ref()?;
    let failed = offload.sent - offload.away - offload.answered - offload.taken_back;
    (0 < failed)
        .then(|| "failed a request that it could not offload, without trying it here".into())
}

fn halt(member: &Member, step: &Step<Service>) -> Option<String> {
    let State::Rollout(rollout) = &member.state else { return None };
    let Some(&Note::Wave { devices, updated, healthy }) = step.notes.first() else { return None };
    rollout.settings.is_too_many(updated - healthy, updated).then(|| {
        format!("updates {devices} more devices, although only {healthy} of {updated} are healthy")
    })
}

/// No cache serves a version that was replaced more than its `ttl` and `stale_while_revalidate` ago, in true time.
fn freshness(
    replaced: &mut BTreeMap<(u32, u64), SimTime>,
    step: &Step<Service>,
    world: World<'_>,
) -> Facts {
    let Some((id, member)) = handler(step, world) else { return vec![] };
    for note in &step.notes {
        match (note, &member.state) {
            (&Note::Written { key, version }, _) => {
                replaced.insert((key, version - 1), step.time);
            }
            (&Note::Hit { key, version, .. }, State::Cache(cache)) => {
                let Some((ttl, since)) = cache.settings.ttl.zip(replaced.get(&(key, version)))
                else {
                    continue;
                };
                let (stale, most) = (step.time.since(*since), ttl + cache.settings.grace);
                if most < stale {
                    let fact = format!(
                        "served version {version} of key {key} {stale} after it was replaced"
                    );
                    return vec![(
                        id,
                        format!("{fact}, and may do so for {most}, at {}", step.when()),
                    )];
                }
            }
            _ => {}
        }
    }
    vec![]
}

/// No guard admits a request that arrives more than `remember` after all nodes of its authority revoked the token.
fn revocation(
    revoked: &mut BTreeMap<(u32, u64), SimTime>,
    step: &Step<Service>,
    world: World<'_>,
) -> Facts {
    let Some((id, member)) = handler(step, world) else { return vec![] };
    for note in &step.notes {
        match (note, &member.state, &member.part.0.authority) {
            (Note::Revoked { token }, ..) => _ = revoked.insert((id.0, token.0.into()), step.time),
            (Note::Admitted { token, waited, .. }, State::Guard(guard), Some(authority)) => {
                let ago = |node: NodeId| {
                    revoked.get(&(node.0, token.0.into())).map(|at| step.time.since(*at))
                };
                let ago = authority.to.nodes().map(ago).min().flatten().unwrap_or(Duration::ZERO);
                let remember = guard.settings.remember;
                if remember + *waited < ago {
                    let fact = format!("admitted the token of {token} {ago} after its revocation");
                    return vec![(
                        id,
                        format!("{fact}, and may do so for {remember}, at {}", step.when()),
                    )];
                }
            }
            _ => {}
        }
    }
    vec![]
}

/// The nodes of a guard admit each signed attempt once.
fn no_replay(
    seen: &mut BTreeSet<(usize, RequestId, WallTime)>,
    step: &Step<Service>,
    world: World<'_>,
) -> Facts {
    let Some((guard, member)) = handler(step, world) else { return vec![] };
    if !matches!(&member.state, State::Guard(guard) if guard.settings.skew.is_some()) {
        return vec![];
    }
    let replayed = step.notes.iter().filter_map(|note| match *note {
        Note::Admitted { id, signed, .. }
            if !seen.insert((member.part.0.address.index, id, signed)) =>
        {
            Some((guard, format!("admitted a replay of the request {id}, at {}", step.when())))
        }
        _ => None,
    });
    replayed.collect()
}

fn durable<'a>(keeper: Option<&'a Address>, world: World<'_>) -> Option<&'a Address> {
    keeper.filter(|keeper| is_durable(&world.config(keeper.first).0))
}

fn require_writer(world: World<'_>) -> Result<(), String> {
    let exists = world.up().any(|(_, member)| match &member.state {
        State::Source(source) => durable(source.settings.keeper.as_ref(), world).is_some(),
        _ => false,
    });
    require(exists, "no source that is up sends all its writes to a store or a durable broker")
}

fn require_uploader(world: World<'_>) -> Result<(), String> {
    let exists = NodeId::all(world.node_count()).any(|id| match &world.config(id).0.settings {
        Settings::Device(device) => {
            device.buffers && durable(device.keeper.as_ref(), world).is_some()
        }
        _ => false,
    });
    require(exists, "no device sends all its readings to a store or a durable broker")
}

/// Each write that a source saw succeed is on a disk of the store or broker that took it.
fn lost(world: World<'_>) -> Facts {
    let mut facts = vec![];
    for (id, member) in world.up() {
        let State::Source(source) = &member.state else { continue };
        let Some(keeper) = durable(source.settings.keeper.as_ref(), world) else {
            continue;
        };
        let kept: BTreeSet<RequestId> =
            keeper.nodes().flat_map(|node| recorded(world, node)).collect();
        let missing = confirmed(id, source).filter(|write| !kept.contains(write));
        facts.extend(
            missing.map(|write| {
                (id, format!("saw {write} succeed, but `{}` has lost it", keeper.name))
            }),
        );
    }
    facts
}
