//! Selects the disk writes of programs that run on a simulated kernel.
//!
//! A crash hurts such a program between two of its calls. If it crashes after `write state.tmp` and `rename state.tmp state`, and before
//! any `fsync`, then these two rows explain the empty file that it finds. A *write-back* is no call: the kernel makes one every few
//! seconds for a while after each write, also if the program has synced the file itself.

use std::collections::BTreeSet;

use super::event::Input;
use super::replay::Trace;

/// This many of the last events with writes are shown before a crash.
const MAX_WRITES_BEFORE_CRASH: usize = 2;

/// Removes the events in which a kernel only writes back its cache. The last one before a crash stays: it says what has survived.
pub(super) fn remove_idle_writebacks(
    trace: &Trace,
    shown: &mut BTreeSet<u64>,
    evidence: &BTreeSet<u64>,
) {
    let mut nodes_before_crash = BTreeSet::new();
    for event in trace.events_of(shown.iter()).into_iter().rev() {
        if event.is_crash() {
            nodes_before_crash.insert(event.node);
        } else if event.is_bare_writeback() {
            let is_last_before_crash = nodes_before_crash.remove(&event.node);
            if !is_last_before_crash && !evidence.contains(&event.number) {
                shown.remove(&event.number);
            }
        }
    }
}

/// Adds the last writes of a program before each shown crash and restart of its node.
pub(super) fn add_writes_before_crashes(trace: &Trace, shown: &mut BTreeSet<u64>) {
    for crash in trace.events_of(shown.iter()).into_iter().filter(|event| event.is_crash()) {
        let writes = trace.earlier_at_node(crash).filter(|event| event.has_own_writes());
        shown.extend(writes.take(MAX_WRITES_BEFORE_CRASH).map(|write| write.number));
    }
}

/// Adds the message or request for which a shown timer writes.
///
/// A thread gets `Put a=1` in #10, is preempted, and goes on at a timer in #11. The write in #11 has no reason without #10.
pub(super) fn add_inputs_of_preempted_writes(trace: &Trace, shown: &mut BTreeSet<u64>) {
    for write in trace.events_of(shown.iter()) {
        if write.input != Input::Timer || write.writes.is_empty() {
            continue;
        }
        let mut earlier = trace.earlier_at_node(write);
        if let Some(last_input) =
            earlier.find(|event| !matches!(event.input, Input::Timer | Input::Sync))
            && matches!(last_input.input, Input::Message { .. } | Input::Request { .. })
        {
            shown.insert(last_input.number);
        }
    }
}
