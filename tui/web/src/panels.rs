//! Describes what stands around the picture: standing, time line, curve, card and menu.

use std::collections::BTreeSet;

use orrery_debugger::export::page;
use orrery_debugger::menu::Then;
use orrery_debugger::model::Model;
use orrery_explain::events::{OperationView, words};
use orrery_explain::figure::{Figure, scaled, seconds};
use orrery_explain::report::Standing;
use orrery_explain::session::play::Request;
use orrery_explain::session::{Session, why};
use orrery_explain::story_view::{Track, TrackKind};
use orrery_sim::figure::Tone;
use orrery_sim::plan::Item;
use orrery_sim::{NodeId, Value};
use serde_json::{Value as Json, json};

use crate::{picture, tones};

/// The number of slices of a curve, and of a track of the timeline.
const SLICES: u16 = 100;
/// The most requests that are offered, and the most operations that are listed.
const FEW: usize = 4;

/// The standing at the cursor. The end of a run shows only once it is reached, or if an intervention has stalled it.
pub(crate) fn standing_here(model: &Model) -> Json {
    let (whole, here) = (model.standing(), model.cursor());
    let is_over = model.session().is_complete() && !model.is_hiding() && here == model.last();
    let is_reached = match &whole {
        Standing::Violated(failure) => (1..=here).contains(&failure.event),
        Standing::Stalled(_) => {
            model.interventions().last().and_then(Item::behind).is_some_and(|last| last < here)
        }
        _ => false,
    };
    if model.is_free_play() || is_over || is_reached {
        return standing(&whole, model.session());
    }
    json!({"kind": "open", "title": "No violation found", "why": ["The verdict comes at the end of the run."]})
}

pub(crate) fn standing(standing: &Standing, session: &dyn Session) -> Json {
    let why = match standing {
        Standing::Violated(failure) => {
            let mut lines = timed_facts(session);
            // In free play, only the standing at the cursor knows the violation.
            if lines.is_empty() {
                lines = failure.plain_facts().to_vec();
            }
            lines.push(failure.source.clone());
            lines
        }
        Standing::Safe => vec!["No checked property is violated.".into()],
        Standing::Unknown => {
            vec!["A check or a part of the plan did not finish. The debugger says which.".into()]
        }
        other => vec![other.reason()],
    };
    json!({"kind": standing.word(), "title": standing.headline(), "why": why})
}

/// The facts of the violation, each with its time in place of the number of its event.
fn timed_facts(session: &dyn Session) -> Vec<String> {
    let timed = |(text, event): (String, Option<u64>)| match event
        .and_then(|event| session.mark_of(event))
    {
        Some(mark) => format!("{}: {text}", words::seconds(mark.time)),
        None => text,
    };
    why::facts(session).into_iter().map(timed).collect()
}

/// The bars of each track of the timeline, with their events up to `last`.
pub(crate) fn timeline(model: &Model, last: u64) -> Vec<Vec<Json>> {
    let timeline = model.timeline();
    let tracks = timeline.tracks.iter().filter(|track| !track.bars.is_empty());
    tracks.map(|track| bars(model, track, last)).collect()
}

/// Each bar in the tone that it has while it lasts, and then each outcome as a mark at the end of its bar.
///
/// A bar is left out if an earlier one of its tone covers the same slices of the track, because both would look alike.
fn bars(model: &Model, track: &Track, last: u64) -> Vec<Json> {
    let event = |time| model.session().last_by(time).min(last);
    let slice = |event: u64| event * u64::from(SLICES) / last.max(1);
    let mut seen = BTreeSet::new();
    let mut bars = vec![];
    let mut add = |from: u64, until: u64, tone: Tone, title: &str| {
        let tone = if track.kind == TrackKind::Faults { "bad" } else { tones::class(tone) };
        if seen.insert((slice(from), slice(until), tone)) {
            bars.push(json!({"from": from, "until": until, "tone": tone, "title": title}));
        }
    };
    for bar in &track.bars {
        let title = if bar.label.is_empty() { track.label } else { &bar.label };
        add(event(bar.from), event(bar.until), bar.tone, title);
    }
    for bar in track.bars.iter().filter(|bar| bar.outcome.is_some()) {
        let (title, tone) = bar.words();
        add(event(bar.until), event(bar.until), tone, &title);
    }
    bars
}

pub(crate) fn chart(model: &Model, figure: &Figure) -> Option<Json> {
    let chart = page::chart(model, figure)?;
    let (values, range) = chart.slices(SLICES.into());
    let heights: Vec<_> =
        values.iter().map(|value| value.map_or(0, |value| scaled(value, range, 100))).collect();
    Some(json!({"title": chart.title(), "heights": heights, "end": seconds(chart.end())}))
}

pub(crate) fn card(model: &Model, figure: &Figure, id: NodeId) -> Option<Json> {
    let state = match &model.session().view().nodes.get(id.index())?.state {
        Value::Null => vec![],
        Value::Struct(_, fields) => {
            fields.iter().map(|(name, value)| (*name, value.to_string())).collect()
        }
        other => vec![("state", other.to_string())],
    };
    let requests = model.session().free_play().into_iter().flat_map(|play| &play.node_requests);
    let requests: Vec<_> = requests.map(|request| offer(&request.about(id))).collect();
    Some(
        json!({"row": picture::row(figure.nodes.get(id.index())?), "state": state, "requests": requests}),
    )
}

/// The debugger's open list. The card has its own form for requests.
pub(crate) fn menu(model: &Model) -> Option<Json> {
    let menu = model.menus.last()?;
    let asks = |then: &Then| match then {
        Then::Choose(inner) => {
            inner.entries.iter().any(|entry| matches!(entry.then, Then::Ask(..)))
        }
        _ => false,
    };
    let entries = menu.entries.iter().enumerate().filter(|(_, entry)| !asks(&entry.then));
    let entries: Vec<_> = entries.map(|(place, entry)| (place, &entry.text)).collect();
    Some(json!({"title": menu.title, "entries": entries}))
}

pub(crate) fn history(model: &Model) -> Vec<String> {
    let all = &model.session().view().operations;
    let line = |one: &OperationView| {
        format!("{}: {} → {}", one.client, one.asked, one.ending.as_deref().unwrap_or("?"))
    };
    all[all.len().saturating_sub(FEW)..].iter().map(line).collect()
}

fn offer(request: &Request) -> [String; 2] {
    [request.label.clone(), request.operation.to_string()]
}

/// The requests of free play, or else one of each kind that the clients have made.
pub(crate) fn requests(model: &Model) -> Option<Vec<[String; 2]>> {
    let mut offers: Vec<_> = model.requests().iter().map(offer).collect();
    for operation in model.watches.words().operations.iter().filter(|_| !model.is_free_play()) {
        let label = words(operation, true);
        let is_new =
            offers.iter().all(|[other, _]| other.split(' ').next() != label.split(' ').next());
        if is_new && offers.len() < FEW {
            offers.push([label, operation.to_string()]);
        }
    }
    (0 < model.session().header().clients).then_some(offers)
}

/// An operation's kind and its values: `Put x 3`.
fn words(value: &Json, is_whole: bool) -> String {
    let parts: Vec<String> = match value {
        Json::String(text) => return text.clone(),
        Json::Array(items) => items.iter().map(|item| words(item, false)).collect(),
        Json::Object(fields) => {
            let kind = fields.keys().filter(|_| is_whole && fields.len() == 1).cloned();
            kind.chain(fields.values().map(|field| words(field, false))).collect()
        }
        other => return other.to_string(),
    };
    parts.join(" ")
}
