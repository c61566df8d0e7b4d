//! The units in which a run of ABD is told: operations, with their two phases.

use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Moment, Purpose, TakenStep, UnitKind, UnitStep};

use super::Note;

pub(super) const BASE: Base = Base::of_units(UNITS);

const UNITS: &[UnitKind] =
    &[UnitKind::new("operation", "the operation {key}", Purpose::Request, operation)
        .with_key(|key| format!("c{}.{}", key.group, key.index))
        .or_else("[is|are] never completed")
        .with_moments(&[
            Moment::new("queried", "a majority has answered a first phase", "note Queried"),
            Moment::new("tagged", "a write has its tag", "note Tagged"),
            Moment::new("adopted", "one replica has stored a write", "note Adopted"),
            Moment::new("propagated", "a majority has answered a second phase", "note Propagated"),
        ])];

static BEGAN: UnitStep = UnitStep::new("began").opens().waits_for("a majority");
/// The writes of a single writer have no first phase.
static QUERIED: UnitStep =
    UnitStep::new("queried").waits_for("a majority").counted_as("queried a majority");
static PROPAGATED: UnitStep = UnitStep::new("propagated").counted_as("stored at a majority");
static COMPLETED: UnitStep = UnitStep::new("completed").succeeds("[is|are] completed in {took}");

fn operation(fact: &Fact<'_>) -> Option<TakenStep> {
    let (step, id) = match fact.note()? {
        Note::Began { operation, .. } => (&BEGAN, operation),
        Note::Queried { operation, .. } => (&QUERIED, operation),
        Note::Propagated { operation, .. } => (&PROPAGATED, operation),
        Note::Completed { operation, .. } => (&COMPLETED, operation),
        Note::Tagged { .. } | Note::Adopted { .. } => return None,
    };
    Some(step.of(Key::group(u64::from(id.client.0)).at(id.number)))
}
