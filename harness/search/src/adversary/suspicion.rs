//! What the oracles have said in one campaign, and how its effort is shared among their alarms.
//!
//! A comparison of states costs as much as several events, so the oracles make one in 40 events, shared evenly among the
//! combinations of oracle, role and kind of message. A rare combination is therefore always compared.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use orrery_run::checks::{Alarm, Oracle, Weight};
use orrery_sim::{Node, NodeId};

use super::campaign::Observer;
use super::episode::{Episode, Game};
use super::novelty::{hash, mix};

/// The oracles compare states at most once in so many events.
const COMPARED_EVERY: u64 = 40;
/// Follow-ups get at most one in so many events.
const FOLLOWED_SHARE: u64 = 3;

/// Effort that is shared evenly among classes of steps, so a rare class gets all that it can use.
#[derive(Default)]
struct FairShares(BTreeMap<u64, u64>);

impl FairShares {
    /// Whether `class` has not spent its share of `effort`.
    fn allows(&mut self, class: u64, effort: u64) -> bool {
        let spent = *self.0.entry(class).or_default();
        spent * self.0.len() as u64 <= effort
    }

    fn spend(&mut self, class: u64, effort: u64) {
        *self.0.entry(class).or_default() += effort;
    }
}

/// The first suspect of a kind in a campaign. The same campaign leads to it again.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Sighting {
    /// The events of the campaign before it.
    pub events: u64,
    /// The seed of the campaign.
    pub seed: u64,
    pub fact: String,
}

/// A state right after a step that may be wrong.
pub(super) struct SuspectState {
    pub episode: Episode,
    /// The node that may now know something false.
    pub node: NodeId,
    class: u64,
}

/// The suspects of a campaign, and what it has spent on them.
#[derive(Default)]
pub(crate) struct Suspicion {
    events: u64,
    comparisons: FairShares,
    follow_ups: FairShares,
    /// The events of all follow-ups.
    followed: u64,
    pub sightings: BTreeMap<String, Sighting>,
}

impl Suspicion {
    /// Counts the events of a follow-up against the share of its class.
    pub(super) fn charge(&mut self, suspect: &SuspectState, events: u64) {
        self.follow_ups.spend(suspect.class, events);
        self.followed += events;
    }

    /// Whether the oracles may compare states at a step of this class. If so, the comparison is counted.
    fn try_sample(&mut self, class: u64) -> bool {
        let is_allowed = self.comparisons.allows(class, self.events / COMPARED_EVERY);
        if is_allowed {
            self.comparisons.spend(class, 1);
        }
        is_allowed
    }

    /// Whether the budget has room for the follow-ups of a step of this class.
    fn may_follow_up(&mut self, class: u64) -> bool {
        let effort = self.events / FOLLOWED_SHARE;
        self.follow_ups.allows(class, effort) && self.followed <= effort
    }
}

impl Game<'_> {
    /// Shows the last event to the oracles. A verdict ends the episode, and so does the suspect that the arena seeks.
    pub(super) fn consult_oracles(&mut self) {
        let Episode { runner, oracles, summaries, deadline, .. } = &mut self.episode;
        if runner.has_ended() {
            return;
        }
        let mut suspicion = self.observer.as_mut().and_then(|it| it.suspicion.as_deref_mut());
        if let Some(suspicion) = &mut suspicion {
            suspicion.events += 1;
        } else if !self.arena.has_strict_oracles && self.arena.suspect.is_none() {
            // No alarm would be recorded, or end the episode.
            return;
        }
        let class =
            |oracle, id, subject: &str| mix(mix(summaries.role(id), oracle as u64), hash(subject));
        let mut samples = |oracle: Oracle, id, kind| {
            self.arena.oracle == Some(oracle)
                || suspicion.as_mut().is_some_and(|it| it.try_sample(class(oracle, id, kind)))
        };
        let Some(mut alarm) = oracles.observe(runner.world(), &mut samples) else { return };
        // A correct protocol can intend any such step. So only its harm is a failure, unless the user asks for more.
        if !self.arena.has_strict_oracles {
            alarm.weight = alarm.weight.min(Weight::Suspect);
        }
        let kind = alarm.kind();
        let is_suspect = alarm.weight == Weight::Suspect;
        if alarm.weight == Weight::Verdict
            || (is_suspect && self.arena.suspect.as_ref() == Some(&kind))
        {
            return runner.fail(alarm.failure(runner.world()));
        }
        let Some(suspicion) = suspicion else { return };
        let Alarm { oracle, node, fact, .. } = alarm;
        // No move can follow a fair end.
        if deadline.is_none() {
            self.suspect_step = Some((node, mix(class(oracle, node, &kind), is_suspect.into())));
        }
        if is_suspect {
            let events = suspicion.events;
            let seed = self.arena.case.seed;
            suspicion.sightings.entry(kind).or_insert(Sighting { events, seed, fact });
        }
    }

    /// Notices a node that has just taken a role which one other node still has in an earlier epoch, as a deposed leader does.
    pub(super) fn detect_deposed_node(&mut self, id: NodeId) {
        let Some(new) = self.world().node(id) else { return };
        let mut rivals =
            self.world().up().filter(|(other, node)| *other != id && node.role() == new.role());
        let Some((old_id, old)) = rivals.next() else { return };
        // A role that more nodes share, such as follower, is not exclusive.
        let is_only_rival = rivals.count() == 0;
        if is_only_rival && old.epoch() < new.epoch() && self.suspect_step.is_none() {
            self.suspect_step = Some((old_id, hash(new.role())));
        }
    }

    /// Keeps a copy of the state for a follow-up, if the last decision has led to a doubtful step.
    pub(super) fn save_suspect_state(&mut self) {
        if let Some((node, class)) = self.suspect_step.take()
            && self.episode.deadline.is_none()
            && self.suspect_states.iter().all(|suspect| suspect.class != class)
            && let Some(Observer { suspicion: Some(suspicion), .. }) = &mut self.observer
            && suspicion.may_follow_up(class)
        {
            self.suspect_states.push(SuspectState { episode: self.episode.clone(), node, class });
        }
    }
}
