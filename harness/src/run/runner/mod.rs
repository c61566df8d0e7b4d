//! Makes one run and checks it with monitors, goals and the clients' history.

mod assertions;
mod lasting;
mod setup;
mod steered;
mod verdict;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value as Json;

use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::plan::Item;
use orrery_sim::predicate::{EventFacts, EventKind, Occurrences, Predicate};
use orrery_sim::real::Turn;
use orrery_sim::registration::NoteEntry;
use orrery_sim::step::Event;
use orrery_sim::world::{facts, may_match};
use orrery_sim::{Conformance, Panel, Sequence, SimTime, World};

use crate::run::at_once::AtOnce;
use crate::run::case::{Case, CaseError, Goal, Lasting, RunOptions};
use crate::run::definition::{Definition, Watch};
use crate::run::host::Hosted;
use crate::run::oracles::Oracles;
use crate::run::panics;
use crate::run::properties::PropertyResult;
use crate::run::report::{self, Failure, FailureKind, GoalReport, Report, Verdict};
use crate::run::statistics;
use crate::run::stuck;
use crate::run::upgrade;
use crate::run::versioned::Unreadable;
use crate::run::words::Words;

use setup::{conformance, drawn, monitors, set_up, typed_item};

/// The name of the conformance rules among the invariants of a report.
const CONFORMANCE: &str = "Conformance Rules";
/// The same for the oracles.
const ORACLES: &str = "Checkpoints and Epochs";

/// The progress of a goal.
#[derive(Clone)]
struct GoalState {
    occurrences: Occurrences,
    /// Recognizes the goal if no predicate does.
    watch: Option<Box<dyn Watch>>,
    /// When the goal starts to count: at the start of the run, or at the plan item that it waits for. `None` until
    /// then.
    since: Option<SimTime>,
    reached: Option<(u64, SimTime)>,
    /// The event from which it counts, if its watch saw it there and no other event has followed in time. Idle nodes have none.
    held: Option<(u64, SimTime)>,
    lasting: Option<Lasting>,
}

impl GoalState {
    /// Lets the goal count from the last event on.
    fn start(&mut self, world: &World<AnyNode>) {
        self.since = Some(world.now());
        let watch = self.watch.as_mut().filter(|_| self.lasting.is_none());
        let holds = watch.is_some_and(|watch| watch.sees(world.into(), world.now()));
        self.held = holds.then_some((world.events(), world.now()));
    }
}

/// Something that some run of a sweep must reach, and whether this run has.
#[derive(Clone)]
struct Sometimes {
    name: String,
    watch: Box<dyn Watch>,
    is_seen: bool,
}

/// A run in progress, with its checks. Copies continue independently.
#[derive(Clone)]
pub struct Runner {
    definition: Arc<dyn Definition>,
    /// The definition that upgrades install.
    new_version: Option<Arc<dyn Definition>>,
    case: Arc<Case>,
    world: World<AnyNode>,
    monitors: Box<dyn Panel>,
    /// The result of the assertions, if they do not apply to this run.
    set_aside: Option<PropertyResult>,
    /// The index of each monitor that found a violation, with its facts.
    broken: BTreeMap<usize, String>,
    /// The checker of the conformance rules if the case asks for them, and whether they have held.
    conformance: Option<(Box<dyn Conformance>, bool)>,
    /// The same for the oracles.
    oracles: Option<(Box<Oracles>, bool)>,
    goals: Vec<GoalState>,
    sometimes: Vec<Sometimes>,
    at_once: AtOnce,
    hosted: Option<Hosted>,
    /// The notes that are [measured](Definition::is_measured).
    notes: Sequence<NoteEntry<AnyProtocol>>,
    /// The last note, measured or not.
    last_note: Option<NoteEntry<AnyProtocol>>,
    failure: Option<Failure>,
    /// The reasons why the run cannot have a verdict.
    doubts: Vec<String>,
    /// Empty until the run is concluded.
    properties: Vec<PropertyResult>,
    has_ended: bool,
    has_panicked: bool,
}

