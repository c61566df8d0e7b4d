//! Evaluates predicates on an event or on the state of the world.

use std::cell::OnceCell;

use super::datum::{Datum, walk, walk_output};
use super::expr::{Expr, NodeField, Path, Root, Step};
use super::pattern::{EventKind, EventPattern, Who, is_same_role};
use super::print::part_text;
use super::shortcut::scalar_at;
use super::undecided::Undecided;
use super::{LEADER, Predicate};
use crate::network::LinkSet;
use crate::support::id::{ClientId, NodeId};
use crate::support::value::Value;
use crate::support::value::parts::Part;
use crate::time::SimTime;

/// The world as predicates see it. A node that is down has no state and no role.
pub trait Scope {
    /// The time since the start of the run.
    fn now(&self) -> SimTime;
    /// The number of nodes, `n1` to `nN`. The other methods are called only for these.
    fn node_count(&self) -> u32;
    /// Whether the node is running or paused, rather than crashed or not yet started.
    fn is_up(&self, node: NodeId) -> bool;
    /// The node's role; empty if it is down.
    fn role(&self, node: NodeId) -> &str;
    /// The node's state as a tree. Called at most once per node and evaluation, and only if the predicate reads one of
    /// its fields.
    fn state(&self, node: NodeId) -> Option<Value>;
    /// Like [`state`](Self::state), but fields at the top of the tree that are not read may be left out. A node's log can
    /// be long, and a condition is evaluated after every event.
    fn fields(&self, node: NodeId, _is_read: &dyn Fn(&str) -> bool) -> Option<Value> {
        self.state(node)
    }
    /// The node's state itself, in which a number can be read without a tree.
    #[doc(hidden)]
    fn typed_state(&self, _node: NodeId) -> Option<&dyn Part> {
        None
    }
    /// The name and the text of each of the node's cells in the figure. Called at most once per node and evaluation, and
    /// only if its state does not answer. For a crash, they are those before it.
    fn columns(&self, _node: NodeId) -> Vec<(String, String)> {
        Vec::new()
    }
    /// Whether the node has a field `name` that its tree leaves out at present. No column replaces such a field.
    fn skips_field(&self, _node: NodeId, _name: &str) -> bool {
        false
    }
    /// The live node with this role and the highest term, the lowest id on a tie.
    fn node_with_role(&self, role: &str) -> Option<NodeId>;
    /// The node that the plan item `name` hit, if it has happened.
    fn item_node(&self, name: &str) -> Option<NodeId>;
    /// Whether the node belongs to a group with this name.
    fn is_in_group(&self, _node: NodeId, _name: &str) -> bool {
        false
    }
}

/// One thing that happened. One event of the queue may consist of several, such as a delivery, its sends and its notes.
#[derive(Clone, Copy)]
pub struct EventFacts<'a> {
    /// What happened.
    pub kind: EventKind,
    /// The kind of message, note, timer or operation; empty if the event has none.
    pub name: &'a str,
    /// The sender.
    pub from: Option<NodeId>,
    /// The receiver.
    pub to: Option<NodeId>,
    /// The links involved, if there are several. `from` and `to` match if one of the links does.
    pub links: &'a LinkSet,
    /// The node at which it happened: the sender of a `send`, the receiver of a `deliver`.
    pub node: Option<NodeId>,
    /// The client whose operation it is.
    pub client: Option<ClientId>,
    /// Builds the tree of the message, note, timer, operation or output. Called at most once per evaluation, and only
    /// if the event matches and the condition reads it.
    pub payload: Option<&'a dyn Fn() -> Value>,
    /// For a crash: the node's role and state before it.
    pub former: Option<Former<'a>>,
}

/// The role and state of a node before it crashed. After the crash it has neither.
#[derive(Clone, Copy)]
pub struct Former<'a> {
    /// Its role.
    pub role: &'a str,
    /// Whether the name of its role selected this node.
    pub had_role: bool,
    /// Builds the tree of its state. Called only if a condition reads it.
    pub state: &'a dyn Fn() -> Value,
}

static NO_LINKS: LinkSet = LinkSet::new();

impl<'a> EventFacts<'a> {
    /// An event of this kind and name, with all other facts unknown.
    pub fn new(kind: EventKind, name: &'a str) -> Self {
        Self {
            kind,
            name,
            from: None,
            to: None,
            links: &NO_LINKS,
            node: None,
            client: None,
            payload: None,
            former: None,
        }
    }
}

