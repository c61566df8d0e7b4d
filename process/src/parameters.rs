//! The parameters of the protocol. Those of workloads have Maelstrom's names.

use std::path::{Path, PathBuf};

use orrery_maelstrom::{Test, Topology, Workload};
#[cfg(target_family = "wasm")]
use orrery_sandbox::page::locate;
use orrery_sandbox::{Launch, Limits, Reads};
use orrery_sim::{Duration, Millionths, NodeId, Probability};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::clients::RequestValues;
use crate::from_replies::FromReplies;
use crate::groups::{ALL_GROUPS, Group, OWN_GROUP};
use crate::names::Names;
use crate::phases::{Distribution, Nemesis};
use crate::program::Command;

/// The files that make a program in Python or Node.js take turns.
const ADAPTER: [(&str, &str); 10] = [
    ("sitecustomize.py", include_str!("../adapter/sitecustomize.py")),
    ("orrery_asyncio.py", include_str!("../adapter/orrery_asyncio.py")),
    ("orrery_threads.py", include_str!("../adapter/orrery_threads.py")),
    ("orrery_turns.py", include_str!("../adapter/orrery_turns.py")),
    ("orrery_calls.cjs", include_str!("../adapter/orrery_calls.cjs")),
    ("orrery_streams.cjs", include_str!("../adapter/orrery_streams.cjs")),
    ("orrery_threads.cjs", include_str!("../adapter/orrery_threads.cjs")),
    ("orrery_random.cjs", include_str!("../adapter/orrery_random.cjs")),
    ("orrery_time.cjs", include_str!("../adapter/orrery_time.cjs")),
    ("orrery_turns.cjs", include_str!("../adapter/orrery_turns.cjs")),
];

/// The Python module for checkers.
const CHECKER: [(&str, &str); 1] =
    [("orrery_checker.py", include_str!("../libraries/python/orrery_checker.py"))];

