//! Measures how soon the planted bugs are found, and how small their failing runs get.

mod costs;
mod searches;
pub(crate) mod sizes;
pub(crate) mod table;
#[cfg(test)]
mod tests;

use orrery_harness::Registry;
use orrery_sim::Bug;

use crate::Result;

/// Each bug with the name of its protocol.
fn all(registry: &Registry) -> impl Iterator<Item = (&'static str, Bug)> + '_ {
    registry.all().flat_map(|subject| {
        let name = subject.name();
        subject.bugs().iter().map(move |bug| (name, *bug))
    })
}

/// The bugs with these ids, or all of them if there is no id.
fn chosen(registry: &Registry, only: &[String]) -> Result<Vec<(&'static str, Bug)>> {
    let ids: Vec<&str> = all(registry).map(|(_, bug)| bug.id).collect();
    if let Some(unknown) = only.iter().find(|id| !ids.contains(&id.as_str())) {
        return Err(format!("there is no bug `{unknown}`: there are {}", ids.join(", ")).into());
    }
    let is_chosen = |bug: &Bug| only.is_empty() || only.iter().any(|id| id == bug.id);
    Ok(all(registry).filter(|(_, bug)| is_chosen(bug)).collect())
}
