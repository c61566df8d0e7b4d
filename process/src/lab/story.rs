//! Tells a failing run in the lab's terms: faults, terms, entries, calls, and what the solution printed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use orrery_harness::report::Failure;
use orrery_harness::session::{Row, RowKind};
use orrery_harness::text::one_line;
use orrery_harness::{Case, CaseError, Subject};

use super::moments::{self, Moment, Moments};
use super::server::Note;
use super::{kv, rules};

/// How many of the last faults and elections, of the last changes, and of the failing server's last messages are told.
pub(super) const MILESTONES: usize = 8;
const CHANGES: usize = 10;
const MESSAGES: usize = 2;
/// The fields that the adapter adds to a message.
const ADDED_FIELDS: [&str; 4] = ["msg_id=", "in_reply_to=", "service=", "call="];

/// The events of a story, by their numbers.
pub(super) type Selection = BTreeMap<u64, Told>;

/// What a story says about an event.
#[derive(Default)]
pub(super) struct Told {
    /// Whether its message or timer matters. A fault is always shown.
    pub shows_input: bool,
    pub changes: Vec<String>,
}

/// What a student reads about a failing run.
#[non_exhaustive]
pub struct Explanation {
    /// The events that matter most.
    pub story: Vec<String>,
    /// What happens in the run that the lab's own tester never causes.
    pub beyond_the_lab: Vec<&'static str>,
}

impl Explanation {
    /// Explains the `failure` of `case`.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn of(subject: &dyn Subject, case: &Case, failure: &Failure) -> Result<Self, CaseError> {
        let moments = moments::of(subject, case)?;
        let mut session = subject.open(case)?;
        session.use_labels(true);
        let selection = kv::select(&moments, failure).unwrap_or_else(|| {
            let whole =
                |event| Told { shows_input: true, changes: moments[&event].changes.clone() };
            choose(&moments, failure).into_iter().map(|event| (event, whole(event))).collect()
        });
        let heading = if case.parameters["kv_lab"].is_null() {
            format!(
                "Server 1 is n1, and server 0 is n{}. An entry is index:command/term.",
                case.nodes
            )
        } else {
            kv::heading(&case.parameters["config"])
        };
        let mut story =
            vec![format!("  {} of {} events. {heading}", selection.len(), moments.len())];
        for (event, told) in &selection {
            if let Some(row) = session.row(*event) {
                story.extend(lines(&row, &moments[event], told));
            }
        }
        Ok(Self { story, beyond_the_lab: beyond_the_lab(&moments) })
    }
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
    Ok(Explanation::of(subject, case, failure)?.story)
}

fn beyond_the_lab(moments: &Moments) -> Vec<&'static str> {
    let mut found = vec![];
    if moments.values().any(|it| it.late_since.is_some() && it.message.get("msg_id").is_some()) {
        found.push("a request that takes longer than the lab's 27 ms");
    }
    if moments.values().flat_map(|it| &it.notes).any(|it| matches!(it, Note::Preempted { .. })) {
        found.push("a goroutine that is delayed before a lock");
    }
    if kv::has_rejoin(moments) {
        found.push("a group that joins again after it has left");
    }
    found
}

fn lines(row: &Row, moment: &Moment, told: &Told) -> Vec<String> {
    let mut line = format!("{:>12}  #{:<5} ", row.time.to_string(), row.number);
    let shows_input = told.shows_input || matches!(row.kind, RowKind::Fault { .. });
    if shows_input {
        line.push_str(&input(row));
        if matches!(row.kind, RowKind::Arrive { is_copy: true, .. }) {
            line.push_str(" [duplicate]");
        } else if let Some(sent) = moment.late_since {
            let _ = write!(line, " [late: sent at {sent}]");
        }
    } else {
        line.extend(moment.node.map(|node| node.to_string()));
    }
    let changes = one_line(&told.changes.join("; "));
    let mut lines = if changes.is_empty() {
        vec![line]
    } else if shows_input && moment.from.is_some() {
        vec![line, format!("{:23}{changes}", "")]
    } else {
        vec![format!("{line}: {changes}")]
    };
    lines.extend(moment.printed.iter().map(|line| format!("{:23}| {line}", "")));
    lines
}

/// Whether a fact names this event by its node and its time.
fn is_cited(moment: &Moment, failure: &Failure) -> bool {
    let Some(node) = moment.node else { return false };
    let names = |fact: &String| {
        fact.starts_with(&node.to_string()) && fact.ends_with(&moment.time.to_string())
    };
    !moment.changes.is_empty() && failure.facts.iter().any(names)
}

/// The events around the failure of one server.
fn choose(moments: &Moments, failure: &Failure) -> BTreeSet<u64> {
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
    let is_stuck = [
        rules::LEADER_ELECTED,
        rules::CATCH_UP,
        rules::LOG_TRIMMED,
        rules::LOG_BOUNDED,
        rules::NO_STORM,
    ]
    .iter()
    .any(|rule| rule.name == failure.rule);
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
        last(usize::MAX, &|it| is_cited(it, failure)),
        if is_stuck {
            last(MESSAGES, &|it| it.from == culprit)
        } else {
            last(CHANGES, &|it| !it.changes.is_empty() && it.role != kv::CLIENTS)
        },
        last(usize::from(!is_stuck), &|_| true),
        requests,
        messages,
    ];
    groups.into_iter().flatten().collect()
}

fn input(row: &Row) -> String {
    match (&row.kind, row.node) {
        (RowKind::Arrive { message, .. }, _) => {
            let words = row.payload.as_ref().unwrap_or(&row.title).split(' ');
            let words = words.filter(|it| !ADDED_FIELDS.iter().any(|field| it.starts_with(field)));
            format!("{} -> {} {}", message.from, message.to, words.collect::<Vec<_>>().join(" "))
        }
        (RowKind::Timer, Some(node)) => format!("{node} timer"),
        (RowKind::Start, Some(node)) => format!("{node} starts"),
        (RowKind::Ask { .. }, Some(node)) => node.to_string(),
        (RowKind::Fault { word: "disturb", .. }, _) => {
            let (title, fate) = row.title.split_once(" (").unwrap_or(("disturb", "disturbed"));
            let whose = title.strip_prefix("disturb ").map(|node| format!(" of {node}"));
            let fate = fate.trim_end_matches(')');
            format!("from now on, some messages{} are {fate}", whose.unwrap_or_default())
        }
        _ if row.title == "heal" => String::from("a period of delay or loss ends"),
        (RowKind::Fault { word: "clog", .. }, _) => {
            format!("{} (messages wait until it heals)", row.title)
        }
        _ => row.title.clone(),
    }
}
