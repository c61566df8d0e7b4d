//! What the nodes of a run have received and replied. An assignment compares it with its handout and the student's code.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::Runner;
use orrery_maelstrom::Outcome;
use orrery_sim::step::Event;
use orrery_sim::{Node, Value, WorldRef};

use crate::clients;
use crate::member::{Member, Message, Timer};

/// Inputs are counted in so many events. Each needs the whole state of its node.
const COMPARED_EVENTS: u64 = 1_000;

/// For each type of request and type of its replies: the fields that any such reply had.
pub type ReplyFields = BTreeMap<(String, String), BTreeSet<String>>;

/// All messages of one type, or all timers of one name.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Input {
    /// The type or the name; `None` for a body without a type.
    pub name: Option<String>,
    /// Whether it is a timer.
    pub is_timer: bool,
    /// Whether any of them has changed its node, or had another effect.
    pub has_effect: bool,
}

pub(crate) fn replies(runner: &mut Runner) -> ReplyFields {
    while runner.step() {}
    let mut all = ReplyFields::new();
    let world = WorldRef::from(runner.world()).known::<Member>();
    for operation in clients::operations(world.history()) {
        let Outcome::Ok(reply) = &operation.outcome else { continue };
        let kinds = [&operation.request, reply]
            .map(|it| String::from(it["type"].as_str().unwrap_or_default()));
        let fields = reply.as_object().into_iter().flat_map(|fields| fields.keys().cloned());
        all.entry(kinds.into()).or_default().extend(fields);
    }
    all
}

/// The inputs of `on_message` and `on_timer`, in the order of their first arrivals. `runner` is tracing.
pub(crate) fn inputs(runner: &mut Runner) -> Vec<Input> {
    let mut inputs: Vec<Input> = vec![];
    let mut states = BTreeMap::new();
    while runner.world().events() < COMPARED_EVENTS && runner.step() {
        let step = runner.world().last();
        let Some(node) = step.handled_by.and_then(|id| runner.world().node(id)) else { continue };
        let before = states.insert(step.handled_by, (Value::of(node), node.role(), node.epoch()));
        let name = match &step.event {
            Event::Arrive { payload: Some(payload), .. } => match payload.get() {
                Message::Peer(body) if body.json()["in_reply_to"].is_null() => {
                    body.json()["type"].as_str().map(String::from)
                }
                _ => continue,
            },
            Event::Timer { timer, .. } => match timer.get() {
                Timer::Named(name) if !name.starts_with("rpc:") => Some(name.clone()),
                _ => continue,
            },
            _ => continue,
        };
        let is_timer = matches!(step.event, Event::Timer { .. });
        let has_effect = before.as_ref() != states.get(&step.handled_by)
            || !step.outcomes.is_empty()
            || !step.notes.is_empty();
        match inputs.iter_mut().find(|it| it.name == name && it.is_timer == is_timer) {
            Some(known) => known.has_effect |= has_effect,
            None => inputs.push(Input { name, is_timer, has_effect }),
        }
    }
    inputs
}
