//! Checks that enough operations succeeded.

use std::collections::{BTreeMap, BTreeSet};

use orrery_check::text::quotient;

use crate::json::kind;
use crate::settings::BILLION;
use crate::{EVERY_ECHO, Finding, Operation, Test, Workload};

use super::finals::is_update;
use super::{Checked, violated};

/// Checks the share of the ended operations that succeeded.
pub(super) fn share(test: &Test, history: &[Operation]) -> Checked {
    let ended = || history.iter().filter(|operation| operation.ended.is_some());
    let (Some(required), Some(first)) =
        (test.availability_ppb, ended().find(|operation| !operation.is_ok()))
    else {
        return Ok(());
    };
    let all = ended().count() as u64;
    let ok = ended().filter(|operation| operation.is_ok()).count() as u64;
    if ok * BILLION >= required * all {
        return Ok(());
    }
    let what =
        format!("{ok} of {all} operations succeeded, but {}% must", quotient(required, 10_000_000));
    Err(violated("availability", what, first, &[]))
}

/// Checks that each echo after the last fault came back, unless the test asks for another share.
pub(super) fn of_echoes(test: &Test, history: &[Operation], healed_at: Option<u64>) -> Checked {
    let applies = test.workload == Workload::Echo && test.availability_ppb.is_none();
    let Some(healed_at) = healed_at.filter(|_| applies) else { return Ok(()) };
    let is_missing = |operation: &&Operation| {
        !operation.is_ok()
            && operation.ended.is_some()
            && (healed_at == 0 || healed_at < operation.invoked.time)
    };
    let Some(missing) = history.iter().find(is_missing) else { return Ok(()) };
    let what = format!("{} returned no echo, although there was no fault", missing.server());
    Err(violated(EVERY_ECHO, what, missing, &[]))
}

/// Returns an unknown result for a history that is safe only because the nodes did nothing.
pub(super) fn evidence(history: &[Operation], healed_at: Option<u64>) -> Checked {
    let lacking = |what: &str| {
        Err(Finding::Unknown(format!(
            "{what}: look for errors and timeouts, or run more operations"
        )))
    };
    if !history.iter().any(|operation| operation.is_ok() && kind(operation.reply()) != "error") {
        return lacking("no operation succeeded");
    }
    let mut succeeded = BTreeMap::new();
    for operation in history {
        let name = match kind(&operation.request) {
            "txn" if !is_update(operation) => "read-only txn",
            "txn" => "txn with a write",
            name => name,
        };
        *succeeded.entry(name).or_insert(false) |= operation.is_ok();
    }
    if let Some((name, _)) = succeeded.iter().find(|(_, succeeded)| !**succeeded) {
        return lacking(&format!("no {name} succeeded"));
    }
    // A node may fail requests during a fault, so only requests after the last fault count against
    // it.
    let Some(healed_at) = healed_at else { return Ok(()) };
    let serving: BTreeSet<_> = history
        .iter()
        .filter(|operation| operation.is_ok())
        .map(|operation| operation.node)
        .collect();
    let mut later = history.iter().filter(|operation| operation.invoked.time >= healed_at);
    match later.find(|operation| !serving.contains(&operation.node)) {
        Some(operation) => lacking(&format!("no request to {} succeeded", operation.server())),
        None => Ok(()),
    }
}
