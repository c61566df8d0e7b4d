//! Makes the *trace* of a failure: the events that led to it, one row for each step. An `Excerpt` holds it until it is printed.
//!
//! 1. `replay` repeats the run, and records each `event` with the `changes` that it made.
//! 2. `select` takes all events of a shrunk run. Of a long run, it takes the `nearest` ones when `slice` follows the data back from
//!    the failure. Of a missed goal, it takes the way into the stuck state (`way_in`) and one round of what repeats (`stall`).
//!    Of Linux programs, it takes those that `traced` finds.
//! 3. `scenes` describes these events, and `rounds` and `timers` decide which of them share a row.
//! 4. `wording` makes an `entry` of each row, and `table` lays them out.
//! 5. For a missed goal, `stuck_state` prints the nodes whole, with the rows that last changed them.
//! 6. If all that is too long, `abridge` ranks the selected events, and steps 3 to 5 are repeated with the first of them.

mod abridge;
mod cells;
mod changes;
mod cited_data;
mod contents;
mod entry;
mod event;
mod heartbeats;
mod highlights;
mod kernel_writes;
mod nearest;
mod outline;
mod path;
mod relevance;
mod replay;
mod rounds;
mod scalars;
mod scenes;
mod select;
mod series;
mod setting;
mod slice;
mod stall;
mod stuck_state;
mod suspect;
pub(crate) mod table;
mod timers;
mod traced;
mod value;
mod way_in;
mod wording;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use orrery_run::notation::EffectKind::Answer;
use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{Failure, Report};
use orrery_sim::World;
use orrery_sim::erased::AnyNode;
use orrery_sim::groups::Groups;

use crate::events::row::Row;
use crate::figure::{Figure, NodeFigure};

use abridge::Ranking;
pub use entry::Entry;
use event::Input;
pub use highlights::Highlights;
#[doc(hidden)]
pub(crate) use orrery_run::notation::Notation;
pub(crate) use outline::Outline;
use relevance::Relevance;
use replay::Trace;
use scenes::Scene;
use select::Selection;
pub(crate) use setting::{changed_parameters, setting};
use slice::Slice;
use stuck_state::{StatePart, StuckState, StuckStateWriter};
use suspect::Suspect;
pub use table::Ink;
use wording::Writer;

/// A trace keeps all events in memory. A longer run gets an [`Outline`].
pub(crate) const LONGEST_TRACE: u64 = 100_000;

/// States are compared in this many events at each end of a run, and of a shrunk one. A comparison costs as much as a state is large.
const MAX_COMPARED: u64 = 2_000;
const MAX_COMPARED_IF_SHRUNK: u64 = 10_000;

/// What decides how a run is told.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct RunKind {
    /// The run's plan lists its faults and requests, so each of them is there for a reason.
    is_shrunk: bool,
    /// An adversary has chosen each event, in a hunt or an exploration.
    is_episode: bool,
    /// The run misses a goal, and violates no rule.
    is_stall: bool,
    /// Clients make random requests.
    has_workload: bool,
    /// The sentences of the scenario are shown.
    is_narrated: bool,
    /// A program on a simulated kernel also fails by an error, an exit or a refused call.
    has_kernel: bool,
    /// The notes and the state of a traced program are only its output.
    is_traced: bool,
}

/// What a trace shows besides the causes of its failure.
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
pub(crate) struct Excerpt {
    pub entries: Vec<Entry>,
    /// The number of all events up to the failure.
    pub events: u64,
    /// A sentence about the faults and changes that have no row.
    pub left_out: Option<String>,
    /// Whether events and fields have given way so that it fits on two screens.
    pub is_abridged: bool,
    /// The nodes at the failure. A [`Figure`] could not leave its thread.
    nodes: Vec<NodeFigure>,
    /// The headings of the columns of the nodes that the violation names.
    pub(crate) named_columns: Vec<String>,
    /// For a missed goal: the nodes that are printed whole, in place of their rows in the figure.
    pub stuck_state: StuckState,
    /// For a cited sync that only releases what an earlier event has done: that event.
    origins: BTreeMap<u64, u64>,
}

