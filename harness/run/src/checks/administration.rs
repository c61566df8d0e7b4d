//! Administrative requests, such as a change of members, a transfer of the leadership or a snapshot.
//!
//! A protocol names their kinds in [`ADMINISTRATIVE`](orrery_sim::Registration::ADMINISTRATIVE), and a test or scenario adds the
//! kinds of the requests that it lists. Checkers pass over all of them.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::Value as Json;

use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::erased::AnyProtocol;
use orrery_sim::plan::Action;
use orrery_sim::random::{Domain, Randomness, StreamId};
use orrery_sim::{ClientId, NodeId, Protocol, Sequence, Value};

use crate::protocol::definition::Definition;
use crate::spec::case::{Case, CaseError};
use crate::verdict::properties::{PropertyKind, PropertyResult};

/// So many operations of a workload show which kinds it has.
const SAMPLES: u64 = 200;

type History = Sequence<HistoryEntry<AnyProtocol>>;

/// The kinds of operation that are administrative in one case.
#[derive(Clone)]
pub struct Kinds {
    /// Those of the protocol, and then the listed ones.
    all: Cow<'static, [&'static str]>,
    listed: Vec<&'static str>,
}

impl Kinds {
    /// The kinds of the protocol, and those that `case` lists.
    ///
    /// # Errors
    /// If a listed request is no operation of the protocol, or names a node that the run lacks.
    pub fn of(definition: &dyn Definition, case: &Case) -> Result<Self, CaseError> {
        let mut all = Cow::Borrowed(definition.administrative());
        let mut listed = vec![];
        for request in &case.checks.administration.requests {
            let wrong = |why| CaseError(format!("the administrative request {request}: {why}"));
            let kind = kind_of(definition, request).map_err(wrong)?;
            if kind.is_empty() {
                let why =
                    "checkers cannot tell it from other operations: make it a variant of an enum";
                return Err(wrong(why.into()));
            }
            if !listed.contains(&kind) {
                listed.push(kind);
                all.to_mut().push(kind);
            }
        }
        let kinds = Self { all, listed };
        if !kinds.listed.is_empty() {
            kinds.check_nodes(definition, case)?;
        }
        Ok(kinds)
    }

    /// Refuses a plan whose listed requests name a missing node. Shrinking could otherwise make a member of one, and stall the others.
    fn check_nodes(&self, definition: &dyn Definition, case: &Case) -> Result<(), CaseError> {
        for item in &case.plan.items {
            if let Action::Request { operation, .. } = &item.action
                && let Ok(read) = definition.operation(operation)
                && self.listed.contains(&AnyProtocol::kind(&read).name)
                && names_node_beyond(&Value::of(&read), case.nodes)
            {
                let problem = format!("the request {operation} names a node that the run lacks");
                return Err(CaseError(problem));
            }
        }
        Ok(())
    }

    /// The names of all kinds.
    pub fn all(&self) -> &[&'static str] {
        &self.all
    }

    /// Whether a request of a plan has one of these kinds.
    pub fn includes(&self, definition: &dyn Definition, request: &Json) -> bool {
        kind_of(definition, request).is_ok_and(|kind| self.all.contains(&kind))
    }

