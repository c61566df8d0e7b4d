//! What only the crate `orrery` has.

use std::net::SocketAddr;
use std::path::Path;
use std::process::ExitCode;

use orrery::node::{
    ClientId, Context, Deserialize, DiskError, Duration, DurationRange, LocalTime, Node, NodeId,
    OperationId, Position, Protocol, Serialize, Site, Start, ms, protocol, secs,
};
use orrery::Cli;
use orrery::prelude::{Member, PropertyTest, any};

use crate::ping::Ping;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Counting;

protocol!(Counting {
    Config = bool,
    Message = u8,
    Timer = u16,
    Record = u32,
    Note = u64,
    Operation = i8,
    Output = i16,
});

#[derive(Clone, Serialize)]
struct Counter;

impl Node for Counter {
    type Protocol = Counting;

    fn on_start(_start: Start<'_, Counting>, _ctx: &mut Context<'_, Counting>) -> Self {
        Self
    }

    fn on_message(&mut self, _from: NodeId, _message: u8, _ctx: &mut Context<'_, Counting>) {}
}

fn groups() -> PropertyTest<Member<Counting>> {
    orrery::sweep_groups::<Counting>(true)
}

fn command_lines() -> [ExitCode; 2] {
    [
        Cli::builtin().with(orrery::harness::registered::<Ping>()).main(),
        Cli::new().with_test("counter", orrery::sweep::<Counter>(true)).main(),
    ]
}

fn real_nodes(peers: Vec<SocketAddr>, folder: &Path) -> Result<(), Box<dyn std::error::Error>> {
    orrery::real::serve::<Counter>(NodeId(1), true, &peers, folder)?;
    let mut client: orrery::real::Client = orrery::real::Client::new(&peers);
    client.invoke(&1_i8)?;
    Ok(())
}
