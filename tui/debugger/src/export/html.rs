//! A single page that only needs a browser. It plays the figure with its narration, the space-time diagram and the nodes.
//! It loads nothing from other places.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use orrery_explain::events::{MarkKind, NodeView};
use orrery_explain::session::SessionError;
use orrery_run::verdict::Failure;
use serde_json::{Map, Value as Json, json};

use crate::state::model::Model;

use super::changes::Changes;
use super::film::Film;
use super::{escaped, figure, json_text, svg};

const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = include_str!("page.js");
/// A page without a diagram has at most this many moments of each kind: evenly spaced, with a new role, and narrated.
const MOMENTS: u64 = 150;

pub(super) fn export(
    model: &mut Model,
    range: RangeInclusive<u64>,
) -> Result<String, SessionError> {
    let header = model.session().header().clone();
    let moments = moments(model, range.clone());
    let last = moments.len() - 1;
    let data = data(model, &moments)?;
    let diagram = svg::diagram(model.session_mut(), range)?.elements.concat();
    let report = model.session().report();
    let failure = report.violation.as_ref().map(broken).unwrap_or_default();
    let bugs = match header.bugs.as_slice() {
        [] => String::new(),
        bugs => format!(", with bug {}", bugs.join(" and ")),
    };
    Ok(format!(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'\">\
         <title>{name} seed {seed}</title><style>{STYLE}{figure_style}</style></head>\n<body>\n\
         <header><h1>{title}</h1><p>{name}, seed {seed}{bugs}: <b class=\"{verdict}\">{verdict}</b>. Repeat it: <code>orrery tui {token}</code></p></header>\n\
         <div id=\"figure\" class=\"fig\"></div><div id=\"caption\" aria-live=\"polite\"></div>\n\
         <div id=\"bar\"><button id=\"play\">Play</button><button id=\"back\" aria-label=\"previous event\">&#9664;</button><input id=\"scrubber\" type=\"range\" min=\"0\" max=\"{last}\" value=\"0\" aria-label=\"event\"><button id=\"on\" aria-label=\"next event\">&#9654;</button><output id=\"where\"></output>\
         <small>Space plays. &#8592; &#8594; step. &#8593; &#8595; go to the previous or next narration.</small></div>\n\
         <div id=\"diagram\">{diagram}</div>\n\
         <main><section id=\"event\"></section><section id=\"nodes\"></section></main>\n\
         <footer>{failure}</footer>\n\
         <script type=\"application/json\" id=\"run\">{data}</script>\n<script>{SCRIPT}</script>\n</body></html>\n",
        name = escaped(&header.scenario),
        figure_style = figure::STYLE,
        seed = header.seed,
        title = escaped(&header.title),
        bugs = escaped(&bugs),
        verdict = report.verdict.word(),
        token = escaped(&header.token),
    ))
}

/// The events after which the page shows the world. The first is the one before the range.
fn moments(model: &Model, range: RangeInclusive<u64>) -> Vec<u64> {
    let (before, last) = (range.start() - 1, *range.end());
    let every =
        if svg::has_diagram(model.session()) { 1 } else { (last - before).div_ceil(MOMENTS) };
    let is_told = |event: &u64| {
        let mark = model.mark(*event);
        model.note(*event).is_some()
            || mark.is_some_and(|mark| mark.is_narrated() || mark.is_violation())
    };
    // Most changes of a crowd happen in a small part of its events.
    let is_new = |event: &u64| {
        model.mark(*event).is_some_and(|mark| mark.has_new_role() && mark.kind != MarkKind::Start)
    };
    let changes: Vec<u64> = range.clone().filter(is_new).collect();
    let changes = changes.iter().copied().step_by(changes.len() / MOMENTS as usize + 1);
    let told = range.filter(is_told).take(MOMENTS as usize);
    let all: BTreeSet<u64> =
        (before..last).step_by(every as usize).chain(changes).chain(told).chain([last]).collect();
    all.into_iter().collect()
}

/// The events, and the changes of the figure and of each node.
fn data(model: &mut Model, moments: &[u64]) -> Result<String, SessionError> {
    let mut events = Vec::new();
    let mut nodes: Vec<(NodeView, Changes)> = Vec::new();
    let (mut films, mut before) = (<[Film; 3]>::default(), None);
    for (moment, &number) in moments.iter().enumerate() {
        model.session_mut().seek(number)?;
        for (film, picture) in films.iter_mut().zip(figure::pictures(model, before.as_ref())) {
            film.push(picture);
        }
        let session = model.session();
        before = Some(session.figure());
        let listed = session.view().nodes.iter().filter(|_| svg::has_diagram(session));
        for (index, node) in listed.enumerate() {
            match nodes.get_mut(index) {
                Some((before, _)) if shown(before) == shown(node) => continue,
                Some((before, _)) => before.clone_from(node),
                None => nodes.push((node.clone(), Changes::default())),
            }
            nodes[index].1.push(moment, state(node).to_string());
        }
        if 0 < moment
            && let Some(row) = session.row(number)
        {
            let mut event = super::jsonl::event(&row);
            event["text"] = row.time.to_string().into();
            event["line"] = orrery_explain::trace::event_line(&row).into();
            if let Some(note) = model.note(number) {
                event["note"] = note.into();
            }
            events.push(event);
        }
    }
    let nodes: Map<String, Json> = nodes
        .into_iter()
        .map(|(node, changes)| (node.id.to_string(), changes.into_json()))
        .collect();
    let films: Vec<Json> = films.into_iter().filter_map(Film::into_json).collect();
    let data = json_text(&json!({"nodes": nodes, "events": events, "films": films}));
    // `<` could begin the end of the script element.
    Ok(data.replace('<', "\\u003c"))
}

fn broken(failure: &Failure) -> String {
    let facts: Vec<String> =
        failure.facts.iter().map(|fact| format!("<li>{}</li>", escaped(fact))).collect();
    let picture = failure.picture.as_deref().map(|text| format!("<pre>{}</pre>", escaped(text)));
    format!(
        "<h2>{}{}</h2><ul>{}</ul>{}",
        if failure.is_goal() { "" } else { "Broken: " },
        escaped(&failure.title()),
        facts.concat(),
        picture.unwrap_or_default()
    )
}

/// The data for [`state`]. Clocks are not shown, because they change all the time.
fn shown(node: &NodeView) -> impl PartialEq + '_ {
    let being = (node.is_up, node.is_paused, &node.role, node.epoch);
    (being, &node.state, &node.timers, &node.journal, node.older_records, &node.unsynced)
}

/// What a page shows of a node.
fn state(node: &NodeView) -> Json {
    let being = match (node.is_up, node.is_paused) {
        (false, _) => "down",
        (true, true) => "paused",
        (true, false) => node.role.as_str(),
    };
    let timers = node.timers.iter().map(|(name, due)| match due {
        Some(due) => format!("{name} at {due}"),
        None => format!("{name}, waiting"),
    });
    let timers: Vec<String> = timers.collect();
    json!({
        "being": being,
        "epoch": node.epoch,
        "state": node.state.to_string(),
        "timers": timers,
        "journal": node.journal,
        "older": node.older_records,
        "unsynced": node.unsynced,
    })
}
