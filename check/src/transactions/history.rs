//! A history of transactions in flat arrays. Keys and values are numbered. A list that was read
//! is stored as a length, since most lists are prefixes of a longer one.

use std::collections::BTreeMap;

use crate::history::{Clock, Moment, OperationId, Outcome, ProcessId};
use crate::record::{Place, Value};
use crate::table::States;

/// The index of a transaction.
pub(crate) type Txn = u32;
/// The index of a key.
pub(crate) type Key = u32;

/// A value that can be written. An integer that fits into 63 bits is stored directly, any other value by its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Atom(u64);

/// The type of the values of all keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Family {
    /// Lists that grow by appending. Every key is empty at first.
    Lists,
    /// Registers that are overwritten. Their initial value is this one.
    Registers(Atom),
}

/// How a transaction ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// It committed.
    Ok,
    /// Its outcome is unknown, or it was still open at the end of the history.
    Maybe,
    /// It aborted.
    Failed,
}

/// One step of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// Appended to a list, or overwrote a register.
    Write(Atom),
    /// Read this value from a register.
    Read(Atom),
    /// Read this list. The number says how many of its last elements are the transaction's own appends:
    /// all that it has made to the key so far. It is 0 if the list shows them in any other way.
    ReadList(List, u32),
    /// Read a value that is not known.
    Asked,
}

/// A list that was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum List {
    /// A prefix of the longest list of the key, by its length.
    Prefix(u32),
    /// A prefix of another list: the index of that list, and the length of the prefix.
    Odd(u32, u32),
}

/// One step of a transaction, with its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Micro {
    pub(crate) key: Key,
    pub(crate) action: Action,
}

impl Micro {
    /// Returns the value that the step writes, if it is a write.
    pub(crate) fn written(&self) -> Option<Atom> {
        match self.action {
            Action::Write(atom) => Some(atom),
            Action::Read(_) | Action::ReadList(..) | Action::Asked => None,
        }
    }
}

/// A transaction. [`Transactions::steps`] returns its steps.
#[derive(Clone, Debug)]
pub(crate) struct Transaction {
    /// Its number in the whole history. A restricted history keeps this number.
    pub(crate) id: OperationId,
    pub(crate) process: u64,
    pub(crate) status: Status,
    pub(crate) first: u32,
    pub(crate) count: u32,
    /// `None` if the file has no invocations.
    pub(crate) invoked: Option<Moment>,
    pub(crate) returned: Option<Moment>,
    /// Its position in the commit order that the system reported.
    pub(crate) commit: Option<u64>,
    /// The place of its first entry in the file.
    pub(crate) place: Place,
}

/// The transaction and the step that wrote a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Writer {
    pub(crate) txn: Txn,
    pub(crate) step: u32,
}

/// A list that contradicts the longest one is compared with this many earlier lists of that sort.
const ODD_TRIED: usize = 64;

/// Makes `longest` the longer one of the two if the shorter is a prefix of it. Returns whether it is.
fn extend(longest: &mut Vec<Atom>, list: &[Atom]) -> bool {
    let common = longest.len().min(list.len());
    let fits = longest[..common] == list[..common];
    if fits {
        longest.extend_from_slice(&list[common..]);
    }
    fits
}

/// A history of transactions.
pub(crate) struct Transactions {
    pub(crate) family: Family,
    pub(crate) txns: Vec<Transaction>,
    pub(crate) micros: Vec<Micro>,
    /// Whether the file has invocations. Without them the real-time order is unknown.
    pub(crate) has_invocations: bool,
    names: Names,
    /// By key: the first list that was read, extended by every later list that continues it.
    longest: Vec<Vec<Atom>>,
    /// Lists that contradict the longest one, with their keys. Lists that continue each other are
    /// stored once, as the longest of them.
    odd: Vec<(Key, Vec<Atom>)>,
    /// In a part of a history, by transaction and step: the lists that were read, with the elements of all transactions.
    complete_lists: BTreeMap<(Txn, u32), Vec<Atom>>,
    /// All writes, numbered.
    elements: States<(Key, Atom)>,
    writers: Vec<Writer>,
}

