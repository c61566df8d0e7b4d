//! A report for stepping through: each line stands at an event, and names the unit whose messages explain it.

mod bars;
mod headlines;
mod spread;
pub mod timeline;

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::erased::AnyNode;
use orrery_sim::plan::MessageAddress;
use orrery_sim::units::{Key, Purpose, Topic};
use orrery_sim::{Node, NodeId, SimTime};

use super::report::units::{Outcome, Unit};
use super::report::{Explained, Narrative, Run};
use crate::run::runner::Runner;
use crate::run::verdict::report::Report;
use crate::view::events::marks::leads;
use crate::view::events::words::inflected;
use crate::view::figure::declared;
use crate::view::report::progress::Answer;
use crate::view::story_view::timeline::Track;

pub use headlines::Headline;
use spread::Rumors;
pub use spread::{Reception, Spread};

/// The usual words for an epoch.
const EPOCHS: [&str; 3] = ["term", "view", "epoch"];

/// Makes a run once more for its [`Walkthrough`], a few events at a time.
pub struct WalkthroughBuilder {
    narrative: Narrative,
    rumors: Rumors,
    epochs: BTreeMap<u64, Epoch>,
}

/// The protocol's word for an epoch, such as `term`, and its number.
pub(crate) type Epoch = (String, u64);

/// The lines, units and answers of a whole run.
pub struct Walkthrough {
    narrative: Narrative,
    report: Report,
    /// The epoch of each new leader, by the event at which it begins to lead.
    pub(crate) epochs: BTreeMap<u64, Epoch>,
    /// The tracks of a timeline that need units or the history.
    pub(crate) decisions: Option<Track>,
    pub(crate) service: Option<Track>,
    units: Vec<UnitView>,
    /// The event and the unit of each step, in order.
    steps: Vec<(u64, usize)>,
    violated: Option<usize>,
    answers: Vec<Explained>,
    headlines: Vec<Headline>,
    /// The numbers of the folds that are open.
    opened: BTreeSet<usize>,
}

/// One unit of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct UnitView {
    /// Its name, such as `tx1`.
    pub name: String,
    /// What it is, such as `transaction`.
    pub noun: String,
    /// What it is for.
    pub purpose: Purpose,
    /// Its key, which the topics of its messages concern.
    pub key: Key,
    /// The events of its steps, in order.
    pub steps: Vec<u64>,
    /// Its outcome; for a transaction, that at each node.
    pub outcomes: Vec<UnitOutcome>,
    /// How it has spread, if it is an update.
    pub spread: Option<Spread>,
}

/// The step that has ended a unit at a node.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct UnitOutcome {
    /// Its event.
    pub event: u64,
    /// Its node.
    pub node: NodeId,
    /// Its name, such as `aborted`.
    pub name: &'static str,
    /// Whether it is a success.
    pub is_success: bool,
}

impl WalkthroughBuilder {
    /// Begins with a run before its first event.
    pub(crate) fn new(runner: Runner) -> Self {
        let narrative = Narrative::begin(runner, false);
        Self { narrative, rumors: Rumors::default(), epochs: BTreeMap::new() }
    }

    /// Makes up to `events` more events. Returns whether there may be more to make.
    pub fn advance(&mut self, events: u64) -> bool {
        for _ in 0..events {
            if !self.narrative.step() {
                return false;
            }
            self.watch();
        }
        true
    }

    /// Keeps what only a node's state shows after the last event.
    fn watch(&mut self) {
        let Narrative { runner, log, .. } = &self.narrative;
        let world = runner.world();
        let Some(id) = world.last().handled_by else { return };
        let Some(node) = world.node(id) else { return };
        let event = world.events();
        self.rumors.watch(&log.kinds, id, node, event);
        let has_new_role = log.new_roles[id.index()].last().is_some_and(|it| it.event == event);
        if has_new_role && leads(node.role()) {
            self.epochs.extend(epoch_of(node).map(|epoch| (event, epoch)));
        }
    }

    /// Makes the rest of the run, and judges it.
    pub fn finish(mut self) -> Walkthrough {
        while self.advance(u64::MAX) {}
        let Self { mut narrative, rumors, epochs } = self;
        let report = narrative.runner.conclude();
        let run = narrative.run(&report);
        let all = run.units();
        let units: Vec<UnitView> = all.iter().map(|unit| run.view_of(unit, &rumors)).collect();
        let mut steps = vec![];
        for (place, unit) in units.iter().enumerate() {
            steps.extend(unit.steps.iter().map(|event| (*event, place)));
        }
        steps.sort_unstable();
        let cited = run.cited_events();
        let violated = steps.iter().rfind(|(event, _)| cited.contains(event)).map(|it| it.1);
        let (answers, decided) = run.answers(&all, &report, narrative.runner.properties());
        let opened = BTreeSet::new();
        let headlines = run.headlines((&all, &units), &decided, &opened);
        let decisions = run.decision_track(&all);
        let service = run.service_track();
        drop(all);
        Walkthrough {
            narrative,
            report,
            epochs,
            decisions,
            service,
            units,
            steps,
            violated,
            answers,
            headlines,
            opened,
        }
    }
}

