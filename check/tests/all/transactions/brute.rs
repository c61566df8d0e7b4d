//! The levels by their definitions, for histories of a few transactions. Every order is tried.

use std::collections::BTreeMap;

/// A step: a key, with the value that was written or with what was read. A list shows its
/// elements, and a register nothing or one value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Write(u32, u32),
    Read(u32, Vec<u32>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Ok,
    Fail,
    Info,
}

/// A transaction. Its times are positions in the history.
#[derive(Clone, Debug)]
pub(crate) struct Transaction {
    pub(crate) process: usize,
    pub(crate) steps: Vec<Step>,
    pub(crate) end: End,
    pub(crate) invoked: usize,
    pub(crate) returned: usize,
}

pub(crate) struct Small {
    pub(crate) lists: bool,
    pub(crate) txns: Vec<Transaction>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Before {
    Nothing,
    Session,
    RealTime,
}

pub(crate) type State = BTreeMap<u32, Vec<u32>>;

impl Small {
    /// Whether `a` must come before `b`.
    pub(crate) fn precedes(&self, a: usize, b: usize, before: Before) -> bool {
        let (first, second) = (&self.txns[a], &self.txns[b]);
        let session = first.process == second.process && first.invoked < second.invoked;
        let time = first.end == End::Ok && first.returned < second.invoked;
        match before {
            Before::Nothing => false,
            Before::Session => session,
            Before::RealTime => session || time,
        }
    }

    /// Returns every set of transactions that may have committed.
    fn committed(&self) -> Vec<Vec<usize>> {
        let of = |end: End| (0..self.txns.len()).filter(move |&txn| self.txns[txn].end == end);
        let maybe: Vec<usize> = of(End::Info).collect();
        let sets = (0..1u32 << maybe.len()).map(|mask| {
            let chosen = maybe.iter().enumerate().filter(|(bit, _)| mask >> bit & 1 == 1);
            let mut set: Vec<usize> = of(End::Ok).chain(chosen.map(|(_, &txn)| txn)).collect();
            set.sort_unstable();
            set
        });
        sets.collect()
    }

    pub(crate) fn apply(&self, state: &mut State, txn: usize) {
        for step in &self.txns[txn].steps {
            if let Step::Write(key, value) = step {
                let held = state.entry(*key).or_default();
                if !self.lists {
                    held.clear();
                }
                held.push(*value);
            }
        }
    }

    /// Whether this state, together with the transaction's own writes, explains what the transaction read.
    pub(crate) fn reads(&self, state: &State, txn: usize) -> bool {
        if self.txns[txn].end != End::Ok {
            return true;
        }
        let mut state = state.clone();
        self.txns[txn].steps.iter().all(|step| match step {
            Step::Write(key, value) => {
                let held = state.entry(*key).or_default();
                if !self.lists {
                    held.clear();
                }
                held.push(*value);
                true
            }
            Step::Read(key, shown) => state.get(key).map_or(&[][..], Vec::as_slice) == *shown,
        })
    }

    pub(crate) fn writes(&self, txn: usize, key: u32) -> bool {
        self.txns[txn]
            .steps
            .iter()
            .any(|step| matches!(step, Step::Write(other, _) if *other == key))
    }

    pub(crate) fn conflict(&self, a: usize, b: usize) -> bool {
        self.txns[a]
            .steps
            .iter()
            .any(|step| matches!(step, Step::Write(key, _) if self.writes(b, *key)))
    }

    pub(crate) fn serializable(&self, before: Before) -> bool {
        self.committed().iter().any(|set| self.serial(set, &mut Vec::new(), &State::new(), before))
    }

    fn serial(&self, set: &[usize], done: &mut Vec<usize>, state: &State, before: Before) -> bool {
        if done.len() == set.len() {
            return true;
        }
        for &next in set {
            let is_free = |&other: &usize| {
                other == next || done.contains(&other) || !self.precedes(other, next, before)
            };
            if done.contains(&next) || !set.iter().all(is_free) || !self.reads(state, next) {
                continue;
            }
            let mut after = state.clone();
            self.apply(&mut after, next);
            done.push(next);
            if self.serial(set, done, &after, before) {
                return true;
            }
            done.pop();
        }
        false
    }

