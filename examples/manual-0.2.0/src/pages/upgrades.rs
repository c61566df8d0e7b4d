//! `docs/test/upgrades.md`

use orrery::node::*;
use orrery::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Election;

protocol!(Election { Message = () });

#[derive(Clone, Default, Serialize)]
struct Original;

#[derive(Clone, Default, Serialize)]
struct Renamed;

#[derive(Clone, Default, Serialize)]
struct Server<R>(R);

impl<R> Server<R> {
    fn leads(&self) -> bool {
        false
    }
}

impl<R: Default + Serialize + 'static> Node for Server<R> {
    type Protocol = Election;

    fn on_start(_start: Start<'_, Election>, _ctx: &mut Context<'_, Election>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Election>) {}
}

fn upgrades() {
    orrery::sweep::<Versioned<Server<Original>, Server<Renamed>>>(Versioned::Old(()))
        .upgrade_to(Versioned::New(()))
        .clients(2, Just(()))
        .always("one leader", |w| {
            w.up().filter(|node| node.either(Server::leads, Server::leads)).count() <= 1
        })
        .run(0..300);
}
