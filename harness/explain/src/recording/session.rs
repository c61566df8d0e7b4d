//! Shows a recording in the debugger. It can be walked through but not changed.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use serde::de::IgnoredAny;

use orrery_run::verdict::{Failure, FailureKind, FailureTitle, Report, Verdict};
use orrery_sim::groups::Groups;
use orrery_sim::{Sequence, SimTime};

use crate::events::fault::Fault;
use crate::events::marks::Mark;
use crate::events::row::Row;
use crate::events::snapshot::WorldView;
use crate::figure::{Curve, Figure};
use crate::live::mark_violation;
use crate::session::{Header, Session, SessionError};

use super::change::{Change, Rebuilt};
use super::lines::EventLine;
use super::migrate::recorded_fault;
use super::read::{EVENT_START, Reader, Timed, VIEW_START};
use super::{Comparison, Likeness, Line, RecordingError, RecordingHeader};

/// The largest number of blocks whose rows are kept.
const MAX_BLOCKS: usize = 16;

/// A recorded run with a cursor. It holds the marks of all events, and the rows and changes of a few blocks.
pub struct RecordedSession {
    recorded: RecordingHeader,
    header: Header,
    note: String,
    marks: Sequence<Mark>,
    report: Report,
    is_complete: bool,
    /// Why there are no more events, if that is not because the run ended.
    problem: Option<RecordingError>,
    blocks: RefCell<Blocks>,
    current: Rebuilt,
    /// The same run, made again for its labels, figure and curves.
    twin: Option<Box<dyn Session>>,
    /// Compares the twin's run with the file while the file is read, if the file is of another release.
    comparison: Option<Comparison>,
    /// Whether the twin has the recorded events, but other values. It then gives only the figure and the curves.
    has_other_values: bool,
    has_labels: bool,
}

/// The file, and the parts of it that were read recently.
struct Blocks {
    reader: Reader,
    /// The block at the cursor: its index, the world at its start, and the change of each event.
    changes: Option<(usize, Vec<Timed<Change>>)>,
    /// The rows of some blocks, each with the index of its block.
    rows: VecDeque<(usize, Vec<Rc<Row>>)>,
}

impl RecordedSession {
    /// Opens the recording at `path`, reads it to its end, and puts the cursor before the first event. A recording that
    /// was cut short shows the events of its complete blocks, and says so.
    ///
    /// # Errors
    /// If it is not a recording, has another format, is cut short in its first block, or is damaged.
    pub fn open(path: &Path) -> Result<Self, RecordingError> {
        let mut session = Self::begin(path)?;
        while session.advance(u64::MAX) {}
        match session.problem {
            Some(RecordingError::Truncated { .. }) | None => Ok(session),
            Some(error) => Err(error),
        }
    }

    /// Like [`open`](Self::open), but reads only the first block. [`Session::advance`] reads the rest step by step. If
    /// the file turns out to be damaged, the events end there, and [`problem`](Self::problem) says why.
    ///
    /// # Errors
    /// If it is not a recording, has another format, or is cut short or damaged in its first block.
    pub fn begin(path: &Path) -> Result<Self, RecordingError> {
        let reader = Reader::open(path)?;
        let recorded = reader.header().clone();
        let note = if recorded.parameters[orrery_run::protocol::host::REAL_TIME] == true {
            String::from("a recording of a run in real time: it cannot be reproduced from its seed")
        } else {
            format!("a recording, made by orrery {}: read-only", recorded.engine)
        };
        let mut session = Self {
            header: recorded.header(),
            current: Rebuilt::blank(recorded.nodes),
            report: unfinished(&recorded, &Sequence::new()),
            recorded,
            note,
            marks: Sequence::new(),
            is_complete: false,
            problem: None,
            twin: None,
            comparison: None,
            has_other_values: false,
            has_labels: false,
            blocks: RefCell::new(Blocks { reader, changes: None, rows: VecDeque::new() }),
        };
        let begun = session.go(0);
        begun.map_err(|what| session.blocks.get_mut().reader.corrupt(what))?;
        Ok(session)
    }

