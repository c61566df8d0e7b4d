//! The least that a simulator does: boxed nodes, a buffer of effects, checks for crashes and partitions, draws for loss and
//! latency, timers that move, and a digest. A message is a `u64`.

use std::hint::black_box;
use std::ops::Range;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use crate::Result;
use crate::calendar::Calendar;
use crate::work::*;

const TICK: u8 = 0;
const ELECTION: u8 = 1;

enum Effect {
    Send(usize, u64),
    SetTimer(u8, u64),
}

trait Node {
    fn start(&mut self, out: &mut Vec<Effect>);
    fn message(&mut self, from: usize, body: u64, out: &mut Vec<Effect>);
    fn timer(&mut self, _timer: u8, _out: &mut Vec<Effect>) {}
}

struct Ring(usize);

impl Node for Ring {
    fn start(&mut self, out: &mut Vec<Effect>) {
        out.extend((self.0 == 0).then_some(Effect::Send(1, 1)));
    }
    fn message(&mut self, _: usize, hops: u64, out: &mut Vec<Effect>) {
        out.push(Effect::Send(next_in_ring(self.0), hops + 1));
    }
}

struct Flood(usize, Choice);

impl Node for Flood {
    fn start(&mut self, out: &mut Vec<Effect>) {
        out.push(Effect::SetTimer(TICK, MS));
    }
    fn message(&mut self, from: usize, body: u64, out: &mut Vec<Effect>) {
        if body == REQUEST {
            out.push(Effect::Send(from, RESPONSE));
        }
    }
    fn timer(&mut self, _: u8, out: &mut Vec<Effect>) {
        out.push(Effect::Send(self.1.other(self.0), REQUEST));
        out.push(Effect::SetTimer(TICK, MS));
    }
}

struct Echo(usize, Choice);

impl Echo {
    fn arm(&mut self, out: &mut Vec<Effect>) {
        out.push(Effect::SetTimer(ELECTION, self.1.within(PATIENCE)));
    }
}

impl Node for Echo {
    fn start(&mut self, out: &mut Vec<Effect>) {
        out.push(Effect::SetTimer(TICK, first_beat(self.0)));
        self.arm(out);
    }
    fn message(&mut self, _: usize, _: u64, out: &mut Vec<Effect>) {
        self.arm(out);
    }
    fn timer(&mut self, timer: u8, out: &mut Vec<Effect>) {
        if timer == ELECTION {
            return self.arm(out);
        }
        out.extend(Workload::Echo.others(self.0).map(|to| Effect::Send(to, BEAT)));
        out.push(Effect::SetTimer(TICK, PERIOD));
    }
}

#[derive(Clone, Copy)]
enum Event {
    Message { from: u16, to: u16, body: u64 },
    Timer { node: u16, timer: u8 },
}

/// A timer has one entry in the queue, which follows its deadline.
#[derive(Clone, Copy, Default)]
struct Timer {
    deadline: u64,
    entry: Option<u64>,
}

struct Engine {
    nodes: Vec<Box<dyn Node>>,
    timers: Vec<[Timer; 2]>,
    is_up: Vec<bool>,
    /// For each node, a bit for each node that it cannot reach.
    cut: Vec<u128>,
    loss: u64,
    latency: Range<u64>,
    random: ChaCha8Rng,
    queue: Calendar,
    events: Vec<Event>,
    free: Vec<u32>,
    queued: u32,
    now: u64,
    digest: u64,
}

impl Engine {
    #[inline]
    fn push(&mut self, time: u64, event: Event) {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.events.push(event);
            self.events.len() as u32 - 1
        });
        self.events[slot as usize] = event;
        self.queued += 1;
        self.queue.push(u128::from(time) << 64 | u128::from(self.queued) << 32 | u128::from(slot));
    }

    fn record(&mut self, node: u16, detail: u16, body: u64) {
        for word in [self.now, u64::from(node) << 32 | u64::from(detail), body] {
            self.digest = (self.digest.rotate_left(5) ^ word).wrapping_mul(0x517c_c1b7_2722_0a95);
        }
    }

    #[inline]
    fn set_timer(&mut self, node: u16, timer: u8, deadline: u64) {
        let state = &mut self.timers[node as usize][timer as usize];
        state.deadline = deadline;
        if state.entry.is_none_or(|entry| deadline < entry) {
            state.entry = Some(deadline);
            self.push(deadline, Event::Timer { node, timer });
        }
    }

    #[inline]
    fn carry_out(&mut self, from: u16, out: &mut Vec<Effect>) {
        for effect in out.drain(..) {
            match effect {
                Effect::Send(to, body) => {
                    if self.cut[from as usize] >> to & 1 == 0 && self.loss <= self.random.next_u64()
                    {
                        let delay = scaled(self.random.next_u64(), self.latency.clone());
                        self.push(self.now + delay, Event::Message { from, to: to as u16, body });
                    }
                }
                Effect::SetTimer(timer, after) => self.set_timer(from, timer, self.now + after),
            }
        }
    }

    fn step(&mut self, out: &mut Vec<Effect>) {
        let key = self.queue.pop();
        self.now = (key >> 64) as u64;
        self.free.push(key as u32);
        match self.events[key as u32 as usize] {
            Event::Message { from, to, body } if self.is_up[to as usize] => {
                count_delivery();
                self.record(to, from, body);
                self.nodes[to as usize].message(from.into(), body, out);
                self.carry_out(to, out);
            }
            Event::Timer { node, timer } if self.is_up[node as usize] => {
                let Timer { deadline, ref mut entry } = self.timers[node as usize][timer as usize];
                if entry.take_if(|entry| *entry == self.now).is_none() {
                    return;
                }
                if self.now < deadline {
                    return self.set_timer(node, timer, deadline);
                }
                self.record(node, timer.into(), 0);
                self.nodes[node as usize].timer(timer, out);
                self.carry_out(node, out);
            }
            _ => {}
        }
    }
}

pub fn run(workload: Workload, messages: u64) -> Result {
    let node = |me| -> Box<dyn Node> {
        match workload {
            Workload::Ring => Box::new(Ring(me)),
            Workload::Flood => Box::new(Flood(me, Choice::new(me))),
            Workload::Echo => Box::new(Echo(me, Choice::new(me))),
        }
    };
    // A day of the calendar has a few events.
    let day = if workload == Workload::Ring { 10 * MS } else { MS / 50 };
    let queue = Calendar::new(day, workload.latency().end);
    let count = workload.nodes();
    let mut engine = Engine {
        nodes: (0..count).map(node).collect(),
        timers: vec![Default::default(); count],
        is_up: vec![true; count],
        cut: vec![0; count],
        loss: 0,
        latency: workload.latency(),
        random: ChaCha8Rng::seed_from_u64(SEED),
        queue,
        events: vec![],
        free: vec![],
        queued: 0,
        now: 0,
        digest: 0,
    };
    let (engine, mut out) = (black_box(&mut engine), vec![]);
    for me in 0..count {
        engine.nodes[me].start(&mut out);
        engine.carry_out(me as u16, &mut out);
    }
    measure(messages, || {
        engine.step(&mut out);
        Ok(())
    })
}
