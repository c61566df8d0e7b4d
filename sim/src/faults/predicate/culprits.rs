//! Finds the nodes and values that keep a condition false.

use std::cmp::Ordering;

use super::Predicate;
use super::datum::value_at;
use super::eval::{Evaluation, Scope, is_in_run};
use super::expr::{Comparison, Expr, Fold, Members, NodeField, Path, Root, Sign};
use super::order::{is_same, order};
use super::pattern::Who;
use super::print::field_name;
use crate::support::id::NodeId;
use crate::support::value::Value;

/// A part of the world's state that keeps a condition false.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Culprit {
    /// A field as the condition writes it, with its value if the node has the field.
    Field(NodeId, String, Option<Value>),
    /// The node is up.
    Up(NodeId),
    /// The node is down.
    Down(NodeId),
    /// No live node has this role.
    Vacant(String),
}

impl Culprit {
    /// The node that it is about.
    pub const fn node(&self) -> Option<NodeId> {
        match self {
            Self::Field(node, ..) | Self::Up(node) | Self::Down(node) => Some(*node),
            Self::Vacant(_) => None,
        }
    }
}

impl Predicate {
    /// What keeps the condition false, in the order of its text and with repetitions. Empty if the predicate has an event, or holds.
    #[doc(hidden)]
    pub fn culprits(&self, scope: &dyn Scope) -> Vec<Culprit> {
        let (None, Some(condition)) = (&self.event, &self.condition) else { return vec![] };
        let evaluation = Evaluation::new(condition, scope, None);
        let mut search = Search { evaluation: &evaluation, scope, found: vec![] };
        if !evaluation.is_true(condition, None) {
            search.explain(condition, None, true);
        }
        search.found
    }
}

struct Search<'s> {
    evaluation: &'s Evaluation<'s>,
    scope: &'s dyn Scope,
    found: Vec<Culprit>,
}

impl Search<'_> {
    /// Adds what gives `expr` its present value. `is_low` says whether a number is too low or too high; conditions ignore it.
    fn explain(&mut self, expr: &Expr, each: Option<NodeId>, is_low: bool) {
        let evaluation = self.evaluation;
        match expr {
            Expr::Literal(_) => {}
            Expr::Path(path) => self.path(path, each),
            Expr::Len(path) => {
                match (self.node_of(path, each), evaluation.datum(expr, each).integer()) {
                    (Some(node), Some(length)) => {
                        let field = format!("len({})", field_name(path));
                        self.found.push(Culprit::Field(node, field, Some(Value::Int(length))));
                    }
                    _ => self.path(path, each),
                }
            }
            Expr::Not(inner) => self.explain(inner, each, is_low),
            Expr::And(parts) | Expr::Or(parts) => {
                let truth = evaluation.is_true(expr, each);
                for part in parts.iter().filter(|part| evaluation.is_true(part, each) == truth) {
                    self.explain(part, each, is_low);
                }
            }
            Expr::Compare(left, comparison, right) => {
                let is_low =
                    match order(evaluation.datum(left, each), evaluation.datum(right, each)) {
                        Some(Ordering::Less) | None => true,
                        Some(Ordering::Greater) => false,
                        Some(Ordering::Equal) => {
                            matches!(comparison, Comparison::Greater | Comparison::LessOrEqual)
                        }
                    };
                self.explain(left, each, is_low);
                self.explain(right, each, !is_low);
            }
            Expr::In(value, members) => {
                self.explain(value, each, true);
                if let Members::Of(path) = members {
                    self.path(path, each);
                }
            }
            Expr::Sum(first, rest) => {
                self.explain(first, each, is_low);
                for (sign, part) in rest {
                    self.explain(part, each, is_low == (*sign == Sign::Plus));
                }
            }
            Expr::Fold(fold, inner) => {
                for node in self.deciding_nodes(expr, *fold, inner, is_low) {
                    if self.scope.is_up(node) {
                        self.explain(inner, Some(node), is_low);
                    } else {
                        self.found.push(Culprit::Down(node));
                    }
                }
            }
        }
    }

    /// The nodes that give the fold `whole` its value.
    fn deciding_nodes(&self, whole: &Expr, fold: Fold, inner: &Expr, is_low: bool) -> Vec<NodeId> {
        let evaluation = self.evaluation;
        let all = || NodeId::all(self.scope.node_count());
        let counts =
            |node: &NodeId| self.scope.is_up(*node) && evaluation.is_true(inner, Some(*node));
        let nodes: Vec<NodeId> = match fold {
            Fold::Count if is_low => all().filter(|node| !counts(node)).collect(),
            Fold::All if !evaluation.is_true(whole, None) => {
                evaluation.live().filter(|node| !counts(node)).collect()
            }
            Fold::Count | Fold::Any | Fold::All => all().filter(counts).collect(),
            Fold::Max | Fold::Min => {
                let best = evaluation.datum(whole, None);
                let holders = evaluation
                    .live()
                    .filter(|node| is_same(evaluation.datum(inner, Some(*node)).content(), best));
                // One node shows the maximum. More would crowd out those that lag behind it.
                if fold == Fold::Max { holders.take(1).collect() } else { holders.collect() }
            }
        };
        // If no node stands out, as in an `any` that is false, each of them could change the value.
        if nodes.is_empty() { all().collect() } else { nodes }
    }

    fn node_of(&self, path: &Path, each: Option<NodeId>) -> Option<NodeId> {
        match &path.root {
            Root::Each => each,
            Root::Node(who) => {
                who.node(None, self.scope).filter(|node| is_in_run(*node, self.scope))
            }
            _ => None,
        }
    }

    fn path(&mut self, path: &Path, each: Option<NodeId>) {
        let role = if let Root::Node(Who::Role(role)) = &path.root { Some(role) } else { None };
        let Some(node) = self.node_of(path, each) else {
            self.found.extend(role.cloned().map(Culprit::Vacant));
            return;
        };
        let common = if path.steps.is_empty() { Some(NodeField::Id) } else { path.node_field() };
        let culprit = match common {
            // An id can change only if a role selects the node.
            Some(NodeField::Id) if role.is_none() => return,
            _ if !self.scope.is_up(node) => Culprit::Down(node),
            Some(NodeField::Up) => Culprit::Up(node),
            Some(NodeField::Id | NodeField::Role) => {
                Culprit::Field(node, "role".into(), Some(Value::Text(self.scope.role(node).into())))
            }
            None => {
                let value = value_at(self.evaluation.state(node), &path.steps);
                let cell = || Some(Value::Text(self.evaluation.cell(node, path)?.into()));
                Culprit::Field(node, field_name(path), value.cloned().or_else(cell))
            }
        };
        self.found.push(culprit);
    }
}