impl Predicate {
    /// Whether the predicate has an event and `facts` match it. The caller, or [`Occurrences`], counts the matches.
    pub fn matches_event(&self, facts: &EventFacts<'_>, scope: &dyn Scope) -> bool {
        let Some(event) = &self.event else { return false };
        event.kind == facts.kind && matches!(self.evaluate(Some(facts), scope), Ok(true))
    }

    /// Whether the predicate has no event and its condition is true now.
    pub fn holds(&self, scope: &dyn Scope) -> bool {
        matches!(self.evaluate(None, scope), Ok(true))
    }

    /// Like [`matches_event`](Self::matches_event) with `facts`, and like [`holds`](Self::holds) without. It serves a caller who
    /// draws conclusions from "false", so even `=` needs two values of one kind.
    ///
    /// # Errors
    /// If the answer depends on a comparison that cannot be made.
    pub fn decide(
        &self,
        facts: Option<&EventFacts<'_>>,
        scope: &dyn Scope,
    ) -> Result<bool, Undecided> {
        self.decide_with(true, facts, scope)
    }

    /// Like [`decide`](Self::decide), but values of different kinds are unequal, as they are for `matches_event` and `holds`.
    #[doc(hidden)]
    pub fn evaluate(
        &self,
        facts: Option<&EventFacts<'_>>,
        scope: &dyn Scope,
    ) -> Result<bool, Undecided> {
        self.decide_with(false, facts, scope)
    }

    fn decide_with(
        &self,
        is_strict: bool,
        facts: Option<&EventFacts<'_>>,
        scope: &dyn Scope,
    ) -> Result<bool, Undecided> {
        let fits = match (&self.event, facts) {
            (Some(event), Some(facts)) => event.fits(facts, scope),
            (None, None) => self.condition.is_some(),
            _ => false,
        };
        let Some(condition) = &self.condition else { return Ok(fits) };
        // The time is tested first, because that needs no tree.
        if !fits || self.earliest() > scope.now() {
            return Ok(false);
        }
        let evaluation = Evaluation { is_strict, ..Evaluation::new(condition, scope, facts) };
        evaluation.truth(condition, None).map_err(|undecided| *undecided)
    }
}

/// Counts the matches of one predicate, to find the one that its `#K` selects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Occurrences {
    seen: u32,
    held: bool,
}

impl Occurrences {
    /// The number of matches so far.
    pub const fn seen(self) -> u32 {
        self.seen
    }

    /// Whether `facts` are the match that the predicate selects. False if the predicate has no event.
    pub fn after_fact(
        &mut self,
        predicate: &Predicate,
        facts: &EventFacts<'_>,
        scope: &dyn Scope,
    ) -> bool {
        predicate.matches_event(facts, scope) && self.count(predicate)
    }

    /// Whether the condition just became true for the selected time. Must be called after every event. False if the
    /// predicate has an event.
    pub fn after_event(&mut self, predicate: &Predicate, scope: &dyn Scope) -> bool {
        predicate.event.is_none() && self.after_answer(predicate, predicate.holds(scope))
    }

    /// Like [`after_fact`](Self::after_fact) or [`after_event`](Self::after_event), for a caller who has evaluated the predicate.
    #[doc(hidden)]
    pub fn after_answer(&mut self, predicate: &Predicate, is_true: bool) -> bool {
        let held = predicate.event.is_none() && std::mem::replace(&mut self.held, is_true);
        is_true && !held && self.count(predicate)
    }

    fn count(&mut self, predicate: &Predicate) -> bool {
        self.seen = self.seen.saturating_add(1);
        self.seen == predicate.occurrence
    }
}

impl EventPattern {
    /// Whether `facts` match the pattern. The cheapest test comes first, because most events do not match.
    fn fits(&self, facts: &EventFacts<'_>, scope: &dyn Scope) -> bool {
        self.kind == facts.kind
            && self.name.as_ref().is_none_or(|name| match self.kind {
                EventKind::Become => is_same_role(name, facts.name),
                _ => name == facts.name,
            })
            && self.has_link(facts, scope)
            && self.on.as_ref().is_none_or(|who| who.is(facts.node, facts.client, facts, scope))
    }

    /// Whether the event happened on the selected link.
    fn has_link(&self, facts: &EventFacts<'_>, scope: &dyn Scope) -> bool {
        let is = |who: &Option<Who>, node| {
            who.as_ref().is_none_or(|who| who.is(node, None, facts, scope))
        };
        if facts.links.is_empty() {
            return is(&self.from, facts.from) && is(&self.to, facts.to);
        }
        facts.links.iter().any(|(from, to)| is(&self.from, Some(from)) && is(&self.to, Some(to)))
    }
}

