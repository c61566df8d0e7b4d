//! Makes a report that fits its rows. The report gets shorter by folding more.
//!
//! Each unit is either *in focus*, and described step by step, or counted in a *fold*, which is one line for units of one class.
//! `focus` ranks the units. This file takes the lowest [`Level`] of folding at which the most important ones fit, and spends the spare
//! rows on further units. A unit is named by its index among the counted units.
//!
//! Only one thing is ever left out. If a unit that the user's fault has hurt does not fit otherwise, it gets the rows of the routine
//! transactions and updates, which the answers at the end of the report count anyway. The first such unit may even exceed the rows.
//!
//! The story view has the same lines, and beyond its rows the *examples* of the normal case and the details of each unit in focus.

use std::cell::RefCell;
use std::collections::BTreeMap;

use orrery_sim::units::Purpose;

use super::Run;
use super::decision::Decision;
use super::focus::Counted;
use super::lines::{self, Line, Mention};
use super::recovery::catch_up_lines;
use super::units::{Outcome, Unit, distinct};
use crate::events::fault::FaultKind;

/// The rows that a scenario's own sentences leave to the rest of the report, however many they are.
const ROWS_BESIDE_NOTES: usize = 8;
/// So few faults keep their own lines even in a report that does not fit.
const MAX_UNFOLDED_FAULTS: usize = 4;

/// How much is folded. Each level folds what the one before it does, and more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    /// The units of one class that end between two faults are one line. Failures that began before the first of these are another.
    Finest,
    /// The units of one class that end between two faults are one line.
    BetweenFaults,
    /// The routine units of one class in the whole run are one line.
    Routine,
    /// The other units of one class are two lines: up to the last fault, and after it. That shows whether the protocol has recovered.
    LastFault,
    /// All units of one class are one line.
    Whole,
    /// A won election that has its own line gets no cause.
    Terse,
    /// The faults are one line too.
    Faults,
}

impl Level {
    /// The levels at which each fault has its line.
    const WITH_EACH_FAULT: [Self; 6] = [
        Self::Finest,
        Self::BetweenFaults,
        Self::Routine,
        Self::LastFault,
        Self::Whole,
        Self::Terse,
    ];
}

/// What the units of one fold have in common, apart from their time.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Class<'a> {
    noun: &'static str,
    outcome: Outcome,
    /// The value that a ballot has chosen. It is empty for other units.
    value: &'a str,
    is_routine: bool,
    /// Whether an update has reached all nodes only after a fault began or ended.
    is_slow: bool,
}

impl<'a> Class<'a> {
    fn of(run: &Run<'_>, unit: &Unit<'a>) -> Self {
        Self {
            noun: unit.kind.noun,
            outcome: unit.outcome,
            value: match unit.end {
                Some(end) if unit.is_for(Purpose::Value) => &end.mark.taken.text,
                _ => "",
            },
            is_routine: unit.is_routine(),
            is_slow: unit.is_for(Purpose::Update) && unit.is_success() && run.outlasts_period(unit),
        }
    }
}

/// Units with the same key share a line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct GroupKey {
    /// The index of their class.
    class: usize,
    /// The part of the run in which they end. The level decides how the run is divided.
    section: usize,
    /// Whether they are failures that a fault or a repair has fallen into, and are kept apart for that.
    is_interrupted: bool,
    /// Whether they have begun before the example of their kind.
    precedes_example: bool,
}

/// One way to tell the run.
#[derive(Clone)]
struct Plan {
    focus: Vec<usize>,
    level: Level,
    omits_routine: bool,
    /// The examples that are counted units. Only the story view has examples.
    examples: Vec<usize>,
    has_details: bool,
    /// Whether nodes that were only cut off or paused get a line when they catch up. That takes only spare rows.
    has_all_catch_ups: bool,
}

impl Plan {
    fn new(focus: &[usize], level: Level) -> Self {
        Self {
            focus: focus.to_vec(),
            level,
            omits_routine: false,
            examples: vec![],
            has_details: false,
            has_all_catch_ups: false,
        }
    }
}

/// What all plans for one report share.
struct Selection<'s, 'a> {
    run: &'s Run<'a>,
    units: &'s [&'s Unit<'a>],
    classes: Vec<Class<'a>>,
    /// For each unit, the index of its class.
    class_indices: Vec<usize>,
    /// For each unit, the period in which it ends.
    last_periods: Vec<usize>,
    /// The nouns of the units that the answers count by their outcomes. After a violation there are none.
    answered_nouns: Vec<&'static str>,
    fault_lines: Vec<Line>,
    /// The lines that every plan has.
    fixed_lines: Vec<Line>,
    /// The fates of entries, and how restarted nodes catch up. With many faults, they give way before the failures lose their periods.
    recovery_lines: Vec<Line>,
    /// The folds that earlier plans have needed, by their units and their wording.
    folds: RefCell<BTreeMap<(Vec<usize>, Mention), Line>>,
    width: usize,
    max_rows: usize,
}

