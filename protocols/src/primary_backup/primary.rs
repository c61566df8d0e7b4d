//! The rules of a primary.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::{Context, Duration, LocalTime, NodeId, OperationId, Position, bug};

use crate::shared::kv::{Operation, Reply, Request};

use super::bugs::ANSWERS_BEFORE_BACKUPS;
use super::log::{Entry, Index};
use super::message::{Message, Update};
use super::server::Server;
use super::view::{Epoch, View};
use super::{Note, PrimaryBackup, Record, Timer};

/// The state of a primary in memory, for one epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Primary {
    /// Whether all its backups have had the same log in this epoch, so that it may answer.
    is_serving: bool,
    /// The end of its log when the epoch began.
    pub(super) start: Index,
    /// The servers whose acknowledgements it waits for: its backups, and the servers that it has vouched for.
    pub(super) needed: BTreeSet<NodeId>,
    /// The progress of these servers, and of those that it brings up to date.
    pub(super) followers: BTreeMap<NodeId, Progress>,
    /// Its own log is on its own disk up to here.
    pub(super) own: Index,
    /// The entries that are being synced.
    unsynced: VecDeque<(Position, Index)>,
    /// Which client waits for which update.
    asked: BTreeMap<OperationId, NodeId>,
    /// Requests that wait until it serves, or has a lease.
    parked: Vec<(NodeId, Request)>,
}

/// The progress of another server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Progress {
    /// Its log is the primary's up to here; unknown before its first acknowledgement in this epoch.
    pub(super) matched: Option<Index>,
    /// The entry to send next.
    next: Index,
    /// The time since which its acknowledgement has been outstanding.
    silent_since: Option<LocalTime>,
}

impl Primary {
    /// Whether it may answer updates.
    pub(super) const fn is_serving(&self) -> bool {
        self.is_serving
    }

    /// The servers that it waits for and that have been silent for too long.
    pub(super) fn suspects(&self, now: LocalTime, suspicion: Duration) -> Vec<NodeId> {
        let is_silent = |id: &&NodeId| {
            let since = self.followers.get(*id).and_then(|progress| progress.silent_since);
            since.is_some_and(|since| since + suspicion <= now)
        };
        self.needed.iter().filter(is_silent).copied().collect()
    }

    /// Those that it waits for and that are not in `view` yet.
    pub(super) fn vouched(&self, view: &View) -> Vec<NodeId> {
        self.needed.iter().filter(|id| !view.contains(**id)).copied().collect()
    }
}

/// The beginning of an epoch.
impl Server {
    /// Starts as the primary of the first view. All logs are empty, and all nodes know the view.
    pub(super) fn begin_as_primary(&mut self, ctx: &mut Context<'_, PrimaryBackup>) {
        let matched = Some(Index(0));
        let progress = Progress { matched, next: Index(1), silent_since: None };
        let backups = &self.view.backups;
        self.primary = Some(Primary {
            is_serving: true,
            needed: backups.iter().copied().collect(),
            followers: backups.iter().map(|id| (*id, progress.clone())).collect(),
            ..Primary::default()
        });
        self.lease_until = Some(ctx.now() + self.settings.lease);
        ctx.note(Note::Serving { epoch: self.epoch, backups: backups.to_vec() });
        ctx.set_timer(Timer::Retransmit, self.settings.retransmit);
    }

    /// The view service made this server the primary of the epoch that it has just entered. Like every server of the
    /// view, it has all updates that were answered. First it asks its backups up to which point their logs equal its
    /// own. Clients that waited for it as the primary of the previous epoch continue to wait.
    pub(super) fn become_primary(
        &mut self,
        entered: Position,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        let start = self.log.last();
        let before = self.primary.take().unwrap_or_default();
        let progress =
            Progress { matched: None, next: start.next(), silent_since: Some(ctx.now()) };
        let backups = &self.view.backups;
        self.primary = Some(Primary {
            start,
            needed: backups.iter().copied().collect(),
            followers: backups.iter().map(|id| (*id, progress.clone())).collect(),
            unsynced: VecDeque::from([(entered, start)]),
            asked: before.asked,
            parked: before.parked,
            ..Primary::default()
        });
        for &backup in &self.view.backups.clone() {
            self.send_updates(backup, ctx);
        }
        ctx.set_timer(Timer::Retransmit, self.settings.retransmit);
    }
}

