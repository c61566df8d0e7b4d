//! Records everything that is decided only during a run.

use std::collections::{BTreeMap, VecDeque};

use serde_json::Value as Json;

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::Report;
use orrery_sim::client::HistoryKind;
use orrery_sim::step::Event;
use orrery_sim::{ClientId, NodeId, SimTime};

/// The times and targets of a run's plan, and the operations that its clients invoked.
#[derive(Clone, Debug)]
pub struct Witness {
    /// The case with the faults that its swarm drew.
    pub case: Case,
    /// How the items of its plan happened, by place. Items that never happened are missing.
    pub happened: BTreeMap<usize, Happened>,
    /// The operations that clients generated, in order.
    pub asked: Vec<Asked>,
    /// The report of the run.
    pub report: Report,
}

/// How an item of the plan happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Happened {
    /// When.
    pub time: SimTime,
    /// The node that it affected, if any.
    pub node: Option<NodeId>,
    /// Whether it changed anything at once.
    pub changed: bool,
}

/// An operation that a client generated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// When.
    pub time: SimTime,
    /// The client.
    pub client: ClientId,
    /// The node that was asked first.
    pub node: Option<NodeId>,
    /// The operation.
    pub operation: Json,
}

impl Witness {
    /// Runs `case` to its end and records it.
    ///
    /// # Errors
    /// If the case cannot be run: what is wrong, and how to correct it.
    pub fn of(definition: &dyn Definition, case: &Case) -> Result<Self, CaseError> {
        Self::of_runner(Runner::new(definition, case, &RunOptions::default())?)
    }

    /// The same, without an explanation of the run's history, which can take longer than the run.
    pub(crate) fn unexplained(definition: &dyn Definition, case: &Case) -> Result<Self, CaseError> {
        let mut runner = Runner::new(definition, case, &RunOptions::default())?;
        runner.skip_explanation();
        Self::of_runner(runner)
    }

    /// Records a run that has not begun.
    pub(crate) fn of_runner(mut runner: Runner) -> Result<Self, CaseError> {
        let mut happened: BTreeMap<usize, Happened> = BTreeMap::new();
        let mut requests: BTreeMap<ClientId, VecDeque<u64>> = BTreeMap::new();
        while runner.step() {
            let step = runner.world().last();
            let Event::Action(outcome) = &step.event else { continue };
            let Some(place) = outcome.item else { continue };
            let now = Happened { time: step.time, node: outcome.node, changed: outcome.changed };
            // An item that waited for a node is recorded twice.
            let known = happened.entry(place).or_insert(now);
            if now.changed && !known.changed {
                *known = now;
            }
            if let Some(client) = outcome.client {
                requests.entry(client).or_default().push_back(step.number);
            }
        }
        let asked = asked(&runner, &mut requests)?;
        let case = runner.case().clone();
        Ok(Self { case, happened, asked, report: runner.conclude() })
    }
}

/// The operations that clients generated. `requests` are the events of the requests from the plan, in order, by client.
/// Those are left out.
fn asked(
    runner: &Runner,
    requests: &mut BTreeMap<ClientId, VecDeque<u64>>,
) -> Result<Vec<Asked>, CaseError> {
    let mut asked = Vec::new();
    for entry in runner.world().history() {
        let HistoryKind::Invoke(operation) = &entry.what else { continue };
        let client = entry.operation.client;
        let pending = requests.entry(client).or_default();
        // A client invokes requests from the plan before its own operations.
        if pending.front().is_some_and(|event| *event < entry.event) {
            pending.pop_front();
            continue;
        }
        let operation = serde_json::to_value(operation).map_err(|error| {
            CaseError(format!("an operation of `{}`: {error}", runner.case().protocol))
        })?;
        asked.push(Asked { time: entry.time, client, node: entry.node, operation });
    }
    Ok(asked)
}
