//! What the checks remember in one state: the memory of each monitor, and the clients' history.

use std::rc::Rc;

use orrery_explore::Fingerprint;
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::{Digest, Node, Panel, Protocol, Sequence, Value};

/// The memory of the monitors and the clients' history in one state.
pub(super) struct Judged<N: Node> {
    pub monitors: Vec<Rc<Memory<N>>>,
    pub history: Rc<History<N::Protocol>>,
    /// For each goal, how often its event has happened, up to the number that it needs. Empty before the first one.
    pub matches: Vec<u32>,
    /// The digest of everything here.
    pub digest: u128,
}

impl<N: Node> Judged<N> {
    pub(super) fn new(
        monitors: Vec<Rc<Memory<N>>>,
        history: Rc<History<N::Protocol>>,
        matches: Vec<u32>,
    ) -> Self {
        let mut digest = history.digest;
        for count in &matches {
            digest.word(u64::from(*count));
        }
        for monitor in &monitors {
            digest.pair(monitor.digest as u64, (monitor.digest >> 64) as u64);
        }
        Self { monitors, history, matches, digest: digest.bits() }
    }

    /// The whole memory as a tree, without times.
    pub(super) fn tree(&self) -> Value {
        let history = self.history.entries.iter().map(|entry| {
            let what = match &entry.what {
                HistoryKind::Invoke(asked) => Value::of(&(0_u8, asked)),
                HistoryKind::Ok(output) => Value::of(&(1_u8, output)),
                HistoryKind::Fail => Value::Int(2),
                HistoryKind::Info => Value::Int(3),
            };
            Value::List(vec![Value::of(&(entry.process, entry.operation, entry.node)), what])
        });
        let monitors = self.monitors.iter().flat_map(|monitor| monitor.panel.memory_trees());
        Value::List(history.chain(monitors).chain([Value::of(&self.matches)]).collect())
    }
}

/// The monitors of one name, usually one, with their memory.
pub(super) struct Memory<N: Node> {
    pub name: &'static str,
    pub panel: Box<dyn Panel<N>>,
    pub digest: u128,
}

impl<N: Node> Memory<N> {
    pub(super) fn new(name: &'static str, panel: Box<dyn Panel<N>>) -> Self {
        Self { name, digest: panel.memory().bits(), panel }
    }

    /// Separates the monitors of `rest` by their names, in order.
    pub(super) fn of_each(mut rest: Box<dyn Panel<N>>) -> Vec<Rc<Self>> {
        let mut each: Vec<Rc<Self>> = Vec::new();
        for name in rest.names() {
            if each.iter().all(|earlier| earlier.name != name) {
                let mut panel = rest.copy();
                panel.retain(&|other| other == name);
                rest.retain(&|other| other != name);
                each.push(Rc::new(Self::new(name, panel)));
            }
        }
        each
    }
}

/// The clients' history.
pub(super) struct History<P: Protocol> {
    pub entries: Sequence<HistoryEntry<P>>,
    /// The digest of the entries, without times.
    digest: Digest,
}

impl<P: Protocol> History<P> {
    pub(super) fn new() -> Self {
        Self { entries: Sequence::new(), digest: Digest::default() }
    }

    pub(super) fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(&self.digest.bits())
    }

    /// This history, followed by `entries`.
    pub(super) fn extended(&self, entries: impl Iterator<Item = HistoryEntry<P>>) -> Self {
        let mut longer = Self { entries: self.entries.clone(), digest: self.digest };
        for entry in entries {
            feed(&mut longer.digest, &entry);
            longer.entries.push(entry);
        }
        longer
    }
}

/// Feeds an entry of a history, without its time.
fn feed<P: Protocol>(digest: &mut Digest, entry: &HistoryEntry<P>) {
    let HistoryEntry { process, operation, time: _, event: _, node, what } = entry;
    let fed = match what {
        HistoryKind::Invoke(asked) => {
            digest.feed(&(0_u8, process, operation, node)).and_then(|()| P::feed(digest, asked))
        }
        HistoryKind::Ok(output) => {
            digest.feed(&(1_u8, operation, node)).and_then(|()| P::feed(digest, output))
        }
        HistoryKind::Fail => digest.feed(&(2_u8, operation, node)),
        HistoryKind::Info => digest.feed(&(3_u8, operation, node)),
    };
    fed.unwrap_or_else(|error| panic!("{error}"));
}