impl Who {
    /// Whether the selector means `node` or `client`.
    fn is(
        &self,
        node: Option<NodeId>,
        client: Option<ClientId>,
        facts: &EventFacts<'_>,
        scope: &dyn Scope,
    ) -> bool {
        match self {
            Self::Client(wanted) => client == Some(*wanted),
            Self::Role(role) if role != LEADER => {
                let node = node.filter(|node| is_in_run(*node, scope));
                node.is_some_and(|node| {
                    is_same_role(role_of(node, Some(facts), scope), role)
                        || scope.is_in_group(node, role)
                })
            }
            Self::Node(_) | Self::Role(_) | Self::ItemNode(_) => {
                node.is_some() && node == self.node(Some(facts), scope)
            }
        }
    }

    /// The node that the selector means, if there is one now.
    pub(super) fn node(&self, facts: Option<&EventFacts<'_>>, scope: &dyn Scope) -> Option<NodeId> {
        match self {
            Self::Node(node) => Some(*node),
            Self::Client(_) => None,
            Self::Role(role) => {
                let fallen = facts.filter(|facts| {
                    facts
                        .former
                        .is_some_and(|former| former.had_role && is_same_role(former.role, role))
                });
                fallen.map_or_else(|| node_with_role(role, scope), |facts| facts.node)
            }
            Self::ItemNode(item) => scope.item_node(item),
        }
    }
}

/// [`Scope::node_with_role`], in the letter case that the nodes use.
fn node_with_role(role: &str, scope: &dyn Scope) -> Option<NodeId> {
    scope.node_with_role(role).or_else(|| {
        let mut roles = NodeId::all(scope.node_count()).map(|node| scope.role(node));
        scope.node_with_role(roles.find(|it| is_same_role(it, role))?)
    })
}

/// The role of a node. For a crash, the role before it.
fn role_of<'s>(node: NodeId, facts: Option<&'s EventFacts<'_>>, scope: &'s dyn Scope) -> &'s str {
    former(node, facts).map_or_else(|| scope.role(node), |former| former.role)
}

/// The role and state of `node` before the event, if the event is its crash.
fn former<'f>(node: NodeId, facts: Option<&'f EventFacts<'_>>) -> Option<Former<'f>> {
    facts.filter(|facts| facts.node == Some(node)).and_then(|facts| facts.former)
}

pub(super) fn is_in_run(node: NodeId, scope: &dyn Scope) -> bool {
    (1..=scope.node_count()).contains(&node.0)
}

/// The names and texts of the cells of one node.
type Columns = Vec<(String, String)>;

/// One evaluation. It builds each tree at most once, when it is first read.
pub(super) struct Evaluation<'e> {
    condition: &'e Expr,
    scope: &'e dyn Scope,
    facts: Option<&'e EventFacts<'e>>,
    /// Whether `=` and `!=` between values of different kinds are undecided too.
    pub is_strict: bool,
    payload: OnceCell<Option<Value>>,
    states: OnceCell<Vec<OnceCell<Option<Value>>>>,
    columns: OnceCell<Vec<OnceCell<Columns>>>,
}

impl<'e> Evaluation<'e> {
    pub(super) fn new(
        condition: &'e Expr,
        scope: &'e dyn Scope,
        facts: Option<&'e EventFacts<'e>>,
    ) -> Self {
        Self {
            condition,
            scope,
            facts,
            is_strict: false,
            payload: OnceCell::new(),
            states: OnceCell::new(),
            columns: OnceCell::new(),
        }
    }

    #[cold]
    #[expect(clippy::unnecessary_box_returns, reason = "it is the error of `Decided`")]
    pub(super) fn undecided(
        &self,
        expr: &Expr,
        each: Option<NodeId>,
        problem: String,
    ) -> Box<Undecided> {
        let part = part_text(expr, self.facts.is_some(), each.is_some());
        Box::new(Undecided { part, problem, correction: None })
    }

