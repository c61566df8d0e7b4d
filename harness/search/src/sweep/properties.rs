//! The result of each property over all runs of a sweep.

use serde::{Deserialize, Serialize};

use orrery_run::runner::Cost;
use orrery_run::verdict::{Answers, PropertyResult, PropertyStatus, Recovery, Status};

use super::Outcome;

/// A run with the results of its properties. It is a line of a progress file.
#[derive(Serialize, Deserialize)]
pub(super) struct Run {
    #[serde(flatten)]
    pub outcome: Outcome,
    /// `None` if they are those of the run before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub properties: Option<Vec<PropertyResult>>,
    /// So many results of the run before come first, and are left out of `properties`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeated: Option<usize>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<Status>,
    #[serde(default, skip_serializing_if = "Answers::is_empty")]
    pub answers: Answers,
    /// All its messages. A protocol's statistic of that name may count only some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub messages: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<Recovery>,
    /// The sites whose rare paths it has taken. Only property tests tell them, and these keep no file.
    #[serde(skip)]
    pub rare_paths: std::collections::BTreeSet<String>,
    /// Only comparisons use it, and these keep no file.
    #[serde(skip)]
    pub idle_cost: Cost,
}

impl Run {
    pub(super) const fn new(outcome: Outcome, properties: Vec<PropertyResult>) -> Self {
        Self {
            outcome,
            properties: Some(properties),
            repeated: None,
            progress: None,
            answers: Answers::new(),
            messages: None,
            recovery: None,
            rare_paths: std::collections::BTreeSet::new(),
            idle_cost: Cost::ZERO,
        }
    }

    /// Turns the `results` of the run before into those of this one, which then has none.
    pub(super) fn update(&mut self, results: &mut Vec<PropertyResult>) {
        if let Some(properties) = self.properties.take() {
            results.truncate(self.repeated.unwrap_or(0));
            results.extend(properties);
        }
    }
}

/// One property over all runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PropertyOfRuns {
    /// The first violation, if there is one. Otherwise the property has held if any run has checked it. The counts are
    /// those of all runs.
    #[serde(flatten)]
    pub result: PropertyResult,
    /// Runs in which it held.
    pub held: u64,
    /// Runs that violated it.
    pub violated: u64,
    /// Runs that did not check it.
    pub not_checked: u64,
    /// The reason of the first run that did not check it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_not_checked: Option<String>,
}

/// The sum of the properties of the runs so far.
#[derive(Default)]
pub(super) struct PropertyTotals {
    pub sums: Vec<PropertyOfRuns>,
    last: Vec<PropertyResult>,
}

impl PropertyTotals {
    /// The next run without what it has in common with the one before. Most runs of a sweep have the same results.
    pub(super) fn shortened(&self, mut run: Run) -> Run {
        run.properties.take_if(|properties| *properties == self.last);
        if let Some(properties) = &mut run.properties {
            let same =
                properties.iter().zip(&self.last).take_while(|(new, old)| new == old).count();
            properties.drain(..same);
            run.repeated = (same > 0).then_some(same);
        }
        run
    }

    /// Adds the properties of the next run, and returns the rest of it.
    pub(super) fn add(&mut self, mut run: Run) -> Outcome {
        run.update(&mut self.last);
        let outcome = run.outcome;
        for result in &self.last {
            let is_same = |sum: &&mut PropertyOfRuns| {
                sum.result.kind == result.kind && sum.result.name == result.name
            };
            match self.sums.iter_mut().find(is_same) {
                Some(sum) => sum.add(result),
                None => self.sums.push(PropertyOfRuns::of(result)),
            }
        }
        outcome
    }
}

impl PropertyOfRuns {
    fn of(first: &PropertyResult) -> Self {
        let mut result = first.clone();
        result.counts.clear();
        let mut sum = Self { result, held: 0, violated: 0, not_checked: 0, why_not_checked: None };
        sum.add(first);
        sum
    }

    fn add(&mut self, result: &PropertyResult) {
        use PropertyStatus::{Held, NotChecked, Violated};
        let mut counts = std::mem::take(&mut self.result.counts);
        for (name, count) in &result.counts {
            *counts.entry(name.clone()).or_default() += count;
        }
        if result.outweighs(&self.result) {
            self.result = result.clone();
        }
        self.result.counts = counts;
        self.result.is_required |= result.is_required;
        match result.status {
            Held => self.held += 1,
            Violated => self.violated += 1,
            NotChecked => {
                self.not_checked += 1;
                if self.why_not_checked.is_none() {
                    self.why_not_checked.clone_from(&result.reason);
                }
            }
        }
    }
}