/// The keys and values of the file, numbered.
#[derive(Clone)]
pub(crate) struct Names {
    keys: States<Value>,
    values: States<Value>,
}

impl Names {
    pub(crate) fn new() -> Self {
        Self { keys: States::new(), values: States::new() }
    }

    pub(crate) fn key(&mut self, key: &Value) -> Key {
        self.keys.number_of(key)
    }

    pub(crate) fn atom(&mut self, value: &Value) -> Atom {
        match value {
            Value::Int(number) if (number << 1) >> 1 == *number => {
                Atom((number << 1).cast_unsigned() | 1)
            }
            other => Atom(u64::from(self.values.number_of(other)) << 1),
        }
    }
}

impl Transactions {
    pub(crate) fn new(family: Family, names: Names) -> Self {
        let longest = vec![Vec::new(); names.keys.len()];
        Self {
            family,
            txns: Vec::new(),
            micros: Vec::new(),
            has_invocations: false,
            names,
            longest,
            odd: Vec::new(),
            complete_lists: BTreeMap::new(),
            elements: States::new(),
            writers: Vec::new(),
        }
    }

    pub(crate) fn names(&mut self) -> &mut Names {
        &mut self.names
    }

    /// Returns the steps of a transaction, in order.
    pub(crate) fn steps(&self, txn: Txn) -> &[Micro] {
        let Transaction { first, count, .. } = self.txns[txn as usize];
        &self.micros[first as usize..(first + count) as usize]
    }

    /// Whether transactions have asked for reads, but none has a result.
    pub(crate) fn lacks_reads(&self) -> bool {
        let mut reads = self.micros.iter().filter(|micro| micro.written().is_none()).peekable();
        reads.peek().is_some() && reads.all(|read| read.action == Action::Asked)
    }

    /// Returns the indices of all transactions.
    pub(crate) fn all(&self) -> std::ops::Range<Txn> {
        0..self.txns.len() as Txn
    }

    pub(crate) fn txn(&self, txn: Txn) -> &Transaction {
        &self.txns[txn as usize]
    }

    pub(crate) fn id(&self, txn: Txn) -> OperationId {
        self.txns[txn as usize].id
    }

    pub(crate) fn keys(&self) -> usize {
        self.names.keys.len()
    }

    /// Returns the longest list of a key.
    pub(crate) fn longest(&self, key: Key) -> &[Atom] {
        self.longest.get(key as usize).map_or(&[], Vec::as_slice)
    }

    /// Returns the elements of a list that was read.
    pub(crate) fn list(&self, key: Key, list: List) -> &[Atom] {
        match list {
            List::Prefix(length) => &self.longest(key)[..length as usize],
            List::Odd(index, length) => &self.odd[index as usize].1[..length as usize],
        }
    }

    /// Returns the lists that contradict the longest ones, with their keys.
    pub(crate) fn odd_lists(&self) -> &[(Key, Vec<Atom>)] {
        &self.odd
    }

    /// Stores a list that a transaction read after the steps `before`.
    pub(crate) fn add_read(&mut self, key: Key, list: &[Atom], before: &[Micro]) -> Action {
        let appended = before.iter().filter(|micro| micro.key == key).filter_map(Micro::written);
        let appended: Vec<Atom> = appended.collect();
        let is_last = |others: &[Atom]| !appended.iter().any(|atom| others.contains(atom));
        let has_own = list.strip_suffix(&*appended).is_some_and(is_last);
        Action::ReadList(self.add_list(key, list), if has_own { appended.len() as u32 } else { 0 })
    }

