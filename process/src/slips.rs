//! Finds the common mistakes of a first solution in a run.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::runner::Runner;
use orrery_sim::erased::{AnyMessage, AnyNode};
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{Duration, Node, NodeId, World};

use crate::body::Body;
use crate::member::{Message, Timer};

/// What each node library prints when it drops a reply.
const DROPPED: &str = "no call waits for this reply, so it is dropped";

/// Takes the run to its end, and describes its slips. A missing role or epoch is one only if the run `needs_roles`.
pub(crate) fn of(runner: &mut Runner, length: Duration, needs_roles: bool) -> Vec<String> {
    let (mut timer_slip, mut has_role, mut has_leader, mut has_epoch) = (None, false, false, false);
    let mut replies = Replies::default();
    while runner.step() {
        replies.observe(runner.world());
        let (world, step) = (runner.world(), runner.world().last());
        let Some((id, node)) = step.handled_by.and_then(|id| Some((id, world.node(id)?))) else {
            continue;
        };
        has_role |= !["", "services"].contains(&node.role());
        has_leader |= node.role() == "leader";
        has_epoch |= 0 < node.epoch();
        for outcome in &step.outcomes {
            let Outcome::TimerSet { timer, due: Some(due) } = outcome else { continue };
            let delay = due.since(step.time);
            if length < delay && timer_slip.is_none() {
                timer_slip = Some(format!(
                    "{id} set the timer `{timer:?}` to fire after {delay}, but the whole test takes {length}: check the unit, which is seconds in Python"
                ));
            }
        }
    }
    let role_slip = match (has_role, has_leader && !has_epoch) {
        (false, _) => Some("no node ever reported a `role`: set that field of the library's node"),
        (_, true) => Some("no node ever reported an `epoch` above 0: set that field to the term"),
        _ => None,
    };
    // A node that runs alone, such as a view service, has no role among others.
    let needs_roles = needs_roles && 1 < runner.world().node_count();
    let role_slip = if needs_roles { role_slip.map(String::from) } else { None };
    [timer_slip, role_slip, replies.slip].into_iter().flatten().collect()
}

/// Finds a reply that a library drops although it is neither late nor a duplicate.
#[derive(Default)]
struct Replies {
    calls: BTreeMap<NodeId, Calls>,
    slip: Option<String>,
}

/// The values of `msg_id` that a node has used since its start.
#[derive(Default)]
struct Calls {
    sent: BTreeSet<String>,
    /// Those with a reply or a timeout.
    ended: BTreeSet<String>,
}

impl Replies {
    fn observe(&mut self, world: &World<AnyNode>) {
        self.calls.retain(|id, _| world.node(*id).is_some());
        let step = world.last();
        let Some(id) = step.handled_by.or(step.event.node()) else { return };
        let Some(node) = world.node(id) else { return };
        let calls = self.calls.entry(id).or_default();
        match &step.event {
            Event::Timer { timer, .. } => {
                if let Timer::Named(name) = timer.get() {
                    calls.ended.extend(name.strip_prefix("rpc:").map(String::from));
                }
            }
            Event::Arrive { payload: Some(payload), .. } if step.handled_by.is_some() => {
                let reply = body(payload);
                let call = reply.json()["in_reply_to"].to_string();
                let is_first = calls.sent.contains(&call) && calls.ended.insert(call);
                if is_first && node.printed().contains(DROPPED) && self.slip.is_none() {
                    self.slip = Some(format!(
                        "{id} dropped the reply `{}`, because it had sent a `msg_id` without `rpc`: \
                         use `rpc`, or leave `msg_id` out of a body that you pass on",
                        reply.kind
                    ));
                }
            }
            _ => {}
        }
        for outcome in &step.outcomes {
            if let Outcome::Sent { payload, .. } = outcome {
                calls.sent.extend(body(payload).json().get("msg_id").map(ToString::to_string));
            }
        }
    }
}

fn body(payload: &AnyMessage) -> &Body {
    match payload.get() {
        Message::Peer(body) | Message::Service(_, body) | Message::Forwarded(_, body) => body,
    }
}

#[cfg(test)]
mod tests {
    use crate::libraries::{GO, JAVA, PYTHON, RUST};

    #[test]
    fn all_libraries_report_a_dropped_reply_in_the_same_words() {
        assert!([GO, JAVA, PYTHON, RUST].iter().all(|text| text.contains(super::DROPPED)));
    }
}
