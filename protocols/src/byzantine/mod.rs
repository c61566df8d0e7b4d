//! Agreement among nodes of which some lie.
//!
//! - [`Generals`]: oral messages, signed messages and Dolev-Strong, in synchronous rounds.
//! - [`BenOr`]: randomised consensus, without any bound on delays.
//! - [`Bft`]: PBFT and `HotStuff`, which replicate a log under partial synchrony.
//!
//! Parameters say which nodes are traitors. Only traitors and monitors use this knowledge. Signatures are modelled, not
//! computed: the code of a traitor never produces a valid signature of a loyal node. A node that crashes stays down.

mod ben_or;
mod bft;
mod bugs;
mod generals;

use orrery_sim::NodeId;
use orrery_sim::internal::of_nodes;
use orrery_sim::ledger::Family;
use orrery_sim::registration::FaultModel;

pub use ben_or::BenOr;
pub use bft::Bft;
pub use generals::Generals;

/// The traitors: `count` consecutive nodes from `first`, or the last nodes. `n1` follows the last node.
fn traitors(count: u32, first: Option<NodeId>, nodes: u32) -> Result<Vec<NodeId>, String> {
    if nodes <= count {
        return Err(format!(
            "{count} traitors leave no loyal node: `traitors` must be below {nodes}"
        ));
    }
    let skipped = match first {
        None => nodes - count,
        Some(first) if (1..=nodes).contains(&first.0) => first.0 - 1,
        Some(first) => {
            return Err(format!("`first_traitor` is {first}: write one of n1 to n{nodes}"));
        }
    };
    Ok(NodeId::all(nodes).cycle().skip(skipped as usize).take(count as usize).collect())
}

/// The sentence that names the traitors.
fn describe_traitors(traitors: &[NodeId]) -> String {
    if traitors.is_empty() {
        "no node is a traitor".into()
    } else {
        of_nodes(traitors, "[is a traitor|are traitors]")
    }
}

/// Arbitrary delays on reliable links, and this many crashes.
fn asynchrony(crashes: u32) -> FaultModel {
    let mut families =
        vec![Family::Pause, Family::Slow, Family::Clog, Family::Delay, Family::Duplication];
    families.extend((0 < crashes).then_some(Family::Crash));
    // The limit also applies to pauses.
    FaultModel { families, down_at_most: crashes.max(1), drift_ppb: 0, bears_harsh: false }
}
