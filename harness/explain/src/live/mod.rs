//! A run that is made while somebody looks at it. Checkpoints of its world lead back to any event, from which the run
//! can also be continued differently.
//!
//! A session keeps 32 bytes of each event, up to 128 copies of the world along the run, and up to 64 near the cursor.
//! Copies share long sequences in chunks. Events are described when somebody looks at them, and the view of an
//! unchanged node is reused.

mod branching;
mod checkpoints;
mod labelled;
mod memory;
mod routine;
mod rows;
mod scene;
mod trail;
mod traveller;
mod verdict;

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use serde_json::Value as Json;

use orrery_check::record::Record;
use orrery_run::checks::ReplayVerdict;
use orrery_run::notation::Notation;
use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::motif::Motif;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{FailureTitle, PropertyResult, Report};
use orrery_search::explore::{self, Exploration, ExploreOptions};
use orrery_sim::groups::Groups;
use orrery_sim::plan::{Action, MessageAddress};
use orrery_sim::{Node, NodeId, Sequence, SimTime, Value, Vocabulary};

use crate::events::fault::Fault;
use crate::events::marks::{Mark, News};
use crate::events::row::Row;
use crate::events::snapshot::{NodeView, WorldView};
use crate::figure::{Curve, Figure, Sampler};
use crate::report::standing::Stall;
use crate::session::play::FreePlay;
use crate::session::safety::Interim;
use crate::session::scan::{Scanner, Walker};
use crate::session::{Header, Session, SessionError};

use checkpoints::{Checkpoints, Moment};
use memory::{Description, Memory};
use routine::Routine;
use rows::Rows;
use scene::Scene;
use trail::Trail;
use traveller::Traveller;

pub(crate) use trail::mark_violation;
pub use traveller::tell;

/// A run of a registered protocol that can be walked through.
pub struct LiveSession {
    definition: Arc<dyn Definition>,
    /// In free play, it ends with the last event made so far.
    case: Case,
    play: Option<Rc<FreePlay>>,
    /// Whether the goals only pin the story of a script.
    is_script: bool,
    header: Header,
    trail: Trail,
    routine: Routine,
    report: Report,
    /// The lack of progress at the end of the run.
    stall: Option<Stall>,
    properties: Vec<PropertyResult>,
    /// The last check of a run that has no `properties` yet.
    interim: RefCell<Option<Interim>>,
    counterexample: OnceCell<Vec<u64>>,
    /// The verdict of the saved failure that the run shows, which replaces the run's own.
    pub replay_verdict: Option<ReplayVerdict>,
    /// The first pass over the run, up to the last event made so far; `None` once it has reached the end.
    ahead: Option<Traveller>,
    /// The run at the cursor, unless the cursor was moved to an event in `memory`.
    current: Traveller,
    /// Whether a copy of a node replays all its calls, so that checkpoints save no time.
    is_replayed: bool,
    memory: Memory,
    /// What is seen at the cursor.
    scene: Scene,
    has_labels: bool,
    sampler: Sampler,
    kept: RefCell<Kept>,
}

/// Cached data that would otherwise have to be computed again.
struct Kept {
    checkpoints: Checkpoints<Traveller>,
    rows: Rows,
    /// The run as it was after the last described window, because rows are mostly requested in order.
    scout: Option<Traveller>,
}

