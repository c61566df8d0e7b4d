//! How a protocol declares the units in which its runs are told: elections, entries, transactions.
//!
//! A unit has a [`Key`], and passes through [steps](UnitStep). The protocol only says which step a fact is. The harness groups the
//! steps, counts and folds the units, and finds their causes.
//!
//! ```text
//! static CANDIDATE: UnitStep = UnitStep::new("candidate").opens().waits_for("votes");
//! static ELECTED: UnitStep = UnitStep::new("elected").says("{who} wins {unit}").succeeds("[is|are] won");
//!
//! UnitKind::new("election", "term {key}", Purpose::Leader, |fact| match fact.note()? {
//!     Note::BecameCandidate { term } => Some(CANDIDATE.of(Key::group(term.0))),
//!     Note::Elected { term, .. } => Some(ELECTED.of(Key::group(term.0))),
//!     _ => None,
//! })
//! ```
//!
//! In all texts, `[is|are]` is a singular and a plural. These words in braces are replaced:
//!
//! | word | by |
//! |---|---|
//! | `{who}` | the nodes that take the step |
//! | `{text}`, `{nodes}` | what [`TakenStep::text`] and [`TakenStep::nodes`] have added |
//! | `{texts}` | the texts of all nodes that share the line, in the order of the nodes: `154, 74 and 43` |
//! | `{message}` | the message that has led to the step: `Ack from n2` |
//! | `{unit}`, `{key}`, `{number}` | the unit's name, its key, and its place among the units of its kind |
//! | `{owner}`, `{subject}` | the nodes that have opened the unit, and the node of its key |
//! | `{winners}`, `{took}` | the nodes that have ended the units, and the time from opening to end |
//! | `{reach}`, `{all}`, `{tally}` | for a step that [all](Need::All) must take: who took it, `all 5 nodes`, and how often each text occurs |
//! | `{only}` | who took such a step, if not all did: `only n1 and n2`, or `no node` |

use std::borrow::Cow;
use std::ops::RangeInclusive;

use crate::nodes::erased::{AnyConfig, AnyData, AnyMessage, AnyNode};
use crate::nodes::node::{Node, Protocol};
use crate::support::data::Data;
use crate::support::id::NodeId;
use crate::time::Duration;

/// One kind of unit.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct UnitKind {
    /// What one is called, such as `election` or `[entry|entries]`.
    pub noun: &'static str,
    /// The name of one, such as `term {key}`.
    pub name: &'static str,
    /// What the units are for.
    pub purpose: Purpose,
    /// The step that a fact is, if any.
    pub read: fn(&Fact<'_>) -> Option<TakenStep>,
    /// The steps that a running node's state shows at the end of the run. A crash may have undone others.
    pub held: fn(&AnyNode) -> Vec<TakenStep>,
    /// Writes `{key}`.
    pub key: fn(Key) -> String,
    /// The outcome of a unit that no step ends. Without one, such a unit is not told.
    pub otherwise: Option<&'static str>,
    /// What an entry of a log is once its unit has succeeded.
    pub decided: &'static str,
    /// What a quorum must give, such as `votes`. Without it, a wait needs the answers of all that were asked.
    pub quorum: Option<&'static str>,
    /// The roles in which a node has given its units up.
    pub idle_roles: &'static [&'static str],
    /// The steps at which a fault can be aimed.
    pub moments: &'static [Moment],
    /// How updates spread, for their picture.
    pub epidemic: Option<Epidemic>,
    /// Whether a report tells the first unit with all its steps, as a textbook draws it.
    pub is_told_in_full: bool,
}

/// Reads from a node the length of a round, and the keys of the updates that it passes on as rumors.
pub type Epidemic = fn(&AnyNode) -> Option<(Duration, Vec<Key>)>;

