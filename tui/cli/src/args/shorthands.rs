//! The options that are short for a `--set`, so that tokens contain them. Most are for nodes that are programs.

use clap::Args;
use orrery_scenarios::Override;

use super::Conditions;

pub(crate) const PROGRAM: &str = "Nodes in any language";
pub(crate) const MAELSTROM: &str = "Maelstrom's settings, for the scenarios maelstrom/*";

/// Declares the options, with Maelstrom's settings as `field "VALUE" "help"`.
macro_rules! shorthands {
    ($($field:ident $value:literal $help:literal)*) => {
        #[derive(Clone, Debug, Default, Args)]
        pub(crate) struct Shorthands {
            #[command(flatten)]
            pub conditions: Conditions,
            /// Also check each call of a handler against the protocol's conformance rules
            #[arg(long)]
            conformance: bool,
            /// The program that each node runs, with its arguments. It can also be a .wasm file, or the folder of a Go program
            #[arg(long, visible_alias = "bin", value_name = "COMMAND", help_heading = PROGRAM)]
            pub command: Option<String>,
            /// Run an unmodified node for Maelstrom (Python, Node.js, Go) in simulated time, so that runs are reproducible and shrink
            #[arg(long, help_heading = PROGRAM)]
            turns: bool,
            /// Judge, pace and measure the test as Maelstrom does
            #[arg(long, help_heading = PROGRAM)]
            pub as_maelstrom: bool,
            $(
                #[arg(long, value_name = $value, help = $help, help_heading = MAELSTROM, hide_short_help = true)]
                pub $field: Option<String>,
            )*
        }

        impl Shorthands {
            fn settings(&self) -> Vec<(&'static str, Option<String>)> {
                vec![$((stringify!($field), self.$field.clone())),*]
            }
        }
    };
}

shorthands! {
    node_count "N" "The number of nodes [default: 5]"
    node_names "n1,n2,.." "The names of the nodes, in place of their number"
    time_limit "SECONDS" "The seconds in which clients make requests [default: 60]"
    rate "N" "The requests per second of all clients together. There are fewer if replies take time [default: 5]"
    concurrency "N" "The number of clients, where 2n means two for each node [default: 1n, but 2n for lin-kv]"
    latency_dist "NAME" "The distribution of the latency: constant, uniform or exponential [default: constant]"
    nemesis "A,B,.." "The faults that come and go, which are any of partition, kill and pause"
    nemesis_interval "SECONDS" "The mean time between a fault of the nemesis and its end [default: 10]"
    topology "NAME" "The neighbours that the nodes of a broadcast are told: grid, line, total, tree2, tree3 or tree4 [default: grid]"
    availability "SHARE" "The share of operations that must succeed: total, or a number from 0 to 1"
    consistency_models "A,B,.." "The isolation levels that transactions must have [default: strict-serializable]"
    key_count "N" "The number of keys that are in use at one time"
    max_txn_length "N" "The largest number of steps in a transaction [default: 4]"
    max_writes_per_key "N" "The average number of writes after which a key is replaced"
}

impl Shorthands {
    /// The options as overrides, followed by those of `--set`.
    pub(crate) fn and(&self, set: &[Override]) -> Vec<Override> {
        let switch = |is_on: bool| is_on.then(|| is_on.to_string());
        let switches = [
            ("check.conformance", switch(self.conformance)),
            ("command", self.command.as_deref().map(as_text)),
            ("turns", switch(self.turns)),
            ("as_maelstrom", switch(self.as_maelstrom)),
        ];
        // As in Maelstrom, a number of nodes overrides their names.
        let mut settings = self.clone();
        if self.conditions.node_names().is_some() {
            settings.node_names = settings.conditions.nodes.take();
        }
        settings.node_names.take_if(|_| self.node_count.is_some());
        if let Some(names) = &settings.node_names {
            settings.node_count = Some(names.split_terminator(',').count().to_string());
        }
        let mut all = [&switches[..], &settings.settings()].concat();
        // Stored tokens and progress files have the latency at this place.
        let place = all.iter().position(|(key, _)| *key == "latency_dist").unwrap_or(0);
        let mut conditions = settings.conditions.overrides();
        let latencies = conditions.extract_if(.., |change| change.key == "latency");
        all.splice(place..place, latencies.map(|change| ("latency", Some(change.value))));
        let given = all
            .into_iter()
            .filter_map(|(key, value)| Some(Override { key: key.into(), value: value? }));
        given.chain(conditions).chain(set.iter().cloned()).collect()
    }
}

/// The value of an override that is read as this text. It is quoted only if TOML could read something else in it.
fn as_text(text: &str) -> String {
    let is_plain = text
        .starts_with(|first: char| first.is_alphabetic() || matches!(first, '.' | '/'))
        && text.parse::<bool>().is_err();
    if is_plain { text.to_string() } else { serde_json::Value::from(text).to_string() }
}
