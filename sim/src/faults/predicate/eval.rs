//! Evaluates predicates on an event or on the state of the world.

use std::cell::OnceCell;

use super::datum::{Datum, compare, has_member, number_of, walk, walk_output};
use super::expr::{Comparison, Expr, Fold, Members, NodeField, Path, Root, Sign, Step};
use super::pattern::{EventKind, EventPattern, Who};
use super::shown::{items, meaning};
use super::{LEADER, Predicate};
use crate::support::id::{ClientId, NodeId};
use crate::support::value::Value;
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
    pub links: &'a [(NodeId, NodeId)],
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

impl<'a> EventFacts<'a> {
    /// An event of this kind and name, with all other facts unknown.
    pub fn new(kind: EventKind, name: &'a str) -> Self {
        Self {
            kind,
            name,
            from: None,
            to: None,
            links: &[],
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
        event.fits(facts, scope) && self.is_met(Some(facts), scope)
    }

    /// Whether the predicate has no event and its condition is true now.
    pub fn holds(&self, scope: &dyn Scope) -> bool {
        self.event.is_none() && self.condition.is_some() && self.is_met(None, scope)
    }

    /// Whether the condition is true, if there is one. The time is tested first, because that needs no tree.
    fn is_met(&self, facts: Option<&EventFacts<'_>>, scope: &dyn Scope) -> bool {
        self.condition.as_ref().is_none_or(|condition| {
            self.earliest() <= scope.now()
                && Evaluation::new(condition, scope, facts).is_true(condition, None)
        })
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
        let held = std::mem::replace(&mut self.held, predicate.holds(scope));
        self.held && !held && self.count(predicate)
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
            && self.name.as_ref().is_none_or(|name| name == facts.name)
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
        facts.links.iter().any(|(from, to)| is(&self.from, Some(*from)) && is(&self.to, Some(*to)))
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
                    role_of(node, Some(facts), scope) == role || scope.is_in_group(node, role)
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
                    facts.former.is_some_and(|former| former.had_role && former.role == role)
                });
                fallen.map_or_else(|| scope.node_with_role(role), |facts| facts.node)
            }
            Self::ItemNode(item) => scope.item_node(item),
        }
    }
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
            payload: OnceCell::new(),
            states: OnceCell::new(),
            columns: OnceCell::new(),
        }
    }

    /// Whether `expr` is true. Inside a fold, `each` is the current node.
    pub(super) fn is_true(&self, expr: &Expr, each: Option<NodeId>) -> bool {
        match expr {
            Expr::Not(inner) => !self.is_true(inner, each),
            Expr::And(all) => all.iter().all(|expr| self.is_true(expr, each)),
            Expr::Or(all) => all.iter().any(|expr| self.is_true(expr, each)),
            Expr::Compare(left, comparison, right) => {
                let mut one = self.datum(left, each);
                let mut other = self.datum(right, each);
                match (one, other) {
                    _ if *comparison == Comparison::Contains => {}
                    (Datum::Tree(_), Datum::Text(_)) => one = self.as_shown(one, left, each),
                    (Datum::Text(_), Datum::Tree(_)) => other = self.as_shown(other, right, each),
                    _ => {}
                }
                compare(one, *comparison, other)
            }
            Expr::In(value, members) => self.is_member(value, members, each),
            Expr::Fold(Fold::Any, inner) => self.live().any(|node| self.is_true(inner, Some(node))),
            Expr::Fold(Fold::All, inner) => {
                self.live().next().is_some()
                    && self.live().all(|node| self.is_true(inner, Some(node)))
            }
            Expr::Fold(Fold::Count | Fold::Max | Fold::Min, _)
            | Expr::Literal(_)
            | Expr::Path(_)
            | Expr::Len(_)
            | Expr::Sum(..) => match self.datum(expr, each) {
                Datum::Cell(cell) => matches!(meaning(cell), Datum::Bool(true)),
                other => matches!(other, Datum::Bool(true)),
            },
        }
    }

    pub(super) fn datum<'s>(&'s self, expr: &'s Expr, each: Option<NodeId>) -> Datum<'s> {
        match expr {
            Expr::Literal(literal) => Datum::of_literal(literal),
            Expr::Path(path) => self.follow(path, each),
            Expr::Len(path) => match self.follow(path, each) {
                Datum::Text(text) => number_of(Some(text.chars().count())),
                Datum::Tree(tree) => number_of(tree.len()),
                Datum::Cell(cell) => number_of(Some(items(cell).count())),
                _ => Datum::Missing,
            },
            Expr::Sum(first, rest) => self.sum(first, rest, each),
            Expr::Fold(Fold::Count, inner) => {
                number_of(Some(self.live().filter(|node| self.is_true(inner, Some(*node))).count()))
            }
            Expr::Fold(fold @ (Fold::Max | Fold::Min), inner) => {
                let all =
                    self.live().filter_map(|node| self.datum(inner, Some(node)).number(false));
                let best = if *fold == Fold::Max { all.max() } else { all.min() };
                best.map_or(Datum::Missing, Datum::Number)
            }
            Expr::Fold(Fold::Any | Fold::All, _)
            | Expr::Not(_)
            | Expr::And(_)
            | Expr::Or(_)
            | Expr::Compare(..)
            | Expr::In(..) => Datum::Bool(self.is_true(expr, each)),
        }
    }

    fn sum(&self, first: &Expr, rest: &[(Sign, Expr)], each: Option<NodeId>) -> Datum<'_> {
        let first = self.datum(first, each);
        let Some(mut total) = first.number(false) else { return Datum::Missing };
        let mut is_duration = first.is_duration();
        for (sign, expr) in rest {
            let next = self.datum(expr, each);
            let Some(number) = next.number(false) else { return Datum::Missing };
            is_duration |= next.is_duration();
            total = match sign {
                Sign::Plus => total.saturating_add(number),
                Sign::Minus => total.saturating_sub(number),
            };
        }
        if is_duration { Datum::Duration(total) } else { Datum::Number(total) }
    }

    fn is_member(&self, expr: &Expr, members: &Members, each: Option<NodeId>) -> bool {
        let value = self.datum(expr, each);
        if matches!(value, Datum::Missing) {
            return false;
        }
        match members {
            Members::Listed(all) => all.iter().map(Datum::of_literal).any(|one| match one {
                Datum::Text(_) => self.as_shown(value, expr, each).equals(one),
                _ => value.equals(one),
            }),
            Members::Of(path) => match self.follow(path, each) {
                Datum::Tree(tree) => has_member(tree, value),
                Datum::Cell(cell) => items(cell).any(|item| Datum::Cell(item).equals(value)),
                _ => false,
            },
        }
    }

    pub(super) fn live(&self) -> impl Iterator<Item = NodeId> + '_ {
        NodeId::all(self.scope.node_count()).filter(|node| self.scope.is_up(*node))
    }

    /// The value at the end of `path`.
    fn follow<'s>(&'s self, path: &'s Path, each: Option<NodeId>) -> Datum<'s> {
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
                return client.map_or(Datum::Missing, |client| Datum::Number(client.0.into()));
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
            None => match walk(self.state(node), &path.steps) {
                Datum::Missing => self.cell(node, path).map_or(Datum::Missing, Datum::Cell),
                field => field,
            },
        }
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
    fn as_shown<'s>(&'s self, value: Datum<'s>, expr: &Expr, each: Option<NodeId>) -> Datum<'s> {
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
