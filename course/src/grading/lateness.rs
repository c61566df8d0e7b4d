//! How late each submission is, and which of its days are free.

use std::collections::BTreeMap;

use super::Entry;
use super::decisions::Decision;
use super::standings::TIMES;
use super::time::Moment;
use super::uploads::name_of;
use crate::Error;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Lateness {
    /// Whether the time of the hand-in is known.
    pub has_time: bool,
    /// The started days after the due date.
    pub days: u64,
    /// Those of them that the student's late days pay for.
    pub free: u64,
    /// The late days that remain afterwards.
    pub left: u64,
}

/// Sets the days by which an entry is late.
pub(super) fn measure(entry: &mut Entry<'_>) -> Result<(), Error> {
    let is_excused = entry.decision().is_some_and(Decision::is_excuse);
    let Some(due) = entry.unit.due.filter(|_| !is_excused) else { return Ok(()) };
    let (listed, extension) =
        entry.standing().map_or((None, None), |own| (own.time, own.extension));
    let mut time = listed;
    for upload in entry.uploads.iter().filter(|_| listed.is_none()) {
        let invalid = |why| Error::Other(format!("{}: {why}", name_of(&upload.path)));
        let moment = upload.time.as_ref().map(|time| Moment::parse(time, Some(due)));
        time = time.max(moment.transpose().map_err(invalid)?);
    }
    // Canvas says only whether an upload is late, which it then is by one day at least.
    let is_late = entry.uploads.iter().any(|upload| upload.is_late);
    if is_late && time.is_none() && extension.is_some() {
        entry.doubt = Some(format!(
            "Canvas marks it as late, but it may be within its extension: write its `time` into {TIMES}"
        ));
    }
    let days = time.map_or(is_late.into(), |time| time.days_after(extension.unwrap_or(due)));
    entry.lateness = Lateness { has_time: time.is_some(), days, ..Lateness::default() };
    Ok(())
}

/// Spends each student's `pool` of late days, in the order of the due dates.
pub(super) fn spend_late_days(entries: &mut [Entry<'_>], pool: u64) {
    let mut in_order: Vec<_> = entries.iter_mut().filter(|entry| entry.doubt.is_none()).collect();
    in_order.sort_by_key(|entry| entry.unit.due);
    let mut pools = BTreeMap::new();
    for Entry { student, lateness, .. } in in_order {
        let left = pools.entry(&*student).or_insert(pool);
        lateness.free = lateness.days.min(*left);
        *left -= lateness.free;
        lateness.left = *left;
    }
}
