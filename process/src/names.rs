//! The names by which programs know nodes, clients and services.

use orrery_maelstrom::Services;
use orrery_sim::{ClientId, NodeId};

use crate::wire::{ORRERY, SETUP};

/// What a name stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Address {
    Orrery,
    Setup,
    Node(NodeId),
    Client(ClientId),
    Service(&'static str),
}

/// The names in one run.
#[derive(Clone, Debug)]
pub(crate) struct Names {
    pub nodes: u32,
    pub clients: u32,
    pub has_services: bool,
    /// Whether the last node is called `n0`. Maelstrom counts from 0, and programs written for it rely on that. In this
    /// way all other nodes have the same name in the program and in the simulator.
    pub is_from_zero: bool,
}

impl Names {
    pub(crate) fn of(&self, node: NodeId) -> String {
        if self.is_from_zero { NodeId(node.0 % self.nodes) } else { node }.to_string()
    }

    /// The names of all nodes, in ascending order.
    pub(crate) fn all(&self) -> Vec<String> {
        let first = u32::from(!self.is_from_zero);
        (first..first + self.nodes).map(|number| format!("n{number}")).collect()
    }

    /// The node that runs the services.
    pub(crate) const fn services(&self) -> NodeId {
        NodeId(self.nodes + 1)
    }

    pub(crate) fn find(&self, name: &str) -> Option<Address> {
        match name {
            ORRERY => return Some(Address::Orrery),
            SETUP => return Some(Address::Setup),
            "n0" if self.is_from_zero => return Some(Address::Node(NodeId(self.nodes))),
            _ => {}
        }
        let numbered = |letter: char, last: u32| {
            name.strip_prefix(letter)?.parse().ok().filter(|number| (1..=last).contains(number))
        };
        let service =
            || Services::NAMES.into_iter().find(|service| self.has_services && *service == name);
        let node = numbered('n', self.nodes - u32::from(self.is_from_zero));
        node.map(|number| Address::Node(NodeId(number)))
            .or_else(|| numbered('c', self.clients).map(|number| Address::Client(ClientId(number))))
            .or_else(|| service().map(Address::Service))
    }

    /// All receivers, for a verdict.
    pub(crate) fn described(&self) -> String {
        let first = u32::from(!self.is_from_zero);
        let (last, services) = (first + self.nodes - 1, Services::NAMES.join(", "));
        let condition = if self.has_services { "" } else { ", with `--set services=true`" };
        format!(
            "a node from n{first} to n{last}, a client that has asked, or a service ({services}{condition})"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_node_is_found_by_its_name_and_no_other_is() {
        for (is_from_zero, missing) in [(false, "n0"), (true, "n3")] {
            let names = Names { nodes: 3, clients: 1, has_services: false, is_from_zero };
            for node in NodeId::all(3) {
                assert_eq!(names.find(&names.of(node)), Some(Address::Node(node)));
                assert!(names.all().contains(&names.of(node)));
            }
            for name in [missing, "n4", "c2", "lin-kv", "", "ü"] {
                assert_eq!(names.find(name), None, "{name}");
            }
        }
    }
}
