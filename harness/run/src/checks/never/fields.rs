//! Notices mistyped fields. Every comparison with a missing field is false, so its rule would always hold.

use serde::Serialize;

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::{
    Comparison, EventKind, EventPattern, Expr, Fold, Literal, Path, Root, Step, column_name,
    nearest_names,
};
use orrery_sim::suggest::closest;
use orrery_sim::world::facts;
use orrery_sim::{Node, Predicate, SimTime, Value, World};

use super::problem::{Problem, near};
use super::{compared_texts, expressions, parts, path_of, paths};
use crate::support::panics;

const STATE: &str = "the nodes' state";

/// A field that a predicate reads.
pub(crate) struct Field {
    /// The event whose payload has it; `None` for the state of nodes.
    event: Option<EventPattern>,
    steps: Vec<Step>,
    /// If present, the evidence is about this text, which is compared with the field and may name a variant.
    text: Option<String>,
    /// Whether it is a bare word after a comparison, and so may be a text without quotes.
    may_be_text: bool,
    /// Whether its absence can make the predicate true, as in `not term > 1` and in `count(term > 1) = 0`.
    pub(super) is_negated: bool,
}

/// What values have shown about a field. A later variant outweighs an earlier one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum Evidence {
    /// Nothing: its event has not happened, or it lies behind a null.
    Unseen,
    /// A value lacks it, but another variant of that value may have it.
    Absent(#[serde(skip)] Problem),
    /// The type of a node lacks it, but its figure may get such a column later.
    Unshown(#[serde(skip)] Problem),
    /// The type of a value lacks it.
    Wrong(#[serde(skip)] Problem),
    Found,
}

impl Evidence {
    pub(crate) const fn problem(&self) -> Option<&Problem> {
        match self {
            Self::Absent(problem) | Self::Unshown(problem) | Self::Wrong(problem) => Some(problem),
            Self::Unseen | Self::Found => None,
        }
    }
}

impl Field {
    pub(crate) fn all(predicate: &Predicate) -> Vec<Self> {
        let mut uses: Vec<_> = paths(predicate).map(|path| (path, None)).collect();
        for (path, comparison, text) in compared_texts(predicate) {
            if comparison != Comparison::Contains {
                uses.push((path, Some(text)));
            }
        }
        uses.retain(|(path, _)| !is_built_in(path, predicate));
        let negated = negated_paths(predicate);
        let field = |(path, text): (&Path, Option<&str>)| Self {
            event: if path.root == Root::Payload { predicate.event.clone() } else { None },
            steps: path.steps.clone(),
            text: text.map(String::from),
            may_be_text: may_be_text(path, predicate),
            is_negated: negated.contains(&path),
        };
        uses.into_iter().map(field).collect()
    }

    /// Whether the evidence is about the field itself, and not about a text that is compared with it.
    pub(super) const fn is_name(&self) -> bool {
        self.text.is_none()
    }

    /// What the last event and its node show, beyond what is `known`.
    pub(crate) fn evidence(&self, world: &World<AnyNode>, known: &Evidence) -> Evidence {
        let Some(event) = &self.event else {
            let node = world.last().handled_by.and_then(|id| world.node(id));
            return node.map_or(Evidence::Unseen, |node| self.in_state(node, known));
        };
        let mut all = vec![];
        facts(world, &mut |fact| {
            if fact.kind != event.kind || event.name.as_ref().is_some_and(|name| name != fact.name)
            {
                return;
            }
            // The payload of `become` is only the former role.
            let fields = if fact.kind == EventKind::Become { None } else { fact.payload };
            let Some(payload) = fields else {
                let word = fact.kind.word();
                let problem = format!("`{word}` has no fields: write `node.FIELD` for its node");
                return all.push(Evidence::Wrong(Problem::new(problem)));
            };
            let has_one_variant = event.name.is_some()
                && !matches!(event.kind, EventKind::Write | EventKind::Complete);
            all.push(self.in_value(&payload(), format!("`{}`", fact.name), has_one_variant));
        });
        all.into_iter().max().unwrap_or(Evidence::Unseen)
    }

    fn in_state(&self, node: &AnyNode, known: &Evidence) -> Evidence {
        let is_read =
            |name: &str| matches!(self.steps.first(), Some(Step::Field(first)) if first == name);
        let mut state = Value::of_declared_fields(node, &is_read);
        if self.reads_column(node, &state) {
            return Evidence::Found;
        }
        if !names(&state).into_iter().any(is_read) {
            // The whole state is costly, and only serves to tell the problem once.
            let has_one_form = matches!(state, Value::Struct(..));
            if has_one_form && (self.text.is_some() || matches!(known, Evidence::Unshown(_))) {
                return Evidence::Unseen;
            }
            state = Value::of_declared_fields(node, &|_| true);
            if let ([step @ Step::Field(name)], None) = (&self.steps[..], &self.text)
                && state.kind() != Some(name)
                && let Some(columns) = columns(node)
            {
                let columns: Vec<&str> = columns.iter().map(|(name, _)| name.as_str()).collect();
                let problem = self.lack(STATE, step, &state, &columns);
                return if has_one_form {
                    Evidence::Unshown(problem)
                } else {
                    Evidence::Absent(problem)
                };
            }
        }
        if state == Value::Null {
            return Evidence::Absent(Problem::new("the nodes show no state"));
        }
        self.in_value(&state, STATE.into(), false)
    }

    /// Whether a predicate reads a column in place of the field.
    fn reads_column(&self, node: &AnyNode, state: &Value) -> bool {
        let [Step::Field(name)] = &self.steps[..] else { return false };
        match (state.field(name), &self.text) {
            (None, _) | (Some(Value::List(_) | Value::Map(_) | Value::Struct(..)), Some(_)) => {
                columns(node).into_iter().flatten().any(|(column, _)| column == *name)
            }
            _ => false,
        }
    }

    /// Whether a text is compared with a column. A cell may name or order nodes in any way.
    pub(super) fn reads_text_of_column(&self, started: &World<AnyNode>) -> bool {
        let (None, [Step::Field(name)], Some(_)) = (&self.event, &self.steps[..], &self.text)
        else {
            return false;
        };
        started.up().any(|(_, node)| {
            let state = Value::of_declared_fields(node, &|field| field == name);
            self.reads_column(node, &state)
                || (state.field(name).is_none() && columns(node).is_some())
        })
    }

    /// Whether the name is a slip for one that `node` has. A longer or shorter name may be a column that appears later.
    fn is_slip(&self, node: &AnyNode) -> bool {
        let [Step::Field(name)] = &self.steps[..] else { return false };
        let state = Value::of_declared_fields(node, &|_| true);
        let columns = columns(node).unwrap_or_default();
        let known = columns.iter().map(|(column, _)| column.as_str()).chain(names(&state));
        name.len() > 2
            && closest(name, known).is_some_and(|near| {
                near.get(..1) == name.get(..1) && !near.starts_with(name) && !name.starts_with(near)
            })
    }

    fn lack(&self, owner: &str, step: &Step, value: &Value, columns: &[&str]) -> Problem {
        let mut known = columns.to_vec();
        known.extend(names(value).into_iter().filter(|name| !columns.contains(name)));
        let Step::Field(name) = step else {
            return Problem::new(format!("{owner} is no list or map: {}", listed("", &known)));
        };
        let holds_it = |outer: &&str| value.field(outer).is_some_and(|it| it.field(name).is_some());
        let meant = if self.may_be_text && matches!(name.as_str(), "none" | "nil" | "nothing") {
            Some("null".into())
        } else if let Some(outer) = names(value).into_iter().find(holds_it) {
            Some(format!("{outer}.{name}"))
        } else if let Some(near) = near(name, &known) {
            Some(near.into())
        } else {
            self.may_be_text.then(|| format!("{name:?}"))
        };
        Problem::new(format!("{owner} has no field `{name}`: {}", listed(name, &known)))
            .replacing(name, meant)
    }

    fn in_value(&self, mut value: &Value, mut owner: String, has_one_variant: bool) -> Evidence {
        let mut is_certain = true;
        for (depth, step) in self.steps.iter().enumerate() {
            if matches!(value, Value::Variant(..) | Value::Map(_)) {
                is_certain &= depth == 0 && has_one_variant;
            }
            let next = match (value, step) {
                (Value::Null, _) => None,
                (_, Step::Field(_)) if let Some(part) = step.taken_in(value) => Some(part),
                (_, Step::Index(key))
                    if matches!(content(value), Value::List(_))
                        && !matches!(key, Literal::Int(_)) =>
                {
                    let problem =
                        format!("{owner} is a list: write a position from 0, not `{key}`");
                    return Evidence::Wrong(Problem::new(problem));
                }
                // Any element shows the type.
                (_, Step::Index(_)) if let Value::List(items) = content(value) => items.last(),
                (_, Step::Index(_)) if let Value::Map(pairs) = content(value) => {
                    pairs.last().map(|(_, item)| item)
                }
                _ if self.text.is_some() => None,
                _ if is_certain => return Evidence::Wrong(self.lack(&owner, step, value, &[])),
                _ => return Evidence::Absent(self.lack(&owner, step, value, &[])),
            };
            let Some(next) = next else { return Evidence::Unseen };
            value = next;
            if let Step::Field(name) = step {
                owner = format!("`{name}`");
            }
        }
        self.text.as_ref().map_or(Evidence::Found, |text| as_variant(&owner, value, text))
    }
}

/// The paths below a `not` or a `count`.
fn negated_paths(predicate: &Predicate) -> Vec<&Path> {
    let mut negated = vec![];
    for expr in expressions(predicate) {
        if let Expr::Not(inner) | Expr::Fold(Fold::Count, inner) = expr {
            negated.extend(parts(inner).into_iter().filter_map(path_of));
        }
    }
    negated
}

fn may_be_text(path: &Path, predicate: &Predicate) -> bool {
    let ends_with_it = |expr: &Expr| match expr {
        Expr::Compare(_, _, right) => matches!(&**right, Expr::Path(it) if it == path),
        _ => false,
    };
    matches!(path.root, Root::Payload | Root::Each)
        && path.steps.len() == 1
        && expressions(predicate).into_iter().any(ends_with_it)
}

/// Whether the language itself gives the path a value.
fn is_built_in(path: &Path, predicate: &Predicate) -> bool {
    let is_output = predicate.event.as_ref().is_some_and(|event| event.kind == EventKind::Complete);
    match (&path.root, &path.steps[..]) {
        (Root::Payload, [Step::Field(name), ..]) => is_output && name == "value",
        (Root::Payload, _) => false,
        (_, [Step::Field(name)]) => matches!(name.as_str(), "role" | "up" | "id"),
        (_, steps) => steps.is_empty(),
    }
}

/// Whether `text` is spelt as the name of a variant is, if the field has one as its value.
fn as_variant(owner: &str, value: &Value, text: &str) -> Evidence {
    match value {
        Value::Null => Evidence::Unseen,
        Value::Variant(name, _) if *name != text => {
            let problem =
                Problem::new(format!("{owner} was never {text:?}: did you mean {name:?}?"))
                    .replacing(format!("{text:?}"), Some(format!("{name:?}")));
            if name.eq_ignore_ascii_case(text) {
                Evidence::Wrong(problem)
            } else if closest(text, [*name]).is_some() {
                Evidence::Absent(problem)
            } else {
                Evidence::Unseen
            }
        }
        _ => Evidence::Found,
    }
}

pub(super) fn content(value: &Value) -> &Value {
    if let Value::Variant(_, inner) = value { content(inner) } else { value }
}

fn names(value: &Value) -> Vec<&str> {
    match content(value) {
        Value::Struct(_, fields) => fields.iter().map(|(name, _)| *name).collect(),
        Value::Map(pairs) => pairs
            .iter()
            .filter_map(
                |(key, _)| if let Value::Text(name) = key { Some(name.as_str()) } else { None },
            )
            .collect(),
        _ => vec![],
    }
}

/// The name and the text of each of a node's cells; `None` if it has no sketch.
pub(super) fn columns(node: &AnyNode) -> Option<Vec<(String, String)>> {
    let columns = panics::catch(|| node.sketch()).ok()??.columns.into_iter();
    Some(columns.map(|(heading, cell)| (column_name(&heading), cell.text)).collect())
}

fn listed(word: &str, names: &[&str]) -> String {
    if names.is_empty() {
        "it has no fields".into()
    } else {
        format!("its fields are {}", nearest_names(word, names))
    }
}

/// A copy of `world` whose nodes have started, if one of `fields` belongs to their state.
pub(super) fn started(fields: &[Field], world: &World<AnyNode>) -> Option<World<AnyNode>> {
    if fields.iter().all(|field| field.event.is_some()) {
        return None;
    }
    let mut started = world.clone();
    while started.up().count() < world.node_count() as usize {
        // The run itself reports a start that fails.
        let has_stepped = panics::catch(|| matches!(started.step(SimTime::ZERO), Ok(Some(_))));
        if has_stepped != Ok(true) || started.events() > 2 * u64::from(world.node_count()) {
            return None;
        }
    }
    Some(started)
}

/// Refuses a field of the state that the nodes cannot have, as they show once they have started.
pub(super) fn validate(fields: &[Field], started: &World<AnyNode>) -> Result<(), String> {
    let nodes = || started.up().map(|(_, node)| node);
    for field in fields.iter().filter(|field| field.event.is_none()) {
        match nodes().map(|node| field.in_state(node, &Evidence::Unseen)).max() {
            Some(Evidence::Wrong(problem)) => return Err(problem.text),
            Some(Evidence::Unshown(problem)) if nodes().any(|node| field.is_slip(node)) => {
                return Err(problem.text);
            }
            _ => {}
        }
    }
    Ok(())
}
