//! The registration.

use strum::VariantNames;

use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use crate::shared::kit::{BILLION, count, decimal};

use super::bugs::BUGS;
use super::invariants::{Agreement, MassConservation};
use super::message::{Message, Timer};
use super::parameters::{Method, Order, Parameters};
use super::site::{ONE, Site};

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Averaging;

protocol!(Averaging { Config = Parameters, Message = Message, Timer = Timer });

/// Faults that only delay. No fault may lose, duplicate or forget a mass.
const FAMILIES: [Family; 8] = [
    Family::Pause,
    Family::Hold,
    Family::Clock,
    Family::Slow,
    Family::Clog,
    Family::Delay,
    Family::Bandwidth,
    Family::ClockJump,
];

/// The unit in which ratios are computed.
const FINE: u64 = 1_000_000_000_000_000;

impl Registration for Averaging {
    type Node = Site;
    type Parameters = Parameters;

    const NAME: &'static str = "averaging";
    const SUMMARY: &'static str =
        "all sites find the mean of their values: push-sum and pairwise averaging";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = BUGS;
    const PROBES: &'static [&'static str] = &["busy", "turn-passed"];
    const STATISTICS: &'static [Statistic] = STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Mass Conservation", "The values of all sites and of the messages in flight always add up to the initial sum."),
        ("Agreement", "After enough cycles without faults, all estimates are within a thousandth of the mean."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if !(2..=1 << 20).contains(&nodes) {
            return Err(format!("there are {nodes} nodes: averaging needs 2 to 1048576"));
        }
        if parameters.cycle == Duration::ZERO {
            return Err(String::from("`cycle` is 0s: it needs a positive time, such as `1s`"));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    /// Matchings pair any two sites. Otherwise a site picks one of its neighbours.
    fn needed_topology(parameters: &Parameters) -> Option<Topology> {
        let has_matchings =
            parameters.method == Method::Pairwise && parameters.order == Order::Matching;
        has_matchings.then_some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Site>>> {
        vec![
            Box::new(MassConservation::new(parameters.method, nodes)),
            Box::new(Agreement::new(parameters.clone())),
        ]
    }

    fn measure(world: WorldRef<'_, Site>, _notes: &[NoteEntry<Averaging>]) -> Measurements {
        let sites = u128::from(world.node_count());
        let total: u128 = world.up().map(|(_, site)| u128::from(site.initial)).sum();
        let part = |weight: u64| u128::from(weight) * total / (sites * u128::from(ONE));
        let squares = |of: fn(&Site) -> (u64, u64)| {
            let off = world.up().map(|(_, site)| {
                let (sum, weight) = of(site);
                u128::from(sum).abs_diff(part(weight))
            });
            off.map(|off| off * off).sum::<u128>()
        };
        let before = squares(|site| (site.initial, ONE));
        let after = squares(|site| (site.mass.sum, site.mass.weight));
        let ratio = left(before, after);
        let cycles = world.config(NodeId(1)).cycles;
        let exchanges: u64 = world.up().map(|(_, site)| site.exchanges).sum();
        let in_billionths = |ratio: u128| i64::try_from(ratio / u128::from(FINE / BILLION)).ok();
        vec![
            ("reduction", ratio.and_then(in_billionths)),
            ("factor", ratio.map(|ratio| root(ratio, cycles)).and_then(in_billionths)),
            ("exchanges", Some(exchanges.cast_signed())),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Site>, notes: &[NoteEntry<Averaging>]) -> Vec<String> {
        super::outcome::describe(world, notes)
    }

    fn fault_model(_parameters: &Parameters, _nodes: u32) -> FaultModel {
        FaultModel {
            families: FAMILIES.to_vec(),
            down_at_most: 0,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// All sites, because no value may be missing.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() as u32 == nodes
    }
}

/// The quotient of two variances, in units of 1 / [`FINE`]; `None` if the first is zero.
fn left(before: u128, after: u128) -> Option<u128> {
    // Both are shifted right until 72 bits are left, so that the product fits.
    let shift = 56_u32.saturating_sub(before.max(after).leading_zeros());
    ((after >> shift) * u128::from(FINE)).checked_div(before >> shift)
}

/// The `power`-th root of `ratio`, found by bisection. Both are in units of 1 / [`FINE`].
fn root(ratio: u128, power: u64) -> u128 {
    let fine = u128::from(FINE);
    let raised = |base: u128| (0..power).fold(fine, |product, _| product * base / fine);
    let (mut low, mut high) = (0, fine);
    while low + 1 < high {
        let middle = low.midpoint(high);
        if raised(middle) <= ratio { low = middle } else { high = middle }
    }
    low
}

const STATISTICS: &[Statistic] = &[
    decimal(
        "reduction",
        "final variance divided by initial variance; in push-sum, of each sum against its weight times the mean",
    ),
    decimal("factor", "the same ratio per cycle: its nth root for n cycles"),
    count("exchanges", "exchanges that were begun, in pairwise averaging"),
];
