//! A node's state and figure, and its rules as a replica.

use orrery_protocols::shared::figure;
use orrery_sim::{Digest, OperationId};

use super::coordinator::Request;
use super::wire::{Message, Note, Operation, Record, Timer, Version, Via};
use super::{Cassandra, Ctx, Parameters};
use crate::prelude::*;
use crate::store::bugs::HINT_OVERWRITES;

/// The most keys of a node that get a column in the figure.
const COLUMNS: usize = 12;

#[derive(Clone, Debug, Default, Serialize)]
pub struct Server {
    #[serde(skip)]
    pub(super) parameters: Parameters,
    /// Its place on the ring, and the number of places.
    #[serde(skip)]
    place: (u32, u32),
    pub(super) keys: BTreeMap<String, Version>,
    /// For each replica, the newest versions that it has missed.
    pub(super) hints: BTreeMap<NodeId, BTreeMap<String, Version>>,
    pub(super) requests: Vec<Request>,
    /// How the last version came.
    updated_by: Option<Via>,
}

impl Node for Server {
    type Protocol = Cassandra;

    fn on_start(start: Start<'_, Cassandra>, ctx: &mut Ctx<'_>) -> Self {
        let place = (start.id.0 - 1, ctx.node_count());
        let mut server = Self { parameters: *start.config, place, ..Self::default() };
        start.journal.records().for_each(|record| server.apply(record.clone()));
        ctx.set_timer(Timer::Handoff, server.parameters.handoff);
        ctx.set_timer(Timer::AntiEntropy, server.parameters.anti_entropy);
        server
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Write { key, version, via } => {
                self.store(key.clone(), version.clone(), via, ctx);
                ctx.send(from, Message::Written { key, version });
            }
            Message::Written { key, version } => self.on_written(from, key, &version, ctx),
            Message::Read { id, key } => {
                ctx.send(from, Message::Found { id, version: self.keys.get(&key).cloned() });
            }
            Message::Found { id, version } => self.on_found(from, id, version, ctx),
            Message::Compare { hash } => {
                let versions = self.shared_with(from, ctx);
                if Digest::of(&versions).unwrap_or_default() != hash {
                    ctx.send(from, Message::Keys { versions });
                }
            }
            Message::Keys { versions } => {
                for (key, version) in versions {
                    self.store(key, version, Via::AntiEntropy, ctx);
                }
                self.collect(ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Timeout(id) => self.time_out(id, ctx),
            Timer::Handoff => self.replay_hints(ctx),
            Timer::AntiEntropy => self.compare(ctx),
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        self.coordinate(id, operation, ctx);
    }

    /// Each key has a column, in which equal versions have equal colours.
    fn sketch(&self) -> Option<Sketch> {
        let state = match self.updated_by {
            None | Some(Via::Write) => Tone::Plain.on("storing value@timestamp"),
            Some(via) => Tone::Good.on(format!("updated by {via}")),
        };
        let hints: usize = self.hints.values().map(BTreeMap::len).sum();
        // A key lies on the arc before its first replica.
        let (place, nodes) = self.place;
        let is_first = |key: &&String| self.parameters.replicas(key, nodes)[0] == NodeId(place + 1);
        let marks = self.keys.keys().filter(is_first).zip([2, 3, 1]);
        let marks = marks.map(|(key, back)| (u64::from(4 * (place + nodes) - back), key.into()));
        let sketch = Sketch::new()
            .on_ring(place.into(), nodes.into())
            .marks(u128::from(4 * nodes), marks)
            .dot(state)
            .curve("missed writes", Combine::Sum, hints)
            .column("answers", Cell::or_dash(self.requests.iter().find_map(Request::progress)))
            .column("hints for", listed(Tone::Warning, self.hints.keys()));
        Some(self.keys.iter().take(COLUMNS).fold(sketch, |sketch, (key, version)| {
            let tone = Tone::Series(version.timestamp.as_nanos().unsigned_abs() % 1_009);
            sketch.column(key, tone.on(version))
        }))
    }

    fn label(data: Labelled<'_, Cassandra>) -> Option<String> {
        figure::label(data)
    }
}

impl Server {
    /// The last write wins. The writer does not learn that its version has lost.
    fn store(&mut self, key: String, version: Version, via: Via, ctx: &mut Ctx<'_>) {
        let mut is_blind = !self.parameters.last_write_wins;
        bug!(ctx, HINT_OVERWRITES, is_blind |= via == Via::Hint);
        match self.keys.get(&key) {
            Some(own) if *own == version => {}
            Some(it) if version < *it && !is_blind => ctx.note(Note::Ignored { key, version, via }),
            _ => {
                self.updated_by = Some(via);
                self.record(Record::Key(key.clone(), Some(version.clone())), ctx);
                ctx.note(Note::Stored { key, version, via });
            }
        }
    }

    /// Anti-entropy. A node shares keys with those that are fewer than `n` places away on the ring.
    fn compare(&mut self, ctx: &mut Ctx<'_>) {
        ctx.set_timer(Timer::AntiEntropy, self.parameters.anti_entropy);
        self.collect(ctx);
        for peer in ctx.others() {
            let distance = peer.0.abs_diff(ctx.id().0);
            if distance.min(ctx.node_count() - distance) < self.parameters.n {
                let hash = Digest::of(&self.shared_with(peer, ctx)).unwrap_or_default();
                ctx.send(peer, Message::Compare { hash });
            }
        }
    }

    fn shared_with(&self, peer: NodeId, ctx: &Ctx<'_>) -> Vec<(String, Version)> {
        let is_shared = |key: &str| self.parameters.replicas(key, ctx.node_count()).contains(&peer);
        self.keys.clone().into_iter().filter(|(key, _)| is_shared(key)).collect()
    }

    /// Removes tombstones by their age alone.
    fn collect(&mut self, ctx: &mut Ctx<'_>) {
        for (key, version) in self.keys.clone() {
            if version.is_tombstone && version.timestamp + self.parameters.grace < ctx.wall_clock()
            {
                self.record(Record::Key(key.clone(), None), ctx);
                ctx.note(Note::Collected { key, version });
            }
        }
    }

    /// Later messages and responses wait until the change is durable.
    pub(super) fn record(&mut self, record: Record, ctx: &mut Ctx<'_>) {
        self.apply(record.clone());
        ctx.append(record);
        ctx.sync();
    }

    fn apply(&mut self, record: Record) {
        let (map, key, version) = match record {
            Record::Key(key, version) => (&mut self.keys, key, version),
            Record::Hint(to, key, version) => (self.hints.entry(to).or_default(), key, version),
        };
        match version {
            Some(version) => map.insert(key, version),
            None => map.remove(&key),
        };
        self.hints.retain(|_, hints| !hints.is_empty());
    }
}
