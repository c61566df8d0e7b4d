//! The groups of a scenario: which nodes run which program, and which faults they get.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::groups::{Groups, NodeGroup};
use orrery_sim::ledger::{Family, Group as Faults};
use orrery_sim::registration::FaultModel;
use orrery_sim::suggest::did_you_mean;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::definition::NODES;
use crate::parameters::{Parameters, Words};

/// The faults that strike single nodes, by their words in `faults`.
const FAULTS: [(&str, Faults); 6] = [
    ("crash", Faults::Crash),
    ("pause", Faults::Pause),
    ("clock", Faults::Clock),
    ("disk", Faults::Disk),
    ("wipe", Faults::Amnesia),
    ("rot", Faults::Rot),
];
/// A clock may stop, or run twice as fast.
const ANY_DRIFT_PPB: u64 = 1_000_000_000;
/// The key of `config` that tells a node the name of its group.
pub(crate) const OWN_GROUP: &str = "group";
/// The key of `config` that tells it the nodes of each group.
pub(crate) const ALL_GROUPS: &str = "groups";

/// Nodes that run the same program.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Group {
    /// Its name. Several nodes are called NAME1, NAME2 and so on.
    pub name: String,
    /// The number of its nodes; 1 if absent.
    pub count: Option<u32>,
    /// Their program; the `command` of the scenario if absent.
    pub command: Option<Words>,
    /// The folder in which the files of that command are; that of the scenario if absent.
    pub folder: Option<String>,
    /// A table whose keys replace those of `config`.
    pub config: Option<Map<String, Json>>,
    /// The random faults that its nodes may get: crash, pause, clock, disk, wipe, rot; all if absent.
    pub faults: Option<Vec<String>>,
    /// How many of its nodes random faults may take down at once; a minority, and at least one, if absent.
    pub down_at_most: Option<u32>,
    /// For `linux`: when a command that has ended is started again; as in the scenario if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub supervisor: Option<Policy>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub(crate) enum Policy {
    #[default]
    None,
    OnFailure,
    Always,
}

impl Group {
    fn count(&self) -> u32 {
        self.count.unwrap_or(1)
    }

    fn tolerates(&self, family: Family) -> bool {
        let Some(words) = &self.faults else { return true };
        let mut named = FAULTS.iter().filter(|(word, _)| words.iter().any(|it| it == word));
        named.any(|(_, faults)| family.traits().group == Some(*faults))
    }

    fn for_engine(&self) -> NodeGroup {
        let mut group = NodeGroup::default();
        group.name.clone_from(&self.name);
        group.count = self.count();
        group.is_numbered = group.count > 1;
        group.families = Family::ALL.into_iter().filter(|it| self.tolerates(*it)).collect();
        group.down_at_most = self.down_at_most.unwrap_or(minority(group.count).max(1));
        group.drift_ppb = ANY_DRIFT_PPB;
        group
    }

    /// How many of its nodes may stay down while the others must make progress. One must remain.
    fn spare_nodes(&self) -> u32 {
        if !self.tolerates(Family::Crash) {
            return 0;
        }
        self.down_at_most.unwrap_or(minority(self.count())).min(self.count() - 1)
    }

    fn check(&self) -> Result<(), String> {
        let name = &self.name;
        if self.count() > NODES {
            return Err(format!("the `count` of `{name}` is too large: write at most {NODES}"));
        }
        if self.command.is_none() && self.folder.is_some() {
            return Err(format!("`{name}` has a `folder`, but no command of its own: give it one"));
        }
        let known = FAULTS.map(|(word, _)| word);
        if let Some(word) = self.faults.iter().flatten().find(|it| !known.contains(&it.as_str())) {
            return Err(format!(
                "the `faults` of `{name}` cannot have `{word}`: {}\nall groups share the network, whose faults `swarm` sets",
                did_you_mean(word, &known, "faults of nodes")
            ));
        }
        let takes_down = self.faults.iter().flatten().any(|word| word == "crash" || word == "wipe");
        if takes_down && self.down_at_most == Some(0) {
            return Err(format!(
                "the `down_at_most` of `{name}` rules out its faults: write at least 1"
            ));
        }
        Ok(())
    }
}

