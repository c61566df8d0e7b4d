//! A node that owns the library. Each handler calls one of its methods, and then `work`.

mod ready;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use orrery_sim::foreign::Printed;
use orrery_sim::{Context, Duration, Labelled, Node, NodeId, OperationId, Position, Start};
use raft::eraftpb::{Message, MessageType};
use raft::{Config, INVALID_ID, RawNode, SnapshotStatus, StateRole};
use serde::Serialize;

use crate::clients::Clients;
use crate::members::{self, Members};
use crate::protocol::{self, Feature, Operation, Output, Precaution, Settings, Tikv, Timer};
use crate::storage::Log;
use crate::store::{Store, Write};

/// How often the library's clock ticks.
const TICK: Duration = Duration::from_millis(25);
/// The shortest election timeout, in ticks. The longest is twice that.
const TIMEOUT: usize = 10;

#[derive(Serialize)]
pub struct Server {
    role: &'static str,
    term: u64,
    commit: u64,
    pub applied: u64,
    pub members: Members,
    store: Store,
    /// What this node has done since it started, for `.sometimes`.
    #[serde(skip)]
    pub reached: BTreeSet<&'static str>,
    #[serde(skip)]
    library: RawNode<Log>,
    #[serde(skip)]
    settings: Settings,
    #[serde(skip)]
    timeout: usize,
    #[serde(skip)]
    is_ready_delayed: bool,
    #[serde(skip)]
    clients: Clients,
    #[serde(skip)]
    unsynced: VecDeque<ready::Unsynced>,
    /// The index of the unconfirmed snapshot for each node.
    #[serde(skip)]
    sent_snapshots: BTreeMap<u64, u64>,
    /// The greatest context of each node's forwarded reads.
    #[serde(skip)]
    seen_reads: BTreeMap<u64, Vec<u8>>,
}

impl Server {
    fn may_campaign(&self) -> bool {
        let log = &self.library.raft.raft_log;
        log.persisted == log.last_index() || !self.settings.takes(Precaution::SyncBeforeCampaign)
    }

    fn is_leader(&self) -> bool {
        self.library.raft.state == StateRole::Leader
    }

    fn is_repeated_read(&mut self, message: &Message) -> bool {
        let context = message.entries[0].data.to_vec();
        let greatest = self.seen_reads.entry(message.from).or_default();
        if context <= *greatest {
            return self.settings.takes(Precaution::DropRepeatedReads);
        }
        *greatest = context;
        false
    }

    /// Whether the snapshot in `message` lacks entries that this node had when it requested one.
    fn is_old_snapshot(&self, message: &Message) -> bool {
        let index = message.get_snapshot().get_metadata().index;
        let is_old = index < self.library.raft.pending_request_snapshot;
        is_old && self.settings.takes(Precaution::DropOldSnapshots)
    }

    /// Confirms a snapshot to its sender. The library sends no `MsgSnapStatus` to other nodes, so the type is free for this.
    fn confirm_snapshot(&mut self, message: &Message, ctx: &mut Context<'_, Tikv>) {
        let confirmation = Message {
            msg_type: MessageType::MsgSnapStatus,
            from: message.to,
            to: message.from,
            index: message.get_snapshot().get_metadata().index,
            ..Message::default()
        };
        self.send(vec![confirmation], ctx);
    }

    fn report_snapshot(&mut self, to: u64, status: SnapshotStatus, ctx: &mut Context<'_, Tikv>) {
        ctx.cancel_timer(Timer::Snapshot(to));
        self.sent_snapshots.remove(&to);
        self.library.report_snapshot(to, status);
    }

    /// Passes an administrative request to the library. Returns whether it took it.
    fn administer(&mut self, operation: &Operation, ctx: &Context<'_, Tikv>) -> bool {
        if let Some(change) = members::change(operation, ctx.node_count()) {
            return self.library.propose_conf_change(vec![], change).is_ok();
        }
        match operation {
            Operation::Transfer(node) => self.library.transfer_leader(node.0.into()),
            Operation::RequestSnapshot => return self.library.request_snapshot().is_ok(),
            _ => self.library.store().want_snapshot(),
        }
        true
    }
}

