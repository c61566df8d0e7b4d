//! The random faults that machines get.

use orrery_run::protocol::NodeKind;
use orrery_sim::ledger::Family;
use orrery_sim::registration::FaultModel;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::parameters::Parameters;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
pub(super) enum CrashKind {
    Kill,
    Power,
    Term,
}

impl Parameters {
    pub(super) fn node_kind(&self) -> NodeKind {
        let kind = NodeKind::machines().with_groups(self.common.node_groups());
        let has_leader =
            self.roles.iter().flatten().any(|(role, _)| role.eq_ignore_ascii_case("leader"));
        kind.with_few_runs(has_leader, self.may_crash_all())
    }

    /// Whether the scenario leaves open how many machines may be down.
    fn may_crash_all(&self) -> bool {
        let groups = self.common.node_groups();
        let mut pairs = self.common.groups.iter().zip(groups.all());
        let limits_group = pairs.any(|(written, group)| {
            group.tolerates(Family::Crash)
                && written.down_at_most.is_some_and(|it| it < group.count)
        });
        self.down_at_most.is_none() && !limits_group && self.crash_kind != Some(CrashKind::Term)
    }

    pub(super) fn fault_model(&self, nodes: u32) -> FaultModel {
        let mut model = self.common.fault_model(nodes);
        if let Some(limit) = self.down_at_most {
            model.down_at_most = limit.min(nodes);
        }
        model
    }
}
