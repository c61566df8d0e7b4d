//! Turns the lines of a report into headlines.
//!
//! A report is read from top to bottom, so its lines only need an order. The story view shows each
//! line above the state of the nodes, so a line also needs the event at which the nodes show what
//! the line says. A *headline* is a line with that event.
//!
//! A *unit* is one piece of a protocol's work, such as a transaction or an election. A *fold* is
//! one line for several units ("8 transactions are aborted") or for several faults. The user can
//! open a fold, which replaces it by the lines of its members.
//!
//! The first success of each kind is told step by step. Before a jump over further units of that routine, a headline says so.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::SimTime;
use orrery_sim::units::Purpose;

use super::UnitView;
use super::bars::plural;
use crate::report::decision::Decision;
use crate::report::lines::{Line, Rank};
use crate::report::select::{self, Audience};
use crate::report::units::{Unit, UnitId};
use crate::report::{Run, Tone};

/// The story view tells the lines that a report of this width would select.
const PAGE_WIDTH: usize = 80;
/// The rows of that report, without those for faults.
const PAGE_ROWS: usize = 20;
/// Up to this number, each fault gets rows of its own. More faults are one fold.
const MAX_FAULTS: usize = 60;
/// The rows for a fault and for its consequences, such as an election and an entry that is not committed.
const ROWS_PER_FAULT: usize = 4;

/// A line of the report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Headline {
    /// The event at which it is shown.
    pub event: u64,
    /// The first event at which it gives nothing away about the rest of the run.
    pub known_from: u64,
    /// The time that it is about.
    pub times: [SimTime; 2],
    /// What has happened.
    pub text: String,
    /// The reason for what has happened. It is empty if the run shows no reason.
    pub cause: String,
    /// What it is about.
    pub tone: Tone,
    /// The index of the unit whose messages explain it.
    pub unit: Option<usize>,
    /// The number of the fold that it is, or that it has come out of.
    pub fold: Option<usize>,
    /// Whether it has come out of that fold.
    pub is_unfolded: bool,
    /// Whether it only says what the next step skips, and nothing about the run.
    pub announces_jump: bool,
}

/// Where a headline is shown.
#[derive(Clone, Copy)]
struct Anchor {
    event: u64,
    /// The index of the unit whose messages are drawn below the headline.
    unit: Option<usize>,
}

/// Finds the headlines of one run.
pub(super) struct Headliner<'p, 'a> {
    run: &'p Run<'a>,
    units: &'p [Unit<'a>],
    /// The view of each unit, at the unit's index.
    views: &'p [UnitView],
    indices: BTreeMap<UnitId, usize>,
}

