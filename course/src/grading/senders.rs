//! Finds the students behind an upload that has the name of a group, or the number of a participant of Moodle.

use std::collections::BTreeMap;

use super::mentions;
use super::roster::Roster;
use super::sheet::{Sheet, key};
use super::student::{PARTICIPANT, Student, folded};
use super::uploads::{Upload, name_of};
use crate::Error;

/// The columns that name a student's group.
pub(super) const GROUP: &[&str] = &["group", "groupname", "team", "teamname"];
/// The lecturer's own list of groups.
pub(super) const GROUPS: &str = "groups.csv";

/// The members of each group.
type Groups = BTreeMap<String, Vec<Student>>;

/// Whether this is Moodle's grading worksheet.
pub(super) fn is_worksheet(sheet: &Sheet) -> bool {
    sheet.column(PARTICIPANT).is_some()
}

/// Completes the senders of one assignment. Afterwards, the worksheets among the `sheets` are those of this assignment.
/// The roster may be one. `is_only` says that no other assignment has uploads.
pub(super) fn identify(
    uploads: &mut [Upload],
    sheets: &mut Vec<Sheet>,
    roster: &Roster,
    is_only: bool,
) -> Result<(), Error> {
    let mut groups = groups_in(sheets.iter());
    if groups.is_empty() {
        groups = groups_in(roster.sheet.iter());
    }
    name_members(uploads, &groups, roster)?;
    let has_groups = uploads.iter().any(|upload| upload.group.is_some());
    let has_numbers = uploads.iter().any(|upload| !upload.senders[0].participant.is_empty());
    sheets.retain(|sheet| {
        !is_worksheet(sheet) || name_participants(uploads, sheet) || has_groups || !has_numbers
    });
    if let Some(sheet) = roster.sheet.as_ref().filter(|sheet| is_worksheet(sheet))
        && !sheets.iter().any(is_worksheet)
    {
        if name_participants(uploads, sheet) || (has_groups && is_only) {
            sheets.insert(0, sheet.clone());
        } else if has_groups {
            return Err(Error::Other(format!(
                "{} has the groups, times and marks of one assignment: copy the worksheet of each assignment into submissions/ASSIGNMENT",
                sheet.path.display()
            )));
        }
    }
    mentions::identify(uploads, roster);
    // In other files, a group may be a tutorial whose members work alone.
    let lists_groups = |sheet: &&Sheet| {
        sheet.is_named(GROUPS) || sheet.column(&["canvasgroupid", "canvasuserid"]).is_some()
    };
    share(uploads, &groups_in(sheets.iter().filter(lists_groups)), roster);
    Ok(())
}

fn groups_in<'s>(sheets: impl Iterator<Item = &'s Sheet>) -> Groups {
    let mut groups = Groups::new();
    for sheet in sheets {
        for row in &sheet.rows {
            // Moodle's list of participants has all groups of a student in one cell.
            let names = sheet.cell(row, &["groups"]).split(", ").chain([sheet.cell(row, GROUP)]);
            for name in names.filter(|name| !["", "-"].contains(name)) {
                let member = Student::listed(sheet, row);
                groups.entry(name.into()).or_default().extend(member);
            }
        }
    }
    groups.retain(|_, members| !members.is_empty());
    groups
}

/// Gives each upload with the name of a group to its members. Moodle adds the group's ID, and Canvas that of one member.
fn name_members(uploads: &mut [Upload], groups: &Groups, roster: &Roster) -> Result<(), Error> {
    let mut by_key = BTreeMap::<_, Vec<_>>::new();
    for group in groups {
        by_key.entry(folded(group.0)).or_default().push(group);
    }
    for upload in uploads {
        let [sender] = &upload.senders[..] else { continue };
        let Some(mut fitting) = by_key.get(&folded(&sender.name)).cloned() else { continue };
        if sender.canvas_id.is_empty() && groups.contains_key(&sender.name) {
            fitting.retain(|(name, _)| **name == sender.name);
        }
        let known = roster.candidates(&Student { participant: String::new(), ..sender.clone() });
        let is_sender =
            |member: &Student| roster.candidates(member).iter().any(|one| known.contains(one));
        fitting.retain(|(_, members)| known.is_empty() || members.iter().any(is_sender));
        let [(name, members)] = fitting[..] else {
            let why = match known.first().filter(|_| fitting.is_empty()) {
                Some(student) => format!("`{}`, and a group without this student", student.name),
                None => String::from("several groups"),
            };
            return Err(Error::Other(format!(
                "{} fits {why}: correct the list of groups, or rename the upload",
                name_of(&upload.path)
            )));
        };
        upload.senders.clone_from(members);
        upload.group = Some(name.clone());
    }
    Ok(())
}

/// Gives an upload to the row with its number and its name. Returns whether any has one.
fn name_participants(uploads: &mut [Upload], worksheet: &Sheet) -> bool {
    let rows = worksheet.rows.iter().map(|row| (Student::of_row(worksheet, row), row));
    let mut rows: BTreeMap<_, _> = rows.map(|row| (row.0.participant.clone(), row)).collect();
    rows.remove("");
    let mut has_any = false;
    for upload in uploads.iter_mut().filter(|upload| upload.group.is_none()) {
        let sender = &mut upload.senders[0];
        let row = rows.get(&sender.participant).filter(|(listed, _)| listed.fits(&sender.name));
        let Some((listed, row)) = row else { continue };
        // Older versions of Moodle repeat a group's files for each member, as `GROUP-NAME`.
        let group = worksheet.cell(row, GROUP);
        if !group.is_empty() && key(&sender.name) == key(group) + &key(&listed.name) {
            upload.group = Some(group.into());
        }
        let name = if listed.name.is_empty() { &sender.name } else { &listed.name };
        *sender = Student { name: name.clone(), ..listed.clone() };
        has_any = true;
    }
    has_any
}

/// Gives the uploads of a group's members also to those members who have none.
fn share(uploads: &mut [Upload], groups: &Groups, roster: &Roster) {
    let members = Roster::of_members(groups.values().flatten());
    let class = if roster.sheet.is_some() { roster } else { &members };
    let name = |student: &Student| match class.candidates(student)[..] {
        [only] => Some(&only.name),
        _ => None,
    };
    let mut owned = BTreeMap::<_, Vec<usize>>::new();
    for (at, upload) in uploads.iter().enumerate() {
        for owner in upload.senders.iter().filter_map(name) {
            owned.entry(owner).or_default().push(at);
        }
    }
    let own = |member: &Student| owned.get(name(member)?);
    for (group, members) in groups {
        for at in members.iter().filter_map(own).flatten() {
            let upload = &mut uploads[*at];
            if upload.group.is_none() {
                upload.group = Some(group.clone());
                upload.senders.extend(members.iter().filter(|one| own(one).is_none()).cloned());
            }
        }
    }
}
