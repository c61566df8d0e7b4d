//! The invariants.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::text::quoted_list;
use orrery_sim::{Duration, Monitor, NodeId, SimTime, Step, Violation, WorldRef};

use crate::shared::figure::Facts as _;
use crate::shared::undisturbed::{Timeliness, require_clique, require_elapsed, require_repaired};

use super::dot::{Dot, ReplicaId, Versions};
use super::figure::{content, name, tag};
use super::fingerprint::Fingerprint;
use super::meaning::{AddWins, Made, meaning};
use super::message::{Note, Value};
use super::parameters::{Exchange, Kind};
use super::registration::Crdt;
use super::replica::Replica;
use super::state::State;

/// Unique Updates, Meaning and Strong Eventual Consistency: replicas with the same updates show the same value. It is
/// the value that these updates define, in whatever order and however often they arrived.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Meaning {
    kind: Kind,
    /// All updates of clients.
    made: BTreeMap<Dot, Made>,
    /// The updates and the value of each replica when it was last checked, `n1` first.
    seen: Vec<Option<(Versions, Value)>>,
    /// What the updates of each replica meant at that time, if they are those of an observed-remove set.
    #[serde(skip)]
    sets: Vec<AddWins>,
    /// The fingerprint of each replica at that time.
    #[serde(skip)]
    fingerprints: Vec<Option<Fingerprint>>,
}

impl Meaning {
    /// For this type and this many nodes.
    pub(super) fn new(kind: Kind, nodes: u32) -> Self {
        let sets = vec![AddWins::default(); nodes as usize];
        let fingerprints = vec![None; nodes as usize];
        Self { kind, made: BTreeMap::new(), seen: vec![None; nodes as usize], sets, fingerprints }
    }

    fn make(&mut self, id: NodeId, step: &Step<Crdt>) -> Result<(), Violation> {
        for note in &step.notes {
            let Note::Updated { dot, update, known, .. } = note else { continue };
            let made = Made { update: update.clone(), known: known.clone() };
            // A faulty replica can claim an update before it is made.
            for set in self.sets.iter_mut().filter(|set| set.known.has(*dot)) {
                *set = AddWins::default();
            }
            if let Some(before) = self.made.insert(*dot, made) {
                return Err(Violation {
                    rule: "Unique Updates",
                    source: "Shapiro et al. 2011, section 2.1",
                    facts: vec![
                        format!(
                            "{id} made the update {} at {}: {}",
                            tag(dot),
                            step.when(),
                            update.label()
                        ),
                        format!("there was one of that name: {}", before.update.label()),
                    ],
                    nodes: vec![id],
                });
            }
        }
        Ok(())
    }
}

impl Monitor<Replica> for Meaning {
    fn name(&self) -> &'static str {
        "Meaning"
    }

    fn after(&mut self, step: &Step<Crdt>, world: WorldRef<'_, Replica>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        self.make(id, step)?;
        let Some(replica) = world.node(id) else { return Ok(()) };
        // If operations are exchanged, the value does not come from the state.
        let now = (replica.settings.exchange != Exchange::Op).then(|| Fingerprint::of(replica));
        if std::mem::replace(&mut self.fingerprints[id.index()], now) == now && now.is_some() {
            return Ok(());
        }
        let (seen, value) = (&mut self.seen[id.index()], replica.value());
        if seen.as_ref().is_some_and(|seen| seen.0 == replica.known && seen.1 == value) {
            return Ok(());
        }
        let (known, value) = seen.insert((replica.known.clone(), value));
        let expected = if self.kind == Kind::OrSet {
            self.sets[id.index()].of(&self.made, known)
        } else {
            meaning(self.kind, &self.made, known)
        };
        if *value == expected {
            return Ok(());
        }
        Err(Violation {
            rule: "Meaning",
            source: "strong eventual consistency: Shapiro et al. 2011, section 2.2",
            facts: vec![
                format!("{id} shows {} at {}", whole(value), step.when()),
                format!("its updates ({}) mean {}", counts(&replica.known), whole(&expected)),
            ],
            nodes: vec![id],
        })
    }
}

/// The state of a replica when it was last checked.
#[derive(Clone, Debug, Serialize)]
struct Held {
    by: ReplicaId,
    state: State,
    known: Versions,
}

/// States Only Grow: everything that happens to a replica moves its state up in the lattice. So joining its earlier
/// state to the current one changes nothing.
#[derive(Clone, Debug, Serialize)]
pub(super) struct StatesOnlyGrow {
    /// By node.
    held: Vec<Option<Held>>,
    /// The fingerprint of each.
    #[serde(skip)]
    fingerprints: Vec<Option<Fingerprint>>,
}

impl StatesOnlyGrow {
    /// For a run with this many nodes.
    pub(super) fn new(nodes: u32) -> Self {
        Self { held: vec![None; nodes as usize], fingerprints: vec![None; nodes as usize] }
    }
}

