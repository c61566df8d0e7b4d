//! Makes a story that fits its rows. It gets shorter by folding more, and never leaves a unit out.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::SimTime;
use orrery_sim::text::in_seconds;
use orrery_sim::units::{Purpose, UnitStep};

use super::decision::Decision;
use super::lines::{Line, Rank, sentence};
use super::recovery::catch_up_lines;
use super::units::{Outcome, Unit, distinct};
use super::waits::WaitEnd;
use super::{INDENT, Run, Tone, labelled};
use crate::view::events::words::{from_until, seconds};

/// The most elections that are all told one by one.
const FEW_ELECTIONS: usize = 4;
/// The lines of the example of a duel.
const EXAMPLE: usize = 8;
/// The rows that a scenario's own sentences leave to the rest, however many they are.
const BESIDE_NOTES: usize = 8;
/// A script that ends before this time is told in thousandths of a second.
const SHORT_SCRIPT: SimTime = SimTime::from_nanos(1_000_000_000);

/// How much is folded.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    /// Units with the same outcome between two faults are one line.
    BetweenFaults,
    /// Routine units of the whole run are one line.
    Routine,
    /// So are all units with the same outcome.
    Whole,
    /// The same, and a won election that has its own line gets no cause.
    Terse,
    /// The faults are one line too.
    Faults,
}

/// What the units of one fold have in common, apart from their time.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Class<'a> {
    noun: &'static str,
    outcome: Outcome,
    /// The value that was chosen.
    text: &'a str,
    /// Whether it ended in the normal course of the protocol: well, or because a node said no.
    is_routine: bool,
    /// Whether an update has spread only after a fault.
    is_slow: bool,
}

struct Selection<'s, 'a> {
    run: &'s Run<'a>,
    /// The units that are told, in order. Everything else here names them by their places.
    units: Vec<&'s Unit<'a>>,
    /// The number of each unit's class.
    classes: Vec<usize>,
    /// For each class.
    is_routine: Vec<bool>,
    /// The events of the faults.
    walls: Vec<u64>,
    faults: Vec<Line>,
    /// The lines that every level has.
    fixed: Vec<Line>,
    /// The folds so far, by their units.
    folds: RefCell<BTreeMap<Vec<usize>, Line>>,
    width: usize,
}

