// A node with its handlers, all that it can do, and the wrappers for libraries.

use serde::{Deserialize, Serialize};

use super::harness::node::{DiskError, ms, secs};
use super::sim::buggify::Site;
use super::sim::foreign::{Printed, Serialized, Writes};
use super::sim::journal::Damaged;
use super::sim::random::Draw;
use super::sim::{
    ClientId, Context, Data, Duration, DurationRange, Kind, Labelled, LocalTime, Node, NodeId,
    OperationId, Position, Protocol, Replayed, Start,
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
}

type Ctx<'a> = Context<'a, Sample>;

impl Node for Server {
    type Protocol = Sample;

    fn on_start(start: Start<'_, Sample>, _ctx: &mut Ctx<'_>) -> Self {
        let _: (NodeId, &bool, u32) = (start.id, start.config, start.incarnation);
        let _: Vec<&u16> = start.journal.records().collect();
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

    fn is_recovering(&self) -> bool {
        false
    }

    fn role(&self) -> &'static str {
        "leader"
    }

    fn epoch(&self) -> u64 {
        1
    }

    fn label(_data: Labelled<'_, Sample>) -> Option<String> {
        None
    }
}

fn knows(ctx: &Ctx<'_>) {
    let _: NodeId = ctx.id();
    let _: Vec<NodeId> = NodeId::all(ctx.node_count()).collect();
    let _: Vec<NodeId> = ctx.group("worker");
    let _: NodeId = ctx.node("store");
    let later: LocalTime = ctx.now() + ms(300);
    let _: Duration = later.since(ctx.now());
    let _: std::time::Duration = ms(50).into();
    let _: Duration = std::time::Duration::ZERO.into();
    let _ = (ctx.wall_clock(), ctx.wall_interval());
}

fn sends_and_waits(ctx: &mut Ctx<'_>) {
    for other in ctx.others() {
        ctx.send(other, String::new());
    }
    for neighbour in ctx.neighbours() {
        ctx.send(neighbour, String::new());
    }
    ctx.broadcast(&String::new());
    ctx.set_timer(1, ms(50));
    ctx.set_timer_between(1, DurationRange::new(ms(150), secs(1)));
    ctx.cancel_timer(1);
    let _: u64 = ctx.below(10);
}

fn writes(ctx: &mut Ctx<'_>) {
    let _: [Position; 3] = [ctx.append(1), ctx.truncate(0_usize), ctx.checkpoint(vec![1])];
    ctx.sync();
    ctx.sync_in_background();
}

fn responds(id: OperationId, site: Site, ctx: &mut Ctx<'_>) {
    ctx.complete(id, 1);
    ctx.fail(id);
    ctx.give_up(id);
    ctx.redirect(id, Some(NodeId(1)));
    ctx.note(1);
    ctx.probe("rare");
    let _: bool = ctx.buggify(site);
    let _: bool = id.client == ClientId(1);
}

fn wraps_a_library(node: &Replayed<Server>, ctx: &mut Ctx<'_>) {
    fn is_data(_: &impl Data) {}

    let _: &Server = node;
    let kind = Kind { index: 0, name: "VoteRequest" };
    let serialized: Serialized<u8> = Serialized::of_kind(Kind::of(&Op::Read), *Serialized::new(1));
    let printed: Printed<u8> = Printed::encoded(kind, *Printed::new(kind, 1), vec![1_u8]);
    is_data(&serialized);
    is_data(&printed);

    let writes: Writes<u16> = Writes::default();
    writes.clone().add(1);
    writes.save(ctx);
}
