//! Turns a run that did not pass into a sentence, a short story and a token.
//!
//! A verdict needs only the sentence. The story comes after all verdicts, so its time costs no requirement its points.
#![expect(clippy::disallowed_types, reason = "shrinking has a limit of real time")]

use std::time::Duration;

use orrery_explain::counterexample::{Counterexample, ShrunkFailure};
use orrery_process::traffic::Input;
use orrery_process::{FLOODED, is_breach};
use orrery_run::spec::Case;
use orrery_run::verdict::{self, FailureKind, Report, Verdict, place_of_call};
use orrery_sandbox::Instant;
use orrery_scenarios::{Scenario, Token, write_case};
use orrery_search::hunt::Found;
use orrery_search::shrink::{self, Knowledge, ShrinkOptions};

use super::bench::Bench;
use super::diagnosis::Diagnosis;
use super::fairness::judges_any_run;
use super::trials::Trial;
use crate::assignment::Answer;
use crate::results::Judged;
use crate::submission::FAILURES;
use crate::{Error, Failure, Mishap, Requirement, SavedRun};

/// A run with more events gets a smaller share of the budget for shrinking.
const USUAL_EVENTS: u64 = 2_000;
/// No attempt to shrink a failure begins after this time. The budget of runs usually ends first.
const SHRINK_TIME: Duration = Duration::from_secs(30);
/// The parameter that repeats each run to check its determinism.
pub(super) const VERIFY: &str = "verify";

/// A failure, with its run if that can be repeated.
pub(super) struct Lost {
    pub failure: Failure,
    pub run: Option<FailedRun>,
}

impl From<Failure> for Lost {
    fn from(failure: Failure) -> Self {
        Self { failure, run: None }
    }
}

/// A run that waits for its explanation.
pub(crate) struct FailedRun {
    pub(super) case: Case,
    pub(super) report: Report,
    pub(super) origin: Origin,
    /// A fact to add to those of the violation.
    pub(super) remark: Option<String>,
}

pub(super) enum Origin {
    /// A seed or an exploration.
    Run,
    Hunt(Box<Found>),
    /// A file in `failures/`. It is shrunk already.
    File,
}

impl Lost {
    pub(super) fn new(failure: Failure, mut case: Case, report: Report, origin: Origin) -> Self {
        case.parameters[VERIFY] = false.into();
        Self { failure, run: Some(FailedRun { case, report, origin, remark: None }) }
    }

    pub(super) fn of_trial(bench: &Bench<'_>, trial: &Trial<'_>) -> Result<Self, Error> {
        let mut failure = match (&trial.report.violation, trial.why_unknown()) {
            // A run can pass by itself, while no run of its scenario has checked a property.
            (None, Some(reason)) => Failure { is_unknown: true, ..Failure::saying(&reason) },
            _ => of_report(&for_student(bench, &trial.report)),
        };
        failure.mishap = trial.mishap;
        failure.seed = Some(trial.recipe.seed);
        failure.token = Some(trial.recipe.token());
        let case = bench.case(&trial.recipe)?;
        if trial.report.probes.contains_key(FLOODED) {
            // The debugger has no default budget of messages, and would go on with the storm.
            if case.parameters["message_budget"].is_null() {
                let events = trial.report.events.to_string();
                failure.token = Some(trial.recipe.clone().with("event_budget", &events).token());
            }
        } else if trial.ends_test() {
            if trial.mishap == Some(Mishap::EventBudget) {
                failure.facts.extend(bench.pool.flood(&case)?);
            }
            return Ok(failure.into());
        }
        Ok(Self::new(failure, case, trial.report.clone(), Origin::Run))
    }

    pub(super) fn with_remark(mut self, remark: String) -> Self {
        self.failure.facts.push(remark.clone());
        if let Some(run) = &mut self.run {
            run.remark = Some(remark);
        }
        self
    }
}

