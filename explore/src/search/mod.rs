//! The search: the states to examine, the states found, and the results of the properties.

mod frontier;
mod graph;
pub(crate) mod parallel;
mod plain;
mod revisiting;

use std::sync::atomic::{AtomicBool, Ordering};

use crate::explorer::{Explorer, Order, Progress, Refusal};
use crate::model::{Demand, Model, Property};
use crate::report::{Bound, Finding, Judged, Report, ReportOf};
use crate::table::Id;
use crate::visited::Visited;
use frontier::Frontier;
use graph::Graph;

/// Selects states whose paths are wanted.
type Selector<'e, M> = Option<&'e mut dyn FnMut(&<M as Model>::State) -> bool>;
/// The report, all states, and the selected ones.
pub(crate) type Searched<'m, M> = (ReportOf<M>, Visited<'m, M>, Vec<Id>);

/// Explores with the options of `explorer`, which must have been checked.
pub(crate) fn run<'e, 'm, M: Model>(
    explorer: &'e Explorer<'m, M>,
    selects: Selector<'e, M>,
) -> Result<Searched<'m, M>, Refusal> {
    let mut search = Search { selects, ..Search::new(explorer) };
    if explorer.looks_again() {
        revisiting::run(&mut search);
    } else {
        plain::run(&mut search);
    }
    Ok((search.finish()?, search.visited, search.selected))
}

#[inline]
fn is_set(flag: Option<&AtomicBool>) -> bool {
    flag.is_some_and(|flag| flag.load(Ordering::Relaxed))
}

/// A state to be examined.
#[derive(Debug)]
pub(crate) struct Waiting<S> {
    pub(crate) state: S,
    pub(crate) id: Id,
    pub(crate) depth: u32,
}

/// A search in progress.
pub(crate) struct Search<'e, 'm, M: Model> {
    pub(crate) explorer: &'e Explorer<'m, M>,
    pub(crate) model: &'m M,
    pub(crate) visited: Visited<'m, M>,
    frontier: Frontier<Waiting<M::State>>,
    /// Examined states whose memory can be reused.
    spares: Vec<M::State>,
    properties: Vec<Property<M>>,
    /// The undecided properties that a single state can decide.
    open: Vec<usize>,
    /// The state that decided each property.
    decided: Vec<Option<Id>>,
    /// Only stored if a property must eventually become true.
    pub(crate) graph: Option<Graph>,
    pub(crate) generated: u64,
    pub(crate) transitions: u64,
    pub(crate) terminal: u64,
    pub(crate) depth: u32,
    pub(crate) bound: Option<Bound>,
    is_stopped: bool,
    selects: Selector<'e, M>,
    selected: Vec<Id>,
}

/// The number of new states between two calls of the listener.
const HEARD: u32 = 1 << 12;
/// The largest number of spare states.
const SPARES: usize = 1 << 10;

impl<'e, 'm, M: Model> Search<'e, 'm, M> {
    fn new(explorer: &'e Explorer<'m, M>) -> Self {
        let properties = explorer.model.properties();
        let eventual: Vec<_> = (0..properties.len())
            .filter(|index| properties[*index].demand == Demand::Eventually)
            .collect();
        Self {
            explorer,
            model: explorer.model,
            visited: Visited::new(explorer),
            frontier: Frontier::new(),
            spares: Vec::new(),
            open: (0..properties.len()).filter(|index| !eventual.contains(index)).collect(),
            decided: vec![None; properties.len()],
            properties,
            graph: (!eventual.is_empty()).then(|| Graph::new(eventual)),
            generated: 0,
            transitions: 0,
            terminal: 0,
            depth: 0,
            bound: None,
            is_stopped: false,
            selects: None,
            selected: Vec::new(),
        }
    }

    /// The next state to examine; `None` if the search is over.
    #[inline]
    pub(crate) fn pop(&mut self) -> Option<Waiting<M::State>> {
        if self.is_stopped {
            return None;
        }
        match self.explorer.order {
            Order::Breadth => self.frontier.pop_first(),
            Order::Depth => self.frontier.pop_last(),
        }
    }

    pub(crate) const fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    /// Queues a copy of `state`. Afterwards, the content of `state` is unspecified.
    #[inline]
    pub(crate) fn push(&mut self, state: &mut M::State, id: Id, depth: u32) {
        let state = match self.spares.pop() {
            Some(spare) => std::mem::replace(state, spare),
            None => state.clone(),
        };
        self.depth = self.depth.max(depth);
        self.frontier.push(Waiting { state, id, depth });
    }

