//! The invariants. The monitors record outside of the nodes which version overwrites which, from what the writers had
//! seen.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`Versions`]: Names Are Unique | no two writes of a key have the same dot | §4.4 |
//! | [`Versions`]: Siblings Are Concurrent | no version stands beside one that its writer had seen | §4.4 |
//! | [`Versions`]: Replicas Forget Nothing | an owner drops a version only for one that overwrites it, or as a tombstone that all have | §4.4, §5 |
//! | [`Versions`]: Deleted Stays Deleted | an owner that dropped a value never takes it up again | §4.7 |
//! | [`StrictQuorumsMeet`] | with R + W > N and strict quorums, a read finds every write that was acknowledged before it, or what overwrites it | §4.5 |
//! | [`ReplicasConverge`] | once the network is calm and nobody writes, all owners of a key have the same within `convergence_bound` | §4.7 |
//!
//! `assertions.rs` has those that fail at the first wrong step. They are not checked with a planted bug, or after a disk
//! has lost synced records.
//!
//! | monitor | property |
//! |---|---|
//! | Journal Assertions | keys, hints, tombstones and the count of writes are those of the journal |
//! | Peer Assertions | acknowledged writes, hints that were handed over and confirmed tombstones are on disk |
//! | Lifetime Assertions | a tombstone outlives the last copy of its value by `grace`; no hint is used after `hint_life` |

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::{Duration, Monitor, NodeId, OperationId, SimTime, Step, Violation, WorldRef};

use crate::shared::clocks::Dot;
use crate::shared::kit::FirstEvents;
use crate::shared::undisturbed::{Quiet, by_any_clock, require, require_elapsed};

use super::figure::tag;
use super::registration::Parameters;
use super::ring;
use super::server::{Dynamo, Note, Server};
use super::store::{Actor, Name, Record, Siblings, is_deleted, names};

/// All monitors, for a run of `nodes` nodes.
pub fn all(settings: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
    let mut monitors: Vec<Box<dyn Monitor<Server>>> =
        vec![Box::new(Versions::default()), Box::new(ReplicasConverge::new(settings, nodes))];
    // With W = 1, a write may be acknowledged before the monitor can see that it is durable.
    if !settings.sloppy && settings.n < settings.r + settings.w && 1 < settings.w {
        monitors.push(Box::new(StrictQuorumsMeet::default()));
    }
    monitors.extend(super::assertions::all());
    monitors
}

/// The time within which all owners agree. Each node compares its keys with all others in turn, twice, because it
/// passes on in the second round what it received in the first. A quarter is added for clock drift.
pub(crate) fn convergence_bound(settings: &Parameters, nodes: u32) -> Duration {
    by_any_clock(settings.anti_entropy * u64::from(nodes) * 2 + settings.timeout * 4)
}

/// By key: for each version, those that it overwrites.
#[derive(Clone, Debug, Default, Serialize)]
struct Causes(BTreeMap<String, BTreeMap<Name, BTreeSet<Name>>>);

impl Causes {
    fn remember(&mut self, note: &Note) {
        if let Note::Wrote { name, key, over } = note {
            self.0.entry(key.clone()).or_default().insert(*name, over.iter().copied().collect());
        }
    }

    /// The versions that the writer of this one had seen.
    fn of(&self, key: &str, name: Name) -> impl Iterator<Item = Name> {
        self.0.get(key).and_then(|causes| causes.get(&name)).into_iter().flatten().copied()
    }

    /// Removes from `wanted` these versions of a key and all that they overwrite, directly or not. The search begins with
    /// the nearest, and ends when nothing is left.
    fn strike(&self, key: &str, names: impl IntoIterator<Item = Name>, wanted: &mut Vec<Name>) {
        let mut visited = BTreeSet::new();
        let mut open: VecDeque<Name> = names.into_iter().collect();
        wanted.retain(|name| !open.contains(name));
        while !wanted.is_empty()
            && let Some(name) = open.pop_front()
        {
            if visited.insert(name) {
                for older in self.of(key, name) {
                    wanted.retain(|name| *name != older);
                    open.push_back(older);
                }
            }
        }
    }
}

