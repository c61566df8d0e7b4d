//! The results of an evaluation. They contain no times and no temporary paths, so they are the same on every
//! machine.

use std::collections::BTreeMap;
use std::fmt;

use orrery_explain::counterexample::Counterexample;
use orrery_harness::sim::text::plural;
use serde::{Deserialize, Serialize};

use crate::Requirement;
use crate::evaluate::FailedRun;

/// All that an evaluation finds. [`Results`] is its public form.
pub(crate) struct Evaluation {
    pub assignment: String,
    pub requirements: Vec<Judged>,
    pub remarks: Vec<Remark>,
}

/// A kind of suspect step that a hunt has seen without any harm. It costs no point.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Remark {
    /// The first requirement whose hunt has seen it.
    pub requirement: String,
    /// The oracle, and the field or the type of message: `stale-reply/accepted`.
    pub kind: String,
    /// One such step, in a sentence.
    pub fact: String,
}

impl Evaluation {
    pub(crate) fn is_out_of_time(&self) -> bool {
        self.requirements.iter().any(|judged| judged.is_out_of_time)
    }

    /// The results without the requirements that the time limit has cut short.
    pub(crate) fn decided(&self) -> Results {
        let decided = self.requirements.iter().filter(|judged| !judged.is_out_of_time);
        let requirements = decided.map(Judged::outcome_with_slips).collect();
        Results { assignment: self.assignment.clone(), requirements }
    }
}

/// All that an evaluation finds for one requirement.
pub(crate) struct Judged {
    pub outcome: Outcome,
    /// The common mistakes that the failing run shows.
    pub slips: Vec<String>,
    /// The failing run, until it is explained.
    pub run: Option<FailedRun>,
    pub counterexample: Option<Counterexample>,
    /// Whether the time limit of the submission ended before this test did.
    pub is_out_of_time: bool,
}

impl From<Outcome> for Judged {
    fn from(outcome: Outcome) -> Self {
        Self { outcome, slips: Vec::new(), run: None, counterexample: None, is_out_of_time: false }
    }
}

/// A failure lists each slip among its facts, after these words.
const SLIP: &str = "a common mistake: ";

impl Judged {
    /// The outcome, with the slips among the facts of its failure.
    fn outcome_with_slips(&self) -> Outcome {
        let mut outcome = self.outcome.clone();
        if let Some(failure) = &mut outcome.failure {
            failure.facts.extend(self.slips.iter().map(|slip| format!("{SLIP}{slip}")));
            failure.has_slips = !self.slips.is_empty();
        }
        outcome
    }
}

impl From<Evaluation> for Results {
    fn from(Evaluation { assignment, requirements, .. }: Evaluation) -> Self {
        let requirements = requirements.iter().map(Judged::outcome_with_slips).collect();
        Self { assignment, requirements }
    }
}

impl From<Evaluation> for DetailedResults {
    fn from(mut evaluation: Evaluation) -> Self {
        let mut counterexamples = BTreeMap::new();
        for Judged { outcome, slips, counterexample, .. } in &mut evaluation.requirements {
            let Some(mut counterexample) = counterexample.take() else { continue };
            for slip in slips {
                counterexample.add_fact(&format!("{SLIP}{slip}"));
            }
            counterexamples.insert(outcome.name.clone(), counterexample);
        }
        let remarks = std::mem::take(&mut evaluation.remarks);
        Self { results: evaluation.into(), remarks, counterexamples }
    }
}

/// The results of one submission, with what only a student at a terminal is shown.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DetailedResults {
    /// The points and the failures.
    pub results: Results,
    /// A remark for each kind of suspect step that the hunts have seen.
    pub remarks: Vec<Remark>,
    /// The failing runs, by the names of their requirements.
    pub counterexamples: BTreeMap<String, Counterexample>,
}

/// The results of one submission.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Results {
    /// The name of the assignment.
    pub assignment: String,
    /// The selected requirements, in the order of the assignment.
    pub requirements: Vec<Outcome>,
}

impl Results {
    /// The points earned.
    pub fn points(&self) -> u32 {
        self.requirements.iter().map(|outcome| outcome.points).sum()
    }

    /// The points that could be earned.
    pub fn possible(&self) -> u32 {
        self.requirements.iter().map(|outcome| outcome.possible).sum()
    }

    /// The first requirement that lost points.
    pub fn first_failing(&self) -> Option<&Outcome> {
        self.requirements.iter().find(|outcome| outcome.verdict != Verdict::Pass)
    }
}

/// The result of one requirement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The name of the requirement.
    pub name: String,
    /// A short description of the requirement.
    pub title: String,
    /// The heading under which the requirement is listed.
    pub part: Option<String>,
    /// The points earned.
    pub points: u32,
    /// The points that could be earned.
    pub possible: u32,
    /// The verdict.
    pub verdict: Verdict,
    /// The numbers of seeds, runs and states that were tried.
    pub counts: Counts,
    /// The reason why points were lost, if the requirement was tried.
    pub failure: Option<Failure>,
    /// A sentence on how to earn more points, if points were lost.
    pub next: Option<String>,
}

