//! Seeks a value of a question that no ordinary run has shown.

use crate::explore::{ExploreOptions, Resources, explore_steps_with};
use crate::run::protocol::definition::Definition;
use crate::run::runner::never_mistakes::Mistake;
use crate::run::spec::case::Case;

impl Mistake {
    /// Whether a search with these options does not show the name or value either.
    pub fn remains(
        &self,
        definition: &dyn Definition,
        case: &Case,
        options: &ExploreOptions<'_>,
        resources: &Resources,
    ) -> bool {
        let Some(rule) = &self.unless else { return true };
        let explored = explore_steps_with(definition, &rule.alone_in(case), options, resources);
        let found = explored.ok().and_then(|explored| explored.exploration.counterexample);
        found.is_none_or(|found| found.rule != rule.name())
    }
}
