//! The lines of a report, and the *fold*: one line for many units of one kind and outcome.
//!
//! A fold has a subject, an outcome, counts of notable steps, and a cause: "12 ballots of n1 and n3 fail (4 reached phase 2): n2 was
//! down". `steps` has the lines that describe one unit step by step.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_sim::SimTime;
use orrery_sim::units::Purpose;

use super::templates::{in_brackets, owners};
use super::units::{Unit, UnitId, distinct};
use super::{END_OF_RUN, Run, Tone};
use crate::events::words::{capitalised, counted, grouped, inflected, listed};

/// One line of a report.
#[derive(Clone, Debug)]
pub(crate) struct Line {
    /// The event at which the line stands in the report.
    pub event: u64,
    pub rank: Rank,
    /// The first and the last time that the line is about. `None` for a heading.
    pub times: Option<[SimTime; 2]>,
    pub text: String,
    /// Why it happened. Empty if the run shows no reason.
    pub cause: String,
    pub tone: Tone,
    /// The event by which all nodes of the line have taken its step.
    pub shown_at: u64,
    /// The units that the line is about.
    pub units: Rc<[UnitId]>,
}

/// The kinds of lines, in the order in which the lines of one event stand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    Fault,
    /// One of the scenario's own sentences.
    Note,
    Step,
    /// The outcome of one unit, or of many.
    Fold,
    /// A condition that lasts, such as two leaders at a time.
    Remark,
}

impl Line {
    pub(super) fn new(event: u64, rank: Rank, times: [SimTime; 2], text: &str) -> Self {
        Self {
            event,
            rank,
            times: Some(times),
            text: text.into(),
            cause: String::new(),
            tone: if rank == Rank::Fault { Tone::Fault } else { Tone::Plain },
            shown_at: event,
            units: Rc::default(),
        }
    }
}

/// Puts lines in the order of their beginnings.
pub(super) fn sort(lines: &mut [Line]) {
    lines.sort_by_key(|line| (line.times.map(|[from, _]| from), line.event, line.rank));
}

/// Moves a fold to the time at which it ends, if it would anticipate a line below it. The lines must be sorted.
///
/// "tx1 is aborted: its vote was lost in the partition" begins at 0.12s, and the partition at 0.15s. At its beginning, the line would
/// give the effect before the cause. Likewise, "11 more ballots choose blue" may not stand above the step that first chooses blue.
pub(super) fn sink_folds(lines: &mut Vec<Line>, is_fold: impl Fn(&Line) -> bool) {
    let noun = |line: &Line| line.units.first().map(|(noun, _)| *noun);
    let mut placed = vec![];
    for (index, line) in lines.iter().enumerate() {
        let [from, until] = line.times.unwrap_or_default();
        let is_anticipated = |below: &Line| {
            let is_related = below.rank == Rank::Fault
                || (below.rank == Rank::Step && noun(below) == noun(line));
            is_related && below.times.is_some_and(|[begins, _]| begins < until)
        };
        let sinks = is_fold(line) && lines[index + 1..].iter().any(is_anticipated);
        let time = if sinks { until } else { from };
        placed.push(((line.event == END_OF_RUN, time, sinks), line.clone()));
    }
    placed.sort_by_key(|(place, _)| *place);
    *lines = placed.into_iter().map(|(_, line)| line).collect();
}

/// Whether the report has mentioned units of a fold's kind and outcome before the fold.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mention {
    /// "6 transactions are aborted".
    First,
    /// "6 more transactions are aborted".
    Further,
}

impl Run<'_> {
    /// The outcome of one unit in a line: "The election for term 3 fails: n4 and n5 were down".
    pub(crate) fn outcome_line(&self, unit: &Unit<'_>) -> Line {
        self.fold(&[unit], Mention::First)
    }

    /// One line for units of one kind and outcome.
    pub(super) fn fold(&self, units: &[&Unit<'_>], mention: Mention) -> Line {
        let first = units[0];
        let mut counts = tallies(units);
        counts.extend(self.split_votes(units));
        let subject = self.subject(units, mention);
        let mut text =
            capitalised(&format!("{subject} {}{}", self.outcome(units), in_brackets(&counts)));
        let mut cause = String::new();
        if needs_cause(first) {
            cause = self.cause(units);
        }
        if !cause.is_empty()
            && !first.is_for(Purpose::Update)
            && self.is_blamed_for_beginning(first)
        {
            match self.beginning_sentence(units) {
                Some(sentence) => text = format!("{text}. {sentence}"),
                None => cause.clear(),
            }
        }
        let beginning = first.beginning();
        let from =
            units.iter().map(|unit| unit.beginning().time).fold(beginning.time, SimTime::min);
        let until = units.iter().map(|unit| self.until(unit)).fold(from, SimTime::max);
        let line = Line::new(beginning.event, Rank::Fold, [from, until], &text);
        Line { cause, units: units.iter().map(|unit| unit.id()).collect(), ..line }
    }

    /// "tx3", "6 transactions", "6 more transactions", or for failed attempts "6 ballots of n1 and n3".
    fn subject(&self, units: &[&Unit<'_>], mention: Mention) -> String {
        let names = self.names(units);
        if units.len() == 1 {
            names
        } else if units[0].is_attempt() && !units[0].is_success() {
            format!("{names} of {}", listed(&owners(units)))
        } else if mention == Mention::Further {
            names.replacen(' ', " more ", 1)
        } else {
            names
        }
    }

    /// How many of these elections were split votes, if any was.
    fn split_votes(&self, units: &[&Unit<'_>]) -> Option<String> {
        match units.iter().filter(|unit| self.is_split_vote(unit)).count() {
            0 => None,
            _ if units.len() == 1 => Some(String::from("a split vote")),
            count => Some(counted(count as u64, "split vote")),
        }
    }

    /// The sentence that leads to the cause of units that began after timeouts.
    ///
    /// `None` if fewer than half of them have a cause, because it would sound as if the others had begun for other reasons.
    fn beginning_sentence(&self, units: &[&Unit<'_>]) -> Option<String> {
        let explained = units.iter().filter(|unit| !self.blame(unit).is_empty()).count();
        if explained * 2 < units.len() {
            return None;
        }
        let subject = if explained == units.len() { "[It|They]" } else { "Some" };
        Some(inflected(&format!("{subject} began after [a timeout|timeouts]"), units.len()))
    }
}

/// Whether the fold of a unit gives a cause. A protocol's everyday work needs none if it goes well, and is too much to examine.
fn needs_cause(unit: &Unit<'_>) -> bool {
    let is_everyday_work = matches!(
        unit.kind.purpose,
        Purpose::Preparation
            | Purpose::Log
            | Purpose::Value
            | Purpose::Transaction
            | Purpose::Request
            | Purpose::Round
    );
    !(is_everyday_work && unit.is_success())
}

/// How many of the units took each step that the protocol wants counted: `179 reached phase 2`.
fn tallies(units: &[&Unit<'_>]) -> Vec<String> {
    // A ballot or an entry that has succeeded has been through all phases.
    let first = units[0];
    if first.is_success() && (first.is_for(Purpose::Value) || first.is_for(Purpose::Log)) {
        return vec![];
    }
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for unit in units {
        for tally in distinct(unit.marks.iter().filter_map(|mark| mark.taken.step.tally)) {
            *counts.entry(tally).or_default() += 1;
        }
    }
    let mut parts = vec![];
    for (tally, count) in counts {
        parts.push(if units.len() == 1 {
            tally.into()
        } else {
            format!("{} {tally}", grouped(count))
        });
    }
    parts
}