impl Excerpt {
    pub(crate) fn new(entries: Vec<Entry>, events: u64, figure: Figure) -> Self {
        Self {
            entries,
            events,
            left_out: None,
            is_abridged: false,
            nodes: figure.nodes.into_iter().map(Rc::unwrap_or_clone).collect(),
            named_columns: vec![],
            stuck_state: StuckState::default(),
            origins: BTreeMap::new(),
        }
    }

    pub(crate) fn figure(&self) -> Figure {
        Figure { nodes: self.nodes.iter().cloned().map(Rc::new).collect() }
    }

    /// The texts of its rows and of its table of nodes, without what nodes have printed.
    pub(crate) fn own_texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let cells = self.nodes.iter_mut().flat_map(|NodeFigure { sketch, .. }| {
            let slots = sketch.strips.iter_mut().flat_map(|strip| strip.slots.iter_mut().flatten());
            sketch.columns.iter_mut().map(|(_, cell)| cell).chain(slots.map(|slot| &mut slot.cell))
        });
        let of_rows = self.entries.iter_mut().flat_map(Entry::own_texts_mut);
        of_rows.chain(cells.map(|cell| &mut cell.text)).chain(self.stuck_state.texts_mut())
    }

    /// Repeats the run of `case`, whose report is `report`. Returns its whole trace, and an abridged one if that does not `fit`.
    pub(crate) fn of(
        definition: &dyn Definition,
        case: &Case,
        report: &Report,
        extras: Extras,
        notation: Option<Notation>,
        fits: &dyn Fn(&Self) -> bool,
    ) -> Result<(Self, Option<Self>), CaseError> {
        let start = || {
            let mut runner = Runner::new(definition, case, &RunOptions::default())?;
            runner.trace();
            Ok::<_, CaseError>(runner)
        };
        let failure = report.violation.as_ref();
        let last = last_event(report);
        let suspect = match failure {
            Some(failure) if extras == Extras::Doubt => Suspect::of_failure(failure, last),
            _ => suspect::first(start()?, last),
        };
        let suspected = suspect.as_ref().map(|suspect| suspect.event);
        let lists_requests = case.clients.workload.is_none() || !case.plan.places.is_empty();
        let kind = RunKind {
            is_shrunk: case.is_episode() || case.swarm.is_none() && lists_requests,
            is_episode: case.is_episode(),
            is_stall: failure.is_some_and(Failure::is_goal),
            has_workload: case.clients.workload.is_some(),
            is_narrated: extras == Extras::Narration,
            has_kernel: definition.node_kind().has_kernel(),
            is_traced: definition.node_kind().has_printed_state(),
        };
        let compared = if kind.is_shrunk { MAX_COMPARED_IF_SHRUNK } else { MAX_COMPARED };
        let mut runner = start()?;
        let trace = Trace::of(&mut runner, last, compared, kind.is_traced);
        let mut stuck_parts = vec![];
        if kind.is_stall && !kind.is_traced {
            stuck_parts = StatePart::all(runner.world(), &trace);
        }
        let slice = Slice::of(&trace, failure, evidence(&trace, failure, suspected));
        let mut selection = Selection::new(&trace, &slice, kind, &stuck_parts);
        let relevance = Relevance::new(&trace, &slice);

        let mut runner = start()?;
        let notation = notation.unwrap_or_else(|| runner.definition().notation());
        let scenes = scenes::of(&mut runner, &trace, &selection.shown, notation);
        let narrator =
            Narrator { world: runner.world(), scenes, relevance, notation, suspect, stuck_parts };
        let whole = narrator.excerpt(&selection);
        // A program on a kernel has no fields from which to tell which events matter.
        if kind.has_kernel || fits(&whole) {
            return Ok((whole, None));
        }
        let ranking = Ranking::of(&selection, &narrator.stuck_parts);
        selection.is_abridged = true;
        selection.shown = ranking.most_that_fit(|shown| {
            selection.shown = shown;
            fits(&narrator.excerpt(&selection))
        });
        Ok((whole, Some(narrator.excerpt(&selection))))
    }

    fn set_stuck_state(&mut self, stuck_state: StuckState) {
        self.nodes.retain(|node| !stuck_state.has(node.id));
        // A row that the state names must keep its number, so it is not merged into the row of its request.
        for entry in self.entries.iter_mut().filter(|entry| stuck_state.cites(entry.events[0])) {
            entry.request = None;
        }
        self.stuck_state = stuck_state;
    }

    /// The event in whose row a fact about `event` can be seen.
    pub(crate) fn row_of(&self, event: u64) -> Option<u64> {
        let event = self.origins.get(&event).copied().unwrap_or(event);
        self.entries.iter().find(|entry| entry.events.contains(&event)).map(|entry| entry.events[0])
    }

    /// The number of events in its rows.
    pub(crate) fn shown(&self) -> usize {
        self.entries.iter().map(|entry| entry.events.len()).sum()
    }
}

