//! A plot in characters.

use std::iter::repeat_n;

use orrery_explain::figure::{columns, scaled};

use super::Plot;

const WIDTH: usize = 62;
/// The lines of bars, and of lines.
const LOW: usize = 5;
const HIGH: usize = 11;
/// The signs of the series.
const SIGNS: &str = "*o+x#@%&";

pub(super) fn lines(plot: &Plot, is_ascii: bool) -> Vec<String> {
    let (range, [high, low]) = plot.axis();
    let pitch = (WIDTH / plot.places.len()).clamp(1, 16);
    let rows = if plot.has_bars {
        let gap = usize::from(2 < pitch);
        let bar = |value: &Option<i64>| repeat_n(*value, pitch - gap).chain(repeat_n(None, gap));
        columns(&plot.series[0].1.iter().flat_map(bar).collect::<Vec<_>>(), range, LOW, is_ascii)
    } else {
        curves(plot, range, pitch)
    };
    let (margin, axis) = (high.len().max(low.len()).max(7), if is_ascii { '|' } else { '│' });
    let bounds = [high.as_str()].into_iter().chain(repeat_n("", rows.len() - 2)).chain([&*low]);
    let mut lines = vec![plot.title.clone()];
    lines.extend(bounds.zip(rows).map(|(bound, row)| format!("{bound:>margin$}{axis}{row}")));
    let widest = plot.places.iter().map(|place| place.chars().count()).max().unwrap_or(0);
    let every = (widest + 2).div_ceil(pitch);
    let places =
        plot.places.iter().step_by(every).map(|place| format!("{place:0$}", every * pitch));
    lines.push(format!("{:margin$} {}", "", places.collect::<Vec<_>>().concat()));
    if 1 < plot.series.len() {
        let named = SIGNS.chars().cycle().zip(&plot.series);
        lines.extend(named.map(|(sign, (name, _))| format!("{sign:>margin$} {name}")));
    }
    lines
}

/// A sign at each value, and dots between neighbouring values.
fn curves(plot: &Plot, range: (i64, i64), pitch: usize) -> Vec<String> {
    let mut rows = vec![vec![' '; pitch * plot.places.len()]; HIGH];
    // In half lines, for rounding.
    let height = |value: i64| scaled(value, range, 2 * (HIGH - 1));
    for ((_, values), sign) in plot.series.iter().zip(SIGNS.chars().cycle()) {
        for (place, value) in values.iter().enumerate() {
            let Some(from) = value.map(height) else { continue };
            rows[from / 2][place * pitch] = sign;
            let Some(to) = values.get(place + 1).copied().flatten().map(height) else { continue };
            for step in 1..pitch {
                rows[(from * (pitch - step) + to * step) / pitch / 2][place * pitch + step] = '.';
            }
        }
    }
    rows.into_iter().rev().map(String::from_iter).collect()
}