    /// The first line of the file.
    pub const fn first_line(&self) -> &RecordingHeader {
        &self.recorded
    }

    /// Why the recording does not continue to the end of its run, if it does not.
    pub const fn problem(&self) -> Option<&RecordingError> {
        self.problem.as_ref()
    }

    /// Adds a sentence about the recording, which is shown to the viewer.
    #[must_use]
    pub fn noting(mut self, more: &str) -> Self {
        self.note = format!("{}; {more}", self.note);
        self
    }

    /// A file has only whole values. This adds the labels, figure and curves of `twin`, a new session on the same case. The
    /// twin is made while the file is read, and used only if it is the [same run](Comparison).
    ///
    /// Within one release, the digest shows that. For a file of another release, `record_twin` must record the twin's case.
    #[must_use]
    pub fn illustrated_by(
        mut self,
        mut twin: Box<dyn Session>,
        record_twin: impl FnOnce() -> Option<Box<dyn Iterator<Item = Line>>>,
    ) -> Self {
        if !self.recorded.is_of_this_release() {
            let path = PathBuf::from(self.blocks.get_mut().reader.path());
            let both = Reader::open(&path).ok().zip(record_twin());
            self.comparison = both.map(|(reader, lines)| Comparison::new(reader, lines));
        }
        twin.use_labels(true);
        twin.advance(self.events());
        self.twin = Some(twin);
        if self.is_complete {
            self.verify_twin();
        }
        self
    }

    fn verify_twin(&mut self) {
        let Some(mut twin) = self.twin.take() else { return };
        twin.advance(1);
        let is_same = if self.recorded.is_of_this_release() {
            twin.report().digest == self.report.digest
        } else {
            self.finish_comparison()
        };
        if is_same && twin.is_complete() && twin.seek(self.cursor()).is_ok() {
            self.twin = Some(twin);
        }
    }

    /// Returns whether the twin has the events of the file.
    fn finish_comparison(&mut self) -> bool {
        let Some(Ok((likeness, _))) = self.comparison.take().map(Comparison::finish) else {
            return false;
        };
        match likeness {
            Likeness::Same => true,
            Likeness::SameEvents(other) => {
                self.has_other_values = true;
                self.note = format!(
                    "{}; its figures come from today's code, which has other values from event {} on",
                    self.note, other.event
                );
                true
            }
            Likeness::Different(_) => {
                self.note = format!(
                    "{}; today's code makes another run, so the protocol's figures are missing",
                    self.note
                );
                false
            }
        }
    }

    /// The twin, if events and states are shown with its labels. They must never replace a recorded value by another.
    fn twin_for_labels(&self) -> Option<&dyn Session> {
        self.twin().filter(|_| self.has_labels && !self.has_other_values)
    }

    fn twin(&self) -> Option<&dyn Session> {
        self.twin.as_deref().filter(|_| self.is_complete)
    }

    /// Called when there are no more events, because the file ended or cannot be read any further.
    fn finish(&mut self, problem: Option<RecordingError>) {
        self.is_complete = true;
        let word = match &problem {
            None => None,
            Some(RecordingError::Truncated { .. }) => Some("ends early"),
            Some(_) => Some("is damaged"),
        };
        if let Some(word) = word {
            let missing = "what came later, and how the run ended, is missing";
            self.note =
                format!("{}; it {word} after event {}: {missing}", self.note, self.events());
        }
        let told = self.blocks.get_mut().reader.report();
        self.report = told.unwrap_or_else(|| {
            let report = unfinished(&self.recorded, &self.marks);
            let facts = problem.iter().map(ToString::to_string).collect();
            let source = format!("the recording {}", word.unwrap_or("has no end"));
            let mut failure = Failure::new(FailureKind::Undecided, "no verdict", &source)
                .with_facts(facts)
                .at(report.events, report.sim_ns);
            failure.found_by = String::from("recording");
            Report { violation: Some(failure), ..report }
        });
        self.problem = problem;
        mark_violation(&mut self.marks, 0, &self.report, true);
        self.verify_twin();
    }

