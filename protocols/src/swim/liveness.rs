//! Liveness: what must happen within a time limit.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`TimeBoundedCompleteness`] | every member suspects who has failed within `completeness_bound`, whatever the network does | §4.3 |
//! | the same, as Time-Bounded Confirmation | and declares it failed within `confirmation_bound` | §4.2, §4.3 |
//! | [`DenialsAreHeard`] | once the network is calm, all are up and a round trip takes at most a period, a member that was wrongly suspected or declared failed is trusted again within `denial_bound` | §4.2 |

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::plan::ActionKind;
use orrery_sim::step::Event;
use orrery_sim::{Duration, EventTime, Monitor, NodeId, SimTime, Step, Violation, WorldRef};

use crate::shared::undisturbed::{Quiet, Undisturbed, all_work, by_any_clock};

use super::invariants::said;
use super::lifeguard::suspicion_timeout;
use super::member::{Member, Swim, Targets};
use super::message::{Incarnation, Status};
use super::registration::Parameters;

/// All that these settings promise, for a run of `nodes` members.
pub(super) fn all(settings: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
    let mut monitors: Vec<Box<dyn Monitor<Member>>> = vec![];
    // With random targets, a member may never be pinged, although this is very unlikely.
    if settings.targets == Targets::RoundRobin {
        monitors.push(Box::new(TimeBoundedCompleteness::of_suspicion(settings, nodes)));
        monitors.push(Box::new(TimeBoundedCompleteness::of_confirmation(settings, nodes)));
    }
    // In the paper a confirmation is final.
    if settings.reconnect != 0 {
        let transits = Some(Transits::new(settings.period));
        let bound = denial_bound(settings, nodes);
        monitors.push(Box::new(DenialsAreHeard { transits, ..DenialsAreHeard::within(bound) }));
    }
    monitors
}

/// Within how long every member that goes on undisturbed suspects one that has failed (§4.3): a list of n members is
/// gone through within n − 1 pings, so that two mentions of a member are at most 2n − 1 periods apart; the last of
/// these has to end. Lifeguard may stretch each period.
pub(crate) fn completeness_bound(settings: &Parameters, members: u32) -> Duration {
    let periods = 2 * u64::from(members) * u64::from(settings.local_health + 1);
    by_any_clock(settings.period * periods)
}

/// The time within which a member considers another one failed. By then it has suspected it, and there was no denial.
pub(crate) fn confirmation_bound(settings: &Parameters, members: u32) -> Duration {
    let denial = suspicion_timeout(settings, members, 0);
    completeness_bound(settings, members) + by_any_clock(denial)
}

/// The time within which a live member is trusted again, if messages arrive. If the suspicion does not reach it in
/// time, it is considered failed. It is then one of at most n − 1 members of which one is pinged every `reconnect`
/// periods, and denies its failure. One more period is added for its response.
pub(crate) fn denial_bound(settings: &Parameters, members: u32) -> Duration {
    let periods = settings.reconnect * u64::from(members.saturating_sub(1)) + 1;
    let pings = settings.period * (periods * u64::from(settings.local_health + 1));
    by_any_clock(suspicion_timeout(settings, members, 0) + pings)
}

/// A failure that all members should have noticed by some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Due {
    by: SimTime,
    member: NodeId,
    /// When it failed.
    crash: SimTime,
    /// The member that should have noticed it; `None` for all.
    observer: Option<NodeId>,
    /// The event of the crash.
    #[serde(skip)]
    event: EventTime,
}

/// Time-Bounded Completeness (§4.3): with targets in turn, each member that goes on undisturbed suspects a failed one,
/// and later declares it failed, within a bound, whatever the network does.
#[derive(Clone, Debug, Serialize)]
pub struct TimeBoundedCompleteness {
    rule: &'static str,
    /// The minimum status that the failed member must have.
    least: Status,
    bound: Duration,
    due: BTreeSet<Due>,
    undisturbed: Undisturbed,
    /// When an observer last came to hold less than that of a member.
    reassured: BTreeMap<(NodeId, NodeId), SimTime>,
    /// Whether an observer was due to notice a failure.
    #[serde(skip)]
    is_checked: bool,
}

impl TimeBoundedCompleteness {
    /// Failed members must be suspected.
    pub(crate) fn of_suspicion(settings: &Parameters, members: u32) -> Self {
        let bound = completeness_bound(settings, members);
        Self::new("Time-Bounded Completeness", Status::Suspect, bound, members)
    }

