//! How late each submission is, and which of its days are free.

use std::collections::{BTreeMap, BTreeSet};

use super::decisions::Decision;
use super::time::Moment;
use super::uploads::{Platform, name_of};
use super::{Course, Entry};
use crate::Error;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Lateness {
    /// The started days after the due date.
    pub days: u64,
    /// Those of them that the student's late days pay for.
    pub free: u64,
    /// The late days that remain afterwards.
    pub left: u64,
    /// What the lecturer must add before these numbers hold.
    pub unknown: Option<Unknown>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unknown {
    /// The platform says that the work is late, but the course has no due date.
    DueDate,
    /// Canvas says only whether an upload is late.
    HowLate,
    /// Nothing says when the work was handed in.
    Time,
    /// The student's earlier work has spent an unknown number of late days.
    DaysLeft,
}

/// The days by which an entry is late.
pub(super) fn measure(entry: &Entry<'_>, course: &Course) -> Result<Lateness, Error> {
    let punctual = Lateness::default();
    // Without a cost, no answer would change a mark.
    let asking = |what| Lateness { unknown: (0 < course.late_cost).then_some(what), ..punctual };
    if entry.decision().is_some_and(Decision::is_excuse) {
        return Ok(punctual);
    }
    let standing = entry.standing();
    let is_marked_late = standing.is_some_and(|standing| standing.is_late)
        || entry.uploads.iter().any(|upload| upload.is_late);
    let Some(due) = entry.unit.due else {
        return Ok(if is_marked_late { asking(Unknown::DueDate) } else { punctual });
    };
    if let Some(time) = time_of(entry, due)? {
        let own_due = standing.and_then(|standing| standing.extension).unwrap_or(due);
        return Ok(Lateness { days: time.days_after(own_due), ..punctual });
    }
    if is_marked_late {
        return Ok(asking(Unknown::HowLate));
    }
    let would_be_marked = entry.uploads.iter().all(|upload| upload.platform == Platform::Canvas);
    if would_be_marked || entry.standings.has_own_times {
        return Ok(punctual);
    }
    Ok(asking(Unknown::Time))
}

/// The time in a table, or else that of the last upload.
fn time_of(entry: &Entry<'_>, due: Moment) -> Result<Option<Moment>, Error> {
    if let Some(listed) = entry.standing().and_then(|standing| standing.time) {
        return Ok(Some(listed));
    }
    let mut last = None;
    for upload in &entry.uploads {
        let invalid = |why| Error::Other(format!("{}: {why}", name_of(&upload.path)));
        let moment = upload.time.as_ref().map(|time| Moment::parse(time, Some(due)));
        last = last.max(moment.transpose().map_err(invalid)?);
    }
    Ok(last)
}

/// Spends each student's `pool` of late days, in the order of the due dates.
pub(super) fn spend_late_days(entries: &mut [Entry<'_>], pool: u64) {
    let mut in_order: Vec<_> = entries.iter_mut().filter(|entry| entry.doubt.is_none()).collect();
    in_order.sort_by_key(|entry| entry.unit.due);
    let mut pools = BTreeMap::new();
    let mut with_unknown_pool = BTreeSet::new();
    for Entry { student, lateness, .. } in in_order {
        let student = &*student;
        let left = pools.entry(student).or_insert(pool);
        if lateness.unknown.is_some() && 0 < *left {
            with_unknown_pool.insert(student);
        } else if 0 < lateness.days && with_unknown_pool.contains(student) {
            *lateness = Lateness { unknown: Some(Unknown::DaysLeft), ..Lateness::default() };
        }
        lateness.free = lateness.days.min(*left);
        *left -= lateness.free;
        lateness.left = *left;
    }
}
