//! The invariant of one group.

use orrery_sim::monitor::{Caveat, MonitorState};
use orrery_sim::{Changes, Digest, Monitor, Node, Step, Value, Violation, WorldRef};

use crate::spec::state_check::name_in;
use crate::support::names::constant;

/// A monitor that sees neither the nodes of other groups nor their events.
pub struct Scoped<N: Node> {
    name: &'static str,
    group: &'static str,
    monitor: Box<dyn Monitor<N>>,
}

impl<N: Node> Scoped<N> {
    /// Limits `monitor` to the nodes of `group`.
    ///
    /// # Errors
    /// If the process has no room for further names.
    pub fn new(group: &str, monitor: Box<dyn Monitor<N>>) -> Result<Self, String> {
        let name = constant(&name_in(monitor.name(), group))?;
        Ok(Self { name, group: constant(group)?, monitor })
    }

    fn rule_in_group(&self, rule: &str) -> &'static str {
        constant(&name_in(rule, self.group)).unwrap_or(self.name)
    }

    fn renamed(&self, violation: Violation) -> Violation {
        // A monitor of several rules names the one that is violated.
        Violation { rule: self.rule_in_group(violation.rule), ..violation }
    }
}

impl<N: Node> Monitor<N> for Scoped<N> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        self.monitor.liveness_rules().into_iter().map(|rule| self.rule_in_group(rule)).collect()
    }

    fn depends_on(&self) -> Changes {
        self.monitor.depends_on()
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let world = world.within_group(self.group);
        if step.handled_by.or_else(|| step.event.node()).is_some_and(|id| !world.includes(id)) {
            return Ok(());
        }
        self.monitor.after(step, world).map_err(|violation| self.renamed(violation))
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let result = self.monitor.finish(world.within_group(self.group));
        result.map_err(|violation| self.renamed(violation))
    }

    fn defer(&mut self) -> bool {
        self.monitor.defer()
    }

    fn catch_up(&mut self, world: WorldRef<'_, N>) -> bool {
        self.monitor.catch_up(world.within_group(self.group))
    }

    fn checks_steps_only(&self) -> bool {
        self.monitor.checks_steps_only()
    }

    fn remark(&self) -> Option<String> {
        self.monitor.remark()
    }

    fn caveat(&self) -> Option<Caveat> {
        self.monitor.caveat()
    }

    fn why_not_checked(&self, world: WorldRef<'_, N>) -> Option<String> {
        self.monitor.why_not_checked(world.within_group(self.group))
    }
}

impl<N: Node> MonitorState<N> for Scoped<N> {
    fn copy(&self) -> Box<dyn Monitor<N>> {
        Box::new(Self { monitor: self.monitor.clone(), ..*self })
    }

    fn memory(&self) -> Digest {
        (*self.monitor).memory()
    }

    fn memory_tree(&self) -> Value {
        (*self.monitor).memory_tree()
    }
}
