//! Decides which replies explain why a unit has failed, or has begun. `clauses` puts the result into words.
//!
//! A cause must suffice. If a candidate of five nodes gets no answer from n4, which is down, and none from n3, whose vote is lost, then
//! both are blamed only if the other three nodes were no quorum. Where the run shows no sufficient cause, the blame is empty.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::units::Purpose;
use orrery_sim::{Duration, NodeId};

use super::replies::{Direction, Reply, ReplyStatus, StoppedMessage};
use super::units::{Outcome, SAME_ATTEMPT, Unit, distinct};
use super::waits::{Wait, WaitEnd};
use super::{END_OF_RUN, Run};

/// The cause of one unit names at most so many statuses.
pub(super) const MAX_STATUSES: usize = 2;
/// Faults explain a slow update only if they have stopped this share of the messages to the nodes that lack it.
const MIN_STOPPED_PERCENT: usize = 70;

/// What has made one unit fail, or begin.
#[derive(Clone, Default)]
pub(crate) struct Blame {
    replies: Vec<Reply>,
    /// The statuses of the replies that the report names, the main one first.
    pub(super) statuses: Vec<ReplyStatus>,
    /// The lengths of the waits that have timed out.
    pub(super) timeouts: Vec<Duration>,
    /// If no wait of an attempt got a quorum, the most nodes that supported one wait. The waiting node counts too.
    pub(super) best_support: Option<usize>,
    /// Whether any answer, yes or no, has come in time.
    pub(super) was_answered: bool,
    /// Whether the unit is a ballot that its proposer has given up for a higher one, and not because it has learned the value.
    pub(super) is_overtaken: bool,
}

impl Blame {
    pub(super) fn is_empty(&self) -> bool {
        self.statuses.is_empty()
    }

    /// Blames the most frequent statuses of these replies.
    fn of(replies: Vec<Reply>) -> Self {
        let mut counts: BTreeMap<ReplyStatus, usize> = BTreeMap::new();
        for reply in &replies {
            *counts.entry(reply.status).or_default() += 1;
        }
        let mut statuses: Vec<ReplyStatus> = counts.keys().copied().collect();
        statuses.sort_by_key(|status| {
            // Giving way and crashing are what a node does after other things went wrong, so they come last.
            let is_consequence = matches!(status, ReplyStatus::Crashed | ReplyStatus::Rival);
            (is_consequence, Reverse(counts[status]))
        });
        statuses.truncate(MAX_STATUSES);
        Self { replies, statuses, ..Self::default() }
    }

    pub(super) fn with(&self, status: ReplyStatus) -> impl Iterator<Item = &Reply> {
        self.replies.iter().filter(move |reply| reply.status == status)
    }
}