/// For whom the lines are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Audience {
    Report,
    StoryView,
}

/// The lines of the report.
pub(crate) fn lines<'a>(
    run: &Run<'a>,
    units: &[Unit<'a>],
    decisions: &[Decision],
    (width, rows): (usize, usize),
    audience: Audience,
) -> Vec<Line> {
    let counted = Counted::new(run, units);
    let wishes = counted.wishes(decisions);
    let selection = Selection::new(run, units, &counted.units, decisions, width, rows);
    let mut plan = selection.first_plan(&wishes.needed);
    for unit in wishes.wanted {
        if plan.focus.contains(&unit) {
            continue;
        }
        let mut wider = plan.clone();
        wider.focus.push(unit);
        if selection.fits(&wider) || Some(unit) == wishes.violated || wishes.rounds.contains(&unit)
        {
            plan = wider;
        } else if wishes.hurt.contains(&unit) {
            let is_first = wishes.hurt.first() == Some(&unit);
            let highest = if is_first { Level::Terse } else { Level::Routine };
            if let Some(tighter) = selection.making_room(&wider, highest) {
                plan = tighter;
            } else if is_first && !selection.has_many_faults() {
                // The point of the experiment is worth more than the height of the screen.
                plan = Plan { level: Level::Whole, omits_routine: true, ..wider };
            }
        }
    }
    let fuller = Plan { has_all_catch_ups: true, ..plan.clone() };
    if selection.fits(&fuller) {
        plan = fuller;
    }
    let mut lines = selection.lines(&plan);
    let duel = counted.example_of_duel();
    let has_room = selection.count_rows(&lines) + selection.count_rows(&duel) <= selection.max_rows;
    if audience == Audience::StoryView {
        lines = selection.lines_with_examples(plan, &run.examples(units));
    }
    if has_room {
        lines.extend(duel);
    }
    lines
}