impl LiveSession {
    /// The run of `case` with no events made yet. The cursor is before the first event.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn new(definition: Arc<dyn Definition>, case: &Case) -> Result<Self, CaseError> {
        let runner = Runner::new(&*definition, case, &RunOptions::default())?;
        Ok(Self::before(definition, case, Traveller::of(runner)))
    }

    /// Shows a run of `case` that has not begun.
    #[doc(hidden)]
    pub fn of(definition: Arc<dyn Definition>, case: &Case, runner: Runner) -> Self {
        // The case alone may give another run than this runner, so it cannot be traced.
        let counterexample = OnceCell::from(vec![]);
        Self { counterexample, ..Self::before(definition, case, Traveller::of(runner)) }
    }

    fn before(definition: Arc<dyn Definition>, case: &Case, first: Traveller) -> Self {
        let checkpoints = Checkpoints::new(first.clone());
        let kept = Kept { checkpoints, rows: Rows::default(), scout: None };
        Self::from((definition, case.clone()), first, Trail::default(), kept)
    }

    /// The run that continues from `first`. `trail` has the events before. The cursor is at `first`.
    fn from(
        (definition, case): (Arc<dyn Definition>, Case),
        first: Traveller,
        trail: Trail,
        kept: Kept,
    ) -> Self {
        Self {
            definition,
            header: Header::of(&case, first.runner.world().node_count()),
            scene: Scene::of(&first, false),
            has_labels: false,
            sampler: Sampler::new(case.nodes),
            case,
            play: None,
            is_script: false,
            trail,
            routine: Routine::default(),
            stall: None,
            report: first.runner.so_far(),
            properties: vec![],
            interim: RefCell::default(),
            counterexample: OnceCell::new(),
            replay_verdict: None,
            ahead: Some(first.clone()),
            current: first,
            is_replayed: false,
            memory: Memory::default(),
            kept: RefCell::new(kept),
        }
    }

    /// The nearest checkpoint at or before `event`, with all interventions in its plan.
    fn nearest(&self, kept: &Kept, event: u64) -> Result<Traveller, SessionError> {
        let nearest = kept.checkpoints.before(event);
        let nearest = nearest.ok_or_else(|| SessionError(String::from("there is no way back")))?;
        let mut traveller = Traveller::clone(nearest);
        traveller.adopt(&self.case).map_err(|error| SessionError(error.to_string()))?;
        Ok(traveller)
    }

    /// Moves the run towards `event`. It stops earlier only if it ends.
    fn move_run(&mut self, event: u64) -> Result<(), SessionError> {
        let at = self.current.event();
        let near = self.kept.get_mut().checkpoints.before(event).map_or(0, |near| near.event());
        // When moving forwards, the world at the cursor may be nearer than any checkpoint.
        let is_far = at < near && (!self.is_replayed || at < event / 2);
        if event < at || is_far {
            self.current = self.nearest(&self.kept.borrow(), event)?;
        }
        while self.current.event() < event && self.current.step().is_some() {
            self.kept.get_mut().checkpoints.pass(&self.current, event);
        }
        Ok(())
    }

    /// Moves the run and the cursor to `event`.
    fn travel(&mut self, event: u64) -> Result<(), SessionError> {
        if self.is_replayed {
            let (at, first) = (self.current.event(), event.saturating_sub(memory::SPAN));
            self.move_run(if at <= event { first.max(at) } else { first })?;
            let how = Description { trail: &self.trail, has_labels: self.has_labels };
            self.memory.record(&mut self.current, event, how);
        } else {
            self.move_run(event)?;
        }
        self.scene.follow(&self.current, &self.trail, self.has_labels);
        match self.current.event() {
            at if at == event => Ok(()),
            at => Err(SessionError(format!("when repeated, the run ends at event {at}"))),
        }
    }

    /// Moves the cursor to `event` if that is remembered. Returns whether it is.
    fn recall(&mut self, event: u64) -> bool {
        let Some(scene) = self.memory.scene(event) else { return false };
        let left = std::mem::replace(&mut self.scene, scene.clone());
        if event < left.view.event {
            let mut memory = std::mem::take(&mut self.memory);
            let how = Description { trail: &self.trail, has_labels: self.has_labels };
            memory.prepare(event, || self.nearest(&self.kept.borrow(), 0).ok(), how);
            self.memory = memory;
        }
        true
    }

    /// Describes the window of `event`.
    fn describe(&self, kept: &mut Kept, event: u64) -> Result<(), SessionError> {
        let (before, last) = rows::window(event);
        let near = kept.checkpoints.before(before).map_or(0, |near| near.event());
        let scout = kept.scout.take();
        let scout = scout.filter(|scout| (near..=before).contains(&scout.event()));
        let mut scout = match scout {
            Some(scout) => scout,
            None => self.nearest(kept, before)?,
        };
        while scout.event() < before && scout.step().is_some() {}
        let mut rows = Vec::new();
        while scout.event() < last
            && let Some(told) = scout.step()
        {
            rows.push(Rc::new(scout.row(told, self.has_labels)));
        }
        kept.rows.keep(before, rows);
        kept.scout = Some(scout);
        Ok(())
    }

    /// The number of checkpoints along the run, and near the cursor.
    pub fn checkpoints(&self) -> (usize, usize) {
        self.kept.borrow().checkpoints.count()
    }
}

impl Session for LiveSession {
    fn notation(&self) -> Notation {
        self.current.notation
    }

    fn groups(&self) -> Groups {
        self.current.runner.world().groups().clone()
    }

    fn header(&self) -> &Header {
        &self.header
    }

    fn marks(&self) -> &Sequence<Mark> {
        &self.trail.marks
    }

    fn oldest(&self) -> u64 {
        self.trail.oldest
    }

    fn is_routine(&self, event: u64) -> bool {
        self.trail.is_routine(event)
    }

