//! Describes the event at the cursor: what happened, its cause, its changes and its effects. Also shows the state of
//! the selected node.

use std::collections::BTreeSet;

use orrery_explain::events::{MarkKind, NodeView, Row, RowKind};
use orrery_explain::figure::Figure;
use orrery_run::notation::EffectKind;
use orrery_run::verdict::Verdict;
use orrery_sim::step::Arrival;
use orrery_sim::text::and_more;
use orrery_sim::{ClientId, NodeId, Value};

use crate::input::action::Action;
use crate::input::keys::key_of;
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

use super::{tree, words};

/// The smallest width at which the state is beside the event rather than below it.
const TWO_COLUMNS: usize = 90;
/// The columns of the word before a line, such as `because`.
pub(super) const LABEL_WIDTH: usize = 8;
/// A change with long values is wrapped into about so many rows.
const CHANGE_ROWS: usize = 4;
/// How many effects of an event are named.
const NAMED_EFFECTS: usize = 3;
/// The number of earlier events among which the attempts of a client are counted.
const TRIES_WITHIN: u64 = 8_000;

/// The text of the pane.
pub(crate) fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let node = model.selected_node().filter(|node| node.is_up);
    let state = |width| {
        node.map_or_else(Vec::new, |it| state(model, it, &model.shown_state(it), theme, width))
    };
    if width < TWO_COLUMNS {
        let mut lines = happening(model, theme, width);
        lines.extend(state(width));
        return lines;
    }
    let left_width = width / 2 - 1;
    let left = happening(model, theme, left_width);
    let right = state(width - left_width - 3);
    let bar = format!(" {} ", theme.signs.lane);
    (0..left.len().max(right.len()))
        .map(|y| {
            let start = left.get(y).cloned().unwrap_or_default().pad_to(left_width);
            start.then(Tone::Frame, bar.clone()).and(right.get(y).cloned().unwrap_or_default())
        })
        .collect()
}

fn happening(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let Some(row) = model.here() else { return beginning(model, width) };
    let mut lines = Vec::new();
    let row = &*row;
    let headline = headline(model, row, theme);
    lines.push(theme.line(Tone::Title, format!("#{} {headline}", row.number)));
    // Otherwise the narration is the headline of the screen.
    let stories = if model.follows_report() { row.narration.iter() } else { [].iter() };
    lines.extend(
        stories.map(|story| theme.line(Tone::Story, format!("{} {story}", theme.signs.story))),
    );
    if let Some(stall) = row.violation.as_ref().and_then(|_| words::stall(model)) {
        lines.push(stall);
    } else if row.violation.is_some() && model.session().report().verdict == Verdict::Unknown {
        lines.push(theme.line(Tone::Bad, "? The run has no verdict (pane 5 shows why)"));
    } else if let Some(rule) = &row.violation {
        let text = format!("! {} (pane 5 shows the facts)", rule.statement());
        lines.push(theme.line(Tone::Violation, text));
        let printed = row.effects_of(EffectKind::Print).collect::<Vec<_>>().join("\n");
        lines.extend(
            orrery_run::text::traceback::exception(&printed)
                .map(|exception| labelled(theme, "raised", exception)),
        );
    }
    lines.push(cause(model, row));
    let says = if matches!(row.kind, RowKind::Ask { .. }) { "wants" } else { "says" };
    lines.extend(row.payload.as_ref().map(|payload| labelled(theme, says, payload)));
    lines.extend(changed(model, theme, row, width));
    lines.extend(row.notes.iter().map(|note| match &note.printed_line {
        Some(line) => labelled(theme, "printed", line),
        None => labelled(theme, "reached", &note.text),
    }));
    let is_handled = matches!(
        row.kind,
        RowKind::Arrive { fate: Arrival::Handled, .. } | RowKind::Timer | RowKind::Synced
    );
    if row.effects.is_empty() && is_handled {
        lines.push(theme.line(Tone::Faint, "it had no effects"));
    }
    for (place, effect) in row.effect_lines().iter().enumerate() {
        lines.push(labelled(theme, if place == 0 { "did" } else { "" }, effect));
    }
    lines.extend(consequences(model, row));
    lines.into_iter().flat_map(|line| line.wrap(width, LABEL_WIDTH)).collect()
}

