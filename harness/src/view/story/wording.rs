//! Words one event of a story: its input, what the node did, and remarks in brackets.
//!
//! A node often has one fact as a cell of its figure, as a note, as a field and as a record. A row has it once, in the first of
//! these forms.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::context::Effect;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::journal::Change as Write;
use orrery_sim::plan::ActionKind;
use orrery_sim::{Labelled, NodeId};

use super::cells::CellChange;
use super::changes::{ChangeKind, brief};
use super::entry::{DOUBT, Entry, NARRATION, Need, Part};
use super::event::{Durability, Event, Input, Sent};
use super::relevance::{Relevance, Tie};
use super::scenes::Scene;
use super::select::Selection;
use super::trace::Trace;
use super::{answers, new_role, traced};
use crate::compat::failure::Citations;
use crate::run::readable::readable;
use crate::run::words::Words;
use crate::support::text::one_line;
use crate::support::traceback;
use crate::support::wrap::clipped;
use crate::view::session::{EffectKind, Row};

/// The most columns of a cell, a note, a record or a message.
const WIDTH: usize = 56;
/// The same for what a crash destroys or a restart reads.
const CRASH_WIDTH: usize = 120;
/// A row has at most so many parts of one sort.
const PARTS: usize = 8;
/// So many of the fields that the facts name are essential.
const NAMED: usize = 2;
/// The most lines of what a node prints in one event.
const PRINTED_LINES: usize = 4;
/// The same for a traced program, whose log has long lines.
const LOGGED_LINES: usize = 2;
/// So large an epoch mostly encodes a ballot, which a note or a field names better.
const ENCODED: u64 = 1_000;

#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Writer<'a> {
    pub trace: &'a Trace,
    pub selection: &'a Selection<'a>,
    pub relevance: &'a Relevance<'a>,
    pub words: Words<'a, AnyProtocol>,
    pub is_episode: bool,
    pub is_narrated: bool,
    /// A program on a simulated kernel also fails by an error, an exit or a refused call.
    pub has_kernel: bool,
    /// The notes and the state of a traced program are only its output.
    pub is_traced: bool,
    /// The first suspect event, and what is suspect about it.
    pub suspect: Option<&'a (u64, String)>,
}

/// The parts of a row so far.
#[derive(Default)]
struct Parts {
    list: Vec<Part>,
    said: BTreeSet<String>,
}

impl Parts {
    fn push(&mut self, part: Part) {
        self.said.extend(terms(&part.text));
        self.list.push(part);
    }

    /// Adds a text, unless the row has said that already. The first part of a row is essential.
    fn add_new(&mut self, need: Need, text: &str) {
        let values: Vec<_> = terms(text).filter(|it| it.starts_with(char::is_numeric)).collect();
        let has_new_value = values.iter().any(|value| !self.said.contains(value));
        let has_new_word = terms(text).any(|term| !self.said.contains(&term));
        if self.list.is_empty() {
            self.push(Part::new(Need::Essential, text));
        } else if has_new_value || has_new_word && (need < Need::Optional || values.is_empty()) {
            self.push(Part::new(need, text));
        }
    }
}

/// The words and numbers of a text, in a form in which `t2` and `Term 2` have the same number.
fn terms(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|it| !it.is_empty());
    words.map(|word| word[word.find(char::is_numeric).unwrap_or(0)..].to_lowercase())
}

