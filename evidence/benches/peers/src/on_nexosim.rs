//! The workloads on nexosim, with one thread. It has no network: a sender schedules an event for itself, which then passes the
//! message to an output port.

use nexosim::model::{Context, Model, schedulable};
use nexosim::ports::Output;
use nexosim::simulation::{EventKey, Mailbox, SimInit};
use nexosim::time::MonotonicTime;
use serde::{Deserialize, Serialize};

use crate::work::*;

const LATER: &str = "every delay is positive";

#[derive(Clone, Copy, Serialize, Deserialize)]
struct Message {
    from: usize,
    to: usize,
    body: u64,
}

#[derive(Serialize, Deserialize)]
struct Node {
    me: usize,
    workload: Workload,
    choice: Choice,
    outputs: Vec<Output<Message>>,
    election: Option<EventKey>,
}

#[Model]
impl Node {
    fn send(&mut self, to: usize, body: u64, cx: &Context<Self>) {
        let delay = nanos(self.choice.within(self.workload.latency()));
        let message = Message { from: self.me, to, body };
        cx.schedule_event(delay, schedulable!(Self::deliver), message).expect(LATER);
    }

    fn tick_after(delay: u64, cx: &Context<Self>) {
        cx.schedule_event(nanos(delay), schedulable!(Self::tick), ()).expect(LATER);
    }

    fn arm(&mut self, cx: &Context<Self>) {
        let delay = nanos(self.choice.within(PATIENCE));
        let key = cx.schedule_keyed_event(delay, schedulable!(Self::elect), ()).expect(LATER);
        if let Some(earlier) = self.election.replace(key) {
            earlier.cancel();
        }
    }

    #[nexosim(init)]
    async fn init(&mut self, cx: &Context<Self>) {
        match self.workload {
            Workload::Ring if self.me == 0 => self.send(1, 1, cx),
            Workload::Ring => {}
            Workload::Flood => Self::tick_after(MS, cx),
            Workload::Echo => {
                Self::tick_after(first_beat(self.me), cx);
                self.arm(cx);
            }
        }
    }

    #[nexosim(schedulable)]
    async fn deliver(&mut self, message: Message) {
        self.outputs[message.to].send(message).await;
    }

    #[nexosim(schedulable)]
    async fn tick(&mut self, _: (), cx: &Context<Self>) {
        if self.workload == Workload::Flood {
            let to = self.choice.other(self.me);
            self.send(to, REQUEST, cx);
            Self::tick_after(MS, cx);
        } else {
            self.workload.others(self.me).for_each(|to| self.send(to, BEAT, cx));
            Self::tick_after(PERIOD, cx);
        }
    }

    #[nexosim(schedulable)]
    async fn elect(&mut self, _: (), cx: &Context<Self>) {
        self.arm(cx);
    }

    async fn input(&mut self, message: Message, cx: &Context<Self>) {
        count_delivery();
        match self.workload {
            Workload::Ring => self.send(next_in_ring(self.me), message.body + 1, cx),
            Workload::Flood if message.body == REQUEST => self.send(message.from, RESPONSE, cx),
            Workload::Flood => {}
            Workload::Echo => self.arm(cx),
        }
    }
}

pub fn run(workload: Workload, messages: u64) -> crate::Result {
    let mailboxes: Vec<Mailbox<Node>> =
        (0..workload.nodes()).map(|_| Mailbox::with_capacity(1_024)).collect();
    let addresses: Vec<_> = mailboxes.iter().map(Mailbox::address).collect();
    let mut bench = SimInit::with_num_threads(1);
    for (me, mailbox) in mailboxes.into_iter().enumerate() {
        let mut outputs: Vec<_> = addresses.iter().map(|_| Output::default()).collect();
        for to in workload.others(me) {
            outputs[to].connect(Node::input, &addresses[to]);
        }
        let node = Node { me, workload, choice: Choice::new(me), outputs, election: None };
        bench = bench.add_model(node, mailbox, &format!("n{me}"));
    }
    let mut simulation = bench.init(MonotonicTime::EPOCH)?;
    measure(messages, || Ok(simulation.step()?))
}
