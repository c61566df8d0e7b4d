//! Makes one run and checks it with monitors, goals and the clients' history.
//!
//! [`Runner::new`] turns a case into a world (`setup.rs`). [`Runner::step`] makes one event, and shows it to the checks
//! (`observe.rs`, `goals.rs`). [`Runner::conclude`] makes the checks of the end (`conclude.rs`), and enters the result of each
//! property (`results.rs`) into the [`Checklist`], which makes the verdict.

pub mod adaptation;
mod assertions;
mod backlog;
mod conclude;
pub(crate) mod drawn;
mod goals;
mod headroom;
pub(crate) mod idle;
mod ignored;
mod lateness;
pub(crate) mod lives;
pub(crate) mod never_mistakes;
mod observe;
mod outages;
mod pilot;
mod recovery;
mod repetition;
mod results;
pub mod sample;
mod served;
mod setup;
mod steered;
mod stretches;
mod upgrades;

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::real::Turn;
use orrery_sim::registration::{Membership, NoteEntry};
use orrery_sim::{Conformance, Duration, Panel, Sequence, SimTime, Violation, World};

use crate::checks::administration::Kinds;
use crate::checks::at_once::{CheckLinearizable, OnlineLinearizability};
use crate::checks::checklist::Checklist;
use crate::checks::never::sightings::Sightings;
use crate::checks::oracles::Oracles;
use crate::checks::state_checks::Cluster;
use crate::checks::{linearizability, never, state_checks, statistics};
use crate::faults::swarm;
use crate::histories::history::{Record, records};
use crate::protocol::definition::{Definition, Watch};
use crate::protocol::host::Hosted;
use crate::protocol::upgrade;
use crate::spec::case::{Case, CaseError, RunOptions};
use crate::spec::options::{Gauge, Position};
use crate::spec::plan::PlanItem;
use crate::support::panics;
use crate::verdict::failure::Failure;
use crate::verdict::properties::PropertyResult;
use crate::verdict::report::{self, Report, Verdict};

use backlog::Backlog;
use drawn::Drawn;
use goals::GoalState;
use headroom::Headroom;
use idle::IdleMeter;
use lives::Transition;
use outages::Outages;
use repetition::Allowances;
use served::LastFault;
use setup::typed_item;
use stretches::Stretch;
use upgrades::Upgrades;

pub use drawn::drawn_case;
pub use idle::Cost;
pub use ignored::Ignored;
pub use lives::{Condition, Lives};
pub use never_mistakes::{Mistake, operation_answered};
pub use outages::Outage;
pub use repetition::Attempt;
pub use results::CONFORMANCE;

/// A property that must be true in some run of a sweep.
#[derive(Clone)]
struct Sometimes {
    name: String,
    watch: Box<dyn Watch>,
    was_true: bool,
}

/// A check that is too slow for every run, so that a case must ask for it.
#[derive(Clone)]
struct OptionalCheck<C> {
    checker: C,
    has_held: bool,
}

impl<C> OptionalCheck<C> {
    const fn new(checker: C) -> Self {
        Self { checker, has_held: true }
    }
}

