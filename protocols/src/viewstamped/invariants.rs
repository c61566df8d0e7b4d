//! The invariants, which are checked after every event.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`OnePrimary`] | a view has one primary, once | §3, §4.2 |
//! | [`CommittedSurvives`] | a committed request is in the log of every later primary, at its place | §4.2 |
//! | [`RecoveredForgetNothing`] | who recovers has all that was committed when it asked | §4.3 |
//! | [`SameOrder`], [`ExactlyOnce`], [`StateEqualsReplay`] | agreement on each op-number, in order; clients' requests take effect once; the state is that of the log | [`crate::shared::replicated`] |
//! | Peer Assertions | a backup has a prefix of its primary's log, and all that it is counted for | §4.1 |

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Serialize;

use orrery_sim::{EventTime, Monitor, NodeId, Step, Violation, WorldRef};

use crate::shared::assertion::requirements::{After, Check, PEER, assertions, ensure};
use crate::shared::kv::{Command, Store};
use crate::shared::log::Log;
use crate::shared::replicated::{self, ExactlyOnce, Milestone, SameOrder, StateEqualsReplay};

use super::numbers::{OpNumber, ViewNumber};
use super::replica::{Note, Replica, Vr};

impl replicated::Replica for Replica {
    fn store(&self) -> &Store {
        self.state_machine()
    }

    fn executed(&self) -> u64 {
        self.commit_number().0
    }

    fn milestone(note: &Note) -> Option<Milestone<'_>> {
        match note {
            Note::Executed { op, command, took_effect } => {
                let (position, took_effect) = (op.0, *took_effect);
                Some(Milestone::Executed { position, command, took_effect })
            }
            Note::Leads { .. }
            | Note::ViewChange { .. }
            | Note::Follows { .. }
            | Note::Committed { .. }
            | Note::Recovers { .. }
            | Note::Recovered { .. } => None,
        }
    }
}

/// All monitors, for a run of `nodes` replicas.
pub(super) fn all(nodes: u32) -> Vec<Box<dyn Monitor<Replica>>> {
    vec![
        Box::new(OnePrimary::default()),
        Box::new(CommittedSurvives::default()),
        Box::new(RecoveredForgetNothing::default()),
        Box::new(SameOrder::new(nodes, "Liskov & Cowling 2012, §4")),
        Box::new(ExactlyOnce::new()),
        Box::new(StateEqualsReplay::new()),
        assertions(PEER, peers),
    ]
}

/// One Primary per View (§3): the primary of a view is the replica whose turn it is, and it starts the view once. A
/// replica that lost its memory is no longer the primary.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct OnePrimary {
    begun: BTreeMap<ViewNumber, (NodeId, EventTime)>,
}

impl OnePrimary {
    const NAME: &'static str = "One Primary per View";
}

impl Monitor<Replica> for OnePrimary {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Vr>, _world: WorldRef<'_, Replica>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            let Note::Leads { view, .. } = note else { continue };
            let Some((first, at)) = self.begun.insert(*view, (id, step.when())) else { continue };
            return Err(Violation {
                rule: Self::NAME,
                source: "Liskov & Cowling 2012, §3 and §4.2",
                facts: vec![
                    format!("{first} began to lead {view:#} at {at}"),
                    format!("{id} began to lead {view:#} at {}", step.when()),
                ],
                nodes: vec![first, id],
            });
        }
        Ok(())
    }
}

/// The committed requests, as the primaries reported them.
#[derive(Clone, Debug, Default, Serialize)]
struct Committed {
    log: Log<Command>,
    /// The latest view in which something was committed.
    view: ViewNumber,
}

impl Committed {
    /// Records that a primary has committed its log up to `op`.
    fn add(&mut self, replica: &Replica, view: ViewNumber, op: OpNumber) {
        self.view = self.view.max(view);
        for place in self.log.len()..op.0 as usize {
            let Some(command) = replica.log().get(place) else { return };
            self.log.push(command.clone());
        }
    }

    /// The committed request at one of `places` that `replica` lacks, if there is one.
    fn lacks(&self, replica: &Replica, places: Range<usize>) -> Option<String> {
        let mut places = places.start.max(self.log.common_len(replica.log()))..places.end;
        let place = places.find(|place| replica.log().get(*place) != self.log.get(*place))?;
        let op = OpNumber(place as u64 + 1);
        let committed = self.log.get(place).map_or_else(|| "nothing".into(), Command::words);
        Some(match replica.log().get(place) {
            Some(other) => {
                format!("has {} at {op:#}, where {committed} was committed", other.words())
            }
            None => format!("has a log up to {:#}, and {op:#} was committed", replica.op_number()),
        })
    }
}

/// Committed Requests Survive (§4.2): a request that was committed in a view is in the log of the primary of every
/// later view, at the same op-number.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct CommittedSurvives {
    committed: Committed,
}

