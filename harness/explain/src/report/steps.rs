//! Describes one unit step by step.
//!
//! Only steps for which the protocol declares a sentence get a line. Nodes that take a step in the same way share a line: "n2 and n3 vote
//! yes". A node that repeats a step has one line with a count. A step that needs a quorum, or all nodes, has one line at its completion.
//! A *detail* is a step that only the story view tells, such as the votes of an election.

use orrery_sim::NodeId;
use orrery_sim::units::{Need, Purpose, UnitStep};

use super::causality::Trigger;
use super::lines::{Line, Rank};
use super::log::Mark;
use super::templates::sentence;
use super::units::{End, Moment, Outcome, Unit, nodes_of};
use super::waits::Wait;
use super::{END_OF_RUN, Run};
use crate::events::words::{capitalised, grouped};

/// The message from which a node has learned a transaction's outcome.
#[derive(PartialEq, Eq)]
struct Informant {
    kind: &'static str,
    sender: NodeId,
}

impl Run<'_> {
    /// The lines of a unit's steps.
    pub(crate) fn steps(&self, unit: &Unit<'_>) -> Vec<Line> {
        if unit.kind.is_told_in_full {
            return self.round_lines(unit);
        }
        let mut described: Vec<&UnitStep> = vec![];
        let mut lines = vec![];
        for step in unit.marks.iter().map(|mark| mark.taken.step) {
            if step.sentence.is_none() || described.contains(&step) {
                continue;
            }
            described.push(step);
            let marks = self.marks_of_step(unit, step);
            if step.need == Need::Each {
                for group in self.alike_groups(unit, &marks) {
                    lines.push(self.step_line(unit, &group, &marks));
                }
            } else {
                lines.extend(self.completion_line(unit, step, marks));
            }
        }
        if self.needs_closing_line(unit) {
            lines.push(self.closing_line(unit));
        }
        lines
    }

    /// The lines of a unit's details. If no step tells that the unit has succeeded, a further line does.
    pub(super) fn details(&self, unit: &Unit<'_>) -> Vec<Line> {
        if unit.kind.is_told_in_full {
            return vec![];
        }
        let mut described: Vec<&UnitStep> = vec![];
        let mut lines = vec![];
        for step in unit.marks.iter().map(|mark| mark.taken.step) {
            if step.detail.is_some() && !described.contains(&step) {
                described.push(step);
                for group in self.alike_groups(unit, &self.timely_marks(unit, step)) {
                    lines.push(self.step_line(unit, &group, &group));
                }
            }
        }
        if let Outcome::Step(step) = unit.outcome
            && step.sentence.or(step.detail).is_none()
            && step.outcome != Some("")
            && !self.needs_closing_line(unit)
        {
            lines.push(self.closing_line(unit));
        }
        lines
    }

    /// The details that a crash follows at once. Without "n1 decides to commit", the commit after its restart comes from nowhere.
    pub(super) fn details_before_crash(&self, unit: &Unit<'_>) -> Vec<Line> {
        let mut lines = self.details(unit);
        lines.retain(|line| {
            let mut marks = unit.marks.iter().filter(|mark| mark.event == line.event);
            !self.is_noted(line.event)
                && marks.any(|mark| self.lives.is_down(mark.node, mark.event + 1))
        });
        lines
    }

    /// The marks of a detail, without the latecomers.
    ///
    /// A vote that is cast after the election is won decides nothing. The followers do learn of a commit only after the leader, but one
    /// that does so after the next fault is recovering, which has its own line.
    fn timely_marks<'a>(&self, unit: &Unit<'a>, step: &UnitStep) -> Vec<&'a Mark> {
        let mut marks = self.marks_of_step(unit, step);
        if let Some(end) = unit.end {
            let leads_to_outcome = marks.first().is_some_and(|first| first.event < end.event);
            marks.retain(|mark| {
                let follows_at_once = self.period(mark.event) == self.period(end.event);
                mark.event <= end.event || (follows_at_once && !leads_to_outcome)
            });
        }
        marks
    }

    /// The marks of one step. A step that only ends a wait, such as taking a member back, matters only at a node that has waited.
    fn marks_of_step<'a>(&self, unit: &Unit<'a>, step: &UnitStep) -> Vec<&'a Mark> {
        let has_waited = |node| self.waits(unit).iter().any(|wait| wait.node == node);
        let matters = |mark: &&Mark| !step.ends_wait || has_waited(mark.node);
        unit.marks.iter().copied().filter(|mark| mark.taken.step == step).filter(matters).collect()
    }

    /// The line of a step at the moment when enough nodes have taken it: "n1..n3 promise".
    fn completion_line(
        &self,
        unit: &Unit<'_>,
        step: &UnitStep,
        mut marks: Vec<&Mark>,
    ) -> Option<Line> {
        let end = unit.completion(step, &self.lives)?;
        marks.retain(|mark| mark.event <= end.mark.event);
        if step.need == Need::Quorum {
            marks.retain(|mark| mark.taken.text == end.mark.taken.text);
        }
        // The writer of an update can be the only node that runs.
        if marks.is_empty() {
            return None;
        }
        let line = self.step_line(unit, &marks, &[]);
        Some(Line { event: end.event, times: Some([end.time; 2]), shown_at: end.event, ..line })
    }

    /// Whether the steps leave the outcome of an update, a crash or a suspicion unsaid: no step says that an update has got stuck.
    fn needs_closing_line(&self, unit: &Unit<'_>) -> bool {
        let has_outcome_sentence = match (unit.outcome, unit.end) {
            (Outcome::Step(step), Some(end)) => {
                step.sentence.is_some() && end.mark.taken.step == step
            }
            _ => false,
        };
        let is_cut_short = self.violation.is_some() && self.is_under_way(unit);
        matches!(unit.kind.purpose, Purpose::Update | Purpose::Crash | Purpose::Suspicion)
            && !has_outcome_sentence
            && !is_cut_short
    }

    /// The outcome of a unit, placed after all that has led to it.
    fn closing_line(&self, unit: &Unit<'_>) -> Line {
        let last = unit.end.map_or(Moment::of(unit.last()), End::moment);
        let since = self.stranding(unit).unwrap_or(last).max(Moment::of(unit.first()));
        let mut line = self.outcome_line(unit);
        line.event = since.event;
        line.times = line.times.map(|[_, until]| [since.time, until.max(since.time)]);
        line
    }

    /// When the last holder of an unfinished update has gone for good: n1 writes at 1s, tells nobody, and crashes at 2s.
    fn stranding(&self, unit: &Unit<'_>) -> Option<Moment> {
        if unit.end.is_some() || !unit.is_for(Purpose::Update) {
            return None;
        }
        let stay_down = unit.reached().iter().all(|node| self.lives.is_down(*node, END_OF_RUN));
        if !(stay_down || unit.outcome == Outcome::Lost) {
            return None;
        }
        let has_no_running_holder = |event| {
            unit.holders(event, &self.lives).iter().all(|node| self.lives.is_down(*node, event))
        };
        let mut later = self.lives.all().iter().filter(|change| change.event > unit.last().event);
        let gone = later.find(|change| has_no_running_holder(change.event))?;
        Some(Moment { event: gone.event, time: gone.time })
    }

    /// The first mark of each node, in groups that can share a line.
    fn alike_groups<'m>(&self, unit: &Unit<'_>, marks: &[&'m Mark]) -> Vec<Vec<&'m Mark>> {
        let mut groups: Vec<Vec<&Mark>> = vec![];
        let mut nodes = vec![];
        for mark in marks {
            if nodes.contains(&mark.node) {
                continue;
            }
            nodes.push(mark.node);
            match groups.last_mut() {
                Some(group) if self.is_alike(unit, group[0], mark) => group.push(mark),
                _ => groups.push(vec![mark]),
            }
        }
        groups
    }

    /// Whether `mark` can join the line of `first`: the sentence is the same, and joining moves `mark` past no other line about it.
    ///
    /// n2 aborts at 1s. n3 asks for the decision at 2s, and aborts at 3s. One line for both would have n3 abort before it asks.
    fn is_alike(&self, unit: &Unit<'_>, first: &Mark, mark: &Mark) -> bool {
        let has_same_sentence = first.taken.text == mark.taken.text
            && self.timeout_before(unit, first).is_some()
                == self.timeout_before(unit, mark).is_some()
            && self.informant(unit, first) == self.informant(unit, mark)
            && self.is_blocked(unit, first) == self.is_blocked(unit, mark);
        let between = first.event..mark.event;
        let passes_fault = first.time != mark.time
            && self.log.faults.iter().any(|fault| between.contains(&fault.event));
        let passes_own_step = unit.marks.iter().any(|other| {
            other.node == mark.node
                && between.contains(&other.event)
                && other.taken.step.sentence.is_some()
        });
        has_same_sentence && !passes_fault && !passes_own_step
    }

    /// The wait whose timeout the line of a step mentions: "n2 times out, and asks". That needs a sentence whose subject is the node.
    /// In a report, the timeout before an attempt is mentioned with the attempt's outcome.
    fn timeout_before(&self, unit: &Unit<'_>, mark: &Mark) -> Option<Wait> {
        let step = mark.taken.step;
        let sentence = if unit.is_attempt() { None } else { step.sentence };
        let template = step.detail.or(sentence)?;
        if template.starts_with("{who} ") { self.wait_before(unit, mark) } else { None }
    }

    /// Whether `mark` is the detail that begins an election, after a timer. The first election has no missed leader to blame for that.
    fn stands_after_timeout(&self, unit: &Unit<'_>, mark: &Mark) -> bool {
        let causality = &self.log.causality;
        let step = mark.taken.step;
        unit.is_for(Purpose::Leader)
            && step.is_opening
            && step.detail.is_some_and(|template| template.starts_with("{who} "))
            && causality.trigger(causality.origin(mark.event)) == Trigger::Timer
    }

    /// Whether the node of `mark` is a *blocked* participant: it asks for what it already awaits, in vain, and must ask again.
    ///
    /// n3 has voted yes, and awaits the decision. It times out and asks, but a partition drops the question, or the others are uncertain
    /// too. A participant whose answer is merely slow is not blocked.
    fn is_blocked(&self, unit: &Unit<'_>, mark: &Mark) -> bool {
        if !unit.is_for(Purpose::Transaction) || mark.node == unit.first().node {
            return false;
        }
        let step = mark.taken.step;
        let asks_for_awaited = self
            .timeout_before(unit, mark)
            .is_some_and(|wait| wait.is_declared() && wait.awaited == step.awaited);
        if !asks_for_awaited {
            return false;
        }
        let mut later = unit.marks.iter().filter(|other| other.event > mark.event);
        let again = later.find(|other| other.node == mark.node && other.taken.step == step);
        let Some(unanswered) = again.and_then(|again| self.timeout_before(unit, again)) else {
            return false;
        };
        self.blame_waits(unit, &[unanswered]).statuses.iter().any(|status| status.is_final())
    }

    /// The message from which a participant has its outcome, if it was in doubt, or if the report does not say that the sender had that
    /// outcome too.
    ///
    /// n3 commits on a message from n1, which has aborted. The line must name that message, or the commit comes from nowhere.
    fn informant(&self, unit: &Unit<'_>, mark: &Mark) -> Option<Informant> {
        if !is_decision(unit, mark) || mark.node == unit.first().node {
            return None;
        }
        let message = self.log.causality.received(mark.event)?;
        let sender = message.address.from;
        if unit.has_taken(sender, mark.taken.step) && !self.was_in_doubt(unit, mark) {
            return None;
        }
        Some(Informant { kind: message.kind, sender })
    }

    /// Whether a participant has crashed or timed out between its first step and its outcome, which is `mark`.
    fn was_in_doubt(&self, unit: &Unit<'_>, mark: &Mark) -> bool {
        let own = unit.marks.iter().filter(|other| other.node == mark.node);
        own.take_while(|other| other.event < mark.event).any(|earlier| {
            let mut transitions = self.lives.of(mark.node).iter();
            self.timeout_before(unit, earlier).is_some()
                || transitions.any(|change| {
                    (earlier.event..mark.event).contains(&change.event)
                        && self.lives.is_down(mark.node, change.event)
                })
        })
    }

    /// The line of a `group` of nodes that have taken a step in the same way. `all` are the marks of that step, with its repetitions.
    fn step_line(&self, unit: &Unit<'_>, group: &[&Mark], all: &[&Mark]) -> Line {
        let first = group[0];
        let step = first.taken.step;
        let nodes = nodes_of(group.iter().copied());
        // A node decides once. Later it only reads the decision from its disk, or sends it again.
        let all = if is_decision(unit, first) { group } else { all };
        let repeated: Vec<&Mark> =
            all.iter().copied().filter(|mark| nodes.contains(&mark.node)).collect();

        let mut template = String::from(step.detail.unwrap_or_else(|| sentence(unit, first)));
        let mut cause = String::new();
        let mut timeouts: Vec<Wait> = vec![];
        if matches!(step.need, Need::Each | Need::First) {
            timeouts.extend(group.iter().filter_map(|mark| self.timeout_before(unit, mark)));
        }
        let is_repetition = |mark: &&&Mark| !group.iter().any(|own| std::ptr::eq(*own, **mark));
        let repetitions_only = repeated.iter().filter(is_repetition);
        let repeating_timeouts: Vec<Wait> =
            repetitions_only.filter_map(|mark| self.timeout_before(unit, mark)).collect();
        let is_outcome = unit.outcome == Outcome::Step(step);
        if self.is_blocked(unit, first) {
            template = template.replacen("{who} ", "{who} [is|are] blocked, and ", 1);
            cause = self.cause_of(unit, &self.blame_waits(unit, &repeating_timeouts));
        } else if !timeouts.is_empty() || self.stands_after_timeout(unit, first) {
            timeouts.extend(repeating_timeouts);
            template = template.replacen("{who} ", "{who} [times|time] out, and ", 1);
            cause = self.cause_of(unit, &self.blame_waits(unit, &timeouts));
        } else if is_outcome && (unit.is_for(Purpose::Leader) || unit.is_for(Purpose::Update)) {
            cause = self.cause_of(unit, self.blame(unit));
            if !cause.is_empty() && unit.is_for(Purpose::Leader) {
                template += ", after a timeout";
            }
        }

        let mut text = capitalised(&self.fill(&template, &[unit], group, nodes.len()));
        if let Some(Informant { kind, sender }) = self.informant(unit, first) {
            text = format!("{text}, on {kind} from {sender}");
        }
        if repeated.len() > group.len() {
            text += &repetitions(repeated.len(), &nodes);
        }
        let until = repeated.last().map_or(first.time, |mark| mark.time);
        Line {
            cause,
            shown_at: group[group.len() - 1].event,
            units: [unit.id()].into(),
            ..Line::new(first.event, Rank::Step, [first.time, until], &text)
        }
    }
}

/// Whether the node of `mark` commits or aborts a transaction.
fn is_decision(unit: &Unit<'_>, mark: &Mark) -> bool {
    unit.is_for(Purpose::Transaction) && mark.taken.step.outcome.is_some()
}

/// ` (12 times)` for one node, and ` (12 times in all)` for several.
pub(super) fn repetitions(count: usize, nodes: &[NodeId]) -> String {
    let in_all = if nodes.len() > 1 { " in all" } else { "" };
    format!(" ({} times{in_all})", grouped(count as u64))
}
