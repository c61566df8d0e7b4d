//! `docs/test/agreement.md`

use orrery::node::*;
use orrery::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Replication;

protocol!(Replication { Message = () });

#[derive(Clone, Default, Serialize)]
struct Server {
    log: Vec<u64>,
    commit_index: usize,
}

impl Node for Server {
    type Protocol = Replication;

    fn on_start(_start: Start<'_, Replication>, _ctx: &mut Context<'_, Replication>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Replication>) {}
}

fn test() -> PropertyTest<Server> {
    orrery::sweep::<Server>(())
        .agrees_on_log("one log", |node| &node.log[..node.commit_index])
        .durable(["term", "voted_for", "log"])
        .one_per_epoch("leader")
        .leader_has_committed(LogFields::new("log", "commit_index"))
        .agrees_on_state("store", "last_applied")
        .never_decreases(["term", "commit_index"])
}