    /// The history without the listed kinds, which no model knows. Checkers skip the protocol's own kinds without such a copy.
    pub fn for_checkers<'a>(&self, history: &'a History) -> Cow<'a, History> {
        if self.listed.is_empty() {
            return Cow::Borrowed(history);
        }
        let mut passed_over = BTreeSet::new();
        let mut rest = Sequence::new();
        for entry in history {
            if self.listed_kind(entry).is_some() {
                passed_over.insert(entry.operation);
            } else if !passed_over.contains(&entry.operation) {
                rest.push(entry.clone());
            }
        }
        Cow::Owned(rest)
    }

    /// The kind of the operation that `entry` invokes, if it is listed.
    fn listed_kind(&self, entry: &HistoryEntry<AnyProtocol>) -> Option<&'static str> {
        let HistoryKind::Invoke(operation) = &entry.what else { return None };
        let kind = AnyProtocol::kind(operation).name;
        self.listed.contains(&kind).then_some(kind)
    }

    /// Each listed kind, and whether the history has such a request.
    pub fn issued(&self, history: &History) -> impl Iterator<Item = (&'static str, bool)> {
        let has = move |kind| history.iter().any(|entry| self.listed_kind(entry) == Some(kind));
        self.listed.iter().map(move |kind| (*kind, has(*kind)))
    }

    /// For each listed kind, how many requests were issued and completed. Some run of a sweep must complete one.
    pub(crate) fn results(&self, history: &History) -> Vec<PropertyResult> {
        let result_of = |kind: &&'static str| {
            let mut issued = BTreeSet::new();
            let mut completed = 0;
            for entry in history {
                if self.listed_kind(entry) == Some(*kind) {
                    issued.insert(entry.operation);
                } else if matches!(entry.what, HistoryKind::Ok(_)) {
                    completed += u64::from(issued.contains(&entry.operation));
                }
            }
            let mut result = if completed > 0 {
                PropertyKind::Operation.held(kind)
            } else {
                PropertyKind::Operation.not_checked(kind, "no such request completed")
            };
            result.counts.insert("issued".into(), issued.len() as u64);
            result.counts.insert("completed".into(), completed);
            PropertyResult { is_required: true, ..result }
        };
        self.listed.iter().map(result_of).collect()
    }
}

fn kind_of(definition: &dyn Definition, request: &Json) -> Result<&'static str, String> {
    Ok(AnyProtocol::kind(&definition.operation(request)?).name)
}

fn names_node_beyond(value: &Value, last: u32) -> bool {
    let names = |part| names_node_beyond(part, last);
    match value {
        Value::Id("NodeId", number) => *number > last.into(),
        Value::Text(text) => text.parse::<NodeId>().is_ok_and(|id| id.0 > last),
        Value::List(items) => items.iter().any(names),
        Value::Map(pairs) => pairs.iter().any(|(key, part)| names(key) || names(part)),
        Value::Struct(_, fields) => fields.iter().any(|(_, part)| names(part)),
        Value::Variant(_, content) => names(content),
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Id(..) => false,
    }
}

/// What to do about an operation that a model does not know.
pub fn advice(definition: &dyn Definition) -> &'static str {
    if definition.is_property_test() {
        "If it is administrative, such as a change of members, list it in `.administration`"
    } else {
        "If it is administrative, such as a change of members, list it in `administration.requests`"
    }
}

/// The kinds of the plan's requests that no episode issues, because the clients' workload takes their place.
fn left_out(definition: &dyn Definition, case: &Case) -> Vec<PropertyResult> {
    let generator = case.clients.workload.as_ref().map(|it| definition.generator(it));
    let (Some(Ok(generator)), Ok(kinds)) = (generator, Kinds::of(definition, case)) else {
        return vec![];
    };
    let draw = &mut Randomness::new(0).at(StreamId::new(Domain::Config, 0, 0), 0);
    let drawn = (1..=SAMPLES).filter_map(|number| generator(ClientId(1), number, draw));
    let mut known: BTreeSet<&str> = drawn.map(|it| AnyProtocol::kind(&it).name).collect();
    known.extend(kinds.all());
    let reason = format!("the plan requests it, but no episode does. {}", advice(definition));
    let mut results = vec![];
    for item in &case.plan.items {
        if let Action::Request { operation, .. } = &item.action
            && let Ok(kind) = kind_of(definition, operation)
            && known.insert(kind)
        {
            results.push(PropertyKind::Operation.not_checked(kind, &reason));
        }
    }
    results
}

impl Case {
    /// The kinds of the plan's requests that the episodes of a hunt never issue, each with the reason.
    #[doc(hidden)]
    pub fn requests_left_out(&self, definition: &dyn Definition) -> Vec<PropertyResult> {
        let configured = definition.with(&self.parameters);
        configured.map_or(vec![], |configured| left_out(&*configured, self))
    }
}