/// A run in progress, with its checks. Copies continue independently.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Runner {
    // What runs.
    definition: Arc<dyn Definition>,
    /// The definition that upgrades install.
    new_version: Option<Arc<dyn Definition>>,
    case: Arc<Case>,
    administrative: Kinds,
    world: World<AnyNode>,
    /// Present if the nodes are programs outside of the simulator.
    hosted: Option<Hosted>,
    /// Whether a test sets the end anew for each of its steps.
    is_driven: bool,
    gauge: Option<Gauge>,
    /// Whether a failure gets the facts that take further work.
    explains: bool,

    // What observes each event.
    monitors: Box<dyn Panel>,
    stretch: Stretch,
    membership: Option<Box<dyn Membership<AnyNode>>>,
    conformance: Option<OptionalCheck<Box<dyn Conformance>>>,
    oracles: Option<OptionalCheck<Box<Oracles>>>,
    goals: Vec<GoalState>,
    /// The fields whose absence could fire a trigger of the plan.
    trigger_fields: Sightings,
    /// An adaptive run ends so long after its goals are reached.
    time_after_goals: Option<Duration>,
    /// `None` if the run counts, whatever becomes of its goals.
    allowances: Option<Arc<Allowances>>,
    sometimes: Vec<Sometimes>,
    upgrades: Option<Box<Upgrades>>,
    /// Checks linearizability during the run, if the case asks for that.
    online: OnlineLinearizability,
    /// Checks linearizability, with or without an explanation.
    check_linearizable: CheckLinearizable,
    /// The notes that are [measured](Definition::is_measured).
    notes: Sequence<NoteEntry<AnyProtocol>>,
    /// The last note, measured or not.
    last_note: Option<NoteEntry<AnyProtocol>>,
    last_fault: Option<LastFault>,
    transitions: Sequence<Transition>,
    outages: Outages,
    idle: IdleMeter,
    /// Present if the run has so many nodes that their messages can fill the memory.
    backlog: Option<Box<Backlog>>,
    headroom: Headroom,

    // What the checks have found.
    failure: Option<Failure>,
    /// The violations that monitors have found, by the index of the monitor.
    violated: BTreeMap<usize, Violation>,
    ignored: Vec<Ignored>,
    /// The result of the assertions, if they do not apply to this run.
    disabled_assertions: Option<PropertyResult>,
    /// The reasons why the run or a check is incomplete. Such a run cannot pass.
    incomplete: Vec<String>,
    has_ended: bool,
    has_panicked: bool,

    // These are empty until the run is concluded.
    properties: Vec<PropertyResult>,
    checklist: Checklist,
}

orrery_sim::clone_by_fields! {
    Runner: definition new_version case administrative world hosted is_driven gauge explains monitors stretch membership conformance oracles
    goals trigger_fields time_after_goals allowances sometimes upgrades online check_linearizable notes last_note last_fault
    transitions outages idle backlog headroom failure violated ignored disabled_assertions incomplete has_ended has_panicked
    properties checklist
}