const fn minority(nodes: u32) -> u32 {
    nodes.saturating_sub(1) / 2
}

impl Parameters {
    pub(crate) fn node_groups(&self) -> Groups {
        self.groups.iter().map(Group::for_engine).collect::<Vec<_>>().into()
    }

    pub(crate) fn group_of(&self, node: NodeId) -> Option<&Group> {
        let mut last = 0;
        self.groups.iter().find(|group| {
            last += group.count();
            node.0 <= last
        })
    }

    /// The command of a node, and the folder of its files.
    pub(crate) fn program_of(&self, node: NodeId) -> (Option<&Words>, Option<&str>) {
        match self.group_of(node) {
            Some(Group { command: Some(words), folder, .. }) => (Some(words), folder.as_deref()),
            _ => (self.command.as_ref(), self.folder.as_deref()),
        }
    }

    /// The nodes of each group, as `name_of` calls them.
    pub(crate) fn members(
        &self,
        name_of: impl Fn(NodeId) -> String,
    ) -> BTreeMap<String, Vec<String>> {
        let members = |group: &NodeGroup| group.nodes().map(&name_of).collect();
        self.node_groups().all().iter().map(|group| (group.name.clone(), members(group))).collect()
    }

    pub(crate) fn check_groups(&self) -> Result<(), String> {
        let Some(first) = self.groups.first() else { return Ok(()) };
        self.groups.iter().try_for_each(Group::check)?;
        self.node_groups().check()?;
        if self.lab_part().is_some() {
            return Err("a Go lab has groups of its own: leave `groups` out".into());
        }
        if self.node_configs.is_some() {
            return Err("`node_configs` contradicts `groups`: give each group a `config`".into());
        }
        if self.command.is_some() && self.groups.iter().all(|group| group.command.is_some()) {
            return Err(format!(
                "no node would run `command`, because each group has its own: set that of a group, as in `groups.{}.command`",
                first.name
            ));
        }
        let configs = self.groups.iter().flat_map(|group| &group.config).chain(&self.config);
        match configs.flat_map(Map::keys).find(|key| *key == OWN_GROUP || *key == ALL_GROUPS) {
            Some(key) => Err(format!("Orrery sets `config.{key}` for groups: rename your key")),
            None => Ok(()),
        }
    }

    pub(crate) fn check_node_count(&self, nodes: u32) -> Result<(), String> {
        let total: u32 = self.groups.iter().map(Group::count).sum();
        if self.groups.is_empty() || nodes == total {
            return Ok(());
        }
        Err(format!("`nodes` is {nodes}, but the groups have {total}: set the `count` of a group"))
    }

    /// What a program tolerates is unknown, so a swarm draws whatever its scenario names.
    pub(crate) fn fault_model(&self, nodes: u32) -> FaultModel {
        let mut model = FaultModel {
            families: Family::ALL.to_vec(),
            down_at_most: minority(nodes).max(1),
            drift_ppb: ANY_DRIFT_PPB,
            bears_harsh: true,
        };
        let groups = self.node_groups();
        if !groups.is_empty() {
            model.families.retain(|family| groups.all().iter().any(|it| it.tolerates(*family)));
            model.down_at_most = groups.all().iter().map(|it| it.down_at_most.min(it.count)).sum();
        }
        model
    }

    /// Whether these nodes must make progress without the others.
    pub(crate) fn is_core(&self, nodes: u32, set: &[NodeId]) -> bool {
        if self.groups.is_empty() {
            return 2 * set.len() > nodes as usize;
        }
        self.groups.iter().zip(self.node_groups().all()).all(|(group, members)| {
            let missing = members.nodes().filter(|id| !set.contains(id));
            missing.count() <= group.spare_nodes() as usize
        })
    }
}

/// Writes into `parameters` that a group has so many nodes.
pub(crate) fn resize(parameters: &mut Json, name: &str, count: u32) {
    let mut groups = parameters["groups"].as_array_mut().into_iter().flatten();
    if let Some(group) = groups.find(|group| group["name"] == name) {
        group["count"] = count.into();
    }
}
