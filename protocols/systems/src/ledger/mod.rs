//! A ledger by proof of work: forks, reorganisations, double spending and selfish mining.
//!
//! **Sources:** S. Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008; M. Rosenfeld, "Analysis of
//! Hashrate-Based Double Spending", 2014; I. Eyal and E. G. Sirer, "Majority Is Not Enough", FC 2014.
//!
//! **Left out:** hashes, signatures and fees. No miner makes an invalid block, so receivers do not validate blocks; a
//! monitor does. Coins are in accounts. A miner has no disk, and downloads the chain again after a restart.

mod attack;
mod chain;
mod events;
mod invariants;
mod miner;
mod outcome;
mod parameters;

use crate::prelude::*;
use events::{Message, Note, Timer};
use miner::Miner;
use parameters::{Parameters, Strategy};

/// The miner that follows `strategy`.
const ATTACKER: NodeId = NodeId(1);
/// The honest miner that a double spender pays. Statistics use its chain.
const MERCHANT: NodeId = NodeId(2);

use C16 as MOST_BLOCKS_WIN;
use C17 as KEEPS_UNFUNDED_PAYMENTS;
use Y64 as KEEPS_UNDONE_REWARD;

bugs! {
    C16: Easy, "a miner follows the chain with the most blocks, not the one with the most work",
        breaks ["Most Work"] of "Nakamoto 2008, section 4", found by ["ledger/chaos"];
    C17: Easy, "after a reorganisation, the mempool keeps payments that spend coins of the old branch",
        breaks ["No Double Spend"] of "Nakamoto 2008, section 5",
        found by ["ledger/reorganisation", "ledger/chaos"];
    Y64: Easy, "a reorganisation does not take back the reward of a block that it undoes",
        breaks ["Money Conserved"] of "Nakamoto 2008, section 6",
        found by ["ledger/reorganisation", "ledger/chaos"];
}

/// The ledger and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ledger;

type Ctx<'a> = Context<'a, Ledger>;

protocol!(Ledger { Config = Arc<Parameters>, Message = Message, Timer = Timer, Note = Note });

impl Registration for Ledger {
    type Node = Miner;
    type Parameters = Parameters;

    const NAME: &'static str = "ledger";
    const SUMMARY: &'static str = "a blockchain by proof of work, and two attacks (Nakamoto)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["miner", "attacker"],
        messages: Message::VARIANTS,
        timers: &["Mine", "Spread", "Pay"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[C16, C17, Y64];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal("forked", "the share of blocks that the finder of the next block had not seen"),
        count("overtaken", "1 if the double spender's branch replaced the payment, otherwise 0"),
        decimal("revenue", "the selfish miner's share of the blocks in the final chain"),
        count("deepest", "the most blocks that one reorganisation undid"),
        count("reversed", "confirmed payments that a reorganisation removed"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Money Conserved", "At every miner, the accounts hold the initial coins and one reward for each block of the chain."),
        ("No Double Spend", "Each payment in a block is the next payment of its payer, and the payer's balance covers it."),
        ("Most Work", "An honest miner knows no chain with more work than its own."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Arc<Parameters>>, String> {
        parameters.check(nodes)?;
        Ok(shared(parameters, nodes))
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Miner>>> {
        invariants::all()
    }

    fn measure(world: WorldRef<'_, Miner>, notes: &[NoteEntry<Self>]) -> Measurements {
        let parameters = world.config(MERCHANT);
        let blocks = parameters.blocks as usize;
        let (mut found, mut forked, mut deepest, mut reversed, mut is_over) = (0, 0, 0, 0, false);
        for entry in notes {
            match entry.note {
                Note::Found { known, .. } => {
                    forked += usize::from(known < found && found <= blocks);
                    found += 1;
                }
                Note::Reorganised { depth, .. } => deepest = deepest.max(depth),
                Note::Reversed { .. } => reversed += 1,
                Note::Stopped { .. } => is_over |= entry.node == MERCHANT,
                _ => {}
            }
        }
        let under = |strategy| {
            let merchant =
                world.node(MERCHANT).filter(|_| is_over && parameters.strategy == strategy);
            merchant.map(|merchant| &merchant.chain)
        };
        let revenue = under(Strategy::Selfish)
            .and_then(|chain| chain.mined_by(ATTACKER, parameters.warm_up(), blocks));
        vec![
            ("forked", under(Strategy::Honest).and_then(|_| ratio(forked, blocks))),
            (
                "overtaken",
                under(Strategy::DoubleSpend)
                    .map(|chain| (chain.mined_by(ATTACKER, 0, 1) == Some(1)).into()),
            ),
            ("revenue", revenue.and_then(|revenue| ratio(revenue, blocks))),
            ("deepest", deepest.try_into().ok()),
            ("reversed", Some(reversed)),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Miner>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        outcome::describe(world, notes)
    }
}