impl Outcome {
    /// The outcome of a requirement that was not tried.
    pub fn skipped(requirement: &Requirement, next: Option<String>) -> Self {
        Self {
            name: requirement.name.clone(),
            title: requirement.title.clone(),
            part: requirement.part.clone(),
            points: 0,
            possible: requirement.points,
            verdict: Verdict::Skipped,
            counts: Counts::default(),
            failure: None,
            next,
        }
    }

    pub(crate) fn passed(requirement: &Requirement, counts: Counts) -> Self {
        Self {
            points: requirement.points,
            verdict: Verdict::Pass,
            counts,
            ..Self::skipped(requirement, None)
        }
    }

    /// The outcome of a requirement that earned only this many `points`.
    pub(crate) fn lost(
        requirement: &Requirement,
        counts: Counts,
        points: u32,
        failure: Failure,
        next: String,
    ) -> Self {
        let verdict = match (failure.is_unknown, points) {
            (true, _) => Verdict::Unknown,
            (false, 0) => Verdict::Fail,
            (false, _) => Verdict::Partial,
        };
        Self {
            points,
            verdict,
            counts,
            failure: Some(failure),
            ..Self::skipped(requirement, Some(next))
        }
    }
}

/// The verdict on a requirement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// The requirement earned all points.
    Pass,
    /// The requirement earned some points.
    Partial,
    /// The requirement earned no points.
    Fail,
    /// No run failed, but points were lost to runs without a verdict.
    Unknown,
    /// The requirement was not tried.
    Skipped,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Pass => "pass",
            Self::Partial => "partial",
            Self::Fail => "fail",
            Self::Unknown => "unknown",
            Self::Skipped => "skipped",
        })
    }
}

/// The amount of testing, up to the run that decided the points.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// The number of distinct seeds.
    pub seeds: u64,
    /// The number of runs, including those with a crash point.
    pub runs: u64,
    /// The number of runs with distinct digests.
    pub schedules: u64,
    /// The number of states that an exploration or a hunt has visited.
    pub states: u64,
    /// The number of runs and explorations without a verdict.
    pub unknown: u64,
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seeds, runs, schedules, states, unknown } = *self;
        for (count, noun) in
            [(seeds, "seed"), (runs, "run"), (schedules, "schedule"), (states, "state")]
        {
            write!(f, "{}, ", plural(count, noun))?;
        }
        write!(f, "{unknown} unknown")
    }
}

/// Why a requirement lost points.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// What went wrong, in one sentence.
    pub sentence: String,
    /// Further facts, one per line.
    pub facts: Vec<String>,
    /// Something in the code that often causes failures, but may have no part in this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guess: Option<String>,
    /// The events that led to the failure. A long one has several lines.
    pub story: Vec<String>,
    /// The rule that the run violates, if it violates one.
    pub rule: Option<String>,
    /// Whether the run has no verdict.
    pub is_unknown: bool,
    /// The problem that kept the run from testing the requirement, if there was one.
    pub mishap: Option<Mishap>,
    /// The seed of the run.
    pub seed: Option<u64>,
    /// The token that reproduces the run in the student's working folder. A failure of an exploration or a hunt has only `saved`.
    pub token: Option<String>,
    /// The shrunk, explored or hunted run. If there is one, the sentence, the facts and the story are about it.
    pub saved: Option<SavedRun>,
    /// Whether the facts name a common mistake. Only hints depend on that, and they follow a new test, so it is not saved.
    #[serde(skip)]
    pub(crate) has_slips: bool,
}

impl Failure {
    /// Whether the program crashed, reached a limit or made a common mistake. The requirement's hints are not about these.
    pub fn is_slip(&self) -> bool {
        self.is_cut_short() || self.has_slips
    }

    /// Whether the program crashed or reached a limit.
    pub(crate) fn is_cut_short(&self) -> bool {
        self.mishap.is_some() || self.rule.as_deref().is_some_and(orrery_process::is_breach)
    }

    /// A failure with the first line of `text` as its sentence, and the others as its facts.
    pub(crate) fn saying(text: &str) -> Self {
        let mut lines = text.lines().map(String::from);
        Self {
            sentence: lines.next().unwrap_or_default(),
            facts: lines.collect(),
            ..Self::default()
        }
    }
}

/// A problem that keeps a run from testing its requirement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mishap {
    /// A node broke the protocol before any time had passed.
    NoStart,
    /// A program exceeded its time or memory limit.
    Limit,
    /// The run exhausted its event budget.
    EventBudget,
    /// A node answered the same input in two ways.
    NotDeterministic,
}

/// A run whose token needs a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedRun {
    /// The path of the file in the working folder.
    pub path: String,
    /// The text of the file.
    pub text: String,
    /// The token.
    pub token: String,
}
