//! Decides which fates explain a unit, and words them. A clause is true of every unit that it counts.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::units::Purpose;
use orrery_sim::{Duration, NodeId};

use super::Run;
use super::replies::{Direction, Fate, Reply};
use super::units::{Outcome, SAME_ATTEMPT, Unit, distinct, nodes_of};
use super::waits::{Wait, WaitEnd};
use crate::view::events::words::{grouped, inflected, joined, listed, span};

/// The most fates in the cause of one unit, and the most causes of one fold.
const FATES: usize = 2;
const CAUSES: usize = 3;
/// So many attempts that give way to each other, without any success, are a duel.
const DUEL: usize = 20;

/// What has made one unit fail, or begin.
#[derive(Clone, Default)]
pub(crate) struct Blame {
    replies: Vec<Reply>,
    /// The fates among them that are told, the main one first.
    fates: Vec<Fate>,
    /// The lengths of the waits that have timed out.
    timeouts: Vec<Duration>,
    /// The most nodes that have answered one of its waits, with the waiting node, if these were no quorum.
    too_few: Option<usize>,
    /// Whether any answer has come in time.
    was_answered: bool,
}

impl Blame {
    pub(super) fn is_empty(&self) -> bool {
        self.fates.is_empty()
    }

    fn of(replies: Vec<Reply>) -> Self {
        let mut counts: BTreeMap<Fate, usize> = BTreeMap::new();
        for reply in &replies {
            *counts.entry(reply.fate).or_default() += 1;
        }
        let mut fates: Vec<Fate> = counts.keys().copied().collect();
        // Giving way and crashing are what a node does after other things went wrong.
        fates.sort_by_key(|fate| (*fate >= Fate::Crashed, std::cmp::Reverse(counts[fate])));
        fates.truncate(FATES);
        Self { replies, fates, ..Self::default() }
    }

    /// The kinds of the messages with this fate, in the order in which they were sent.
    fn messages(&self, fate: Fate) -> Vec<(&'static str, Direction)> {
        let mut kinds = vec![];
        for kind in self.with(fate).filter_map(|reply| reply.message) {
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        kinds
    }

    fn with(&self, fate: Fate) -> impl Iterator<Item = &Reply> {
        self.replies.iter().filter(move |reply| reply.fate == fate)
    }
}

impl Run<'_> {
    /// Why a unit has failed. For one that went well, and for a suspicion, it is the timeout that began it.
    pub(super) fn blame<'u>(&self, unit: &'u Unit<'_>) -> &'u Blame {
        unit.blame.get_or_init(|| {
            if unit.is_for(Purpose::Update) {
                return self.blame_spread(unit);
            }
            if self.is_blamed_for_beginning(unit) {
                // A node that has asked for a view long before the others does not explain why they did.
                let took = unit.end.map(|end| end.time.since(unit.first().time));
                if unit.is_joint() && took > Some(SAME_ATTEMPT) {
                    return Blame::default();
                }
                // Of several candidates, the winner counts.
                let winner =
                    if unit.is_attempt() { unit.end.map(|end| end.mark.node) } else { None };
                let mut own =
                    unit.marks.iter().filter(|it| winner.is_none_or(|node| it.node == node));
                let wait = own.next().and_then(|mark| self.wait_before(unit, mark));
                return self.blame_waits(unit, wait.as_slice());
            }
            let limit = unit.end.map_or(u64::MAX, |end| end.event);
            let marks = unit.marks.iter().filter(|mark| mark.event <= limit);
            // A node that says no needs no further cause.
            let refusals: Vec<Reply> = marks
                .filter(|mark| mark.taken.step.is_refusal)
                .filter_map(|mark| {
                    Some(Reply::new(Fate::Refused(mark.taken.step.reason?), mark.node))
                })
                .collect();
            if refusals.is_empty() {
                self.blame_waits(unit, &self.waits_in_vain(unit, limit))
            } else {
                Blame::of(refusals)
            }
        })
    }

