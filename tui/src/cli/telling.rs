//! Arranges the description of a run: all of it for a pipe, and what matters most for a screen.

use std::io;

use orrery_harness::counterexample::Counterexample;
use orrery_harness::properties::PropertyResult;
use orrery_harness::report::{Failure, FailureKind};
use orrery_harness::session::Header;
use orrery_harness::standing::{Obstacle, Stall};
use orrery_harness::{Report, Verdict};

use super::counterexample::{self, COMMAND_ROWS};
use super::output::{Output, Tone};
use super::resolve::{REAL_TIME, Resolved, TURNS};
use super::settings::{self, Baseline};
use super::summary::{self, Moments};
use super::{CliError, environment, history_picture, parts};

/// The rows of a screen that the command and the next prompt take.
pub(super) const PROMPTS: usize = 2;
/// The largest number of lines of a drawing.
const PICTURE: usize = 28;
/// The scenario that the README begins with, and the run to look at next.
const FIRST_RUN: (&str, &str) = ("raft/leader-crash", "raft/figure-8 --bug R1");

/// What a screen shows of a passing run only if it has room.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extra {
    About,
    Figure,
}

/// All that is said about a run.
pub(super) struct Telling<'a> {
    pub resolved: &'a Resolved,
    pub report: &'a Report,
    pub properties: &'a [PropertyResult],
    pub moments: &'a Moments,
    pub baseline: Option<&'a Baseline>,
    /// What the debugger opens: a token or a recording.
    pub run: String,
    pub is_verbose: bool,
}

