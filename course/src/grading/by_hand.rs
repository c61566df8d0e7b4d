//! Adjustments, and marks for single requirements. Unlike a mark for the whole assignment, they combine with the tests.

use std::collections::BTreeMap;
use std::fmt;

use orrery_harness::sim::Millionths;
use orrery_run::text::one_line;
use orrery_scenarios::did_you_mean;

use super::decisions::is_blank;
use super::marks::{rounded, whole};
use super::sheet::{Row, Sheet};
use super::standings::MARK;
use crate::{Assignment, Error};

/// In this column, a number without a sign adds points. Spreadsheets drop the sign of `+10`.
const ADJUSTMENT: &[&str] = &["adjustment"];
const MINUS: [char; 3] = ['-', '\u{2212}', '\u{2013}'];

/// A number in a cell, and what it does with the points of the tests.
#[derive(Clone, Copy, Debug)]
pub(super) enum Amount {
    Set(Millionths),
    Add(Millionths),
    Subtract(Millionths),
}

impl Amount {
    /// Reads at most `possible` points, or a percentage of these.
    fn parse(cell: &str, possible: u32) -> Option<Self> {
        let cell = cell.trim_start_matches('\'');
        let digits = cell.strip_prefix('+').or(cell.strip_prefix(MINUS)).unwrap_or(cell);
        if is_signed(digits) {
            return None;
        }
        let number: Millionths =
            digits.trim_end_matches('%').trim().replace(',', ".").parse().ok()?;
        let points = if cell.ends_with('%') {
            number.0.checked_mul(possible.into())? / 100
        } else {
            number.0
        };
        if points > whole(possible).0 {
            None
        } else if cell.starts_with('+') {
            Some(Self::Add(rounded(points)))
        } else if cell.starts_with(MINUS) {
            Some(Self::Subtract(rounded(points)))
        } else {
            Some(Self::Set(rounded(points)))
        }
    }

    pub(super) const fn apply(self, tested: Millionths) -> Millionths {
        match self {
            Self::Set(points) => points,
            Self::Add(points) => Millionths(tested.0 + points.0),
            Self::Subtract(points) => Millionths(tested.0.saturating_sub(points.0)),
        }
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Set(points) => write!(f, "{points}"),
            Self::Add(points) => write!(f, "+{points}"),
            Self::Subtract(points) => write!(f, "-{points}"),
        }
    }
}

/// Whether the cell begins with a sign. An apostrophe keeps a spreadsheet from dropping it.
pub(super) fn is_signed(cell: &str) -> bool {
    let text = cell.trim_start_matches('\'');
    !is_blank(cell) && (text.starts_with('+') || text.starts_with(MINUS))
}

/// Whether the cell looks like points: `3`, `-2,5`, `80%` or `7/10`.
pub(super) fn is_number(cell: &str) -> bool {
    let text = cell.trim_start_matches(['\'', '+']).trim_start_matches(MINUS);
    text.contains(|letter: char| letter.is_ascii_digit())
        && text.chars().all(|letter| letter.is_ascii_digit() || ".,%/ ".contains(letter))
}

/// The columns with a heading `mark:REQUIREMENT`, each with that name.
fn requirement_columns(sheet: &Sheet) -> impl Iterator<Item = (usize, &str)> {
    sheet.header.iter().enumerate().filter_map(|(column, heading)| {
        let (word, name) = heading.split_once(':')?;
        word.trim().eq_ignore_ascii_case("mark").then_some((column, name.trim()))
    })
}

/// All columns that can change a mark.
pub(super) fn columns(sheet: &Sheet) -> impl Iterator<Item = usize> {
    let columns = requirement_columns(sheet).map(|(column, _)| column);
    columns.chain(sheet.column(MARK)).chain(sheet.column(ADJUSTMENT))
}

/// What the lecturer has entered for one student.
#[derive(Debug, Default)]
pub(super) struct ByHand {
    pub adjustment: Option<Amount>,
    pub requirements: BTreeMap<String, Amount>,
}

impl ByHand {
    pub(super) fn read(sheet: &Sheet, row: &Row, assignment: &Assignment) -> Result<Self, Error> {
        let amount = |cell: &str, name: &str, possible: u32| {
            Amount::parse(cell, possible).ok_or_else(|| {
                let cell = one_line(cell);
                sheet.invalid(row, &format!("`{cell}` is no mark for `{name}`: write at most {possible} points, as in `1`, `+1` or `-1`"))
            })
        };
        let mark = sheet.cell(row, MARK);
        let mut cell = sheet.cell(row, ADJUSTMENT);
        if !is_blank(mark) && !is_blank(cell) {
            return Err(sheet.invalid(row, "write a `mark` or an `adjustment`, but not both"));
        }
        if is_signed(mark) {
            cell = mark;
        }
        let mut by_hand = Self::default();
        if !is_blank(cell) {
            by_hand.adjustment = Some(match amount(cell, &assignment.name, assignment.points())? {
                Amount::Set(points) => Amount::Add(points),
                signed => signed,
            });
        }
        let tested = assignment.requirements.iter().map(|it| (it.name.as_str(), it.points));
        let manual = assignment.manual_requirements.iter().map(|it| (it.name.as_str(), it.points));
        let possible: BTreeMap<_, _> = tested.chain(manual).collect();
        for (column, name) in requirement_columns(sheet) {
            let Some(points) = possible.get(name) else {
                let names: Vec<_> = possible.into_keys().collect();
                let hint = did_you_mean(name, &names, "requirements");
                let file = sheet.path.display();
                return Err(Error::Other(format!(
                    "{file}: there is no requirement `{}`: {hint}",
                    one_line(name)
                )));
            };
            if is_blank(row.cell(column)) {
                continue;
            }
            let amount = amount(row.cell(column), name, *points)?;
            if is_signed(row.cell(column)) && assignment.requirement(name).is_err() {
                return Err(sheet.invalid(
                    row,
                    &format!("`{name}` has no test to adjust: write its points without a sign"),
                ));
            }
            by_hand.requirements.insert(name.into(), amount);
        }
        Ok(by_hand)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.adjustment.is_none() && self.requirements.is_empty()
    }

    pub(super) fn update(&mut self, new: &Self) {
        self.adjustment = new.adjustment.or(self.adjustment);
        self.requirements.extend(new.requirements.clone());
    }
}
