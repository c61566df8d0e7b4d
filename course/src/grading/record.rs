//! The saved results of a submission, and which of them still hold after a change of the assignment.

use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::isolation::gaps;
use super::{Course, fingerprint};
use crate::{Assignment, Error, Outcome, Requirement, Results, Submission, Verdict, files};

/// Results of another version are not reused. Raise the last number if a search or a checker changes between releases.
const RESULTS_VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+3");

/// All that decides the outcomes of a requirement, except the submission.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Inputs {
    requirement: String,
    needs: Vec<String>,
    /// The fingerprint of the public test.
    public: String,
    /// The fingerprint of the hidden test.
    hidden: String,
}

impl Inputs {
    pub(super) fn of(course: &Course, assignment: &Assignment) -> Vec<Self> {
        let tests = assignment.public_fingerprints();
        let of_requirement = |requirement: &Requirement| {
            let public =
                fingerprint(&[RESULTS_VERSION.as_bytes(), tests[&requirement.name].as_bytes()]);
            let seeds = format!("{:?}", course.hidden_seeds(assignment, requirement));
            let scenarios = assignment.hidden_fingerprint(requirement);
            let hidden = fingerprint(&[&public, &seeds, &scenarios].map(String::as_bytes));
            Self {
                requirement: requirement.name.clone(),
                needs: requirement.needs.clone(),
                public,
                hidden,
            }
        };
        assignment.requirements.iter().map(of_requirement).collect()
    }
}

/// The outcomes that need no new test.
#[derive(Default)]
pub(super) struct Known {
    pub public: Vec<Outcome>,
    pub hidden: Vec<Outcome>,
}

/// The test results of a submission.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Record {
    /// The reason why no test could run, worded for the student.
    pub refusal: Option<String>,
    pub public: Results,
    /// The outcomes on hidden seeds, of the requirements that earned points on the public ones.
    pub hidden: Vec<Outcome>,
    /// The isolation gaps of the machine that ran the tests.
    pub gaps: Vec<String>,
    /// Whether that machine kept the submission from reading the secret.
    pub restricts_reads: bool,
    /// Whether outcomes are missing, because grading was interrupted or its machine was too slow. Such a record gives no mark.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unfinished: bool,
    /// The time limit in milliseconds, if the submission itself has used it up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reached_limit: Option<u64>,
    /// What the outcomes depend on. Records of releases up to 0.1.3 lack it.
    #[serde(default)]
    pub inputs: Vec<Inputs>,
}

impl Record {
    pub(super) fn new(public: Results, hidden: Vec<Outcome>) -> Self {
        let (gaps, restricts_reads) = (gaps(), orrery_sandbox::restricts_reads());
        Self {
            refusal: None,
            public,
            hidden,
            gaps,
            restricts_reads,
            is_unfinished: false,
            reached_limit: None,
            inputs: Vec::new(),
        }
    }

    /// A record from which a later grading resumes.
    pub(super) fn unfinished(public: Results, hidden: Vec<Outcome>) -> Self {
        Self { is_unfinished: true, ..Self::new(public, hidden) }
    }

    pub(super) fn refused(assignment: &Assignment, why: String) -> Self {
        let requirements = assignment
            .requirements
            .iter()
            .map(|requirement| Outcome::skipped(requirement, None))
            .collect();
        let public = Results { assignment: assignment.name.clone(), requirements };
        Self { refusal: Some(why), ..Self::new(public, Vec::new()) }
    }

    /// Adds the isolation gaps of an `earlier` record, whose outcomes this one has taken over.
    pub(super) fn add_gaps_of(&mut self, earlier: &Self) {
        self.restricts_reads &= earlier.restricts_reads;
        for gap in &earlier.gaps {
            if !self.gaps.contains(gap) {
                self.gaps.push(gap.clone());
            }
        }
    }

    /// The outcomes that hold for these `inputs` too.
    pub(super) fn known(&self, inputs: &[Inputs]) -> Known {
        // The requirements share the time limit, so a change to one affects the others.
        if self.reached_limit.is_some() {
            return Known::default();
        }
        let unchanged = |outcomes: &[Outcome], test: fn(&Inputs) -> &str| {
            let holds = |outcome: &&Outcome| {
                let [old, new] = [&self.inputs[..], inputs]
                    .map(|all| all.iter().find(|it| it.requirement == outcome.name).map(test));
                outcome.verdict != Verdict::Skipped && old.is_some() && old == new
            };
            outcomes.iter().filter(holds).cloned().collect()
        };
        Known {
            public: unchanged(&self.public.requirements, |inputs| &inputs.public),
            hidden: unchanged(&self.hidden, |inputs| &inputs.hidden),
        }
    }

    /// The number of requirements with an outcome that was not `known`.
    pub(super) fn count_tested(&self, known: &Known) -> usize {
        let is_new = |outcome: &Outcome, known: &[Outcome]| {
            outcome.verdict != Verdict::Skipped && !known.contains(outcome)
        };
        let was_tested = |public: &&Outcome| {
            let hidden = self.hidden.iter().find(|hidden| hidden.name == public.name);
            is_new(public, &known.public)
                || hidden.is_some_and(|hidden| is_new(hidden, &known.hidden))
        };
        self.public.requirements.iter().filter(was_tested).count()
    }

    /// Gives the outcomes the present titles of their requirements.
    pub(super) fn with_titles(mut self, assignment: &Assignment) -> Self {
        for outcome in self.public.requirements.iter_mut().chain(&mut self.hidden) {
            if let Ok(requirement) = assignment.requirement(&outcome.name) {
                outcome.title.clone_from(&requirement.title);
                outcome.part.clone_from(&requirement.part);
            }
        }
        self
    }
}

/// The name of a submission's record, without the extension.
pub(super) fn name(assignment: &Assignment, submission: &Submission) -> String {
    let settings = format!("{} {:?}", assignment.name, submission.language);
    let mut parts = vec![settings.as_bytes(), b""];
    for (path, content) in &submission.files {
        parts.extend([path.as_bytes(), content]);
    }
    fingerprint(&parts)
}

/// A saved record, unless it is missing or damaged.
pub(super) fn load(path: &Path) -> Option<Record> {
    let mut saved = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
    super::migrate::record(&mut saved);
    serde_json::from_value(saved.into()).ok()
}

/// Writes the record. A file that is damaged, or from a later release, is set aside.
pub(super) fn save(record: Record, path: &Path) -> Result<Record, Error> {
    if path.exists() && load(path).is_none() {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let moved = files::set_aside(path.parent().unwrap_or(path), &name);
        // The test of an identical submission may have been faster.
        if path.exists() && load(path).is_none() {
            moved?;
        }
    }
    files::write_file(path, &serde_json::to_vec(&record).expect("JSON can express a record"))?;
    Ok(record)
}
