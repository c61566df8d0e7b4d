//! Safra's algorithm: a token visits the passive processes and adds up their sent minus their received messages. A process
//! turns black when it receives a message, because the token may have passed the sender before it was sent.
//!
//! **Source:** E. W. Dijkstra, *Shmuel Safra's Version of Termination Detection*, EWD 998, 1987.

use serde::Serialize;

use orrery_sim::figure::{Cell, Tone};
use orrery_sim::{Sketch, bug, bugs};

use super::process::{Message, Note};
use super::{Ctx, INITIATOR};
use crate::shared::kit::predecessor;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Colour {
    #[default]
    White,
    Black,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Safra {
    colour: Colour,
    /// The token's count and colour. It stays here while the process is active.
    token: Option<(i64, Colour)>,
    /// How many rounds the initiator has started.
    rounds: u64,
}

impl Safra {
    pub(super) fn on_message(&mut self, message: Message, ctx: &Ctx<'_>) {
        match message {
            Message::Work { .. } => {
                bug!(ctx, STAYS_WHITE, return);
                self.colour = Colour::Black;
            }
            Message::Token { sum, colour } => self.token = Some((sum, colour)),
            Message::Signal => {}
        }
    }

    /// Adds the process's `counter` to the token and passes it on. Returns whether termination is detected.
    pub(super) fn while_passive(&mut self, counter: i64, ctx: &mut Ctx<'_>) -> bool {
        if ctx.id() == INITIATOR && self.rounds == 0 {
            self.start_round(ctx);
        }
        let Some((sum, colour)) = self.token.take() else { return false };
        let sum = sum + counter;
        let colour = if self.colour == Colour::Black { Colour::Black } else { colour };
        let mut has_terminated = colour == Colour::White && sum == 0;
        bug!(ctx, IGNORES_MESSAGE_COUNT, has_terminated = colour == Colour::White);
        if ctx.id() != INITIATOR {
            self.pass(sum, colour, ctx);
        } else if has_terminated {
            return true;
        } else {
            ctx.note(Note::Inconclusive { sum, colour });
            self.start_round(ctx);
        }
        false
    }

    fn start_round(&mut self, ctx: &mut Ctx<'_>) {
        self.rounds += 1;
        self.pass(0, Colour::White, ctx);
    }

    fn pass(&mut self, sum: i64, colour: Colour, ctx: &mut Ctx<'_>) {
        self.colour = Colour::White;
        ctx.send(predecessor(ctx.id(), ctx.node_count()), Message::Token { sum, colour });
    }

    pub(super) fn sketch(&self, sketch: Sketch) -> Sketch {
        let tone = if self.colour == Colour::Black { Tone::Warning } else { Tone::Plain };
        let token = self.token.map(|(sum, colour)| format!("{colour}, count {sum}"));
        sketch.column("colour", tone.on(self.colour)).column("token", Cell::or_dash(token))
    }
}

use C18 as IGNORES_MESSAGE_COUNT;
use C26 as STAYS_WHITE;

bugs! {
    C18: Easy, "Safra's algorithm ignores the count of messages in transit",
        breaks ["No False Termination"] of "Dijkstra 1987, EWD 998",
        found by ["termination/safra", "termination/chaos"];
    C26: Easy, "a process of Safra's algorithm stays white when it receives a message",
        breaks ["No False Termination"] of "Dijkstra 1987, EWD 998", found by ["termination/chaos"];
}
