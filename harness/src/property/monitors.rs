//! Evaluates the properties of a test during a run.

use std::sync::Arc;

use serde::Serialize;

use orrery_run::protocol::{Testable, Watch};
use orrery_run::spec::{Case, Lasting};
use orrery_run::verdict::verbatim;
use orrery_sim::monitor::MonitorState;
use orrery_sim::step::Step;
use orrery_sim::{Changes, Digest, Monitor, NodeId, SimTime, Value, Violation, WorldRef};

use super::seen::Seen;
use super::watchdog;

/// A property of a run.
pub(super) type Holds<N> = Arc<dyn Fn(&Seen<'_, N>) -> Result<(), String> + Send + Sync>;

/// Watches for a property to become true.
pub(super) struct ClaimWatch<N: Testable> {
    name: &'static str,
    holds: Holds<N>,
    /// The nodes that the property does not see.
    outside: Vec<NodeId>,
    /// The fields that list the members.
    members: Vec<String>,
    recurs: bool,
    /// What the property has said when it was last asked.
    result: Result<(), String>,
}

impl<N: Testable> ClaimWatch<N> {
    pub(super) const fn new(name: &'static str, holds: Holds<N>) -> Self {
        Self { name, holds, outside: vec![], members: vec![], recurs: false, result: Ok(()) }
    }
}

impl<N: Testable> Watch<N> for ClaimWatch<N> {
    fn begin(&mut self, case: &Case) {
        self.outside = orrery_run::faults::swarm::outside(case);
        self.members = case.checks.administration.clone().members;
        self.recurs = case.checks.lasting(self.name) == Some(Lasting::Recurs);
    }

    fn sees(&mut self, world: WorldRef<'_, N>, since: SimTime) -> bool {
        let mut seen = Seen::new(world, since, &self.outside).with_members(&self.members);
        if self.recurs {
            // Otherwise one early response would keep it true for ever.
            seen.hide_responses_before(since);
        }
        self.result = watchdog::claim(self.name, || (self.holds)(&seen));
        self.result.is_ok()
    }

    fn reason(&self) -> Option<&str> {
        match &self.result {
            Err(reason) if !reason.is_empty() => Some(reason),
            _ => None,
        }
    }

    fn copy(&self) -> Box<dyn Watch<N>> {
        Box::new(Self {
            name: self.name,
            holds: Arc::clone(&self.holds),
            outside: self.outside.clone(),
            members: self.members.clone(),
            recurs: self.recurs,
            result: self.result.clone(),
        })
    }
}

/// A monitor that the watchdog can name.
pub(super) struct Watched<N: Testable>(pub Box<dyn Monitor<N>>);

impl<N: Testable> Monitor<N> for Watched<N> {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        self.0.liveness_rules()
    }

    fn depends_on(&self) -> Changes {
        self.0.depends_on()
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        watchdog::claim(self.0.name(), || self.0.after(step, world))
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        watchdog::claim(self.0.name(), || self.0.finish(world))
    }

    fn defer(&mut self) -> bool {
        self.0.defer()
    }

    fn catch_up(&mut self, world: WorldRef<'_, N>) -> bool {
        watchdog::claim(self.0.name(), || self.0.catch_up(world))
    }

    fn checks_steps_only(&self) -> bool {
        self.0.checks_steps_only()
    }

    fn remark(&self) -> Option<String> {
        self.0.remark()
    }

    fn why_not_checked(&self, world: WorldRef<'_, N>) -> Option<String> {
        watchdog::claim(self.0.name(), || self.0.why_not_checked(world))
    }
}

impl<N: Testable> MonitorState<N> for Watched<N> {
    fn copy(&self) -> Box<dyn Monitor<N>> {
        Box::new(Self((*self.0).copy()))
    }

    fn memory(&self) -> Digest {
        (*self.0).memory()
    }

    fn memory_tree(&self) -> Value {
        (*self.0).memory_tree()
    }
}

/// Checks a property after each event. It has no memory.
#[derive(Serialize)]
#[serde(bound = "")]
pub(super) struct Always<N: Testable> {
    #[serde(skip)]
    name: &'static str,
    #[serde(skip)]
    holds: Holds<N>,
}

impl<N: Testable> Always<N> {
    pub(super) const fn new(name: &'static str, holds: Holds<N>) -> Self {
        Self { name, holds }
    }
}

// Not derived, because the derived version would require `N: Clone`.
impl<N: Testable> Clone for Always<N> {
    fn clone(&self) -> Self {
        Self { name: self.name, holds: Arc::clone(&self.holds) }
    }
}

impl<N: Testable> Monitor<N> for Always<N> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        // Hunts and explorations act before the first node starts. No run shows a property that state.
        if step.number == 1 && step.handled_by.is_none() {
            return Ok(());
        }
        (self.holds)(&Seen::new(world, SimTime::ZERO, &[])).map_err(|reason| {
            let fact = if reason.is_empty() { "it does not hold" } else { &reason };
            Violation {
                rule: self.name,
                source: "a claim of the test",
                facts: vec![format!("{}, at {}", verbatim(fact), step.time)],
                nodes: step.handled_by.into_iter().collect(),
            }
        })
    }
}
