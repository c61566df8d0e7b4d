//! The invariants of the record store.

use std::collections::BTreeMap;

use orrery_protocols::shared::assertion::assertion;
use orrery_protocols::shared::kit::{Facts, Invariant};
use orrery_sim::plan::ActionKind;
use orrery_sim::step::Event;
use orrery_sim::{Monitor, NodeId, Step, WorldRef};

use super::assertions::Copies;
use super::wire::{Entries, Note, Record};
use super::{Parameters, Records, Server};

type World<'a> = WorldRef<'a, Server>;
/// Entries, each after the key of its record.
type Written = Vec<(String, String)>;

pub(super) fn all(parameters: &Parameters) -> Vec<Box<dyn Monitor<Server>>> {
    let mut all = vec![
        Invariant::always("Records Stay in Their Region", "data residency", stay_in_region),
        Invariant::always("Enough Copies Remain", "Dynamo, section 4.6", enough_remain),
        Invariant::when_applicable(
            "No Record Is Lost",
            "GFS, section 4.3",
            none_is_lost,
            "no disk was lost",
        ),
        Invariant::always("Reads Return What Was Written", "integrity", read_as_written),
        assertion(
            "Journal Assertions",
            "every copy that a node counts on is on disk",
            Copies::check,
        ),
    ];
    all.retain(|it| parameters.residency || it.name() != "Records Stay in Their Region");
    all
}

/// No node has a record of another region, or has heard of its key from a peer. Receivers filter nothing, so every copy and
/// every heartbeat that crosses the border shows here.
fn stay_in_region((): &mut (), step: &Step<Records>, world: World<'_>) -> Facts {
    let Some(server) = step.handled_by.and_then(|id| world.node(id)) else { return vec![] };
    let Event::Arrive { message, .. } = &step.event else { return vec![] };
    let peer = &server.peers[message.from.index()];
    let reported = peer.keys.iter().flat_map(|keys| keys.keys()).chain(peer.stored.keys());
    let read = step.notes.iter().filter_map(|note| match note {
        Note::Served { key } | Note::Read { key, .. } => Some(key),
        _ => None,
    });
    let mut known = server.records.keys().chain(reported).chain(read);
    let foreign = known.find(|key| !server.parameters.permits(server.id, key));
    let region = server.parameters.region(server.id);
    let fact = |key| {
        (
            server.id,
            format!(
                "is in {region}, and has received {key} from {}, at {}",
                message.from,
                step.when()
            ),
        )
    };
    foreign.map(fact).into_iter().collect()
}

/// A server drops a record only if `copies` other servers have it on disk, less those that have lost their disks.
fn enough_remain(wipes: &mut usize, step: &Step<Records>, world: World<'_>) -> Facts {
    *wipes += usize::from(is_wipe(step));
    let Some(id) = step.handled_by else { return vec![] };
    let fact = |note: &Note| {
        let Note::Dropped { key, entries } = note else { return None };
        let parameters = world.config(id);
        let others = || NodeId::all(parameters.servers()).filter(|other| *other != id);
        let holders = |entry| others().filter(|it| is_on_disk(*it, key, entry, world)).count();
        let left = entries.iter().map(String::as_str).map(holders).min()?;
        (left + *wipes < parameters.copies as usize).then(|| {
            (
                id,
                format!(
                    "drops {key}, of which {left} of {} copies remain, at {}",
                    parameters.copies,
                    step.when()
                ),
            )
        })
    };
    step.notes.iter().filter_map(fact).collect()
}

/// After the loss of a disk, every acknowledged entry is still on another.
fn none_is_lost(
    acknowledged: &mut Written,
    step: &Step<Records>,
    world: World<'_>,
) -> Option<Facts> {
    for note in &step.notes {
        if let Note::Acknowledged { key, value } = note {
            acknowledged.push((key.clone(), value.clone()));
        }
    }
    let id = step.event.node().filter(|_| is_wipe(step))?;
    let nodes = || NodeId::all(world.node_count());
    let lost =
        acknowledged.iter().filter(|it| !nodes().any(|id| is_on_disk(id, &it.0, &it.1, world)));
    Some(
        lost.map(|(key, entry)| (id, format!("had the last copy of `{entry}` in {key}"))).collect(),
    )
}

/// A read returns only entries that a client has put into that record.
fn read_as_written(
    written: &mut BTreeMap<String, Entries>,
    step: &Step<Records>,
    _: World<'_>,
) -> Facts {
    let Some(id) = step.handled_by else { return vec![] };
    for note in &step.notes {
        if let Note::Accepted { key, value } = note {
            written.entry(key.clone()).or_default().insert(value);
        }
    }
    let nothing = Entries::default();
    let mut facts = vec![];
    for note in &step.notes {
        let Note::Read { key, entries } = note else { continue };
        let written = written.get(key).unwrap_or(&nothing);
        if entries.is_subset(written) {
            continue;
        }
        for entry in entries.difference(written) {
            let when = step.when();
            facts.push((id, format!("reads `{entry}`, which nobody put in {key}, at {when}")));
        }
    }
    facts
}

pub(super) fn is_wipe(step: &Step<Records>) -> bool {
    matches!(&step.event, Event::Action(outcome) if outcome.kind() == Some(ActionKind::Wipe))
}

fn is_on_disk(node: NodeId, key: &str, entry: &str, world: World<'_>) -> bool {
    world.journal(node).entries().flatten().fold(false, |has, record| match record {
        Record::Keep(kept, entries) => has || (kept == key && entries.contains(entry)),
        Record::Drop(dropped) => has && dropped != key,
    })
}