    fn add_list(&mut self, key: Key, list: &[Atom]) -> List {
        if self.longest.len() <= key as usize {
            self.longest.resize(key as usize + 1, Vec::new());
        }
        let length = list.len() as u32;
        if extend(&mut self.longest[key as usize], list) {
            return List::Prefix(length);
        }
        // If many lists disagree, a comparison with the latest ones is enough to store common prefixes once.
        let latest = self.odd.iter_mut().enumerate().rev().take(ODD_TRIED);
        for (index, (_, known)) in latest.filter(|(_, (other, _))| *other == key) {
            if extend(known, list) {
                return List::Odd(index as u32, length);
            }
        }
        self.odd.push((key, list.to_vec()));
        List::Odd(self.odd.len() as u32 - 1, length)
    }

    /// Numbers all writes.
    ///
    /// # Errors
    /// Fails if a value is written to a key twice. The error has the second writer, the first writer, the key and
    /// the value.
    pub(crate) fn index_writes(&mut self) -> Result<(), (Txn, Writer, Key, Atom)> {
        for txn in self.all() {
            let Transaction { first, count, .. } = self.txns[txn as usize];
            for step in 0..count {
                let Micro { key, action: Action::Write(atom) } =
                    self.micros[(first + step) as usize]
                else {
                    continue;
                };
                let number = self.elements.number((key, atom));
                if let Some(&writer) = self.writers.get(number as usize) {
                    return Err((txn, writer, key, atom));
                }
                self.writers.push(Writer { txn, step });
            }
        }
        Ok(())
    }

    /// Returns the number of the write of this value to this key, if there is one.
    pub(crate) fn element(&self, key: Key, atom: Atom) -> Option<u32> {
        self.elements.find(&(key, atom))
    }

    pub(crate) fn elements(&self) -> usize {
        self.writers.len()
    }

    /// Returns the writer of the write with this number.
    pub(crate) fn writer(&self, element: u32) -> Writer {
        self.writers[element as usize]
    }

    /// Returns the writer of this value of the key, if there is one.
    pub(crate) fn writer_of(&self, key: Key, atom: Atom) -> Option<Writer> {
        self.element(key, atom).map(|element| self.writer(element))
    }

    /// Returns the history of the transactions `kept` alone, which are in ascending order. Elements
    /// that others appended are removed from the lists that were read. Reads of registers that returned
    /// a value of others are left out. An order that explains the whole history explains this one too.
    pub(crate) fn restrict(&self, kept: &[Txn]) -> Self {
        let mut part = Self::new(self.family, self.names.clone());
        part.has_invocations = self.has_invocations;
        let is_kept = |writer: Writer| kept.binary_search(&writer.txn).is_ok();
        let remains = |key: Key, atom: Atom| self.writer_of(key, atom).is_none_or(is_kept);
        for &txn in kept {
            let first = part.micros.len() as u32;
            for &Micro { key, action } in self.steps(txn) {
                let action = match action {
                    Action::Read(atom) if !remains(key, atom) => continue,
                    Action::ReadList(list, _) => {
                        let list = self.list(key, list).iter().copied();
                        let list: Vec<Atom> = list.filter(|&atom| remains(key, atom)).collect();
                        let before = part.micros[first as usize..].to_vec();
                        part.add_read(key, &list, &before)
                    }
                    Action::Write(_) | Action::Read(_) | Action::Asked => action,
                };
                part.micros.push(Micro { key, action });
            }
            let count = part.micros.len() as u32 - first;
            part.txns.push(Transaction { first, count, ..self.txn(txn).clone() });
        }
        part.index_writes().expect("a part of a history writes nothing twice");
        part
    }

    /// Like [`restrict`](Self::restrict), but the part keeps the complete lists for its sentences.
    pub(crate) fn restrict_for_sentences(&self, kept: &[Txn]) -> Self {
        let mut part = self.restrict(kept);
        for (place, &txn) in (0..).zip(kept) {
            // A part of a history of lists has all steps of its transactions.
            for (step, micro) in (0..).zip(self.steps(txn)) {
                if let Action::ReadList(list, _) = micro.action {
                    part.complete_lists.insert((place, step), self.list(micro.key, list).to_vec());
                }
            }
        }
        part
    }