/// The parameters of `process`. Absent ones stay absent, so that written scenarios are short.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Parameters {
    /// The program that each node runs, with its arguments.
    pub command: Option<Words>,
    /// The folder that has the files of the command. The default is the folder of the scenario.
    pub folder: Option<String>,
    /// The groups of nodes, each with its own program and faults, as in the top-level key `groups`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<Group>,
    /// A table of your own, which each node that takes turns gets in its `init` message.
    pub config: Option<Map<String, Json>>,
    /// One table for each of n1, n2 and so on, whose keys replace those of `config`. A list that is too short is repeated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_configs: Option<Vec<Map<String, Json>>>,
    /// With `true`, an unmodified node for Maelstrom in Python, Node.js or Go runs in simulated time.
    pub turns: Option<bool>,
    /// The part of MIT's Raft lab whose rules apply. The command is then the folder of a solution.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub raft_lab: Option<crate::lab::Part>,
    /// The part of MIT's key/value labs whose rules apply. The command is then the folder of a solution.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kv_lab: Option<crate::lab::Part>,
    /// With `true`, the program is not offered turns, and runs in real time, as under Maelstrom.
    pub real_time: Option<bool>,
    /// With `true`, one more node runs Maelstrom's services lin-kv, seq-kv, lww-kv and lin-tso. This is the default if there is a
    /// workload.
    pub services: Option<bool>,
    /// With `true`, the turns of each run are taken again and compared, to check that the nodes are deterministic. This is the
    /// default.
    pub verify: Option<bool>,
    /// The real time for which a handler may compute or sleep. The start may take twice as long. The default is 5 s.
    pub turn_limit: Option<Duration>,
    /// A run in real time ends without a verdict if it falls this far behind the clock. The default is 1 s.
    pub lag_limit: Option<Duration>,
    /// The memory that a node may use, in MiB. The default is 1024.
    pub memory_limit: Option<u32>,
    /// The processor time that a node may use in one run, in seconds. The default is 120.
    pub cpu_limit: Option<u32>,
    /// The only paths that a node may read, besides installed software and the folder of its group. By default, it may read any path.
    pub readable: Option<Vec<PathBuf>>,
    /// The only paths that the checker may read, besides installed software and its own folder. By default, it may read any path.
    pub checker_readable: Option<Vec<PathBuf>>,
    /// The paths that stay closed even if they lie among installed software.
    pub unreadable: Option<Vec<PathBuf>>,
    /// A program that judges each run, with its arguments.
    pub checker: Option<Words>,
    /// The folder that has the files of the checker. The default is the folder of the scenario.
    pub checker_folder: Option<String>,
    /// The names of the rules that the checker applies, in this order. By default, it applies all.
    pub rules: Option<Vec<String>>,
    /// A table of your own, which the checker reads as `run.config`.
    pub checker_config: Option<Map<String, Json>>,
    /// With `true`, the checker gets a fact for each message that arrives.
    pub checker_sees_messages: Option<bool>,
    /// With `true`, the checker gets a fact for each completed sync and each crash, and so learns which records are durable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checker_sees_journals: Option<bool>,
    /// For each type of request in the clients' `mix`, the keys of such a request, each with the values that it is drawn from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request_values: Option<RequestValues>,
    /// With `true`, all clients use the same values, each twice in a row. By default, no two requests have the same value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub equal_values: Option<bool>,
    /// For each type of request, the types that a reply may have, each with the fields that it needs, as in `replies.get.get_ok =
    /// ["value"]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replies: Option<crate::replies::Replies>,
    /// For each type of request, the keys whose values a client takes from its earlier replies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from_replies: Option<FromReplies>,
    /// With `true`, each client asks its own node first, and not the one that responded last. This is the default if there is a
    /// workload.
    pub bound_clients: Option<bool>,
    /// The event after which `crash_node` crashes, for one second.
    pub crash_event: Option<u64>,
    /// The node that crashes after `crash_event`.
    pub crash_node: Option<NodeId>,
    /// The workload of Maelstrom that generates and checks the clients' operations.
    pub workload: Option<String>,
    /// With `true`, the test is judged, paced and measured as Maelstrom does it.
    pub as_maelstrom: Option<bool>,
    /// The names that the nodes have in the program. They count up from n0 or from n1.
    pub node_names: Option<Words>,
    /// The faults that come and go, which are any of `partition`, `kill` and `pause`.
    pub nemesis: Option<Words>,
    /// The mean time in seconds between a fault of the nemesis and its end. The default is 10.
    pub nemesis_interval: Option<Millionths>,
    /// The distribution of the latency around its mean, which is `constant`, `uniform` or `exponential`. The default is `constant`.
    pub latency_dist: Option<String>,
    /// The time in seconds that nodes get to converge before the final reads. The default is 10.
    pub settle: Option<Millionths>,
    /// The neighbours that the nodes of the workload `broadcast` are told: `grid`, `line`, `total`, `tree2`, `tree3` or `tree4`. The
    /// default is `grid`.
    pub topology: Option<String>,
    /// The share of operations that must succeed, which is `total` or a number from 0 to 1.
    pub availability: Option<Json>,
    /// The isolation levels that transactions must have. The default is `strict-serializable`.
    pub consistency_models: Option<Words>,
    /// The number of keys that are in use at one time. The default depends on the workload.
    pub key_count: Option<u32>,
    /// The largest number of steps in a transaction. The default is 4.
    pub max_txn_length: Option<u32>,
    /// The average number of writes after which a key is replaced. The default depends on the workload.
    pub max_writes_per_key: Option<u32>,
}

/// Several words, in one string or in a list.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "these are not words: write a string, or a list of strings")]
pub(crate) enum Words {
    Joined(String),
    List(Vec<String>),
}

/// The names in a list or between commas, in lower case.
fn names(words: Option<&Words>) -> Vec<String> {
    let joined = match words {
        None => String::new(),
        Some(Words::Joined(text)) => text.clone(),
        Some(Words::List(list)) => list.join(","),
    };
    joined.split([',', ' ']).filter(|name| !name.is_empty()).map(str::to_lowercase).collect()
}

/// A number of seconds; Maelstrom's default of 10 if it is absent.
fn seconds(number: Option<Millionths>) -> Duration {
    number.map_or(Duration::from_secs(10), |seconds| {
        Duration::from_nanos(seconds.0.saturating_mul(1_000))
    })
}

impl Parameters {
    /// The `config` that the scenario gives a node.
    pub(crate) fn config_of(&self, node: NodeId) -> Json {
        let own = self.node_configs.iter().flatten().cycle().nth(node.index());
        let of_group = self.group_of(node).and_then(|group| group.config.as_ref());
        self.config.iter().chain(own).chain(of_group).flat_map(Map::clone).collect()
    }

    /// The `config` of `init`. It also has the groups, so that every library passes them on.
    pub(crate) fn config_of_init(&self, node: NodeId, names: &Names) -> Json {
        let mut config = self.config_of(node);
        if let Some(group) = self.group_of(node) {
            config[OWN_GROUP] = group.name.as_str().into();
            config[ALL_GROUPS] = self.members(|id| names.of(id)).into_iter().collect();
        }
        config
    }

