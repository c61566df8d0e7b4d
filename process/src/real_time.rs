//! The processes of a run in real time.
#![expect(clippy::disallowed_types, reason = "these programs live by the wall clock")]

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use orrery_run::protocol::host::Outside;
use orrery_sandbox::{Instant, Process, Silence, wait_for_any};
use orrery_sim::erased::{AnyNode, AnyTimer};
use orrery_sim::{NodeId, SimTime, World};

use crate::breach::Breach;
use crate::member::{Member, Timer};
use crate::program::{Command, Program};
use crate::uncaught;
use crate::wire::{Line, Output};

/// The most lines of one process in one event, so that no process keeps the others waiting.
const BATCH: usize = 256;
/// The time between two checks for a cancellation and for unfinished lines, neither of which ends a wait.
const CHECK: Duration = Duration::from_millis(100);

static CANCELLATION: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// The flag that ends all runs in real time when it is set, as by a signal handler. They keep what has happened, and have
/// the verdict unknown unless they have failed.
pub fn cancellation() -> Arc<AtomicBool> {
    Arc::clone(&CANCELLATION)
}

pub(crate) struct RealTime<'a> {
    /// One for each node.
    programs: &'a [Arc<Program>],
    /// The moment that is time 0 of the run. The time that processes need to start does not count.
    origin: Instant,
    /// The nodes that are up, each with its process unless that broke the protocol.
    nodes: BTreeMap<NodeId, Option<Running>>,
    /// Output that the run has not been told yet.
    outputs: Vec<(NodeId, AnyTimer)>,
    count: u64,
    next_check: Instant,
    /// The longest that an event was overdue.
    pub lag: orrery_sim::Duration,
    lag_limit: orrery_sim::Duration,
}

struct Running {
    process: Process,
    /// The size of all that it wrote.
    bytes: usize,
    /// The end of its standard error. A process usually prints its trace some time before it exits.
    printed: String,
    /// The length of its unfinished line, and when it reached that length.
    unfinished: Option<(usize, Instant)>,
    /// Standard error that waits for its continuation, and since when.
    held: Option<(String, Instant)>,
}

impl Running {
    /// What the process has written by now.
    fn read(&mut self, command: &Command) -> Output {
        let (mut output, now) = (Output::default(), Instant::now());
        for _ in 0..BATCH {
            match self.process.receive(now) {
                Ok(text) => {
                    self.unfinished = None;
                    self.bytes += size_of::<Line>() + text.len();
                    output.add(&text);
                }
                Err(Silence::Timeout { partial }) => {
                    output.breach = self.stalled(&partial, now, command);
                    break;
                }
                Err(silence) => {
                    output.breach = Some(Breach::of_silence(
                        command,
                        &self.process,
                        silence,
                        "",
                        command.turn_limit,
                    ));
                }
            }
            if output.breach.is_some() || self.bytes > command.run_bytes() {
                break;
            }
        }
        output.stderr.push_str(&self.process.take_stderr());
        self.bytes += output.stderr.len();
        if self.bytes > command.run_bytes() {
            output =
                Output::of_breach(Breach::too_much_output(command.run_bytes(), "since it started"));
        }
        self.remember(&output.stderr);
        if output.breach.is_some() {
            output.stderr.clone_from(&self.printed);
        } else {
            output.stderr = self.in_one_piece(output.stderr, now);
        }
        output
    }

    /// Returns the standard error that the run may see now. A runtime writes the report of an exception in many pieces,
    /// which must come in one event. So its heading, and a line without its end, wait for a moment.
    fn in_one_piece(&mut self, new: String, now: Instant) -> String {
        let (text, since) = match self.held.take() {
            Some((held, since)) => (held + &new, since),
            None => (new, now),
        };
        let is_mid_line = !text.is_empty() && !text.ends_with('\n');
        if now < since + CHECK && (is_mid_line || uncaught::may_have_report(&text)) {
            self.held = Some((text, since));
            return String::new();
        }
        text
    }

    /// The breach of a process whose unfinished line has not grown for half of the turn limit. The whole limit would
    /// outlast the patience of its clients.
    fn stalled(&mut self, partial: &str, now: Instant, command: &Command) -> Option<Breach> {
        let known = self.unfinished.filter(|(length, _)| *length == partial.len());
        self.unfinished = known.or((!partial.is_empty()).then_some((partial.len(), now)));
        let limit = Duration::from_nanos(command.turn_limit.as_nanos() / 2);
        let (_, since) = known?;
        if now < since + limit {
            return None;
        }
        let mut breach = Breach::unfinished_line(partial);
        breach.facts.push("it had half of `turn_limit` for that".into());
        Some(Breach { is_at_limit: true, ..breach })
    }

