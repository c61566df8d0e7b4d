//! Words one row of a story: its input, what the node did, and remarks in brackets.
//!
//! A node often has one fact as a cell of its figure, as a note, as a field and as a record. A row has it once, in the first of
//! these forms.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::context::Effect;
use orrery_sim::erased::{AnyData, AnyProtocol};
use orrery_sim::journal::Change as Write;
use orrery_sim::plan::ActionKind;
use orrery_sim::text::{joined, plural};
use orrery_sim::{Labelled, NodeId, SimTime, Value};

use super::cells::{self, CellChange};
use super::changes::{self, ChangeKind};
use super::entry::{DOUBT, Entry, LOSS, NARRATION, Origin, Part};
use super::event::{Durability, Event, Input, Sent};
use super::relevance::{Relevance, Tie};
use super::replay::Trace;
use super::rounds::{self, Round};
use super::scenes::Scene;
use super::select::Selection;
use super::suspect::Suspect;
use super::value::shortened;
use super::{Kind, Notation, answers, contents, new_role, table, traced};
use crate::run::notation::words::Words;
use crate::run::verdict::finding::Fact;
use crate::support::text::one_line;
use crate::support::traceback;
use crate::support::wrap::clipped;
use crate::view::events::messages::Fate;
use crate::view::events::row::{EffectKind, Row};

/// The most columns of a cell, a note, a record or a message.
const WIDTH: usize = 56;
/// The same for what a crash destroys or a restart reads.
const CRASH_WIDTH: usize = 120;
/// A row has at most so many parts of one sort.
const PARTS: usize = 8;
/// The most lines of what a node prints in one event.
const PRINTED_LINES: usize = 4;
/// The same for a traced program, whose log has long lines.
const LOGGED_LINES: usize = 2;
/// After so many events, a reader has forgotten which one sent a message.
const DISTANT: usize = 10;
/// So large an epoch mostly encodes a ballot, which a note or a field names better.
const ENCODED: u64 = 1_000;

pub(super) struct Writer<'a> {
    pub trace: &'a Trace,
    pub selection: &'a Selection<'a>,
    pub relevance: &'a Relevance<'a>,
    pub words: Words<'a, AnyProtocol>,
    pub notation: Notation,
    pub kind: Kind,
    pub cited: &'a BTreeSet<u64>,
    /// The first suspect event, and what is suspect about it.
    pub suspect: Option<&'a Suspect>,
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

    /// Adds a part, unless the row has said that already.
    fn add_new(&mut self, part: Part) {
        if terms(&part.text).any(|term| !self.said.contains(&term)) {
            self.push(part);
        }
    }
}

/// The words and numbers of a text, in a form in which `t2` and `Term 2` have the same number.
fn terms(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|it| !it.is_empty());
    words.map(|word| word[word.find(char::is_numeric).unwrap_or(0)..].to_lowercase())
}