fn beginning(model: &Model, width: usize) -> Vec<Line> {
    let theme = &model.theme();
    let header = model.session().header();
    let moving = format!(
        "{} goes to the first event, {} to the next headline.",
        key_of(&Action::Next),
        key_of(&Action::NextLandmark)
    );
    let (world, moving) = match model.last() {
        0 => (String::from("Nothing happens in this run."), String::new()),
        last => (format!("This is the state before the first of {last} events."), moving),
    };
    let words = [
        (Tone::Title, header.title.clone()),
        (
            Tone::Plain,
            format!("{} nodes run {}; {} clients.", header.nodes, header.protocol, header.clients),
        ),
        (Tone::Plain, world),
        (Tone::Plain, moving),
    ];
    let recorded = model.session().recorded();
    let note = recorded.map(|note| (Tone::Story, format!("This is {note}.")));
    let words = words.into_iter().chain(note);
    words.flat_map(|(tone, text)| theme.line(tone, text).wrap(width, 0)).collect()
}

pub(super) fn labelled(theme: &Theme, label: &str, text: &str) -> Line {
    theme.line(Tone::Faint, format!("{label:<LABEL_WIDTH$}")).then(Tone::Plain, text)
}

/// What happened, as a sentence.
fn headline(model: &Model, row: &Row, theme: &Theme) -> String {
    let nodes = model.session().header().nodes;
    let to = theme.signs.to;
    let node = row.node.map(|node| node.to_string()).unwrap_or_default();
    match &row.kind {
        RowKind::Start => format!("{node} starts for the first time"),
        RowKind::Arrive { message, fate, is_copy, .. } => {
            let fate = orrery_explain::events::words::fate(*fate).unwrap_or("arrives");
            let copy = if *is_copy { " (a copy)" } else { "" };
            format!("{}{to}{} {}{copy} {fate}", message.from, message.to, row.title)
        }
        RowKind::Timer if row.is_program_output() => words::with_node(&row.title, row.node),
        RowKind::Timer => format!("{} comes due", words::with_node(&row.title, row.node)),
        RowKind::Synced => format!("the disk of {node} has written"),
        RowKind::Ask { client, attempt: 1 } => format!("client {client} asks {node}"),
        RowKind::Ask { client, attempt } => match tries(model, row.number, *client, *attempt) {
            Some(tries) => format!("client {client} asks {node}, try {tries}"),
            None => format!("client {client} asks {node} again"),
        },
        RowKind::GiveUp { client } => {
            format!("client {client} gives up: the outcome is unknown")
        }
        RowKind::Fault { .. } => {
            let words = words::fault_words(row, nodes, theme).unwrap_or_default();
            if process_change(model, row).is_some() {
                return words;
            }
            let who = if model.is_by_hand(row.number) { "by hand" } else { "the scenario" };
            format!("{who}: {words}")
        }
        RowKind::Panic => format!("the code of {node} panicked; the run ends here"),
    }
}

/// How often a client has asked up to this attempt; `None` if it began too long ago. The engine skips the number after
/// each attempt that was refused.
fn tries(model: &Model, event: u64, client: ClientId, attempt: u32) -> Option<usize> {
    let is_ask = |event: &u64| model.mark(*event).is_some_and(|mark| mark.kind == MarkKind::Ask);
    // The first attempt can appear again later, if it had to wait for its node.
    let open = model.session().view().operations.iter().rfind(|asked| asked.client == client);
    let mut attempts = BTreeSet::new();
    for earlier in (event.saturating_sub(TRIES_WITHIN)..=event).rev().filter(is_ask) {
        if let RowKind::Ask { client: asker, attempt: number } = model.row(earlier)?.kind
            && asker == client
        {
            attempts.insert(number);
            if number == 1 && open.is_none_or(|asked| earlier <= asked.invoked_at) {
                return Some(attempts.range(..=attempt).count());
            }
        }
    }
    None
}

/// The cause of a crash or a restart in a recording that no token repeats, such as that of a real cluster.
fn process_change(model: &Model, row: &Row) -> Option<&'static str> {
    let session = model.session();
    match row.kind {
        _ if session.case().is_some() || !session.header().token.is_empty() => None,
        RowKind::Fault { word: "crash", .. } => Some("its process ended"),
        RowKind::Fault { word: "restart", .. } => Some("its process was started again"),
        _ => None,
    }
}

fn cause(model: &Model, row: &Row) -> Line {
    let line = origin(model, row);
    let hint = format!("; press [{}]", key_of(&Action::Cause));
    if row.cause.is_some() { line.then(Tone::Faint, hint) } else { line }
}

