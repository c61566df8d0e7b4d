//! A replica's state equals the replay of its log.

use std::fmt::Display;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Changes, Monitor, NodeId, Sequence, Step, Violation, WorldRef};

use crate::shared::kv::Store;

use super::ghost::Ghost;
use super::{Milestone, Replica};

/// State Equals Replay: the state after position *p*, with values and sessions, equals the result
/// of executing commands 1 to *p*. This also holds if a node restored a snapshot.
///
/// States are compared at every 64th position, whenever one is taken over, and at the end of the run.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct StateEqualsReplay {
    ghost: Ghost,
    /// The states after [`StateEqualsReplay::SPACING`] commands, twice as many and so on. They are
    /// shared, because a sequence copies its last elements when it grows.
    copies: Sequence<Arc<Store>>,
}

impl StateEqualsReplay {
    const NAME: &'static str = "State Equals Replay";
    /// How many commands a node executes between two checks of its state.
    const SPACING: u64 = 64;

    /// Before the first command.
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// The state after the command at `position`, if that has been executed.
    fn state_after(&self, position: u64) -> Option<Store> {
        if self.ghost.end() == position {
            return Some(self.ghost.state().clone());
        }
        let copies = position / Self::SPACING;
        let mut state = match usize::try_from(copies).ok()?.checked_sub(1) {
            Some(place) => Store::clone(self.copies.get(place)?),
            None => Store::default(),
        };
        for place in copies * Self::SPACING + 1..=position {
            state.execute(&self.ghost.first(place)?.command);
        }
        Some(state)
    }

    /// Compares the state of `id`. `now` is an event, or the time at which the run ends.
    fn compare<N: Replica>(
        &self,
        id: NodeId,
        node: &N,
        now: impl Display,
    ) -> Result<(), Violation> {
        let position = node.executed();
        let Some(expected) = self.state_after(position) else { return Ok(()) };
        if expected == *node.store() {
            return Ok(());
        }
        Err(Violation {
            rule: Self::NAME,
            source: "the state machine approach (Schneider 1990); dissertation, §5.1",
            facts: vec![
                format!(
                    "the commands up to position {position} make {}",
                    expected.words_unlike(node.store())
                ),
                format!("{id} has {} at {now}", node.store().words_unlike(&expected)),
            ],
            nodes: vec![id],
        })
    }
}

impl<N: Replica> Monitor<N> for StateEqualsReplay {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![Self::NAME]
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let mut is_due = false;
        for note in &step.notes {
            match N::milestone(note) {
                Some(Milestone::Executed { position, command, .. }) => {
                    if position == self.ghost.end() + 1 {
                        self.ghost.execute(command, id, step.when());
                        if position.is_multiple_of(Self::SPACING) {
                            self.copies.push(Arc::new(self.ghost.state().clone()));
                        }
                    }
                    is_due |= position.is_multiple_of(Self::SPACING);
                }
                Some(Milestone::Installed { .. }) => is_due = true,
                None => {}
            }
        }
        match world.node(id) {
            Some(node) if is_due => self.compare(id, node, step.when()),
            Some(_) | None => Ok(()),
        }
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        for (id, node) in world.up() {
            self.compare(id, node, world.now())?;
        }
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, N>) -> Option<String> {
        world.up().next().is_none().then(|| "all nodes are down at the end".into())
    }
}