impl Writer<'_> {
    pub(super) fn entries(&self, scenes: &[Scene<'_>]) -> Vec<Entry> {
        let rounds = rounds::of(self, scenes);
        let mut entries: Vec<_> = rounds.iter().map(|round| self.entry(round, &rounds)).collect();
        // A row that another one refers to keeps its number.
        for Scene { event, .. } in scenes {
            let references = [event.duplicate_of, event.checkpoint, self.late_since(event)];
            for place in references.into_iter().filter_map(|it| rounds::place_of(&rounds, it?)) {
                entries[place].request = None;
            }
        }
        if let Some(stuck_after) = self.selection.stuck_after()
            && let Some(place) = entries.iter().rposition(|it| it.events[0] <= stuck_after)
        {
            let is_last = place + 1 == entries.len();
            entries[place].request = None;
            let has_service = self.selection.stall.as_ref().is_some_and(|it| it.has_service);
            let then = if has_service { "Then some requests succeed. Otherwise," } else { "Then" };
            let rest =
                if is_last { "nothing more happens." } else { "only events like these happen:" };
            entries[place].then = Some(format!("{then} {rest}"));
        }
        for way in &self.selection.ways {
            let is_seen_later = self
                .cited
                .iter()
                .any(|event| way.last() <= *event && way.carriers.contains_key(event));
            if !is_seen_later && let Some(place) = rounds::place_of(&rounds, way.last()) {
                let words: Vec<_> = way.words.iter().map(|word| shortened(word)).collect();
                let words = joined(&words, "or");
                entries[place].then =
                    Some(format!("No later packet, write or printed line contains {words}."));
            }
        }
        entries
    }

    pub(super) fn is_cited(&self, event: &Event) -> bool {
        self.cited.contains(&event.number)
    }

    fn entry(&self, round: &Round<'_>, rounds: &[Round<'_>]) -> Entry {
        let event = round.first();
        let mut entry = Entry::of(&round.turns[0][0].row);
        entry.events = round.events().map(|event| event.number).collect();
        entry.request = round.request;
        let is_folded = !self.kind.has_kernel && round.timers().len() > 1;
        if is_folded || event.peer().is_some() {
            entry.nodes = sorted(round.events().filter_map(|event| event.node));
        }
        if event.peer().is_some() {
            entry.origin = Origin::Peers(sorted(round.events().filter_map(Event::peer)));
        }
        let row_of = |it| rounds::place_of(rounds, it).map_or(it, |row| rounds[row].first().number);
        if is_folded {
            entry.input = folded_input(&round.timers());
        } else {
            self.reword_input(&mut entry.input, event, &row_of);
        }

        for turn in &round.turns {
            let parts = if is_folded {
                self.folded_parts(turn)
            } else {
                let remarks = turn.iter().flat_map(|scene| self.remarks(scene.event, &row_of));
                self.parts(turn, &entry.input).into_iter().chain(remarks).collect()
            };
            let node = turn[0].event.node;
            for part in parts {
                match entry.parts.iter_mut().find(|same| same.text == part.text) {
                    Some(same) => {
                        same.nodes = sorted(same.nodes.iter().copied().chain(node));
                        same.with_old.take_if(|old| part.with_old.as_ref() != Some(old));
                    }
                    None => entry.parts.push(Part { nodes: Vec::from_iter(node), ..part }),
                }
            }
            for scene in turn {
                self.add_below(&mut entry, scene);
            }
        }
        // What all nodes have done comes first.
        entry.parts.sort_by_key(|it| (it.nodes != entry.nodes, it.nodes.clone(), it.is_remark()));
        entry
    }

    fn reword_input(&self, input: &mut String, event: &Event, row_of: &dyn Fn(u64) -> u64) {
        if self.selection.end_of_moves == Some(event.number) {
            let is_cut = event.input == Input::Fault(Some(ActionKind::Cut));
            let fate = if is_cut { "are lost" } else { "arrive" };
            *input = format!("faults end, and the late messages {fate}");
        } else if event.input == Input::Fault(Some(ActionKind::Calm)) {
            *input = "faults of links and disks end".into();
        } else if let Some(checkpoint) = event.checkpoint
            && self.selection.shown.contains(&checkpoint)
        {
            *input = format!("{input} from the checkpoint of #{}", row_of(checkpoint));
        } else if let Some(sent) = event.target.and_then(|target| self.trace.message(target)) {
            *input = format!("{input} {}", self.label(Labelled::Message(&sent.payload), WIDTH));
        } else if let Some(origin) = event.origin().filter(|it| self.selection.shown.contains(it)) {
            *input = format!("{input} for #{}", row_of(origin));
        } else {
            *input = without_unit_timer(input).into();
        }
        if self.kind.is_traced {
            traced::reword_input(input, event, self.trace);
        }
    }

    /// What one node has done in the events of a row.
    fn parts(&self, turn: &[&Scene<'_>], input: &str) -> Vec<Part> {
        let Kind { is_traced, has_kernel, .. } = self.kind;
        let has_figure = turn[0].states.as_ref().is_some_and(|[_, after]| after.sketch.is_some());
        let mut parts = Parts::default();
        for Scene { row, event, has_panicked, .. } in turn {
            if *has_panicked {
                parts.push(Part::new(if has_kernel { "fails" } else { "panics" }));
            }
            if let Some(role) = role_and_epoch(row, event, has_figure && !is_traced) {
                parts.add_new(Part::new(&role));
            }
        }
        if !is_traced {
            self.add_state(&mut parts, turn, input);
        }
        for Scene { row, event, .. } in turn {
            // The checkpoint of a traced node is the kernel's copy of its disk.
            if !(is_traced && event.has_checkpoint()) {
                self.add_writes(&mut parts, event, has_figure);
            }
            for answer in answers(row).iter().take(PARTS) {
                parts.push(Part::new(&clipped(answer, 2 * WIDTH)));
            }
            self.add_sends(&mut parts, event, has_figure);
            if self.kind.is_stall && !has_kernel {
                self.add_timers(&mut parts, event);
            }
        }
        let is_ignored = |it: &Event| {
            it.is_handled && it.is_silent() && it.sent.is_empty() && it.timers.is_empty()
        };
        let is_request = turn[0].event.peer().is_some() && !turn[0].event.is_reply;
        if is_request
            && !has_kernel
            && parts.list.is_empty()
            && turn.iter().all(|it| is_ignored(it.event))
        {
            parts.push(Part::new("sends nothing").optional_if(true));
        }
        parts.list
    }

    /// What the timers of one node have changed in all, and the kinds of message that they have sent in vain.
    fn folded_parts(&self, turn: &[&Scene<'_>]) -> Vec<Part> {
        let has_figure = turn[0].states.as_ref().is_some_and(|[_, after]| after.sketch.is_some());
        let mut parts = Parts::default();
        let mut latest_first = turn.iter().rev();
        if let Some(epoch) =
            latest_first.find_map(|it| role_and_epoch(&it.row, it.event, has_figure))
        {
            parts.push(Part::new(&epoch));
        }
        self.add_state(&mut parts, turn, "");
        if let Some(last) = turn.iter().rfind(|scene| !scene.event.writes.is_empty()) {
            self.add_writes(&mut parts, last.event, has_figure);
        }
        let sent = turn.iter().flat_map(|scene| &scene.event.sent);
        let kinds: BTreeSet<_> = sent.map(|sent| name_of_message(sent.message.kind)).collect();
        if !kinds.is_empty() {
            parts.push(Part::new(&format!("send {}", joined(&Vec::from_iter(kinds), "and"))));
            parts.push(Part::new("[none arrives]"));
        }
        parts.list
    }

    /// A stall can come from a timer that a restart or a handler forgets, or that a message keeps putting off.
    fn add_timers(&self, parts: &mut Parts, event: &Event) {
        let is_restart = event.input == Input::Fault(Some(ActionKind::Restart)) && event.is_handled;
        let is_stuck = self.selection.stuck_after().is_some_and(|it| event.number > it);
        let stall = self.selection.stall.as_ref();
        if stall.is_some_and(|stall| stall.lapsed_timers.contains(&event.number)) {
            parts.push(Part::new("does not set the timer again"));
        } else if is_restart && event.timers.is_empty() {
            parts.push(Part::new("sets no timer"));
        } else if is_restart || is_stuck && event.peer().is_some() {
            for timer in &event.timers {
                let name = if is_unnamed(timer) { "" } else { timer };
                parts.push(Part::new(format!("sets timer {name}").trim_end()));
            }
        }
    }

    /// Adds the notes, and the cells and fields that differ between the start of a row and its end.
    fn add_state(&self, parts: &mut Parts, turn: &[&Scene<'_>], input: &str) {
        let event = turn[0].event;
        let mut states = turn.iter().filter_map(|scene| scene.states.as_ref()).flatten();
        let Some((before, after)) = states.next().zip(states.next_back()) else { return };
        if let (Some(old), Some(new)) = (&before.sketch, &after.sketch) {
            add_cells(parts, &cells::between(old, new), event, self.relevance);
        }
        let is_drawn = after.sketch.is_some() && !parts.list.is_empty();
        for note in turn.iter().flat_map(|scene| &scene.row.notes).take(PARTS) {
            let is_new = |term: String| !parts.said.contains(&term);
            let mut values = terms(note).filter(|it| it.starts_with(char::is_numeric)).peekable();
            let has_news = values.peek().is_none() || values.any(is_new);
            if !is_drawn || has_news && terms(note).take(1).any(is_new) {
                parts.add_new(Part::new(&clipped(note, 2 * WIDTH)).optional_if(is_drawn));
            }
        }

        let (Some(old), Some(new)) = (&before.fields, &after.fields) else { return };
        let all = changes::between(old, new);
        let mut changes = self.relevance.sorted(&all);
        changes.retain(|change| match change.path.as_str() {
            "role" => turn.iter().all(|scene| scene.row.new_role.is_none()),
            "epoch" => event.epochs.is_none_or(|(_, new)| !(1..ENCODED).contains(&new)),
            _ => change.kind != ChangeKind::Position,
        });
        // The fields behind a figure are bookkeeping, except at a suspect step, or where the figure is silent about the failure.
        if let Some(sketch) = &after.sketch {
            let is_suspect = turn.iter().any(|it| self.doubt(it.event).is_some());
            let is_cited = turn.iter().any(|scene| self.is_cited(scene.event));
            let is_untold = parts.list.is_empty() && event.answers.is_empty();
            changes.retain(|change| {
                let is_named = self.relevance.tie(change) == Tie::Named;
                !change.field.split('.').any(|name| sketch.internal_fields.contains(&name))
                    && (is_suspect || is_untold && (is_cited || is_named))
            });
        }
        for (index, change) in changes.iter().enumerate().take(PARTS) {
            if let Some(text) = changes[..index].last().and_then(|it| change.told_as_move(it)) {
                parts.push(Part::new(&text));
                continue;
            }
            let with_old = Some(one_line(&change.told(self.notation, input, true)));
            let text = change.told(self.notation, input, event.is_fault());
            parts.push(Part { with_old, ..Part::new(&text) });
        }
        if changes.len() > PARTS {
            parts.push(Part::new(&format!("and {} more", changes.len() - PARTS)));
        }
    }

    fn label(&self, data: Labelled<'_, AnyProtocol>, width: usize) -> String {
        one_line(&clipped(&self.words.of(data), width))
    }

    fn doubt(&self, event: &Event) -> Option<&Fact> {
        let suspect = self.suspect?;
        if suspect.event == event.number { Some(&suspect.fact) } else { None }
    }

    fn add_below(&self, entry: &mut Entry, Scene { row, event, .. }: &Scene<'_>) {
        self.add_printed(entry, row);
        if self.kind.is_narrated {
            entry.below.extend(row.narration.iter().map(|text| (NARRATION, one_line(text))));
        }
        if let Some(fact) = self.doubt(event) {
            let doubt = &fact.text;
            // The row has named the message.
            let message = event
                .peer()
                .zip(event.node)
                .map(|(from, to)| format!("{from} -> {to} {} ", event.kind));
            let doubt = message.and_then(|message| doubt.strip_prefix(&message)).unwrap_or(doubt);
            entry.below.push((DOUBT, format!("suspect step: {}", one_line(doubt))));
        }
    }

    /// Records matter if their node crashes later. Otherwise they only repeat its state.
    fn add_writes(&self, parts: &mut Parts, event: &Event, has_figure: bool) {
        let later = || self.selection.shown.range(event.number..).map(|it| self.trace.event(*it));
        let has_crash = later().any(|other| other.node == event.node && other.is_crash());
        let is_read = later().any(|restart| restart.checkpoint == Some(event.number));
        // A figure does not show that its node has taken a snapshot.
        let is_snapshot = has_figure && event.has_checkpoint() && event.input != Input::Start;
        let has_value =
            self.selection.ways.iter().any(|it| it.carriers.contains_key(&event.number));
        if event.writes.is_empty()
            || !has_crash && !is_snapshot && !has_value && !parts.list.is_empty()
        {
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
        let is_optional =
            has_figure && !is_lost && !is_snapshot && !has_value && !parts.list.is_empty();
        // These records are calls such as `fsync`, so they say themselves what is durable.
        if self.kind.is_traced {
            let texts = self.of_records(event.writes.iter());
            if !texts.is_empty() {
                parts.push(Part::new(&listed(&texts, ", ", WIDTH)).optional_if(is_optional));
            }
            return;
        }
        parts.push(
            Part::new(&format!("write {}", listed(&texts, ", ", width))).optional_if(is_optional),
        );
        // Without this remark, a write that finds no room would look durable.
        let is_optional = is_optional && event.durability == Durability::Background;
        parts
            .list
            .extend(sync.map(|sync| Part::new(&format!("[{sync}]")).optional_if(is_optional)));
    }

    /// The words for the changes of a traced program.
    fn of_records<'w>(&self, writes: impl Iterator<Item = &'w Write<AnyData>>) -> Vec<String> {
        let mut records = vec![];
        for write in writes {
            if let Write::Append(record) = write {
                records
                    .push((Value::of(record), one_line(&self.words.of(Labelled::Record(record)))));
            }
        }
        contents::of_records(&records)
    }

    /// The messages that are worth telling.
    fn sent<'e>(&self, event: &'e Event) -> impl Iterator<Item = &'e Sent> {
        event
            .sent
            .iter()
            .filter(|sent| !self.kind.is_traced || traced::has_payload(sent.message.kind))
    }

    /// Adds the messages of the kinds that arrive in no other row.
    fn add_sends(&self, parts: &mut Parts, event: &Event, has_figure: bool) {
        let arrivals = event.arrivals().filter(|arrival| self.selection.shown.contains(arrival));
        let told: BTreeSet<_> = arrivals.map(|arrival| self.trace.event(arrival).kind).collect();
        let untold =
            self.sent(event).filter(|it| !told.contains(it.message.kind) && !self.is_lost(it));
        let labels = untold.map(|sent| {
            (self.label(Labelled::Message(&sent.payload), WIDTH), sent.message.address.to)
        });
        for text in by_text(labels).into_iter().take(PARTS) {
            let is_all = parts.list.is_empty() && told.is_empty();
            let is_optional = !is_all && (has_figure || !self.is_cited(event));
            parts.push(Part::new(&format!("send {text}")).optional_if(is_optional));
        }
    }

    fn add_printed(&self, entry: &mut Entry, row: &Row) {
        let mut lines: Vec<_> = row.effects_of(EffectKind::Print).collect();
        if self.kind.is_traced {
            // At a restart and at a stop, these lines are the kernel's.
            let event = self.trace.event(row.number);
            let of_kernel = if event.is_crash() { std::mem::take(&mut lines) } else { vec![] };
            let notes = row.notes.iter().map(|note| Row::line_of_note(note).unwrap_or(note));
            // The program's own lines say more than those of its client, or those about denied files.
            if notes.len() >= LOGGED_LINES
                && row.number != self.trace.last()
                && !self.is_cited(event)
            {
                lines.clear();
            }
            lines.splice(0..0, notes);
            let banner = traced::banner(self.trace, event.node);
            if lines.len() > LOGGED_LINES && row.number != self.trace.last() {
                lines.retain(|line| !banner.contains(contents::shape_of_line(line).as_str()));
            }
            self.add_lines(entry, row, &lines);
            entry.below.extend(of_kernel.into_iter().map(|line| (LOSS, one_line(line))));
        } else {
            self.add_lines(entry, row, &lines);
        }
    }

    fn add_lines(&self, entry: &mut Entry, row: &Row, lines: &[&str]) {
        let mut lines = lines.to_vec();
        // The facts quote the trace of an exception.
        if row.number == self.trace.last() {
            lines.truncate(traceback::start(&lines).unwrap_or(lines.len()));
        }
        // The lines of a new role say why it came, as when a program ends.
        let is_log = self.kind.is_traced && row.new_role.is_none();
        let most = if is_log { LOGGED_LINES } else { PRINTED_LINES };
        let gap = format!(".. {} more lines", (lines.len() + 1).saturating_sub(most));
        if lines.len() > most {
            lines.splice(most - 2..lines.len() - 1, [gap.as_str()]);
        }
        for line in lines {
            entry.add_printed(line);
        }
    }

    /// Whether the row of a message's sender says that the message is lost. A message that a fault drops has the row of that fault.
    /// An episode loses most messages, and says so once.
    const fn is_lost(&self, sent: &Sent) -> bool {
        sent.message.fate.is_loss() && !sent.message.is_dropped && !self.kind.is_episode
    }

    fn remarks(&self, event: &Event, row_of: &dyn Fn(u64) -> u64) -> Vec<Part> {
        let mut remarks = vec![];
        let mut add = |text: String| remarks.push(Part::new(&format!("[{text}]")));
        let mut losses: Vec<_> = event.losses.iter().filter_map(|(_, it)| self.loss(it)).collect();
        if self.kind.is_traced {
            // Any of these files can be the cause, so none is left out.
            let writes = event.losses.iter().filter_map(|(_, effect)| match effect {
                Effect::Write(write) => Some(write),
                _ => None,
            });
            losses.splice(0..0, self.of_records(writes));
        }
        if !losses.is_empty() {
            let all =
                if self.kind.is_traced { losses.join("; ") } else { listed(&losses, "; ", WIDTH) };
            add(format!("lost in the crash: {all}"));
        }
        for way in &self.selection.ways {
            if let Some(word) = way.carriers.get(&event.number) {
                add(format!("has {} of {}", shortened(word), way.operation));
            }
        }
        if let Some(retries) = self.selection.retries.get(&event.number)
            && let Some(last) = retries.last()
        {
            let until = table::time(self.trace.event(*last).time);
            add(format!("{} until {until}", plural(retries.len(), "more attempt")));
        }
        if let Some(first) = event.duplicate_of {
            add(format!("duplicate of #{}", row_of(first)));
        } else if let Some(sender) = self.late_since(event) {
            add(format!("sent in #{}", row_of(sender)));
        }
        let name = |sent: &Sent| match sent.message.kind {
            traced::DATAGRAM => self.label(Labelled::Message(&sent.payload), WIDTH),
            kind => name_of_message(kind).into(),
        };
        for (why, has_no_link) in [("lost", false), ("no link", true)] {
            let is_meant = |sent: &&Sent| {
                self.is_lost(sent) && (sent.message.fate == Fate::NoLink) == has_no_link
            };
            let lost = by_text(
                self.sent(event).filter(is_meant).map(|sent| (name(sent), sent.message.address.to)),
            );
            if !lost.is_empty() {
                add(format!("{why}: {}", listed(&lost, ", ", WIDTH / 2)));
            }
        }
        let repetitions = self.selection.repetitions(event);
        if repetitions > 1 && !self.kind.is_traced {
            remarks.push(Part::new(&format!("[{repetitions} more like it]")).optional_if(true));
        }
        remarks
    }

    /// The event that sent an input which is late.
    pub(super) fn late_since(&self, event: &Event) -> Option<u64> {
        let sender = event.sender.filter(|sender| self.is_late(event, *sender))?;
        Some(self.trace.request_of_sync(self.trace.event(sender)).unwrap_or(sender))
    }

    /// Whether the input was overtaken, or was in flight while one of its two nodes restarted or began another epoch.
    fn is_late(&self, event: &Event, sender: u64) -> bool {
        let Some(nodes) = event.peer().zip(event.node) else { return event.is_overtaken };
        let has_moved_on = |id| {
            let earlier = self.trace.handled_before(id, event.number);
            let mut meanwhile = earlier.take_while(|other| other.number > sender);
            meanwhile
                .any(|other| other.is_fault() || self.kind.is_episode && other.epochs.is_some())
        };
        // The connections of traced programs overtake each other all the time.
        event.is_overtaken && !self.kind.is_traced
            || self.kind.is_episode
                && self.selection.shown.range(sender..event.number).count() > DISTANT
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
            Effect::Write(Write::Append(_)) if self.kind.is_traced => None,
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

/// `timer Tick, 18 times until 2.2s`.
fn folded_input(timers: &[&Scene<'_>]) -> String {
    let titles: BTreeSet<_> = timers.iter().map(|scene| scene.row.title.as_str()).collect();
    let kinds = timers.iter().map(|scene| scene.event.kind);
    let kinds: BTreeSet<_> = kinds.filter(|kind| !is_unnamed(kind)).collect();
    let name = match titles.first() {
        Some(title) if titles.len() == 1 => without_unit_timer(title).into(),
        _ => Row::timer_title(&joined(&Vec::from_iter(kinds), "and")),
    };
    let last = timers.last().map_or(SimTime::ZERO, |scene| scene.event.time);
    one_line(&format!("{}, {} times until {}", name.trim_end(), timers.len(), table::time(last)))
}

/// A protocol with one timer needs no name for it.
fn without_unit_timer(title: &str) -> &str {
    if title == Row::timer_title("-") { "timer" } else { title }
}

/// Whether the kind is that of a number, a tuple or `()`.
fn is_unnamed(kind: &str) -> bool {
    kind == orrery_sim::Kind::of(&()).name
}

fn name_of_message(kind: &str) -> &str {
    if is_unnamed(kind) { "message" } else { kind }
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
        let is_needed = index == 0 || *is_box || event.is_fault() || relevance.names_cell(name);
        let part = Part::new(&text).optional_if(!is_needed);
        parts.push(Part { with_old: Some(one_line(&with_old)), ..part });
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

fn sorted(nodes: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
    Vec::from_iter(nodes.collect::<BTreeSet<_>>())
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
