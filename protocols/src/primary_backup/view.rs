//! Views, and the view service that decides on them.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, LocalTime, NodeId, Start};

use crate::shared::node_list::NodeList;
use crate::shared::number::number;

use super::message::{Alive, Message};
use super::{Note, PrimaryBackup, Record, Settings, Timer};

number! {
    /// The number of a view, from `e1`.
    Epoch, "e", "epoch"
}

/// The primary and its backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct View {
    /// Which view it is.
    pub epoch: Epoch,
    /// The server that clients turn to.
    pub primary: NodeId,
    /// The servers that must acknowledge every commit, in the order in which they take over.
    pub backups: NodeList,
}

impl View {
    /// All servers in it, the primary first.
    pub fn servers(&self) -> impl Iterator<Item = NodeId> + '_ {
        std::iter::once(self.primary).chain(self.backups.iter().copied())
    }

    /// Whether `id` is in it.
    pub fn contains(&self, id: NodeId) -> bool {
        self.primary == id || self.backups.contains(&id)
    }
}

/// The view service. It is a single node that recovers from its disk. A real system would replicate it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ViewService {
    /// The view. Durable before any node is informed.
    view: View,
    /// The servers that are considered alive, and when they were last heard from.
    alive: BTreeMap<NodeId, LocalTime>,
    settings: Settings,
}

impl ViewService {
    /// Restores the state from the journal. All servers that were alive before the crash get the full time to report
    /// again.
    pub(super) fn recover(
        start: &Start<'_, PrimaryBackup>,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) -> Self {
        let settings = start.config.settings.clone();
        let latest = start.journal.records().filter_map(|record| match record {
            Record::View(view) => Some(view.clone()),
            Record::Entered { .. }
            | Record::Append { .. }
            | Record::TruncateFrom { .. }
            | Record::Committed { .. } => None,
        });
        let view = latest.fold(settings.first.clone(), |_, later| later);
        let servers = || (2..=settings.servers + 1).map(NodeId);
        for server in servers() {
            ctx.set_timer(Timer::Silence(server), settings.suspicion);
        }
        let now = ctx.now();
        Self { view, alive: servers().map(|server| (server, now)).collect(), settings }
    }

    pub(super) fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        match message {
            Message::Alive(alive) => self.hear(from, &alive, ctx),
            Message::Locate { epoch } if epoch < self.view.epoch => {
                ctx.send(from, Message::View(self.view.clone()));
            }
            Message::Locate { .. }
            | Message::Request(_)
            | Message::Update(_)
            | Message::Ack { .. }
            | Message::Refuse { .. }
            | Message::Reply { .. }
            | Message::Elsewhere(_)
            | Message::Lease { .. }
            | Message::View(_) => {}
        }
    }

    /// Handles a heartbeat. A primary may also request a view change. Its lease starts at the
    /// request, so it ends before the view service suspects the server.
    fn hear(&mut self, server: NodeId, alive: &Alive, ctx: &mut Context<'_, PrimaryBackup>) {
        self.alive.insert(server, ctx.now());
        ctx.set_timer(Timer::Silence(server), self.settings.suspicion);
        self.consider(ctx);
        if server == self.view.primary && alive.epoch == self.view.epoch {
            self.hear_primary(alive, ctx);
        }
        let (view, sent) = (self.view.clone(), alive.sent);
        ctx.send(server, Message::Lease { view, sent, spares: self.spares() });
    }

    /// Handles a request of the view's primary. If the primary has crashed, it no longer knows which servers it vouched
    /// for, or whether it waited for them. So it starts a new epoch.
    fn hear_primary(&mut self, alive: &Alive, ctx: &mut Context<'_, PrimaryBackup>) {
        let mut view = self.view.clone();
        if alive.is_primary {
            let kept = self.view.backups.iter().filter(|backup| !alive.suspects.contains(backup));
            let news = alive.vouched.iter().filter(|server| !self.view.contains(**server));
            view.backups = kept.chain(news).copied().collect();
        }
        if !alive.is_primary || view != self.view {
            self.change(view, ctx);
        }
    }

    /// A server has been silent for so long that its lease must have expired, even if it is alive. After a pause, the
    /// timer may fire although a message arrived just before, so the clock decides.
    pub(super) fn silence(&mut self, server: NodeId, ctx: &mut Context<'_, PrimaryBackup>) {
        let suspicion = self.settings.suspicion;
        let is_long = |heard: &LocalTime| suspicion <= ctx.now().since(*heard);
        if self.alive.get(&server).is_some_and(is_long) {
            self.alive.remove(&server);
            self.consider(ctx);
        }
    }

    /// Removes silent servers from the view. The first remaining one becomes the primary. If all are silent, no server
    /// can take over.
    fn consider(&mut self, ctx: &mut Context<'_, PrimaryBackup>) {
        let mut rest = self.view.servers().filter(|server| self.alive.contains_key(server));
        let Some(primary) = rest.next() else { return };
        let view = View { epoch: self.view.epoch, primary, backups: rest.collect() };
        if view != self.view {
            self.change(view, ctx);
        }
    }

    /// A new view, of the next epoch.
    fn change(&mut self, view: View, ctx: &mut Context<'_, PrimaryBackup>) {
        self.view = View { epoch: self.view.epoch.next(), ..view };
        let View { epoch, primary, backups } = self.view.clone();
        ctx.note(Note::ViewChanged { epoch, primary, backups: backups.to_vec() });
        ctx.checkpoint(vec![Record::View(self.view.clone())]);
        ctx.sync();
        ctx.broadcast(&Message::View(self.view.clone()));
    }

    /// The servers that could join the view, if it has too few.
    fn spares(&self) -> Vec<NodeId> {
        if self.settings.size as usize <= self.view.backups.len() + 1 {
            return vec![];
        }
        self.alive.keys().copied().filter(|server| !self.view.contains(*server)).collect()
    }

    /// The view.
    pub const fn view(&self) -> &View {
        &self.view
    }
}