impl<'s, 'a> Selection<'s, 'a> {
    fn new(
        run: &'s Run<'a>,
        all: &[Unit<'a>],
        units: &'s [&'s Unit<'a>],
        decisions: &[Decision],
        width: usize,
        mut max_rows: usize,
    ) -> Self {
        let mut classes: Vec<Class<'a>> = vec![];
        let mut class_indices = vec![];
        for unit in units {
            let class = Class::of(run, unit);
            let index = classes.iter().position(|known| *known == class).unwrap_or(classes.len());
            if index == classes.len() {
                classes.push(class);
            }
            class_indices.push(index);
        }
        if !run.log.notes.is_empty() {
            let own_lines = [run.note_lines(), run.bug_lines()].concat();
            max_rows = max_rows.max(run.rows(&own_lines, width).len() + ROWS_BESIDE_NOTES);
        }
        Self {
            run,
            units,
            classes,
            class_indices,
            last_periods: units.iter().map(|unit| last_period(run, unit)).collect(),
            answered_nouns: decisions.iter().map(|decision| decision.kind.noun).collect(),
            fault_lines: run.fault_lines(),
            fixed_lines: fixed_lines(run, all),
            // The fold of a deleted entry already says what has become of it.
            recovery_lines: [
                run.fate_lines(units, |it| it.end.is_none()),
                run.log_catch_up_lines(is_restart),
            ]
            .concat(),
            folds: RefCell::default(),
            width,
            max_rows,
        }
    }

    /// The plan that folds least with the `needed` units in focus. They give way only where the faults would have to be folded.
    fn first_plan(&self, needed: &[usize]) -> Plan {
        for level in Level::WITH_EACH_FAULT {
            let plan = Plan::new(needed, level);
            if self.fits(&plan) {
                return plan;
            }
        }
        let mut plan = Plan::new(&[], Level::Terse);
        if !self.fits(&plan) {
            plan.level = if self.has_many_faults() { Level::Faults } else { Level::Whole };
        }
        plan
    }

    fn has_many_faults(&self) -> bool {
        self.fault_lines.len() > MAX_UNFOLDED_FAULTS
    }

    /// The same focus in fewer rows, by folding up to the `highest` level. Routine is left out before failures lose their periods.
    fn making_room(&self, plan: &Plan, highest: Level) -> Option<Plan> {
        let highest = highest.max(plan.level);
        for level in Level::WITH_EACH_FAULT {
            if !(Level::Routine..=highest).contains(&level) {
                continue;
            }
            let mut tighter = Plan::new(&plan.focus, level);
            if self.fits(&tighter) {
                return Some(tighter);
            }
            tighter.omits_routine = true;
            if self.fits(&tighter) {
                return Some(tighter);
            }
        }
        None
    }

    fn fits(&self, plan: &Plan) -> bool {
        // Each line needs a row. Counting lines first saves finding the causes of hundreds of folds.
        let fault_lines = if plan.level == Level::Faults { 0 } else { self.fault_lines.len() };
        fault_lines + self.groups(plan).len() <= self.max_rows
            && self.count_rows(&self.lines(plan)) <= self.max_rows
    }

    fn count_rows(&self, lines: &[Line]) -> usize {
        self.run.rows(lines, self.width).len()
    }

    /// The lines of a plan with all details, and with these units in focus too.
    fn lines_with_examples(&self, mut plan: Plan, examples: &[&Unit<'_>]) -> Vec<Line> {
        let mut uncounted = vec![];
        for example in examples {
            match self.units.iter().position(|unit| unit.id() == example.id()) {
                Some(index) => plan.examples.push(index),
                None => uncounted.extend(self.run.details(example)),
            }
        }
        plan.focus = distinct(plan.focus.iter().chain(&plan.examples).copied());
        plan.has_details = true;
        plan.has_all_catch_ups = plan.level < Level::Faults;
        plan.omits_routine = false;
        [uncounted, self.lines(&plan)].concat()
    }

    fn lines(&self, plan: &Plan) -> Vec<Line> {
        let run = self.run;
        let mut lines = self.fixed_lines.clone();
        if plan.level == Level::Faults {
            lines.extend(run.folded_faults());
        } else {
            lines.extend_from_slice(&self.fault_lines);
        }
        let period = |event| if plan.level < Level::Whole { run.period(event) } else { 0 };
        lines.extend(catch_up_lines(self.units, period));
        if plan.has_details && plan.level < Level::Faults {
            lines.extend(run.fate_lines(self.units, |entry| entry.end.is_some()));
        }
        if plan.level < Level::LastFault || !self.has_many_faults() {
            lines.extend_from_slice(&self.recovery_lines);
        }
        if plan.has_all_catch_ups {
            lines.extend(run.log_catch_up_lines(|repair| !is_restart(repair)));
        }
        let focused = self.units_at(&plan.focus);
        lines.extend(run.readmission_lines(&focused, period));
        for unit in focused {
            if plan.has_details {
                lines.extend(run.details(unit));
            } else if unit.is_for(Purpose::Transaction) {
                lines.extend(run.details_before_crash(unit));
            }
            for mut line in run.unnoted_steps(unit) {
                if plan.level >= Level::Terse && unit.is_for(Purpose::Leader) {
                    line.cause.clear();
                }
                lines.push(line);
            }
        }
        let groups = self.groups(plan);
        lines.extend(groups.iter().map(|group| self.fold(group, Mention::First)));
        lines::sort(&mut lines);
        let group_of = |line: &Line| {
            let first = line.units.first()?;
            groups.iter().find(|group| self.units[group[0]].id() == *first)
        };
        lines::sink_folds(&mut lines, |line| {
            group_of(line).is_some_and(|group| !self.is_lone_failure(group, line))
        });
        for index in 0..lines.len() {
            if let Some(group) = group_of(&lines[index])
                && self.has_predecessor(group[0], &lines[..index])
            {
                lines[index] = self.fold(group, Mention::Further);
            }
        }
        lines
    }

    /// Whether a fold is one failure whose causes all precede it: a leader that is already cut off appends an entry. Such a line stays at
    /// its beginning, even if it lasts beyond the repair.
    fn is_lone_failure(&self, group: &[usize], fold: &Line) -> bool {
        let (&[index], Some([from, until])) = (group, fold.times) else { return false };
        let mut during = self.run.log.faults.iter().filter(|it| (from..until).contains(&it.time));
        self.units[index].is_attempt()
            && !self.units[index].is_success()
            && during.all(|fault| fault.what.kind.is_end())
    }

    /// Whether the lines `above`, or the scenario's sentences, are about an earlier unit with the same kind and outcome as this one.
    fn has_predecessor(&self, index: usize, above: &[Line]) -> bool {
        let unit = self.units[index];
        let mentioned = distinct(above.iter().filter_map(|line| line.units.first().copied()));
        self.units[..index].iter().any(|earlier| {
            earlier.kind.noun == unit.kind.noun
                && earlier.outcome == unit.outcome
                && (mentioned.contains(&earlier.id()) || self.is_noted(earlier))
        })
    }

    /// Whether the scenario has a sentence about a step of this unit.
    fn is_noted(&self, unit: &Unit<'_>) -> bool {
        !self.run.log.notes.is_empty()
            && unit.marks.iter().any(|mark| self.run.is_noted(mark.event))
    }

    fn units_at(&self, indices: &[usize]) -> Vec<&'s Unit<'a>> {
        indices.iter().map(|index| self.units[*index]).collect()
    }

    /// The units that are not in focus, in groups that share a line.
    fn groups(&self, plan: &Plan) -> Vec<Vec<usize>> {
        let run = self.run;
        let mut elections = self.units_at(&plan.focus);
        elections.retain(|unit| unit.is_for(Purpose::Leader));
        let victories = distinct(elections.iter().filter_map(|unit| Some(unit.end?.event)));
        let mut groups: BTreeMap<GroupKey, Vec<usize>> = BTreeMap::new();
        for (index, unit) in self.units.iter().enumerate() {
            if plan.focus.contains(&index) {
                continue;
            }
            let class = self.class_indices[index];
            let period = self.last_periods[index];
            let section = match plan.level {
                Level::Whole | Level::Terse | Level::Faults => 0,
                Level::Routine | Level::LastFault if self.classes[class].is_routine => 0,
                Level::LastFault => usize::from(period == run.log.faults.len()),
                _ if unit.is_success() => period,
                // A new leader also ends a series of failures.
                _ => {
                    period + victories.partition_point(|victory| *victory <= unit.beginning().event)
                }
            };
            let is_interrupted = plan.level == Level::Finest
                && !self.classes[class].is_routine
                && run.period(unit.beginning().event) != period;
            let precedes_example = plan
                .examples
                .iter()
                .any(|example| index < *example && self.class_indices[*example] == class);
            let key = GroupKey { class, section, is_interrupted, precedes_example };
            groups.entry(key).or_default().push(index);
        }
        let needs_no_line = |index: &usize| {
            let unit = self.units[*index];
            let class = self.classes[self.class_indices[*index]];
            let is_omitted = plan.omits_routine
                && self.answered_nouns.contains(&class.noun)
                && is_dispensable(unit, class);
            is_omitted || self.is_noted(unit)
        };
        groups.into_values().filter(|group| !group.iter().all(needs_no_line)).collect()
    }

    fn fold(&self, group: &[usize], mention: Mention) -> Line {
        let mut folds = self.folds.borrow_mut();
        let fold = folds.entry((group.to_vec(), mention));
        fold.or_insert_with(|| self.run.fold(&self.units_at(group), mention)).clone()
    }
}

/// Whether a count in the answers says all about a unit: it is a transaction or an update in whose course nothing was notable.
fn is_dispensable(unit: &Unit<'_>, class: Class<'_>) -> bool {
    (unit.is_for(Purpose::Transaction) || unit.is_for(Purpose::Update))
        && class.is_routine
        && !class.is_slow
        && unit.marks.iter().all(|mark| mark.taken.step.tally.is_none())
}

const fn is_restart(repair: &FaultKind) -> bool {
    matches!(repair, FaultKind::Restart)
}

/// The period in which a unit ends. A fold takes the units that end in one period, so that it lasts beyond no later fault.
fn last_period(run: &Run<'_>, unit: &Unit<'_>) -> usize {
    let first = run.period(unit.beginning().event);
    if first == run.log.faults.len() {
        return first;
    }
    let until = run.until(unit);
    first.max(run.log.faults.partition_point(|fault| fault.time < until))
}

/// The lines that are never folded.
fn fixed_lines(run: &Run<'_>, units: &[Unit<'_>]) -> Vec<Line> {
    let mut lines = run.note_lines();
    lines.extend(run.bug_lines());
    lines.extend(run.limit_line());
    for notice in units.iter().filter(|unit| unit.is_for(Purpose::Notice)) {
        lines.extend(run.unnoted_steps(notice));
    }
    if !run.log.has_own_units() {
        lines.extend(run.role_lines());
    }
    // A proposer has the role of a leader while it is in phase 2, so two of them at a time are no news.
    if !run.log.kinds.iter().any(|kind| kind.purpose == Purpose::Value) {
        lines.extend(run.overlap_lines());
    }
    lines.extend(run.minority_lines());
    lines
}

impl Run<'_> {
    /// The steps of a unit, without those for which the scenario has a sentence of its own.
    fn unnoted_steps(&self, unit: &Unit<'_>) -> Vec<Line> {
        let mut steps = self.steps(unit);
        steps.retain(|line| !self.is_noted(line.event));
        steps
    }
}
