//! Puts the blame of one unit, or of many, into words. A *clause* describes one status of replies: "n4 and n5 were down".
//!
//! A clause is true of every unit that it counts. If one election missed n4 and another missed n5, it says "n4 or n5 was down".

use std::cmp::Reverse;
use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::units::Purpose;

use super::Run;
use super::causes::{Blame, MAX_STATUSES};
use super::replies::{Direction, Reply, ReplyStatus, StoppedMessage};
use super::units::{Unit, distinct};
use crate::events::words::{grouped, inflected, joined, listed, span};

/// A fold names at most so many causes.
const MAX_CAUSES: usize = 3;
/// A cause of a smaller share of a fold's units is left out, because it would bury the main one.
const MIN_CAUSE_PERCENT: usize = 10;
/// A clause names at most so many nodes with "or" between them.
const MAX_ALTERNATIVES: usize = 3;
/// A clause names at most so many kinds of messages.
const MAX_MESSAGE_KINDS: usize = 2;
/// So many ballots in one fold that give way to each other are a duel.
const MIN_DUEL: usize = 10;

/// The blames of units that have the same statuses.
struct Cause<'b> {
    statuses: Vec<ReplyStatus>,
    blames: Vec<&'b Blame>,
}

impl Run<'_> {
    /// The cause of a fold. Units with different causes are counted apart: "in 7, n4 was down; in 2, n3 voted no".
    pub(super) fn cause(&self, units: &[&Unit<'_>]) -> String {
        let blames: Vec<&Blame> = units.iter().map(|unit| self.blame(unit)).collect();
        let mut causes = by_statuses(&blames, MAX_STATUSES);
        if causes.len() > MAX_CAUSES {
            causes = by_statuses(&blames, 1);
        }
        let mut parts = vec![];
        for cause in causes.into_iter().take(MAX_CAUSES) {
            let count = cause.blames.len();
            let is_rare = count * 100 < units.len() * MIN_CAUSE_PERCENT;
            if is_rare && !parts.is_empty() {
                break;
            }
            let text = self.describe_cause(units[0], &cause);
            if count == units.len() {
                parts.push(text);
            } else {
                parts.push(format!("in {}, {text}", grouped(count as u64)));
            }
        }
        parts.join("; ")
    }

    /// The cause of one unit, or of one of its steps.
    pub(super) fn cause_of(&self, unit: &Unit<'_>, blame: &Blame) -> String {
        let cause = Cause { statuses: blame.statuses.clone(), blames: vec![blame] };
        self.describe_cause(unit, &cause)
    }

    /// A clause for each status. `unit` is one of the units that have this cause.
    fn describe_cause(&self, unit: &Unit<'_>, cause: &Cause<'_>) -> String {
        let clauses: Vec<String> =
            cause.statuses.iter().map(|status| cause.clause(unit, *status)).collect();
        clauses.join(", and ") + &self.describe_support(unit, cause).unwrap_or_default()
    }

    /// How far attempts were from a quorum: ` (2 of 5 votes)`. While late answers could still come, the count would mislead.
    fn describe_support(&self, unit: &Unit<'_>, cause: &Cause<'_>) -> Option<String> {
        let answers = unit.kind.quorum?;
        if cause.statuses.is_empty() || !cause.statuses.iter().all(|status| status.is_final()) {
            return None;
        }
        let mut best = 0;
        for blame in &cause.blames {
            best = best.max(blame.best_support?);
        }
        let is_one_attempt = cause.blames.len() == 1 && unit.owners().len() == 1;
        let bound = if is_one_attempt { "" } else { "at most " };
        Some(format!(" ({bound}{best} of {} {answers})", self.lives.nodes()))
    }
}

/// Groups the blames that are not empty by their first `count` statuses. The most frequent cause comes first.
fn by_statuses<'b>(blames: &[&'b Blame], count: usize) -> Vec<Cause<'b>> {
    let mut groups: BTreeMap<Vec<ReplyStatus>, Vec<&Blame>> = BTreeMap::new();
    for blame in blames.iter().filter(|blame| !blame.is_empty()) {
        let statuses = distinct(blame.statuses.iter().take(count).copied());
        groups.entry(statuses).or_default().push(blame);
    }
    let mut causes = vec![];
    for (statuses, blames) in groups {
        // The ballots of a duel are counted apart from those that have given way to its winner.
        let (overtaken, others): (Vec<&Blame>, Vec<&Blame>) =
            blames.iter().partition(|blame| blame.is_overtaken);
        let duel = Cause { statuses: statuses.clone(), blames: overtaken };
        if !duel.is_duel() {
            causes.push(Cause { statuses, blames });
            continue;
        }
        causes.push(duel);
        if !others.is_empty() {
            causes.push(Cause { statuses, blames: others });
        }
    }
    causes.sort_by_key(|cause| Reverse(cause.blames.len()));
    causes
}

