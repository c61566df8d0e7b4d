//! Words what an event has done outside its node's memory: its writes, its messages and its timers.
//!
//! Most of these would only repeat the row or another one. A write mostly has the changed state, and a message has a row where it
//! arrives. So each is told only where it adds something. An *optional* part is printed only if it needs no further line.

use std::collections::BTreeSet;

use orrery_run::text::one_line;
use orrery_sim::erased::AnyData;
use orrery_sim::journal::Change as Write;
use orrery_sim::plan::ActionKind;
use orrery_sim::{Labelled, Value};

use super::input::is_unnamed;
use super::lists::{Parts, listed, with_receivers};
use super::{MAX_PARTS, MAX_WIDTH, Writer};
use crate::trace::entry::Part;
use crate::trace::event::{Durability, Event, Input, Sent};
use crate::trace::{contents, traced};

/// The most columns of a checkpoint that a shown restart reads. What is missing there is often the mistake.
const MAX_READ_CHECKPOINT_WIDTH: usize = 120;

impl Writer<'_> {
    /// Adds the records that an event writes. They matter if their node crashes later. Otherwise they only repeat its state.
    pub(super) fn add_writes(&self, parts: &mut Parts, event: &Event, has_figure: bool) {
        if event.writes.is_empty() {
            return;
        }
        let later_rows = self.trace.events_of(self.selection.shown.range(event.number..));
        let crashes_later =
            later_rows.iter().any(|later| later.node == event.node && later.is_crash());
        // A figure does not show that its node has taken a snapshot.
        let is_snapshot = has_figure && event.has_checkpoint() && event.input != Input::Start;
        let has_cited_value =
            self.selection.ways.iter().any(|way| way.carriers.contains_key(&event.number));
        let is_news = is_snapshot || has_cited_value || parts.is_empty();
        if !is_news && !crashes_later {
            return;
        }
        let mut losses = later_rows.iter().flat_map(|later| &later.losses);
        let is_lost = losses.any(|(writer, _)| *writer == event.number);
        let is_read = later_rows.iter().any(|restart| restart.checkpoint == Some(event.number));
        let is_plain = event.durability == Durability::Sync && !is_read;
        let is_detail = has_figure || self.is_brief(event) && is_plain;
        let is_optional = is_detail && !is_news && !is_lost;

        // The records of a traced program are calls such as `fsync`, so they say themselves what is durable.
        if self.kind.is_traced {
            let calls = self.describe_calls(event.writes.iter());
            if !calls.is_empty() {
                parts.push(Part::new(&listed(&calls, ", ", MAX_WIDTH)).optional_if(is_optional));
            }
            return;
        }
        let width = if is_read { MAX_READ_CHECKPOINT_WIDTH } else { MAX_WIDTH / 2 };
        parts.push(Part::new(&self.describe_writes(event, width)).optional_if(is_optional));
        if let Some(remark) = remark_on(event.durability) {
            // Without this remark, a write that finds no room in the row would look durable.
            let is_optional = is_optional && event.durability == Durability::Background;
            parts.list.push(Part::new(remark).optional_if(is_optional));
        }
    }

    /// `write Voted n2, Term 3`, with the records that begin within `width`.
    fn describe_writes(&self, event: &Event, width: usize) -> String {
        let label = |record| self.label(Labelled::Record(record), width.max(MAX_WIDTH));
        let mut texts = vec![];
        for write in &event.writes {
            match write {
                Write::Append(record) => texts.push(label(record)),
                Write::Truncate(keep) => texts.push(format!("a truncation to {keep} records")),
                // A checkpoint replaces the earlier writes.
                Write::Checkpoint(records) => {
                    let records: Vec<String> = records.iter().map(label).collect();
                    texts = vec![format!("checkpoint [{}]", listed(&records, "; ", width))];
                }
            }
        }
        format!("write {}", listed(&texts, ", ", width))
    }

    /// The calls with which a traced program has changed its disk.
    pub(super) fn describe_calls<'w>(
        &self,
        writes: impl Iterator<Item = &'w Write<AnyData>>,
    ) -> Vec<String> {
        let mut records = vec![];
        for write in writes {
            if let Write::Append(record) = write {
                let label = one_line(&self.words.of(Labelled::Record(record)));
                records.push((Value::of(record), label));
            }
        }
        contents::of_records(&records)
    }

    /// The messages of an event, without the packets that only keep up a traced program's connections.
    pub(super) fn messages<'e>(&self, event: &'e Event) -> impl Iterator<Item = &'e Sent> {
        let is_traced = self.kind.is_traced;
        event.sent.iter().filter(move |sent| !is_traced || traced::has_payload(sent.message.kind))
    }

    /// Adds the messages of the kinds that arrive in no row. If one copy of a broadcast has a row, the others are not told.
    pub(super) fn add_sends(&self, parts: &mut Parts, event: &Event, has_figure: bool) {
        let shown_arrivals =
            event.arrivals().filter(|arrival| self.selection.shown.contains(arrival));
        let shown_kinds: BTreeSet<&str> =
            shown_arrivals.map(|arrival| self.trace.event(arrival).kind).collect();
        let mut messages = vec![];
        for sent in self.messages(event) {
            // A remark tells the lost messages.
            if !shown_kinds.contains(sent.message.kind) && !self.is_lost(sent) {
                let label = self.label(Labelled::Message(&sent.payload), MAX_WIDTH);
                messages.push((label, sent.message.address.to));
            }
        }
        for text in with_receivers(messages.into_iter()).into_iter().take(MAX_PARTS) {
            let is_only_effect = parts.is_empty() && shown_kinds.is_empty();
            let is_needed = is_only_effect || self.is_cited(event) && !has_figure;
            parts.push(Part::new(&format!("send {text}")).optional_if(!is_needed));
        }
    }

    /// Adds the timers that can explain a stall: one that a restart or a handler forgets, or one that a message keeps putting off.
    pub(super) fn add_timers(&self, parts: &mut Parts, event: &Event) {
        let is_restart = event.is_action(ActionKind::Restart) && event.is_handled;
        let is_repeated_message = self.selection.is_after_stuck(event) && event.peer().is_some();
        if let Some(timer) = self.selection.lapsed_timer(event) {
            if event.input == Input::Timer && event.kind == timer {
                parts.push(Part::new("does not set the timer again"));
            } else {
                let name =
                    if is_unnamed(timer) { "its timer".into() } else { format!("timer {timer}") };
                parts.push(Part::new(&format!("cancels {name} for good")));
            }
        } else if is_restart && event.timers.is_empty() {
            parts.push(Part::new("sets no timer"));
        } else if is_restart || is_repeated_message {
            for timer in &event.timers {
                let name = if is_unnamed(timer) { "" } else { timer };
                let is_detail = self.is_brief(event) && !event.is_routine();
                let text = format!("sets timer {name}");
                parts.push(Part::new(text.trim_end()).optional_if(is_detail));
            }
        } else if event.is_routine() {
            // Without this, a message whose only effect is to stop a timer would seem harmless.
            for timer in event.cancelled_timers.iter().filter(|it| !event.timers.contains(it)) {
                let name = if is_unnamed(timer) { "" } else { timer };
                parts.push(Part::new(format!("cancels timer {name}").trim_end()));
            }
        }
    }
}

/// A write that is synced before anything is sent is the usual case, and needs no remark.
const fn remark_on(durability: Durability) -> Option<&'static str> {
    match durability {
        Durability::NoSync => Some("[no sync]"),
        Durability::Background => Some("[background sync]"),
        Durability::SyncAfterSend => Some("[sync after sending]"),
        Durability::Sync => None,
    }
}
