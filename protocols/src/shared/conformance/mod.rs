//! Conformance rules: what a node must do, and must not do, in answer to one input.
//!
//! An invariant says that nothing bad happens in the whole system. It misses a mistake that another mechanism makes up
//! for, such as a lost response that a timeout replaces. A conformance rule looks at one [`Turn`] of one node, so it
//! fails at the event in which the node leaves its paper, and names the rule.
//!
//! The rules read payloads and outcomes, which a world records only while it [traces](World::set_tracing). So only
//! runs with `check.conformance = true` check them. They assume that no node is Byzantine.
//!
//! The rules change no run and no digest. They see no messages between two roles of one node, and judge no timeout of a node whose clock drifts.
//!
//! To add a rule:
//!
//! 1. Write a function from a `Turn` to a `Check`, with `require` and `implies`. A failure prints the text of the requirement.
//! 2. Add it to the `RULES` in the protocol's module `conformance`, with a name and a source. Keep what it must know of earlier turns in `Memory`.
//! 3. Sweep the protocol's scenarios with many seeds, as `ORRERY_CASES=100 cargo thorough --test all other_seeds` does for all protocols.
//!    Then see what the rule detects: `cargo mutate raft --only election.rs --list`.
//!
//! Another protocol gets rules by implementing `Conforming` for its node, and by returning `checker` from `Registration::conformance`.

mod common;
mod life;
mod turn;

use orrery_sim::erased::AnyNode;
use orrery_sim::journal::Change;
use orrery_sim::ledger::Family;
use orrery_sim::{Conformance, Node, Protocol, Violation, World};

pub(crate) use common::{answers_clients, is_distinct, sends_to_others, syncs_when_needed};
pub(crate) use turn::{Input, Turn};

use life::Life;

type Of<N> = <N as Node>::Protocol;
type MessageOf<N> = <Of<N> as Protocol>::Message;
type TimerOf<N> = <Of<N> as Protocol>::Timer;
type RecordOf<N> = <Of<N> as Protocol>::Record;
type OutputOf<N> = <Of<N> as Protocol>::Output;

/// The result of a rule. The error is the requirement that the node did not meet.
pub(crate) type Check = Result<(), &'static str>;

/// A rule that every turn of a node obeys.
pub(crate) struct Rule<N: Conforming> {
    /// Its name, such as `Granting Votes`.
    pub name: &'static str,
    /// Where it comes from, such as `Raft, figure 2`.
    pub source: &'static str,
    /// Checks one turn.
    pub check: fn(&Turn<'_, N>) -> Check,
}

/// A node whose protocol has conformance rules.
pub(crate) trait Conforming: Node + Clone + Send {
    /// What the rules remember of a node's earlier turns since its last start.
    type Memory: Clone + Default + Send;

    /// The rules, in the order in which they are checked.
    const RULES: &'static [Rule<Self>];

    /// Adds a turn to the memory, after the rules have seen it. The turn's own `memory` is empty then.
    fn remember(memory: &mut Self::Memory, turn: &Turn<'_, Self>);

    /// Whether a change of the journal must be durable before the node's answers leave.
    fn binds(_change: &Change<RecordOf<Self>>) -> bool {
        true
    }
}

/// The checker of the rules of `N`, for [`Registration::conformance`](orrery_sim::Registration::conformance).
pub(crate) fn checker<N: Conforming>() -> Box<dyn Conformance> {
    Box::new(Checker::<N> { lives: vec![], buggified: 0 })
}

/// Checks the rules of a protocol in one run.
#[derive(Clone)]
struct Checker<N: Conforming> {
    lives: Vec<Option<Life<N>>>,
    /// The number of handlers that took a rare path at a site.
    buggified: u64,
}

impl<N: Conforming> Conformance for Checker<N> {
    fn copy(&self) -> Box<dyn Conformance> {
        Box::new(self.clone())
    }

    fn after(&mut self, world: &World<AnyNode>) -> Result<(), Violation> {
        let buggified = world.ledger().tally(Family::Buggify).effective;
        let is_buggified = std::mem::replace(&mut self.buggified, buggified) < buggified;
        let Some(id) = world.last().handled_by else { return Ok(()) };
        self.lives.resize_with(world.node_count() as usize, || None);
        let life = &mut self.lives[id.index()];
        // A node that crashed within the event has done only a part of it.
        let Some(node) = world.node(id) else { return Ok(()) };
        if life.as_ref().is_none_or(|life| life.incarnation != world.incarnation(id)) {
            *life = None;
        }
        let is_start = life.is_none();
        let life = life.get_or_insert_with(|| Life::new(id, node.get(), world));
        life.take_turn(node.get(), world, (is_start, is_buggified), |turn| {
            N::RULES.iter().try_for_each(|rule| {
                (rule.check)(turn).map_err(|requirement| Violation {
                    rule: rule.name,
                    source: rule.source,
                    facts: turn.facts(requirement),
                    nodes: vec![id],
                })
            })
        })
    }
}

/// A rule with this name and source.
pub(crate) const fn rule<N: Conforming>(
    name: &'static str,
    source: &'static str,
    check: fn(&Turn<'_, N>) -> Check,
) -> Rule<N> {
    Rule { name, source, check }
}

/// Requires a condition.
pub(crate) const fn require(condition: bool, requirement: &'static str) -> Check {
    if condition { Ok(()) } else { Err(requirement) }
}

/// Requires `conclusion` if `premise` holds.
pub(crate) const fn implies(premise: bool, conclusion: bool, requirement: &'static str) -> Check {
    require(!premise || conclusion, requirement)
}