    /// Checks the lists that the transaction read after its own appends. Each must be the list in
    /// `state`, followed by these appends, since a list that was read shows the order of all its appends.
    fn appends_to(&self, state: &State, txn: usize) -> bool {
        let steps = &self.txns[txn].steps;
        !self.lists
            || self.txns[txn].end != End::Ok
            || (0..steps.len()).all(|index| {
                let Step::Read(key, shown) = &steps[index] else { return true };
                let written = self.own(txn, index, *key);
                let held = state.get(key).map_or(&[][..], Vec::as_slice);
                written.is_empty() || [held, &written].concat() == *shown
            })
    }

    /// Whether the history satisfies snapshot isolation, or prefix consistency if writers of one key may overlap.
    pub(crate) fn snapshot(&self, before: Before, may_overlap: bool) -> bool {
        self.committed().iter().any(|set| {
            let mut search = Snapshots { small: self, set, before, may_overlap };
            search.run(&mut Vec::new(), &mut Vec::new(), &State::new())
        })
    }

    /// Whether some total order, and some visibility within it, satisfy Cerone's axioms for read atomic, causal
    /// consistency (`transitive`) or parallel snapshot isolation (`conflicts`: writers of one key see each other).
    pub(crate) fn visible(&self, before: Before, transitive: bool, conflicts: bool) -> bool {
        self.committed().iter().any(|set| {
            permutations(set).iter().any(|order| {
                let pairs: Vec<(usize, usize)> =
                    (0..order.len()).flat_map(|b| (0..b).map(move |a| (a, b))).collect();
                (0..1u32 << pairs.len()).any(|mask| {
                    let sees = |a: usize, b: usize| {
                        let index = pairs.iter().position(|&pair| pair == (a, b));
                        index.is_some_and(|index| mask >> index & 1 == 1)
                    };
                    self.is_visible(order, &sees, before, transitive, conflicts)
                })
            })
        })
    }

    fn is_visible(
        &self,
        order: &[usize],
        sees: &dyn Fn(usize, usize) -> bool,
        before: Before,
        transitive: bool,
        conflicts: bool,
    ) -> bool {
        let places = 0..order.len();
        for b in places.clone() {
            for a in places.clone() {
                if self.precedes(order[a], order[b], before) && !sees(a, b) {
                    return false;
                }
                if conflicts && a < b && self.conflict(order[a], order[b]) && !sees(a, b) {
                    return false;
                }
                for c in places.clone() {
                    if transitive && sees(a, c) && sees(c, b) && !sees(a, b) {
                        return false;
                    }
                }
            }
        }
        places.clone().all(|b| {
            let (mut state, mut all) = (State::new(), State::new());
            for (a, &txn) in order[..b].iter().enumerate() {
                self.apply(&mut all, txn);
                if sees(a, b) {
                    self.apply(&mut state, txn);
                }
            }
            self.reads(&state, order[b]) && self.appends_to(&all, order[b])
        })
    }

    /// Whether the history satisfies read uncommitted, Adya's PL-1: no read shows a value that nobody wrote, or one
    /// append twice. Some order of the transactions must agree with the version orders as far as these are known.
    pub(crate) fn read_uncommitted(&self) -> bool {
        let is_sound = |(_, key, shown): (usize, u32, &[u32])| {
            let is_double = |(index, value)| shown[..index].contains(value);
            shown.iter().all(|&value| self.writer(key, value).is_some())
                && !shown.iter().enumerate().any(is_double)
        };
        if !self.reads_of_others().all(is_sound) {
            return false;
        }
        let is_seen = |&txn: &usize| {
            self.reads_of_others().any(|(_, key, shown)| {
                shown.iter().any(|&value| self.writer(key, value) == Some(txn))
            })
        };
        let committed: Vec<usize> = (0..self.txns.len())
            .filter(|txn| match self.txns[*txn].end {
                End::Ok => true,
                End::Info => is_seen(txn),
                End::Fail => false,
            })
            .collect();
        let keys = || 0..2;
        let pairs: Vec<(usize, usize)> = if self.lists {
            keys().flat_map(|key| self.appended(key, &committed)).collect()
        } else {
            keys().flat_map(|key| self.overwritten(key, &committed)).collect()
        };
        permutations(&committed).iter().any(|order| {
            let place = |txn: usize| order.iter().position(|&other| other == txn);
            pairs.iter().all(|&(a, b)| place(a) <= place(b))
        })
    }

