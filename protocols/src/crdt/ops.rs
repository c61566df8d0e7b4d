//! The exchange of operations: each update is sent to all, and delivered once and after all that it may depend on
//! (Shapiro et al. 2011, section 2.3: op-based objects need reliable causal broadcast). Lost operations are requested
//! again.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use super::bugs::{APPLIES_DUPLICATE, IGNORES_DEPENDENCIES};
use super::dot::{Dot, Versions};
use super::message::{Message, Note, Op, Update, Value};
use super::parameters::Kind;
use super::registration::Crdt;
use super::replica::Replica;

/// The state of a replica that exchanges operations. Their effects are not joins: applying one twice is wrong, and
/// their order matters unless they are concurrent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Ops {
    /// All delivered operations, for replicas that request them.
    pub(super) delivered: BTreeMap<Dot, Op>,
    /// Operations that arrived before others on which they may depend.
    pub(super) waiting: BTreeMap<Dot, Op>,
    /// A counter's number.
    number: i64,
    /// A set's additions that were not removed.
    added: BTreeMap<String, BTreeSet<Dot>>,
}

impl Ops {
    /// What a reader sees.
    pub(super) fn value(&self, kind: Kind) -> Value {
        match kind {
            Kind::GCounter | Kind::PnCounter => Value::Number(self.number),
            Kind::GSet | Kind::TwoPhaseSet | Kind::OrSet | Kind::Lww | Kind::Mv | Kind::Rga => {
                Value::Elements(self.added.keys().cloned().collect())
            }
        }
    }

    /// The additions of an element that were not removed.
    pub(super) fn dots(&self, element: &str) -> Vec<Dot> {
        self.added.get(element).into_iter().flatten().copied().collect()
    }

    /// The second half of an update, which every replica applies: `effect`.
    fn apply(&mut self, dot: Dot, update: &Update) {
        match update {
            Update::Count { by } => self.number = self.number.wrapping_add(*by),
            Update::Add { element } => {
                self.added.entry(element.clone()).or_default().insert(dot);
            }
            Update::Remove { element, dots } => {
                let Some(tags) = self.added.get_mut(element) else { return };
                tags.retain(|dot| !dots.contains(dot));
                if tags.is_empty() {
                    self.added.remove(element);
                }
            }
            Update::Write { .. } | Update::Insert { .. } | Update::Delete { .. } => {}
        }
    }
}

impl Replica {
    pub(super) fn on_ops(&mut self, ops: Vec<Op>, ctx: &mut Context<'_, Crdt>) {
        for op in ops {
            self.receive(op, ctx);
        }
    }

    /// An operation arrived, possibly a duplicate.
    fn receive(&mut self, op: Op, ctx: &mut Context<'_, Crdt>) {
        if self.known.has(op.dot) {
            ctx.probe("op-again");
            bug!(ctx, APPLIES_DUPLICATE, self.ops.apply(op.dot, &op.update));
            return;
        }
        if !self.is_next(&op, ctx) {
            ctx.probe("op-too-early");
            self.ops.waiting.insert(op.dot, op);
            return;
        }
        self.deliver(op);
        self.deliver_waiting(ctx);
        ctx.note(Note::Merged { value: self.value() });
    }

    /// Whether all operations on which `op` may depend are here: all earlier ones of its replica, and those of others
    /// that its replica had seen.
    fn is_next(&self, op: &Op, ctx: &Context<'_, Crdt>) -> bool {
        let is_in_order = op.dot.number == self.known.count(op.dot.replica) + 1;
        let mut is_next = is_in_order && self.known.covers(&op.known);
        bug!(ctx, IGNORES_DEPENDENCIES, is_next = is_in_order);
        is_next
    }

    pub(super) fn deliver(&mut self, op: Op) {
        self.ops.apply(op.dot, &op.update);
        self.known.add(op.dot);
        self.ops.delivered.insert(op.dot, op);
    }

    fn deliver_waiting(&mut self, ctx: &mut Context<'_, Crdt>) {
        loop {
            let next = self.ops.waiting.values().find(|op| self.is_next(op, ctx));
            let Some(dot) = next.map(|op| op.dot) else { return };
            if let Some(op) = self.ops.waiting.remove(&dot) {
                self.deliver(op);
            }
        }
    }

    /// Another replica lists its updates, and gets those that it lacks.
    pub(super) fn on_known(&self, from: NodeId, known: &Versions, ctx: &mut Context<'_, Crdt>) {
        let lacking = self.ops.delivered.values().filter(|op| !known.has(op.dot));
        let ops: Vec<Op> = lacking.cloned().collect();
        if !ops.is_empty() {
            ctx.send(from, Message::Ops { ops });
        }
    }
}