impl Writer<'_> {
    /// The entries of those scenes that are selected. A sync that directly follows its request shares its row.
    pub(super) fn entries(&self, scenes: &[Scene]) -> Vec<Entry> {
        let mut entries: Vec<Entry> = vec![];
        for scene in scenes.iter().filter(|it| self.selection.shown.contains(&it.row.number)) {
            let event = self.trace.event(scene.row.number);
            match entries.last_mut() {
                Some(last) if self.trace.request_of_sync(event) == Some(last.event) => {
                    self.add_sync(last, self.entry(scene));
                }
                // A row can stand for two events.
                Some(last)
                    if self.is_traced
                        && last.sync.is_none()
                        && traced::continues(self.trace, last.event, event) =>
                {
                    let rest = self.entry(scene);
                    last.parts.extend(rest.parts);
                    last.parts.sort_by_key(Part::is_remark);
                    last.below.extend(rest.below);
                    last.sync = Some(rest.event);
                }
                _ => entries.push(self.entry(scene)),
            }
        }
        entries
    }

    fn add_sync(&self, entry: &mut Entry, sync: Entry) {
        let is_milestone = self.trace.event(sync.event).is_milestone();
        let mut parts = Parts::default();
        for part in entry.parts.drain(..) {
            parts.push(part);
        }
        for part in sync.parts {
            let is_wanted = is_milestone || self.relevance.names_cell(&part.text);
            parts.add_new(if is_wanted { part.need } else { Need::Optional }, &part.text);
        }
        entry.parts = parts.list;
        entry.parts.sort_by_key(Part::is_remark);
        entry.below.extend(sync.below);
        entry.sync = Some(sync.event);
    }

    fn entry(&self, scene: &Scene) -> Entry {
        let Scene { row, cells, has_panicked } = scene;
        let event = self.trace.event(row.number);
        let suspect = self.suspect.filter(|(number, _)| *number == row.number);
        let is_suspect = suspect.is_some();
        let mut entry = Entry::of(row);
        if self.selection.end_of_moves == Some(row.number) {
            let is_cut = event.input == Input::Fault(Some(ActionKind::Cut));
            let fate = if is_cut { "are lost" } else { "arrive" };
            entry.set_input(&format!("faults end, and the late messages {fate}"));
            return entry;
        }
        entry.input.extend(self.object(event).map(|object| format!(" {}", one_line(&object))));
        // A protocol with one timer needs no name for it.
        if entry.input == Row::timer_title("-") {
            entry.input = "timer".into();
        }
        if self.is_traced {
            traced::reword_input(&mut entry.input, event);
        }
        // The cause is often the failing step itself, or what a restart has forgotten.
        entry.is_central = is_suspect || event.is_fault() || row.number == self.trace.last();

        let mut parts = Parts::default();
        if *has_panicked {
            parts.add_new(Need::Essential, if self.has_kernel { "fails" } else { "panics" });
        }
        if let Some(role) = role_and_epoch(row, event, cells.is_some() && !self.is_traced) {
            parts.add_new(Need::Essential, &role);
        }
        if !self.is_traced {
            self.add_state(&mut parts, scene, is_suspect);
        }
        // The checkpoint of a traced node is the kernel's copy of its disk.
        if !(self.is_traced && event.has_checkpoint()) {
            self.add_writes(&mut parts, event, cells.is_some());
        }
        for answer in answers(row).iter().take(PARTS) {
            parts.push(Part::new(Need::Essential, &clipped(answer, 2 * WIDTH)));
        }
        self.add_sends(&mut parts, event);
        entry.parts = parts.list;
        entry.parts.sort_by_key(Part::is_remark);
        entry.parts.extend(self.remarks(event));
        self.add_printed(&mut entry, row);
        if self.is_narrated {
            entry.below.extend(row.narration.iter().map(|text| (NARRATION, one_line(text))));
        }
        if let Some((_, fact)) = suspect {
            let (doubt, _) = Citations::split(fact);
            // The row has named the message.
            let message = event
                .peer()
                .zip(event.node)
                .map(|(from, to)| format!("{from} -> {to} {} ", event.kind));
            let doubt = message.and_then(|message| doubt.strip_prefix(&message)).unwrap_or(&doubt);
            entry.below.push((DOUBT, format!("suspect step: {}", one_line(doubt))));
        }
        entry
    }

    /// Adds the cells, notes and fields that an event has changed.
    fn add_state(&self, parts: &mut Parts, Scene { row, cells, .. }: &Scene, is_suspect: bool) {
        let event = self.trace.event(row.number);
        add_cells(parts, cells.as_deref().unwrap_or_default(), event, self.relevance);
        let is_drawn = cells.is_some() && !parts.list.is_empty();
        for note in row.notes.iter().take(PARTS) {
            if is_drawn && terms(note).take(1).all(|kind| parts.said.contains(&kind)) {
                continue;
            }
            let need = if is_drawn { Need::Optional } else { Need::Useful };
            parts.add_new(need, &clipped(note, 2 * WIDTH));
        }
        let is_told = cells.is_some() && (!parts.list.is_empty() || !event.answers.is_empty());
        self.add_fields(parts, row, is_told && !is_suspect);
    }

    /// The checkpoint that a restart reads, or the message that a fault hits.
    fn object(&self, event: &Event) -> Option<String> {
        if let Some(checkpoint) = event.checkpoint.filter(|it| self.selection.shown.contains(it)) {
            return Some(format!("from the checkpoint of #{checkpoint}"));
        }
        let sent = self.trace.message(event.target?)?;
        Some(self.label(Labelled::Message(&sent.payload), WIDTH))
    }

    fn label(&self, data: Labelled<'_, AnyProtocol>, width: usize) -> String {
        let text = self.words.of(data);
        if text.len() > width && text == readable(data.value()).to_string() {
            return brief(&data.value());
        }
        clipped(&text, width)
    }

    /// If the figure or a note has told the event, fields are added only if the facts name them, or at the failure.
    fn add_fields(&self, parts: &mut Parts, row: &Row, is_told: bool) {
        let event = self.trace.event(row.number);
        let is_repeated = self.selection.first_application(event).is_some();
        let mut changes = self.relevance.sorted(&event.changes);
        changes.retain(|change| match change.path.as_str() {
            "role" => row.new_role.is_none(),
            "epoch" => event.epochs.is_none_or(|(_, new)| !(1..ENCODED).contains(&new)),
            _ => self.relevance.tie(change) != Tie::Bookkeeping,
        });
        for (index, change) in changes.into_iter().take(PARTS).enumerate() {
            let need = match self.relevance.tie(change) {
                _ if is_repeated && self.selection.is_applied_twice(change) => Need::Essential,
                _ if is_told && change.kind == ChangeKind::Removal => continue,
                tie if is_told && (tie == Tie::Named || row.number == self.trace.last()) => {
                    Need::Optional
                }
                _ if is_told => continue,
                Tie::Named if index < NAMED => Need::Essential,
                _ => Need::Useful,
            };
            let count = parts.list.len();
            parts.add_new(need, &change.told(false));
            if let Some(part) = parts.list.get_mut(count) {
                part.with_old = Some(one_line(&change.told(true)));
                if !is_told && (event.is_fault() || change.has_short_old_value()) {
                    part.text = one_line(&change.told(true));
                }
            }
        }
    }

    /// Records matter if their node crashes later, or if they replace its journal. Otherwise they only repeat its state.
    fn add_writes(&self, parts: &mut Parts, event: &Event, has_figure: bool) {
        let later = || self.selection.shown.range(event.number..).map(|it| self.trace.event(*it));
        let has_crash = later().any(|other| other.node == event.node && other.is_crash());
        let is_read = later().any(|restart| restart.checkpoint == Some(event.number));
        let is_snapshot = event.has_checkpoint() && event.input != Input::Start;
        if event.writes.is_empty() || !has_crash && !is_snapshot && !parts.list.is_empty() {
            return;
        }
        let width = if is_read { CRASH_WIDTH } else { WIDTH / 2 };
        let label = |record| self.label(Labelled::Record(record), width.max(WIDTH));
        let mut texts = vec![];
        for write in &event.writes {
            match write {
                Write::Append(record) => texts.push(label(record)),
                Write::Truncate(keep) => texts.push(format!("a truncation to {keep} records")),
                // It replaces the earlier writes.
                Write::Checkpoint(records) => {
                    let records: Vec<_> = records.iter().map(label).collect();
                    texts = vec![format!("checkpoint [{}]", listed(&records, "; ", width))];
                }
            }
        }
        let sync = match event.durability {
            Durability::NoSync => Some("no sync"),
            Durability::Background => Some("background sync"),
            Durability::SyncAfterSend => Some("sync after sending"),
            Durability::Sync => None,
        };
        let is_lost = later().flat_map(|it| &it.losses).any(|(writer, _)| *writer == event.number);
        let is_essential = is_lost || parts.list.is_empty();
        let need = if is_essential {
            Need::Essential
        } else if is_snapshot || !has_figure {
            Need::Useful
        } else {
            Need::Optional
        };
        // These records are calls such as `fsync`, so they say themselves what is durable.
        if self.is_traced {
            let verb = if texts[0].starts_with('/') { "write " } else { "" };
            return parts.push(Part::new(need, &format!("{verb}{}", listed(&texts, ", ", WIDTH))));
        }
        parts.push(Part::new(need, &format!("write {}", listed(&texts, ", ", width))));
        // Without this remark, a write that finds no room would look durable.
        let need = if event.durability == Durability::Background { need } else { Need::Essential };
        parts.list.extend(sync.map(|sync| Part::new(need, &format!("[{sync}]"))));
    }

    /// The messages that are worth telling.
    fn sent<'e>(&self, event: &'e Event) -> impl Iterator<Item = &'e Sent> {
        event.sent.iter().filter(|sent| !self.is_traced || traced::has_payload(sent.kind))
    }

    /// Adds the messages of the kinds that arrive in no other row.
    fn add_sends(&self, parts: &mut Parts, event: &Event) {
        let arrivals = event.arrivals().filter(|arrival| self.selection.shown.contains(arrival));
        let told: BTreeSet<_> = arrivals.map(|arrival| self.trace.event(arrival).kind).collect();
        let untold = self.sent(event).filter(|it| !told.contains(it.kind) && !self.is_lost(it));
        let labels =
            untold.map(|sent| (self.label(Labelled::Message(&sent.payload), WIDTH), sent.to));
        for text in by_text(labels).into_iter().take(PARTS) {
            let is_all = parts.list.is_empty() && told.is_empty();
            let need = if is_all {
                Need::Essential
            } else if event.number == self.trace.last() {
                Need::Useful
            } else {
                Need::Optional
            };
            parts.push(Part::new(need, &format!("send {text}")));
        }
    }

    fn add_printed(&self, entry: &mut Entry, row: &Row) {
        let mut lines: Vec<_> = row.effects_of(EffectKind::Print).collect();
        if self.is_traced {
            // The kernel's lines come first at a restart, and otherwise follow those of the program.
            let place = if self.trace.event(row.number).is_fault() { lines.len() } else { 0 };
            let notes = row.notes.iter().map(|note| Row::line_of_note(note).unwrap_or(note));
            lines.splice(place..place, notes);
        }
        // The facts quote the trace of an exception.
        if row.number == self.trace.last() {
            lines.truncate(traceback::start(&lines).unwrap_or(lines.len()));
        }
        let most = if self.is_traced { LOGGED_LINES } else { PRINTED_LINES };
        let gap = format!(".. {} more lines", (lines.len() + 1).saturating_sub(most));
        if lines.len() > most {
            lines.splice(most - 2..lines.len() - 1, [gap.as_str()]);
        }
        for line in lines {
            entry.add_printed(line);
        }
    }

    /// An episode loses most messages, and says so once.
    const fn is_lost(&self, sent: &Sent) -> bool {
        sent.is_lost && sent.arrivals.is_empty() && !self.is_episode
    }

    fn remarks(&self, event: &Event) -> Vec<Part> {
        let mut remarks = vec![];
        let mut add = |need, text: String| remarks.push(Part::new(need, &format!("[{text}]")));
        let losses: Vec<_> = event.losses.iter().filter_map(|(_, it)| self.loss(it)).collect();
        if !losses.is_empty() {
            add(Need::Essential, format!("lost in the crash: {}", listed(&losses, "; ", WIDTH)));
        }
        if let Some(first) = event.duplicate_of {
            add(Need::Essential, format!("duplicate of #{first}"));
        } else if let Some(sender) = event.sender.filter(|sender| self.is_late(event, *sender)) {
            // A sync has no row of its own if it directly follows its request.
            let sender = self.trace.request_of_sync(self.trace.event(sender)).unwrap_or(sender);
            add(Need::Essential, format!("sent in #{sender}"));
        }
        if let Some(first) = self.selection.first_application(event)
            && first != event.number
        {
            add(Need::Essential, format!("again, as in #{first}"));
        }
        let lost = self.sent(event).filter(|sent| self.is_lost(sent));
        let lost = by_text(lost.map(|sent| (sent.kind.to_string(), sent.to)));
        if !lost.is_empty() {
            add(Need::Useful, format!("lost: {}", listed(&lost, ", ", WIDTH / 2)));
        }
        let repetitions = self.selection.repetitions(event);
        if repetitions > 1 && !self.is_traced {
            add(Need::Optional, format!("{repetitions} more like it"));
        }
        remarks
    }

    /// Whether the input was overtaken, or was in flight while one of its two nodes restarted or began another epoch.
    fn is_late(&self, event: &Event, sender: u64) -> bool {
        let Some(nodes) = event.peer().zip(event.node) else { return event.is_overtaken };
        let has_moved_on = |id| {
            let earlier = self.trace.handled_before(id, event.number);
            let mut meanwhile = earlier.take_while(|other| other.number > sender);
            meanwhile.any(|other| other.is_fault() || self.is_episode && other.epochs.is_some())
        };
        // The connections of traced programs overtake each other all the time.
        event.is_overtaken && !self.is_traced
            || has_moved_on(nodes.0)
            || has_moved_on(nodes.1)
            || self.seems_later_reply(event, sender)
    }

    /// Whether the last input would be read as the reply to a message that arrived after it was sent.
    fn seems_later_reply(&self, event: &Event, sender: u64) -> bool {
        let mut meanwhile = self
            .selection
            .shown
            .range(sender..event.number)
            .filter(|it| **it > sender)
            .map(|it| self.trace.event(*it));
        event.number == self.trace.last()
            && meanwhile.any(|other| other.node == event.peer() && other.peer() == event.node)
    }

    /// The words for a lost effect; `None` if it would not have outlived its node anyway.
    fn loss(&self, effect: &Effect<AnyProtocol>) -> Option<String> {
        match effect {
            Effect::Write(Write::Checkpoint(_)) => Some(String::from("checkpoint")),
            Effect::Sync { .. } => Some(String::from("sync")),
            Effect::Write(_) | Effect::Send { .. } | Effect::Complete { .. } => {
                Some(self.words.effect(effect))
            }
            Effect::SetTimer { .. }
            | Effect::CancelTimer { .. }
            | Effect::Note(_)
            | Effect::Stop => None,
        }
    }
}

