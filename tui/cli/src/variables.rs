//! The environment variables that users can set, or that their nodes can read. The manual and `orrery man` print this list.
//!
//! A test requires that it has each variable of Orrery's own that a crate names.

/// A variable, or several that belong together.
#[derive(Debug)]
pub struct Variable {
    /// The names in the environment.
    pub names: &'static [&'static str],
    /// What a value means, in whole sentences.
    pub meaning: &'static str,
}

/// The variables under one heading.
#[derive(Debug)]
pub struct VariableGroup {
    /// The heading.
    pub title: &'static str,
    /// The variables, the most useful first.
    pub variables: &'static [Variable],
}

/// All variables.
pub const VARIABLES: &[VariableGroup] = &[
    VariableGroup { title: "Property tests", variables: PROPERTY_TESTS },
    VariableGroup { title: "Commands", variables: COMMANDS },
    VariableGroup { title: "Colours and signs", variables: TERMINAL },
    VariableGroup { title: "Shards", variables: SHARDS },
    VariableGroup { title: "Variables that nodes read", variables: NODES },
];

const PROPERTY_TESTS: &[Variable] = &[
    Variable {
        names: &["ORRERY_HUNT"],
        meaning: "The number of events that `.check` and `.hunt` simulate, such as `100_000_000`. The default is two \
                  million, and 200,000 for services.",
    },
    Variable {
        names: &["ORRERY_SEED"],
        meaning: "A number selects another search of `.check` and `.hunt`, and lets `.run` run only this seed. The token of \
                  a failing run reproduces that run, and tells you if the code has changed since.",
    },
    Variable { names: &["ORRERY_RUNS"], meaning: "The number of seeds that `.run` runs." },
    Variable {
        names: &["ORRERY_SHRINK"],
        meaning: "The largest number of runs that are made to find the smallest failing one. The default is 2000.",
    },
    Variable {
        names: &["ORRERY_SHRINK_TIME"],
        meaning: "The seconds for which a failing run is shrunk at most. The default is 120, and 0 means no limit.",
    },
    Variable {
        names: &["ORRERY_HANG"],
        meaning: "The seconds after which a handler or a property that has not returned fails the test. The default is 10, \
                  or 5 on tokio, and 0 means no limit.",
    },
    Variable { names: &["ORRERY_TUI"], meaning: "With 1, a failing run opens in the debugger." },
    Variable {
        names: &["ORRERY_ALL_SUSPECTS"],
        meaning: "With 1, a hunt also lists stale replies and late duplicates among its suspects.",
    },
    Variable {
        names: &["ORRERY_WITHOUT_SECCOMP"],
        meaning: "With 1, a test on tokio also runs where the system forbids seccomp. A system call that is not simulated \
                  can then change real files.",
    },
    Variable {
        names: &["RUST_LOG"],
        meaning: "In a test on tokio, this selects the messages of `tracing` that events show. `debug` shows more than the \
                  default.",
    },
];

const COMMANDS: &[Variable] = &[
    Variable {
        names: &["ORRERY_SITE"],
        meaning: "The address of the web app in the links that `orrery link` prints. The default is the address of `orrery \
                  web`.",
    },
    Variable {
        names: &["ORRERY_SITE_FOLDER"],
        meaning: "The folder of the web app that `orrery web` serves, in place of the installed one.",
    },
    Variable {
        names: &["ORRERY_WASM"],
        meaning: "With `interpret`, nodes in WebAssembly are interpreted, which is faster for one short run of a changed \
                  program. With `compile`, they are compiled, or the command fails if the build lacks the feature \
                  `wasmtime`. By default, they are compiled if the build has that feature.",
    },
    Variable {
        names: &["XDG_CACHE_HOME"],
        meaning: "On Linux with Landlock, compiled WebAssembly is kept in `orrery/modules` below this folder, which you can \
                  delete at any time. The default is `~/.cache`.",
    },
    Variable {
        names: &["XDG_STATE_HOME"],
        meaning: "The debugger saves its sessions and your choice of colours in `orrery` below this folder. The default is \
                  `~/.local/state`, and `%LOCALAPPDATA%` on Windows.",
    },
];

