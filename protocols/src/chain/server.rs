//! A server of the chain: its state (§2) and its disk.

use std::collections::{BTreeMap, VecDeque};

use serde::Serialize;

use orrery_sim::{Context, Duration, LocalTime, NodeId, OperationId, Position, Start};

use crate::craq::{self, Versions};
use crate::shared::kv::{Command, Store};

use super::configuration::{Configuration, Epoch, Member, Place};
use super::hist::Hist;
use super::message::{Message, Query, Transfer, Update};
use super::{Chain, MASTER, Record, Settings, Timer};

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Server {
    /// Who it is.
    pub(crate) id: NodeId,

    // This part is durable before the server sends anything that depends on it.
    /// The updates that it has processed.
    pub(crate) hist: Hist,
    /// The configuration in which it has stopped being the tail.
    pub(super) handed_over: Option<Epoch>,
    /// The latest configuration in its journal. It never returns to an earlier one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) recorded: Option<Epoch>,

    // This part is only in memory.
    /// The state that results from `hist`.
    pub(crate) store: Store,
    /// The tail has processed the updates up to here, as far as this server knows. The later ones in `hist` are `Sent`.
    pub(crate) acknowledged: Place,
    /// The end of its successor's `Hist`, as last reported by the master.
    pub(super) successor_has: Place,
    /// Whether it forgot in a crash which updates were acknowledged.
    pub(super) is_recovering: bool,
    /// While it recovers, the last update that it read from its journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) restored: Option<Place>,
    /// The latest configuration that it has; `None` after a crash.
    pub(crate) configuration: Option<Configuration>,
    /// By its own clock, the time until which it will not be replaced.
    pub(super) lease_until: Option<LocalTime>,
    /// If it is the tail and a server is joining, the progress of that server.
    pub(super) joiner: Option<Joiner>,
    /// Updates that arrived before earlier ones.
    pub(super) early: BTreeMap<Place, Update>,
    /// How often it has passed each operation on to the head or the tail of its configuration.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) passed_on: BTreeMap<OperationId, u32>,
    /// The requests that wait for service.
    pub(super) inbox: VecDeque<Work>,
    /// CRAQ: the versions of each key that are still needed.
    pub(crate) versions: Option<Versions>,
    /// The settings of the chain.
    pub(crate) settings: Settings,

    /// The updates that are being written to disk, with their positions in the journal.
    unsynced: VecDeque<(Position, Place)>,
    /// The updates up to here are on its disk.
    pub(super) durable: Place,
    /// The last position written in its journal.
    written: Position,
    /// The last position that is durable or for which its next message waits.
    forced: Position,
}

/// The progress of a joining server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Joiner {
    /// The end of its `Hist`; `None` until it has received the state.
    pub(super) received: Option<Place>,
    /// The last update that this server processed as the tail, once it has stopped being the tail.
    pub(super) handed_over_at: Option<Place>,
}

/// Requests that need service time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Work {
    /// At the head.
    Update(Update),
    /// At all others.
    Forward { from: NodeId, link: Epoch, place: Place, update: Update },
    /// At the tail.
    Query(Query),
}

impl Server {
    /// Restores a server from its journal.
    pub(super) fn recover(start: &Start<'_, Chain>, settings: Settings) -> Self {
        let is_first_life = start.incarnation == 0;
        let mut server = Self {
            id: start.id,
            hist: Hist::behind(Epoch(0), Place(0)),
            handed_over: None,
            recorded: None,
            store: Store::default(),
            acknowledged: Place(0),
            successor_has: Place(0),
            is_recovering: !is_first_life,
            restored: None,
            configuration: is_first_life.then(|| settings.first.clone()),
            lease_until: None,
            joiner: None,
            early: BTreeMap::new(),
            passed_on: BTreeMap::new(),
            inbox: VecDeque::new(),
            versions: settings.is_apportioned.then(Versions::default),
            settings,
            unsynced: VecDeque::new(),
            durable: Place(0),
            written: start.journal.written(),
            forced: start.journal.synced(),
        };
        for record in start.journal.records() {
            match record {
                Record::Processed { update } => {
                    server.execute(update.clone());
                }
                Record::Transferred(transfer) => server.take_over(transfer.clone()),
                Record::HandedOver { number } => server.handed_over = Some(*number),
                Record::Configured(configuration) => server.recorded = Some(configuration.number),
            }
        }
        server.acknowledged = server.hist.base;
        server.durable = server.hist.last();
        server.restored = Some(server.durable).filter(|last| server.hist.base < *last);
        server
    }