    fn mark_as_script(&mut self) {
        self.is_script = true;
    }

    fn has_sentences(&self) -> bool {
        !self.case.narration.is_empty()
            || self.definition.base().is_some_and(|base| !base.sentences.is_empty())
    }

    fn begin_free_play(&self, mut play: FreePlay) -> Option<Box<dyn Session>> {
        if let Some(base) = self.definition.base() {
            play.needs = play.needs.or(base.needs.map(String::from));
            play.linearizable = play.linearizable.or(base.history.map(String::from));
        }
        let mut case = self.case.clone();
        case.checks.linearizable = play.linearizable.clone().or(case.checks.linearizable);
        let first = Traveller::endless(&*self.definition, &case).ok()?;
        let session = Self::before(Arc::clone(&self.definition), &case, first);
        Some(Box::new(Self { play: Some(Rc::new(play)), ..session }))
    }

    fn free_play(&self) -> Option<&FreePlay> {
        self.play.as_deref()
    }

    fn stall(&self) -> Option<Stall> {
        match &self.play {
            Some(play) => Stall::in_play(play, self.view(), &self.current.runner),
            None => self.stall.clone(),
        }
    }

    fn row(&self, event: u64) -> Option<Rc<Row>> {
        if !(1..=self.events()).contains(&event) {
            return None;
        }
        let kept = &mut *self.kept.borrow_mut();
        let mut row = kept.rows.get(event).or_else(|| self.memory.row(event));
        if row.is_none() {
            self.describe(kept, event).ok()?;
            row = kept.rows.get(event);
        }
        let failure = self.report.violation.as_ref().filter(|failure| failure.event == event);
        match (row, failure) {
            (Some(row), Some(failure)) => {
                let violation = Some(FailureTitle::of(failure));
                Some(Rc::new(Row { violation, ..Row::clone(&row) }))
            }
            (row, _) => row,
        }
    }

    fn cursor(&self) -> u64 {
        self.scene.view.event
    }

    fn seek(&mut self, event: u64) -> Result<(), SessionError> {
        let event = event.min(self.events());
        if event == self.cursor() {
            return Ok(());
        }
        self.memory.keep_near(event);
        // Only the run itself knows whether it has ended.
        if event < self.events() && self.recall(event) { Ok(()) } else { self.travel(event) }
    }

    fn view(&self) -> &WorldView {
        &self.scene.view
    }

    fn figure(&self) -> Figure {
        self.scene.figure(&self.current).clone()
    }

    fn remarks(&self) -> &[String] {
        &self.scene.extras.remarks
    }

    fn timer_kinds(&self, node: NodeId) -> &[&'static str] {
        self.scene.extras.timer_kinds.get(node.index()).map_or(&[], Vec::as_slice)
    }

    fn timer_causes(&self, node: NodeId) -> &[u64] {
        self.scene.extras.timer_causes.get(node.index()).map_or(&[], Vec::as_slice)
    }

    fn fault(&self, event: u64) -> Option<Fault> {
        self.trail.fault(event).cloned()
    }

    fn clock_rate(&self, node: NodeId) -> i64 {
        self.scene.extras.clock_rates.get(node.index()).copied().unwrap_or(0)
    }

    fn news(&self, event: u64) -> News {
        self.trail.news(event).unwrap_or(News::Ordinary)
    }

    fn safety(&self) -> Vec<PropertyResult> {
        self.safety_at_cursor()
    }

    fn counterexample(&self) -> &[u64] {
        if !self.is_complete() {
            return &[];
        }
        self.counterexample.get_or_init(|| self.trace_failure().unwrap_or_default())
    }

    fn had_no_effect(&self) -> bool {
        self.scene.extras.had_no_effect
    }

    fn use_labels(&mut self, has_labels: bool) {
        if std::mem::replace(&mut self.has_labels, has_labels) != has_labels {
            self.kept.get_mut().rows = Rows::default();
            self.memory = Memory::default();
            // If the run cannot be reproduced, the next move of the cursor says so.
            let _ = self.travel(self.cursor());
        }
    }

    fn curves(&self) -> &[Curve] {
        &self.sampler.curves
    }

    fn statistic_curves(&self) -> Vec<Curve> {
        match (self.nearest(&self.kept.borrow(), 0), self.trail.marks.last()) {
            (Ok(first), Some(last)) => {
                traveller::statistic_curves(first.runner, self.events(), last.time)
            }
            _ => vec![],
        }
    }

    fn rerun(&self) -> Option<Runner> {
        Some(self.nearest(&self.kept.borrow(), 0).ok()?.runner)
    }

