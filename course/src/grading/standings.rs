//! What the CSV files say about each student in one assignment: times, extensions and marks.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::text::one_line;

use super::by_hand::{self, ByHand};
use super::decisions::{self, Decision, is_blank};
use super::exported::{Exported, Origin};
use super::roster::Roster;
use super::scale::{Scale, number};
use super::senders::{GROUP, GROUPS, is_worksheet};
use super::sheet::{Row, Sheet, key};
use super::student::{Student, is_personal};
use super::time::Moment;
use super::uploads::{Listing, name_of};
use super::{Course, Entry, Unit};
use crate::Error;

/// The lecturer's own file. It overrides the platform's.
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
const DUE: &[&str] = &["due", "duedate", "extension"];
pub(super) const MARK: &[&str] = &["mark", "grade"];

/// The status of a submission in Moodle's worksheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    Draft,
    Submitted,
    Other,
}

/// What else a mark in a platform's file may be, if the lecturer has not entered it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Doubt {
    EarlierExport,
    /// A platform can give 0 to everybody who has no mark yet.
    DefaultZero,
}

/// The facts about one student.
#[derive(Debug, Default)]
pub(super) struct Standing {
    pub time: Option<Moment>,
    /// A due date after that of the assignment.
    pub extension: Option<Moment>,
    pub status: Option<Status>,
    /// Whether Moodle says that the student's due date has passed.
    is_overdue: bool,
    pub decision: Option<Decision>,
    pub by_hand: ByHand,
    /// A mark of the platform that the tests replace.
    pub replaced: Option<Decision>,
    /// Why the decision may be no mark by hand.
    pub doubt: Option<Doubt>,
    /// Whether Moodle says that the submission is late.
    pub is_late: bool,
    /// Why the lack of an upload does not mean 0 points.
    pub pending: Option<&'static str>,
}

/// The facts about one assignment.
#[derive(Debug, Default)]
pub(super) struct Standings {
    pub students: BTreeMap<String, Standing>,
    /// The heading of the assignment's column in the roster.
    pub heading: Option<String>,
    /// The scale of the platform, if one of its files states it.
    scale: Option<Scale>,
    /// Whether the lecturer's own file has times. Whoever it does not list is then punctual.
    pub has_own_times: bool,
    pub notes: Vec<String>,
    /// Whether the lecturer must act on a note before the marks are final.
    pub is_in_doubt: bool,
}

/// Reads the CSV files beside the uploads. Those that override others come last.
pub(super) fn sheets(course: &Course, listing: &Listing) -> Result<Vec<Sheet>, Error> {
    let mut sheets = Vec::new();
    let mut paths: Vec<_> = listing.sheets.iter().collect();
    paths.sort_by_key(|(_, is_in_download)| !is_in_download);
    for (path, is_in_download) in paths {
        let sheet = Sheet::read(path, |key| is_personal(key) || TIME.contains(&key))?;
        if course.is_roster(path) && !is_worksheet(&sheet) {
            continue;
        }
        let is_useful = sheet.column(&[TIME, DUE, GROUP].concat()).is_some()
            || by_hand::columns(&sheet).next().is_some()
            || (sheet.is_named(TIMES) && sheet.header.is_empty());
        if !is_useful {
            return Err(Error::Other(format!(
                "{} has no column `time`, `due`, `mark` or `group`: add one, download the file in English, or move it away. A roster is named with `--roster`",
                path.display()
            )));
        }
        // A submission can imitate a download.
        let marked = sheet
            .rows
            .iter()
            .find(|row| by_hand::columns(&sheet).any(|column| !is_blank(row.cell(column))));
        if let Some(row) = marked.filter(|_| *is_in_download) {
            let why = "a file inside a download cannot set marks: if it is yours, move it beside the download";
            return Err(sheet.invalid(row, why));
        }
        sheets.push(sheet);
    }
    sheets.sort_by_key(|sheet| (sheet.is_named(TIMES), !is_worksheet(sheet)));
    Ok(sheets)
}

