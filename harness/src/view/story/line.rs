//! Words one event of a story: its input, what the node did, and remarks in brackets.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::context::Effect;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::journal::Change as Write;
use orrery_sim::plan::ActionKind;
use orrery_sim::{Labelled, NodeId};

use super::changes::{Change, brief};
use super::event::{Durability, Event, Input, Sent};
use super::select::Selection;
use super::trace::Trace;
use super::{WIDTH, answers, clipped, followed, input, new_role, stamped};
use crate::run::readable::readable;
use crate::run::words::Words;
use crate::view::session::Row;

/// No further change begins after so many characters of notes and changes.
const CHANGES_WIDTH: usize = 100;
/// The same for the records that an event writes, and for its messages.
const EFFECTS_WIDTH: usize = 60;
/// So large an epoch mostly encodes a ballot, which a note or a field names better.
const ENCODED: u64 = 1_000;

pub(super) struct Writer<'a> {
    trace: &'a Trace,
    selection: &'a Selection<'a>,
    words: Words<'a, AnyProtocol>,
    is_episode: bool,
    /// How often each field changes in the run.
    frequencies: BTreeMap<&'a str, usize>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(
        trace: &'a Trace,
        selection: &'a Selection<'a>,
        words: Words<'a, AnyProtocol>,
        is_episode: bool,
    ) -> Self {
        let mut frequencies = BTreeMap::new();
        for change in trace.events.iter().flat_map(|event| &event.changes) {
            *frequencies.entry(change.field.as_str()).or_default() += 1;
        }
        Self { trace, selection, words, is_episode, frequencies }
    }

    /// Each part is clipped alone, so that a long message hides no consequence.
    pub(super) fn line(&self, row: &Row) -> String {
        let event = self.trace.event(row.number);
        if self.selection.end_of_moves == Some(row.number) {
            let is_cut = event.input == Input::Fault(Some(ActionKind::Cut));
            let fate = if is_cut { "are lost" } else { "arrive" };
            let text = format!("faults end: all other messages {fate}, and the network works");
            return stamped(row, &text);
        }
        let notes = listed(&row.notes, "; ", WIDTH);
        // What a restart has forgotten is often the cause.
        let room = if event.is_fault() { WIDTH } else { CHANGES_WIDTH.saturating_sub(notes.len()) };
        let parts = [
            notes,
            role_and_epoch(row, event),
            self.changes(row, event, room),
            self.writes(event),
            self.sends(event),
            listed(&answers(row), "; ", WIDTH),
        ];
        let mut text = followed(self.input(row, event), parts.into_iter());
        for remark in self.remarks(event) {
            text.extend([" [", &remark, "]"]);
        }
        stamped(row, &text)
    }

    fn input(&self, row: &Row, event: &Event) -> String {
        let text = clipped(input(row), WIDTH);
        if let Some(checkpoint) = event.checkpoint {
            return format!("{text} from the checkpoint of #{checkpoint}");
        }
        match event.target.and_then(|address| self.trace.message(address)) {
            Some(sent) => format!("{text} {}", self.label(Labelled::Message(&sent.payload), WIDTH)),
            None => text,
        }
    }

    /// Data without a label loses the names of its fields before it loses its end.
    fn label(&self, data: Labelled<'_, AnyProtocol>, width: usize) -> String {
        let text = self.words.of(data);
        if text.len() > width && text == readable(data.value()).to_string() {
            return brief(&data.value());
        }
        clipped(text, width)
    }

    /// The fields that change most rarely come first, because they say most. Further entries of one field come last.
    fn changes(&self, row: &Row, event: &Event, room: usize) -> String {
        let is_told = |change: &Change| match change.path.as_str() {
            "role" => row.new_role.is_some(),
            "epoch" => event.epochs.is_some_and(|(_, new)| (1..ENCODED).contains(&new)),
            _ => false,
        };
        let mut changes: Vec<_> = event.changes.iter().filter(|it| !is_told(it)).collect();
        let mut fields = BTreeSet::new();
        let mut order = BTreeMap::new();
        for change in &changes {
            let is_repeated = !fields.insert(&change.field);
            let frequency = self.frequencies[change.field.as_str()];
            order.entry(&change.path).or_insert((is_repeated, change.kind, frequency));
        }
        changes.sort_by_key(|change| order[&change.path]);
        let texts: Vec<_> = changes.iter().map(|it| format!("{} {}", it.path, it.text)).collect();
        listed(&texts, ", ", room)
    }

    fn writes(&self, event: &Event) -> String {
        if event.writes.is_empty() {
            return String::new();
        }
        let mut shown = self.selection.shown.iter().map(|number| self.trace.event(*number));
        let is_read = shown.any(|restart| restart.checkpoint == Some(event.number));
        let width = if is_read { WIDTH } else { EFFECTS_WIDTH };
        let label = |record| self.label(Labelled::Record(record), width);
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
            Durability::NoSync => " (no sync)",
            Durability::Background => " (background sync)",
            Durability::SyncAfterSend => " (sync after sending)",
            Durability::Sync => "",
        };
        format!("write {}{sync}", listed(&texts, ", ", width))
    }

    /// The messages of the kinds that arrive in no other line.
    fn sends(&self, event: &Event) -> String {
        let arrivals = event.arrivals().filter(|arrival| self.selection.shown.contains(arrival));
        let told: BTreeSet<_> = arrivals.map(|arrival| self.trace.event(arrival).kind).collect();
        let untold = event.sent.iter().filter(|it| !told.contains(it.kind) && !self.is_lost(it));
        let texts =
            by_text(untold.map(|sent| {
                (self.label(Labelled::Message(&sent.payload), EFFECTS_WIDTH), sent.to)
            }));
        if texts.is_empty() {
            return String::new();
        }
        format!("send {}", listed(&texts, ", ", EFFECTS_WIDTH))
    }

    /// An episode loses most messages, and says so once.
    const fn is_lost(&self, sent: &Sent) -> bool {
        sent.is_lost && sent.arrivals.is_empty() && !self.is_episode
    }

    fn remarks(&self, event: &Event) -> Vec<String> {
        let mut remarks = vec![];
        let losses: Vec<_> = event.losses.iter().filter_map(|(_, it)| self.loss(it)).collect();
        if !losses.is_empty() {
            remarks.push(format!("lost in the crash: {}", listed(&losses, "; ", WIDTH)));
        }
        if let Some(first) = event.duplicate_of {
            remarks.push(format!("duplicate of #{first}"));
        } else if let Some(sender) = event.sender.filter(|sender| self.is_late(event, *sender)) {
            remarks.push(format!("late: sent at {}", self.trace.event(sender).time));
        }
        let lost = event.sent.iter().filter(|sent| self.is_lost(sent));
        let lost = by_text(lost.map(|sent| (sent.kind.to_string(), sent.to)));
        if !lost.is_empty() {
            remarks.push(format!("lost: {}", listed(&lost, ", ", WIDTH)));
        }
        let repetitions = self.selection.repetitions(event);
        if repetitions > 1 {
            remarks.push(format!("{repetitions} more like it"));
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
        event.is_overtaken || has_moved_on(nodes.0) || has_moved_on(nodes.1)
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

fn role_and_epoch(row: &Row, event: &Event) -> String {
    let epoch = match event.epochs {
        Some((_, ENCODED..)) if event.has_notes || !event.changes.is_empty() => None,
        // A proposer that is done has no epoch, so 0 is news only after a restart.
        Some((_, 0)) if !event.is_fault() => None,
        Some((old, new)) if new < old => Some(format!("epoch {new}, down from {old}")),
        Some((_, new)) => Some(format!("epoch {new}")),
        None => None,
    };
    new_role(row).into_iter().chain(epoch).collect::<Vec<_>>().join(" in ")
}

/// Each message once, with its receivers: `Vote to n2 n3`.
fn by_text(messages: impl Iterator<Item = (String, NodeId)>) -> Vec<String> {
    let mut receivers: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (text, to) in messages {
        receivers.entry(text).or_default().push(to.to_string());
    }
    let with_receivers =
        |(text, to): (String, Vec<_>)| format!("{text} to {}", listed(&to, " ", EFFECTS_WIDTH / 2));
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
        parts.push(clipped(item.clone(), 2 * WIDTH));
    }
    parts.join(separator)
}