/// Adds the common mistakes of the run, and its story if that is wanted. What the time limit cuts short is left out.
pub(super) fn complete(bench: &Bench<'_>, judged: &mut Judged) -> Result<(), Error> {
    let (Some(run), Some(failure)) = (judged.run.take(), &mut judged.outcome.failure) else {
        return Ok(());
    };
    if !bench.assignment.shows_trace_of(failure) {
        return Ok(());
    }
    if bench.has_machines(&run.case) {
        let requirement = bench.assignment.requirement(&judged.outcome.name)?;
        judged.counterexample = complete_for_machines(bench, requirement, run, failure)?;
        return Ok(());
    }
    let mut slips = bench.source.map(|it| it.mistakes(bench.assignment)).unwrap_or_default();
    let mut doubt = None;
    if !failure.is_cut_short() && bench.assignment.answer == Answer::Node {
        if let Some(source) = bench.source
            && slips.is_empty()
        {
            let mut inputs = bench.pool.inputs(&run.case)?;
            if !source.unhandled(&inputs).is_empty() || source.doubt(&inputs).is_some() {
                add_other_runs(bench, &judged.outcome.name, &mut inputs)?;
            }
            slips.extend(source.unhandled(&inputs));
            doubt = source.doubt(&inputs);
        }
        // A short run may end before any node has a role, and before ordinary timers.
        if !matches!(run.origin, Origin::Hunt(_)) && run.case.interventions.is_empty() {
            slips.extend(bench.pool.slips(&run.case, bench.assignment.needs_roles())?);
        }
    }
    if slips.is_empty() && failure.mishap.is_none() {
        doubt = doubt.or(super::conversions::remark(bench, &run.case)?);
    }
    if !bench.is_in_time() {
        return Ok(());
    }
    // A mistake says more than a doubt.
    if !slips.is_empty() {
        doubt = None;
    }
    judged.slips = slips;
    failure.guess = doubt;
    if bench.options.stories == 0 || run.report.verdict != Verdict::Fail {
        return Ok(());
    }
    let remarks: Vec<_> = run.remark.iter().cloned().collect();
    let (case, report, saved) =
        smallest(bench, bench.assignment.requirement(&judged.outcome.name)?, run);
    let report = for_student(bench, &report);
    let notation = bench.source.map(|source| source.library.notation());
    let mut found = Counterexample::in_notation(bench.subject(&case), &case, &report, notation)?;
    if !bench.is_in_time() {
        return Ok(());
    }
    // This precedes the layout, which depends on the length of each path.
    found.rewrite(&|text| bench.stable(text));
    for remark in &remarks {
        found.add_fact(remark);
    }
    let told = of_report(&report);
    failure.sentence = told.sentence;
    failure.facts = [told.facts, remarks].concat();
    failure.story = found.story();
    failure.saved = saved.or(failure.saved.take());
    judged.counterexample = Some(found);
    Ok(())
}

/// Corrects the `inputs` of one run by the other tests of its requirement. A handler may do nothing in one run, and be right.
fn add_other_runs(bench: &Bench<'_>, name: &str, inputs: &mut [Input]) -> Result<(), Error> {
    let requirement = bench.assignment.requirement(name)?;
    for case in bench.first_cases(std::slice::from_ref(requirement))? {
        if !bench.is_in_time() {
            break;
        }
        for other in bench.pool.inputs(&case)? {
            let is_same = |it: &&mut Input| it.name == other.name && it.is_timer == other.is_timer;
            if let Some(input) = inputs.iter_mut().find(is_same) {
                input.has_effect |= other.has_effect;
                input.is_set_once &= other.is_set_once;
            }
        }
    }
    Ok(())
}

