//! Invariants about the responses to clients.

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{EventTime, Monitor, NodeId, OperationId, Step, Violation, WorldRef};

use crate::chain::{Chain, Epoch, Note, Place, Station};

use super::ghost::{Ghost, server};

/// An update that was answered.
#[derive(Clone, Copy, Debug, Serialize)]
struct Replied {
    place: Place,
    operation: OperationId,
    by: NodeId,
    at: EventTime,
}

impl Replied {
    fn fact(&self) -> String {
        let Self { place, operation, by, at } = self;
        format!("{by} answered {operation}, which it has at {place:#}, at {at}")
    }
}

/// Replied Updates Are on Every Server (§2): replies come from the tail, which is the last server to process an update.
/// So every server in the chain has processed it, and this remains true whichever servers fail.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct RepliedEverywhere {
    ghost: Ghost,
    furthest: Option<Replied>,
}

impl RepliedEverywhere {
    const NAME: &'static str = "Replied Updates Are on Every Server";

    fn check(&self, replied: &Replied, world: WorldRef<'_, Station>) -> Result<(), Violation> {
        for id in &self.ghost.chain {
            let Some(server) = server(world, *id) else { continue };
            let there = server.hist.get(replied.place).map(|known| known.update.request.id);
            let is_state = replied.place <= server.hist.base;
            if is_state || there == Some(replied.operation) {
                continue;
            }
            let has = match there {
                Some(other) => format!("{id} has {other} at {:#}", replied.place),
                None => format!("{id} has processed up to {:#}", server.hist.last()),
            };
            return Err(Violation {
                rule: Self::NAME,
                source: "van Renesse & Schneider 2004, §2: replies are sent by the tail",
                facts: vec![replied.fact(), format!("{has}, at {}", world.when())],
                nodes: vec![replied.by, *id],
            });
        }
        Ok(())
    }
}

impl Monitor<Station> for RepliedEverywhere {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Chain>, world: WorldRef<'_, Station>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let has_changed = self.ghost.look(step, world);
        let is_restart = matches!(step.event, Event::Action(_));
        if has_changed || is_restart {
            self.furthest.iter().try_for_each(|furthest| self.check(furthest, world))?;
        }
        for note in &step.notes {
            let Note::Replied { place, operation } = note else { continue };
            let replied = Replied { place: *place, operation: *operation, by: id, at: step.when() };
            self.check(&replied, world)?;
            if self.furthest.is_none_or(|furthest| furthest.place < replied.place) {
                self.furthest = Some(replied);
            }
        }
        Ok(())
    }
}

/// Queries at the Tail (§2): queries are answered only by the tail of the latest configuration in which any query was
/// answered, and from a state that includes all answered updates.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct QueriesAtTail {
    ghost: Ghost,
    /// The response in the latest configuration.
    latest: Option<(Epoch, NodeId, EventTime)>,
    furthest: Option<Replied>,
}

impl QueriesAtTail {
    const NAME: &'static str = "Queries at the Tail";

    fn answers(
        &mut self,
        (id, now): (NodeId, EventTime),
        place: Place,
        number: Epoch,
    ) -> Result<(), Violation> {
        let answered = format!("{id} answered a query from {place:#} in {number:#} at {now}");
        let conflict = match (self.ghost.tail(number), self.latest, self.furthest) {
            (Some(tail), _, _) if tail != id => {
                Some((format!("the tail of {number:#} is {tail}"), tail))
            }
            (_, Some((later, by, at)), _) if number < later => {
                Some((format!("{by} had answered one in {later:#} at {at}"), by))
            }
            (_, _, Some(furthest)) if place < furthest.place => {
                Some((furthest.fact(), furthest.by))
            }
            (Some(_) | None, _, _) => None,
        };
        self.latest = self.latest.max(Some((number, id, now)));
        let Some((fact, other)) = conflict else { return Ok(()) };
        Err(Violation {
            rule: Self::NAME,
            source: "van Renesse & Schneider 2004, §2: queries are processed atomically at the tail",
            facts: vec![fact, answered],
            nodes: vec![other, id],
        })
    }
}

impl Monitor<Station> for QueriesAtTail {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Chain>, world: WorldRef<'_, Station>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        self.ghost.look(step, world);
        for note in &step.notes {
            if let Note::Answered { place, number, .. } = note {
                self.answers((id, step.when()), *place, *number)?;
            }
            if let Note::Replied { place, operation } = note
                && self.furthest.is_none_or(|furthest| furthest.place < *place)
            {
                let (place, operation) = (*place, *operation);
                self.furthest = Some(Replied { place, operation, by: id, at: step.when() });
            }
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Station>) -> Option<String> {
        self.latest.is_none().then(|| "no query was answered as in a plain chain".into())
    }
}

/// Clean Versions (CRAQ, §2.3): every server answers queries only with versions that the tail has processed.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct CleanVersions {
    /// The last update that a tail is known to have processed.
    processed: Place,
    /// Whether a query was answered with a version.
    #[serde(skip)]
    is_checked: bool,
}

impl Monitor<Station> for CleanVersions {
    fn name(&self) -> &'static str {
        "Clean Versions"
    }

    fn after(
        &mut self,
        step: &Step<Chain>,
        _world: WorldRef<'_, Station>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            if let Note::Stable { place, .. } | Note::Recovered { through: place } = note {
                self.processed = self.processed.max(*place);
            }
            let Note::AnsweredVersion { operation, version, .. } = note else { continue };
            self.is_checked = true;
            if *version <= self.processed {
                continue;
            }
            return Err(Violation {
                rule: "Clean Versions",
                source: "Terrace & Freedman 2009, §2.3",
                facts: vec![
                    format!("the tail has processed up to {:#}", self.processed),
                    format!(
                        "{id} answered {operation} with the version of {version:#} at {}",
                        step.when()
                    ),
                ],
                nodes: vec![id],
            });
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Station>) -> Option<String> {
        (!self.is_checked).then(|| "no query was answered with a version, as in CRAQ".into())
    }
}
