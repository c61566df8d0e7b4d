//! The lines of a story, and the *fold*: one line for many units of one kind and outcome.
//!
//! A fold has a subject, an outcome, counts of notable steps, and a cause: "12 ballots of n1 and n3 fail (4 reached phase 2): n2 was
//! down". `steps` has the lines that describe one unit step by step.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_sim::SimTime;
use orrery_sim::units::Purpose;

use super::templates::{in_brackets, owners};
use super::units::{Unit, UnitId, distinct};
use super::{Run, Tone};
use crate::view::events::words::{capitalised, grouped, inflected, listed};

/// One line of a story.
#[derive(Clone, Debug)]
pub(crate) struct Line {
    /// The event at which the line stands in the story.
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

/// Puts lines in the order of a story.
pub(super) fn sort(lines: &mut [Line]) {
    lines.sort_by_key(|line| (line.event, line.rank));
}

/// What the wording of a fold takes from the rest of the story.
#[derive(Clone, Copy, Default)]
pub(super) struct FoldContext {
    /// Whether an earlier line has units with this outcome, so that the fold says "6 more".
    pub is_continuation: bool,
    /// Whether any unit of this kind has succeeded in the run.
    pub has_success: bool,
}

impl Run<'_> {
    /// The outcome of one unit in a line: "The election for term 3 fails: n4 and n5 were down".
    pub(crate) fn outcome_line(&self, unit: &Unit<'_>) -> Line {
        self.fold(&[unit], FoldContext::default())
    }

    /// One line for units of one kind and outcome.
    pub(super) fn fold(&self, units: &[&Unit<'_>], context: FoldContext) -> Line {
        let first = units[0];
        let subject = self.subject(units, context);
        let mut text = capitalised(&format!("{subject} {}{}", self.outcome(units), tallies(units)));
        let mut cause = String::new();
        if needs_cause(first) {
            cause = self.cause(units, first.is_for(Purpose::Value) && !context.has_success);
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
    fn subject(&self, units: &[&Unit<'_>], context: FoldContext) -> String {
        let names = self.names(units);
        if units.len() == 1 {
            names
        } else if units[0].is_attempt() && !units[0].is_success() {
            format!("{names} of {}", listed(&owners(units)))
        } else if context.is_continuation {
            names.replacen(' ', " more ", 1)
        } else {
            names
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
    );
    !(is_everyday_work && unit.is_success())
}

/// How many of the units took each step that the protocol wants counted: ` (179 reached phase 2)`.
fn tallies(units: &[&Unit<'_>]) -> String {
    // A ballot or an entry that has succeeded has been through all phases.
    let first = units[0];
    if first.is_success() && (first.is_for(Purpose::Value) || first.is_for(Purpose::Log)) {
        return String::new();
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
    in_brackets(&parts)
}