impl Runner {
    /// Prepares the run of `case`, and draws its swarm.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn new(
        definition: &dyn Definition,
        case: &Case,
        options: &RunOptions,
    ) -> Result<Self, CaseError> {
        let definition = definition.with(&case.parameters).map_err(|error| {
            CaseError(format!("the parameters of `{}`: {error}", definition.name()))
        })?;
        let (definition, case) = drawn(definition, case)?;
        let setup = set_up(&*definition, &case)?;
        let mut world = World::new(setup).map_err(|error| CaseError(error.to_string()))?;
        definition.prepare(&case, &mut world);
        if options.check_purity {
            world.check_purity();
        }
        if let Some(completion) = definition.completion() {
            world.complete_operations(completion);
        }
        let predicates = case.checks.goals.iter().filter_map(|goal| goal.when.as_ref());
        let conformance = conformance(&*definition, &case)?.map(|rules| (rules, true));
        let oracles = || Oracles::new(world.node_count(), case.checks.harmless_suspects());
        let oracles = case.checks.has_oracles().then(|| (Box::new(oracles()), true));
        world.set_tracing(
            conformance.is_some() || oracles.is_some() || predicates.into_iter().any(needs_tracing),
        );
        let goals = case.checks.goals.iter().map(|goal| goal_state(&*definition, &case, goal));
        let goals = goals.collect::<Result<_, _>>()?;
        let sometimes = case.checks.sometimes.iter().filter_map(|name| {
            let watch = definition.watch(name)?;
            Some(Sometimes { name: name.clone(), watch, is_seen: false })
        });
        let mut runner = Self {
            new_version: upgrade::set_up(&*definition, &case, &mut world)?,
            goals,
            sometimes: sometimes.collect(),
            monitors: monitors(&*definition, &case)?,
            set_aside: None,
            broken: BTreeMap::new(),
            conformance,
            oracles,
            hosted: definition.host().map(|host| Hosted::new(host.begin(&case, &mut world))),
            definition,
            case: Arc::new(case),
            world,
            at_once: AtOnce::default(),
            notes: Sequence::new(),
            last_note: None,
            failure: None,
            doubts: vec![],
            properties: vec![],
            has_ended: false,
            has_panicked: false,
        };
        runner.review_assertions();
        Ok(runner)
    }

    /// The protocol, with the parameters of the case.
    pub fn definition(&self) -> &dyn Definition {
        &*self.definition
    }

    /// The same definition, to be kept.
    pub(crate) fn shared_definition(&self) -> Arc<dyn Definition> {
        Arc::clone(&self.definition)
    }

    /// The case, with its swarm drawn.
    pub fn case(&self) -> &Case {
        &self.case
    }

    /// The monitors with their current memory.
    pub fn monitors(&self) -> Box<dyn Panel> {
        self.monitors.clone()
    }

    /// The current state of the world.
    pub const fn world(&self) -> &World<AnyNode> {
        &self.world
    }

    /// Makes the world record payloads and outcomes, which describing events requires.
    pub fn trace(&mut self) {
        self.world.set_tracing(true);
    }

    /// Makes the turns of a real run the only events.
    #[doc(hidden)]
    pub fn dictate(&mut self, turns: Vec<Turn<AnyProtocol>>) {
        self.world.dictate(turns);
    }

    /// Says why the events are only a part of the run, which then cannot pass.
    #[doc(hidden)]
    pub fn doubt(&mut self, reason: String) {
        self.doubts.push(reason);
    }

    /// Adds the interventions that the plan does not have yet: those after the first ones of `interventions`, which it
    /// has already. They must happen after the last event or later.
    ///
    /// # Errors
    /// If one of them refers to something that does not exist, or lies in the past.
    pub fn intervene(&mut self, interventions: &[Item<Json>]) -> Result<(), CaseError> {
        let known = self.case.interventions.len();
        interventions.iter().skip(known).try_for_each(|item| self.add_item(item.clone()))
    }

    /// Adds one intervention.
    pub(crate) fn add_item(&mut self, item: Item<Json>) -> Result<(), CaseError> {
        upgrade::check(&self.case, &item)?;
        let typed = typed_item(&*self.definition, &item)?;
        self.world.add_item(typed).map_err(|error| CaseError(error.to_string()))?;
        let case = Arc::make_mut(&mut self.case);
        case.plan.items.push(item.clone());
        case.interventions.push(item);
        Ok(())
    }

    /// The interventions in its plan.
    pub fn interventions(&self) -> &[Item<Json>] {
        &self.case.interventions
    }

    /// The report of a run in progress. It has no verdict yet.
    pub fn so_far(&self) -> Report {
        let mut copy = self.clone();
        let goals = copy.goal_reports();
        copy.report(Verdict::Unknown, goals)
    }

    /// Whether the run has ended.
    pub const fn has_ended(&self) -> bool {
        self.has_ended
    }

    /// The statistics of the run so far.
    pub(crate) fn measure(&self) -> BTreeMap<String, report::Measured> {
        statistics::measure(&*self.definition, &self.world, &self.notes, self.case().clients.until)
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

    /// Makes one event and checks it. A violation or a panic ends the run. Returns false if no event is left.
    pub fn step(&mut self) -> bool {
        if self.has_ended {
            return false;
        }
        if self.case.event_budget <= self.world.budgeted_events() {
            self.doubts.push(format!(
                "the budget of {} events was spent at {}: a node may be running away; raise `event_budget` if not",
                self.case.event_budget,
                self.world.now()
            ));
            self.has_ended = true;
            return false;
        }
        let until = self.case.stop_at;
        let step = || {
            if let Some(hosted) = &mut self.hosted
                && !hosted.between_events(&*self.definition, &self.case, &mut self.world)?
            {
                return Ok(false);
            }
            self.world.step(until).map(|step| step.is_some()).map_err(|error| error.to_string())
        };
        match panics::catch_payload(step) {
            Ok(Ok(true)) => self.judge(),
            Ok(Ok(false)) => {
                self.doubts.splice(..0, self.world.divergence().map(String::from));
                self.has_ended = true;
                return false;
            }
            Ok(Err(reason)) => {
                self.doubts.push(reason);
                self.has_ended = true;
                return false;
            }
            Err(panic) => self.panicked(panic),
        }
        true
    }

    fn panicked(&mut self, panic: Box<dyn std::any::Any + Send>) {
        let step = self.world.last();
        let place = step.event.node().map_or_else(String::new, |node| format!("{node} "));
        let (rule, facts) = match panic.downcast_ref() {
            Some(Unreadable { problem, data }) => (
                "each version reads what the other wrote",
                vec![format!("{place}{problem}"), data.clone()],
            ),
            None => (
                "a node never panics",
                vec![format!("{place}panicked at {}: {}", step.time, panics::message(panic))],
            ),
        };
        self.failure = Some(Failure {
            facts,
            event: step.number,
            time_ns: step.time.as_nanos(),
            ..Failure::new(FailureKind::Panic, rule, "the node's own code")
        });
        self.has_panicked = true;
        self.has_ended = true;
    }

    /// Runs all checks on the last event.
    #[inline]
    fn judge(&mut self) {
        if matches!(&self.world.last().event, Event::Deed(action) if action.message.is_none()) {
            self.review_assertions();
        }
        let step = self.world.last();
        if !step.notes.is_empty()
            && let Some(node) = step.handled_by
        {
            let entry = |note: &AnyData| NoteEntry {
                time: step.time,
                event: step.number,
                node,
                note: note.clone(),
            };
            let measured = step.notes.iter().filter(|note| self.definition.is_measured(note));
            self.notes.extend(measured.map(entry));
            self.last_note = step.notes.last().map(entry);
        }
        let broken = self.monitors.after(step, (&self.world).into());
        if !broken.is_empty() {
            let (event, time) = (step.number, step.time.as_nanos());
            for (place, violation) in broken {
                self.broken.insert(place, violation.facts.join("; "));
                self.failure.get_or_insert_with(|| Failure::of_violation(violation, event, time));
            }
            self.has_ended = true;
        }
        if self.conformance.is_some() {
            self.judge_conformance();
        }
        if let Some((oracles, have_held)) = &mut self.oracles
            && !self.has_ended
            && let Some(failure) = oracles.verdict(&self.world)
        {
            *have_held = false;
            self.fail(failure);
        }
        if !self.goals.is_empty() {
            self.look_for_goals();
            if self.goals.iter().any(|goal| goal.lasting.is_some()) {
                self.follow_lasting_goals();
            }
        }
        for claim in self.sometimes.iter_mut().filter(|claim| !claim.is_seen) {
            claim.is_seen = claim.watch.sees((&self.world).into(), SimTime::ZERO);
        }
        if self.case.checks.at_once
            && let Some(model) = &self.case.checks.linearizable
            && let Some(failure) = self.at_once.look(&*self.definition, model, self.world.history())
        {
            let step = self.world.last();
            let (event, time_ns) = (step.number, step.time.as_nanos());
            self.failure.get_or_insert(Failure { event, time_ns, ..*failure });
            self.has_ended = true;
        }
        if let Some(impurity) = self.world.impurity() {
            self.failure = Some(Failure::of_impurity(impurity, self.world.now().as_nanos()));
            self.has_ended = true;
        }
    }

    #[inline(never)]
    fn judge_conformance(&mut self) {
        let Some((rules, have_held)) = &mut self.conformance else { return };
        let Err(violation) = rules.after(&self.world) else { return };
        let (event, time) = (self.world.events(), self.world.now().as_nanos());
        self.failure.get_or_insert_with(|| Failure::of_violation(violation, event, time));
        (*have_held, self.has_ended) = (false, true);
    }

    /// The checks that the case has asked for beside the invariants, and whether each has held.
    fn optional_rules(&self) -> impl Iterator<Item = (&'static str, bool)> {
        let conformance = self.conformance.iter().map(|(_, held)| (CONFORMANCE, *held));
        conformance.chain(self.oracles.iter().map(|(_, held)| (ORACLES, *held)))
    }

    fn look_for_goals(&mut self) {
        let (world, case) = (&self.world, &self.case);
        let happened = done_item(world, case);
        // During most of a run, most goals are either not started or already reached.
        let is_sought = |state: &GoalState| state.since.is_some() && state.reached.is_none();
        if happened.is_none() && !self.goals.iter().any(is_sought) {
            return;
        }
        for (state, goal) in self.goals.iter_mut().zip(&case.checks.goals) {
            if state.since.is_none() && happened.is_some() && goal.after.as_deref() == happened {
                state.start(world);
                // A condition on the state can hold already, and no event may follow.
                if goal.when.as_ref().is_none_or(|when| when.event.is_some()) {
                    continue;
                }
            }
            let (None, Some(since), None) = (state.reached, state.since, state.lasting) else {
                continue;
            };
            if goal.within.is_some_and(|within| since.saturating_add(within) < world.now()) {
                continue;
            }
            state.held = None;
            let mut is_reached =
                state.watch.as_mut().is_some_and(|watch| watch.sees(world.into(), since));
            match &goal.when {
                Some(when) if when.event.is_none() => {
                    is_reached = state.occurrences.after_event(when, world);
                }
                Some(when) if may_match(world, when) => {
                    facts(world, &mut |fact: &EventFacts<'_>| {
                        is_reached |= state.occurrences.after_fact(when, fact, world);
                    });
                }
                Some(_) | None => {}
            }
            if is_reached {
                state.reached = Some((world.events(), world.now()));
            }
        }
    }

    /// Runs to the end and returns the report.
    pub fn finish(mut self) -> Report {
        while self.step() {}
        self.conclude()
    }

    pub(crate) fn goal_reports(&self) -> Vec<GoalReport> {
        let goals = self.goals.iter().zip(&self.case.checks.goals);
        let report = |(state, goal): (&GoalState, &Goal)| {
            let reached = state.reached.or(state.held);
            GoalReport {
                name: goal.name.clone(),
                reached_at_event: reached.map(|(event, _)| event),
                reached_at_ns: reached.map(|(_, time)| time.as_nanos()),
                reason: reached.is_none().then(|| reason(state, goal, self.case.stop_at)),
            }
        };
        goals.map(report).collect()
    }

    fn judge_goals(&mut self, goals: &[GoalReport]) {
        let missed = goals.iter().find(|goal| goal.reached_at_event.is_none());
        let Some(missed) = missed else { return };
        self.miss_goal(&missed.name, missed.reason.clone().unwrap_or_default());
    }

    fn miss_goal(&mut self, name: &str, reason: String) {
        let mut facts = vec![reason, statistics::standing(&self.world)];
        facts.extend(stuck::reasons(&self.world));
        if let Some(last) = &self.last_note {
            let note = Words::new(&self.world, true).of(orrery_sim::Labelled::Note(&last.note));
            facts.push(format!("the last milestone was {note}, on {} at {}", last.node, last.time));
        }
        self.failure = Some(Failure {
            facts,
            event: self.world.events(),
            time_ns: self.world.now().as_nanos(),
            ..Failure::new(FailureKind::Goal, name, "a goal of the scenario")
        });
    }

    fn report(&mut self, verdict: Verdict, goals: Vec<GoalReport>) -> Report {
        let (world, case) = (&self.world, &self.case);
        let mut invariants = BTreeMap::new();
        for (place, name) in self.monitors.names().into_iter().enumerate() {
            invariants.insert(name.to_string(), !self.broken.contains_key(&place));
        }
        invariants.extend(self.optional_rules().map(|(name, held)| (name.into(), held)));
        let mut probes = report::probes(self.definition.probes(), world.probes());
        probes.extend(self.sometimes.iter().map(|s| (s.name.clone(), u64::from(s.is_seen))));
        let mut report = Report {
            scenario: case.scenario.clone(),
            seed: case.seed,
            verdict,
            expected: case.expect,
            as_expected: verdict == case.expect,
            token: case.token.clone(),
            digest: world.digest().to_string(),
            events: world.events(),
            messages: world.counters().total().sent,
            sim_ns: world.now().as_nanos(),
            invariants,
            violation: self.failure.clone(),
            goals,
            probes,
            ledger: report::tallies(world.ledger()),
            stats: self.measure(),
            message_kinds: report::message_kinds(world.counters()),
        };
        if let Some(failure) = &mut report.violation {
            failure.facts.extend(upgrade::fact(world, case.nodes));
        }
        if let Some((host, hosted)) = self.definition.host().zip(self.hosted.as_ref()) {
            host.amend(world, &hosted.observed, &mut report);
        }
        report
    }
}

