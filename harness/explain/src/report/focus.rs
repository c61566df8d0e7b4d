//! Chooses the units that a report counts, and those among them that it describes step by step. The latter are *in focus*.
//!
//! A report has room for the steps of only a few units. This file ranks the candidates, and `select` sees how many of them fit. A unit is
//! named by its index among the counted units.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::SimTime;
use orrery_sim::units::{Purpose, UnitKind, UnitStep};

use super::Run;
use super::causality::Trigger;
use super::decision::Decision;
use super::lines::{self, Line, Rank};
use super::log::Mark;
use super::templates::sentence;
use super::units::{Outcome, Unit, distinct};

/// Up to so many won elections are all described one by one.
const MAX_ELECTIONS: usize = 4;
/// The example of a run in which nothing goes wrong is one of its first so many units.
const TYPICAL_AMONG: usize = 12;
/// The example of a duel is taken from so many ballots in a row, and has at most so many lines.
const DUEL_BALLOTS: usize = 3;
const MAX_DUEL_LINES: usize = 8;

/// The units that a report would like to have in focus.
pub(super) struct Wishes {
    /// The report folds as much of the rest as these units need.
    pub needed: Vec<usize>,
    /// Spare rows are spent on these units. The most important one comes first.
    pub wanted: Vec<usize>,
    /// The wanted units that are stuck, or that the user's own faults have hurt. Routine gives way to them.
    pub hurt: Vec<usize>,
    /// The unit that shows a violation. Its steps are worth more than the height of the screen.
    pub violated: Option<usize>,
    /// The rounds that show how the algorithm works, if no unit shows a fault or a violation. They are worth as much.
    pub rounds: Vec<usize>,
}

/// The units that a report counts, in the order in which they were opened.
pub(super) struct Counted<'c, 'a> {
    run: &'c Run<'a>,
    pub units: Vec<&'c Unit<'a>>,
}

impl<'c, 'a> Counted<'c, 'a> {
    /// Takes all units with an outcome that can be stated.
    pub(super) fn new(run: &'c Run<'a>, all: &'c [Unit<'a>]) -> Self {
        let cited = run.cited_events();
        let mut units = vec![];
        let mut filled_slots = BTreeSet::new();
        let mut has_last_attempt_failed: BTreeMap<&str, bool> = BTreeMap::new();
        for unit in all {
            let is_counted = if !has_outcome_text(unit) {
                false
            } else if unit.is_for(Purpose::Log) && unit.is_success() {
                // A later leader can choose the same slot again.
                filled_slots.insert(unit.key().index)
            } else if matches!(unit.kind.purpose, Purpose::Request | Purpose::Round)
                && unit.is_success()
            {
                // The answer on the service counts the served requests, and a scenario with sentences says which of them matter.
                run.log.notes.is_empty()
                    || (unit.is_for(Purpose::Round) && has_mark_in(unit, &cited))
            } else if run.is_under_way(unit) && !has_mark_in(unit, &cited) {
                // An attempt that is under way at the end counts only as the last of a series of failures.
                matches!(unit.kind.purpose, Purpose::Leader | Purpose::Preparation | Purpose::Value)
                    && has_last_attempt_failed.get(unit.kind.noun) == Some(&true)
            } else {
                true
            };
            if is_counted {
                units.push(unit);
            }
            if unit.is_attempt() && !unit.is_for(Purpose::Log) {
                has_last_attempt_failed.insert(unit.kind.noun, is_counted && !unit.is_success());
            }
        }
        Self { run, units }
    }

    /// The units that `is_meant` accepts, and that can be described step by step.
    fn candidates(&self, is_meant: impl Fn(&Unit<'_>) -> bool) -> impl Iterator<Item = usize> {
        (0..self.units.len()).filter(move |index| {
            is_meant(self.units[*index]) && self.run.has_steps(self.units[*index])
        })
    }

    pub(super) fn wishes(&self, decisions: &[Decision]) -> Wishes {
        let cited = self.run.cited_events();
        let violated = self
            .candidates(|unit| has_mark_in(unit, &cited) && !self.run.is_left_waiting(unit))
            .last();
        let mut wanted: Vec<usize> = violated.into_iter().collect();
        // A scenario with sentences of its own has chosen its steps.
        let is_scripted = !self.run.log.notes.is_empty();
        let mut hurt = vec![];
        if !is_scripted {
            hurt.extend(self.candidates(|unit| is_stuck(unit, decisions)).next());
            hurt.extend(self.run.hurt_units(&self.units));
            wanted.extend(&hurt);
            wanted.extend(self.deciding_ballots());
            wanted.extend(self.run.disturbed_by_repairs(&self.units));
        }
        let mut rounds = if is_scripted { vec![] } else { self.run.first_rounds(&self.units) };
        let has_other_point = !wanted.is_empty() || self.run.runner.case().swarm.is_some();
        wanted.extend(&rounds);
        if has_other_point {
            hurt.extend(rounds.drain(..).next());
        }
        // Nobody has asked for a particular one of the random faults.
        if self.run.runner.case().swarm.is_some() {
            hurt.clear();
        }
        let elections: Vec<usize> =
            self.candidates(|unit| unit.is_for(Purpose::Leader) && unit.is_success()).collect();
        let mut needed: Vec<usize> = wanted.iter().take(1).copied().collect();
        if (1..=MAX_ELECTIONS).contains(&elections.len()) {
            needed.clone_from(&elections);
            wanted.extend(&elections);
        } else {
            wanted.extend(elections.first());
            wanted.extend(elections.last());
        }
        if wanted.is_empty() && !is_scripted {
            wanted.extend(self.typical());
        }
        Wishes { needed, wanted, hurt, violated, rounds }
    }

    /// An early unit that shows how the protocol works: no node refuses it, and it has the most steps.
    fn typical(&self) -> Option<usize> {
        let early = self.candidates(|unit| !unit.is_attempt()).take(TYPICAL_AMONG);
        early.min_by_key(|index| {
            let unit = self.units[*index];
            (unit.has_refusal(), Reverse(count_sentences(unit)))
        })
    }

    /// The first ballot that chooses a value, the first that is learned, and the first that must propose a reported value.
    fn deciding_ballots(&self) -> Vec<usize> {
        let mut chosen: Vec<usize> =
            self.candidates(|unit| unit.is_for(Purpose::Value) && unit.is_success()).collect();
        chosen.sort_by_key(|index| self.units[*index].end.map(|end| end.event));
        let first_with = |is_meant: fn(&Unit<'_>, &Mark) -> bool| {
            let has_mark = |unit: &Unit<'_>| unit.marks.iter().any(|mark| is_meant(unit, mark));
            chosen.iter().copied().find(|index| has_mark(self.units[*index]))
        };
        let learned = first_with(|_, mark| mark.taken.step.name == UnitStep::LEARNED);
        let forced = first_with(|unit, mark| {
            mark.taken.step.choice.is_some_and(|choice| choice.if_same == sentence(unit, mark))
        });
        [chosen.first().copied(), learned, forced].into_iter().flatten().collect()
    }

    /// If no ballot has chosen a value, the steps of a few ballots in a row. They begin with a ballot that got past its first phase.
    pub(super) fn example_of_duel(&self) -> Vec<Line> {
        let has_chosen =
            self.units.iter().any(|unit| unit.is_for(Purpose::Value) && unit.is_success());
        if has_chosen || !self.run.log.notes.is_empty() {
            return vec![];
        }
        let ballots =
            self.candidates(|unit| unit.is_for(Purpose::Value)).map(|index| self.units[index]);
        let example = ballots.skip_while(|ballot| count_sentences(ballot) <= 2).take(DUEL_BALLOTS);
        let mut steps: Vec<Line> = example.flat_map(|ballot| self.run.steps(ballot)).collect();
        if steps.is_empty() {
            return steps;
        }
        lines::sort(&mut steps);
        steps.truncate(MAX_DUEL_LINES);
        let heading = Line::new(0, Rank::Remark, [SimTime::ZERO; 2], "For example:");
        steps.insert(0, Line { times: None, ..heading });
        steps
    }
}

