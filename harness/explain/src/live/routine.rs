//! Recognizes routine events: syncs, retries, and heartbeats that repeat the one before.
//!
//! Repetition decides, so no protocol has to declare its heartbeats.

use std::collections::BTreeMap;

use orrery_sim::context::Effect;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::step::{Event, Outcome, Step};
use orrery_sim::{Digest, Kind, NodeId};

use crate::events::marks::News;

/// The most links and timers to remember.
const REMEMBERED: usize = 16_384;

/// The last message of each kind on each link, and the last timer of each kind, each with what its node sent.
#[derive(Default)]
pub(super) struct Routine {
    last: BTreeMap<(Option<NodeId>, NodeId, &'static str), Digest>,
}

impl Routine {
    /// The news of a traced step. It must see each step once, in order. After a fault, everything is new.
    pub(super) fn news(&mut self, step: &Step<AnyProtocol>) -> News {
        if self.includes(step) {
            News::Routine
        } else if !step.ended.is_empty() {
            News::EndOfOperation
        } else if !step.notes.is_empty() {
            News::Note
        } else {
            News::Ordinary
        }
    }

    fn includes(&mut self, step: &Step<AnyProtocol>) -> bool {
        let is_write = |outcome: &_| matches!(outcome, Outcome::Done(Effect::Write(_)));
        self.repeats(step).unwrap_or(false)
            && step.notes.is_empty()
            && step.ended.is_empty()
            && !step.outcomes.iter().any(is_write)
    }

    fn repeats(&mut self, step: &Step<AnyProtocol>) -> Option<bool> {
        if matches!(step.event, Event::Action(_)) || REMEMBERED <= self.last.len() {
            self.last.clear();
        }
        let (key, digest) = match &step.event {
            Event::Synced { .. } => return Some(true),
            Event::Ask { attempt, .. } => return Some(1 < *attempt),
            Event::Arrive { message, kind, arrival, payload, is_copy: false } => {
                let content = Digest::of(&(payload, *arrival as u8));
                ((Some(message.from), message.to, kind.name), content)
            }
            Event::Timer { node, timer, .. } => {
                ((None, *node, Kind::of(timer).name), Digest::of(timer))
            }
            _ => return None,
        };
        let mut digest = digest.ok()?;
        for outcome in &step.outcomes {
            if let Outcome::Sent { payload, .. } = outcome {
                digest.feed(payload).ok()?;
            }
        }
        Some(self.last.insert(key, digest) == Some(digest))
    }
}
