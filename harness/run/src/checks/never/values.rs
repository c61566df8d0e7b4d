//! Notices mistyped values: texts that a field never has.
//!
//! A question often asks for a value that no run has, such as `blue at 3.n2`. So a text is in order if it has the shape of a
//! value that was seen: only its numbers differ, or words that clients and parameters give.

use std::collections::BTreeSet;

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::{
    Comparison, EventKind, EventPattern, Expr, Fold, Literal, Path, Root, Step, ballot_text,
    is_number, is_same_role, nearest_names,
};
use orrery_sim::world::facts;
use orrery_sim::{Node, Predicate, Value, World};

use super::compared_texts;
use super::fields::{columns, content};
use super::given::Given;
use super::problem::{Problem, near};

/// The most different values that are kept of one field.
const KEPT: usize = 1_000;

/// A path that is compared with a text, with what runs have shown there.
pub(crate) struct Operand {
    /// The event that has the value; `None` for the state of nodes.
    event: Option<EventPattern>,
    path: Path,
    comparison: Comparison,
    text: String,
    is_confirmed: bool,
    seen: BTreeSet<String>,
}

impl Operand {
    /// The parser has checked the names of events and roles, if they are declared.
    pub(crate) fn all(predicate: &Predicate, are_names_declared: bool) -> Vec<Self> {
        let any_node =
            |event: &EventPattern| EventPattern { from: None, to: None, on: None, ..event.clone() };
        let event = predicate.event.as_ref().map(any_node);
        let mut all = vec![];
        if !are_names_declared
            && let Some(mut event) = event.clone()
            && let Some(name) = event.name.take()
        {
            let path = Path { root: Root::Name, steps: vec![] };
            all.push(Self::new(Some(event), path, Comparison::Equal, &name));
        }
        for (path, comparison, text) in compared_texts(predicate) {
            if is_number(text) {
                continue;
            }
            let is_checked = match &path.steps[..] {
                [Step::Field(name)] if name == "role" => {
                    are_names_declared && comparison != Comparison::Contains
                }
                [Step::Field(name)] => name == "up" || name == "id",
                _ => false,
            };
            if matches!(path.root, Root::Payload | Root::Name) {
                all.push(Self::new(event.clone(), path.clone(), comparison, text));
            } else if path.root.is_node() && !is_checked {
                all.push(Self::new(
                    None,
                    Path { root: Root::Each, ..path.clone() },
                    comparison,
                    text,
                ));
            }
        }
        all
    }

    fn new(event: Option<EventPattern>, path: Path, comparison: Comparison, text: &str) -> Self {
        Self {
            event,
            path,
            comparison,
            text: text.into(),
            is_confirmed: false,
            seen: BTreeSet::new(),
        }
    }

    pub(crate) const fn is_confirmed(&self) -> bool {
        self.is_confirmed
    }

    /// Looks at the last event and its node.
    pub(crate) fn observe(&mut self, world: &World<AnyNode>) {
        let steps = self.path.steps.clone();
        let Some(event) = self.event.clone() else {
            if let Some(node) = world.last().handled_by.and_then(|id| world.node(id)) {
                self.observe_node(node, &steps);
            }
            return;
        };
        facts(world, &mut |fact| {
            if fact.kind != event.kind || event.name.as_ref().is_some_and(|name| name != fact.name)
            {
                return;
            }
            if self.path.root == Root::Name {
                self.is_confirmed |=
                    fact.kind == EventKind::Become && is_same_role(fact.name, &self.text);
                return self.see_text(fact.name);
            }
            let Some(payload) = fact.payload.map(|build| build()) else { return };
            match &steps[..] {
                [Step::Field(name), rest @ ..]
                    if fact.kind == EventKind::Complete
                        && name == "value"
                        && payload.field(name).is_none() =>
                {
                    self.walk(content(&payload), rest);
                }
                _ => self.walk(&payload, &steps),
            }
        });
    }

    fn observe_node(&mut self, node: &AnyNode, steps: &[Step]) {
        let [Step::Field(name), rest @ ..] = steps else { return };
        if name == "role" && rest.is_empty() {
            self.is_confirmed |= is_same_role(node.role(), &self.text);
            return self.see_text(node.role());
        }
        let state = Value::of_declared_fields(node, &|field| field == name);
        self.walk(&state, steps);
        let reads_column = match state.field(name) {
            None => true,
            Some(Value::List(_) | Value::Map(_) | Value::Struct(..)) => {
                self.comparison != Comparison::Contains
            }
            _ => false,
        };
        if reads_column
            && rest.is_empty()
            && let Some((_, cell)) = columns(node).into_iter().flatten().find(|(it, _)| it == name)
        {
            self.see_text(&cell);
            self.is_confirmed |= self.text == "-";
        }
    }

