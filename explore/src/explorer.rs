//! The options of an exploration, and the errors that prevent one.

use std::fmt;
use std::sync::atomic::AtomicBool;

use thiserror::Error;

use crate::model::{Demand, Model};
use crate::replicas::{Factory, Replicas, SharedModel};
use crate::report::{Path, ReportOf};
use crate::search;
use crate::search::parallel::{self, BlockStore};

/// A path that was repeated from its initial state.
type Replayed<M> = Result<Path<<M as Model>::State, <M as Model>::Action>, Refusal>;

/// The order in which states are examined.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Order {
    /// Breadth-first. Counterexamples are as short as possible.
    #[default]
    Breadth,
    /// Depth-first. Far fewer states wait in memory.
    Depth,
}

/// The progress of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The number of states found so far.
    pub states: u64,
    /// The number of actions taken so far.
    pub transitions: u64,
    /// The number of actions on the longest path so far.
    pub depth: u32,
}

/// Receives the progress of a search.
#[derive(Clone, Copy)]
pub(crate) struct Listener<'m>(pub(crate) &'m dyn Fn(Progress));

impl fmt::Debug for Listener<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("somebody")
    }
}

/// Explores a model.
#[derive(Debug)]
pub struct Explorer<'m, M> {
    pub(crate) model: &'m M,
    pub(crate) order: Order,
    pub(crate) max_depth: Option<u32>,
    pub(crate) max_states: u32,
    pub(crate) max_transitions: u64,
    pub(crate) interrupt: Option<&'m AtomicBool>,
    threads: usize,
    pub(crate) has_symmetry: bool,
    pub(crate) is_audit: bool,
    pub(crate) is_thorough: bool,
    pub(crate) listener: Option<Listener<'m>>,
}

impl<M> Clone for Explorer<'_, M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M> Copy for Explorer<'_, M> {}

/// Why a model cannot be explored with these options.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Refusal {
    /// The model has no initial state.
    #[error(
        "the model has no initial state: `Model::initial` must give at least one, within its boundary"
    )]
    NoInitialState,
    /// A cycle in the reduced graph need not be a cycle in the full graph, and vice versa.
    #[error("`eventually {0}` needs the whole graph: explore without symmetry")]
    EventuallyReduced(String),
    /// A state may first be reached on a long path, which is cut off, and later on a short one.
    #[error(
        "`eventually {0}` cannot be judged depth-first under a depth bound: explore breadth-first"
    )]
    EventuallyDepthFirst(String),
    /// If a state is reached again on a shorter path, its paths would mix up the processes.
    #[error("symmetry cannot be used depth-first with a depth bound: explore breadth-first")]
    SymmetryDepthFirst,
    /// Repeating the actions of a path led to other states.
    #[error(
        "the same actions led to a different state when they were repeated: `initial`, `actions` and `step` must be \
             functions of their arguments"
    )]
    Impure,
}

impl<'m, M: Model> Explorer<'m, M> {
    /// Explores breadth-first, without bounds and symmetry, up to the first violation.
    pub const fn new(model: &'m M) -> Self {
        Self {
            model,
            order: Order::Breadth,
            max_depth: None,
            max_states: u32::MAX - 1,
            max_transitions: u64::MAX,
            interrupt: None,
            threads: 0,
            has_symmetry: false,
            is_audit: false,
            is_thorough: false,
            listener: None,
        }
    }

    /// Sets the order in which states are examined.
    #[must_use]
    pub const fn order(mut self, order: Order) -> Self {
        self.order = order;
        self
    }

    /// Limits paths to `depth` actions. All states within that distance are found, also depth-first: a state that is
    /// reached again on a shorter path is examined again.
    #[must_use]
    pub const fn max_depth(mut self, depth: u32) -> Self {
        self.max_depth = Some(depth);
        self
    }

    /// Limits the number of different states. The largest possible limit is 2^32 - 2.
    #[must_use]
    pub const fn max_states(mut self, states: u32) -> Self {
        self.max_states = if states == u32::MAX { u32::MAX - 1 } else { states };
        self
    }

    /// Limits the number of actions taken. A search that reaches the limit reports [`Bound::States`](crate::Bound::States), with a
    /// number that the model's states are known to exceed.
    #[must_use]
    pub const fn max_transitions(mut self, transitions: u64) -> Self {
        self.max_transitions = transitions;
        self
    }

    /// Stops the search when `flag` is set, for example by a limit on time or memory. It reports the same bound as
    /// [`max_transitions`](Self::max_transitions), and does not look for cycles.
    #[must_use]
    pub const fn interrupt(mut self, flag: &'m AtomicBool) -> Self {
        self.interrupt = Some(flag);
        self
    }

    /// Treats states as equal if they differ only by a permutation of interchangeable processes
    /// ([`Model::canonicalize`]). Properties must not distinguish these processes.
    #[must_use]
    pub const fn symmetry(mut self, is_on: bool) -> Self {
        self.has_symmetry = is_on;
        self
    }

