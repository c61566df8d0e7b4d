//! Whether the faults of a sweep have tested anything. One run may escape them, but not all runs.

use std::collections::BTreeSet;

use orrery_run::spec::{Case, Swarm};
use orrery_run::verdict::{PropertyKind, PropertyResult, Report};
use orrery_sim::ledger::{Family, Group};
use orrery_sim::{Duration, Probability};

const ANY_FAULT: &str = "a fault has an effect";
const NETWORK_FAULT: &str = "a fault of the network meets a message";

/// What a run shows about the faults that `case` names. A property test names only those that it has drawn, because it has
/// faults by default.
pub(super) fn results(case: &Case, is_property_test: bool, report: &Report) -> Vec<PropertyResult> {
    let tally = |family: Family| report.ledger.get(family.name()).copied().unwrap_or_default();
    // Restarts repair, and moments only mark a time.
    let faults =
        || Family::ALL.into_iter().filter(|it| !matches!(it, Family::Restart | Family::Moment));
    let is_in_swarm =
        |family| !is_property_test && case.swarm.as_ref().is_some_and(|it| names(it, family));
    let mut named: BTreeSet<Family> =
        faults().filter(|it| tally(*it).planned > 0 || is_in_swarm(*it)).collect();
    // A test switches on sites without knowing whether the nodes have any.
    named.retain(|it| *it != Family::Buggify || !is_property_test);
    named.retain(|it| *it != Family::Intervention && !case.checks.harmless.contains(it));
    if named.is_empty() {
        return vec![];
    }
    let has_effect = faults().any(|it| tally(it).effective > 0);
    let mut results = vec![result(ANY_FAULT, has_effect, || {
        format!("{} changed nothing; try more seeds, or other faults", listed(&named))
    })];
    // Crashes always have an effect, and must not speak for partitions that cannot have one.
    named.retain(|it| matches!(it.traits().group, Some(Group::Message | Group::Partition)));
    if has_effect && !named.is_empty() && !is_property_test {
        let has_traffic = report.messages > 0 || named.iter().any(|it| tally(*it).effective > 0);
        results.push(result(NETWORK_FAULT, has_traffic, || {
            format!(
                "the nodes send none; if that is right, list {} in `check.harmless`",
                listed(&named)
            )
        }));
    }
    results
}

/// Whether a swarm can draw faults of this family.
pub(super) fn names(swarm: &Swarm, family: Family) -> bool {
    let has_own_key = match family {
        Family::Delay => swarm.delay != Duration::ZERO,
        Family::Bandwidth => swarm.bandwidth.is_some(),
        Family::Clog => swarm.swizzles > 0,
        _ => false,
    };
    let has_share = swarm.shares.get(&family).is_some_and(|share| *share != Probability::NEVER);
    has_own_key || has_share || swarm.count(family) > 0
}

fn result(name: &str, has_held: bool, reason: impl FnOnce() -> String) -> PropertyResult {
    let kind = PropertyKind::Sometimes;
    let result = if has_held { kind.held(name) } else { kind.not_checked(name, &reason()) };
    PropertyResult { is_required: true, ..result }
}

fn listed(families: &BTreeSet<Family>) -> String {
    let names: Vec<String> = families.iter().map(|it| format!("`{}`", it.name())).collect();
    names.join(", ")
}
