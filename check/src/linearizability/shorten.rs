//! Shortens a window that is minimal but long, because each of its operations builds on the one
//! before: a chain of compare-and-swaps, a lock that is taken again and again.
//!
//! A *cut* is a point of the history at which all valid orders agree on the operations that have
//! taken effect and on the state. The operations after the last cut contradict that state. So those
//! before it can be replaced by a few that lead to the same state, or by the state itself.
//!
//! **Source:** the configurations are those of just-in-time linearization (Lowe, *Testing for
//! Linearizability*, 2017).

use std::collections::{BTreeMap, BTreeSet};

use crate::sorting;
use crate::table::States;

use super::consistency::Consistency;
use super::erased::{Erased, Operation, State};
use super::inquiry::Inquiry;
use super::search::{Answer, Search};
use super::visibility::{Visibility, is_over};
use super::window::Window;

/// A window of at most this many operations is shown as it is.
pub(super) const SHORT: usize = 6;

/// The most operations that lead to the state of a cut, and the most that follow it.
const LEAD: usize = 3;
const TAIL: usize = 32;

/// How many of the last cuts are tried.
const CUTS: usize = 3;

/// The most configurations at one time.
const CONFIGURATIONS: usize = 64;

/// The most steps of a search in a short window.
const STEPS: u64 = 20_000;

/// What a window leaves out before its operations.
pub(super) enum Earlier<'m> {
    /// Nothing that its contradiction depends on.
    Nothing,
    /// Operations that lead to the same state as those shown.
    Detours,
    /// Operations that lead to this state.
    State(State<'m>),
}

/// A short window.
pub(super) struct Short<'a> {
    pub(super) operations: Vec<&'a Operation>,
    pub(super) earlier: Earlier<'a>,
    /// Whether an earlier state would have explained the last response.
    pub(super) is_stale: bool,
    /// Whether it shows the operation that ended this state, or shows how every state came about.
    pub(super) shows_cause: bool,
}

impl Short<'_> {
    /// Returns whether no other window would be much easier to understand.
    pub(super) const fn is_good(&self) -> bool {
        self.is_stale && self.shows_cause && self.operations.len() <= SHORT
    }
}

/// Returns the best short window for `operations`, which contradict each other from the response of
/// `last` on. `minimal` is a part of them that does so too, or empty.
pub(super) fn shorten<'a>(
    model: &'a dyn Erased,
    (operations, minimal): (&[&'a Operation], &[&'a Operation]),
    last: &'a Operation,
    inquiry: &Inquiry<'_>,
) -> Option<Short<'a>> {
    let visibility = Visibility::new(model, operations);
    let shortener = Shortener { model, visibility, last, inquiry };
    let minimal = Some(minimal).filter(|minimal| minimal.len() < operations.len());
    let cut = [operations].into_iter().chain(minimal).filter_map(|all| shortener.by_cut(all));
    let rank = |short: &Short<'a>| {
        let is_whole = matches!(short.earlier, Earlier::Detours);
        (!short.is_stale, !short.shows_cause, !is_whole, short.operations.len())
    };
    cut.chain(shortener.overwritten(operations)).min_by_key(rank)
}

struct Shortener<'a, 'm> {
    model: &'a dyn Erased,
    visibility: Visibility<'m>,
    last: &'a Operation,
    inquiry: &'m Inquiry<'m>,
}

