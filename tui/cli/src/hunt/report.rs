//! What a hunt prints.

use std::collections::BTreeMap;
use std::time::Duration;

use orrery_explain::counterexample::suspect_lines;
use orrery_explain::searches;
use orrery_run::text::{one_line, shell_path};
use orrery_run::verdict::{Failure, PropertyKind, PropertyResult};
use orrery_search::hunt::{Coverage, Method, Suspect, Unreached, Unvisited, is_still_growing};
use orrery_sim::internal::grouped;
use serde::Serialize;

use super::{Outcome, Saved, SearchSpace, listed_suspects};
use crate::args::Hunt;
use crate::output::{Output, Tone};
use crate::saved::SavedFile;
use crate::summary::counted;
use crate::{CliError, counterexample, environment};

#[derive(Serialize)]
struct Json<'a> {
    scenario: &'a str,
    seed: u64,
    /// A constant, because the keys of `--json` are stable.
    strategy: serde_json::Value,
    worlds: usize,
    runs: u64,
    events: u64,
    states: usize,
    new_states: usize,
    unreached: Unreached,
    unvisited: Unvisited,
    tried_no_crash: bool,
    untried_faults: Vec<&'static str>,
    longest_outages_ns: BTreeMap<&'static str, u64>,
    longest_timer_ns: Option<u64>,
    nothing_tested: Option<&'a str>,
    left_out: Vec<PropertyResult>,
    suspects: Vec<SuspectJson<'a>>,
    #[serde(flatten)]
    first: FailureJson<'a>,
    #[serde(flatten)]
    all: Option<AllJson<'a>>,
    search_ns: u128,
    wall_ns: u128,
}

/// What `--keep-going` adds.
#[derive(Serialize)]
struct AllJson<'a> {
    failures: Vec<FindJson<'a>>,
    still_checked: Vec<&'a str>,
}

#[derive(Serialize)]
struct FindJson<'a> {
    #[serde(flatten)]
    failure: FailureJson<'a>,
    after_events: u64,
    also_violates: Vec<String>,
}

#[derive(Default, Serialize)]
struct FailureJson<'a> {
    method: Option<Method>,
    found_by: Option<&'a str>,
    rule: Option<&'a str>,
    facts: &'a [String],
    story: &'a [String],
    file: Option<&'a str>,
    token: Option<&'a str>,
    shrinking_stopped_by: Option<orrery_search::shrink::Stop>,
}

impl<'a> FailureJson<'a> {
    fn of(saved: &'a Saved) -> Self {
        let failure = saved.finding.report.violation.as_ref();
        Self {
            method: Some(saved.method),
            found_by: failure.map(|failure| failure.found_by.as_str()),
            rule: failure.map(|failure| failure.rule.as_str()),
            facts: failure.map_or(&[], |failure| &failure.facts),
            story: &saved.finding.story,
            file: saved.file.as_ref().map(|file| file.path.as_str()),
            token: saved.file.as_ref().map(|file| file.token.as_str()),
            shrinking_stopped_by: saved.stop,
        }
    }
}

#[derive(Serialize)]
struct SuspectJson<'a> {
    kind: &'a str,
    fact: &'a str,
    story: &'a [String],
}

