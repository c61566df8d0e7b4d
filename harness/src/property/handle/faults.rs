//! The faults of a scripted run, and its drawn steps.

use orrery_run::protocol::{OperationOf, Testable};
use orrery_run::runner::adaptation::sufficient_patience;
use orrery_sim::erased::AnyData;
use orrery_sim::plan::{Action, Cut, MessageFilter, Target};
use orrery_sim::{Duration, NodeId};

use super::{NodeSelector, TestRun, or_panic};
use crate::property::strategies::Step;

impl<N: Testable> TestRun<N> {
    /// Cuts the links between two sets of nodes, in both directions: `run.partition(1, [2, 3])`. Other nodes reach both sides.
    /// A message is lost if its link is cut when it arrives.
    #[track_caller]
    pub fn partition(&mut self, left: impl NodeSelector, right: impl NodeSelector) {
        self.inject(Action::Cut(Cut::Between(self.targets(&left), self.targets(&right))));
    }

    /// Cuts these nodes off from all others.
    #[track_caller]
    pub fn isolate(&mut self, nodes: impl NodeSelector) {
        self.inject(Action::Cut(Cut::Groups(vec![self.targets(&nodes)])));
    }

    /// Ends all partitions, and the other [faults of links](Action::Heal).
    #[track_caller]
    pub fn heal(&mut self) {
        self.inject(Action::Heal(None));
    }

    /// Holds back the messages that the nodes `from` send to the nodes `to`, from now until [`release`](Self::release). The other
    /// direction stays open.
    #[track_caller]
    pub fn hold(&mut self, from: impl NodeSelector, to: impl NodeSelector) {
        let receivers = self.targets(&to);
        for sender in self.targets(&from) {
            for receiver in &receivers {
                self.inject(hold(sender.clone(), receiver.clone()));
            }
        }
    }

    /// Ends all holds. Their messages arrive as soon as time passes.
    #[track_caller]
    pub fn release(&mut self) {
        self.inject(Action::Release(None));
    }

    /// Crashes nodes. They lose their memory, their timers and their unsynced writes.
    #[track_caller]
    pub fn crash(&mut self, nodes: impl NodeSelector) {
        self.inject_at(&nodes, crash);
    }

    /// Starts crashed nodes from their disks.
    #[track_caller]
    pub fn restart(&mut self, nodes: impl NodeSelector) {
        self.inject_at(&nodes, Action::Restart);
    }

    /// Pauses nodes. Their clocks run on, and their events wait.
    #[track_caller]
    pub fn pause(&mut self, nodes: impl NodeSelector) {
        self.inject_at(&nodes, Action::Pause);
    }

    /// Lets paused nodes handle the events that have waited, and go on.
    #[track_caller]
    pub fn resume(&mut self, nodes: impl NodeSelector) {
        self.inject_at(&nodes, Action::Resume);
    }

    /// Loses the response to the next operation that [`request`](Self::request) or [`invoke`](Self::invoke) sends. Its client is
    /// then away for this long, and retries.
    ///
    /// ```
    #[doc = include_str!("../example.txt")]
    /// let mut run = test.start(1);
    /// run.lose_response(secs(5));
    /// let write = run.invoke(1, Op::Write(7));
    /// run.advance(secs(1));
    /// run.crash(1);
    /// run.restart(1);
    /// assert!(run.wait_for(write).is_ok());
    /// # }
    /// ```
    #[track_caller]
    pub fn lose_response(&mut self, away: Duration) {
        self.inject(Action::LoseResponse { client: self.idle_client(), away: Some(away) });
    }

