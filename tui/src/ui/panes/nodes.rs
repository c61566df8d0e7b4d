//! The nodes at the cursor: a table, the links that are cut, and details of the selected node.

use orrery_check::text::clip;
use orrery_harness::session::NodeView;
use orrery_sim::plan::Behaviour;
use orrery_sim::{Duration, SimTime, Value};

use crate::ui::navigation::index::Lane;
use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

use super::words;

/// The maximum width of a column of the table.
const WIDEST: usize = 11;
/// Parts of field names that a narrow column can omit.
const IDLE_WORDS: [&str; 2] = ["current_", "_index"];
/// The names of fields that contain the same value as `NodeView::epoch`.
const EPOCHS: [&str; 6] = ["term", "current_term", "ballot", "view", "epoch", "round"];

/// A column: its heading, and one cell per node with whether the last event changed it.
struct Column {
    name: String,
    cells: Vec<(String, bool)>,
}

impl Column {
    fn width(&self) -> usize {
        let cells = self.cells.iter().map(|(text, _)| text.chars().count()).max().unwrap_or(0);
        cells.max(self.name.chars().count()).min(WIDEST)
    }
}

/// The text of the pane.
pub fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let view = model.session().view();
    let mut lines = table(model, theme, width);
    if !view.closed.is_empty() {
        let nodes = model.session().header().nodes;
        let text = format!("cut: {}", words::cut_words(&view.closed, nodes, theme));
        lines.extend(theme.line(Tone::Fault, text).wrap(width, 5));
    }
    if let Some(node) = model.selected_node() {
        lines.push(Line::default());
        let health = match (node.is_up, has_started(model, node)) {
            (true, _) => how_it_is(node),
            (false, true) => String::from("down"),
            (false, false) => String::from("has not started yet"),
        };
        lines.extend(details(node, &health, view.time, theme, width));
    }
    lines
}

fn table(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let nodes = &model.session().view().nodes;
    let mut columns = vec![roles(model, nodes, theme), health(model, nodes, theme)];
    columns.extend(versions(model, nodes));
    columns.extend(clocks(model, nodes));
    columns.extend(fields(model, nodes, theme));
    let groups = model.session().groups();
    let named = nodes.iter().filter(|node| groups.of(node.id).is_some());
    let first = named.map(|node| groups.name_of(node.id).len() + 2).fold(5, usize::max);
    let mut room = width.saturating_sub(first);
    let mut shown = Vec::new();
    for column in columns {
        match room.checked_sub(column.width() + 1) {
            Some(left) => room = left,
            None => break,
        }
        shown.push(column);
    }
    let mut heading = theme.line(Tone::Faint, "node");
    let mut at = first;
    for column in &shown {
        heading = heading.pad_to(at);
        heading.add(Tone::Faint, clip(&column.name, column.width(), theme.signs.ellipsis));
        at += column.width() + 1;
    }
    let mut lines = vec![heading];
    for (place, node) in nodes.iter().enumerate() {
        let is_selected = node.id == model.selected;
        let sign = if is_selected { theme.signs.cursor } else { " " };
        let tone = if is_selected { Tone::Selected } else { Tone::Title };
        let mut line = theme.line(Tone::Focus, sign).then(tone, node.id.to_string());
        let mut at = first;
        for column in &shown {
            line = line.pad_to(at);
            if let Some((text, is_changed)) = column.cells.get(place) {
                let tone = if *is_changed { Tone::Changed } else { Tone::Plain };
                line.add(tone, clip(text, column.width(), theme.signs.ellipsis));
            }
            at += column.width() + 1;
        }
        lines.push(line);
    }
    lines
}

fn roles(model: &Model, nodes: &[NodeView], theme: &Theme) -> Column {
    let cell = |node: &NodeView| {
        let star = if words::leads(&node.role) { theme.signs.star } else { "" };
        let is_changed = model.before(node.id).is_some_and(|before| before.role != node.role);
        (format!("{}{star}", node.role), is_changed)
    };
    Column { name: "role".into(), cells: nodes.iter().map(cell).collect() }
}

