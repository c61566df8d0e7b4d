//! Tells a failing run in Raft's terms: faults, terms, entries, and what the solution printed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use orrery_harness::report::Failure;
use orrery_harness::session::{Row, RowKind};
use orrery_harness::text::one_line;
use orrery_harness::{Case, CaseError, Subject};
use orrery_sim::step::{Arrival, Event};
use orrery_sim::{Duration, NodeId, WorldRef};

use super::rules;
use super::server::{self, Note, Server};
use crate::breach::shortened;
use crate::member::Member;
use crate::node::ProcessNode;

/// How many of the last faults and elections, of the last changes, and of the failing server's last messages are told.
const MILESTONES: usize = 8;
const CHANGES: usize = 10;
const MESSAGES: usize = 2;
/// The most entries, and printed lines, that are shown of one event.
const ENTRIES: usize = 5;
const PRINTED: usize = 3;
/// A message that took longer is marked as late.
const LATE: Duration = Duration::from_millis(50);

/// What is known of an event.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Moment {
    node: Option<NodeId>,
    /// The sender, if a message was handled.
    from: Option<NodeId>,
    cause: Option<u64>,
    is_milestone: bool,
    is_cited: bool,
    is_blocked: bool,
    is_sync: bool,
    changes: Vec<String>,
    printed: Vec<String>,
}

/// The events that matter most to the `failure` of `case`.
///
/// # Errors
/// If the case cannot be run.
pub fn story(
    subject: &dyn Subject,
    case: &Case,
    failure: &Failure,
) -> Result<Vec<String>, CaseError> {
    let (moments, mut session) = (moments(subject, case, failure)?, subject.open(case)?);
    session.use_labels(true);
    let (chosen, last) = (choose(&moments, failure), case.nodes);
    let mut lines = vec![format!(
        "  {} of {} events. Server 1 is n1, and server 0 is n{last}. An entry is index:command/term.",
        chosen.len(),
        moments.len()
    )];
    for row in chosen.into_iter().filter_map(|event| session.row(event)) {
        let Moment { changes, printed, from, cause, .. } = &moments[&row.number];
        let mut line = format!("{:>12}  #{:<5} {}", row.time.to_string(), row.number, input(&row));
        let sent = from.and(*cause).and_then(|event| session.mark_of(event));
        if matches!(row.kind, RowKind::Arrive { is_copy: true, .. }) {
            line.push_str(" [duplicate]");
        } else if let Some(sent) = sent.filter(|sent| LATE < row.time.since(sent.time)) {
            let _ = write!(line, " [late: sent at {}]", sent.time);
        }
        let changes = changes.join("; ");
        match (changes.is_empty(), from) {
            (true, _) => lines.push(line),
            (false, None) => lines.push(format!("{line}: {changes}")),
            (false, Some(_)) => lines.extend([line, format!("{:23}{changes}", "")]),
        }
        lines.extend(printed.iter().map(|line| format!("{:23}| {line}", "")));
    }
    Ok(lines)
}

fn moments(
    subject: &dyn Subject,
    case: &Case,
    failure: &Failure,
) -> Result<BTreeMap<u64, Moment>, CaseError> {
    let (mut runner, mut moments) = (super::runner(subject, case)?, BTreeMap::new());
    let mut before: BTreeMap<NodeId, ProcessNode> = BTreeMap::new();
    while runner.step() {
        let (step, world) =
            (runner.world().last(), WorldRef::from(runner.world()).known::<Member>());
        let mut moment = Moment { node: step.handled_by, cause: step.cause, ..Moment::default() };
        match &step.event {
            Event::Deed(it) => {
                moment.is_milestone = it.client.is_none() && it.word != "moment" && it.changed;
            }
            Event::Arrive { message, arrival: Arrival::Handled, .. } => {
                moment.from = Some(message.from);
            }
            Event::Synced { .. } => moment.is_sync = true,
            _ => {}
        }
        if let Some(node) = step.handled_by.and_then(|id| world.node(id)?.process()) {
            let old = before.insert(node.id, node.clone()).unwrap_or_else(|| node.clone());
            if (old.role, old.epoch) != (node.role, node.epoch) && node.breach.is_none() {
                moment.changes.push(format!("is {} in term {}", node.role, node.epoch));
                moment.is_milestone |= node.role == "leader";
            }
            let (overdue, notes): (Vec<_>, Vec<_>) =
                server::notes_of(step).into_iter().partition(|it| matches!(it, Note::Overdue));
            moment.changes.extend(told(&notes));
            if let Some((old, new)) = old.server.as_ref().zip(node.server.as_ref()) {
                moment.changes.extend((old.log != new.log).then(|| log(new)));
                moment.is_blocked = 0 < old.blocked;
                if moment.is_blocked && 0 < new.blocked && moment.from.is_some() {
                    moment.changes.push(String::from("the server is blocked when this arrives"));
                }
            }
            if !moment.changes.is_empty() {
                moment.changes.splice(..0, told(&overdue));
            }
            let (id, time) = (node.id.to_string(), step.time.to_string());
            moment.is_cited = !moment.changes.is_empty()
                && failure.facts.iter().any(|fact| fact.starts_with(&id) && fact.ends_with(&time));
            let own = node
                .printed
                .lines()
                .take_while(|it| !it.starts_with("panic: ") && !it.starts_with("fatal error: "));
            moment.printed =
                own.filter(|it| !it.is_empty()).map(|it| one_line(&shortened(it))).collect();
            moment.printed.drain(..moment.printed.len().saturating_sub(PRINTED));
        }
        moments.insert(step.number, moment);
    }
    Ok(moments)
}

