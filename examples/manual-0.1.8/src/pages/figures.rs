//! `docs/learn/figures.md`

use orrery::node::*;
use orrery_sim::figure::{Cell, Combine, Labelled, Sketch};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Election;

protocol!(Election { Message = Message });

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Vote { granted: bool },
}

#[derive(Clone, Default, Serialize)]
struct Server {
    term: u64,
    vote: Option<NodeId>,
}

impl Node for Server {
    type Protocol = Election;

    fn on_start(_start: Start<'_, Election>, _ctx: &mut Context<'_, Election>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: Message, _ctx: &mut Context<'_, Election>) {}

    fn sketch(&self) -> Option<Sketch> {
        let sketch = Sketch::new()
            .column("term", self.term)
            .column("voted for", Cell::or_dash(self.vote))
            .curve("term", Combine::Highest, self.term);
        Some(sketch)
    }

    fn label(data: Labelled<'_, Election>) -> Option<String> {
        match data {
            Labelled::Message(Message::Vote { granted: false }) => Some("Vote no".into()),
            _ => None,
        }
    }
}