    /// `Hist := Hist · update`.
    pub(super) fn execute(&mut self, update: Update) {
        let execution = self.store.execute(&Command::Client(update.request.clone()));
        let place = self.hist.last().next();
        if let Some(versions) = &mut self.versions
            && execution.took_effect
        {
            versions.add(&update.request.operation, place, &self.store);
        }
        self.hist.push(update, execution);
    }

    /// Replaces the state by one received from a tail.
    pub(super) fn take_over(&mut self, transfer: Transfer) {
        self.hist = Hist::behind(transfer.link, transfer.through);
        self.store = transfer.store;
        self.versions = transfer.versions;
    }

    /// Records that an update was written to the journal.
    pub(super) fn is_written(&mut self, place: Place) {
        self.unsynced.push_back((self.written, place));
    }

    /// The disk has synced. At the tail, this completes an update.
    pub(super) fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Chain>) {
        self.forced = self.forced.max(through);
        while let Some((_, place)) = self.unsynced.pop_front_if(|(at, _)| *at <= through) {
            self.durable = place;
        }
        self.end_of_chain(ctx);
    }

    /// Writes a record to the journal, without syncing.
    pub(super) fn write(&mut self, record: Record, ctx: &mut Context<'_, Chain>) {
        self.written = ctx.append(record);
    }

    /// Replaces the journal by `record` and the configuration.
    pub(super) fn rewrite(&mut self, record: Record, ctx: &mut Context<'_, Chain>) {
        let mut records = vec![record];
        records.extend(self.configuration.clone().map(Record::Configured));
        self.written = ctx.checkpoint(records);
        self.unsynced.clear();
    }

    /// Makes later messages wait until everything written is durable.
    pub(super) fn sync(&mut self, ctx: &mut Context<'_, Chain>) {
        if self.forced < self.written {
            ctx.sync();
            self.forced = self.written;
        }
    }
}

/// The service times (§4).
impl Server {
    /// Serves `work`, after the work that came before it.
    pub(super) fn admit(&mut self, work: Work, ctx: &mut Context<'_, Chain>) {
        if self.inbox.is_empty() && self.cost(&work) == Duration::ZERO {
            return self.serve(work, ctx);
        }
        self.inbox.push_back(work);
        if self.inbox.len() == 1 {
            self.begin_service(ctx);
        }
    }

    fn begin_service(&self, ctx: &mut Context<'_, Chain>) {
        if let Some(work) = self.inbox.front() {
            ctx.set_timer(Timer::Service, self.cost(work));
        }
    }

    /// The current work is done.
    pub(super) fn end_service(&mut self, ctx: &mut Context<'_, Chain>) {
        if let Some(work) = self.inbox.pop_front() {
            self.serve(work, ctx);
        }
        self.begin_service(ctx);
    }

    const fn cost(&self, work: &Work) -> Duration {
        match work {
            Work::Update(_) => self.settings.update_service,
            Work::Forward { .. } => self.settings.install_service,
            Work::Query(_) => self.settings.query_service,
        }
    }

    fn serve(&mut self, work: Work, ctx: &mut Context<'_, Chain>) {
        match work {
            Work::Update(update) => self.request(update, ctx),
            Work::Forward { from, link, place, update } => {
                self.forward(Member { server: from, link }, (place, update), ctx);
            }
            Work::Query(query) => self.query(query, ctx),
        }
    }
}

/// Its position in the chain.
impl Server {
    /// The number of its configuration.
    pub fn number(&self) -> Epoch {
        self.configuration.as_ref().map_or(Epoch(0), |configuration| configuration.number)
    }

    /// Whether it is in the chain, as far as it knows.
    pub(crate) fn is_in_chain(&self) -> bool {
        self.configuration.as_ref().is_some_and(|configuration| configuration.contains(self.id))
    }

    /// Whether it is the head.
    pub(crate) fn is_head(&self) -> bool {
        self.configuration.as_ref().is_some_and(|configuration| configuration.head() == self.id)
    }

