//! Follows a run until it has shown the fields that a goal or a trigger reads. One that never appears may be mistyped.

use std::sync::Arc;

use orrery_sim::erased::AnyNode;
use orrery_sim::{Predicate, World};

use super::fields::{Evidence, Field};

/// The fields that the run has not shown yet, each with what is known about it.
#[derive(Clone, Default)]
pub(crate) struct Sightings(Vec<(Arc<Field>, Evidence)>);

impl Sightings {
    /// For all fields that these predicates read.
    pub(crate) fn of<'p>(predicates: impl IntoIterator<Item = &'p Predicate>) -> Self {
        let fields = predicates.into_iter().flat_map(Field::all).filter(Field::is_name);
        Self(fields.map(|field| (Arc::new(field), Evidence::Unseen)).collect())
    }

    /// Keeps only the fields whose absence can make their predicate true.
    pub(crate) fn only_negated(mut self) -> Self {
        self.0.retain(|(field, _)| field.is_negated);
        self
    }

    #[inline]
    pub(crate) fn observe(&mut self, world: &World<AnyNode>) {
        self.0.retain_mut(|(field, known)| {
            let new = field.evidence(world, known);
            if new > *known {
                *known = new;
            }
            *known != Evidence::Found
        });
    }

    /// Names a field that all values so far have lacked.
    pub(crate) fn absence(&self) -> Option<&str> {
        let problem = self.0.iter().find_map(|(_, known)| known.problem())?;
        Some(&problem.text)
    }

    /// Whether the absence of a field may be all that makes its predicate true.
    pub(crate) fn has_negated_absence(&self) -> bool {
        self.0.iter().any(|(field, known)| field.is_negated && known.problem().is_some())
    }
}
