//! Seeks a value of a question that no ordinary run has shown.

use orrery_run::protocol::Definition;
use orrery_run::runner::Mistake;
use orrery_run::spec::Case;

use crate::explore::{ExploreOptions, Resources, explore_steps_with};

/// Whether a search with these options does not show the name or value of the `mistake` either.
#[doc(hidden)]
pub fn mistake_remains(
    mistake: &Mistake,
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
    resources: &Resources,
) -> bool {
    let Some(rule) = &mistake.unless else { return true };
    let explored = explore_steps_with(definition, &rule.alone_in(case), options, resources);
    let found = explored.ok().and_then(|explored| explored.exploration.counterexample);
    found.is_none_or(|found| found.rule != rule.name())
}
