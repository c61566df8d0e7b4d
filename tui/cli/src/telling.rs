//! Arranges the report of a run: its story, the answers, the verdict, and what to type next.
//!
//! A person's own experiment gets only these. A scenario with a script also shows its nodes and settings. `--verbose` and a pipe add
//! each check, the faults and the digest.

use std::io;

use orrery_explain::counterexample::Counterexample;
use orrery_explain::events::words::describe_network;
use orrery_explain::report::{self, Narrative, Obstacle, Page, Stall};
use orrery_explain::session::Header;
use orrery_run::verdict::{
    Answer, Failure, FailureKind, PropertyResult, Question, Report, Verdict,
};
use orrery_scenarios::Override;

use super::counterexample::{self, COMMAND_ROWS};
use super::harm::Harm;
use super::output::{Output, Tone};
use super::resolve::{REAL_TIME, Resolved, TURNS};
use super::settings::{self, Baseline};
use super::summary::{self, PAGE};
use super::{CliError, environment, history_picture, parts};

/// The rows of a screen that the command and the next prompt take.
const PROMPTS: usize = 2;
/// The largest number of lines of a drawing.
const PICTURE: usize = 28;
/// The scenario that the README begins with, and the run to look at next.
const FIRST_RUN: (&str, &str) = ("raft/leader-crash", "raft/figure-8 --bug R1");

/// The fewest rows that a story and its answers get, however small the screen is.
const FEWEST_ROWS: usize = 14;

/// What a screen shows of a scenario only if it has room.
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
    pub narrative: Option<&'a Narrative>,
    pub baseline: Option<&'a Baseline>,
    /// What the debugger opens: a token or a recording.
    pub run: String,
    pub is_verbose: bool,
    /// What [`stall`] says.
    pub stall: Option<String>,
}

/// Whether the run is a protocol's base with a person's own options.
pub(super) fn is_experiment(resolved: &Resolved) -> bool {
    let Resolved { scenario, case, .. } = resolved;
    let is_short =
        scenario.starts_from_base() && scenario.settings(&[]).is_empty() && !scenario.has_numbers();
    (is_short || scenario.is_whole_base())
        && case.expect == Verdict::Pass
        && !resolved.is_real_time()
}

/// The latency and the loss that a person has chosen for the whole run. The story has a line only for a change of them.
fn constant_network(resolved: &Resolved) -> Option<String> {
    let is_chosen = |name: &str| {
        resolved.overrides.iter().any(|chosen| {
            let has_time = chosen.value.contains('@');
            // As in `AppendEntries:10ms`.
            let has_kind = chosen.value.starts_with(char::is_uppercase);
            // A distribution can be set by a longer path, as in `link.latency.exponential`.
            let key = chosen.key.strip_prefix("link.").unwrap_or(&chosen.key).split('.').next();
            key == Some(name) && !has_time && !has_kind
        })
    };
    let links = &resolved.case.links;
    let are_links_alike = links.overrides.is_empty() && links.geography.is_none();
    if !are_links_alike || !(is_chosen("latency") || is_chosen("loss")) {
        return None;
    }
    let latency = is_chosen("latency").then_some(&links.default.latency);
    describe_network(latency, links.default.loss)
}

/// What the run has not checked, including the faults that did nothing.
pub(super) fn unchecked(resolved: &Resolved, report: &Report) -> Vec<String> {
    let Resolved { scenario, case, overrides, .. } = resolved;
    let is_scripted =
        scenario.is_script() && overrides.is_empty() && scenario.plan_file().is_none();
    if is_scripted || report.verdict == Verdict::Fail {
        return vec![];
    }
    let mut remarks = resolved.unchecked(report.messages == 0);
    if case.swarm.is_some() {
        return remarks;
    }
    let is_typed = scenario.starts_from_base() || overrides.iter().any(Override::gives_faults);
    for (family, noun, why_idle) in [
        ("crash", "crash", "its node was down already"),
        ("partition", "partition", "it stopped no message"),
        ("pause", "pause", "it held up no event"),
        (
            "clock",
            "change of a clock's rate",
            "its node set no timer afterwards, and never read its wall clock",
        ),
        (
            "clock-jump",
            "jump of a clock",
            "its node never read the wall clock afterwards. Timers follow another clock, whose rate `--clock n2:+10%` changes",
        ),
    ] {
        let Some(tally) = report.ledger.get(family) else { continue };
        if tally.applied < tally.planned {
            remarks.push(format!(
                "a {noun} never happened, because its role or its moment never came"
            ));
        }
        // One reading of a clock shows all earlier changes, and counts as one effect.
        let expected =
            if family.starts_with("clock") { tally.applied.min(1) } else { tally.applied };
        if is_typed && tally.effective < expected {
            remarks.push(format!("a {noun} had no effect, because {why_idle}"));
        }
    }
    remarks
}

