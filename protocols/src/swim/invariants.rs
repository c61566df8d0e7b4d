//! The invariants. Those with a time limit are in [`super::liveness`].
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`OpinionsOnlyRise`] | what a member holds of another is only ever overridden by what is greater | §4.2 |
//! | [`IncarnationsRise`] | a member begins no incarnation that others know already, and nobody else begins any | §4.2 |
//! | [`NoHastySuspicion`] | who does not answer a ping is suspected when the period is over, and nobody else is | §3.1 |
//! | [`NoHastyConfirmation`] | a suspect has the time to deny that it is due | §4.2, Lifeguard §IV.B |

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::borrowed::Records;
use orrery_sim::step::Event;
use orrery_sim::{Duration, LocalTime, Monitor, NodeId, Step, Violation, WorldRef};

use crate::shared::assertion::{differs, journal_assertions};

use super::lifeguard::suspicion_timeout;
use super::liveness;
use super::member::{Member, Note, Record, Swim, Timer};
use super::message::{Incarnation, Opinion, Status};
use super::registration::Parameters;

/// All of them, for a run of `nodes` members.
pub(super) fn all(settings: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
    let mut monitors: Vec<Box<dyn Monitor<Member>>> = vec![
        Box::new(OpinionsOnlyRise::default()),
        Box::new(IncarnationsRise::new(nodes)),
        Box::new(NoHastySuspicion::new(settings)),
        Box::new(NoHastyConfirmation::new(settings, nodes)),
    ];
    monitors.extend(liveness::all(settings, nodes));
    monitors.push(journal_assertions(journal));
    monitors
}

/// A member has the highest incarnation of its journal, so a restart begins a higher one.
fn journal(member: &Member, records: Records<'_, Record>) -> Option<String> {
    let highest = records.map(|Record(incarnation)| *incarnation).max().unwrap_or_default();
    differs("its", [("incarnation", member.incarnation)], [("incarnation", highest)])
}

/// The opinion about another member in a note.
pub(super) const fn said(note: &Note) -> Option<(NodeId, Opinion)> {
    let (member, incarnation, status) = match note {
        Note::Suspects { member, incarnation, .. } => (*member, *incarnation, Status::Suspect),
        Note::Confirms { member, incarnation, .. } => (*member, *incarnation, Status::Faulty),
        Note::Trusts { member, incarnation } => (*member, *incarnation, Status::Alive),
        Note::ProbeFailed { .. } | Note::Incarnates { .. } => return None,
    };
    Some((member, Opinion { incarnation, status }))
}

/// Opinions Only Rise (§4.2): whatever the order in which news arrives, a member's opinion about another is the
/// greatest that it has held since its start. Monitors see no payloads, so a conformance rule checks that it misses no news.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct OpinionsOnlyRise {
    /// For each observer, its restart count and its last opinions.
    held: BTreeMap<NodeId, (u32, BTreeMap<NodeId, Opinion>)>,
}

impl Monitor<Member> for OpinionsOnlyRise {
    fn name(&self) -> &'static str {
        "Opinions Only Rise"
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(observer) = step.handled_by else { return Ok(()) };
        for (member, opinion) in step.notes.iter().filter_map(said) {
            let life = world.incarnation(observer);
            let held = self.held.entry(observer).or_default();
            if held.0 != life {
                *held = (life, BTreeMap::new());
            }
            let before = held.1.insert(member, opinion).unwrap_or_default();
            if before < opinion {
                continue;
            }
            return Err(Violation {
                rule: "Opinions Only Rise",
                source: "SWIM, §4.2",
                facts: vec![
                    format!("{observer} held {member} for {before}"),
                    format!(
                        "then it holds it for {opinion} at {}, which does not override that",
                        step.when()
                    ),
                ],
                nodes: vec![observer, member],
            });
        }
        self.compare_with_state(observer, world)
    }
}

impl OpinionsOnlyRise {
    /// A member holds what its notes say. The other monitors rely on that too.
    fn compare_with_state(
        &self,
        observer: NodeId,
        world: WorldRef<'_, Member>,
    ) -> Result<(), Violation> {
        let Some(state) = world.node(observer) else { return Ok(()) };
        // A long list is compared in fewer periods, so that the cost of an event does not grow with the group.
        if !state.periods.is_multiple_of(1 + state.opinions.len() as u64 / 16) {
            return Ok(());
        }
        let none = BTreeMap::new();
        let held = match self.held.get(&observer) {
            Some((life, held)) if *life == world.incarnation(observer) => held,
            _ => &none,
        };
        if *held == state.opinions {
            return Ok(());
        }
        let facts = vec![
            format!("{observer} has adopted {held:?}"),
            format!("it holds {:?} at {}", state.opinions, world.when()),
        ];
        Err(Violation {
            rule: "Opinions Only Rise",
            source: "SWIM, §4.2",
            facts,
            nodes: vec![observer],
        })
    }
}

