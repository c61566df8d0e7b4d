//! What Maelstrom does in all workloads: `maelstrom.client`, and `jepsen.checker/stats` of Jepsen 0.3.7.

use std::borrow::Cow;

use crate::json::kind;
use crate::{EVERY_ECHO, Operation, Outcome, Test, Workload};

use super::{Checked, of_kind, violated};

/// Returns the history as the clients of the test record it. Maelstrom's count no error as a result, and carry on after
/// a malformed reply, whose outcome is unknown.
pub(super) fn recorded<'a>(test: &Test, history: &'a [Operation]) -> Cow<'a, [Operation]> {
    let mut recorded = Cow::Borrowed(history);
    for (index, operation) in history.iter().enumerate() {
        let reply = operation.reply();
        if test.as_maelstrom && operation.is_ok() && !test.fits_schema(&operation.request, reply) {
            recorded.to_mut()[index].outcome =
                if kind(reply) == "error" { Outcome::Fail } else { Outcome::Unknown };
        }
    }
    recorded
}

/// Requires a success of each type of operation, and of every echo. The `original` history shows what came instead.
pub(super) fn successes(test: &Test, history: &[Operation], original: &[Operation]) -> Checked {
    let is_echo = test.workload == Workload::Echo;
    for &name in test.workload.operations() {
        if !is_echo && of_kind(history, name).any(Operation::is_ok) {
            continue;
        }
        let mut both = of_kind(history, name).zip(of_kind(original, name));
        if let Some((_, first)) = both.find(|(seen, _)| seen.ended.is_some() && !seen.is_ok()) {
            test.check_form(first)?;
            return Err(if is_echo {
                violated(EVERY_ECHO, format!("{} returned no echo", first.server()), first, &[])
            } else {
                violated("each type succeeds", format!("no {name} succeeded"), first, &[])
            });
        }
    }
    Ok(())
}
