//! `orrery sweep 'raft/*'`: sweeps each scenario of the catalogue whose name matches a pattern.

use orrery_run::text::shell_word;
use orrery_scenarios::{Override, Scenario};
use orrery_search::sweep::{Shard, SweepOptions, SweepResults};
use orrery_sim::internal::grouped;

use crate::args::{Sweep, Which};
use crate::output::Output;
use crate::resolve::{Resolved, resolve};
use crate::{Cli, CliError, Exit};

use super::{exit, interrupt, note_fault_model, progress, report};

/// The key of the override that selects one part of a comparison.
const COMPARE: &str = "compare";

/// Whether `what` is a pattern. A file whose name contains `*` is none.
pub(super) fn is_pattern(what: &str) -> bool {
    what.contains('*') && !std::path::Path::new(what).is_file()
}

/// Whether `name` matches `pattern`, in which `*` stands for any text.
fn matches(pattern: &str, name: &str) -> bool {
    let mut pieces = pattern.split('*');
    let rest = name.strip_prefix(pieces.next().unwrap_or_default());
    let Some(last) = pieces.next_back() else { return rest == Some("") };
    let after = |rest, piece| str::split_once(rest, piece).map(|(_, after)| after);
    rest.and_then(|rest| pieces.try_fold(rest, after)).is_some_and(|rest| rest.ends_with(last))
}

/// Sweeps the scenarios that match, in the order of the catalogue.
pub(super) fn sweep(cli: &Cli, arguments: &Sweep, output: &mut Output) -> Result<Exit, CliError> {
    let is_silent = arguments.json || arguments.quiet;
    let (mut reports, mut worst) = (vec![], Exit::AsExpected);
    for (name, resolved) in select(cli, arguments)? {
        let mut results = run(&resolved, arguments, is_silent)?;
        note_fault_model(cli, &resolved, &results)?;
        results.report.scenario = name;
        if !is_silent {
            report::verdicts(&results, output)?;
            output.flush()?;
        }
        if worst != Exit::NotAsExpected && !results.report.as_expected {
            worst = exit(&results);
        }
        reports.push(results);
        if arguments.stop_at_failure && worst != Exit::AsExpected {
            break;
        }
    }
    let word = report::word(worst == Exit::AsExpected);
    if arguments.json {
        output.json(&reports)?;
    } else if arguments.quiet {
        output.line(word)?;
    } else {
        let runs = grouped(reports.iter().flat_map(|sweep| sweep.report.counts.values()).sum());
        let good = reports.iter().filter(|sweep| sweep.report.as_expected).count();
        output.line(format!("\n{good} of {} sweeps as expected, {runs} runs", reports.len()))?;
    }
    Ok(worst)
}

/// The scenarios to sweep, each with its name. Those that refuse the options are left out with a note.
fn select(cli: &Cli, arguments: &Sweep) -> Result<Vec<(String, Resolved)>, CliError> {
    let Sweep { what, progress, shard, emit, plot, .. } = arguments;
    if progress.is_some() || shard.is_some() || emit.is_some() || plot.plot.is_some() {
        return Err(CliError::Input(format!(
            "`{what}` is a pattern, but --progress, --shard, --emit and --plot need one scenario"
        )));
    }
    let (set, pattern) = (arguments.shorthands.and(&arguments.set), what.to_lowercase());
    let (mut selected, mut refusals) = (vec![], vec![]);
    for name in cli.catalogue.names().filter(|name| matches(&pattern, &name.to_lowercase())) {
        for part in parts(&cli.catalogue.load(name)?, &set) {
            let word = part.as_ref().map(|part| shell_word(&part.to_string()));
            let label = word.map_or(name.into(), |word| format!("{name} --set {word}"));
            let set = part.into_iter().chain(set.iter().cloned()).collect();
            let bugs = arguments.bugs.clone();
            match resolve(cli, &Which { what: name.into(), set, bugs, ..Which::default() }) {
                Ok(resolved) => selected.push((label, resolved)),
                Err(error) => refusals.push((label, error)),
            }
        }
    }
    if selected.is_empty() {
        let none = format!("no scenario matches `{what}`: `orrery list` shows their names");
        return Err(refusals.into_iter().next().map_or(CliError::Input(none), |(_, error)| error));
    }
    if !refusals.is_empty() {
        let names: Vec<&str> = refusals.iter().map(|(name, _)| name.as_str()).collect();
        let names = names.join(", ");
        Output::aside(&format!("note: left out, because they do not take these options: {names}"));
    }
    Ok(selected)
}

/// The override that selects each part of a comparison. Any other scenario is one part without an override.
fn parts(scenario: &Scenario, set: &[Override]) -> Vec<Option<Override>> {
    let names = scenario.compared();
    if names.is_empty() || set.iter().any(|setting| setting.key == COMPARE) {
        return vec![None];
    }
    names.into_iter().map(|value| Some(Override { key: COMPARE.into(), value })).collect()
}

fn run(resolved: &Resolved, arguments: &Sweep, is_silent: bool) -> Result<SweepResults, CliError> {
    let seeds = arguments.seeds.0.clone();
    let bar = progress(Shard::WHOLE.len(&seeds), is_silent);
    let options = SweepOptions {
        jobs: arguments.jobs,
        stops_at_failure: arguments.stop_at_failure,
        failures_shown: arguments.failures.unwrap_or(1),
        progress: &|done, _| bar.set_position(done),
    };
    let (subject, case) = (&resolved.subject, &resolved.case);
    let sweep = subject.sweep(case, seeds, Shard::WHOLE, &options);
    Ok(interrupt::results(sweep, resolved, None, &bar)?)
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn a_star_stands_for_any_text() {
        for pattern in ["*", "raft/*", "*chaos", "raft/*chaos", "r*/*-*s", "raft/**harsh-chaos*"] {
            assert!(matches(pattern, "raft/harsh-chaos"), "{pattern}");
        }
        for pattern in ["raft", "aft/*", "*harsh", "*chaos*chaos", "raft/harsh-c*-chaos"] {
            assert!(!matches(pattern, "raft/harsh-chaos"), "{pattern}");
        }
    }
}
