//! The public functions of `run` that take a released [`Case`]. Each converts it, and calls the core.

use orrery_sim::groups::Groups;

use crate::run::checks::administration::left_out;
use crate::run::checks::checklist::Checklist;
use crate::run::faults::adaptive::LongTimeout;
use crate::run::faults::swarm::{self, Limits, Names};
use crate::run::protocol::definition::Definition;
use crate::run::protocol::kernel::POWER_FAILURE;
use crate::run::runner::adaptation;
use crate::run::spec::RunSpec;
use crate::run::spec::case::{Case, CaseError};
use crate::run::verdict::properties::PropertyResult;

/// The number of nodes in a case under its seed.
pub fn node_count(case: &Case) -> u32 {
    RunSpec::from(case).drawn_nodes()
}

/// Draws the swarm of a case: plan items, clocks, crash outcomes, workload, and the end of the faults. `case` must have
/// [`node_count`] nodes.
///
/// # Errors
/// If the case demands more than the protocol claims to tolerate.
pub fn draw(case: &Case, limits: &Limits<'_>) -> Result<Case, CaseError> {
    let drawn =
        swarm::draw_with(&case.into(), limits, &Names::default(), &Groups::NONE, true, None);
    Ok(drawn?.to_case())
}

/// The longest timeout of the nodes, if the swarm of `case` cannot outlast it.
pub fn long_timeout(definition: &dyn Definition, case: &Case) -> Option<LongTimeout> {
    adaptation::timeout_beyond_swarm(definition, &case.into())
}

impl Case {
    /// The kinds of the plan's requests that the episodes of a hunt never issue, each with the reason.
    #[doc(hidden)]
    pub fn requests_left_out(&self, definition: &dyn Definition) -> Vec<PropertyResult> {
        let definition = definition.with(&self.parameters);
        definition.map_or(vec![], |definition| left_out(&*definition, &self.into()))
    }

    /// Whether its swarm has drawn a power failure of all machines.
    #[doc(hidden)]
    pub fn has_power_failure(&self) -> bool {
        let mut names = self.plan.items.iter().filter_map(|item| item.name.as_ref());
        self.swarm.is_some() && names.any(|name| name.starts_with(POWER_FAILURE))
    }
}

impl Checklist {
    /// What `case` names: invariants, checks of the history, goals and a new version. None of it is checked.
    pub fn of_case(case: &Case) -> Self {
        Self::of_spec(&case.into())
    }
}