impl Cause<'_> {
    fn clause(&self, unit: &Unit<'_>, status: ReplyStatus) -> String {
        let of_peers = |verb: &str| self.of_peers(status, verb);
        let of_messages = |verb: &str| self.of_messages(status, verb);
        match status {
            ReplyStatus::Lost => of_messages("[was|were] lost"),
            ReplyStatus::NoLink => of_messages("had no link"),
            ReplyStatus::Cut => of_messages("[was|were] lost in the partition"),
            ReplyStatus::Held => of_messages("[was|were] held back"),
            ReplyStatus::Down => of_peers("[was|were] down"),
            ReplyStatus::Paused => of_peers("[was|were] paused"),
            ReplyStatus::Silent => of_peers("did not answer"),
            ReplyStatus::Crashed => of_peers("crashed"),
            ReplyStatus::Refused(reason) => of_peers(reason),
            ReplyStatus::Rival if self.is_duel() => {
                String::from("the proposers duel, and overtake one another")
            }
            ReplyStatus::Rival if unit.is_for(Purpose::Log) => of_peers("[was|were] deposed"),
            ReplyStatus::Rival => of_peers("gave way to a rival"),
            ReplyStatus::Quiet => self.quietness(),
            ReplyStatus::Late => self.lateness(),
            ReplyStatus::Answered | ReplyStatus::Unknown => String::new(),
        }
    }

    /// Whether several proposers have overtaken each other again and again.
    fn is_duel(&self) -> bool {
        let proposers = distinct(self.replies(ReplyStatus::Rival).map(|reply| reply.peer));
        self.statuses.contains(&ReplyStatus::Rival)
            && self.blames.iter().all(|blame| blame.is_overtaken)
            && self.blames.len() >= MIN_DUEL
            && proposers.len() > 1
    }

    fn replies(&self, status: ReplyStatus) -> impl Iterator<Item = &Reply> {
        self.blames.iter().flat_map(move |blame| blame.with(status))
    }

    /// The value that all blames have, if they agree.
    fn common<T: PartialEq>(&self, value: impl Fn(&Blame) -> T) -> Option<T> {
        let (first, rest) = self.blames.split_first()?;
        let first = value(first);
        rest.iter().all(|blame| value(blame) == first).then_some(first)
    }

    /// The peers with this status, if they are the same for each unit.
    fn common_peers(&self, status: ReplyStatus) -> Option<Vec<NodeId>> {
        self.common(|blame| distinct(blame.with(status).map(|reply| reply.peer)))
    }

    /// "n4 and n5 were down". If the units differ in their peers, it is "n4 or n5 was down", or "nodes were down".
    fn of_peers(&self, status: ReplyStatus, verb: &str) -> String {
        if let Some(peers) = self.common_peers(status) {
            return format!("{} {}", listed(&peers), inflected(verb, peers.len()));
        }
        let peers = distinct(self.replies(status).map(|reply| reply.peer));
        if peers.len() <= MAX_ALTERNATIVES {
            format!("{} {}", joined(&peers, "or"), inflected(verb, 1))
        } else {
            format!("nodes {}", inflected(verb, 2))
        }
    }

    /// "Vote from n4 was lost". If the messages differ in their direction, or between the units, it is "messages were lost".
    fn of_messages(&self, status: ReplyStatus, verb: &str) -> String {
        let messages = self.common(|blame| stopped_messages(blame, status)).unwrap_or_default();
        let directions = distinct(messages.iter().map(|message| message.direction));
        if let Some(peers) = self.common_peers(status)
            && let [direction] = directions[..]
            && messages.len() <= MAX_MESSAGE_KINDS
        {
            let kinds: Vec<&str> = messages.iter().filter_map(|message| message.kind).collect();
            let subject = if kinds.is_empty() { "messages".into() } else { joined(&kinds, "and") };
            let direction = if direction == Direction::To { "to" } else { "from" };
            return format!(
                "{subject} {direction} {} {}",
                listed(&peers),
                inflected(verb, kinds.len())
            );
        }
        format!("messages {}", inflected(verb, 2))
    }

    /// "nothing came from n1 for 300 ms".
    fn quietness(&self) -> String {
        let peers = self.common_peers(ReplyStatus::Quiet);
        let from = peers.as_deref().map_or(String::from("the awaited node"), listed);
        match span(self.replies(ReplyStatus::Quiet).filter_map(|reply| reply.time)) {
            Some(time) => format!("nothing came from {from} for {time}"),
            None => format!("nothing came from {from}"),
        }
    }

    /// "every answer came too late (round trip 400 ms, timeout 300 ms)".
    fn lateness(&self) -> String {
        let is_every_answer =
            self.statuses.len() == 1 && self.blames.iter().all(|blame| !blame.was_answered);
        let Some(trips) = span(self.replies(ReplyStatus::Late).filter_map(|reply| reply.time))
        else {
            let text = if is_every_answer {
                "no answer came in time"
            } else {
                "answers did not come in time"
            };
            return text.into();
        };
        let subject = if is_every_answer { "every answer" } else { "answers" };
        match span(self.blames.iter().flat_map(|blame| blame.timeouts.iter().copied())) {
            Some(timeouts) => {
                format!("{subject} came too late (round trip {trips}, timeout {timeouts})")
            }
            None => format!("{subject} came too late (round trip {trips})"),
        }
    }
}

/// The different messages with this status, in the order in which they were sent.
fn stopped_messages(blame: &Blame, status: ReplyStatus) -> Vec<StoppedMessage> {
    let mut messages = vec![];
    for message in blame.with(status).filter_map(|reply| reply.stopped) {
        if !messages.contains(&message) {
            messages.push(message);
        }
    }
    messages
}
