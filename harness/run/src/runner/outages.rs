//! How long the faults of a run have lasted.

use serde::{Deserialize, Serialize};

use orrery_sim::plan::ActionKind;
use orrery_sim::step::ActionOutcome;
use orrery_sim::{Duration, NodeId, SimTime};

/// A kind of fault that lasts for a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Outage {
    /// A node is down.
    Crash,
    /// A node is paused.
    Pause,
    /// A link is cut or clogged.
    Partition,
}

impl Outage {
    /// All kinds.
    pub const ALL: [Self; 3] = [Self::Crash, Self::Pause, Self::Partition];

    /// Its name in reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::Pause => "pause",
            Self::Partition => "partition",
        }
    }
}

/// An outage that has not ended.
#[derive(Clone, Copy)]
struct Open {
    kind: Outage,
    /// The first link of a partition, which stands for all of them. Other outages have their node twice.
    link: (NodeId, NodeId),
    since: SimTime,
}

#[derive(Default)]
pub(super) struct Outages {
    open: Vec<Open>,
    /// The longest one that has ended, for each kind.
    longest: [Option<Duration>; 3],
}

orrery_sim::clone_by_fields!(Outages: open longest);

impl Outages {
    /// Records an action that has had an effect.
    pub(super) fn record(&mut self, action: &ActionOutcome, now: SimTime) {
        let node = action.node.map(|id| (id, id));
        match action.kind() {
            Some(ActionKind::Crash | ActionKind::Wipe) => {
                self.end(Outage::Pause, |link| node == Some(link), now);
                self.begin(Outage::Crash, node, now);
            }
            Some(ActionKind::Restart) => self.end(Outage::Crash, |link| node == Some(link), now),
            Some(ActionKind::Pause) => self.begin(Outage::Pause, node, now),
            Some(ActionKind::Resume) => self.end(Outage::Pause, |link| node == Some(link), now),
            Some(ActionKind::Cut | ActionKind::Flap | ActionKind::Clog) => {
                self.begin(Outage::Partition, action.pairs.iter().next(), now);
            }
            Some(ActionKind::Heal | ActionKind::Calm) => {
                self.end(Outage::Partition, |link| action.pairs.contains(link), now);
            }
            _ => {}
        }
    }

    fn begin(&mut self, kind: Outage, link: Option<(NodeId, NodeId)>, since: SimTime) {
        self.open.extend(link.map(|link| Open { kind, link, since }));
    }

    fn end(&mut self, kind: Outage, is_ended: impl Fn((NodeId, NodeId)) -> bool, now: SimTime) {
        let longest = &mut self.longest[kind as usize];
        for ended in self.open.extract_if(.., |it| it.kind == kind && is_ended(it.link)) {
            *longest = (*longest).max(Some(now.since(ended.since)));
        }
    }

    /// The longest outage of a kind until `now`, if there was one.
    pub(super) fn longest(&self, kind: Outage, now: SimTime) -> Option<Duration> {
        let open = self.open.iter().filter(|it| it.kind == kind);
        open.map(|it| now.since(it.since)).max().max(self.longest[kind as usize])
    }
}
