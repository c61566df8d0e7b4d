//! Words one unit step by step, or many units in one line.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use orrery_sim::units::{Need, Purpose, UnitStep};
use orrery_sim::{NodeId, SimTime};

use super::log::Mark;
use super::units::{End, Outcome, Unit, UnitId, distinct, nodes_of};
use super::waits::Wait;
use super::{Run, Tone};
use crate::view::events::words::{capitalised, counted, grouped, inflected, listed, span};

/// One line of a story.
#[derive(Clone, Debug)]
pub(crate) struct Line {
    /// The event at which it stands, and its place among the lines of that event.
    pub order: (u64, Rank),
    /// `None` for a heading.
    pub times: Option<[SimTime; 2]>,
    pub text: String,
    /// Why it happened. Empty if the run shows no reason.
    pub cause: String,
    pub tone: Tone,
    /// The event by which all its nodes have taken its step.
    pub shown_at: u64,
    /// The units that it is about.
    pub units: Rc<[UnitId]>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    Fault,
    Note,
    Step,
    Fold,
    Remark,
}

impl Line {
    pub(super) fn new(order: (u64, Rank), times: [SimTime; 2], text: &str) -> Self {
        let tone = if order.1 == Rank::Fault { Tone::Fault } else { Tone::Plain };
        Self {
            order,
            times: Some(times),
            text: text.into(),
            cause: String::new(),
            tone,
            shown_at: order.0,
            units: Rc::default(),
        }
    }
}

