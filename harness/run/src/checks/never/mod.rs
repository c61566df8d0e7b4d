//! Rules that say what must never happen, in the language of breakpoints.
//!
//! A rule becomes an ordinary monitor, so every search checks it. The question whether something can happen is a search for a run
//! that violates only such a rule.

pub(crate) mod fields;
pub(crate) mod given;
pub(crate) mod monitor;
mod names;
pub(crate) mod problem;
pub(crate) mod sightings;
mod symmetry;
pub(crate) mod values;

use orrery_sim::erased::AnyNode;
use orrery_sim::plan::Trigger;
use orrery_sim::predicate::{Comparison, Expr, Literal, Members, Path};
use orrery_sim::{Monitor, Panel, Predicate, World};

use crate::checks::state_checks::Joined;
use crate::protocol::definition::Definition;
use crate::spec::case::{Case, CaseError};

use fields::Field;
use monitor::NeverMonitor;

/// The most events of a run that looks for mistyped fields.
pub(crate) const SAMPLE_EVENTS: u64 = 20_000;

/// Adds the monitors for the rules of `case` to the others. `world` has had no event.
pub(crate) fn add(
    others: Box<dyn Panel>,
    definition: &dyn Definition,
    case: &Case,
    world: &World<AnyNode>,
) -> Result<Box<dyn Panel>, CaseError> {
    let mut monitors: Vec<Box<dyn Monitor<AnyNode>>> = vec![];
    for rule in &case.checks.never {
        let error = |problem| CaseError(format!("{problem} (in `{}`)", rule.text));
        let mut monitor = NeverMonitor::new(rule, case.nodes).map_err(error)?;
        if definition.vocabulary().is_none() {
            monitor.watch_names();
        }
        if has_fixed_fields(definition, case)
            && let Some(started) = fields::started(monitor.fields(), world)
        {
            fields::validate(monitor.fields(), &started).map_err(error)?;
            if monitor.fields().iter().any(|field| field.reads_text_of_column(&started)) {
                monitor.distinguish_all(case.nodes);
            }
        }
        monitors.push(Box::new(monitor));
    }
    Ok(if monitors.is_empty() { others } else { Box::new(Joined::new(others, monitors)) })
}

/// Refuses a goal or a trigger of `case` that reads a field which the nodes cannot have. `world` has had no event.
pub(crate) fn validate_goals_and_triggers(
    definition: &dyn Definition,
    case: &Case,
    world: &World<AnyNode>,
) -> Result<(), CaseError> {
    if !has_fixed_fields(definition, case) {
        return Ok(());
    }
    let goals = case.checks.goals.iter().filter_map(|goal| goal.when.as_ref());
    let mut started = None;
    for predicate in goals.chain(triggers(case)) {
        let fields = Field::all(predicate);
        if started.is_none() {
            started = fields::started(&fields, world);
        }
        if let Some(started) = &started {
            let error = |problem| CaseError(format!("{problem} (in `{predicate}`)"));
            fields::validate(&fields, started).map_err(error)?;
        }
    }
    Ok(())
}

/// The predicates at which items of the plan happen.
pub(crate) fn triggers(case: &Case) -> impl Iterator<Item = &Predicate> {
    case.plan.items.iter().filter_map(|item| match &item.trigger {
        Trigger::When(predicate) => Some(predicate),
        Trigger::At(_) | Trigger::After { .. } | Trigger::Behind(_) => None,
    })
}

/// Whether the nodes show all their fields from the start. A program or a new version may show a field only later.
fn has_fixed_fields(definition: &dyn Definition, case: &Case) -> bool {
    definition.node_kind().has_typed_state() && case.new_version.is_none()
}

/// The condition of a predicate with all its parts.
pub fn expressions(predicate: &Predicate) -> Vec<&Expr> {
    predicate.condition.as_ref().map(parts).unwrap_or_default()
}

/// An expression with all its parts.
fn parts(whole: &Expr) -> Vec<&Expr> {
    let mut all = vec![whole];
    let mut next = 0;
    while let Some(&expr) = all.get(next) {
        match expr {
            Expr::Literal(_) | Expr::Path(_) | Expr::Len(_) => {}
            Expr::Not(inner) | Expr::Fold(_, inner) | Expr::In(inner, _) => all.push(inner),
            Expr::And(parts) | Expr::Or(parts) => all.extend(parts),
            Expr::Compare(left, _, right) => all.extend([&**left, &**right]),
            Expr::Sum(first, rest) => {
                all.push(first);
                all.extend(rest.iter().map(|(_, part)| part));
            }
        }
        next += 1;
    }
    all
}

/// The paths of the fields that `predicate` reads.
pub fn paths(predicate: &Predicate) -> impl Iterator<Item = &Path> {
    expressions(predicate).into_iter().filter_map(path_of)
}

const fn path_of(expr: &Expr) -> Option<&Path> {
    match expr {
        Expr::Path(path) | Expr::Len(path) | Expr::In(_, Members::Of(path)) => Some(path),
        _ => None,
    }
}

/// Each path that is compared with a constant text, with the comparison and the text.
fn compared_texts(predicate: &Predicate) -> Vec<(&Path, Comparison, &str)> {
    let mut all = vec![];
    for expr in expressions(predicate) {
        match expr {
            Expr::Compare(left, comparison, right) => {
                if let (Expr::Path(path), Expr::Literal(Literal::Text(text)))
                | (Expr::Literal(Literal::Text(text)), Expr::Path(path)) = (&**left, &**right)
                {
                    all.push((path, *comparison, text.as_str()));
                }
            }
            Expr::In(member, Members::Listed(values)) => {
                for value in values {
                    if let (Expr::Path(path), Literal::Text(text)) = (&**member, value) {
                        all.push((path, Comparison::Equal, text.as_str()));
                    }
                }
            }
            _ => {}
        }
    }
    all
}