    pub(super) fn live(&self) -> impl Iterator<Item = NodeId> + '_ {
        NodeId::all(self.scope.node_count()).filter(|node| self.scope.is_up(*node))
    }

    /// The value at the end of `path`.
    pub(super) fn follow<'s>(&'s self, path: &'s Path, each: Option<NodeId>) -> Datum<'s> {
        let node = match &path.root {
            Root::Payload if self.facts.is_some_and(|facts| facts.kind == EventKind::Complete) => {
                return walk_output(self.payload(), &path.steps);
            }
            Root::Payload => return walk(self.payload(), &path.steps),
            Root::Time => return Datum::Duration(i128::from(self.scope.now().as_nanos())),
            Root::Name => {
                return self.facts.map_or(Datum::Missing, |facts| Datum::Text(facts.name));
            }
            Root::Client => {
                let client = self.facts.and_then(|facts| facts.client);
                return client.map_or(Datum::Missing, |client| Datum::Id('c', client.0.into()));
            }
            root => self.node(root, each),
        };
        let Some(node) = node.filter(|node| is_in_run(*node, self.scope)) else {
            return Datum::Missing;
        };
        match path.node_field() {
            Some(NodeField::Role) => Datum::Text(role_of(node, self.facts, self.scope)),
            Some(NodeField::Up) => Datum::Bool(self.scope.is_up(node)),
            Some(NodeField::Id) => Datum::of_node(Some(node)),
            None if path.steps.is_empty() => Datum::of_node(Some(node)),
            // A field at the top is read from the tree, which has only the fields that the condition names.
            None if path.steps.len() > 1
                && let Some(state) = self.typed_state(path, each)
                && let Some(scalar) = scalar_at(state, &path.steps) =>
            {
                scalar
            }
            None => match walk(self.state(node), &path.steps) {
                Datum::Missing => self.cell(node, path).map_or(Datum::Missing, Datum::Cell),
                field => field,
            },
        }
    }

    /// The state in which `path` begins. `None` if only its tree is known, or if the path is no part of a state.
    pub(super) fn typed_state(&self, path: &Path, each: Option<NodeId>) -> Option<&dyn Part> {
        let node = self.node(&path.root, each)?;
        let is_in_state = !path.steps.is_empty() && path.node_field().is_none();
        if !is_in_state || !is_in_run(node, self.scope) || former(node, self.facts).is_some() {
            return None;
        }
        self.scope.typed_state(node)
    }

    fn node(&self, root: &Root, each: Option<NodeId>) -> Option<NodeId> {
        match root {
            Root::Each => each,
            Root::Node(who) => who.node(self.facts, self.scope),
            Root::From => self.facts?.from,
            Root::To => self.facts?.to,
            Root::At => self.facts?.node,
            Root::Payload | Root::Time | Root::Name | Root::Client => None,
        }
    }

    /// The `value` of `expr`, for a comparison with a text. No collection equals a text, so its column takes its place.
    pub(super) fn as_shown<'s>(
        &'s self,
        value: Datum<'s>,
        expr: &Expr,
        each: Option<NodeId>,
    ) -> Datum<'s> {
        if let Datum::Tree(Value::List(_) | Value::Map(_) | Value::Struct(..)) = value
            && let Expr::Path(path) = expr
            && let Some(node) = self.node(&path.root, each)
            && let Some(cell) = self.cell(node, path)
        {
            return Datum::Cell(cell);
        }
        value
    }

    /// The text of `node` in the column that `path` names.
    pub(super) fn cell(&self, node: NodeId, path: &Path) -> Option<&str> {
        let [Step::Field(name)] = &path.steps[..] else { return None };
        if matches!(self.state(node)?, Value::Struct(..)) && self.scope.skips_field(node, name) {
            return None;
        }
        let count = self.scope.node_count();
        let all =
            self.columns.get_or_init(|| NodeId::all(count).map(|_| OnceCell::new()).collect());
        let columns = all.get(node.index())?.get_or_init(|| self.scope.columns(node));
        columns.iter().find(|(column, _)| column == name).map(|(_, text)| text.as_str())
    }

    fn payload(&self) -> Option<&Value> {
        let build = || self.facts.and_then(|facts| facts.payload).map(|build| build());
        self.payload.get_or_init(build).as_ref()
    }

    /// The state of a node; `None` if the run has no such node.
    pub(super) fn state(&self, node: NodeId) -> Option<&Value> {
        let count = self.scope.node_count();
        let states =
            self.states.get_or_init(|| NodeId::all(count).map(|_| OnceCell::new()).collect());
        let build = || match former(node, self.facts) {
            Some(former) => Some((former.state)()),
            None => self.scope.fields(node, &|field| self.condition.starts_a_path_with(field)),
        };
        states.get(node.index())?.get_or_init(build).as_ref()
    }
}