/// A note for each column that has numbers and that nothing reads. The lecturer may have meant them as marks.
fn unread_columns(sheet: &Sheet) -> Vec<String> {
    /// What the platforms add to their files.
    const OTHERS: [&str; 6] = ["alias", "section", "sections", "groups", "maximumgrade", "userid"];
    let is_read = |column: usize| {
        let key = key(&sheet.header[column]);
        is_personal(&key)
            || OTHERS.contains(&key.as_str())
            || key.ends_with("groupid")
            || [TIME, DUE, GROUP].iter().any(|keys| sheet.column(keys) == Some(column))
            || by_hand::columns(sheet).any(|read| read == column)
    };
    let has_number = |column| sheet.rows.iter().any(|row| by_hand::is_number(row.cell(column)));
    let unread = (0..sheet.header.len()).filter(|column| !is_read(*column) && has_number(*column));
    let note = |column: usize| {
        format!(
            "the column `{}` of {} has numbers, but is not read: marks need one column `mark`, `adjustment` or `mark:REQUIREMENT`",
            sheet.header[column],
            sheet.path.display()
        )
    };
    unread.map(note).collect()
}

/// A note for each student whom the `sheets` list, and who has no row because the class is whoever handed in.
fn absent_students(
    sheets: &[Sheet],
    roster: &Roster,
    owners: &BTreeMap<&str, &Entry<'_>>,
) -> BTreeSet<String> {
    let mut notes = BTreeSet::new();
    if roster.sheet.is_some() {
        return notes;
    }
    for sheet in sheets.iter().filter(|sheet| !sheet.is_named(TIMES)) {
        for listed in sheet.rows.iter().filter_map(|row| Student::listed(sheet, row)) {
            let is_same_student = |student: &&Student| {
                let entry = owners.get(&*student.name);
                !is_worksheet(sheet) || entry.is_none_or(|entry| entry.fits(&listed))
            };
            let has_row = roster.candidates(&listed).iter().any(is_same_student);
            let is_group = owners.values().any(|entry| entry.group() == Some(&*listed.name));
            if !has_row && !is_group {
                notes.insert(format!(
                    "`{}` is in {}, but has no upload, and so no mark: to give 0, name a list of the class with `--roster`",
                    listed.name,
                    name_of(&sheet.path)
                ));
            }
        }
    }
    notes
}

