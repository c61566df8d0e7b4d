//! The options for the nodes, the network and the faults of a run. Each is short for an override.

use clap::Args;
use orrery_scenarios::Override;

pub(in crate::cli) const CONDITIONS: &str = "Nodes, network and faults";

#[derive(Clone, Debug, Default, Args)]
pub(in crate::cli) struct Conditions {
    /// The number of nodes
    #[arg(long, value_name = "N", help_heading = CONDITIONS)]
    pub nodes: Option<String>,
    /// The number of clients
    #[arg(long, value_name = "N", help_heading = CONDITIONS)]
    clients: Option<String>,
    /// The length of the run in simulated time, such as 30s
    #[arg(long, value_name = "TIME", help_heading = CONDITIONS)]
    duration: Option<String>,
    /// How long a message travels, such as 50ms or 10ms..80ms. Maelstrom's workloads take a mean in milliseconds
    #[arg(long, value_name = "TIME", help_heading = CONDITIONS)]
    pub latency: Option<String>,
    /// The share of messages that are lost, such as 10% or 50%@2s..5s
    #[arg(long, value_name = "SHARE", help_heading = CONDITIONS)]
    loss: Option<String>,
    /// Split the network: 2s..5s, leader@2s, n1,n2/n3@2s..5s (repeatable)
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    partition: Vec<String>,
    /// Crash nodes: leader, n1,n2@2s, 40%@2s..5s. Without a time, a fault hits while the protocol is at work (repeatable)
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    crash: Vec<String>,
    /// Restart what has crashed, or reboot a running node: 5s, n1@5s, +1s after each crash (repeatable)
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    restart: Vec<String>,
    /// Stop nodes for a while, with their memory intact: leader@2s..4s (repeatable)
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    pause: Vec<String>,
    /// Restart nodes with empty disks: n1@2s (repeatable)
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    wipe: Vec<String>,
    /// Let a clock jump, drift or stop: n2:+500ms, leader:-10%@2s, n1:stop@2s..5s (repeatable)
    #[arg(long, value_name = "WHO:HOW@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    clock: Vec<String>,
    /// Draw faults from the seed, as the sweep of a protocol does if none are given
    #[arg(long, help_heading = CONDITIONS)]
    pub random_faults: bool,
}

impl Conditions {
    /// The value of `--nodes` if it lists names, as Maelstrom's option does.
    pub(super) fn node_names(&self) -> Option<&String> {
        let is_name =
            |text: &str| text.strip_prefix('n').is_some_and(|it| it.parse::<u32>().is_ok());
        let is_list = |text: &str| text.contains(',') && text.contains(char::is_alphabetic);
        self.nodes.as_ref().filter(|text| is_list(text) || is_name(text))
    }

    pub(in crate::cli) fn overrides(&self) -> Vec<Override> {
        let nodes = if self.node_names().is_some() { &None } else { &self.nodes };
        let random = self.random_faults.then(|| String::from("true"));
        let mut overrides = vec![];
        for (key, values) in [
            ("nodes", nodes.as_slice()),
            ("clients", self.clients.as_slice()),
            ("duration", self.duration.as_slice()),
            ("latency", self.latency.as_slice()),
            ("loss", self.loss.as_slice()),
            ("faults.partition", &self.partition),
            ("faults.crash", &self.crash),
            ("faults.restart", &self.restart),
            ("faults.pause", &self.pause),
            ("faults.wipe", &self.wipe),
            ("faults.clock", &self.clock),
            ("random_faults", random.as_slice()),
        ] {
            overrides
                .extend(values.iter().map(|it| Override { key: key.into(), value: it.clone() }));
        }
        overrides
    }
}
