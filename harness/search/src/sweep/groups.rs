//! Groups the runs of a sweep that were not as expected by their rules.

use serde::Serialize;

use orrery_run::verdict::{HISTORY, Verdict};

use super::FailedSeed;

/// A group lists so many of its first seeds.
const SEEDS: usize = 4;

/// The unexpected runs with one verdict and one rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FailureGroup {
    /// Their verdict.
    pub verdict: Verdict,
    /// The rule that they violate. It is empty for runs that pass although they should fail.
    pub rule: String,
    /// Their number.
    pub runs: u64,
    /// Their first seeds.
    pub seeds: Vec<u64>,
    /// The run that fails after the fewest events.
    pub shortest: FailedSeed,
}

pub(super) fn add(groups: &mut Vec<FailureGroup>, run: &FailedSeed) {
    let rule = match run.fact.split_once(": ") {
        // See `outcome::first_fact`.
        Some((rule, _)) if run.found_by == HISTORY => rule,
        _ => &run.found_by,
    };
    let known = groups.iter_mut().find(|group| group.verdict == run.verdict && group.rule == rule);
    let Some(group) = known else {
        return groups.push(FailureGroup {
            verdict: run.verdict,
            rule: rule.into(),
            runs: 1,
            seeds: vec![run.seed],
            shortest: run.clone(),
        });
    };
    group.runs += 1;
    if group.seeds.len() < SEEDS {
        group.seeds.push(run.seed);
    }
    if run.event < group.shortest.event {
        group.shortest = run.clone();
    }
}
