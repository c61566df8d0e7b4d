//! Turns each [round](super::rounds) of events into the words of its row.
//!
//! ```text
//! #22  n1 -> n2 Accept red    accepted red, write [Accepted red], send Accepted to n1 [sent in #13]
//!      `input`                `state`       `effects`                                 `remarks`
//!        | a printed line     `below`
//! ```
//!
//! Each of these modules words one piece. What stands on the right is a list of [*parts*](Part).

mod below;
mod effects;
mod input;
mod lists;
mod remarks;
mod state;

use std::collections::BTreeSet;

use orrery_run::notation::words::Words;
use orrery_run::text::{clipped, one_line};
use orrery_run::verdict::Fact;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::text::{joined, plural};
use orrery_sim::{Labelled, NodeId};

use super::entry::{Entry, Origin, Part};
use super::event::Event;
use super::relevance::Relevance;
use super::replay::Trace;
use super::rounds::{self, Round};
use super::scenes::Scene;
use super::select::Selection;
use super::suspect::Suspect;
use super::value::shortened;
use super::{Notation, RunKind, answers};
use lists::Parts;

/// The most columns of a cell, a record or a message. A note or an answer may have twice as many.
const MAX_WIDTH: usize = 56;
/// A row has at most this many parts of one sort.
const MAX_PARTS: usize = 8;
/// A row of an abridged trace has at most this many answers.
const MAX_BRIEF_ANSWERS: usize = 2;

/// The events of one node in one row.
type Turn<'a> = [&'a Scene<'a>];

/// All that is known about a run while its rows are worded.
pub(super) struct Writer<'a> {
    pub trace: &'a Trace,
    pub selection: &'a Selection<'a>,
    pub relevance: &'a Relevance<'a>,
    pub words: Words<'a, AnyProtocol>,
    pub notation: Notation,
    pub kind: RunKind,
    /// The events that show the failure.
    pub cited: &'a BTreeSet<u64>,
    /// The first event that an oracle doubts.
    pub suspect: Option<&'a Suspect>,
}

