//! Notes on submissions that the lecturer should review.

use std::collections::BTreeSet;

use orrery_harness::sim::text::beginning;
use orrery_run::text::{one_line, shell_word};

use crate::build::is_error;
use crate::grading::decisions::Decision;
use crate::grading::grader::SAVED;
use crate::grading::marks::{Item, Mark};
use crate::grading::standings::{Status, TIMES};
use crate::grading::{Graded, Marks, Unit, copies};
use crate::{Marker, Mishap, Outcome};

/// The maximum number of characters that a note quotes.
const QUOTED: usize = 300;

impl Marks<'_> {
    /// Returns the notes, one per line. Only the private form has tokens, and text from runs with
    /// hidden seeds.
    pub fn notes(&self, is_private: bool) -> String {
        self.course_notes() + &self.assignment_notes(is_private)
    }

    /// The notes on the machine, the course file and the roster.
    pub(super) fn course_notes(&self) -> String {
        let records = self.graded.iter().flat_map(|graded| &graded.record);
        let gaps: BTreeSet<_> = records.flat_map(|record| &record.gaps).collect();
        let mut notes: Vec<_> = gaps.iter().map(|gap| format!("not isolated: {gap}")).collect();
        notes.extend_from_slice(self.course.notes());
        notes.extend(self.course.unread_roster().map(|name| {
            format!("{name} is not read, so the class is whoever handed in: save it as CSV, with the name roster.csv")
        }));
        notes.iter().map(|note| one_line(note) + "\n").collect()
    }

    pub(super) fn assignment_notes(&self, is_private: bool) -> String {
        let mut lines: Vec<_> =
            self.class_notes().iter().map(|note| one_line(note) + "\n").collect();
        for graded in self.graded {
            let mut notes = Vec::from_iter(
                graded.error().map(|error| format!("not graded: {}", brief(&error.to_string()))),
            );
            let entry = &graded.entry;
            if graded.is_ambiguous && entry.roster.sheet.is_none() {
                notes.push(
                    "if this is the download of a whole class, name its list with `--roster`"
                        .into(),
                );
            }
            notes.extend(
                entry
                    .group()
                    .map(|group| format!("the work is that of the group `{}`", brief(group))),
            );
            if entry.standing().is_some_and(|standing| standing.status == Some(Status::Draft)) {
                notes.push(format!("Moodle lists it as a draft, and it is graded; to refuse it, write the `mark` 0 into {TIMES}"));
            }
            if let Some(mark) = self.mark(graded) {
                notes.extend(mark.remarks.iter().map(|remark| brief(remark)));
                if entry.decision().is_none() {
                    notes.extend(mark.unmarked().map(|name| {
                        format!("not graded: write the points of `{name}` into a column `mark:{name}` of {TIMES}")
                    }));
                }
                notes.extend(self.irregularities(graded, &mark));
                notes.extend(losses(&mark, is_private));
            }
            notes.extend(
                graded
                    .resemblances
                    .first()
                    .map(|resemblance| format!("{}; see copies.txt", resemblance.sentence)),
            );
            let (assignment, student) = (&entry.unit.assignment.name, &entry.student);
            lines.extend(notes.iter().map(|note| format!("{assignment}/{student}: {note}\n")));
        }
        // The questions come last, where a terminal shows them.
        lines.extend(self.questions());
        lines.concat()
    }

    /// The notes on whole assignments, and on marks that no test has given.
    fn class_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for unit in self.units() {
            let (name, Some(standings)) = (&unit.assignment.name, self.standings(unit)) else {
                continue;
            };
            notes.extend(unit.assignment.note_on_kernel());
            notes.extend(standings.notes.iter().map(|note| format!("{name}: {note}")));
            notes.extend(unit.assignment.why_no_solutions().map(|why| {
                format!("{name}: copies of the reference are not found, because {why}")
            }));
            let mut entries = self.graded.iter().map(|graded| &graded.entry);
            if entries.any(|entry| std::ptr::eq(entry.unit, unit) && 0 < entry.lateness.days) {
                notes.push(format!("{name}: some work is late; to grant an extension, write `student` and `due` into {TIMES}"));
            }
            notes.extend(standings.students.iter().filter_map(|(student, standing)| {
                Some(format!(
                    "{name}/{student}: not graded: there is no upload, but {}",
                    standing.pending?
                ))
            }));
        }
        for (student, row) in self.students() {
            for cell in row.iter().filter(|cell| cell.has_unused_marks()) {
                notes.push(format!(
                    "{}/{student}: an adjustment or a requirement's mark counts only for a submission without a mark for the whole assignment",
                    cell.unit.assignment.name
                ));
            }
            notes.extend(row.iter().filter_map(|cell| {
                let (Decision { points, place, is_from_platform, is_withheld, .. }, name) = (cell.decision()?, &cell.unit.assignment.name);
                let tested = cell.graded.and_then(|graded| self.mark(graded)).map(|mark| mark.points);
                let option = if *is_from_platform { " or add `--replace-marks`" } else { "" };
                let note = match (*points, tested) {
                    (None, None) if *is_withheld => format!("withheld in {place}"),
                    (None, Some(tested)) if *is_withheld => format!(
                        "withheld in {place}; the tests give {tested}: to release that, empty the cell"
                    ),
                    (None, _) => format!("excused in {place}"),
                    (Some(points), None) => format!("the mark {points} from {place} stays"),
                    (Some(points), Some(tested)) if points == tested => return None,
                    (Some(points), Some(tested)) => format!(
                        "the mark {points} from {place} stays, although the tests give {tested}: to replace it, empty that cell{option}"
                    ),
                };
                Some(format!("{name}/{student}: {note}"))
            }));
        }
        notes
    }

    /// The groups of similar submissions: `<` marks the lines of a submission, and `>` those that it resembles.
    pub(super) fn copies(&self) -> String {
        let of_unit = |unit: &Unit| {
            let graded = self.graded.iter().filter(|graded| std::ptr::eq(graded.entry.unit, unit));
            copies::report(&unit.assignment.name, &graded.collect::<Vec<_>>())
        };
        self.units().into_iter().map(of_unit).collect()
    }

    fn irregularities(&self, graded: &Graded<'_>, mark: &Mark<'_>) -> Vec<String> {
        let mut notes = Vec::new();
        let mut failures = mark
            .items
            .iter()
            .flat_map(Item::outcomes)
            .filter_map(|outcome| outcome.failure.as_ref());
        if mark.record.reached_limit.is_some() {
            notes.push(String::from(
                "it computed or slept until the time limit; to allow more, raise `time_limit` and grade again",
            ));
        } else if failures
            .any(|failure| matches!(failure.mishap, Some(Mishap::Limit | Mishap::NotDeterministic)))
        {
            notes.push(format!(
                "a program reached a limit or did not repeat its answers; to test it once more, remove {SAVED}/{}.json and grade again",
                graded.fingerprint
            ));
        }
        let replaced = graded.entry.standing().and_then(|standing| standing.replaced.as_ref());
        if let Some(Decision { points: Some(points), place, .. }) = replaced
            && *points != mark.points
        {
            notes.push(format!("the tests replace the mark {points} from {place}: to keep it, write it into {TIMES}"));
        }
        if mark.record.public.points() == 0 {
            return notes;
        }
        let first = self.graded.iter().find(|other| other.fingerprint == graded.fingerprint);
        if let Some(other) = first.filter(|other| !other.entry.shares_upload(&graded.entry)) {
            notes.push(format!("the files are the same as those of {}", other.entry.student));
        }
        if graded.entry.decision().is_some() {
            return notes;
        }
        if graded.marker.is_none() && self.course.hint_costs.iter().any(|cost| 0 < *cost) {
            notes.push(format!("it has no valid {}, so its hints are not known", Marker::FILE));
        }
        notes
    }
}

