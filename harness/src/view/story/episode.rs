//! Selects the events of a shrunk episode. Each of its deliveries is needed, so the story has them all.

use std::collections::BTreeSet;

use orrery_sim::plan::{ActionKind, Version};

use super::{Arrivals, Lines, Story, arrival, has_answer, stamped};
use crate::view::session::{Row, RowKind};

/// The most lines about the time after the moves.
const END_LINES: usize = 8;

pub(super) fn lines(story: &Story) -> Lines {
    let Story { session, cone, cited, is_goal, .. } = story;
    let last = story.last;
    let rows: Vec<Row> =
        (1..=last).filter_map(|event| session.row(event)).map(|row| Row::clone(&row)).collect();
    let is_end = |row: &Row| matches!(action(row), Some(ActionKind::Cut | ActionKind::Calm));
    let (moves, end) = rows.split_at(rows.iter().position(is_end).unwrap_or(rows.len()));

    // A message that waits for a sync leaves in the event of the disk.
    let origin = |sent: u64| {
        Some(&rows[sent as usize - 1])
            .filter(|row| row.kind == RowKind::Synced)
            .and_then(|row| row.cause)
            .unwrap_or(sent)
    };
    let senders: BTreeSet<u64> =
        moves.iter().filter_map(|row| Some(origin(arrival(row)?.1))).collect();
    let has_effect = |row: &Row| {
        senders.contains(&row.number)
            || story.details.checkpoints.contains_key(&row.number)
            || row.kind != RowKind::Synced
                && (!row.notes.is_empty() || story.details.effective.contains(&row.number))
    };
    let is_essential =
        |event: u64| event == last || cited.contains(&event) || story.is_disturbed(event);
    let mut lines = Lines::new();
    let (mut arrivals, mut arrived) = (Arrivals::default(), BTreeSet::new());
    for row in moves {
        if let Some((message, sent)) = arrival(row) {
            let sent = &rows[sent as usize - 1];
            let remark = if !arrived.insert(message) {
                String::from(" [again]")
            } else if arrivals.is_overtaken(row) || is_overdue(sent, row, moves) {
                story.lateness(Some(sent.number))
            } else {
                String::new()
            };
            lines.insert(row.number, story.line(row) + &remark);
        } else if is_refusal(row) && !is_essential(row.number) && !story.has_new_epoch(row) {
            // It only changes the numbers of later operations, and the draws of its node.
        } else if matches!(action(row), Some(ActionKind::Deliver | ActionKind::Duplicate)) {
            // The next row tells the arrival.
        } else if is_essential(row.number)
            || is_milestone(story, row)
            || is_decision(row)
            || row.kind != RowKind::Start && has_effect(row)
        {
            lines.insert(row.number, story.line(row));
        }
    }
    // The last steps towards a violation. A missed goal has none.
    let chain = cone.chain.iter().copied().filter(|_| !is_goal);
    let mut causes: BTreeSet<u64> = chain.rev().take(END_LINES).collect();
    // The order of the last messages at the failing node can be the cause too.
    let node = rows.last().and_then(|row| row.node).filter(|_| !is_goal);
    let inputs = end
        .iter()
        .rev()
        .filter(|row| arrival(row).is_some_and(|(message, _)| Some(message.to) == node));
    causes.extend(inputs.take(END_LINES / 2).map(|row| row.number));
    let is_needed = |row: &Row| {
        cited.contains(&row.number)
            || story.is_disturbed(row.number)
            || causes.contains(&row.number) && (row.number == last || arrival(row).is_some())
    };
    lines.extend(fair_end(story, end, is_needed));
    lines
}

/// The lines about the time after the moves: the events that are needed, and the first milestones.
fn fair_end(story: &Story, rows: &[Row], is_needed: impl Fn(&Row) -> bool) -> Lines {
    let Some(first) = rows.first() else { return Lines::new() };
    let fate = if action(first) == Some(ActionKind::Cut) { "are lost" } else { "arrive" };
    let text = format!("faults end: all other messages {fate}, and the network works");
    let routine =
        rows.iter().filter(|row| is_milestone(story, row) || is_decision(row)).take(END_LINES);
    let routine: BTreeSet<u64> = routine.map(|row| row.number).collect();
    let shown = rows.iter().filter(|row| is_needed(row) || routine.contains(&row.number));
    let mut lines: Lines = shown.map(|row| (row.number, story.line(row))).collect();
    lines.insert(first.number, stamped(first, &text));
    lines
}

fn action(row: &Row) -> Option<ActionKind> {
    match row.kind {
        RowKind::Fault { word, .. } => ActionKind::of_word(word),
        _ => None,
    }
}

/// Whether a timer fired or a node crashed or restarted while a message was in flight.
fn is_overdue(sent: &Row, arrived: &Row, rows: &[Row]) -> bool {
    let between = &rows[sent.number as usize..arrived.number as usize];
    let is_fault = |row| {
        matches!(action(row), Some(ActionKind::Crash | ActionKind::Wipe | ActionKind::Restart))
    };
    between.iter().any(|row| row.kind == RowKind::Timer || is_fault(row))
}

/// Whether the event is a fault of a node, or the invocation of an operation.
fn is_decision(row: &Row) -> bool {
    use ActionKind::{Crash, Disk, Pause, Restart, Resume, Wipe};
    matches!(action(row), Some(Crash | Wipe | Restart | Pause | Resume | Disk))
        || matches!(row.kind, RowKind::Fault { word, .. } if Version::of_action(word).is_some())
        || matches!(row.kind, RowKind::Ask { attempt: 1, .. } | RowKind::GiveUp { .. })
}

/// Whether a node answered that an operation has failed, and did nothing else.
fn is_refusal(row: &Row) -> bool {
    matches!(row.kind, RowKind::Ask { attempt: 1, .. })
        && row.sent.is_empty()
        && row.has_failed_operation()
}

/// Whether the event gave a client a result, or gave its node a new role or epoch.
fn is_milestone(story: &Story, row: &Row) -> bool {
    let has_result = has_answer(row) && !matches!(row.kind, RowKind::Ask { attempt: 2.., .. });
    row.kind != RowKind::Start && (row.new_role.is_some() || has_result || story.has_new_epoch(row))
}
