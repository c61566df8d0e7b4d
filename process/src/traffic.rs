//! What the nodes of a run have received and replied. An assignment compares it with its handout and the student's code.

use std::collections::{BTreeMap, BTreeSet};

use orrery_maelstrom::Outcome;
use orrery_run::runner::Runner;
use orrery_sim::context::Effect;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::journal::Change;
use orrery_sim::step::{self, Event, Step};
use orrery_sim::{Duration, Node, Value, WorldRef};

use crate::body::Raw;
use crate::breach::shortened;
use crate::clients;
use crate::member::{Member, Message, Timer};

/// Inputs are counted in so many events. Each needs the whole state of its node.
const COMPARED_EVENTS: u64 = 1_000;
/// A flood is looked for in so many.
const FLOOD_EVENTS: u64 = 10_000;
const LISTED_SYNCS: usize = 12;

/// For each type of request and type of its replies: the fields that any such reply had.
pub(crate) type ReplyFields = BTreeMap<(String, String), BTreeSet<String>>;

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
    /// Whether it is a timer that only `on_start` has set.
    pub is_set_once: bool,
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
    let mut set_later = BTreeSet::new();
    while runner.world().events() < COMPARED_EVENTS && runner.step() {
        let step = runner.world().last();
        let Some(node) = step.handled_by.and_then(|id| runner.world().node(id)) else { continue };
        let before = states.insert(step.handled_by, (Value::of(node), node.role(), node.epoch()));
        if !matches!(step.event, Event::Start { .. } | Event::Action(_)) {
            set_later.extend(timers_set(step).map(|(name, _)| name));
        }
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
            None => inputs.push(Input { name, is_timer, has_effect, is_set_once: false }),
        }
    }
    for input in inputs.iter_mut().filter(|it| it.is_timer) {
        input.is_set_once = input.name.as_ref().is_some_and(|name| !set_later.contains(name));
    }
    inputs
}

/// The first syncs that make a record durable, each with its records. `runner` is tracing.
pub(crate) fn forced_writes(runner: &mut Runner) -> Vec<String> {
    let mut unsynced: BTreeMap<_, Vec<String>> = BTreeMap::new();
    let mut sentences = vec![];
    while runner.step() {
        let step = runner.world().last();
        let Some(node) = step.handled_by else { continue };
        let records = unsynced.entry(node).or_default();
        for outcome in &step.outcomes {
            match outcome {
                step::Outcome::Done(Effect::Write(Change::Append(record))) => {
                    records.push(record.get::<Raw>().0.to_string());
                }
                step::Outcome::Done(Effect::Write(_)) => records.push("a checkpoint".into()),
                step::Outcome::Done(Effect::Sync { .. }) if !records.is_empty() => {
                    let listed = shortened(&std::mem::take(records).join(", "));
                    sentences.push(format!("at {}, {node} syncs {listed}", step.time));
                }
                _ => {}
            }
        }
    }
    if sentences.len() > LISTED_SYNCS {
        let more = sentences.split_off(LISTED_SYNCS).len();
        sentences.push(format!(".. and {more} more"));
    }
    sentences
}

/// Names the timer or the message with the most events in the beginning of a run that has too many. `runner` is tracing.
pub(crate) fn flood(runner: &mut Runner) -> Option<String> {
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    while runner.world().events() < FLOOD_EVENTS && runner.step() {
        let step = runner.world().last();
        let Some(node) = step.handled_by else { continue };
        let what = match &step.event {
            Event::Arrive { kind, .. } => format!("{node} got the message {:?}", kind.name),
            Event::Timer { .. } => match timers_set(step).next() {
                Some((name, delay)) => format!("{node} set the timer {name:?} to {delay}"),
                None => continue,
            },
            _ => continue,
        };
        *counts.entry(what).or_default() += 1;
    }
    let (what, count) = counts.into_iter().max_by_key(|(_, count)| *count)?;
    Some(format!("{what}, {count} times in the first {}", runner.world().now()))
}

/// The name and the delay of each timer that an event has set.
fn timers_set(step: &Step<AnyProtocol>) -> impl Iterator<Item = (String, Duration)> {
    step.outcomes.iter().filter_map(|outcome| {
        let step::Outcome::TimerSet { timer, due: Some(due) } = outcome else { return None };
        let Timer::Named(name) = timer.get() else { return None };
        Some((name.clone(), due.since(step.time)))
    })
}
