//! The main result of a run: how close the estimates have come to the true mean.

use orrery_sim::internal::Results;
use orrery_sim::registration::NoteEntry;
use orrery_sim::text::quotient;
use orrery_sim::{NodeId, WorldRef};

use super::Averaging;
use super::site::{ONE, Site};

/// Estimates are compared and printed in thousandths, as in the figure.
const THOUSAND: u64 = 1_000;

pub(super) fn describe(world: WorldRef<'_, Site>, notes: &[NoteEntry<Averaging>]) -> Vec<String> {
    let mut results = Results::of::<Averaging>(world, notes);
    let sites = || NodeId::all(world.node_count()).filter_map(|id| world.last_state(id));
    let initial_sum: u128 = sites().map(|site| u128::from(site.initial)).sum();
    if let Some(mean) = thousandths(initial_sum, sites().count() as u128 * u128::from(ONE)) {
        results.add(format!("the true mean is {}", quotient(mean, THOUSAND)));
    }
    let estimates = || {
        world
            .up()
            .filter_map(|(_, site)| thousandths(site.mass.sum.into(), site.mass.weight.into()))
    };
    match estimates().min().zip(estimates().max()) {
        Some((lowest, highest)) => results.add(format!(
            "at the end, the running sites estimate it between {} and {}",
            quotient(lowest, THOUSAND),
            quotient(highest, THOUSAND)
        )),
        None => results.add("no running site has an estimate"),
    }
    results.fill("on average, a cycle multiplies the variance by <factor>");
    results.finish()
}

fn thousandths(dividend: u128, divisor: u128) -> Option<u64> {
    (dividend * u128::from(THOUSAND)).checked_div(divisor)?.try_into().ok()
}