    pub(super) fn is_blamed_for_beginning(&self, unit: &Unit<'_>) -> bool {
        let has_no_waits = || unit.is_for(Purpose::Preparation) && self.waits(unit).is_empty();
        unit.is_success() || unit.is_for(Purpose::Suspicion) || has_no_waits()
    }

    /// The waits that have led to the bad outcome of a unit at the event `limit`.
    fn waits_in_vain(&self, unit: &Unit<'_>, limit: u64) -> Vec<Wait> {
        let waits = self.waits(unit);
        let is_last =
            |wait: &Wait| !waits.iter().any(|it| it.node == wait.node && it.start > wait.start);
        let is_in_vain = |wait: &&Wait| {
            if unit.is_attempt() {
                return wait.start < limit && is_last(wait);
            }
            let has_ended_before =
                unit.end.is_none() || wait.end.is_some_and(|(end, _)| end <= limit);
            // A response ends the last attempt of a request, which was not in vain.
            let is_answered = unit.is_for(Purpose::Request) && wait.start == limit;
            has_ended_before && !is_answered && self.end_of(wait) != WaitEnd::Message
        };
        waits.iter().filter(is_in_vain).copied().collect()
    }

    /// The blame for these waits together.
    pub(super) fn blame_waits(&self, unit: &Unit<'_>, waits: &[Wait]) -> Blame {
        let mut blamed = vec![];
        let mut too_few = Some(0);
        let mut was_answered = false;
        for wait in waits {
            let replies = self.replies(unit, wait);
            let answered: BTreeSet<NodeId> =
                replies.iter().filter(|it| it.fate == Fate::Answered).map(|it| it.asked).collect();
            was_answered |=
                replies.iter().any(|it| matches!(it.fate, Fate::Answered | Fate::Refused(_)));
            let asked_all = distinct(replies.iter().map(|it| it.asked)).len() + 1
                == self.lives.nodes() as usize;
            let is_known = asked_all
                && wait.awaited.is_some()
                && !replies.iter().any(|it| it.fate == Fate::Unknown && wait.end.is_some());
            let supporters = answered.iter().copied().chain([wait.node]);
            let lacks_quorum = is_known && !self.is_quorum(unit, supporters);
            too_few = if lacks_quorum {
                too_few.map(|most: usize| most.max(answered.len() + 1))
            } else {
                None
            };
            let failed = replies
                .into_iter()
                .filter(|it| it.fate != Fate::Unknown && !answered.contains(&it.asked));
            blamed.extend(self.sufficient(unit, wait, failed.collect()));
        }
        Blame {
            timeouts: waits.iter().filter_map(|wait| self.timeout_of(wait)).collect(),
            too_few: too_few
                .filter(|most| *most > 0 && unit.is_attempt() && !unit.is_for(Purpose::Value)),
            was_answered,
            ..Blame::of(blamed)
        }
    }

    fn is_quorum(&self, unit: &Unit<'_>, nodes: impl Iterator<Item = NodeId>) -> bool {
        let nodes = distinct(nodes);
        match unit.first().taken.quorum as usize {
            0 => self.runner.definition().is_core(self.lives.nodes(), &nodes),
            // A view cannot begin without its primary, which is the node of its key.
            size => nodes.len() >= size && (!unit.is_joint() || nodes.contains(&unit.key().node)),
        }
    }

