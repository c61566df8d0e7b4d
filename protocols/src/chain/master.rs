//! The master (§3). It detects failures, decides which servers form the chain, and informs all nodes.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{Context, LocalTime, NodeId, Start};

use super::configuration::{Configuration, Member, Place};
use super::message::Message;
use super::{Chain, Note, Record, Settings, Timer};

/// The master. The paper assumes that it does not fail, and suggests replicating it. Here it restarts from its disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Master {
    /// The chain. It is durable before any node is informed.
    pub(super) configuration: Configuration,
    /// The servers from which it has heard recently.
    alive: BTreeSet<NodeId>,
    /// When it last heard from each server, or when it started to listen.
    heard: BTreeMap<NodeId, LocalTime>,
    /// The end of each server's `Hist`, as last reported.
    received: BTreeMap<NodeId, Place>,
    /// Servers with a new predecessor. The predecessor is informed only after they have reported the end of their
    /// `Hist`.
    unlinked: BTreeSet<NodeId>,
    settings: Settings,
}

impl Master {
    /// Restores the state from the journal. All servers that were alive before the crash get the full time to report
    /// again.
    pub(super) fn recover(
        start: &Start<'_, Chain>,
        settings: Settings,
        ctx: &mut Context<'_, Chain>,
    ) -> Self {
        let mut configuration = settings.first.clone();
        for record in start.journal.records() {
            if let Record::Configured(latest) = record {
                configuration = latest.clone();
            }
        }
        for server in settings.servers() {
            ctx.set_timer(Timer::Silence(server), settings.suspicion);
        }
        let unlinked = if start.incarnation == 0 {
            BTreeSet::new()
        } else {
            configuration.servers().skip(1).collect()
        };
        let heard = settings.servers().map(|server| (server, ctx.now())).collect();
        let (alive, received) = (BTreeSet::new(), BTreeMap::new());
        Self { configuration, alive, heard, received, unlinked, settings }
    }

    pub(super) fn on_message(
        &mut self,
        from: NodeId,
        message: &Message,
        ctx: &mut Context<'_, Chain>,
    ) {
        match *message {
            Message::Alive { number, sent, received } => {
                self.hear(from, ctx);
                if number == self.configuration.number {
                    self.linked(from, received, ctx);
                    ctx.send(from, Message::Lease { number, sent });
                } else {
                    self.tell(from, ctx);
                }
                self.extend(ctx);
            }
            Message::HandedOver { number } if number == self.configuration.number => {
                self.handed_over(from, ctx);
            }
            Message::Locate { number } if number < self.configuration.number => {
                self.tell(from, ctx);
            }
            Message::HandedOver { .. }
            | Message::Locate { .. }
            | Message::Request(_)
            | Message::Forward { .. }
            | Message::Ack { .. }
            | Message::Reply { .. }
            | Message::Query(_)
            | Message::VersionQuery { .. }
            | Message::VersionReply { .. }
            | Message::Lease { .. }
            | Message::Configured { .. }
            | Message::Transfer(_) => {}
        }
    }

    /// Records a heartbeat. The server's lease starts when the server requested it, so it ends
    /// before `suspicion` has passed.
    fn hear(&mut self, server: NodeId, ctx: &mut Context<'_, Chain>) {
        self.alive.insert(server);
        self.heard.insert(server, ctx.now());
        ctx.set_timer(Timer::Silence(server), self.settings.suspicion);
    }

    /// A server reports the end of its `Hist`, so its predecessor can be informed (§3, messages 2 and 3 of a middle
    /// server's failure).
    fn linked(&mut self, server: NodeId, received: Place, ctx: &mut Context<'_, Chain>) {
        self.received.insert(server, received);
        if self.unlinked.remove(&server)
            && let Some(predecessor) = self.configuration.predecessor(server)
        {
            self.tell(predecessor.server, ctx);
        }
    }

