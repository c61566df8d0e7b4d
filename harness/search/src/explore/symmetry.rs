//! Symmetry: states that differ only by a permutation of nodes that are alike count as one.
//!
//! Nodes are alike if exchanging their ids does not change the initial state. Three such nodes have
//! six permutations. A permutation moves the nodes, and renames the ids in their fields and
//! messages. Exchanging n1 and n2 turns each of these states into the other:
//!
//! ```text
//! n1: candidate      n2: voted for n1   n3: idle
//! n1: voted for n2   n2: candidate      n3: idle
//! ```
//!
//! So both have the same six digests, and the smallest of these stands for both.
//!
//! That is wrong if the protocol compares ids or calculates with them. If a node may vote only for
//! a lower id, the second state cannot occur. This cannot be seen from outside, so it is
//! [tested](Nodes::alike): the same steps are taken with exchanged ids, and must give the same
//! states with exchanged ids.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

use orrery_explore::{Fingerprint, Model};
use orrery_sim::{Digest, Node, NodeId, Value};
use thiserror::Error;

use super::action::{Action, Event};
use super::state::NodesState;
use super::{Nodes, Wire};

/// The largest number of nodes. With more, there are too many permutations.
const NODES: usize = 6;
/// How many states are compared for each tested permutation.
const TRIED: usize = 300;

/// Why no nodes are alike.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum NotAlike {
    /// There are too many permutations to compare.
    #[error("states of more than {NODES} nodes are not compared under other names")]
    TooMany,
    /// No two nodes are alike.
    #[error(
        "no two nodes are symmetric at the start: each has a configuration, a disk or messages of its own, or a predicate may tell it apart"
    )]
    None,
    /// The protocol or a monitor distinguishes the nodes.
    #[error(
        "the nodes start symmetric but do not stay symmetric: with {names} exchanged, `{action}` has a different result. \
         The protocol, or a monitor, compares names or counts by them"
    )]
    ToldApart {
        /// The nodes that were exchanged.
        names: String,
        /// The action after which the states differed.
        action: String,
    },
}

/// A permutation: the new ids of all nodes, that of `n1` first.
type Naming = Vec<NodeId>;

/// The digests under each permutation, by the part and its own digest.
type Prints = BTreeMap<(u32, u128), Rc<[u128]>>;

/// The permutations that do not change the initial state.
pub(super) struct Symmetry {
    /// The first one is the identity.
    namings: Vec<Naming>,
    /// The digests of parts of states under each permutation, by the owner of the part and the part's own digest.
    prints: RefCell<Prints>,
}

impl Symmetry {
    /// All permutations of `count` nodes.
    fn new(count: usize) -> Self {
        let mut namings = vec![Naming::new()];
        for _ in 0..count {
            let longer = namings.iter().flat_map(|naming| {
                let left = NodeId::all(count as u32).filter(|id| !naming.contains(id));
                left.map(|id| naming.iter().copied().chain([id]).collect::<Naming>())
            });
            namings = longer.collect();
        }
        Self { namings, prints: RefCell::default() }
    }

    fn prints(&self, whose: u32, digest: u128, tree: impl FnOnce() -> Value) -> Rc<[u128]> {
        let known = self.prints.borrow().get(&(whose, digest)).map(Rc::clone);
        known.unwrap_or_else(|| {
            let tree = tree();
            let print = |naming: &Naming| renamed(&tree, naming);
            let prints: Rc<[u128]> = self.namings.iter().map(print).collect();
            self.prints.borrow_mut().insert((whose, digest), Rc::clone(&prints));
            prints
        })
    }
}

fn renamed(tree: &Value, naming: &Naming) -> u128 {
    let mut digest = Digest::default();
    tree.feed_renamed(&mut digest, &|id| naming.get(id.index()).copied().unwrap_or(id));
    digest.bits()
}

/// Marks a message, which belongs to no node.
const WIRE: u32 = 0;
/// Marks what clients and monitors know.
const OUTSIDE: u32 = u32::MAX;

