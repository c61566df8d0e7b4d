//! `docs/reference/faults/nodes.md`

use orrery::node::*;
use orrery::sim::random::Draw;

type Message = ();

#[derive(Clone, Debug, PartialEq, Eq)]
struct Lying;

protocol!(Lying { Message = Message });

#[derive(Clone, Default, Serialize)]
struct Liar;

impl Node for Liar {
    type Protocol = Lying;

    fn on_start(_start: Start<'_, Lying>, _ctx: &mut Context<'_, Lying>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Lying>) {}

    fn forge(&self, to: NodeId, message: &Message, draw: &mut Draw<'_>) -> Option<Message>
    {
        None
    }
}
