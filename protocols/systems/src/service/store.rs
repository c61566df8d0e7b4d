//! Durable objects with versions. A write makes the next version of its key, takes one item of the stock, and purges the
//! old version from caches.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::bug;

use super::bugs::STALE_STOCK_CHECK;
use super::compose::{Address, Directory, Kind};
use super::keys::{Keys, UNLIMITED};
use super::node::Io;
use super::wire::{Answer, Message, Note, Record, Request, RequestId, Status};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    pub(super) stock: u64,
    pub(super) is_idempotent: bool,
    pub(super) purges: Vec<Address>,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>, directory: &Directory) -> Self {
        Self {
            stock: keys.limit("stock", 0).unwrap_or(UNLIMITED),
            is_idempotent: keys.flag("idempotent").unwrap_or(true),
            purges: directory.all(keys, "purges", Kind::Cache),
        }
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Store {
    #[serde(skip)]
    pub(super) settings: Settings,
    /// A key that was never written has version 1.
    pub(super) versions: BTreeMap<u32, u64>,
    pub(super) writes: u64,
    /// The idempotency keys of all writes.
    #[serde(skip)]
    done: BTreeSet<RequestId>,
    /// The requests of all writes, and the last one that took effect twice. Only an invariant reads them.
    #[serde(skip)]
    applied: BTreeSet<RequestId>,
    pub(super) duplicate: Option<RequestId>,
}

impl Store {
    pub(super) fn new(settings: &Settings, records: &mut dyn Iterator<Item = &Record>) -> Self {
        let mut store = Self {
            settings: settings.clone(),
            versions: BTreeMap::new(),
            writes: 0,
            done: BTreeSet::new(),
            applied: BTreeSet::new(),
            duplicate: None,
        };
        for record in records {
            if let Record::Applied(request) = record {
                store.apply(request);
            }
        }
        store
    }

    pub(super) const fn has_stock(&self) -> bool {
        self.writes < self.settings.stock
    }

    /// Reads or writes. `saw_stock` says whether there was stock when the work on the request began.
    pub(super) fn execute(
        &mut self,
        request: &Request,
        saw_stock: bool,
        io: &mut Io<'_, '_>,
    ) -> Answer {
        let is_known = |once| self.settings.is_idempotent && self.done.contains(&once);
        if request.is_write && request.once.is_some_and(is_known) {
            io.note(Note::Repeated { number: request.id.number });
        } else if request.is_write {
            let mut has_stock = self.has_stock();
            bug!(io.ctx, STALE_STOCK_CHECK, has_stock |= saw_stock);
            if !has_stock {
                return Status::SoldOut.into();
            }
            self.write(request, io);
        }
        let version = self.versions.get(&request.key).copied().unwrap_or(1);
        Answer { version, date: io.ctx.wall_clock(), ..Answer::default() }
    }

    /// A purge is sent once. If it is lost, only the cache's `ttl` ends the old version.
    fn write(&mut self, request: &Request, io: &mut Io<'_, '_>) {
        let (key, version) = (request.key, self.apply(request));
        io.persist(Record::Applied(*request), Some(Note::Written { key, version }));
        if self.writes == self.settings.stock {
            io.note(Note::SoldOut { sold: self.writes });
        }
        for cache in self.settings.purges.iter().flat_map(Address::nodes) {
            io.ctx.send(cache, Message::Purge { key, version });
        }
    }

    fn apply(&mut self, request: &Request) -> u64 {
        self.writes += 1;
        self.done.extend(request.once);
        if !self.applied.insert(request.id) {
            self.duplicate = Some(request.id);
        }
        let version = self.versions.entry(request.key).or_insert(1);
        *version += 1;
        *version
    }

    pub(super) fn summary(&self) -> String {
        match (self.settings.stock, self.writes - self.applied.len() as u64) {
            (UNLIMITED, 0) => format!("writes: {}", self.writes),
            (UNLIMITED, repeated) => format!("writes: {}, {repeated} twice", self.writes),
            (stock, _) => format!("sold {} of {stock}", self.writes),
        }
    }
}
