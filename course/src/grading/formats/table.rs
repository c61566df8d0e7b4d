//! The marks as rows, and as CSV (RFC 4180).

use super::overview::{Overview, Row};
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
        Overview::of(self).table()
    }
}

impl Overview<'_> {
    pub(super) fn table(&self) -> Vec<Vec<String>> {
        let has_id =
            |Row { student, .. }: &Row| !student.id().is_empty() && student.id() != student.name;
        let has_ids = self.has_roster && self.rows.iter().any(has_id);
        let mut header = vec![String::from("student")];
        header.extend(has_ids.then(|| "id".into()));
        for (unit, summary) in &self.columns {
            header.push(format!("{} ({})", unit.assignment.name, summary.possible));
        }
        header.push("total (%)".into());
        let mut table = vec![header];
        for row in self.rows_by_name() {
            let mut cells = vec![row.student.name.clone()];
            cells.extend(has_ids.then(|| row.student.id().into()));
            cells.extend(row.cells.iter().map(|cell| shown(cell.score)));
            cells.push(shown(self.total(row)));
            table.push(cells);
        }
        table
    }
}

/// The byte-order mark makes Excel read UTF-8.
pub(super) fn csv(rows: &[Vec<String>]) -> String {
    rows.iter().fold(String::from('\u{feff}'), |text, row| text + &line(row))
}

pub(super) fn requirements_csv(overview: &Overview<'_>) -> String {
    let header =
        ["student", "assignment", "requirement", "verdict", "points", "public points", "possible"];
    let mut rows = vec![header.map(String::from).into()];
    for (_, summary) in &overview.columns {
        rows.extend_from_slice(&summary.requirements);
    }
    csv(&rows)
}

pub(super) fn requirement_rows(marks: &Marks<'_>) -> Vec<Vec<String>> {
    let mut rows = Vec::new();
    for graded in marks.graded {
        let Some(mark) = marks.mark(graded) else { continue };
        for item in &mark.items {
            let counted = item.counted();
            rows.push(vec![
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
            rows.push(vec![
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
    rows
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
