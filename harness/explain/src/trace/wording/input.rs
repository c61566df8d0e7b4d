//! Words the input of a row, where the event's own title would not do: `drop n1>n2 Vote` has the dropped message,
//! `restart n2 from the checkpoint of #12` and `synced for #12` name another row.

use std::collections::BTreeSet;

use orrery_run::text::one_line;
use orrery_sim::plan::ActionKind;
use orrery_sim::text::joined;
use orrery_sim::{Labelled, SimTime};

use super::{MAX_WIDTH, Writer, row_number};
use crate::events::row::Row;
use crate::trace::event::Event;
use crate::trace::rounds::Round;
use crate::trace::scenes::Scene;
use crate::trace::{table, traced};

impl Writer<'_> {
    /// Changes `input`, which is the title of `event`, into the words of its row.
    pub(super) fn reword_input(&self, input: &mut String, event: &Event, rounds: &[Round<'_>]) {
        let is_shown = |number: &u64| self.selection.shown.contains(number);
        if self.selection.end_of_moves == Some(event.number) {
            let fate = if event.is_action(ActionKind::Cut) { "are lost" } else { "arrive" };
            *input = format!("faults end, and the late messages {fate}");
        } else if event.is_action(ActionKind::Calm) {
            *input = "faults of links and disks end".into();
        } else if let Some(checkpoint) = event.checkpoint.filter(is_shown) {
            *input = format!("{input} from the checkpoint of #{}", row_number(rounds, checkpoint));
        } else if let Some(hit) = event.target.and_then(|target| self.trace.message(target)) {
            *input = format!("{input} {}", self.label(Labelled::Message(&hit.payload), MAX_WIDTH));
        } else if let Some(origin) = event.origin().filter(is_shown) {
            *input = format!("{input} for #{}", row_number(rounds, origin));
        } else {
            *input = without_unit_timer(input).into();
        }
        if self.kind.is_traced {
            traced::reword_input(input, event, self.trace);
        }
    }
}

/// `timer Tick, 18 times until 2.2s`. Timers with different titles are called by their kinds: `timer Retry and Tick, ..`.
pub(super) fn of_folded_timers(timers: &[&Scene<'_>]) -> String {
    let titles: BTreeSet<&str> = timers.iter().map(|scene| scene.row.title.as_str()).collect();
    let kinds = timers.iter().map(|scene| scene.event.kind);
    let kinds: BTreeSet<&str> = kinds.filter(|kind| !is_unnamed(kind)).collect();
    let name = match titles.first() {
        Some(title) if titles.len() == 1 => without_unit_timer(title).into(),
        _ => Row::timer_title(&joined(&Vec::from_iter(kinds), "and")),
    };
    let last = timers.last().map_or(SimTime::ZERO, |scene| scene.event.time);
    one_line(&format!("{}, {} times until {}", name.trim_end(), timers.len(), table::time(last)))
}

/// A protocol whose only timer is `()` needs no name for it.
fn without_unit_timer(title: &str) -> &str {
    if title == Row::timer_title("-") { "timer" } else { title }
}

/// Whether the kind of a timer or message is that of a number, a tuple or `()`, and not a variant of an enum.
pub(super) fn is_unnamed(kind: &str) -> bool {
    kind == orrery_sim::Kind::of(&()).name
}

pub(super) fn name_of_message(kind: &str) -> &str {
    if is_unnamed(kind) { "message" } else { kind }
}
