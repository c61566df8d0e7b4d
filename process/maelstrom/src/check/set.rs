//! Checks `broadcast` and `g-set`: sets that only grow and eventually agree.

use std::collections::BTreeMap;

use crate::json::{Atom, list};
use crate::{Finding, Json, Operation, Test, Workload};

use super::{Checked, Finals, answered, of_kind, origin, violated};

/// Elements below this number are found without a search. The reads of a run hold millions.
const SMALL: u64 = 1 << 20;

struct Element<'a> {
    value: Atom,
    adds: Vec<&'a Operation>,
    /// The read that returned the element first.
    seen_by: Option<&'a Operation>,
}

impl<'a> Element<'a> {
    /// Returns the first operation that acknowledged or returned the element.
    fn known_by(&self) -> Option<&'a Operation> {
        let acknowledged = self.adds.iter().copied().filter(|add| add.is_ok());
        acknowledged.chain(self.seen_by).min_by_key(|operation| operation.end().position)
    }

    /// Returns the operation that obliges a final read to contain the element.
    fn promised_by(&self, test: &Test, read: &Operation) -> Option<&'a Operation> {
        if test.as_maelstrom {
            return self.known_by().filter(|known| known.precedes(read));
        }
        // An add of unknown outcome can take effect late, and then needs time to spread.
        let has_spread =
            |seen: &&Operation| seen.end().time.saturating_add(test.settle) <= read.invoked.time;
        self.adds.iter().copied().find(|add| add.precedes(read)).or(self.seen_by.filter(has_spread))
    }
}

/// The elements that clients tried to add.
struct Set<'a> {
    elements: Vec<Element<'a>>,
    indexes: BTreeMap<Atom, usize>,
    small: Vec<Option<usize>>,
    /// The field of `read_ok` that lists the elements.
    field: &'static str,
}

impl<'a> Set<'a> {
    fn new(test: &Test, history: &'a [Operation]) -> Self {
        let (name, argument, field) = match test.workload {
            Workload::Broadcast => ("broadcast", "message", "messages"),
            _ => ("add", "element", "value"),
        };
        let mut set =
            Self { elements: Vec::new(), indexes: BTreeMap::new(), small: Vec::new(), field };
        for add in of_kind(history, name) {
            let value = &add.request[argument];
            let index = set.index(value).unwrap_or_else(|| set.insert(value));
            set.elements[index].adds.push(add);
        }
        set
    }

    fn insert(&mut self, value: &Json) -> usize {
        let index = self.elements.len();
        self.elements.push(Element { value: Atom::of(value), adds: Vec::new(), seen_by: None });
        if let Some(number @ ..SMALL) = value.as_u64() {
            self.small.resize(self.small.len().max(number as usize + 1), None);
            self.small[number as usize] = Some(index);
        } else {
            self.indexes.insert(Atom::of(value), index);
        }
        index
    }

    fn index(&self, value: &Json) -> Option<usize> {
        match value.as_u64() {
            Some(number @ ..SMALL) => *self.small.get(number as usize)?,
            _ => self.indexes.get(&Atom::of(value)).copied(),
        }
    }

    /// Records which of the `reads` saw each element first. Returns the first invented value.
    fn observe(&mut self, reads: &[&'a Operation]) -> Option<(Atom, &'a Operation)> {
        let mut invented = None;
        for &read in reads {
            for value in list(&read.reply()[self.field]) {
                if let Some(index) = self.index(value) {
                    self.elements[index].seen_by.get_or_insert(read);
                } else {
                    invented.get_or_insert_with(|| (Atom::of(value), read));
                }
            }
        }
        invented
    }

    /// Returns for each element whether the read has it.
    fn presence(&self, read: &Operation) -> Vec<bool> {
        let mut present = vec![false; self.elements.len()];
        for index in list(&read.reply()[self.field]).iter().filter_map(|value| self.index(value)) {
            present[index] = true;
        }
        present
    }

    fn check_final(&self, test: &Test, read: &Operation) -> Checked {
        let absent = self.elements.iter().zip(self.presence(read)).filter(|(_, present)| !present);
        let mut lost = absent
            .filter_map(|(element, _)| Some((&element.value, element.promised_by(test, read)?)));
        let Some((value, promise)) = lost.next() else { return Ok(()) };
        let what = match lost.count() {
            0 => format!("the final read of {} lacks {value}", read.server()),
            more => format!("the final read of {} lacks {value} and {more} more", read.server()),
        };
        let rule = if test.workload == Workload::Broadcast {
            "no lost messages"
        } else {
            "no lost elements"
        };
        Err(violated(rule, what, read, &[promise]))
    }
}

pub(super) fn check(test: &Test, history: &[Operation], finals: &Finals) -> Checked {
    let mut set = Set::new(test, history);
    let reads = answered(history, "read");
    let invented = set.observe(&reads);
    if finals.satisfy_maelstrom(test, history) {
        // Jepsen's `set-full` calls an element lost only if no later read has it, on whichever node.
        let last = reads.iter().max_by_key(|read| read.invoked.position);
        last.map_or(Ok(()), |last| set.check_final(test, last))?;
        if last.is_some_and(|last| set.presence(last).contains(&true)) {
            return Ok(());
        }
        return Err(Finding::Unknown(
            "no value was added and then read: run more operations".to_owned(),
        ));
    }
    if !test.as_maelstrom {
        if let Some((value, read)) = invented {
            origin::written(&value, &[], read)?;
        }
        for element in &set.elements {
            if let Some(read) = element.seen_by {
                origin::committed(&element.value, &element.adds, read)?;
            }
        }
    }
    for read in reads.iter().filter(|read| finals.includes(read)) {
        set.check_final(test, read)?;
    }
    finals.require(test, "read", &reads)
}

pub(super) fn stable_latencies(test: &Test, history: &[Operation]) -> Vec<u64> {
    let mut set = Set::new(test, history);
    let mut reads = answered(history, "read");
    set.observe(&reads);
    reads.sort_by_key(|read| read.invoked.position);
    let Some(last) = reads.pop() else { return Vec::new() };
    let present = set.presence(last);
    let mut stable: Vec<_> = (0..present.len()).filter(|&index| present[index]).collect();
    let mut latencies = Vec::new();
    for read in reads.iter().rev() {
        let present = set.presence(read);
        for index in stable.extract_if(.., |index| !present[*index]) {
            let known = set.elements[index].known_by();
            latencies.extend(known.map(|known| read.invoked.time.saturating_sub(known.end().time)));
        }
    }
    // No read lacks the remaining elements.
    latencies.resize(latencies.len() + stable.len(), 0);
    if test.as_maelstrom {
        // Jepsen counts whole milliseconds.
        for latency in &mut latencies {
            *latency -= *latency % 1_000_000;
        }
    }
    latencies.sort_unstable();
    latencies
}