    /// Failed members must be confirmed as failed.
    pub(crate) fn of_confirmation(settings: &Parameters, members: u32) -> Self {
        let bound = confirmation_bound(settings, members);
        Self::new("Time-Bounded Confirmation", Status::Faulty, bound, members)
    }

    fn new(rule: &'static str, least: Status, bound: Duration, members: u32) -> Self {
        Self {
            rule,
            least,
            bound,
            due: BTreeSet::new(),
            undisturbed: Undisturbed::new(members),
            reassured: BTreeMap::new(),
            is_checked: false,
        }
    }

    /// Remembers what happened to nodes, and what they say.
    fn remember(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) {
        if let Some(id) = step.event.node()
            && world.node(id).is_none()
            && world.last_crash(id) == Some(step.time)
        {
            let by = step.time.saturating_add(self.bound);
            self.due.insert(Due {
                by,
                member: id,
                crash: step.time,
                observer: None,
                event: step.when(),
            });
        }
        self.undisturbed.remember::<Member>(step);
        let Some(observer) = step.handled_by else { return };
        for (member, opinion) in step.notes.iter().filter_map(said) {
            if opinion.status < self.least {
                self.reassured.insert((observer, member), step.time);
            }
        }
    }

    /// Whether an observer was able to notice a failure, and did not.
    fn has_missed(&mut self, due: Due, observer: NodeId, world: WorldRef<'_, Member>) -> bool {
        let Some(state) = world.node(observer) else { return false };
        let is_undisturbed = self.undisturbed.is_so_since(observer, due.crash, world);
        self.is_checked |= is_undisturbed;
        if !is_undisturbed || self.least <= state.opinion(due.member).status {
            return false;
        }
        let key = (observer, due.member);
        // A late message from the member restarts the time.
        match self.reassured.get(&key).map(|time| time.saturating_add(self.bound)) {
            Some(by) if due.by < by => {
                self.due.insert(Due { by, observer: Some(observer), ..due });
                false
            }
            Some(_) | None => true,
        }
    }
}

impl Monitor<Member> for TimeBoundedCompleteness {
    fn name(&self) -> &'static str {
        self.rule
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        self.remember(step, world);
        while let Some(due) = self.due.first().copied().filter(|due| due.by < step.time) {
            self.due.remove(&due);
            if world.node(due.member).is_some() || world.last_crash(due.member) != Some(due.crash) {
                continue;
            }
            let observers: Vec<NodeId> = match due.observer {
                Some(observer) => vec![observer],
                None => world.up().map(|(id, _)| id).collect(),
            };
            let missed = observers.into_iter().find(|id| self.has_missed(due, *id, world));
            let Some(observer) = missed else { continue };
            return Err(Violation {
                rule: self.rule,
                source: "SWIM, §4.3",
                facts: vec![
                    format!("{} went down at {}", due.member, due.event),
                    format!("{observer} does not hold it for {:?} by {}", self.least, due.by),
                ],
                nodes: vec![observer, due.member],
            });
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Member>) -> Option<String> {
        (!self.is_checked).then(|| {
            format!("no member stayed down for {} while another ran undisturbed", self.bound)
        })
    }
}

/// Counts the messages that have arrived within half a period, since the network became calm.
#[derive(Clone, Debug)]
struct Transits {
    period: Duration,
    /// The time and number of each event of the last half period.
    recent: VecDeque<(SimTime, u64)>,
    sent_before: u64,
    prompt: u64,
}

impl Transits {
    const fn new(period: Duration) -> Self {
        Self { period, recent: VecDeque::new(), sent_before: 0, prompt: 0 }
    }

    fn remember(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) {
        if matches!(&step.event, Event::Action(outcome) if outcome.kind() == Some(ActionKind::Calm))
        {
            *self = Self { sent_before: world.counters().total().sent, ..Self::new(self.period) };
        }
        self.recent.push_back((step.time, step.number));
        let half = self.period.as_nanos() / 2;
        while self.recent.front().is_some_and(|(time, _)| step.time.since(*time).as_nanos() > half)
        {
            self.recent.pop_front();
        }
        let oldest = self.recent.front().map(|(_, number)| *number);
        if matches!(step.event, Event::Arrive { .. }) && step.cause >= oldest {
            self.prompt += 1;
        }
    }