    /// Returns the list that a step has read, as the user's history has it. Sentences quote this one.
    pub(crate) fn quoted_list(&self, txn: Txn, step: u32) -> &[Atom] {
        let Micro { key, action } = self.steps(txn)[step as usize];
        let Action::ReadList(list, _) = action else { unreachable!("only reads are quoted") };
        self.complete_lists.get(&(txn, step)).map_or_else(|| self.list(key, list), Vec::as_slice)
    }

    pub(crate) fn key_name(&self, key: Key) -> String {
        self.names.keys.get(key).to_string()
    }

    pub(crate) fn atom_name(&self, atom: Atom) -> String {
        if atom.0 & 1 == 1 {
            (atom.0.cast_signed() >> 1).to_string()
        } else {
            self.names.values.get((atom.0 >> 1) as u32).to_string()
        }
    }

    /// Formats a list. A long list is shown without its middle.
    pub(crate) fn list_name(&self, list: &[Atom]) -> String {
        let names = |part: &[Atom]| {
            part.iter().map(|&atom| self.atom_name(atom)).collect::<Vec<_>>().join(" ")
        };
        if list.len() <= 8 {
            return format!("[{}]", names(list));
        }
        format!("[{} .. {}]", names(&list[..2]), names(&list[list.len() - 4..]))
    }

    /// Formats one step: `append(x, 1)`, `read(x) -> [1]`.
    fn step_name(&self, &Micro { key, action }: &Micro) -> String {
        let name = self.key_name(key);
        match action {
            Action::Write(atom) => {
                let verb = if self.family == Family::Lists { "append" } else { "write" };
                format!("{verb}({name}, {})", self.atom_name(atom))
            }
            Action::Read(atom) => format!("read({name}) -> {}", self.atom_name(atom)),
            Action::ReadList(list, _) => {
                format!("read({name}) -> {}", self.list_name(self.list(key, list)))
            }
            Action::Asked => format!("read({name})"),
        }
    }

    /// Formats steps of a transaction.
    pub(crate) fn describe(&self, micros: &[Micro]) -> String {
        micros.iter().map(|micro| self.step_name(micro)).collect::<Vec<_>>().join(", ")
    }

    /// Returns a transaction as an explanation shows it.
    pub(crate) fn window(&self, txn: Txn) -> crate::finding::WindowOperation {
        let transaction = self.txn(txn);
        let nothing =
            Moment { time: 0, clock: Clock::Entries, position: 0, node: None, event: None };
        let invoked = transaction.invoked.or(transaction.returned).unwrap_or(nothing);
        let outcome = match (transaction.status, transaction.returned) {
            (Status::Ok, _) => Outcome::Ok(()),
            (Status::Failed, _) => Outcome::Fail,
            (Status::Maybe, Some(_)) => Outcome::Info,
            (Status::Maybe, None) => Outcome::Open,
        };
        crate::finding::WindowOperation {
            id: transaction.id,
            process: ProcessId(transaction.process),
            description: self.describe(self.steps(txn)),
            outcome,
            invoked,
            returned: transaction.returned,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_that_contradict_the_first_share_what_they_have_in_common() {
        let mut history = Transactions::new(Family::Lists, Names::new());
        let key = history.names().key(&Value::Int(0));
        let atoms: Vec<Atom> = (0..100).map(|n| history.names().atom(&Value::Int(n))).collect();
        history.add_read(key, &[atoms[1], atoms[0]], &[]);
        for length in (2..100).chain([50]) {
            let read = history.add_read(key, &atoms[..length], &[]);
            let Action::ReadList(list @ List::Odd(..), 0) = read else { panic!("{read:?}") };
            assert_eq!(history.list(key, list), &atoms[..length]);
        }
        assert_eq!(history.odd_lists().len(), 1);
    }
}