/// The lines of the story.
pub(crate) fn lines(
    run: &Run<'_>,
    units: &[Unit<'_>],
    decisions: &[Decision],
    (width, rows): (usize, usize),
) -> Vec<Line> {
    let selection = Selection::new(run, units, width);
    let notes = run.note_lines();
    let rows =
        if notes.is_empty() { rows } else { rows.max(selection.rows(&notes).len() + BESIDE_NOTES) };
    let fitting = |focus: &[usize], level| {
        selection.lines(focus, level, rows).filter(|it| selection.rows(it).len() <= rows)
    };

    // The most important units are told step by step, unless the faults would have to be folded for that.
    let (needed, wanted) = selection.wanted(decisions);
    let levels = [Level::BetweenFaults, Level::Routine, Level::Whole, Level::Terse];
    let mut choices = levels.map(|level| (needed.clone(), level)).to_vec();
    // Otherwise all is folded, which leaves most room for some of them.
    choices.push((vec![], Level::Terse));
    let mut found = choices
        .into_iter()
        .filter_map(|(focus, level)| Some((fitting(&focus, level)?, focus, level)));
    let (mut lines, mut focus, level) = found.next().unwrap_or_else(|| {
        let level =
            if selection.faults.len() > FEW_ELECTIONS { Level::Faults } else { Level::Whole };
        (selection.lines(&[], level, usize::MAX).unwrap_or_default(), vec![], level)
    });
    for unit in wanted {
        if focus.contains(&unit) {
            continue;
        }
        focus.push(unit);
        match fitting(&focus, level) {
            Some(more) => lines = more,
            // The steps of a violated unit are worth more than the height of the screen.
            None if Some(unit) == selection.violated() => {
                lines = selection.lines(&focus, level, usize::MAX).unwrap_or_default();
            }
            None => drop(focus.pop()),
        }
    }
    let example = selection.example_of_duel();
    if selection.rows(&lines).len() + selection.rows(&example).len() <= rows {
        lines.extend(example);
    }
    lines
}

impl<'s, 'a> Selection<'s, 'a> {
    fn new(run: &'s Run<'a>, all: &'s [Unit<'a>], width: usize) -> Self {
        let walls: Vec<u64> = run.log.faults.iter().map(|fault| fault.event).collect();
        let period = |event: u64| walls.partition_point(|wall| *wall <= event);
        let units = told(run, all);
        let mut known: Vec<Class<'_>> = vec![];
        let mut classes = vec![];
        for unit in &units {
            let is_update = unit.is_for(Purpose::Update) && unit.is_success();
            let class = Class {
                noun: unit.kind.noun,
                outcome: unit.outcome,
                text: match unit.end {
                    Some(end) if unit.is_for(Purpose::Value) => &end.mark.taken.text,
                    _ => "",
                },
                is_routine: unit.is_success() || has_refusal(unit),
                is_slow: is_update
                    && unit.end.is_some_and(|end| period(end.event) != period(unit.first().event)),
            };
            let place = known.iter().position(|other| *other == class).unwrap_or(known.len());
            if place == known.len() {
                known.push(class);
            }
            classes.push(place);
        }
        let mut fixed = run.note_lines();
        fixed.extend(run.limit_line());
        let notices = all.iter().filter(|unit| unit.is_for(Purpose::Notice));
        fixed.extend(
            notices.flat_map(|unit| run.steps(unit)).filter(|line| !run.is_noted(line.order.0)),
        );
        if !run.log.has_own_units() {
            fixed.extend(run.role_lines());
        }
        // A proposer has the role of a leader while it is in phase 2.
        if !run.log.kinds.iter().any(|kind| kind.purpose == Purpose::Value) {
            fixed.extend(run.overlap_lines());
        }
        fixed.extend(run.minority_lines());
        let is_routine = known.iter().map(|class| class.is_routine).collect();
        let faults = run.fault_lines();
        Self {
            run,
            units,
            classes,
            is_routine,
            walls,
            faults,
            fixed,
            folds: RefCell::default(),
            width,
        }
    }

    /// The number of faults up to `event`.
    fn period(&self, event: u64) -> usize {
        self.walls.partition_point(|wall| *wall <= event)
    }

    /// The story with these units step by step. `None` if it has more than `most` lines.
    fn lines(&self, focus: &[usize], level: Level, most: usize) -> Option<Vec<Line>> {
        let run = self.run;
        let mut lines = self.fixed.clone();
        match level {
            Level::Faults => lines.extend(run.folded_faults()),
            _ if self.faults.len() > most => return None,
            _ => lines.extend_from_slice(&self.faults),
        }
        let period = |event| if level < Level::Whole { self.period(event) } else { 0 };
        lines.extend(catch_up_lines(&self.units, period));
        let focused: Vec<&Unit<'_>> = focus.iter().map(|unit| self.units[*unit]).collect();
        lines.extend(run.readmission_lines(&focused, period));
        for unit in focused {
            let mut steps = run.steps(unit);
            steps.retain(|line| !run.is_noted(line.order.0));
            if level >= Level::Terse && unit.is_for(Purpose::Leader) {
                for line in &mut steps {
                    line.cause.clear();
                }
            }
            lines.extend(steps);
        }
        let groups = self.groups(focus, level);
        if lines.len() + groups.len() > most {
            return None;
        }
        lines.extend(groups.into_iter().map(|group| self.fold(group)));
        lines.sort_by_key(|line| line.order);
        Some(lines)
    }

    /// The units that share a line.
    fn groups(&self, focus: &[usize], level: Level) -> Vec<Vec<usize>> {
        // A new leader also ends a series of failures.
        let leaders =
            focus.iter().map(|unit| self.units[*unit]).filter(|unit| unit.is_for(Purpose::Leader));
        let elected = distinct(leaders.filter_map(|unit| Some(unit.end?.event)));
        let mut groups: BTreeMap<(usize, usize), Vec<usize>> = BTreeMap::new();
        for (place, unit) in
            self.units.iter().enumerate().filter(|(place, _)| !focus.contains(place))
        {
            let class = self.classes[place];
            let (event, _) = unit.beginning();
            let part = match level {
                Level::Whole | Level::Terse | Level::Faults => 0,
                Level::Routine if self.is_routine[class] => 0,
                _ if unit.is_success() => self.period(event),
                _ => self.period(event) + elected.partition_point(|it| *it <= event),
            };
            groups.entry((class, part)).or_default().push(place);
        }
        // The scenario has told these itself.
        let is_noted =
            |unit: &usize| self.units[*unit].marks.iter().any(|mark| self.run.is_noted(mark.event));
        groups
            .into_values()
            .filter(|group| self.run.log.notes.is_empty() || !group.iter().all(is_noted))
            .collect()
    }

    fn fold(&self, group: Vec<usize>) -> Line {
        let mut folds = self.folds.borrow_mut();
        let line = folds.entry(group).or_insert_with_key(|group| {
            let units: Vec<&Unit<'_>> = group.iter().map(|unit| self.units[*unit]).collect();
            let first = units[0];
            let same_kind = || self.units.iter().filter(|it| it.kind.noun == first.kind.noun);
            let mut earlier = same_kind().take_while(|it| it.number < first.number);
            let is_later = earlier.any(|it| it.outcome == first.outcome);
            self.run.fold(&units, is_later, same_kind().any(|it| it.is_success()))
        });
        line.clone()
    }

    /// The places of the units that can be told step by step, and that `is_meant` accepts.
    fn with_steps(&self, is_meant: impl Fn(&Unit<'_>) -> bool) -> impl Iterator<Item = usize> {
        let has_steps = |unit: &Unit<'_>| match unit.kind.purpose {
            Purpose::Leader => unit.is_success(),
            Purpose::Update | Purpose::Crash => true,
            Purpose::Log | Purpose::Request | Purpose::Preparation => false,
            Purpose::Suspicion if self.run.is_under_way(unit) => true,
            _ => told_steps(unit) > 1,
        };
        let is_known =
            |unit: &Unit<'_>| self.run.log.causality.covers(unit.marks[unit.marks.len() - 1].event);
        (0..self.units.len()).filter(move |place| {
            let unit = self.units[*place];
            is_meant(unit) && has_steps(unit) && is_known(unit)
        })
    }

    /// The last unit with a step that the violation cites.
    fn violated(&self) -> Option<usize> {
        let cited = self.run.cited_events();
        self.run.violation?;
        self.with_steps(|unit| unit.marks.iter().any(|mark| cited.contains(&mark.event))).last()
    }

    /// The units that must be told step by step, and those that spare rows are spent on, in the order of their importance.
    fn wanted(&self, decisions: &[Decision]) -> (Vec<usize>, Vec<usize>) {
        let elections: Vec<usize> = self.with_steps(|unit| unit.is_for(Purpose::Leader)).collect();
        let has_few_elections = (1..=FEW_ELECTIONS).contains(&elections.len());
        let mut wanted: Vec<usize> = self.violated().into_iter().collect();
        // A scenario with sentences of its own has chosen its steps.
        if self.run.log.notes.is_empty() {
            let is_stuck = |unit: &Unit<'_>| {
                let mut stuck = decisions
                    .iter()
                    .filter(|it| it.kind.noun == unit.kind.noun)
                    .flat_map(|it| &it.stuck);
                !unit.is_attempt()
                    && (unit.outcome == Outcome::Lost || stuck.any(|it| it.key == unit.key()))
            };
            wanted.extend(self.with_steps(is_stuck).next());
            wanted.extend(self.choices());
            if self.walls.len() <= self.width {
                wanted.extend(self.walls.iter().filter_map(|wall| self.first_hurt(*wall)));
            }
        }
        let needed = if has_few_elections {
            elections.clone()
        } else {
            wanted.iter().take(1).copied().collect()
        };
        wanted.extend(if has_few_elections { &elections[..] } else { &[] });
        wanted.extend(elections.first().into_iter().chain(elections.last()));
        if wanted.is_empty() && self.run.log.notes.is_empty() {
            let early = self.with_steps(|unit| !unit.is_attempt()).take(12);
            let typical = early.min_by_key(|it| {
                (has_refusal(self.units[*it]), std::cmp::Reverse(told_steps(self.units[*it])))
            });
            wanted.extend(typical);
        }
        (needed, wanted)
    }

    /// The first ballot that chooses a value, the first that is learned, and the first that must propose a reported value.
    fn choices(&self) -> Vec<usize> {
        let mut chosen: Vec<usize> =
            self.with_steps(|unit| unit.is_for(Purpose::Value) && unit.is_success()).collect();
        chosen.sort_by_key(|unit| self.units[*unit].end.map(|end| end.event));
        let is_learned = |unit: &Unit<'_>| {
            unit.marks.iter().any(|mark| mark.taken.step.name == UnitStep::LEARNED)
        };
        let is_forced = |unit: &Unit<'_>| {
            unit.marks.iter().any(|mark| {
                mark.taken.step.choice.is_some_and(|it| it.if_same == sentence(unit, mark))
            })
        };
        let first = |is_meant: &dyn Fn(&Unit<'_>) -> bool| {
            chosen.iter().copied().find(|it| is_meant(self.units[*it]))
        };
        [first(&|_| true), first(&is_learned), first(&is_forced)].into_iter().flatten().collect()
    }

    /// The first unit that the fault at `wall` meets and hurts, or else the first that goes wrong before the next fault.
    fn first_hurt(&self, wall: u64) -> Option<usize> {
        let run = self.run;
        let hits_node = run.lives.all().iter().any(|it| it.event == wall);
        let is_met = |unit: &Unit<'_>| {
            let last = unit.marks[unit.marks.len() - 1].event;
            let end = match unit.end {
                Some(end) if unit.is_for(Purpose::Update) => end.event,
                _ => last,
            };
            !unit.is_attempt() && (unit.first().event..=end).contains(&wall)
        };
        let is_hurt = |unit: &Unit<'_>| {
            let has_timeout =
                || run.waits(unit).iter().any(|wait| run.end_of(wait) == WaitEnd::Timeout);
            is_met(unit)
                && (!unit.is_success()
                    || hits_node
                    || unit.is_for(Purpose::Update)
                    || has_timeout())
        };
        let goes_wrong = |unit: &Unit<'_>| {
            let is_slow =
                || unit.end.is_some_and(|end| self.period(end.event) != self.period(wall));
            let is_notable = match unit.kind.purpose {
                Purpose::Update => !unit.is_success() || is_slow(),
                Purpose::Transaction => !unit.is_success() && !has_refusal(unit),
                _ => !unit.is_attempt(),
            };
            unit.first().event > wall
                && self.period(unit.first().event) == self.period(wall)
                && is_notable
        };
        self.with_steps(is_hurt).next().or_else(|| self.with_steps(goes_wrong).next())
    }

    /// The steps of a few ballots in a row, if none has chosen a value.
    fn example_of_duel(&self) -> Vec<Line> {
        let ballots: Vec<usize> = self.with_steps(|unit| unit.is_for(Purpose::Value)).collect();
        let has_chosen =
            self.units.iter().any(|unit| unit.is_for(Purpose::Value) && unit.is_success());
        if has_chosen || !self.run.log.notes.is_empty() {
            return vec![];
        }
        let Some(first) = ballots.iter().position(|unit| told_steps(self.units[*unit]) > 2) else {
            return vec![];
        };
        let mut lines: Vec<Line> = ballots[first..]
            .iter()
            .take(3)
            .flat_map(|unit| self.run.steps(self.units[*unit]))
            .collect();
        lines.sort_by_key(|line| line.order);
        lines.truncate(EXAMPLE);
        let times = [SimTime::ZERO; 2];
        lines
            .insert(0, Line { times: None, ..Line::new((0, Rank::Remark), times, "For example:") });
        lines
    }

    fn rows(&self, lines: &[Line]) -> Vec<(Tone, String)> {
        self.run.rows(lines, self.width)
    }
}

