//! Infers facts from a history of lists. A list that was read shows the order of its appends. If another
//! transaction appended its last element, the list was read from that transaction (Kingsbury & Alvaro, *Elle:
//! Inferring Isolation Anomalies from Experimental Observations*, 2020).

use std::collections::BTreeMap;

use super::facts::{Direct, Facts, INITIAL, ReadFrom};
use super::history::{Action, Atom, Key, List, Micro, Status, Transactions, Txn};
use super::lattice::Rule;

/// No position. An element with this position is in no list that was read.
const NOWHERE: u32 = u32::MAX;
/// The position of an element that is only in lists that contradict the longest one.
const ASTRAY: u32 = u32::MAX - 1;

/// What the longest list of a key shows. A position is [`NOWHERE`] if there is no such element.
#[derive(Clone)]
struct Line {
    /// The first position of an element that an aborted transaction appended.
    failed: u32,
    /// The first position of an element that nobody appended.
    garbage: u32,
    /// The first position of an element that is in the list before.
    duplicate: u32,
    /// By the length of a prefix: how many of its elements are in the chain. Empty if all elements are.
    counted: Vec<u32>,
}

struct Analysis<'a> {
    history: &'a Transactions,
    facts: Facts,
    lines: Vec<Line>,
    /// The position of each element in the longest list of its key.
    positions: Vec<u32>,
    /// By key, and by how much of its chain was read: the first transaction that read exactly
    /// this version and appended to it.
    updaters: Vec<Vec<Txn>>,
}

/// Returns the facts that a history of lists implies.
pub(crate) fn analyse(history: &Transactions) -> Facts {
    let mut analysis = Analysis {
        history,
        facts: Facts::new(history),
        lines: Vec::with_capacity(history.keys()),
        positions: vec![NOWHERE; history.elements()],
        updaters: Vec::new(),
    };
    for key in 0..history.keys() as Key {
        analysis.observe(key);
    }
    analysis.observe_odd();
    for key in 0..history.keys() as Key {
        analysis.chain(key);
    }
    for txn in history.all() {
        if history.txn(txn).status == Status::Ok {
            analysis.visit(txn);
        }
    }
    analysis.loose();
    analysis.facts
}

const fn is_read_of(key: Key, micro: &Micro) -> bool {
    micro.key == key && matches!(micro.action, Action::ReadList(..))
}

