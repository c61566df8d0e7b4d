//! Checks that the distributions of a setup are valid.

use crate::faults::plan::{Action, Flapping, Item, Part};
use crate::nodes::node::Protocol;
use crate::randomness::law::Law;
use crate::time::Duration;

use super::setup::{Setup, SetupError};

/// # Errors
/// The first distribution that is invalid.
pub(super) fn check_distributions<P: Protocol>(
    setup: &Setup<P>,
    items: &[Item<P::Operation>],
) -> Result<(), SetupError> {
    let check = |what: &str, result: Result<(), String>| {
        result.map_err(|problem| SetupError::NoLaw(String::from(what), problem))
    };
    check("the links", setup.links.check())?;
    check("the disks' syncs", setup.disk.sync.check())?;
    check("the clients' pauses", setup.clients.think.check())?;
    for (index, item) in items.iter().enumerate() {
        if let Err(problem) = check_action(&item.action) {
            let name = item.name.clone().unwrap_or_else(|| format!("number {}", index + 1));
            return Err(SetupError::NoLaw(format!("the plan's item {name}"), problem));
        }
    }
    Ok(())
}

fn check_action<O>(action: &Action<O>) -> Result<(), String> {
    action.parts().into_iter().try_for_each(|part| match part {
        Part::Service(law) => law.check(),
        Part::Disturbance(disturbance) => disturbance.fault.check(),
        Part::Flapping(flapping) => check_flapping(flapping),
        _ => Ok(()),
    })
}

fn check_flapping(flapping: &Flapping) -> Result<(), String> {
    for range in [flapping.on, flapping.off] {
        Law::Uniform(range).check()?;
        if range.min == Duration::ZERO {
            return Err(format!(
                "it flaps with times of {range:?}: they must start above 0s to have an effect"
            ));
        }
    }
    Ok(())
}