    fn remember(&mut self, stderr: &str) {
        const KEPT: usize = 4_096;
        self.printed.push_str(stderr);
        self.printed
            .drain(..self.printed.floor_char_boundary(self.printed.len().saturating_sub(KEPT)));
    }
}

impl<'a> RealTime<'a> {
    pub(crate) fn new(programs: &'a [Arc<Program>], lag_limit: orrery_sim::Duration) -> Self {
        let (origin, nodes) = (Instant::now(), BTreeMap::new());
        let lag = orrery_sim::Duration::ZERO;
        Self {
            programs,
            origin,
            nodes,
            outputs: vec![],
            count: 0,
            next_check: origin,
            lag,
            lag_limit,
        }
    }

    /// Starts a process, and waits for its first line.
    fn start(&mut self, node: NodeId, init: &str) {
        let command = &self.programs[node.index()].command;
        let begun = Instant::now();
        let output = command.start().map_or_else(Output::of_breach, |mut process| {
            process.send(init);
            let output = command.read(&mut process, "init_ok", command.start_limit(), |_| true);
            let printed = output.stderr.clone();
            self.nodes.insert(
                node,
                Some(Running { process, bytes: 0, printed, unfinished: None, held: None }),
            );
            output
        });
        self.origin += begun.elapsed();
        self.report(node, output);
    }

    fn report(&mut self, node: NodeId, output: Output) {
        if output.breach.is_some() {
            self.nodes.insert(node, None);
        }
        if output != Output::default() {
            self.count += 1;
            self.outputs.push((node, AnyTimer::new(Timer::Output(self.count, Arc::new(output)))));
        }
    }

    fn listen(&mut self, deadline: Instant) {
        let running =
            self.nodes.iter_mut().filter_map(|(id, node)| Some((*id, &mut node.as_mut()?.process)));
        let (ids, mut processes): (Vec<NodeId>, Vec<&mut Process>) = running.unzip();
        let ready = wait_for_any(&mut processes, deadline.min(self.next_check));
        let now = Instant::now();
        let due = if now < self.next_check {
            ready.into_iter().map(|place| ids[place]).collect()
        } else {
            self.next_check = now + CHECK;
            ids
        };
        for node in due {
            if let Some(Some(running)) = self.nodes.get_mut(&node) {
                let output = running.read(&self.programs[node.index()].command);
                self.report(node, output);
            }
        }
    }
}

impl Outside for RealTime<'_> {
    fn wait(&mut self, until: SimTime) -> (SimTime, Vec<(NodeId, AnyTimer)>) {
        if self.outputs.is_empty() {
            self.listen(self.origin + Duration::from_nanos(until.as_nanos()));
        }
        let now = SimTime::from_nanos(self.origin.elapsed().as_nanos() as u64);
        self.lag = self.lag.max(now.since(until.min(now)));
        (now, std::mem::take(&mut self.outputs))
    }

    fn after_event(&mut self, world: &World<AnyNode>) -> bool {
        // The process of a node that has crashed is killed.
        self.nodes.retain(|id, _| world.node(*id).is_some());
        let handler = world.last().handled_by.and_then(|id| world.node(id));
        let Some(node) = handler.and_then(|node| node.get::<Member>().process()) else {
            return true;
        };
        match self.nodes.get_mut(&node.id) {
            None => self.start(node.id, &node.input),
            Some(None) => {}
            Some(Some(running)) => node.outbox.iter().for_each(|line| running.process.send(line)),
        }
        node.breach.is_none()
    }

    fn obstacle(&self, world: &World<AnyNode>) -> Option<String> {
        (self.lag_limit < self.lag).then(|| {
            let (limit, now, sent) = (self.lag_limit, world.now(), world.counters().total().sent);
            let frequent = world.counters().messages().max_by_key(|(_, count)| count.sent);
            let frequent = frequent.map(|(kind, count)| format!(" ({} of type `{kind}`)", count.sent));
            let frequent = frequent.unwrap_or_default();
            format!(
                "this machine fell more than {limit} behind the clock at {now}, after {sent} messages{frequent}, so timeouts and \
                 final reads would prove nothing: it is busy, or the nodes send too much. Lower `--rate`, or allow more with \
                 `--set lag_limit=DURATION`"
            )
        })
    }

    fn is_cancelled(&self) -> bool {
        CANCELLATION.load(Ordering::Relaxed)
    }
}