/// The initial state of a goal. It counts from the start of the run unless it waits for a plan item.
fn goal_state(
    definition: &dyn Definition,
    case: &Case,
    goal: &Goal,
) -> Result<GoalState, CaseError> {
    let mut watch = if goal.when.is_none() { definition.watch(&goal.name) } else { None };
    if let Some(watch) = &mut watch {
        watch.begin(case);
    }
    if goal.when.is_none() && watch.is_none() {
        return Err(CaseError(format!(
            "nothing says when the goal `{}` of `{}` is reached",
            goal.name,
            definition.name()
        )));
    }
    Ok(GoalState {
        occurrences: Occurrences::default(),
        watch,
        since: goal.after.is_none().then_some(SimTime::ZERO),
        reached: None,
        held: None,
        lasting: case.checks.lasting(&goal.name),
    })
}

fn reason(state: &GoalState, goal: &Goal, stop_at: SimTime) -> String {
    let what = match &goal.when {
        Some(when) => format!("`{when}` did not happen"),
        None => format!("\"{}\" did not come true", goal.name),
    };
    match (state.since, &goal.after) {
        (None, Some(after)) => {
            format!("{what}: the plan's `{after}`, after which it counts, never came")
        }
        (_, after) => {
            let bound = match goal.within {
                Some(within) => format!(" within {within}"),
                None => format!(" by {stop_at}"),
            };
            let after = after.as_ref().map_or(String::new(), |after| format!(" of `{after}`"));
            format!("{what}{bound}{after}")
        }
    }
}

/// The name of the plan item that caused the last event, if a goal waits for it.
fn done_item<'a>(world: &World<AnyNode>, case: &'a Case) -> Option<&'a str> {
    let Event::Deed(outcome) = &world.last().event else { return None };
    let place = outcome.item?;
    let name = case.plan.items[place].name.as_deref()?;
    let is_awaited = case.checks.goals.iter().any(|goal| goal.after.as_deref() == Some(name));
    (is_awaited && !world.undone_items().contains(&place)).then_some(name)
}

/// Whether a predicate reads something that steps contain only while the world is tracing.
fn needs_tracing(predicate: &Predicate) -> bool {
    predicate.event.as_ref().is_some_and(|event| {
        matches!(
            event.kind,
            EventKind::Send
                | EventKind::Drop
                | EventKind::Deliver
                | EventKind::Invoke
                | EventKind::Probe
                | EventKind::Write
                | EventKind::Become
        )
    })
}