fn add_cells(parts: &mut Parts, cells: &[CellChange], event: &Event, relevance: &Relevance<'_>) {
    let mut cells = Vec::from_iter(cells);
    // A handler clears what it is done with, but a restart clears what it has forgotten.
    cells.sort_by_key(|cell| {
        (cell.is_cleared() && !event.is_fault(), !relevance.names_cell(&cell.name))
    });
    for (index, cell @ CellChange { name, old, new, is_box }) in
        cells.into_iter().take(PARTS).enumerate()
    {
        let [old, new] = [old, new].map(|text| clipped(text, WIDTH));
        // `promised 2.n2` reads well, but `x red` does not.
        let is_word = name == "is" || name.len() > 2 && !name.ends_with(']');
        let plain = if is_word { format!("{name} {new}") } else { format!("{name} = {new}") };
        let with_old = if cell.is_cleared() {
            format!("{name} {old} gone")
        } else if cell.was_empty() {
            plain.clone()
        } else {
            format!("{name} {old} -> {new}")
        };
        let shows_old = cell.is_cleared() || event.is_fault();
        let text = if shows_old { with_old.clone() } else { plain };
        // The state of a dot can repeat the role.
        if terms(&text).all(|term| parts.said.contains(&term)) && name == "is" {
            continue;
        }
        let need = if index == 0 {
            Need::Essential
        } else if *is_box || event.is_fault() || relevance.names_cell(name) {
            Need::Useful
        } else {
            Need::Optional
        };
        parts.push(Part { with_old: Some(one_line(&with_old)), ..Part::new(need, &text) });
    }
}