impl Writer<'_> {
    /// The rows of the trace.
    pub(super) fn entries(&self, scenes: &[&Scene<'_>]) -> Vec<Entry> {
        let rounds = rounds::of(self, scenes);
        let mut entries: Vec<_> = rounds.iter().map(|round| self.entry(round, &rounds)).collect();
        // A row that another one refers to must keep its number, so it is not merged into the row of its request.
        for Scene { event, .. } in scenes {
            let references = [event.duplicate_of, event.checkpoint, self.late_since(event)];
            for number in references.into_iter().flatten() {
                if let Some(index) = rounds::index_of(&rounds, number) {
                    entries[index].request = None;
                }
            }
        }
        self.mark_start_of_repetition(&mut entries);
        self.mark_ends_of_ways(&mut entries, &rounds);
        entries
    }

    /// Puts a sentence between the way into a stuck state and the round that repeats from then on.
    fn mark_start_of_repetition(&self, entries: &mut [Entry]) {
        let Some(stuck_after) = self.selection.stuck_after() else { return };
        let Some(index) = entries.iter().rposition(|entry| entry.events[0] <= stuck_after) else {
            return;
        };
        let has_service = self.selection.stall.as_ref().is_some_and(|stall| stall.has_service);
        let then = if has_service { "Then some requests succeed. Otherwise," } else { "Then" };
        let is_last = index + 1 == entries.len();
        let repeats = self.selection.stall.as_ref().is_some_and(|stall| !stall.round.is_empty());
        let rest = match (is_last, self.selection.is_abridged && repeats) {
            (true, false) => "nothing more happens.",
            (false, false) => "only events like these happen:",
            (true, true) => "the run only repeats itself.",
            (false, true) => "the run repeats itself, with events like these:",
        };
        entries[index].request = None;
        entries[index].then = Some(format!("{then} {rest}"));
    }

    /// Says where a value is seen for the last time, unless the failure itself has the value.
    fn mark_ends_of_ways(&self, entries: &mut [Entry], rounds: &[Round<'_>]) {
        for way in &self.selection.ways {
            if self.cited.contains(&way.last()) {
                continue;
            }
            if let Some(index) = rounds::index_of(rounds, way.last()) {
                let words: Vec<String> = way.words.iter().map(|word| shortened(word)).collect();
                let words = joined(&words, "or");
                entries[index].then =
                    Some(format!("No later packet, write or printed line contains {words}."));
            }
        }
    }

    pub(super) fn is_cited(&self, event: &Event) -> bool {
        self.cited.contains(&event.number)
    }

    /// Whether the row of this event leaves out details. In an abridged trace, only faults and cited events keep all of theirs.
    fn is_brief(&self, event: &Event) -> bool {
        self.selection.is_abridged && !self.is_cited(event) && !event.is_fault()
    }

    /// What an oracle doubts about this event.
    fn doubt(&self, event: &Event) -> Option<&Fact> {
        let suspect = self.suspect?;
        if suspect.event == event.number { Some(&suspect.fact) } else { None }
    }

    /// A message or a record in the protocol's words, within `width` columns.
    fn label(&self, data: Labelled<'_, AnyProtocol>, width: usize) -> String {
        one_line(&clipped(&self.words.of(data), width))
    }

    /// The row of `round`, which is one of `rounds`.
    fn entry(&self, round: &Round<'_>, rounds: &[Round<'_>]) -> Entry {
        let first = round.first();
        let is_message = first.peer().is_some();
        // Only `timers::fold` puts several timers of a protocol into one round.
        let is_folded = !self.kind.has_kernel && round.timers().len() > 1;
        let mut entry = Entry::of(&round.turns[0][0].row);
        entry.events = round.events().map(|event| event.number).collect();
        entry.request = round.request;
        if is_folded || is_message {
            entry.nodes = sorted(round.events().filter_map(|event| event.node));
        }
        if is_message {
            entry.origin = Origin::Peers(sorted(round.events().filter_map(Event::peer)));
        }
        if is_folded {
            entry.input = input::of_folded_timers(&round.timers());
        } else {
            self.reword_input(&mut entry.input, first, rounds);
        }
        if self.is_brief(first) {
            entry.input = clipped(&entry.input, 2 * MAX_WIDTH);
        }

        for turn in &round.turns {
            let parts = if is_folded {
                self.parts_of_folded_timers(turn)
            } else {
                let mut parts = self.parts(turn, &entry.input);
                parts.extend(turn.iter().flat_map(|scene| self.remarks(scene.event, rounds)));
                parts
            };
            for part in parts {
                add_part(&mut entry, part, turn[0].event.node);
            }
            for scene in turn {
                self.add_below(&mut entry, scene);
            }
        }
        // What all nodes have done comes first, and then each node's own parts, with its remarks last.
        entry
            .parts
            .sort_by_key(|part| (part.nodes != entry.nodes, part.nodes.clone(), part.is_remark()));
        entry
    }

    /// What one node has done in the events of a row. `input` is the text of the row's input.
    fn parts(&self, turn: &Turn<'_>, input: &str) -> Vec<Part> {
        let has_figure = has_figure(turn);
        let mut parts = Parts::default();
        for scene in turn {
            if scene.has_panicked {
                parts.push(Part::new(if self.kind.has_kernel { "fails" } else { "panics" }));
            }
            if let Some(role) = state::role_and_epoch(scene, has_figure && !self.kind.is_traced) {
                parts.push_if_new(Part::new(&role));
            }
        }
        if self.is_without_usual_effect(turn) {
            parts.push(Part::new("changes nothing"));
        }
        if !self.kind.is_traced {
            self.add_state(&mut parts, turn, input);
        }
        for Scene { row, event, .. } in turn {
            // The checkpoint of a traced node is the kernel's copy of its disk, and no action of its program.
            if !(self.kind.is_traced && event.has_checkpoint()) {
                self.add_writes(&mut parts, event, has_figure);
            }
            let answers = answers(row);
            let max_answers = if self.is_brief(event) { MAX_BRIEF_ANSWERS } else { MAX_PARTS };
            for answer in answers.iter().take(max_answers) {
                parts.push(Part::new(&clipped(answer, 2 * MAX_WIDTH)));
            }
            if answers.len() > max_answers {
                parts.push(Part::new(&plural(answers.len() - max_answers, "more answer")));
            }
            self.add_sends(&mut parts, event, has_figure);
            if self.kind.is_stall && !self.kind.has_kernel {
                self.add_timers(&mut parts, event);
            }
        }
        if parts.is_empty() && !self.kind.has_kernel && ignores_request(turn) {
            parts.push(Part::new("sends nothing").optional_if(true));
        }
        parts.list
    }

    /// Whether a message of a stalled run changes nothing, although its kind changes its node at other times. That is often the
    /// mistake, as when a `Cancel` comes before the `Reserve` that it should undo.
    fn is_without_usual_effect(&self, turn: &Turn<'_>) -> bool {
        let event = turn[0].event;
        let (Some(node), Some(_)) = (event.node, event.peer()) else { return false };
        let is_silent = event.is_handled && turn.iter().all(|scene| scene.event.is_silent());
        // In a very long run, some changes are unknown.
        let is_known = self.trace.uncompared.is_none() && !self.kind.has_kernel;
        // An ignored request gets the words "sends nothing".
        if !self.kind.is_stall || !is_silent || !is_known || ignores_request(turn) {
            return false;
        }
        let mut inputs = self.trace.handled_before(node, self.trace.last() + 1);
        inputs.any(|other| other.kind == event.kind && !other.changes.is_empty())
    }

    /// What the timers of one node have changed in all, and the kinds of message that they have sent in vain.
    fn parts_of_folded_timers(&self, turn: &Turn<'_>) -> Vec<Part> {
        let has_figure = has_figure(turn);
        let mut parts = Parts::default();
        if let Some(last_epoch) =
            turn.iter().rev().find_map(|scene| state::role_and_epoch(scene, has_figure))
        {
            parts.push(Part::new(&last_epoch));
        }
        self.add_state(&mut parts, turn, "");
        if let Some(last_write) = turn.iter().rfind(|scene| !scene.event.writes.is_empty()) {
            self.add_writes(&mut parts, last_write.event, has_figure);
        }
        let sent = turn.iter().flat_map(|scene| &scene.event.sent);
        let kinds: BTreeSet<_> =
            sent.map(|sent| input::name_of_message(sent.message.kind)).collect();
        if !kinds.is_empty() {
            parts.push(Part::new(&format!("send {}", joined(&Vec::from_iter(kinds), "and"))));
            parts.push(Part::new("[none arrives]"));
        }
        parts.list
    }
}

