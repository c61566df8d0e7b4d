//! A machine can print several values of a field in one event. Its invariants see each of them.

use std::sync::Arc;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::monitor::{Caveat, MonitorState};
use orrery_sim::step::Event;
use orrery_sim::{Digest, Monitor, Step, Value, Violation, WorldRef};

use crate::protocol::definition::Definition;

#[derive(Clone)]
pub(super) struct EachState {
    pub definition: Arc<dyn Definition>,
    pub monitor: Box<dyn Monitor<AnyNode>>,
}

impl Monitor<AnyNode> for EachState {
    fn name(&self) -> &'static str {
        self.monitor.name()
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        self.monitor.liveness_rules()
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return self.monitor.after(step, world) };
        let running = self.definition.host().zip(world.node(id));
        let passed = running.map(|(host, node)| host.passed_states(node)).unwrap_or_default();
        if passed.is_empty() {
            return self.monitor.after(step, world);
        }
        let mut step = step.clone();
        for state in &passed {
            self.monitor.after(&step, world.with_state(id, state))?;
            // A monitor forgets a node at its start. So the later states come with an event that changes nothing.
            let through = world.journal(id).synced();
            step.event = Event::Synced { node: id, through, is_waiting: false };
        }
        self.monitor.after(&step, world)
    }

    fn finish(&mut self, world: WorldRef<'_, AnyNode>) -> Result<(), Violation> {
        self.monitor.finish(world)
    }

    fn checks_steps_only(&self) -> bool {
        self.monitor.checks_steps_only()
    }

    fn caveat(&self) -> Option<Caveat> {
        self.monitor.caveat()
    }

    fn why_not_checked(&self, world: WorldRef<'_, AnyNode>) -> Option<String> {
        self.monitor.why_not_checked(world)
    }
}

impl MonitorState<AnyNode> for EachState {
    fn copy(&self) -> Box<dyn Monitor<AnyNode>> {
        Box::new(self.clone())
    }

    fn memory(&self) -> Digest {
        (*self.monitor).memory()
    }

    fn memory_tree(&self) -> Value {
        (*self.monitor).memory_tree()
    }
}
