//! The arguments of a run, as a person would type them.

use orrery_run::text::{shell_path, shell_word};
use orrery_scenarios::{Override, Scenario};

/// The arguments of `orrery run` and `orrery tui` for this run.
pub fn of_run(scenario: &Scenario, seed: u64, overrides: &[Override], bugs: &[String]) -> String {
    let mut words = vec![shell_path(scenario.name())];
    if seed != scenario.default_seed() {
        words.push(format!("--seed {seed}"));
    }
    words.extend(overrides.iter().map(|change| match change.option() {
        Some(option) if change.value == "true" => format!("--{option}"),
        Some(option) if !change.value.starts_with('-') => {
            format!("--{option} {}", value(&change.value))
        }
        _ => format!("--set {}", shell_word(&change.to_string())),
    }));
    words.extend(bugs.iter().map(|bug| format!("--bug {}", shell_word(bug))));
    words.extend(scenario.plan_file().map(|plan| format!("--plan {}", shell_path(plan.name()))));
    words.join(" ")
}

/// The value of an option as a shell word. Values such as `n1,n2@2s` and `10%` need no quotes, except on Windows.
pub fn value(text: &str) -> String {
    let is_plain = text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.chars().all(|it| it.is_ascii_alphanumeric() || "@%,:+-./".contains(it));
    if is_plain && !cfg!(windows) { text.into() } else { shell_word(text) }
}
