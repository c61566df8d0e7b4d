//! Describes the world at the cursor for the page's picture and its table. The nodes' sketches choose the layout.

use std::collections::{BTreeMap, BTreeSet};

use orrery_debugger::model::Model;
use orrery_explain::events::{NodeView, RowKind, leads};
use orrery_explain::figure::{Figure, NodeFigure};
use orrery_sim::figure::{Sketch, Slot, Stage, Strip, TURN};
use orrery_sim::plan::{Action, Item};
use orrery_sim::{NodeId, Vocabulary};
use serde_json::{Value as Json, json};

use crate::tones::{self, cell};
use crate::traffic::Traffic;

/// The most nodes of a picture, and those of a circle or a table.
const NODES: usize = 2_500;
const ROWS: usize = 32;
/// The most nodes of a crowd that stand in a circle.
const FEW: usize = 12;
/// The most edges, and the most marks.
const LINES: usize = 200;
/// The most timers of a node.
const TIMERS: usize = 4;

pub(crate) fn describe(model: &Model, figure: &Figure, traffic: &Traffic) -> Json {
    let (view, words) = (model.session().view(), model.session().vocabulary());
    let nodes = view.nodes.iter().zip(&figure.nodes).take(NODES);
    let edges = figure.nodes.iter().filter(|node| !node.is_down).flat_map(|node| {
        let outgoing = node.sketch.edges.iter().filter(|(to, _)| *to != node.id);
        outgoing.map(|(to, label)| (node.id.0, to.0, cell(label)))
    });
    let hops = figure.path().into_iter().flat_map(|(mut at, path)| {
        path.hops
            .iter()
            .map(move |(to, label)| (std::mem::replace(&mut at, *to).0, to.0, cell(label)))
    });
    let link_states = figure.nodes.iter().filter(|node| !node.is_down).flat_map(|node| {
        node.sketch.links.iter().map(|(to, state)| (node.id.0, to.0, cell(state)))
    });
    let leaders = view.nodes.iter().filter(|node| leads(&node.role));
    let marks = figure.marks().take(LINES).map(|(at, mark)| (turn(*at), cell(mark)));
    json!({
        "layout": layout(figure),
        "nodes": nodes.map(|(view, drawn)| node(view, drawn, words.as_ref())).collect::<Vec<_>>(),
        "omitted": view.nodes.len().saturating_sub(NODES),
        "leader": leaders.max_by_key(|node| node.epoch).map(|node| node.id.0),
        "messages": traffic.messages(model),
        "clients": traffic.clients(model),
        "links": traffic.links(),
        "cuts": cuts(model),
        "edges": edges.take(LINES).collect::<Vec<_>>(),
        "linkStates": link_states.take(ROWS * ROWS).collect::<Vec<_>>(),
        "hops": hops.filter(|(from, to, _)| from != to).collect::<Vec<_>>(),
        "caption": figure.path().map(|(_, path)| &path.caption),
        "marks": marks.collect::<Vec<_>>(),
    })
}

/// How the page arranges the nodes.
///
/// | layout | when | what it draws |
/// |---|---|---|
/// | ring | a sketch calls `on_ring` | nodes and keys in the order of their ids, and the hops of a lookup |
/// | tiers | a sketch calls `tier` | a column for each tier or region, with queues |
/// | grid | more than 12 nodes with a `dot`, or more than 32 nodes | a colour for each state, their counts, and a curve |
/// | circle | otherwise | the sketches' edges, or the links that the last 1,000 events have used |
fn layout(figure: &Figure) -> &'static str {
    let any = |has: fn(&Sketch) -> bool| figure.nodes.iter().any(|node| has(&node.sketch));
    match figure.nodes.len() {
        _ if any(|sketch| !sketch.positions.is_empty() || !sketch.marks.is_empty()) => "ring",
        _ if any(|sketch| sketch.tier.is_some()) => "tiers",
        count if FEW < count && figure.is_crowd() => "grid",
        _ => "circle",
    }
}

fn turn(position: u32) -> f64 {
    f64::from(position) / f64::from(TURN)
}

fn node(view: &NodeView, drawn: &NodeFigure, words: Option<&Vocabulary>) -> Json {
    // A timer's kind is the name before its data.
    let timers = view.timers.iter();
    let timers = timers
        .filter_map(|(name, due)| Some((name.split([' ', '(', '{']).next()?, (*due)?.as_nanos())));
    let mut timers: Vec<_> = timers.collect();
    timers.sort_by_key(|(_, due)| *due);
    timers.truncate(TIMERS);
    let sketch = &drawn.sketch;
    json!({
        "id": view.id.0,
        "isDown": drawn.is_down,
        "isPaused": view.is_paused,
        "role": drawn.status.text,
        "state": sketch.dot.as_ref().filter(|_| !drawn.is_down).unwrap_or(&drawn.status).text,
        "tone": tones::of_node(drawn, &view.role, words),
        "timers": timers,
        "position": sketch.positions.first().copied().map(turn),
        "badge": sketch.badge,
        "tier": sketch.tier,
        "votes": sketch.votes.filter(|_| view.is_up),
        "queue": if view.is_up { sketch.queue } else { 0 },
    })
}