/// What is in the way of a run that has missed a goal. It repeats the run.
pub(super) fn stall(resolved: &Resolved, report: &Report) -> Result<Option<String>, CliError> {
    if !report.violation.as_ref().is_some_and(Failure::is_goal) || resolved.is_real_time() {
        return Ok(None);
    }
    let Some(stall) = Stall::of_run(&*resolved.subject.begin(&resolved.case)?) else {
        return Ok(None);
    };
    // The verdict has named the goal.
    let others = stall.obstacles.iter().filter(|it| !matches!(it, Obstacle::MissedGoal(_)));
    let mut sentences = vec![format!("{}.", stall.headline())];
    sentences.extend(others.map(|obstacle| format!("{obstacle}.")));
    Ok(Some(sentences.join(" ")))
}

impl Telling<'_> {
    pub(super) fn print(&self, output: &mut Output) -> Result<(), CliError> {
        let harm = &Harm::of(self.resolved, self.report, self.properties)?;
        if self.report.verdict == Verdict::Fail && !self.is_failure_told_briefly() {
            return self.failure(harm, output);
        }
        if is_experiment(self.resolved) && !self.is_verbose {
            output.fit_page(PAGE);
        }
        let (width, height) = output.screen().unwrap_or(PAGE);
        let mut extras = self.required_extras(output);
        // The title of a scenario and its numbers can scroll away, but the story and the verdict should fit together.
        let around = match output.screen() {
            Some(_) => output.rows_of(|trial| self.with_page(None, &extras, harm, trial))?,
            None => 0,
        };
        // An empty line precedes the story, and the next prompt follows. The last line repeats the command.
        let rows = height.saturating_sub(around + 2).max(FEWEST_ROWS);
        let page = self.narrative.map(|it| it.page(self.report, self.properties, (width, rows)));
        if output.screen().is_some() && !is_experiment(self.resolved) {
            for extra in [Extra::About, Extra::Figure] {
                extras.push(extra);
                if output.rows_of(|trial| self.with_page(page.as_ref(), &extras, harm, trial))?
                    + PROMPTS
                    > height
                {
                    extras.pop();
                }
            }
        }
        self.with_page(page.as_ref(), &extras, harm, output)?;
        if self.report.verdict == Verdict::Fail && self.is_verbose {
            output.line("")?;
            self.trace(output)?;
        }
        Ok(())
    }

    /// Whether a story and the answers tell this failure, in place of its trace. That needs the protocol's units, or a built-in
    /// name, whose failure is the lesson of the fault that was typed. A run that a search has found keeps its trace, because its
    /// few events were selected to show the cause.
    fn is_failure_told_briefly(&self) -> bool {
        let Resolved { scenario, case, fit, .. } = self.resolved;
        let Some(narrative) = self.narrative else { return false };
        let is_found = case.is_episode() || fit.is_some() || scenario.saved_failure().is_some();
        let is_built_in_name = scenario.is_whole_base() && is_experiment(self.resolved);
        let kind = self.report.violation.as_ref().map(|failure| failure.kind);
        (narrative.has_own_units() || is_built_in_name)
            && !is_found
            && !matches!(kind, Some(FailureKind::Panic | FailureKind::Purity))
    }

    /// What the report shows even if a screen has no room for it. Without units, a story says little about the nodes, so an
    /// experiment shows their last states.
    fn required_extras(&self, output: &Output) -> Vec<Extra> {
        let lacks_units = self.narrative.is_some_and(|narrative| !narrative.has_own_units());
        if output.screen().is_none() || (lacks_units && is_experiment(self.resolved)) {
            vec![Extra::Figure]
        } else {
            vec![]
        }
    }

    /// Prints the report around `page`.
    fn with_page(
        &self,
        page: Option<&Page>,
        extras: &[Extra],
        harm: &Harm,
        output: &mut Output,
    ) -> io::Result<()> {
        let Self { resolved, report, .. } = self;
        let (width, _) = output.screen().unwrap_or(PAGE);
        let is_brief = is_experiment(resolved) && !self.is_verbose;
        if is_brief {
            let scenario = &resolved.scenario;
            let limits = if scenario.is_whole_base() { scenario.about() } else { "" };
            summary::title(&self.header(), limits, output)?;
        } else {
            self.heading(output)?;
        }
        if let Some(network) = constant_network(resolved) {
            output.prose(&format!("  {network}"), 2)?;
        }
        if extras.contains(&Extra::About) {
            settings::about(&resolved.scenario, output)?;
        }
        if let Some(page) = page.filter(|page| !page.story.is_empty()) {
            output.line("")?;
            for (tone, row) in &page.story {
                output.line(if *tone == report::Tone::Fault {
                    output.paint(Tone::Fault, row)
                } else {
                    row.clone()
                })?;
            }
        }
        let figure = if extras.contains(&Extra::Figure) { self.narrative } else { None };
        let columns = if self.is_verbose { usize::MAX } else { width.max(40) - 4 };
        for (place, row) in figure.iter().flat_map(|it| it.figure(columns)).enumerate() {
            output.line(format!("{}    {row}", if place == 0 { "\n" } else { "" }).trim_end())?;
        }
        parts::table(report, resolved, output)?;
        output.line("")?;
        if let Some(page) = page {
            answers(page, width, output)?;
        }
        self.verdict(output)?;
        summary::unchecked(&unchecked(resolved, report), output)?;
        if output.screen().is_some() && report.verdict == Verdict::Pass {
            summary::skipped(self.properties, output)?;
        }
        if !is_brief {
            self.results(output)?;
        }
        harm.print(output)?;
        self.next_commands(is_brief, output)?;
        if is_brief { Ok(()) } else { self.expectation(output) }
    }

    /// The word of the verdict, with what was checked or what has failed. The answer on safety has the facts of a violation.
    fn verdict(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, properties, .. } = self;
        let groups = resolved.subject.groups(&resolved.case);
        match &report.violation {
            None => summary::verdict_line(
                report,
                &groups.with_names(&summary::held(properties).join("; ")),
                output,
            ),
            Some(failure) if report.verdict == Verdict::Fail && !failure.is_goal() => {
                summary::verdict_line(report, &failure.title(), output)
            }
            Some(_) => {
                summary::verdict(report, output)?;
                self.stall.iter().try_for_each(|text| {
                    output.folded(&format!("  - {}", groups.with_names(text)), 4)
                })
            }
        }
    }

    fn next_commands(&self, is_brief: bool, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, .. } = self;
        let command = environment::command();
        let has_failed = report.verdict == Verdict::Fail;
        let at = if has_failed { " --at violation" } else { "" };
        let run = if is_brief { resolved.arguments(report.seed) } else { self.run.clone() };
        if has_failed && !self.is_verbose {
            output.line("  trace:    --verbose shows the events that led to it")?;
        }
        if has_failed && output.screen().is_none() {
            output.line(format!("  smaller:  {command} shrink {run}"))?;
        }
        let line = format!("  step it:  {command} tui {run}{at}");
        if is_brief && output.screen().is_some_and(|(width, _)| line.chars().count() > width) {
            return output.line("  step it:  the same command, with `tui` for `run`");
        }
        output.line(line)?;
        if is_brief || report.verdict != Verdict::Pass {
            return Ok(());
        }
        let next = (resolved.case.scenario == FIRST_RUN.0)
            .then(|| format!("{command} run {}", FIRST_RUN.1));
        let (label, next) = match output.screen() {
            Some(_) => ("try:     ", next.or_else(|| settings::suggestion(resolved))),
            None => ("break it:", next),
        };
        next.map_or(Ok(()), |next| output.line(format!("  {label} {next}")))
    }

    /// A failure as its counterexample.
    fn failure(&self, harm: &Harm, output: &mut Output) -> Result<(), CliError> {
        if output.screen().is_some() {
            return self.failure_on_screen(harm, output);
        }
        self.trace(output)?;
        self.details(output)?;
        Ok(harm.print(output)?)
    }

    /// The events that led to the failure, and the picture of a wrong history.
    fn trace(&self, output: &mut Output) -> Result<(), CliError> {
        counterexample::print(&self.counterexample()?, 0, output)?;
        if let Some(picture) = history_picture::of(self.resolved, self.report)? {
            output.line("")?;
            for line in picture.lines().take(PICTURE) {
                output.line(format!("  {line}").trim_end())?;
            }
        }
        Ok(())
    }

    fn counterexample(&self) -> Result<Counterexample, CliError> {
        let Resolved { subject, case, fit, .. } = self.resolved;
        let tell = if fit.is_some() { Counterexample::of } else { Counterexample::narrated };
        let mut found = tell(subject, case, self.report)?;
        if let Some(stall) = &self.stall {
            found.add_fact(stall);
        }
        Ok(found)
    }

    fn failure_on_screen(&self, harm: &Harm, output: &mut Output) -> Result<(), CliError> {
        // A scenario that is meant to fail, or a changed setting, teaches by its numbers.
        let lesson = |output: &mut Output| {
            if self.report.as_expected || self.baseline.is_some() {
                self.settings(output)?;
            }
            if self.report.as_expected { self.expectation(output) } else { Ok(()) }
        };
        let below =
            output.rows_of(lesson)? + output.rows_of(|trial| harm.print(trial))? + COMMAND_ROWS;
        counterexample::print(&self.counterexample()?, below, output)?;
        lesson(output)?;
        harm.print(output)?;
        Ok(counterexample::step_it(&self.run, output)?)
    }

    /// The commands and the numbers below a counterexample.
    fn details(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, run, .. } = self;
        let command = environment::command();
        output.line(format!("\n  see why:  {command} tui {run} --at violation\n"))?;
        self.heading(output)?;
        self.results(output)?;
        let is_pure = report.violation.as_ref().is_some_and(|it| it.kind != FailureKind::Purity);
        if is_pure && !resolved.is_real_time() {
            output.line(format!("  smaller:  {command} shrink {run}"))?;
        }
        self.expectation(output)
    }

    fn heading(&self, output: &mut Output) -> io::Result<()> {
        summary::heading(&self.header(), output)
    }

    fn header(&self) -> Header {
        let case = &self.resolved.case;
        // The node that runs services for programs is not one of those that the user asked for.
        let nodes = self.narrative.map_or(case.nodes, Narrative::nodes).min(case.nodes);
        let mut header = Header::of(case, nodes);
        if header.title == self.resolved.scenario.title() {
            header.title = self.resolved.scenario.title_with(&self.resolved.overrides);
        }
        header
    }

    /// The checks, the settings with their effect, and how to reproduce the run.
    fn results(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, run, .. } = self;
        // On a screen, the answers and the verdict have the counts and the checks.
        if output.screen().is_none() {
            summary::numbers(report, self.properties, resolved, output)?;
        } else {
            summary::measurements(report, self.properties, resolved, output)?;
        }
        self.settings(output)?;
        if resolved.is_real_time() {
            output.line(format!("  again:    {REAL_TIME}.\n            {TURNS}"))?;
        } else if output.screen().is_none() {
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

/// Prints the answers and the cost. The word of each answer has a colour.
fn answers(page: &Page, width: usize, output: &mut Output) -> io::Result<()> {
    for row in page.result_rows(width) {
        output.line(row)?;
    }
    for answer in &page.answers {
        let tone = match (answer.question, answer.answer) {
            (_, Answer::Yes) => Tone::Good,
            (Question::Safe | Question::Live, Answer::No) => Tone::Bad,
            _ => Tone::Doubtful,
        };
        let word = format!("{}.", answer.headline);
        let rows = answer.rows(width).join("\n");
        output.line(rows.replacen(&word, &output.paint(tone, &word), 1))?;
    }
    output.line(page.cost_rows(width).join("\n"))
}
