//! The commands that people give a running cluster.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "clients of a real cluster wait in real time"
)]

use std::time::{Duration, Instant};

use orrery_real::Client;
use orrery_sim::client::Generator;
use orrery_sim::erased::AnyData;
use orrery_sim::random::{Domain, Randomness, StreamId};
use orrery_sim::{ClientId, Ending, Law, NodeId};

use super::cluster::Cluster;
use super::operation;
use super::processes::Processes;
use crate::cli::output::Output;
use crate::cli::{CliError, Exit, story};

pub(super) fn help(has_processes: bool) -> String {
    let client = "\
put KEY VALUE, get KEY, append KEY VALUE, cas KEY OLD NEW, delete KEY
                   invoke an operation; write others as WORD NAME=VALUE.., or as JSON
status             show the role of each node
load 10s           let the scenario's clients work for so long";
    let processes = "
kill n1, start n1  end a process at once, and start it again; `kill leader` finds the node
quit               stop all nodes";
    [client, if has_processes { processes } else { "" }].concat()
}

fn real(duration: orrery_sim::Duration) -> Duration {
    Duration::from_nanos(duration.as_nanos())
}

pub(super) struct Console<'c> {
    cluster: &'c Cluster,
    client: Client,
    /// Asks for roles. It also knows the node of Maelstrom's services.
    observer: Client,
    /// Present in the process that has started the nodes.
    processes: Option<Processes>,
}

impl<'c> Console<'c> {
    pub(super) fn new(cluster: &'c Cluster, processes: Option<Processes>) -> Self {
        Self { cluster, client: client(cluster), observer: Client::new(&cluster.peers), processes }
    }

    pub(super) fn execute(
        &mut self,
        words: &[String],
        output: &mut Output,
    ) -> Result<Exit, CliError> {
        let Some((first, rest)) = words.split_first() else { return Ok(Exit::AsExpected) };
        match (&*first.to_lowercase(), rest) {
            ("help" | "?", _) => output.line(help(self.processes.is_some()))?,
            ("status", []) => self.status(output)?,
            ("load", [time]) => {
                let time = time.parse().map_err(|error| CliError::Input(format!("{error}")))?;
                self.load(real(time), output)?;
            }
            ("kill", [node]) => {
                let node = self.find(node)?;
                self.processes()?.kill(node)?;
                output.line(format!("{node} is killed"))?;
            }
            ("start", [node]) => {
                let node = self.find(node)?;
                output.line(self.processes()?.start(node)?)?;
            }
            ("status" | "load" | "kill" | "start", _) => {
                return Err(CliError::Input(String::from(
                    "write `status`, `load 10s`, `kill n1` or `start n1`",
                )));
            }
            _ => return self.invoke(first, rest, output),
        }
        Ok(Exit::AsExpected)
    }

    fn processes(&mut self) -> Result<&mut Processes, CliError> {
        self.processes.as_mut().ok_or_else(|| {
            CliError::Input(String::from(
                "type this where `orrery serve` runs, or use your system's `kill`",
            ))
        })
    }

    /// The node with this name, or with this role in the highest epoch.
    fn find(&mut self, name: &str) -> Result<NodeId, CliError> {
        let mut found = None;
        for node in self.cluster.nodes() {
            if name.parse() == Ok(node) {
                return Ok(node);
            }
            if name.parse::<NodeId>().is_err() {
                let status = self.observer.status(node)?;
                let status = status.filter(|status| status.role.eq_ignore_ascii_case(name));
                found = found.max(status.map(|status| (status.epoch, node)));
            }
        }
        let nodes = self.cluster.service.nodes();
        let missing = || {
            format!(
                "no node is `{name}`: write one of n1 to n{nodes}, or a role that `status` shows"
            )
        };
        found.map(|(_, node)| node).ok_or_else(|| CliError::Input(missing()))
    }

