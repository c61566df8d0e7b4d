//! Lays out the lines of a report as rows of text. The times stand in a column on the left, and the sentences wrap beside them.

use orrery_sim::SimTime;
use orrery_sim::text::in_seconds;

use super::lines::Line;
use super::{INDENT, Run, Tone, labelled};
use crate::view::events::words::{from_until, seconds};

/// A script that ends before this time has its moments within milliseconds of each other, so its times get three decimals.
const SHORT_SCRIPT: SimTime = SimTime::from_nanos(1_000_000_000);

impl Run<'_> {
    /// Wraps the lines to `width` columns. A cause begins a row of its own if that costs no room.
    pub(super) fn rows(&self, lines: &[Line], width: usize) -> Vec<(Tone, String)> {
        let labels = self.time_labels(lines);
        let column = labels.iter().map(String::len).fold(INDENT - 1, usize::max);
        let wrap = |label: &str, text: &str| {
            labelled(&format!("{label:column$}"), &self.with_names(text), width)
        };
        let mut rows = vec![];
        for (line, label) in lines.iter().zip(labels) {
            let wrapped = if line.cause.is_empty() {
                wrap(&label, &line.text)
            } else {
                let together = wrap(&label, &format!("{}: {}", line.text, line.cause));
                let apart =
                    [wrap(&label, &format!("{}:", line.text)), wrap("", &line.cause)].concat();
                if apart.len() == together.len() { apart } else { together }
            };
            rows.extend(wrapped.into_iter().map(|row| (line.tone, row)));
        }
        rows
    }

    /// For each line `2.21s`, or `2.21-4.98s`, or nothing.
    fn time_labels(&self, lines: &[Line]) -> Vec<String> {
        let last = lines.iter().filter_map(|line| line.times).flatten().max().unwrap_or_default();
        let is_short_script = !self.log.notes.is_empty() && last < SHORT_SCRIPT;
        let describe = |time: SimTime| {
            if is_short_script { in_seconds(time.as_nanos(), 3) + "s" } else { seconds(time) }
        };
        let label = |line: &Line| line.times.map(|times| from_until(times.map(describe)));
        lines.iter().map(|line| label(line).unwrap_or_default()).collect()
    }
}