impl Analysis<'_> {
    /// Finds the position of each element of the longest list. A transaction whose append was read has committed.
    fn observe(&mut self, key: Key) {
        let none = NOWHERE;
        let mut line = Line { failed: none, garbage: none, duplicate: none, counted: Vec::new() };
        for (position, &atom) in (0..).zip(self.history.longest(key)) {
            let Some(element) = self.history.element(key, atom) else {
                line.garbage = line.garbage.min(position);
                continue;
            };
            if self.positions[element as usize] != NOWHERE {
                line.duplicate = line.duplicate.min(position);
                continue;
            }
            self.positions[element as usize] = position;
            let txn = self.history.writer(element).txn;
            match self.history.txn(txn).status {
                Status::Failed => line.failed = line.failed.min(position),
                Status::Maybe => self.facts.is_committed[txn as usize] = true,
                Status::Ok => {}
            }
        }
        self.lines.push(line);
    }

    fn observe_odd(&mut self) {
        for (key, list) in self.history.odd_lists() {
            for &atom in list {
                let Some(element) = self.history.element(*key, atom) else { continue };
                let position = &mut self.positions[element as usize];
                *position = (*position).min(ASTRAY);
                let writer = self.history.writer(element).txn;
                if self.history.txn(writer).status == Status::Maybe {
                    self.facts.is_committed[writer as usize] = true;
                }
            }
        }
    }

    /// Builds the version order of a key: the committed appends of its longest list, in the order of the list.
    fn chain(&mut self, key: Key) {
        let longest = self.history.longest(key);
        let line = &mut self.lines[key as usize];
        let is_plain = [line.failed, line.garbage, line.duplicate].iter().all(|&p| p == NOWHERE);
        let chain = &mut self.facts.chains[key as usize];
        chain.is_known = true;
        chain.writers.reserve_exact(longest.len());
        for (position, &atom) in (0..).zip(longest) {
            if !is_plain {
                line.counted.push(chain.writers.len() as u32);
            }
            let Some(element) = self.history.element(key, atom) else { continue };
            let txn = self.history.writer(element).txn;
            if self.positions[element as usize] == position && self.facts.is_committed[txn as usize]
            {
                chain.writers.push(txn);
            }
        }
        if !is_plain {
            line.counted.push(chain.writers.len() as u32);
            let last = longest.iter().rposition(|&atom| {
                let writer = self.history.writer_of(key, atom);
                writer.is_some_and(|writer| self.facts.is_committed[writer.txn as usize])
            });
            if last.is_some_and(|last| line.failed != NOWHERE && last > line.failed as usize) {
                self.dirty_update(key, last.expect("just seen"));
            }
        }
        self.updaters.push(vec![INITIAL; self.facts.chains[key as usize].writers.len() + 1]);
    }

    fn dirty_update(&mut self, key: Key, last: usize) {
        let (history, failed) = (self.history, self.lines[key as usize].failed as usize);
        let longest = history.longest(key);
        let writer = |position: usize| history.writer_of(key, longest[position]).map(|w| w.txn);
        let (Some(aborted), Some(later)) = (writer(failed), writer(last)) else { return };
        let sentence = format!(
            "{} aborted after it had appended {} to {}, and {} committed an append after it",
            history.id(aborted),
            history.atom_name(longest[failed]),
            history.key_name(key),
            history.id(later),
        );
        let shows = |txn: &Txn| {
            history.steps(*txn).iter().any(|micro| {
                matches!(micro.action, Action::ReadList(List::Prefix(length), _)
                    if micro.key == key && length as usize > last)
            })
        };
        let reader = history.all().filter(|&txn| history.txn(txn).status == Status::Ok).find(shows);
        self.facts.add(Direct {
            name: "dirty-update",
            level: Rule::Pl2,
            sentence,
            txns: [Some(aborted), Some(later), reader].into_iter().flatten().collect(),
            other: Some(aborted),
        });
    }

    /// Records what a committed transaction read.
    fn visit(&mut self, txn: Txn) {
        // By key: the elements of other transactions in the last read, and the number of own appends so far.
        let mut by_key: BTreeMap<Key, (Option<&[Atom]>, u32)> = BTreeMap::new();
        let history = self.history;
        for (step, &Micro { key, action }) in (0..).zip(history.steps(txn)) {
            match action {
                Action::Write(_) => by_key.entry(key).or_default().1 += 1,
                Action::ReadList(list, shown) => {
                    let all = history.list(key, list);
                    let others = &all[..all.len() - shown as usize];
                    let future = self.future(txn, step, key, list);
                    let known = by_key.get(&key).copied();
                    if let (Some((before, appended)), false) = (known, future) {
                        self.internal(txn, step, key, (before, others), shown == appended);
                    }
                    self.read(txn, step, key, list, known.is_none());
                    by_key.entry(key).or_default().0 = Some(others);
                }
                Action::Asked | Action::Read(_) => {}
            }
        }
    }

    /// Reports a list that shows an element which the same transaction appends only later. Returns whether it does.
    fn future(&mut self, txn: Txn, step: u32, key: Key, list: List) -> bool {
        let history = self.history;
        let later = history.steps(txn)[step as usize + 1..].iter().find_map(|micro| {
            let Action::Write(atom) = micro.action else { return None };
            (micro.key == key && history.list(key, list).contains(&atom)).then_some(atom)
        });
        let Some(atom) = later else { return false };
        let sentence = format!(
            "{} read {} in {} before it appended it itself",
            history.id(txn),
            history.atom_name(atom),
            history.key_name(key),
        );
        self.direct("future-read", Rule::Pl2, sentence, &[txn]);
        true
    }

    /// Reports a read that contradicts an earlier read or append of the same transaction.
    fn internal(
        &mut self,
        txn: Txn,
        step: u32,
        key: Key,
        (read, now): (Option<&[Atom]>, &[Atom]),
        has_own: bool,
    ) {
        let history = self.history;
        if has_own && read.is_none_or(|read| read == now) {
            return;
        }
        let id = history.id(txn);
        let name = history.key_name(key);
        let now = self.quote(txn, step);
        let earlier = &history.steps(txn)[..step as usize];
        let appended: Vec<Atom> =
            earlier.iter().filter(|micro| micro.key == key).filter_map(Micro::written).collect();
        if has_own && let Some(previous) = earlier.iter().rposition(|micro| is_read_of(key, micro))
        {
            let read = self.quote(txn, previous as u32);
            let sentence = if appended.is_empty() {
                format!("{id} read {name} from others as {read} and then as {now}")
            } else {
                format!(
                    "{id} read {name} as {read} and then as {now}, which differ in more than its own appends"
                )
            };
            return self.direct("internal", Rule::ReadAtomic, sentence, &[txn]);
        }
        let list = history.list_name(&appended);
        let sentence = format!("{id} appended {list} to {name} and then read {now}");
        self.direct("internal", Rule::Pl2, sentence, &[txn]);
    }

    /// Formats the list that a step has read.
    fn quote(&self, txn: Txn, step: u32) -> String {
        self.history.list_name(self.history.quoted_list(txn, step))
    }

    /// Records which version a list shows, and reports what is wrong with the list.
    fn read(&mut self, txn: Txn, step: u32, key: Key, list: List, is_first: bool) {
        let history = self.history;
        let elements = history.list(key, list);
        self.judge(txn, step, key, list);
        // The transaction's own appends say nothing about other transactions.
        let is_own = |atom: &&Atom| history.writer_of(key, **atom).is_some_and(|w| w.txn == txn);
        let foreign = elements.len() - elements.iter().rev().take_while(is_own).count();
        if let Some(&last) = elements[..foreign].last() {
            self.intermediate(txn, step, key, last);
        }
        let committed = |atom: &Atom| {
            let writer = history.writer_of(key, *atom)?.txn;
            (self.facts.is_committed[writer as usize] && writer != txn).then_some(writer)
        };
        let from = elements[..foreign].iter().rev().find_map(committed).unwrap_or(INITIAL);
        let seen = match list {
            List::Prefix(_) => {
                let counted = &self.lines[key as usize].counted;
                if counted.is_empty() { foreign as u32 } else { counted[foreign] }
            }
            // Only the part that agrees with the longest list is used.
            List::Odd(..) => {
                let same = history.longest(key).iter().zip(&elements[..foreign]);
                let same = same.take_while(|(a, b)| a == b).count();
                let counted = &self.lines[key as usize].counted;
                if counted.is_empty() { same as u32 } else { counted[same] }
            }
        };
        let read = ReadFrom { txn, step, key, from, seen };
        if is_first || !self.repeats(&read) {
            self.facts.reads.push(read);
        }
        let is_list_read = matches!(list, List::Prefix(_));
        if is_first && is_list_read {
            let appends =
                |micro: &Micro| micro.key == key && matches!(micro.action, Action::Write(_));
            if history.steps(txn)[step as usize..].iter().any(appends) {
                self.update(txn, step, key, seen);
            }
        }
    }

    /// Whether the previous read is by the same transaction and shows the same version of the key.
    fn repeats(&self, read: &ReadFrom) -> bool {
        let version = |read: &ReadFrom| (read.txn, read.key, read.seen);
        self.facts.reads.last().is_some_and(|last| version(last) == version(read))
    }

    /// Reports a lost update: two transactions read the same version and both append to it, so
    /// one did not see the other.
    fn update(&mut self, txn: Txn, step: u32, key: Key, seen: u32) {
        let updater = &mut self.updaters[key as usize][seen as usize];
        let first = *updater;
        if first == INITIAL {
            *updater = txn;
            return;
        }
        let history = self.history;
        let one = history.id(first);
        let other = history.id(txn);
        let name = history.key_name(key);
        let first_step = history.steps(first).iter().position(|micro| is_read_of(key, micro));
        let first_step = first_step.expect("an updater has read the key") as u32;
        // The lists can differ in the elements of transactions that have aborted, or that the explanation leaves out.
        let writes = if history.quoted_list(first, first_step) == history.quoted_list(txn, step) {
            format!("{one} and {other} both read the same {name} and then appended to it")
        } else {
            let its = self.quote(first, first_step);
            let others = self.quote(txn, step);
            format!(
                "{one} read {name} as {its} and {other} as {others}, and then both appended to it"
            )
        };
        let sentence = format!("{writes}, so one update is lost");
        self.direct("lost-update", Rule::ParallelSnapshot, sentence, &[first, txn]);
    }

    /// Reports elements of a list that no committed transaction appended, and duplicated elements.
    fn judge(&mut self, txn: Txn, step: u32, key: Key, list: List) {
        match list {
            List::Prefix(length) => {
                let line = &self.lines[key as usize];
                let (failed, garbage, duplicate) = (line.failed, line.garbage, line.duplicate);
                let longest = self.history.longest(key);
                if failed < length {
                    self.aborted(txn, key, longest[failed as usize]);
                }
                if garbage < length {
                    self.garbage(txn, key, longest[garbage as usize]);
                }
                if duplicate < length {
                    self.duplicate(txn, key, longest[duplicate as usize]);
                }
            }
            List::Odd(..) => self.judge_odd(txn, step, key, list),
        }
    }

    fn judge_odd(&mut self, txn: Txn, step: u32, key: Key, list: List) {
        let history = self.history;
        let elements = history.list(key, list);
        let mut sorted = elements.to_vec();
        sorted.sort_unstable();
        if let Some(pair) = sorted.windows(2).find(|pair| pair[0] == pair[1]) {
            self.duplicate(txn, key, pair[0]);
        }
        for &atom in elements {
            match history.writer_of(key, atom) {
                None => self.garbage(txn, key, atom),
                Some(writer) if history.txn(writer.txn).status == Status::Failed => {
                    self.aborted(txn, key, atom);
                }
                Some(_) => {}
            }
        }
        if self.facts.direct.iter().any(|known| known.name == "incompatible-order") {
            return;
        }
        let longest = history.longest(key);
        let contradicting_read = |other: Txn| {
            let step = history.steps(other).iter().position(|micro| {
                matches!(micro.action, Action::ReadList(List::Prefix(length), _)
                    if micro.key == key
                        && longest[..length as usize] != elements[..elements.len().min(length as usize)])
            })?;
            Some((other, step as u32))
        };
        let other = history
            .all()
            .filter(|&other| history.txn(other).status == Status::Ok)
            .find_map(contradicting_read);
        let Some((other, other_step)) = other else { return };
        let sentence = format!(
            "{} read {} as {} and {} as {}: neither is a prefix of the other",
            history.id(txn),
            history.key_name(key),
            self.quote(txn, step),
            history.id(other),
            self.quote(other, other_step),
        );
        self.direct("incompatible-order", Rule::Pl2, sentence, &[txn, other]);
    }

    fn aborted(&mut self, txn: Txn, key: Key, atom: Atom) {
        let history = self.history;
        let Some(writer) = history.writer_of(key, atom) else { return };
        let sentence = format!(
            "{} read {} in {}, which {} appended and aborted",
            history.id(txn),
            history.atom_name(atom),
            history.key_name(key),
            history.id(writer.txn),
        );
        self.direct("G1a", Rule::Pl2, sentence, &[txn, writer.txn]);
    }

    fn garbage(&mut self, txn: Txn, key: Key, atom: Atom) {
        let history = self.history;
        let sentence = format!(
            "{} read {} in {}, which nobody appended",
            history.id(txn),
            history.atom_name(atom),
            history.key_name(key),
        );
        self.direct("garbage-read", Rule::ReadUncommitted, sentence, &[txn]);
    }

    fn duplicate(&mut self, txn: Txn, key: Key, atom: Atom) {
        let history = self.history;
        let sentence = format!(
            "{} read {} more than once in {}, though it was appended once",
            history.id(txn),
            history.atom_name(atom),
            history.key_name(key),
        );
        let writer = history.writer_of(key, atom).map(|writer| writer.txn);
        let txns: Vec<Txn> = [Some(txn), writer].into_iter().flatten().collect();
        self.direct("duplicate-elements", Rule::ReadUncommitted, sentence, &txns);
    }

    /// Reports an intermediate read: its last element is not the last one that the writer appended to the key.
    fn intermediate(&mut self, txn: Txn, step: u32, key: Key, atom: Atom) {
        let history = self.history;
        let Some(writer) = history.writer_of(key, atom) else { return };
        let later = history.steps(writer.txn)[writer.step as usize + 1..].iter();
        let last = later.rev().find_map(|micro| match micro.action {
            Action::Write(atom) if micro.key == key => Some(atom),
            Action::Write(_) | Action::Read(_) | Action::ReadList(..) | Action::Asked => None,
        });
        let Some(last) = last else { return };
        if writer.txn == txn {
            return;
        }
        let id = history.id(txn);
        let name = history.key_name(key);
        let appender = history.id(writer.txn);
        let seen = history.atom_name(atom);
        let missed = history.atom_name(last);
        // The list can go on with the elements of transactions that the explanation leaves out.
        let is_own = |atom: Atom| history.writer_of(key, atom).is_some_and(|it| it.txn == txn);
        let end = history.quoted_list(txn, step).iter().rfind(|&&atom| !is_own(atom));
        let sentence = if end == Some(&atom) {
            format!("{id} read {name} up to {seen}, before {appender} had appended {missed} too")
        } else {
            format!(
                "{id} read {seen} in {name} without {missed} after it, which {appender} had appended too"
            )
        };
        self.direct("G1b", Rule::Pl2, sentence, &[txn, writer.txn]);
    }

    fn direct(&mut self, name: &'static str, level: Rule, sentence: String, txns: &[Txn]) {
        let mut all = txns.to_vec();
        all.sort_unstable();
        all.dedup();
        self.facts.add(Direct { name, level, sentence, txns: all, other: txns.get(1).copied() });
    }

    /// Reports a list that shows this append, but not before it the previous append of the same transaction.
    fn torn(&mut self, txn: Txn, step: u32, key: Key, atom: Atom) {
        let history = self.history;
        let place =
            |atom| history.element(key, atom).map(|element| self.positions[element as usize]);
        let Some(position) = place(atom).filter(|&position| position < ASTRAY) else { return };
        let before = history.steps(txn)[..step as usize].iter().rev();
        let before = before.filter(|micro| micro.key == key).find_map(Micro::written);
        let Some(first) = before.filter(|&first| place(first) > Some(position)) else { return };
        if self.facts.direct.iter().any(|known| known.name == "G1b") {
            return;
        }
        let shows = |micro: &Micro| {
            matches!(micro.action, Action::ReadList(List::Prefix(length), _)
                if micro.key == key && length > position)
        };
        let mut readers = history.all().filter(|&reader| history.steps(reader).iter().any(shows));
        let Some(reader) = readers.next() else { return };
        let sentence = format!(
            "{} read {} in {} without {} before it, which {} had appended first",
            history.id(reader),
            history.atom_name(atom),
            history.key_name(key),
            history.atom_name(first),
            history.id(txn),
        );
        self.direct("G1b", Rule::Pl2, sentence, &[reader, txn]);
    }

    /// Collects the appends that nobody read. They come after all appends that somebody read.
    fn loose(&mut self) {
        for txn in self.history.all() {
            if !self.facts.is_committed[txn as usize] {
                continue;
            }
            for (step, &Micro { key, action }) in (0..).zip(self.history.steps(txn)) {
                let Action::Write(atom) = action else { continue };
                let element = self.history.element(key, atom).expect("every write is numbered");
                assert_eq!(self.history.writer(element).step, step);
                self.torn(txn, step, key, atom);
                let chain = &mut self.facts.chains[key as usize];
                if self.positions[element as usize] == NOWHERE && chain.loose.last() != Some(&txn) {
                    chain.loose.push(txn);
                }
            }
        }
    }
}
