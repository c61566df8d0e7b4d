//! Lays out the lines of a report as rows of text. The times stand in a column on the left, and the sentences wrap beside them.

use orrery_sim::SimTime;
use orrery_sim::text::in_seconds;

use super::lines::Line;
use super::{INDENT, Run, Tone, labelled};
use crate::events::words::{from_until, seconds};

/// A script that ends before this time has its moments within milliseconds of each other, so its times get three decimals.
const SHORT_SCRIPT: SimTime = SimTime::from_nanos(1_000_000_000);

impl Run<'_> {
    /// Wraps the lines to `width` columns. A cause begins a row of its own if that costs no room.
    pub(super) fn rows(&self, lines: &[Line], width: usize) -> Vec<(Tone, String)> {
        let labelled_texts = self.labels_and_texts(lines);
        let column =
            labelled_texts.iter().map(|(label, _)| label.len()).fold(INDENT - 1, usize::max);
        let wrap = |label: &str, text: &str| {
            labelled(&format!("{label:column$}"), &self.with_names(text), width)
        };
        let mut rows = vec![];
        for (line, (label, text)) in lines.iter().zip(labelled_texts) {
            let wrapped = if line.cause.is_empty() {
                wrap(&label, &text)
            } else {
                let together = wrap(&label, &format!("{text}: {}", line.cause));
                let apart = [wrap(&label, &format!("{text}:")), wrap("", &line.cause)].concat();
                if apart.len() == together.len() { apart } else { together }
            };
            rows.extend(wrapped.into_iter().map(|row| (line.tone, row)));
        }
        rows
    }

    /// The text of each line, with its label: `2.21s`, or `2.21-4.98s`, or nothing.
    ///
    /// The labels go forwards in time. So a fold that stands at its end names its beginning in its text: "Since 1.38s, ..".
    fn labels_and_texts(&self, lines: &[Line]) -> Vec<(String, String)> {
        let last = lines.iter().filter_map(|line| line.times).flatten().max().unwrap_or_default();
        let is_short_script = !self.log.notes.is_empty() && last < SHORT_SCRIPT;
        let describe = |time: SimTime| {
            if is_short_script { in_seconds(time.as_nanos(), 3) + "s" } else { seconds(time) }
        };
        let mut latest = SimTime::ZERO;
        let label_and_text = |line: &Line| match line.times {
            Some([from, until]) if from < latest && describe(from) != describe(latest) => {
                latest = until;
                let since = if line.units.len() == 1 { "Begun at" } else { "Since" };
                let (initial, rest) = line.text.split_at_checked(1).unwrap_or(("", &line.text));
                let text = format!("{since} {}, {}{rest}", describe(from), initial.to_lowercase());
                (describe(until), text)
            }
            Some(times) => {
                latest = times[0];
                (from_until(times.map(describe)), line.text.clone())
            }
            // A heading begins another series of lines.
            None => {
                latest = SimTime::ZERO;
                (String::new(), line.text.clone())
            }
        };
        lines.iter().map(label_and_text).collect()
    }
}
