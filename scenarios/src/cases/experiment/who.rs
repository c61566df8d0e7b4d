//! Reads the part of a fault before its `@`: lists of nodes and roles, and the shapes of partitions.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use orrery_harness::Subject;
use orrery_sim::NodeId;
use orrery_sim::groups::Groups;
use orrery_sim::predicate::LEADER;
use orrery_sim::text::plural;
use serde_json::{Value as Json, json};

use super::fault::Fault;
use super::moments::role_at;
use crate::document::error::{Problem, Problems};
use crate::format::read::NODES_MAX;
use crate::support::algorithms::Algorithm;

pub(super) type Planned<T> = Result<T, Box<Problem>>;

const NO_EFFECT: &str = "it has no effect";

/// What the words for nodes mean in a scenario.
pub(super) struct Who<'a> {
    pub subject: Option<&'a Subject>,
    pub algorithm: Algorithm,
    pub nodes: Option<u32>,
    pub groups: Groups,
    /// The node or role that an empty list means.
    pub victim: String,
    pub aliases: &'static [(&'static str, &'static str)],
    pub problems: &'a mut Problems,
}

impl Who<'_> {
    /// The nodes and roles in a list such as `leader,n2..n4`. The reader of the plan checks that they exist.
    pub(super) fn list(&mut self, fault: &Fault, list: &str) -> Planned<Vec<String>> {
        if list.trim().is_empty() {
            return Ok(vec![self.victim.clone()]);
        }
        let mut targets = vec![];
        for word in list.split(',').map(str::trim) {
            let meant = self.word(fault, word)?.into_iter();
            targets.extend(meant.map(|it| role_at(&fault.when.begin, it, self.subject)));
        }
        // Any other role selects a further node each time.
        let mut single = targets.iter().filter(|it| *it == LEADER || it.parse::<NodeId>().is_ok());
        let mut seen = BTreeSet::new();
        if let Some(twice) = single.find(|target| !seen.insert(*target)) {
            let problem = fault.tree.problem(format!("`{list}` names {twice} twice"));
            let problem = problem.help("a list names different nodes");
            self.problems.tolerate(problem, "the repetition has no effect");
        }
        Ok(targets)
    }

    fn word(&self, fault: &Fault, word: &str) -> Planned<Vec<String>> {
        if let Ok(group) = self.groups.named(word) {
            return Ok(group.nodes().map(|id| id.to_string()).collect());
        }
        if let Some(id) = self.groups.node_named(word).or_else(|| word.parse().ok()) {
            return Ok(vec![id.to_string()]);
        }
        if number_of_node(word).is_some() {
            return Err(numbered(fault).into());
        }
        let Some(numbers) = self.range(word) else {
            let alias = self.aliases.iter().find(|it| it.0.eq_ignore_ascii_case(word));
            return Ok(vec![alias.map_or(word, |(_, target)| target).into()]);
        };
        if numbers.is_empty() {
            let help = "a range begins with its lower id, as in `n1..n4`; `--cut n4-n1` cuts the link between two nodes";
            let problem = fault.tree.problem(format!("`{word}` is none of these nodes"));
            let is_range = word.contains(['.', '-']);
            return Err(if is_range { problem.help(help) } else { problem }.into());
        }
        Ok(numbers.map(|number| NodeId(number).to_string()).collect())
    }

    /// The numbers of the nodes in a range or a share. A share has the last nodes, because `n1` often has a special task.
    fn range(&self, word: &str) -> Option<RangeInclusive<u32>> {
        if let Some((first, last)) = word.split_once("..").or(word.split_once('-')) {
            let id = |word: &str| self.groups.node_named(word).or_else(|| word.parse().ok());
            let first = id(first)?.0;
            // One node too many is enough for an error.
            let limit = first.max(self.nodes.unwrap_or(NODES_MAX) + 1);
            return Some(first..=id(last)?.0.min(limit));
        }
        let nodes = self.nodes.filter(|nodes| *nodes > 0)?;
        let count = match word.to_lowercase().as_str() {
            "all" => nodes,
            "majority" => nodes / 2 + 1,
            "half" => nodes / 2,
            "minority" => (nodes - 1) / 2,
            share => {
                let percent =
                    share.strip_suffix('%')?.parse::<u32>().ok().filter(|it| *it <= 100)?;
                (nodes * percent).div_ceil(100)
            }
        };
        Some(nodes - count + 1..=nodes)
    }

    /// The value of `cut` for a partition.
    pub(super) fn partition(&mut self, fault: &Fault) -> Planned<Json> {
        let word = fault.who.to_lowercase();
        let is_group = self.groups.named(&fault.who).is_ok();
        let (cut, fewest_nodes) = match word.as_str() {
            _ if is_group => (self.sides(fault)?, 2),
            "" | "halves" | "half" | "random" => (json!("halves"), 2),
            "minority" | "majority" => (json!("minority"), 3),
            "ring" => (json!("ring"), 4),
            "bridge" => (json!({ "bridge": "n1" }), 3),
            "all" => (json!({ "groups": self.list(fault, "all")? }), 2),
            _ if word.contains('>') => (self.one_way(fault, &fault.who)?, 2),
            _ => (self.sides(fault)?, 2),
        };
        if let Some(nodes) = self.nodes.filter(|nodes| *nodes < fewest_nodes) {
            let message = format!("this partition cuts nothing with {}", plural(nodes, "node"));
            let help = format!("it needs at least {fewest_nodes} nodes");
            self.problems.tolerate(fault.tree.problem(message).help(help), NO_EFFECT);
        }
        Ok(cut)
    }

    /// The values of `cut` for the links in `n1-n2,n3>n4`.
    pub(super) fn links(&mut self, fault: &Fault) -> Planned<Vec<Json>> {
        let mut cuts = vec![];
        for link in fault.who.split(',').map(str::trim) {
            let ends = link.split_once("<->").or(link.split_once("<>")).or(link.split_once('-'));
            cuts.push(match ends {
                _ if link.contains('>') && !link.contains('<') => self.one_way(fault, link)?,
                Some((one, other)) if !one.is_empty() && !other.is_empty() => {
                    json!({ "between": [self.list(fault, one)?, self.list(fault, other)?] })
                }
                _ => {
                    let help = "write links as `n1-n2,n3-n4`, or `n1>n2` for one direction; `--partition` cuts nodes off";
                    return Err(fault.tree.problem(format!("`{link}` is no link")).help(help).into());
                }
            });
        }
        Ok(cuts)
    }

    fn one_way(&mut self, fault: &Fault, text: &str) -> Planned<Json> {
        let (from, to) = text.split_once('>').unwrap_or((text, ""));
        if to.contains('>') {
            let help = format!("`--cut '{text}'` cuts several links");
            return Err(fault.tree.problem("a partition has only one `>`").help(help).into());
        }
        let from = self.list(fault, from.trim_end_matches('-'))?;
        let to = self.list(fault, to)?;
        if from.len() == 1 && from == to {
            let problem = fault.tree.problem(format!("`{text}` cuts nothing"));
            self.problems.tolerate(problem.help("a link joins two different nodes"), NO_EFFECT);
        }
        Ok(json!({ "from": from, "to": to }))
    }

    /// The cut between the sides in `n1,n2/n3`.
    fn sides(&mut self, fault: &Fault) -> Planned<Json> {
        let sides: Vec<&str> = fault.who.split(['/', '|', ':']).collect();
        // Numbers that add up to all nodes are the sizes of the sides, as in `3/2`.
        let sizes: Option<Vec<u16>> = sides.iter().map(|side| side.trim().parse().ok()).collect();
        let groups: Vec<Vec<String>> = match sizes {
            Some(sizes) if sizes.len() > 1 => {
                let total: u32 = sizes.iter().map(|size| u32::from(*size)).sum();
                if Some(total) != self.nodes {
                    let help =
                        "write sizes that add up to all nodes, or name the nodes, as in `n1,n2/n3`";
                    let message = format!("sides of these sizes have {}", plural(total, "node"));
                    return Err(fault.tree.problem(message).help(help).into());
                }
                let mut ids = (1..).map(|number| NodeId(number).to_string());
                sizes.into_iter().map(|size| ids.by_ref().take(size.into()).collect()).collect()
            }
            _ => sides.into_iter().map(|side| self.list(fault, side)).collect::<Planned<_>>()?,
        };
        // A single node has its own error.
        if let Some(nodes) = self.nodes.filter(|nodes| *nodes > 1)
            && groups.iter().any(|side| side.len() == nodes as usize)
        {
            let message = format!("this partition cuts nothing: one side has all {nodes} nodes");
            let help =
                "name only the nodes that are cut off; `all` cuts each node off from all others";
            self.problems.tolerate(fault.tree.problem(message).help(help), NO_EFFECT);
        }
        Ok(json!({ "groups": groups }))
    }
}

/// The number in `2` or `node2`.
fn number_of_node(word: &str) -> Option<u32> {
    word.trim().trim_start_matches("node").parse().ok()
}

/// A plain number could be a node, a count or a time, so only `node2` gets a correction.
fn numbered(fault: &Fault) -> Problem {
    const SEPARATORS: [char; 5] = [',', '/', '|', ':', '='];
    let problem = fault.tree.problem("nodes are called n1, n2 and so on");
    let problem = problem.help("write a node (`n2`), several (`n1..n3`, `40%`) or a time (`2s`)");
    let is_unclear =
        |word: &str| word.trim().parse::<u32>().is_ok() || number_of_node(word) == Some(0);
    if fault.who.split(SEPARATORS).any(is_unclear) {
        return problem;
    }
    let named = |piece: &str| match number_of_node(piece.trim_end_matches(SEPARATORS)) {
        Some(_) => piece.replacen("node", "n", 1),
        None => piece.into(),
    };
    let right: String = fault.who.split_inclusive(SEPARATORS).map(named).collect();
    problem.fix(&fault.who, &right)
}
