//! The marks as rows, and as CSV (RFC 4180).

use std::collections::BTreeMap;

use crate::grading::Marks;
use crate::grading::marks::{BY_HAND, Score};

fn shown(score: Score) -> String {
    match score {
        Score::Points(points) => points.to_string(),
        Score::Missing => String::new(),
        Score::Excused => "excused".into(),
        Score::Withheld => "withheld".into(),
        Score::NotGraded => "not graded".into(),
    }
}

impl Marks<'_> {
    /// A header, and a row for each student, with an ID if a roster has one. The cell of a missing submission is empty.
    pub fn rows(&self) -> Vec<Vec<String>> {
        let assignments = self.units().into_iter().map(|unit| &unit.assignment);
        let mut header = vec![String::from("student")];
        let is_listed = self.roster().is_some_and(|roster| roster.sheet.is_some());
        let ids: BTreeMap<_, _> =
            self.class().iter().map(|student| (&*student.name, student.id())).collect();
        let has_ids = is_listed && ids.iter().any(|(name, id)| !id.is_empty() && name != id);
        header.extend(has_ids.then(|| "id".into()));
        header.extend(
            assignments.map(|assignment| format!("{} ({})", assignment.name, assignment.points())),
        );
        header.push("total (%)".into());
        let mut rows = vec![header];
        for (student, row) in self.students() {
            let mut cells = vec![String::from(student)];
            cells.extend(has_ids.then(|| ids[student].into()));
            cells.extend(row.iter().map(|cell| shown(self.score(cell))));
            cells.push(shown(self.total(&row)));
            rows.push(cells);
        }
        rows
    }
}

/// The byte-order mark makes Excel read UTF-8.
pub(super) fn csv(rows: &[Vec<String>]) -> String {
    rows.iter().fold(String::from('\u{feff}'), |text, row| text + &line(row))
}

pub(super) fn requirements_csv(marks: &Marks<'_>) -> String {
    let mut text = String::from(
        "\u{feff}student,assignment,requirement,verdict,points,public points,possible\r\n",
    );
    for graded in marks.graded {
        let Some(mark) = marks.mark(graded) else { continue };
        for item in &mark.items {
            let counted = item.counted();
            text += &line(&[
                graded.entry.student.clone(),
                graded.entry.unit.assignment.name.clone(),
                counted.name.clone(),
                item.verdict(),
                item.points().to_string(),
                item.public.points.to_string(),
                counted.possible.to_string(),
            ]);
        }
        for (requirement, points) in &mark.manual {
            text += &line(&[
                graded.entry.student.clone(),
                graded.entry.unit.assignment.name.clone(),
                requirement.name.clone(),
                BY_HAND.into(),
                points.map(|points| points.to_string()).unwrap_or_default(),
                String::new(),
                requirement.points.to_string(),
            ]);
        }
    }
    text
}

fn line(cells: &[String]) -> String {
    cells.iter().map(|text| cell(text)).collect::<Vec<_>>().join(",") + "\r\n"
}

/// An apostrophe keeps a spreadsheet from running a name as a formula. In some locales, a semicolon also starts a cell.
fn cell(text: &str) -> String {
    let parts = text.split(';').map(|part| {
        let is_formula = part.trim_start_matches([' ', '"']).starts_with(['=', '+', '-', '@']);
        if is_formula { format!("'{part}") } else { part.into() }
    });
    let text = parts.collect::<Vec<_>>().join(";");
    if text.contains([',', ';', '"']) { format!("\"{}\"", text.replace('"', "\"\"")) } else { text }
}
