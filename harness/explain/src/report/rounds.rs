//! Tells a *round* in full: a unit whose kind asks for that, such as one request for a critical section.
//!
//! Each step with a sentence gets a line, and the nodes that take it alike share that line. So a round has about as many lines with 50
//! nodes as with 4: "n2..n50 reply at once".

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::units::Purpose;

use super::Run;
use super::lines::{Line, Rank};
use super::log::Mark;
use super::units::{Moment, Outcome, Unit, nodes_of};
use super::waits::Wait;
use crate::events::words::{capitalised, counted};

/// One step gets at most so many lines in a round. The last of them counts the rest.
const MAX_LINES_OF_STEP: usize = 5;
/// A traitor sends two proposals in turn, so the mark that a message repeats is among the last so many.
const MAX_INTERLEAVED: usize = 4;

/// The marks that share a line.
struct Group<'a> {
    marks: Vec<&'a Mark>,
    /// How many later marks of the same step have no line.
    untold: u64,
}

/// Adds the mark of a sent message. The same message to several nodes is one mark, which names them all.
pub(super) fn add_sent(marks: &mut Vec<Mark>, mark: Mark) {
    let recent = marks.iter_mut().rev().take(MAX_INTERLEAVED);
    let same = recent.take_while(|earlier| earlier.event == mark.event).find(|earlier| {
        let one = &earlier.taken;
        let other = &mark.taken;
        one.step == other.step && one.key == other.key && one.text == other.text
    });
    match same {
        Some(earlier) => earlier.taken.nodes.extend(mark.taken.nodes),
        None => marks.push(mark),
    }
}

impl Run<'_> {
    /// The rounds that show how the algorithm works, as indices into `units`: the first, the first good one, and the first good one
    /// with a step that folds count.
    ///
    /// The first candidacy is seldom won. The first request for a critical section seldom has a rival, so it does not show a deferred reply.
    pub(super) fn first_rounds<'u>(&self, units: &[&Unit<'u>]) -> Vec<usize> {
        let first = |is_meant: fn(&Unit<'u>) -> bool| {
            units.iter().position(|unit| {
                unit.kind.is_told_in_full && is_meant(unit) && self.has_steps(unit)
            })
        };
        let notable = first(|unit| {
            unit.is_success() && unit.marks.iter().any(|mark| mark.taken.step.tally.is_some())
        });
        [first(|_| true), first(Unit::is_success), notable].into_iter().flatten().collect()
    }

    /// Whether `fault` has hit the node that began a round, and before that round was over: its sender crashes, and a relay saves it.
    ///
    /// A process that crashes inside its critical section has had its request granted. An entry is over once it is executed,
    /// although a later view repeats its phases.
    pub(super) fn has_lost_owner(&self, unit: &Unit<'_>, fault: u64) -> bool {
        let is_over = unit.is_for(Purpose::Log) && unit.end.is_some_and(|end| end.event < fault);
        !is_over && self.lives.of(unit.first().node).iter().any(|change| change.event == fault)
    }

    /// Whether a round still waits in a run that has come to rest. The last event is then a step of it only by chance, although a
    /// rule of liveness is violated there.
    pub(super) fn is_left_waiting(&self, unit: &Unit<'_>) -> bool {
        unit.is_for(Purpose::Round)
            && !unit.is_success()
            && self.runner.world().next_time().is_none()
    }

    /// The lines of a round's steps, and its outcome if it has not gone well.
    pub(super) fn round_lines(&self, unit: &Unit<'_>) -> Vec<Line> {
        let groups = self.round_groups(unit);
        let mut lines: Vec<Line> =
            groups.iter().map(|group| self.group_line(unit, group)).collect();
        let is_outcome_told =
            matches!(unit.outcome, Outcome::Step(step) if step.sentence.is_some());
        if !is_outcome_told && !self.is_under_way(unit) {
            let told = groups.iter().flat_map(|group| &group.marks).map(|mark| Moment::of(mark));
            let last = told.chain(unit.end.map(|end| Moment::of(end.mark))).max();
            lines.push(self.outcome_after(unit, last.unwrap_or(Moment::of(unit.first()))));
        }
        lines
    }

    /// The outcome of a round, placed after its last step.
    fn outcome_after(&self, unit: &Unit<'_>, last: Moment) -> Line {
        let line = self.outcome_line(unit);
        let times = Some([last.time, self.until(unit).max(last.time)]);
        Line { event: last.event, shown_at: last.event, times, ..line }
    }

    /// The marks with a sentence, by their lines.
    fn round_groups<'a>(&self, unit: &Unit<'a>) -> Vec<Group<'a>> {
        let mut groups: Vec<Group<'a>> = vec![];
        // For each node, the index of the last group that has one of its marks.
        let mut last_groups: BTreeMap<NodeId, usize> = BTreeMap::new();
        for &mark in unit.marks.iter().filter(|mark| mark.taken.step.sentence.is_some()) {
            let is_of_step = |group: &Group<'_>| group.marks[0].taken.step == mark.taken.step;
            let is_full =
                groups.iter().filter(|group| is_of_step(group)).count() >= MAX_LINES_OF_STEP;
            // n3 holds a message back, and then delivers it. That delivery must not join the earlier line of the other nodes.
            let earliest = last_groups.get(&mark.node).copied().unwrap_or(0);
            let shared = (earliest..groups.len())
                .rfind(|index| self.can_share_line(groups[*index].marks[0], mark));
            if let Some(index) = shared {
                groups[index].marks.push(mark);
                last_groups.insert(mark.node, index);
            } else if !is_full {
                last_groups.insert(mark.node, groups.len());
                groups.push(Group { marks: vec![mark], untold: 0 });
            } else if let Some(last) = groups.iter_mut().rfind(|group| is_of_step(group)) {
                last.untold += 1;
            }
        }
        groups
    }

    /// Whether both marks have the same sentence, and no fault lies between them.
    fn can_share_line(&self, first: &Mark, mark: &Mark) -> bool {
        let step = first.taken.step;
        let lists_texts = step.sentence.is_some_and(|sentence| sentence.contains("{texts}"));
        step == mark.taken.step
            && (lists_texts || first.taken.text == mark.taken.text)
            && self.period(first.event) == self.period(mark.event)
    }

    fn group_line(&self, unit: &Unit<'_>, Group { marks, untold }: &Group<'_>) -> Line {
        let first = marks[0];
        let last = marks[marks.len() - 1];
        let mut template = String::from(first.taken.step.sentence.unwrap_or_default());
        let mut cause = String::new();
        if let Some(timeout) = self.election_timeout(unit, marks) {
            template = template.replacen("{who} ", "{who} times out, and ", 1);
            cause = self.cause_of(unit, &self.blame_waits(unit, &[timeout]));
        }
        let nodes = nodes_of(marks.iter().copied());
        let mut text = capitalised(&self.fill(&template, &[unit], marks, nodes.len()));
        if *untold > 0 {
            text = format!("{text} (and {})", counted(*untold, "more such step"));
        }
        Line {
            cause,
            shown_at: last.event,
            units: [unit.id()].into(),
            ..Line::new(first.event, Rank::Step, [first.time, last.time], &text)
        }
    }

    /// The wait whose timeout has made one node stand for election, or win it. In other rounds, a timer only stands for the workload.
    fn election_timeout(&self, unit: &Unit<'_>, marks: &[&Mark]) -> Option<Wait> {
        match marks {
            [only] if unit.is_for(Purpose::Leader) => self.wait_before(unit, only),
            _ => None,
        }
    }
}