impl<'a> Shortener<'a, '_> {
    /// Returns whether these operations, from this state on, hold before the last response and not with it.
    fn is_violated(&self, operations: &[&Operation], start: &State<'_>) -> bool {
        let Some(end) = self.last.completed() else { return false };
        let search = |window: Window<'_>| {
            let operations = window.operations();
            let search = Search::new(self.model, &operations, Consistency::Linearizable);
            self.inquiry.run(&mut search.starting_at(start), STEPS)
        };
        search(Window::until(self.model, operations, end)) == Answer::None
            && matches!(search(Window::before(self.model, operations, end)), Answer::Order(_))
    }

    /// Returns the last response and an operation that replaced all that it may have observed. This
    /// needs no cut, so it works however concurrent the history is.
    fn overwritten(&self, operations: &[&'a Operation]) -> Option<Short<'a>> {
        let (last, initial) = (self.last, self.model.initial());
        let is_between = |other: &&&Operation| {
            is_over(other, last)
                && self.model.replaces(other.input, other.output())
                && self.model.answers(&initial, other.input, other.output())
        };
        let between = *operations.iter().rev().find(is_between)?;
        // A deletion only restores the initial state, which explains nothing without other sources.
        let is_reset = |writer: &Operation| {
            self.model.replaces(writer.input, writer.output())
                && self.model.step(&initial, writer.input, writer.output()).as_ref()
                    == Some(&initial)
                && !self.model.answers(&initial, last.input, last.output())
        };
        let is_source = |writer: &&&Operation| {
            ![last.id, between.id].contains(&writer.id)
                && !is_over(last, writer)
                && self.visibility.promised(last, writer)
                && !is_reset(writer)
        };
        let mut sources = operations.iter().filter(is_source).peekable();
        if sources.peek().is_none() || !sources.all(|source| is_over(source, between)) {
            return None;
        }
        let operations = vec![between, last];
        let is_violated = self.is_violated(&operations, &initial);
        let earlier = Earlier::Nothing;
        is_violated.then_some(Short { operations, earlier, is_stale: true, shows_cause: true })
    }

    fn by_cut(&self, operations: &[&'a Operation]) -> Option<Short<'a>> {
        let steps = self.inquiry.allowance().steps;
        let mut walk = Walk::new(self.model, operations, steps);
        let cuts = walk.cuts();
        self.inquiry.charge(steps - walk.steps);
        cuts?.iter().rev().take(CUTS).find_map(|&cut| self.at(&walk, &walk.order(cut)))
    }

    /// Returns a window for the cut that this order leads to.
    fn at(&self, walk: &Walk<'a, '_>, order: &[Link]) -> Option<Short<'a>> {
        let (&anchor, before) = order[..=order.iter().rposition(Link::changes)?].split_last()?;
        let (operations, end) = (walk.operations, walk.states.get(anchor.after));
        let mut is_placed = vec![false; operations.len()];
        for link in order {
            is_placed[link.operation] = true;
        }
        let tail = (0..operations.len()).filter(|&index| !is_placed[index]).collect();
        let tail = self.shrunk(operations, tail, end)?;
        let window = |lead: &[usize]| -> Vec<_> {
            let mut all = [lead, &tail, &[anchor.operation]].concat();
            all.sort_unstable();
            all.dedup();
            all.into_iter().map(|index| operations[index]).collect()
        };
        let explains = |state: &u32| {
            self.model.answers(walk.states.get(*state), self.last.input, self.last.output())
        };
        // The state that the last response shows comes first, since a reader asks where it is from.
        let seen = before.iter().chain([&anchor]).rev().map(|link| link.before).find(explains);
        let leads_on = |state: &u32| {
            let anchor = operations[anchor.operation];
            let after = self.model.step(walk.states.get(*state), anchor.input, anchor.output());
            after.as_ref() == Some(end)
        };
        let (leads, is_stale) = (walk.leads(before), seen.is_some());
        for state in seen.filter(leads_on).into_iter().chain([anchor.before]) {
            // The lead can contradict the tail without some of its operations.
            if let Some(all) = leads.get(&state).map(|lead| window(lead))
                && let Some(needed) =
                    self.shrunk(&all, (0..all.len()).collect(), walk.states.get(INITIAL))
            {
                let operations = needed.into_iter().map(|index| all[index]).collect();
                let earlier = Earlier::Detours;
                return Some(Short { operations, earlier, is_stale, shows_cause: true });
            }
        }
        let (operations, start) = (window(&[]), walk.states.get(anchor.before));
        let (earlier, shows_cause) = (Earlier::State(start.clone()), seen == Some(anchor.before));
        let is_violated = self.is_violated(&operations, start);
        is_violated.then_some(Short { operations, earlier, is_stale, shows_cause })
    }

    /// Removes operations from `tail`, each with all that may have observed it, as long as the rest
    /// contradicts `start`.
    fn shrunk(
        &self,
        operations: &[&Operation],
        mut tail: Vec<usize>,
        start: &State<'_>,
    ) -> Option<Vec<usize>> {
        let is_violated = |places: &[usize]| {
            let few: Vec<_> = places.iter().map(|&index| operations[index]).collect();
            self.is_violated(&few, start)
        };
        if tail.len() > TAIL || !is_violated(&tail) {
            return None;
        }
        let without = |tail: &[usize], gone: usize| {
            let (mut left, mut queue) = (tail.to_vec(), vec![gone]);
            left.retain(|&index| index != gone);
            while let Some(writer) = queue.pop().map(|index| operations[index]) {
                queue.extend(left.extract_if(.., |&mut index| {
                    let reader = operations[index];
                    self.visibility.promised(reader, writer)
                        && (!is_over(reader, writer) || self.visibility.is_tied(reader))
                }));
            }
            left
        };
        while let Some(left) =
            tail.iter().rev().map(|&gone| without(&tail, gone)).find(|left| is_violated(left))
        {
            tail = left;
        }
        Some(tail)
    }
}

/// The number of the initial state.
const INITIAL: u32 = 0;

/// An operation in an order, with the numbers of the states around it.
#[derive(Clone, Copy)]
struct Link {
    operation: usize,
    before: u32,
    after: u32,
    previous: Option<usize>,
}

impl Link {
    const fn changes(&self) -> bool {
        self.before != self.after
    }
}

/// The number of a state, and the pending operations that have taken effect, ascending.
type Configuration = (u32, Vec<usize>);

/// Follows all valid orders through a history. An operation takes effect only when a response
/// needs it.
struct Walk<'a, 'o> {
    model: &'a dyn Erased,
    operations: &'o [&'a Operation],
    states: States<State<'a>>,
    links: Vec<Link>,
    steps: u64,
}

impl<'a, 'o> Walk<'a, 'o> {
    fn new(model: &'a dyn Erased, operations: &'o [&'a Operation], steps: u64) -> Self {
        let mut states = States::new();
        states.number(model.initial());
        Self { model, operations, states, links: Vec::new(), steps }
    }

    /// Returns the last link of each cut, up to the response that no order explains. Returns `None`
    /// if there are too many orders to follow.
    fn cuts(&mut self) -> Option<Vec<usize>> {
        let operations = self.operations;
        let response = |index: usize| Some((operations[index].completed()?, index));
        let mut responses: Vec<_> = (0..operations.len()).filter_map(response).collect();
        sorting::sort_by_key(&mut responses, |(at, _)| (at.time, at.position));
        let mut reached = BTreeMap::new();
        reached.insert((INITIAL, Vec::new()), None);
        let (mut invoked, mut pending, mut cuts) = (0, Vec::new(), Vec::new());
        for (at, returned) in responses {
            while operations.get(invoked).is_some_and(|next| next.invoked.time <= at.time) {
                pending.push(invoked);
                invoked += 1;
            }
            reached = self.respond(reached, &pending, returned)?;
            pending.retain(|&index| index != returned);
            match reached.len() {
                0 => return Some(cuts),
                1 => cuts.extend(reached.values().flatten()),
                _ => {}
            }
        }
        None
    }

    /// Returns the configurations in which `returned` has taken effect, each with its last link.
    fn respond(
        &mut self,
        reached: BTreeMap<Configuration, Option<usize>>,
        pending: &[usize],
        returned: usize,
    ) -> Option<BTreeMap<Configuration, Option<usize>>> {
        let mut visited = BTreeSet::new();
        visited.extend(reached.keys().cloned());
        let (mut queue, mut next) = (Vec::from_iter(reached), BTreeMap::new());
        while let Some(((before, mut done), previous)) = queue.pop() {
            if let Ok(place) = done.binary_search(&returned) {
                done.remove(place);
                next.insert((before, done), previous);
                continue;
            }
            for &operation in pending {
                let Err(place) = done.binary_search(&operation) else { continue };
                let (state, one) = (self.states.get(before), self.operations[operation]);
                self.steps = self.steps.checked_sub(1 + self.model.weight(state) as u64 / 4)?;
                let Some(after) = self.model.step(state, one.input, one.output()) else {
                    continue;
                };
                let (after, mut done) = (self.states.number(after), done.clone());
                done.insert(place, operation);
                if visited.insert((after, done.clone())) {
                    queue.push(((after, done), Some(self.links.len())));
                    self.links.push(Link { operation, before, after, previous });
                }
            }
        }
        if next.len() > CONFIGURATIONS {
            return None;
        }
        let all: Vec<_> = next.keys().cloned().collect();
        next.retain(|one, _| !all.iter().any(|other| other != one && self.covers(other, one)));
        Some(next)
    }

    /// Returns whether every order that continues `other` can be made to continue `one`.
    fn covers(&self, one: &Configuration, other: &Configuration) -> bool {
        let is_optional = |index: &usize| self.operations[*index].output().is_none();
        let is_read = |index: &usize| {
            let operation = self.operations[*index];
            !is_optional(index) && self.model.is_pure(operation.input, operation.output())
        };
        one.0 == other.0
            && one.1.iter().all(|index| other.1.contains(index) || is_read(index))
            && other.1.iter().all(|index| one.1.contains(index) || is_optional(index))
    }

    /// Returns the order that ends with this link.
    fn order(&self, last: usize) -> Vec<Link> {
        let previous = |link: &Link| link.previous.map(|previous| self.links[previous]);
        let mut order: Vec<_> = std::iter::successors(Some(self.links[last]), previous).collect();
        order.reverse();
        order
    }

    /// Returns for each state the fewest operations of this order that lead to it, if there are at
    /// most [`LEAD`]. Later operations are preferred.
    fn leads(&self, order: &[Link]) -> BTreeMap<u32, Vec<usize>> {
        let mut leads = BTreeMap::new();
        leads.insert(INITIAL, Vec::new());
        for link in order.iter().filter(|link| link.changes()) {
            let one = self.operations[link.operation];
            let alone = self.model.step(self.states.get(INITIAL), one.input, one.output());
            let is_enough = alone.as_ref() == Some(self.states.get(link.after));
            let Some(lead) = leads.get(if is_enough { &INITIAL } else { &link.before }) else {
                continue;
            };
            if lead.len() < leads.get(&link.after).map_or(LEAD, Vec::len) {
                leads.insert(link.after, [lead, &[link.operation][..]].concat());
            }
        }
        leads
    }
}
