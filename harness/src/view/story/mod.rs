//! Tells the events that led to a failure.
//!
//! `trace` records what each event changed. `slice` follows that data from the failure, and `select` chooses the nearest events.
//! `scenes` describes these, `wording` makes an entry of each, and `table` lays them out.
//!
//! 1. The story starts from the failing event, from the events, nodes and values that the facts name, and from the last
//!    faults.
//! 2. From each event it goes back to the sender of its message, and to the events that last changed the same fields or
//!    stored the same values.
//! 3. It follows an unanswered request forwards to where it ends. For a missed goal, it adds the last round of what still
//!    repeats.
//! 4. It keeps about 16 of the nearest events, or fewer if they then fit a screen of 80 by 24. Repeated rounds, syncs and
//!    requests for other keys count as further away.

mod cells;
mod changes;
mod entry;
mod event;
mod highlights;
mod notation;
mod outline;
mod relevance;
mod scenes;
mod select;
mod setting;
mod slice;
mod suspect;
pub(crate) mod table;
mod trace;
mod traced;
mod wording;

use std::collections::BTreeSet;
use std::rc::Rc;

use orrery_sim::groups::Groups;

use crate::compat::failure::Citations;
use crate::run::case::{Case, CaseError, RunOptions};
use crate::run::definition::Definition;
use crate::run::report::{Failure, Report};
use crate::run::runner::Runner;
use crate::view::figure::{Figure, NodeFigure};
use crate::view::session::{EffectKind::Answer, Row};

#[doc(hidden)]
pub use entry::Entry;
use event::Input;
pub use highlights::Highlights;
#[doc(hidden)]
pub use notation::Notation;
pub(crate) use outline::Outline;
use relevance::Relevance;
use select::Selection;
pub(crate) use setting::{changed_parameters, setting};
use slice::Slice;
use trace::Trace;
use wording::Writer;

/// A trace keeps all events in memory. A longer run gets an [`Outline`].
pub(crate) const LONGEST_TRACE: u64 = 100_000;

/// What a story has besides the causes of its failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extras {
    None,
    /// The events that the scenario narrates, with their sentences.
    Narration,
    /// The "failure" is only a suspect step, and its fact stands below its event.
    Doubt,
}

/// The events that led to a failure.
#[derive(Clone, Debug)]
pub(crate) struct Story {
    pub entries: Vec<Entry>,
    /// The number of all events up to the failure.
    pub events: u64,
    /// The nodes at the failure. A [`Figure`] could not leave its thread.
    nodes: Vec<NodeFigure>,
}

impl Story {
    pub(crate) fn new(entries: Vec<Entry>, events: u64, figure: Figure) -> Self {
        Self { entries, events, nodes: figure.nodes.into_iter().map(Rc::unwrap_or_clone).collect() }
    }

    pub(crate) fn figure(&self) -> Figure {
        Figure { nodes: self.nodes.iter().cloned().map(Rc::new).collect() }
    }