impl UnitKind {
    /// A kind whose key prints as its group.
    pub const fn new(
        noun: &'static str,
        name: &'static str,
        purpose: Purpose,
        read: fn(&Fact<'_>) -> Option<TakenStep>,
    ) -> Self {
        Self {
            noun,
            name,
            purpose,
            read,
            held: |_| vec![],
            key: |key| key.group.to_string(),
            otherwise: None,
            decided: "decided",
            quorum: None,
            idle_roles: &[],
            moments: &[],
            epidemic: None,
            is_told_in_full: false,
        }
    }

    /// Sets [`is_told_in_full`](Self::is_told_in_full).
    pub const fn told_in_full(self) -> Self {
        Self { is_told_in_full: true, ..self }
    }

    /// Sets [`moments`](Self::moments).
    pub const fn with_moments(self, moments: &'static [Moment]) -> Self {
        Self { moments, ..self }
    }

    /// Sets [`epidemic`](Self::epidemic).
    pub const fn with_epidemic(self, epidemic: Epidemic) -> Self {
        Self { epidemic: Some(epidemic), ..self }
    }

    /// Sets [`otherwise`](Self::otherwise).
    pub const fn or_else(self, outcome: &'static str) -> Self {
        Self { otherwise: Some(outcome), ..self }
    }

    /// Sets [`decided`](Self::decided).
    pub const fn decided_as(self, decided: &'static str) -> Self {
        Self { decided, ..self }
    }

    /// Sets [`key`](Self::key).
    pub const fn with_key(self, key: fn(Key) -> String) -> Self {
        Self { key, ..self }
    }

    /// Sets [`held`](Self::held).
    pub const fn with_held(self, held: fn(&AnyNode) -> Vec<TakenStep>) -> Self {
        Self { held, ..self }
    }

    /// A unit is one node's attempt to get `answers` from a quorum. The node gives it up by taking one of the `idle_roles`.
    pub const fn needs_quorum(
        self,
        answers: &'static str,
        idle_roles: &'static [&'static str],
    ) -> Self {
        Self { quorum: Some(answers), idle_roles, ..self }
    }
}

/// The event at which the first unit reaches a step. A fault can be aimed at it, as in `--crash coordinator@voted`.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Moment {
    /// The word after the `@`. Tokens contain it, so its meaning must not change.
    pub name: &'static str,
    /// What has happened by then, such as `all participants have voted`.
    pub meaning: &'static str,
    /// A predicate that first matches at that event. `{nodes}`, `{majority}` and `{half}` stand for numbers of nodes; a half is rounded up.
    pub when: &'static str,
    /// Whether that event is a write which a crash at this moment leaves on the disk.
    pub keeps_write: bool,
}

impl Moment {
    /// The moment `name`, which comes `when` this predicate first matches.
    pub const fn new(name: &'static str, meaning: &'static str, when: &'static str) -> Self {
        Self { name, meaning, when, keeps_write: false }
    }

    /// Sets [`keeps_write`](Self::keeps_write).
    pub const fn keeping_write(self) -> Self {
        Self { keeps_write: true, ..self }
    }

    /// The text of its predicate in a run with so many nodes.
    pub fn predicate(&self, nodes: u32) -> String {
        self.when
            .replace("{nodes}", &nodes.to_string())
            .replace("{majority}", &(nodes / 2 + 1).to_string())
            .replace("{half}", &nodes.div_ceil(2).to_string())
    }
}

/// What the units of a kind are for. It decides which question they answer.
///
/// A sweep answers the question too, but sees only faults, [measured](crate::Registration::is_measured) notes and what is
/// [held](UnitKind::held) at the end. So the steps that matter for the answer must be among these.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Purpose {
    /// They prepare other units, and answer no question.
    Preparation,
    /// Each good one gives a leader.
    Leader,
    /// They fill a log, at the index of their key. The protocol has decided if the log still grows at the end.
    Log,
    /// One good unit decides a value.
    Value,
    /// Each must end at all nodes that take part in it.
    Transaction,
    /// Each must reach all running nodes, unless one with a higher key of the same group replaces it.
    Update,
    /// Each is the crash of its key's node, which all running nodes must notice. Steps count only while that node is down.
    Crash,
    /// Each is a suspicion of its key's node, and none should fail. Steps count only while that node is up.
    Suspicion,
    /// Each is a client's request.
    Request,
    /// Each is one round of the algorithm, such as a broadcast, and they answer no question. A key of group 0 has no number, so
    /// each opening step with it begins another unit.
    Round,
    /// They have no outcome, and each of their steps is told.
    Notice,
}