    pub(crate) fn lab_part(&self) -> Option<crate::lab::Part> {
        self.raft_lab.or(self.kv_lab)
    }

    /// Reads and checks the parameters. The command may still be missing.
    pub(crate) fn read(json: &Json) -> Result<Self, String> {
        let parameters = Self::deserialize(json).map_err(|error| error.to_string())?;
        parameters.check_groups()?;
        parameters.nemeses()?;
        parameters.is_from_zero()?;
        parameters.distribution()?;
        parameters.test(1, 1)?;
        if parameters.interval() < Duration::from_millis(10) {
            return Err(String::from("`nemesis_interval` is too short: write at least 0.01"));
        }
        if parameters.turns == Some(true) && parameters.real_time == Some(true) {
            return Err(String::from("`turns` contradicts `real_time`: leave one of them out"));
        }
        Ok(parameters)
    }

    pub(crate) fn nemeses(&self) -> Result<Vec<Nemesis>, String> {
        names(self.nemesis.as_ref()).iter().map(|name| name.parse()).collect()
    }

    /// Whether the names of the nodes begin with n0, if they are given.
    pub(crate) fn is_from_zero(&self) -> Result<Option<bool>, String> {
        let names = names(self.node_names.as_ref());
        let is_from_zero = names.first().map(|name| name == "n0");
        let mut numbered = names.iter().zip(u32::from(is_from_zero != Some(true))..);
        match numbered.find(|(name, number)| **name != format!("n{number}")) {
            Some((name, _)) => Err(format!(
                "a node cannot be called `{name}` here: count up from n0 or n1, as in `n1,n2,n3`"
            )),
            None => Ok(is_from_zero),
        }
    }

    pub(crate) fn interval(&self) -> Duration {
        seconds(self.nemesis_interval)
    }

    pub(crate) fn distribution(&self) -> Result<Option<Distribution>, String> {
        self.latency_dist.as_ref().map(|name| name.to_lowercase().parse()).transpose()
    }

    /// The workload with its settings, if there is one.
    pub(crate) fn test(&self, nodes: u32, clients: u32) -> Result<Option<Test>, String> {
        let topology = self.topology.as_deref().map(str::parse::<Topology>).transpose()?;
        let availability_ppb = self.availability.as_ref().map(availability).transpose()?;
        let Some(workload) = &self.workload else { return Ok(None) };
        if self.from_replies.is_some() {
            return Err(String::from(
                "a workload makes its own requests: leave `from_replies` out",
            ));
        }
        let test = Test {
            workload: workload.parse::<Workload>()?,
            nodes,
            clients: clients.max(1),
            topology: topology.unwrap_or_default(),
            key_count: self.key_count,
            max_txn_length: self.max_txn_length,
            max_writes_per_key: self.max_writes_per_key,
            consistency_models: names(self.consistency_models.as_ref()),
            availability_ppb,
            settle: seconds(self.settle).as_nanos(),
            as_maelstrom: self.as_maelstrom == Some(true),
        };
        test.validate()?;
        Ok(Some(test))
    }

    pub(crate) fn command(&self, node: NodeId) -> Result<Command, String> {
        let (words, folder) = self.program_of(node);
        let group = self.group_of(node);
        if let (None, Some(Group { name, .. })) = (words, group) {
            return Err(format!(
                "the group `{name}` has no program: give it one, as in `command = \"python3 {name}.py\"`"
            ));
        }
        let words = words.ok_or(
            "this scenario runs a program of yours: name it, as in `--command \"python3 node.py\"`. \
             `orrery new node mine --in python` writes one",
        )?;
        let words = words.as_command(folder)?;
        let mut readable = self.readable.clone();
        // In an assignment, the lecturer's program for a group is outside of the submission.
        if let Some(readable) = &mut readable {
            readable.extend(group.and_then(|it| std::path::absolute(it.folder.as_ref()?).ok()));
        }
        if self.turns != Some(true) {
            return Ok(self.command_of(words, &[], readable.as_deref()));
        }
        let words = match &words[..] {
            [go, run, sources @ ..] if go == "go" && run == "run" => sources.to_vec(),
            _ => words,
        };
        let mut command = self.command_of(words, &ADAPTER, readable.as_deref());
        // Node.js finds the adapter by its name, because a path in its options would need quoting.
        let node = [
            ("NODE_PATH", "{files}{inherited}"),
            ("NODE_OPTIONS", "--require orrery_turns.cjs"),
            ("TZ", "UTC"),
        ];
        command.launch.environment.extend(node.map(|(name, value)| (name.into(), value.into())));
        Ok(command)
    }

