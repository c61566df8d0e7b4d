//! Looks for an episode in place of a failing whole run of programs. Each smaller whole run starts the programs anew, whereas
//! smaller episodes share their first turns.

use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::Failure;

use super::found::{Find, Found};
use super::portfolio::{self, Method};
use crate::adversary::campaign::Campaign;
use crate::adversary::dice::Dice;
use crate::adversary::{Arena, Script};
use crate::shrink::are_same;

const EVENTS: u64 = 6_000;
/// A campaign ends at any failure, so the search has up to so many.
const CAMPAIGNS: u64 = 8;
const METHODS: &[Method] = &[Method::Episodes, Method::Phases, Method::Races];

/// An episode in `world` that fails like `failure`, if its nodes are slow and a short search finds one.
pub(super) fn episode(
    definition: &dyn Definition,
    world: &Case,
    failure: &Failure,
    is_due: &dyn Fn() -> bool,
) -> Result<Option<Box<Script>>, CaseError> {
    let kind = definition.with(&world.parameters).map_err(CaseError)?.node_kind();
    if !kind.has_slow_events() || world.is_episode() {
        return Ok(None);
    }
    let mut left = EVENTS;
    for round in 0..CAMPAIGNS {
        let world = Case { seed: world.seed.wrapping_add(round), ..world.clone() };
        if Arena::new(definition, &world, &mut Dice::new(world.seed, 0))?.is_none() {
            break;
        }
        let mut campaign = Campaign::new(left, is_due);
        let found = portfolio::search(definition, &world, Some(METHODS), &mut campaign)?;
        let Some(Found { find: Find::Script(script), .. }) = found else { break };
        if are_same(failure, &script.failure) {
            return Ok(Some(script));
        }
        left = left.saturating_sub(campaign.events);
    }
    Ok(None)
}
