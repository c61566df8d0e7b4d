//! A machine shows a field only when it prints it. So its first value after a restart is compared with its last one before.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::plan::ActionKind;
use orrery_sim::step::Event;
use orrery_sim::{EventTime, Monitor, NodeId, Position, Step, Value, Violation, WorldRef};
use serde::Serialize;

use super::{Promise, has_faulty_disk};
use crate::checks::state_checks::fields::{self, quoted};

/// The last value that a node has printed.
#[derive(Clone, Serialize)]
struct Print {
    #[serde(skip)]
    value: Value,
    when: EventTime,
    incarnation: u32,
    written: Position,
    /// Whether the disk can have no later value.
    is_binding: bool,
}

#[derive(Clone, Default, Serialize)]
pub(crate) struct Prints {
    rule: &'static str,
    field: &'static str,
    last: BTreeMap<NodeId, Print>,
    /// The texts of all values of each node.
    seen: BTreeMap<NodeId, BTreeSet<String>>,
    is_map: bool,
    was_checked: bool,
}

impl Prints {
    pub(crate) fn new(rule: &'static str, field: &'static str) -> Self {
        Self { rule, field, ..Self::default() }
    }
}

impl Monitor<AnyNode> for Prints {
    fn name(&self) -> &'static str {
        self.rule
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by.or_else(|| step.event.node()) else { return Ok(()) };
        let is_wiped =
            matches!(&step.event, Event::Action(action) if action.kind() == Some(ActionKind::Wipe));
        // A crash within an event hides what that has printed.
        let is_interrupted = step.handled_by.is_some() && world.node(id).is_none();
        if is_wiped || is_interrupted || has_faulty_disk(id, world) {
            self.last.remove(&id);
            return Ok(());
        }
        let Some(node) = step.handled_by.and_then(|id| world.node(id)) else { return Ok(()) };
        let value = fields::value(node, self.field).unwrap_or(Value::Null);
        self.is_map |= matches!(value, Value::Map(_) | Value::Struct(..));
        if value == Value::Null || self.is_map {
            return Ok(());
        }

        let incarnation = world.incarnation(id);
        let written = world.journal(id).written();
        let seen = self.seen.entry(id).or_default();
        match self.last.get_mut(&id) {
            Some(last) if last.incarnation == incarnation && last.value == value => {
                last.is_binding &= written == last.written;
                return Ok(());
            }
            Some(last) if last.incarnation < incarnation && last.is_binding => {
                let is_lower = value.as_int().is_some() && value.as_int() < last.value.as_int();
                // With a value that is new, the node may have moved on since its start.
                if last.value != value && (is_lower || seen.contains(&value.to_string())) {
                    let fact = format!(
                        "{id} printed `{}` = {} at {}, but has restored {}, at {}",
                        self.field,
                        quoted(&last.value),
                        last.when,
                        quoted(&value),
                        world.when()
                    );
                    return Err(Promise::Synced.broken(self.rule, id, fact));
                }
                // Any node restores the value with which it began.
                self.was_checked |= last.value == value && seen.len() > 1;
            }
            _ => {}
        }
        seen.insert(value.to_string());
        let is_binding = !world.is_syncing(id);
        self.last.insert(id, Print { value, when: world.when(), incarnation, written, is_binding });
        Ok(())
    }

    fn checks_steps_only(&self) -> bool {
        true
    }

    fn why_not_checked(&self, _: WorldRef<'_, AnyNode>) -> Option<String> {
        let field = self.field;
        if self.is_map {
            return Some(format!(
                "`{field}` is a map, whose lost entries are never printed: name one entry, or print its size"
            ));
        }
        if self.was_checked {
            return None;
        }
        Some(format!(
            "no node printed a changed `{field}`, crashed before its next write, and printed it again"
        ))
    }
}
