//! Maekawa's algorithm: a process locks all members of its quorum, and any two quorums share a member.
//!
//! **Source:** M. Maekawa, *A √N Algorithm for Mutual Exclusion in Decentralized Systems*, TOCS 1985. A request that
//! loses the head of a queue also gets `Failed`, as in B. Sanders, *The Information Structure of Distributed Mutual
//! Exclusion Algorithms*, TOCS 1987. Otherwise deadlocks remain possible.

use std::collections::{BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::figure::Cell;
use orrery_sim::{NodeId, Sketch, Start, bug, bugs};

use super::process::{Note, Phase, Rules, Stamp, Wire};
use super::{Ctx, Mutex};

/// Perfect difference sets. The rotations of one with K members are the lines of a projective plane with K(K-1)+1 points.
const PLANES: [&[u32]; 8] = [
    &[0, 1],
    &[0, 1, 3],
    &[0, 1, 3, 9],
    &[0, 1, 4, 14, 16],
    &[0, 1, 3, 8, 12, 18],
    &[0, 1, 3, 13, 32, 36, 43, 52],
    &[0, 1, 3, 7, 15, 31, 36, 54, 63],
    &[0, 1, 3, 9, 27, 49, 56, 61, 77, 81],
];

/// Maekawa's quorum of `id`, which is one of `nodes` processes. For 3, 7, 13, 21, 31, 57, 73 and 91 processes it is a
/// line of a projective plane. Otherwise it is the row and the column of `id` in a square grid.
pub fn quorum(id: NodeId, nodes: u32) -> BTreeSet<NodeId> {
    let place = id.0 - 1;
    if let Some(line) = PLANES.iter().find(|set| set.len() * (set.len() - 1) + 1 == nodes as usize)
    {
        return line.iter().map(|offset| NodeId((place + offset) % nodes + 1)).collect();
    }
    let width = (nodes - 1).isqrt() + 1;
    let cross = (0..width).flat_map(|at| [place / width * width + at, at * width + place % width]);
    cross.filter(|index| *index < nodes).map(|index| NodeId(index + 1)).collect()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    #[strum(to_string = "Request {sequence_number}")]
    Request { sequence_number: u64 },
    /// The member is locked for the receiver.
    Locked,
    /// An earlier request goes first at this member.
    Failed,
    /// The member asks for its lock back, because an earlier request has arrived.
    Inquire,
    /// The requester returns the lock unused.
    Relinquish,
    /// The requester returns the lock after its critical section.
    Release,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Maekawa {
    quorum: BTreeSet<NodeId>,
    highest_sequence_number: u64,
    /// As a requester: the members that are locked for it.
    locks: BTreeSet<NodeId>,
    /// As a requester: the members at which an earlier request goes first.
    failed: BTreeSet<NodeId>,
    /// As a requester: the members whose `Inquire` it has not answered.
    inquiries: BTreeSet<NodeId>,
    /// As a member: the request for which it is locked.
    pub(super) locked_for: Option<Stamp>,
    /// As a member: the other requests.
    waiting_queue: BTreeSet<Stamp>,
    /// A process is in its own quorum, and its messages to itself use no link. Empty between events.
    #[serde(skip)]
    local: VecDeque<Message>,
}

impl Maekawa {
    pub(super) fn new(start: &Start<'_, Mutex>, ctx: &Ctx<'_, '_>) -> Self {
        Self { quorum: quorum(start.id, ctx.node_count()), ..Self::default() }
    }

    fn send(&mut self, to: NodeId, message: Message, ctx: &mut Ctx<'_, '_>) {
        if to == ctx.id() {
            self.local.push_back(message);
        } else {
            ctx.send(to, Wire::Maekawa(message));
        }
    }

    fn send_to_quorum(&mut self, message: Message, ctx: &mut Ctx<'_, '_>) {
        for member in self.quorum.clone() {
            self.send(member, message, ctx);
        }
        self.handle_local(ctx);
    }

    fn handle_local(&mut self, ctx: &mut Ctx<'_, '_>) {
        while let Some(message) = self.local.pop_front() {
            self.handle(ctx.id(), message, ctx);
        }
    }

    fn handle(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_, '_>) {
        match message {
            Message::Request { sequence_number } => {
                self.on_request(Stamp { timestamp: sequence_number, process: from }, ctx);
            }
            Message::Locked => {
                self.locks.insert(from);
                self.failed.remove(&from);
            }
            Message::Failed => _ = self.failed.insert(from),
            // An inquiry that crossed a release is about a lock that this process no longer has.
            Message::Inquire => self.inquiries.extend(self.locks.get(&from)),
            Message::Relinquish => {
                self.waiting_queue.extend(self.locked_for);
                self.lock_for_next(ctx);
            }
            Message::Release => self.lock_for_next(ctx),
        }
        self.relinquish(ctx);
    }

    /// Only the earliest request causes an inquiry. All others are told that they failed.
    fn on_request(&mut self, request: Stamp, ctx: &mut Ctx<'_, '_>) {
        self.highest_sequence_number = self.highest_sequence_number.max(request.timestamp);
        let head = self.waiting_queue.first().copied();
        self.waiting_queue.insert(request);
        let Some(locking) = self.locked_for else { return self.lock_for_next(ctx) };
        ctx.note(Note::Deferred { requester: request.process });
        match head.filter(|head| *head < locking) {
            // The inquiry was already sent for `head`.
            Some(head) => self.send(head.max(request).process, Message::Failed, ctx),
            None if locking < request => self.send(request.process, Message::Failed, ctx),
            None => {
                bug!(ctx, NO_INQUIRE, return);
                self.send(locking.process, Message::Inquire, ctx);
            }
        }
    }

    fn lock_for_next(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.locked_for = self.waiting_queue.pop_first();
        if let Some(next) = self.locked_for {
            self.send(next.process, Message::Locked, ctx);
        }
    }

    /// A requester that has failed somewhere returns the locks that it was asked for.
    fn relinquish(&mut self, ctx: &mut Ctx<'_, '_>) {
        if self.failed.is_empty() || self.may_enter() {
            return;
        }
        for member in std::mem::take(&mut self.inquiries) {
            self.locks.remove(&member);
            self.failed.insert(member);
            self.send(member, Message::Relinquish, ctx);
        }
    }
}

impl Rules for Maekawa {
    fn request(&mut self, ctx: &mut Ctx<'_, '_>) {
        let sequence_number = self.highest_sequence_number + 1;
        self.send_to_quorum(Message::Request { sequence_number }, ctx);
    }

    fn receive(&mut self, from: NodeId, message: Wire, _: Phase, ctx: &mut Ctx<'_, '_>) {
        let Wire::Maekawa(message) = message else { return };
        self.handle(from, message, ctx);
        self.handle_local(ctx);
    }

    fn may_enter(&self) -> bool {
        self.locks.len() == self.quorum.len()
    }

    fn exit(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.locks.clear();
        self.inquiries.clear();
        self.send_to_quorum(Message::Release, ctx);
    }

    fn sketch(&self) -> Sketch {
        Sketch::new()
            .column("quorum", Cell::list(&self.quorum))
            .column("has locked", Cell::list(&self.locks))
            .column("locked for", Cell::or_dash(self.locked_for))
            .column("queue", Cell::list(&self.waiting_queue))
    }
}

use C5 as NO_INQUIRE;

bugs! {
    C5: Easy, "Maekawa's algorithm sends no Inquire, so no lock is relinquished",
        breaks ["Every Request Granted"] of "Maekawa 1985",
        found by ["mutex/maekawa", "mutex/chaos"];
}
