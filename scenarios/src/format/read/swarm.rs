//! Reads `swarm` and `liveness`: the faults that are drawn from the seed, and what must still work after them.

use serde_json::Value as Json;

use orrery_harness::Subject;
use orrery_run::spec::{Case, Liveness, Swarm};
use orrery_sim::ledger::{Drawn, Family};
use orrery_sim::plan::Item;
use orrery_sim::{Duration, DurationRange, SimTime};

use crate::document::error::Problems;
use crate::document::tree::{Tree, Value};
use crate::format::keys;

use super::ReadContext;
use super::fields::{
    Fields, boolean, drift, duration, duration_range, limited, list, probability, time,
};
use super::links::bandwidth;
use super::predicate::predicate;

/// The largest number of aimed faults. Each is up to five items of the plan, which the engine searches by name.
const MAX_AIMED: u32 = 5_000;
/// The largest number of other faults of one type. All are drawn before the run.
const MAX_FAULTS: u32 = 100_000;

/// Reads `swarm`. Without `until`, its faults end after two thirds of the run.
pub(super) fn swarm(
    tree: Option<&Tree>,
    nodes: Option<u32>,
    stop_at: Option<SimTime>,
    problems: &mut Problems,
) -> Option<Swarm> {
    let tree = tree?;
    let mut fields = Fields::of(tree, "`swarm`", problems)?;
    let from = fields.get("from").and_then(|tree| time(tree, problems));
    let until_tree = fields.get("until");
    let until = until_tree.and_then(|tree| time(tree, problems));
    let from = from.unwrap_or_default();
    let end = stop_at.unwrap_or(SimTime::MAX);
    let until = until.unwrap_or_else(|| SimTime::from_nanos(end.as_nanos() / 3 * 2));
    let mut swarm = Swarm::new(from, until);
    for family in Family::ALL {
        match family.traits().drawn {
            Drawn::Count { key, .. } => {
                let most = if family == Family::Moment { MAX_AIMED } else { MAX_FAULTS };
                let count =
                    fields.get(key).and_then(|tree| limited(tree, "faults", 0..=most, problems));
                swarm.counts.extend(count.map(|count| (family, count)));
            }
            Drawn::Share { key, .. } => {
                let share = fields.get(key).and_then(|tree| probability(tree, problems));
                swarm.shares.extend(share.map(|share| (family, share)));
            }
            Drawn::Otherwise => {}
        }
    }
    let lengths =
        [("service", &mut swarm.service), ("delay", &mut swarm.delay), ("jump", &mut swarm.jump)];
    for (key, range) in lengths {
        if let Some(length) = fields.get(key).and_then(|tree| duration(tree, problems)) {
            *range = length;
        }
    }
    if let Some(outage) = fields.get("outage").and_then(|tree| outage(tree, problems)) {
        (swarm.outage_at_least, swarm.outage) = (outage.min, outage.max);
    }
    swarm.bandwidth = fields.get("bandwidth").and_then(|tree| bandwidth(tree, problems));
    if let Some(tree) = fields.get("swizzles") {
        swarm.swizzles = limited(tree, "swizzles", 0..=MAX_FAULTS, problems).unwrap_or(0);
    }
    if let Some(tree) = fields.get("buggify") {
        swarm.buggify = boolean(tree, problems).unwrap_or(false);
    }
    if let Some(tree) = fields.get("drift") {
        swarm.drift_ppb = drift_bound(tree, problems);
    }
    if let Some(tree) = fields.get("workload") {
        swarm.workload = boolean(tree, problems).unwrap_or(false);
    }
    if let Some(tree) = fields.get("nodes") {
        swarm.nodes_at_least = least_nodes(tree, nodes, problems);
    }
    if let Some(tree) = fields.get("adaptive") {
        boolean(tree, problems);
    }
    // This key is read together with `new_version`.
    fields.mark_as_read(&[super::upgrade::ROLLBACKS]);
    check_aimed(&mut fields, problems);
    fields.finish(&keys::SWARM.names, problems);
    if until <= from || end < until {
        let message =
            format!("the faults last from {from} until {until} of a run that ends at {end}");
        let help = "write `from` before `until`, and `until` before `stop_at`";
        problems.push(until_tree.unwrap_or(tree).problem(message).help(help));
    }
    Some(swarm)
}

/// Gives the swarm of `case` the outages that suit its nodes, unless the `document` states them.
pub(super) fn fit_outage(case: &mut Case, document: &Tree, subject: Option<&Subject>) {
    if case.swarm.is_none() || document.at("swarm.outage").is_some() {
        return;
    }
    let kind = subject.map(|subject| subject.node_kind(case));
    if let Some((swarm, kind)) = case.swarm.as_mut().zip(kind) {
        swarm.outage = kind.default_outage(swarm);
    }
}

