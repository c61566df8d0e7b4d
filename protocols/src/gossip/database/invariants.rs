//! The invariants.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;

use orrery_sim::borrowed::Records;
use orrery_sim::step::Event;
use orrery_sim::{
    Duration, EventTime, Monitor, NodeId, OperationId, SimTime, Step, Violation, WorldRef,
};

use crate::shared::assertion::differs;
use crate::shared::kit::FirstEvents;
use crate::shared::kv::Operation;
use crate::shared::undisturbed::{Timeliness, require_clique, require_elapsed, require_repaired};

use super::entry::{Entry, Item, Timestamp};
use super::message::Note;
use super::registration::{Database, Record};
use super::site::Site;

/// No Creation: every entry of a site was written by a client, at the time in its timestamp.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Updates {
    /// The value of every update, `None` for deletions.
    made: BTreeMap<String, BTreeMap<Timestamp, Option<String>>>,
}

impl Updates {
    fn is_made(&self, key: &str, entry: &Entry) -> bool {
        let made = self.made.get(key).and_then(|updates| updates.get(&entry.timestamp));
        made.is_some_and(|made| made.as_ref() == value(&entry.item))
    }

    fn check_database(&self, id: NodeId, site: &Site, when: EventTime) -> Result<(), Violation> {
        for (key, entry) in site.entries.iter().chain(&site.dormant) {
            if !self.is_made(key, entry) {
                return Err(creation(id, key, entry, when));
            }
        }
        Ok(())
    }
}

fn creation(id: NodeId, key: &str, entry: &Entry, when: EventTime) -> Violation {
    let facts = vec![
        format!("{id} has {:?} for {key} at {when}", InWords(entry)),
        String::from("no client had asked for that at this timestamp"),
    ];
    Violation { rule: "No Creation", source: SOURCE, facts, nodes: vec![id] }
}

/// Whether a client has asked for this entry in `operation`.
fn is_requested(
    operation: OperationId,
    key: &str,
    entry: &Entry,
    world: WorldRef<'_, Site>,
) -> bool {
    let history = world.history();
    let mut requests = (0..history.len()).rev().filter_map(|place| history.asked(place));
    match (requests.find(|(id, _)| *id == operation), &entry.item) {
        (Some((_, Operation::Put { key: asked, value })), Item::Value(written)) => {
            asked == key && value == written
        }
        (Some((_, Operation::Delete { key: asked })), Item::Death { .. }) => asked == key,
        _ => false,
    }
}

impl Monitor<Site> for Updates {
    fn name(&self) -> &'static str {
        "No Creation"
    }

    fn after(&mut self, step: &Step<Database>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            match note {
                Note::Updated { operation, key, entry } => {
                    if !is_requested(*operation, key, entry, world) {
                        return Err(creation(id, key, entry, step.when()));
                    }
                    let updates = self.made.entry(key.clone()).or_default();
                    updates.insert(entry.timestamp, value(&entry.item).cloned());
                }
                Note::Adopted { key, entry, from, .. } if !self.is_made(key, entry) => {
                    let violation = creation(id, key, entry, step.when());
                    return Err(Violation { nodes: vec![id, *from], ..violation });
                }
                Note::Adopted { .. } | Note::Expired { .. } | Note::Reactivated { .. } => {}
            }
        }
        let Some(site) = site_to_scan(id, step, world) else { return Ok(()) };
        self.check_database(id, site, step.when())
    }

    fn finish(&mut self, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        world.up().try_for_each(|(id, site)| self.check_database(id, site, world.when()))
    }
}

/// The site, if its whole database is to be checked after this event: a start, a sync, or an event with notes.
///
/// A site notes each change, so most events leave the database as it was. A change without a note is seen at the next such event,
/// or at the end of the run.
fn site_to_scan<'a>(
    id: NodeId,
    step: &Step<Database>,
    world: WorldRef<'a, Site>,
) -> Option<&'a Site> {
    let is_routine =
        matches!(step.event, Event::Arrive { .. } | Event::Timer { .. } | Event::Ask { .. });
    if is_routine && step.notes.is_empty() { None } else { world.node(id) }
}

const SOURCE: &str = "Demers, section 1.1";

const fn value(item: &Item) -> Option<&String> {
    match item {
        Item::Value(value) => Some(value),
        Item::Death { .. } => None,
    }
}

/// Newer Wins: an entry is only replaced by a newer one. Exceptions are expired death certificates, and entries that were
/// not durable in a crash.
#[derive(Clone, Debug, Serialize)]
pub(super) struct NewerWins {
    /// The age of each site's entries, `n1` first.
    held: Vec<BTreeMap<String, (Timestamp, i64)>>,
    incarnations: Vec<u32>,
}

impl NewerWins {
    /// For a run with this many nodes.
    pub(super) fn new(nodes: u32) -> Self {
        let nodes = nodes as usize;
        Self { held: vec![BTreeMap::new(); nodes], incarnations: vec![0; nodes] }
    }