    /// Sees the values at the end of `steps`. An index stands for all elements.
    fn walk(&mut self, value: &Value, steps: &[Step]) {
        let [step, rest @ ..] = steps else { return self.see(value) };
        let next: Vec<&Value> = match (step, content(value)) {
            (Step::Index(_), Value::List(items)) => items.iter().collect(),
            (Step::Index(_), Value::Map(pairs)) => pairs.iter().map(|(_, item)| item).collect(),
            _ => step.taken_in(value).into_iter().collect(),
        };
        for value in next {
            self.walk(value, rest);
        }
    }

    fn see(&mut self, value: &Value) {
        match value {
            Value::Null => {}
            _ if self.comparison == Comparison::Contains => self.see_text(&value.to_string()),
            Value::Id(..) => self.see_text(&value.to_string()),
            Value::Variant(name, inner) => {
                self.see_text(name);
                self.see(inner);
            }
            _ => {
                if let Value::Text(text) = value {
                    self.see_text(text);
                }
                if let Some(ballot) = ballot_text(value) {
                    self.see_text(&ballot);
                }
            }
        }
    }

    fn see_text(&mut self, seen: &str) {
        self.is_confirmed |= fits(seen, self.comparison, &self.text);
        if self.seen.len() < KEPT && seen != "-" {
            self.seen.insert(seen.into());
        }
    }

    /// Why the condition seems mistyped, if no run has confirmed it.
    pub(crate) fn problem(&self, given: &Given) -> Option<Problem> {
        let field = self.path.steps.iter().rev().find_map(|step| match step {
            Step::Field(name) => Some(name.clone()),
            Step::Index(_) => None,
        });
        let name = field.unwrap_or_else(|| {
            String::from(match self.path.root {
                Root::Name => "name",
                Root::Payload => "payload",
                _ => "id",
            })
        });
        let comparison = self.comparison;
        let text = self.text.as_str();
        let seen: Vec<&str> = self.seen.iter().map(String::as_str).collect();
        let shape = given.shape(text);
        let has_shape =
            |comparison| seen.iter().any(|it| fits(&given.shape(it), comparison, &shape));
        if has_shape(comparison) || (seen.is_empty() && given.has(text)) {
            return None;
        }
        let mut message = format!("`{name}` was never {text:?} in any run");
        if !seen.is_empty() && comparison != Comparison::Contains {
            let quoted: Vec<String> = seen.iter().map(|it| format!("{it:?}")).collect();
            let quoted: Vec<&str> = quoted.iter().map(String::as_str).collect();
            message = format!("{message}, only {}", nearest_names(&format!("{text:?}"), &quoted));
        }
        let problem = Problem::new(message);
        let quoted = format!("{text:?}");
        let near = near(text, &seen);
        Some(if matches!(text, "-" | "") {
            problem.replacing(quoted, Some("null".into()))
        } else if text.strip_prefix('n').is_some_and(|digits| digits.parse::<u32>().is_ok())
            && seen.is_empty()
        {
            problem.replacing(quoted, Some(text.into()))
        } else if self.path.root == Root::Name {
            problem.replacing(text, near.map(String::from))
        } else if near.is_none_or(|near| near.contains(' ')) && has_shape(Comparison::Contains) {
            problem.replacing(format!("= {quoted}"), Some(format!("~ {quoted}")))
        } else {
            problem.replacing(quoted, near.map(|near| format!("{near:?}")))
        })
    }

    /// A predicate that matches wherever the expected text occurs.
    pub(crate) fn witness(&self) -> Option<String> {
        let Self { comparison, text, .. } = self;
        let condition = Expr::Compare(
            Box::new(Expr::Path(self.path.clone())),
            if *comparison == Comparison::NotEqual { Comparison::Equal } else { *comparison },
            Box::new(Expr::Literal(Literal::Text(text.clone()))),
        );
        let predicate = match &self.event {
            Some(event) => Predicate::of_event(event.clone()).and(condition),
            None => Predicate::parse("true").ok()?.and(Expr::Fold(Fold::Any, Box::new(condition))),
        };
        Some(predicate.to_string())
    }
}

fn fits(seen: &str, comparison: Comparison, text: &str) -> bool {
    if comparison == Comparison::Contains { seen.contains(text) } else { seen == text }
}