    /// Keeps all states and compares them, so that two states with the same fingerprint are both examined, and
    /// [counted](crate::Report::collisions). Without an audit, the probability that any two of n states share a 128-bit
    /// fingerprint is about n^2 / 2^129: one in 10^22 for 10^8 states. This assumes that the states' `Hash` covers
    /// everything that distinguishes them, which an audit of a smaller instance can confirm.
    #[must_use]
    pub const fn audit(mut self, is_on: bool) -> Self {
        self.is_audit = is_on;
        self
    }

    /// Continues after a violation, and after all properties are decided, until everything was examined.
    #[must_use]
    pub const fn thorough(mut self, is_on: bool) -> Self {
        self.is_thorough = is_on;
        self
    }

    /// Calls `listener` with the progress after every few thousand new states.
    #[must_use]
    pub const fn progress(mut self, listener: &'m dyn Fn(Progress)) -> Self {
        self.listener = Some(Listener(listener));
        self
    }

    /// Limits the threads of [`run_parallel`](Self::run_parallel) and its variants. The default, 0, means one per core.
    #[must_use]
    pub const fn threads(mut self, threads: usize) -> Self {
        self.threads = threads;
        self
    }

    /// Explores the model on the calling thread.
    ///
    /// # Errors
    /// Returns an error if the options contradict each other, or if the model violates its contract.
    pub fn run(&self) -> Result<ReportOf<M>, Refusal> {
        self.refuse()?;
        Ok(search::run(self, None)?.0)
    }

    /// Like [`run`](Self::run), and shows each new state to `selects`. Also returns the paths to the states that it selects, in
    /// the order in which they were found. A path is computed when the iterator reaches it.
    ///
    /// # Errors
    /// As there.
    pub fn run_with_paths(
        &self,
        selects: &mut dyn FnMut(&M::State) -> bool,
    ) -> Result<(ReportOf<M>, impl Iterator<Item = Replayed<M>> + use<'m, M>), Refusal> {
        self.refuse()?;
        let (report, mut visited, selected) = search::run(self, Some(selects))?;
        Ok((report, selected.into_iter().map(move |id| visited.path_to(id))))
    }

    /// Explores the model on all cores, with exactly the report of [`run`](Self::run). The model may be asked about some states
    /// beyond the one at which the search stops. Depth-first search and audits use one thread.
    ///
    /// # Errors
    /// As there.
    pub fn run_parallel(&self) -> Result<ReportOf<M>, Refusal>
    where
        M: Sync,
        M::State: Send,
    {
        if !self.allows_threads() {
            return self.run();
        }
        self.refuse()?;
        let store = BlockStore::new();
        Ok(parallel::run(self, &SharedModel(self.model), Some(&store), &mut |()| false)?.0)
    }

    /// Like [`run_parallel`](Self::run_parallel), for a model or states that cannot cross threads. Each further thread calls `make`
    /// for a model that behaves exactly like the explorer's. The threads exchange only fingerprints and paths.
    ///
    /// # Errors
    /// As there.
    pub fn run_parallel_with(&self, make: impl Fn() -> M + Sync) -> Result<ReportOf<M>, Refusal> {
        Ok(self.run_with_replicas(&Factory(make), &mut |()| false)?.0)
    }

    /// Combines [`run_parallel_with`](Self::run_parallel_with) and [`run_with_paths`](Self::run_with_paths). `selects` gets the
    /// [summaries](Replicas::summarize) of the new states, in the order in which one thread would find them.
    ///
    /// # Errors
    /// As there.
    pub fn run_with_replicas<R: Replicas<M>>(
        &self,
        replicas: &R,
        selects: &mut dyn FnMut(R::Summary) -> bool,
    ) -> Result<(ReportOf<M>, impl Iterator<Item = Replayed<M>> + use<'m, M, R>), Refusal> {
        self.refuse()?;
        let (report, mut visited, selected) = if self.allows_threads() {
            parallel::run(self, replicas, None, selects)?
        } else {
            let mut selects =
                |state: &M::State| replicas.summarize(self.model, state).is_some_and(&mut *selects);
            search::run(self, Some(&mut selects))?
        };
        Ok((report, selected.into_iter().map(move |id| visited.path_to(id))))
    }

    /// In the other searches, each step depends on the one before.
    fn allows_threads(&self) -> bool {
        self.order == Order::Breadth && !self.is_audit
    }

    pub(crate) fn thread_count(&self) -> usize {
        match self.threads {
            0 => std::thread::available_parallelism().map_or(1, usize::from),
            threads => threads,
        }
    }

    /// Whether a state is examined again when it is reached on a shorter path.
    pub(crate) const fn looks_again(&self) -> bool {
        self.max_depth.is_some() && matches!(self.order, Order::Depth)
    }

    fn refuse(&self) -> Result<(), Refusal> {
        if self.has_symmetry && self.looks_again() {
            return Err(Refusal::SymmetryDepthFirst);
        }
        let properties = self.model.properties();
        let Some(property) =
            properties.into_iter().find(|property| property.demand == Demand::Eventually)
        else {
            return Ok(());
        };
        if self.has_symmetry {
            return Err(Refusal::EventuallyReduced(property.name));
        }
        if self.looks_again() {
            return Err(Refusal::EventuallyDepthFirst(property.name));
        }
        Ok(())
    }
}