impl<'p, 'a> Headliner<'p, 'a> {
    pub(super) fn new(run: &'p Run<'a>, units: &'p [Unit<'a>], views: &'p [UnitView]) -> Self {
        let indices = units.iter().map(Unit::id).zip(0..).collect();
        Self { run, units, views, indices }
    }

    /// All headlines, in the order of their events. A fold's number is that of its line in the report.
    pub(super) fn headlines(
        &self,
        decisions: &[Decision],
        open_folds: &BTreeSet<usize>,
    ) -> Vec<Headline> {
        let tells_own_story = !self.run.log.notes.is_empty();
        if tells_own_story {
            return vec![];
        }
        let mut headlines = vec![];
        for (number, line) in self.report_lines(decisions).iter().enumerate() {
            if open_folds.contains(&number) {
                for member in self.members_of_fold(line) {
                    for headline in self.headline_and_rounds(&member) {
                        headlines.push(Headline {
                            fold: Some(number),
                            is_unfolded: true,
                            ..headline
                        });
                    }
                }
            } else if !is_fold(line) {
                headlines.extend(self.headline_and_rounds(line));
            } else if let Some(headline) = self.headline(line) {
                headlines.push(Headline { fold: Some(number), ..headline });
            }
        }
        headlines.sort_by_key(|headline| headline.event);
        self.with_jumps(&headlines)
    }

    fn report_lines(&self, decisions: &[Decision]) -> Vec<Line> {
        let faults = self.run.log.faults.len();
        let rows_for_faults = if faults <= MAX_FAULTS { faults * ROWS_PER_FAULT } else { 0 };
        let size = (PAGE_WIDTH, PAGE_ROWS + rows_for_faults);
        select::lines(self.run, self.units, decisions, size, Audience::StoryView)
    }

    /// Adds a headline at each stop from which Enter jumps over several whole units that have gone as usual.
    ///
    /// It gives no number and no time, because a student who is predicting the run reads it too.
    fn with_jumps(&self, headlines: &[Headline]) -> Vec<Headline> {
        let mut all = vec![];
        for (index, headline) in headlines.iter().enumerate() {
            all.push(headline.clone());
            let Headline { event, .. } = *headline;
            let next = headlines.get(index + 1).map_or(u64::MAX, |next| next.event);
            let later = &self.units[self.units.partition_point(|it| it.first().event <= event)..];
            let begun = later.iter().take_while(|unit| unit.first().event < next);
            let mut skipped = begun.filter(|unit| {
                let has_ended = unit.end.is_some_and(|end| end.event <= next);
                has_ended && unit.is_routine() && !unit.is_for(Purpose::Preparation)
            });
            if let Some(unit) = skipped.nth(1)
                && let Some(time) = self.run.log.causality.time(event)
            {
                let units = plural(unit.kind.noun);
                all.push(Headline {
                    event,
                    known_from: event,
                    times: [time; 2],
                    text: format!("The next Enter skips the routine {units} that follow"),
                    cause: String::new(),
                    tone: Tone::Plain,
                    unit: None,
                    fold: None,
                    is_unfolded: false,
                    announces_jump: true,
                });
            }
        }
        all
    }

    /// The indices of the units that a line is about.
    fn unit_indices(&self, line: &Line) -> impl Iterator<Item = usize> {
        line.units.iter().filter_map(|id| self.indices.get(id).copied())
    }

    /// The lines that replace a fold when the user opens it.
    fn members_of_fold(&self, fold: &Line) -> Vec<Line> {
        if fold.rank == Rank::Fault {
            return self.run.fault_lines();
        }
        self.unit_indices(fold).flat_map(|index| self.lines_of_unit(&self.units[index])).collect()
    }

    /// The steps of a unit, and its outcome if the steps do not tell it.
    ///
    /// The last step of a success is its outcome ("n1 commits tx1"). A failed election just stops
    /// after "n2 asks for votes", so it needs a closing line such as "n2 loses term 3".
    fn lines_of_unit(&self, unit: &Unit<'a>) -> Vec<Line> {
        let mut lines = self.run.steps(unit);
        let tells_outcome =
            lines.last().is_some_and(|last| unit.is_success() || last.rank == Rank::Fold);
        if !tells_outcome {
            lines.push(self.run.outcome_line(unit));
        }
        lines
    }

    /// The headline of a line. If the line tells the write of an update, one more headline follows
    /// for each round in which gossip spreads that update.
    fn headline_and_rounds(&self, line: &Line) -> Vec<Headline> {
        let mut headlines = Vec::from_iter(self.headline(line));
        if let Some(index) = self.unit_indices(line).next() {
            let is_first_step =
                line.rank == Rank::Step && line.event == self.units[index].first().event;
            if is_first_step {
                headlines.extend(self.run.rounds(&self.views[index], index));
            }
        }
        headlines
    }

    /// The headline of a line. A heading of the report has no time, and so no headline.
    fn headline(&self, line: &Line) -> Option<Headline> {
        let times = line.times?;
        let [from, until] = times;
        let anchor = self.anchor(line, from);
        Some(Headline {
            event: anchor.event,
            known_from: self.known_from(line, anchor.event, until),
            times,
            text: self.run.with_names(&line.text),
            cause: self.run.with_names(&line.cause),
            tone: line.tone,
            unit: anchor.unit,
            fold: None,
            is_unfolded: false,
            announces_jump: false,
        })
    }

    /// The first event at which a line, shown at `event`, says nothing about the future.
    ///
    /// "1s to 4s: 8 transactions are aborted" is shown at the first abort, at 1s. A student who is
    /// predicting the run must not read it before 4s. A remark ("n2 is blocked") is true from its
    /// beginning, and need not wait.
    fn known_from(&self, line: &Line, event: u64, until: SimTime) -> u64 {
        let causality = &self.run.log.causality;
        let is_over = causality.time(event).is_none_or(|time| until <= time);
        if is_over || line.rank == Rank::Remark { event } else { causality.last_by(until) }
    }

    /// Where a line is shown whose time begins at `from`.
    fn anchor(&self, line: &Line, from: SimTime) -> Anchor {
        if line.rank == Rank::Fault {
            let event = self.last_fault_at(from).unwrap_or(line.event);
            return Anchor { event, unit: None };
        }
        let Some(first_index) = self.unit_indices(line).next() else {
            return Anchor { event: line.shown_at, unit: None };
        };
        let tells_outcome = line.rank == Rank::Fold;
        let first = &self.units[first_index];
        if !tells_outcome {
            let opens_election = first.is_for(Purpose::Leader) && line.event == first.first().event;
            let event = if opens_election { self.departure(line.shown_at) } else { line.shown_at };
            return Anchor { event, unit: Some(first_index) };
        }
        if first.is_success() {
            return self.last_success(line);
        }
        let event = self.failure_visible_at(first).max(line.event);
        Anchor { event, unit: Some(first_index) }
    }

    /// The event in which the messages of `event` leave their node.
    ///
    /// A candidate first writes its term to disk. "n5 asks for votes" is shown after that write, so that the picture has the requests.
    fn departure(&self, event: u64) -> u64 {
        let sent = self.run.log.causality.sent_by(event).map(|message| message.sent);
        sent.min().unwrap_or(event)
    }

    /// The event of the last fault at this time.
    ///
    /// "n1 and n2 crash" is one line but two events. Both nodes are down only after the second.
    fn last_fault_at(&self, time: SimTime) -> Option<u64> {
        let last = self.run.log.faults.iter().rfind(|fault| fault.time == time)?;
        Some(last.event)
    }

    /// The end of the last unit of a line about successes.
    ///
    /// "5 entries are committed" is shown when the logs hold all five. A line about failures is
    /// shown at its first failure instead, since that is where the trouble begins.
    fn last_success(&self, line: &Line) -> Anchor {
        let ends = self.unit_indices(line).filter_map(|index| {
            let end = self.units[index].end?;
            Some(Anchor { event: end.event, unit: Some(index) })
        });
        let last = ends.max_by_key(|anchor| (anchor.event, anchor.unit));
        last.unwrap_or(Anchor { event: line.event, unit: None })
    }

    /// The event at which the picture shows why a unit has not succeeded.
    ///
    /// - A transaction that aborts has an end of its own.
    /// - An update that reaches only n1 and n2, or the news of a crash, gets no further than its
    ///   last step.
    /// - An election that n2 begins at 1.0s only ends when n2 tries again, at 1.3s. But it is lost
    ///   as soon as the refusals have arrived, at 1.02s.
    fn failure_visible_at(&self, unit: &Unit<'_>) -> u64 {
        if let Some(end) = unit.end
            && !unit.is_attempt()
        {
            return end.event;
        }
        let is_spreading = unit.is_for(Purpose::Update) || unit.is_for(Purpose::Crash);
        if is_spreading && let Some(last_step) = unit.marks.last() {
            return last_step.event;
        }
        self.end_of_last_round_trip(unit)
    }

    /// The event by which the requests of a unit's last wait, and the replies to them, have arrived
    /// or are lost.
    ///
    /// n2 asks n1 and n3 for votes. The request to n1 is lost in event 7, and the refusal of n3
    /// arrives in event 9. The result is 9.
    fn end_of_last_round_trip(&self, unit: &Unit<'_>) -> u64 {
        let causality = &self.run.log.causality;
        let last_wait = unit.marks.iter().rfind(|mark| mark.taken.step.awaited.is_some());
        let wait = last_wait.copied().unwrap_or(unit.first());
        let wait_began = causality.origin(wait.event);
        let mut sent_since = causality.messages().sent_between(wait.node, wait_began, u64::MAX);
        let Some(first_request) = sent_since.next() else { return wait.event };
        let sending_event = causality.origin_of(first_request);
        // A client's request may cause no message. The node's next message then belongs to other work.
        if unit.is_for(Purpose::Request) && sending_event > wait.event {
            return wait.event;
        }
        let mut last_event = wait.event;
        for request in causality.sent_by(sending_event) {
            last_event = last_event.max(request.ended);
            let has_left_sender = request.ended > request.sent;
            if has_left_sender {
                for reply in causality.sent_by(request.ended) {
                    last_event = last_event.max(reply.ended);
                }
            }
        }
        last_event
    }
}

/// Whether a line stands for several units, or for faults at several times.
fn is_fold(line: &Line) -> bool {
    if line.rank == Rank::Fault {
        line.times.is_some_and(|[from, until]| from < until)
    } else {
        line.units.len() > 1
    }
}
