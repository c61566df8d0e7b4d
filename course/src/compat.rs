//! Converts the types and files of earlier releases.
//!
//! [`Requirement`](crate::Requirement) and [`Failure`] have only public fields, so they cannot gain one. The rest of the
//! crate works on [`Spec`] and [`Evaluation`], and only this module knows where the released types keep their other data.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use toml::de::{DeTable, DeValue, Deserializer, ValueDeserializer};

use crate::assignment::{Corners, Hunt, Spec};
use crate::results::{Evaluation, Judged};
use crate::{Assignment, DetailedResults, Failure, Outcome, Results};

/// The keys that a `Requirement` lacks, by its name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Additions(BTreeMap<String, (Option<Hunt>, Option<Corners>)>);

/// Removes a key from a requirement, and parses its value.
fn take<T: DeserializeOwned>(
    requirement: &mut DeValue<'_>,
    key: &str,
) -> Result<Option<T>, toml::de::Error> {
    let DeValue::Table(table) = requirement else { return Ok(None) };
    table.remove(key).map(ValueDeserializer::from).map(T::deserialize).transpose()
}

impl Assignment {
    /// Parses `assignment.toml`. The [`Additions`] are taken out first, because a `Requirement` would refuse them.
    pub(crate) fn from_manifest(text: &str) -> Result<Self, toml::de::Error> {
        let mut document = DeTable::parse(text)?;
        let mut additions = Vec::new();
        let list = document.get_mut().get_mut("requirements").map(toml::Spanned::get_mut);
        if let Some(DeValue::Array(list)) = list {
            for requirement in list.iter_mut().map(toml::Spanned::get_mut) {
                additions.push((take(requirement, Hunt::KEY)?, take(requirement, Corners::KEY)?));
            }
        }
        let parsed = Self::deserialize(Deserializer::from(document))?;
        let pairs = parsed.requirements.iter().cloned().zip(additions);
        let specs = pairs.map(|(requirement, (hunt, corners))| Spec { requirement, hunt, corners });
        Ok(parsed.with_specs(specs))
    }

    /// The requirements, with all that `assignment.toml` declares for them.
    pub(crate) fn specs(&self) -> impl Iterator<Item = Spec> {
        self.requirements.iter().map(|requirement| {
            let (hunt, corners) =
                self.additions.0.get(&requirement.name).cloned().unwrap_or_default();
            Spec { requirement: requirement.clone(), hunt, corners }
        })
    }

    /// The same assignment with these requirements.
    pub(crate) fn with_specs(&self, specs: impl Iterator<Item = Spec>) -> Self {
        let mut assignment = self.clone();
        (assignment.requirements, assignment.additions) = Default::default();
        for Spec { requirement, hunt, corners } in specs {
            assignment.additions.0.insert(requirement.name.clone(), (hunt, corners));
            assignment.requirements.push(requirement);
        }
        assignment
    }

    /// Whether nodes must report a role. Up to release 0.1.2, only the handout could say so.
    pub(crate) fn needs_roles(&self) -> bool {
        self.roles.unwrap_or_else(|| self.handout().contains("`role`"))
    }
}

/// A [`Failure`] lists each slip among its facts, after these words.
const SLIP: &str = "a common mistake: ";
/// The same in the saved results of earlier releases.
const RELEASED_SLIP: &str = "a usual slip: ";

impl Judged {
    /// The outcome, with the slips among the facts of its failure.
    pub(crate) fn released(&self) -> Outcome {
        let mut outcome = self.outcome.clone();
        if let Some(failure) = &mut outcome.failure {
            failure.facts.extend(self.slips.iter().map(|slip| format!("{SLIP}{slip}")));
        }
        outcome
    }
}

impl From<Evaluation> for Results {
    fn from(Evaluation { assignment, requirements, .. }: Evaluation) -> Self {
        Self { assignment, requirements: requirements.iter().map(Judged::released).collect() }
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

impl Failure {
    /// Whether the program crashed, reached a limit or made a common mistake. The requirement's hints are not about these.
    pub fn is_slip(&self) -> bool {
        self.is_cut_short()
            || self
                .facts
                .iter()
                .any(|fact| fact.starts_with(SLIP) || fact.starts_with(RELEASED_SLIP))
    }
}

/// The released list of invariants also holds the rules on the nodes' state. This keeps only the protocol's own.
pub(crate) fn without_rules_on_state(case: &orrery_harness::Case) -> orrery_harness::Case {
    let mut plain = case.clone();
    plain.checks.state_checks.clear();
    plain.checks.never.clear();
    plain.checks.administration.members.clear();
    plain
}
