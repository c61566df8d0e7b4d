//! The `[limits]` of an assignment.

use orrery_harness::sim::Duration;
use orrery_harness::sim::text::joined;
use serde::Deserialize;

/// The most that a test may do. What is absent stays as a scenario has it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Limits {
    /// The sizes that the cluster can have.
    pub nodes: Vec<u32>,
    /// The largest number of clients. The base scenario needs a `clients.mix`.
    pub clients: Option<u32>,
    /// The shortest time between two requests of one client.
    pub think: Option<Duration>,
    /// The longest time that a message travels, without faults.
    pub latency: Option<Duration>,
    /// The longest time that a sync takes, without faults.
    pub sync: Option<Duration>,
    /// The longest time for which all messages of some links are lost.
    pub loss: Option<Duration>,
    /// The longest time for which all messages of some links are held.
    pub delay: Option<Duration>,
    /// The longest time for which a node is paused.
    pub pause: Option<Duration>,
    /// The longest time for which a node is down.
    pub outage: Option<Duration>,
    /// The number of nodes that can be down at once. The default is `minority`.
    pub down: Down,
    /// The number of these nodes that may never restart.
    pub stay_down: Option<Down>,
    /// With `false`, no crashed node restarts. The default is `true`.
    pub restarts: Option<bool>,
    /// With `true`, several requests of the clients' mix can have the same value.
    pub equal_values: bool,
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(crate) enum Down {
    #[default]
    Minority,
    All,
    Count(u32),
}

impl TryFrom<toml::Value> for Down {
    type Error = &'static str;

    fn try_from(value: toml::Value) -> Result<Self, Self::Error> {
        let count = value.as_integer().and_then(|number| u32::try_from(number).ok());
        match (value.as_str(), count) {
            (Some("minority"), _) => Ok(Self::Minority),
            (Some("all"), _) => Ok(Self::All),
            (_, Some(count @ 1..)) => Ok(Self::Count(count)),
            _ => Err("write \"minority\", \"all\", or a number from 1"),
        }
    }
}

/// What a corner does about one limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Level {
    /// It keeps what the base has.
    Usual,
    Base(usize),
    Nodes(u32),
    Clients(u32),
    Think(Duration),
    Latency(Duration),
    Sync(Duration),
    EqualValues,
    Fault(Fault, Duration),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    Loss,
    Delay,
    Pause,
    Outage,
    FinalCrash,
}

impl Level {
    pub(super) const fn base(self) -> Option<usize> {
        if let Self::Base(place) = self { Some(place) } else { None }
    }

    pub(super) const fn needs_mix(self) -> bool {
        matches!(self, Self::Clients(_) | Self::Think(_) | Self::EqualValues)
    }

    pub(super) fn in_words(self) -> Option<String> {
        Some(match self {
            Self::Usual | Self::Base(_) => return None,
            Self::Nodes(1) => "1 node".into(),
            Self::Nodes(count) => format!("{count} nodes"),
            Self::Clients(count) => format!("{count} clients"),
            Self::Think(time) => format!("{time} between a client's requests"),
            Self::Latency(time) => format!("a latency of {time}"),
            Self::Sync(time) => format!("syncs of {time}"),
            Self::EqualValues => "equal values".into(),
            Self::Fault(Fault::Loss, time) => format!("total loss for {time}"),
            Self::Fault(Fault::Delay, time) => format!("delays of {time}"),
            Self::Fault(Fault::Pause, time) => format!("pauses of {time}"),
            Self::Fault(Fault::Outage, time) => format!("outages of {time}"),
            Self::Fault(Fault::FinalCrash, _) => "crashes without a restart".into(),
        })
    }
}

impl Limits {
    /// The limits that are either reached or not.
    pub(super) fn extremes(&self) -> Vec<Level> {
        let fault = |fault, length: Option<Duration>| Some(Level::Fault(fault, length?));
        let crash = match self.restarts {
            Some(false) => Some(Level::Fault(Fault::FinalCrash, Duration::ZERO)),
            _ => fault(Fault::Outage, self.outage),
        };
        let all = [
            self.clients.map(Level::Clients),
            self.think.map(Level::Think),
            self.latency.map(Level::Latency),
            self.sync.map(Level::Sync),
            self.equal_values.then_some(Level::EqualValues),
            fault(Fault::Loss, self.loss),
            fault(Fault::Delay, self.delay),
            fault(Fault::Pause, self.pause),
            crash,
        ];
        all.into_iter().flatten().collect()
    }

    /// The levels of each limit, the hardest first.
    pub(super) fn dimensions(&self, bases: usize) -> Vec<Vec<Level>> {
        let mut sizes: Vec<_> = self.nodes.iter().copied().map(Level::Nodes).collect();
        sizes.sort_by(|one, other| other.cmp(one));
        let mut all = vec![(0..bases).map(Level::Base).collect(), sizes];
        all.extend(self.extremes().into_iter().map(|level| vec![level, Level::Usual]));
        all.retain(|levels| !levels.is_empty());
        all
    }

    /// How many of so many `nodes` may be down at once. A node that restarts may be down even if it is the majority.
    pub(super) fn most_down(&self, nodes: u32) -> u32 {
        match self.down {
            Down::Minority if self.restarts == Some(false) => (nodes - 1) / 2,
            Down::Minority => ((nodes - 1) / 2).max(1),
            Down::All => nodes,
            Down::Count(count) => count.min(nodes),
        }
    }

    /// How many of so many `nodes` may be down at the end of a run.
    pub(super) fn most_staying_down(&self, nodes: u32) -> u32 {
        match self.stay_down {
            _ if self.restarts == Some(false) => self.most_down(nodes),
            None => 0,
            Some(Down::Minority) => (nodes - 1) / 2,
            Some(Down::All) => nodes,
            Some(Down::Count(count)) => count,
        }
    }

    pub(super) fn in_words(&self) -> Vec<String> {
        let sizes: Vec<_> = self.nodes.iter().map(u32::to_string).collect();
        let mut all = vec![];
        if !sizes.is_empty() {
            all.push(format!("a cluster of {}", joined(&sizes, "or")));
        }
        all.extend(self.extremes().into_iter().filter_map(Level::in_words));
        if self.stay_down.is_some() {
            all.push("nodes that stay down".into());
        }
        all
    }

    /// The key of the first limit that makes no sense, and what would be right.
    pub(crate) fn mistake(&self) -> Option<(&'static str, &'static str)> {
        const MAX: u32 = 1_000;
        if !self.nodes.iter().all(|count| (1..=MAX).contains(count)) {
            return Some(("nodes", "write sizes from 1 to 1000"));
        }
        if self.clients.is_some_and(|count| !(1..=MAX).contains(&count)) {
            return Some(("clients", "write a number from 1 to 1000"));
        }
        if self.restarts == Some(false) && self.outage.is_some() {
            return Some(("outage", "without restarts, an outage has no length: leave it out"));
        }
        let lengths = [
            ("think", self.think),
            ("loss", self.loss),
            ("delay", self.delay),
            ("pause", self.pause),
            ("outage", self.outage),
        ];
        let is_short = |length: Duration| length < Duration::from_millis(1);
        let (key, _) = lengths.into_iter().find(|(_, length)| length.is_some_and(is_short))?;
        Some((key, "write at least \"1ms\", or leave it out"))
    }
}