    /// Those of the failed requests of a wait that suffice to explain it.
    fn sufficient(&self, unit: &Unit<'_>, wait: &Wait, mut failed: Vec<Reply>) -> Vec<Reply> {
        if unit.is_joint() {
            failed.retain(|it| it.fate != Fate::Silent);
        }
        let is_for_quorum = unit.needs_quorum() && wait.awaited.is_some();
        let prevent_quorum = |is_meant: &dyn Fn(&Reply) -> bool| {
            let out: BTreeSet<NodeId> =
                failed.iter().filter(|it| is_meant(it)).map(|it| it.asked).collect();
            let rest = NodeId::all(self.lives.nodes()).filter(|node| !out.contains(node));
            is_for_quorum && !out.is_empty() && !self.is_quorum(unit, rest)
        };
        if prevent_quorum(&|it| it.fate.is_fault()) {
            failed.retain(|it| it.fate.is_fault());
            return failed;
        }
        match self.end_of(wait) {
            WaitEnd::Crash => vec![Reply::new(Fate::Crashed, wait.node)],
            // The election was lost before the rival came.
            WaitEnd::Message
                if unit.is_for(Purpose::Leader) && prevent_quorum(&|it| it.fate.is_final()) =>
            {
                failed.retain(|it| it.fate.is_final());
                failed
            }
            WaitEnd::Message if is_for_quorum => {
                // Without the rival, would the answers have been in time?
                let timeout = self.shortest_timeout(unit);
                let is_too_slow =
                    |it: &Reply| it.fate == Fate::Late && timeout.is_some() && it.time > timeout;
                if prevent_quorum(&is_too_slow) {
                    failed.retain(is_too_slow);
                    // Unlike a candidate, a proposer that gives way has ended its ballot itself.
                    if unit.is_for(Purpose::Value) {
                        failed.push(Reply::new(Fate::Rival, wait.node));
                    }
                    failed
                } else {
                    vec![Reply::new(Fate::Rival, wait.node)]
                }
            }
            // While the others could still be a quorum, the failed requests explain nothing.
            _ if is_for_quorum && !prevent_quorum(&|_| true) => vec![],
            _ => failed,
        }
    }

    /// The shortest timeout after which a node has begun another attempt of this kind.
    fn shortest_timeout(&self, unit: &Unit<'_>) -> Option<Duration> {
        let place = self.log.kinds.iter().position(|kind| std::ptr::eq(kind, unit.kind))?;
        *self.shortest_timeouts[place].get_or_init(|| {
            let causality = &self.log.causality;
            let mut last_waits: BTreeMap<NodeId, u64> = BTreeMap::new();
            let mut shortest = None;
            for mark in self.log.marks[place].iter().filter(|it| it.taken.step.awaited.is_some()) {
                let last = last_waits.insert(mark.node, causality.origin(mark.event));
                let set =
                    causality.cause(causality.origin(mark.event)).map(|set| causality.origin(set));
                if last == set
                    && let Some(start) = last
                {
                    let wait = Wait {
                        node: mark.node,
                        awaited: None,
                        start,
                        end: Some((mark.event, mark.time)),
                    };
                    shortest = self.timeout_of(&wait).into_iter().chain(shortest).min();
                }
            }
            shortest
        })
    }

    /// Why an update has not reached all running nodes, or not before a fault ended.
    fn blame_spread(&self, unit: &Unit<'_>) -> Blame {
        let opened = unit.first().event;
        let end = unit.end.map_or(u64::MAX, |end| end.event);
        let mut during =
            self.log.faults.iter().filter(|fault| (opened..end).contains(&fault.event));
        let deadline =
            if unit.is_success() { during.next_back().map(|it| it.event - 1) } else { Some(end) };
        let Some(deadline) = deadline.filter(|it| self.log.causality.covers(*it)) else {
            return Blame::default();
        };
        let holders = unit.holders(deadline, &self.lives);
        let mut lacking: BTreeSet<NodeId> =
            self.lives.running(deadline).filter(|node| !holders.contains(node)).collect();
        if unit.outcome == Outcome::Replaced {
            // It can go on spreading after one node has replaced it.
            let reached = unit.reached();
            lacking.retain(|node| !reached.contains(node));
        }
        if lacking.is_empty() || unit.outcome == Outcome::Lost {
            return Blame::default();
        }
        if holders.iter().all(|node| self.lives.is_down(*node, deadline)) {
            let fate = Fate::Refused("[was|were] down, and no running node had a copy");
            return Blame::of(holders.into_iter().map(|node| Reply::new(fate, node)).collect());
        }
        let mut stopped = vec![];
        let mut tries = 0;
        for mark in unit.marks.iter().filter(|mark| mark.event <= deadline && unit.spreads(mark)) {
            let sent = self.log.causality.messages().sent_between(mark.node, mark.event, deadline);
            for message in sent.filter(|it| lacking.contains(&it.address.to)) {
                tries += 1;
                let reply = self.stopped(message, Direction::To, deadline);
                // The kind of the message is left out, because any may carry the update.
                let reply = reply.filter(|it| it.fate.is_fault() && it.fate != Fate::Down);
                stopped.extend(reply.map(|it| Reply { message: Some(("", Direction::To)), ..it }));
            }
        }
        // Faults explain it only if they have stopped most messages to the nodes that lack it.
        if stopped.len() * 10 < tries * 7 {
            return Blame::default();
        }
        Blame::of(stopped)
    }

