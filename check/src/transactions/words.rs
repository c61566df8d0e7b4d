//! Sentences that prove that one transaction comes before another.

use std::collections::BTreeMap;

use crate::diagram;

use super::cycles::Step;
use super::facts::{Facts, INITIAL, ReadFrom, writes_to};
use super::graph::Kind;
use super::history::{Action, Atom, Family, Key, List, Micro, Status, Transactions, Txn};
use super::lattice::{Level, Order, Rule};
use super::past::Past;

/// Finds such a sentence, and the other transactions that the proof needs.
pub(crate) struct Words<'a> {
    pub(crate) history: &'a Transactions,
    pub(crate) facts: &'a Facts,
}

impl Words<'_> {
    /// Returns why one transaction comes before the other, and the other transactions that the
    /// proof needs. Returns `None` if the history does not show why.
    pub(crate) fn reason(&self, level: Level, step: Step) -> Option<(String, Vec<Txn>)> {
        let Step { from, to, kind } = step;
        let history = self.history;
        let (first, second) = (history.id(from), history.id(to));
        match kind {
            Kind::WriteWrite => self.overwrites(from, to),
            Kind::WriteRead => self.reads(from, to).map(|text| (text, Vec::new())),
            Kind::ReadWrite => self.misses(from, to).map(|text| (text, Vec::new())),
            Kind::Inferred => self.prefers(level, from, to),
            Kind::Session => {
                let process = history.txn(from).process;
                Some((format!("p{process} ran {first} before {second}"), Vec::new()))
            }
            Kind::RealTime => {
                let ended = history.txn(from).returned.as_ref().map(diagram::moment);
                let began = history.txn(to).invoked.as_ref().map(diagram::moment);
                ended.zip(began).map(|(ended, began)| {
                    let text =
                        format!("{first} had ended at {ended} when {second} began at {began}");
                    (text, Vec::new())
                })
            }
            Kind::Silent => None,
        }
    }

    fn writes(&self, txn: Txn) -> impl Iterator<Item = (Key, Atom)> {
        self.history.steps(txn).iter().filter_map(|micro| match micro.action {
            Action::Write(atom) => Some((micro.key, atom)),
            Action::Read(_) | Action::ReadList(..) | Action::Asked => None,
        })
    }

    fn verb(&self) -> (&'static str, &'static str) {
        match self.history.family {
            Family::Lists => ("appended", "to"),
            Family::Registers(_) => ("wrote", "to"),
        }
    }

    /// Proves a write-write dependency: both write to one key, and the order of the writes is known.
    fn overwrites(&self, from: Txn, to: Txn) -> Option<(String, Vec<Txn>)> {
        match self.history.family {
            Family::Lists => self.appends(from, to),
            Family::Registers(_) => self.replaces(from, to),
        }
    }

    fn appends(&self, from: Txn, to: Txn) -> Option<(String, Vec<Txn>)> {
        let history = self.history;
        for (key, earlier) in self.writes(from) {
            let longest = history.longest(key);
            let Some(place) = longest.iter().position(|&atom| atom == earlier) else { continue };
            for (_, later) in self.writes(to).filter(|(other, _)| *other == key) {
                let (a, b) = (history.atom_name(earlier), history.atom_name(later));
                let (name, first, second) =
                    (history.key_name(key), history.id(from), history.id(to));
                match longest[place..].iter().position(|&atom| atom == later) {
                    Some(behind) => {
                        let reader = self.reader_of(key, place + behind, [from, to])?;
                        let by = history.id(reader);
                        let text = format!(
                            "{by} read {name} with the {a} of {first} before the {b} of {second}"
                        );
                        return Some((text, vec![reader]));
                    }
                    None if longest.contains(&later) => {}
                    None => {
                        let reader = self.reader_of(key, longest.len() - 1, [from, to])?;
                        let by = history.id(reader);
                        let text = format!(
                            "{by} read {name} with the {a} of {first}, and nobody read the {b} that \
                             {second} appended after it"
                        );
                        return Some((text, vec![reader]));
                    }
                }
            }
        }
        None
    }

    /// Returns a transaction that read the list of the key beyond this position, one of `preferred` if possible.
    fn reader_of(&self, key: Key, place: usize, preferred: [Txn; 2]) -> Option<Txn> {
        let history = self.history;
        let shows = |txn: &Txn| {
            history.txn(*txn).status == Status::Ok
                && history.steps(*txn).iter().any(|micro| {
                    matches!(micro.action, Action::ReadList(List::Prefix(length), _)
                        if micro.key == key && length as usize > place)
                })
        };
        preferred.into_iter().find(shows).or_else(|| history.all().find(shows))
    }

    fn replaces(&self, from: Txn, to: Txn) -> Option<(String, Vec<Txn>)> {
        let history = self.history;
        for (index, chain) in
            self.facts.chains.iter().enumerate().filter(|(_, chain)| chain.is_known)
        {
            let place = |txn: Txn| chain.writers.iter().position(|&writer| writer == txn);
            if let (Some(a), Some(b)) = (place(from), place(to))
                && a < b
            {
                let name = history.key_name(index as Key);
                let (first, second) = (history.id(from), history.id(to));
                let why = match (history.txn(from).commit, history.txn(to).commit) {
                    (Some(a), Some(b)) => format!(", committed at {a} and {b}"),
                    _ => ", in the order of those who read before they wrote".to_owned(),
                };
                return Some((
                    format!("{second} overwrote the {name} of {first}{why}"),
                    Vec::new(),
                ));
            }
        }
        None
    }

    /// Proves a write-read dependency: `to` read what `from` wrote.
    fn reads(&self, from: Txn, to: Txn) -> Option<String> {
        let history = self.history;
        let (verb, preposition) = self.verb();
        for &Micro { key, action } in history.steps(to) {
            let shown = match action {
                Action::ReadList(list, _) => history.list(key, list),
                Action::Read(ref atom) => std::slice::from_ref(atom),
                Action::Write(_) | Action::Asked => continue,
            };
            let written =
                self.writes(from).filter(|(other, atom)| *other == key && shown.contains(atom));
            if let Some((_, atom)) = written.last() {
                return Some(format!(
                    "{} read the {} that {} {verb} {preposition} {}",
                    history.id(to),
                    history.atom_name(atom),
                    history.id(from),
                    history.key_name(key),
                ));
            }
        }
        None
    }

    /// Proves an anti-dependency: `from` read a version that `to` overwrote.
    fn misses(&self, from: Txn, to: Txn) -> Option<String> {
        let history = self.history;
        let (verb, preposition) = self.verb();
        for (step, &Micro { key, action }) in (0..).zip(history.steps(from)) {
            let Some((_, atom)) = self.writes(to).filter(|(other, _)| *other == key).last() else {
                continue;
            };
            let (name, written) = (history.key_name(key), history.atom_name(atom));
            let shown = match action {
                Action::ReadList(list, _) if !history.list(key, list).contains(&atom) => {
                    history.list_name(history.quoted_list(from, step))
                }
                Action::Read(read) if read != atom && self.is_older(from, key, to) => {
                    history.atom_name(read)
                }
                Action::Write(_) | Action::Read(_) | Action::ReadList(..) | Action::Asked => {
                    continue;
                }
            };
            return Some(format!(
                "{} read {name} as {shown}, without the {written} that {} {verb} {preposition} it",
                history.id(from),
                history.id(to),
            ));
        }
        None
    }

    /// Whether the transaction read a version of the register that is older than the writer's.
    fn is_older(&self, reader: Txn, key: Key, writer: Txn) -> bool {
        let chain = &self.facts.chains[key as usize];
        let place = |txn: Txn| chain.writers.iter().position(|&other| other == txn);
        self.reads_of(reader).any(|read| {
            let precedes =
                || place(read.from).is_some_and(|a| place(writer).is_some_and(|b| a < b));
            read.key == key && (read.from == INITIAL || !chain.is_known || precedes())
        })
    }

    fn reads_of(&self, txn: Txn) -> impl Iterator<Item = &ReadFrom> {
        let start = self.facts.reads.partition_point(|read| read.txn < txn);
        self.facts.reads[start..].iter().take_while(move |read| read.txn == txn)
    }

    /// Proves an inferred edge: a transaction read from `to` although it had seen `from`, which
    /// writes to the same key.
    fn prefers(&self, level: Level, from: Txn, to: Txn) -> Option<(String, Vec<Txn>)> {
        let history = self.history;
        let is_read = |read: &&ReadFrom| {
            read.from == to && read.txn != from && writes_to(history, from, read.key)
        };
        let reads = || self.facts.reads.iter().filter(is_read);
        let (read, path) = if level.rule == Rule::Causal {
            let readers: BTreeMap<Txn, &ReadFrom> = reads().map(|read| (read.txn, read)).collect();
            let past = Past::new(history, self.facts, level.order);
            let path = past.path(from, |txn| readers.contains_key(&txn))?;
            let path: Vec<Txn> = path.iter().map(|step| step.to).collect();
            (readers[path.last()?], path)
        } else {
            let read = reads().find(|read| self.has_seen(level, **read, from))?;
            (read, vec![read.txn])
        };
        let (first, second) = (history.id(from), history.id(to));
        let (reader, name) = (history.id(read.txn), history.key_name(read.key));
        let text = format!(
            "{reader} read {name} from {second} though it had seen {first}, which writes {name} too"
        );
        Some((text, path))
    }

    /// Whether the reader had seen the transaction in its own reads, or earlier in its session.
    fn has_seen(&self, level: Level, read: ReadFrom, seen: Txn) -> bool {
        let family = self.history.family;
        let process = |txn: Txn| self.history.txn(txn).process;
        let is_earlier = seen < read.txn && process(seen) == process(read.txn);
        let by_step = level.rule == Rule::ReadCommitted;
        (is_earlier && !by_step && level.order >= Order::Session)
            || self.reads_of(read.txn).any(|other| {
                (!by_step || other.step < read.step)
                    && self.facts.shown_by(family, other).contains(&seen)
            })
    }
}
