//! Writes the swarm of a property test.

use orrery_run::spec::Case;
use orrery_sim::Predicate;
use orrery_sim::ledger::{Drawn, Family};

use super::{drift, duration, list, probability, quoted, time};
use crate::format::keys::SWARM;

/// The table of the swarm of `case`, with the keys that a test sets.
pub(crate) fn swarm(case: &Case, moments: &[Predicate]) -> Option<String> {
    let swarm = case.swarm.as_ref()?;
    let mut entries = vec![
        ("from", time(swarm.from)),
        ("until", time(swarm.until)),
        ("outage", duration(swarm.outage)),
        ("delay", duration(swarm.delay)),
        ("drift", drift(i64::try_from(swarm.drift_ppb).unwrap_or(i64::MAX))),
        ("workload", swarm.workload.to_string()),
        ("buggify", swarm.buggify.to_string()),
    ];
    for family in Family::ALL {
        entries.extend(match family.traits().drawn {
            Drawn::Count { key, .. } => {
                swarm.counts.get(&family).map(|most| (key, most.to_string()))
            }
            Drawn::Share { key, .. } => {
                swarm.shares.get(&family).map(|most| (key, probability(*most)))
            }
            Drawn::Otherwise => None,
        });
    }
    if !moments.is_empty() {
        entries.push(("moments", list(moments.iter().map(|moment| quoted(&moment.to_string())))));
    }
    if case.new_version.as_ref().is_some_and(|version| version.is_one_way) {
        entries.push(("rollbacks", "false".into()));
    }
    Some(SWARM.write(&entries))
}