    /// Reconstructs the world after `event`. It continues from the cursor if that is earlier in the same block, and
    /// otherwise starts at the beginning of the block.
    fn go(&mut self, event: u64) -> Result<(), String> {
        let at = self.current.view.event;
        let blocks = self.blocks.get_mut();
        let (place, first) = blocks.reader.block_at(event);
        let is_ahead = blocks.changes.is_some() && first <= at && at <= event;
        let changes = blocks.changes_of(place)?;
        if !is_ahead {
            self.current = Rebuilt::blank(self.header.nodes);
        }
        // The change at index 0 creates the world at the start of the block.
        let next = if is_ahead { (at - first) as usize + 1 } else { 0 };
        let last = (event - first) as usize;
        let wanted = changes.get(next..=last);
        let wanted = wanted.ok_or_else(|| format!("event {event} is not in the recording"))?;
        for (timed, place) in wanted.iter().zip(next..) {
            let moment = (first + place as u64, SimTime::from_nanos(timed.t));
            self.current.apply(moment, &timed.change)?;
        }
        Ok(())
    }
}

impl Blocks {
    fn changes_of(&mut self, place: usize) -> Result<&[Timed<Change>], String> {
        let known = self.changes.take().filter(|(known, _)| *known == place);
        let changes = match known {
            Some((_, changes)) => changes,
            None => self.unpack(place)?,
        };
        Ok(&self.changes.insert((place, changes)).1)
    }

    fn unpack(&mut self, place: usize) -> Result<Vec<Timed<Change>>, String> {
        let text = self.reader.block_text(place)?;
        let is_change = |line: &&str| line.starts_with(VIEW_START) || line.starts_with(EVENT_START);
        let changes = text.lines().filter(is_change).map(serde_json::from_str);
        let changes: Result<Vec<_>, _> = changes.collect();
        changes.map_err(|error| format!("a change cannot be read: {error}"))
    }

    fn row(&mut self, event: u64) -> Result<Option<Rc<Row>>, String> {
        // A block begins after the event in its name.
        let (place, first) = self.reader.block_at(event.saturating_sub(1));
        if !self.rows.iter().any(|(known, _)| *known == place) {
            let text = self.reader.block_text(place)?;
            let lines = text.lines().filter(|line| line.starts_with(EVENT_START));
            let rows: Result<Vec<_>, String> = lines.map(row).collect();
            self.rows.truncate(MAX_BLOCKS - 1);
            self.rows.push_front((place, rows?));
        }
        let known = self.rows.iter().find(|(known, _)| *known == place);
        let place = event.checked_sub(first + 1);
        Ok(known.zip(place).and_then(|((_, rows), place)| rows.get(place as usize)).cloned())
    }
}

fn row(line: &str) -> Result<Rc<Row>, String> {
    let line: EventLine<IgnoredAny> =
        serde_json::from_str(line).map_err(|error| format!("an event cannot be read: {error}"))?;
    let (row, _) = line.into_row()?;
    Ok(Rc::new(row))
}

/// The report of a run of which these events were read but not the end.
fn unfinished(header: &RecordingHeader, marks: &Sequence<Mark>) -> Report {
    Report {
        scenario: header.scenario.clone(),
        seed: header.seed,
        verdict: Verdict::Unknown,
        expected: header.expected,
        as_expected: header.expected == Verdict::Unknown,
        token: header.token.clone(),
        digest: String::new(),
        events: marks.len() as u64,
        messages: 0,
        sim_ns: marks.last().map_or(0, |mark| mark.time.as_nanos()),
        invariants: BTreeMap::new(),
        violation: None,
        goals: vec![],
        probes: BTreeMap::new(),
        ledger: BTreeMap::new(),
        stats: BTreeMap::new(),
        message_kinds: BTreeMap::new(),
        uncaught: None,
    }
}