    /// Recycles an examined state.
    #[inline]
    pub(crate) fn reuse(&mut self, state: M::State) {
        if std::mem::needs_drop::<M::State>() && self.spares.len() < SPARES {
            self.spares.push(state);
        }
    }

    /// Stops the search for this reason.
    pub(crate) const fn stop(&mut self, bound: Bound) {
        self.bound = Some(bound);
        self.is_stopped = true;
    }

    /// Records that something was left out, and continues.
    #[inline]
    pub(crate) const fn leave_out(&mut self, bound: Bound) {
        if self.bound.is_none() {
            self.bound = Some(bound);
        }
    }

    /// Whether the new state `id` exceeds the limit.
    #[inline]
    pub(crate) const fn is_full(&mut self, id: Id) -> bool {
        if id < self.explorer.max_states {
            return false;
        }
        self.stop(Bound::States(self.explorer.max_states as u64));
        true
    }

    /// Whether the search must stop before its next transition.
    #[inline]
    pub(crate) fn is_spent(&self) -> bool {
        self.transitions >= self.explorer.max_transitions || is_set(self.explorer.interrupt)
    }

    /// Stops a search that [is spent](Self::is_spent) after it has found so many states.
    #[cold]
    pub(crate) fn stop_early(&mut self, states: usize) {
        if is_set(self.explorer.interrupt) {
            self.graph = None;
        }
        self.stop(Bound::States(states as u64 - 1));
    }

    /// Checks the undecided properties in a new state.
    #[inline]
    pub(crate) fn judge(&mut self, state: &M::State, id: Id) {
        if id.is_multiple_of(HEARD) {
            self.tell(id);
        }
        if self.selects.as_mut().is_some_and(|selects| selects(state)) {
            self.selected.push(id);
        }
        let mut has_news = false;
        for index in &self.open {
            if self.properties[*index].is_decided_by(self.model, state) {
                self.decided[*index] = Some(id);
                has_news = true;
            }
        }
        if has_news {
            self.take_note();
        }
        if let Some(graph) = &mut self.graph {
            graph.add(|index| (self.properties[index].holds)(self.model, state));
        }
    }

    #[cold]
    fn tell(&self, newest: Id) {
        if let Some(listener) = self.explorer.listener {
            let states = u64::from(newest) + 1;
            (listener.0)(Progress { states, transitions: self.transitions, depth: self.depth });
        }
    }

    #[cold]
    fn take_note(&mut self) {
        let is_violated = self.open.iter().any(|index| {
            self.decided[*index].is_some() && self.properties[*index].demand == Demand::Always
        });
        let decided = &self.decided;
        self.open.retain(|index| decided[*index].is_none());
        if self.explorer.is_thorough {
            return;
        }
        if is_violated {
            self.stop(Bound::Violation);
        } else if self.open.is_empty() && self.graph.is_none() {
            self.stop(Bound::Decided);
        }
    }

    fn finish(&mut self) -> Result<ReportOf<M>, Refusal> {
        if self.visited.len() == 0 {
            return Err(Refusal::NoInitialState);
        }
        let mut judged = Vec::new();
        for (index, property) in std::mem::take(&mut self.properties).into_iter().enumerate() {
            let finding = self.finding(index, property.demand)?;
            judged.push(Judged { property: property.name, demand: property.demand, finding });
        }
        Ok(Report {
            states: (self.visited.len() as u64).min(u64::from(self.explorer.max_states)),
            transitions: self.transitions,
            generated: self.generated,
            terminal: self.terminal,
            depth: self.depth,
            bound: self.bound,
            collisions: self.visited.collisions(),
            judged,
        })
    }

    fn finding(
        &mut self,
        index: usize,
        demand: Demand,
    ) -> Result<Finding<M::State, M::Action>, Refusal> {
        let path = match (self.decided[index], &self.graph) {
            (Some(id), _) => Some(self.visited.path_to(id)?),
            (None, Some(graph)) => match graph.counterexample(index, &self.visited) {
                Some(lasso) => {
                    let mut path = self.visited.replay(&lasso.ids, &lasso.choices)?;
                    path.repeats_from = lasso.repeats_from;
                    Some(path)
                }
                None => None,
            },
            (None, None) => None,
        };
        Ok(match (path, self.bound, demand) {
            (Some(path), _, Demand::Always | Demand::Eventually) => Finding::Violated(Some(path)),
            (Some(path), _, Demand::Sometimes) => Finding::Holds(Some(path)),
            (None, Some(bound), _) => Finding::Unknown(bound),
            (None, None, Demand::Always | Demand::Eventually) => Finding::Holds(None),
            (None, None, Demand::Sometimes) => Finding::Violated(None),
        })
    }
}