/// Tells the units of one kind apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Key {
    /// A term, a round or the number of a transaction.
    pub group: u64,
    /// A place within the group, such as in a log.
    pub index: u64,
    /// A node that is part of the key, or else `n0`.
    pub node: NodeId,
}

impl Key {
    /// A key with only a group.
    pub const fn group(group: u64) -> Self {
        Self { group, index: 0, node: NodeId(0) }
    }

    /// The same with an index.
    pub const fn at(self, index: u64) -> Self {
        Self { index, ..self }
    }

    /// The same with a node.
    pub const fn of(self, node: NodeId) -> Self {
        Self { node, ..self }
    }
}

/// Something that a node does for a unit. Declare it as a `static`, because steps are compared by their addresses.
#[derive(Debug)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct UnitStep {
    /// Its name. That of an outcome also counts the units in an answer: `3 aborted`.
    pub name: &'static str,
    /// Its sentence, if a unit is told step by step.
    pub sentence: Option<&'static str>,
    /// Its sentence for a user who steps through the run, if the step is too small for a report.
    pub detail: Option<&'static str>,
    /// Other sentences, which depend on what the node has learned earlier.
    pub choice: Option<Choice>,
    /// Whether a unit begins with it.
    pub is_opening: bool,
    /// What the node waits for from now on.
    pub awaited: Option<&'static str>,
    /// Whether the node waits no longer. A step with an outcome or a new wait ends the last wait too.
    pub ends_wait: bool,
    /// The outcome of its unit. An empty one is not told. A success counts before a failure, except for a suspicion.
    pub outcome: Option<&'static str>,
    /// Whether that outcome is a success.
    pub is_success: bool,
    /// How many nodes must take it.
    pub need: Need,
    /// Which units it belongs to.
    pub scope: Scope,
    /// How a fold counts the units that took it: `179 reached phase 2`.
    pub tally: Option<&'static str>,
    /// Why the node gives no answer from now on: `waited for a lock`.
    pub reason: Option<&'static str>,
    /// Whether the node says no. Its reason is then why the unit fails.
    pub is_refusal: bool,
    /// Whether the receiver of a sent message takes it, once it handles that message.
    pub is_on_delivery: bool,
    /// Whether its update is a deletion, which a node may forget.
    pub is_deletion: bool,
}

impl PartialEq for UnitStep {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Eq for UnitStep {}

impl UnitStep {
    /// The name of the step by which a node learns a [value](Purpose::Value), or logs the outcome of a [transaction](Purpose::Transaction).
    /// In a [log](Purpose::Log), the node learns all entries up to the index of the key.
    pub const LEARNED: &str = "learned";

    /// A step that does nothing yet.
    pub const fn new(name: &'static str) -> Self {
        Self {
            name,
            sentence: None,
            detail: None,
            choice: None,
            is_opening: false,
            awaited: None,
            ends_wait: false,
            outcome: None,
            is_success: false,
            need: Need::Each,
            scope: Scope::Key,
            tally: None,
            reason: None,
            is_refusal: false,
            is_on_delivery: false,
            is_deletion: false,
        }
    }

    /// Sets the [sentence](Self::sentence).
    pub const fn says(self, sentence: &'static str) -> Self {
        Self { sentence: Some(sentence), ..self }
    }

    /// Sets the [detail](Self::detail).
    pub const fn says_in_detail(self, detail: &'static str) -> Self {
        Self { detail: Some(detail), ..self }
    }

