//! The data of the story view, in which a user steps through the report of a run.
//!
//! A [`Walkthrough`] holds that data for a whole run. A [`WalkthroughBuilder`] makes it by
//! repeating the run, a few events at a time, so that the terminal can answer keys meanwhile.
//!
//! - A *unit* is one piece of a protocol's work, such as a transaction or an election. Its *steps*
//!   are the events in which a node advances it. Units are referred to by their index.
//! - A *headline* is a line of the report, with the event at which it is shown and the unit whose
//!   messages explain it.
//! - An *epoch* is the numbered period of one leader, such as a term of Raft.
//! - A *track* is a row of the timeline.

mod bars;
mod headlines;
mod spread;
mod streaks;
pub(crate) mod timeline;
pub(crate) mod traffic;

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::runner::Runner;
use orrery_run::verdict::{Report, safety};
use orrery_sim::erased::AnyNode;
use orrery_sim::plan::MessageAddress;
use orrery_sim::units::{Key, Purpose, Topic};
use orrery_sim::{Node, NodeId, SimTime};

use super::report::units::{Outcome, Unit};
use super::report::{Explained, Narrative, Run};
use crate::events::marks::leads;
use crate::events::words::inflected;
use crate::figure::declared;

pub use headlines::Headline;
use headlines::Headliner;
use spread::Rumors;
pub use spread::{Reception, Spread};
pub use timeline::{Bar, Timeline, Track, TrackKind};
pub use traffic::Traffic;

/// A column of a node's figure with one of these headings shows its epoch.
const EPOCH_HEADINGS: [&str; 3] = ["term", "view", "epoch"];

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
    /// The track that shows each value, transaction or update. A protocol with a leader has none.
    pub(crate) decisions: Option<Track>,
    /// The track that shows when clients get answers.
    pub(crate) service: Option<Track>,
    units: Vec<UnitView>,
    /// The steps of all units, in the order of their events.
    steps: Vec<StepOfUnit>,
    /// The index of the last unit with a step that the violation cites.
    violated: Option<usize>,
    answers: Vec<Explained>,
    headlines: Vec<Headline>,
    /// The numbers of the folds that are open.
    open_folds: BTreeSet<usize>,
}

/// An event in which a unit takes a step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct StepOfUnit {
    event: u64,
    /// The index of the unit.
    unit: usize,
}

/// One unit of a run.
#[derive(Clone, Debug)]
pub struct UnitView {
    /// The unit's name, such as `tx1`.
    pub name: String,
    /// The word for such a unit, such as `transaction`.
    pub noun: String,
    /// What the unit is for.
    pub purpose: Purpose,
    /// The key by which the topic of a message refers to the unit.
    pub key: Key,
    /// The events of the unit's steps, in order.
    pub steps: Vec<u64>,
    /// The unit's outcome. A transaction has one at each node.
    pub outcomes: Vec<UnitOutcome>,
    /// How the unit has spread, if it is an update.
    pub spread: Option<Spread>,
}

