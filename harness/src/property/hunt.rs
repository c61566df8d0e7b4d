//! Hunts for a counterexample to a property test.

use std::ops::ControlFlow;

use orrery_explain::counterexample::{ShrunkFailure, suspect_lines};
use orrery_explain::searches;
use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError, Stated};
use orrery_run::verdict::PropertyKind;
use orrery_search::hunt::{Coverage, Found, Search, Survey, Violated, is_still_growing};
use orrery_search::shrink::{Deadline, Stop};
use orrery_sim::internal::counted;

use super::progress::{Progress, tell, tell_once};
use super::run::{Test, cargo_command, name_of};
use super::settings::{Settings, hunt_events, variable};
use super::{Adapter, adapter};
use crate::subject::Subject;

/// The most ordinary runs that follow a hunt which has not checked every property.
const FURTHER_RUNS: u64 = 100;

/// The events of [`check`](super::PropertyTest::check). With the starter's profile, they take less than a processor minute.
pub(super) const EVENTS: u64 = 2_000_000;
pub(super) const EVENTS_OF_SERVICES: u64 = 200_000;

/// What stands between the messages of two failures.
const SEPARATOR: &str = "\n\n--------\n\n";

/// Whether the properties of [`sometimes`](super::PropertyTest::sometimes) must come true.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sometimes {
    Required,
    Optional,
}

/// Searches the world of a test. Returns a message if a property is violated.
pub(super) fn hunt(test: &Test<'_>, events: u64, sometimes: Sometimes) -> Result<Coverage, String> {
    let Test { subject, case, .. } = *test;
    let keeps_going = test.settings.keeps_going;
    let events = hunt_events()?.unwrap_or(events);
    let seed = test.settings.seed.as_ref().map_or(1, |(seed, _)| *seed);
    test.verify(seed)?;
    let mut violated = Violated::default();
    let mut messages = vec![];
    test.replay_each_saved(&mut |report, message| {
        if !keeps_going {
            return Err(message);
        }
        if report.violation.as_ref().is_none_or(|failure| violated.add(failure)) {
            messages.push(message);
        }
        Ok(())
    })?;
    let definition = subject.definition();
    let worlds = |_| Ok(case.clone());
    let progress = Progress::new(name_of(case), events, "events");
    let again =
        format!("ORRERY_SEED={seed} ORRERY_HUNT={events} {}", cargo_command(&case.scenario));
    let mut coverage = Coverage::default();
    while violated.can_be_passed() {
        let before = coverage.events();
        let search = Search::new(definition, &worlds).survey(Survey::of_case(case, seed));
        let search = search.seed(seed).events(events).past(&violated).after(coverage);
        let searched = search.run(&mut |coverage| {
            progress.reached(coverage.events());
            ControlFlow::Continue(())
        });
        let found;
        (coverage, found) = searched.map_err(|error| after(&messages, error.0))?;
        let Some(found) = found else {
            if messages.is_empty() {
                complete_evidence(test, &coverage, sometimes)?;
                tell_coverage(test, definition, &coverage).map_err(|error| error.0)?;
                return Ok(coverage);
            }
            messages.push(conclusion(case, &violated, &coverage, coverage.events() - before));
            break;
        };
        let is_new = found.failure().is_some_and(|failure| violated.add(failure));
        let shrunk = shrink_and_save(test, &found, coverage.events(), &again);
        let (message, stop) = shrunk.map_err(|error| after(&messages, error.0))?;
        messages.push(message);
        if !keeps_going || !is_new || stop == Some(Stop::Interrupt) {
            break;
        }
    }
    Err(messages.join(SEPARATOR))
}

/// An error, after the messages of the failures before it.
fn after(messages: &[String], error: String) -> String {
    [messages, &[error]].concat().join(SEPARATOR)
}

/// Returns the message about a failure that was found after so many events, and what has ended its shrinking early.
fn shrink_and_save(
    test: &Test<'_>,
    found: &Found,
    events: u64,
    again: &str,
) -> Result<(String, Option<Stop>), CaseError> {
    let broken = found.failure().map(orrery_run::verdict::Failure::headline).unwrap_or_default();
    tell(&format!(
        "{}: the hunt fails: {broken}\n  looking for the smallest run that fails this way",
        name_of(test.case)
    ));
    let deadline = Deadline::after(test.settings.shrink_time);
    let finding = test.shrink_found(found, &deadline)?;
    let mut origin = format!("The hunt found it after {events} events.");
    origin.extend(longer_limit(test.case, &finding.case));
    let stop = deadline.stop();
    Ok((test.save_and_tell(finding.counterexample(), &origin, again, deadline), stop))
}

/// The violated rules, and what the hunt has checked in the `events` after the last of them.
fn conclusion(case: &Case, violated: &Violated, coverage: &Coverage, events: u64) -> String {
    let mut lines = vec![
        format!("violated: {}", violated.rules().join(", ")),
        format!("no other violation in {} after the last find", counted(events, "event")),
    ];
    let checked = violated.still_checked(coverage);
    if !checked.is_empty() {
        lines.push(format!("still checked: {}", checked.join(", ")));
    }
    for result in violated.left_out(coverage, std::slice::from_ref(case)) {
        lines.push(format!("left out: {}: {}", result.name, result.reason.unwrap_or_default()));
    }
    lines.join("\n")
}