/// Adds what `node` has done to a row. If another node has done the same, they share the part: `n2 n3 promised 1.n1`.
fn add_part(entry: &mut Entry, part: Part, node: Option<NodeId>) {
    match entry.parts.iter_mut().find(|other| other.text == part.text) {
        Some(same) => {
            same.nodes = sorted(same.nodes.iter().copied().chain(node));
            // One old value cannot stand for two.
            if same.with_old != part.with_old {
                same.with_old = None;
            }
        }
        None => entry.parts.push(Part { nodes: Vec::from_iter(node), ..part }),
    }
}

/// Whether the node draws a figure of its own, whose cells then stand for its fields.
fn has_figure(turn: &Turn<'_>) -> bool {
    turn[0].states.as_ref().is_some_and(|states| states.after.sketch.is_some())
}

/// Whether the node gets a message that is no reply, and does nothing at all. An empty row would look as if something were left out.
fn ignores_request(turn: &Turn<'_>) -> bool {
    let first = turn[0].event;
    let does_nothing = |event: &Event| {
        event.is_handled && event.is_silent() && event.sent.is_empty() && event.timers.is_empty()
    };
    first.peer().is_some() && !first.is_reply && turn.iter().all(|scene| does_nothing(scene.event))
}

/// The number that the row of an event has, which is that of the row's first event. An event without a row keeps its own number.
fn row_number(rounds: &[Round<'_>], event: u64) -> u64 {
    rounds::index_of(rounds, event).map_or(event, |index| rounds[index].first().number)
}

fn sorted(nodes: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
    Vec::from_iter(nodes.collect::<BTreeSet<_>>())
}