impl Run<'_> {
    /// The name of a unit.
    pub(crate) fn name(&self, unit: &Unit<'_>) -> String {
        self.fill(unit.kind.name, &[unit], &[unit.first()], 1)
    }

    /// The name of one unit, or the number of several.
    pub(super) fn names(&self, units: &[&Unit<'_>]) -> String {
        match units {
            [only] => self.name(only),
            _ => counted(units.len() as u64, units[0].kind.noun),
        }
    }

    /// The outcome that these units share, as what follows their names.
    pub(super) fn outcome(&self, units: &[&Unit<'_>]) -> String {
        let unit = units[0];
        let template = match unit.outcome {
            Outcome::Step(step) => step.outcome.unwrap_or_default(),
            Outcome::Open => unit.kind.otherwise.unwrap_or_default(),
            Outcome::Replaced => {
                "[reaches|reach] only {reach}, and [loses|lose] to a write of the same key with a higher timestamp"
            }
            Outcome::Lost => "[is|are] lost: every disk that had [it|them] was wiped",
        };
        let mark = unit.end.map_or(unit.first(), |end| end.mark);
        self.fill(template, units, &[mark], units.len())
    }

    /// Replaces the forms and the words in braces of a declared text. `marks` are those of its step.
    fn fill(&self, template: &str, units: &[&Unit<'_>], marks: &[&Mark], count: usize) -> String {
        let template = inflected(template, count);
        let mut text = String::new();
        let mut rest = template.as_str();
        while let Some((before, after)) = rest.split_once('{')
            && let Some((word, tail)) = after.split_once('}')
        {
            text.extend([before, &self.value(word, units, marks)]);
            rest = tail;
        }
        text + rest
    }

    fn value(&self, word: &str, units: &[&Unit<'_>], marks: &[&Mark]) -> String {
        let unit = units[0];
        let mark = marks[marks.len() - 1];
        let ends = || units.iter().filter_map(|unit| Some((unit, unit.end?)));
        match word {
            "who" => listed(&nodes_of(marks.iter().copied())),
            "text" => mark.taken.text.to_string(),
            "nodes" => listed(&mark.taken.nodes),
            "message" => match self.log.causality.received(mark.event) {
                Some(message) => format!("{} from {}", message.kind, message.address.from),
                None => String::from("a message"),
            },
            "unit" => self.name(unit),
            "key" => (unit.kind.key)(unit.key()),
            "number" => unit.number.to_string(),
            "owner" => listed(&owners(units)),
            "subject" => unit.key().node.to_string(),
            "winners" => listed(&nodes_of(ends().map(|(_, end)| end.mark))),
            "took" => span(ends().map(|(unit, end)| end.time.since(unit.first().time)))
                .unwrap_or_default(),
            "reach" => self.reach(units),
            "all" => self.all(ends().map(|(_, end)| end)),
            "tally" => tally(marks),
            _ => format!("{{{word}}}"),
        }
    }

    /// The nodes that these units have reached.
    fn reach(&self, units: &[&Unit<'_>]) -> String {
        let reached = distinct(units.iter().map(|unit| unit.reached()));
        let sizes = distinct(reached.iter().map(Vec::len));
        match (&reached[..], &sizes[..]) {
            ([nodes], [0..=4]) => listed(nodes),
            (_, [fewest, .., most]) => {
                format!("{fewest} to {most} of {} nodes", self.lives.nodes())
            }
            _ => format!("{} of {} nodes", sizes[0], self.lives.nodes()),
        }
    }

    /// The nodes that ran at these ends.
    fn all<'e>(&self, ends: impl Iterator<Item = End<'e>>) -> String {
        let nodes = self.lives.nodes() as usize;
        match distinct(ends.map(|end| self.lives.running(end.event).count()))[..] {
            [1] => String::from("the only running node"),
            [2] if nodes == 2 => String::from("both nodes"),
            [running] if running == nodes => format!("all {nodes} nodes"),
            _ => String::from("all running nodes"),
        }
    }

    /// One line for units of one kind and outcome. `is_later` says that another line has such units too.
    pub(crate) fn fold(&self, units: &[&Unit<'_>], is_later: bool, has_success: bool) -> Line {
        let unit = units[0];
        let mut subject = self.names(units);
        if units.len() > 1 && unit.is_attempt() && !unit.is_success() {
            subject = format!("{subject} of {}", listed(&owners(units)));
        } else if units.len() > 1 && is_later {
            subject = subject.replacen(' ', " more ", 1);
        }
        let mut text = capitalised(&format!("{subject} {}{}", self.outcome(units), tallies(units)));
        // Nothing hinders most units that went well, so they are not examined.
        let is_routine = unit.is_success()
            && [
                Purpose::Preparation,
                Purpose::Log,
                Purpose::Value,
                Purpose::Transaction,
                Purpose::Request,
            ]
            .contains(&unit.kind.purpose);
        let is_duel_possible = unit.is_for(Purpose::Value) && !has_success;
        let mut cause =
            if is_routine { String::new() } else { self.cause(units, is_duel_possible) };
        if !cause.is_empty() && !unit.is_for(Purpose::Update) && self.is_blamed_for_beginning(unit)
        {
            let explained = units.iter().filter(|unit| !self.blame(unit).is_empty()).count();
            if explained * 2 < units.len() {
                // It would sound as if the others had begun for other reasons.
                cause.clear();
            } else {
                let subject = if explained == units.len() { "[It|They]" } else { "Some" };
                let sentence = format!(". {subject} began after [a timeout|timeouts]");
                text += &inflected(&sentence, units.len());
            }
        }
        let (event, from) = unit.beginning();
        let from = units.iter().map(|unit| unit.beginning().1).min().unwrap_or(from);
        let until = units.iter().map(|unit| self.until(unit)).max().unwrap_or(from);
        let units = units.iter().map(|unit| unit.id()).collect();
        Line { cause, units, ..Line::new((event, Rank::Fold), [from, until.max(from)], &text) }
    }

    /// A line for each step of a unit.
    pub(crate) fn steps(&self, unit: &Unit<'_>) -> Vec<Line> {
        let mut told: Vec<&UnitStep> = vec![];
        let mut lines = vec![];
        for step in unit.marks.iter().map(|mark| mark.taken.step) {
            if step.sentence.is_none() || told.contains(&step) {
                continue;
            }
            told.push(step);
            let mut marks: Vec<&Mark> =
                unit.marks.iter().copied().filter(|it| it.taken.step == step).collect();
            if step.ends_wait {
                // It matters only at a node that has waited.
                marks.retain(|mark| self.waits(unit).iter().any(|wait| wait.node == mark.node));
            }
            if step.need == Need::Each {
                let groups = self.alike(unit, &marks);
                lines.extend(groups.iter().map(|group| self.step_line(unit, group, &marks)));
            } else if let Some(end) = unit.reach(step, &self.lives) {
                let needed: Vec<&Mark> =
                    marks.into_iter().filter(|it| it.event <= end.mark.event).collect();
                // The writer of an update can be the only node that runs.
                if needed.is_empty() {
                    continue;
                }
                let line = self.step_line(unit, &needed, &[]);
                lines.push(Line {
                    order: (end.event, Rank::Step),
                    times: Some([end.time; 2]),
                    shown_at: end.event,
                    ..line
                });
            }
        }
        let has_told_outcome = match (unit.outcome, unit.end) {
            (Outcome::Step(step), Some(end)) => {
                step.sentence.is_some() && end.mark.taken.step == step
            }
            _ => false,
        };
        let is_cut_short = self.violation.is_some() && self.is_under_way(unit);
        if !(has_told_outcome || is_cut_short)
            && [Purpose::Update, Purpose::Crash, Purpose::Suspicion].contains(&unit.kind.purpose)
        {
            lines.push(self.last_line(unit));
        }
        lines
    }

    /// The outcome of a unit that no sentence ends. It stands after all that has led to it.
    fn last_line(&self, unit: &Unit<'_>) -> Line {
        let mut line = self.fold(&[unit], false, false);
        let last = unit.marks[unit.marks.len() - 1];
        let mut since = unit.end.map_or((last.event, last.time), |end| (end.event, end.time));
        let reached = unit.reached();
        let is_stranded = reached.iter().all(|node| self.lives.is_down(*node, u64::MAX));
        if unit.end.is_none()
            && unit.is_for(Purpose::Update)
            && (is_stranded || unit.outcome == Outcome::Lost)
        {
            // The last of its holders has gone here.
            let has_gone = |event| {
                unit.holders(event, &self.lives).iter().all(|node| self.lives.is_down(*node, event))
            };
            let gone = self.lives.all().iter().find(|it| it.event > since.0 && has_gone(it.event));
            since = gone.map_or(since, |it| (it.event, it.time));
        }
        since = since.max((unit.first().event, unit.first().time));
        line.order.0 = since.0;
        line.times = line.times.map(|[_, until]| [since.1, until.max(since.1)]);
        line
    }

    /// The first mark of each node, in groups that took the step in the same way, with no fault between them.
    fn alike<'m>(&self, unit: &Unit<'_>, marks: &[&'m Mark]) -> Vec<Vec<&'m Mark>> {
        let is_alike = |first: &Mark, mark: &Mark| {
            let between = first.event..mark.event;
            let is_simultaneous = first.time == mark.time;
            let is_other_step = |it: &&Mark| {
                it.node == mark.node
                    && between.contains(&it.event)
                    && it.taken.step.sentence.is_some()
            };
            first.taken.text == mark.taken.text
                && self.timeout_before(unit, first).is_some()
                    == self.timeout_before(unit, mark).is_some()
                && self.informant(unit, first) == self.informant(unit, mark)
                && !self
                    .log
                    .faults
                    .iter()
                    .any(|fault| between.contains(&fault.event) && !is_simultaneous)
                && !unit.marks.iter().any(is_other_step)
        };
        let mut groups: Vec<Vec<&Mark>> = vec![];
        let mut nodes = vec![];
        for mark in marks {
            if nodes.contains(&mark.node) {
                continue;
            }
            nodes.push(mark.node);
            match groups.last_mut() {
                Some(group) if is_alike(group[0], mark) => group.push(mark),
                _ => groups.push(vec![mark]),
            }
        }
        groups
    }

    /// The wait whose timeout the sentence of a step mentions.
    fn timeout_before(&self, unit: &Unit<'_>, mark: &Mark) -> Option<Wait> {
        let step = mark.taken.step;
        let is_of_node = step.sentence.is_some_and(|it| it.starts_with("{who} "));
        if unit.is_attempt() || !is_of_node { None } else { self.wait_before(unit, mark) }
    }

    /// The message from which a node has its outcome, if the story does not say that the sender had that outcome too.
    fn informant(&self, unit: &Unit<'_>, mark: &Mark) -> Option<(&'static str, NodeId)> {
        let step = mark.taken.step;
        if step.outcome.is_none()
            || !unit.is_for(Purpose::Transaction)
            || mark.node == unit.first().node
        {
            return None;
        }
        let message = self.log.causality.received(mark.event)?;
        let sender = message.address.from;
        (!unit.has_taken(sender, step)).then_some((message.kind, sender))
    }

    /// The line of nodes that have taken a step together. `all` are the marks of that step, with its repetitions.
    fn step_line(&self, unit: &Unit<'_>, group: &[&Mark], all: &[&Mark]) -> Line {
        let first = group[0];
        let step = first.taken.step;
        let mut template = String::from(sentence(unit, first));
        let mut cause = String::new();
        let mut waits: Vec<Wait> = vec![];
        if matches!(step.need, Need::Each | Need::First) {
            waits.extend(group.iter().filter_map(|mark| self.timeout_before(unit, mark)));
        }
        if !waits.is_empty() {
            template = template.replacen("{who} ", "{who} [times|time] out, and ", 1);
            cause = self.cause_of(unit, &self.blame_waits(unit, &waits));
        } else if unit.outcome == Outcome::Step(step)
            && (unit.is_for(Purpose::Leader) || unit.is_for(Purpose::Update))
        {
            cause = self.cause_of(unit, self.blame(unit));
            if !cause.is_empty() && unit.is_for(Purpose::Leader) {
                template += ", after a timeout";
            }
        }
        let nodes = nodes_of(group.iter().copied());
        let mut text = capitalised(&self.fill(&template, &[unit], group, nodes.len()));
        if let Some((kind, sender)) = self.informant(unit, first) {
            text = format!("{text}, on {kind} from {sender}");
        }
        // A node decides once. Later it only reads the decision from its disk, or sends it again.
        let is_decision = step.outcome.is_some() && unit.is_for(Purpose::Transaction);
        let all = if is_decision { group } else { all };
        let repeated: Vec<&&Mark> = all.iter().filter(|mark| nodes.contains(&mark.node)).collect();
        if repeated.len() > group.len() {
            let in_all = if nodes.len() > 1 { " in all" } else { "" };
            text = format!("{text} ({} times{in_all})", grouped(repeated.len() as u64));
        }
        let until = repeated.last().map_or(first.time, |mark| mark.time);
        Line {
            cause,
            shown_at: group[group.len() - 1].event,
            units: [unit.id()].into(),
            ..Line::new((first.event, Rank::Step), [first.time, until], &text)
        }
    }
}

/// The sentence of a step, given what its node had learned by then.
pub(super) fn sentence(unit: &Unit<'_>, mark: &Mark) -> &'static str {
    let step = mark.taken.step;
    let own = step.sentence.unwrap_or_default();
    let Some(choice) = step.choice else { return own };
    let before = unit.marks.iter().take_while(|it| !std::ptr::eq(**it, mark));
    let mut learned =
        before.filter(|it| it.node == mark.node && it.taken.step == choice.step).peekable();
    if learned.peek().is_none() {
        choice.if_none
    } else if learned.any(|it| it.taken.text == mark.taken.text) {
        choice.if_same
    } else {
        own
    }
}

/// The nodes that have opened these units.
fn owners(units: &[&Unit<'_>]) -> Vec<NodeId> {
    let marks = units.iter().flat_map(|unit| unit.marks.iter().copied());
    nodes_of(marks.filter(|mark| mark.taken.step.is_opening))
}

/// How often each text occurs among the nodes that took a step: ` (12 by rumor, 3 by anti-entropy)`.
fn tally(marks: &[&Mark]) -> String {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    // A node takes the step again after it has lost its disk.
    let mut nodes = BTreeSet::new();
    for mark in marks.iter().filter(|it| nodes.insert(it.node) && !it.taken.text.is_empty()) {
        *counts.entry(&mark.taken.text).or_default() += 1;
    }
    let mut counts: Vec<(&str, u64)> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    in_brackets(
        &counts
            .iter()
            .map(|(text, count)| format!("{} {text}", grouped(*count)))
            .collect::<Vec<_>>(),
    )
}

/// How many of the units took each step that is counted: ` (179 reached phase 2)`.
fn tallies(units: &[&Unit<'_>]) -> String {
    if units[0].is_success() && (units[0].is_for(Purpose::Value) || units[0].is_for(Purpose::Log)) {
        return String::new();
    }
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for unit in units {
        for tally in distinct(unit.marks.iter().filter_map(|mark| mark.taken.step.tally)) {
            *counts.entry(tally).or_default() += 1;
        }
    }
    let part = |(tally, count): (&str, u64)| {
        if units.len() == 1 { tally.into() } else { format!("{} {tally}", grouped(count)) }
    };
    in_brackets(&counts.into_iter().map(part).collect::<Vec<_>>())
}

fn in_brackets(parts: &[String]) -> String {
    if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
}