/// The first public failure, each loss to hidden seeds, and each outcome with unknown runs.
fn losses(mark: &Mark<'_>, is_private: bool) -> Vec<String> {
    let (first, mut notes) = (mark.record.public.first_failing(), Vec::new());
    for item in &mark.items {
        if first == Some(item.public) || 0 < item.public.counts.unknown {
            notes.extend(loss(item.public, None, is_private));
        }
        if let Some(hidden) =
            item.hidden_loss().or(item.hidden.filter(|outcome| 0 < outcome.counts.unknown))
        {
            notes.extend(loss(hidden, Some(mark.hidden_tests()), is_private));
        }
    }
    notes
}

fn loss(outcome: &Outcome, hidden: Option<&str>, is_private: bool) -> Option<String> {
    let Outcome { name, counts, .. } = outcome;
    let failure = outcome.failure.as_ref()?;
    let seeds = hidden.map(|words| format!(" with {words}")).unwrap_or_default();
    let mut parts = vec![match counts.unknown {
        0 => format!("`{name}` loses points{seeds}"),
        unknown => format!("`{name}` is unknown in {unknown} of {} runs{seeds}", counts.runs),
    }];
    parts.extend((is_private || hidden.is_none()).then(|| brief(&failure.sentence)));
    parts.extend(failure.token.as_deref().filter(|_| is_private).map(shell_word));
    Some(parts.join(": "))
}

pub(in crate::grading) fn brief(text: &str) -> String {
    let mut lines: Vec<_> = text.lines().take(2).collect();
    // A build prints its commands and warnings first.
    if let Some(error) = text.lines().skip(1).find(|line| is_error(line)) {
        lines[1] = error;
    }
    beginning(&one_line(&lines.join(" ")), QUOTED, "...")
}
