//! The invariants of a ledger. Each checks the miner that handled the event.

use super::chain::{Accounts, Chain, ENDOWMENT, REWARD};
use super::{Ledger, Miner, Note};
use crate::prelude::*;

type World<'a> = WorldRef<'a, Miner>;

pub(super) fn all() -> Vec<Box<dyn Monitor<Miner>>> {
    vec![
        Invariant::always("Money Conserved", "Nakamoto 2008, section 6", money_conserved),
        Invariant::always("No Double Spend", "Nakamoto 2008, section 5", no_double_spend),
        Invariant::always("Most Work", "Nakamoto 2008, section 4", most_work),
    ]
}

fn chain_of<'a>(step: &Step<Ledger>, world: World<'a>) -> Option<(NodeId, &'a Chain)> {
    step.handled_by.and_then(|id| Some((id, &world.node(id)?.chain)))
}

/// The accounts hold the initial coins and one reward for each block of the chain.
fn money_conserved((): &mut (), step: &Step<Ledger>, world: World<'_>) -> Facts {
    let Some((id, chain)) = chain_of(step, world) else { return vec![] };
    let (coins, height) = (chain.accounts.balances.iter().sum::<i64>(), chain.height());
    let issued = ENDOWMENT * i64::from(world.node_count()) + REWARD * (height as u64).cast_signed();
    let fact = || {
        format!(
            "has {coins} coins in its accounts; {height} blocks make it {issued}, at {}",
            step.when()
        )
    };
    if coins == issued { vec![] } else { vec![(id, fact())] }
}

/// Every payment of a new block is valid after a replay of the block's ancestors.
fn no_double_spend((): &mut (), step: &Step<Ledger>, world: World<'_>) -> Facts {
    let (Some(Note::Found { block, .. }), Some((id, chain))) =
        (step.notes.first(), chain_of(step, world))
    else {
        return vec![];
    };
    if block.payments.is_empty() {
        return vec![];
    }
    let mut accounts = Accounts::new(world.node_count());
    chain.blocks.iter().take(block.height - 1).for_each(|earlier| accounts.book(earlier, 1));
    let Some(payment) = block.payments.iter().find(|payment| !accounts.admit(payment)) else {
        return vec![];
    };
    let (payer, number) = (payment.payer.index(), payment.number);
    let (coins, next) = (accounts.balances[payer], accounts.paid[payer]);
    vec![
        (
            id,
            format!(
                "mined block {} with payment {number} of {payment}, at {}",
                block.height,
                step.when()
            ),
        ),
        (
            payment.payer,
            format!("has {coins} coins on that branch, and its next payment is {next}"),
        ),
    ]
}

/// An honest miner knows no chain with more work than its own.
fn most_work((): &mut (), step: &Step<Ledger>, world: World<'_>) -> Facts {
    let Some((id, chain)) = chain_of(step, world) else { return vec![] };
    let (followed, most) = (chain.work(), chain.most_work);
    let fact = || {
        format!(
            "follows a chain with work {followed}, and knows one with work {most}, at {}",
            step.when()
        )
    };
    if followed == most || world.config(id).is_attacker(id) { vec![] } else { vec![(id, fact())] }
}