pub(super) fn json(
    space: &SearchSpace,
    arguments: &Hunt,
    outcome: &Outcome,
    wall: Duration,
    output: &mut Output,
) -> Result<(), CliError> {
    let Outcome { coverage, searched, found, violated, untested, examples } = outcome;
    let suspects =
        listed_suspects(coverage, arguments).enumerate().map(|(place, suspect)| SuspectJson {
            kind: suspect.kind(),
            fact: suspect.fact(),
            story: examples
                .get(place)
                .and_then(Option::as_ref)
                .map_or(&[], |example| &example.story),
        });
    let find = |saved| FindJson {
        failure: FailureJson::of(saved),
        after_events: saved.coverage.events(),
        also_violates: saved.finding.case.checks.ignored.clone(),
    };
    let is_cut_short = !found.is_empty() && !arguments.keep_going;
    output.json(&Json {
        scenario: &arguments.which.what,
        seed: space.seed,
        strategy: serde_json::json!({ "priorities": 3 }),
        worlds: coverage.worlds(),
        runs: coverage.episodes(),
        events: coverage.events(),
        states: coverage.steps(),
        new_states: coverage.new_steps(),
        unreached: unreached(space, coverage),
        unvisited: coverage.unvisited(),
        tried_no_crash: !is_cut_short && coverage.tried_no_crash(),
        untried_faults: if is_cut_short { vec![] } else { coverage.untried_faults() },
        longest_outages_ns: coverage
            .longest_outages()
            .map(|(kind, it)| (kind, it.as_nanos()))
            .collect(),
        longest_timer_ns: coverage.longest_timer().map(orrery_sim::Duration::as_nanos),
        nothing_tested: untested.as_deref(),
        left_out: if is_cut_short { vec![] } else { not_checked(space, outcome) },
        suspects: suspects.collect(),
        first: found.first().map(FailureJson::of).unwrap_or_default(),
        all: arguments.keep_going.then(|| AllJson {
            failures: found.iter().map(find).collect(),
            still_checked: violated.still_checked(coverage),
        }),
        search_ns: searched.as_nanos(),
        wall_ns: wall.as_nanos(),
    })?;
    Ok(())
}

pub(super) fn text(
    space: &SearchSpace,
    arguments: &Hunt,
    outcome: &Outcome,
    output: &mut Output,
) -> Result<(), CliError> {
    let coverage = &outcome.coverage;
    if let Some(reason) = &outcome.untested {
        let word = output.paint(Tone::Bad, "nothing tested");
        output.line(format!("{word}  in {}", extent(coverage)))?;
        return Ok(output.line(format!("  {}", one_line(reason)))?);
    }
    let Some(last) = outcome.found.last() else {
        let listed: Vec<_> = listed_suspects(coverage, arguments).collect();
        suspects(&listed, outcome, output)?;
        return nothing(space, outcome, &listed, output);
    };
    if arguments.keep_going { all_failures(space, outcome, last, output) } else { Ok(()) }
}

/// What follows the counterexample of a failure.
pub(super) fn where_saved(saved: &Saved, output: &mut Output) -> Result<(), CliError> {
    let Saved { file, coverage, stop, .. } = saved;
    let Some(SavedFile { path: file, token }) = file else { return Ok(()) };
    if output.screen().is_some() {
        counterexample::step_it(&shell_path(file), output)?;
    } else {
        let command = environment::command();
        output.line("")?;
        output.line(format!(
            "  found after {}\n  its parameters and plan are in {}",
            extent(coverage),
            shell_path(file)
        ))?;
        output.line(format!("  see why:  {command} tui {token} --at violation"))?;
        output.line(format!("  again:    {command} replay {token}"))?;
    }
    crate::shrink::tell_stop(*stop, file, output)
}

/// Lists the violated rules, and what was checked after the `last` of them was found.
fn all_failures(
    space: &SearchSpace,
    outcome: &Outcome,
    last: &Saved,
    output: &mut Output,
) -> Result<(), CliError> {
    let Outcome { coverage, found, violated, .. } = outcome;
    let rules = counted(violated.rules().len() as u64, "rule");
    let word = output.paint(Tone::Bad, &format!("{rules} violated"));
    output.line(format!("{word}  in {}", extent(coverage)))?;
    for Saved { finding, file, .. } in found {
        let rule = finding.report.violation.as_ref().map(Failure::headline).unwrap_or_default();
        let file = file.as_ref().map_or_else(|| "not saved".into(), |file| shell_path(&file.path));
        output.line(format!("  {}: {file}", one_line(&rule)))?;
    }
    let events = coverage.events() - last.coverage.events();
    if events == 0 {
        return Ok(
            output.line("  the hunt ended at the last find, so other rules may be violated too")?
        );
    }
    output.line(format!(
        "  no other violation in {} after the last find",
        counted(events, "event")
    ))?;
    let checked = violated.still_checked(coverage);
    if !checked.is_empty() {
        output.line(format!("  still checked: {}", one_line(&checked.join(", "))))?;
    }
    for result in not_checked(space, outcome) {
        left_out(result, output)?;
    }
    for line in coverage.unvisited().lines() {
        output.line(format!("  {}", one_line(&line)))?;
    }
    Ok(())
}