/// Tells how far a search has reached that has found nothing, and its suspects.
fn tell_coverage(
    test: &Test<'_>,
    definition: &dyn Definition,
    coverage: &Coverage,
) -> Result<(), CaseError> {
    let Test { subject, case, .. } = *test;
    let name = name_of(case);
    tell(&format!("{name}: {}", summary(coverage)));
    if coverage.has_timer_beyond_outages() {
        tell_once(case, &long_timer_advice(definition));
    }
    for line in coverage.unvisited().lines() {
        tell(&format!("{name}: {line}"));
    }
    let lists_all = variable("ORRERY_ALL_SUSPECTS").is_some_and(|value| value != "0");
    for suspect in coverage.suspects().filter(|it| lists_all || !it.is_common()) {
        let example = ShrunkFailure::of_suspect(subject, suspect, &|_| Ok(case.clone()))?;
        let kind = suspect.kind();
        let lines = suspect_lines(suspect, example.as_ref()).join("\n");
        let lines = definition.groups().with_names(&lines);
        tell(&format!(
            "{name}: suspect {kind}; no harm followed\n{lines}\n  if the protocol intends this, add `.harmless({kind:?})`"
        ));
    }
    Ok(())
}

/// A sentence about the missed goal of the `found` run, if the hunt gave it more time than the `test` does.
fn longer_limit(test: &Case, found: &Case) -> Option<String> {
    let [goal] = &found.checks.goals[..] else { return None };
    let given = goal.within?;
    let stated = test.checks.goals.iter().find(|it| it.name == goal.name)?.within?;
    (given > stated)
        .then(|| format!(" It gave `{}` {given}, where the test has {stated}.", goal.name))
}

/// How far a search has reached that has found nothing.
fn summary(coverage: &Coverage) -> String {
    let mut steps = match coverage.new_steps() {
        0 => String::from("no step was new in the last quarter"),
        new => format!("{} new in the last quarter", counted(new as u64, "step")),
    };
    if is_still_growing(coverage) {
        steps.push_str(", so a larger ORRERY_HUNT sees more");
    }
    format!(
        "no violation in {}; {steps}\n  {}",
        counted(coverage.events(), "event"),
        searches::reach(coverage)
    )
}

fn long_timer_advice(definition: &dyn Definition) -> String {
    let remedy = match definition.test_settings().stated() {
        None => "let the `.swarm` have longer outages",
        Some(Stated { outage: true, .. }) => "raise `.outages`, or leave it out",
        Some(Stated { length: true, .. }) => "raise `.faults_for` and the limits of the goals",
        Some(_) => "raise ORRERY_HUNT, or set `.outages`",
    };
    format!("warning: that timer is longer than any pause or partition was: {remedy}")
}

/// A hunt that returns is a test that passes, so each property must have held. Ordinary runs check what the search has not.
fn complete_evidence(
    test: &Test<'_>,
    coverage: &Coverage,
    sometimes: Sometimes,
) -> Result<(), String> {
    if test.adapter.is_some() {
        adapter::expect_success(test.subject, test.case, 0..FURTHER_RUNS)
            .map_err(|error| error.0)?;
    }
    let mut checklist = coverage.checklist().clone();
    // The first run is made in any case: it lists all that the test names, however short the search was.
    for seed in 0..FURTHER_RUNS {
        checklist.record_run(test.check_seed(seed)?.results());
        if checklist.missing().next().is_none() {
            break;
        }
    }
    if let Some(reason) = checklist.why_unknown() {
        return Err(format!(
            "the hunt and {FURTHER_RUNS} further runs violate no property, but {reason}"
        ));
    }
    let definition = test.subject.definition();
    let mut drawn = test.case.clone();
    definition.draw(&mut drawn);
    for result in drawn.requests_left_out(definition) {
        let reason = result.reason.unwrap_or_default();
        tell(&format!("{}: the hunt left out `{}`: {reason}", name_of(test.case), result.name));
    }
    for result in coverage.left_out(std::slice::from_ref(test.case)) {
        let reason = match result.kind {
            PropertyKind::Sometimes if test.case.checks.sometimes.contains(&result.name) => {
                if sometimes == Sometimes::Required {
                    return Err(format!(
                        "no property is violated in {}, but they test less than they should: `{}` never came true in a whole run",
                        counted(coverage.events(), "event"),
                        result.name
                    ));
                }
                "no whole run made it true, and episodes do not check it; only `.check` and `.run` require it"
            }
            PropertyKind::Goal => "whole runs checked it, but no episode; a longer hunt may",
            _ => continue,
        };
        tell(&format!("{}: the hunt left out `{}`: {reason}", name_of(test.case), result.name));
    }
    Ok(())
}

/// Searches the world of `case`, and returns the smallest form of a failure.
pub(super) fn find(
    subject: &Subject,
    case: &Case,
    (events, seed): (u64, u64),
    sometimes: Sometimes,
    adapter: Option<Adapter>,
) -> Result<Option<ShrunkFailure>, CaseError> {
    let definition = subject.definition();
    let worlds = |_| Ok(case.clone());
    let search = Search::new(definition, &worlds).survey(Survey::of_case(case, seed));
    let (coverage, found) =
        search.seed(seed).events(events).run(&mut |_| ControlFlow::Continue(()))?;
    if let Some(found) = found {
        return ShrunkFailure::of(subject, found, &|| false).map(Some);
    }
    let settings = Settings::read().map_err(CaseError)?;
    let test = Test { subject, case, settings, viewer: None, adapter, store: None };
    complete_evidence(&test, &coverage, sometimes).map_err(CaseError)?;
    Ok(None)
}
