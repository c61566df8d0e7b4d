//! The smallest failing run of a property test.

use std::fmt;

use orrery_sim::NodeId;

use super::{adapter, watchdog};
use crate::find::hunt::Finding;
use crate::find::shrink::{self, ShrinkOptions, Size};
use crate::find::subject::Subject;
use crate::run::case::{Case, CaseError};
use crate::run::report::{Failure, Report, Verdict};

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
    /// What led to the failure, one event per line.
    pub story: Vec<String>,
}

impl Failing {
    /// Shrinks the failing run of `case`, whose report is `report`. Also returns whether the limit on runs ended the search.
    /// `progress` gets the number of runs so far.
    pub(super) fn of(
        subject: &dyn Subject,
        case: &Case,
        report: &Report,
        runs: u64,
        progress: &dyn Fn(u64),
        is_due: &dyn Fn() -> bool,
    ) -> Result<(Self, bool), CaseError> {
        let token = token(case, report);
        let (small, came_to, size, runs, is_spent) = if report.verdict == Verdict::Fail {
            let runs = runs.max(FEWEST_RUNS);
            let options = ShrinkOptions { runs, progress: &|made, _| progress(made) };
            let shrunk = watchdog::shrinking(case.seed, || {
                shrink::shrink_until(subject, case, &options, is_due)
            })?;
            let size = [shrunk.before, shrunk.after];
            (shrunk.case, shrunk.report, size, shrunk.runs, shrunk.is_spent)
        } else {
            // The verdict is unknown, so there is no failure that shrinking could preserve.
            let size = Size::of(case, report);
            (case.clone(), report.clone(), [size; 2], 0, false)
        };
        let mut story = shrink::story(subject, &small, &came_to)?;
        story.extend(adapter::observe(subject, &small)?.1);
        let (seed, case, report) = (case.seed, small, came_to);
        Ok((Self { seed, token, case, report, size, runs, story }, is_spent))
    }

    /// What failed, in one line.
    pub fn summary(&self) -> String {
        summary(&self.report)
    }
}

impl Finding {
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

/// What failed in a run, in one line.
pub(super) fn summary(report: &Report) -> String {
    let violation = report.violation.as_ref();
    let broken = violation.map_or_else(|| report.verdict.to_string(), Failure::headline);
    let fact = violation.and_then(|failure| failure.facts.first());
    fact.map_or(broken.clone(), |fact| format!("{broken}: {fact}"))
}

impl fmt::Display for Failing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [before, after] = self.size;
        writeln!(f, "{}", self.summary())?;
        if let Some(failure) = &self.report.violation {
            failure.facts.iter().skip(1).try_for_each(|fact| writeln!(f, "  {fact}"))?;
            let outside = crate::run::swarm::outside(&self.case);
            if failure.is_goal() && !outside.is_empty() {
                let names: Vec<String> = outside.iter().map(NodeId::to_string).collect();
                writeln!(
                    f,
                    "  outside of the healed core, and hidden from the property: {}",
                    names.join(", ")
                )?;
            }
        }
        writeln!(f)?;
        if 0 < self.runs {
            let (left, runs) = (after.left_of(&before), self.runs);
            writeln!(
                f,
                "The smallest run that fails this way has {left} ({runs} runs were tried):"
            )?;
        }
        writeln!(f)?;
        write!(f, "{}", self.story.join("\n"))
    }
}