fn versions(model: &Model, nodes: &[NodeView]) -> Option<Column> {
    let cell = |node: &NodeView| Some((model.version(node.id)?.to_string(), false));
    Some(Column { name: "version".into(), cells: nodes.iter().map(cell).collect::<Option<_>>()? })
}

fn health(model: &Model, nodes: &[NodeView], theme: &Theme) -> Column {
    let cell = |node: &NodeView| {
        let text = match (node.is_up, node.is_paused) {
            (true, false) if node.is_slow => format!("slow, {} wait", node.inbox),
            (true, false) if node.behaviour != Behaviour::Honest => String::from("lies"),
            (false, _) if !has_started(model, node) => String::from("not started"),
            (false, _) => format!("down {}", theme.signs.crash),
            (true, true) => format!("paused {}", theme.signs.paused),
            (true, false) => String::from("up"),
        };
        (text, false)
    };
    Column { name: "is".into(), cells: nodes.iter().map(cell).collect() }
}

/// The readings of its clocks, the events that wait for it, and its deviations from the protocol.
fn how_it_is(node: &NodeView) -> String {
    let clock = format!("its clock shows {:?}", node.clock);
    // Only shown if it differs, because most wall clocks agree with the other clock.
    let is_wall_off = node.wall_clock.as_nanos() != node.clock.as_nanos();
    let wall_clock = is_wall_off.then(|| format!("its wall clock {:?}", node.wall_clock));
    let inbox = (0 < node.inbox).then(|| format!("{} events wait for it", node.inbox));
    let behaviour = match node.behaviour {
        Behaviour::Honest => None,
        Behaviour::Equivocate => Some("tells different nodes different things"),
        Behaviour::Withhold => Some("withholds half of its messages"),
        Behaviour::Replay => Some("repeats what it sent before"),
    };
    [Some(clock), wall_clock, inbox, behaviour.map(String::from)]
        .into_iter()
        .flatten()
        .collect::<Vec<String>>()
        .join(", ")
}

/// Whether a node has run at all up to the cursor.
pub fn has_started(model: &Model, node: &NodeView) -> bool {
    node.is_up || model.index().lane(node.id, model.cursor()) != Lane::Unborn
}

/// The error of each clock, if any clock is off by at least a microsecond.
fn clocks(model: &Model, nodes: &[NodeView]) -> Option<Column> {
    let now = model.session().view().time;
    let off = |node: &NodeView| i128::from(node.clock.as_nanos()) - i128::from(now.as_nanos());
    let cell = |node: &NodeView| {
        if !node.is_up {
            return (String::new(), false);
        }
        let skew = off(node);
        let sign = if skew < 0 { "-" } else { "+" };
        let size = u64::try_from(skew.unsigned_abs()).unwrap_or(u64::MAX);
        (format!("{sign}{}", words::rounded(Duration::from_nanos(size))), false)
    };
    let is_off = nodes.iter().any(|node| node.is_up && 1_000 <= off(node).unsigned_abs());
    is_off.then(|| Column { name: "clock".into(), cells: nodes.iter().map(cell).collect() })
}

