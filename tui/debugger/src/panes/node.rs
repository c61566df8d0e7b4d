//! One node at the cursor: its condition, all fields of its state, its timers and its disk.

use orrery_explain::events::NodeView;
use orrery_sim::plan::Behaviour;
use orrery_sim::{NodeId, SimTime};

use super::{event, words};
use crate::navigation::index::Lane;
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The text of the pane.
pub(super) fn lines(model: &Model, id: NodeId, theme: &Theme, width: usize) -> Vec<Line> {
    let session = model.session();
    let Some(in_view) = session.view().nodes.get(id.index()) else {
        return vec![theme.line(Tone::Faint, "no node is known at this event")];
    };
    let labelled = session.labelled_node(id);
    let node = labelled.as_ref().unwrap_or(in_view);
    let mut lines = vec![];
    let health = if node.is_up {
        lines = event::state(model, node, &node.state, theme, width);
        how_it_is(node)
    } else if has_started(model, node) {
        String::from("down; its memory is gone, and its disk is kept")
    } else {
        String::from("has not started yet")
    };
    lines.extend(details(node, &health, session.view().time, theme, width));
    lines
}

/// The readings of its clocks, the events that wait for it, and its deviations from the protocol.
fn how_it_is(node: &NodeView) -> String {
    let clock = format!("its clock shows {:?}", node.clock);
    // Only shown if it differs, because most wall clocks agree with the other clock.
    let is_wall_off = node.wall_clock.as_nanos() != node.clock.as_nanos();
    let wall_clock = is_wall_off.then(|| format!("its wall clock {:?}", node.wall_clock));
    let inbox = (node.inbox > 0).then(|| format!("{} events wait for it", node.inbox));
    let behaviour = match node.behaviour {
        Behaviour::Honest => None,
        Behaviour::Equivocate => Some("tells different nodes different things"),
        Behaviour::Withhold => Some("withholds half of its messages"),
        Behaviour::Replay => Some("repeats what it sent before"),
    };
    let slowness = node.is_slow.then(|| String::from("it is slow"));
    [Some(clock), wall_clock, slowness, inbox, behaviour.map(String::from)]
        .into_iter()
        .flatten()
        .collect::<Vec<String>>()
        .join(", ")
}

/// Whether a node has run at all up to the cursor.
pub(super) fn has_started(model: &Model, node: &NodeView) -> bool {
    node.is_up || model.index().lane(node.id, model.cursor()) != Lane::Unborn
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