impl Monitor<Replica> for StatesOnlyGrow {
    fn name(&self) -> &'static str {
        "States Only Grow"
    }

    fn after(&mut self, step: &Step<Crdt>, world: WorldRef<'_, Replica>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let Some(replica) = world.node(id) else { return Ok(()) };
        let now = Some(Fingerprint::of(replica));
        if now == self.fingerprints[id.index()] {
            return Ok(());
        }
        let held = &mut self.held[id.index()];
        // A replica with a new name has started with an empty state.
        let before = held.as_ref().filter(|held| held.by == replica.id);
        let shrinks = before.filter(|before| {
            !replica.state.includes(&before.state) || !replica.known.covers(&before.known)
        });
        if let Some(before) = shrinks {
            return Err(Violation {
                rule: "States Only Grow",
                source: "monotonic semilattice: Shapiro et al. 2011, section 2.2",
                facts: vec![
                    format!(
                        "{} had the updates ({}), with the state {}",
                        name(before.by),
                        counts(&before.known),
                        content(&before.state)
                    ),
                    format!(
                        "at {} it has ({}), with the state {}, which does not include all of that",
                        step.when(),
                        counts(&replica.known),
                        content(&replica.state)
                    ),
                ],
                nodes: vec![id],
            });
        }
        let (by, state, known) = (replica.id, replica.state.clone(), replica.known.clone());
        *held = Some(Held { by, state, known });
        self.fingerprints[id.index()] = now;
        Ok(())
    }
}

/// Convergence: after a period without updates and faults, all replicas have the same updates.
#[derive(Clone, Debug, Serialize)]
pub struct Convergence {
    settle: Option<Duration>,
    disturbed: SimTime,
    #[serde(skip)]
    timeliness: Timeliness,
}

impl Convergence {
    /// For this many nodes, which send once per `period`.
    pub fn new(period: Duration, nodes: u32) -> Self {
        // The duration of a simple epidemic, exceeded by chance in one run of 10^12, plus half of it for lost messages.
        let cycles = 3 * u64::from(nodes.max(2).ilog2() + 1) + 45;
        let settle = period.checked_mul_ratio(cycles, 1);
        Self { settle, disturbed: SimTime::ZERO, timeliness: Timeliness::default() }
    }

    /// Whether the check at the end applies, or why it does not.
    fn require_due(&self, world: WorldRef<'_, Replica>) -> Result<(), String> {
        require_repaired(world)?;
        let settle = self.settle.ok_or("`period` is too long for any run")?;
        require_elapsed(settle, ("the last update or fault", self.disturbed), world.now())?;
        let mut known = world.up().map(|(_, replica)| &replica.known);
        let first = known.next();
        if known.all(|other| Some(other) == first) {
            return Ok(());
        }
        require_clique(world)?;
        self.timeliness.require(world)
    }
}

impl Monitor<Replica> for Convergence {
    fn name(&self) -> &'static str {
        "Convergence"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Crdt>, world: WorldRef<'_, Replica>) -> Result<(), Violation> {
        let is_update = |note: &Note| matches!(note, Note::Updated { .. });
        if matches!(step.event, Event::Action(_)) || step.notes.iter().any(is_update) {
            self.disturbed = step.time;
        }
        self.timeliness.after(step, world, self.disturbed);
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, Replica>) -> Result<(), Violation> {
        if self.require_due(world).is_err() {
            return Ok(());
        }
        let mut up = world.up();
        let Some((first, one)) = up.next() else { return Ok(()) };
        let Some((id, other)) = up.find(|(_, other)| other.known != one.known) else {
            return Ok(());
        };
        Err(Violation {
            rule: "Convergence",
            source: "eventual delivery: Shapiro et al. 2011, section 2.2",
            facts: vec![
                format!(
                    "{first} has the updates ({}), and {id} has ({})",
                    counts(&one.known),
                    counts(&other.known)
                ),
                format!("nothing happened from {} to {}", self.disturbed, world.now()),
            ],
            nodes: vec![first, id],
        })
    }

    fn why_not_checked(&self, world: WorldRef<'_, Replica>) -> Option<String> {
        self.require_due(world).err()
    }
}

/// A value with all its parts, because any of them can be the wrong one.
fn whole(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Elements(elements) if elements.is_empty() => "no element".into(),
        Value::Elements(elements) => quoted_list(elements),
        Value::Text(text) if text.is_empty() => "an empty text".into(),
        Value::Text(text) => format!("`{text}`"),
    }
}

/// How many updates of each replica are known: `2 of n1, 1 of n2`.
fn counts(known: &Versions) -> String {
    let each: Vec<String> =
        known.entries().map(|(replica, count)| format!("{count} of {}", name(replica))).collect();
    if each.is_empty() { "none".into() } else { each.join(", ") }
}