fn origin(model: &Model, row: &Row) -> Line {
    let theme = &model.theme();
    let text = match (row.cause, &row.kind) {
        (Some(cause), _) => words::reference(model, cause),
        (None, RowKind::Start) => String::from("the run starts"),
        (None, RowKind::Fault { .. }) if model.is_by_hand(row.number) => {
            String::from("an intervention in this run")
        }
        (None, RowKind::Fault { .. }) => {
            String::from(process_change(model, row).unwrap_or("the scenario's plan says so"))
        }
        (None, RowKind::Ask { .. }) => String::from("the client wants it"),
        (None, RowKind::GiveUp { .. }) => String::from("no response came in time"),
        (None, RowKind::Timer) => String::from("its time has come"),
        (None, _) => String::from("not known"),
    };
    let line = labelled(theme, "because", &text);
    let RowKind::Arrive { sent_at, message, .. } = &row.kind else { return line };
    let Some(sent) = model.mark(*sent_at) else { return line };
    let travelled = words::rounded(row.time.since(sent.time));
    let from =
        if row.cause == Some(*sent_at) { String::new() } else { format!(" from #{sent_at}") };
    line.then(Tone::Faint, format!(", {travelled} in flight{from} as {message}"))
}

/// What the event changed in the node where it happened.
fn changed(model: &Model, theme: &Theme, row: &Row, width: usize) -> Vec<Line> {
    let nodes = &model.session().view().nodes;
    let Some(now) = nodes.iter().find(|node| Some(node.id) == row.node) else { return Vec::new() };
    let Some(before) = model.before(now.id) else { return Vec::new() };
    let changes = if before.is_up && now.is_up {
        let was = model.shown_state(before);
        let is = model.shown_state(now);
        tree::numbered_changes(&was, &is, &numbers(model, now.id, &is, Some(&was)))
    } else {
        Vec::new()
    };
    if changes.is_empty() {
        let text = match (before.is_up, now.is_up) {
            (true, true) if before.state != now.state => {
                format!("only bookkeeping changed in {}: pane 2 shows it", now.id)
            }
            (true, true) => format!("nothing changed in the state of {}", now.id),
            (true, false) => format!("{} lost its memory and its timers", now.id),
            (false, true) if now.incarnation == 0 => format!("{} has its first state", now.id),
            (false, true) => format!("{} has a new state, made from what its disk kept", now.id),
            (false, false) => return Vec::new(),
        };
        return vec![theme.line(Tone::Faint, text)];
    }
    let mut lines = vec![theme.line(Tone::Faint, format!("changed in {}:", now.id))];
    let notation = model.session().notation();
    let line = |change| tree::change_line_in(notation, change, CHANGE_ROWS * width, theme);
    lines.extend(changes.iter().map(line));
    lines
}

fn consequences(model: &Model, row: &Row) -> Option<Line> {
    let theme = &model.theme();
    let effects: Vec<u64> = model.index().effects_of(row.number).collect();
    let references = effects.iter().map(|event| words::reference(model, *event));
    let key = key_of(&Action::Effect);
    (!effects.is_empty()).then(|| {
        labelled(theme, "causes", &and_more(references, NAMED_EFFECTS))
            .then(Tone::Faint, format!("; press [{key}]"))
    })
}

/// The `fields` of a running node, in which the changes of the last event are marked.
pub(super) fn state(
    model: &Model,
    node: &NodeView,
    fields: &Value,
    theme: &Theme,
    width: usize,
) -> Vec<Line> {
    let before = model.before(node.id).filter(|before| before.is_up).map(|before| &before.state);
    let notation = model.session().notation();
    let numbers = &numbers(model, node.id, fields, before);
    let mut lines = vec![state_heading(model, node)];
    lines.extend(tree::lines_in(tree::Format { notation, numbers, width, theme }, fields, before));
    lines
}

/// The numbers that the figure gives to the entries in the state of `node`, after the event and before it.
fn numbers<'a>(
    model: &Model,
    node: NodeId,
    state: &'a Value,
    before: Option<&'a Value>,
) -> tree::Numbers<'a> {
    let mut numbers = tree::Numbers::default();
    let mut add = |state, figure: &Figure| {
        if let Some(drawn) = figure.nodes.get(node.index()) {
            numbers.add(state, &drawn.sketch.strips);
        }
    };
    add(state, &model.session().figure());
    if let Some((state, figure)) = before.zip(model.drawing.before.as_ref()) {
        add(state, figure);
    }
    numbers
}

fn state_heading(model: &Model, node: &NodeView) -> Line {
    let theme = &model.theme();
    let line = theme.line(Tone::Title, format!("state of {}", node.id));
    let pinned = if model.is_pinned && model.reading.is_none() {
        ", stays selected (Esc clears)"
    } else {
        ""
    };
    let role = if node.role.is_empty() { String::new() } else { format!(" {}", node.role) };
    line.then(Tone::Role, role).then(Tone::Faint, pinned)
}
