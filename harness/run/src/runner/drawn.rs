//! Draws all that the seed of a case decides before its run: the time scale, the sizes, and the faults of the swarm.

use std::sync::Arc;

use super::{Attempt, Runner, adaptation, setup};
use crate::protocol::definition::Definition;
use crate::spec::case::{Case, CaseError, DrawnSwarm, RunOptions};

/// A run whose random faults are items of its plan.
pub(super) struct Drawn {
    /// The protocol with the drawn parameters.
    pub definition: Arc<dyn Definition>,
    pub case: Case,
    pub swarm: DrawnSwarm,
}

pub(super) fn draw(
    definition: &dyn Definition,
    stated: &Case,
    attempt: Attempt,
) -> Result<Drawn, CaseError> {
    let definition = definition.with(&stated.parameters).map_err(|error| {
        CaseError(format!("the parameters of `{}`: {error}", definition.name()))
    })?;
    if let Some(swarm) = stated.swarm.as_ref().and_then(|swarm| swarm.drawn) {
        return Ok(Drawn { definition, case: stated.clone(), swarm });
    }
    let (case, adaptation) = adaptation::adapted(&*definition, stated, attempt.limits());
    let (definition, case) = setup::draw_case(definition, case, adaptation.as_ref(), attempt)?;
    let time_after_goals = adaptation.and_then(|adaptation| adaptation.time_after_goals);
    Ok(Drawn { definition, case, swarm: DrawnSwarm { time_after_goals } })
}

/// The case with the same run as `case`, whose swarm has nothing left to draw.
///
/// # Errors
/// If the case cannot be run.
pub fn drawn_case(definition: &dyn Definition, case: &Case) -> Result<Case, CaseError> {
    let (stated, options) = (case.clone(), RunOptions::default());
    let first = Runner::attempt(definition, &stated, &options, Attempt::First)?;
    let attempt = first.choose_attempt(definition, &stated, &options)?;
    let mut drawn = draw(definition, &stated, attempt)?;
    if let Some(swarm) = &mut drawn.case.swarm {
        swarm.drawn = Some(drawn.swarm);
    }
    Ok(drawn.case)
}