impl<'a> Run<'a> {
    /// For each kind, the success by which the story view teaches the normal case.
    ///
    /// That is the first success, unless a client has begun one soon after: Raft's entry 1 is a no-op, and entry 2 is a request.
    pub(super) fn examples<'u>(&self, units: &'u [Unit<'a>]) -> Vec<&'u Unit<'a>> {
        let causality = &self.log.causality;
        let example_of = |kind: &UnitKind| {
            let mut successes = units.iter().filter(|unit| {
                unit.kind.noun == kind.noun
                    && unit.is_success()
                    && causality.covers(unit.first().event)
            });
            let requested = successes.clone().take(TYPICAL_AMONG).find(|it| self.is_requested(it));
            if kind.purpose == Purpose::Log && requested.is_some() {
                requested
            } else {
                successes.next()
            }
        };
        self.log.kinds.iter().filter_map(example_of).collect()
    }

    /// Whether a client's request has begun a unit.
    fn is_requested(&self, unit: &Unit<'_>) -> bool {
        let causality = &self.log.causality;
        matches!(causality.trigger(causality.origin(unit.first().event)), Trigger::Request(_))
    }

    /// Whether the steps of a unit say more than its fold, and the run has kept the messages that explain them.
    pub(super) fn has_steps(&self, unit: &Unit<'_>) -> bool {
        let says_more = match unit.kind.purpose {
            _ if unit.kind.is_told_in_full => count_sentences(unit) > 0,
            Purpose::Leader => unit.is_success(),
            Purpose::Update | Purpose::Crash => true,
            Purpose::Log | Purpose::Request | Purpose::Preparation => false,
            Purpose::Suspicion if self.is_under_way(unit) => true,
            _ => count_sentences(unit) > 1,
        };
        says_more && self.log.causality.covers(unit.last().event)
    }
}

/// Whether there are words for the outcome of a unit. A protocol leaves them out for what is not worth a line.
fn has_outcome_text(unit: &Unit<'_>) -> bool {
    let declared = match unit.outcome {
        Outcome::Step(step) => step.outcome,
        Outcome::Open => unit.kind.otherwise,
        Outcome::Replaced | Outcome::Lost => return true,
    };
    declared.is_some_and(|text| !text.is_empty())
}

fn has_mark_in(unit: &Unit<'_>, events: &[u64]) -> bool {
    unit.marks.iter().any(|mark| events.contains(&mark.event))
}

/// Whether a unit is a lost update, or one in which a node still waits at the end of the run.
fn is_stuck(unit: &Unit<'_>, decisions: &[Decision]) -> bool {
    let of_kind = decisions.iter().filter(|decision| decision.kind.noun == unit.kind.noun);
    let has_waiting_node =
        of_kind.flat_map(|decision| &decision.stuck).any(|stuck| stuck.key == unit.key());
    !unit.is_attempt() && (unit.outcome == Outcome::Lost || has_waiting_node)
}

/// The number of a unit's different steps that have a sentence.
fn count_sentences(unit: &Unit<'_>) -> usize {
    let steps = unit.marks.iter().map(|mark| mark.taken.step);
    distinct(steps.filter(|step| step.sentence.is_some()).map(|step| step.name)).len()
}
