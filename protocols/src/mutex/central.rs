//! The central server: `n1` grants the lock in the order in which requests arrive.
//!
//! **Source:** G. Coulouris et al., *Distributed Systems: Concepts and Design*, 5th edition.

use std::collections::VecDeque;

use serde::Serialize;

use orrery_sim::figure::Cell;
use orrery_sim::{NodeId, Sketch, Start, bug, bugs};

use super::process::{Note, Phase, Rules, Wire};
use super::{Ctx, FIRST, Mutex};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    Request,
    Grant,
    Release,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Central {
    /// At the server: who has the lock.
    pub(super) holder: Option<NodeId>,
    /// At the server: who waits for it.
    queue: VecDeque<NodeId>,
    /// At a client: whether it has the lock.
    is_granted: bool,
}

impl Central {
    pub(super) fn new(_: &Start<'_, Mutex>, _: &Ctx<'_, '_>) -> Self {
        Self::default()
    }
}

impl Rules for Central {
    fn request(&mut self, ctx: &mut Ctx<'_, '_>) {
        ctx.send(FIRST, Wire::Central(Message::Request));
    }

    fn receive(&mut self, from: NodeId, message: Wire, _: Phase, ctx: &mut Ctx<'_, '_>) {
        let Wire::Central(message) = message else { return };
        match message {
            Message::Request if self.holder.is_some() => {
                self.queue.push_back(from);
                ctx.note(Note::Deferred { requester: from });
            }
            Message::Request => {
                self.holder = Some(from);
                ctx.send(from, Wire::Central(Message::Grant));
            }
            Message::Grant => self.is_granted = true,
            Message::Release => {
                self.holder = self.queue.pop_front();
                if let Some(next) = self.holder {
                    ctx.send(next, Wire::Central(Message::Grant));
                    bug!(ctx, FORGETS_NEXT_HOLDER, self.holder = None);
                }
            }
        }
    }

    fn may_enter(&self) -> bool {
        self.is_granted
    }

    fn exit(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.is_granted = false;
        ctx.send(FIRST, Wire::Central(Message::Release));
    }

    fn sketch(&self) -> Sketch {
        Sketch::new().column("queue", Cell::list(&self.queue)).edges("granted to", self.holder)
    }
}

use C20 as FORGETS_NEXT_HOLDER;

bugs! {
    C20: Easy, "the central server marks the lock as free when it passes it to a waiting client",
        breaks ["Mutual Exclusion"] of "Coulouris et al., the central server algorithm",
        found by ["mutex/central"];
}
