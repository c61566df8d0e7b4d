//! Raymond's algorithm: the processes form a tree, and each points to the neighbour in whose direction the token is.
//!
//! **Source:** K. Raymond, *A Tree-Based Algorithm for Distributed Mutual Exclusion*, TOCS 1989. Piggybacking and
//! recovery are left out. The tree is binary: the parent of process i is i / 2.

use std::collections::VecDeque;

use serde::Serialize;

use orrery_sim::figure::{Cell, Tone};
use orrery_sim::{NodeId, Sketch, Start, bug, bugs};

use super::process::{Phase, Rules, Wire};
use super::{Ctx, FIRST, Mutex};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    Request,
    Privilege,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Raymond {
    /// The neighbour on the path to the token; `None` if the token is here.
    pub(super) holder: Option<NodeId>,
    using: bool,
    /// The neighbours that want the token, and possibly this process.
    request_q: VecDeque<NodeId>,
    /// Whether it has sent a request to `holder`.
    asked: bool,
}

impl Raymond {
    pub(super) fn new(start: &Start<'_, Mutex>, _: &Ctx<'_, '_>) -> Self {
        Self { holder: (start.id != FIRST).then_some(NodeId(start.id.0 / 2)), ..Self::default() }
    }

    fn assign_privilege(&mut self, ctx: &mut Ctx<'_, '_>) {
        if self.holder.is_some() || self.using {
            return;
        }
        let Some(next) = self.request_q.pop_front() else { return };
        self.asked = false;
        bug!(ctx, TOKEN_NOT_ASKED_BACK, self.asked = !self.request_q.is_empty());
        if next == ctx.id() {
            self.using = true;
        } else {
            self.holder = Some(next);
            ctx.send(next, Wire::Raymond(Message::Privilege));
        }
    }

    /// One request stands for the whole queue.
    fn make_request(&mut self, ctx: &mut Ctx<'_, '_>) {
        if let Some(holder) = self.holder.filter(|_| !self.request_q.is_empty() && !self.asked) {
            self.asked = true;
            ctx.send(holder, Wire::Raymond(Message::Request));
        }
    }
}

impl Rules for Raymond {
    fn request(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.request_q.push_back(ctx.id());
        self.assign_privilege(ctx);
        self.make_request(ctx);
    }

    fn receive(&mut self, from: NodeId, message: Wire, _: Phase, ctx: &mut Ctx<'_, '_>) {
        let Wire::Raymond(message) = message else { return };
        match message {
            Message::Request => self.request_q.push_back(from),
            Message::Privilege => self.holder = None,
        }
        self.assign_privilege(ctx);
        self.make_request(ctx);
    }

    fn may_enter(&self) -> bool {
        self.using
    }

    fn exit(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.using = false;
        self.assign_privilege(ctx);
        self.make_request(ctx);
    }

    fn sketch(&self) -> Sketch {
        Sketch::new()
            .column("token", Cell::or_dash(self.has_token().then(|| Tone::Good.on("here"))))
            .column("queue", Cell::list(&self.request_q))
            .edges("holder", self.holder)
    }

    fn has_token(&self) -> bool {
        self.holder.is_none()
    }
}

use C21 as TOKEN_NOT_ASKED_BACK;

bugs! {
    C21: Easy, "Raymond's algorithm passes the token on and does not ask for it back for the rest of the queue",
        breaks ["Every Request Granted"] of "Raymond 1989", found by ["mutex/raymond"];
}