    /// Injects a fault of any kind: of a disk, a clock, a link or a single message, or an [upgrade](Action::install). The test's
    /// [`faults`](crate::property::PropertyTest::faults) do not limit it.
    ///
    /// ```
    #[doc = include_str!("../example.txt")]
    /// use orrery::sim::plan::{Action, DiskFault, Target};
    ///
    /// let mut run = test.start(1);
    /// let node = Target::Node(run.id("leader"));
    /// run.inject(Action::Disk { node, fault: DiskFault::Full });
    /// # }
    /// ```
    ///
    /// Panics if the action is a request, or names an item or a client of a plan.
    #[track_caller]
    pub fn inject(&mut self, action: Action<OperationOf<N>>) {
        let refusal = |_| "a request is no fault: use `request` or `invoke`";
        let action: Action<AnyData> = or_panic(action.try_map(|it| Err(refusal(it))));
        or_panic(self.check_action(&action));
        if let Some(client) = action.client() {
            or_panic(self.invocations.include(client));
        }
        self.act(action);
        self.expect_no_failure();
    }

    /// Takes the steps that [`strategies::steps`](crate::property::strategies::steps) has drawn. It stops at a violation, and leaves
    /// that to the next method, such as [`try_check`](Self::try_check).
    #[track_caller]
    pub fn apply(&mut self, steps: impl IntoIterator<Item = Step<OperationOf<N>>>) {
        // A client that gives up after two seconds would never get the response that a timer of a minute gives.
        if let Some(patience) = sufficient_patience(self.subject.definition(), &self.case)
            && or_panic(self.driver.restart_with_patience(patience))
        {
            self.case.clients.patience = patience;
        }
        self.is_drawn = true;
        for step in steps {
            if self.driver.runner.has_ended_early() {
                break;
            }
            let node = |number: u32| Target::Node(self.id(number));
            match step {
                Step::Request(node, operation) => {
                    let id = self.send(self.idle_client(), self.id(node), operation);
                    self.await_end(id);
                }
                Step::Invoke(node, operation) => {
                    self.send(self.idle_client(), self.id(node), operation);
                }
                Step::Advance(time) => self.driver.advance(time),
                Step::AdvanceByTimer(percent) => self.advance_by_timer_unchecked(percent),
                Step::Isolate(number) => self.act(Action::Cut(Cut::Isolate(node(number)))),
                Step::Heal => self.act(Action::Heal(None)),
                Step::Hold(from, to) => self.act(hold(node(from), node(to))),
                Step::Release => self.act(Action::Release(None)),
                Step::Crash(number) => self.act(crash(node(number))),
                Step::Restart(number) => self.act(Action::Restart(node(number))),
                Step::Pause(number) => self.act(Action::Pause(node(number))),
                Step::Resume(number) => self.act(Action::Resume(node(number))),
            }
        }
    }

    /// Returns an error if a plan could not have this action.
    fn check_action(&self, action: &Action<AnyData>) -> Result<(), String> {
        if let Some(name) = action.ended_item() {
            return Err(format!("the faults of a test have no names: write `None` for `{name}`"));
        }
        if action.version().is_some() && self.case.new_version.is_none() {
            return Err(format!("`{}` needs `.upgrade_to` in the test", action.word()));
        }
        let mut nodes: Vec<NodeId> =
            action.message().into_iter().flat_map(|message| [message.from, message.to]).collect();
        for target in action.targets() {
            if let Target::Node(id) = target {
                nodes.push(*id);
            }
        }
        nodes.select(self.driver.world().into()).map(drop)
    }

    #[track_caller]
    fn targets(&self, nodes: &dyn NodeSelector) -> Vec<Target> {
        self.select(nodes).into_iter().map(Target::Node).collect()
    }

    #[track_caller]
    fn inject_at(&mut self, nodes: &dyn NodeSelector, fault: fn(Target) -> Action<OperationOf<N>>) {
        for node in self.targets(nodes) {
            self.inject(fault(node));
        }
    }
}

const fn crash<O>(node: Target) -> Action<O> {
    Action::Crash { node, after_effects: None }
}

fn hold<O>(from: Target, to: Target) -> Action<O> {
    Action::Hold(MessageFilter { from: Some(from), to: Some(to), ..MessageFilter::default() })
}
