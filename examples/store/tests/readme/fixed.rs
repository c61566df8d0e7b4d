//! The same with the line that README.md adds.

use orrery::node::*;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Gossip {
    highest: NodeId,
}

protocol!(Gossip { Message = NodeId });

impl Node for Gossip {
    type Protocol = Self;
    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(100));
        Self { highest: start.id }
    }
    fn on_timer(&mut self, _timer: (), ctx: &mut Context<'_, Self>) {
        ctx.broadcast(&self.highest);
        ctx.set_timer((), ms(100));
    }
    fn on_message(&mut self, _from: NodeId, id: NodeId, _ctx: &mut Context<'_, Self>) {
        self.highest = self.highest.max(id);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn all_learn_the_highest_id() {
    orrery::sweep::<Gossip>(())
        .nodes(3)
        .always("at least its id", |w| w.world().up().all(|(id, node)| node.highest >= id))
        .after_heal("agreed", secs(2), |w| w.up().all(|node| node.highest == NodeId(3)))
        .check();
}
