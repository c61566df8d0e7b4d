//! Scripts for a [`TestRun`](super::TestRun), as a proptest strategy.

use std::collections::BTreeSet;
use std::fmt::Debug;

use proptest::collection::vec;
use proptest::option;
use proptest::prelude::{BoxedStrategy, Just, Strategy};
use proptest::sample::select;
use proptest::strategy::{NewTree, Union, ValueTree};
use proptest::test_runner::TestRunner;

use orrery_sim::Duration;
use orrery_sim::ledger::Family;

use super::faults::{self, Faults};

/// The longest wait of a script that knows nothing of the nodes' timers.
const USUAL_ADVANCE: Duration = Duration::from_secs(2);
/// A wait for the nodes' longest timer lasts up to three times as long as that timer, as the outages of a swarm do.
const MAX_PERCENT_OF_TIMER: u32 = 300;

/// A step of a script. Each calls the method of [`TestRun`](super::TestRun) with its name. Nodes are numbers, and `O` is the
/// protocol's operation.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Step<O> {
    /// Sends an operation to a node, and waits until it has ended.
    Request(u32, O),
    /// Sends an operation to a node, and does not wait.
    Invoke(u32, O),
    /// Lets time pass.
    Advance(Duration),
    /// Lets time pass for this percentage of the longest timer that a node has set so far.
    AdvanceByTimer(u32),
    /// Cuts a node off from all others.
    Isolate(u32),
    /// Ends all partitions.
    Heal,
    /// Holds back the messages from the first node to the second.
    Hold(u32, u32),
    /// Ends all holds.
    Release,
    /// Crashes a node.
    Crash(u32),
    /// Restarts a node.
    Restart(u32),
    /// Pauses a node.
    Pause(u32),
    /// Resumes a node.
    Resume(u32),
}

/// A strategy of scripts. Created by [`steps`].
#[derive(Clone, Debug)]
#[must_use = "a strategy does nothing unless it is used"]
pub struct Steps<O> {
    nodes: u32,
    operations: BoxedStrategy<O>,
    entries: Vec<u32>,
    faults: Faults,
    most: usize,
    /// `None` if the waits follow the nodes' timers.
    longest_advance: Option<Duration>,
}

/// Scripts for [`TestRun::apply`](super::TestRun::apply): requests with these operations, waits, and faults of so many nodes.
/// proptest shrinks a failing script by removing and simplifying steps. `proptest!` needs `cargo add --dev proptest`.
///
/// Random steps rarely hit a short window, such as that between a write and its sync. [`check`](super::PropertyTest::check) aims
/// its faults at such windows, so use it too.
///
/// ```should_panic
#[doc = include_str!("handle/example.txt")]
///
/// let operations = prop_oneof![Just(Op::Read), (1..9_u64).prop_map(Op::Write)];
/// // The arguments could draw a configuration too.
/// proptest::proptest!(|(seed: u64, steps in strategies::steps(3, operations))| {
///     let number = model::deterministic("number", 0, |value: &mut u64, operation: &Op| {
///         if let Op::Write(new) = operation {
///             *value = *new;
///         }
///         *value
///     });
///     let mut run = orrery::sweep::<Server>(()).linearizable(number).start(seed);
///     run.apply(steps);
///     run.try_check()?;
/// });
/// // It fails with the story of a stale read, and with steps such as [Request(1, Write(1)), Request(2, Read)].
/// ```
pub fn steps<S>(nodes: u32, operations: S) -> Steps<S::Value>
where
    S: Strategy + 'static,
{
    Steps {
        nodes,
        operations: operations.boxed(),
        entries: (1..=nodes).collect(),
        faults: faults::all(),
        most: 30,
        longest_advance: None,
    }
}

impl<O> Steps<O> {
    /// Sets the faults, and how many nodes may be down or paused at once. The default is [`faults::all`]. Steps have crashes,
    /// pauses, partitions and holds, and no faults of disks or clocks.
    pub fn faults(self, faults: Faults) -> Self {
        Self { faults, ..self }
    }

    /// Sets the largest number of steps. The default is 30.
    pub fn at_most(self, steps: usize) -> Self {
        Self { most: steps, ..self }
    }

    /// Sets the longest time of a wait. By default, some waits take up to two seconds, and the others up to three times as long as
    /// the nodes' longest timer.
    pub fn longest_advance(self, time: Duration) -> Self {
        Self { longest_advance: Some(time), ..self }
    }

