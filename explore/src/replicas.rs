//! How the threads of a search get their models.

use crate::model::Model;

/// Gives each further thread of [`Explorer::run_with_replicas`](crate::Explorer::run_with_replicas) a model of its own. Neither
/// these models nor their states leave their thread.
pub trait Replicas<M: Model>: Sync {
    /// What the caller learns about a state.
    type Summary: Send;

    /// Makes a model that behaves exactly like the explorer's, and calls `search` with it. If it does not call `search`, the
    /// other threads do the work.
    fn with_model(&self, search: &mut dyn FnMut(&M));

    /// Summarizes a new state, on any thread. `None` if the state is of no interest.
    fn summarize(&self, _model: &M, _state: &M::State) -> Option<Self::Summary> {
        None
    }
}

/// All threads use this model.
pub(crate) struct SharedModel<'m, M>(pub(crate) &'m M);

impl<M: Model + Sync> Replicas<M> for SharedModel<'_, M> {
    type Summary = ();

    fn with_model(&self, search: &mut dyn FnMut(&M)) {
        search(self.0);
    }
}

/// Each thread calls this function for its model.
pub(crate) struct Factory<F>(pub(crate) F);

impl<M: Model, F: Fn() -> M + Sync> Replicas<M> for Factory<F> {
    type Summary = ();

    fn with_model(&self, search: &mut dyn FnMut(&M)) {
        search(&self.0());
    }
}