    /// Repeats the run of `case`, whose report is `report`. Distant events are left out if the others then `fit`.
    pub(crate) fn of(
        definition: &dyn Definition,
        case: &Case,
        report: &Report,
        extras: Extras,
        notation: Option<Notation>,
        fits: &dyn Fn(&[Entry]) -> bool,
    ) -> Result<Self, CaseError> {
        let start = || {
            let mut runner = Runner::new(definition, case, &RunOptions::default())?;
            runner.trace();
            Ok::<_, CaseError>(runner)
        };
        let failure = report.violation.as_ref();
        let last = last_event(report);
        let suspect = match failure.and_then(|failure| failure.facts.first()) {
            Some(fact) if extras == Extras::Doubt => Some((last, fact.clone())),
            _ => suspect::first(start()?, last),
        };
        let suspected = suspect.as_ref().map(|(event, _)| *event);
        let trace = Trace::of(&mut start()?, last, notation);
        let slice = Slice::of(&trace, failure, evidence(&trace, failure, suspected));
        let is_episode = case.is_episode();
        let is_narrated = extras == Extras::Narration;
        let is_traced = definition.node_kind().has_printed_state();
        let mut selection = if is_traced {
            Selection::of_traced_programs(&trace, &slice, is_narrated)
        } else {
            Selection::new(&trace, &slice, is_episode, is_narrated)
        };
        let has_kernel = definition.node_kind().has_kernel();
        if has_kernel && !is_traced {
            selection.add_writes_before_crashes();
            selection.add_inputs_of_writes();
        }
        let relevance = Relevance::new(&trace, &slice);

        let mut runner = start()?;
        let scenes = scenes::of(&mut runner, &trace, &selection.shown);
        let entries_of = |selection: &Selection<'_>| {
            let writer = Writer {
                trace: &trace,
                selection,
                relevance: &relevance,
                words: scenes::words(runner.world(), notation),
                is_episode,
                is_narrated,
                has_kernel,
                is_traced,
                suspect: suspect.as_ref(),
            };
            writer.entries(&scenes)
        };
        let whole = entries_of(&selection);
        let shorter = std::iter::from_fn(|| selection.shorten().then(|| entries_of(&selection)));
        // A story that needs a second screen anyway keeps all its events.
        let entries =
            [whole.clone()].into_iter().chain(shorter).find(|it| fits(it)).unwrap_or(whole);
        Ok(Self::new(entries, trace.last(), scenes::figure(runner.world(), &relevance, notation)))
    }

    /// The event in whose row `event` is shown.
    pub(crate) fn row_of(&self, event: u64) -> Option<u64> {
        let mut entries = self.entries.iter();
        entries.find(|it| it.event == event || it.sync == Some(event)).map(|entry| entry.event)
    }
}

/// The event at which the story of a run ends.
pub(crate) fn last_event(report: &Report) -> u64 {
    match &report.violation {
        Some(failure) if failure.event > 0 => {
            // A read can show a write that begins or fails later.
            let cited = failure.plain_facts().iter().filter_map(|fact| Citations::split(fact).1);
            cited.filter(|event| *event <= report.events).fold(failure.event, u64::max)
        }
        _ => report.events,
    }
}

/// The events that show the failure: the last one, the suspect one, and those that its facts cite. A missed goal has no last one.
fn evidence(trace: &Trace, failure: Option<&Failure>, suspected: Option<u64>) -> BTreeSet<u64> {
    let mut events = BTreeSet::from_iter(suspected);
    if !failure.is_some_and(Failure::is_goal) {
        events.insert(trace.last());
        let handled_at = |micros| {
            let then = trace.events.iter().filter(|it| it.time.as_nanos() / 1_000 == micros);
            then.filter(|it| it.is_handled).filter_map(|it| Some((it.number, it.node?))).collect()
        };
        for fact in failure.iter().flat_map(|failure| failure.plain_facts()) {
            events.extend(Citations::events(fact, &handled_at));
            events.extend(Citations::numbers(fact));
        }
    }
    events.retain(|event| (1..=trace.last()).contains(event));
    events.retain(|event| *event == trace.last() || trace.event(*event).input != Input::Implied);
    events
}

/// An event in one line: who told whom what, and the notes, roles and answers that followed.
pub fn event_line(row: &Row) -> String {
    let input = Entry::of(row).addressed_input(&Groups::NONE);
    let more = consequences(row);
    if more.is_empty() { input } else { format!("{input}: {}", more.join("; ")) }
}

fn consequences(row: &Row) -> Vec<String> {
    let all = row.notes.iter().cloned().chain(new_role(row)).chain(answers(row));
    all.filter(|text| !text.is_empty()).collect()
}

fn new_role(row: &Row) -> Option<String> {
    row.new_role.as_ref().map(|role| format!("is now {role}"))
}

fn answers(row: &Row) -> Vec<String> {
    row.effects_of(Answer).map(|detail| Answer.line(detail)).collect()
}

/// Whether a text has a time or a duration, such as `0.150000s` or `30ms`.
pub(crate) fn mentions_time(text: &str) -> bool {
    changes::words(text)
        .any(|word| word.ends_with('s') && word.parse::<orrery_sim::Duration>().is_ok())
}