/// Incarnations Rise (§4.2): only a member itself raises its incarnation, and always to one that was never used before.
/// One that a crash has erased before anybody heard of it was not used.
#[derive(Clone, Debug, Serialize)]
pub(super) struct IncarnationsRise {
    /// By member: the highest incarnation that it began.
    begun: Vec<Incarnation>,
    /// For each member, the highest incarnation about which another member had an opinion.
    known: Vec<Incarnation>,
    /// For each member, its restart count and the incarnation that it began last.
    current: Vec<(u32, Incarnation)>,
}

impl IncarnationsRise {
    fn new(nodes: u32) -> Self {
        let zeros = vec![Incarnation::default(); nodes as usize];
        let current = vec![(0, Incarnation::default()); nodes as usize];
        Self { begun: zeros.clone(), known: zeros, current }
    }
}

impl Monitor<Member> for IncarnationsRise {
    fn name(&self) -> &'static str {
        "Incarnations Rise"
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let violation = |facts: Vec<String>, nodes: Vec<NodeId>| Violation {
            rule: "Incarnations Rise",
            source: "SWIM, §4.2",
            facts,
            nodes,
        };
        let life = world.incarnation(id);
        for note in &step.notes {
            if let Note::Incarnates { incarnation } = note {
                let known = self.known[id.index()];
                if *incarnation <= known {
                    let facts = vec![
                        format!("others knew {id} in {known}"),
                        format!("it begins {incarnation} at {}", step.when()),
                    ];
                    return Err(violation(facts, vec![id]));
                }
                let last = std::mem::replace(&mut self.current[id.index()], (life, *incarnation));
                if (life, *incarnation) <= last {
                    let fact = format!(
                        "{id} was in {}, and begins {incarnation} at {}",
                        last.1,
                        step.when()
                    );
                    return Err(violation(vec![fact], vec![id]));
                }
                self.begun[id.index()] = self.begun[id.index()].max(*incarnation);
            }
            let Some((member, opinion)) = said(note) else { continue };
            let begun = self.begun[member.index()];
            if begun < opinion.incarnation {
                let facts = vec![
                    format!("{member} has begun no incarnation behind {begun}"),
                    format!("{id} holds it for {opinion} at {}", step.when()),
                ];
                return Err(violation(facts, vec![id, member]));
            }
            let known = &mut self.known[member.index()];
            *known = opinion.incarnation.max(*known);
        }
        if let Some(state) = world.node(id)
            && (life, state.incarnation) != self.current[id.index()]
        {
            let fact =
                format!("{id} is in {}, which it has not begun since its start", state.incarnation);
            return Err(violation(vec![fact], vec![id]));
        }
        Ok(())
    }
}

/// No Hasty Suspicion (§3.1): each suspicion goes back to a ping that had no answer for a whole period, and to the timeout in it
/// at which others are asked. Each such ping leads to an accusation.
#[derive(Clone, Debug, Serialize)]
pub(super) struct NoHastySuspicion {
    /// A period, by the observer's clock. Lifeguard may stretch it.
    period: Duration,
    /// The unanswered ping of each observer.
    pinged: BTreeMap<NodeId, OpenPing>,
    /// The members that were accused after such a ping, with their incarnations.
    accused: BTreeSet<(NodeId, Incarnation)>,
}

#[derive(Clone, Copy, Debug, Serialize)]
struct OpenPing {
    target: NodeId,
    sequence: u64,
    since: LocalTime,
    has_timed_out: bool,
}

impl NoHastySuspicion {
    const fn new(settings: &Parameters) -> Self {
        Self { period: settings.period, pinged: BTreeMap::new(), accused: BTreeSet::new() }
    }

    /// Why it is too early for `observer` to accuse `member`.
    fn why_hasty(&self, observer: NodeId, member: NodeId, now: LocalTime) -> Option<String> {
        let Some(ping) = self.pinged.get(&observer).filter(|ping| ping.target == member) else {
            return Some(format!("{observer} waits for no answer of {member}"));
        };
        let waited = now.since(ping.since);
        if waited < self.period {
            return Some(format!("{observer} pinged {member} and waited {waited}"));
        }
        (!ping.has_timed_out).then(|| format!("{observer} has asked nobody else to ping {member}"))
    }

    fn follow_ping(&mut self, observer: NodeId, step: &Step<Swim>, world: WorldRef<'_, Member>) {
        let before = self.pinged.remove(&observer);
        let Some((target, sequence)) = world.node(observer).and_then(Member::pinged) else {
            return;
        };
        let mut ping = match before {
            Some(ping) if ping.sequence == sequence => ping,
            _ => OpenPing { target, sequence, since: world.clock(observer), has_timed_out: false },
        };
        ping.has_timed_out |= matches!(step.event, Event::Timer { timer: Timer::Timeout, .. });
        self.pinged.insert(observer, ping);
    }
}

