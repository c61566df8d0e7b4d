//! Rules that say what must never happen, in the language of breakpoints.
//!
//! A rule becomes an ordinary monitor, so every search checks it. The question whether something can happen is a search for a run
//! that violates only such a rule.

mod fields;
mod given;
mod mistakes;
mod monitor;
mod names;
mod problem;
mod symmetry;
mod values;

use serde::{Deserialize, Serialize};

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::{Comparison, Expr, Literal, Members, Path, PredicateError, Who};
use orrery_sim::{Monitor, Panel, Predicate, Vocabulary, World};

use crate::run::checks::state_checks::Joined;
use crate::run::protocol::definition::Definition;
use crate::run::spec::RunSpec;
use crate::run::spec::case::CaseError;
use crate::run::spec::motif::{self, Motif};
use crate::run::verdict::report::Report;

pub(crate) use given::words_in;
#[doc(hidden)]
pub use mistakes::{Mistake, operation_answered};
use monitor::NeverMonitor;
pub(crate) use monitor::why_unexplorable;

/// The most events of a run that looks for mistyped fields.
const SAMPLE_EVENTS: u64 = 20_000;

/// The rule that a [`Motif`] never occurs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Never {
    text: String,
    /// The state after this event is the first that counts.
    from: u64,
}

impl Never {
    /// Parses a rule for a protocol with these names, and a run with so many nodes and clients.
    ///
    /// # Errors
    /// What is wrong with the text, where, and how to correct it.
    pub fn parse(
        text: &str,
        vocabulary: Option<&Vocabulary>,
        nodes: u32,
        clients: u32,
    ) -> Result<Self, PredicateError> {
        let motif = Motif::parse_in(text, vocabulary)?;
        for (step, part) in motif.steps().iter().zip(motif::parts(text)) {
            for name in step.names() {
                let (message, help) = match &name.who {
                    Who::Node(node) if !(1..=nodes).contains(&node.0) => {
                        (format!("there is no {node}"), format!("the nodes are n1 to n{nodes}"))
                    }
                    Who::Client(client) if client.0 > clients => {
                        (format!("there is no {client}"), "raise `clients.count`".into())
                    }
                    Who::ItemNode(item) => (
                        format!("`{item}` belongs to a plan, which searches replace"),
                        "name a node or a role".into(),
                    ),
                    _ => continue,
                };
                let span = part.start + name.span.start..part.start + name.span.end;
                return Err(PredicateError { message, help: Some(help), span });
            }
        }
        let steps: Vec<&str> = motif.steps().iter().map(|step| step.text().trim()).collect();
        Ok(Self { text: steps.join(" then "), from: 0 })
    }

    /// The rule for the state after `event` and all that follows. A scenario file cannot say this.
    #[doc(hidden)]
    #[must_use]
    pub fn starting_at(self, event: u64) -> Self {
        Self { from: event, ..self }
    }

    /// What must not happen.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Its name in reports, such as `never note Elected on n1`.
    pub fn name(&self) -> String {
        format!("never {}", self.text)
    }

    /// Whether this rule has failed the run of `report`.
    pub fn is_violated_in(&self, report: &Report) -> bool {
        report.finding().is_some_and(|failure| failure.rule == self.name())
    }

    /// Its predicates, in order.
    pub(crate) fn steps(&self) -> Vec<Predicate> {
        Motif::parse(&self.text).map(|motif| motif.steps().to_vec()).unwrap_or_default()
    }

    pub(crate) fn reads_events(&self) -> bool {
        Motif::parse(&self.text)
            .is_ok_and(|motif| motif.steps().iter().any(|step| step.event.is_some()))
    }
}

/// Adds the monitors for the rules of `spec` to the others. `world` has had no event.
pub(crate) fn add(
    others: Box<dyn Panel>,
    definition: &dyn Definition,
    spec: &RunSpec,
    world: &World<AnyNode>,
) -> Result<Box<dyn Panel>, CaseError> {
    let mut monitors: Vec<Box<dyn Monitor<AnyNode>>> = vec![];
    for rule in &spec.checks.never {
        let error = |problem| CaseError(format!("{problem} (in `{}`)", rule.text));
        let mut monitor = NeverMonitor::new(rule, spec.nodes).map_err(error)?;
        if definition.vocabulary().is_none() {
            monitor.watch_names();
        }
        // A program or a new version may show a field only later.
        if definition.node_kind().has_typed_state()
            && spec.new_version.is_none()
            && let Some(started) = fields::started(monitor.fields(), world)
        {
            fields::validate(monitor.fields(), &started).map_err(error)?;
            if monitor.fields().iter().any(|field| field.reads_text_of_column(&started)) {
                monitor.distinguish_all(spec.nodes);
            }
        }
        monitors.push(Box::new(monitor));
    }
    Ok(if monitors.is_empty() { others } else { Box::new(Joined::new(others, monitors)) })
}

/// The condition of a predicate with all its parts.
pub(crate) fn expressions(predicate: &Predicate) -> Vec<&Expr> {
    let mut all: Vec<&Expr> = predicate.condition.iter().collect();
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

pub(crate) fn paths(predicate: &Predicate) -> impl Iterator<Item = &Path> {
    expressions(predicate).into_iter().filter_map(|expr| match expr {
        Expr::Path(path) | Expr::Len(path) | Expr::In(_, Members::Of(path)) => Some(path),
        _ => None,
    })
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