    /// Returns the writer of this value of the key.
    pub(crate) fn writer(&self, key: u32, value: u32) -> Option<usize> {
        (0..self.txns.len()).find(|&txn| self.txns[txn].steps.contains(&Step::Write(key, value)))
    }

    /// Returns pairs of transactions that appended to a list one after the other, as reads show it.
    /// Appends that nobody saw come last. If reads contradict each other, the first one counts.
    fn appended(&self, key: u32, committed: &[usize]) -> Vec<(usize, usize)> {
        let reads = || self.shown().filter(|read| read.1 == key).map(|read| read.3);
        let mut line: &[u32] = &[];
        for shown in reads() {
            if shown.starts_with(line) {
                line = shown;
            }
        }
        let writer = |&value: &u32| self.writer(key, value).filter(|txn| committed.contains(txn));
        let line: Vec<usize> = line.iter().filter_map(writer).collect();
        let mut pairs: Vec<(usize, usize)> = line.windows(2).map(|two| (two[0], two[1])).collect();
        let is_unseen = |txn: &usize| {
            self.txns[*txn].steps.iter().any(|step| match step {
                Step::Write(to, value) => *to == key && !reads().any(|shown| shown.contains(value)),
                Step::Read(..) => false,
            })
        };
        if let Some(&last) = line.last() {
            pairs.extend(committed.iter().filter(|txn| is_unseen(txn)).map(|&txn| (last, txn)));
        }
        pairs
    }

    /// Returns pairs of transactions that overwrote a register one after the other. This order is
    /// known only if each writer has read what it overwrote.
    fn overwritten(&self, key: u32, committed: &[usize]) -> Vec<(usize, usize)> {
        let writers: Vec<usize> =
            committed.iter().copied().filter(|&txn| self.writes(txn, key)).collect();
        let overwrites = |txn: usize, before: Option<usize>| {
            let steps = &self.txns[txn].steps;
            let is_write = |step: &Step| matches!(step, Step::Write(to, _) if *to == key);
            let last = steps.iter().rposition(is_write);
            self.txns[txn].end == End::Ok
                && (0..steps.len()).any(|index| match &steps[index] {
                    Step::Read(from, shown) if *from == key && Some(index) < last => {
                        self.own(txn, index, key).is_empty()
                            && shown.first().map(|&value| self.writer(key, value))
                                == before.map(Some)
                    }
                    _ => false,
                })
        };
        let is_known = |order: &Vec<usize>| {
            let before = std::iter::once(None).chain(order.iter().copied().map(Some));
            order.iter().zip(before).all(|(&txn, before)| overwrites(txn, before))
        };
        let order = permutations(&writers).into_iter().find(is_known).unwrap_or_default();
        order.windows(2).map(|two| (two[0], two[1])).collect()
    }

    /// Returns what committed transactions read, in the order in which these returned:
    /// transaction, key, step and result.
    fn shown(&self) -> impl Iterator<Item = (usize, u32, usize, &[u32])> {
        let mut readers: Vec<usize> =
            (0..self.txns.len()).filter(|&txn| self.txns[txn].end == End::Ok).collect();
        readers.sort_by_key(|&txn| self.txns[txn].returned);
        readers.into_iter().flat_map(move |txn| {
            self.txns[txn].steps.iter().enumerate().filter_map(move |(index, step)| match step {
                Step::Read(key, shown) => Some((txn, *key, index, &**shown)),
                Step::Write(..) => None,
            })
        })
    }

