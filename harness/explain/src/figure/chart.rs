//! A curve as columns of characters.

use orrery_sim::SimTime;
use orrery_sim::figure::Tone;
use orrery_sim::text::quotient;

use super::curves::Curve;
use super::grid::{Grid, Span, clipped};

/// The fewest columns that are worth a chart.
pub(super) const NARROWEST: usize = 26;
/// The lines that a chart has if there is room.
pub(super) const LOWEST: usize = 7;

/// A curve up to a moment of its run.
#[derive(Clone, Copy, Debug)]
pub struct Chart<'a> {
    /// The curve.
    pub curve: &'a Curve,
    /// The last moment that is drawn.
    pub now: SimTime,
    /// The value at that moment.
    pub value: Option<i64>,
}

impl<'a> Chart<'a> {
    /// The whole curve.
    pub fn whole(curve: &'a Curve) -> Self {
        Self { curve, now: curve.end(), value: curve.at(curve.end()) }
    }

    /// The name of the curve, and its value now.
    pub fn title(&self) -> String {
        let value = self.value.map_or(String::from("-"), |value| self.curve.decimal(value));
        format!("{}: {value}", self.curve.name)
    }

    /// The end of the time axis. A long stretch without change at the end of the run is left out.
    pub fn end(&self) -> SimTime {
        let change = self.curve.points.windows(2).rfind(|pair| pair[0].value != pair[1].value);
        let settled = change.map(|pair| pair[1].time.as_nanos()).filter(|time| 0 < *time);
        let end = settled.map(|time| SimTime::from_nanos(time.saturating_add(time / 4)));
        end.unwrap_or(SimTime::MAX).min(self.curve.end())
    }

    /// The values in `count` equal slices of the axis, up to now. Also returns the range of all values, 0 included.
    pub fn slices(&self, count: usize) -> (Vec<Option<i64>>, (i64, i64)) {
        let mut values = self.curve.slices(self.end(), count);
        let range = range(&[&values[..], &[self.value]].concat());
        let passed = u128::from(self.now.as_nanos()) * count as u128;
        values.truncate((passed / u128::from(self.end().as_nanos().max(1))) as usize);
        if values.len() < count {
            values.push(self.value);
        }
        (values, range)
    }

    /// The title, the columns with their axis, and the times below.
    pub(super) fn grid(&self, width: usize, height: usize, is_ascii: bool) -> Grid {
        let bounds = |(low, high)| [high, low].map(|value| self.curve.decimal(value));
        let margin = bounds(self.slices(width).1).iter().map(String::len).max().unwrap_or(0);
        let (values, range) = self.slices(width.saturating_sub(margin + 1));
        let [high, low] = bounds(range).map(|bound| clipped(&bound, margin));
        let lines = height.saturating_sub(2).max(1);
        let mut grid = Grid::default();
        grid.put(0, Span::heading(0, clipped(&self.title(), width)));
        for (line, y) in columns(&values, range, lines, is_ascii).into_iter().zip(1..) {
            let bound = match y {
                1 => high.as_str(),
                _ if y == lines => &low,
                _ => "",
            };
            let axis = if is_ascii { '|' } else { '│' };
            grid.put(y, Span::new(0, Tone::Faint, format!("{bound:>margin$}{axis}")));
            grid.put(y, Span::new(margin + 1, Tone::Series(0), line));
        }
        let room = width.saturating_sub(margin + 3);
        let times = format!("0s{:>room$}", clipped(&seconds(self.end()), room));
        grid.put(lines + 1, Span::new(margin + 1, Tone::Faint, times));
        grid
    }
}

/// A time for an axis, such as `1.25s`.
pub fn seconds(time: SimTime) -> String {
    format!("{}s", decimal(time.as_nanos().cast_signed(), 1_000_000_000))
}

/// `value / scale` with about three significant digits, and without zeros at the end.
pub fn decimal(value: i64, scale: u64) -> String {
    let (size, scale) = (u128::from(value.unsigned_abs()), u128::from(scale.max(1)));
    let places = (0..15).find(|places| 100 * scale <= size * 10_u128.pow(*places)).unwrap_or(15);
    let unit = 10_u128.pow(places);
    let rounded = (size * unit + scale / 2) / scale;
    let sign = if value < 0 { "-" } else { "" };
    format!("{sign}{}", quotient(rounded as u64, unit as u64))
}

/// The lowest and the highest of the values and 0.
pub fn range(values: &[Option<i64>]) -> (i64, i64) {
    values.iter().flatten().fold((0, 0), |(low, high), value| (low.min(*value), high.max(*value)))
}

/// The height of `value` if the whole range has the height `size`. Only the lowest value has none.
pub fn scaled(value: i64, (low, high): (i64, i64), size: usize) -> usize {
    let above = u128::from(value.clamp(low, high).abs_diff(low));
    (above * size as u128).div_ceil(u128::from(high.abs_diff(low)).max(1)) as usize
}

/// Draws each value as a column of `lines` characters. Returns the lines from the top.
pub fn columns(
    values: &[Option<i64>],
    range: (i64, i64),
    lines: usize,
    is_ascii: bool,
) -> Vec<String> {
    let signs: Vec<char> = if is_ascii { " ___===##" } else { " ▁▂▃▄▅▆▇█" }.chars().collect();
    let eighths = |value: i64| scaled(value, range, 8 * lines);
    let line = |line: usize| {
        let sign = |value: &Option<i64>| value.map_or(0, eighths).saturating_sub(8 * line).min(8);
        values.iter().map(|value| signs[sign(value)]).collect()
    };
    (0..lines).rev().map(line).collect()
}
