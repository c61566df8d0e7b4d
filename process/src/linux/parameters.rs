//! The parameters of `linux`: its own, and those that it shares with `process`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use orrery_sim::groups::Groups;
use orrery_sim::{Duration, NodeId};
use regex_lite::Regex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use super::faults::CrashKind;
use super::setup::LONGEST;
use crate::body::intern;
use crate::groups::Policy;
use crate::parameters::{Parameters as Common, Words};

/// The parameters that mean the same as in `process`.
const COMMON: &[&str] = &[
    "command",
    "folder",
    "groups",
    "memory_limit",
    "cpu_limit",
    "unreadable",
    "checker",
    "checker_folder",
    "checker_readable",
    "rules",
    "checker_config",
    "checker_sees_messages",
    "request_values",
    "equal_values",
    "replies",
    "from_replies",
    "bound_clients",
    "crash_event",
    "crash_node",
    "workload",
    "nemesis",
    "nemesis_interval",
    "settle",
    "availability",
    "consistency_models",
    "key_count",
    "max_txn_length",
    "max_writes_per_key",
];

/// The parameters of `linux`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Parameters {
    #[serde(skip)]
    pub common: Common,
    /// One command for each node, in place of `command`. The command `true` runs nothing.
    pub commands: Option<Vec<String>>,
    /// Text that is added to each node's command. An assignment passes its arguments in this way.
    pub arguments: Option<String>,
    /// A command that all machines run once, without faults. Each seed starts from the disks that it leaves.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setup: Option<String>,
    /// The simulated time that `setup` may take. The default is 60 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setup_limit: Option<Duration>,
    /// The command of a program that reads requests and prints replies, one JSON body to a line.
    pub client: Option<String>,
    /// The folder that has the files of the client. The default is the folder of the scenario.
    pub client_folder: Option<String>,
    /// With `true`, a client from another folder is out of the reach of the node's processes. This is the default only in
    /// assignments.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub isolate_client: Option<bool>,
    /// For each node, the ports of `localhost` that lead to it, as in `[[5001], [5002]]`. By default, each node has its own ports.
    pub ports: Option<Vec<Vec<u16>>>,
    /// For each node, its further host names or IPv4 addresses, as in `[["db", "10.0.0.1"], ["web"]]`.
    pub hosts: Option<Vec<Vec<String>>>,
    /// The files and folders that nodes see besides installed software and their own folder.
    pub readable: Option<Vec<PathBuf>>,
    /// For each role, a regular expression. A node takes the role when it prints a matching line. The first group is the epoch.
    pub roles: Option<BTreeMap<String, String>>,
    /// For each field of the state, a regular expression that captures its value in a printed line, or a key and a value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, String>,
    /// The largest number of machines that random faults may take down at once. The default is a minority, or all in a power failure.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub down_at_most: Option<u32>,
    /// This says when a command that has ended is started again. The default is `none`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub supervisor: Option<Policy>,
    /// The time before a supervisor starts a command again, and before the start after a termination. The default is 1 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_delay: Option<Duration>,
    /// The time from `SIGTERM` until the processes are killed. The default is 10 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grace: Option<Duration>,
    /// Each crash kills the processes (`kill`), is a power failure (`power`), or begins with `SIGTERM` (`term`). By default, the seed
    /// draws one of the first two.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash_kind: Option<CrashKind>,
    /// The rules for what survives a power failure. `posix` also loses a synced file whose folder was not synced. The default is
    /// `ext4`.
    pub file_system: Option<FileSystem>,
    /// With `true`, any read of TCP may return only a part of what has arrived.
    pub short_reads: Option<bool>,
    /// With `true`, each event lists its system calls. The run stays the same.
    pub show_calls: Option<bool>,
    /// The processor time for which a thread may run without a system call. The default is 2 s.
    pub spin_limit: Option<Duration>,
    /// The largest size of a file in MiB, without its holes. The default is 256.
    pub file_limit: Option<u32>,
    /// The largest number of processes and threads on a machine. The default is 1024.
    pub thread_limit: Option<u32>,
    /// A run with more messages than this gets the verdict unknown. By default, only an assignment limits their rate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message_budget: Option<u64>,
    /// With `true`, each run is repeated and compared, and with `false`, none is. By default, failing runs and the first seed of a
    /// sweep are repeated.
    pub verify: Option<bool>,
    /// This key has no effect, and is accepted so that files of earlier releases open.
    #[serde(skip_serializing)]
    kernel_revision: Option<u32>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub(super) enum FileSystem {
    Ext4,
    Posix,
}