/// What a monitor knows of a node's keys.
#[derive(Clone, Debug, Default, Serialize)]
struct Known {
    life: u32,
    /// By key: the versions, and which of them have values.
    held: BTreeMap<String, BTreeSet<Name>>,
    /// Values that were dropped.
    dropped: BTreeSet<(String, Name)>,
}

impl Known {
    /// The keys whose versions differ from those in `stored`, in order.
    fn changed(&self, stored: &BTreeMap<String, Siblings>) -> Vec<String> {
        let is_same = |held: &BTreeSet<Name>, siblings: &Siblings| {
            let has = |name: &Name| siblings.versions().any(|(dot, it)| (it.id, dot) == *name);
            held.len() == siblings.versions().len() && held.iter().all(has)
        };
        let mut changed = vec![];
        let mut held = self.held.iter().peekable();
        for (key, siblings) in stored {
            let mut before = None;
            while let Some((next, names)) = held.peek() {
                match next.cmp(&key) {
                    Ordering::Less => changed.push((*next).clone()),
                    Ordering::Equal => before = Some(*names),
                    Ordering::Greater => break,
                }
                held.next();
            }
            if !before.is_some_and(|before| is_same(before, siblings)) {
                changed.push(key.clone());
            }
        }
        changed.extend(held.map(|(key, _)| key.clone()));
        changed
    }
}

/// The rules of versions (§4.4).
#[derive(Clone, Debug, Default, Serialize)]
pub struct Versions {
    causes: Causes,
    /// The operation that has each dot. A name counts once it has left the node that assigned it.
    given: BTreeMap<(String, Dot<Actor>), OperationId>,
    /// Tombstones that some owner has removed. A later write may replace them without having seen them.
    collected: BTreeSet<(String, Name)>,
    nodes: BTreeMap<NodeId, Known>,
}

impl Versions {
    /// Checks a key that has changed at a node. Returns the violated rule and the reason.
    fn look_at(
        &mut self,
        id: NodeId,
        key: &str,
        siblings: &Siblings,
    ) -> Option<(&'static str, String)> {
        let now = names(siblings);
        for (operation, dot) in &now {
            if dot.server == Actor::Node(id) {
                continue;
            }
            let owner = self.given.entry((key.into(), *dot)).or_insert(*operation);
            if owner != operation {
                let fact = format!(
                    "the dot {} of {key} names a version of {owner}, and one of {operation}",
                    tag(*dot)
                );
                return Some(("Names Are Unique", fact));
            }
        }
        for name in &now {
            if let Some(older) = self.causes.of(key, *name).find(|older| now.contains(older)) {
                let fact = format!(
                    "{key} has {} beside {}, which its writer had seen",
                    version(*name),
                    version(older)
                );
                return Some(("Siblings Are Concurrent", fact));
            }
        }
        let before = self.nodes.get(&id).and_then(|known| known.held.get(key)).cloned();
        let before = before.unwrap_or_default();
        let is_collected = |name: Name| self.collected.contains(&(key.into(), name));
        let mut lost: Vec<Name> =
            before.difference(&now).copied().filter(|name| !is_collected(*name)).collect();
        self.causes.strike(key, now.iter().copied(), &mut lost);
        if let Some(lost) = lost.first() {
            let fact = format!(
                "{key} had {}, and has {}, of which none overwrites it",
                version(*lost),
                versions(&now)
            );
            return Some(("Replicas Forget Nothing", fact));
        }
        let known = self.nodes.entry(id).or_default();
        let values: BTreeSet<Name> = siblings
            .versions()
            .filter(|(_, written)| written.value.is_some())
            .map(|(dot, written)| (written.id, dot))
            .collect();
        let back = values
            .iter()
            .find(|name| !before.contains(name) && known.dropped.contains(&(key.into(), **name)));
        if let Some(back) = back {
            let fact =
                format!("{key} has {} again, which had been overwritten there", version(*back));
            return Some(("Deleted Stays Deleted", fact));
        }
        known.dropped.extend(before.difference(&now).map(|name| (String::from(key), *name)));
        if now.is_empty() {
            known.held.remove(key);
        } else {
            known.held.insert(key.into(), now);
        }
        None
    }
}