    /// Sets the [choice](Self::choice).
    pub const fn depends_on(
        self,
        step: &'static Self,
        if_same: &'static str,
        if_none: &'static str,
    ) -> Self {
        Self { choice: Some(Choice { step, if_same, if_none }), ..self }
    }

    /// A unit begins with it.
    pub const fn opens(self) -> Self {
        Self { is_opening: true, ..self }
    }

    /// The node now waits for this.
    pub const fn waits_for(self, awaited: &'static str) -> Self {
        Self { awaited: Some(awaited), ..self }
    }

    /// The node waits no longer.
    pub const fn stops_waiting(self) -> Self {
        Self { ends_wait: true, ..self }
    }

    /// It ends the unit well.
    pub const fn succeeds(self, outcome: &'static str) -> Self {
        Self { outcome: Some(outcome), is_success: true, ..self }
    }

    /// It ends the unit badly.
    pub const fn fails(self, outcome: &'static str) -> Self {
        Self { outcome: Some(outcome), ..self }
    }

    /// Sets the [need](Self::need).
    pub const fn needs(self, need: Need) -> Self {
        Self { need, ..self }
    }

    /// Sets the [scope](Self::scope).
    pub const fn applies_to(self, scope: Scope) -> Self {
        Self { scope, ..self }
    }

    /// Sets the [tally](Self::tally).
    pub const fn counted_as(self, tally: &'static str) -> Self {
        Self { tally: Some(tally), ..self }
    }

    /// Sets the [reason](Self::reason).
    pub const fn explains(self, reason: &'static str) -> Self {
        Self { reason: Some(reason), ..self }
    }

    /// The node says no, which these words tell: `voted no`.
    pub const fn refuses(self, reason: &'static str) -> Self {
        Self { is_refusal: true, ..self.explains(reason) }
    }

    /// The receiver of the message takes it.
    pub const fn on_delivery(self) -> Self {
        Self { is_on_delivery: true, ..self }
    }

    /// Its update is a deletion.
    pub const fn deletes(self) -> Self {
        Self { is_deletion: true, ..self }
    }

    /// This step, for the unit with this key.
    pub const fn of(&'static self, key: Key) -> TakenStep {
        TakenStep { step: self, key, text: Cow::Borrowed(""), nodes: vec![], quorum: 0 }
    }
}

/// The sentences of a step that depends on an earlier step of its node. If that had another text, the step keeps its own sentence.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Choice {
    /// The earlier step.
    pub step: &'static UnitStep,
    /// The sentence if the node took it with the same text.
    pub if_same: &'static str,
    /// The sentence if the node never took it.
    pub if_none: &'static str,
}

/// How many nodes must take a step until its unit has reached it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Need {
    /// One, and each node is told.
    Each,
    /// One, and only the first is told.
    First,
    /// As many as [`TakenStep::among`] says.
    Quorum,
    /// All that are up.
    All,
}

/// The units to which a step belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scope {
    /// The latest one with its key.
    Key,
    /// Those that its node has opened, with its index or a higher one.
    OwnFromIndex,
    /// Those of its group with a lower key.
    Lower,
    /// That of the message which its node handles. A node that passes a request on need not know whose request that is.
    Prompt,
    /// The next one that succeeds. A token travels towards the process that enters next.
    NextSuccess,
}

/// A step that was taken.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TakenStep {
    /// The step.
    pub step: &'static UnitStep,
    /// The key of its unit.
    pub key: Key,
    /// Replaces `{text}`.
    pub text: Cow<'static, str>,
    /// Replaces `{nodes}`.
    pub nodes: Vec<NodeId>,
    /// The size of the [quorum](Need::Quorum).
    pub quorum: u32,
}

impl TakenStep {
    /// Sets the text.
    pub fn text(self, text: impl Into<Cow<'static, str>>) -> Self {
        Self { text: text.into(), ..self }
    }

    /// Sets the nodes.
    pub fn nodes(self, nodes: &[NodeId]) -> Self {
        Self { nodes: nodes.to_vec(), ..self }
    }

