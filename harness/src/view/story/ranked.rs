//! Selects the few events that matter most to the failure of an ordinary run.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;
use orrery_sim::predicate::EventKind;
use orrery_sim::step::Arrival;

use super::{Arrivals, Lines, Story, arrival, has_answer};
use crate::view::marks::{Mark, MarkKind};
use crate::view::session::{Row, RowKind};

/// The largest number of lines.
const LINES: usize = 24;

/// So many late messages have their rank. Earlier ones count as milestones.
const LATE_LINES: usize = 6;

/// How much an event matters to a story. If there is no room for all, the least important ones are left out, and of
/// these the earliest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The event at which the run fails.
    Failure,
    /// An event that the facts of the failure name.
    Cited,
    /// An event that can have contributed, and whose message was lost, or arrived again or after a later one of its link.
    Late,
    /// What the plan did, and what clients asked.
    Input,
    /// An answer to a client.
    Answer,
    /// A direct cause of the failure.
    Cause,
    /// A note, a new role or a new epoch of a node that can have contributed to the failure.
    Milestone,
    /// Any other message that can have contributed. A story has all of these or none.
    Message,
}

pub(super) fn lines(story: &Story) -> Lines {
    let Story { session, last, cone, cited, .. } = story;
    // A timer that only set the next one caused nothing.
    let is_timer = |event: u64| {
        let mark = session.marks().get(event as usize - 1);
        mark.is_some_and(|mark| mark.kind == MarkKind::Timer)
    };
    let links = cone.chain.windows(2).filter(|pair| !(is_timer(pair[0]) && is_timer(pair[1])));
    let chain: BTreeSet<u64> = links.map(|pair| pair[0]).collect();
    let (mut arrivals, mut late) = (Arrivals::default(), BTreeSet::new());
    let mut ranks: BTreeMap<Rank, Vec<u64>> = BTreeMap::new();
    for (number, mark) in (1..=*last).zip(session.marks().iter()) {
        let is_cause = chain.contains(&number);
        // Rows are costly, so events that cannot matter have none.
        let is_disturbed = story.is_disturbed(number);
        let may_matter = is_input(mark)
            || is_disturbed
            || cone.events.contains(&number)
            || cited.contains(&number);
        let row = may_matter.then(|| session.row(number)).flatten();
        let Some(row) = row else { continue };
        let mut rank = rank(story, &row, mark, is_cause);
        if arrivals.is_overtaken(&row) {
            late.insert(number);
            if has_effect(&row) {
                rank = rank.map(|rank| rank.min(Rank::Late));
            }
        }
        let reasons = [
            rank,
            cited.contains(&number).then_some(Rank::Cited),
            (has_loss(&row) && cone.events.contains(&number)).then_some(Rank::Late),
            is_disturbed.then_some(Rank::Input),
            story.has_new_epoch(&row).then_some(Rank::Milestone),
        ];
        if let Some(rank) = reasons.into_iter().flatten().min() {
            ranks.entry(rank).or_default().push(number);
        }
    }
    if let Some(events) = ranks.get_mut(&Rank::Late) {
        let earlier = events.drain(..events.len().saturating_sub(LATE_LINES)).collect::<Vec<_>>();
        ranks.entry(Rank::Milestone).or_default().extend(earlier);
    }
    for events in ranks.values_mut() {
        events.sort_unstable();
    }
    if LINES < ranks.values().map(Vec::len).sum() {
        ranks.remove(&Rank::Message);
    }
    let ranked = ranks.into_values().flat_map(|events| events.into_iter().rev());
    let shown: BTreeSet<u64> = ranked.take(LINES).collect();
    let told = |number| {
        let row = session.row(number)?;
        let sent = arrival(&row).filter(|_| late.contains(&number)).map(|(_, sent)| sent);
        Some((number, story.line(&row) + &story.lateness(sent) + &losses(&row)))
    };
    shown.into_iter().filter_map(told).collect()
}

fn has_loss(row: &Row) -> bool {
    row.sent.iter().any(|sent| sent.is_lost)
}

/// A remark on the messages of an event that their links lost.
fn losses(row: &Row) -> String {
    let lost = row.sent.iter().filter(|sent| sent.is_lost);
    let lost: Vec<String> =
        lost.map(|sent| format!("{} to {}", sent.kind, sent.message.to)).collect();
    if lost.is_empty() { String::new() } else { format!(" [lost: {}]", lost.join(", ")) }
}

fn has_effect(row: &Row) -> bool {
    !row.sent.is_empty() || !row.notes.is_empty() || row.new_role.is_some()
}

const fn is_input(mark: &Mark) -> bool {
    matches!(mark.kind, MarkKind::Fault(_) | MarkKind::Ask | MarkKind::GiveUp | MarkKind::Panic)
}

/// Whether other events of a story imply this fault: the next event shows a request's operation, and connections break
/// as a consequence of other faults.
fn is_implied(word: &str) -> bool {
    ActionKind::of_word(word) == Some(ActionKind::Request)
        || matches!(EventKind::of_word(word), Some(EventKind::Connected | EventKind::Disconnected))
}

/// `None` if the event is no part of the story.
fn rank(story: &Story, row: &Row, mark: &Mark, is_cause: bool) -> Option<Rank> {
    let has_effect = has_effect(row);
    match row.kind {
        _ if row.number == story.last || row.violation.is_some() => Some(Rank::Failure),
        RowKind::Panic => Some(Rank::Failure),
        RowKind::Fault { word, .. } if is_implied(word) => None,
        RowKind::Fault { .. } | RowKind::GiveUp { .. } | RowKind::Ask { attempt: 1, .. } => {
            Some(Rank::Input)
        }
        // Retries that are only redirected would crowd out the cause.
        RowKind::Ask { .. } if !has_effect && !story.details.effective.contains(&row.number) => {
            None
        }
        _ if has_answer(row) => Some(Rank::Answer),
        RowKind::Timer if !has_effect => None,
        _ if is_cause => Some(Rank::Cause),
        _ if !row.notes.is_empty() || mark.has_begun_to_lead() => Some(Rank::Milestone),
        RowKind::Arrive { fate: Arrival::Handled, .. } => Some(Rank::Message),
        _ => None,
    }
}
