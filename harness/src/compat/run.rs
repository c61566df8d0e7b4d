//! The public functions of this folder that take a released [`Case`]. Each converts it, and calls the core.

use orrery_sim::groups::Groups;
use serde_json::Value as Json;

use crate::run::faults::adaptive::{self, LongTimeout};
use crate::run::faults::swarm::{self, Limits, Names};
use crate::run::protocol::definition::Definition;
use crate::run::protocol::kernel::REVISION_PARAMETER;
use crate::run::spec::RunSpec;
use crate::run::spec::case::{Case, CaseError};
use crate::run::verdict::properties::Checklist;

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
    adaptive::timeout_beyond_swarm(definition, &case.into())
}

impl Checklist {
    /// What `case` names: invariants, checks of the history, goals and a new version. None of it is checked.
    pub fn of_case(case: &Case) -> Self {
        Self::of_spec(&case.into())
    }
}

/// The revision of the kernel's rules that `case` names.
pub(crate) fn revision_of(case: &Case) -> Option<u32> {
    case.parameters.get(REVISION_PARAMETER).and_then(Json::as_u64)?.try_into().ok()
}