    fn check_database(
        &mut self,
        id: NodeId,
        site: &Site,
        when: EventTime,
    ) -> Result<(), Violation> {
        let held = &mut self.held[id.index()];
        let ages = || site.entries.iter().map(|(key, entry)| (key, entry.age()));
        if ages().eq(held.iter().map(|(key, age)| (key, *age))) {
            return Ok(());
        }
        for (key, age) in &*held {
            let entry = site.entries.get(key);
            if entry.is_none_or(|entry| entry.age() < *age) {
                let has =
                    entry.map_or_else(|| "nothing".into(), |entry| format!("{:?}", InWords(entry)));
                let facts = vec![
                    format!("{id} has {has} for {key} at {}", when),
                    format!("it had what was updated at {:?}", age.0),
                ];
                return Err(Violation {
                    rule: "Newer Wins",
                    source: SOURCE,
                    facts,
                    nodes: vec![id],
                });
            }
        }
        *held = ages().map(|(key, age)| (key.clone(), age)).collect();
        Ok(())
    }
}

impl Monitor<Site> for NewerWins {
    fn name(&self) -> &'static str {
        "Newer Wins"
    }

    fn after(&mut self, step: &Step<Database>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let held = &mut self.held[id.index()];
        let incarnation = world.incarnation(id);
        if std::mem::replace(&mut self.incarnations[id.index()], incarnation) != incarnation {
            // The site must recover all that was durable.
            let records = world.journal(id).records();
            *held =
                records.map(|Record::Stored { key, entry }| (key.clone(), entry.age())).collect();
        }
        for note in &step.notes {
            match note {
                Note::Updated { key, entry, .. } | Note::Adopted { key, entry, .. } => {
                    let before = held.insert(key.clone(), entry.age());
                    let Some(before) = before.filter(|before| entry.age() <= *before) else {
                        continue;
                    };
                    let facts = vec![
                        format!("{id} took {:?} for {key} at {}", InWords(entry), step.when()),
                        format!("it had what was updated at {:?}", before.0),
                    ];
                    return Err(Violation {
                        rule: "Newer Wins",
                        source: SOURCE,
                        facts,
                        nodes: vec![id],
                    });
                }
                Note::Expired { key, .. } => {
                    // A value has no time of activation, and never expires.
                    if held.get(key).is_some_and(|(_, activation)| *activation > i64::MIN) {
                        held.remove(key);
                    }
                }
                Note::Reactivated { key, timestamp, .. } => {
                    held.insert(key.clone(), (*timestamp, i64::MIN));
                }
            }
        }
        let Some(site) = site_to_scan(id, step, world) else { return Ok(()) };
        self.check_database(id, site, step.when())
    }

    fn finish(&mut self, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        world.up().try_for_each(|(id, site)| self.check_database(id, site, world.when()))
    }
}

/// Convergence and No Resurrection: if a run ends with a period without updates and faults, all sites have the same
/// values, and no deleted one.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Convergence {
    /// The duration of anti-entropy, exceeded by chance in one run of 10^12; `None` if it is switched off.
    settle: Option<Duration>,
    /// The number of steps in which an update crosses the space. Each may take `settle`.
    steps: u32,
    /// When an update, a fault or an expiry happened last.
    disturbed: SimTime,
    /// When a site last adopted an entry.
    adopted: SimTime,
    /// The last deletion of each key that is known to be durable.
    deleted: BTreeMap<String, Timestamp>,
    /// The events in which clients deleted keys.
    deletions: FirstEvents<Timestamp>,
    /// The event in which each site last adopted a value of a deleted key.
    #[serde(skip)]
    revivals: BTreeMap<(NodeId, String), EventTime>,
    #[serde(skip)]
    timeliness: Timeliness,
}

impl Convergence {
    /// For this many nodes, which compare their databases at this interval.
    pub(super) fn new(anti_entropy: Option<Duration>, nodes: u32) -> Self {
        let cycles = 2 * u64::from(nodes.max(2).ilog2() + 1) + 30;
        let settle = anti_entropy.and_then(|period| period.checked_mul_ratio(cycles, 1));
        let (disturbed, adopted) = (SimTime::ZERO, SimTime::ZERO);
        Self {
            settle,
            steps: 1,
            disturbed,
            adopted,
            deleted: BTreeMap::new(),
            deletions: FirstEvents::default(),
            revivals: BTreeMap::new(),
            timeliness: Timeliness::default(),
        }
    }

    /// For sites that prefer nearby partners, so that an update may have to travel this many steps.
    pub(super) fn across(self, steps: u32) -> Self {
        Self { steps, ..self }
    }

    fn note_durable(&mut self, key: &str, entry: &Entry) {
        if entry.is_death() {
            let last = self.deleted.entry(key.into()).or_insert(entry.timestamp);
            *last = entry.timestamp.max(*last);
        }
    }

