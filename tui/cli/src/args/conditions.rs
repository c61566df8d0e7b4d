//! The options for the nodes, the network and the faults of a run. Each is short for an override.
//!
//! `help` is the line of `-h` and of the debugger's editor. The doc comment is the text of `--help` and of the manual.

use clap::{ArgMatches, Args};
use orrery_scenarios::Override;

use crate::CliError;

pub(crate) const CONDITIONS: &str = "Nodes, network and faults";

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Conditions {
    /// The number of nodes
    #[arg(long, value_name = "N", help_heading = CONDITIONS)]
    pub nodes: Option<String>,
    /// The number of clients
    #[arg(long, value_name = "N", help_heading = CONDITIONS)]
    clients: Option<String>,
    /// The length of the run in simulated time, such as 30s.
    ///
    /// A protocol's usual requests and random faults go on for as much longer. Without this option, the run goes on beyond its last
    /// fault.
    #[arg(long, value_name = "TIME", help_heading = CONDITIONS)]
    duration: Option<String>,
    /// The time that a message travels, such as `50ms` (repeatable).
    ///
    /// `10ms..80ms` draws a time for each message. `300ms@2s..5s` adds this delay from second 2 to second 5. Maelstrom's
    /// workloads take a mean in milliseconds.
    #[arg(long, value_name = "TIME", help_heading = CONDITIONS)]
    #[arg(help = "How long a message travels: 50ms, 10ms..80ms (repeatable)")]
    latency: Vec<String>,
    /// Lose messages (repeatable).
    ///
    /// `10%` loses that share of all messages, and `50%@2s..5s` loses half of them during that span. `Commit` loses all messages of
    /// that kind, and `Commit:30%` loses some of them.
    #[arg(long, value_name = "SHARE", help_heading = CONDITIONS)]
    #[arg(help = "Lose a share or a kind of messages: 10%, 50%@2s..5s, Commit (repeatable)")]
    loss: Vec<String>,
    /// Split the network (repeatable).
    ///
    /// `2s..5s` splits the nodes into random halves for that span. `leader@2s` cuts off one node for the rest of the run.
    /// `n1,n2/n3` names two sides, and any other nodes form a third side. `3/2` makes sides of three and two nodes. `'n1>n2'` cuts
    /// only one direction. `ring` and `bridge` are partial partitions.
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    #[arg(help = "Split the network: 2s..5s, leader@2s, n1,n2/n3@2s..5s (repeatable)")]
    partition: Vec<String>,
    /// Cut single links (repeatable).
    ///
    /// `n1-n4,n2-n5@2s..5s` cuts two links in both directions for that span. `'n1>n2'` cuts only one direction.
    #[arg(long, value_name = "LINKS@WHEN", help_heading = CONDITIONS)]
    #[arg(help = "Cut single links: n1-n4,n2-n5@2s..5s (repeatable)")]
    cut: Vec<String>,
    /// Crash nodes (repeatable).
    ///
    /// With `n2@1s`, the node stays down. With `leader@2s..4s`, it restarts at 4 s. WHEN is a time, a span, a predicate, or a
    /// moment of the protocol, as in `coordinator@voted` or `n3@precommit..+3s`. Without WHEN, a fault strikes while the protocol
    /// is at work.
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    #[arg(help = "Crash nodes: leader, n1,n2@2s, 40%@2s..5s (repeatable)")]
    crash: Vec<String>,
    /// Restart crashed nodes, or reboot a running node (repeatable).
    ///
    /// `4s` restarts all nodes that have crashed by then. If no node ever crashes, it reboots the node that `--crash` alone would
    /// hit. `n1@4s` restarts only n1, which first crashes if it is running. `+1s` restarts each node a second after its crash.
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    #[arg(help = "Restart crashed nodes, or reboot a running node: 5s, n1@5s, +1s (repeatable)")]
    restart: Vec<String>,
    /// Stop nodes for a while (repeatable).
    ///
    /// With `leader@2s..4s`, the node handles nothing during that span, but keeps its memory.
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    #[arg(help = "Stop nodes for a while: leader@2s..4s (repeatable)")]
    pause: Vec<String>,
    /// Restart nodes with empty disks (repeatable).
    ///
    /// With `n1@2s`, this node loses its disk at 2 s. Most protocols assume that this never happens.
    #[arg(long, value_name = "WHO@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    #[arg(help = "Restart nodes with empty disks: n1@2s (repeatable)")]
    wipe: Vec<String>,
    /// Let a clock jump, drift or stop (repeatable).
    ///
    /// `n2:+10%` and `n2:2x` let the node's clock run fast, and `stop` lets it stand still. `n2:+500ms` moves the node's wall
    /// clock, which its timers ignore.
    #[arg(long, value_name = "WHO:HOW@WHEN", num_args = 0..=1, default_missing_value = "true", help_heading = CONDITIONS)]
    #[arg(
        help = "Let a clock jump, drift or stop: n2:+500ms, leader:-10%@2s, n1:stop@2s..5s (repeatable)"
    )]
    clock: Vec<String>,
    /// Add the random faults that a sweep of the protocol draws from the same seed
    #[arg(long, help_heading = CONDITIONS)]
    pub random_faults: bool,
    /// For gossip, the number of nodes to which a node passes a rumor in each round
    #[arg(long, value_name = "N", help_heading = CONDITIONS)]
    fanout: Option<String>,
    /// For Paxos, the number of acceptors that form a quorum
    #[arg(long, value_name = "N", help_heading = CONDITIONS)]
    quorum: Option<String>,
    /// For the commit protocols, the participants that vote no on every transaction, such as n2,n3
    #[arg(long, value_name = "NODES", value_delimiter = ',', help_heading = CONDITIONS)]
    vote_no: Vec<String>,
}

