//! What a condition expects of the values that it reads.

use orrery_sim::Predicate;
use orrery_sim::predicate::{Comparison, Expr, Fold, Literal, Members, Path};

use super::expressions;
use super::problem::Problem;

/// What a condition expects of a value.
pub(super) enum Expected {
    Text(Comparison, String),
    Length,
    Number,
    Truth,
}

/// A text that is compared with a count, a length or a maximum.
pub(super) fn number_as_text(predicate: &Predicate) -> Option<Problem> {
    expressions(predicate).into_iter().find_map(|expr| {
        let Expr::Compare(left, _, right) = expr else { return None };
        let ((Expr::Fold(..) | Expr::Len(_), Expr::Literal(Literal::Text(text)))
        | (Expr::Literal(Literal::Text(text)), Expr::Fold(..) | Expr::Len(_))) =
            (&**left, &**right)
        else {
            return None;
        };
        let problem = Problem::new(format!("the text {text:?} is compared with a number"));
        Some(
            problem
                .replacing(format!("{text:?}"), text.parse::<i128>().is_ok().then(|| text.clone())),
        )
    })
}

pub(super) fn expectations(predicate: &Predicate) -> Vec<(&Path, Expected)> {
    let mut all = vec![];
    let mut conditions: Vec<&Expr> = predicate.condition.iter().collect();
    let mut numbers: Vec<&Expr> = vec![];
    for expr in expressions(predicate) {
        match expr {
            Expr::Fold(Fold::Max | Fold::Min, inner) => numbers.push(inner),
            Expr::Sum(first, rest) => {
                numbers.push(first);
                numbers.extend(rest.iter().map(|(_, part)| part));
            }
            Expr::Len(path) => all.push((path, Expected::Length)),
            Expr::Not(inner) | Expr::Fold(Fold::Any | Fold::All | Fold::Count, inner) => {
                conditions.push(inner);
            }
            Expr::And(parts) | Expr::Or(parts) => conditions.extend(parts),
            Expr::Compare(left, comparison, right) => {
                if let (Expr::Path(path), Expr::Literal(Literal::Text(text)))
                | (Expr::Literal(Literal::Text(text)), Expr::Path(path)) = (&**left, &**right)
                {
                    all.push((path, Expected::Text(*comparison, text.clone())));
                }
            }
            Expr::In(member, Members::Listed(values)) => {
                for value in values {
                    if let (Expr::Path(path), Literal::Text(text)) = (&**member, value) {
                        all.push((path, Expected::Text(Comparison::Equal, text.clone())));
                    }
                }
            }
            _ => {}
        }
    }
    for number in numbers {
        if let Expr::Path(path) = number {
            all.push((path, Expected::Number));
        }
    }
    for condition in conditions {
        if let Expr::Path(path) = condition {
            all.push((path, Expected::Truth));
        }
    }
    all
}