const TERMINAL: &[Variable] = &[
    Variable {
        names: &["NO_COLOR"],
        meaning: "If this is set and not empty, no output has colours.",
    },
    Variable {
        names: &["CLICOLOR_FORCE"],
        meaning: "With any value but 0, output has colours even in a pipe. `NO_COLOR` takes precedence.",
    },
    Variable { names: &["CLICOLOR"], meaning: "With 0, a terminal gets no colours." },
    Variable {
        names: &["COLORFGBG"],
        meaning: "If the terminal does not say whether its background is dark or light, the debugger reads that here.",
    },
    Variable {
        names: &["TERM"],
        meaning: "With `dumb`, output is plain text, and the debugger does not open. With `linux`, the debugger draws only \
                  ASCII characters.",
    },
    Variable {
        names: &["LC_ALL", "LC_CTYPE", "LANG"],
        meaning: "If the first of these that is set names no UTF-8 locale, the debugger draws only ASCII characters.",
    },
];

const SHARDS: &[Variable] = &[
    Variable {
        names: &["ORRERY_SHARD"],
        meaning: "The shard that `--shard auto` runs, such as `1/4`. It takes precedence over the variables of a batch \
                  system.",
    },
    Variable {
        names: &["ORRERY_SHARDS"],
        meaning: "The number of shards, for a system that does not report it. If you set it on Slurm or Grid Engine, number \
                  the tasks from 1.",
    },
    Variable {
        names: &[
            "SLURM_ARRAY_TASK_ID",
            "SLURM_ARRAY_TASK_MIN",
            "SLURM_ARRAY_TASK_MAX",
            "SLURM_ARRAY_TASK_STEP",
        ],
        meaning: "On Slurm, `--shard auto` reads the task's number and the range of the job array.",
    },
    Variable {
        names: &["SGE_TASK_ID", "SGE_TASK_FIRST", "SGE_TASK_LAST", "SGE_TASK_STEPSIZE"],
        meaning: "On Grid Engine, `--shard auto` reads the task's number and the range of the job array.",
    },
    Variable {
        names: &["JOB_COMPLETION_INDEX"],
        meaning: "In an Indexed Job of Kubernetes, `--shard auto` reads the task's number. You must also set \
                  `ORRERY_SHARDS`.",
    },
    Variable {
        names: &["PBS_ARRAY_INDEX", "PBS_ARRAYID"],
        meaning: "On PBS and Torque, `--shard auto` reads the task's number, which must count from 1. You must also set \
                  `ORRERY_SHARDS`.",
    },
    Variable {
        names: &["CI_NODE_INDEX", "CI_NODE_TOTAL"],
        meaning: "On GitLab, `--shard auto` reads the job's number and the number of jobs.",
    },
    Variable {
        names: &["SYSTEM_JOBPOSITIONINPHASE", "SYSTEM_TOTALJOBSINPHASE"],
        meaning: "On Azure Pipelines, `--shard auto` reads the job's number and the number of jobs.",
    },
    Variable {
        names: &["BUILDKITE_PARALLEL_JOB", "BUILDKITE_PARALLEL_JOB_COUNT"],
        meaning: "On Buildkite, `--shard auto` reads the job's number and the number of jobs.",
    },
    Variable {
        names: &["CIRCLE_NODE_INDEX", "CIRCLE_NODE_TOTAL"],
        meaning: "On CircleCI, `--shard auto` reads the job's number and the number of jobs.",
    },
];

const NODES: &[Variable] = &[
    Variable {
        names: &["ORRERY_NODE"],
        meaning: "Orrery sets this on each machine of the protocol `linux`. It is the machine's own host name, such as `n1`.",
    },
    Variable {
        names: &["ORRERY_NODES"],
        meaning: "Orrery sets this on each such machine. It has the host names of all machines, such as `n1,n2,n3`. For each \
                  group, a variable such as `ORRERY_NODES_WORKER` has the names of its members.",
    },
    Variable {
        names: &["ORRERY_GROUP"],
        meaning: "Orrery sets this on each such machine that belongs to a group. It is the name of that group.",
    },
    Variable {
        names: &["ORRERY_REPLAY"],
        meaning: "A node with Orrery's library for Java, Go or Rust reads its inputs from this file, so that you can run it \
                  under a debugger. `orrery replay --debug` writes the file.",
    },
];