fn choose(moments: &BTreeMap<u64, Moment>, failure: &Failure) -> BTreeSet<u64> {
    let named = failure.facts.first().and_then(|fact| fact.split(' ').next()?.parse().ok());
    let culprit = named.or_else(|| moments.get(&failure.event)?.node);
    // The story of a deadlock ends where it begins.
    let is_deadlock = failure.rule == rules::NO_DEADLOCK.name;
    let free = moments.iter().rfind(|(_, it)| is_deadlock && it.node == culprit && !it.is_blocked);
    let end = free.map_or(failure.event, |(event, _)| *event);
    let last = |count, is_wanted: &dyn Fn(&Moment) -> bool| -> Vec<u64> {
        moments
            .range(..=end)
            .rev()
            .filter(|it| is_wanted(it.1))
            .map(|it| *it.0)
            .take(count)
            .collect()
    };
    let is_stuck = [rules::LEADER_ELECTED.name, rules::CATCH_UP.name, rules::LOG_TRIMMED.name]
        .contains(&failure.rule.as_str());
    let messages = last(MESSAGES, &|it| it.from.is_some() && it.node == culprit);
    // A response is told with its request.
    let causes = messages.iter().filter_map(|event| {
        let cause = moments[event].cause?;
        moments.get(&cause).filter(|it| it.is_sync).map_or(Some(cause), |it| it.cause)
    });
    let requests =
        causes.filter(|event| moments.get(event).is_some_and(|it| it.from == culprit)).collect();
    let groups = [
        last(MILESTONES, &|it| it.is_milestone),
        last(CHANGES / 2, &|it| !it.changes.is_empty() && it.node == culprit),
        last(usize::MAX, &|it| it.is_cited),
        if is_stuck {
            last(MESSAGES, &|it| it.from == culprit)
        } else {
            last(CHANGES, &|it| !it.changes.is_empty())
        },
        last(usize::from(!is_stuck), &|_| true),
        requests,
        messages,
    ];
    groups.into_iter().flatten().collect()
}

/// The notes in words, with consecutive commands as one.
fn told(notes: &[Note]) -> Vec<String> {
    let runs = notes.chunk_by(|a, b| {
        matches!((a, b), (Note::Applied { index: a, .. }, Note::Applied { index: b, .. }) if a.checked_add(1) == Some(*b))
    });
    let words = |run: &[Note]| match run {
        [Note::Applied { index: first, .. }, .., Note::Applied { index: last, .. }] => {
            format!("applies indexes {first} to {last}")
        }
        _ => one_line(&run[0].to_string()),
    };
    runs.map(words).collect()
}

fn log(server: &Server) -> String {
    let (first, entries) = server.entries();
    let hidden = entries.len().saturating_sub(ENTRIES);
    let shown = entries.iter().zip(first..).skip(hidden).map(|(entry, index)| match entry {
        (term, 0) => format!("{index}:-/{term}"),
        (term, command) => format!("{index}:{command}/{term}"),
    });
    let dots = (0 < hidden).then(|| String::from(".."));
    format!("log [{}]", dots.into_iter().chain(shown).collect::<Vec<_>>().join(" "))
}

fn input(row: &Row) -> String {
    match (&row.kind, row.node) {
        (RowKind::Arrive { message, .. }, _) => {
            let words = row.payload.as_ref().unwrap_or(&row.title).split(' ');
            let words =
                words.filter(|it| !it.starts_with("msg_id=") && !it.starts_with("in_reply_to="));
            format!("{} -> {} {}", message.from, message.to, words.collect::<Vec<_>>().join(" "))
        }
        (RowKind::Timer, Some(node)) => format!("{node} timer"),
        (RowKind::Start, Some(node)) => format!("{node} starts"),
        (RowKind::Ask { .. }, Some(node)) => node.to_string(),
        (RowKind::Fault { word: "disturb", .. }, _) => {
            let fate = row.title.trim_start_matches("disturb (").trim_end_matches(')');
            format!("from now on, some messages are {fate}")
        }
        _ if row.title == "heal" => String::from("a period of delay or loss ends"),
        (RowKind::Fault { word: "clog", .. }, _) => {
            format!("{} (messages wait until it heals)", row.title)
        }
        _ => row.title.clone(),
    }
}
