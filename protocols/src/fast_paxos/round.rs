//! Rounds and quorums. Rounds print as `r2.n1`, fast ones as `r1.n1!`.

use std::fmt;

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use super::bugs::MAJORITY_IS_FAST_QUORUM;
use super::process::FastPaxos;

/// A round. Its number determines its coordinator and whether it is fast (§3.1).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Round {
    /// The count, from 1. Rounds are ordered by it first.
    pub count: u64,
    /// The only process that may start the round and pick its value.
    pub coordinator: NodeId,
    /// Fast or classic. The classic round with the same count and coordinator comes directly after the fast one: it is
    /// the *i* + 1 of coordinated recovery (§3.2.1).
    pub kind: Kind,
}

/// The kind of a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Kind {
    /// Acceptors may vote in it for what proposers sent them.
    Fast,
    /// They vote for the coordinator's value.
    Classic,
}

impl Round {
    /// Whether acceptors may vote in it for what proposers sent them.
    pub(crate) const fn is_fast(self) -> bool {
        matches!(self.kind, Kind::Fast)
    }

    /// The classic round directly after a fast one.
    #[must_use]
    pub(crate) const fn next_classic(self) -> Self {
        Self { kind: Kind::Classic, ..self }
    }

    /// One number for tools that compare rounds without knowing them.
    pub(crate) const fn epoch(self) -> u64 {
        (self.count << 16) | (self.coordinator.0 as u64 & 0xFFFF)
    }
}

impl fmt::Debug for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = if self.is_fast() { "!" } else { "" };
        f.pad(&format!("r{}.{}{mark}", self.count, self.coordinator))
    }
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// How many acceptors there are and how many may be missing (§2.2, §3.3): it is safe if and only if
/// *n* > 2*F* and *n* > 2*E* + *F*.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Sizes {
    /// *n*: all acceptors.
    pub acceptors: usize,
    /// *F*: the number of failures that still allow progress.
    pub f: usize,
    /// *E*: the number of failures that still allow fast rounds.
    pub e: usize,
}

impl Sizes {
    /// The largest *F* that *n* acceptors tolerate, and then the largest *E*.
    pub const fn best(acceptors: usize) -> Self {
        let f = acceptors.saturating_sub(1) / 2;
        Self { acceptors, f, e: (acceptors - f).saturating_sub(1) / 2 }
    }

    /// Whether any two quorums intersect, and any two fast quorums and a classic one share an acceptor.
    pub const fn is_safe(self) -> bool {
        2 * self.f < self.acceptors && 2 * self.e + self.f < self.acceptors
    }

    /// A classic quorum: all but *F*.
    pub const fn classic(self) -> usize {
        self.acceptors - self.f
    }

    /// A fast quorum: all but *E*.
    pub const fn fast(self) -> usize {
        self.acceptors - self.e
    }

    /// A quorum of `round`.
    pub const fn of(self, round: Round) -> usize {
        if round.is_fast() { self.fast() } else { self.classic() }
    }

    /// The same as processes see it.
    pub(super) fn seen(self, round: Round, ctx: &Context<'_, FastPaxos>) -> usize {
        let mut quorum = self.of(round);
        bug!(ctx, MAJORITY_IS_FAST_QUORUM, quorum = self.classic());
        quorum
    }
}