/// What clients request.
impl Server {
    /// A client's request. A server that is not the primary refuses it (Pb3).
    pub(super) fn serve(
        &mut self,
        client: NodeId,
        request: Request,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        let Some(primary) = &mut self.primary else {
            if self.view.primary != ctx.id() {
                ctx.send(client, Message::Elsewhere(self.view.clone()));
            }
            return;
        };
        if !primary.is_serving {
            return primary.park(client, request);
        }
        match &*request.operation {
            Operation::Get { .. } => self.query(client, request, ctx),
            Operation::Put { .. }
            | Operation::Cas { .. }
            | Operation::Append { .. }
            | Operation::Delete { .. } => self.update(client, request, ctx),
        }
    }

    /// An update. It is appended to the log and sent to all backups (BMST, section 8.3).
    fn update(&mut self, client: NodeId, request: Request, ctx: &mut Context<'_, PrimaryBackup>) {
        let id = request.id;
        if let Some(output) = self.store.answer(id) {
            ctx.probe("answer-from-session");
            let reply = Reply::Output(output.clone());
            return ctx.send(client, Message::Reply { id, reply });
        }
        let Some(primary) = &mut self.primary else { return };
        if primary.asked.insert(id, client).is_some() {
            return; // In the log already: the client has asked again.
        }
        let entry = Entry { epoch: self.epoch, request };
        let index = self.log.push(entry.clone());
        let position = ctx.append(Record::Append { index, entry });
        ctx.sync_in_background();
        primary.unsynced.push_back((position, index));
        let followers: Vec<NodeId> = primary.followers.keys().copied().collect();
        for follower in followers {
            self.send_updates(follower, ctx);
        }
    }

    /// A query. Only the primary answers it, from the committed state. It does not ask the backups whether it is still
    /// the primary, so it needs a lease.
    fn query(&mut self, client: NodeId, request: Request, ctx: &mut Context<'_, PrimaryBackup>) {
        let id = request.id;
        if !self.is_primary(ctx.now()) {
            ctx.note(Note::NoLease { operation: id });
            if let Some(primary) = &mut self.primary {
                primary.park(client, request);
            }
            return;
        }
        ctx.note(Note::Answered { operation: id, epoch: self.epoch });
        let reply = Reply::Output(self.store.outcome(&request.operation));
        ctx.send(client, Message::Reply { id, reply });
    }

    /// Serves the requests that had to wait, if that is possible now.
    pub(super) fn serve_parked(&mut self, ctx: &mut Context<'_, PrimaryBackup>) {
        let Some(primary) = self.primary.as_mut().filter(|primary| primary.is_serving) else {
            return;
        };
        for (client, request) in std::mem::take(&mut primary.parked) {
            self.serve(client, request, ctx);
        }
    }

    /// The client that waits here for the result of `id`.
    pub(super) fn asked_by(&mut self, id: OperationId) -> Option<NodeId> {
        self.primary.as_mut()?.asked.remove(&id)
    }
}

impl Primary {
    /// Keeps a request for later, once.
    fn park(&mut self, client: NodeId, request: Request) {
        self.parked.retain(|(_, known)| known.id != request.id);
        self.parked.push((client, request));
    }
}

/// Replication.
impl Server {
    /// Sends a server the entries that it lacks, and assumes that they arrive.
    fn send_updates(&mut self, to: NodeId, ctx: &mut Context<'_, PrimaryBackup>) {
        let last = self.log.last();
        let Some(primary) = &mut self.primary else { return };
        let Some(progress) = primary.followers.get_mut(&to) else { return };
        let next = progress.next.min(last.next());
        progress.next = last.next();
        progress.silent_since.get_or_insert(ctx.now());
        let prev = next.previous();
        let update = Update {
            epoch: self.epoch,
            prev,
            prev_epoch: self.log.epoch_at(prev).unwrap_or_default(),
            entries: self.log.from(next).cloned().collect(),
            committed: self.committed,
        };
        ctx.send(to, Message::Update(update));
    }

    /// Sends the missing entries again to all servers that have not acknowledged everything.
    pub(super) fn retransmit(&mut self, ctx: &mut Context<'_, PrimaryBackup>) {
        let last = self.log.last();
        let Some(primary) = &mut self.primary else { return };
        let mut behind = vec![];
        for (id, progress) in &mut primary.followers {
            if progress.matched != Some(last) {
                progress.next = progress.matched.unwrap_or(primary.start).next();
                behind.push(*id);
            }
        }
        for follower in behind {
            self.send_updates(follower, ctx);
        }
        ctx.set_timer(Timer::Retransmit, self.settings.retransmit);
    }

