//! The invariants of consensus, for every group of a run.

use orrery_protocols::shared::assertion::{differs, journal_assertions};
use orrery_protocols::shared::kit::{Facts, Invariant};
use orrery_sim::{Monitor, Node, Sequence, Step, WorldRef};

use super::{Entry, Group, Host, Record};

/// A node that is a member of a group.
pub(in crate::store) trait Replica: Node<Protocol: Host> + Clone {
    fn group(&self) -> &Group<Self::Protocol>;
}

/// For each node: if it is the first of a group, the group's committed entries, each with the term in which it was first
/// known as committed; and the commit index up to which the node was compared.
type Ghost<C> = Vec<(Sequence<(Entry<C>, u64)>, usize)>;

pub(in crate::store) fn committed_entries_survive<N: Replica>() -> Box<dyn Monitor<N>> {
    Invariant::always("Committed Entries Survive", "Zhou and Mu 2021; Raft, figure 3", check::<N>)
}

/// Members agree on committed entries, and every later primary has them.
fn check<N: Replica>(
    ghost: &mut Ghost<<N::Protocol as Host>::Command>,
    step: &Step<N::Protocol>,
    world: WorldRef<'_, N>,
) -> Facts {
    let Some(id) = step.handled_by else { return vec![] };
    let Some(group) = world.node(id).map(N::group) else { return vec![] };
    ghost.resize_with(world.node_count() as usize, Default::default);
    let compared = std::mem::replace(&mut ghost[id.index()].1, group.commit);
    let committed = &mut ghost[group.members[0].index()].0;
    for index in compared.min(group.commit).max(1)..=group.commit {
        match (group.entry(index), committed.get(index - 1)) {
            (Some(entry), None) => committed.push((entry.clone(), group.term)),
            (Some(entry), Some((known, _))) if entry == known => {}
            _ => {
                return vec![(
                    id,
                    format!(
                        "has replaced or removed the committed entry {index}, at {}",
                        step.when()
                    ),
                )];
            }
        }
    }

    let owed = committed.iter().rposition(|(_, term)| *term <= group.term);
    let lacks = |at: &usize| group.is_primary() && group.at(at + 1).term != committed[*at].0.term;
    let fact = |index| {
        format!("leads term {} without the committed entry {index}, at {}", group.term, step.when())
    };
    owed.filter(lacks).map(|at| (id, fact(at + 1))).into_iter().collect()
}

/// A member has the last recorded term and vote, and the entries that no rollback has removed.
pub(in crate::store) fn journal<N: Replica>() -> Box<dyn Monitor<N>> {
    journal_assertions(|node: &N, records| {
        let (mut ballot, mut terms) = ((0, None), vec![]);
        for record in records {
            match record {
                Record::Term { term, vote } => ballot = (*term, *vote),
                Record::Entry(entry) => terms.push(entry.term),
                Record::Rollback { keep } => terms.truncate(*keep),
            }
        }
        let group = node.group();
        let log = group.log.iter().map(|entry| entry.term);
        differs("its", [("term and vote", (group.term, group.vote))], [("term and vote", ballot)])
            .or_else(|| differs("the term of entry", (1..).zip(log), (1..).zip(terms)))
    })
}