/// Reports `moments` without a number of aimed faults.
fn check_aimed(fields: &mut Fields<'_>, problems: &mut Problems) {
    if let (None, Some(tree)) = (fields.get("aimed"), fields.get("moments")) {
        let help = "say how many faults a run has at most: `aimed = 50`";
        problems.push(tree.problem("no faults are aimed at these moments").help(help));
    }
}

/// Reads `moments` of the swarm `tree`, as the plan items that aim its faults at these moments.
pub(super) fn moments(
    tree: Option<&Tree>,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Vec<Item<Json>> {
    let Some(entry) = tree.and_then(|tree| tree.as_table()?.get("moments")) else { return vec![] };
    let written = list(&entry.value, "`moments`", problems);
    let read = |tree: &Tree| {
        let moment = predicate(tree, context, problems)?;
        if moment.event.is_none() {
            let help = "begin with an event, as in `note Elected` or `become leader`";
            problems
                .push(tree.problem("a moment is an event at a node, not a condition").help(help));
        }
        Some(Swarm::aim_at(moment))
    };
    written.iter().filter_map(read).collect()
}

/// The longest outage, or a range from the shortest to the longest.
fn outage(tree: &Tree, problems: &mut Problems) -> Option<DurationRange> {
    match tree.as_text() {
        Some(text) if text.contains("..") => duration_range(tree, problems),
        _ => duration(tree, problems).map(|most| DurationRange::new(Duration::ZERO, most)),
    }
}

fn drift_bound(tree: &Tree, problems: &mut Problems) -> u64 {
    let Some(ppb) = drift(tree, problems) else { return 0 };
    u64::try_from(ppb).unwrap_or_else(|_| {
        let help = "clocks run at most this much faster or slower: write it without a sign";
        problems.push(tree.problem("a drift bound must not be negative").help(help));
        0
    })
}

fn least_nodes(tree: &Tree, nodes: Option<u32>, problems: &mut Problems) -> Option<u32> {
    let least = super::node_count(tree, problems)?;
    if nodes.is_some_and(|nodes| nodes < least) {
        let message =
            format!("there are at least {least} nodes and at most {}", nodes.unwrap_or(0));
        let help = "`nodes` of a swarm is the least number, `nodes` of the scenario the greatest";
        problems.push(tree.problem(message).help(help));
        return None;
    }
    Some(least)
}

/// Reads `liveness`: `true` or `"harsh"`, which apply from the end of the swarm, or a table with a time.
pub(super) fn liveness(
    tree: Option<&Tree>,
    swarm: Option<&Swarm>,
    stop_at: Option<SimTime>,
    problems: &mut Problems,
) -> Option<Liveness> {
    const HELP: &str =
        "write `liveness = true`, `liveness = \"harsh\"`, or `{ at = \"20s\", harsh = false }`";
    let tree = tree?;
    let (at, is_harsh) = match &tree.value {
        Value::Boolean(false) => return None,
        Value::Boolean(true) => (None, false),
        Value::Text(word) if word.text == "harsh" => (None, true),
        Value::Table(_) => {
            let mut fields = Fields::of(tree, "`liveness`", problems)?;
            let at = fields.get("at").and_then(|tree| time(tree, problems));
            let harsh = fields.get("harsh").and_then(|tree| boolean(tree, problems));
            fields.finish(&keys::LIVENESS.names, problems);
            (at, harsh.unwrap_or(false))
        }
        Value::Text(_) | Value::Integer(_) | Value::Decimal(_) | Value::List(_) => {
            problems.push(tree.problem("this is not a valid value for `liveness`").help(HELP));
            return None;
        }
    };
    let Some(at) = at.or_else(|| swarm.map(|swarm| swarm.until)) else {
        let message = "the end of the faults is unknown: there is no `swarm`";
        problems.push(tree.problem(message).help("write `liveness = { at = \"20s\" }`"));
        return None;
    };
    let faults_end = swarm.map_or(SimTime::ZERO, |swarm| swarm.until);
    if at < faults_end || stop_at.is_some_and(|end| end < at) {
        let message =
            format!("a core cannot be healed at {at}: the faults last until {faults_end}");
        problems.push(
            tree.problem(message).help("choose a time after the faults and before `stop_at`"),
        );
        return None;
    }
    Some(Liveness { at, is_harsh })
}
