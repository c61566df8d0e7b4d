//! A property test replays the failure that release 0.2.0 has saved in `property.failures`.

use orrery::node::*;

/// Tells the others the highest id that it knows, but only once.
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
    }

    fn on_message(&mut self, _from: NodeId, id: NodeId, _ctx: &mut Context<'_, Self>) {
        self.highest = self.highest.max(id);
    }
}

#[test]
#[should_panic(expected = "The saved failure still fails")]
fn its_saved_failure_still_fails() {
    orrery::sweep::<Gossip>(())
        .nodes(3)
        .after_heal("agreed", secs(2), |w| w.up().all(|node| node.highest == NodeId(3)))
        .check();
}