    /// Whether it is the last server of the chain and has not stopped being the tail.
    pub(crate) fn is_tail(&self) -> bool {
        let Some(configuration) = &self.configuration else { return false };
        configuration.tail() == self.id && self.handed_over != Some(configuration.number)
    }

    /// Whether it is the joining server and has received the state.
    pub(crate) fn has_joined(&self) -> bool {
        self.joining().is_some_and(|joining| joining.link == self.hist.link)
    }

    /// Its entry as the joining server, if it is that.
    pub(super) fn joining(&self) -> Option<Member> {
        let joining = self.configuration.as_ref().and_then(|configuration| configuration.joining);
        joining.filter(|joining| joining.server == self.id)
    }

    /// The server that sends it updates.
    pub(super) fn predecessor(&self) -> Option<Member> {
        self.configuration.as_ref().and_then(|configuration| configuration.predecessor(self.id))
    }

    /// The server to which it sends updates.
    pub(super) fn successor(&self) -> Option<Member> {
        self.configuration.as_ref().and_then(|configuration| configuration.successor(self.id))
    }

    /// Whether it certainly has not been replaced.
    pub(crate) fn has_lease(&self, ctx: &Context<'_, Chain>) -> bool {
        self.lease_until.is_some_and(|until| ctx.now() < until)
    }

    /// Its role in one word. A server that is both head and tail counts as the tail.
    pub(super) fn role(&self) -> &'static str {
        if self.is_in_chain() {
            match (self.is_tail(), self.is_head()) {
                (true, _) => "tail",
                (false, true) => "head",
                (false, false) => "middle",
            }
        } else if self.joining().is_some() {
            "joining"
        } else {
            "spare"
        }
    }
}

/// Dispatch.
impl Server {
    /// Sends a heartbeat, and schedules the next.
    pub(super) fn heartbeat(&mut self, ctx: &mut Context<'_, Chain>) {
        self.report(ctx);
        ctx.set_timer(Timer::Heartbeat, self.settings.heartbeat);
    }

    /// Reports its progress to the master.
    pub(super) fn report(&mut self, ctx: &mut Context<'_, Chain>) {
        self.sync(ctx);
        let counts = self.is_in_chain() || self.has_joined();
        let received = if counts { self.hist.last() } else { Place(0) };
        ctx.send(MASTER, Message::Alive { number: self.number(), sent: ctx.now(), received });
    }

    /// Extends the lease. It starts when this server requested it, and the master will not replace the server before it
    /// ends.
    pub(super) fn lease(&mut self, number: Epoch, sent: LocalTime) {
        if number != self.number() {
            return;
        }
        let until = sent + self.settings.lease;
        self.lease_until = self.lease_until.max(Some(until));
    }

    /// A message.
    pub(super) fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        ctx: &mut Context<'_, Chain>,
    ) {
        match message {
            Message::Request(update) => self.admit(Work::Update(update), ctx),
            Message::Forward { link, place, update } => {
                self.admit(Work::Forward { from, link, place, update }, ctx);
            }
            Message::Ack { link, received, through } => {
                self.ack(Member { server: from, link }, (received, through), ctx);
            }
            Message::Query(query) => self.admit(Work::Query(query), ctx),
            Message::VersionQuery { id, key } => craq::version_query(self, from, (id, key), ctx),
            Message::VersionReply { id, key, version } => {
                craq::version_reply(self, id, &key, version, ctx);
            }
            Message::Lease { number, sent } => self.lease(number, sent),
            Message::Configured { configuration, successor_has } => {
                self.configured(configuration, successor_has, ctx);
            }
            Message::Transfer(transfer) => self.transfer(*transfer, ctx),
            // These messages are for clients and for the master.
            Message::Reply { .. }
            | Message::Alive { .. }
            | Message::Locate { .. }
            | Message::HandedOver { .. } => {}
        }
    }

    /// A timer.
    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Chain>) {
        match timer {
            Timer::Heartbeat => self.heartbeat(ctx),
            Timer::Retransmit => self.retransmit(ctx),
            Timer::Service => self.end_service(ctx),
            Timer::Silence(_) => {}
        }
    }
}
