//! The marks in the forms that Canvas and Moodle import, and as a workbook.

use std::fmt::Write;

use super::junit::escaped;
use super::overview::{Overview, Row};
use super::summary::{StudentSummary, Summary};
use super::table::csv;
use crate::grading::Unit;
use crate::grading::marks::Score;
use crate::{files, zip};

fn line(start: &[&str], rest: impl Iterator<Item = String>) -> Vec<String> {
    start.iter().map(ToString::to_string).chain(rest).collect()
}

pub(super) fn canvas(overview: &Overview<'_>) -> String {
    let of_columns =
        |cell: fn(&Summary) -> String| overview.columns.iter().map(move |it| cell(&it.1));
    let mut rows = vec![
        line(
            &["Student", "ID", "SIS User ID", "SIS Login ID", "Section"],
            of_columns(|it| it.heading.clone()),
        ),
        line(&["Points Possible", "", "", "", ""], of_columns(|it| it.maximum.to_string())),
    ];
    for Row { student, cells } in &overview.rows {
        let login = if student.login.is_empty() { &student.email } else { &student.login };
        let start = [&*student.name, &student.canvas_id, &student.number, login, &student.section];
        rows.push(line(&start, cells.iter().map(|it| it.cell.clone())));
    }
    csv(&rows)
}

/// Moodle finds a student by one of the three IDs, and not by name.
pub(super) fn moodle(overview: &Overview<'_>) -> Option<String> {
    let name = |(unit, _): &(&Unit, Summary)| unit.assignment.name.clone();
    let header = ["Email address", "ID number", "Username", "Full name"];
    let mut rows = vec![line(&header, overview.columns.iter().map(name))];
    // Moodle's import takes only numbers.
    let number = |it: &StudentSummary| {
        if it.score == Score::Excused { String::new() } else { it.cell.clone() }
    };
    for Row { student, cells } in &overview.rows {
        let start = [&*student.email, &student.number, &student.login, &student.name];
        rows.push(line(&start, cells.iter().map(number)));
    }
    let has_ids = rows[1..].iter().any(|row| row[..3].iter().any(|id| !id.is_empty()));
    has_ids.then(|| csv(&rows))
}

/// The table as an Excel file (ECMA-376). Unlike CSV, it does not depend on the reader's separator and decimal mark.
pub(super) fn workbook(overview: &Overview<'_>) -> Vec<u8> {
    const SCHEMAS: &str = "http://schemas.openxmlformats.org";
    const TYPE: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml";
    let (rows, mut data) = (overview.table(), String::new());
    let texts = rows[0].len() - overview.columns.len() - 1;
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