/// The step that has ended a unit at a node.
#[derive(Clone, Copy, Debug)]
pub struct UnitOutcome {
    /// The event of the step.
    pub event: u64,
    /// The node that has taken the step.
    pub node: NodeId,
    /// The name of the step, such as `aborted`.
    pub name: &'static str,
    /// Whether the unit has succeeded.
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
            self.observe_last_event();
        }
        true
    }

    /// Records what only the state of the last event's node shows: which updates the node knows,
    /// and the epoch in which it has begun to lead. That state is gone at the end of the run.
    fn observe_last_event(&mut self) {
        let Narrative { runner, log, .. } = &self.narrative;
        let world = runner.world();
        let Some(id) = world.last().handled_by else { return };
        let Some(node) = world.node(id) else { return };
        let event = world.events();
        self.rumors.watch(&log.kinds, id, node, event);
        let has_new_role = log.new_roles[id.index()].last().is_some_and(|role| role.event == event);
        let begins_to_lead = has_new_role && leads(node.role());
        if begins_to_lead && let Some(epoch) = epoch_of(node) {
            self.epochs.insert(event, epoch);
        }
    }

    /// Makes the rest of the run, and judges it.
    pub fn finish(mut self) -> Walkthrough {
        while self.advance(u64::MAX) {}
        let Self { mut narrative, rumors, epochs } = self;
        let report = narrative.runner.conclude();
        let run = narrative.run(&report);
        let units = run.units();
        let views: Vec<UnitView> = units.iter().map(|unit| run.view_of(unit, &rumors)).collect();
        let steps = steps_in_order(&views);
        let cited = run.cited_events();
        let violated = steps.iter().rfind(|step| cited.contains(&step.event)).map(|step| step.unit);
        let (answers, decided) = run.answers(&units, &report, narrative.runner.properties());
        let open_folds = BTreeSet::new();
        let headlines = Headliner::new(&run, &units, &views).headlines(&decided, &open_folds);
        let decisions = run.decision_track(&units);
        let service = run.service_track();
        // The units borrow the narrative, which moves into the result.
        drop(units);
        Walkthrough {
            narrative,
            report,
            epochs,
            decisions,
            service,
            units: views,
            steps,
            violated,
            answers,
            headlines,
            open_folds,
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
        let was_open = self.open_folds.remove(&fold);
        if !was_open {
            self.open_folds.insert(fold);
        }
        let run = self.narrative.run(&self.report);
        let units = run.units();
        let (_, decided) = run.answers(&units, &self.report, self.narrative.runner.properties());
        self.headlines =
            Headliner::new(&run, &units, &self.units).headlines(&decided, &self.open_folds);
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

    /// The last step up to `event`: its event, and the index of its unit.
    pub fn last_step(&self, event: u64) -> Option<(u64, usize)> {
        let taken = self.steps.partition_point(|step| step.event <= event);
        let last = self.steps[..taken].last()?;
        Some((last.event, last.unit))
    }

    /// The indices of the units that take a step in `event`.
    pub fn units_with_step(&self, event: u64) -> impl Iterator<Item = usize> {
        let later = &self.steps[self.steps.partition_point(|step| step.event < event)..];
        later.iter().take_while(move |step| step.event == event).map(|step| step.unit)
    }

    /// The event at which a rule of safety or of liveness is violated.
    pub fn violation(&self) -> Option<u64> {
        let failure = safety::violation(&self.report)?;
        // A checker that can blame no single answer names event 0. The whole run is then at fault.
        let blames_whole_run = failure.event == 0;
        Some(if blames_whole_run { self.narrative.runner.world().events() } else { failure.event })
    }

    /// The index of the last unit with a step that the violation cites.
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
        UnitView {
            name: self.with_names(&self.name(unit)),
            noun: inflected(unit.kind.noun, 1),
            purpose: unit.kind.purpose,
            key: unit.key(),
            steps: step_events(unit),
            outcomes: outcomes(unit),
            spread: self.spread(unit, rumors),
        }
    }
}

/// The events of a unit's steps, in order.
///
/// An entry of a log ends when the leader commits it. Each follower commits the entry too, but
/// learns that from the messages of a later entry, so those steps are left out.
fn step_events(unit: &Unit<'_>) -> Vec<u64> {
    let mut events: Vec<u64> = unit.marks.iter().map(|mark| mark.event).collect();
    if unit.is_for(Purpose::Log)
        && let Some(end) = unit.end
    {
        events.retain(|event| *event <= end.event);
    }
    events.sort_unstable();
    events.dedup();
    events
}

fn steps_in_order(views: &[UnitView]) -> Vec<StepOfUnit> {
    let mut steps = vec![];
    for (unit, view) in views.iter().enumerate() {
        steps.extend(view.steps.iter().map(|&event| StepOfUnit { event, unit }));
    }
    steps.sort_unstable();
    steps
}

/// The epoch that a node's figure shows: in its badge, or else in a column such as `term`.
fn epoch_of(node: &AnyNode) -> Option<Epoch> {
    let sketch = declared(node)?;
    if let Some((word, number)) = sketch.badge {
        return Some((word.into(), number));
    }
    let mut headings = sketch.columns.into_iter().map(|(heading, _)| heading);
    let heading = headings.find(|heading| EPOCH_HEADINGS.contains(&heading.as_str()))?;
    Some((heading, node.epoch()))
}

/// The step that has ended a unit. A transaction ends at each node by itself.
fn outcomes(unit: &Unit<'_>) -> Vec<UnitOutcome> {
    if unit.is_for(Purpose::Transaction) {
        return outcome_at_each_node(unit);
    }
    let Outcome::Step(step) = unit.outcome else { return vec![] };
    let Some(end) = unit.end else { return vec![] };
    vec![UnitOutcome {
        event: end.event,
        node: end.mark.node,
        name: step.name,
        is_success: step.is_success,
    }]
}

/// The decision of each node about a transaction.
///
/// n2 commits at 1s, restarts at 3s, and reads the same decision from its disk. Only the first
/// counts. If n2 aborted after its restart, both outcomes would be listed.
fn outcome_at_each_node(transaction: &Unit<'_>) -> Vec<UnitOutcome> {
    let mut outcomes: Vec<UnitOutcome> = vec![];
    for mark in &transaction.marks {
        let step = mark.taken.step;
        let is_decision = step.outcome.is_some();
        let is_repeated =
            outcomes.iter().any(|earlier| earlier.node == mark.node && earlier.name == step.name);
        if is_decision && !is_repeated {
            outcomes.push(UnitOutcome {
                event: mark.event,
                node: mark.node,
                name: step.name,
                is_success: step.is_success,
            });
        }
    }
    outcomes
}
