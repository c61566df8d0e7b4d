//! Fixed plans within the fault model: messages are lost or late, and one node is down at a time. No timer fires early.

use orrery_harness::prelude::ms;
use orrery_harness::prelude::strategies::PlanItem;
use orrery_harness::sim::plan::{
    Action, Cut, Disturbance, LinkFault, MessageFilter, Target, Trigger,
};
use orrery_harness::sim::{ClientId, Law, NodeId, Probability, SimTime};
use orrery_harness::{Report, RunOptions, Verdict};

use crate::versions;

/// Actions in the order of time. A message or a sync takes 1 ms, and each request has a client of its own.
#[derive(Default)]
pub struct Schedule {
    items: Vec<PlanItem>,
    millis: u64,
    clients: u32,
}

fn node(id: u32) -> Target {
    Target::Node(NodeId(id))
}

/// All messages of a kind.
pub fn all(kind: &str) -> MessageFilter {
    MessageFilter { kind: Some(kind.into()), ..MessageFilter::default() }
}

pub fn sent_by(from: u32, kind: &str) -> MessageFilter {
    MessageFilter { from: Some(node(from)), ..all(kind) }
}

pub fn on_link(from: u32, to: u32, kind: &str) -> MessageFilter {
    MessageFilter { to: Some(node(to)), ..sent_by(from, kind) }
}

pub fn requests_to(to: u32, operation: &str) -> MessageFilter {
    let from_role = Some(MessageFilter::CLIENTS.into());
    MessageFilter { from_role, to: Some(node(to)), ..all(operation) }
}

impl Schedule {
    /// Adds an item at the current time, and returns it so that its action can be set.
    fn item(&mut self) -> &mut PlanItem {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(self.millis)));
        self.items.push(PlanItem { name: None, trigger, within: None, action: Action::Calm });
        self.items.last_mut().unwrap()
    }

    pub fn wait(&mut self, millis: u64) -> &mut Self {
        self.millis += millis;
        self
    }

    /// Writes a new value, and waits as long as an undisturbed operation needs.
    pub fn put(&mut self, to: u32) -> &mut Self {
        self.request(to, &format!(r#"{{"Put": {{"key": "a", "value": {}}}}}"#, self.clients))
    }

    pub fn get(&mut self, to: u32) -> &mut Self {
        self.request(to, r#"{"Get": {"key": "a"}}"#)
    }

    fn request(&mut self, to: u32, json: &str) -> &mut Self {
        self.clients += 1;
        let client = ClientId(self.clients);
        let operation = json.parse().unwrap();
        self.item().action = Action::Request { client, operation, to: Some(node(to)) };
        self.wait(15)
    }

    pub fn crash(&mut self, id: u32) -> &mut Self {
        self.item().action = Action::Crash { node: node(id), after_effects: None };
        self.wait(1)
    }

    pub fn restart(&mut self, id: u32) -> &mut Self {
        self.item().action = Action::Restart(node(id));
        self.wait(1)
    }

    pub fn isolate(&mut self, id: u32) -> &mut Self {
        self.item().action = Action::Cut(Cut::Isolate(node(id)));
        self
    }

    pub fn cut(&mut self, one: u32, other: u32) -> &mut Self {
        self.item().action = Action::Cut(Cut::Between(vec![node(one)], vec![node(other)]));
        self
    }

    pub fn lose(&mut self, filter: MessageFilter) -> &mut Self {
        let fault = LinkFault::Loss(Probability::ALWAYS);
        self.item().action = Action::Disturb(Disturbance { filter, fault });
        self
    }

    /// Ends all partitions and losses.
    pub fn heal(&mut self) -> &mut Self {
        self.item().action = Action::Heal(None);
        self
    }

    pub fn hold(&mut self, name: &str, filter: MessageFilter) -> &mut Self {
        let item = self.item();
        item.name = Some(name.into());
        item.action = Action::Hold(filter);
        self
    }

    /// Delivers what was held, and waits for the consequences.
    pub fn release(&mut self, name: &str) -> &mut Self {
        self.item().action = Action::Release(Some(name.into()));
        self.wait(15)
    }

    /// Requires that the history is not linearizable with this mistake, and that the correct version passes.
    pub fn proves(&mut self, name: &str) {
        // The correct version may need all nodes for its last response.
        self.heal().wait(1_500);
        let wrong = self.run(name);
        assert_eq!(wrong.verdict, Verdict::Fail, "with the mistake");
        let failure = wrong.violation.unwrap();
        assert!(failure.is_of_history(), "{failure:?}");

        let (store, _) = name.split_once('/').unwrap();
        let correct = self.run(&format!("{store}/correct"));
        assert_eq!(correct.verdict, Verdict::Pass, "without the mistake: {:?}", correct.violation);
    }

    fn run(&self, name: &str) -> Report {
        let version = versions::all().into_iter().find(|version| version.name == name).unwrap();
        let mut case = version.case;
        // The seed decides the timeouts, and which unsynced writes a crash destroys.
        case.seed = 0;
        case.swarm = None;
        case.links.default.latency = Law::Constant(ms(1));
        case.disk.sync = Law::Constant(ms(1));
        case.clients.workload = None;
        case.clients.count = self.clients;
        case.plan.items.clone_from(&self.items);
        case.stop_at = SimTime::ZERO.saturating_add(ms(self.millis));
        version.subject.run(&case, &RunOptions::default()).unwrap()
    }
}
