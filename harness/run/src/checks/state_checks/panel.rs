//! The monitors of a protocol, followed by those of a case.

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::monitor::Caveat;
use orrery_sim::{Changes, Digest, Monitor, Monitors, Panel, Step, Value, Violation, WorldRef};

#[derive(Clone)]
pub(crate) struct Joined {
    first: Box<dyn Panel>,
    second: Box<dyn Panel>,
}

impl Joined {
    pub(crate) fn new(first: Box<dyn Panel>, second: Vec<Box<dyn Monitor<AnyNode>>>) -> Self {
        Self { first, second: Box::new(second.into_iter().collect::<Monitors<_>>()) }
    }

    /// The results of both panels, with indices that count through both.
    fn join<T>(&self, mut first: Vec<(usize, T)>, second: Vec<(usize, T)>) -> Vec<(usize, T)> {
        for (index, result) in second {
            first.push((self.first.names().len() + index, result));
        }
        first
    }
}

impl Panel for Joined {
    fn names(&self) -> Vec<&'static str> {
        [self.first.names(), self.second.names()].concat()
    }

    fn assertions(&self) -> Vec<&'static str> {
        self.first.assertions()
    }

    fn liveness_rules(&self) -> Vec<(usize, &'static str)> {
        self.join(self.first.liveness_rules(), self.second.liveness_rules())
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        [self.first.inner_rules(), self.second.inner_rules()].concat()
    }

    fn checks_steps_only(&self) -> bool {
        self.first.checks_steps_only() && self.second.checks_steps_only()
    }

    fn defer(&mut self) -> bool {
        self.first.defer() | self.second.defer()
    }

    fn catch_up(&mut self, world: WorldRef<'_, AnyNode>) -> bool {
        self.first.catch_up(world) & self.second.catch_up(world)
    }

    fn retain(&mut self, is_wanted: &dyn Fn(&str) -> bool) {
        self.first.retain(is_wanted);
        self.second.retain(is_wanted);
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Vec<(usize, Violation)> {
        let first = self.first.after(step, world);
        let second = self.second.after(step, world);
        self.join(first, second)
    }

    fn after_changes(
        &mut self,
        new: Changes,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Vec<(usize, Violation)> {
        let first = self.first.after_changes(new, step, world);
        let second = self.second.after(step, world);
        self.join(first, second)
    }

    fn finish(&mut self, world: WorldRef<'_, AnyNode>) -> Vec<(usize, Violation)> {
        let first = self.first.finish(world);
        let second = self.second.finish(world);
        self.join(first, second)
    }

    fn remarks(&self) -> Vec<String> {
        [self.first.remarks(), self.second.remarks()].concat()
    }

    fn not_checked(&self, world: WorldRef<'_, AnyNode>) -> Vec<(usize, String)> {
        self.join(self.first.not_checked(world), self.second.not_checked(world))
    }

    fn caveats(&self) -> Vec<(usize, Caveat)> {
        self.join(self.first.caveats(), self.second.caveats())
    }

    fn memory(&self) -> Digest {
        let mut both = self.first.memory();
        let second = self.second.memory().bits();
        both.pair(second as u64, (second >> 64) as u64);
        both
    }

    fn memory_trees(&self) -> Vec<Value> {
        [self.first.memory_trees(), self.second.memory_trees()].concat()
    }

    fn copy(&self) -> Box<dyn Panel> {
        Box::new(self.clone())
    }
}
