//! Checks the states of the explorer as the events of a run are checked: with the protocol's monitors, and by testing
//! whether the clients' history is linearizable.
//!
//! Monitors expect a world. So a state is presented to them as one, on a [`Stage`] whose time and event numbers do not
//! advance. The memory of the monitors is part of the state.
//!
//! A check depends only on its memory, the clients' history, the step, and the nodes that it reads. It runs once for
//! each combination of these. The stage reports whether it read other nodes than the one that made the step. Most checks
//! do not, and then the result holds whatever the state of those nodes is.

use std::cell::{Cell, LazyCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;
use std::rc::Rc;

use orrery_explore::Fingerprint;
use orrery_run::histories::{Judgement, Reads};
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::monitor::Caveat;
use orrery_sim::predicate::{EventFacts, Predicate};
use orrery_sim::world::{Stage, facts};
use orrery_sim::{Changes, Node, NodeId, Panel, Sequence, World};

use super::cache::Cache;
use super::memory::{History, Judged, Memory};
use super::operations::Dependency;
use super::state::{Letter, Placed};
use super::told::ExploredEvent;

/// The name of the rule that nodes must not panic.
pub(super) const PANIC: &str = "panic";

/// How many results of each kind are kept.
const KEPT: usize = 1 << 19;

/// A violation found in a state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broken {
    /// What found it: the monitor's name, `linearizability` or `panic`.
    pub rule: String,
    /// The facts that conflict.
    pub facts: Vec<String>,
}

/// An event or condition that must be reachable.
#[derive(Clone, Debug)]
pub struct Possible {
    /// Its name, for display.
    pub name: String,
    /// The predicate that must match or become true.
    pub when: Predicate,
}

/// Checks the history of an explored run.
type HistoryCheck<N> =
    Box<dyn Fn(&Sequence<HistoryEntry<<N as Node>::Protocol>>) -> Result<Judgement, String>>;

/// A memory after a step, and the violation that the step caused, if any.
type Checked<M> = (Rc<M>, Option<Rc<Broken>>);

/// The results of a check, by step. `None` marks a step whose check reads other nodes. The key of its result then
/// includes all nodes.
type Results<V> = Cache<Option<V>>;

/// A step that is to be checked.
pub(super) struct Scene<'a, N: Node> {
    /// All nodes after the step.
    sites: &'a [Rc<Placed<N>>],
    /// The node that made the step, before it.
    before: &'a Placed<N>,
    sent: &'a [Rc<Letter<N::Protocol>>],
    /// Identifies the node that made the step, its state after it, and all that is told about the step.
    key: Fingerprint,
    /// Whether a check of this step has read another node.
    reads_others: Cell<bool>,
}

impl<'a, N: Node> Scene<'a, N> {
    pub(super) const fn new(
        sites: &'a [Rc<Placed<N>>],
        before: &'a Placed<N>,
        sent: &'a [Rc<Letter<N::Protocol>>],
        key: Fingerprint,
    ) -> Self {
        Self { sites, before, sent, key, reads_others: Cell::new(false) }
    }

    /// The result of a check of this step that depends on `memory`. It is computed only if it is not known.
    fn recall<V: Clone>(
        &self,
        known: &Results<V>,
        memory: impl Hash,
        check: impl FnOnce() -> V,
    ) -> V {
        let local = Fingerprint::of(&(self.key, memory));
        let global = || Fingerprint::of(&(local, self.sites));
        match known.get(local) {
            Some(Some(result)) => return result,
            Some(None) => {
                if let Some(result) = known.get(global()).flatten() {
                    self.reads_others.set(true);
                    return result;
                }
            }
            None => {}
        }
        let earlier = self.reads_others.replace(false);
        let result = check();
        if self.reads_others.get() {
            known.insert(local, None);
            known.insert(global(), Some(result.clone()));
        } else {
            known.insert(local, Some(result.clone()));
        }
        self.reads_others.set(self.reads_others.get() || earlier);
        result
    }
}