impl Walkthrough {
    /// The lines of the report, in the order of their events. A scenario that tells its own story has none.
    pub fn headlines(&self) -> &[Headline] {
        &self.headlines
    }

    /// Replaces a [fold](Headline::fold) by the lines of its units, or these by the fold.
    pub fn toggle(&mut self, fold: usize) {
        if !self.opened.remove(&fold) {
            self.opened.insert(fold);
        }
        let run = self.narrative.run(&self.report);
        let all = run.units();
        let (_, decided) = run.answers(&all, &self.report, self.narrative.runner.properties());
        self.headlines = run.headlines((&all, &self.units), &decided, &self.opened);
    }

    /// The answers of the report.
    pub fn answers(&self) -> &[Explained] {
        &self.answers
    }

    /// Whether the protocol declares its units. Otherwise they are the clients' requests.
    pub fn has_own_units(&self) -> bool {
        self.narrative.has_own_units()
    }

    /// Whether its units decide values or transactions, or spread news, so that no node leads for long.
    pub const fn has_decisions(&self) -> bool {
        self.decisions.is_some()
    }

    /// All units, in the order in which they were opened.
    pub fn units(&self) -> &[UnitView] {
        &self.units
    }

    /// The last step up to `event`: its event, and the place of its unit.
    pub fn last_step(&self, event: u64) -> Option<(u64, usize)> {
        self.steps[..self.steps.partition_point(|step| step.0 <= event)].last().copied()
    }

    /// The event at which a rule of safety is violated.
    pub fn violation(&self) -> Option<u64> {
        let last = self.narrative.runner.world().events();
        // A checker that can blame no single answer names event 0.
        Answer::violation(&self.report).map(|it| if it.event == 0 { last } else { it.event })
    }

    /// The place of the last unit with a step that the violation cites.
    pub const fn violated(&self) -> Option<usize> {
        self.violated
    }

    /// What the message that left its sender in the event `sent` is about, if the protocol says so.
    pub fn topic(&self, address: MessageAddress, sent: u64) -> Option<&Topic> {
        let mut messages =
            self.narrative.log.causality.messages().sent_between(address.from, sent, sent + 1);
        messages.find(|message| message.address == address)?.topic.as_ref()
    }

    /// The time of the last event.
    pub fn end(&self) -> SimTime {
        self.narrative.runner.world().now()
    }
}

impl Run<'_> {
    fn view_of(&self, unit: &Unit<'_>, rumors: &Rumors) -> UnitView {
        // Each follower commits an entry too, but only learns that from later messages.
        let is_over =
            |event: u64| unit.is_for(Purpose::Log) && unit.end.is_some_and(|end| end.event < event);
        let mut steps: Vec<u64> = unit.marks.iter().map(|mark| mark.event).collect();
        steps.retain(|event| !is_over(*event));
        steps.sort_unstable();
        steps.dedup();
        UnitView {
            name: self.with_names(&self.name(unit)),
            noun: inflected(unit.kind.noun, 1),
            purpose: unit.kind.purpose,
            key: unit.key(),
            steps,
            outcomes: outcomes(unit),
            spread: self.spread(unit, rumors),
        }
    }
}

/// The badge of a node, or else its epoch if a column has a usual word for that.
fn epoch_of(node: &AnyNode) -> Option<Epoch> {
    let sketch = declared(node)?;
    if let Some((word, number)) = sketch.badge {
        return Some((word.into(), number));
    }
    let (heading, _) = sketch.columns.into_iter().find(|(it, _)| EPOCHS.contains(&it.as_str()))?;
    Some((heading, node.epoch()))
}

fn outcomes(unit: &Unit<'_>) -> Vec<UnitOutcome> {
    let mut outcomes: Vec<UnitOutcome> = vec![];
    if unit.is_for(Purpose::Transaction) {
        for mark in unit.marks.iter().filter(|mark| mark.taken.step.outcome.is_some()) {
            let step = mark.taken.step;
            // A node that restarts takes its decision from its disk again.
            if !outcomes.iter().any(|it| it.node == mark.node && it.name == step.name) {
                outcomes.push(UnitOutcome {
                    event: mark.event,
                    node: mark.node,
                    name: step.name,
                    is_success: step.is_success,
                });
            }
        }
    } else if let (Outcome::Step(step), Some(end)) = (unit.outcome, unit.end) {
        outcomes.push(UnitOutcome {
            event: end.event,
            node: end.mark.node,
            name: step.name,
            is_success: step.is_success,
        });
    }
    outcomes
}
