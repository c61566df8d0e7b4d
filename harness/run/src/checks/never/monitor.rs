//! The monitor of a [`Never`].

use std::sync::Arc;

use serde::{Serialize, Serializer};

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::monitor::Caveat;
use orrery_sim::predicate::{Culprit, EventKind, Expr, LEADER, Place, Root};
use orrery_sim::step::Event;
use orrery_sim::{
    EventTime, Monitor, NodeId, Predicate, SimTime, Step, Violation, World, WorldRef,
};

use super::fields::{Evidence, Field};
use super::names::Unseen;
use super::{expressions, paths, symmetry};
use crate::spec::motif::{Motif, Progress};
use crate::spec::never::Never;
use crate::support::names::constant;

/// The most values of nodes that a violation lists.
const VALUES: usize = 5;

/// What all copies of a monitor share.
struct Rule {
    name: &'static str,
    motif: Motif,
    from: u64,
    fields: Vec<Field>,
    /// For each predicate, why an exploration cannot evaluate it.
    doubts: Vec<Option<&'static str>>,
    /// A named node that this run lacks, because a swarm or a hunt has drawn fewer.
    absent: Option<NodeId>,
}

/// Its serialized fields are part of an explored state.
#[derive(Clone, Serialize)]
pub(super) struct NeverMonitor {
    #[serde(skip)]
    rule: Arc<Rule>,
    progress: Progress,
    has_occurred: bool,
    /// Symmetry uses only permutations that keep a monitor's memory, so these nodes keep their names.
    distinguished: Vec<NodeId>,
    /// One for each of the rule's fields.
    evidence: Vec<Evidence>,
    unseen: Vec<Unseen>,
    /// The first comparison that could not be made.
    #[serde(serialize_with = "is_present")]
    undecided: Option<String>,
    /// How many nodes have yet to start.
    starting: u32,
    /// When each predicate so far has matched.
    #[serde(skip)]
    matched: Vec<EventTime>,
}

/// Explored states that differ only in the text of a reason are the same.
#[expect(clippy::ref_option, reason = "serde requires this signature")]
fn is_present<S: Serializer>(reason: &Option<String>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(reason.is_some())
}

impl NeverMonitor {
    pub(super) fn new(never: &Never, nodes: u32) -> Result<Self, String> {
        let motif = Motif::parse(&never.text).map_err(|error| error.message)?;
        let steps = || motif.steps().iter();
        let doubts =
            steps().map(|step| why_unexplorable(step).as_deref().map(constant).transpose());
        let absent = steps().flat_map(Predicate::nodes).map(|(id, _)| id).find(|id| id.0 > nodes);
        let rule = Rule {
            name: constant(&never.name())?,
            from: never.from,
            fields: steps().flat_map(Field::all).collect(),
            doubts: doubts.collect::<Result<_, _>>()?,
            absent,
            motif,
        };
        Ok(Self {
            progress: Progress::default(),
            has_occurred: false,
            distinguished: symmetry::distinguished(&rule.motif, nodes),
            evidence: vec![Evidence::Unseen; rule.fields.len()],
            unseen: vec![],
            undecided: None,
            starting: nodes,
            matched: vec![],
            rule: Arc::new(rule),
        })
    }

    pub(super) fn fields(&self) -> &[Field] {
        &self.rule.fields
    }

    /// Keeps an exploration from exchanging any nodes.
    pub(super) fn distinguish_all(&mut self, nodes: u32) {
        self.distinguished = NodeId::all(nodes).collect();
    }

    /// Looks for the rule's roles and names of events in the run, because the parser has not known them.
    pub(super) fn watch_names(&mut self) {
        self.unseen = Unseen::all(self.rule.motif.steps());
    }

    fn look_for_fields(&mut self, world: &World<AnyNode>) {
        for (field, known) in self.rule.fields.iter().zip(&mut self.evidence) {
            if *known == Evidence::Found {
                continue;
            }
            let new = field.evidence(world, known);
            if let Evidence::Wrong(problem) = &new {
                world.doubt_stage(constant(&problem.text).unwrap_or("a field does not exist"));
            }
            if new > *known {
                *known = new;
            }
        }
    }

    fn advance(&mut self, world: &World<AnyNode>) {
        let motif = &self.rule.motif;
        let mut progress = self.progress;
        let mut undecided = self.undecided.take();
        let applies = |next| self.applies(next, world);
        self.has_occurred = progress.after_answers(motif, world, &applies, &mut |step, fact| {
            let answer = step.decide(fact, world);
            if let Err(reason) = &answer {
                undecided.get_or_insert_with(|| reason.to_string());
            }
            answer.ok()
        });
        self.progress = progress;
        self.undecided = undecided;
        let matched = if self.has_occurred { motif.steps().len() } else { progress.step() };
        self.matched.resize(matched, world.last().when());
    }

    /// Whether the predicate with the index `next` is evaluated at the last event.
    fn applies(&self, next: usize, world: &World<AnyNode>) -> bool {
        let rule = &self.rule;
        if rule.absent.is_some() || rule.doubts[next].is_some_and(|why| world.doubt_stage(why)) {
            return false;
        }
        let Some(event) = &rule.motif.steps()[next].event else {
            // A node that has yet to start would count as crashed.
            return self.starting == 0 && world.last().number >= rule.from;
        };
        if event.kind == EventKind::Crash && matches!(world.last().event, Event::Action(_)) {
            // Whether the leader has crashed depends on all nodes. An exploration reuses a result unless they were read.
            world.with_role(LEADER);
        }
        world.last().number > rule.from
    }

