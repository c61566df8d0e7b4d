//! What a report says about declined requests and crashed processes, and which failures those requests make unknown.

use std::collections::{BTreeMap, BTreeSet};

use orrery_linux::{Declined, Risk};
use orrery_run::verdict::{Failure, FailureKind};
use orrery_sim::erased::AnyNode;
use orrery_sim::{NodeId, World, WorldRef};

use super::host::{Run, has_served};
use super::node::LinuxNode;
use crate::lock;
use crate::monitors::PROGRAMS_DO_NOT_FAIL;

pub(super) fn sentence(declined: &Declined) -> String {
    let Declined { program, request, error, .. } = declined;
    format!("{program} got {error} for {request}, which is not simulated")
}

impl Run {
    /// The declined requests, crashed processes and failed commands of all starts, with their nodes.
    pub(super) fn incidents(&self) -> BTreeMap<String, BTreeSet<NodeId>> {
        let mut incidents: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (node, taken) in
            lock(&self.execution).all_turns().chain(self.prepared.incidents.clone())
        {
            let declined = taken.turn.declined.iter().filter(|it| it.risk != Risk::Routine);
            let status = taken.turn.exit_status.filter(|status| *status != 0);
            let restart = status.map(|status| {
                format!("the command ended with status {status}, and its supervisor took over")
            });
            for text in declined.map(sentence).chain(taken.turn.crashes.clone()).chain(restart) {
                incidents.entry(text).or_default().insert(node);
            }
        }
        incidents
    }

    /// The declined request, hidden file or busy wait that most likely has caused this failure, if any may have.
    pub(super) fn suspect(&self, world: &World<AnyNode>, failure: &Failure) -> Option<String> {
        if failure.kind == FailureKind::Purity {
            return None;
        }
        if failure.is_goal()
            && let Some(reason) = lock(&self.execution).open_busy_wait()
        {
            return Some(reason);
        }
        let does_not_work = failure.is_goal() || failure.rule == PROGRAMS_DO_NOT_FAIL;
        let reads_output = !self.is_grading;
        let output_of = |node| {
            let node = WorldRef::from(world).known::<LinuxNode>().last_state(node);
            node.map(LinuxNode::last_output).unwrap_or_default().concat()
        };
        let is_quoted = |node, declined: &Declined| {
            let output = output_of(node);
            output.contains(declined.error)
                || output.to_lowercase().contains(&declined.message.to_lowercase())
        };
        let mut suspects = vec![];
        for (node, taken) in
            lock(&self.execution).all_turns().chain(self.prepared.incidents.clone())
        {
            for path in &taken.turn.hidden_paths {
                if does_not_work && reads_output && output_of(node).contains(path) {
                    let text =
                        format!("on {node}, a program did not find {path}, which `readable` lacks");
                    suspects.push((Risk::Routine, text));
                }
            }
            for declined in &taken.turn.declined {
                let is_suspect = match declined.risk {
                    Risk::Routine => does_not_work && reads_output && is_quoted(node, declined),
                    Risk::Harmless => {
                        does_not_work && (!has_served(world) || is_quoted(node, declined))
                    }
                    _ => true,
                };
                if is_suspect {
                    suspects.push((declined.risk, format!("on {node}, {}", sentence(declined))));
                }
            }
        }
        suspects.into_iter().rev().min_by_key(|(risk, _)| *risk).map(|(_, text)| text)
    }
}
