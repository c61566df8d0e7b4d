//! A linearizable history is sequentially consistent (Herlihy & Wing 1990, section 3.3). Its order is far easier to find:
//! real time limits the choices, and each key is searched alone.

use std::collections::BTreeSet;

use crate::finding::Budget;
use crate::history::OperationId;
use crate::linearizability::consistency::Consistency;
use crate::linearizability::erased::{Erased, Operation};
use crate::linearizability::{Judged, PartAnswer, judge, parts};
use crate::pool::PooledMap;
use crate::sorting;

/// Returns one order of all operations, if each key is found to be linearizable.
pub(super) fn order(
    operations: &[Operation],
    model: &dyn Erased,
    budget: Budget,
) -> Option<Judged> {
    let mut orders = Vec::new();
    let mut steps = 0;
    for part in parts::by_key(operations, model) {
        let judged = judge(model, &part, Consistency::Linearizable, budget);
        let PartAnswer::Order(order) = judged.answer else { return None };
        orders.push(order);
        steps += judged.steps;
    }

    let mut placed = BTreeSet::<OperationId>::new();
    placed.extend(orders.iter().flatten());
    let mut processes = PooledMap::new();
    for operation in operations.iter().filter(|operation| placed.contains(&operation.id)) {
        processes.get_or_insert_with(operation.process, Vec::new).push(operation.id);
    }
    orders.extend(std::iter::from_fn(|| processes.pop_first()));
    Some(Judged { answer: PartAnswer::Order(merge(&orders)?), steps })
}

#[derive(Clone, Default)]
struct Neighbours {
    unplaced_predecessors: usize,
    successors: Vec<usize>,
}

/// Sorts topologically. The orders of keys and processes can contradict each other only if entries have equal times.
fn merge(orders: &[Vec<OperationId>]) -> Option<Vec<OperationId>> {
    let ids = sorting::distinct(orders.iter().flatten().copied());
    let place = |id: &OperationId| ids.binary_search(id).expect("every id is listed");
    let mut graph = vec![Neighbours::default(); ids.len()];
    for pair in orders.iter().flat_map(|order| order.windows(2)) {
        let first = place(&pair[0]);
        let second = place(&pair[1]);
        graph[first].successors.push(second);
        graph[second].unplaced_predecessors += 1;
    }

    let mut ready: Vec<_> =
        (0..ids.len()).filter(|&at| graph[at].unplaced_predecessors == 0).collect();
    let mut merged = Vec::new();
    while let Some(at) = ready.pop() {
        merged.push(ids[at]);
        for successor in std::mem::take(&mut graph[at].successors) {
            let neighbours = &mut graph[successor];
            neighbours.unplaced_predecessors -= 1;
            if neighbours.unplaced_predecessors == 0 {
                ready.push(successor);
            }
        }
    }
    (merged.len() == ids.len()).then_some(merged)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_are_merged_unless_they_form_a_cycle() {
        let [a, b, c, d] = [1, 2, 3, 4].map(OperationId);
        let mut orders = vec![vec![d, a], vec![c, b], vec![a, c]];
        assert_eq!(merge(&orders), Some(vec![d, a, c, b]));
        orders.push(vec![b, d]);
        assert_eq!(merge(&orders), None);
    }
}