impl<N: Node + Clone + 'static> Nodes<N> {
    /// Treats states as equal if they differ only by a permutation of nodes that are alike, if the explorer has
    /// [`symmetry`](orrery_explore::Explorer::symmetry) switched on. Nodes are alike if their ids can be exchanged in
    /// the initial state without a difference.
    ///
    /// # Errors
    /// If no nodes are alike, or if a test of some hundred states shows that the protocol or a monitor distinguishes
    /// them.
    pub fn alike(mut self) -> Result<Self, NotAlike> {
        if NODES < self.sites.len() {
            return Err(NotAlike::TooMany);
        }
        let mut symmetry = Symmetry::new(self.sites.len());
        symmetry.namings.retain(|naming| {
            naming
                .iter()
                .zip(1..)
                .all(|(new, old)| self.groups.of(*new) == self.groups.of(NodeId(old)))
        });
        for first in self.initial() {
            let prints = self.prints(&symmetry, &first);
            let mut alike = prints.iter().map(|print| *print == prints[0]);
            symmetry.namings.retain(|_| alike.next() == Some(true));
            symmetry.prints.get_mut().clear();
        }
        if symmetry.namings.len() == 1 {
            return Err(NotAlike::None);
        }
        self.try_out(&symmetry)?;
        self.symmetry = Some(symmetry);
        Ok(self)
    }

    /// The smallest digest of the state under any permutation. It is the same for all states that differ only by a
    /// permutation.
    pub(super) fn representative(&self, state: &NodesState<N>) -> Option<u128> {
        let symmetry = self.symmetry.as_ref()?;
        self.prints(symmetry, state).into_iter().min()
    }

    /// The digests of a state under each permutation.
    fn prints(&self, symmetry: &Symmetry, state: &NodesState<N>) -> Vec<u128> {
        let sites = state.sites.iter().zip(1..);
        let sites: Vec<_> = sites
            .map(|(placed, id)| symmetry.prints(id, placed.digest, || placed.site.tree()))
            .collect();
        let letters = state.wire.iter();
        let letters: Vec<_> = letters
            .map(|letter| symmetry.prints(WIRE, letter.digest, || Value::whole(&letter.message)))
            .collect();
        let answers = state.answers.iter().flatten();
        let mut known: Vec<_> = answers
            .map(|answer| symmetry.prints(OUTSIDE, answer.digest, || answer.tree()))
            .collect();
        known.extend(
            state
                .judged
                .iter()
                .map(|judged| symmetry.prints(OUTSIDE, judged.digest, || judged.tree())),
        );
        let print = |(place, naming): (usize, &Naming)| {
            let mut digest = Digest::default();
            let mut placed: Vec<_> = naming.iter().zip(&sites).collect();
            placed.sort_unstable_by_key(|(id, _)| **id);
            for (_, prints) in placed {
                feed(&mut digest, prints[place]);
            }
            let mut wire: Vec<_> = state.wire.iter().zip(&letters).enumerate().collect();
            let name = |id: NodeId| naming[id.index()];
            wire.sort_unstable_by_key(|(position, (letter, prints))| {
                let is_free = self.wire_of(letter.from, letter.to) == Wire::Unordered;
                let order = if is_free { prints[place] } else { *position as u128 };
                (name(letter.to), name(letter.from), order)
            });
            digest.word(wire.len() as u64);
            for (_, (letter, prints)) in wire {
                digest.pair(u64::from(name(letter.to).0), u64::from(name(letter.from).0));
                feed(&mut digest, prints[place]);
            }
            for prints in &known {
                feed(&mut digest, prints[place]);
            }
            let rest = Fingerprint::of(&state.rest()).bits();
            feed(&mut digest, rest);
            digest.bits()
        };
        symmetry.namings.iter().enumerate().map(print).collect()
    }

    /// Runs the same steps twice, the second time with permuted nodes. The resulting states must differ only by the
    /// permutation.
    fn try_out(&self, symmetry: &Symmetry) -> Result<(), NotAlike> {
        assert!(symmetry.namings[0].is_sorted(), "the first permutation is the identity");
        for (place, naming) in symmetry.namings.iter().enumerate().skip(1) {
            let moved = naming.iter().zip(1..).filter(|(id, number)| id.0 != *number);
            let moved: Vec<_> = moved.map(|(id, _)| *id).collect();
            // If there are transpositions, they generate all other permutations.
            let has_pairs = symmetry.namings.iter().any(is_pair);
            if has_pairs && !is_pair(naming) {
                continue;
            }
            let mut seen = BTreeSet::new();
            let mut waiting: VecDeque<_> =
                self.initial().into_iter().map(|state| (state.clone(), state)).collect();
            while let Some((one, other)) = waiting.pop_front().filter(|_| seen.len() < TRIED) {
                for (action, next) in self.successors(&one) {
                    let wanted = print_of(&action, naming);
                    let mut same = self.successors(&other).into_iter();
                    let same =
                        same.find(|(action, _)| print_of(action, &symmetry.namings[0]) == wanted);
                    let twin = same.map(|(_, twin)| twin).filter(|twin| {
                        self.prints(symmetry, &next)[place] == self.prints(symmetry, twin)[0]
                    });
                    let Some(twin) = twin else {
                        let names = format!("{moved:?}");
                        return Err(NotAlike::ToldApart { names, action: format!("{action:?}") });
                    };
                    if seen.insert(Fingerprint::of(&next)) {
                        waiting.push_back((next, twin));
                    }
                }
            }
        }
        Ok(())
    }

    fn successors(&self, state: &NodesState<N>) -> Vec<(Action<N::Protocol>, NodesState<N>)> {
        let mut actions = Vec::new();
        self.actions(state, &mut actions);
        let step = |action: Action<N::Protocol>| {
            let mut next = state.clone();
            self.step(&mut next, &action);
            (action, next)
        };
        actions.into_iter().map(step).collect()
    }
}

fn feed(digest: &mut Digest, print: u128) {
    digest.pair(print as u64, (print >> 64) as u64);
}

/// Whether a permutation exchanges two nodes and leaves all others in place.
fn is_pair(naming: &Naming) -> bool {
    naming.iter().zip(1..).filter(|(id, number)| id.0 != *number).count() == 2
}

/// The digest of an action under a permutation.
fn print_of<P: orrery_sim::Protocol>(action: &Action<P>, naming: &Naming) -> u128 {
    let (kind, from, content) = match &action.event {
        Event::Deliver { from, message } => (0, Some(*from), Value::whole(message)),
        Event::Duplicate { from, message } => (1, Some(*from), Value::whole(message)),
        Event::Drop { from, message } => (2, Some(*from), Value::whole(message)),
        Event::Timer(timer) => (3, None, Value::whole(timer)),
        Event::Synced => (4, None, Value::Null),
        Event::Ask(number) => (5, None, Value::of(number)),
        Event::Crash => (6, None, Value::Null),
        Event::Start { survivors } => (7, None, Value::of(survivors)),
    };
    let whole = vec![
        Value::Int(kind),
        Value::of(&action.node),
        Value::of(&from),
        content,
        Value::of(&action.drawn),
    ];
    renamed(&Value::List(whole), naming)
}