impl Conditions {
    /// The value of `--nodes` if it lists names, as Maelstrom's option does.
    pub(super) fn node_names(&self) -> Option<&String> {
        let is_name =
            |text: &str| text.strip_prefix('n').is_some_and(|it| it.parse::<u32>().is_ok());
        let is_list = |text: &str| text.contains(',') && text.contains(char::is_alphabetic);
        self.nodes.as_ref().filter(|text| is_list(text) || is_name(text))
    }

    pub(crate) fn overrides(&self) -> Vec<Override> {
        let mut voters = self.vote_no.clone();
        voters.sort();
        let votes_no = (!voters.is_empty()).then(|| serde_json::Value::from(voters).to_string());
        let random = self.random_faults.then(|| String::from("true"));
        let mut overrides = vec![];
        for (key, values) in [
            ("nodes", self.nodes.as_slice()),
            ("clients", self.clients.as_slice()),
            ("duration", self.duration.as_slice()),
            ("latency", &self.latency),
            ("loss", &self.loss),
            ("faults.partition", &self.partition),
            ("faults.crash", &self.crash),
            ("faults.restart", &self.restart),
            ("faults.pause", &self.pause),
            ("faults.wipe", &self.wipe),
            ("faults.clock", &self.clock),
            ("faults.cut", &self.cut),
            ("random_faults", random.as_slice()),
            ("fanout", self.fanout.as_slice()),
            ("quorum", self.quorum.as_slice()),
            ("votes_no", votes_no.as_slice()),
        ] {
            overrides
                .extend(values.iter().map(|it| Override { key: key.into(), value: it.clone() }));
        }
        Override::sort_faults(&mut overrides);
        overrides
    }

    /// Refuses two latencies or losses for all messages of the whole run, because the later one would replace the other.
    pub(crate) fn refuse_rivals(matches: &ArgMatches) -> Result<(), CliError> {
        match matches.subcommand() {
            // In Maelstrom, the last value of any option counts.
            Some(("maelstrom", _)) => return Ok(()),
            Some((_, inner)) => return Self::refuse_rivals(inner),
            None => {}
        }
        for option in ["latency", "loss"] {
            let values = matches.try_get_many::<String>(option).into_iter().flatten().flatten();
            let mut lasting =
                values.filter(|it| !it.contains('@') && !it.starts_with(char::is_alphabetic));
            if let (Some(one), Some(other)) = (lasting.next(), lasting.next()) {
                return Err(CliError::Input(format!(
                    "`--{option} {one}` and `--{option} {other}` both hold for the whole run: give one a time, as in `{other}@2s..5s`"
                )));
            }
        }
        Ok(())
    }
}
