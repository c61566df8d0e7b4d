//! What the adapter reports about a server.

use std::fmt;

use orrery_sim::erased::{AnyData, AnyProtocol};
use orrery_sim::figure::{Combine, Slot, Stage, Tone};
use orrery_sim::{Duration, Sketch, Step, WorldRef};
use serde::Deserialize;
use serde_json::Value as Json;

use super::kv::{Invocation, Response};
use crate::body::Body;
use crate::member::Member;
use crate::node::ProcessNode;

/// A server after an event.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Server {
    /// The index that its service has reached.
    pub(super) applied: i64,
    /// The begun seconds for which `Make` or `GetState` has not returned.
    pub(super) blocked: u64,
    /// The sizes of what the Persister has, the index of that snapshot, and the commands in that state.
    pub(super) state_bytes: u64,
    pub(super) snapshot_bytes: u64,
    pub(super) snapshot: u64,
    pub(super) saved: Vec<i64>,
    /// After a vote: another candidate, and its request for the same vote.
    pub(super) rival: Option<(String, Json)>,
    /// Term and command of each entry; empty if no field looks like a log. An entry of the solution's own has command 0.
    pub(super) log: Vec<(u64, i64)>,
    /// The probable index of the first entry. No rule relies on it.
    pub(super) first: u64,
    /// In a key/value lab: the number of handlers that have not returned.
    pub(super) handlers: u64,
    is_kv: bool,
}

impl Server {
    /// Whether `GetState` has returned during this last stretch of time. A server whose lock is nearly always held is blocked
    /// after every event, but each time in a new call. Its report is less than a second old.
    pub(super) fn has_answered_within(&self, time: Duration) -> bool {
        self.blocked == 0 || self.blocked < time.as_nanos() / Duration::from_secs(1).as_nanos()
    }

    pub(super) fn term_of(&self, command: i64) -> Option<u64> {
        self.log.iter().find(|entry| entry.1 == command).map(|entry| entry.0)
    }

    pub(super) fn last_term(&self) -> u64 {
        self.log.iter().map(|entry| entry.0).max().unwrap_or(0)
    }

    /// The entries without a placeholder at the front, and the index of the first.
    pub(super) fn entries(&self) -> (u64, &[(u64, i64)]) {
        match &self.log[..] {
            [(_, 0), rest @ ..] if self.first <= self.snapshot => (self.first + 1, rest),
            all => (self.first, all),
        }
    }

    pub(crate) fn sketch(&self, term: u64) -> Sketch {
        if self.is_kv && term == 0 {
            return Sketch::new().column("handlers", self.handlers);
        }
        if self.is_kv {
            return Sketch::new()
                .column("term", Tone::Series(term).on(term))
                .column("applied", self.applied)
                .column("handlers", self.handlers)
                .column("state bytes", self.state_bytes)
                .column("snapshot bytes", self.snapshot_bytes)
                .curve("term", Combine::Highest, term);
        }
        let (first, entries) = self.entries();
        Sketch::new()
            .column("term", Tone::Series(term).on(term))
            .column("applied", self.applied)
            .column("snapshot", self.snapshot)
            .strip("log", first..first + entries.len() as u64, |index| {
                let (term, _) = entries[(index - first) as usize];
                let is_applied = index.cast_signed() <= self.applied;
                let stage = if is_applied { Stage::Applied } else { Stage::Accepted };
                Some(Slot::new(term, Tone::Series(term), stage))
            })
            .legend(&[(Stage::Accepted, "an entry of this term"), (Stage::Applied, "applied")])
            .curve("term", Combine::Highest, term)
    }
}

/// The servers that are up.
pub(super) fn up(world: WorldRef<'_, Member>) -> impl Iterator<Item = (&ProcessNode, &Server)> {
    world.up().filter_map(|(_, it)| Some((it.process()?, it.process()?.server.as_deref()?)))
}