/// Adds the diagnosis of a program with sockets to its failure. Returns the story, if that is wanted.
fn complete_for_machines(
    bench: &Bench<'_>,
    requirement: &Requirement,
    run: FailedRun,
    failure: &mut Failure,
) -> Result<Option<Counterexample>, Error> {
    let mut diagnosis = Diagnosis::of(bench, &run.case, &run.report, failure)?;
    if !bench.is_in_time() {
        return Ok(None);
    }
    let mut told = failure.clone();
    diagnosis.add_to(failure);
    if bench.options.stories == 0 {
        return Ok(None);
    }
    let remark = run.remark.clone();
    let (case, mut report, saved) =
        if run.report.verdict == Verdict::Fail && diagnosis.events().is_empty() {
            smallest(bench, requirement, run)
        } else {
            (run.case, run.report, None)
        };
    if saved.is_some() {
        let Failure { sentence, facts, .. } = of_report(&report);
        told = Failure { sentence, facts, saved, ..told };
        told.facts.extend(remark.clone());
        diagnosis = Diagnosis::of(bench, &case, &report, &told)?;
    }
    // A run can pass by itself, while no run of its scenario has checked a property.
    if report.violation.is_none() {
        let mut doubt = verdict::Failure::new(
            FailureKind::Undecided,
            "no verdict",
            "unknown never counts as pass",
        );
        doubt.facts.push(told.sentence.clone());
        report.violation = Some(doubt);
        report.verdict = Verdict::Unknown;
    }
    let mut found = diagnosis.counterexample(bench, &case, &report)?;
    if !bench.is_in_time() {
        return Ok(None);
    }
    found.rewrite(&|text| bench.stable(text));
    if let Some(remark) = remark {
        found.add_fact(&remark);
    }
    diagnosis.add_to(&mut told);
    *failure = Failure { story: found.story(), ..told };
    Ok(Some(found))
}

/// The report with the student's code beside each call, and with values in their language.
pub(super) fn for_student(bench: &Bench<'_>, report: &Report) -> Report {
    let mut report = report.clone();
    if let (Some(source), Some(violation)) = (bench.source, &mut report.violation) {
        for fact in &mut violation.facts {
            *fact = if is_breach(&violation.rule) {
                source.with_code(&bench.relative(fact))
            } else {
                source.library.respelled(fact)
            };
        }
        // A handler with the wrong parameters fails before its first line.
        if is_breach(&violation.rule)
            && !violation.facts.iter().skip(1).any(|it| place_of_call(it).is_some())
        {
            let definition = violation.facts.first().and_then(|it| source.definition_in(it));
            violation.facts.extend(definition);
        }
    }
    report
}

/// The violation of `rule`. The first of the facts completes the sentence.
pub(super) fn of_rule(rule: &str, facts: &[String]) -> Failure {
    let text = if facts.is_empty() { rule.into() } else { format!("{rule}: {}", facts.join("\n")) };
    Failure { rule: Some(rule.into()), ..Failure::saying(&text) }
}

pub(super) fn of_report(report: &Report) -> Failure {
    match (&report.violation, report.verdict) {
        (Some(goal), Verdict::Fail) if goal.is_goal() => {
            let text = format!("goal not reached: {}\n{}", goal.rule, goal.facts.join("\n"));
            Failure { rule: Some(goal.rule.clone()), ..Failure::saying(&text) }
        }
        // The plain facts of a wrong history make one statement.
        (Some(violation), Verdict::Fail) if violation.plain_facts() != violation.facts => {
            of_rule(&violation.rule, &[violation.plain_facts().join(" ")])
        }
        (Some(violation), Verdict::Fail) => of_rule(&violation.rule, &violation.facts),
        (doubt, _) => {
            let facts = doubt.as_ref().map(|doubt| doubt.facts.as_slice()).unwrap_or_default();
            Failure { rule: None, is_unknown: true, ..of_rule("the run has no verdict", facts) }
        }
    }
}

