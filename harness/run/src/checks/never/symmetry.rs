//! The nodes that a motif may tell apart from the others. An exploration must not exchange their names.
//!
//! Fields have no declared types, and an id compares as its number. So any field may hold a node.

use orrery_sim::predicate::{Comparison, Expr, Fold, LEADER, Literal, Members, Root, Step, Who};
use orrery_sim::{NodeId, Predicate};

use super::{expressions, paths};
use crate::spec::motif::Motif;

pub(super) fn distinguished(motif: &Motif, nodes: u32) -> Vec<NodeId> {
    let is_distinguished =
        |node: &NodeId| motif.steps().iter().any(|step| distinguishes(step, *node));
    NodeId::all(nodes).filter(is_distinguished).collect()
}

fn distinguishes(predicate: &Predicate, node: NodeId) -> bool {
    // A role selects the lowest id on a tie.
    let selects_by_role = paths(predicate)
        .any(|path| matches!(path.root, Root::Node(Who::Role(_))))
        || predicate.names().iter().any(|name| name.who == Who::Role(LEADER.into()));
    let mut steps = paths(predicate).flat_map(|path| &path.steps);
    selects_by_role
        || predicate.nodes().any(|(named, _)| named == node)
        || steps.any(|step| match step {
            Step::Index(key) => can_equal(key, node),
            Step::Field(key) => number_in(key) == Some(node.0.into()),
        })
        || expressions(predicate).into_iter().any(|expr| depends_on_number(expr, node))
}

fn depends_on_number(expr: &Expr, node: NodeId) -> bool {
    let is_path = |expr: &Expr| matches!(expr, Expr::Path(_));
    match expr {
        Expr::Compare(_, Comparison::Contains, _) => true,
        Expr::Compare(left, comparison, right) => {
            let is_equality = matches!(comparison, Comparison::Equal | Comparison::NotEqual);
            match (&**left, &**right) {
                (Expr::Path(_), Expr::Literal(value)) | (Expr::Literal(value), Expr::Path(_)) => {
                    if is_equality {
                        can_equal(value, node)
                    } else {
                        number(value) >= Some(node.0.into())
                    }
                }
                (Expr::Path(_), Expr::Path(_)) => !is_equality,
                _ => is_path(left) || is_path(right),
            }
        }
        Expr::In(_, Members::Listed(values)) => values.iter().any(|value| can_equal(value, node)),
        Expr::In(member, Members::Of(_)) => match &**member {
            Expr::Literal(value) => can_equal(value, node),
            other => !is_path(other),
        },
        Expr::Sum(first, rest) => is_path(first) || rest.iter().any(|(_, part)| is_path(part)),
        Expr::Fold(Fold::Max | Fold::Min, inner) => is_path(inner),
        _ => false,
    }
}

fn can_equal(value: &Literal, node: NodeId) -> bool {
    number(value) == Some(node.0.into())
}

fn number(value: &Literal) -> Option<i128> {
    match value {
        Literal::Int(number) => Some(*number),
        Literal::Id(_, number) => Some((*number).into()),
        Literal::Text(text) => number_in(text),
        _ => None,
    }
}

/// The number of a node's name, the node of a ballot, or the whole part of a fraction.
fn number_in(text: &str) -> Option<i128> {
    let digits = text.split_once(".n").map_or(text.trim_start_matches('n'), |(_, node)| node);
    digits.split('.').next()?.parse().ok()
}
