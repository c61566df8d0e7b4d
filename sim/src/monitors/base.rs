//! A protocol's base: what its runs have if no scenario says otherwise.

use crate::faults::predicate::LEADER;
use crate::monitors::units::{Fact, Moment, Topic, UnitKind};
use crate::support::id::NodeId;
use crate::time::SimTime;

/// The usual setting of a protocol, with its checks and its sentences.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Base {
    /// Its nodes, links, disks and clients, as the keys of a scenario file. It is empty if the base only says how runs are told.
    pub scenario: &'static str,
    /// What a person who steps through a run reads. An event gets the first sentence that matches it.
    pub sentences: &'static [Sentence],
    /// The units in which a report tells a run.
    pub units: &'static [UnitKind],
    /// Which units a sent message is about.
    pub topic: fn(&Fact<'_>) -> Option<Topic>,
    /// What a report calls a node whose role is `leader`.
    pub leader: &'static str,
    /// The model for which the clients' history is linearizable.
    pub history: Option<&'static str>,
    /// A sentence that says which nodes must work together for progress.
    pub needs: Option<&'static str>,
    /// What is true if no node waits.
    pub achieves: Option<&'static str>,
    /// The node or role that a fault hits if it names none.
    pub target: &'static str,
    /// The predicate at which a fault happens if it names no time. `None` if the protocol is always at work.
    pub at_work: Option<&'static str>,
    /// Words that people use for its nodes, each with the node or role that it means.
    pub aliases: &'static [(&'static str, &'static str)],
}

impl Base {
    /// A base that checks no history, and whose faults hit `n1`.
    pub const fn new(scenario: &'static str, sentences: &'static [Sentence]) -> Self {
        Self {
            scenario,
            sentences,
            units: &[],
            topic: |_| None,
            leader: LEADER,
            history: None,
            needs: None,
            achieves: None,
            target: "n1",
            at_work: None,
            aliases: &[],
        }
    }

    /// A base with these units, and without a setting or sentences.
    pub const fn of_units(units: &'static [UnitKind]) -> Self {
        Self { units, ..Self::new("", &[]) }
    }

    /// The moments of all its units.
    pub fn moments(&self) -> impl Iterator<Item = &'static Moment> + use<> {
        self.units.iter().flat_map(|kind| kind.moments)
    }
}

/// A sentence that is true whenever its predicate matches, with any nodes, parameters and faults.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Sentence {
    /// Whether it is a turning point.
    pub importance: Importance,
    /// A predicate with an event.
    pub when: &'static str,
    /// The text. Words in braces are fields of the event.
    pub say: &'static str,
    /// The planted bugs that make it false.
    pub false_with: &'static [&'static str],
}

impl Sentence {
    /// The sentence, unless one of these bugs is planted.
    #[must_use]
    pub const fn unless(self, bugs: &'static [&'static str]) -> Self {
        Self { false_with: bugs, ..self }
    }
}

/// Whether a sentence is a turning point. After each, the other sentences are told once more for each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Importance {
    /// It is one.
    Always,
    /// It is none.
    Detail,
}

impl Importance {
    /// A sentence of this importance.
    pub const fn at(self, when: &'static str, say: &'static str) -> Sentence {
        Sentence { importance: self, when, say, false_with: &[] }
    }
}

/// A node that cannot go on by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Wait {
    /// The node.
    pub node: NodeId,
    /// What it waits for, such as `the decision of n1`.
    pub what: String,
    /// Since when.
    pub since: SimTime,
}

impl Wait {
    /// `node` has waited for `what` since this time.
    pub fn new(node: NodeId, what: impl Into<String>, since: SimTime) -> Self {
        Self { node, what: what.into(), since }
    }
}