    /// The step needs a majority of so many nodes.
    pub fn among(self, nodes: usize) -> Self {
        Self { quorum: nodes as u32 / 2 + 1, ..self }
    }
}

/// Which units a message is about.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Topic {
    group: u64,
    node: NodeId,
    indexes: RangeInclusive<u64>,
    /// Whether it answers a request, so that its sender waits for nothing.
    pub is_answer: bool,
    /// Why its sender says no, if it does: `had already voted`.
    pub refusal: Option<&'static str>,
}

impl Topic {
    /// The units with this group and node, at any index.
    pub const fn of(key: Key) -> Self {
        Self {
            group: key.group,
            node: key.node,
            indexes: 0..=u64::MAX,
            is_answer: false,
            refusal: None,
        }
    }

    /// Only those at these indexes.
    pub const fn at(self, indexes: RangeInclusive<u64>) -> Self {
        Self { indexes, ..self }
    }

    /// The message answers a request.
    pub const fn answered(self) -> Self {
        Self { is_answer: true, ..self }
    }

    /// The message answers no, for this reason.
    pub const fn refused(self, reason: &'static str) -> Self {
        Self { is_answer: true, refusal: Some(reason), ..self }
    }

    /// Whether it is about the unit with this key.
    pub fn concerns(&self, key: Key) -> bool {
        self.group == key.group && self.node == key.node && self.indexes.contains(&key.index)
    }
}

/// One thing that a node has done in an event.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Fact<'a> {
    /// The node.
    pub node: NodeId,
    /// What it has done.
    pub kind: FactKind<'a>,
    /// Its role before the event. A sweep does not know it.
    pub former_role: &'static str,
    /// The receiver of a sent message.
    pub receiver: Option<NodeId>,
    /// The number of nodes. A sweep does not know it, and has 0.
    pub nodes: u32,
    state: Option<&'a AnyNode>,
    config: &'a AnyConfig,
}

/// What a node has done.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum FactKind<'a> {
    /// It has reported a note.
    Noted(&'a AnyData),
    /// It has sent a message.
    Sent(&'a AnyMessage),
    /// It has appended a record to its journal.
    Appended(&'a AnyData),
    /// It has taken a role.
    Became(&'static str),
    /// It has crashed.
    Crashed,
    /// It has restarted.
    Restarted,
}

impl<'a> Fact<'a> {
    /// A fact of which the node's state is unknown.
    pub const fn new(node: NodeId, kind: FactKind<'a>, config: &'a AnyConfig) -> Self {
        Self { node, kind, former_role: "", receiver: None, nodes: 0, state: None, config }
    }

    /// The same in a run with so many nodes.
    pub const fn among(self, nodes: u32) -> Self {
        Self { nodes, ..self }
    }

    /// The same for a message to `receiver`.
    pub const fn to(self, receiver: NodeId) -> Self {
        Self { receiver: Some(receiver), ..self }
    }

    /// The same with the node's role before the event, and its state afterwards.
    pub const fn between(self, former_role: &'static str, state: Option<&'a AnyNode>) -> Self {
        Self { former_role, state, ..self }
    }

    /// The note, if it is one.
    pub fn note<T: Data>(&self) -> Option<&'a T> {
        if let FactKind::Noted(note) = self.kind { note.try_get() } else { None }
    }

    /// The message, if one was sent.
    pub fn sent<T: Data>(&self) -> Option<&'a T> {
        if let FactKind::Sent(message) = self.kind { message.try_get() } else { None }
    }

    /// The record, if one was appended.
    pub fn appended<T: Data>(&self) -> Option<&'a T> {
        if let FactKind::Appended(record) = self.kind { record.try_get() } else { None }
    }

    /// The node's state after the event. A sweep does not know it.
    pub fn state<N: Node>(&self) -> Option<&'a N> {
        self.state?.try_get()
    }

    /// The node's configuration.
    pub fn config<P: Protocol>(&self) -> Option<&'a P::Config> {
        self.config.try_get::<P>()
    }
}
