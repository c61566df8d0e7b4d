//! The invariants. None of them relies on correct clocks.

use orrery_protocols::shared::assertion::assertion;
use orrery_protocols::shared::figure::or;
use orrery_protocols::shared::kit::{liveness_rule, require, require_elapsed};
use orrery_sim::plan::ActionKind::{Calm, Heal, Moment, Release, Request, Restart, Resume};
use orrery_sim::step::Event;
use orrery_sim::{ClientId, OperationId, SimTime};

use super::wire::{Note, Version, Via};
use super::{Cassandra, Parameters, Server};
use crate::prelude::*;

type World<'a> = WorldRef<'a, Server>;
type Versions = BTreeMap<String, Version>;
type Held = BTreeMap<NodeId, Versions>;

pub(super) fn all(parameters: &Parameters) -> Vec<Box<dyn Monitor<Server>>> {
    let mut all = vec![liveness_rule(
        "Replicas Converge",
        "anti-entropy",
        calm,
        |_, world| differences(world),
        |since, world| require_due(*since, world),
    )];
    if parameters.last_write_wins {
        all.push(Invariant::always("Last Write Wins", "Lakshman and Malik 2010", last_wins));
        all.push(Invariant::when_applicable(
            "Strict Quorums Meet",
            "R + W > N",
            quorums_meet,
            "no read followed a write with strict quorums and R + W > N",
        ));
    }
    all.push(assertion(
        "Journal Assertions",
        "every copy that a node counts on is on disk",
        super::assertions::check,
    ));
    all
}

/// A replica replaces a version only by one that wins against it.
fn last_wins(held: &mut Held, step: &Step<Cassandra>, world: World<'_>) -> Facts {
    let Some((id, server)) = step.handled_by.and_then(|id| Some((id, world.node(id)?))) else {
        return vec![];
    };
    let held = held.entry(id).or_default();
    let fact = |note: &Note| {
        let Note::Stored { key, version, via } = note else { return None };
        let newer = held.get(key).filter(|old| version < *old)?;
        Some((
            id,
            format!("replaces {key}={newer} by {version}, which came by {via}, at {}", step.when()),
        ))
    };
    let facts = step.notes.iter().filter_map(fact).collect();
    if *held != server.keys {
        held.clone_from(&server.keys);
    }
    facts
}

#[derive(Clone, Default, Serialize)]
struct Promises {
    /// For each key and number of replicas, the newest version that a finished request has left on that many.
    stored: BTreeMap<String, BTreeMap<u32, Option<Version>>>,
    /// Each client's latest read, and the version that it must find.
    owed: BTreeMap<ClientId, (OperationId, Option<Version>)>,
    /// The newest tombstones that were removed. Nothing is promised about versions up to them.
    collected: Versions,
}

/// A read of R replicas finds what an earlier write, or an earlier read with repair, has left on more than N − R.
fn quorums_meet(memory: &mut Promises, step: &Step<Cassandra>, world: World<'_>) -> Option<Facts> {
    let node = step.handled_by?;
    let mut is_checked = false;
    let Parameters { n, sloppy, read_repair, .. } = *world.config(node);
    let Promises { stored, owed, collected } = memory;
    for note in &step.notes {
        let (key, replicas, version) = match note {
            Note::Reads { id, key, replicas }
                if owed.get(&id.client).is_none_or(|it| it.0 < *id) =>
            {
                let met = stored.get(key).into_iter().flat_map(|it| it.range(n - replicas + 1..));
                owed.insert(id.client, (*id, met.filter_map(|it| it.1.clone()).max()));
                continue;
            }
            Note::Collected { key, version } if collected.get(key) < Some(version) => {
                collected.insert(key.clone(), version.clone());
                continue;
            }
            Note::Acknowledged { key, version, replicas, .. } if !sloppy => {
                (key, replicas, Some(version))
            }
            Note::Read { id, key, found, replicas } => {
                let due =
                    owed.get(&id.client).filter(|it| it.0 == *id).and_then(|it| it.1.as_ref());
                is_checked |= due.is_some();
                if found.as_ref().max(collected.get(key)) < due {
                    let [found, due] = [found.as_ref(), due].map(|it| or(it, "nothing"));
                    let read = format!("reads {key}={found} from {replicas} of {n} replicas");
                    let fact =
                        format!("{read}, after a request had ended with {due}, at {}", step.when());
                    return Some(vec![(node, fact)]);
                }
                (key, replicas, found.as_ref().filter(|_| read_repair))
            }
            _ => continue,
        };
        let newest = stored.entry(key.clone()).or_default().entry(*replicas).or_default();
        *newest = newest.take().max(version.cloned());
    }
    is_checked.then(Vec::new)
}

/// Keeps the time since which there was no fault, and no write, hint or removal of a tombstone has changed a replica.
fn calm(since: &mut Option<SimTime>, step: &Step<Cassandra>, _: World<'_>) -> Facts {
    let is_write = |note: &Note| {
        matches!(note, Note::Stored { via: Via::Write | Via::Hint, .. } | Note::Collected { .. })
    };
    if let Event::Action(outcome) = &step.event {
        *since = match outcome.kind() {
            Some(Calm) => Some(step.time),
            Some(Resume | Restart | Heal | Release | Request | Moment) => {
                since.and(Some(step.time))
            }
            _ => None,
        };
    } else if step.notes.iter().any(is_write) {
        *since = since.and(Some(step.time));
    }
    vec![]
}

/// Replicas must agree after four calm rounds of anti-entropy, each with a round trip.
fn require_due(since: Option<SimTime>, world: World<'_>) -> Result<(), String> {
    require(1 < world.up().count(), "fewer than two nodes are up at the end")?;
    let since = since.ok_or("it is due only after the plan has ended all faults with `calm`")?;
    let parameters = world.config(NodeId(1));
    let round = parameters.anti_entropy.saturating_add(parameters.timeout);
    let bound = round.checked_mul_ratio(4, 1).unwrap_or(Duration::MAX);
    require_elapsed(bound, ("the last write or fault", since), world.now())
}

/// All live replicas of a key have the same value.
fn differences(world: World<'_>) -> Facts {
    let parameters = world.config(NodeId(1));
    let mut facts = vec![];
    for (id, server) in world.up() {
        for (key, version) in server.keys.iter().filter(|(_, version)| !version.is_tombstone) {
            let mut others = parameters.replicas(key, world.node_count());
            others.retain(|it| world.node(*it).is_some_and(|it| it.keys.get(key) != Some(version)));
            facts.extend(others.iter().map(|it| (id, format!("has {key}={version}, unlike {it}"))));
        }
    }
    facts
}
