//! What it costs to find every state of a model.

use orrery_harness::explore::models::{Paxos, TwoPhase, TwoPhaseNodes};
use orrery_harness::explore::{Explorer, Model, Order, Report};

use super::super::CliError;
use super::meter::{Cost, cost};

/// A model whose states are counted.
#[derive(Clone, Copy, Debug)]
pub(super) enum Counted {
    /// Two-phase commit as a specification, among this many resource managers.
    TwoPhase,
    /// Two-phase commit among nodes that send messages.
    TwoPhaseNodes,
    /// Paxos with three servers and this many clients.
    Paxos,
}

impl Counted {
    const fn name(self) -> &'static str {
        match self {
            Self::TwoPhase => "mc-2pc",
            Self::TwoPhaseNodes => "mc-2pc-actor",
            Self::Paxos => "mc-paxos",
        }
    }

    /// The largest size that the model supports.
    const fn most(self) -> u64 {
        match self {
            Self::TwoPhase | Self::TwoPhaseNodes => 16,
            Self::Paxos => 3,
        }
    }
}

/// Finds all states of a model of this size, and returns a line for comparing checkers.
pub(super) fn count(model: Counted, size: u64) -> Result<String, CliError> {
    let name = model.name();
    let most = model.most();
    if most < size {
        return Err(CliError::Input(format!(
            "`{name}` has room for {most} at most, as in `orrery bench {name} {most}`"
        )));
    }
    let size = size as usize;
    match model {
        Counted::TwoPhase => all(name, size + 1, &TwoPhase(size)),
        Counted::TwoPhaseNodes => all(name, size + 1, &TwoPhaseNodes(size)),
        Counted::Paxos => all(name, size + 3, &Paxos(size)),
    }
}

fn all<M: Model>(name: &str, nodes: usize, model: &M) -> Result<String, CliError> {
    let explorer = Explorer::new(model).order(Order::Depth);
    let (report, cost) = cost(|| explorer.run());
    let report = report.map_err(|refusal| CliError::Internal(refusal.to_string()))?;
    let found = report.judged.iter().filter(|judged| judged.finding.is_violated()).count();
    Ok(line(name, nodes, &report, found, cost))
}

/// One JSON object, in the common format of programs that compare checkers.
fn line<S, A>(name: &str, nodes: usize, report: &Report<S, A>, found: usize, cost: Cost) -> String {
    let Report { states, generated, .. } = report;
    let per_second =
        |count: u64| u128::from(count) * 1_000_000_000 / u128::from(cost.wall_ns.max(1));
    format!(
        "{{\"peer\":\"orrery\",\"workload\":\"{name}\",\"n_nodes\":{nodes},{},\"checker\":\"dfs-1t\",\
         \"unique_states\":{states},\"generated_states\":{generated},\"states_per_sec\":{},\
         \"generated_per_sec\":{},\"discoveries\":{found}}}",
        cost.json(),
        per_second(*states),
        per_second(*generated)
    )
}
