//! Makes a story that fits its rows. The story gets shorter by folding more, and never leaves a unit out.
//!
//! Each unit is either *in focus*, and described step by step, or counted in a *fold*, which is one line for units of one class.
//! `focus` ranks the units. This file takes the lowest [`Level`] of folding at which the most important ones fit, and spends the spare
//! rows on further units. A unit is named by its index among the counted units.

use std::cell::RefCell;
use std::collections::BTreeMap;

use orrery_sim::units::Purpose;

use super::Run;
use super::decision::Decision;
use super::focus::Counted;
use super::lines::{self, FoldContext, Line};
use super::recovery::catch_up_lines;
use super::units::{Outcome, Unit, distinct};

/// The rows that a scenario's own sentences leave to the rest of the story, however many they are.
const ROWS_BESIDE_NOTES: usize = 8;
/// So few faults keep their own lines even in a story that does not fit.
const MAX_UNFOLDED_FAULTS: usize = 4;

/// How much is folded. Each level folds what the one before it does, and more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    /// The units of one class between two faults are one line.
    BetweenFaults,
    /// The routine units of one class in the whole run are one line.
    Routine,
    /// All units of one class are one line.
    Whole,
    /// A won election that has its own line gets no cause.
    Terse,
    /// The faults are one line too.
    Faults,
}

/// What the units of one fold have in common, apart from their time.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Class<'a> {
    noun: &'static str,
    outcome: Outcome,
    /// The value that a ballot has chosen. It is empty for other units.
    value: &'a str,
    /// Whether the unit ended in the normal course of the protocol: well, or because a node said no.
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
            is_routine: unit.is_success() || unit.has_refusal(),
            is_slow: unit.is_for(Purpose::Update) && unit.is_success() && run.outlasts_period(unit),
        }
    }
}

/// One way to tell the run.
#[derive(Clone)]
struct Plan {
    focus: Vec<usize>,
    level: Level,
}

/// What all plans for one story share.
struct Selection<'s, 'a> {
    run: &'s Run<'a>,
    units: &'s [&'s Unit<'a>],
    classes: Vec<Class<'a>>,
    /// For each unit, the index of its class.
    class_indices: Vec<usize>,
    fault_lines: Vec<Line>,
    /// The lines that every plan has.
    fixed_lines: Vec<Line>,
    /// The folds that earlier plans have needed, by their units.
    folds: RefCell<BTreeMap<Vec<usize>, Line>>,
    width: usize,
    max_rows: usize,
}

/// The lines of the story.
pub(crate) fn lines(
    run: &Run<'_>,
    units: &[Unit<'_>],
    decisions: &[Decision],
    (width, rows): (usize, usize),
) -> Vec<Line> {
    let counted = Counted::new(run, units);
    let wishes = counted.wishes(decisions);
    let selection = Selection::new(run, units, &counted.units, width, rows);
    let mut plan = selection.first_plan(&wishes.needed);
    for unit in wishes.wanted {
        if plan.focus.contains(&unit) {
            continue;
        }
        plan.focus.push(unit);
        if !selection.fits(&plan) && Some(unit) != wishes.violated {
            plan.focus.pop();
        }
    }
    let mut lines = selection.lines(&plan);
    let example = counted.example_of_duel();
    if selection.count_rows(&lines) + selection.count_rows(&example) <= selection.max_rows {
        lines.extend(example);
    }
    lines
}

impl<'s, 'a> Selection<'s, 'a> {
    fn new(
        run: &'s Run<'a>,
        all: &[Unit<'a>],
        units: &'s [&'s Unit<'a>],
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
            max_rows = max_rows.max(run.rows(&run.note_lines(), width).len() + ROWS_BESIDE_NOTES);
        }
        Self {
            run,
            units,
            classes,
            class_indices,
            fault_lines: run.fault_lines(),
            fixed_lines: fixed_lines(run, all),
            folds: RefCell::default(),
            width,
            max_rows,
        }
    }

    /// The plan that folds least with the `needed` units in focus. They give way only where the faults would have to be folded.
    fn first_plan(&self, needed: &[usize]) -> Plan {
        for level in [Level::BetweenFaults, Level::Routine, Level::Whole, Level::Terse] {
            let plan = Plan { focus: needed.to_vec(), level };
            if self.fits(&plan) {
                return plan;
            }
        }
        let mut plan = Plan { focus: vec![], level: Level::Terse };
        if !self.fits(&plan) {
            let has_many_faults = self.fault_lines.len() > MAX_UNFOLDED_FAULTS;
            plan.level = if has_many_faults { Level::Faults } else { Level::Whole };
        }
        plan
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
        let focused = self.units_at(&plan.focus);
        lines.extend(run.readmission_lines(&focused, period));
        for unit in focused {
            for mut line in run.unnoted_steps(unit) {
                if plan.level >= Level::Terse && unit.is_for(Purpose::Leader) {
                    line.cause.clear();
                }
                lines.push(line);
            }
        }
        lines.extend(self.groups(plan).into_iter().map(|group| self.fold(group)));
        lines::sort(&mut lines);
        lines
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
        let mut groups: BTreeMap<(usize, usize), Vec<usize>> = BTreeMap::new();
        for (index, unit) in self.units.iter().enumerate() {
            if plan.focus.contains(&index) {
                continue;
            }
            let class = self.class_indices[index];
            let event = unit.beginning().event;
            let section = match plan.level {
                Level::Whole | Level::Terse | Level::Faults => 0,
                Level::Routine if self.classes[class].is_routine => 0,
                _ if unit.is_success() => run.period(event),
                // A new leader also ends a series of failures.
                _ => run.period(event) + victories.partition_point(|victory| *victory <= event),
            };
            groups.entry((class, section)).or_default().push(index);
        }
        // A group needs no line if the scenario has a sentence about each of its units.
        let is_noted = |index: &usize| {
            !run.log.notes.is_empty()
                && self.units[*index].marks.iter().any(|mark| run.is_noted(mark.event))
        };
        groups.into_values().filter(|group| !group.iter().all(is_noted)).collect()
    }

    fn fold(&self, group: Vec<usize>) -> Line {
        let mut folds = self.folds.borrow_mut();
        let line = folds.entry(group).or_insert_with_key(|group| {
            let units = self.units_at(group);
            let first = units[0];
            let same_kind = || self.units.iter().filter(|unit| unit.kind.noun == first.kind.noun);
            let mut earlier = same_kind().take_while(|unit| unit.number < first.number);
            let context = FoldContext {
                is_continuation: earlier.any(|unit| unit.outcome == first.outcome),
                has_success: same_kind().any(|unit| unit.is_success()),
            };
            self.run.fold(&units, context)
        });
        line.clone()
    }
}

/// The lines that are never folded.
fn fixed_lines(run: &Run<'_>, units: &[Unit<'_>]) -> Vec<Line> {
    let mut lines = run.note_lines();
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
