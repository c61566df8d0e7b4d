//! Fills in the texts that a protocol declares for its units.
//!
//! A *template* has forms for the singular and the plural in square brackets, and placeholders in braces. For n2 and n3,
//! `{who} [votes|vote] yes on {unit}` becomes "n2 and n3 vote yes on tx1".

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::NodeId;

use super::Run;
use super::log::Mark;
use super::units::{Outcome, Unit, distinct, nodes_of};
use crate::events::words::{counted, grouped, inflected, joined, listed, span};

/// More nodes than this that an update has reached are counted, and not named.
const MAX_NAMED_NODES: usize = 4;
/// A line lists at most so many texts of its nodes.
const MAX_TEXTS: usize = 8;

impl Run<'_> {
    /// The name of a unit: "tx1".
    pub(crate) fn name(&self, unit: &Unit<'_>) -> String {
        self.fill(unit.kind.name, &[unit], &[unit.first()], 1)
    }

    /// The name of one unit, or the number of several: "6 transactions".
    pub(super) fn names(&self, units: &[&Unit<'_>]) -> String {
        match units {
            [only] => self.name(only),
            _ => counted(units.len() as u64, units[0].kind.noun),
        }
    }

    /// The outcome that these units share, in the words that follow their names: "are aborted".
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

    /// Fills in a template about `units`. `marks` are those of the template's step, and `count` chooses the singular or the plural.
    pub(super) fn fill(
        &self,
        template: &str,
        units: &[&Unit<'_>],
        marks: &[&Mark],
        count: usize,
    ) -> String {
        let template = inflected(template, count);
        let mut text = String::new();
        let mut rest = template.as_str();
        while let Some((before, after)) = rest.split_once('{')
            && let Some((placeholder, tail)) = after.split_once('}')
        {
            text.extend([before, &self.value_of(placeholder, units, marks)]);
            rest = tail;
        }
        text + rest
    }

    /// The text for a placeholder. An unknown placeholder stays as it is.
    fn value_of(&self, placeholder: &str, units: &[&Unit<'_>], marks: &[&Mark]) -> String {
        let unit = units[0];
        let mark = marks[marks.len() - 1];
        match placeholder {
            "who" => listed(&nodes_of(marks.iter().copied())),
            "text" => mark.taken.text.to_string(),
            "texts" => list_texts(marks),
            "nodes" => {
                listed(&distinct(marks.iter().flat_map(|mark| mark.taken.nodes.iter().copied())))
            }
            "message" => match self.log.causality.received(mark.event) {
                Some(message) => format!("{} from {}", message.kind, message.address.from),
                None => String::from("a message"),
            },
            "unit" => self.name(unit),
            "key" => (unit.kind.key)(unit.key()),
            "number" => unit.number.to_string(),
            "owner" => listed(&owners(units)),
            "subject" => unit.key().node.to_string(),
            "winners" => listed(&nodes_of(units.iter().filter_map(|unit| Some(unit.end?.mark)))),
            "took" => {
                let duration = |unit: &&Unit<'_>| Some(unit.end?.time.since(unit.first().time));
                span(units.iter().filter_map(duration)).unwrap_or_default()
            }
            "reach" => self.describe_reach(units),
            "only" if units.iter().all(|unit| unit.reached().is_empty()) => String::from("no node"),
            "only" => format!("only {}", self.describe_reach(units)),
            "all" => self.describe_running(units),
            "tally" => tally_texts(marks),
            _ => format!("{{{placeholder}}}"),
        }
    }

    /// The nodes that these updates have reached: "n1 and n2", "7 of 20 nodes", or "3 to 7 of 20 nodes".
    fn describe_reach(&self, units: &[&Unit<'_>]) -> String {
        let reached = distinct(units.iter().map(|unit| unit.reached()));
        if let [nodes] = &reached[..]
            && nodes.len() <= MAX_NAMED_NODES
        {
            return listed(nodes);
        }
        let sizes = distinct(reached.iter().map(Vec::len));
        match sizes[..] {
            [fewest, .., most] => format!("{fewest} to {most} of {} nodes", self.lives.nodes()),
            _ => format!("{} of {} nodes", sizes[0], self.lives.nodes()),
        }
    }

    /// The nodes that ran when these units ended: "all 5 nodes", or "all running nodes" if one was down.
    fn describe_running(&self, units: &[&Unit<'_>]) -> String {
        let nodes = self.lives.nodes() as usize;
        let ends = units.iter().filter_map(|unit| unit.end);
        match distinct(ends.map(|end| self.lives.running(end.event).count()))[..] {
            [1] => String::from("the only running node"),
            [2] if nodes == 2 => String::from("both nodes"),
            [running] if running == nodes => format!("all {nodes} nodes"),
            _ => String::from("all running nodes"),
        }
    }
}

/// The template of a mark's step. A step with a *choice* has three, depending on what its node has learned in an earlier step.
///
/// A proposer in phase 2 proposes its own value if no promise has reported one (`if_none`), and must propose a reported value
/// (`if_same`). The step's own sentence is for a proposer that ignores what was reported.
pub(super) fn sentence(unit: &Unit<'_>, mark: &Mark) -> &'static str {
    let step = mark.taken.step;
    let own = step.sentence.unwrap_or_default();
    let Some(choice) = step.choice else { return own };
    let earlier = unit.marks.iter().copied().take_while(|other| !std::ptr::eq(*other, mark));
    let learned: Vec<&Mark> = earlier
        .filter(|other| other.node == mark.node && other.taken.step == choice.step)
        .collect();
    if learned.is_empty() {
        choice.if_none
    } else if learned.iter().any(|other| other.taken.text == mark.taken.text) {
        choice.if_same
    } else {
        own
    }
}

/// The nodes that have opened any of these units.
pub(super) fn owners(units: &[&Unit<'_>]) -> Vec<NodeId> {
    distinct(units.iter().flat_map(|unit| unit.owners()))
}

/// The texts of these marks, in the order of their nodes: "154, 74 and 43". A long list ends with "and 12 more".
fn list_texts(marks: &[&Mark]) -> String {
    let mut marks = marks.to_vec();
    marks.sort_by_key(|mark| mark.node);
    let mut texts: Vec<String> =
        marks.iter().take(MAX_TEXTS).map(|mark| mark.taken.text.to_string()).collect();
    if marks.len() > MAX_TEXTS {
        texts.push(format!("{} more", grouped((marks.len() - MAX_TEXTS) as u64)));
    }
    joined(&texts, "and")
}

/// How often each text occurs among the nodes that took a step: ` (12 by rumor, 3 by anti-entropy)`.
fn tally_texts(marks: &[&Mark]) -> String {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    let mut nodes = BTreeSet::new();
    for mark in marks {
        // A node takes the step again after it has lost its disk. Only its first mark counts.
        let is_first_of_node = nodes.insert(mark.node);
        if is_first_of_node && !mark.taken.text.is_empty() {
            *counts.entry(&mark.taken.text).or_default() += 1;
        }
    }
    let mut counts: Vec<(&str, u64)> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let parts: Vec<String> =
        counts.iter().map(|(text, count)| format!("{} {text}", grouped(*count))).collect();
    in_brackets(&parts)
}

/// ` (a, b)`, or nothing if there are no parts.
pub(super) fn in_brackets(parts: &[String]) -> String {
    if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
}