impl Telling<'_> {
    pub(super) fn print(&self, output: &mut Output) -> Result<(), CliError> {
        let Resolved { scenario, case, .. } = self.resolved;
        let is_experiment = scenario.starts_from_base()
            && scenario.settings(&[]).is_empty()
            && !scenario.has_numbers()
            && case.expect == Verdict::Pass
            && !self.resolved.is_real_time();
        match self.report.verdict {
            Verdict::Pass | Verdict::Unknown if is_experiment && !self.is_verbose => {
                self.experiment(output)?;
            }
            Verdict::Pass => self.fitted_pass(output)?,
            Verdict::Fail if output.screen().is_some() => self.failure_on_screen(output)?,
            Verdict::Fail => {
                counterexample::print(&self.counterexample()?, 0, output)?;
                if let Some(picture) = history_picture::of(self.resolved, self.report)? {
                    output.line("")?;
                    for line in picture.lines().take(PICTURE) {
                        output.line(format!("  {line}").trim_end())?;
                    }
                }
                self.details(output)?;
            }
            Verdict::Unknown | Verdict::Error => {
                summary::verdict(self.report, output)?;
                self.remarks(output)?;
                summary::events(self.moments, output)?;
                summary::figure(self.moments, output)?;
                self.details(output)?;
            }
        }
        Ok(())
    }

    fn fitted_pass(&self, output: &mut Output) -> io::Result<()> {
        let Some((_, height)) = output.screen() else { return self.pass(&[Extra::Figure], output) };
        let mut extras = Vec::new();
        for extra in [Extra::About, Extra::Figure] {
            extras.push(extra);
            if height < output.rows_of(|trial| self.pass(&extras, trial))? + PROMPTS {
                extras.pop();
            }
        }
        self.pass(&extras, output)
    }

    fn pass(&self, extras: &[Extra], output: &mut Output) -> io::Result<()> {
        let (Self { resolved, report, moments, run, .. }, command) = (self, environment::command());
        self.heading(output)?;
        if extras.contains(&Extra::About) {
            settings::about(&resolved.scenario, output)?;
        }
        summary::events(moments, output)?;
        if !super::run::has_story(report) {
            output.line("  The story of a run this long is left out. The debugger shows it.")?;
        }
        if extras.contains(&Extra::Figure) {
            summary::figure(moments, output)?;
        }
        parts::table(report, resolved, output)?;
        output.line("")?;
        summary::verdict(report, output)?;
        self.remarks(output)?;
        self.results(output)?;
        if output.screen().is_some() {
            output.line("  more:     --verbose shows all checks, the nodes and the digest")?;
        }
        output.line(format!("  step it:  {command} tui {run}"))?;
        let is_first = moments.header.scenario == FIRST_RUN.0;
        let next = is_first.then(|| format!("{command} run {}", FIRST_RUN.1));
        let (label, next) = match output.screen() {
            Some(_) => ("try:     ", next.or_else(|| settings::suggestion(resolved))),
            None => ("break it:", next),
        };
        if let Some(next) = next {
            output.line(format!("  {label} {next}"))?;
        }
        self.expectation(output)
    }

    /// What stands beside the verdict: the progress, and what the run has not checked.
    pub(super) fn remarks(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, moments, .. } = self;
        // A script that goes as it was written tells its progress itself.
        let is_scripted = resolved.scenario.is_script()
            && resolved.overrides.is_empty()
            && resolved.scenario.plan_file().is_none();
        if is_scripted {
            return Ok(());
        }
        summary::progress(moments, output)?;
        let mut remarks = resolved.unchecked(report.messages == 0);
        for family in ["crash", "partition", "pause", "clock", "clock-jump"] {
            let tally = report.ledger.get(family);
            if resolved.case.swarm.is_none() && tally.is_some_and(|it| it.applied < it.planned) {
                remarks.push(format!(
                    "a {family} never happened, because its role or its moment never came"
                ));
            }
        }
        summary::unchecked(&remarks, output)
    }

    fn counterexample(&self) -> Result<Counterexample, CliError> {
        let Resolved { subject, case, fit, .. } = self.resolved;
        let tell = if fit.is_some() { Counterexample::of } else { Counterexample::narrated };
        let mut found = tell(&**subject, case, self.report)?;
        if self.report.violation.as_ref().is_some_and(Failure::is_goal)
            && !self.resolved.is_real_time()
            && let Some(stall) = Stall::of_run(&*subject.begin(case)?)
        {
            // The verdict has named the goal.
            let others = stall.obstacles.iter().filter(|it| !matches!(it, Obstacle::MissedGoal(_)));
            let mut sentences = vec![format!("{}.", stall.headline())];
            sentences.extend(others.map(|obstacle| format!("{obstacle}.")));
            found.add_fact(&sentences.join(" "));
        }
        Ok(found)
    }

    fn failure_on_screen(&self, output: &mut Output) -> Result<(), CliError> {
        // A scenario that is meant to fail, or a changed setting, teaches by its numbers.
        let lesson = |output: &mut Output| {
            if self.report.as_expected || self.baseline.is_some() {
                self.settings(output)?;
            }
            if self.report.as_expected { self.expectation(output) } else { Ok(()) }
        };
        let below = output.rows_of(lesson)? + COMMAND_ROWS;
        counterexample::print(&self.counterexample()?, below, output)?;
        lesson(output)?;
        Ok(counterexample::step_it(&self.run, output)?)
    }

    /// The commands and the numbers of a run that has not passed.
    fn details(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, run, .. } = self;
        let command = environment::command();
        let has_failed = report.verdict == Verdict::Fail;
        let at = if has_failed { " --at violation" } else { "" };
        output.line(format!("\n  see why:  {command} tui {run}{at}\n"))?;
        self.heading(output)?;
        self.results(output)?;
        let is_pure = report.violation.as_ref().is_some_and(|it| it.kind() != FailureKind::Purity);
        if has_failed && is_pure && !resolved.is_real_time() {
            output.line(format!("  smaller:  {command} shrink {run}"))?;
        }
        self.expectation(output)
    }

    fn heading(&self, output: &mut Output) -> io::Result<()> {
        summary::heading(&self.header(), output)
    }

    pub(super) fn header(&self) -> Header {
        // The node that runs services for programs is not one of those that the user asked for.
        let nodes = self.moments.header.nodes.min(self.resolved.case.nodes);
        let mut header = Header { nodes, ..self.moments.header.clone() };
        if header.title == self.resolved.scenario.title() {
            header.title = self.resolved.scenario.title_with(&self.resolved.overrides);
        }
        header
    }

    /// The checks, the settings with their effect, and how to reproduce the run.
    fn results(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, run, .. } = self;
        summary::numbers(report, self.properties, resolved, output)?;
        self.settings(output)?;
        if resolved.is_real_time() {
            output.line(format!("  again:    {REAL_TIME}.\n            {TURNS}"))?;
        } else if output.screen().is_none() || report.verdict != Verdict::Pass {
            output.line(format!("  again:    {} replay {run}", environment::command()))?;
        }
        Ok(())
    }

    fn settings(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, .. } = self;
        let offered = resolved.scenario.settings(&resolved.overrides);
        settings::offered(&offered, output)?;
        if output.screen().is_some() && !offered.is_empty() {
            settings::effect(resolved, report, self.baseline, output)?;
        }
        Ok(())
    }

    fn expectation(&self, output: &mut Output) -> io::Result<()> {
        let Report { verdict, expected, as_expected, .. } = *self.report;
        if !as_expected {
            let text = format!("  the verdict is {verdict}; this scenario expects {expected}");
            output.line(output.paint(Tone::Doubtful, &text))?;
        } else if verdict != Verdict::Pass {
            output.line(format!("  the verdict is {verdict}, as this scenario expects"))?;
        }
        Ok(())
    }
}
