//! The names that a protocol's parts give to its nodes: `web` for all nodes of a part, and `web[2]` for its second one.

use orrery_harness::Subject;
use orrery_run::protocol::Definition;
use orrery_sim::NodeId;
use orrery_sim::groups::Groups;
use orrery_sim::suggest::did_you_mean;

use crate::document::error::Problems;
use crate::document::tree::Tree;

use super::fields::{node, one_or_more};

/// The name and the number of nodes of each part. Groups are parts whose nodes have names too.
pub(crate) struct Parts(Vec<(String, u32)>, Groups);

impl Parts {
    pub(super) const NONE: &Self = &Self(Vec::new(), Groups::NONE);

    /// The parts that the parameters describe; `None` if the protocol is unknown or cannot read them.
    pub(super) fn of(parameters: &Tree, subject: Option<&Subject>) -> Option<Self> {
        let (subject, mut json) = (subject?, parameters.to_json());
        let definition = subject.definition();
        // An unknown parameter is reported once, and not again for each name of a part.
        let known = subject.parameter_names();
        json.as_object_mut()?.retain(|key, _| known.contains(key));
        let definition = definition.with(&json).ok()?;
        Some(
            Self::of_groups(&*definition).unwrap_or_else(|| Self(definition.parts(), Groups::NONE)),
        )
    }

    /// The groups of a test, if it has any.
    pub(super) fn of_groups(definition: &dyn Definition) -> Option<Self> {
        let groups = definition.groups();
        if groups.is_empty() {
            return None;
        }
        Some(Self(groups.all().iter().map(|it| (it.name.clone(), it.count)).collect(), groups))
    }

    pub(super) const fn groups(&self) -> &Groups {
        &self.1
    }

    /// The number of nodes in all parts, if there are any.
    pub(super) fn total(&self) -> Option<u32> {
        self.0.iter().map(|(_, count)| *count).reduce(u32::saturating_add)
    }

    /// What to write for a name that no part has, if there are parts.
    pub(super) fn hint(&self, written: &str) -> Option<String> {
        let names: Vec<&str> = self.0.iter().map(|(name, _)| name.as_str()).collect();
        let what = if self.1.is_empty() { "parts" } else { "groups" };
        (!names.is_empty()).then(|| did_you_mean(written, &names, what))
    }

    /// The nodes that `tree` names; `None` if it names no part. A wrong number is reported, and names no node.
    pub(super) fn named(&self, tree: &Tree, problems: &mut Problems) -> Option<Vec<NodeId>> {
        let written =
            tree.as_text().map(str::trim).filter(|text| text.parse::<NodeId>().is_err())?;
        if let Some(id) = self.1.node_named(written) {
            return Some(vec![id]);
        }
        let numbered = written.strip_suffix(']').and_then(|rest| rest.split_once('['));
        let name = numbered.map_or(written, |(name, _)| name);
        let index = self.0.iter().position(|(known, _)| known == name)?;
        let before = self.0[..index].iter().map(|(_, count)| *count).fold(0, u32::saturating_add);
        let (count, id) = (self.0[index].1, |number| NodeId(before.saturating_add(number)));
        let Some((_, number)) = numbered else { return Some((1..=count).map(id).collect()) };
        let number = number.parse().ok().filter(|number| (1..=count).contains(number));
        if number.is_none() {
            let help = format!("its nodes are `{name}[1]` to `{name}[{count}]`");
            problems.push(tree.problem(format!("`{name}` has no node `{written}`")).help(help));
        }
        Some(number.map(id).into_iter().collect())
    }

    /// A node, a part, or a list of these.
    pub(super) fn nodes(
        &self,
        tree: &Tree,
        nodes: Option<u32>,
        problems: &mut Problems,
    ) -> Vec<NodeId> {
        let mut all = vec![];
        for tree in one_or_more(tree) {
            let word = tree.as_text().filter(|text| text.trim().parse::<NodeId>().is_err());
            if let Some(named) = self.named(tree, problems) {
                all.extend(named);
            } else if let Some((word, hint)) = word.zip(word.and_then(|word| self.hint(word))) {
                problems.push(tree.problem(format!("`{word}` is not a node")).help(hint));
            } else {
                all.extend(node(tree, nodes, problems));
            }
        }
        all
    }
}
