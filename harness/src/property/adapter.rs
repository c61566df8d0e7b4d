//! What a test does differently if its nodes are adapters for programs, such as those of `orrery-tokio`.

use std::ops::Range;
use std::thread::ThreadId;

use orrery_explain::counterexample::Style;
use orrery_run::checks::stuck;
use orrery_run::protocol::{Definition, kernel};
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::text::{hanging, one_line};
use orrery_search::sweep::SweepReport;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyNode;
use orrery_sim::{Node, NodeId};

use crate::subject::Subject;

/// How many of the lines that nodes printed a test without any success shows.
const PRINTED_LINES: usize = 5;

/// The advice that ends a test's messages, for people who wrote a program and no handlers.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Adapter {
    /// For a call that does not return.
    pub(super) hang: &'static str,
    /// For runs that differ.
    pub(super) leak: &'static str,
    /// Frees what the nodes of a thread hold, when a test that hangs leaves that thread behind.
    pub(super) abandon: fn(ThreadId),
    /// Says where the threads of a node are, for the thread whose call does not return.
    pub(super) interrupt: fn(ThreadId) -> Vec<String>,
    /// Whether the call of this thread is taking time for the adapter, which does not count as a hang.
    pub(super) is_excused: fn(ThreadId) -> bool,
    /// The name of the program, if it runs on a [simulated kernel](kernel).
    pub(super) program: Option<&'static str>,
}

impl Adapter {
    /// With the advice for a call that does not return, and for runs that differ.
    pub const fn new(hang: &'static str, leak: &'static str) -> Self {
        Self {
            hang,
            leak,
            abandon: |_| {},
            interrupt: |_| vec![],
            is_excused: |_| false,
            program: None,
        }
    }

    /// Says that the nodes run this program on a [simulated kernel](kernel), and how to learn where one hangs.
    #[must_use]
    pub const fn with_kernel(
        self,
        program: &'static str,
        interrupt: fn(ThreadId) -> Vec<String>,
    ) -> Self {
        Self { interrupt, program: Some(program), ..self }
    }

    /// Sets what tells that a call is taking time for the adapter, such as to find the names of a stack.
    #[must_use]
    pub const fn excusing(self, is_excused: fn(ThreadId) -> bool) -> Self {
        Self { is_excused, ..self }
    }

    /// Sets what is called for each thread that a test leaves behind because a call does not return.
    #[must_use]
    pub const fn on_abandon(self, abandon: fn(ThreadId)) -> Self {
        Self { abandon, ..self }
    }
}

/// One start of a node, up to its crash.
struct Life {
    incarnation: u32,
    /// The events that called it.
    events: Vec<u64>,
    /// A copy after the last of them.
    node: AnyNode,
}

/// Runs `case`, and then replays each start of each node alone. Returns the first event that differs, and how. Whole runs
/// can repeat although their nodes share memory, but a step back replays single nodes.
pub(super) fn replay_alone(
    definition: &dyn Definition,
    case: &Case,
) -> Result<Option<(u64, String)>, CaseError> {
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    let mut lives: Vec<Vec<Life>> =
        NodeId::all(runner.world().node_count()).map(|_| vec![]).collect();
    while runner.step() && !runner.has_panicked() {
        let world = runner.world();
        let Some(id) = world.last().handled_by else { continue };
        let Some(node) = world.node(id).cloned() else { continue };
        let (incarnation, event) = (world.incarnation(id), world.events());
        match lives[id.index()].last_mut().filter(|life| life.incarnation == incarnation) {
            Some(life) => {
                life.events.push(event);
                life.node = node;
            }
            None => lives[id.index()].push(Life { incarnation, events: vec![event], node }),
        }
    }
    drop(runner);
    let difference = |life: &Life| {
        let (call, difference) = life.node.replay_alone()?;
        Some((life.events.get(call).copied().unwrap_or_default(), difference))
    };
    Ok(lives.iter().flatten().filter_map(difference).min())
}

const LOG_HEADING: &str = "The last lines that the nodes logged:";

/// Runs `case`. Returns whether it has operations of which none succeeds, and a paragraph with the last lines that its nodes
/// print.
fn observe(subject: &Subject, case: &Case) -> Result<(bool, Vec<String>), CaseError> {
    let definition = subject.definition();
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    let mut lines = vec![];
    while runner.step() && !runner.has_panicked() {
        let world = runner.world();
        let Some(id) = world.last().handled_by else { continue };
        for line in world.node(id).map_or("", Node::printed).lines() {
            let time = world.now().to_string();
            let node = world.groups().name_of(id);
            lines.push(format!("{time:>12}  #{:<5} {node} {}", world.events(), one_line(line)));
        }
    }
    if !lines.is_empty() {
        let heading = ["", LOG_HEADING, ""].map(String::from);
        lines.splice(..lines.len().saturating_sub(PRINTED_LINES), heading);
    }
    let history = runner.world().history();
    let has_success = history.iter().any(|entry| matches!(entry.what, HistoryKind::Ok(_)));
    let is_useless = !history.is_empty() && !has_success;
    if is_useless {
        lines.extend(paragraph(&stuck::waiting_threads(runner.world())));
    }
    Ok((is_useless, lines))
}

/// A list of facts after an empty row, or nothing.
pub(super) fn paragraph(facts: &[String]) -> Vec<String> {
    if facts.is_empty() {
        return vec![];
    }
    let rows = facts.iter().flat_map(|fact| hanging("  - ", &one_line(fact), Style::PLAIN.width()));
    std::iter::once(String::new()).chain(rows).collect()
}

/// How hard the crashes of a sweep have tested the nodes' storage. `None` unless they have changed files, and have crashed.
pub(super) fn crash_summary(report: &SweepReport) -> Option<String> {
    let count = |probe: &str| report.probes.get(probe).map_or(0, |reached| reached.times);
    let power_failures = count(kernel::UNSYNCED_POWER_FAILURE);
    let unsynced = power_failures + count(kernel::UNSYNCED_KILL);
    let all = unsynced + count(kernel::SYNCED_CRASH);
    if all == 0 || count(kernel::DISK_CHANGE) == 0 {
        return None;
    }
    Some(format!(
        "{unsynced} of {all} crashes met unsynced data, and {power_failures} of these lost the page cache"
    ))
}

/// Returns an error if the test has clients, and none of `seeds` lets an operation succeed.
pub(super) fn expect_success(
    subject: &Subject,
    case: &Case,
    seeds: Range<u64>,
) -> Result<(), CaseError> {
    let mut first = None;
    for seed in seeds.take_while(|_| case.clients.count > 0) {
        let (true, lines) = observe(subject, &Case { seed, ..case.clone() })? else {
            return Ok(());
        };
        first.get_or_insert(lines.join("\n"));
    }
    first.map_or(Ok(()), |lines| {
        Err(CaseError(format!(
            "no operation succeeded in any run, so the test has checked nothing.\n{lines}"
        )))
    })
}
