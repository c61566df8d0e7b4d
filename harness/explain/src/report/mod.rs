//! Tells a run in its protocol's own units: what happened, why, and how often.
//!
//! 1. `log` watches the run. It keeps the [steps](orrery_sim::units) that the protocol reads from each event, and `causality` keeps the
//!    cause of each event.
//! 2. `units` groups the steps by their keys, and finds the outcome of each unit. `waits` finds who waited for what, and how long.
//! 3. `replies` follows the messages of a wait, `causes` picks the replies that explain it, and `clauses` words them.
//! 4. `steps` words one unit step by step, and `lines` many in a fold. `focus` ranks the units, and `select` folds until the report fits.
//!    `rounds` tells the first rounds of a textbook's algorithm in full.
//!    `background`, `bugs`, `roles`, `recovery` and `log_recovery` add the lines that are about no single unit.
//! 5. `decision` and `service` answer whether the protocol decided and the clients were served, and `orrery-run` whether the run was safe.
//!    They need no log, so a sweep gets the same answers. `answers` puts them into words, and `progress` and `standing` sum them up.
//! 6. `results` adds the protocol's own sentences about its main result. `harm` lets a run go on that has ended at an inner invariant.
//!
//! The story view, in `story_view`, shows the same lines, each at its event.
//!
//! For example, a Raft leader that is cut off appends entry 18. That opens a unit, and the leader waits for a majority. Its four
//! `AppendEntries` are lost, which leaves it no quorum, so nothing else is blamed. A truncation ends the unit: "n5's entry 18 is never
//! committed, and later deleted: `AppendEntries` to n1..n4 was lost in the partition".

mod answers;
mod background;
pub(crate) mod bugs;
mod causality;
mod causes;
mod clauses;
pub(super) mod decision;
mod focus;
pub(crate) mod harm;
mod hurt;
pub(crate) mod lines;
mod log;
mod log_recovery;
mod news;
pub(crate) mod progress;
mod recovery;
mod replies;
mod requests;
mod results;
mod roles;
mod round_trips;
mod rounds;
mod rows;
pub(crate) mod select;
pub(super) mod service;
mod silences;
pub(crate) mod standing;
mod steps;
mod templates;
pub(crate) mod units;
mod waits;

use std::cell::OnceCell;

use serde::Serialize;

use orrery_run::protocol::Definition;
use orrery_run::runner::{Lives, Runner};
use orrery_run::spec::Case;
use orrery_run::text::{hanging, one_line};
use orrery_run::verdict::safety::{self, Safety};
use orrery_run::verdict::{Answer, Failure, PropertyResult, Question, Report};
use orrery_sim::units::Purpose;
use orrery_sim::{Duration, SimTime};

use crate::events::describe::Describer;
use crate::figure::{Figure, Sampler};

use decision::{Decision, Finished};
use log::Log;
use select::Audience;
use service::Availability;
use units::Unit;

pub use harm::InnerViolation;
pub use progress::Progress;
pub use standing::{Obstacle, Stall, Standing, lasting_faults};

/// The column at which the texts of a report begin.
const INDENT: usize = 12;
/// An event number that comes after all events of a run.
const END_OF_RUN: u64 = u64::MAX;

/// A finished run, ready to be told.
pub struct Narrative {
    pub(crate) runner: Runner,
    pub(crate) log: Log,
    /// Finds the scenario's own sentences, if the report has them.
    describer: Option<Describer>,
    /// Counts for the curves of the figure, if it has curves.
    sampler: Option<Sampler>,
}

/// The report of a run: what has happened, and the answers below that.
#[derive(Clone, Debug)]
pub struct Page {
    /// The lines that say what has happened, wrapped.
    pub story: Vec<(Tone, String)>,
    /// The sentences about the main result; empty if the protocol has none.
    pub result: String,
    /// Safety comes first. After a violation of safety, it is the only one.
    pub answers: Vec<Explained>,
    /// The sentence about messages.
    pub cost: String,
}

/// What a line of a report is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// The line is about the protocol.
    Plain,
    /// The line is about a fault.
    Fault,
}

/// The answer to one question, with its reasons.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explained {
    /// The question that is answered.
    pub question: Question,
    /// The answer in one word.
    pub answer: Answer,
    /// That word as a report has it: `Yes`, `Until 2.35s`.
    #[serde(skip)]
    pub headline: String,
    /// The sentences that follow the headline.
    pub text: String,
}

impl Explained {
    /// Its rows in a report of this width.
    pub fn rows(&self, width: usize) -> Vec<String> {
        labelled(self.question.label(), &format!("{}. {}", self.headline, self.text), width)
    }
}