impl Run<'_> {
    /// Why a unit has failed. For a unit that went well, and for a suspicion, it is why the unit began.
    pub(super) fn blame<'u>(&self, unit: &'u Unit<'_>) -> &'u Blame {
        unit.blame.get_or_init(|| {
            if unit.is_for(Purpose::Update) {
                self.blame_spread(unit)
            } else if self.is_blamed_for_beginning(unit) {
                self.blame_beginning(unit)
            } else {
                self.blame_failure(unit)
            }
        })
    }

    /// Whether the question about a unit is why it began, because nothing in the unit itself went wrong.
    pub(super) fn is_blamed_for_beginning(&self, unit: &Unit<'_>) -> bool {
        unit.is_success()
            || unit.is_for(Purpose::Suspicion)
            || (unit.is_for(Purpose::Preparation) && self.waits(unit).is_empty())
    }

    /// Whether an election has failed because its candidates have divided the votes.
    ///
    /// n1 and n2 both stand for term 3, and each refuses the other its vote. That refusal must be part of the blame: if a partition or
    /// slow answers would have stopped a single candidate too, the rivalry is not the cause.
    pub(super) fn is_split_vote(&self, unit: &Unit<'_>) -> bool {
        if !(unit.is_for(Purpose::Leader) && unit.is_attempt() && unit.outcome == Outcome::Open) {
            return false;
        }
        let blame = self.blame(unit);
        let candidates = unit.owners();
        let is_refusal_of_rival = |reply: &Reply| {
            matches!(reply.status, ReplyStatus::Refused(_)) && candidates.contains(&reply.peer)
        };
        blame.replies.iter().any(is_refusal_of_rival)
            && !blame.statuses.contains(&ReplyStatus::Late)
    }

    /// Explains the timeout that began a unit: n2 is elected "after a timeout: n5 was down".
    fn blame_beginning(&self, unit: &Unit<'_>) -> Blame {
        let mut first = unit.first();
        if let Some(end) = unit.end {
            // A node that has asked for a view long before the others does not explain why they did.
            if unit.is_joint() && end.time.since(first.time) > SAME_ATTEMPT {
                return Blame::default();
            }
            // Of several candidates, the winner counts.
            if unit.is_attempt() {
                let of_winner = unit.marks.iter().find(|mark| mark.node == end.mark.node);
                first = of_winner.copied().unwrap_or(end.mark);
            }
        }
        self.blame_waits(unit, self.wait_before(unit, first).as_slice())
    }

    /// Explains a failure by the nodes that said no, which need no further cause, or else by the waits that were in vain.
    fn blame_failure(&self, unit: &Unit<'_>) -> Blame {
        let outcome_event = unit.end.map_or(END_OF_RUN, |end| end.event);
        let mut refusals = vec![];
        for mark in unit.marks.iter().filter(|mark| mark.event <= outcome_event) {
            if mark.taken.step.is_refusal
                && let Some(reason) = mark.taken.step.reason
            {
                refusals.push(Reply::new(ReplyStatus::Refused(reason), mark.node));
            }
        }
        if refusals.is_empty() {
            self.blame_waits(unit, &self.waits_in_vain(unit, outcome_event))
        } else {
            Blame::of(refusals)
        }
    }

    /// The waits that have led to the bad outcome of a unit.
    ///
    /// An attempt fails in its last phase, so the last wait of each node counts. In other units, each wait counts that no message has
    /// ended before the outcome.
    fn waits_in_vain(&self, unit: &Unit<'_>, outcome_event: u64) -> Vec<Wait> {
        let waits = self.waits(unit);
        let is_last_of_node = |wait: &Wait| {
            !waits.iter().any(|other| other.node == wait.node && other.start > wait.start)
        };
        let is_in_vain = |wait: &&Wait| {
            if unit.is_attempt() {
                return wait.start < outcome_event && is_last_of_node(wait);
            }
            let has_ended_before =
                unit.end.is_none() || wait.end.is_some_and(|end| end.event <= outcome_event);
            // A response ends the last attempt of a request, which was not in vain.
            let is_answered = unit.is_for(Purpose::Request) && wait.start == outcome_event;
            has_ended_before && !is_answered && self.end_of(wait) != WaitEnd::Message
        };
        waits.iter().filter(is_in_vain).copied().collect()
    }

    /// The blame for these waits together.
    pub(super) fn blame_waits(&self, unit: &Unit<'_>, waits: &[Wait]) -> Blame {
        let mut blamed = vec![];
        let mut supports = vec![];
        let mut was_answered = false;
        for wait in waits {
            let mut replies = self.replies(unit, wait);
            was_answered |= replies.iter().any(|reply| {
                matches!(reply.status, ReplyStatus::Answered | ReplyStatus::Refused(_))
            });
            supports.push(self.support_below_quorum(unit, wait, &replies));
            // A peer that has answered one copy of a request is not blamed for the other copies.
            let supporters = supporters(&replies);
            replies.retain(|reply| {
                reply.status != ReplyStatus::Unknown && !supporters.contains(&reply.asked)
            });
            blamed.extend(self.sufficient(unit, wait, replies));
        }
        let mut blame = Blame::of(blamed);
        blame.timeouts = waits.iter().filter_map(|wait| self.timeout_of(wait)).collect();
        blame.was_answered = was_answered;
        blame.is_overtaken =
            unit.is_for(Purpose::Value) && unit.marks.iter().any(|mark| mark.taken.step.ends_wait);
        // A proposer need not be an acceptor, so its own support cannot be counted.
        if unit.is_attempt() && !unit.is_for(Purpose::Value) && !supports.contains(&None) {
            blame.best_support = supports.into_iter().flatten().max();
        }
        blame
    }

    /// How many nodes support a wait, with the waiting node, if these are known to be no quorum.
    fn support_below_quorum(
        &self,
        unit: &Unit<'_>,
        wait: &Wait,
        replies: &[Reply],
    ) -> Option<usize> {
        let asked = distinct(replies.iter().map(|reply| reply.asked));
        let has_asked_all = asked.len() + 1 == self.lives.nodes() as usize;
        let has_unknown_reply =
            wait.end.is_some() && replies.iter().any(|reply| reply.status == ReplyStatus::Unknown);
        if !has_asked_all || !wait.is_declared() || has_unknown_reply {
            return None;
        }
        let peers = supporters(replies);
        let count = peers.len() + 1;
        if self.is_quorum(unit, peers.into_iter().chain([wait.node])) { None } else { Some(count) }
    }

    fn is_quorum(&self, unit: &Unit<'_>, nodes: impl Iterator<Item = NodeId>) -> bool {
        let nodes = distinct(nodes);
        let declared_size = unit.first().taken.quorum as usize;
        if declared_size == 0 {
            return self.runner.definition().is_core(self.lives.nodes(), &nodes);
        }
        // A view cannot begin without its primary, which is the node of its key.
        nodes.len() >= declared_size && (!unit.is_joint() || nodes.contains(&unit.key().node))
    }

    /// Those of the failed replies of a wait that suffice to explain it.
    fn sufficient(&self, unit: &Unit<'_>, wait: &Wait, mut failed: Vec<Reply>) -> Vec<Reply> {
        // In a view change, no node owes another an answer.
        if unit.is_joint() {
            failed.retain(|reply| reply.status != ReplyStatus::Silent);
        }
        // Only the holder of a token owes an answer. A broadcast that was lost stays so, even if its sender crashes later.
        if unit.is_for(Purpose::Round) {
            failed.retain(|reply| reply.status.is_final());
            if failed.iter().any(|reply| reply.status.is_fault()) {
                return failed;
            }
        }
        let end = self.end_of(wait);
        let crashed = Reply::new(ReplyStatus::Crashed, wait.node);
        if !(unit.needs_quorum() && wait.is_declared()) {
            return if end == WaitEnd::Crash { vec![crashed] } else { failed };
        }
        if let Some(faults) = self.preventing_quorum(unit, &failed, |reply| reply.status.is_fault())
        {
            return faults;
        }
        match end {
            WaitEnd::Crash => vec![crashed],
            WaitEnd::Message => self.before_rival(unit, wait, &failed),
            // While the other nodes could still be a quorum, the failed replies explain nothing.
            _ => self.preventing_quorum(unit, &failed, |_| true).unwrap_or_default(),
        }
    }

    /// The replies that `is_meant` accepts, if the nodes without such a reply are no quorum.
    fn preventing_quorum(
        &self,
        unit: &Unit<'_>,
        failed: &[Reply],
        is_meant: impl Fn(&Reply) -> bool,
    ) -> Option<Vec<Reply>> {
        let meant: Vec<Reply> = failed.iter().copied().filter(is_meant).collect();
        let missing: BTreeSet<NodeId> = meant.iter().map(|reply| reply.asked).collect();
        let rest = NodeId::all(self.lives.nodes()).filter(|node| !missing.contains(node));
        if meant.is_empty() || self.is_quorum(unit, rest) { None } else { Some(meant) }
    }

    /// Explains a wait for a quorum that a rival's message has ended. The rival is blamed, unless the attempt would have failed anyway.
    ///
    /// That is so if a majority had already refused its vote, or if the answers take 400 ms and the timeout is 300 ms.
    fn before_rival(&self, unit: &Unit<'_>, wait: &Wait, failed: &[Reply]) -> Vec<Reply> {
        if unit.is_for(Purpose::Leader)
            && let Some(lost) =
                self.preventing_quorum(unit, failed, |reply| reply.status.is_final())
        {
            return lost;
        }
        let rival = Reply::new(ReplyStatus::Rival, wait.node);
        let Some(timeout) = self.shortest_timeout(unit) else { return vec![rival] };
        let is_too_slow =
            |reply: &Reply| reply.status == ReplyStatus::Late && reply.time > Some(timeout);
        let Some(mut blamed) = self.preventing_quorum(unit, failed, is_too_slow) else {
            return vec![rival];
        };
        // Unlike a candidate, a proposer that gives way has ended its ballot itself.
        if unit.is_for(Purpose::Value) {
            blamed.push(rival);
        }
        blamed
    }

    /// The shortest timeout in the run after which a node has begun another attempt of this kind.
    fn shortest_timeout(&self, unit: &Unit<'_>) -> Option<Duration> {
        let kind = self.kind_index(unit)?;
        *self.shortest_timeouts[kind].get_or_init(|| {
            let causality = &self.log.causality;
            let mut last_starts: BTreeMap<NodeId, u64> = BTreeMap::new();
            let mut timeouts = vec![];
            for mark in self.log.marks[kind].iter().filter(|mark| mark.taken.step.awaited.is_some())
            {
                let start = causality.origin(mark.event);
                let Some(last_start) = last_starts.insert(mark.node, start) else { continue };
                let timer_set_in = causality.cause(start).map(|event| causality.origin(event));
                if timer_set_in == Some(last_start) {
                    timeouts.extend(self.timeout_of(&Wait::undeclared(last_start, mark)));
                }
            }
            timeouts.into_iter().min()
        })
    }

    /// Why an update has not reached all running nodes, or has reached them only after a fault ended.
    fn blame_spread(&self, unit: &Unit<'_>) -> Blame {
        let Some(deadline) = self.spread_deadline(unit) else { return Blame::default() };
        let holders = unit.holders(deadline, &self.lives);
        let mut lacking: BTreeSet<NodeId> =
            self.lives.running(deadline).filter(|node| !holders.contains(node)).collect();
        if unit.outcome == Outcome::Replaced {
            // The update can go on spreading after one node has replaced it.
            let reached = unit.reached();
            lacking.retain(|node| !reached.contains(node));
        }
        if lacking.is_empty() || unit.outcome == Outcome::Lost {
            return Blame::default();
        }
        if holders.iter().all(|node| self.lives.is_down(*node, deadline)) {
            let status = ReplyStatus::Refused("[was|were] down, and no running node had a copy");
            return Blame::of(holders.into_iter().map(|node| Reply::new(status, node)).collect());
        }
        self.blame_network(unit, &lacking, deadline)
    }

    /// The event at which the spread of an update is examined. For an update that has reached all nodes, that is just before the last
    /// change of the faults on its way, such as the healing of a partition.
    fn spread_deadline(&self, unit: &Unit<'_>) -> Option<u64> {
        let mut deadline = unit.end.map_or(END_OF_RUN, |end| end.event);
        if unit.is_success() {
            let spreading = unit.first().event..deadline;
            deadline =
                self.log.faults.iter().rfind(|fault| spreading.contains(&fault.event))?.event - 1;
        }
        self.log.causality.covers(deadline).then_some(deadline)
    }

    /// Blames the faults that have stopped the messages from the holders of an update to the running nodes that lack it.
    fn blame_network(&self, unit: &Unit<'_>, lacking: &BTreeSet<NodeId>, deadline: u64) -> Blame {
        // Any kind of message may carry the update.
        let stopped = Some(StoppedMessage { kind: None, direction: Direction::To });
        let mut faults = vec![];
        let mut tries = 0;
        for mark in unit.marks.iter().filter(|mark| mark.event <= deadline && unit.spreads(mark)) {
            let sent = self.log.causality.messages().sent_between(mark.node, mark.event, deadline);
            for message in sent.filter(|message| lacking.contains(&message.address.to)) {
                tries += 1;
                if let Some(obstacle) = self.obstacle(message, Direction::To, deadline)
                    && obstacle.status.is_fault()
                    && obstacle.status != ReplyStatus::Down
                {
                    faults.push(Reply { stopped, ..obstacle });
                }
            }
        }
        if faults.len() * 100 < tries * MIN_STOPPED_PERCENT {
            return Blame::default();
        }
        Blame::of(faults)
    }
}

/// The asked nodes that have said yes in time.
fn supporters(replies: &[Reply]) -> BTreeSet<NodeId> {
    let answered = replies.iter().filter(|reply| reply.status == ReplyStatus::Answered);
    answered.map(|reply| reply.asked).collect()
}
