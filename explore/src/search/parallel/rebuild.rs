//! Rebuilds the states of another thread from their paths.

use crate::model::Model;
use crate::pieces::Pieces;
use crate::table::Id;
use crate::visited::Origin;

/// A state on the last path.
struct Ancestor<M: Model> {
    id: Id,
    state: M::State,
    /// Empty until they are needed.
    actions: Vec<M::Action>,
}

/// Remembers the last path. States with consecutive ids share most of theirs.
pub(super) struct Rebuilder<M: Model> {
    pub initial: Vec<M::State>,
    path: Vec<Ancestor<M>>,
}

impl<M: Model> Rebuilder<M> {
    pub(super) fn new(model: &M) -> Self {
        Self { initial: model.initial(), path: Vec::new() }
    }

    /// The state `id`, which has this depth. `None` if the model lacks an action of its path.
    pub(super) fn state(
        &mut self,
        model: &M,
        origins: &Pieces<Origin>,
        mut id: Id,
        depth: u32,
    ) -> Option<M::State> {
        let mut missing = Vec::new();
        let mut common = depth as usize + 1;
        while common > 0 && self.path.get(common - 1).is_none_or(|known| known.id != id) {
            missing.push(id);
            id = origins[id as usize].parent;
            common -= 1;
        }
        self.path.truncate(common);
        for id in missing.into_iter().rev() {
            let state = self.successor(model, origins[id as usize].choice as usize)?;
            self.path.push(Ancestor { id, state, actions: Vec::new() });
        }
        self.path.pop().map(|last| last.state)
    }

    fn successor(&mut self, model: &M, choice: usize) -> Option<M::State> {
        let Some(parent) = self.path.last_mut() else { return self.initial.get(choice).cloned() };
        if parent.actions.is_empty() {
            model.actions(&parent.state, &mut parent.actions);
        }
        let mut state = parent.state.clone();
        model.step(&mut state, parent.actions.get(choice)?);
        Some(state)
    }
}