impl Page {
    /// The rows about the main result in a report of this width.
    pub fn result_rows(&self, width: usize) -> Vec<String> {
        if self.result.is_empty() { vec![] } else { labelled("Result", &self.result, width) }
    }

    /// The rows about the cost in a report of this width.
    pub fn cost_rows(&self, width: usize) -> Vec<String> {
        labelled("Cost", &self.cost, width)
    }
}

/// `text` after its label, in rows of at most `width` columns. A number keeps its unit.
pub fn labelled(label: &str, text: &str, width: usize) -> Vec<String> {
    // A character that no text has takes the place of the space in `11 ms`, so that no row ends there.
    const GLUE: &str = "\u{fdd1}";
    let glued = text.replace(" ms", &format!("{GLUE}ms"));
    let lead = format!("{label:0$} ", INDENT - 1);
    hanging(&lead, &glued, width).iter().map(|row| row.replace(GLUE, " ")).collect()
}

/// All that is known about a run that has ended.
pub(crate) struct Run<'a> {
    pub(crate) runner: &'a Runner,
    pub(crate) log: &'a Log,
    pub(crate) lives: Lives,
    pub(crate) ending: Ending,
    /// The violation of a rule of safety or of liveness, if there is one.
    violation: Option<Failure>,
    /// The shortest timeout of each kind of unit, computed when a cause first needs it.
    shortest_timeouts: Vec<OnceCell<Option<Duration>>>,
}

/// When a run has ended, and what counts as a long wait in it.
#[derive(Clone, Copy)]
pub(crate) struct Ending {
    pub time: SimTime,
    pub long: Duration,
}

impl Ending {
    /// The ending of a run that has lasted as long as it was meant to.
    ///
    /// A long wait is a second, but between a twentieth and a half of the run: 3 s in a run of 60 s, and 0.5 s in a run of 1 s.
    fn as_planned(runner: &Runner) -> Self {
        let time = runner.case().stop_at;
        let length = time.as_nanos();
        let long = Duration::from_secs(1).as_nanos().clamp(length / 20, length / 2).max(1);
        Self { time, long: Duration::from_nanos(long) }
    }

    /// The ending of a run that a failure or a limit has stopped at its last event.
    fn early(runner: &Runner) -> Self {
        Self { time: runner.world().now(), ..Self::as_planned(runner) }
    }

    /// Whether it is long from `since` to the end.
    pub(super) fn is_long_after(self, since: SimTime) -> bool {
        self.time.since(since.min(self.time)) >= self.long
    }
}

impl Narrative {
    /// Makes all events of a run that has not begun. With `has_curves`, it also counts for the curves of its figure.
    pub fn of(runner: Runner, has_curves: bool) -> Self {
        let mut narrative = Self::begin(runner, has_curves);
        while narrative.step() {}
        narrative
    }

    /// Repeats the run of `case` with and without each of its planted bugs, so that the report can say where they strike.
    pub fn find_planted_bugs(&mut self, definition: &dyn Definition, case: &Case) {
        self.log.bugs = bugs::planted_bugs(definition, case);
    }

    /// Prepares to watch a run that has not begun.
    pub(crate) fn begin(mut runner: Runner, has_curves: bool) -> Self {
        let log = Log::new(&runner);
        let case = runner.case();
        // If a person has changed the faults of a script, few of its sentences stay true. Units then tell the run better.
        let leaves_script = case.only_interventions || !case.interventions.is_empty();
        let prefers_units = leaves_script && log.has_own_units();
        let has_notes = !case.narration.is_empty() && !prefers_units;
        let describer = has_notes.then(|| Describer::of_notes(&runner));
        let sampler = has_curves.then(|| Sampler::for_report(case.nodes, case.stop_at));
        if has_notes {
            runner.trace();
        } else {
            runner.trace_effects();
        }
        Self { runner, log, describer, sampler }
    }

    /// Makes the next event. Returns whether there was one.
    pub(crate) fn step(&mut self) -> bool {
        if !self.runner.step() {
            self.log.has_ended_early = self.runner.has_ended_early();
            return false;
        }
        let world = self.runner.world();
        self.log.add(world);
        if let Some(describer) = &mut self.describer {
            for sentence in describer.look(world).narration {
                self.log.add_note(world, one_line(&sentence));
            }
        }
        if let Some(sampler) = &mut self.sampler {
            sampler.pass(world);
        }
        true
    }

    /// The run, to be concluded.
    pub const fn runner(&mut self) -> &mut Runner {
        &mut self.runner
    }

    /// The nodes after the last event, in rows of at most `width` columns.
    pub fn figure(&self, width: usize) -> Vec<String> {
        let world = self.runner.world();
        let mut sampler = self.sampler.clone();
        if let Some(sampler) = &mut sampler {
            sampler.sample(world);
        }
        let curves = sampler.map(|sampler| sampler.curves).unwrap_or_default();
        Figure::of(world, self.runner.definition().notation()).text_within(&curves, width)
    }