impl Run<'_> {
    /// Wraps the lines. A cause gets its own row if that costs no room.
    pub(super) fn rows(&self, lines: &[Line], width: usize) -> Vec<(Tone, String)> {
        // A short script has its moments within milliseconds of each other.
        let last = lines.iter().filter_map(|line| line.times).flatten().max().unwrap_or_default();
        let is_short = !self.log.notes.is_empty() && last < SHORT_SCRIPT;
        let times: Vec<String> = lines.iter().map(|line| when(line, is_short)).collect();
        let column = times.iter().map(String::len).max().unwrap_or_default().max(INDENT - 1);
        let mut rows = vec![];
        for (line, time) in lines.iter().zip(times) {
            let wrap = |label: &str, text: &str| {
                labelled(&format!("{label:column$}"), &self.with_names(text), width)
            };
            let mut wrapped = wrap(&time, &line.text);
            if !line.cause.is_empty() {
                let together = wrap(&time, &format!("{}: {}", line.text, line.cause));
                let apart =
                    [wrap(&time, &format!("{}:", line.text)), wrap("", &line.cause)].concat();
                wrapped = if apart.len() == together.len() { apart } else { together };
            }
            rows.extend(wrapped.into_iter().map(|row| (line.tone, row)));
        }
        rows
    }
}

