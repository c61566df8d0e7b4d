//! Records a run line by line while it executes.

use std::collections::BTreeMap;

use orrery_run::checks::ReplayVerdict;
use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{FailureTitle, PropertyResult, Report};
use orrery_sim::Digest;
use orrery_sim::ledger::Ledger;
use orrery_sim::plan::{Item, Trigger};

use crate::events::describe::{Describer, intervention};
use crate::events::row::RowKind;

use super::lines::{Drawn, EventLine, RecordingEnd, RecordingHeader, ViewLine, json};
use super::track::Tracker;
use super::{FORMAT, Source, engine};

/// The smallest number of bytes between two complete worlds. A reader that seeks has to read about as much.
const VIEW_SPACING: usize = 1 << 17;
/// The lines between two complete worlds have at least this many times the size of the first one. So the file does not
/// grow with the square of the run, however large the world becomes.
const VIEW_SHARE: usize = 8;

/// One line of a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The kind of the line, with its data.
    pub part: Part,
    /// The text of the line, without a line break.
    pub text: String,
}

/// The kind of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// The first line, with the header.
    Header,
    /// The complete world after an event, or before the first one.
    View,
    /// The event with this number.
    Event(u64),
    /// The last line, with the report of the run.
    End(Box<Report>),
}

/// How much memory a recorder holds, apart from the run itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retained {
    /// The parts of the last seen world.
    pub known: usize,
    /// The bytes of text about the origin of the case.
    pub text: usize,
}

/// The next line to produce.
enum Next {
    Header,
    View,
    Event,
    Nothing,
}

/// Makes a run and returns its lines one by one. It keeps only the world as it is now and as it was one event earlier.
pub struct Recorder {
    runner: Runner,
    /// The verdict of the saved failure that the run shows, which replaces the run's own.
    pub replay_verdict: Option<ReplayVerdict>,
    describer: Describer,
    tracker: Tracker,
    source: Source,
    checksum: Digest,
    next: Next,
    /// The bytes of lines since the last complete world, and the size of that world.
    since_view: usize,
    view_size: usize,
}

impl Recorder {
    /// Prepares the run of `case`, which came from `source`.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn new(
        definition: &dyn Definition,
        case: &Case,
        source: &Source,
    ) -> Result<Self, CaseError> {
        Ok(Self::of(Runner::new(definition, case, &RunOptions::default())?, source))
    }

    /// Records a run that has not begun.
    #[doc(hidden)]
    pub fn of(mut runner: Runner, source: &Source) -> Self {
        runner.trace();
        let nodes = runner.world().node_count();
        Self {
            describer: Describer::of(&runner),
            runner,
            replay_verdict: None,
            tracker: Tracker::new(nodes),
            source: source.clone(),
            checksum: Digest::default(),
            next: Next::Header,
            since_view: 0,
            view_size: 0,
        }
    }

    /// The result of each property. Empty until the last line has been taken.
    pub fn properties(&self) -> &[PropertyResult] {
        self.runner.properties()
    }

    /// How much is held now.
    pub fn retained(&self) -> Retained {
        let Source { text, plan, .. } = &self.source;
        let plan = plan.as_ref().map_or(0, |(name, text)| name.len() + text.len());
        let source = text.as_ref().map_or(0, String::len) + plan;
        let overrides: usize = self.source.overrides.iter().map(String::len).sum();
        Retained { known: self.tracker.size(), text: source + overrides }
    }

    fn line(&mut self, part: Part, text: String) -> Line {
        self.checksum.feed(&text).expect("a text has a digest");
        self.since_view += text.len();
        Line { part, text }
    }

    fn header(&mut self) -> Line {
        self.next = Next::View;
        let case = self.runner.case();
        let header = RecordingHeader {
            orrery_recording: FORMAT,
            engine: engine(),
            scenario: case.scenario.clone(),
            title: case.title.clone(),
            protocol: case.protocol.clone(),
            seed: case.seed,
            nodes: self.runner.world().node_count(),
            clients: case.clients.count,
            bugs: case.bugs.clone(),
            overrides: self.source.overrides.clone(),
            parameters: case.parameters.clone(),
            new_version: case.new_version.clone(),
            token: case.token.clone(),
            expected: case.expect,
            drawn: drawn(case, self.runner.world().ledger()),
            text: self.source.text.clone(),
            plan: self.source.plan.clone(),
            interventions: case.interventions.iter().map(intervention).collect(),
            groups: self.runner.world().groups().clone(),
            expanded: self.source.expanded.take(),
            swarm: self.source.swarm.take(),
        };
        self.line(Part::Header, json(&header))
    }

    fn view(&mut self) -> Line {
        self.next = Next::Event;
        let world = self.runner.world();
        let change = Tracker::whole(world);
        let text = json(&ViewLine { view: world.events(), t: world.now().as_nanos(), change });
        self.view_size = text.len();
        let line = self.line(Part::View, text);
        self.since_view = 0;
        line
    }

    fn event(&mut self) -> Line {
        if !self.runner.step() {
            return self.end();
        }
        let has_panicked = self.runner.has_panicked();
        let world = self.runner.world();
        let mut row = self.describer.row(world);
        if has_panicked {
            row.kind = RowKind::Panic;
        }
        let number = row.number;
        let failure = self.runner.failure().filter(|failure| failure.event == number);
        row.violation = failure.map(FailureTitle::of);
        let change = self.tracker.event(world, has_panicked);
        let line = self.line(Part::Event(number), json(&EventLine::new(row, change)));
        if VIEW_SPACING.max(VIEW_SHARE * self.view_size) <= self.since_view {
            self.next = Next::View;
        }
        line
    }

    fn end(&mut self) -> Line {
        self.next = Next::Nothing;
        let mut report = self.runner.conclude();
        if let Some(verdict) = &self.replay_verdict {
            verdict.apply(&mut report, &mut vec![]);
        }
        let end = RecordingEnd {
            end: report.events,
            digest: report.digest.clone(),
            verdict: report.verdict.to_string(),
            report: report.clone(),
            stats: report.stats.clone(),
            checksum: self.checksum.to_string(),
        };
        Line { part: Part::End(Box::new(report)), text: json(&end) }
    }
}

impl Iterator for Recorder {
    type Item = Line;

    fn next(&mut self) -> Option<Line> {
        match self.next {
            Next::Header => Some(self.header()),
            Next::View => Some(self.view()),
            Next::Event => Some(self.event()),
            Next::Nothing => None,
        }
    }
}

/// What the swarm drew. It is not part of the generic recorder, because it is the same for all protocols.
fn drawn(case: &Case, ledger: &Ledger) -> Drawn {
    let families = ledger.families().map(|(family, t)| (family.name().to_string(), t.planned));
    Drawn {
        families: families.collect::<BTreeMap<_, _>>(),
        plan: case.plan.items.iter().map(describe_item).collect(),
        links: format!("{:?}", case.links),
        clocks: format!("{:?}", case.clocks),
    }
}

fn describe_item<O: std::fmt::Debug>(item: &Item<O>) -> String {
    let name = item.name.as_ref().map_or(String::new(), |name| format!("{name}: "));
    let trigger = match &item.trigger {
        Trigger::At(time) => format!("at {time}"),
        Trigger::After { item, delay } => format!("{delay} after {item}"),
        Trigger::When(predicate) => format!("when {predicate}"),
        Trigger::Behind(event) => format!("right after event {event}"),
    };
    format!("{name}{trigger}: {:?}", item.action)
}