fn role_and_epoch(row: &Row, event: &Event, has_figure: bool) -> Option<String> {
    let epoch = match event.epochs {
        // A figure has the epoch under its proper name.
        _ if has_figure => None,
        Some((old, new)) if old.max(new) >= ENCODED && !event.changes.is_empty() => None,
        // A proposer that is done has no epoch, so 0 is news only after a restart.
        Some((_, 0)) if !event.is_fault() => None,
        Some((old, new)) if new < old => Some(format!("epoch {new}, down from {old}")),
        Some((_, new)) => Some(format!("epoch {new}")),
        None => None,
    };
    new_role(row).into_iter().chain(epoch).reduce(|role, epoch| format!("{role} in {epoch}"))
}

/// Each message once, with its receivers: `Vote to n2 n3`.
fn by_text(messages: impl Iterator<Item = (String, NodeId)>) -> Vec<String> {
    let mut receivers: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (text, to) in messages {
        receivers.entry(text).or_default().push(to.to_string());
    }
    let with_receivers =
        |(text, to): (String, Vec<_>)| format!("{text} to {}", listed(&to, " ", WIDTH / 4));
    receivers.into_iter().map(with_receivers).collect()
}

/// The items that begin within `width`, and the number of the others.
fn listed(items: &[String], separator: &str, width: usize) -> String {
    let mut parts = vec![];
    let mut length = 0;
    for item in items {
        let is_short_end = parts.len() + 1 == items.len() && item.len() <= width / 3;
        if length > width && !is_short_end {
            parts.push(format!("and {} more", items.len() - parts.len()));
            break;
        }
        length += item.len() + separator.len();
        parts.push(clipped(item, 2 * width.max(WIDTH)));
    }
    parts.join(separator)
}