    /// Returns the same reads, without what the reader itself had written to the key.
    pub(crate) fn reads_of_others(&self) -> impl Iterator<Item = (usize, u32, &[u32])> {
        self.shown().filter_map(|(txn, key, index, shown)| {
            let written = self.own(txn, index, key);
            // A register shows only its last write, which here is the reader's own.
            if !self.lists && !written.is_empty() && written == *shown {
                return None;
            }
            let others = shown.strip_suffix(&*written);
            let others =
                others.filter(|others| !written.iter().any(|value| others.contains(value)));
            Some((txn, key, others.unwrap_or(shown)))
        })
    }

    /// Returns what the transaction has written to the key before this step, in the form in which a read shows it.
    fn own(&self, txn: usize, step: usize, key: u32) -> Vec<u32> {
        let mut state = State::new();
        let before =
            Transaction { steps: self.txns[txn].steps[..step].to_vec(), ..self.txns[txn].clone() };
        Small { lists: self.lists, txns: vec![before] }.apply(&mut state, 0);
        state.remove(&key).unwrap_or_default()
    }

    /// Whether the history satisfies Adya's PL-2. In some order of the commits, each read must return the state
    /// after some of the commits before the reader's own, together with the reader's own writes. Each read may
    /// see a different number of commits. With `is_monotonic`, the axiom of Biswas and Enea for lists must hold
    /// too: once a transaction has seen a write of another, it sees all writes of the other from then on.
    pub(crate) fn committed_reads(&self, before: Before, is_monotonic: bool) -> bool {
        self.committed().iter().any(|set| {
            self.orders(set, before).any(|order| {
                (0..order.len()).all(|place| {
                    let mut states = vec![State::new()];
                    for &before in &order[..place] {
                        let mut state = states.last().expect("there is a first").clone();
                        self.apply(&mut state, before);
                        states.push(state);
                    }
                    self.appends_to(states.last().expect("there is a first"), order[place])
                        && self.reads_committed(
                            &states,
                            &order[..place],
                            order[place],
                            is_monotonic,
                        )
                })
            })
        })
    }

    /// Whether each read shows one of `states`. The first state is empty, and one follows after
    /// each transaction of `before`.
    fn reads_committed(
        &self,
        states: &[State],
        before: &[usize],
        txn: usize,
        is_monotonic: bool,
    ) -> bool {
        let steps = &self.txns[txn].steps;
        // The transactions whose writes earlier reads have shown.
        let mut seen: Vec<usize> = Vec::new();
        self.txns[txn].end != End::Ok
            || (0..steps.len()).all(|index| {
                let Step::Read(key, shown) = &steps[index] else { return true };
                let written = self.own(txn, index, *key);
                if !self.lists && !written.is_empty() {
                    return *shown == written;
                }
                let Some(others) = shown.strip_suffix(&*written) else { return false };
                let held = |state: &State| state.get(key).map_or(&[][..], Vec::as_slice) == others;
                // Of several states in which the key looks like this, the latest counts: the
                // transactions between them wrote nothing to the key.
                let Some(last) = states.iter().rposition(held) else { return false };
                let vanishes = |other: &usize| {
                    self.writes(*other, *key)
                        && before.iter().position(|txn| txn == other) >= Some(last)
                };
                if is_monotonic && seen.iter().any(vanishes) {
                    return false;
                }
                let shows = |other: &&usize| {
                    self.txns[**other].steps.iter().any(
                        |step| matches!(step, Step::Write(to, value) if to == key && others.contains(value)),
                    )
                };
                seen.extend(before.iter().filter(shows));
                true
            })
    }

    /// Whether the history satisfies read committed by the axiom of Biswas and Enea, for registers. In some order
    /// of the commits, what an earlier step of a reader has read must come before what a later step reads instead.
    pub(crate) fn read_committed(&self, before: Before) -> bool {
        self.committed().iter().any(|set| {
            self.orders(set, before)
                .any(|order| set.iter().all(|&txn| self.is_committed(&order, txn)))
        })
    }

