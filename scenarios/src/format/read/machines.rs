//! Reads `clocks` and `disk`, and checks what only Linux machines have.

use orrery_harness::Subject;
use orrery_sim::plan::ActionKind;
use orrery_sim::{Clock, Correction, DamageBudget, Disk, Duration, WallClock};

use crate::document::error::{Problem, Problems};
use crate::document::tree::Tree;
use crate::format::keys;

use super::fields::{Fields, drift, duration, list, needed, probability, signed_duration, whole};
use super::law::law;
use super::parts::Parts;
use super::plan::Written;

/// The two clocks of each node.
pub(super) struct Clocks {
    pub monotonic: Vec<Clock>,
    pub wall: Vec<WallClock>,
}

/// Reads `clocks`. Nodes that the list does not name have perfect clocks.
pub(super) fn clocks(
    tree: Option<&Tree>,
    nodes: Option<u32>,
    parts: &Parts,
    problems: &mut Problems,
) -> Clocks {
    let count = nodes.unwrap_or(0) as usize;
    let mut clocks = Clocks { monotonic: vec![Clock::default(); count], wall: vec![] };
    for entry in tree.map(|tree| list(tree, "`clocks`", problems)).unwrap_or_default() {
        let Some(mut fields) = Fields::of(entry, "an entry of `clocks`", problems) else {
            continue;
        };
        let named = fields.get("node");
        if named.is_none() {
            let message = "this clock belongs to no node";
            problems.push(entry.problem(message).help("write `node = \"n1\"` or a list of nodes"));
        }
        let owners = named.map(|tree| parts.nodes(tree, nodes, problems)).unwrap_or_default();
        let offset = fields.get("offset").and_then(|tree| signed_duration(tree, problems));
        let drift = fields.get("drift").and_then(|tree| drift(tree, problems));
        let wall = fields.get("wall").and_then(|tree| wall(tree, problems));
        fields.finish(&keys::CLOCK.names, problems);
        if wall.is_some() {
            clocks.wall.resize(count, WallClock::default());
        }
        for owner in owners {
            if let Some(clock) = clocks.monotonic.get_mut(owner.index()) {
                *clock = Clock::new(offset.unwrap_or(0), drift.unwrap_or(0));
            }
            if let (Some(clock), Some(wall)) = (clocks.wall.get_mut(owner.index()), wall) {
                *clock = wall;
            }
        }
    }
    clocks
}

/// `{ offset = "3s", every = "64s", error = "5ms", drift_bound = "300ppm" }`.
fn wall(tree: &Tree, problems: &mut Problems) -> Option<WallClock> {
    let mut fields = Fields::of(tree, "`wall`", problems)?;
    let offset = fields.get("offset").and_then(|tree| signed_duration(tree, problems));
    let every_tree = fields.get("every");
    let error_tree = fields.get("error");
    let bound_tree = fields.get("drift_bound");
    fields.finish(&keys::WALL.names, problems);
    let every = every_tree.and_then(|tree| duration(tree, problems));
    let error = error_tree.and_then(|tree| duration(tree, problems));
    if let (None, Some(tree)) = (every_tree, error_tree) {
        let help = "write how often it is corrected, as in `every = \"64s\"`";
        problems.push(tree.problem("a clock that is never corrected has no such error").help(help));
    }
    if let (Some(tree), Some(0)) = (every_tree, every.map(Duration::as_nanos)) {
        let help = "write the time between two corrections, as in `64s`";
        problems.push(tree.problem("the time between corrections must be positive").help(help));
        return None;
    }
    let bound = bound_tree.and_then(|tree| drift(tree, problems)).unwrap_or(0);
    if let (true, Some(tree)) = (bound < 0, bound_tree) {
        let help =
            "the clock drifts at most this much in either direction: write it without a sign";
        problems.push(tree.problem("a drift bound must not be negative").help(help));
    }
    let correction = every.map(|every| Correction { every, error: error.unwrap_or_default() });
    let drift_bound = u64::try_from(bound).unwrap_or(0);
    Some(WallClock { offset: offset.unwrap_or(0), correction, drift_bound })
}

/// Refuses the action `terminate` for nodes that are no Linux machines.
pub(super) fn check_terminations(
    plan: &Written<'_>,
    subject: Option<&Subject>,
    problems: &mut Problems,
) {
    if subject.is_none_or(|subject| subject.name() == "linux") {
        return;
    }
    for entry in
        plan.iter().filter_map(|(_, tree)| tree.as_table()?.get(ActionKind::Terminate.word()))
    {
        let problem = Problem::at(&entry.key_place, "only the machines of `linux` get signals");
        problems.push(problem.help("write `crash`, and `restart` in a later item"));
    }
}

/// Reads `disk`.
pub(super) fn disk(tree: Option<&Tree>, problems: &mut Problems) -> Disk {
    let Some(mut fields) = tree.and_then(|tree| Fields::of(tree, "`disk`", problems)) else {
        return Disk::default();
    };
    let sync = fields.get("sync").and_then(|tree| law(tree, problems));
    let [torn, reordered] = ["torn", "reordered"].map(|key| {
        let tree = fields.get(key);
        tree.and_then(|tree| probability(tree, problems)).unwrap_or_default()
    });
    let budget = fields.get("budget").and_then(|tree| budget(tree, problems));
    fields.finish(&keys::DISK.names, problems);
    Disk { sync: sync.unwrap_or_default(), torn, reordered, budget }
}

fn budget(tree: &Tree, problems: &mut Problems) -> Option<DamageBudget> {
    const HELP: &str = "write `{ nodes = 1, records = 2 }`: the most nodes with damaged records at one \
        time, and the most damaged records on each";
    let mut fields = Fields::of(tree, "`budget`", problems)?;
    let written = ["nodes", "records"].map(|key| needed(&mut fields, key, tree, HELP, problems));
    fields.finish(&keys::BUDGET.names, problems);
    let [nodes, records] = written.map(|tree| tree.and_then(|tree| whole(tree, 0, problems)));
    Some(DamageBudget { nodes: nodes?, records: records? })
}

/// Whether a sync takes time unless `disk` says otherwise. It does on Linux machines.
pub(crate) fn has_slow_syncs(protocol: &str) -> bool {
    protocol == "linux"
}
