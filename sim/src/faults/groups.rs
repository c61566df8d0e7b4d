//! Named groups of nodes: their members, the names of these, and the faults that each group tolerates.
//!
//! Runs and files keep ids such as `n4`. A name such as `broker2` replaces the id only in texts for people, so no digest depends on it.

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::faults::ledger::{Family, Group};
use crate::faults::predicate::LEADER;
use crate::support::id::NodeId;
use crate::support::suggest::{closest, did_you_mean};

/// Nodes of one kind, with consecutive ids. A file keeps only what their names need.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeGroup {
    /// Its name, such as `broker`.
    pub name: String,
    /// The number of its nodes.
    pub count: u32,
    /// Whether the names of its nodes end with their numbers, as in `broker2`.
    pub is_numbered: bool,
    /// The faults that searches may give to its nodes.
    #[serde(skip)]
    pub families: Vec<Family>,
    /// How many of its nodes may be down at once.
    #[serde(skip)]
    pub down_at_most: u32,
    /// The largest drift of their clocks, in parts per billion.
    #[serde(skip)]
    pub drift_ppb: u64,
    /// The number of nodes in earlier groups.
    #[serde(skip)]
    before: u32,
}

impl NodeGroup {
    /// Its nodes, in order.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + Clone + use<> {
        let before = self.before;
        (1..=self.count).map(move |number| NodeId(before.saturating_add(number)))
    }

    /// Whether `id` is one of its nodes.
    pub const fn contains(&self, id: NodeId) -> bool {
        id.0 > self.before && id.0 - self.before <= self.count
    }

    /// Whether a fault of this family may strike its nodes. Faults of the network strike all groups.
    pub fn tolerates(&self, family: Family) -> bool {
        let traits = family.traits();
        match traits.group {
            None | Some(Group::Message | Group::Partition) => true,
            // A node may have stopped itself.
            _ if family == Family::Restart => true,
            _ if traits.takes_node_away && self.down_at_most == 0 => false,
            _ => self.families.contains(&family),
        }
    }

    fn node_named(&self, name: &str) -> Option<NodeId> {
        let number: u32 = match name.strip_prefix(&self.name)? {
            "" if !self.is_numbered => 1,
            digits => digits.parse().ok()?,
        };
        Some(NodeId(self.before.checked_add(number)?)).filter(|id| self.contains(*id))
    }
}

/// The groups of a run. Most runs have none. Copies share them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<NodeGroup>", into = "Vec<NodeGroup>")]
pub struct Groups(Option<Arc<[NodeGroup]>>);

impl From<Vec<NodeGroup>> for Groups {
    /// The first group begins at `n1`.
    fn from(mut groups: Vec<NodeGroup>) -> Self {
        if groups.is_empty() {
            return Self::NONE;
        }
        let mut nodes = 0;
        for group in &mut groups {
            group.before = nodes;
            nodes = nodes.saturating_add(group.count);
        }
        Self(Some(groups.into()))
    }
}

impl From<Groups> for Vec<NodeGroup> {
    fn from(groups: Groups) -> Self {
        groups.all().to_vec()
    }
}

impl Groups {
    /// Those of a run whose nodes are all alike.
    pub const NONE: Self = Self(None);

    /// Whether there are none.
    #[inline]
    pub const fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// All of them, in the order of their nodes.
    pub fn all(&self) -> &[NodeGroup] {
        self.0.as_deref().unwrap_or_default()
    }

    /// Checks that each group has nodes, and that each node has a name of its own.
    ///
    /// # Errors
    /// What is wrong, and how to correct it.
    pub fn check(&self) -> Result<(), String> {
        for (index, NodeGroup { name, count, .. }) in self.all().iter().enumerate() {
            if self.all()[..index].iter().any(|earlier| earlier.name == *name) {
                return Err(format!("two groups are called `{name}`: rename one"));
            }
            if *count == 0 {
                return Err(format!(
                    "the group `{name}` has no nodes: give it one, or leave it out"
                ));
            }
        }
        self.all().iter().try_for_each(|group| check_names(group, self))
    }

    /// The group of a node.
    pub fn of(&self, id: NodeId) -> Option<&NodeGroup> {
        self.all().iter().find(|group| group.contains(id))
    }

    /// The group with this name.
    ///
    /// # Errors
    /// If there is none.
    pub fn named(&self, name: &str) -> Result<&NodeGroup, String> {
        if let Some(group) = self.all().iter().find(|group| group.name == name) {
            return Ok(group);
        }
        let names: Vec<&str> = self.all().iter().map(|group| group.name.as_str()).collect();
        let help = if names.is_empty() {
            "begin the test with `sweep_groups`, and add it with `.group`".into()
        } else {
            did_you_mean(name, &names, "groups")
        };
        Err(format!("there is no group `{name}`: {help}"))
    }

    /// The node with a name such as `store` or `broker2`.
    pub fn node_named(&self, name: &str) -> Option<NodeId> {
        self.all().iter().find_map(|group| group.node_named(name))
    }

    /// The name of a node, or its id if it has no group.
    pub fn name_of(&self, id: NodeId) -> String {
        match self.of(id) {
            Some(group) if group.is_numbered => format!("{}{}", group.name, id.0 - group.before),
            Some(group) => group.name.clone(),
            None => id.to_string(),
        }
    }

    /// Whether a fault of this family may strike the node.
    pub fn tolerates(&self, id: NodeId, family: Family) -> bool {
        self.of(id).is_none_or(|group| group.tolerates(family))
    }