/// One column for each short field of the state, and one for the length of each long field.
fn fields(model: &Model, nodes: &[NodeView], theme: &Theme) -> Vec<Column> {
    let mut names: Vec<&'static str> = Vec::new();
    // Each group has other fields. Those of the selected node get the room.
    let groups = model.session().groups();
    for node in nodes.iter().filter(|node| groups.of(node.id) == groups.of(model.selected)) {
        if let Value::Struct(_, fields) = &node.state {
            names.extend(
                fields
                    .iter()
                    .map(|(name, _)| *name)
                    .filter(|name| !names.contains(name))
                    .collect::<Vec<_>>(),
            );
        }
    }
    names.retain(|name| !["id", "me", "config", "role", "peers", "nodes"].contains(name));
    let internal = model.internal_fields(model.selected);
    names.retain(|name| !internal.contains(name));
    // A larger number encodes something, such as a ballot with its proposer.
    let has_epoch = nodes.iter().any(|node| (1..1 << 16).contains(&node.epoch));
    let mut columns = Vec::new();
    if !names.iter().any(|name| EPOCHS.contains(name)) && has_epoch {
        let cell = |node: &NodeView| {
            let before = model.before(node.id);
            (node.epoch.to_string(), before.is_some_and(|before| before.epoch != node.epoch))
        };
        columns.push(Column { name: "epoch".into(), cells: nodes.iter().map(cell).collect() });
    }
    for name in names {
        let cell = |node: &NodeView| {
            let value = node.state.field(name);
            let before = model.before(node.id).and_then(|before| before.state.field(name));
            let is_changed = model.before(node.id).is_some() && before != value;
            (value.map_or_else(String::new, |value| in_cell(value, model, theme)), is_changed)
        };
        let heading = IDLE_WORDS.iter().fold(name.to_owned(), |text, idle| text.replace(idle, ""));
        let cells: Vec<(String, bool)> = nodes.iter().map(cell).collect();
        if cells.iter().any(|(text, _)| !text.is_empty()) {
            columns.push(Column { name: heading, cells });
        }
    }
    columns
}

/// A value in a cell: itself, or how much is in it.
fn in_cell(value: &Value, model: &Model, theme: &Theme) -> String {
    match value {
        Value::List(items) => format!("[{}]", items.len()),
        Value::Map(pairs) => format!("{{{}}}", pairs.len()),
        Value::Variant(name, _) => (*name).into(),
        // A log with its bounds, or a table with its settings. The length is the most informative.
        Value::Struct(_, fields) => {
            let list =
                fields.iter().find(|(_, part)| matches!(part, Value::List(_) | Value::Map(_)));
            list.map_or_else(String::new, |(_, part)| in_cell(part, model, theme))
        }
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => {
            let text = model.session().notation().write(value);
            theme.groups.with_names(&clip(&text, WIDEST, theme.signs.ellipsis)).into()
        }
    }
}

/// Details of the selected node, apart from its state.
fn details(node: &NodeView, health: &str, now: SimTime, theme: &Theme, width: usize) -> Vec<Line> {
    let id = node.id;
    let mut lines = Vec::new();
    // The incarnation already increases at the crash.
    let starts = match node.incarnation.saturating_sub(u32::from(!node.is_up)) {
        0 => String::new(),
        1 => String::from(", restarted once"),
        times => format!(", restarted {times} times"),
    };
    lines.push(
        theme.line(Tone::Title, id.to_string()).then(Tone::Plain, format!(": {health}{starts}")),
    );
    for (timer, due) in &node.timers {
        let due = due.map_or_else(
            || String::from("never: its clock has stopped"),
            |due| words::ahead(due, now),
        );
        lines.push(theme.line(Tone::Plain, format!("  timer {timer} {due}")));
    }
    lines.extend(
        node.disk.iter().map(|trouble| theme.line(Tone::Fault, format!("  its disk {trouble}"))),
    );
    let on_disk = "on disk (survives a crash)";
    section(
        &mut lines,
        theme,
        on_disk,
        (&node.journal, node.older_records),
        "nothing is on its disk",
    );
    section(&mut lines, theme, "written, not yet on disk", (&node.unsynced, 0), "");
    section(&mut lines, theme, "waits for the disk", (&node.waiting, 0), "");
    lines.into_iter().flat_map(|line| line.wrap(width, 4)).collect()
}

fn section(
    lines: &mut Vec<Line>,
    theme: &Theme,
    title: &str,
    (items, older): (&[String], u64),
    empty: &str,
) {
    if items.is_empty() {
        if !empty.is_empty() {
            lines.push(theme.line(Tone::Faint, format!("  {empty}")));
        }
        return;
    }
    lines.push(theme.line(Tone::Faint, format!("  {title}: {}", items.len() as u64 + older)));
    // The newest first, because the next events refer to it.
    lines.extend(
        items.iter().rev().take(50).map(|item| theme.line(Tone::Plain, format!("    {item}"))),
    );
}
