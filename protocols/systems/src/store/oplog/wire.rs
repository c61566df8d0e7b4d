//! The messages, records and notes of the members of a group, with labels.

use std::fmt;

use serde::Serialize;

use orrery_protocols::shared::figure::{Facts, or, positions, when, yes_no};
use orrery_sim::NodeId;

/// Names an entry. Of two logs, the one with the greater last `OpTime` is more up to date.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct OpTime {
    pub term: u64,
    /// From 1. The empty log ends at 0.
    pub index: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry<C> {
    pub term: u64,
    pub command: C,
}

/// A message with the term of its sender.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
#[rustfmt::skip]
pub enum Message<C> {
    /// A dry run asks whether the sender would win, and changes no term.
    RequestVote { term: u64, last: OpTime, is_dry: bool },
    Vote { term: u64, is_granted: bool, is_dry: bool },
    /// From the primary. It carries no entries.
    Heartbeat { term: u64, last: OpTime, commit: OpTime },
    /// Asks for the entries after `after`. The source answers as soon as it has any.
    Pull { term: u64, after: OpTime },
    Entries { term: u64, after: OpTime, entries: Vec<Entry<C>>, commit: OpTime },
    /// The source has a newer log without `after`. `ends` has its last entry of each term.
    Diverged { term: u64, after: OpTime, ends: Vec<OpTime> },
    /// To the primary: the sender's log is durable up to here.
    Position { term: u64, last: OpTime },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    Election,
    Heartbeat,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record<C> {
    Term { term: u64, vote: Option<NodeId> },
    Entry(Entry<C>),
    Rollback { keep: usize },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Note {
    Elected { term: u64 },
    SteppedDown { term: u64 },
    RolledBack { entries: usize, keep: usize },
}

impl<C> Message<C> {
    pub(super) const fn term(&self) -> u64 {
        match self {
            Self::RequestVote { term, .. }
            | Self::Vote { term, .. }
            | Self::Heartbeat { term, .. }
            | Self::Pull { term, .. }
            | Self::Entries { term, .. }
            | Self::Diverged { term, .. }
            | Self::Position { term, .. } => *term,
        }
    }
}

impl fmt::Display for OpTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of t{}", self.index, self.term)
    }
}

impl<C: Serialize> Facts for Message<C> {
    fn facts(&self) -> String {
        match self {
            Self::RequestVote { term, last, is_dry } => {
                format!("t{term}, last {last}{}", when(*is_dry, ", dry run"))
            }
            Self::Vote { term, is_granted, is_dry } => {
                format!("{} t{term}{}", yes_no(*is_granted), when(*is_dry, ", dry run"))
            }
            Self::Heartbeat { term, commit, .. } => format!("t{term}, commit {}", commit.index),
            Self::Pull { after, .. } => format!("after {after}"),
            Self::Entries { after, entries, .. } => {
                positions(after.index as u64 + 1, entries.len())
            }
            Self::Diverged { after, .. } => format!("no entry {after}"),
            Self::Position { last, .. } => last.to_string(),
        }
    }
}

impl Facts for Timer {}

impl<C: Serialize> Facts for Record<C> {
    fn facts(&self) -> String {
        match self {
            Self::Term { term, vote } => format!("t{term}, vote {}", or(*vote, "none")),
            Self::Entry(entry) => format!("of t{}", entry.term),
            Self::Rollback { keep } => format!("to {keep}"),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Elected { term } | Self::SteppedDown { term } => format!("t{term}"),
            Self::RolledBack { entries, keep } => positions(*keep as u64 + 1, *entries),
        }
    }
}
