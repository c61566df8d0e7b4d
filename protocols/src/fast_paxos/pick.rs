//! The rule by which a coordinator picks a value (§2.2, figure 1). It is the core of Fast Paxos.

use std::collections::BTreeMap;

use orrery_sim::{Context, NodeId, bug};

use super::bugs::PICKS_FIRST_VALUE;
use super::message::Vote;
use super::process::FastPaxos;
use super::round::Sizes;

/// What the reports of a quorum allow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Pick {
    /// Only this value, because it may have been chosen.
    Bound(String),
    /// Any value, because none can have been chosen. With a value that was voted for, if there is one.
    Free(Option<String>),
}

/// Figure 1. Of the reports of a quorum *Q*, let *k* be the highest round in which any of them voted,
/// and *V* the values voted for in *k*.
///
/// - No acceptor voted: any value may be picked.
/// - *V* is a single value: that one.
/// - Otherwise *k* was fast, and a value may have been chosen only if it satisfies O4(*v*): there is a
///   quorum *R* of *k* of which every acceptor in *Q* has voted for *v* in *k*. At most one value does,
///   since two fast quorums and *Q* have an acceptor in common. If none does, any value may be picked.
pub(super) fn pick(
    reports: &[(NodeId, Option<Vote>)],
    sizes: Sizes,
    ctx: &mut Context<'_, FastPaxos>,
) -> Pick {
    let votes = || reports.iter().filter_map(|(_, vote)| vote.as_ref());
    let Some(k) = votes().map(|vote| vote.round).max() else { return Pick::Free(None) };
    let mut values: BTreeMap<&str, usize> = BTreeMap::new();
    for vote in votes().filter(|vote| vote.round == k) {
        *values.entry(&vote.value).or_default() += 1;
    }
    let mut is_unanimous = values.len() == 1;
    if !is_unanimous {
        ctx.probe("several-values");
    }
    bug!(ctx, PICKS_FIRST_VALUE, is_unanimous = true);
    if is_unanimous && let Some(first) = votes().find(|vote| vote.round == k) {
        return Pick::Bound(first.value.clone());
    }
    // Acceptors that have not reported may all be in R, although they are not in Q.
    let unheard = sizes.acceptors - reports.len();
    let quorum = sizes.seen(k, ctx);
    let o4 = values.iter().find(|(_, count)| quorum <= **count + unheard);
    if let Some((value, _)) = o4 {
        ctx.probe("o4");
        return Pick::Bound((*value).to_owned());
    }
    let most = values.iter().max_by_key(|(_, count)| **count);
    Pick::Free(most.map(|(value, _)| (*value).to_owned()))
}
