//! The controller and the servers. A batch of keys moves in four messages: `Move`, `Store`, `Stored` and `Moved`. The
//! controller repeats `Move` until it gets `Moved`, so no other node needs a timer.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_protocols::shared::figure::author;
use orrery_sim::figure::{Combine, MOST, Tone};
use orrery_sim::{Context, Duration, Kind, Labelled, Node, NodeId, Sketch, Start, bug, bugs};

use super::scheme::{Scheme, owners, ring};
use super::{CONTROLLER, Parameters, Placement};

use Y84 as DELETES_KEYS_WHEN_SENT;
use Y85 as STORES_LATE_BATCH;
use Y86 as HASH_CHANGES_WITH_SIZE;

bugs! {
    Y84: Easy, "a server deletes keys when it sends them to their new server, before they are stored there",
        breaks ["No Key Lost"] of "DeCandia et al. 2007", found by ["placement/ring"];
    Y85: Easy, "a server stores a late batch of keys from an earlier epoch",
        breaks ["Keys At Their Owners"] of "Kleppmann 2017", found by ["placement/chaos"];
    Y86: Easy, "the hash function of a placement changes with the number of servers",
        breaks ["Minimal Movement"] of "Karger et al. 1997", found by ["placement/ring"];
}

type Ctx<'a> = Context<'a, Placement>;

/// The keys that go from one node to another in an epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Batch {
    pub(super) epoch: u32,
    pub(super) from: NodeId,
    to: NodeId,
    pub(super) keys: Vec<u32>,
}

/// The controller records each epoch that it begins, with the `salt` that selects the hash function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Epoch { epoch: u32, salt: u64 },
    Stored(Batch),
    Dropped(Batch),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message {
    Move(Batch),
    Store(Batch),
    Stored(Batch),
    Moved(Batch),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Retry;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Note {
    Planned { epoch: u32, keys: usize },
    Dropped { epoch: u32, heir: NodeId },
    Balanced { epoch: u32 },
}

#[derive(Clone, Default, Serialize)]
pub struct Host {
    #[serde(skip)]
    parameters: Parameters,
    #[serde(skip)]
    nodes: u32,
    /// The highest epoch in its journal.
    pub(super) epoch: u32,
    pub(super) keys: BTreeSet<u32>,
    /// How many keys it received in each epoch.
    pub(super) received: [u64; 2],
    /// Only the controller has a hash function and open orders. These are sorted by sender and receiver.
    pub(super) salt: Option<u64>,
    pub(super) open: Vec<Batch>,
}

impl Node for Host {
    type Protocol = Placement;

    fn on_start(start: Start<'_, Placement>, ctx: &mut Ctx<'_>) -> Self {
        let keys = (0..if start.id == CONTROLLER { start.config.keys } else { 0 }).collect();
        let mut host =
            Self { parameters: *start.config, nodes: ctx.node_count(), keys, ..Self::default() };
        start.journal.records().for_each(|record| host.apply(record));
        if start.id == CONTROLLER {
            host.begin(host.epoch.max(1), ctx);
        }
        host
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Move(batch) if self.holds(&batch) => {
                ctx.send(batch.to, Message::Store(batch.clone()));
                bug!(ctx, DELETES_KEYS_WHEN_SENT, self.release(batch, ctx));
            }
            Message::Move(batch) | Message::Stored(batch) => self.release(batch, ctx),
            Message::Store(batch) => {
                // The keys of a late batch may have moved on since.
                let mut is_late = batch.epoch < self.epoch;
                bug!(ctx, STORES_LATE_BATCH, is_late = false);
                if is_late {
                    return;
                }
                if !self.holds(&batch) {
                    self.write(Record::Stored(batch.clone()), ctx);
                }
                ctx.send(from, Message::Stored(batch));
            }
            Message::Moved(batch) => {
                let route = |of: &Batch| (of.epoch, of.from, of.to);
                let Ok(place) = self.open.binary_search_by_key(&route(&batch), route) else {
                    return;
                };
                self.open.remove(place);
                if self.open.is_empty() {
                    self.on_timer(Retry, ctx);
                }
            }
        }
    }

    /// Sends all open orders, or ends the epoch if there are none.
    fn on_timer(&mut self, _: Retry, ctx: &mut Ctx<'_>) {
        if !self.open.is_empty() {
            self.open.iter().for_each(|batch| ctx.send(batch.from, Message::Move(batch.clone())));
            return ctx.set_timer(Retry, Duration::from_millis(100));
        }
        ctx.cancel_timer(Retry);
        ctx.note(Note::Balanced { epoch: self.epoch });
        if self.epoch == 1 {
            self.begin(2, ctx);
        }
    }

    fn role(&self) -> &'static str {
        if self.salt.is_some() { "controller" } else { "server" }
    }

    fn sketch(&self) -> Option<Sketch> {
        // A server with a third of all keys fills the column.
        let bar = "#".repeat((self.keys.len() * 90).div_ceil(self.parameters.keys as usize));
        let sketch = Sketch::new().column("keys", self.keys.len()).column("new", self.received[1]);
        let sketch = sketch.curve("most keys", Combine::Highest, self.keys.len());
        let sketch = sketch.column("load", Tone::Good.on(format!("{bar:30.30}")));
        let Parameters { scheme, points, .. } = self.parameters;
        let servers = self.nodes + self.epoch.max(1) - 3;
        let has_ring = matches!(scheme, Scheme::Ring | Scheme::Bounded);
        Some(match self.salt {
            Some(salt) if has_ring && (servers * points) as usize <= MOST => {
                let name = |node| author(node).on(node);
                let ring = ring(&self.parameters, salt, servers).into_iter();
                sketch.marks(1 << 64, ring.map(|(at, server)| (at, name(NodeId(server + 2)))))
            }
            None if scheme == Scheme::Bounded => {
                let room = self.parameters.capacity(servers).saturating_sub(self.keys.len() as u64);
                sketch
                    .column("room", if room == 0 { Tone::Warning.on("full") } else { room.into() })
            }
            _ => sketch,
        })
    }

    fn label(data: Labelled<'_, Placement>) -> Option<String> {
        use Message::{Move, Moved, Store, Stored};
        let (kind, batch) = match data {
            Labelled::Message(it @ (Move(batch) | Store(batch) | Stored(batch) | Moved(batch))) => {
                (Kind::of(it), batch)
            }
            Labelled::Record(it @ (Record::Stored(batch) | Record::Dropped(batch))) => {
                (Kind::of(it), batch)
            }
            Labelled::Record(Record::Epoch { epoch, .. }) => return Some(format!("Epoch {epoch}")),
            _ => return None,
        };
        Some(format!("{kind} {} keys, {} to {}", batch.keys.len(), batch.from, batch.to))
    }
}

