//! The main result of a run: what forks have undone, and what an attacker has gained.

use orrery_sim::WorldRef;
use orrery_sim::internal::{Results, number, of_count, seconds};
use orrery_sim::registration::NoteEntry;

use super::events::Note;
use super::miner::Miner;
use super::parameters::Strategy;
use super::{ATTACKER, Ledger, MERCHANT};

pub(super) fn describe(world: WorldRef<'_, Miner>, notes: &[NoteEntry<Ledger>]) -> Vec<String> {
    let mut results = Results::of::<Ledger>(world, notes);
    let parameters = world.config(MERCHANT);
    let attacker = format!("{ATTACKER}, with {} of the mining power,", parameters.share);
    match parameters.strategy {
        Strategy::Honest => {}
        Strategy::DoubleSpend => {
            let outcome = match results.value("overtaken") {
                Some(0) => "fails to spend its coins twice: the merchant keeps the honest chain",
                Some(_) => "spends its coins twice: its secret branch replaces the payment",
                None => "tries to spend its coins twice; the race is not decided",
            };
            results.add(format!("{attacker} {outcome}"));
        }
        Strategy::Selfish => {
            results.add(format!("{attacker} mines selfishly{}", attackers_blocks(world, notes)));
        }
    }
    describe_forks(world, notes, &mut results);
    if parameters.payments || results.is_positive("reversed") {
        results.fill_or(
            "reversed",
            "<reversed> confirmed [payment is|payments are] reversed",
            "no confirmed payment is reversed",
        );
    }
    results.finish()
}

/// The attacker's share of an honest miner's chain. The statistic `revenue` exists only after a fixed number of blocks.
fn attackers_blocks(world: WorldRef<'_, Miner>, notes: &[NoteEntry<Ledger>]) -> String {
    let Some(merchant) = world.node(MERCHANT) else { return String::new() };
    let blocks = &merchant.chain.blocks;
    if blocks.is_empty() {
        return String::new();
    }
    let own = blocks.iter().filter(|block| block.miner() == ATTACKER).count();
    let share = number(own as i128 * 100, blocks.len() as u64);
    let found = || notes.iter().filter(|entry| matches!(entry.note, Note::Found { .. }));
    let own_found = found().filter(|entry| entry.node == ATTACKER).count();
    let luck = number(own_found as i128 * 100, found().count() as u64);
    format!(
        ": it finds {luck}% of all blocks, and has {share}% of those in the chain of {MERCHANT}"
    )
}

fn describe_forks(world: WorldRef<'_, Miner>, notes: &[NoteEntry<Ledger>], results: &mut Results) {
    let found = notes.iter().filter(|entry| matches!(entry.note, Note::Found { .. })).count();
    let mined = of_count(found, "[block is|blocks are] mined");
    match world.up().map(|(_, miner)| miner.chain.height()).max() {
        Some(height) => results.add(format!("{mined}, and the longest chain has {height}")),
        None => results.add(mined),
    }
    let deepest = results.value("deepest").unwrap_or(0).unsigned_abs();
    let is_deepest = |entry: &&NoteEntry<Ledger>| matches!(entry.note, Note::Reorganised { depth, .. } if depth as u64 == deepest);
    let Some(first) = notes.iter().find(is_deepest) else {
        return results.add("no miner has to abandon a fork");
    };
    let miner = first.node;
    results.fill(&format!(
        "in the deepest reorganisation, at {}, {miner} abandons a fork of <deepest> [block|blocks]",
        seconds(first.time)
    ));
}
