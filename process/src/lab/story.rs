//! Tells a failing run in the lab's terms: faults, terms, entries, calls, and what the solution printed.

use std::collections::{BTreeMap, BTreeSet};

use orrery_explain::counterexample::Counterexample;
use orrery_explain::events::fault::{Fault, FaultKind};
use orrery_explain::events::{Row, RowKind};
use orrery_explain::trace::Entry;
use orrery_harness::Subject;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::{Failure, Report};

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
pub(super) type Selection = BTreeMap<u64, EventSummary>;

/// What a story says about an event.
#[derive(Default)]
pub(super) struct EventSummary {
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
    /// The same events, with the nodes and the verdict.
    pub counterexample: Counterexample,
}

impl Explanation {
    /// Explains the `failure` of `case`.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn of(subject: &Subject, case: &Case, failure: &Failure) -> Result<Self, CaseError> {
        let moments = moments::of(subject, case)?;
        let mut session = subject.open(case)?;
        session.use_labels(true);
        let selection = kv::select(&moments, failure).unwrap_or_else(|| {
            let whole = |event| EventSummary {
                shows_input: true,
                changes: moments[&event].changes.clone(),
            };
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
        let mut entries = vec![];
        for (event, told) in &selection {
            let fault = session.fault(*event);
            entries.extend(
                session.row(*event).map(|row| entry(&row, fault.as_ref(), &moments[event], told)),
            );
        }
        session.seek(session.events()).map_err(|error| CaseError(error.0))?;
        let report = Report { violation: Some(failure.clone()), ..session.report().clone() };
        let counterexample =
            Counterexample::of_entries(case, &report, entries, session.figure(), heading);
        Ok(Self {
            story: counterexample.story(),
            beyond_the_lab: beyond_the_lab(&moments),
            counterexample,
        })
    }
}

/// The events that matter most to the `failure` of `case`.
///
/// # Errors
/// If the case cannot be run.
pub fn story(subject: &Subject, case: &Case, failure: &Failure) -> Result<Vec<String>, CaseError> {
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

fn entry(row: &Row, fault: Option<&Fault>, moment: &Moment, told: &EventSummary) -> Entry {
    let mut entry = Entry::of(row);
    for change in &told.changes {
        entry.add_change(change);
    }
    for line in &moment.printed {
        entry.add_printed(line);
    }
    let shows_input = match row.kind {
        RowKind::Fault { .. } => true,
        RowKind::Ask { .. } => false,
        _ => told.shows_input,
    };
    if !shows_input {
        entry.hide_input();
        return entry;
    }
    entry.set_input(&input(row, fault));
    if matches!(row.kind, RowKind::Arrive { is_copy: true, .. }) {
        entry.add_change("[duplicate]");
    } else if let Some(sent) = moment.late_since {
        entry.add_change(&format!("[late: sent at {sent}]"));
    }
    entry
}

/// The events around the failure of one server.
fn choose(moments: &Moments, failure: &Failure) -> BTreeSet<u64> {
    // The failure states the size, which no single event explains.
    if failure.rule == rules::LOG_BOUNDED.name {
        return BTreeSet::new();
    }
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
    let is_stuck = [rules::LEADER_ELECTED, rules::CATCH_UP, rules::LOG_TRIMMED, rules::NO_STORM]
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
        failure
            .cited_events()
            .filter(|event| *event <= end && moments.contains_key(event))
            .collect(),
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

fn input(row: &Row, fault: Option<&Fault>) -> String {
    // The titles of these faults do not say what they mean.
    if let Some(fault) = fault
        && matches!(
            fault.kind,
            FaultKind::Disturb(..) | FaultKind::Clog(_) | FaultKind::Heal { .. }
        )
    {
        return fault.sentence();
    }
    match &row.kind {
        RowKind::Arrive { .. } => {
            let words = row.payload.as_ref().unwrap_or(&row.title).split(' ');
            let words = words.filter(|it| !ADDED_FIELDS.iter().any(|field| it.starts_with(field)));
            words.collect::<Vec<_>>().join(" ")
        }
        RowKind::Timer => String::from("timer"),
        _ => row.title.clone(),
    }
}