    /// The cause of a fold. Units with different causes are counted apart.
    pub(super) fn cause(&self, units: &[&Unit<'_>], is_duel_possible: bool) -> String {
        let blames: Vec<&Blame> = units.iter().map(|unit| self.blame(unit)).collect();
        let mut groups = by_fates(&blames, FATES);
        if groups.len() > CAUSES {
            groups = by_fates(&blames, 1);
        }
        let mut clauses = vec![];
        for (fates, group) in groups.into_iter().take(CAUSES) {
            // A rare cause would bury the main one.
            if group.len() * 10 < units.len() && !clauses.is_empty() {
                break;
            }
            let is_duel = is_duel_possible && group.len() >= DUEL;
            let text = self.clauses(units[0], &fates, &group, is_duel);
            if group.len() == units.len() {
                clauses.push(text);
            } else {
                clauses.push(format!("in {}, {text}", grouped(group.len() as u64)));
            }
        }
        clauses.join("; ")
    }

    /// The cause of one unit, or of one of its steps.
    pub(super) fn cause_of(&self, unit: &Unit<'_>, blame: &Blame) -> String {
        self.clauses(unit, &blame.fates, &[blame], false)
    }

    /// A clause for each of `fates`, which all `blames` have.
    fn clauses(&self, unit: &Unit<'_>, fates: &[Fate], blames: &[&Blame], is_duel: bool) -> String {
        let mut parts: Vec<String> = vec![];
        for fate in fates {
            parts.push(match fate {
                Fate::Rival if is_duel => {
                    String::from("the proposers duel, and overtake one another")
                }
                Fate::Late => lateness(blames, fates.len() == 1),
                _ => clause(unit, *fate, blames),
            });
        }
        let mut text = parts.join(", and ");
        let counts: Option<Vec<usize>> = blames.iter().map(|blame| blame.too_few).collect();
        if let (Some(counts), Some(answers)) = (counts, unit.kind.quorum)
            && !fates.is_empty()
            && fates.iter().all(|fate| fate.is_final())
        {
            let most = counts.iter().max().copied().unwrap_or_default();
            let is_single = blames.len() == 1
                && nodes_of(unit.marks.iter().copied().filter(|it| it.taken.step.is_opening)).len()
                    == 1;
            let bound = if is_single { "" } else { "at most " };
            text = format!("{text} ({bound}{most} of {} {answers})", self.lives.nodes());
        }
        text
    }
}

/// The blames that have any fate, grouped by their first `count` fates. The largest group comes first.
fn by_fates<'b>(blames: &[&'b Blame], count: usize) -> Vec<(Vec<Fate>, Vec<&'b Blame>)> {
    let mut groups: BTreeMap<Vec<Fate>, Vec<&Blame>> = BTreeMap::new();
    for blame in blames.iter().filter(|blame| !blame.is_empty()) {
        groups.entry(distinct(blame.fates.iter().take(count).copied())).or_default().push(blame);
    }
    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.sort_by_key(|(_, group)| std::cmp::Reverse(group.len()));
    groups
}

