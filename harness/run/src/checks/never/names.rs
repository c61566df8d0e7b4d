//! Notices mistyped roles and names of events, for nodes that declare none. What is mistyped never happens, so its rule would hold.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::erased::AnyNode;
use orrery_sim::monitor::Caveat;
use orrery_sim::predicate::{EventKind, Scope, is_same_role, nearest_names};
use orrery_sim::suggest::closest;
use orrery_sim::world::facts;
use orrery_sim::{Node, Predicate, World};

/// The most names of one kind that are kept for a message.
const KEPT: usize = 100;

/// A name in a rule that has not occurred so far. Its serialized fields are part of an explored state.
#[derive(Clone, Serialize)]
pub(super) struct Unseen {
    name: String,
    /// As [`family`] gives it.
    #[serde(skip)]
    kind: EventKind,
    /// A similar name that has occurred.
    near: Option<String>,
    #[serde(skip)]
    seen: Arc<BTreeSet<String>>,
}

/// The kind of event that stands for all which share their names with `kind`.
const fn family(kind: EventKind) -> EventKind {
    match kind {
        EventKind::Deliver | EventKind::Drop => EventKind::Send,
        _ if kind.is_of_client() => EventKind::Invoke,
        _ => kind,
    }
}

fn names_in(step: &Predicate) -> impl Iterator<Item = (EventKind, &str)> {
    let event = step.event.as_ref().and_then(|it| Some((family(it.kind), it.name.as_deref()?)));
    // A node that is down has the empty role.
    let roles = step.roles().filter(|role| !role.is_empty());
    event.into_iter().chain(roles.map(|role| (EventKind::Become, role)))
}

impl Unseen {
    pub(super) fn all(steps: &[Predicate]) -> Vec<Self> {
        let unseen = |(kind, name): (_, &str)| Self {
            name: name.into(),
            kind,
            near: None,
            seen: Arc::default(),
        };
        steps.iter().flat_map(names_in).map(unseen).collect()
    }

    /// Looks at the last event and its node. Returns whether they have the name.
    pub(super) fn occurs(&mut self, steps: &[Predicate], world: &World<AnyNode>) -> bool {
        let mut occurs = false;
        if self.kind == EventKind::Become {
            let Some(id) = world.last().handled_by else { return false };
            // The name of a group can stand in place of a role.
            occurs = Scope::is_in_group(world, id, &self.name);
            let node = world.node(id);
            for change in node.and_then(Node::reported_roles).iter().flat_map(|it| it.changes()) {
                occurs |= self.see(change.role, steps);
            }
            return occurs || node.is_some_and(|node| self.see(node.role(), steps));
        }
        facts(world, &mut |fact| {
            occurs |= family(fact.kind) == self.kind && self.see(fact.name, steps);
        });
        occurs
    }

    fn see(&mut self, name: &str, steps: &[Predicate]) -> bool {
        if name == self.name || (self.kind == EventKind::Become && is_same_role(name, &self.name)) {
            return true;
        }
        if name.is_empty() || self.seen.contains(name) {
            return false;
        }
        if self.seen.len() < KEPT {
            Arc::make_mut(&mut self.seen).insert(name.into());
        }
        // A rule that has both names means two things, and so do `ack` and `nack`.
        let initial = |name: &str| name.chars().next().map(|it| it.to_ascii_lowercase());
        if self.near.is_none()
            && initial(name) == initial(&self.name)
            && closest(&self.name, [name]).is_some()
            && !steps.iter().flat_map(names_in).any(|named| named == (self.kind, name))
        {
            self.near = Some(name.into());
        }
        false
    }

    const fn noun(&self) -> &'static str {
        match self.kind {
            EventKind::Become => "role",
            EventKind::Send => "message",
            EventKind::Invoke => "operation",
            other => other.word(),
        }
    }

    pub(super) fn why_not_checked(&self) -> Option<String> {
        let name = &self.name;
        let is_role = self.kind == EventKind::Become;
        let Some(near) = &self.near else {
            if is_role && self.seen.is_empty() {
                return Some("no node ever had a `role`".into());
            }
            return None;
        };
        let exact = if is_role { "role ~" } else { "where name =" };
        Some(format!(
            "the {} `{name}` never occurred: did you mean `{near}`? If not, write `{exact} {name:?}`",
            self.noun()
        ))
    }

    pub(super) fn caveat(&self) -> Option<Caveat> {
        match &self.near {
            // As `accepted` follows `accept`, a longer run may have it.
            Some(near) if self.name.strip_prefix(near).is_some_and(|end| end.len() > 1) => None,
            Some(_) => self.why_not_checked().map(Caveat::Undecided),
            None if self.seen.is_empty() => {
                Some(Caveat::Vacuous(format!("no {} occurred", self.noun())))
            }
            None => {
                let seen: Vec<&str> = self.seen.iter().map(String::as_str).collect();
                Some(Caveat::Vacuous(format!(
                    "the {} `{}` never occurred, only {}",
                    self.noun(),
                    self.name,
                    nearest_names(&self.name, &seen)
                )))
            }
        }
    }
}
