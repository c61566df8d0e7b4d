//! The primary, which orders writes, and the followers, which apply them later.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use crate::shared::clocks::Hybrid;

use super::bugs::IGNORES_SESSION_TOKEN;
use super::message::{Body, Entry};
use super::process::{Note, Process, Role, Sessions, Timer};

/// Entries on one message.
const BATCH: usize = 16;

/// Puts writes in order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Primary {
    /// All writes.
    pub(super) log: Vec<Entry>,
    /// By follower: how many it has applied.
    applied: BTreeMap<NodeId, u64>,
    /// By client: its newest write, and when it was accepted.
    done: BTreeMap<NodeId, (u64, Hybrid)>,
}

impl Primary {
    pub(super) fn new(followers: u32) -> Self {
        let applied = (0..followers).map(|place| (NodeId(place + 2), 0)).collect();
        Self { log: vec![], applied, done: BTreeMap::new() }
    }
}

/// Applies writes later.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Follower {
    /// How many entries are applied.
    count: u64,
    /// The time of the last one.
    pub(super) time: Hybrid,
    /// By client: its newest write.
    registers: BTreeMap<NodeId, u64>,
    /// By client: a read that waits, and for what.
    pub(super) waiting: BTreeMap<NodeId, (u64, Hybrid)>,
}

impl Process {
    /// Handles a client's write. Retries take effect only once.
    pub(super) fn on_write(&mut self, from: NodeId, value: u64, ctx: &mut Context<'_, Sessions>) {
        let Role::Primary(primary) = &mut self.role else { return };
        let time = self.stamps.hybrid;
        let done = primary.done.entry(from).or_default();
        if done.0 < value {
            *done = (value, time);
            primary.log.push(Entry { client: from, value, time });
        }
        if done.0 == value {
            let token = done.1;
            self.say(from, Body::Written { value, token }, ctx);
        }
    }

    /// Sends each follower what it lacks.
    pub(super) fn replicate(&mut self, ctx: &mut Context<'_, Sessions>) {
        let Role::Primary(primary) = &self.role else { return };
        for (follower, before) in &primary.applied {
            let rest = primary.log.iter().skip(*before as usize);
            let entries: Vec<Entry> = rest.take(BATCH).cloned().collect();
            if !entries.is_empty() {
                self.say(*follower, Body::Append { before: *before, entries }, ctx);
            }
        }
        ctx.set_timer(Timer::Replicate, self.settings.replicate);
    }

    /// New entries arrive. The follower applies them, and answers the reads that waited for them.
    pub(super) fn on_append(
        &mut self,
        from: NodeId,
        before: u64,
        entries: Vec<Entry>,
        ctx: &mut Context<'_, Sessions>,
    ) {
        let Role::Follower(follower) = &mut self.role else { return };
        for (place, entry) in (before..).zip(entries) {
            if place == follower.count {
                follower.count += 1;
                follower.time = entry.time;
                follower.registers.insert(entry.client, entry.value);
            }
        }
        let count = follower.count;
        self.say(from, Body::Applied { count }, ctx);
        self.serve(ctx);
    }

    /// A follower reports its progress.
    pub(super) fn on_applied(&mut self, from: NodeId, count: u64) {
        let Role::Primary(primary) = &mut self.role else { return };
        if let Some(applied) = primary.applied.get_mut(&from) {
            *applied = count.max(*applied);
        }
    }

    /// Handles a client's read, from a state at least as new as its token (Terry et al., §4).
    pub(super) fn on_read(
        &mut self,
        from: NodeId,
        read: u64,
        token: Hybrid,
        ctx: &mut Context<'_, Sessions>,
    ) {
        let Role::Follower(follower) = &mut self.role else { return };
        follower.waiting.insert(from, (read, token));
        if !is_due(token, follower.time, ctx) {
            ctx.probe("waits-for-token");
            ctx.note(Note::Waits { reader: from, token });
        }
        self.serve(ctx);
    }

    /// The number of the read of `client` that this follower delays.
    pub(super) fn delayed_read(&self, client: NodeId) -> Option<u64> {
        let Role::Follower(follower) = &self.role else { return None };
        follower.waiting.get(&client).map(|(read, _)| *read)
    }

    /// Answers the reads whose token has been reached.
    fn serve(&mut self, ctx: &mut Context<'_, Sessions>) {
        let Role::Follower(follower) = &mut self.role else { return };
        let time = follower.time;
        let waiting = std::mem::take(&mut follower.waiting).into_iter();
        let (due, rest): (BTreeMap<_, _>, BTreeMap<_, _>) =
            waiting.partition(|(_, (_, token))| is_due(*token, time, ctx));
        follower.waiting = rest;
        let registers = follower.registers.clone();
        for (client, (read, _)) in due {
            let value = registers.get(&client).copied().unwrap_or(0);
            self.say(client, Body::Found { read, value, token: time }, ctx);
        }
    }
}

/// Whether a follower that has reached `time` may answer a read with this token.
fn is_due(token: Hybrid, time: Hybrid, ctx: &Context<'_, Sessions>) -> bool {
    let mut is_due = token <= time;
    bug!(ctx, IGNORES_SESSION_TOKEN, is_due = true);
    is_due
}
