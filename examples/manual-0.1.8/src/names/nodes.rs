// A node with every handler, all that it can do, and the wrappers for libraries.

use serde::{Deserialize, Serialize};

use super::harness::node::{DiskError, ms, secs};
use super::sim::buggify::Site;
use super::sim::foreign::{Printed, Serialized, Writes};
use super::sim::journal::Damaged;
use super::sim::random::Draw;
use super::sim::{
    Bug, ClientId, Context, Data, Duration, DurationRange, Interval, Journal, Kind, Labelled, Law,
    LocalTime, Node, NodeId, OperationId, Position, Protocol, Replayed, Sequence, Sketch, Start,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Op {
    Read,
    Write(u64),
}

impl Protocol for Sample {
    type Config = bool;
    type Message = String;
    type Timer = u8;
    type Record = u16;
    type Note = u32;
    type Operation = Op;
    type Output = u64;
}

#[derive(Clone, Default, Serialize)]
pub struct Server {
    pub log: Vec<u64>,
    pub shared: Sequence<u64>,
}

type Ctx<'a> = Context<'a, Sample>;

impl Node for Server {
    type Protocol = Sample;

    fn on_start(start: Start<'_, Sample>, _ctx: &mut Ctx<'_>) -> Self {
        let _: (NodeId, &bool, u32) = (start.id, start.config, start.incarnation);
        let _: Vec<&u16> = start.journal.records().collect();
        let _: Vec<Option<&u16>> = start.journal.entries().map(Result::ok).collect();
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: String, _ctx: &mut Ctx<'_>) {}

    fn on_timer(&mut self, _timer: u8, _ctx: &mut Ctx<'_>) {}

    fn on_operation(&mut self, _id: OperationId, _operation: Op, _ctx: &mut Ctx<'_>) {}

    fn on_synced(&mut self, _through: Position, _ctx: &mut Ctx<'_>) {}

    fn on_sync_failed(&mut self, _through: Position, _error: DiskError, _ctx: &mut Ctx<'_>) {}

    fn on_connected(&mut self, _peer: NodeId, _ctx: &mut Ctx<'_>) {}

    fn on_disconnected(&mut self, _peer: NodeId, _ctx: &mut Ctx<'_>) {}

    fn recovers_from(_config: &bool, damage: &[Damaged]) -> bool {
        damage.len() == 1
    }

    fn forge(&self, _to: NodeId, _message: &String, draw: &mut Draw<'_>) -> Option<String> {
        Some(draw.below(10).to_string())
    }

    fn corrupt(_config: &bool, _message: &String, _draw: &mut Draw<'_>) -> Option<String> {
        None
    }

    fn is_datagram(_config: &bool, _message: &String) -> bool {
        true
    }

    fn stream_of(_config: &bool, _message: &String) -> Option<u64> {
        None
    }

    fn crash_message(&self) -> Option<String> {
        None
    }

    fn keeps_unsynced_writes(&self) -> bool {
        false
    }

    fn is_recovering(&self) -> bool {
        false
    }

    fn role(&self) -> &'static str {
        "leader"
    }

    fn epoch(&self) -> u64 {
        1
    }

    fn sketch(&self) -> Option<Sketch> {
        None
    }

    fn label(_data: Labelled<'_, Sample>) -> Option<String> {
        None
    }

    fn printed(&self) -> &str {
        ""
    }
}

fn knows(ctx: &Ctx<'_>) {
    let _: NodeId = ctx.id();
    let _: Vec<NodeId> = NodeId::all(ctx.node_count()).collect();
    let _: Vec<NodeId> = ctx.group("worker");
    let _: NodeId = ctx.node("store");
    let _: LocalTime = ctx.now();
    let _: bool = ctx.is_first_attempt();
    let (time, interval): (_, Interval) = (ctx.wall_clock(), ctx.wall_interval());
    let _: [bool; 3] = [interval.contains(time), interval.is_after(time), interval.is_before(time)];
}

fn sends_and_waits(ctx: &mut Ctx<'_>) {
    for other in ctx.others() {
        ctx.send(other, String::new());
    }
    for neighbour in ctx.neighbours() {
        ctx.send(neighbour, String::new());
    }
    ctx.broadcast(&String::new());
    ctx.set_timer(1, Duration::from_nanos(5));
    ctx.set_timer_between(1, DurationRange::new(ms(150), secs(1)));
    ctx.cancel_timer(1);
    let _: u64 = ctx.below(10);
    let _: Duration = ctx.draw(&Law::Constant(ms(1)));
}

fn writes(ctx: &mut Ctx<'_>) {
    let _: [Position; 3] = [ctx.append(1), ctx.truncate(0_usize), ctx.checkpoint(vec![1])];
    ctx.sync();
    ctx.sync_in_background();
}

fn responds(id: OperationId, bug: &Bug, site: Site, ctx: &mut Ctx<'_>) {
    ctx.complete(id, 1);
    ctx.fail(id);
    ctx.give_up(id);
    ctx.redirect(id, Some(NodeId(1)));
    ctx.hand_over(id, None);
    ctx.note(1);
    ctx.probe("rare");
    ctx.stop();
    let _: [bool; 2] = [ctx.bug(bug), ctx.buggify(site)];
    let _: bool = id.client == ClientId(1);
}

fn keeps_a_log(mut log: Sequence<u64>, _journal: &Journal<u16>) -> Vec<u64> {
    log.push(1);
    log.truncate(log.len() - 1);
    let _: Option<&u64> = log.get(0).or(log.last());
    log.iter().copied().collect()
}

fn wraps_a_library(node: &Replayed<Server>, ctx: &mut Ctx<'_>) {
    fn is_data(_: &impl Data) {}

    let _: &Server = node;
    let kind = Kind { index: 0, name: "VoteRequest" };
    let serialized: Serialized<u8> = Serialized::of_kind(Kind::of(&Op::Read), *Serialized::new(1));
    let printed: Printed<u8> = Printed::encoded(kind, *Printed::new(kind, 1), vec![1_u8]);
    is_data(&serialized);
    is_data(&printed);
    let _: [u8; 2] = [serialized.into_inner(), printed.into_inner()];

    let writes: Writes<u16> = Writes::default();
    writes.clone().add(1);
    let _: Vec<u16> = writes.take();
    writes.save(ctx);
}