impl Monitor<Server> for Versions {
    fn name(&self) -> &'static str {
        "Versions"
    }

    fn after(&mut self, step: &Step<Dynamo>, world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        // A node that crashes inside the event may still have written the version that it notes.
        for note in &step.notes {
            self.causes.remember(note);
            if let Note::Collected { key, names } = note {
                self.collected.extend(names.iter().map(|name| (key.clone(), *name)));
            }
        }
        let Some(server) = world.node(id) else { return Ok(()) };
        let known = self.nodes.entry(id).or_default();
        if known.life != world.incarnation(id) {
            // Versions that were not durable are lost, and no other node had received them.
            known.life = world.incarnation(id);
            let keys = server.store().keys.iter();
            known.held = keys.map(|(key, siblings)| (key.clone(), names(siblings))).collect();
            // The node may accept a value again if it has lost both the value and its successor.
            let mut durable = BTreeSet::new();
            for record in world.journal(id).records() {
                let Record::Stored { key, siblings } = record else { continue };
                durable.extend(names(siblings).into_iter().map(|name| (key.clone(), name)));
            }
            known.dropped.retain(|dropped| durable.contains(dropped));
        }
        let (stored, none) = (&server.store().keys, Siblings::default());
        for key in known.changed(stored) {
            if let Some((rule, fact)) = self.look_at(id, &key, stored.get(&key).unwrap_or(&none)) {
                let facts =
                    vec![format!("{id} changed its versions of `{key}` at {}", step.when()), fact];
                return Err(Violation { rule, source: "Dynamo, §4.4", facts, nodes: vec![id] });
            }
        }
        Ok(())
    }
}

/// The versions of a key that reads must find.
#[derive(Clone, Debug, Default, Serialize)]
struct Acknowledged {
    /// The acknowledged versions that no other one overwrites. A read that finds these has found all.
    latest: Vec<Name>,
    /// These, and all that they overwrite.
    covered: BTreeSet<Name>,
}

/// Strict Quorums Meet (§4.5).
#[derive(Clone, Debug, Default, Serialize)]
pub struct StrictQuorumsMeet {
    causes: Causes,
    /// By key.
    acknowledged: BTreeMap<String, Acknowledged>,
    acknowledgements: FirstEvents<Name>,
    /// For each read, the versions that it must find. The first attempt at a node counts, because its replies may answer
    /// a later one. The list is empty once the read is done.
    expected: BTreeMap<(NodeId, OperationId), (String, Vec<Name>)>,
}

impl StrictQuorumsMeet {
    fn acknowledge(&mut self, key: &str, name: Name) {
        let Acknowledged { latest, covered } = self.acknowledged.entry(key.into()).or_default();
        if !covered.insert(name) {
            return;
        }
        let mut open: Vec<Name> = self.causes.of(key, name).collect();
        while let Some(older) = open.pop() {
            latest.retain(|name| *name != older);
            if covered.insert(older) {
                open.extend(self.causes.of(key, older));
            }
        }
        latest.insert(latest.partition_point(|other| *other < name), name);
    }

    /// These versions, and those that they overwrite, need not be found any more.
    fn forget(&mut self, key: &str, names: &[Name]) {
        if let Some(Acknowledged { latest, covered }) = self.acknowledged.get_mut(key) {
            self.causes.strike(key, names.iter().copied(), latest);
            // Only a late acknowledgement needs them, and it then adds them again.
            *covered = latest.iter().copied().collect();
        }
        for (_, expected) in self.expected.values_mut().filter(|(it, _)| it == key) {
            self.causes.strike(key, names.iter().copied(), expected);
        }
    }

    /// A version that a read should have found but did not.
    fn missed(&mut self, id: NodeId, read: OperationId, found: &[Name]) -> Option<(String, Name)> {
        let (key, expected) = self.expected.get_mut(&(id, read))?;
        let mut missed = std::mem::take(expected);
        self.causes.strike(key, found.iter().copied(), &mut missed);
        missed.first().map(|missed| (key.clone(), *missed))
    }
}

