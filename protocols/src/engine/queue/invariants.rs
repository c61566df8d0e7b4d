//! What must hold of a queue after every event.

use serde::Serialize;

use orrery_sim::{Monitor, NodeId, SimTime, Step, Violation, WorldRef};

use super::{DISPATCHER, Dispatcher, Measures, Queue, Station};

/// The dispatcher, if the step was its own.
fn dispatcher<'w>(step: &Step<Queue>, world: WorldRef<'w, Station>) -> Option<&'w Dispatcher> {
    if step.handled_by != Some(DISPATCHER) {
        return None;
    }
    match world.node(DISPATCHER)? {
        Station::Dispatcher(dispatcher) => Some(dispatcher),
        Station::Server(_) => None,
    }
}

/// Little's Law as an identity: whenever the system is empty, the integral over true time of the number of jobs in it
/// equals the sum of the times that the jobs report to have spent in it, to the last nanosecond.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct LittlesLaw {
    area: u128,
    in_system: usize,
    since: SimTime,
    /// Whether the system was empty again after a job.
    #[serde(skip)]
    is_checked: bool,
}

impl Monitor<Station> for LittlesLaw {
    fn name(&self) -> &'static str {
        "Little's Law"
    }

    fn after(&mut self, step: &Step<Queue>, world: WorldRef<'_, Station>) -> Result<(), Violation> {
        let Some(dispatcher) = dispatcher(step, world) else { return Ok(()) };
        self.area += u128::from(step.time.since(self.since).as_nanos()) * self.in_system as u128;
        self.since = step.time;
        self.in_system = dispatcher.in_system();
        let Measures { sojourn_of_all, area, .. } = dispatcher.measures;
        if self.in_system != 0 {
            return Ok(());
        }
        self.is_checked |= 0 < dispatcher.departed;
        if sojourn_of_all == self.area && area == self.area {
            return Ok(());
        }
        Err(Violation {
            rule: "Little's Law",
            source: "Little 1961",
            facts: vec![
                format!(
                    "{DISPATCHER} was empty at {}, after {} jobs",
                    step.when(),
                    dispatcher.departed
                ),
                format!("the area under the number of jobs in the system was {}", exact(self.area)),
                format!(
                    "by {DISPATCHER}'s account the jobs were in it for {} together, and the area was {}",
                    exact(sojourn_of_all),
                    exact(area)
                ),
            ],
            nodes: vec![DISPATCHER],
        })
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Station>) -> Option<String> {
        (!self.is_checked).then(|| "the system never became empty after its first job".into())
    }
}

/// First Come, First Served: no job waits while a later one has been started.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct FirstComeFirstServed;

impl Monitor<Station> for FirstComeFirstServed {
    fn name(&self) -> &'static str {
        "First Come, First Served"
    }

    fn after(&mut self, step: &Step<Queue>, world: WorldRef<'_, Station>) -> Result<(), Violation> {
        let Some(dispatcher) = dispatcher(step, world) else { return Ok(()) };
        let Some(oldest) = dispatcher.waiting.front() else { return Ok(()) };
        let taken = dispatcher.youngest_started;
        if taken < oldest.number {
            return Ok(());
        }
        Err(Violation {
            rule: "First Come, First Served",
            source: "Erlang 1917; Queue, module documentation",
            facts: vec![
                format!("job {} has waited since {:?}", oldest.number, oldest.arrived),
                format!("job {taken}, which came later, was taken at {}", step.when()),
            ],
            nodes: vec![DISPATCHER],
        })
    }
}

/// No Idle Server: while a job waits, all servers are busy.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct NoIdleServer;

impl Monitor<Station> for NoIdleServer {
    fn name(&self) -> &'static str {
        "No Idle Server"
    }

    fn after(&mut self, step: &Step<Queue>, world: WorldRef<'_, Station>) -> Result<(), Violation> {
        let Some(dispatcher) = dispatcher(step, world) else { return Ok(()) };
        let Some(oldest) = dispatcher.waiting.front() else { return Ok(()) };
        let Some(free) = dispatcher.serving.iter().position(Option::is_none) else { return Ok(()) };
        let server = NodeId::from_index(free + 1);
        Err(Violation {
            rule: "No Idle Server",
            source: "Erlang 1917; Queue, module documentation",
            facts: vec![
                format!("job {} waits since {:?}", oldest.number, oldest.arrived),
                format!("{server} has nothing to do at {}", step.when()),
            ],
            nodes: vec![DISPATCHER, server],
        })
    }
}

/// Nanoseconds as seconds, with all their digits.
fn exact(nanos: u128) -> String {
    let billion = u128::from(crate::shared::kit::BILLION);
    format!("{}.{:09} s", nanos / billion, nanos % billion)
}
