//! Prints a counterexample. Every style has the same events and facts. A small screen gets no figure.

use std::fmt;

use orrery_run::text::{PLAIN_WIDTH, hanging, shown};
use orrery_run::verdict::{Fact, Failure, Marks, titled_rows, verdict_rows};
use orrery_sim::text::plural;
use unicode_width::UnicodeWidthStr;

use super::marks::marks;
use super::{ABOUT_OTHER_MESSAGES, Counterexample, bands};
use crate::trace::table::{self, Format, Ink};
use crate::trace::{Entry, mentions_time};

/// A narrower screen has to wrap the rows itself.
const NARROWEST: usize = 48;
/// From this width on, each event has its time.
const WITH_TIMES: usize = 100;
/// From this width on, each change has its old value.
const WITH_OLD_VALUES: usize = 120;
/// The most columns of a figure.
const WIDEST_FIGURE: usize = 96;

/// The most rows of a page. With the lines that a failed test adds, these are two screens of 40 rows.
const MAX_ROWS: usize = 68;

/// Where a counterexample is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Style {
    width: usize,
    height: usize,
    has_lanes: bool,
}

impl Style {
    /// For pipes and files: 100 columns, with `n1 -> n2` for a message.
    pub const PLAIN: Self = Self { width: PLAIN_WIDTH, height: usize::MAX, has_lanes: false };

    /// For the message of a failed test: 100 columns, with a lane for each node.
    pub const TEST: Self = Self { has_lanes: true, ..Self::PLAIN };

    /// For a terminal with so many free columns and rows. Each node has a lane, and messages are arrows between them.
    pub fn screen(columns: usize, rows: usize) -> Self {
        Self { width: columns.max(NARROWEST), height: rows, has_lanes: true }
    }

    /// The most columns of a row.
    pub const fn width(self) -> usize {
        self.width
    }

    /// Without the lanes, which need Unicode.
    pub const fn ascii(self) -> Self {
        Self { has_lanes: false, ..self }
    }
}

/// The rows of a counterexample. An empty row belongs between its two parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    /// The setting, the events and the figure.
    pub story: Vec<String>,
    /// The verdict with the rule, and then the facts.
    pub verdict: Vec<String>,
}

impl Counterexample {
    /// Its rows.
    pub fn page(&self, style: Style) -> Page {
        self.painted_page(style, &unpainted)
    }

    /// Its rows, with the colours that `paint` gives to the pieces of the story. A piece can be empty.
    pub fn painted_page(&self, style: Style, paint: &dyn Fn(Ink, &str) -> String) -> Page {
        let facts = self.shown_facts();
        let marks = marks(&facts, &self.excerpt);
        let verdict = match &self.sought {
            Some(sought) => titled_rows("yes", sought, &facts, &marks, style.width),
            None => verdict_rows(&self.shown_report(), &facts, &marks, style.width),
        };
        let mut story = [self.heading(style.width), self.table(style, &marks, paint)].concat();
        let figure = self.figure(style.width);
        let fits = story.len() + figure.len() + 1 + verdict.len() <= style.height;
        // Only the figure shows the state in which a run is stuck.
        if fits || self.is_stall() {
            story.extend(figure);
        }
        Page { story, verdict }
    }

    /// One style decides this for all, so that all have the same events.
    pub(super) fn fits_two_screens(&self) -> bool {
        let Page { story, verdict } = self.page(Style::TEST);
        story.len() + 1 + verdict.len() <= MAX_ROWS
    }

    fn is_stall(&self) -> bool {
        self.report.violation.as_ref().is_some_and(Failure::is_goal)
    }

    fn shown_facts(&self) -> Vec<Fact> {
        let mut facts = self.facts.clone();
        if let Some(times) = &self.times {
            for fact in facts.iter_mut().filter(|fact| !fact.is_quotation) {
                fact.text = times.shorten(&fact.text);
                fact.written = times.shorten(&fact.written);
            }
        }
        facts
    }

    /// The setting and the events in the [plain](Style::PLAIN) style, without the letters that tie them to facts.
    pub fn story(&self) -> Vec<String> {
        [self.heading(Style::PLAIN.width), self.events()].concat()
    }

    /// The [story](Self::story) without its setting.
    pub(crate) fn events(&self) -> Vec<String> {
        self.table(Style::PLAIN, &Marks::new(), &unpainted)
    }

    fn table(
        &self,
        style: Style,
        marks: &Marks,
        paint: &dyn Fn(Ink, &str) -> String,
    ) -> Vec<String> {
        let entries = &self.excerpt.entries;
        let is_about_time = entries.iter().any(Entry::mentions_time)
            || self.facts.iter().any(|fact| mentions_time(&fact.text));
        let format = Format {
            width: style.width,
            has_lanes: style.has_lanes,
            stacks_names: style == Style::TEST,
            has_times: style.width >= WITH_TIMES || is_about_time,
            has_old_values: style.width >= WITH_OLD_VALUES,
            wraps_inputs: style != Style::PLAIN,
            paint,
            marks,
            groups: &self.groups,
        };
        table::rows(entries, format)
    }

    /// The size of the run, what the story leaves out, and the parameters. A sentence that does not fit begins a new row.
    fn heading(&self, width: usize) -> Vec<String> {
        let nodes = plural(self.case.nodes, "node");
        let shown = self.excerpt.shown();
        let mut sentences = vec![];
        if self.tells_size {
            sentences.push(format!("{nodes}; {shown} of {} events.", self.excerpt.events));
        }
        sentences.extend(self.legend.iter().map(|legend| {
            if self.excerpt.is_abridged {
                legend.replace(ABOUT_OTHER_MESSAGES, "Other messages are lost, late or left out.")
            } else {
                legend.clone()
            }
        }));
        sentences.extend(self.excerpt.left_out.clone());
        if !self.parameters.is_empty() {
            sentences.push(format!("With {}.", self.parameters.join(", ")));
        }
        let mut rows: Vec<String> = vec![];
        for sentence in sentences {
            match rows.last_mut() {
                Some(row) if row.width() + sentence.width() < width => row.extend([" ", &sentence]),
                _ => rows.extend(hanging("", &sentence, width)),
            }
        }
        rows
    }

    /// The stuck state and the figure, each after an empty row; nothing if the nodes show no state.
    /// A stall has all columns, because any can be the stuck one.
    #[doc(hidden)]
    pub fn figure(&self, width: usize) -> Vec<String> {
        let width = WIDEST_FIGURE.min(width - 2);
        let figure = self.excerpt.figure();
        let is_needed =
            |heading: &String| self.is_stall() || self.excerpt.named_columns.contains(heading);
        let bands = bands::split(figure, width, is_needed);
        let mut rows = vec![];
        let stuck_state = self.excerpt.stuck_state.rows(width + 2);
        if !stuck_state.is_empty() {
            rows.push(String::new());
            rows.extend(stuck_state.iter().map(|row| shown(row).to_string()));
        }
        for lines in bands.iter().map(|band| band.text_within(&[], width)) {
            rows.extend(lines.first().map(|_| String::new()));
            rows.extend(lines.iter().map(|line| format!("  {}", shown(line)).trim_end().into()));
        }
        rows
    }
}

fn unpainted(_: Ink, text: &str) -> String {
    text.into()
}

impl fmt::Display for Page {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n\n{}", self.story.join("\n"), self.verdict.join("\n"))
    }
}

impl fmt::Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.page(Style::PLAIN).fmt(f)
    }
}