    fn report(&self) -> &Report {
        &self.report
    }

    fn properties(&self) -> Vec<PropertyResult> {
        self.properties.clone()
    }

    fn is_complete(&self) -> bool {
        self.ahead.is_none()
    }

    fn advance(&mut self, events: u64) -> bool {
        let Some(ahead) = &mut self.ahead else { return false };
        let kept = self.kept.get_mut();
        for _ in 0..events {
            let Some(told) = ahead.step() else {
                self.sampler.sample(ahead.runner.world());
                // Free play without pending events only waits for its user, so the checks of an end do not apply.
                let waits = self.play.is_some()
                    && ahead.runner.failure().is_none()
                    && !ahead.runner.is_cut_short();
                self.report = if waits { ahead.runner.so_far() } else { ahead.runner.conclude() };
                self.properties = ahead.runner.properties().to_vec();
                if let Some(verdict) = &self.replay_verdict {
                    verdict.apply(&mut self.report, &mut self.properties);
                }
                self.stall = Stall::at_end(&self.report, &ahead.runner)
                    .or_else(|| Stall::without_goals(&self.report, &ahead.runner));
                self.ahead = None;
                self.trail.mark_violation(&self.report, true);
                return false;
            };
            let first = ahead.runner.world().node(NodeId(1));
            self.is_replayed |= first.is_some_and(Node::copies_by_replay);
            let step = ahead.runner.world().last();
            self.trail.push(ahead.mark(&told), self.routine.news(step));
            if let Some(fault) = Fault::of_run(&ahead.runner) {
                self.trail.add_fault(fault);
            }
            if self.play.is_some() {
                self.trail.trim();
                self.case.stop_at = self.case.stop_at.max(step.time);
                self.case.event_budget = self.case.event_budget.max(2 * step.number);
            }
            self.sampler.pass(ahead.runner.world());
            kept.checkpoints.reach(ahead);
        }
        self.report.goals = ahead.runner.goal_reports();
        true
    }

    fn advance_to_verdict(&mut self, events: u64) -> bool {
        let Some(ahead) = &mut self.ahead else { return false };
        // Free play ends with its last marked event.
        if self.play.is_some() {
            return self.advance(events);
        }
        ahead.runner.skip_explanation();
        for _ in 0..events {
            if !ahead.runner.step() {
                self.report = ahead.runner.conclude();
                self.ahead = None;
                return false;
            }
        }
        true
    }

    fn case(&self) -> Option<&Case> {
        Some(&self.case)
    }

    fn explore(&self, options: &ExploreOptions<'_>) -> Result<Exploration, SessionError> {
        let options = ExploreOptions { from: Some(self.cursor()), ..*options };
        let explored = explore::explore(&*self.definition, &self.case, &options);
        explored.map_err(|error| SessionError(error.to_string()))
    }

    fn reopen(&self, case: &Case) -> Result<Box<dyn Session>, SessionError> {
        let session = Self::new(Arc::clone(&self.definition), case);
        Ok(Box::new(session.map_err(|error| SessionError(error.to_string()))?))
    }

    fn history(&self) -> Result<Vec<Record>, SessionError> {
        let records = Runner::history_of(&*self.definition, &self.case);
        records.map_err(|error| SessionError(error.to_string()))
    }

    fn vocabulary(&self) -> Option<Vocabulary> {
        self.definition.vocabulary()
    }

    fn lookout(&self, motif: Option<Motif>) -> Result<Box<dyn Scanner>, SessionError> {
        let first = self.nearest(&self.kept.borrow(), 0)?;
        Ok(Box::new(Walker::new(first.runner, motif)))
    }

    fn fork(&self, action: &Action<Json>) -> Result<Box<dyn Session>, SessionError> {
        Ok(Box::new(self.with_action(action)?))
    }

    fn continued(&self, end: SimTime) -> Option<Box<dyn Session>> {
        Some(Box::new(self.with_later_end(end)?))
    }

    fn message(&self, event: u64, address: MessageAddress) -> Option<Value> {
        let mut traveller = self.nearest(&self.kept.borrow(), event).ok()?;
        while traveller.event() < event && traveller.step().is_some() {}
        labelled::message(traveller.runner.world(), address)
    }

    fn labelled_node(&self, node: NodeId) -> Option<NodeView> {
        // The cursor can be at a remembered event, where the run itself is not.
        if self.current.event() != self.cursor() {
            return None;
        }
        Some(labelled::node(&self.current, self.view().nodes.get(node.index())?))
    }
}