    /// Whether most round trips fit into the period that [`denial_bound`] allows for one.
    fn are_prompt(&self, world: WorldRef<'_, Member>) -> bool {
        self.prompt * 3 >= world.counters().total().sent.saturating_sub(self.sent_before) * 2
    }
}

/// Denials Are Heard (§4.2): a live member that learns of a suspicion against it denies it, and all members that
/// suspect it receive the denial.
#[derive(Clone, Debug, Serialize)]
pub struct DenialsAreHeard {
    bound: Duration,
    quiet: Quiet,
    /// By observer and member: in which incarnation one doubts the other, and since when.
    doubts: BTreeMap<(NodeId, NodeId), (Incarnation, SimTime)>,
    /// The same, in the order of time.
    by_time: BTreeSet<(SimTime, NodeId, NodeId)>,
    /// Without them, the bound applies to links of any speed.
    #[serde(skip)]
    transits: Option<Transits>,
    /// Whether a denial was overdue while the links were too slow for the bound.
    #[serde(skip)]
    has_slow_links: bool,
}

impl DenialsAreHeard {
    /// With another bound than `denial_bound`.
    pub const fn within(bound: Duration) -> Self {
        Self {
            bound,
            quiet: Quiet::new(),
            doubts: BTreeMap::new(),
            by_time: BTreeSet::new(),
            transits: None,
            has_slow_links: false,
        }
    }

    fn end(&mut self, (observer, member): (NodeId, NodeId)) {
        if let Some((_, since)) = self.doubts.remove(&(observer, member)) {
            self.by_time.remove(&(since, observer, member));
        }
    }

    /// A doubt of a later incarnation is another one.
    fn begin(&mut self, pair: (NodeId, NodeId), incarnation: Incarnation, now: SimTime) {
        if self.doubts.get(&pair).is_some_and(|(known, _)| incarnation <= *known) {
            return;
        }
        self.end(pair);
        self.doubts.insert(pair, (incarnation, now));
        self.by_time.insert((now, pair.0, pair.1));
    }

    fn remember(&mut self, step: &Step<Swim>) {
        self.quiet.remember(step);
        if let Event::Action(outcome) = &step.event
            && let (Some(ActionKind::Restart), true, Some(id)) =
                (outcome.kind(), outcome.changed, outcome.node)
        {
            // It has forgotten what it held of others.
            let doubts = self.doubts.range((id, NodeId(0))..=(id, NodeId(u32::MAX)));
            for pair in doubts.map(|(pair, _)| *pair).collect::<Vec<_>>() {
                self.end(pair);
            }
        }
        let Some(observer) = step.handled_by else { return };
        for (member, opinion) in step.notes.iter().filter_map(said) {
            match opinion.status {
                Status::Alive => self.end((observer, member)),
                Status::Suspect | Status::Faulty => {
                    self.begin((observer, member), opinion.incarnation, step.time);
                }
            }
        }
    }
}

impl Monitor<Member> for DenialsAreHeard {
    fn name(&self) -> &'static str {
        "Denials Are Heard"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        self.remember(step);
        if let Some(transits) = &mut self.transits
            && self.quiet.since().is_some()
        {
            transits.remember(step, world);
        }
        let Some(&(since, observer, member)) = self.by_time.first() else { return Ok(()) };
        let Some(quiet) = self.quiet.since().map(|quiet| quiet.max(since)) else { return Ok(()) };
        if step.time <= quiet.saturating_add(self.bound) {
            return Ok(());
        }
        if !all_work(world) {
            // Some doubts are right, and their turns come too.
            self.quiet.put_off(step.time);
            return Ok(());
        }
        if self.transits.as_ref().is_some_and(|transits| !transits.are_prompt(world)) {
            self.has_slow_links = true;
            self.quiet.put_off(step.time);
            return Ok(());
        }
        self.end((observer, member));
        Err(Violation {
            rule: "Denials Are Heard",
            source: "SWIM, §4.2",
            facts: vec![
                format!("{observer} has doubted {member} since {since}"),
                format!(
                    "all are up and reach each other since {quiet}, and at {} it still does",
                    step.time
                ),
            ],
            nodes: vec![observer, member],
        })
    }

    fn why_not_checked(&self, world: WorldRef<'_, Member>) -> Option<String> {
        if self.has_slow_links {
            return Some("over a third of the messages take longer than half a period".into());
        }
        self.quiet.require_settled(self.bound, world).err()
    }
}
