//! Marks that the lecturer has entered or withheld, and excused students. All take the place of a test's result.

use orrery_harness::sim::Millionths;
use orrery_run::text::one_line;

use super::Unit;
use super::by_hand::is_signed;
use super::marks::whole;
use super::scale::{Scale, number};
use super::sheet::{Row, Sheet, key};
use super::standings::TIMES;
use super::student::{POINTS_POSSIBLE, is_canvas};
use crate::Error;

/// A cell of a gradebook that is not empty.
#[derive(Clone, Debug)]
pub(super) struct Decision {
    /// `None` if the student is excused, or if the mark is withheld.
    pub points: Option<Millionths>,
    pub is_withheld: bool,
    /// The cell that leaves the platform's gradebook as it is, if that is not the points on the platform's scale.
    pub kept_cell: Option<String>,
    /// Whether the cell is in a platform's file, into which marks are imported.
    pub is_from_platform: bool,
    /// The file and the line.
    pub place: String,
}

impl Decision {
    pub(super) const fn is_excuse(&self) -> bool {
        self.points.is_none() && !self.is_withheld
    }

    /// Reads a cell, unless it is an adjustment. A number in a platform's file is on the platform's `scale`, unless that file states another.
    pub(super) fn read(
        sheet: &Sheet,
        row: &Row,
        column: usize,
        scale: Scale,
        unit: &Unit,
        is_from_platform: bool,
    ) -> Result<Option<Self>, Error> {
        let (cell, place) = (row.cell(column), sheet.place(row));
        if is_blank(cell) {
            return Ok(None);
        }
        if is_signed(cell) {
            // The next import would overwrite an adjustment in a platform's file.
            let why =
                format!("`{}` is no mark here: write an adjustment into {TIMES}", one_line(cell));
            return if is_from_platform { Err(sheet.invalid(row, &why)) } else { Ok(None) };
        }
        // Canvas writes `N/A` if the assignment was not given to the student.
        let is_unassigned = cell == "N/A" && is_canvas(sheet);
        let is_withheld = key(cell) == "withheld";
        if is_excuse(cell) || is_unassigned || is_withheld {
            let kept_cell = (!is_withheld).then(|| if is_unassigned { cell } else { "EX" }.into());
            return Ok(Some(Self {
                points: None,
                is_withheld,
                kept_cell,
                is_from_platform,
                place,
            }));
        }
        let (written, scale) = match cell.strip_suffix('%') {
            Some(percent) => (percent, Some(Scale::with_maximum(unit, whole(100)))),
            None => (
                cell,
                Scale::stated(unit, sheet, row, column).or(is_from_platform.then_some(scale)),
            ),
        };
        let points =
            number(written).map(|number| scale.unwrap_or(Scale::of(unit)).points_of(number));
        let most = whole(unit.assignment.points().saturating_mul(100));
        let Some(points) = points.filter(|points| *points <= most) else {
            let (cell, name) = (one_line(cell), &unit.assignment.name);
            let why = format!(
                "`{cell}` is no mark for `{name}`: write points, `EX`, `withheld` or nothing"
            );
            return Err(sheet.invalid(row, &why));
        };
        let is_kept = is_from_platform && written == cell;
        let kept_cell = is_kept.then(|| cell.replace(',', "."));
        Ok(Some(Self {
            points: Some(points),
            is_withheld: false,
            kept_cell,
            is_from_platform,
            place,
        }))
    }
}

pub(super) fn is_blank(cell: &str) -> bool {
    ["", "-"].contains(&cell)
}

fn is_excuse(cell: &str) -> bool {
    ["ex", "excused", "exempt"].contains(&&*key(cell))
}

/// The title in Canvas's `TITLE (ID)`, or in Moodle's `Assignment: TITLE (Real)`.
fn title<'h>(roster: &Sheet, heading: &'h str) -> Option<&'h str> {
    let (title, kind) = heading.strip_suffix(')')?.rsplit_once(" (")?;
    let has_points = || roster.header.contains(&format!("{title} (Real)"));
    if kind == "Real" || (kind == "Percentage" && !has_points()) {
        let title = title.strip_prefix("Assignment: ").unwrap_or(title);
        return (!title.ends_with(" total")).then_some(title);
    }
    (kind.parse::<u64>().is_ok() && is_canvas(roster)).then_some(title)
}

/// The roster's column with the marks of an assignment.
pub(super) fn column(roster: &Sheet, unit: &Unit) -> Result<Option<usize>, Error> {
    let names = match unit.column.as_deref() {
        Some("") => return Ok(None),
        Some(named) => vec![key(named)],
        None => vec![key(&unit.assignment.name), key(&unit.assignment.title)],
    };
    let is_own = |at: &usize| {
        let heading = &roster.header[*at];
        // Gradescope's scores are those of the autograder.
        let is_score = roster.header.contains(&format!("{heading} - Max Points"));
        let mut titles = title(roster, heading).into_iter().chain([heading.as_str()]);
        titles.any(|title| names.contains(&key(title))) && (unit.column.is_some() || !is_score)
    };
    let columns: Vec<usize> = (0..roster.header.len()).filter(is_own).collect();
    let why = match (&columns[..], &unit.column) {
        ([], None) => return Ok(None),
        ([only], _) => return Ok(Some(*only)),
        ([], Some(named)) => format!("no column `{}`", one_line(named)),
        _ => String::from("several columns"),
    };
    Err(Error::Other(format!(
        "{} has {why} for `{}`: set the assignment's `column` in the course file to the whole heading",
        roster.path.display(),
        unit.assignment.name
    )))
}

/// The heading of a column with marks that belongs to none of the `units`, and so may be that of `unit`. The flag says
/// that it excuses somebody or mentions the assignment.
pub(super) fn unclaimed<'r>(
    roster: &'r Sheet,
    unit: &Unit,
    units: &[Unit],
) -> Option<(bool, &'r str)> {
    let claimed: Vec<_> = units.iter().filter_map(|unit| column(roster, unit).ok()?).collect();
    let possible = roster.rows.iter().take(2).position(|row| row.cell(0) == POINTS_POSSIBLE);
    let rows = &roster.rows[possible.map_or(0, |at| at + 1)..];
    let others = roster.header.iter().enumerate().filter(|(at, _)| !claimed.contains(at));
    let marked = others.filter_map(|(at, heading)| {
        let is_alike = key(title(roster, heading)?).contains(&key(&unit.assignment.name));
        let has_excuse = rows.iter().any(|row| is_excuse(row.cell(at)));
        rows.iter().any(|row| !is_blank(row.cell(at))).then_some((is_alike, has_excuse, heading))
    });
    marked.max().map(|(is_alike, has_excuse, heading)| (is_alike || has_excuse, heading.as_str()))
}