    /// Whether the group of `id` keeps its limit if this node goes down too.
    pub fn can_spare(&self, id: NodeId, is_down: &dyn Fn(NodeId) -> bool) -> bool {
        self.of(id).is_none_or(|group| {
            let down = group.nodes().filter(|other| *other != id && is_down(*other));
            down.count() < group.down_at_most as usize
        })
    }

    /// `text` for people: each id such as `n3` becomes the name of its node.
    pub fn with_names<'t>(&self, text: &'t str) -> Cow<'t, str> {
        self.replace_words(text, &|_, word| {
            let id = NodeId(word.strip_prefix('n')?.parse().ok()?);
            self.of(id).map(|_| self.name_of(id))
        })
    }

    /// A predicate for its parser: each name of a node becomes its id, and the group after `id in` a list of ids.
    pub fn with_ids<'t>(&self, text: &'t str) -> Cow<'t, str> {
        self.replace_words(text, &|before, word| self.ids_after(before, word))
    }

    /// Like [`with_ids`](Self::with_ids). Blanks keep the columns, at which errors point.
    pub fn with_padded_ids<'t>(&self, text: &'t str) -> Cow<'t, str> {
        self.replace_words(text, &|before, word| {
            Some(format!("{:>width$}", self.ids_after(before, word)?, width = word.len()))
        })
    }

    fn ids_after(&self, before: &str, word: &str) -> Option<String> {
        // A word after a dot is a field, even if a node has that name.
        if before.ends_with('.') {
            return None;
        }
        let earlier = before.rsplit([' ', '(', '.']).filter(|word| !word.is_empty());
        if earlier.take(2).eq(["in", "id"])
            && let Ok(group) = self.named(word)
        {
            let ids: Vec<String> = group.nodes().map(|id| id.to_string()).collect();
            return Some(format!("[{}]", ids.join(", ")));
        }
        Some(self.node_named(word)?.to_string())
    }

    /// What to write in place of a role that is nearly the name of a node. A test declares no roles, so any other word may be one.
    pub fn correction_of(&self, role: &str) -> Option<String> {
        if role == LEADER {
            return None;
        }
        let word = role.trim_end_matches(|sign: char| sign.is_ascii_digit());
        let group = self.named(closest(word, self.all().iter().map(|it| &it.name))?).ok()?;
        let first = self.name_of(group.nodes().next()?);
        Some(match group.count {
            1 => format!("did you mean `{first}`?"),
            count => format!("name one node, from `{first}` to `{}{count}`", group.name),
        })
    }

    /// `replace` gets the text before each word, and the word. What stands in quotes is the user's text, and stays.
    fn replace_words<'t>(
        &self,
        text: &'t str,
        replace: &dyn Fn(&str, &str) -> Option<String>,
    ) -> Cow<'t, str> {
        if self.is_empty() {
            return text.into();
        }
        let ends_word = |sign: char| !sign.is_alphanumeric() && sign != '_';
        let mut result = String::new();
        let mut is_quoted = false;
        for piece in text.split_inclusive(ends_word) {
            let word = piece.trim_end_matches(ends_word);
            let is_escaped = word.is_empty() && result.ends_with('\\') && !result.ends_with("\\\\");
            let replacement = if is_quoted { None } else { replace(&result, word) };
            result.push_str(replacement.as_deref().unwrap_or(word));
            result.push_str(&piece[word.len()..]);
            if piece.ends_with('"') && !is_escaped {
                is_quoted = !is_quoted;
            }
        }
        result.into()
    }
}

/// The name of each node must be one word, and mean nothing else.
fn check_names(group: &NodeGroup, groups: &Groups) -> Result<(), String> {
    let name = &group.name;
    let is_word = name.len() > 1
        && name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_');
    if !is_word {
        return Err(format!(
            "`{name}` cannot name a group: write at least two ASCII letters, digits or `_`, with a letter first"
        ));
    }
    let looks_like_id = matches!(name.trim_end_matches(|it: char| it.is_ascii_digit()), "n" | "c");
    if looks_like_id || group.nodes().any(|id| groups.node_named(&groups.name_of(id)) != Some(id)) {
        return Err(format!(
            "the nodes of `{name}` would have the names of other nodes or of clients: rename it"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn groups() -> Groups {
        let group = |name: &str, count| NodeGroup {
            name: name.into(),
            count,
            is_numbered: count > 1,
            ..NodeGroup::default()
        };
        vec![group("store", 1), group("broker", 2)].into()
    }

    #[test]
    fn only_whole_ids_outside_of_quotes_get_names() {
        assert_eq!(
            groups().with_names(r#"n1>n3#2 2.n2 "n1 \" n2" n4 n12 in1 n1_a n1"#),
            r#"store>broker2#2 2.broker1 "n1 \" n2" n4 n12 in1 n1_a store"#
        );
    }

    #[test]
    fn a_group_after_id_in_becomes_its_ids() {
        assert_eq!(
            groups().with_ids("any(id in broker) or from.id in store or paid in broker"),
            "any(id in [n2, n3]) or from.id in [n1] or paid in broker"
        );
    }

    #[test]
    fn names_become_ids_in_the_same_columns() {
        assert_eq!(
            groups().with_padded_ids(r#"broker2.store = "store" or store.up or broker3 or broker"#),
            r#"     n3.store = "store" or    n1.up or broker3 or broker"#
        );
    }
}
