//! Converts between the points of an assignment and those of a gradebook, which has its own maximum.
//!
//! An import does not change that maximum. For Canvas, see `createAssignments` in its `process_gradebook_upload.js`.

use orrery_harness::sim::Millionths;

use super::Unit;
use super::marks::{rounded, whole};
use super::sheet::{Row, Sheet};
use super::student::POINTS_POSSIBLE;

#[derive(Clone, Copy, Debug)]
pub(super) struct Scale {
    /// The points of the assignment.
    possible: Millionths,
    /// What all of them are worth in the gradebook.
    pub maximum: Millionths,
}

impl Scale {
    /// The assignment's own scale.
    pub(super) fn of(unit: &Unit) -> Self {
        Self::with_maximum(unit, whole(unit.assignment.points()))
    }

    pub(super) fn with_maximum(unit: &Unit, maximum: Millionths) -> Self {
        Self { possible: whole(unit.assignment.points()), maximum }
    }

    /// The scale of a cell: Canvas has a row `Points Possible`, and Moodle's worksheet a column `Maximum Grade`.
    pub(super) fn stated(unit: &Unit, sheet: &Sheet, row: &Row, column: usize) -> Option<Self> {
        let cell = match sheet.rows.iter().take(2).find(|row| row.cell(0) == POINTS_POSSIBLE) {
            Some(possible) => possible.cell(column),
            None => sheet.cell(row, &["maximumgrade"]),
        };
        let maximum = number(cell).filter(|maximum| maximum.0 > 0)?;
        Some(Self::with_maximum(unit, maximum))
    }

    /// The number in the gradebook for these points.
    pub(super) fn number_for(self, points: Millionths) -> Millionths {
        converted(points, self.possible, self.maximum)
    }

    /// The points for this number in the gradebook.
    pub(super) fn points_of(self, number: Millionths) -> Millionths {
        converted(number, self.maximum, self.possible)
    }
}

/// `value` of `from` as a part of `to`, with two decimals.
fn converted(value: Millionths, from: Millionths, to: Millionths) -> Millionths {
    /// This leaves room for rounding.
    const MAX: u128 = u64::MAX as u128 / 2;
    let product = u128::from(value.0) * u128::from(to.0);
    rounded(product.checked_div(from.0.into()).unwrap_or(0).min(MAX) as u64)
}

/// A number with a decimal point or a decimal comma.
pub(super) fn number(cell: &str) -> Option<Millionths> {
    cell.replace(',', ".").parse().ok()
}