/// The units that a story counts.
fn told<'s, 'a>(run: &Run<'_>, all: &'s [Unit<'a>]) -> Vec<&'s Unit<'a>> {
    let cited = run.cited_events();
    let mut units: Vec<&Unit<'_>> = vec![];
    let mut filled = BTreeSet::new();
    let mut has_last_failed: BTreeMap<&str, bool> = BTreeMap::new();
    for unit in all {
        let outcome = match unit.outcome {
            Outcome::Step(step) => step.outcome,
            Outcome::Open => unit.kind.otherwise,
            Outcome::Replaced | Outcome::Lost => Some(unit.kind.noun),
        };
        let is_told = match unit.kind.purpose {
            _ if outcome.is_none_or(str::is_empty) => false,
            // A later leader can choose the same slot again.
            Purpose::Log if unit.is_success() => filled.insert(unit.key().index),
            // The answer on the service counts them, and the scenario says what matters.
            Purpose::Request if unit.is_success() => run.log.notes.is_empty(),
            _ if !run.is_under_way(unit)
                || unit.marks.iter().any(|mark| cited.contains(&mark.event)) =>
            {
                true
            }
            // One that is under way at the end is only the last of a series of failures.
            Purpose::Leader | Purpose::Preparation | Purpose::Value => {
                unit.is_attempt() && has_last_failed.get(unit.kind.noun) == Some(&true)
            }
            _ => false,
        };
        if is_told {
            units.push(unit);
        }
        if unit.is_attempt() && !unit.is_for(Purpose::Log) {
            has_last_failed.insert(unit.kind.noun, is_told && !unit.is_success());
        }
    }
    units
}

/// Whether a node has said no to it.
fn has_refusal(unit: &Unit<'_>) -> bool {
    unit.marks.iter().any(|mark| mark.taken.step.is_refusal)
}

/// The number of its different steps that have a sentence.
fn told_steps(unit: &Unit<'_>) -> usize {
    let steps =
        unit.marks.iter().map(|mark| mark.taken.step).filter(|step| step.sentence.is_some());
    distinct(steps.map(|step| step.name)).len()
}

/// `2.21s`, or `2.21-4.98s`.
fn when(line: &Line, is_short: bool) -> String {
    let text = |time: SimTime| {
        if is_short { in_seconds(time.as_nanos(), 3) + "s" } else { seconds(time) }
    };
    line.times.map(|times| from_until(times.map(text))).unwrap_or_default()
}