/// The value that all blames have, if they agree.
fn common<T: PartialEq>(blames: &[&Blame], value: impl Fn(&Blame) -> T) -> Option<T> {
    let first = value(blames.first()?);
    blames[1..].iter().all(|blame| value(blame) == first).then_some(first)
}

fn clause(unit: &Unit<'_>, fate: Fate, blames: &[&Blame]) -> String {
    let peers = common(blames, |blame| distinct(blame.with(fate).map(|it| it.peer)));
    let of_peers = |verb: &str| {
        if let Some(peers) = &peers {
            return format!("{} {}", listed(peers), inflected(verb, peers.len()));
        }
        // Each unit has its own peers.
        let all = distinct(blames.iter().flat_map(|it| it.with(fate)).map(|it| it.peer));
        if all.len() <= CAUSES {
            format!("{} {}", joined(&all, "or"), inflected(verb, 1))
        } else {
            format!("nodes {}", inflected(verb, 2))
        }
    };
    let of_messages = |verb: &str| {
        let messages = common(blames, |blame| blame.messages(fate));
        match (messages.as_deref(), &peers) {
            (Some(all @ [(_, direction), ..]), Some(peers))
                if all.len() <= FATES && all.iter().all(|it| it.1 == *direction) =>
            {
                let kinds: Vec<&str> =
                    all.iter().map(|it| it.0).filter(|it| !it.is_empty()).collect();
                let subject =
                    if kinds.is_empty() { "messages".into() } else { joined(&kinds, "and") };
                let direction = if *direction == Direction::To { "to" } else { "from" };
                format!("{subject} {direction} {} {}", listed(peers), inflected(verb, kinds.len()))
            }
            _ => format!("messages {}", inflected(verb, 2)),
        }
    };
    match fate {
        Fate::Lost => of_messages("[was|were] lost"),
        Fate::NoLink => of_messages("had no link"),
        Fate::Cut => of_messages("[was|were] lost in the partition"),
        Fate::Held => of_messages("[was|were] held back"),
        Fate::Down => of_peers("[was|were] down"),
        Fate::Paused => of_peers("[was|were] paused"),
        Fate::Silent => of_peers("did not answer"),
        Fate::Crashed => of_peers("crashed"),
        Fate::Refused(reason) => of_peers(reason),
        Fate::Rival if unit.is_for(Purpose::Log) => of_peers("[was|were] deposed"),
        Fate::Rival => of_peers("gave way to a rival"),
        Fate::Quiet => {
            let times = span(blames.iter().flat_map(|it| it.with(fate)).filter_map(|it| it.time));
            let from = peers.as_deref().map_or(String::from("the awaited node"), listed);
            format!(
                "nothing came from {from}{}",
                times.map(|it| format!(" for {it}")).unwrap_or_default()
            )
        }
        Fate::Answered | Fate::Unknown | Fate::Late => String::new(),
    }
}

fn lateness(blames: &[&Blame], is_alone: bool) -> String {
    let trips = span(blames.iter().flat_map(|it| it.with(Fate::Late)).filter_map(|it| it.time));
    let timeouts = span(blames.iter().flat_map(|blame| blame.timeouts.iter().copied()));
    let is_every = is_alone && blames.iter().all(|blame| !blame.was_answered);
    match (trips, timeouts) {
        (None, _) if is_every => String::from("no answer came in time"),
        (None, _) => String::from("answers did not come in time"),
        (Some(trips), timeouts) => {
            let subject = if is_every { "every answer" } else { "answers" };
            let timeouts = timeouts.map(|it| format!(", timeout {it}")).unwrap_or_default();
            format!("{subject} came too late (round trip {trips}{timeouts})")
        }
    }
}