    /// What seems mistyped so far.
    fn slip(&self) -> Option<String> {
        match self.evidence.iter().find_map(Evidence::problem) {
            Some(problem) => Some(problem.text.clone()),
            None => self.unseen.iter().find_map(Unseen::why_not_checked),
        }
    }

    /// What seems mistyped so far, and may be the only reason for a match. `not trm > 1` is true of every node.
    fn negated_slip(&self) -> Option<String> {
        for (field, known) in self.rule.fields.iter().zip(&self.evidence) {
            // A text that is only similar to the variants so far may name a later one.
            let counts = field.is_name() || matches!(known, Evidence::Wrong(_));
            if let Some(problem) = known.problem().filter(|_| field.is_negated && counts) {
                return Some(problem.text.clone());
            }
        }
        let mut parts = self.rule.motif.steps().iter().flat_map(expressions);
        if parts.any(|expr| matches!(expr, Expr::Not(_))) {
            return self.unseen.iter().find_map(Unseen::why_not_checked);
        }
        None
    }

    fn violation(&self, world: &World<AnyNode>) -> Violation {
        let steps = self.rule.motif.steps();
        let mut facts = vec![];
        for (step, when) in steps.iter().zip(&self.matched) {
            // In a fact, `#2` would cite an event.
            let mut step = step.clone();
            step.occurrence = 1;
            let verb = if step.event.is_some() { "happened" } else { "was true" };
            let reads_nodes = step.fields().iter().any(|field| field.place == Place::State);
            let has_handler =
                step.event.as_ref().is_some_and(|event| event.kind != EventKind::Crash);
            let remark = if reads_nodes && has_handler {
                ", with the nodes' fields as they are after that event"
            } else {
                ""
            };
            facts.push(format!("`{step}` {verb} at {when}{remark}"));
        }
        let mut nodes: Vec<NodeId> = world.last().event.node().into_iter().collect();
        for culprit in steps.last().map(|last| witnesses(last, world)).unwrap_or_default() {
            nodes.extend(culprit.node().filter(|node| !nodes.contains(node)));
            let fact = match culprit {
                Culprit::Field(node, field, Some(value)) => format!("{node} has {field} = {value}"),
                Culprit::Down(node) => format!("{node} is down"),
                _ => continue,
            };
            if facts.len() < steps.len() + VALUES && !facts.contains(&fact) {
                facts.push(fact);
            }
        }
        Violation { rule: self.rule.name, source: "check.never", facts, nodes }
    }
}

impl Monitor<AnyNode> for NeverMonitor {
    fn name(&self) -> &'static str {
        self.rule.name
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Violation> {
        let world = world.whole();
        self.starting = match step.event {
            Event::Start { .. } => self.starting.saturating_sub(1),
            _ if step.time == SimTime::ZERO => self.starting,
            _ => 0,
        };
        self.look_for_fields(world);
        self.unseen.retain_mut(|name| !name.occurs(self.rule.motif.steps(), world));
        if !self.has_occurred {
            self.advance(world);
        }
        // A match that rests on an absent field becomes a violation when that field appears.
        if self.has_occurred && self.negated_slip().is_none() {
            return Err(self.violation(world));
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, AnyNode>) -> Option<String> {
        if let Some(node) = self.rule.absent {
            return Some(format!("the run has no {node}"));
        }
        self.undecided.clone().or_else(|| self.slip())
    }

    fn caveat(&self) -> Option<Caveat> {
        if let Some(reason) = &self.undecided {
            return Some(Caveat::Undecided(reason.clone()));
        }
        if self.has_occurred
            && let Some(slip) = self.negated_slip()
        {
            return Some(Caveat::Undecided(slip));
        }
        let caveats = self.unseen.iter().filter_map(Unseen::caveat);
        match caveats.min_by_key(|caveat| matches!(caveat, Caveat::Vacuous(_)))? {
            Caveat::Vacuous(remark) if self.evidence.contains(&Evidence::Unseen) => {
                Some(Caveat::FieldUnseen(remark))
            }
            caveat => Some(caveat),
        }
    }

    fn checks_steps_only(&self) -> bool {
        true
    }
}

/// Why explored states cannot show whether `predicate` matches.
pub fn why_unexplorable(predicate: &Predicate) -> Option<String> {
    use EventKind::{
        Become, Complete, Crash, Deliver, Fail, Invoke, Note, Restart, Send, Sync, Timer,
    };
    if paths(predicate).any(|path| path.root == Root::Time) {
        return Some("an exploration has no `time`".into());
    }
    match predicate.event.as_ref()?.kind {
        Become | Complete | Crash | Deliver | Fail | Invoke | Note | Restart | Send | Sync
        | Timer => None,
        other => Some(format!("an exploration does not show `{}`", other.word())),
    }
}

/// The values that make a condition true.
fn witnesses(predicate: &Predicate, world: &World<AnyNode>) -> Vec<Culprit> {
    let mut opposite = predicate.clone();
    opposite.condition = opposite.condition.map(|condition| Expr::Not(Box::new(condition)));
    opposite.culprits(world)
}