impl Monitor<Member> for NoHastySuspicion {
    fn name(&self) -> &'static str {
        "No Hasty Suspicion"
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(observer) = step.handled_by else { return Ok(()) };
        let violation = |member, facts| Violation {
            rule: "No Hasty Suspicion",
            source: "SWIM, §3.1",
            facts,
            nodes: vec![observer, member],
        };
        let mut failed = None;
        for note in &step.notes {
            match *note {
                Note::ProbeFailed { member } => {
                    if let Some(why) = self.why_hasty(observer, member, world.clock(observer)) {
                        let due =
                            format!("it suspects it at {}; {} are due", step.when(), self.period);
                        return Err(violation(member, vec![why, due]));
                    }
                    failed = Some(member);
                }
                Note::Suspects { member, incarnation, .. } if failed == Some(member) => {
                    self.accused.insert((member, incarnation));
                }
                Note::Suspects { member, incarnation, .. }
                    if !self.accused.contains(&(member, incarnation)) =>
                {
                    let fact = format!(
                        "{observer} suspects {member}, which has missed no ping in {incarnation}"
                    );
                    return Err(violation(member, vec![fact]));
                }
                _ => {}
            }
        }
        // A crash inside the event may have prevented the accusation.
        if matches!(step.event, Event::Timer { timer: Timer::Period, .. })
            && world.node(observer).is_some()
            && failed.is_none()
            && let Some(OpenPing { target, .. }) = self.pinged.get(&observer)
        {
            let fact = format!(
                "{observer} ends a period without an answer of {target}, and does not accuse it"
            );
            return Err(violation(*target, vec![fact]));
        }
        self.follow_ping(observer, step, world);
        Ok(())
    }
}

/// No Hasty Confirmation (§4.2; Lifeguard, §IV.B): each confirmation goes back to a member whose suspicion has lasted as long as
/// its number of accusers requires. That is at least the time that news needs to travel there and back.
#[derive(Clone, Debug, Serialize)]
pub(super) struct NoHastyConfirmation {
    settings: Parameters,
    members: u32,
    /// Suspicions, by observer and suspect.
    open: BTreeMap<(NodeId, NodeId), OpenSuspicion>,
    /// The members whose time to deny has run out somewhere, with their incarnations.
    confirmed: BTreeSet<(NodeId, Incarnation)>,
}

#[derive(Clone, Copy, Debug, Serialize)]
struct OpenSuspicion {
    since: LocalTime,
    further_accusers: u32,
}

impl NoHastyConfirmation {
    fn new(settings: &Parameters, members: u32) -> Self {
        Self {
            settings: settings.clone(),
            members,
            open: BTreeMap::new(),
            confirmed: BTreeSet::new(),
        }
    }

    fn count_accusers(&mut self, observer: NodeId, state: &Member) {
        for (member, suspicion) in &state.suspects {
            if let Some(open) = self.open.get_mut(&(observer, *member)) {
                open.further_accusers = suspicion.accusers.len().saturating_sub(1) as u32;
            }
        }
    }
}

impl Monitor<Member> for NoHastyConfirmation {
    fn name(&self) -> &'static str {
        "No Hasty Confirmation"
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(observer) = step.handled_by else { return Ok(()) };
        let violation = |member, facts| Violation {
            rule: "No Hasty Confirmation",
            source: "SWIM, §4.2",
            facts,
            nodes: vec![observer, member],
        };
        for (member, Opinion { incarnation, status }) in step.notes.iter().filter_map(said) {
            let now = world.clock(observer);
            let open = self.open.remove(&(observer, member));
            if status == Status::Suspect {
                self.open
                    .insert((observer, member), OpenSuspicion { since: now, further_accusers: 0 });
            }
            let is_heard = matches!(step.event, Event::Arrive { .. })
                && self.confirmed.contains(&(member, incarnation));
            if status != Status::Faulty || is_heard {
                continue;
            }
            let Some(open) = open else {
                let fact =
                    format!("{observer} confirms {member} at {}, without a suspicion", step.when());
                return Err(violation(member, vec![fact]));
            };
            let waited = now.since(open.since);
            let due = suspicion_timeout(&self.settings, self.members, open.further_accusers);
            if waited < due {
                let facts = vec![
                    format!("{observer} suspected {member} and waited {waited} for it to deny"),
                    format!("it confirms at {}; {due} are due", step.when()),
                ];
                return Err(violation(member, facts));
            }
            self.confirmed.insert((member, incarnation));
        }
        if self.settings.dogpile > 1
            && let Some(state) = world.node(observer)
        {
            self.count_accusers(observer, state);
        }
        Ok(())
    }
}
