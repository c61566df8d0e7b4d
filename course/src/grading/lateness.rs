//! How late each submission is, and which of its days are free.

use std::collections::{BTreeMap, BTreeSet};

use super::Entry;
use super::roster::{PARTICIPANT, Roster, Student, is_personal};
use super::sheet::Sheet;
use super::time::Moment;
use super::uploads::{Listing, name_of};
use crate::Error;

/// The lecturer's own file of times. It overrides the platform's.
pub(super) const TIMES: &str = "times.csv";
const TIME: &[&str] = &[
    "time",
    "submissiontime",
    "lastmodifiedsubmission",
    "submittedat",
    "submitted",
    "timestamp",
    "date",
];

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

/// Reads the files of times. Moodle's grading worksheets complete the uploads, and the others are returned.
pub(super) fn sheets(listing: &mut Listing, roster: &Roster) -> Result<Vec<Sheet>, Error> {
    let mut sheets = Vec::new();
    for path in &listing.sheets {
        let sheet = Sheet::read(path, |key| is_personal(key) || TIME.contains(&key))?;
        if sheet.column(TIME).is_none() && !(is_own(&sheet) && sheet.header.is_empty()) {
            return Err(Error::Other(format!(
                "{} has no column `time`: add one, download the file in English, or move it away. A roster is named with `--roster`",
                path.display()
            )));
        }
        sheets.push(sheet);
    }
    let is_worksheet = |sheet: &Sheet| sheet.column(PARTICIPANT).is_some();
    for sheet in roster.sheet.iter().chain(&sheets).filter(|sheet| is_worksheet(sheet)) {
        for row in &sheet.rows {
            let (student, time) = (Student::of_row(sheet, row), sheet.cell(row, TIME));
            let is_sender = |sender: &Student| sender.participant == student.participant;
            let uploads = listing.uploads.iter_mut().filter(|_| !student.participant.is_empty());
            for upload in uploads.filter(|upload| upload.senders.iter().any(is_sender)) {
                upload.senders = vec![student.clone()];
                if has_time(time) {
                    Moment::parse(time, None).map_err(|why| sheet.invalid(row, &why))?;
                    upload.time = Some(time.into());
                }
            }
        }
    }
    sheets.retain(|sheet| !is_worksheet(sheet));
    sheets.sort_by_key(is_own);
    Ok(sheets)
}

fn is_own(sheet: &Sheet) -> bool {
    name_of(&sheet.path).eq_ignore_ascii_case(TIMES)
}

fn has_time(cell: &str) -> bool {
    !["", "-"].contains(&cell)
}

/// Sets the days by which the entries of one assignment are late. Later sheets override earlier ones.
pub(super) fn measure(entries: &mut [Entry<'_>], sheets: &[Sheet]) -> Result<(), Error> {
    let Some(Entry { unit, roster, .. }) = entries.first().cloned() else { return Ok(()) };
    let mut times = BTreeMap::new();
    for sheet in sheets {
        let mut seen = BTreeSet::new();
        for row in &sheet.rows {
            let (sender, time) = match row.cells.split_last().filter(|_| sheet.header.is_empty()) {
                Some((_, [])) => {
                    return Err(sheet.invalid(row, "write a student, a comma and a time"));
                }
                Some((time, name)) => (Student::named(&name.join(", ")), time.as_str()),
                None => (Student::of_row(sheet, row), sheet.cell(row, TIME)),
            };
            if !has_time(time) {
                continue;
            }
            let time = Moment::parse(time, unit.due).map_err(|why| sheet.invalid(row, &why))?;
            let name = if sender.name.is_empty() { sender.id() } else { &sender.name };
            let why = match roster.candidates(&sender)[..] {
                [student] if seen.insert(&student.name) => {
                    times.insert(&student.name, time);
                    continue;
                }
                [] if !is_own(sheet) => continue,
                [] if roster.sheet.is_some() => "is not in the roster: correct or remove the line",
                [] => "has no submission: correct or remove the line",
                [_] => "has two times: remove one",
                _ => "fits several students: write an ID",
            };
            return Err(sheet.invalid(row, &format!("`{name}` {why}")));
        }
    }
    let Some(due) = unit.due else { return Ok(()) };
    for entry in entries {
        let mut time = times.get(&entry.student).copied();
        for upload in entry.uploads.iter().filter(|_| !times.contains_key(&entry.student)) {
            let invalid = |why| Error::Other(format!("{}: {why}", name_of(&upload.path)));
            let moment = upload.time.as_ref().map(|time| Moment::parse(time, Some(due)));
            time = time.max(moment.transpose().map_err(invalid)?);
        }
        // Canvas says only whether an upload is late, which it then is by one day at least.
        let least = entry.uploads.iter().any(|upload| upload.is_late).into();
        let days = time.map_or(least, |time| time.days_after(due));
        entry.lateness = Lateness { has_time: time.is_some(), days, ..Lateness::default() };
    }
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
