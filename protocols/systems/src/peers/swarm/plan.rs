//! Plans that say in advance which pieces each node uploads.
//!
//! The optimal plan is the binomial pipeline of P. Ganesan and M. Seshadri, *On Cooperative Content Distribution and
//! the Price of Barter*, 2005. The nodes are the corners of a hypercube. In each round, the corners exchange their
//! newest pieces along the next dimension. If the number of nodes is not a power of two, some corners have two nodes.

use orrery_sim::NodeId;

use super::{Parameters, Strategy};

/// The receivers and pieces of the uploads of one node, the last upload first.
pub(super) type Uploads = Vec<(NodeId, u32)>;

/// The uploads of each node.
pub(super) fn of(parameters: Parameters, nodes: u32) -> Vec<Uploads> {
    let mut plans = vec![vec![]; nodes as usize];
    if parameters.strategy == Strategy::Server {
        let file = |peer| (0..parameters.pieces).map(move |piece| (peer, piece));
        plans[0] = NodeId::all(nodes).skip(1).flat_map(file).collect();
    } else if parameters.strategy == Strategy::Optimal {
        let (mut have, mut round) = (vec![0_u64; nodes as usize], 0);
        while have.iter().any(|pieces| pieces.count_ones() < parameters.pieces) {
            have[0] |= 1 << round.min(parameters.pieces - 1);
            for (from, to, piece) in transfers(&have, round % nodes.ilog2()) {
                have[to] |= 1 << piece;
                plans[from].push((NodeId::from_index(to), piece));
            }
            round += 1;
        }
    }
    plans.into_iter().map(|plan| plan.into_iter().rev().collect()).collect()
}

/// The transfers of one round: sender, receiver and piece. Nodes are numbered from 0.
fn transfers(have: &[u64], dimension: u32) -> Vec<(usize, usize, u32)> {
    let corners = 1 << have.len().ilog2();
    // The seed is alone in its corner.
    let twin = |at: usize| Some(at + corners - 1).filter(|twin| 0 < at && *twin < have.len());
    let pieces = |corner: usize| have[corner] | twin(corner).map_or(0, |twin| have[twin]);
    // The node that sends for a corner, and the piece.
    let outgoing = |corner: usize| {
        let newest = pieces(corner).checked_ilog2()?;
        let sender = twin(corner).filter(|twin| have[*twin] >> newest == 1).unwrap_or(corner);
        (pieces(corner ^ 1 << dimension) >> newest & 1 == 0).then_some((sender, newest))
    };
    let mut transfers = vec![];
    for corner in 0..corners {
        let sender = outgoing(corner).map(|(sender, _)| sender);
        // One twin sends. The other receives, and passes on what it received before.
        let receiver = twin(corner).filter(|twin| Some(*twin) != sender).unwrap_or(corner);
        let incoming = outgoing(corner ^ 1 << dimension);
        transfers.extend(incoming.map(|(from, piece)| (from, receiver, piece)));
        let within = twin(corner).into_iter().flat_map(|twin| [(corner, twin), (twin, corner)]);
        for (from, to) in within.filter(|(from, _)| Some(*from) != sender) {
            transfers
                .extend((have[from] & !have[to]).checked_ilog2().map(|piece| (from, to, piece)));
        }
    }
    transfers
}