impl CommittedSurvives {
    const NAME: &'static str = "Committed Requests Survive";

    fn check(
        &self,
        id: NodeId,
        world: WorldRef<'_, Replica>,
        places: Range<usize>,
    ) -> Result<(), Violation> {
        let Some(replica) = world.node(id) else { return Ok(()) };
        let Some(lack) = self.committed.lacks(replica, places) else { return Ok(()) };
        let count = self.committed.log.len();
        Err(Violation {
            rule: Self::NAME,
            source: "Liskov & Cowling 2012, §4.2, correctness",
            facts: vec![
                format!(
                    "{count} requests were committed, the last one in {:#}",
                    self.committed.view
                ),
                format!("{id} leads {:#} and {lack}, at {}", replica.view_number(), world.when()),
            ],
            nodes: vec![id],
        })
    }
}

impl Monitor<Replica> for CommittedSurvives {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Vr>, world: WorldRef<'_, Replica>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            match note {
                Note::Leads { view, .. } if self.committed.view <= *view => {
                    self.check(id, world, 0..self.committed.log.len())?;
                }
                Note::Committed { view, op } => {
                    // The primary must have the requests that were committed at these positions before.
                    let known = self.committed.log.len().min(op.0 as usize);
                    self.check(id, world, known.saturating_sub(1)..known)?;
                    let Some(replica) = world.node(id) else { continue };
                    self.committed.add(replica, *view, *op);
                }
                Note::Leads { .. }
                | Note::ViewChange { .. }
                | Note::Follows { .. }
                | Note::Executed { .. }
                | Note::Recovers { .. }
                | Note::Recovered { .. } => {}
            }
        }
        Ok(())
    }
}

/// Recovered Replicas Forget Nothing (§4.3): a recovered replica has everything that was committed when it asked,
/// including requests that it acknowledged before the crash.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct RecoveredForgetNothing {
    committed: Committed,
    /// How much was committed when each asked, and when that was.
    asked: BTreeMap<NodeId, (usize, EventTime)>,
}

impl RecoveredForgetNothing {
    const NAME: &'static str = "Recovered Replicas Forget Nothing";
}

impl Monitor<Replica> for RecoveredForgetNothing {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Vr>, world: WorldRef<'_, Replica>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            let Some(replica) = world.node(id) else { continue };
            match note {
                Note::Committed { view, op } => self.committed.add(replica, *view, *op),
                Note::Recovers { .. } => {
                    self.asked.insert(id, (self.committed.log.len(), step.when()));
                }
                Note::Recovered { view, .. } => {
                    let Some((count, at)) = self.asked.remove(&id) else { continue };
                    let Some(lack) = self.committed.lacks(replica, 0..count) else { continue };
                    return Err(Violation {
                        rule: Self::NAME,
                        source: "Liskov & Cowling 2012, §4.3",
                        facts: vec![
                            format!("{count} requests were committed when {id} asked, at {at}"),
                            format!("{id} recovered in {view:#} and {lack}, at {}", step.when()),
                        ],
                        nodes: vec![id],
                    });
                }
                Note::Leads { .. }
                | Note::ViewChange { .. }
                | Note::Follows { .. }
                | Note::Executed { .. } => {}
            }
        }
        Ok(())
    }
}

/// What must be true of a replica and the primary of its view, while both have the status normal.
fn peers(after: &After<'_, Replica>) -> Check {
    let (own, view) = (after.node, after.node.view_number);
    let primary = after.world.node(view.primary(own.replicas));
    let Some(primary) = primary.filter(|it| it.is_normal_in(view) && own.is_normal_in(view)) else {
        return Ok(());
    };
    ensure!(
        "a replica would report its current view as its last normal one",
        own.last_normal == view,
        "works in {view:#}, and would report {:#}",
        own.last_normal
    );
    // An acknowledgement changes only what the primary knows of its sender.
    let backups = match after.sender_of("PrepareOk") {
        _ if own.id != primary.id => own.id.0..=own.id.0,
        Some(sender) => sender.0..=sender.0,
        None => 1..=own.replicas,
    };
    for id in backups.map(NodeId).filter(|id| *id != primary.id) {
        let Some(backup) = after.world.node(id).filter(|it| it.is_normal_in(view)) else {
            continue;
        };
        let (last, counted) =
            (backup.op_number(), primary.prepared.get(&id).copied().unwrap_or_default());
        ensure!(
            "a backup's log is a prefix of its primary's",
            backup.at(last) == primary.at(last),
            "works in {view:#}, where {id} has a request at {last:#} that the primary lacks"
        );
        ensure!(
            "a backup has the requests for which it is counted",
            counted <= last,
            "works in {view:#}, where the primary counts {id} up to {counted:#}, whose log ends at {last:#}"
        );
    }
    Ok(())
}