/// The monitors and the other checks.
pub(super) struct Judge<N: Node> {
    stage: RefCell<Stage<N>>,
    /// The lineages of the nodes that are currently on the stage.
    shown: RefCell<Vec<Option<Fingerprint>>>,
    /// The memory in the initial state.
    first: Rc<Judged<N>>,
    /// The rules for the history, with their checks.
    pub models: Vec<(String, HistoryCheck<N>)>,
    pub has_judged_history: Cell<bool>,
    /// The monitors that [check steps only](Panel::checks_steps_only), and have had something to check.
    pub checked: RefCell<BTreeSet<&'static str>>,
    /// The strongest among the histories of all paths.
    pub dependency: Cell<Dependency>,
    /// What a check of the history needs in some path.
    pub needed: Dependency,
    pub reads: Reads,
    /// The goals that paths must reach.
    pub goals: Vec<Possible>,
    /// Why rules and goals could not be judged, by their names.
    pub doubts: RefCell<BTreeMap<String, String>>,
    /// The rules whose violations are ignored.
    pub ignored: RefCell<BTreeSet<String>>,
    known: Known<N>,
}

/// The results of earlier checks.
struct Known<N: Node> {
    /// Those of all checks of a step together.
    steps: Results<Checked<Judged<N>>>,
    monitors: Results<Checked<Memory<N>>>,
    histories: Cache<Option<Rc<Broken>>>,
    /// The indexes of the goals whose events a step has, once for each event.
    sought: Results<Vec<usize>>,
    conditions: Cache<bool>,
    /// The memories after steps. States with equal ones share them.
    memories: Cache<Rc<Judged<N>>>,
}

