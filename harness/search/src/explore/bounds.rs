//! The bounds of a search, and which of its faults a scenario has by itself.

use std::fmt;

use serde::Serialize;

use orrery_run::spec::Case;
use orrery_sim::ledger::Family;
use orrery_sim::registration::FaultModel;

use super::{ExploreOptions, Faults};

/// What may happen in one order of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct SearchBounds {
    /// How many timers may expire; any number if absent.
    pub timers: Option<u32>,
    /// How many operations clients invoke.
    pub operations: usize,
    /// How often each fault may occur.
    #[serde(flatten)]
    pub faults: Faults,
    /// The largest number of steps; any number if absent.
    pub depth: Option<u32>,
}

impl SearchBounds {
    pub(super) const fn of(options: &ExploreOptions<'_>) -> Self {
        let ExploreOptions { timers, operations, faults, depth, .. } = *options;
        Self { timers, operations, faults, depth }
    }

    /// `options` with these bounds.
    #[doc(hidden)]
    pub const fn applied_to<'a>(self, options: &ExploreOptions<'a>) -> ExploreOptions<'a> {
        let Self { timers, operations, faults, depth } = self;
        ExploreOptions { depth, faults, timers, operations, ..*options }
    }
}

impl fmt::Display for SearchBounds {
    /// As in `2 timers, 1 operation, 1 crash`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.timers {
            None => f.write_str("any number of timers")?,
            Some(1) => f.write_str("1 timer")?,
            Some(timers) => write!(f, "{timers} timers")?,
        }
        for (count, singular, plural) in [
            (self.operations as u32, "operation", "operations"),
            (self.faults.crashes, "crash", "crashes"),
            (self.faults.drops, "lost message", "lost messages"),
            (self.faults.duplicates, "duplicate", "duplicates"),
        ] {
            if count > 0 {
                write!(f, ", {count} {}", if count == 1 { singular } else { plural })?;
            }
        }
        if self.faults == Faults::default() {
            f.write_str(", no faults")?;
        }
        if let Some(depth) = self.depth {
            write!(f, ", depth {depth}")?;
        }
        Ok(())
    }
}

impl Faults {
    /// The faults that can strike anywhere in a run of `case`: those of its links and its swarm. A fault of the plan has its
    /// time and place, so it is not among them.
    pub(super) fn of_scenario(case: &Case) -> Self {
        let swarm = case.swarm.as_ref();
        let is_drawn = |family| {
            swarm.and_then(|swarm| swarm.shares.get(&family)).is_some_and(|it| !it.is_never())
        };
        let loses = is_drawn(Family::Loss) || case.links.all().any(|link| !link.loss.is_never());
        let duplicates = is_drawn(Family::Duplication)
            || case.links.all().any(|link| !link.duplicate.is_never());
        let crashes = swarm.and_then(|swarm| swarm.counts.get(&Family::Crash));
        Self {
            drops: if loses { u32::MAX } else { 0 },
            duplicates: if duplicates { u32::MAX } else { 0 },
            crashes: crashes.copied().unwrap_or(0),
        }
    }

    /// The most faults that a protocol claims to tolerate.
    pub(super) fn of_model(model: &FaultModel) -> Self {
        let most = |family| if model.families.contains(&family) { u32::MAX } else { 0 };
        Self {
            drops: most(Family::Loss),
            duplicates: most(Family::Duplication),
            crashes: most(Family::Crash).min(model.down_at_most),
        }
    }

    /// The names of those of its faults that a protocol does not claim to tolerate at all.
    pub(super) fn outside(self, model: &FaultModel) -> Vec<&'static str> {
        let mut names = Vec::new();
        for (count, family, name) in [
            (self.crashes, Family::Crash, "crashes"),
            (self.drops, Family::Loss, "lost messages"),
            (self.duplicates, Family::Duplication, "duplicates"),
        ] {
            if count > 0 && !model.families.contains(&family) {
                names.push(name);
            }
        }
        names
    }

    /// Whether it has more of some fault than `other`.
    pub(super) const fn exceeds(self, other: Self) -> bool {
        self.drops > other.drops
            || self.duplicates > other.duplicates
            || self.crashes > other.crashes
    }

    pub(super) const fn minus(self, other: Self) -> Self {
        Self {
            drops: self.drops - other.drops,
            duplicates: self.duplicates - other.duplicates,
            crashes: self.crashes - other.crashes,
        }
    }
}
