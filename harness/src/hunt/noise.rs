//! Faults of messages on all links, for the whole time of the faults. A swarm has them only now and then, so they seldom
//! coincide with the moment at which they matter.

use orrery_sim::Probability;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Disturbance, Item, LinkFault, MessageFilter, Trigger};
use orrery_sim::registration::FaultModel;

use crate::case::Case;

/// The share of the messages that noise affects.
const SHARE: Probability = Probability::ratio(1, 4);

/// Adds the noise of the run with this number: none, duplicates and losses in turn. It adds none that the swarm of
/// `case` never draws.
pub(super) fn add(case: &mut Case, run: u64, model: &FaultModel) {
    let (family, fault) = match run % 3 {
        0 => return,
        1 => (Family::Duplication, LinkFault::Duplication(SHARE)),
        _ => (Family::Loss, LinkFault::Loss(SHARE)),
    };
    let Some(swarm) = &case.swarm else { return };
    let is_drawn = swarm.shares.get(&family).is_some_and(|most| 0 < most.as_ppb());
    if !is_drawn || !model.families.contains(&family) {
        return;
    }
    // The plan file of an earlier search may have such an item already.
    let name = format!("noise-{}", case.interventions.len() + 1);
    let item = |name, at, action| Item { name, trigger: Trigger::At(at), within: None, action };
    let disturb = Action::Disturb(Disturbance { filter: MessageFilter::default(), fault });
    case.interventions.push(item(Some(name.clone()), swarm.from, disturb));
    case.interventions.push(item(None, swarm.until, Action::Heal(Some(name))));
}
