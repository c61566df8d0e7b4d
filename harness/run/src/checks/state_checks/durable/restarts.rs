//! A copy of a program would cost a replay of all its calls. So a program is compared with itself, at the restarts of the run.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::monitor::MonitorState;
use orrery_sim::plan::ActionKind;
use orrery_sim::step::Event;
use orrery_sim::{Digest, Monitor, Node, NodeId, Position, Step, Value, Violation, WorldRef};

use super::acknowledgements::Acknowledgements;
use super::{Promise, has_faulty_disk};
use crate::checks::state_checks::digest;
use crate::checks::state_checks::fields::{self, quoted};

/// The value that a restart must restore.
struct Snapshot {
    incarnation: u32,
    records: usize,
    promise: Promise,
    /// The last write. If later ones survive a crash, the node may restore a later value.
    written: Position,
    value: Value,
}

#[derive(Clone, Default)]
pub(crate) struct Restarts {
    rule: &'static str,
    field: &'static str,
    acknowledgements: Acknowledgements,
    /// The value with which each node began. Any node restores that, so it proves nothing.
    initial: BTreeMap<NodeId, Arc<Value>>,
    last: BTreeMap<NodeId, Arc<Snapshot>>,
    was_checked: bool,
    /// Why the field could not be read.
    unreadable: Option<String>,
    /// Why values that look equal may differ.
    opaque: Option<String>,
}

impl Restarts {
    pub(crate) fn new(rule: &'static str, field: &'static str) -> Self {
        Self { rule, field, ..Self::default() }
    }

    /// Whether the field is known only when the program prints it, which may be long after its start.
    fn is_reported_epoch(&self, node: &AnyNode) -> bool {
        self.field == "epoch" && node.reported_roles().is_some()
    }

    /// The field, unless the program has shown nothing yet.
    fn read(&mut self, node: &AnyNode) -> Option<Value> {
        let state = fields::state(node, &[self.field]);
        let is_unreported =
            self.is_reported_epoch(node) && state.field(self.field) == Some(&Value::Null);
        if is_unreported || fields::is_unshown(&state) {
            return None;
        }
        let value = fields::value_in(&state, self.field).unwrap_or_else(|problem| {
            self.unreadable = Some(problem);
            Value::Null
        });
        Some(fields::sorted(value))
    }

    fn compare(
        &mut self,
        id: NodeId,
        before: &Snapshot,
        restored: &Value,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Violation> {
        // Before it reports an epoch, a program may have moved on from the restored one.
        let has_moved_on = world.node(id).is_some_and(|node| self.is_reported_epoch(node))
            && restored.as_int() > before.value.as_int();
        if has_moved_on || before.value == *restored {
            self.was_checked |= *self.initial[&id] != before.value;
            if self.opaque.is_none() {
                self.opaque = fields::why_opaque(self.field, restored);
            }
            return Ok(());
        }
        let (path, had, restored) = fields::difference(self.field.into(), &before.value, restored);
        let fact = format!(
            "{id} had `{path}` = {} before its crash, but has restored {}, at {}",
            quoted(had),
            quoted(restored),
            world.when()
        );
        Err(before.promise.broken(self.rule, id, fact))
    }
}

impl Monitor<AnyNode> for Restarts {
    fn name(&self) -> &'static str {
        self.rule
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by.or_else(|| step.event.node()) else { return Ok(()) };
        let acknowledged = self.acknowledgements.observe(id, step, world);
        if matches!(&step.event, Event::Action(action) if action.kind() == Some(ActionKind::Wipe)) {
            self.last.remove(&id);
        }
        if step.handled_by.is_none() {
            return Ok(());
        }
        let journal = world.journal(id);
        let incarnation = world.incarnation(id);
        let last = self.last.remove(&id).filter(|last| journal.durable() <= last.written);
        let promise = Promise::of(id, acknowledged, world);
        let node = if promise.is_some() { world.last_state(id) } else { world.node(id) };
        let Some(node) = node else { return Ok(()) };
        if has_faulty_disk(id, world) {
            return Ok(());
        }
        let Some(value) = self.read(node) else {
            if self.is_reported_epoch(node) {
                self.initial.entry(id).or_insert_with(|| Arc::new(Value::Int(0)));
            }
            self.last.extend(last.map(|last| (id, last)));
            return Ok(());
        };
        self.initial.entry(id).or_insert_with(|| Arc::new(value.clone()));
        let records = journal.records().len();
        if let Some(last) = last {
            if incarnation > last.incarnation {
                // A node that starts with fewer records has lost a part of its disk.
                if records >= last.records {
                    self.compare(id, &last, &value, world)?;
                }
            } else if matches!(last.promise, Promise::Acknowledged(_)) {
                // It binds the node while the sync runs, whatever other events come meanwhile.
                self.last.insert(id, last);
            }
        }
        if let Some(promise) = promise {
            let written = journal.written();
            self.last
                .insert(id, Arc::new(Snapshot { incarnation, records, promise, written, value }));
        }
        Ok(())
    }

    fn checks_steps_only(&self) -> bool {
        true
    }

    fn why_not_checked(&self, _: WorldRef<'_, AnyNode>) -> Option<String> {
        if self.was_checked || self.opaque.is_some() {
            return self.opaque.clone();
        }
        Some(match &self.unreadable {
            Some(problem) => problem.clone(),
            None if self.initial.is_empty() => "no node showed its state".into(),
            None => format!("no node restarted after a change of `{}`", self.field),
        })
    }
}

impl MonitorState<AnyNode> for Restarts {
    fn copy(&self) -> Box<dyn Monitor<AnyNode>> {
        Box::new(self.clone())
    }

    fn memory(&self) -> Digest {
        digest(&self.memory_tree())
    }

    fn memory_tree(&self) -> Value {
        let snapshots = self.last.iter().map(|(id, last)| {
            let disk = Value::of(&(last.incarnation, last.records, last.promise, last.written));
            (Value::of(id), Value::List(vec![disk, last.value.clone()]))
        });
        Value::List(vec![Value::Map(snapshots.collect()), self.acknowledgements.tree()])
    }
}
