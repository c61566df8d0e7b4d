//! What the lecturer must answer before the marks of an assignment are final.

use std::collections::BTreeMap;

use crate::grading::lateness::Unknown;
use crate::grading::standings::{Doubt, TIMES};
use crate::grading::uploads::Platform;
use crate::grading::{Entry, Graded, Marks};

impl Marks<'_> {
    /// The questions, one per line. One round of answers settles them all.
    pub(super) fn questions(&self) -> Vec<String> {
        let mut waiting: BTreeMap<_, Vec<&Entry<'_>>> = BTreeMap::new();
        for graded in self.graded.iter().filter(|graded| graded.entry.decision().is_none()) {
            // Work that is not graded may earn points at the next grading.
            let unknown =
                self.mark(graded).map_or(graded.entry.lateness.unknown, |it| it.waits_for);
            if let Some(unknown) = unknown {
                let name = &graded.entry.unit.assignment.name;
                waiting.entry((name, unknown)).or_default().push(&graded.entry);
            }
        }
        let mut lines = Vec::new();
        for ((name, unknown), entries) in waiting {
            lines.push(format!(
                "{name}: not final: {}. Then grade again\n",
                on_lateness(unknown, &entries)
            ));
        }
        lines.extend(self.graded.iter().filter_map(|graded| self.on_entered_mark(graded)));
        lines
    }

    fn on_entered_mark(&self, graded: &Graded<'_>) -> Option<String> {
        let (other_origin, option) = match self.dispute(graded)? {
            Doubt::EarlierExport => ("An earlier export had it too", ""),
            Doubt::DefaultZero => {
                ("It may be the platform's default", ", or add `--replace-marks`")
            }
        };
        let Entry { unit, student, .. } = &graded.entry;
        let decision = graded.entry.decision()?;
        Some(format!(
            "{}/{student}: not final: did you enter the mark {} in {}? {other_origin}. \
             If you did, write it into a column `mark` of {TIMES}. If not, empty that cell{option}. Then grade again\n",
            unit.assignment.name, decision.points?, decision.place
        ))
    }
}

fn on_lateness(unknown: Unknown, entries: &[&Entry<'_>]) -> String {
    let names: Vec<&str> = entries.iter().map(|entry| &*entry.student).collect();
    let names = names.join("; ");
    let file = format!("{TIMES} beside the uploads, with the columns `student` and `time`");
    match unknown {
        Unknown::DueDate => {
            let mut uploads = entries.iter().flat_map(|entry| &entry.uploads);
            let times = if uploads.any(|upload| upload.platform == Platform::Canvas) {
                format!(", and list these students in {file}")
            } else {
                String::new()
            };
            format!(
                "when was it due? The platform marks the work of these students as late: {names}. \
                 Write `due` into the course file{times}. If lateness is free, write `late_cost = 0` instead"
            )
        }
        Unknown::HowLate => format!(
            "when did these students hand in? The platform says only that they were late: {names}. List them in {file}"
        ),
        Unknown::Time => format!(
            "who was late? The assignment has a due date, but the uploads have no times. \
             Add Moodle's worksheet, or list the late students in {file}; all others are then punctual"
        ),
        Unknown::DaysLeft => format!(
            "how many late days are left to these students: {names}? Give the times and the due dates of their earlier work"
        ),
    }
}
