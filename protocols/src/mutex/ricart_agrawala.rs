//! Ricart-Agrawala: a process enters when all others have replied. A process with priority defers its reply.
//!
//! **Source:** G. Ricart and A. Agrawala, *An Optimal Algorithm for Mutual Exclusion in Computer Networks*, CACM 1981.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_sim::figure::Cell;
use orrery_sim::{NodeId, Sketch, Start, bug, bugs};

use super::process::{Note, Phase, Rules, Stamp, Wire};
use super::{Ctx, Mutex};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    #[strum(to_string = "Request {sequence_number}")]
    Request {
        sequence_number: u64,
    },
    Reply,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct RicartAgrawala {
    highest_sequence_number: u64,
    request: Option<Stamp>,
    outstanding_replies: BTreeSet<NodeId>,
    reply_deferred: BTreeSet<NodeId>,
}

impl RicartAgrawala {
    pub(super) fn new(_: &Start<'_, Mutex>, _: &Ctx<'_, '_>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, other: Stamp, phase: Phase, ctx: &mut Ctx<'_, '_>) {
        self.highest_sequence_number = self.highest_sequence_number.max(other.timestamp);
        let mut defers = self.request.is_some_and(|ours| ours < other);
        bug!(ctx, NO_TIE_BREAK, {
            defers = self.request.is_some_and(|ours| ours.timestamp < other.timestamp);
        });
        bug!(ctx, REPLIES_WHILE_CRITICAL, defers &= phase != Phase::Critical);
        if defers {
            self.reply_deferred.insert(other.process);
            ctx.note(Note::Deferred { requester: other.process });
        } else {
            ctx.send(other.process, Wire::RicartAgrawala(Message::Reply));
        }
    }
}

impl Rules for RicartAgrawala {
    fn request(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.highest_sequence_number += 1;
        let sequence_number = self.highest_sequence_number;
        self.request = Some(Stamp { timestamp: sequence_number, process: ctx.id() });
        self.outstanding_replies.extend(ctx.others());
        ctx.broadcast(&Wire::RicartAgrawala(Message::Request { sequence_number }));
    }

    fn receive(&mut self, from: NodeId, message: Wire, phase: Phase, ctx: &mut Ctx<'_, '_>) {
        let Wire::RicartAgrawala(message) = message else { return };
        match message {
            Message::Request { sequence_number } => {
                self.on_request(Stamp { timestamp: sequence_number, process: from }, phase, ctx);
            }
            Message::Reply => _ = self.outstanding_replies.remove(&from),
        }
    }

    fn may_enter(&self) -> bool {
        self.outstanding_replies.is_empty()
    }

    fn exit(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.request = None;
        for to in std::mem::take(&mut self.reply_deferred) {
            ctx.send(to, Wire::RicartAgrawala(Message::Reply));
        }
    }

    fn sketch(&self) -> Sketch {
        Sketch::new()
            .column("highest", self.highest_sequence_number)
            .column("request", Cell::or_dash(self.request))
            .column("deferred", Cell::list(&self.reply_deferred))
            .edges("waits for", self.outstanding_replies.iter().copied())
    }

    fn stamp(&self) -> Option<Stamp> {
        self.request
    }
}

use C1 as NO_TIE_BREAK;
use C2 as REPLIES_WHILE_CRITICAL;

bugs! {
    C1: Easy, "Ricart-Agrawala does not break ties between equal sequence numbers by id",
        breaks ["Mutual Exclusion", "Timestamp Order"] of "Ricart and Agrawala 1981",
        found by ["mutex/ricart-agrawala"];
    C2: Easy, "Ricart-Agrawala replies to requests from within the critical section",
        breaks ["Mutual Exclusion"] of "Ricart and Agrawala 1981",
        found by ["mutex/ricart-agrawala"];
}