/// What a server or its service has done.
#[derive(Clone, Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(super) enum Note {
    Voted {
        term: u64,
        candidate: i64,
    },
    Started {
        command: i64,
        index: i64,
        term: i64,
    },
    Applied {
        index: i64,
        command: Json,
    },
    Snapshot {
        index: i64,
    },
    /// `content` is the index at which the bytes were made; negative if they are no snapshot.
    Installed {
        index: i64,
        content: i64,
    },
    /// The same holds for this `index`.
    Restored {
        index: i64,
    },
    /// A timer with effects was due before the input of this event.
    Overdue,
    Stalled {
        ms: u64,
    },
    Preempted {
        at: String,
        ms: u64,
    },
    Resumed {
        at: String,
    },
    Unexported {
        field: String,
    },
    // The others belong to the key/value labs.
    Invoked(Box<Invocation>),
    Returned(Response),
    /// A client's `Call` has returned false. `request` is its `msg_id`.
    Unanswered {
        request: u64,
        to: String,
    },
    /// The handler or the clerk of this call panics.
    Panicked {
        call: u64,
    },
    Replaced {
        client: u64,
    },
    Disconnected {
        client: u64,
        ms: u64,
    },
    AppliedSnapshot {
        index: i64,
    },
    SavedSnapshot {
        bytes: u64,
        applied: i64,
    },
    RestoredSnapshot {
        bytes: u64,
    },
}

pub(super) fn notes<'a>(bodies: impl IntoIterator<Item = &'a Body>) -> Vec<Note> {
    bodies.into_iter().filter_map(|body| Note::deserialize(&**body.json()).ok()).collect()
}

pub(super) fn notes_of(step: &Step<AnyProtocol>) -> Vec<Note> {
    notes(step.notes.iter().map(AnyData::get::<Body>))
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Voted { term, candidate } => {
                write!(f, "votes for server {candidate} in term {term}")
            }
            Self::Started { command, index, term } => {
                write!(f, "Start({command}) returns index {index} and term {term}")
            }
            Self::Applied { index, command: Json::Object(command) } => {
                write!(f, "applies index {index}: {}", crate::figure::typed("command", command))
            }
            Self::Applied { index, command } => {
                write!(f, "applies command {command} at index {index}")
            }
            Self::Snapshot { index } => write!(f, "the service calls Snapshot({index})"),
            Self::Installed { index, .. } | Self::AppliedSnapshot { index } => {
                write!(f, "applies the snapshot of index {index}")
            }
            Self::Restored { index } => {
                write!(f, "starts from the saved snapshot of index {index}")
            }
            Self::Overdue => f.write_str("a timer fires just before this"),
            Self::Stalled { ms } => write!(f, "the service is busy for {ms}ms"),
            Self::Preempted { at, ms } => {
                write!(f, "a goroutine is delayed for {ms}ms before the lock at {at}")
            }
            Self::Resumed { at } => write!(f, "the goroutine at {at} continues"),
            Self::Invoked(invocation) => invocation.fmt(f),
            Self::Returned(response) => write!(f, "a call {response}"),
            Self::Unanswered { to, .. } => write!(f, "a Call to {to} returns false"),
            Self::Panicked { .. } => f.write_str("panics"),
            Self::Replaced { client } => {
                write!(f, "the controller of client {client} fails, and a new one replaces it")
            }
            Self::Disconnected { client, ms } => {
                write!(f, "client {client} is disconnected for {ms}ms")
            }
            Self::SavedSnapshot { bytes, applied } => {
                write!(f, "saves a snapshot of {bytes} bytes; applyCh has reached index {applied}")
            }
            Self::RestoredSnapshot { bytes } => {
                write!(f, "starts from its saved snapshot of {bytes} bytes")
            }
            Self::Unexported { field } => {
                write!(f, "{field} is not sent, because it begins in lower case")
            }
        }
    }
}
