//! The invariants. Those with a time limit are in [`super::liveness`].
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`OpinionsOnlyRise`] | what a member holds of another is only ever overridden by what is greater | §4.2 |
//! | [`IncarnationsRise`] | a member begins no incarnation that others know already, and nobody else begins any | §4.2 |
//! | [`NoHastySuspicion`] | who does not answer a ping is suspected when the period is over, and others were asked | §3.1 |
//! | [`NoHastyConfirmation`] | a suspect has the time to deny that it is due | §4.2, Lifeguard §IV.B |

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::borrowed::Records;
use orrery_sim::step::Event;
use orrery_sim::{Duration, LocalTime, Monitor, NodeId, Step, Violation, WorldRef};

use crate::assertion::{differs, journal_assertions};

use super::lifeguard::suspicion_timeout;
use super::liveness;
use super::member::{Member, Note, Record, Settings, Swim};
use super::message::{Incarnation, Opinion, Status};

/// All of them, for a run of `nodes` members.
pub fn all(settings: &Settings, nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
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
/// greatest that it has received.
#[derive(Clone, Debug, Default, Serialize)]
pub struct OpinionsOnlyRise {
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
                    format!("then, at {}, for {opinion}, which does not override that", step.time),
                ],
                nodes: vec![observer, member],
            });
        }
        Ok(())
    }
}

/// Incarnations Rise (§4.2): only a member itself raises its incarnation, and always to one that was never used before.
#[derive(Clone, Debug, Serialize)]
pub struct IncarnationsRise {
    /// By member: the highest incarnation that it began.
    begun: Vec<Incarnation>,
    /// For each member, the highest incarnation about which another member had an opinion.
    known: Vec<Incarnation>,
}

impl IncarnationsRise {
    fn new(nodes: u32) -> Self {
        let zeros = vec![Incarnation::default(); nodes as usize];
        Self { begun: zeros.clone(), known: zeros }
    }
}

impl Monitor<Member> for IncarnationsRise {
    fn name(&self) -> &'static str {
        "Incarnations Rise"
    }

    fn after(&mut self, step: &Step<Swim>, _world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let violation = |facts: Vec<String>, nodes: Vec<NodeId>| Violation {
            rule: "Incarnations Rise",
            source: "SWIM, §4.2",
            facts,
            nodes,
        };
        for note in &step.notes {
            if let Note::Incarnates { incarnation } = note {
                let known = self.known[id.index()];
                if *incarnation <= known {
                    let facts = vec![
                        format!("others knew {id} in {known}"),
                        format!("it begins {incarnation} at {}", step.time),
                    ];
                    return Err(violation(facts, vec![id]));
                }
                self.begun[id.index()] = self.begun[id.index()].max(*incarnation);
            }
            let Some((member, opinion)) = said(note) else { continue };
            let begun = self.begun[member.index()];
            if begun < opinion.incarnation {
                let facts = vec![
                    format!("{member} has begun no incarnation behind {begun}"),
                    format!("{id} holds it for {opinion} at {}", step.time),
                ];
                return Err(violation(facts, vec![id, member]));
            }
            let known = &mut self.known[member.index()];
            *known = opinion.incarnation.max(*known);
        }
        Ok(())
    }
}

/// No Hasty Suspicion (§3.1): a member that does not answer has the whole period, in which others ping it too.
#[derive(Clone, Debug, Serialize)]
pub struct NoHastySuspicion {
    /// A period, by the observer's clock. Lifeguard may stretch it.
    period: Duration,
    /// For each observer, the member that it pings, the number of the ping, and the reading of its clock at the start.
    pinged: BTreeMap<NodeId, ((NodeId, u64), LocalTime)>,
}

impl NoHastySuspicion {
    const fn new(settings: &Settings) -> Self {
        Self { period: settings.period, pinged: BTreeMap::new() }
    }
}

impl Monitor<Member> for NoHastySuspicion {
    fn name(&self) -> &'static str {
        "No Hasty Suspicion"
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(observer) = step.handled_by else { return Ok(()) };
        let now = world.clock(observer);
        for note in &step.notes {
            let Note::ProbeFailed { member } = note else { continue };
            let pinged = self.pinged.get(&observer).filter(|((pinged, _), _)| pinged == member);
            let Some(waited) = pinged.map(|(_, since)| now.since(*since)) else { continue };
            if self.period <= waited {
                continue;
            }
            return Err(Violation {
                rule: "No Hasty Suspicion",
                source: "SWIM, §3.1",
                facts: vec![
                    format!("{observer} pinged {member} and waited {waited}"),
                    format!("it suspects it at {}; {} are due", step.time, self.period),
                ],
                nodes: vec![observer, *member],
            });
        }
        if let Some(ping) = world.node(observer).and_then(Member::pinged)
            && self.pinged.get(&observer).is_none_or(|(known, _)| *known != ping)
        {
            self.pinged.insert(observer, (ping, now));
        }
        Ok(())
    }
}

/// No Hasty Confirmation (§4.2; Lifeguard, §IV.B): between a member's suspicion and its own confirmation there is at
/// least the time that news needs to travel there and back, however many others accuse.
#[derive(Clone, Debug, Serialize)]
pub struct NoHastyConfirmation {
    /// By this many nanoseconds of the observer's clock.
    least: Duration,
    /// Suspicions, by observer and suspect, and what the observer's clock showed.
    since: BTreeMap<(NodeId, NodeId), LocalTime>,
}

impl NoHastyConfirmation {
    fn new(settings: &Settings, members: u32) -> Self {
        let least = suspicion_timeout(settings, members, u32::MAX);
        Self { least, since: BTreeMap::new() }
    }
}

impl Monitor<Member> for NoHastyConfirmation {
    fn name(&self) -> &'static str {
        "No Hasty Confirmation"
    }

    fn after(&mut self, step: &Step<Swim>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(observer) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            if let Note::Suspects { member, .. } = note {
                self.since.insert((observer, *member), world.clock(observer));
            }
            let Note::Confirms { member, by, .. } = note else { continue };
            let since = self.since.remove(&(observer, *member));
            // A message can bring back what the observer itself confirmed before a crash.
            let is_own = *by == observer && !matches!(step.event, Event::Arrive { .. });
            let (Some(since), true) = (since, is_own) else { continue };
            let waited = world.clock(observer).since(since);
            if waited < self.least {
                return Err(Violation {
                    rule: "No Hasty Confirmation",
                    source: "SWIM, §4.2",
                    facts: vec![
                        format!("{observer} suspected {member} and waited {waited} for it to deny"),
                        format!("it confirms at {}; {} are due", step.time, self.least),
                    ],
                    nodes: vec![observer, *member],
                });
            }
        }
        Ok(())
    }
}