    /// Returns the orders of these transactions in which each comes after all that must precede it.
    fn orders(&self, set: &[usize], before: Before) -> impl Iterator<Item = Vec<usize>> {
        permutations(set).into_iter().filter(move |order| {
            let is_last = |at: usize| {
                !order[at + 1..].iter().any(|&later| self.precedes(later, order[at], before))
            };
            (0..order.len()).all(is_last)
        })
    }

    fn is_committed(&self, order: &[usize], txn: usize) -> bool {
        if self.txns[txn].end != End::Ok {
            return true;
        }
        let place = |txn: usize| order.iter().position(|&other| other == txn);
        // The last write of each key by this transaction, and the transactions that its reads have seen.
        let (mut written, mut seen) = (BTreeMap::new(), Vec::new());
        for step in &self.txns[txn].steps {
            let (key, shown) = match step {
                Step::Write(key, value) => {
                    written.insert(*key, *value);
                    continue;
                }
                Step::Read(key, shown) => (*key, shown),
            };
            if let Some(last) = written.get(&key) {
                if *shown != [*last] {
                    return false;
                }
                continue;
            }
            let from = match shown.first() {
                None => None,
                Some(&value) => {
                    let last = |txn: usize| {
                        self.txns[txn].steps.iter().rev().find_map(|step| match step {
                            Step::Write(other, value) if *other == key => Some(*value),
                            _ => None,
                        })
                    };
                    let writer = order.iter().copied().find(|&txn| last(txn) == Some(value));
                    let Some(writer) = writer.filter(|&writer| writer != txn) else { return false };
                    Some(writer)
                }
            };
            if from.is_some_and(|from| place(from) > place(txn)) {
                return false;
            }
            let hides = |&other: &usize| {
                Some(other) != from
                    && self.writes(other, key)
                    && from.map(place) < Some(place(other))
            };
            if seen.iter().any(hides) {
                return false;
            }
            seen.extend(from);
        }
        true
    }
}

struct Snapshots<'a> {
    small: &'a Small,
    set: &'a [usize],
    before: Before,
    may_overlap: bool,
}

impl Snapshots<'_> {
    /// Continues the search. `started` and `done` are the transactions so far, and `state` is
    /// what those in `done` wrote.
    fn run(
        &mut self,
        started: &mut Vec<(usize, usize)>,
        done: &mut Vec<usize>,
        state: &State,
    ) -> bool {
        if done.len() == self.set.len() {
            return true;
        }
        for &next in self.set {
            let is_started = started.iter().any(|&(txn, _)| txn == next);
            if !is_started {
                let is_free = |&other: &usize| {
                    done.contains(&other) || !self.small.precedes(other, next, self.before)
                };
                if self.set.iter().all(is_free) && self.small.reads(state, next) {
                    started.push((next, done.len()));
                    if self.run(started, done, state) {
                        return true;
                    }
                    started.pop();
                }
            } else if !done.contains(&next) {
                let from = started.iter().find(|&&(txn, _)| txn == next).unwrap().1;
                let clash = done[from..].iter().any(|&other| self.small.conflict(other, next));
                if (clash && !self.may_overlap) || !self.small.appends_to(state, next) {
                    continue;
                }
                let mut after = state.clone();
                self.small.apply(&mut after, next);
                done.push(next);
                if self.run(started, done, &after) {
                    return true;
                }
                done.pop();
            }
        }
        false
    }
}

fn permutations(set: &[usize]) -> Vec<Vec<usize>> {
    if set.is_empty() {
        return vec![Vec::new()];
    }
    let mut all = Vec::new();
    for (index, &first) in set.iter().enumerate() {
        let mut rest = set.to_vec();
        rest.remove(index);
        for mut order in permutations(&rest) {
            order.insert(0, first);
            all.push(order);
        }
    }
    all
}