impl Runner {
    /// Prepares one attempt at the run of `case`, and draws its swarm. [`new`](Self::new) prepares the attempt that counts.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn attempt(
        definition: &dyn Definition,
        stated: &Case,
        options: &RunOptions,
        attempt: Attempt,
    ) -> Result<Self, CaseError> {
        // The engine draws no faults. They become items of the plan here, so that they can be shown, saved and shrunk.
        let Drawn { definition, mut case, swarm } = drawn::draw(definition, stated, attempt)?;
        case.stop_at = case.end();
        let (definition, case) = setup::complete_plan(definition, case)?;
        let allowances =
            if attempt == Attempt::First { Allowances::of(stated, &case) } else { None };
        let mut world = setup::world(&*definition, &case, options)?;

        let conformance = setup::conformance(&*definition, &case)?;
        let oracles =
            || Box::new(Oracles::new(world.node_count(), case.checks.harmless_suspects.clone()));
        let oracles = case.checks.has_oracles.then(oracles);
        let goals = case.checks.goals.iter().map(|goal| GoalState::new(&*definition, &case, goal));
        let goals = goals.collect::<Result<_, _>>()?;
        // A name without a closure is a probe, which the engine counts.
        let sometimes = case.checks.sometimes.iter().filter_map(|name| {
            let watch = definition.watch(name)?;
            Some(Sometimes { name: name.clone(), watch, was_true: false })
        });
        let new_version = upgrade::set_up(&*definition, &case, &mut world)?;
        state_checks::validate_goals(&case, &world)?;
        never::validate_goals_and_triggers(&*definition, stated, &world)?;
        let mut runner = Self {
            administrative: Kinds::of(&*definition, &case)?,
            upgrades: new_version.is_some().then(|| Box::new(Upgrades::new(case.nodes))),
            new_version,
            goals,
            trigger_fields: Sightings::of(never::triggers(stated)).only_negated(),
            time_after_goals: swarm.time_after_goals,
            allowances: allowances.map(Arc::new),
            sometimes: sometimes.collect(),
            monitors: setup::monitors(&*definition, &case)?,
            stretch: Stretch::FIRST,
            membership: definition.membership(case.nodes),
            conformance: conformance.map(OptionalCheck::new),
            oracles: oracles.map(OptionalCheck::new),
            hosted: definition
                .host()
                .map(|host| Hosted::new(host.begin(&case, &mut world), options.check_purity)),
            backlog: Backlog::of(case.nodes).map(Box::new),
            headroom: Headroom::new(case.nodes),
            definition,
            case: Arc::new(case),
            world,
            is_driven: false,
            explains: true,
            gauge: options.gauge.clone(),
            online: OnlineLinearizability::default(),
            check_linearizable: linearizability::check_linearizable,
            notes: Sequence::new(),
            last_note: None,
            last_fault: None,
            transitions: Sequence::new(),
            outages: Outages::default(),
            idle: IdleMeter::NEW,
            failure: None,
            violated: BTreeMap::new(),
            ignored: vec![],
            disabled_assertions: None,
            incomplete: vec![],
            has_ended: false,
            has_panicked: false,
            properties: vec![],
            checklist: Checklist::default(),
        };
        let Self { ref definition, ref case, ref world, .. } = runner;
        runner.monitors = state_checks::add(runner.monitors, case, world, definition)?;
        runner.monitors = never::add(runner.monitors, &**definition, case, world)?;
        runner.review_assertions();
        if runner.case.checks.ignores(report::LINEARIZABILITY) {
            runner.check_linearizable = linearizability::find_nonlinearizable;
        }
        Ok(runner)
    }

    /// Makes one event and checks it. A violation or a panic ends the run. Returns false if no event is left.
    pub fn step(&mut self) -> bool {
        if self.has_ended {
            return false;
        }
        // Simulated time alone does not bound a run: nodes can exchange ever more messages in ever less time.
        if self.world.budgeted_events() >= self.case.event_budget {
            self.cut_short(self.spent_budget());
            return false;
        }
        if let Some(backlog) = &mut self.backlog
            && let Some(reason) = backlog.after_event(&self.world, self.case.event_budget)
        {
            self.cut_short(reason);
            return false;
        }
        let events = self.world.events();
        if events >= self.headroom.due
            && let Some(megabytes) = self.headroom.check()
        {
            self.cut_short(self.short_memory(megabytes));
            return false;
        }
        if let Some(gauge) = &self.gauge
            && events.is_multiple_of(Gauge::INTERVAL)
        {
            gauge.update(Position { now: self.world.now(), end: self.case.stop_at, events });
        }
        if events >= self.stretch.end {
            self.look_ahead();
        }
        // The event calls the user's code. Its panic is a failure of the run, and not of the simulator.
        match panics::catch_payload(|| self.next_event()) {
            Ok(Ok(true)) => self.observe_event(),
            Err(panic) => self.record_panic(panic),
            Ok(Ok(false)) => {
                // The replay of a real cluster also ends where a node departs from its log. That reason says the most.
                if let Some(divergence) = self.world.divergence() {
                    self.incomplete.insert(0, divergence.into());
                }
                self.has_ended = true;
                return false;
            }
            Ok(Err(reason)) => {
                self.cut_short(reason);
                return false;
            }
        }
        true
    }

    /// Why the run ends at its budget. Only a high rate of events suggests a fault of the nodes.
    #[cold]
    fn spent_budget(&self) -> String {
        /// The time between two events of a busy node.
        const BUSY: Duration = Duration::from_millis(1);
        let budget = self.case.event_budget;
        let now = self.world.now();
        let if_busy = (now.as_nanos() / BUSY.as_nanos()).saturating_mul(self.case.nodes.into());
        let advice = if budget > if_busy {
            "a node may be running away; raise `event_budget` if not"
        } else {
            "end the run before that time, or raise `event_budget`"
        };
        format!("the budget of {budget} events was spent at {now}: {advice}")
    }

    #[cold]
    fn short_memory(&self, megabytes: u64) -> String {
        format!(
            "memory ran short at {}, with {megabytes} MB in use: use fewer nodes or a shorter run, or give it more memory",
            self.world.now()
        )
    }

    /// Lets the world make its next event. Returns whether there was one, or why the run cannot go on.
    #[inline]
    fn next_event(&mut self) -> Result<bool, String> {
        // Programs in real time produce output between events, and their host may end the run with its last operation.
        if let Some(hosted) = &mut self.hosted
            && !hosted.between_events(&*self.definition, &self.case, &mut self.world)?
        {
            return Ok(false);
        }
        if self.flaps_for_ever() {
            return Ok(false);
        }
        let step = self.world.step(self.case.stop_at).map_err(|error| error.to_string())?;
        Ok(step.is_some())
    }

    /// Whether only flapping keeps the run going. A scenario with a distant `stop_at` is meant to end when its nodes are idle.
    #[inline]
    fn flaps_for_ever(&self) -> bool {
        const DISTANT: Duration = Duration::from_secs(3_600);
        let end = self.case.stop_at;
        let is_ahead = |item: &PlanItem| item.behind() >= Some(self.world.last().number);
        self.world.only_flaps_until(end)
            && !self.is_driven
            && end.since(self.world.now()) > DISTANT
            && !self.case.plan.items.iter().any(is_ahead)
    }

    /// Runs to the end and returns the report.
    pub fn finish(mut self) -> Report {
        self.run_to_end();
        self.conclude()
    }

    /// Ends the run with this failure, unless it has one or ignores its rule.
    pub fn fail(&mut self, failure: Failure) {
        if self.ignore(&failure.rule, &failure.found_by) {
            return;
        }
        self.add_failure(failure);
        self.has_ended = true;
    }

    /// Makes this the failure of the run, unless it has one.
    fn add_failure(&mut self, failure: Failure) {
        if self.failure.is_none() {
            self.failure = Some(failure);
        }
    }

    /// Ends the run without a verdict.
    fn cut_short(&mut self, reason: String) {
        self.incomplete.push(reason);
        self.has_ended = true;
    }

    /// Whether a failure or a limit has ended the run before its time. It must not be concluded yet.
    pub const fn has_ended_early(&self) -> bool {
        self.failure.is_some() || self.is_cut_short()
    }

    /// Whether the run ended without a verdict, so that nothing is known about its rest.
    pub const fn is_cut_short(&self) -> bool {
        !self.incomplete.is_empty()
    }

    /// The protocol, with the parameters of the case.
    pub fn definition(&self) -> &dyn Definition {
        &*self.definition
    }

    /// The same definition, to be kept.
    pub fn shared_definition(&self) -> Arc<dyn Definition> {
        Arc::clone(&self.definition)
    }

    /// The case, with its swarm drawn.
    pub fn case(&self) -> &Case {
        &self.case
    }

    fn case_mut(&mut self) -> &mut Case {
        Arc::make_mut(&mut self.case)
    }

    /// What the monitors have to say apart from violations.
    pub fn remarks(&self) -> Vec<String> {
        self.monitors.remarks()
    }

    /// The monitors with their current memory.
    pub fn monitors(&self) -> Box<dyn Panel> {
        let mut monitors = self.monitors.clone();
        if self.stretch.is_deferred {
            monitors.catch_up((&self.world).into());
        }
        monitors
    }

    /// Whether the nodes that are up must make progress if they are connected. `None` if the protocol does not say.
    pub fn has_core(&self) -> Option<bool> {
        let world = (&self.world).into();
        match &self.membership {
            Some(membership) => Some(membership.has_core(world)),
            None => self.definition.has_core(world).or_else(|| self.has_majority()),
        }
    }

    /// Whether a majority of the members is up and in the core. `None` if the case does not say who they are.
    fn has_majority(&self) -> Option<bool> {
        let fields = &self.case.checks.administration.members;
        if fields.is_empty() {
            return None;
        }
        let outside = &swarm::outside(&self.case);
        Some(Cluster { world: &self.world, fields, outside }.has_majority())
    }

    /// The kinds of operation that checkers pass over.
    pub const fn administrative(&self) -> &Kinds {
        &self.administrative
    }

    /// The notes that are [measured](Definition::is_measured).
    pub const fn notes(&self) -> &Sequence<NoteEntry<AnyProtocol>> {
        &self.notes
    }

    /// When each node has crashed, restarted, paused and resumed so far.
    pub fn lives(&self) -> Lives {
        Lives::new(&self.transitions, self.world.node_count())
    }

    /// The longest outage of a kind so far, if there was one.
    pub fn longest_outage(&self, kind: Outage) -> Option<Duration> {
        self.outages.longest(kind, self.world.now())
    }

    /// The first reason why the run cannot pass, whatever its checks say.
    pub fn why_incomplete(&self) -> Option<&str> {
        self.incomplete.first().map(String::as_str)
    }

    /// Makes the goals of the case [tentative](crate::spec::Checks::has_tentative_goals) from now on.
    pub fn make_goals_tentative(&mut self) {
        if !self.case.checks.has_tentative_goals {
            self.case_mut().checks.has_tentative_goals = true;
        }
    }

    /// The current state of the world.
    pub const fn world(&self) -> &World<AnyNode> {
        &self.world
    }

    /// Makes the world record payloads and outcomes, which describing events requires.
    pub fn trace(&mut self) {
        self.world.set_tracing(true);
    }

    /// Leaves a late goal, or a history that is not linearizable, unexplained. The explanation can take longer than the run.
    pub fn skip_explanation(&mut self) {
        self.explains = false;
        self.check_linearizable = linearizability::find_nonlinearizable;
    }

    /// Makes the turns of a real run the only events.
    #[doc(hidden)]
    pub fn dictate(&mut self, turns: Vec<Turn<AnyProtocol>>) {
        self.world.dictate(turns);
    }

    /// Says why the events are only a part of the run, which then cannot pass.
    #[doc(hidden)]
    pub fn doubt(&mut self, reason: String) {
        self.incomplete.push(reason);
    }

    /// The interventions in its plan.
    pub fn interventions(&self) -> &[PlanItem] {
        &self.case.interventions
    }

    /// Adds the interventions that the plan does not have yet: those after the first ones of `interventions`, which it
    /// has already. They must happen after the last event or later.
    ///
    /// # Errors
    /// If one of them refers to something that does not exist, or lies in the past.
    pub fn intervene(&mut self, interventions: &[PlanItem]) -> Result<(), CaseError> {
        let known = self.case.interventions.len();
        interventions.iter().skip(known).try_for_each(|item| self.add_item(item.clone()))
    }

    /// Lets the run go on until `end`, as if its case had said so from the start.
    pub fn run_until(&mut self, end: SimTime) {
        if self.case.runs_until != Some(end) {
            // The copy that has run ahead has stopped at the former end.
            self.stop_deferring();
            let case = self.case_mut();
            case.runs_until = Some(end);
            case.stop_at = case.end();
        }
    }

    /// Runs `case`, and returns the invocations and responses of its clients.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn history_of(definition: &dyn Definition, case: &Case) -> Result<Vec<Record>, CaseError> {
        let mut runner = Self::new(definition, case, &RunOptions::default())?;
        while runner.step() {}
        Ok(records(runner.world.history(), runner.administrative.all()))
    }

    /// Adds one intervention.
    ///
    /// # Errors
    /// If the item does not fit the protocol or its nodes.
    pub fn add_item(&mut self, item: PlanItem) -> Result<(), CaseError> {
        self.stop_deferring();
        upgrade::check(&self.case, &item)?;
        let typed = typed_item(&*self.definition, &item)?;
        self.world.add_item(typed).map_err(|error| CaseError(error.to_string()))?;
        let case = self.case_mut();
        case.plan.items.push(item.clone());
        case.interventions.push(item);
        Ok(())
    }

    /// The report of a run in progress. It has no verdict yet.
    pub fn so_far(&self) -> Report {
        self.report(Verdict::Unknown)
    }

    /// Whether the run has ended.
    pub const fn has_ended(&self) -> bool {
        self.has_ended
    }

    /// The statistics of the run so far.
    pub fn measure(&self) -> BTreeMap<String, report::Measured> {
        statistics::measure(&*self.definition, &self.world, &self.notes, self.case().clients.until)
    }

    /// What the nodes have sent and written so far while they had no work.
    pub(crate) const fn idle_cost(&self) -> Cost {
        self.idle.cost
    }

    /// The approximate size of a copy in bytes.
    pub fn copy_bytes(&self) -> usize {
        self.world.copy_bytes()
    }

    /// Why the run failed, if it has.
    pub const fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    /// Whether the last event was a node's panic.
    pub const fn has_panicked(&self) -> bool {
        self.has_panicked
    }
}
