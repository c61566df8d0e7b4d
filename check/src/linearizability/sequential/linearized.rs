//! A linearizable history is sequentially consistent (Herlihy & Wing 1990, section 3.3). Its order is far easier to find:
//! real time limits the choices, and each key is searched alone.

use std::collections::{BTreeMap, BTreeSet};

use crate::finding::Budget;
use crate::history::OperationId;
use crate::linearizability::consistency::Consistency;
use crate::linearizability::erased::{Erased, Operation};
use crate::linearizability::{Judged, PartAnswer, judge, parts};
use crate::pool::PooledMap;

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

#[derive(Default)]
struct Neighbours {
    unplaced_predecessors: usize,
    successors: Vec<OperationId>,
}

/// Sorts topologically. The orders of keys and processes can contradict each other only if entries have equal times.
fn merge(orders: &[Vec<OperationId>]) -> Option<Vec<OperationId>> {
    let mut graph = BTreeMap::new();
    graph.extend(orders.iter().flatten().map(|&id| (id, Neighbours::default())));
    for pair in orders.iter().flat_map(|order| order.windows(2)) {
        graph.entry(pair[0]).or_default().successors.push(pair[1]);
        graph.entry(pair[1]).or_default().unplaced_predecessors += 1;
    }

    let mut ready: Vec<_> =
        graph.keys().copied().filter(|id| graph[id].unplaced_predecessors == 0).collect();
    let mut merged = Vec::new();
    while let Some(id) = ready.pop() {
        merged.push(id);
        for successor in graph.remove(&id)?.successors {
            let neighbours = graph.get_mut(&successor)?;
            neighbours.unplaced_predecessors -= 1;
            if neighbours.unplaced_predecessors == 0 {
                ready.push(successor);
            }
        }
    }
    graph.is_empty().then_some(merged)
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