    /// A server has everything up to `matched` on disk, as the primary has it.
    pub(super) fn on_ack(
        &mut self,
        from: NodeId,
        epoch: Epoch,
        matched: Index,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        let last = self.log.last();
        let Some(primary) = self.primary.as_mut().filter(|_| epoch == self.epoch) else { return };
        let Some(progress) = primary.followers.get_mut(&from) else { return };
        let matched = progress.matched.max(Some(matched)).unwrap_or_default();
        progress.matched = Some(matched);
        progress.next = progress.next.max(matched.next());
        progress.silent_since = (matched < last).then(|| ctx.now());
        self.vouch(from, matched, ctx);
        self.advance(ctx);
    }

    /// A server refused. Either it lacks earlier entries, or this server is no longer the primary and asks for the
    /// view.
    pub(super) fn on_refuse(
        &mut self,
        from: NodeId,
        epoch: Epoch,
        retry_from: Index,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        if self.epoch < epoch {
            return self.say_alive(ctx);
        }
        let Some(primary) = self.primary.as_mut().filter(|_| epoch == self.epoch) else { return };
        let Some(progress) = primary.followers.get_mut(&from) else { return };
        progress.next = retry_from.max(progress.matched.unwrap_or_default().next());
        self.send_updates(from, ctx);
    }

    /// Its own entries are on its own disk.
    pub(super) fn own_entries_are_durable(
        &mut self,
        through: Position,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        let Some(primary) = &mut self.primary else { return };
        while let Some((_, index)) = primary.unsynced.pop_front_if(|(at, _)| *at <= through) {
            primary.own = index;
        }
        self.advance(ctx);
    }

    /// Commits and answers everything that is durable at all servers. The first time in an epoch, this is the whole log
    /// from before the epoch.
    fn advance(&mut self, ctx: &mut Context<'_, PrimaryBackup>) {
        let Some(primary) = &mut self.primary else { return };
        if !primary.is_serving && !primary.unsynced.is_empty() {
            return; // The epoch is not durable yet. After a crash, the server would begin it again.
        }
        let matched = |id: &NodeId| primary.followers.get(id).and_then(|it| it.matched);
        let mut all = primary.needed.iter().map(matched).fold(Some(primary.own), Option::min);
        bug!(ctx, ANSWERS_BEFORE_BACKUPS, all = Some(primary.own));
        let Some(reached) = all.filter(|all| primary.start <= *all) else { return };
        let by: Vec<NodeId> = primary.needed.iter().copied().collect();
        let is_new = !std::mem::replace(&mut primary.is_serving, true);
        if is_new {
            ctx.note(Note::Serving { epoch: self.epoch, backups: by.clone() });
        }
        if self.committed < reached {
            let epoch = self.log.epoch_at(reached).unwrap_or_default();
            ctx.note(Note::Committed { index: reached, epoch, by });
            self.commit(reached, ctx);
        }
        if is_new {
            self.serve_parked(ctx);
        }
    }
}

/// Servers that rejoin.
impl Server {
    /// Sends spares the entries that they lack, so that they can join the next view.
    pub(super) fn bring_up_to_date(
        &mut self,
        spares: &[NodeId],
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        let next = self.log.last().next();
        let Some(primary) = &mut self.primary else { return };
        let needed = &primary.needed;
        primary.followers.retain(|id, _| needed.contains(id) || spares.contains(id));
        let is_new = |spare: &&NodeId| !primary.followers.contains_key(spare);
        let new: Vec<NodeId> = spares.iter().filter(is_new).copied().collect();
        for spare in &new {
            let progress = Progress { matched: None, next, silent_since: None };
            primary.followers.insert(*spare, progress);
        }
        for spare in new {
            self.send_updates(spare, ctx);
        }
    }

    /// A standby server has all committed entries. Before the view service learns of this, the primary starts to wait
    /// for that server's acknowledgements. The next view may include the server at any moment, and it may be the
    /// primary of the view after that.
    fn vouch(&mut self, server: NodeId, matched: Index, ctx: &mut Context<'_, PrimaryBackup>) {
        let committed = self.committed;
        let Some(primary) = self.primary.as_mut().filter(|primary| primary.is_serving) else {
            return;
        };
        if committed <= matched && primary.needed.insert(server) {
            ctx.note(Note::Vouched { server });
            self.say_alive(ctx);
        }
    }
}