fn config(id: NodeId, settings: &Settings, applied: u64) -> Config {
    let mut config = Config {
        id: id.0.into(),
        applied,
        election_tick: TIMEOUT,
        heartbeat_tick: 3,
        pre_vote: settings.has(Feature::PreVote),
        check_quorum: settings.has(Feature::CheckQuorum),
        skip_bcast_commit: settings.has(Feature::SkipBcastCommit),
        batch_append: settings.has(Feature::BatchAppend),
        ..Config::default()
    };
    if settings.has(Feature::LargeMessages) {
        config.max_size_per_msg = 1_000;
        config.max_inflight_msgs = 2;
    }
    config
}

impl Node for Server {
    type Protocol = Tikv;

    fn on_start(start: Start<'_, Tikv>, ctx: &mut Context<'_, Tikv>) -> Self {
        let mut log = Log::new(1..=start.config.voters.min(ctx.node_count().into()));
        start.journal.records().for_each(|record| log.write(record));
        let config = config(start.id, start.config, log.compacted());
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let mut server = Self {
            role: "follower",
            term: 0,
            commit: 0,
            applied: 0,
            members: Members::default(),
            store: Store::default(),
            reached: BTreeSet::new(),
            library: RawNode::new(&config, log, &logger).expect("the configuration is valid"),
            settings: start.config.clone(),
            timeout: TIMEOUT + ctx.below(TIMEOUT as u64) as usize,
            is_ready_delayed: false,
            clients: Clients::new(start.incarnation),
            unsynced: VecDeque::new(),
            sent_snapshots: BTreeMap::new(),
            seen_reads: BTreeMap::new(),
        };
        server.load_snapshot();
        if server.applied > 0 {
            server.reached.insert("a node restarts from a snapshot");
        }
        ctx.set_timer(Timer::Tick, TICK);
        server.handle_readies(ctx);
        server.work(ctx);
        server
    }

    fn on_message(&mut self, _: NodeId, message: Printed<Message>, ctx: &mut Context<'_, Tikv>) {
        let message = message.into_inner();
        match message.get_msg_type() {
            MessageType::MsgReadIndex if self.is_repeated_read(&message) => return,
            MessageType::MsgTimeoutNow if !self.may_campaign() => return,
            MessageType::MsgSnapshot if self.is_old_snapshot(&message) => return,
            MessageType::MsgSnapshot => self.confirm_snapshot(&message, ctx),
            MessageType::MsgSnapStatus => {
                if self.sent_snapshots.get(&message.from) == Some(&message.index) {
                    self.report_snapshot(message.from, SnapshotStatus::Finish, ctx);
                }
                return self.work(ctx);
            }
            MessageType::MsgRequestVote if message.context == raft::CAMPAIGN_TRANSFER => {
                self.reached.insert("a transfer begins an election");
            }
            _ => {}
        }
        // An error means that the message is of no use, such as a response of a removed node.
        let _ = self.library.step(message);
        self.work(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Tikv>) {
        match timer {
            Timer::Tick => {
                ctx.set_timer(Timer::Tick, TICK);
                if self.is_leader() || self.may_campaign() {
                    self.library.tick();
                }
            }
            Timer::Ready => {
                self.is_ready_delayed = false;
                self.handle_readies(ctx);
            }
            Timer::Snapshot(to) => {
                self.reached.insert("a snapshot fails");
                self.report_snapshot(to, SnapshotStatus::Failure, ctx);
            }
        }
        self.work(ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Tikv>) {
        if self.library.raft.leader_id == INVALID_ID {
            return ctx.redirect(id, None);
        }
        match operation {
            Operation::Put { key, value } => {
                let data = serde_json::to_vec(&Write { id, key, value }).expect("it has a form");
                if self.library.propose(vec![], data).is_err() {
                    return ctx.redirect(id, None);
                }
                self.clients.add_write(id);
            }
            Operation::Get { key } => self.library.read_index(self.clients.add_read(id, key, ctx)),
            _ if self.administer(&operation, ctx) => ctx.complete(id, Output::Submitted),
            _ => ctx.fail(id),
        }
        self.work(ctx);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Tikv>) {
        self.finish_writes(through, ctx);
        self.work(ctx);
    }

    fn label(data: Labelled<'_, Tikv>) -> Option<String> {
        match data {
            Labelled::Message(message) => Some(protocol::label(message)),
            Labelled::Record(record) => Some(record.label()),
            _ => None,
        }
    }

    fn role(&self) -> &'static str {
        self.role
    }

    fn epoch(&self) -> u64 {
        self.term
    }
}
