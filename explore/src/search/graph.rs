//! The graph of states, which is stored if a property must eventually become true, and the search for paths on which it
//! does not.

use crate::model::Model;
use crate::table::Id;
use crate::visited::Visited;

/// The successors of each state, and whether each property that must become true is true there.
#[derive(Clone, Debug)]
pub(crate) struct Graph {
    /// The indexes of these properties.
    properties: Vec<usize>,
    /// For each state and each of these properties, whether it is true.
    goals: Vec<bool>,
    /// The successors of all states, in the order of their actions; `None` for a successor outside of the boundary.
    targets: Vec<Option<Id>>,
    /// The range of each state's successors in `targets`; `None` for states whose actions were not taken.
    ranges: Vec<Option<(u64, u64)>>,
    /// The start of the current state's successors.
    begin: u64,
}

/// A path on which a property never becomes true.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lasso {
    /// The states on the path. If it is infinite, the last state equals the one at `repeats_from`.
    pub(crate) ids: Vec<Id>,
    /// The index of the initial state, then the indexes of the actions.
    pub(crate) choices: Vec<u32>,
    /// The position at which the infinite path continues after its end; `None` if the path ends in a state without
    /// actions.
    pub(crate) repeats_from: Option<usize>,
}

/// The state of a node in the depth-first search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Colour {
    Unseen,
    OnPath,
    /// Every path from it reaches the goal, or a state whose actions were not taken.
    Done,
}

impl Graph {
    pub(crate) const fn new(properties: Vec<usize>) -> Self {
        Self { properties, goals: Vec::new(), targets: Vec::new(), ranges: Vec::new(), begin: 0 }
    }

    /// Adds the next state.
    pub(crate) fn add(&mut self, mut holds: impl FnMut(usize) -> bool) {
        self.goals.extend(self.properties.iter().map(|index| holds(*index)));
        self.ranges.push(None);
    }

    /// Starts the successors of the current state.
    pub(crate) const fn begin(&mut self) {
        self.begin = self.targets.len() as u64;
    }

    /// Adds a successor of the current state.
    pub(crate) fn edge(&mut self, target: Option<Id>) {
        self.targets.push(target);
    }

    /// Assigns the successors since [`begin`](Self::begin) to the state `id`.
    pub(crate) fn end(&mut self, id: Id) {
        self.ranges[id as usize] = Some((self.begin, self.targets.len() as u64));
    }

    /// A path from an initial state on which the property never becomes true, if one was found. It either returns to
    /// one of its states or ends in a state without actions.
    pub(crate) fn counterexample<M: Model>(
        &self,
        property: usize,
        visited: &Visited<'_, M>,
    ) -> Option<Lasso> {
        let column = self.properties.iter().position(|index| *index == property)?;
        let is_goal = |id: Id| self.goals[id as usize * self.properties.len() + column];
        let mut colours = vec![Colour::Unseen; self.ranges.len()];
        let mut roots = (0..self.ranges.len() as Id)
            .filter_map(|id| visited.initial_choice(id).map(|choice| (id, choice)));
        roots.find_map(|(root, choice)| self.search(root, choice, &is_goal, &mut colours))
    }

    /// The successors of `id`; `None` if its actions were not taken.
    fn targets_of(&self, id: Id) -> Option<&[Option<Id>]> {
        self.ranges[id as usize].map(|(from, to)| &self.targets[from as usize..to as usize])
    }

    fn search(
        &self,
        root: Id,
        choice: u32,
        is_goal: &impl Fn(Id) -> bool,
        colours: &mut [Colour],
    ) -> Option<Lasso> {
        if is_goal(root) || colours[root as usize] != Colour::Unseen {
            return None;
        }
        colours[root as usize] = Colour::OnPath;
        // Each state on the path, with the choice that led to it and the number of successors already followed.
        let mut path = vec![(root, choice, 0_usize)];
        while let Some((id, _, followed)) = path.last_mut() {
            let (id, at) = (*id, *followed);
            *followed += 1;
            let targets = self.targets_of(id);
            if targets.is_some_and(<[_]>::is_empty) {
                return Some(lasso(&path, None));
            }
            let Some(target) = targets.and_then(|targets| targets.get(at)) else {
                colours[id as usize] = Colour::Done;
                path.pop();
                continue;
            };
            let Some(target) = *target else { continue };
            if is_goal(target) {
                continue;
            }
            match colours[target as usize] {
                Colour::Done => {}
                Colour::Unseen => {
                    colours[target as usize] = Colour::OnPath;
                    path.push((target, at as u32, 0));
                }
                Colour::OnPath => {
                    let back = path.iter().position(|(other, _, _)| *other == target);
                    path.push((target, at as u32, 0));
                    return Some(lasso(&path, back));
                }
            }
        }
        None
    }
}

fn lasso(path: &[(Id, u32, usize)], repeats_from: Option<usize>) -> Lasso {
    Lasso {
        ids: path.iter().map(|(id, _, _)| *id).collect(),
        choices: path.iter().map(|(_, choice, _)| *choice).collect(),
        repeats_from,
    }
}