impl<N: Node + Clone + 'static> Judge<N> {
    /// Starts with the state of `world` and with the memory that `monitors` have at that point.
    pub(super) fn new(world: &World<N>, monitors: Box<dyn Panel<N>>) -> Self {
        let history = History::new().extended(world.history().iter().cloned());
        Self {
            stage: RefCell::new(Stage::new(world)),
            shown: RefCell::new(vec![None; world.node_count() as usize]),
            first: Rc::new(Judged::new(Memory::of_each(monitors), Rc::new(history), vec![])),
            models: Vec::new(),
            has_judged_history: Cell::new(false),
            checked: RefCell::default(),
            dependency: Cell::default(),
            needed: Dependency::None,
            reads: Reads::default(),
            goals: Vec::new(),
            doubts: RefCell::default(),
            ignored: RefCell::default(),
            known: Known {
                steps: Cache::new(KEPT),
                monitors: Cache::new(KEPT),
                histories: Cache::new(KEPT),
                sought: Cache::new(KEPT),
                conditions: Cache::new(KEPT),
                memories: Cache::new(KEPT),
            },
        }
    }

    /// The names of the monitors.
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.first.monitors.iter().map(|memory| memory.name)
    }

    /// Whether the monitor with this name has had something to check in some state. `None` if only a run can tell.
    pub(super) fn has_checked(&self, name: &str) -> Option<bool> {
        let memory = self.first.monitors.iter().find(|memory| memory.name == name)?;
        memory.panel.checks_steps_only().then(|| self.checked.borrow().contains(name))
    }

    /// The names of the rules.
    pub(super) fn rules(&self) -> Vec<String> {
        self.names()
            .map(String::from)
            .chain(self.models.iter().map(|(rule, _)| rule.clone()))
            .collect()
    }

    /// Why a rule or a goal could not be judged, if that happened.
    pub(super) fn doubt(&self, name: &str) -> Option<String> {
        self.doubts.borrow().get(name).cloned()
    }

    /// Keeps the alphabetically first of several reasons, because threads find them in any order.
    pub(super) fn add_doubt(&self, name: &str, reason: String) {
        let mut doubts = self.doubts.borrow_mut();
        if doubts.get(name).is_none_or(|known| reason < *known) {
            doubts.insert(name.into(), reason);
        }
    }

    /// Leaves a rule undecided. Returns whether another search can get past its violations.
    pub(super) fn ignore(&self, rule: &str, reason: &str) -> bool {
        self.add_doubt(rule, reason.into());
        rule != PANIC && self.ignored.borrow_mut().insert(rule.into())
    }

    /// Doubts `name` if its check has just asked for something that a stage does not have.
    fn note_missing(&self, name: &str, stage: &Stage<N>) {
        if let Some(reason) = stage.doubt() {
            self.add_doubt(name, reason.into());
        }
        if let Some(missing) = stage.missing() {
            self.add_doubt(name, format!("it depends on {missing}, which only a run knows"));
        }
    }

    /// The monitors whose check at the end of a run fails on these nodes, or needs more than a stage has. If nothing
    /// is pending, also those that skip the check, because a run may make it.
    pub(super) fn undecided_at_end(
        &self,
        judged: &Judged<N>,
        sites: &[Rc<Placed<N>>],
        is_quiet: bool,
    ) -> Vec<&'static str> {
        self.show(sites);
        let mut stage = self.stage.borrow_mut();
        stage.set_history(&judged.history.entries);
        let undecided = judged.monitors.iter().filter(|memory| {
            if memory.panel.checks_steps_only() {
                return false;
            }
            let mut panel = memory.panel.copy();
            let holds = panel.finish(stage.world().into()).is_empty();
            let is_skipped = is_quiet && !panel.not_checked(stage.world().into()).is_empty();
            stage.missing().is_some() || !holds || is_skipped
        });
        undecided.map(|memory| memory.name).collect()
    }

    /// Forgets the results of earlier checks. Returns the memory in the initial state.
    pub(super) fn begin(&self) -> Rc<Judged<N>> {
        let Known { steps, monitors, histories, sought, conditions, memories } = &self.known;
        steps.clear();
        monitors.clear();
        histories.clear();
        sought.clear();
        conditions.clear();
        memories.clear();
        Rc::clone(&self.first)
    }

    /// Checks a step that follows a state with the memory `before`. `tell` describes the step.
    pub(super) fn after(
        &self,
        before: &Judged<N>,
        scene: &Scene<'_, N>,
        tell: impl FnOnce() -> ExploredEvent<N::Protocol>,
    ) -> Checked<Judged<N>> {
        scene.recall(&self.known.steps, before.digest, || self.check(before, scene, tell()))
    }

    /// Makes all checks of a step.
    fn check(
        &self,
        before: &Judged<N>,
        scene: &Scene<'_, N>,
        told: ExploredEvent<N::Protocol>,
    ) -> Checked<Judged<N>> {
        let history = self.history_after(&before.history, &told);
        let has_response =
            told.asked_and_got.iter().any(|(.., what)| !matches!(what, HistoryKind::Invoke(_)));
        if has_response && self.dependency.get() < self.needed {
            self.dependency
                .update(|so_far| so_far.max(Dependency::of(&history.entries, &self.reads)));
        }
        let has_answer =
            told.asked_and_got.iter().any(|(.., what)| matches!(what, HistoryKind::Ok(_)));
        let (node, past) = (told.node, before.history.fingerprint());
        let staged = LazyCell::new(|| {
            self.show(scene.sites);
            let mut stage = self.stage.borrow_mut();
            stage.set_history(&history.entries);
            told.tell(stage.step_mut());
            let sent = scene.sent.iter().map(|letter| (letter.to, letter.message.clone()));
            stage.show_effects(&scene.before.site, sent);
        });
        let mut broken = None;
        let mut monitors = Vec::with_capacity(before.monitors.len());
        for (place, memory) in before.monitors.iter().enumerate() {
            let key = (past, place, memory.digest);
            let (memory, violation) = scene.recall(&self.known.monitors, key, || {
                LazyCell::force(&staged);
                self.watching(scene, node, |stage| self.ask(memory, stage))
            });
            monitors.push(memory);
            broken = broken.or(violation);
        }
        let mut matches = before.matches.clone();
        if self.goals.iter().any(|goal| goal.when.event.is_some()) {
            let matched = scene.recall(&self.known.sought, past, || {
                LazyCell::force(&staged);
                self.watching(scene, node, |stage| self.matched_goals(stage))
            });
            for place in matched {
                matches.resize(self.goals.len(), 0);
                matches[place] = self.goals[place].when.occurrence.min(matches[place] + 1);
            }
        }
        drop(staged);
        if has_answer && broken.is_none() {
            let judge = || self.judge_history(&history.entries).map(Rc::new);
            broken = self.known.histories.get_or_insert_with(history.fingerprint(), judge);
        }
        let judged = Judged::new(monitors, history, matches);
        let key = Fingerprint::of(&judged.digest);
        (self.known.memories.get_or_insert_with(key, || Rc::new(judged)), broken)
    }

    /// The history with the invocations and answers of a step.
    fn history_after(
        &self,
        before: &Rc<History<N::Protocol>>,
        told: &ExploredEvent<N::Protocol>,
    ) -> Rc<History<N::Protocol>> {
        if told.asked_and_got.is_empty() {
            return Rc::clone(before);
        }
        let stage = self.stage.borrow();
        let last = stage.world().last();
        let (time, event, node) = (last.time, last.number, Some(told.node));
        let entries = told.asked_and_got.iter().cloned().map(|(operation, process, what)| {
            HistoryEntry { process, operation, time, event, node, what }
        });
        Rc::new(before.extended(entries))
    }

    /// Makes a check on the stage, and notes in `scene` whether it reads other nodes than `node`.
    fn watching<V>(
        &self,
        scene: &Scene<'_, N>,
        node: NodeId,
        check: impl FnOnce(&Stage<N>) -> V,
    ) -> V {
        let stage = self.stage.borrow();
        let (result, reads_others) = stage.reads_beyond(node, || check(&stage));
        scene.reads_others.set(reads_others);
        result
    }

    /// Shows the step on the stage to a copy of a monitor.
    fn ask(&self, before: &Rc<Memory<N>>, stage: &Stage<N>) -> Checked<Memory<N>> {
        let (name, world) = (before.name, stage.world());
        if self.ignored.borrow().contains(name) {
            return (Rc::clone(before), None);
        }
        let mut panel = before.panel.copy();
        let violations = panel.after_changes(Changes::ALL, world.last(), world.into());
        self.note_missing(name, stage);
        if let Some((_, Caveat::Undecided(reason))) = panel.caveats().pop() {
            self.add_doubt(name, reason);
        }
        if panel.checks_steps_only() && panel.not_checked(world.into()).is_empty() {
            self.checked.borrow_mut().insert(name);
        }
        let broken = violations.into_iter().next().map(|(_, violation)| {
            Rc::new(Broken { rule: String::from(name), facts: violation.facts })
        });
        let memory = Memory::new(name, panel);
        (if memory.digest == before.digest { Rc::clone(before) } else { Rc::new(memory) }, broken)
    }

    /// Puts the nodes of a state on the stage.
    fn show(&self, sites: &[Rc<Placed<N>>]) {
        let mut stage = self.stage.borrow_mut();
        for (placed, shown) in sites.iter().zip(self.shown.borrow_mut().iter_mut()) {
            if shown.replace(placed.lineage) != Some(placed.lineage) {
                stage.show(&placed.site);
            }
        }
    }

    /// Whether the condition of the goal with this index is true of these nodes.
    pub(super) fn holds(&self, sites: &[Rc<Placed<N>>], place: usize) -> bool {
        self.known.conditions.get_or_insert_with(Fingerprint::of(&(place, sites)), || {
            self.show(sites);
            let (goal, stage) = (&self.goals[place], self.stage.borrow());
            let holds = self.reaches(goal, None, stage.world());
            self.note_missing(&goal.name, &stage);
            holds
        })
    }

    fn reaches(&self, goal: &Possible, fact: Option<&EventFacts<'_>>, world: &World<N>) -> bool {
        goal.when.evaluate(fact, world).unwrap_or_else(|reason| {
            self.add_doubt(&goal.name, reason.to_string());
            false
        })
    }

    fn matched_goals(&self, stage: &Stage<N>) -> Vec<usize> {
        let (world, mut matched) = (stage.world(), Vec::new());
        for (place, goal) in self.goals.iter().enumerate() {
            facts(world, &mut |fact| {
                matched.extend(self.reaches(goal, Some(fact), world).then_some(place));
            });
            self.note_missing(&goal.name, stage);
        }
        matched
    }

    fn judge_history(&self, history: &Sequence<HistoryEntry<N::Protocol>>) -> Option<Broken> {
        self.has_judged_history.set(true);
        let mut models =
            self.models.iter().filter(|(rule, _)| !self.ignored.borrow().contains(rule));
        models.find_map(|(rule, check)| match check(history) {
            Ok(Judgement::Holds) => None,
            Ok(Judgement::Violated(failure)) => {
                Some(Broken { rule: rule.clone(), facts: failure.facts })
            }
            Ok(Judgement::Unknown(reason)) | Err(reason) => {
                self.add_doubt(rule, reason);
                None
            }
        })
    }
}
