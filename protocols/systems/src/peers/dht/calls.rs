//! Requests that are repeated until they are answered, or until the receiver counts as dead.

use serde::Serialize;

use orrery_sim::{Duration, NodeId};

use super::Ctx;
use super::peer::{Message, Note, Timer};

/// How often a request is sent. With one attempt, each lost message would remove a live node from a table.
pub(super) const ATTEMPTS: u64 = 3;

/// The open calls of a node. `T` describes what the node does when a call ends.
#[derive(Clone, Serialize)]
pub(super) struct Calls<T> {
    timeout: Duration,
    pub(super) open: Vec<Call<T>>,
}

#[derive(Clone, Serialize)]
pub(super) struct Call<T> {
    pub(super) number: u64,
    pub(super) to: NodeId,
    pub(super) purpose: T,
    request: Message,
    attempts: u64,
}

impl<T> Calls<T> {
    pub(super) const fn new(timeout: Duration) -> Self {
        Self { timeout, open: vec![] }
    }

    /// Sends the request that `make` builds. Its number is random, so that it differs from those before a restart.
    pub(super) fn send<F>(&mut self, to: NodeId, purpose: T, make: F, ctx: &mut Ctx<'_>)
    where
        F: FnOnce(u64) -> Message,
    {
        let number = ctx.below(1 << 48);
        self.attempt(Call { number, to, purpose, request: make(number), attempts: 0 }, ctx);
    }

    fn attempt(&mut self, call: Call<T>, ctx: &mut Ctx<'_>) {
        ctx.send(call.to, call.request.clone());
        ctx.set_timer(Timer::Call(call.number), self.timeout);
        self.open.push(Call { attempts: call.attempts + 1, ..call });
    }

    /// Ends a call, and returns its purpose. `None` if the response is late or a duplicate.
    pub(super) fn answered(&mut self, number: u64, ctx: &mut Ctx<'_>) -> Option<T> {
        let place = self.open.iter().position(|call| call.number == number)?;
        ctx.cancel_timer(Timer::Call(number));
        Some(self.open.remove(place).purpose)
    }

    /// Repeats a request. After the last attempt, it ends the call and returns it.
    pub(super) fn expired(&mut self, number: u64, ctx: &mut Ctx<'_>) -> Option<Call<T>> {
        let call = self.open.remove(self.open.iter().position(|call| call.number == number)?);
        if call.attempts < ATTEMPTS {
            self.attempt(call, ctx);
            return None;
        }
        ctx.note(Note::Suspected { peer: call.to });
        Some(call)
    }
}
