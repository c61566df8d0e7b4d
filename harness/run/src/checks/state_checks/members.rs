//! The members of a cluster, as its nodes list them in the fields that a test or scenario names.

use std::collections::BTreeSet;

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::LEADER;
use orrery_sim::{Node, NodeId, Value, World};

use super::fields;

type Nodes = BTreeSet<NodeId>;

/// The nodes that are up, and can reach each other.
#[derive(Clone, Copy)]
pub struct Cluster<'a> {
    /// The world that has the nodes.
    pub world: &'a World<AnyNode>,
    /// The fields that list the members. Without any, all nodes are members.
    pub fields: &'a [String],
    /// The nodes that are cut off for good.
    pub outside: &'a [NodeId],
}

impl<'a> Cluster<'a> {
    pub(super) fn node(self, id: NodeId) -> Option<&'a AnyNode> {
        let exists = (1..=self.world.node_count()).contains(&id.0);
        if exists && !self.outside.contains(&id) { self.world.node(id) } else { None }
    }

    fn up(self) -> impl Iterator<Item = &'a AnyNode> {
        NodeId::all(self.world.node_count()).filter_map(move |id| self.node(id))
    }

    /// All members that `node` knows of. `None` if it lists none.
    fn view(self, node: &AnyNode) -> Option<Nodes> {
        let lists = self.fields.iter().filter_map(|field| list(node, field).ok());
        Some(lists.flatten().collect::<Nodes>()).filter(|view| !view.is_empty())
    }

    /// The members according to the latest leader. Without one, the list with which the largest share of its own nodes agrees:
    /// a removed node may never learn of its removal.
    pub fn members(self) -> Nodes {
        let leader = self.up().filter(|node| node.role() == LEADER).max_by_key(|node| node.epoch());
        let agreement = |view: &Nodes| {
            let views = view.iter().filter_map(|id| self.view(self.node(*id)?));
            1_000 * views.filter(|other| other == view).count() / view.len()
        };
        leader
            .and_then(|leader| self.view(leader))
            .or_else(|| self.up().filter_map(|node| self.view(node)).max_by_key(agreement))
            .unwrap_or_else(|| NodeId::all(self.world.node_count()).collect())
    }

    /// Whether a majority of every list at every node is up, because it is unknown which of them will prevail. Wrong members
    /// excuse no stall while all nodes are up.
    pub(crate) fn has_majority(self) -> bool {
        if self.up().count() == self.world.node_count() as usize {
            return true;
        }
        let mut has_list = false;
        for node in self.up() {
            for field in self.fields {
                let Ok(members) = list(node, field) else { return false };
                let up = members.iter().filter(|id| self.node(**id).is_some()).count();
                if !members.is_empty() && 2 * up <= members.len() {
                    return false;
                }
                has_list |= !members.is_empty();
            }
        }
        has_list
    }
}

/// The nodes in a list, among the keys of a map, or in a text. A number stands for the node with that number.
pub(super) fn list(node: &AnyNode, field: &str) -> Result<Nodes, String> {
    let value = fields::value(node, field)?;
    let nodes: Option<Nodes> = match &value {
        Value::Null => Some(Nodes::new()),
        Value::List(items) => items.iter().map(id_of).collect(),
        Value::Map(pairs) => pairs.iter().map(|(key, _)| id_of(key)).collect(),
        Value::Text(text) => {
            let words = text.split(|letter: char| !letter.is_alphanumeric());
            words.filter(|word| !word.is_empty()).map(parse).collect()
        }
        _ => None,
    };
    nodes.ok_or_else(|| format!("`{field}` must list nodes, but is {}", fields::quoted(&value)))
}

fn id_of(value: &Value) -> Option<NodeId> {
    match value {
        Value::Id(_, number) | Value::Int(number) => u32::try_from(*number).ok().map(NodeId),
        Value::Text(text) => parse(text),
        _ => None,
    }
}

fn parse(text: &str) -> Option<NodeId> {
    text.parse().ok().or_else(|| text.parse().ok().map(NodeId))
}