/// All that is needed to put a selection of a run's events into words.
struct Narrator<'a> {
    /// The world at the failure.
    world: &'a World<AnyNode>,
    /// The scenes of all events that may be selected.
    scenes: Vec<Scene<'a>>,
    relevance: Relevance<'a>,
    notation: Notation,
    suspect: Option<Suspect>,
    stuck_parts: Vec<StatePart>,
}

impl Narrator<'_> {
    fn excerpt(&self, selection: &Selection<'_>) -> Excerpt {
        let Self { world, relevance, notation, .. } = self;
        let Selection { trace, slice, kind, .. } = *selection;
        let writer = Writer {
            trace,
            selection,
            relevance,
            words: notation.words(world),
            notation: *notation,
            kind,
            cited: &slice.evidence,
            suspect: self.suspect.as_ref(),
        };
        let mut scenes = Vec::from_iter(&self.scenes);
        scenes.retain(|scene| selection.shown.contains(&scene.event.number));
        let figure = scenes::figure(world, relevance, *notation, kind);
        let named_columns = scenes::named_columns(&figure, relevance);
        let mut excerpt = Excerpt::new(writer.entries(&scenes), trace.last(), figure);
        excerpt.named_columns = named_columns;
        for cited in trace.events_of(&slice.evidence) {
            excerpt.origins.extend(cited.origin().map(|origin| (cited.number, origin)));
        }
        excerpt.left_out = selection.left_out();
        excerpt.is_abridged = selection.is_abridged;
        let stuck_state_writer = StuckStateWriter {
            world,
            notation: *notation,
            is_abridged: selection.is_abridged,
            stuck_after: selection.stuck_after().unwrap_or(trace.last()),
            row_of: &|event| excerpt.row_of(event),
        };
        let stuck_state = stuck_state_writer.describe(&self.stuck_parts);
        excerpt.set_stuck_state(stuck_state);
        excerpt
    }
}

/// The event at which the trace of a run ends.
pub(crate) fn last_event(report: &Report) -> u64 {
    match report.violation.as_ref() {
        Some(failure) if failure.event > 0 => {
            // A read can show a write that begins or fails later.
            let cited = failure.read_facts().into_iter().filter_map(|fact| fact.event());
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
        events.extend(failure.into_iter().flat_map(Failure::cited_events));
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
    let all = row.note_lines().into_iter().chain(new_role(row)).chain(answers(row));
    all.filter(|text| !text.is_empty()).collect()
}

fn new_role(row: &Row) -> Option<String> {
    row.new_role.as_ref().map(|role| format!("is now {role}"))
}

fn answers(row: &Row) -> Vec<String> {
    // An output of `()` says nothing.
    let brief = |detail: &str| Answer.with(detail.strip_suffix(" -").unwrap_or(detail)).to_string();
    row.effects_of(Answer).map(brief).collect()
}

/// Whether a text has a time or a duration, such as `0.150000s` or `30ms`.
pub(crate) fn mentions_time(text: &str) -> bool {
    scalars::words(text)
        .any(|word| word.ends_with('s') && word.parse::<orrery_sim::Duration>().is_ok())
}
