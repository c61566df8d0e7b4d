//! Dijkstra-Scholten: every basic message is answered by a signal. A process answers the message that engaged it last, so
//! the engaged processes form a tree whose root is the initiator.
//!
//! **Source:** E. W. Dijkstra and C. S. Scholten, *Termination Detection for Diffusing Computations*, Information
//! Processing Letters 1980.

use serde::Serialize;

use orrery_sim::{NodeId, Sketch, bug, bugs};

use super::process::{Message, Note};
use super::{Ctx, INITIATOR};

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct DijkstraScholten {
    parent: Option<NodeId>,
    /// The signals that have arrived. The deficit is the number of sent messages minus this.
    signals: i64,
}

impl DijkstraScholten {
    pub(super) fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Work { .. } if self.parent.is_none() && ctx.id() != INITIATOR => {
                self.parent = Some(from);
                ctx.note(Note::Engaged { parent: from });
            }
            Message::Work { .. } => ctx.send(from, Message::Signal),
            Message::Signal => self.signals += 1,
            Message::Token { .. } => {}
        }
    }

    /// A passive process without a deficit leaves the tree. Returns whether that detects termination.
    pub(super) fn while_passive(&mut self, sent: i64, ctx: &mut Ctx<'_>) -> bool {
        let deficit = sent - self.signals;
        let mut may_leave = deficit == 0;
        bug!(ctx, LEAVES_BEFORE_CHILDREN, may_leave = true);
        if may_leave && let Some(parent) = self.parent.take() {
            ctx.note(Note::Disengaged { parent });
            ctx.send(parent, Message::Signal);
        }
        ctx.id() == INITIATOR && deficit == 0
    }

    pub(super) fn sketch(&self, sketch: Sketch, sent: i64) -> Sketch {
        sketch.column("deficit", sent - self.signals).edges("parent", self.parent)
    }
}

use C27 as LEAVES_BEFORE_CHILDREN;

bugs! {
    C27: Easy, "a passive process leaves the Dijkstra-Scholten tree before its children do",
        breaks ["No False Termination"] of "Dijkstra and Scholten 1980",
        found by ["termination/dijkstra-scholten"];
}