    /// Removes a server from the chain after it has been silent for so long that its lease must have expired, even if
    /// it is alive. The last server is never removed, because only it has all updates.
    pub(super) fn silence(&mut self, server: NodeId, ctx: &mut Context<'_, Chain>) {
        let since = self.heard.get(&server).map(|heard| ctx.now().since(*heard));
        if since < Some(self.settings.suspicion) {
            return; // Heard after the timer came due, while the master stood still.
        }
        self.alive.remove(&server);
        let Configuration { chain, joining, .. } = self.configuration.clone();
        if joining.is_some_and(|joining| joining.server == server) {
            return self.reconfigure(chain.to_vec(), None, ctx);
        }
        if !self.configuration.contains(server) || chain.len() == 1 {
            return;
        }
        ctx.note(Note::Failed { server, role: self.role_of(server) });
        // If the tail fails, the joining server starts again.
        let joining = joining.filter(|_| self.configuration.tail() != server);
        let rest = chain.iter().copied().filter(|member| member.server != server).collect();
        self.reconfigure(rest, joining, ctx);
        self.extend(ctx);
    }

    fn role_of(&self, server: NodeId) -> &'static str {
        if self.configuration.tail() == server {
            "tail"
        } else if self.configuration.head() == server {
            "head"
        } else {
            "middle"
        }
    }

    /// If the chain is too short, makes a live server the next tail (§3, extending a chain).
    fn extend(&mut self, ctx: &mut Context<'_, Chain>) {
        let known = &self.configuration;
        if known.joining.is_some() || self.settings.length as usize <= known.chain.len() {
            return;
        }
        let Some(server) = self.alive.iter().copied().find(|server| !known.contains(*server))
        else {
            return;
        };
        self.received.remove(&server);
        let joining = Member { server, link: known.number.next() };
        self.reconfigure(known.chain.to_vec(), Some(joining), ctx);
    }

    /// The joining server has all updates that the tail has answered, and becomes the new tail.
    fn handed_over(&mut self, from: NodeId, ctx: &mut Context<'_, Chain>) {
        let Configuration { chain, joining, .. } = self.configuration.clone();
        let Some(joining) = joining.filter(|_| self.configuration.tail() == from) else { return };
        self.reconfigure([&chain[..], &[joining]].concat(), None, ctx);
        if !self.alive.contains(&from) {
            // The old tail may have fallen silent while it was the last server, which is never removed.
            self.silence(from, ctx);
        }
        self.extend(ctx);
    }

    /// Changes the chain.
    fn reconfigure(
        &mut self,
        mut chain: Vec<Member>,
        joining: Option<Member>,
        ctx: &mut Context<'_, Chain>,
    ) {
        let number = self.configuration.number.next();
        let old = &self.configuration;
        let mut before = None;
        for member in &mut chain {
            let was = old.predecessor(member.server).map(|was| was.server);
            if before.is_some() && was != before {
                member.link = number;
                self.unlinked.insert(member.server);
            }
            before = Some(member.server);
        }
        self.unlinked.retain(|server| chain.iter().skip(1).any(|member| member.server == *server));
        self.configuration = Configuration { number, chain: chain.into(), joining };
        ctx.append(Record::Configured(self.configuration.clone()));
        ctx.sync();
        let chain = self.configuration.servers().collect();
        let joining = joining.map(|joining| joining.server);
        ctx.note(Note::Configured { number, chain, joining });
        for node in ctx.others() {
            self.tell(node, ctx);
        }
    }

    /// Informs a node of the chain, unless its new successor has not yet reported its progress.
    fn tell(&self, node: NodeId, ctx: &mut Context<'_, Chain>) {
        let configuration = self.configuration.clone();
        let successor = configuration.successor(node);
        if successor.is_some_and(|successor| self.unlinked.contains(&successor.server)) {
            return;
        }
        let successor_has =
            successor.and_then(|successor| self.received.get(&successor.server).copied());
        ctx.send(node, Message::Configured { configuration, successor_has });
    }
}

/// Accessors for monitors and tests.
impl Master {
    /// The chain, as it is now.
    pub const fn configuration(&self) -> &Configuration {
        &self.configuration
    }
}
