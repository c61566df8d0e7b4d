//! `docs/test/membership.md`

use orrery::node::*;
use orrery::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(u8),
    Add(NodeId),
    Remove(NodeId),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Cluster;

protocol!(Cluster { Operation = Op, Output = Option<u8> });

#[derive(Clone, Default, Serialize)]
struct Server {
    members: Vec<NodeId>,
}

impl Node for Server {
    type Protocol = Cluster;

    fn on_start(_start: Start<'_, Cluster>, _ctx: &mut Context<'_, Cluster>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Cluster>) {}
}

fn changes_members(test: PropertyTest<Server>) {
    test
        .clients(2, prop_oneof![Just(Op::Read), (1..100_u8).prop_map(Op::Write)])
        .administration([Op::Add(NodeId(1)), Op::Remove(NodeId(1))])
        .members(["members"])
        .linearizable(model::register())
        .converges(["members"], secs(1))
        .check();
}
