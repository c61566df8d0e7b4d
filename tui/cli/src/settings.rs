//! Prints what a scenario is about, its settings, and their effect.

use std::io;

use orrery_run::text::{one_line, shell_path, shell_word};
use orrery_run::verdict::Report;
use orrery_scenarios::{Outcome, Scenario, Setting};

use super::output::Output;
use super::resolve::Resolved;
use super::summary::{INDENT, wrapped};
use super::{Cli, environment};

/// The most events of a run that is made only to compare its numbers.
const LONGEST_BASELINE: u64 = 500_000;

pub(super) fn about(scenario: &Scenario, output: &mut Output) -> io::Result<()> {
    for paragraph in scenario.about().split("\n\n").filter(|text| !text.is_empty()) {
        output.line("")?;
        output.prose(&format!("  {}", one_line(paragraph)), 2)?;
    }
    Ok(())
}

/// Each setting with its value, and with the others that it offers.
pub(super) fn offered(settings: &[Setting], output: &mut Output) -> io::Result<()> {
    let text = |setting: &Setting| {
        let now = &setting.chosen().value;
        let others = setting.choices.iter().map(|it| it.value.as_str()).filter(|it| it != now);
        one_line(&format!("{}={now} (or {})", setting.key, others.collect::<Vec<_>>().join(", ")))
    };
    wrapped("  settings: ", &settings.iter().map(text).collect::<Vec<_>>(), output)
}

/// The same run with the scenario's own value of each setting.
pub(super) struct Baseline {
    /// The settings in which it differs, with their values.
    settings: Vec<String>,
    outcome: Outcome,
}

impl Baseline {
    /// Makes that run. `None` if no setting was changed, or if it would take long.
    pub(super) fn of(cli: &Cli, resolved: &Resolved) -> Option<Self> {
        let Resolved { scenario, case, bugs, .. } = resolved;
        let (mut overrides, mut settings) = (resolved.overrides.clone(), Vec::new());
        for place in 0..scenario.settings(&overrides).len() {
            let setting = scenario.settings(&overrides).swap_remove(place);
            let own = setting.choices.iter().min_by_key(|choice| choice.overrides.len())?;
            if own != setting.chosen() {
                settings.push(one_line(&format!("{}={}", setting.key, own.value)));
                overrides.clone_from(&own.overrides);
            }
        }
        if settings.is_empty() {
            return None;
        }
        let mut case = scenario.case(&cli.registry, Some(case.seed), &overrides, bugs).ok()?;
        case.event_budget = case.event_budget.min(LONGEST_BASELINE);
        let subject = cli.registry.get(&case.protocol).filter(|it| !it.runs_programs())?;
        let outcome = scenario.measure(subject, &case).ok()?;
        (outcome.report.events < LONGEST_BASELINE).then_some(Self { settings, outcome })
    }
}

/// The numbers that the scenario names, each beside that of the `baseline`.
pub(super) fn effect(
    resolved: &Resolved,
    report: &Report,
    baseline: Option<&Baseline>,
    output: &mut Output,
) -> io::Result<()> {
    let before = baseline.map_or(&[][..], |baseline| &baseline.outcome.numbers);
    let mut label = "  effect:";
    for now in resolved.scenario.numbers(&resolved.subject, &resolved.case, report) {
        let was = match before.iter().find(|old| old.stat == now.stat) {
            Some(old) if old.text == now.text => String::from(" (unchanged)"),
            Some(old) => format!(" (was {})", old.text),
            None => String::new(),
        };
        let label = std::mem::take(&mut label);
        output.prose(&format!("{label:INDENT$}{}: {}{was}", now.label, now.text), INDENT)?;
    }
    let Some(Baseline { settings, outcome }) = baseline else { return Ok(()) };
    let (settings, verdict) = (settings.join(", "), outcome.report.verdict);
    output.prose(&format!("  was:      {verdict}, with {settings}"), INDENT)
}

/// The command that changes the first setting, if the user has changed nothing but the seed.
pub(super) fn suggestion(resolved: &Resolved) -> Option<String> {
    let Resolved { scenario, case, overrides, bugs, .. } = resolved;
    if !bugs.is_empty() || scenario.plan_file().is_some() || !overrides.is_empty() {
        return None;
    }
    let settings = scenario.settings(overrides);
    let change = shell_word(&settings.first()?.next().overrides.last()?.to_string());
    let seed = (case.seed != scenario.default_seed()).then(|| format!(" --seed {}", case.seed));
    let (command, name) = (environment::command(), shell_path(scenario.name()));
    Some(format!("{command} run {name}{} --set {change}", seed.unwrap_or_default()))
}