    pub(crate) fn checker(&self) -> Result<Option<Command>, String> {
        let Some(words) = &self.checker else { return Ok(None) };
        let words = words.as_command(self.checker_folder.as_deref())?;
        Ok(Some(self.command_of(words, &CHECKER, self.checker_readable.as_deref())))
    }

    pub(crate) fn limits(&self) -> Limits {
        let usual = Limits::default();
        let memory = self.memory_limit.map_or(usual.memory, |limit| u64::from(limit) << 20);
        // The limits of output grow in proportion to the memory, but never shrink with it.
        let memory_per_byte = usual.memory / usual.line as u64;
        Limits {
            memory,
            line: usual.line.max((memory / memory_per_byte) as usize),
            cpu_seconds: self.cpu_limit.map_or(usual.cpu_seconds, u64::from),
            ..usual
        }
    }

    /// A command whose process can import these Python `modules`.
    fn command_of(
        &self,
        command: Vec<String>,
        modules: &[(&'static str, &'static str)],
        readable: Option<&[PathBuf]>,
    ) -> Command {
        // Otherwise the order of Python's sets differs between processes.
        let mut environment = vec![(String::from("PYTHONHASHSEED"), String::from("0"))];
        // pdb would read the lines of the protocol as its commands.
        environment.push((String::from("PYTHONBREAKPOINT"), String::from("0")));
        if !modules.is_empty() {
            environment.push((String::from("PYTHONPATH"), String::from("{files}{inherited}")));
        }
        let limits = self.limits();
        let never = self.unreadable.clone().unwrap_or_default();
        let reads = readable.map(|only| Reads { only: only.to_vec(), never });
        Command {
            launch: Launch { command, environment, files: modules.to_vec(), limits, reads },
            turn_limit: self.turn_limit.unwrap_or(Duration::from_secs(5)),
            is_lenient: self.as_maelstrom == Some(true),
            is_lab: self.lab_part().is_some(),
            end: None,
            stopwatch: None,
        }
    }
}

impl Words {
    /// The words of a command whose files are in `folder`. A process runs elsewhere, so paths become absolute.
    pub(crate) fn as_command(&self, folder: Option<&str>) -> Result<Vec<String>, String> {
        // On Windows, a backslash belongs to a path, and escapes nothing.
        const BACKSLASH: &str = if cfg!(windows) { r"\\" } else { r"\" };
        let folder = Path::new(folder.unwrap_or("."));
        let words = match self {
            Self::List(words) => words.clone(),
            Self::Joined(path)
                if folder.join(path).is_file()
                    || (!path.is_empty() && is_go_folder(&folder.join(path))) =>
            {
                vec![Path::new(".").join(path).display().to_string()]
            }
            Self::Joined(line) => shlex::split(&line.replace('\\', BACKSLASH))
                .ok_or_else(|| format!("a quote in the command `{line}` is not closed"))?,
        };
        if words.is_empty() {
            return Err(String::from("the command is empty: write one such as `python3 node.py`"));
        }
        Ok(words.into_iter().map(|word| locate(folder, word)).collect())
    }
}

pub(crate) fn is_go_folder(folder: &Path) -> bool {
    let mut entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.any(|entry| entry.path().extension().is_some_and(|extension| extension == "go"))
}

/// The word of a command as an absolute path, if it names a file in `folder`.
#[cfg(not(target_family = "wasm"))]
fn locate(folder: &Path, word: String) -> String {
    use std::{env::consts::EXE_EXTENSION, path::MAIN_SEPARATOR};
    let exists = |path: &Path| path.exists() || path.with_added_extension(EXE_EXTENSION).exists();
    match std::path::absolute(folder.join(&word)) {
        Ok(path) if word.contains(['.', '/', MAIN_SEPARATOR]) && exists(&path) => {
            path.display().to_string()
        }
        _ => word,
    }
}

/// The share in parts per billion.
fn availability(written: &Json) -> Result<u64, String> {
    let text = written.as_str().map_or_else(|| written.to_string(), str::to_lowercase);
    let share = if text == "total" { "1" } else { &text }.parse::<Probability>();
    share.map(Probability::as_ppb).map_err(|_| {
        format!("`{text}` is not an availability: write `total`, or a number from 0 to 1")
    })
}