    /// Sends requests only to the nodes with these numbers.
    pub fn clients_ask(self, nodes: impl IntoIterator<Item = u32>) -> Self {
        Self { entries: nodes.into_iter().collect(), ..self }
    }
}

impl<O: Clone + Debug + 'static> Steps<O> {
    /// One step. Shrinking prefers the earlier kinds.
    fn step(&self) -> Union<BoxedStrategy<Step<O>>> {
        let node = 1..=self.nodes;
        let request = (select(self.entries.clone()), self.operations.clone());
        // Short times are frequent, because most races are short.
        let longest = self.longest_advance.unwrap_or(USUAL_ADVANCE).as_millis().max(1);
        let millis = (1..=longest, select(vec![100, 10, 1])).prop_map(|(it, by)| it.div_ceil(by));
        let mut kinds = vec![
            (8, request.clone().prop_map(|(node, it)| Step::Request(node, it)).boxed()),
            (4, request.prop_map(|(node, it)| Step::Invoke(node, it)).boxed()),
            (4, millis.prop_map(|millis| Step::Advance(Duration::from_millis(millis))).boxed()),
        ];
        if self.longest_advance.is_none() {
            kinds.push((2, (1..=MAX_PERCENT_OF_TIMER).prop_map(Step::AdvanceByTimer).boxed()));
        }
        let link = (node.clone(), node.clone());
        let faults = [
            (Family::Partition, 2, node.clone().prop_map(Step::Isolate).boxed()),
            (Family::Partition, 2, Just(Step::Heal).boxed()),
            (Family::Hold, 2, link.prop_map(|(from, to)| Step::Hold(from, to)).boxed()),
            (Family::Hold, 1, Just(Step::Release).boxed()),
            (Family::Crash, 2, node.clone().prop_map(Step::Crash).boxed()),
            (Family::Restart, 3, node.clone().prop_map(Step::Restart).boxed()),
            (Family::Pause, 1, node.clone().prop_map(Step::Pause).boxed()),
            (Family::Pause, 3, node.prop_map(Step::Resume).boxed()),
        ];
        let families = self.faults.model(self.nodes).families;
        for (family, weight, kind) in faults {
            if families.contains(&family) {
                kinds.push((weight, kind));
            }
        }
        Union::new_weighted(kinds)
    }
}

impl<O: Clone + Debug + 'static> Strategy for Steps<O> {
    type Tree = Box<dyn ValueTree<Value = Self::Value>>;
    type Value = Vec<Step<O>>;

    fn new_tree(&self, runner: &mut TestRunner) -> NewTree<Self> {
        if self.nodes == 0 || self.entries.is_empty() {
            return Err("steps need at least one node that clients ask".into());
        }
        let down_at_most = self.faults.model(self.nodes).down_at_most as usize;
        // proptest tries only once to remove each element of a list. An option gives it a second try.
        let steps = vec(option::weighted(0.99, self.step()), 0..=self.most);
        let script = steps.prop_map(move |steps| {
            let mut outages = Outages { down_at_most, ..Outages::default() };
            steps.into_iter().flatten().filter(|step| outages.admit(step)).collect()
        });
        script.boxed().new_tree(runner)
    }
}

/// The faults that the steps so far have begun and not ended.
#[derive(Default)]
struct Outages {
    down_at_most: usize,
    crashed: BTreeSet<u32>,
    paused: BTreeSet<u32>,
    isolated: BTreeSet<u32>,
    held: BTreeSet<(u32, u32)>,
}

impl Outages {
    /// Records a step. Returns false if it would change nothing, or exceed the limit.
    fn admit<O>(&mut self, step: &Step<O>) -> bool {
        match *step {
            Step::Request(..) | Step::Invoke(..) | Step::Advance(_) | Step::AdvanceByTimer(_) => {
                true
            }
            Step::Isolate(node) => self.isolated.insert(node),
            Step::Heal => !std::mem::take(&mut self.isolated).is_empty(),
            Step::Hold(from, to) => from != to && self.held.insert((from, to)),
            Step::Release => !std::mem::take(&mut self.held).is_empty(),
            Step::Crash(node) => self.may_stop(node) && self.crashed.insert(node),
            Step::Restart(node) => self.crashed.remove(&node),
            Step::Pause(node) => self.may_stop(node) && self.paused.insert(node),
            Step::Resume(node) => self.paused.remove(&node),
        }
    }

    fn may_stop(&self, node: u32) -> bool {
        let is_running = !self.crashed.contains(&node) && !self.paused.contains(&node);
        is_running && self.crashed.len() + self.paused.len() < self.down_at_most
    }
}