impl Host {
    fn holds(&self, batch: &Batch) -> bool {
        batch.keys.iter().all(|key| self.keys.contains(key))
    }

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Epoch { epoch, salt } => (self.epoch, self.salt) = (*epoch, Some(*salt)),
            Record::Stored(batch) => {
                self.keys.extend(&batch.keys);
                self.received[batch.epoch as usize - 1] += batch.keys.len() as u64;
            }
            Record::Dropped(batch) => batch.keys.iter().for_each(|key| _ = self.keys.remove(key)),
        }
        if let Record::Stored(batch) | Record::Dropped(batch) = record {
            self.epoch = self.epoch.max(batch.epoch);
        }
    }

    fn write(&mut self, record: Record, ctx: &mut Ctx<'_>) {
        self.apply(&record);
        ctx.append(record);
        ctx.sync();
    }

    /// Plans the moves of an epoch. After a restart, the controller orders all of them again.
    fn begin(&mut self, epoch: u32, ctx: &mut Ctx<'_>) {
        let salt = self.salt.unwrap_or_else(|| ctx.below(u64::MAX));
        self.write(Record::Epoch { epoch, salt }, ctx);
        let homes = |epoch| {
            if epoch == 0 {
                return vec![CONTROLLER; self.parameters.keys as usize];
            }
            let servers = ctx.node_count() + epoch - 3;
            let mut homes = owners(&self.parameters, salt, servers);
            bug!(ctx, HASH_CHANGES_WITH_SIZE, {
                if epoch == 2 {
                    homes = owners(&self.parameters, salt ^ 1, servers);
                }
            });
            homes
        };
        let routes = homes(epoch - 1).into_iter().zip(homes(epoch)).zip(0..u32::MAX);
        let mut moves: Vec<_> = routes.filter(|((from, to), _)| from != to).collect();
        moves.sort_unstable();
        ctx.note(Note::Planned { epoch, keys: moves.len() });
        for same in moves.chunk_by(|one, other| one.0 == other.0) {
            let ((from, to), keys) = (same[0].0, same.iter().map(|(_, key)| *key).collect());
            self.open.push(Batch { epoch, from, to, keys });
        }
        self.on_timer(Retry, ctx);
    }

    /// Deletes keys that their new server has stored, and tells the controller.
    fn release(&mut self, batch: Batch, ctx: &mut Ctx<'_>) {
        if self.holds(&batch) {
            ctx.note(Note::Dropped { epoch: batch.epoch, heir: batch.to });
            self.write(Record::Dropped(batch.clone()), ctx);
        }
        ctx.send(CONTROLLER, Message::Moved(batch));
    }
}