/// The shrunk run with its file, or the whole run if it cannot be shrunk or written.
fn smallest(
    bench: &Bench<'_>,
    requirement: &Requirement,
    FailedRun { case, report, origin, .. }: FailedRun,
) -> (Case, Report, Option<SavedRun>) {
    let started = Instant::now();
    // The story and the other failures need some of the submission's time too.
    let share = bench.time_limit.map(|limit| limit.end.saturating_duration_since(started) / 4);
    let is_due = || started.elapsed() > share.unwrap_or(SHRINK_TIME).min(SHRINK_TIME);
    let subject = bench.subject(&case);
    let runs = bench.options.shrink.saturating_mul(USUAL_EVENTS) / report.events.max(USUAL_EVENTS);
    let mut knowledge = Knowledge::default().with_sizes(&promised_sizes(bench));
    knowledge.checker_judges_any_run = report
        .violation
        .as_ref()
        .is_some_and(|it| judges_any_run(bench, requirement, &case, &it.rule));
    let shrunk = match origin {
        Origin::Hunt(found) if bench.options.shrink > 0 => {
            let smallest = found.shrink(subject, knowledge, &is_due);
            let finding = smallest.and_then(|it| ShrunkFailure::of_smallest(subject, it)).ok();
            finding.map(|it| (it.case, it.report, String::from(super::hunt::ORIGIN)))
        }
        Origin::Run if runs > 0 && (report.sim_ns > 0 || !case.interventions.is_empty()) => {
            let options = ShrinkOptions { runs, ..ShrinkOptions::default() };
            let shrunk = shrink::shrink_with(subject, &case, &options, knowledge, &is_due).ok();
            shrunk.map(|it| (it.case, it.report, format!("Shrunk from {}", case.token)))
        }
        _ => None,
    };
    if let Some((case, report, about)) = shrunk
        && let Some(saved) = save(bench, requirement, &case, about)
    {
        return (case, report, Some(saved));
    }
    (case, report, None)
}

/// The numbers of nodes that the assignment promises: those of its limits and of its tests. With another, a right program can fail.
fn promised_sizes(bench: &Bench<'_>) -> Vec<u32> {
    let cases = bench.first_cases(&bench.assignment.requirements).unwrap_or_default();
    cases.iter().map(|case| case.nodes).chain(bench.assignment.declared_sizes()).collect()
}

/// The run as a scenario file of the working folder.
pub(super) fn save(
    bench: &Bench<'_>,
    requirement: &Requirement,
    case: &Case,
    about: String,
) -> Option<SavedRun> {
    let path = format!("{FAILURES}{}.toml", requirement.name);
    let text = write_case(case, &path, &requirement.title, &[about], &bench.registry).ok()?;
    let text = for_working_folder(bench, case, &text)?;
    let scenario = Scenario::from_text(&path, &text).ok()?;
    let token = Token::of(&scenario, case.seed, &[], &[]).to_string();
    Some(SavedRun { path, text, token })
}

/// The text of a written scenario with relative paths, and without the parameters that only this evaluation has.
fn for_working_folder(bench: &Bench<'_>, case: &Case, text: &str) -> Option<String> {
    const START: &str = "parameters = ";
    let line = text.lines().find(|line| line.starts_with(START))?;
    let mut parameters: toml::Value = line[START.len()..].parse().ok()?;
    let table = parameters.as_table_mut()?;
    table.retain(|key, _| {
        key != VERIFY && bench.options.overrides.iter().all(|setting| setting.key != key)
    });
    let has_relative_folders = text.lines().any(|line| line == "relative_folders = true");
    let make_relative = |table: &mut toml::Table, of_case: &serde_json::Value| {
        for (key, value) in table {
            let toml::Value::String(text) = value else { continue };
            *text = bench.relative(of_case[key].as_str().unwrap_or(text));
            if has_relative_folders
                && ["folder", "client_folder", "checker_folder"].contains(&key.as_str())
            {
                // The file will be one level below the working folder.
                *text = if text == "." { "..".into() } else { format!("../{text}") };
            }
        }
    };
    make_relative(table, &case.parameters);
    let groups = table.get_mut("groups").and_then(toml::Value::as_array_mut);
    for (index, group) in groups.into_iter().flatten().enumerate() {
        make_relative(group.as_table_mut()?, &case.parameters["groups"][index]);
    }
    Some(text.replacen(line, &format!("{START}{parameters}"), 1))
}
