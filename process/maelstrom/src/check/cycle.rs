//! Finds a cycle in a directed graph.

use std::collections::{BTreeMap, BTreeSet};

/// Returns the edges of a cycle, or none. The depth-first search follows each edge once.
/// `ends` gives the two vertices of an edge. An edge from a vertex to itself does not count.
pub(super) fn find<E>(edges: &[E], ends: impl Fn(&E) -> (usize, usize)) -> Vec<&E> {
    let (from, to) = (|edge: &E| ends(edge).0, |edge: &E| ends(edge).1);
    let mut unfollowed: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for edge in edges.iter().filter(|edge| from(edge) != to(edge)) {
        unfollowed.entry(from(edge)).or_default().push(edge);
    }
    for root in edges.iter().map(from) {
        let mut path: Vec<&E> = Vec::new();
        let mut on_path = BTreeSet::from([root]);
        while !on_path.is_empty() {
            let tip = path.last().map_or(root, |edge| to(edge));
            if let Some(edge) = unfollowed.get_mut(&tip).and_then(Vec::pop) {
                path.push(edge);
                if !on_path.insert(to(edge)) {
                    return path.into_iter().skip_while(|step| from(step) != to(edge)).collect();
                }
            } else {
                on_path.remove(&tip);
                path.pop();
            }
        }
    }
    Vec::new()
}
