//! Suzuki-Kasami: a process broadcasts a numbered request. The token records which requests have been served.
//!
//! **Source:** I. Suzuki and T. Kasami, *A Distributed Mutual Exclusion Algorithm*, TOCS 1985. The variant with bounded
//! numbers is left out.

use std::collections::VecDeque;
use std::fmt;

use serde::Serialize;

use orrery_sim::figure::{Cell, Tone};
use orrery_sim::{NodeId, Sketch, Start, bug, bugs};

use super::process::{Note, Phase, Rules, Wire};
use super::{Ctx, FIRST, Mutex};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    #[strum(to_string = "Request {number}")]
    Request { number: u64 },
    #[strum(to_string = "Privilege {token}")]
    Privilege { token: Box<Token> },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Token {
    /// The processes that get the token next.
    queue: VecDeque<NodeId>,
    /// The number of each process's last served request.
    ln: Vec<u64>,
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "queue {}, LN {}", Cell::list(&self.queue).text, Cell::list(&self.ln).text)
    }
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct SuzukiKasami {
    /// The highest request number that has arrived from each process.
    rn: Vec<u64>,
    token: Option<Box<Token>>,
}

impl SuzukiKasami {
    /// The token is created once. After a restart, `n1` cannot know whether it still exists.
    pub(super) fn new(start: &Start<'_, Mutex>, ctx: &Ctx<'_, '_>) -> Self {
        let rn = vec![0; ctx.node_count() as usize];
        let mut creates = start.id == FIRST && start.incarnation == 0;
        bug!(ctx, NEW_TOKEN_AT_RESTART, creates = start.id == FIRST);
        let token = creates.then(|| Box::new(Token { queue: VecDeque::new(), ln: rn.clone() }));
        Self { rn, token }
    }

    /// Appends the processes with an unserved request to the queue, and sends the token to its head.
    fn pass_token(&mut self, ctx: &mut Ctx<'_, '_>) {
        let Some(mut token) = self.token.take() else { return };
        for id in ctx.others() {
            if self.rn[id.index()] == token.ln[id.index()] + 1 && !token.queue.contains(&id) {
                token.queue.push_back(id);
            }
        }
        match token.queue.pop_front() {
            Some(next) => ctx.send(next, Wire::SuzukiKasami(Message::Privilege { token })),
            None => self.token = Some(token),
        }
    }
}

impl Rules for SuzukiKasami {
    fn request(&mut self, ctx: &mut Ctx<'_, '_>) {
        if self.token.is_none() {
            let number = &mut self.rn[ctx.id().index()];
            *number += 1;
            ctx.broadcast(&Wire::SuzukiKasami(Message::Request { number: *number }));
        }
    }

    fn receive(&mut self, from: NodeId, message: Wire, phase: Phase, ctx: &mut Ctx<'_, '_>) {
        let Wire::SuzukiKasami(message) = message else { return };
        match message {
            Message::Request { number } => {
                bug!(ctx, DROPS_REQUEST_WHILE_CRITICAL, {
                    if phase == Phase::Critical {
                        return;
                    }
                });
                self.rn[from.index()] = self.rn[from.index()].max(number);
                if phase == Phase::Idle {
                    self.pass_token(ctx);
                } else if self.token.as_ref().is_some_and(|token| token.ln[from.index()] < number) {
                    ctx.note(Note::Deferred { requester: from });
                }
            }
            Message::Privilege { token } => self.token = Some(token),
        }
    }

    fn may_enter(&self) -> bool {
        self.has_token()
    }

    fn exit(&mut self, ctx: &mut Ctx<'_, '_>) {
        if let Some(token) = &mut self.token {
            token.ln[ctx.id().index()] = self.rn[ctx.id().index()];
        }
        self.pass_token(ctx);
    }

    fn sketch(&self) -> Sketch {
        let token = self.token.as_ref().map(|token| Tone::Good.on(token));
        let rn = (1..).map(NodeId).zip(self.rn.iter().map(Cell::from));
        Sketch::new().column("token", Cell::or_dash(token)).beliefs("RN", rn)
    }

    fn has_token(&self) -> bool {
        self.token.is_some()
    }
}

use C4 as NEW_TOKEN_AT_RESTART;
use C22 as DROPS_REQUEST_WHILE_CRITICAL;

bugs! {
    C4: Easy, "the first holder of the Suzuki-Kasami token creates another one when it restarts",
        breaks ["One Token", "Mutual Exclusion"] of "Suzuki and Kasami 1985",
        found by ["mutex/suzuki-kasami"];
    C22: Easy, "Suzuki-Kasami drops requests that arrive during the critical section",
        breaks ["Every Request Granted"] of "Suzuki and Kasami 1985",
        found by ["mutex/suzuki-kasami"];
}