    fn status(&mut self, output: &mut Output) -> Result<(), CliError> {
        for node in self.cluster.nodes() {
            output.line(match self.observer.status(node)? {
                None => format!("{node}  down"),
                Some(status) if status.role.is_empty() => format!("{node}  up"),
                Some(status) => format!("{node}  {} in epoch {}", status.role, status.epoch),
            })?;
        }
        Ok(())
    }

    fn invoke(
        &mut self,
        first: &str,
        rest: &[String],
        output: &mut Output,
    ) -> Result<Exit, CliError> {
        let is_program = self.cluster.resolved.subject.runs_programs();
        let (line, exit) = match self.client.invoke(&operation::read(first, rest, is_program)?)? {
            Ending::Ok(result) => (operation::shown(&result), Exit::AsExpected),
            Ending::Fail => (String::from("failed: it has no effect"), Exit::NotAsExpected),
            _ => (String::from("unknown: it may take effect, now or later"), Exit::Unknown),
        };
        output.line(line)?;
        Ok(exit)
    }

    /// Runs the scenario's clients, each on a thread.
    fn load(&self, time: Duration, output: &mut Output) -> Result<(), CliError> {
        let clients = &self.cluster.resolved.case.clients;
        let definition = self.cluster.service.definition();
        let Some((definition, workload)) = definition.zip(clients.workload.as_ref()) else {
            return Err(CliError::Input(String::from(
                "the scenario's `clients` have no `mix` of operations",
            )));
        };
        let generator = definition.generator(workload).map_err(CliError::Input)?;
        let load = Load { generator, think: &clients.think, started: Instant::now(), time };
        let counts: Vec<_> = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..clients.count)
                .map(|_| client(self.cluster))
                .map(|client| scope.spawn(|| load.work(client)))
                .collect();
            threads.into_iter().filter_map(|thread| thread.join().ok()).collect()
        });
        let counts = counts.into_iter().collect::<Result<Vec<_>, _>>()?;
        let [completed, failed, unknown] =
            [0, 1, 2].map(|kind| counts.iter().map(|count| count[kind]).sum::<u64>());
        let rate = u128::from(completed) * 1_000_000 / load.started.elapsed().as_micros().max(1);
        let completed = story::grouped(completed);
        output.line(format!(
            "{completed} operations completed, {rate} a second; {failed} failed, {unknown} unknown"
        ))?;
        Ok(())
    }
}

/// A client of the nodes that clients of the scenario ask, with their timeouts.
fn client(cluster: &Cluster) -> Client {
    let case = &cluster.resolved.case;
    let peers = &cluster.peers[..cluster.peers.len().min(case.nodes as usize)];
    Client::new(peers).waiting(real(case.clients.timeout), real(case.clients.patience))
}

struct Load<'c> {
    generator: Generator<AnyData>,
    think: &'c Law,
    started: Instant,
    time: Duration,
}

impl Load<'_> {
    /// Counts the operations that completed, that failed, and whose outcome is unknown.
    fn work(&self, mut client: Client) -> Result<[u64; 3], orrery_real::Error> {
        // Values contain the client's id, so they are unique in the whole life of the cluster.
        let name: ClientId = client.register()?;
        let randomness = Randomness::new(name.0.into());
        let mut counts = [0; 3];
        for number in 1.. {
            let draw = &mut randomness.at(StreamId::new(Domain::Workload, name.0, 0), number);
            let pause = real(self.think.sample(draw.bits()));
            std::thread::sleep(pause.min(self.time.saturating_sub(self.started.elapsed())));
            let next = (self.generator)(name, number, draw);
            let Some(operation) = next.filter(|_| self.started.elapsed() < self.time) else {
                break;
            };
            counts[match client.invoke(&operation) {
                Ok(Ending::Ok(_)) => 0,
                Ok(Ending::Fail) | Err(_) => 1,
                Ok(_) => 2,
            }] += 1;
        }
        Ok(counts)
    }
}
