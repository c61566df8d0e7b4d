//! What happens when a command ends or gets `SIGTERM`. The machine then stops as after a kill, and the engine starts it again.

use std::collections::BTreeMap;
use std::time::Duration as ProgramTime;

use orrery_run::spec::Case;
use orrery_sim::plan::Action;
use orrery_sim::{Duration, NodeId};

use super::execution::Execution;
use super::parameters::Parameters;
use crate::groups::Policy;

const RESTART_DELAY: Duration = Duration::from_secs(1);
/// That of `docker stop`.
const GRACE: Duration = Duration::from_secs(10);
/// After so many failed starts in a row, a machine counts as broken.
const FAILED_STARTS: usize = 3;

/// The supervisor of one machine.
#[derive(Clone, Copy)]
pub(super) struct Supervisor {
    pub policy: Policy,
    pub delay: Duration,
    pub grace: Duration,
}

impl Supervisor {
    /// Whether it starts a command again that has ended with this status.
    pub(super) const fn restarts(self, status: u8) -> bool {
        match self.policy {
            Policy::None => false,
            Policy::OnFailure => status != 0,
            Policy::Always => true,
        }
    }
}

impl Parameters {
    pub(super) fn supervisor_of(&self, node: NodeId) -> Supervisor {
        let of_group = self.common.group_of(node).and_then(|group| group.supervisor);
        Supervisor {
            policy: of_group.or(self.supervisor).unwrap_or_default(),
            delay: self.restart_delay.unwrap_or(RESTART_DELAY),
            grace: self.grace.unwrap_or(GRACE),
        }
    }
}

/// Turns the crashes of a plan into terminations. One within an event stays a kill.
pub(super) fn terminate_in_place_of_crashes(case: &mut Case) {
    for item in case.plan.items.iter_mut().chain(&mut case.interventions) {
        if let Action::Crash { node, after_effects: None } = &item.action {
            item.action = Action::Terminate(node.clone());
        }
    }
}

/// One start of a machine.
struct Life {
    length: ProgramTime,
    /// The status of its command, if that has failed by itself.
    failure: Option<u8>,
}

impl Execution {
    /// Names a machine whose command keeps failing up to the end of the run. Its supervisor would hide that.
    /// No machine has started or stopped in the last `calm` of the run.
    pub(super) fn crash_loop(&self, calm: Duration) -> Option<(NodeId, String)> {
        let mut lives: BTreeMap<NodeId, Vec<Life>> = BTreeMap::new();
        for (node, place) in self.starts() {
            let Some(last) = place.last_turn() else { continue };
            let length =
                last.clocks.monotonic.saturating_sub(place.transcript.boot.clocks.monotonic);
            let failure = last.turn.exit_status.filter(|status| *status != 0);
            lives.entry(node).or_default().push(Life { length, failure });
        }
        lives.into_iter().find_map(|(node, mut lives)| {
            let running = lives.pop_if(|life| life.failure.is_none());
            let failed: Vec<_> = lives.iter().rev().take_while(|it| it.failure.is_some()).collect();
            let longest = failed.iter().map(|life| life.length).max()?;
            let calm = ProgramTime::from_nanos(calm.as_nanos());
            let is_well = running.is_some_and(|life| life.length.max(calm) > longest);
            let status = failed[0].failure?;
            let count = failed.len();
            let text =
                format!("its command has failed at its last {count} starts, with status {status}");
            (count >= FAILED_STARTS && !is_well).then_some((node, text))
        })
    }
}