    /// The number of nodes, which a swarm may have drawn.
    pub fn nodes(&self) -> u32 {
        self.runner.world().node_count()
    }

    /// The answers alone.
    pub fn answers(&self, report: &Report, properties: &[PropertyResult]) -> Vec<Explained> {
        let run = self.run(report);
        let (answers, _) = run.answers(&run.units(), report, properties);
        answers
    }

    /// The report. Its lines are folded until they and the answers fit `rows`, as far as folding helps.
    pub fn page(
        &self,
        report: &Report,
        properties: &[PropertyResult],
        (width, rows): (usize, usize),
    ) -> Page {
        let run = self.run(report);
        let units = run.units();
        let (answers, decisions) = run.answers(&units, report, properties);
        let mut page =
            Page { story: vec![], result: run.result(), answers, cost: run.cost(report) };
        let below: usize = page.answers.iter().map(|answer| answer.rows(width).len()).sum();
        let below = below + page.result_rows(width).len();
        let room = rows.saturating_sub(below + page.cost_rows(width).len());
        let lines = select::lines(&run, &units, &decisions, (width, room), Audience::Report);
        page.story = run.rows(&lines, width);
        page
    }

    /// The answers on progress, as `--json` has them.
    pub fn progress(&self) -> Option<Progress> {
        let has_wrong_history = self.runner.failure().is_some_and(Failure::is_of_history);
        if self.log.has_ended_early || has_wrong_history {
            None
        } else {
            Progress::of_whole(&self.runner)
        }
    }

    /// Whether the protocol declares its units. Otherwise they are the clients' requests.
    pub fn has_own_units(&self) -> bool {
        self.log.has_own_units()
    }

    /// The run with its `report`, for the modules that tell it.
    pub(crate) fn run<'a>(&'a self, report: &'a Report) -> Run<'a> {
        Run {
            runner: &self.runner,
            log: &self.log,
            lives: self.runner.lives(),
            ending: if self.log.has_ended_early {
                Ending::early(&self.runner)
            } else {
                Ending::as_planned(&self.runner)
            },
            violation: safety::violation(report).cloned(),
            shortest_timeouts: vec![OnceCell::new(); self.log.kinds.len()],
        }
    }
}

impl<'a> Run<'a> {
    /// The units of all kinds, in the order in which they were opened.
    pub(crate) fn units(&self) -> Vec<Unit<'a>> {
        let kinds = self.log.kinds.iter().zip(&self.log.marks);
        let mut units: Vec<Unit<'a>> = kinds
            .flat_map(|(kind, marks)| {
                units::group(kind, marks, &self.lives, Some(&self.log.causality))
            })
            .collect();
        units.sort_by_key(|unit| unit.first().event);
        units
    }

    /// The answers, and the decisions behind them. A run that is unsafe or has ended early shows no progress.
    pub(crate) fn answers(
        &self,
        units: &[Unit<'_>],
        report: &Report,
        properties: &[PropertyResult],
    ) -> (Vec<Explained>, Vec<Decision>) {
        let safety = Safety::of(report, properties, self.runner.checklist().is_complete());
        let mut answers = vec![self.explain_safety(safety, properties)];
        if safety.violates_only_liveness() {
            answers.extend(self.explain_liveness());
        }
        let mut decisions = vec![];
        let is_unsafe = safety.is_violated() || progress::has_ignored_violation(self.runner);
        if !is_unsafe && !self.log.has_ended_early {
            let Self { runner, ending, .. } = *self;
            let service = Availability::of(runner, ending);
            decisions =
                Finished { runner, lives: &self.lives, service: &service, ending }.decisions();
            answers.extend(decisions.iter().map(|decision| self.explain_decision(decision, units)));
            // A client's wait has its cause in the lines above if these tell requests, and in a decision that is not a plain yes.
            let is_cause_told = self.log.kinds.iter().any(|kind| kind.purpose == Purpose::Request)
                || decisions.iter().any(|decision| decision.answer != Answer::Yes);
            answers.extend(self.explain_service(&service, is_cause_told));
        }
        for answer in &mut answers {
            answer.text = self.with_names(&answer.text);
        }
        (answers, decisions)
    }

    /// The events that show the violation.
    pub(crate) fn cited_events(&self) -> Vec<u64> {
        let Some(violation) = &self.violation else { return vec![] };
        let cited = violation.cited_events();
        cited.chain([violation.event]).collect()
    }

    /// `text` with the names of the nodes, if they have groups.
    pub(crate) fn with_names(&self, text: &str) -> String {
        self.runner.world().groups().with_names(text).into_owned()
    }
}