fn left_out(result: PropertyResult, output: &mut Output) -> Result<(), CliError> {
    let label = output.paint(Tone::Doubtful, "left out:");
    let text = one_line(&format!("{}: {}", result.name, result.reason.unwrap_or_default()));
    Ok(output.line(format!("  {label} {text}"))?)
}

fn suspects(
    listed: &[Suspect<'_>],
    outcome: &Outcome,
    output: &mut Output,
) -> Result<(), CliError> {
    for (place, suspect) in listed.iter().enumerate() {
        let example = outcome.examples.get(place).and_then(Option::as_ref);
        let word = output.paint(Tone::Doubtful, "suspect");
        output.line(format!("{word}  {}", one_line(suspect.kind())))?;
        suspect_lines(*suspect, example).iter().try_for_each(|line| output.line(line))?;
        output.line("")?;
    }
    Ok(())
}

/// The properties that the search has not checked, and the plan's requests that its episodes never issue.
fn not_checked(space: &SearchSpace, outcome: &Outcome) -> Vec<PropertyResult> {
    let cases = space.worlds.as_written();
    let mut results = outcome.violated.left_out(&outcome.coverage, &cases);
    if let [case] = &cases[..] {
        results.extend(case.requests_left_out(space.subject.definition()));
    }
    results
}

fn nothing(
    space: &SearchSpace,
    outcome: &Outcome,
    suspects: &[Suspect<'_>],
    output: &mut Output,
) -> Result<(), CliError> {
    let coverage = &outcome.coverage;
    let word = output.paint(Tone::Doubtful, "nothing found");
    output.line(format!("{word}  in {}", extent(coverage)))?;
    let steps = counted(coverage.steps() as u64, "different step");
    let mut growth = match coverage.new_steps() {
        0 => String::from("none was new in the last quarter of the search"),
        new => format!("{} first appeared in the last quarter", grouped(new as u64)),
    };
    if is_still_growing(coverage) {
        growth.push_str(", so a longer `--time` sees more");
    }
    output.line(format!("  {steps}; {growth}"))?;
    output.line(format!("  {}", searches::reach(coverage)))?;
    if coverage.has_timer_beyond_outages() {
        let label = output.paint(Tone::Doubtful, "no pause or partition outlasted that timer:");
        output.line(format!("  {label} raise `swarm.outage` and the length of the run"))?;
    }
    let unreached = unreached(space, coverage);
    for result in not_checked(space, outcome) {
        // The line on probes names these.
        if result.kind == PropertyKind::Sometimes && unreached.probes.contains(&&*result.name) {
            continue;
        }
        left_out(result, output)?;
    }
    if coverage.tried_no_crash() {
        let label = output.paint(Tone::Doubtful, "no crash was tried:");
        output.line(format!(
            "  {label} a hunt has only the faults of its scenario, such as `swarm.crashes`"
        ))?;
    }
    for line in coverage.unvisited().lines() {
        output.line(format!("  {}", one_line(&line)))?;
    }
    let lists = [
        ("messages never sent", unreached.messages),
        ("roles never taken", unreached.roles),
        ("probes never reached", unreached.probes),
    ];
    for (what, names) in lists.iter().filter(|(_, names)| !names.is_empty()) {
        output.line(format!("  {what}: {}", names.join(", ")))?;
    }
    if let Some(first) = suspects.first() {
        let kinds = counted(suspects.len() as u64, "kind");
        output
            .line(format!("  {kinds} of suspect above: often a mistake, but no harm followed"))?;
        output.line(format!(
            "  if the protocol intends one, say so in the scenario: check.harmless_suspects = [{:?}]",
            first.kind()
        ))?;
    }
    Ok(())
}

fn unreached(space: &SearchSpace, coverage: &Coverage) -> Unreached {
    let of_probes = orrery_sim::Vocabulary {
        probes: space.subject.definition().probes(),
        ..orrery_sim::Vocabulary::EMPTY
    };
    coverage.unreached(&space.subject.vocabulary().unwrap_or(of_probes))
}

/// How far a search has come.
pub(super) fn extent(coverage: &Coverage) -> String {
    let (episodes, events) =
        (counted(coverage.episodes(), "episode"), counted(coverage.events(), "event"));
    format!("{episodes} of {events} in {}", counted(coverage.worlds() as u64, "configuration"))
}