/// Each cut that a person has made and not healed, and then all other closed links as one.
fn cuts(model: &Model) -> Vec<Json> {
    let (view, items) = (model.session().view(), model.interventions());
    let closed: BTreeSet<_> = view.closed.iter().chain(view.clogged.iter()).collect();
    let event = |item: &Item<Json>| item.behind().filter(|at| *at < view.event).map(|at| at + 1);
    let numbers = |(from, to): (NodeId, NodeId)| [from.0, to.0];
    let (mut rest, mut cuts) = (closed.clone(), vec![]);
    for (id, item) in items.iter().enumerate() {
        let ends = |later: &Item<Json>| match &later.action {
            Action::Heal(name) => name.is_none() || *name == item.name,
            other => matches!(other, Action::Calm),
        };
        if matches!(item.action, Action::Cut(_) | Action::Clog(_))
            && !items[id..].iter().any(|later| event(later).is_some() && ends(later))
            && let Some(row) = event(item).and_then(|event| model.row(event))
            && let RowKind::Fault { pairs, .. } = &row.kind
            && !pairs.is_empty()
            && pairs.iter().all(|pair| closed.contains(&pair))
        {
            for pair in pairs.iter() {
                rest.remove(&pair);
            }
            cuts.push(json!({"id": id, "pairs": pairs.iter().map(numbers).collect::<Vec<_>>()}));
        }
    }
    if !rest.is_empty() {
        cuts.push(json!({"id": null, "pairs": rest.into_iter().map(numbers).collect::<Vec<_>>()}));
    }
    cuts
}

const fn stage(stage: Stage) -> &'static str {
    match stage {
        Stage::Accepted => "accepted",
        Stage::Committed => "committed",
        Stage::Applied => "applied",
    }
}

pub(crate) fn table(model: &Model, figure: &Figure) -> Json {
    let nodes = &figure.nodes[..figure.nodes.len().min(ROWS)];
    let sketches = || nodes.iter().map(|node| &node.sketch);
    let pointing = sketches().zip(&model.session().view().nodes);
    let pointing = pointing.filter(|(sketch, node)| node.is_up && !sketch.pointers.is_empty());
    let pointers =
        pointing.max_by_key(|(_, node)| node.epoch).into_iter().flat_map(|(sketch, node)| {
            let others = sketch.pointers.iter().filter(|(_, to, _)| *to != node.id);
            others.map(|(name, to, number)| (name, to.0, number))
        });
    let slots = sketches().flat_map(|sketch| &sketch.strips).flat_map(|strip| &strip.slots);
    let stages: BTreeSet<_> = slots.flatten().map(|slot| slot.stage).collect();
    let mut legend: BTreeMap<_, _> = sketches().flat_map(|sketch| sketch.legend.clone()).collect();
    // Queues have only the first stage, which then needs no words.
    if legend.is_empty() && Some(&Stage::Accepted) < stages.last() {
        legend.extend(stages.iter().map(|one| (*one, stage(*one))));
        legend.entry(Stage::Applied).and_modify(|words| *words = "committed, applied");
    }
    json!({
        "rows": nodes.iter().map(|node| row(node)).collect::<Vec<_>>(),
        "beliefs": sketches().find_map(|sketch| Some(&sketch.beliefs.as_ref()?.0)),
        "boxLegend": sketches().find_map(|sketch| sketch.box_legend),
        "pointers": pointers.collect::<Vec<_>>(),
        "legend": legend.into_iter().map(|(one, words)| [stage(one), words]).collect::<Vec<_>>(),
    })
}

pub(crate) fn row(node: &NodeFigure) -> Json {
    let Sketch { columns, beliefs, strips, .. } = &node.sketch;
    let columns = columns.iter().map(|(heading, text)| json!([heading, cell(text)]));
    let side = node.side().map(|side| json!(["side", cell(&side)]));
    let beliefs = beliefs.iter().flat_map(|(_, about)| about);
    let beliefs = beliefs.map(|(id, text)| json!([id.to_string(), cell(text)]));
    let slot =
        |slot: &Slot| json!([slot.cell.text, tones::class(slot.cell.tone), stage(slot.stage)]);
    let strip = |strip: &Strip| {
        let slots: Vec<_> = strip.slots.iter().map(|one| one.as_ref().map(slot)).collect();
        json!({"name": strip.name, "first": strip.first, "slots": slots})
    };
    json!({
        "id": node.id.0,
        "isDown": node.is_down,
        "columns": side.into_iter().chain(columns).collect::<Vec<_>>(),
        "details": node.sketch.details,
        "beliefs": beliefs.collect::<Vec<_>>(),
        "strips": strips.iter().map(strip).collect::<Vec<_>>(),
    })
}
