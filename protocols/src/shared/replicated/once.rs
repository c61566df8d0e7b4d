//! Exactly once.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{
    Changes, ClientId, EventTime, Monitor, NodeId, OperationId, Step, Violation, WorldRef,
};

use crate::shared::kv::Command;

use super::ghost::Ghost;
use super::{Milestone, Replica};

/// Exactly Once: even if a client retries an operation or the network duplicates messages, the operation takes effect
/// once, at one position of the log, and every node executes it only there.
///
/// It does not apply to nodes that execute different logs, because that violates another rule.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct ExactlyOnce {
    ghost: Ghost,
    effects: Effects,
}

/// The position at which each operation took effect, by client and by hundreds of numbers, so that copies of a long run
/// share almost everything.
#[derive(Clone, Debug, Default, Serialize)]
struct Effects(BTreeMap<(ClientId, u64), Arc<BTreeMap<u64, u64>>>);

impl Effects {
    const HUNDRED: u64 = 128;

    fn get(&self, id: OperationId) -> Option<u64> {
        self.0.get(&(id.client, id.number / Self::HUNDRED))?.get(&id.number).copied()
    }

    fn insert_first(&mut self, id: OperationId, position: u64) {
        let hundred = self.0.entry((id.client, id.number / Self::HUNDRED)).or_default();
        Arc::make_mut(hundred).entry(id.number).or_insert(position);
    }
}

impl ExactlyOnce {
    const NAME: &'static str = "Exactly Once";

    /// Before the first command.
    pub(crate) fn new() -> Self {
        Self::default()
    }

    fn violation(facts: Vec<String>, nodes: Vec<NodeId>) -> Violation {
        Violation { rule: Self::NAME, source: "dissertation, §6.3", facts, nodes }
    }

    /// `by` executed `command` at `position`, first of all or later.
    fn executes(
        &mut self,
        (position, command, took_effect): (u64, &Command, bool),
        by: NodeId,
        at: EventTime,
    ) -> Result<(), Violation> {
        let says = |who: NodeId, when: EventTime, did: bool| {
            let what = if did { "executed" } else { "passed over" };
            format!("{who} {what} {} at position {position} at {when}", command.words())
        };
        if let Some(first) = self.ghost.first(position) {
            if first.command == *command && first.took_effect != took_effect {
                let facts =
                    vec![says(first.by, first.at, first.took_effect), says(by, at, took_effect)];
                return Err(Self::violation(facts, vec![first.by, by]));
            }
            return Ok(());
        }
        if position != self.ghost.end() + 1 {
            return Ok(()); // Over a gap: the order is broken.
        }
        let due = self.ghost.execute(command, by, at);
        let Some(id) = command.operation() else { return Ok(()) };
        let earlier = self.effects.get(id).map(|place| {
            let first = self.ghost.first(place);
            first.map_or(String::new(), |first| {
                format!("{} executed {id} at position {place} at {}", first.by, first.at)
            })
        });
        if took_effect {
            self.effects.insert_first(id, position);
        }
        match earlier {
            Some(earlier) if took_effect => {
                Err(Self::violation(vec![earlier, says(by, at, true)], vec![by]))
            }
            None if due.took_effect != took_effect => {
                let what = if due.took_effect { "to be executed" } else { "to be passed over" };
                let session = format!("by its client's session, {id} was {what}");
                Err(Self::violation(vec![session, says(by, at, took_effect)], vec![by]))
            }
            Some(_) | None => Ok(()),
        }
    }
}

impl<N: Replica> Monitor<N> for ExactlyOnce {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES
    }

    fn after(
        &mut self,
        step: &Step<N::Protocol>,
        _world: WorldRef<'_, N>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            match N::milestone(note) {
                Some(Milestone::Executed { position, command, took_effect }) => {
                    self.executes((position, command, took_effect), id, step.when())?;
                }
                Some(Milestone::Installed { .. }) | None => {}
            }
        }
        Ok(())
    }
}
