//! The smallest failing run of a property test.

use std::fmt;

use orrery_explain::counterexample::{Counterexample, Style, summary};
use orrery_run::spec::{Case, CaseError};
use orrery_run::text::hanging;
use orrery_run::verdict::{Failure, Report, Verdict, unmarked_verdict};
use orrery_search::shrink::{ShrinkOptions, Size, shrink_until};
use orrery_sim::groups::Groups;

use super::settings::variable;
use super::watchdog;
use crate::subject::Subject;

/// The number of hexadecimal digits of a run's digest in a token.
const TOKEN_DIGITS: usize = 8;

/// The smallest useful limit on runs: shrinking needs about this many before it can remove anything.
const FEWEST_RUNS: u64 = 12;

/// The smallest run found that violates a property.
#[derive(Clone, Debug)]
pub struct Failing {
    /// The seed with which the property first failed.
    pub seed: u64,
    /// The token of that run, such as `17~f3a862e6`. With the same code, `ORRERY_SEED` reproduces it.
    pub token: String,
    /// The case of the smallest run, with everything that happens in it.
    pub case: Case,
    /// The report of the smallest run.
    pub report: Report,
    /// The size of the original run and of the smallest one.
    pub size: [Size; 2],
    /// How many runs the shrinking took.
    pub runs: u64,
    /// What led to the failure, in lines of at most 100 columns.
    pub story: Vec<String>,
}

/// The result of shrinking the failure of a test.
pub(super) struct Smallest {
    pub failing: Failing,
    pub counterexample: Counterexample,
    /// Whether the limit on runs ended the search.
    pub is_spent: bool,
}

impl Failing {
    /// Shrinks the failing run of `case`, whose report is `report`. `progress` gets the number of runs so far.
    pub(super) fn of(
        subject: &Subject,
        case: &Case,
        report: &Report,
        runs: u64,
        progress: &dyn Fn(u64),
        is_due: &dyn Fn() -> bool,
    ) -> Result<Smallest, CaseError> {
        let token = token(case, report);
        let (small, came_to, size, runs, is_spent) = if report.verdict == Verdict::Fail {
            let runs = runs.max(FEWEST_RUNS);
            let options = ShrinkOptions { runs, progress: &|made, _| progress(made) };
            let shrunk =
                watchdog::shrinking(case.seed, || shrink_until(subject, case, &options, is_due))?;
            let size = [shrunk.before, shrunk.after];
            (shrunk.case, shrunk.report, size, shrunk.runs, shrunk.is_spent)
        } else {
            // The verdict is unknown, so there is no failure that shrinking could preserve.
            let size = Size::of(case, report);
            (case.clone(), report.clone(), [size; 2], 0, false)
        };
        let mut counterexample = Counterexample::of(subject, &small, &came_to)?;
        // The sentence about shrinking has them.
        counterexample.tells_size = runs == 0;
        let mut story = counterexample.story();
        if came_to.violation.as_ref().is_some_and(Failure::is_goal) {
            story.extend(counterexample.figure(Style::PLAIN.width()));
        }
        let report = counterexample.report().clone();
        let failing = Self { seed: case.seed, token, case: small, report, size, runs, story };
        Ok(Smallest { failing, counterexample, is_spent })
    }

    /// The sentence about how far the run was shrunk.
    pub(super) fn origin(&self) -> String {
        let [before, after] = self.size;
        match self.runs {
            0 => format!("This is the run of seed {}:", self.seed),
            runs => format!(
                "The smallest run that fails this way has {} ({runs} runs were tried):",
                after.left_of(&before)
            ),
        }
    }

    /// What failed, in one line.
    pub fn summary(&self) -> String {
        summary(&self.report)
    }
}

/// The token of the run of `case`.
pub(super) fn token(case: &Case, report: &Report) -> String {
    let name = if case.scenario.is_empty() { String::new() } else { format!("{}@", case.scenario) };
    let digits = report.digest.get(..TOKEN_DIGITS).unwrap_or(&report.digest);
    format!("{name}{}~{digits}", case.seed)
}

/// The message of a failed test. `origin` says how the run was found.
pub(super) fn message(found: &Counterexample, origin: &str) -> String {
    framed(found.case(), found.report(), found.groups(), origin, &found.page(style()))
}

/// How a test prints a counterexample. It has lanes, unless the terminal or the locale lacks their signs.
fn style() -> Style {
    let locale = ["LC_ALL", "LC_CTYPE", "LANG"].into_iter().find_map(variable);
    let is_unicode = locale.is_none_or(|it| it.to_lowercase().replace('-', "").contains("utf8"));
    let is_console = variable("TERM").as_deref() == Some("linux");
    if is_unicode && !is_console { Style::TEST } else { Style::PLAIN }
}

fn framed(
    case: &Case,
    report: &Report,
    groups: &Groups,
    origin: &str,
    body: &dyn fmt::Display,
) -> String {
    let mut text = format!("{}\n\n{}\n\n{body}", summary(report), wrapped(origin));
    let outside = orrery_run::faults::swarm::outside(case);
    if report.violation.as_ref().is_some_and(Failure::is_goal) && !outside.is_empty() {
        let names: Vec<String> = outside.iter().map(|id| groups.name_of(*id)).collect();
        text.push_str("\n  - outside of the healed core, and hidden from the property: ");
        text.push_str(&names.join(", "));
    }
    text
}

/// A sentence in rows as wide as those of the counterexample.
fn wrapped(text: &str) -> String {
    hanging("", text, Style::PLAIN.width()).join("\n")
}

impl fmt::Display for Failing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let body = format!("{}\n\n{}", self.story.join("\n"), unmarked_verdict(&self.report));
        f.write_str(&framed(&self.case, &self.report, &Groups::NONE, &self.origin(), &body))
    }
}
