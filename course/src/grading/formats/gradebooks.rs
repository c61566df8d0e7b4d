//! The marks in the forms that Canvas and Moodle import, and as a workbook.

use std::fmt::Write;

use super::junit::escaped;
use super::table::csv;
use crate::grading::marks::Score;
use crate::grading::student::Student;
use crate::grading::{Marks, Unit};
use crate::{files, zip};

impl Marks<'_> {
    /// For each student, these `columns` and the points. Nothing handed in is 0, and no mark is an empty cell.
    fn points_after(
        &self,
        is_for_canvas: bool,
        columns: fn(&Student) -> Vec<&str>,
    ) -> Vec<Vec<String>> {
        let students = self.students();
        let row = |student: &Student| {
            let points = students[&*student.name].iter().map(|cell| {
                match (cell.decision(), self.score(cell)) {
                    (Some(decision), _) if is_for_canvas => decision.for_canvas.clone(),
                    (_, Score::Points(points)) => points.to_string(),
                    (_, Score::Missing) => String::from("0"),
                    (_, Score::Excused | Score::Withheld | Score::NotGraded) => String::new(),
                }
            });
            columns(student).into_iter().map(String::from).chain(points).collect()
        };
        self.class().into_iter().map(row).collect()
    }
}

fn row(start: &[&str], marks: &Marks<'_>, cell: impl Fn(&Unit) -> String) -> Vec<String> {
    start.iter().map(ToString::to_string).chain(marks.units().into_iter().map(cell)).collect()
}

pub(super) fn canvas(marks: &Marks<'_>) -> String {
    // With its own heading, `TITLE (ID)`, Canvas fills the existing column without asking.
    let heading = |unit: &Unit| {
        let own = marks.standings(unit).and_then(|standings| standings.heading.as_ref());
        own.unwrap_or(&unit.assignment.name).clone()
    };
    let mut rows = vec![
        row(&["Student", "ID", "SIS User ID", "SIS Login ID", "Section"], marks, heading),
        row(&["Points Possible", "", "", "", ""], marks, |unit| {
            unit.assignment.points().to_string()
        }),
    ];
    rows.extend(marks.points_after(true, |student| {
        let login = if student.login.is_empty() { &student.email } else { &student.login };
        vec![&student.name, &student.canvas_id, &student.number, login, &student.section]
    }));
    csv(&rows)
}

/// Moodle finds a student by one of the three IDs, and not by name.
pub(super) fn moodle(marks: &Marks<'_>) -> Option<String> {
    let start = ["Email address", "ID number", "Username", "Full name"];
    let rows = marks.points_after(false, |student| {
        vec![&student.email, &student.number, &student.login, &student.name]
    });
    let has_ids = rows.iter().any(|row| row[..3].iter().any(|id| !id.is_empty()));
    has_ids.then(|| {
        csv(&[vec![row(&start, marks, |unit| unit.assignment.name.clone())], rows].concat())
    })
}

/// The table as an Excel file (ECMA-376). Unlike CSV, it does not depend on the reader's separator and decimal mark.
pub(super) fn workbook(marks: &Marks<'_>) -> Vec<u8> {
    const SCHEMAS: &str = "http://schemas.openxmlformats.org";
    const TYPE: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml";
    let (rows, mut data) = (marks.rows(), String::new());
    let texts = rows[0].len() - marks.units().len() - 1;
    for row in &rows {
        data += "<row>";
        for (column, cell) in row.iter().enumerate() {
            let _ = if texts <= column && cell.parse::<f64>().is_ok() {
                write!(data, "<c><v>{cell}</v></c>")
            } else if cell.is_empty() {
                write!(data, "<c/>")
            } else {
                write!(data, r#"<c t="inlineStr"><is><t>{}</t></is></c>"#, escaped(cell))
            };
        }
        data += "</row>";
    }
    let (main, links) = (
        format!("{SCHEMAS}/spreadsheetml/2006/main"),
        format!("{SCHEMAS}/officeDocument/2006/relationships"),
    );
    let link = |kind: &str, target: &str| {
        format!(
            r#"<Relationships xmlns="{SCHEMAS}/package/2006/relationships"><Relationship Id="r1" Type="{links}/{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let types = format!(
        r#"<Types xmlns="{SCHEMAS}/package/2006/content-types"><Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/><Override PartName="/xl/workbook.xml" ContentType="{TYPE}.sheet.main+xml"/><Override PartName="/xl/worksheets/sheet1.xml" ContentType="{TYPE}.worksheet+xml"/></Types>"#
    );
    let book = format!(
        r#"<workbook xmlns="{main}" xmlns:r="{links}"><sheets><sheet name="marks" sheetId="1" r:id="r1"/></sheets></workbook>"#
    );
    let sheet = format!(
        r#"<worksheet xmlns="{main}"><sheetFormatPr defaultColWidth="20" defaultRowHeight="15"/><sheetData>{data}</sheetData></worksheet>"#
    );
    zip::pack(&files::of_texts(&[
        ("[Content_Types].xml", &types),
        ("_rels/.rels", &link("officeDocument", "xl/workbook.xml")),
        ("xl/workbook.xml", &book),
        ("xl/_rels/workbook.xml.rels", &link("worksheet", "worksheets/sheet1.xml")),
        ("xl/worksheets/sheet1.xml", &sheet),
    ]))
}