    /// Whether there was enough time for all updates to reach all sites. If sites differ, two neighbours differ. So
    /// the time for one step is enough if no site adopts anything in it.
    fn require_due(&self, world: WorldRef<'_, Site>) -> Result<(), String> {
        let settle =
            self.settle.ok_or("only anti-entropy promises it, and that is switched off")?;
        require_repaired(world)?;
        let across = settle.checked_mul_ratio(self.steps.into(), 1).unwrap_or(Duration::MAX);
        let elapsed =
            |span, since| require_elapsed(span, ("the last change or fault", since), world.now());
        elapsed(across, self.disturbed)
            .or_else(|_| elapsed(settle, self.disturbed.max(self.adopted)))?;
        let first = values(world, NodeId(1));
        if world.up().all(|(id, _)| values(world, id) == first) {
            return Ok(());
        }
        require_clique(world)?;
        self.timeliness.require(world)
    }
}

impl Monitor<Site> for Convergence {
    fn name(&self) -> &'static str {
        "Convergence"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Database>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        if let Event::Action(_) = &step.event {
            self.disturbed = step.time;
        }
        for note in &step.notes {
            match note {
                Note::Updated { entry, .. } if entry.is_death() => {
                    self.disturbed = step.time;
                    self.deletions.record(entry.timestamp, step.when());
                }
                Note::Updated { .. } | Note::Expired { .. } | Note::Reactivated { .. } => {
                    self.disturbed = step.time;
                }
                Note::Adopted { key, entry, .. } => {
                    self.adopted = step.time;
                    self.note_durable(key, entry);
                    if let Some(id) = step.handled_by
                        && self.deleted.get(key).is_some_and(|last| entry.timestamp < *last)
                    {
                        self.revivals.insert((id, key.clone()), step.when());
                    }
                }
            }
        }
        self.timeliness.after(step, world, self.disturbed);
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        if self.require_due(world).is_err() {
            return Ok(());
        }
        // A deletion counts even if it has reached no second site.
        for Record::Stored { key, entry } in
            world.up().flat_map(|(id, _)| world.journal(id).records())
        {
            self.note_durable(key, entry);
        }
        let first = values(world, NodeId(1));
        for (id, site) in world.up() {
            for (key, entry) in &site.entries {
                let deletion = self.deleted.get(key).filter(|last| entry.timestamp < **last);
                if let (Item::Value(value), Some(deletion)) = (&entry.item, deletion) {
                    let mut facts = vec![
                        format!(
                            "{id} has {key} = {value} of {:?} at {}",
                            entry.timestamp,
                            world.now()
                        ),
                        self.deletions.cite(
                            deletion,
                            format!("{key} was deleted with the timestamp {deletion:?}"),
                        ),
                    ];
                    if let Some(when) = self.revivals.get(&(id, key.clone())) {
                        facts.push(format!("{id} adopted the older value at {when}"));
                    }
                    let (rule, source) = ("No Resurrection", "Demers, section 2");
                    return Err(Violation { rule, source, facts, nodes: vec![id] });
                }
            }
            let held = values(world, id);
            if held != first {
                let facts = vec![
                    difference((NodeId(1), &first), (id, &held)),
                    format!("nothing happened from {} to {}", self.disturbed, world.now()),
                ];
                let nodes = vec![NodeId(1), id];
                let (rule, source) = ("Convergence", "Demers, section 1.3");
                return Err(Violation { rule, source, facts, nodes });
            }
        }
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Site>) -> Option<String> {
        self.require_due(world).err()
    }
}

/// An entry as facts write it: `3 of 1200us@n1`.
#[derive(PartialEq)]
struct InWords<'a>(&'a Entry);

impl fmt::Debug for InWords<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let item = value(&self.0.item).map_or("a death certificate", String::as_str);
        write!(f, "{item} of {:?}", self.0.timestamp)
    }
}

/// The first key on which two sites differ: `n1 has x=3 and n2 has no x`.
fn difference<'a>(one: (NodeId, &Values<'a>), other: (NodeId, &Values<'a>)) -> String {
    let keys = one.1.keys().chain(other.1.keys()).copied();
    let key = keys.filter(|key| one.1.get(key) != other.1.get(key)).min().unwrap_or_default();
    let clauses = [one, other].map(|(id, values)| match values.get(key) {
        Some(value) => format!("{id} has {key}={value}"),
        None => format!("{id} has no {key}"),
    });
    clauses.join(" and ")
}

type Values<'a> = BTreeMap<&'a str, &'a str>;

/// The values that a site has.
fn values(world: WorldRef<'_, Site>, id: NodeId) -> Values<'_> {
    let entries = world.node(id).into_iter().flat_map(|site| &site.entries);
    let values = entries.filter_map(|(key, entry)| match &entry.item {
        Item::Value(value) => Some((key.as_str(), value.as_str())),
        Item::Death { .. } => None,
    });
    values.collect()
}

/// A site has the last stored entry of each key, unless that is a death certificate that it has discarded.
pub(super) fn journal(site: &Site, records: Records<'_, Record>) -> Option<String> {
    // Few keys have many records. `collect` would sort all records first.
    let mut stored = BTreeMap::new();
    stored.extend(records.map(|Record::Stored { key, entry }| (key, entry)));
    stored.retain(|key, entry| !entry.is_death() || site.entries.contains_key(*key));
    let in_memory = site.entries.iter().map(|(key, entry)| (key, InWords(entry)));
    let stored = stored.into_iter().map(|(key, entry)| (key, InWords(entry)));
    differs("the entry of", in_memory, stored)
}