impl Standings {
    /// Reads the facts about the assignment of these entries.
    pub(super) fn read(
        course: &Course,
        entries: &[Entry<'_>],
        sheets: &[Sheet],
    ) -> Result<Self, Error> {
        let mut standings = Self::default();
        let Some(Entry { unit, roster, .. }) = entries.first() else { return Ok(standings) };
        let owners = entries.iter().filter(|entry| !entry.is_stray);
        let owners: BTreeMap<_, _> = owners.map(|entry| (&*entry.student, entry)).collect();
        let of_worksheet = |sheet: &Sheet| {
            sheet.rows.iter().find_map(|row| Scale::stated(unit, sheet, row, sheet.column(MARK)?))
        };
        standings.scale = sheets.iter().filter(|sheet| is_worksheet(sheet)).find_map(of_worksheet);
        standings.add_gradebook(course, unit, roster)?;
        for sheet in sheets {
            standings.has_own_times |=
                sheet.is_named(TIMES) && (sheet.header.is_empty() || sheet.column(TIME).is_some());
            standings.add_sheet(sheet, unit, roster, &owners)?;
            standings.notes.extend(unread_columns(sheet));
        }
        standings.notes.extend(absent_students(sheets, roster, &owners));
        let (exported, scale) = (Exported::read(course)?, standings.scale(unit));
        // Without a submission, no test gives a new mark.
        for student in roster.students.iter().filter(|student| owners.contains_key(&*student.name))
        {
            let Some(standing) = standings.students.get_mut(&student.name) else { continue };
            let Some(decision) = &standing.decision else { continue };
            let Some(points) = decision.points.filter(|_| decision.is_from_platform) else {
                continue;
            };
            let written = decision.kept_cell.as_deref().and_then(number);
            let origin =
                exported.origin(unit, student, written.unwrap_or(scale.number_for(points)));
            if course.replaces_marks || origin == Origin::LastExport {
                standing.replaced = standing.decision.take();
            } else if origin == Origin::Unclear {
                standing.doubt = Some(Doubt::EarlierExport);
            } else if points.0 == 0 {
                standing.doubt = Some(Doubt::DefaultZero);
            }
        }
        standings.find_pending(entries, roster, &owners);
        Ok(standings)
    }

    /// The scale on which the gradebooks are written.
    pub(super) fn scale(&self, unit: &Unit) -> Scale {
        self.scale.unwrap_or(Scale::of(unit))
    }

    fn of(&mut self, student: &str) -> &mut Standing {
        self.students.entry(student.into()).or_default()
    }

    fn add_gradebook(
        &mut self,
        course: &Course,
        unit: &Unit,
        roster: &Roster,
    ) -> Result<(), Error> {
        let Some(sheet) = &roster.sheet else { return Ok(()) };
        if let Some(column) = decisions::column(sheet, unit)? {
            self.heading = Some(sheet.header[column].clone());
            let stated = sheet.rows.first().and_then(|row| Scale::stated(unit, sheet, row, column));
            self.scale = stated.or(self.scale);
            let scale = self.scale(unit);
            let rows = sheet.rows.iter().filter(|row| Student::listed(sheet, row).is_some());
            for (student, row) in roster.students.iter().zip(rows) {
                self.of(&student.name).decision =
                    Decision::read(sheet, row, column, scale, unit, true)?;
            }
        } else if unit.column.is_none()
            && let Some((is_likely, heading)) = decisions::unclaimed(sheet, unit, &course.units)
        {
            self.is_in_doubt = is_likely;
            self.notes.push(format!(
                "the roster has no column of this name, so excused students and marks by hand are not known: give the assignment a line such as `column = \"{}\"` in the course file, or `column = \"\"` if it has none",
                one_line(heading)
            ));
        }
        Ok(())
    }

    fn add_sheet(
        &mut self,
        sheet: &Sheet,
        unit: &Unit,
        roster: &Roster,
        owners: &BTreeMap<&str, &Entry<'_>>,
    ) -> Result<(), Error> {
        let mut seen = BTreeSet::new();
        for row in &sheet.rows {
            let (sender, time) = match row.cells.split_last().filter(|_| sheet.header.is_empty()) {
                Some((_, [])) => {
                    return Err(sheet.invalid(row, "write a student, a comma and a time"));
                }
                Some((time, name)) => (Student::named(&name.join(", ")), time.as_str()),
                None => (Student::of_row(sheet, row), sheet.cell(row, TIME)),
            };
            let new = Standing::read(sheet, row, time, unit)?;
            let is_decided =
                new.extension.is_some() || new.decision.is_some() || !new.by_hand.is_empty();
            if new.time.is_none() && !is_decided && new.status.is_none() {
                continue;
            }
            let name = if sender.name.is_empty() { sender.id() } else { &sender.name };
            let invalid = |why| Err(sheet.invalid(row, &format!("`{name}` {why}")));
            let mut students: Vec<&str> =
                roster.candidates(&sender).iter().map(|student| &*student.name).collect();
            if is_worksheet(sheet) {
                students.retain(|name| owners.get(name).is_none_or(|entry| entry.fits(&sender)));
                if students.len() != 1 && (students.is_empty() || !is_decided) {
                    continue;
                }
            } else if students.is_empty() && !sheet.is_named(TIMES) && !is_decided {
                continue;
            }
            if 1 < students.len() {
                return invalid("fits several students: write an ID");
            } else if students.is_empty() {
                let members = owners.iter().filter(|(_, entry)| entry.group() == Some(name));
                students.extend(members.map(|(student, _)| *student));
            }
            match (students.is_empty(), roster.sheet.is_some()) {
                (true, true) => return invalid("is not in the roster: correct or remove the line"),
                (true, false) => return invalid("has no submission: correct or remove the line"),
                (false, _) => {}
            }
            for student in students {
                if !seen.insert(student) {
                    return invalid("has two rows: remove one");
                }
                self.of(student).update(&new);
            }
        }
        Ok(())
    }

    /// Finds the students without an upload who may have handed in, or may still do so.
    fn find_pending(
        &mut self,
        entries: &[Entry<'_>],
        roster: &Roster,
        owners: &BTreeMap<&str, &Entry<'_>>,
    ) {
        let uploads = || entries.iter().flat_map(|entry| &entry.uploads);
        let of_group = uploads()
            .find(|upload| upload.group.is_none() && roster.has_other_name(&upload.senders[0]));
        // An upload with an unknown ID of Canvas belongs to nobody who has another.
        let has_ids = roster.students.iter().all(|student| !student.canvas_id.is_empty());
        let has_stray = entries.iter().any(|entry| {
            entry.is_stray
                && (!has_ids || entry.senders().any(|sender| sender.canvas_id.is_empty()))
        });
        let (lacks_column, mut has_pending) = (self.is_in_doubt, false);
        let class = roster.students.iter().filter(|_| roster.sheet.is_some());
        for student in class.filter(|student| !owners.contains_key(&*student.name)) {
            let standing = self.of(&student.name);
            let reasons = [
                (of_group.is_some(), "the student may be in a group that has one"),
                (has_stray, "one that matches nobody may be theirs"),
                (lacks_column, "the gradebook may have a mark"),
                (standing.status == Some(Status::Submitted), "Moodle lists one: download again"),
                (
                    standing.extension.is_some() && !standing.is_overdue,
                    "an extension: after its end, download again or enter the mark 0",
                ),
            ];
            let reason = reasons.into_iter().find_map(|(holds, why)| holds.then_some(why));
            standing.pending = reason.filter(|_| standing.decision.is_none());
            has_pending |= standing.pending.is_some();
        }
        self.is_in_doubt |= has_pending;
        self.notes.extend(of_group.filter(|_| has_pending).map(|upload| {
            format!(
                "{} has a student's ID but another name, as the upload of a group has: put Canvas's export of the groups beside the download, as {GROUPS}. If `{}` is the student, write it into a column `alias` of the roster",
                name_of(&upload.path),
                upload.senders[0].name
            )
        }));
    }
}

impl Standing {
    fn read(sheet: &Sheet, row: &Row, time: &str, unit: &Unit) -> Result<Self, Error> {
        let moment = |cell: &str| {
            let moment = (!is_blank(cell)).then(|| Moment::parse(cell, unit.due));
            moment.transpose().map_err(|why| sheet.invalid(row, &why))
        };
        let status = if is_worksheet(sheet) { sheet.cell(row, &["status"]) } else { "" };
        let status = status.to_lowercase().replace('\n', " - ");
        // Moodle writes `Extension granted until: DATE`.
        let granted = status.split(" - ").find(|part| part.contains("extension"));
        let granted = granted.map(|part| part.split_once("until").map_or(part, |(_, date)| date));
        let due = granted.map_or(sheet.cell(row, DUE), |date| date.trim_matches([':', ' ', '-']));
        let is_later = |own: &Moment| unit.due.is_none_or(|due| 0 < own.days_after(due));
        // Moodle's column of due dates also has the usual one.
        let is_extension = granted.is_some() || unit.due.is_some();
        let extension = moment(due)?.filter(|own| is_extension && is_later(own));
        let decision = sheet.column(MARK).map(|column| {
            Decision::read(sheet, row, column, Scale::of(unit), unit, is_worksheet(sheet))
        });
        let decision = decision.transpose()?.flatten();
        let is_overdue = status.contains("overdue");
        // Moodle writes `Submitted for grading - 1 day 2 hours late`.
        let is_late = status.split(" - ").any(|part| part.trim_end().ends_with(" late"));
        let status = match status.as_str() {
            "" => None,
            text if text.starts_with("draft") => Some(Status::Draft),
            text if text.starts_with("submitted") => Some(Status::Submitted),
            _ => Some(Status::Other),
        };
        Ok(Self {
            time: moment(time)?,
            extension,
            status,
            is_overdue,
            decision,
            by_hand: ByHand::read(sheet, row, &unit.assignment)?,
            replaced: None,
            doubt: None,
            is_late,
            pending: None,
        })
    }

    fn update(&mut self, new: &Self) {
        self.time = new.time.or(self.time);
        self.extension = new.extension.or(self.extension);
        self.decision = new.decision.clone().or(self.decision.take());
        self.by_hand.update(&new.by_hand);
        self.status = self.status.or(new.status);
        self.is_overdue |= new.is_overdue;
        self.is_late |= new.is_late;
    }
}