impl Monitor<Server> for StrictQuorumsMeet {
    fn name(&self) -> &'static str {
        "Strict Quorums Meet"
    }

    fn after(
        &mut self,
        step: &Step<Dynamo>,
        _world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            self.causes.remember(note);
            match note {
                Note::Wrote { .. } => {}
                Note::Reads { id: read, key } => {
                    let expected =
                        self.acknowledged.get(key).map(|it| it.latest.clone()).unwrap_or_default();
                    self.expected.entry((id, *read)).or_insert_with(|| (key.clone(), expected));
                }
                Note::Acknowledged { name, key } => {
                    self.acknowledge(key, *name);
                    self.acknowledgements.record(*name, step.when());
                }
                Note::Collected { key, names } => self.forget(key, names),
                Note::Read { id: read, found, .. } => {
                    let Some((key, missed)) = self.missed(id, *read, found) else { continue };
                    let fact = format!("{} of {key} had been acknowledged", version(missed));
                    let fact = self.acknowledgements.cite(&missed, fact);
                    return Err(Violation {
                        rule: "Strict Quorums Meet",
                        source: "Dynamo, §4.5",
                        facts: vec![
                            format!("{fact}, before {read} began"),
                            format!("{read} finds {} at {id} at {}", versions(found), step.when()),
                        ],
                        nodes: vec![id],
                    });
                }
            }
        }
        Ok(())
    }
}

/// Replicas Converge (§4.7).
#[derive(Clone, Debug, Serialize)]
pub struct ReplicasConverge {
    bound: Duration,
    n: u32,
    /// Every write postpones it.
    quiet: Quiet,
}

impl ReplicasConverge {
    fn new(settings: &Parameters, nodes: u32) -> Self {
        Self { bound: convergence_bound(settings, nodes), n: settings.n, quiet: Quiet::new() }
    }

    /// The start of the quiet period if the check at the end applies, or why it does not.
    fn require_due(&self, world: WorldRef<'_, Server>) -> Result<SimTime, String> {
        require(1 < world.up().count(), "fewer than two nodes are up at the end")?;
        let since = self.quiet.require_begun()?;
        require_elapsed(self.bound, ("the last write or fault", since), world.now())?;
        Ok(since)
    }
}

impl Monitor<Server> for ReplicasConverge {
    fn name(&self) -> &'static str {
        "Replicas Converge"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(
        &mut self,
        step: &Step<Dynamo>,
        _world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        self.quiet.remember(step);
        let is_write = |note: &Note| matches!(note, Note::Wrote { .. });
        if step.notes.iter().any(is_write) {
            self.quiet.put_off(step.time);
        }
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let Ok(quiet) = self.require_due(world) else {
            return Ok(());
        };
        let keys: BTreeSet<&String> =
            world.up().flat_map(|(_, server)| server.store().keys.keys()).collect();
        for key in keys {
            let owners = ring::owners(key, self.n, world.node_count());
            let held = owners.iter().filter_map(|owner| {
                let siblings = world.node(*owner)?.store().keys.get(key).cloned();
                // Some owners may remove tombstones a moment later than others.
                Some((*owner, siblings.filter(|it| !is_deleted(it)).map(|it| names(&it))))
            });
            let held: Vec<_> = held.collect();
            if let Some(pair) = held.windows(2).find(|pair| pair[0].1 != pair[1].1) {
                return Err(Violation {
                    rule: "Replicas Converge",
                    source: "Dynamo, §4.7",
                    facts: vec![
                        format!("nothing has happened to {key} since {quiet}"),
                        format!(
                            "{} has {}, {} has {}",
                            pair[0].0,
                            versions(pair[0].1.iter().flatten()),
                            pair[1].0,
                            versions(pair[1].1.iter().flatten())
                        ),
                    ],
                    nodes: vec![pair[0].0, pair[1].0],
                });
            }
        }
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Server>) -> Option<String> {
        self.require_due(world).err()
    }
}

/// A version by its dot and by the operation that wrote it: `version n1.2 (by c3.1)`.
fn version((operation, dot): Name) -> String {
    format!("version {} (by {operation})", tag(dot))
}

fn versions<'a>(names: impl IntoIterator<Item = &'a Name>) -> String {
    let all: Vec<String> = names.into_iter().copied().map(version).collect();
    if all.is_empty() { "no version".into() } else { all.join(" and ") }
}