impl Parameters {
    /// Reads and checks the parameters. The command may still be missing.
    pub(super) fn read(json: &Json) -> Result<Self, String> {
        let all = json.as_object().cloned().unwrap_or_default().into_iter();
        let (common, own): (Map<_, _>, Map<_, _>) =
            all.partition(|(key, _)| COMMON.contains(&&**key));
        let own = Self::deserialize(Json::from(own)).map_err(|error| error.to_string())?;
        let parameters = Self { common: Common::read(&common.into())?, ..own };
        if parameters.commands.is_some() && parameters.common.command.is_some() {
            return Err("`command` contradicts `commands`: leave one of them out".into());
        }
        let groups = &parameters.common.groups;
        if parameters.commands.is_some() && !groups.is_empty() {
            return Err("`commands` contradicts `groups`: give each group a `command`".into());
        }
        if let Some(group) = groups.iter().find(|group| group.config.is_some()) {
            return Err(format!(
                "the machines of `{}` get no `config`: pass its values in the command",
                group.name
            ));
        }
        if parameters.client.as_ref().is_some_and(|client| client.trim().is_empty()) {
            return Err("`client` is empty: write a command such as `python3 client.py`".into());
        }
        if parameters.setup.as_ref().is_some_and(|setup| setup.trim().is_empty()) {
            return Err("`setup` is empty: write a command such as `sh setup.sh`".into());
        }
        if parameters.setup_limit.is_some_and(|limit| limit > LONGEST) {
            return Err(format!("`setup_limit` is too long: write at most {LONGEST}"));
        }
        if parameters.restart_delay == Some(Duration::ZERO) {
            return Err("`restart_delay` is zero, so a failing command would stop the time: write at least `1ms`".into());
        }
        if parameters.down_at_most == Some(0) {
            return Err("`down_at_most` rules out all crashes: write at least 1".into());
        }
        if let Some(port) = repeated(parameters.ports.as_deref()) {
            return Err(format!("the port {port} stands twice in `ports`: give it to one node"));
        }
        if let Some(host) = repeated(parameters.hosts.as_deref()) {
            return Err(format!("`{host}` stands twice in `hosts`: give it to one node"));
        }
        if let Some(host) = parameters.hosts.iter().flatten().flatten().find(|it| !is_host(it)) {
            return Err(format!(
                "`{host}` cannot stand in `hosts`: write a name such as `db1`, or an address such as `10.0.0.1`"
            ));
        }
        parameters.role_patterns()?;
        super::fields::patterns(&parameters.fields)?;
        Ok(parameters)
    }

    pub(super) fn to_json(&self) -> Result<Json, String> {
        let common = serde_json::to_value(&self.common).map_err(|error| error.to_string())?;
        let mut all = serde_json::to_value(self).map_err(|error| error.to_string())?;
        for key in COMMON {
            // An empty list of groups is left out, and null would be no list.
            if *key != "groups" || !self.common.groups.is_empty() {
                all[key] = common[key].clone();
            }
        }
        Ok(all)
    }

    pub(super) fn schema() -> Json {
        let common = schemars::schema_for!(Common).to_value();
        let mut all = schemars::schema_for!(Self).to_value();
        for key in COMMON {
            all["properties"][key] = common["properties"][key].clone();
        }
        for (name, definition) in common["$defs"].as_object().into_iter().flatten() {
            if all["properties"].to_string().contains(&format!("/{name}\"")) {
                all["$defs"][name] = definition.clone();
            }
        }
        all
    }

    /// The line that the shell of a node runs.
    pub(super) fn command_of(&self, node: NodeId) -> Result<String, String> {
        let command = match (&self.commands, self.common.program_of(node).0) {
            (Some(commands), _) => commands.get(node.index()).cloned().ok_or_else(|| {
                format!("`commands` has none for {node}: write one for each node, and `true` for a node that only runs the client")
            })?,
            (None, Some(Words::Joined(line))) => line.clone(),
            (None, Some(Words::List(words))) => {
                shlex::try_join(words.iter().map(String::as_str)).map_err(|error| error.to_string())?
            }
            (None, None) => String::new(),
        };
        let groups = self.common.node_groups();
        if command.trim().is_empty() {
            let node = groups.name_of(node);
            return Err(format!(
                "{node} has no command: write one such as `command = \"python3 server.py\"`. `orrery new server mine` writes an example"
            ));
        }
        let line = format!("{} {}", command.trim(), self.arguments.as_deref().unwrap_or_default());
        Ok(for_node(line.trim_end(), node, &groups))
    }

    pub(super) fn role_patterns(&self) -> Result<Vec<(&'static str, Regex)>, String> {
        let mut patterns = vec![];
        for (role, pattern) in self.roles.iter().flatten() {
            let pattern = Regex::new(pattern).map_err(|error| {
                format!("the pattern of the role `{role}` is no regular expression: {error}")
            })?;
            patterns.push((intern(&role.to_lowercase()), pattern));
        }
        Ok(patterns)
    }
}

/// Replaces `{n}` by the number of the node, which counts within its group. `${n}` belongs to the shell.
pub(super) fn for_node(command: &str, node: NodeId, groups: &Groups) -> String {
    let first = groups.of(node).and_then(|group| group.nodes().next()).unwrap_or(NodeId(1));
    let number = (node.0 - first.0 + 1).to_string();
    let parts = command.split("${n}").map(|part| part.replace("{n}", &number));
    parts.collect::<Vec<_>>().join("${n}")
}

fn is_host(name: &str) -> bool {
    let is_plain =
        name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter));
    is_plain && !name.is_empty() && name != "localhost"
}

fn repeated<T: Ord>(lists: Option<&[Vec<T>]>) -> Option<&T> {
    let mut seen = BTreeSet::new();
    lists?.iter().flatten().find(|item| !seen.insert(*item))
}