impl Session for RecordedSession {
    fn groups(&self) -> Groups {
        self.recorded.groups.clone()
    }

    fn header(&self) -> &Header {
        &self.header
    }

    fn marks(&self) -> &Sequence<Mark> {
        &self.marks
    }

    fn row(&self, event: u64) -> Option<Rc<Row>> {
        if !(1..=self.events()).contains(&event) {
            return None;
        }
        if let Some(twin) = self.twin_for_labels() {
            return twin.row(event);
        }
        let row = self.blocks.borrow_mut().row(event).ok()??;
        match self.report.violation.as_ref().filter(|failure| failure.event == event) {
            Some(failure) => Some(Rc::new(Row {
                violation: Some(FailureTitle::of(failure)),
                ..Row::clone(&row)
            })),
            None => Some(row),
        }
    }

    fn fault(&self, event: u64) -> Option<Fault> {
        recorded_fault(&*self.row(event)?, self.header.nodes)
    }

    fn cursor(&self) -> u64 {
        self.current.view.event
    }

    fn seek(&mut self, event: u64) -> Result<(), SessionError> {
        let event = event.min(self.events());
        if event == self.cursor() {
            return Ok(());
        }
        if let Some(twin) = self.twin.as_mut().filter(|_| self.is_complete) {
            twin.seek(event)?;
        }
        let path = self.blocks.get_mut().reader.path().to_string();
        self.go(event).map_err(|what| SessionError(format!("{path} is damaged: {what}")))
    }

    fn view(&self) -> &WorldView {
        self.twin_for_labels().map_or(&self.current.view, Session::view)
    }

    fn figure(&self) -> Figure {
        self.twin().map_or_else(
            || Figure::of_view(self.view()).with_names(&self.recorded.groups),
            Session::figure,
        )
    }

    fn remarks(&self) -> &[String] {
        self.twin().map_or(&[], Session::remarks)
    }

    fn timer_causes(&self, node: orrery_sim::NodeId) -> &[u64] {
        self.twin().map_or(&[], |twin| twin.timer_causes(node))
    }

    fn clock_rate(&self, node: orrery_sim::NodeId) -> i64 {
        self.twin().map_or(0, |twin| twin.clock_rate(node))
    }

    fn use_labels(&mut self, has_labels: bool) {
        self.has_labels = has_labels;
    }

    fn curves(&self) -> &[Curve] {
        self.twin().map_or(&[], Session::curves)
    }

    fn statistic_curves(&self) -> Vec<Curve> {
        self.twin().map(Session::statistic_curves).unwrap_or_default()
    }

    fn report(&self) -> &Report {
        &self.report
    }

    fn is_complete(&self) -> bool {
        self.is_complete
    }

    fn advance(&mut self, events: u64) -> bool {
        if self.is_complete {
            return false;
        }
        for _ in 0..events {
            match self.blocks.get_mut().reader.next_mark() {
                Ok(Some(mark)) => self.marks.push(mark),
                Ok(None) => {
                    self.finish(None);
                    return false;
                }
                Err(problem) => {
                    self.finish(Some(problem));
                    return false;
                }
            }
            if let Some(twin) = &mut self.twin {
                twin.advance(1);
            }
            // A damaged file ends this session too, and the twin of such a file is not used.
            self.comparison.take_if(|comparison| comparison.advance().is_err());
        }
        true
    }

    fn percent_made(&self) -> Option<u64> {
        Some(if self.is_complete { 100 } else { self.blocks.borrow().reader.percent_read() })
    }

    fn recorded(&self) -> Option<&str> {
        Some(&self.note)
    }
}
