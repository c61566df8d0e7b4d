//! What a hunt or a sweep that has found nothing says about itself.

use std::collections::BTreeSet;

use orrery_run::verdict::Recovery;
use orrery_search::hunt::Coverage;

use crate::events::words::{joined, rough};

/// The longest outages beside the longest timer, and the faults that never happened, as one line.
pub fn reach(coverage: &Coverage) -> String {
    let outages = coverage.longest_outages().map(|(kind, it)| format!("{kind} {}", rough(it)));
    let mut parts = vec![match coverage.longest_timer() {
        Some(length) => format!("longest timer {}", rough(length)),
        None => String::from("no timer"),
    }];
    let outages = outages.collect::<Vec<_>>().join(", ");
    if !outages.is_empty() {
        parts.push(format!("longest {outages}"));
    }
    parts.extend(coverage.slowest_recovery().map(recovery));
    parts.extend(rare_paths(coverage.rare_paths()));
    let untried = coverage.untried_faults();
    if !untried.is_empty() {
        parts.push(format!("no {}", joined(&untried, "or")));
    }
    for (kind, (with_request, runs)) in coverage.administered() {
        parts.push(match 100 * with_request / runs {
            0 if *with_request > 0 => format!("`{kind}` in under 1% of the runs"),
            percent => format!("`{kind}` in {percent}% of the runs"),
        });
    }
    parts.join("; ")
}

/// Such as "rare paths taken: `resign`, `small-batch`". `None` if no run has taken any.
pub fn rare_paths(sites: &BTreeSet<String>) -> Option<String> {
    let names: Vec<String> = sites.iter().map(|site| format!("`{site}`")).collect();
    (!names.is_empty()).then(|| format!("rare paths taken: {}", names.join(", ")))
}

/// Such as "slowest recovery 4.2 s (`connected`)".
pub fn recovery(recovery: &Recovery) -> String {
    format!("slowest recovery {} (`{}`)", rough(recovery.time), recovery.goal)
}
