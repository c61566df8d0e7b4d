//! Prints a counterexample. Every style has the same events and facts. A small screen gets less of the figure and of each event.

use std::fmt;

use unicode_width::UnicodeWidthStr;

use super::Counterexample;
use super::verdict::{self, Marks, unmarked_verdict};
use crate::compat::failure::Citations;
use crate::explore;
use crate::support::text::shown;
use crate::support::wrap::hanging;
use crate::view::story::table::{self, Format};
use crate::view::story::{Entry, mentions_time};

/// A narrower screen has to wrap the rows itself.
const NARROWEST: usize = 48;
/// From this width on, each event has its time.
const WITH_TIMES: usize = 100;
/// From this width on, each change has its old value.
const WITH_OLD_VALUES: usize = 120;

/// Where a counterexample is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Style {
    width: usize,
    height: usize,
    has_lanes: bool,
}

impl Style {
    /// For pipes, files and the messages of tests: 100 columns, with `n1 -> n2` for a message.
    pub const PLAIN: Self = Self { width: 100, height: usize::MAX, has_lanes: false };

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
#[non_exhaustive]
pub struct Page {
    /// The setting, the events and the figure.
    pub story: Vec<String>,
    /// The verdict with the rule, and then the facts.
    pub verdict: Vec<String>,
}

impl Counterexample {
    /// Its rows. If they cannot fit the screen, they have as much detail as fits two screens.
    pub fn page(&self, style: Style) -> Page {
        let marks = verdict::marks(&self.facts, &self.story);
        let verdict = match &self.sought {
            Some(sought) => verdict::titled("yes", sought, &self.facts, &marks, style.width),
            None => verdict::rows(&self.report, &self.facts, &marks, style.width),
        };
        let [heading, terse_heading] =
            [false, true].map(|is_terse| self.heading(style.width, is_terse));
        let [table, terse_table] =
            [false, true].map(|is_terse| self.table(style, &marks, is_terse));
        let figure = self.figure(style.width);
        let forms = [
            ([&heading[..], &table, &figure].concat(), 1),
            ([&heading[..], &table].concat(), 1),
            ([&terse_heading[..], &table].concat(), 1),
            ([&terse_heading[..], &terse_table].concat(), 1),
            ([&heading[..], &table].concat(), 2),
        ];
        let fitting = forms.into_iter().find(|(rows, screens)| {
            rows.len() + 1 + verdict.len() <= style.height.saturating_mul(*screens)
        });
        let story = fitting.map_or_else(|| [terse_heading, terse_table].concat(), |(rows, _)| rows);
        Page { story, verdict }
    }

    /// Whether its tersest form fits a terminal of 80 by 24, above a command and the prompt.
    pub(super) fn fits_small_screen(&self) -> bool {
        let style = Style::screen(80, 22);
        let marks = verdict::marks(&self.facts, &self.story);
        let verdict = verdict::rows(&self.report, &self.facts, &marks, style.width);
        let story = self.heading(style.width, true).len() + self.table(style, &marks, true).len();
        story + 1 + verdict.len() <= style.height
    }

    /// The setting and the events in the [plain](Style::PLAIN) style, without the letters that tie them to facts.
    pub fn story(&self) -> Vec<String> {
        [self.heading(Style::PLAIN.width, false), self.events()].concat()
    }

    /// The [story](Self::story) without its setting.
    pub(crate) fn events(&self) -> Vec<String> {
        self.table(Style::PLAIN, &Marks::new(), false)
    }

    fn table(&self, style: Style, marks: &Marks, is_terse: bool) -> Vec<String> {
        let entries = &self.story.entries;
        let is_about_time = entries.iter().any(Entry::mentions_time)
            || self.facts.iter().any(|fact| mentions_time(&Citations::split(fact).0));
        let format = Format {
            width: style.width,
            has_lanes: style.has_lanes,
            has_times: style.width >= WITH_TIMES || is_about_time,
            has_old_values: style.width >= WITH_OLD_VALUES,
            is_terse,
            marks,
            groups: &self.groups,
        };
        table::rows(entries, format)
    }

    /// The size of the run, and its parameters. A terse heading has only those that fit into its row.
    fn heading(&self, width: usize, is_terse: bool) -> Vec<String> {
        let nodes = self.case.nodes;
        let plural = if nodes == 1 { "" } else { "s" };
        let shown = self.story.entries.len();
        let mut text = format!("{nodes} node{plural}; {shown} of {} events.", self.story.events);
        text.extend(self.legend.iter().map(|legend| format!(" {legend}")));
        let with = |count: usize| match self.parameters.len() - count {
            0 => format!(" With {}.", self.parameters.join(", ")),
            more => format!(" With {}, and {more} more.", self.parameters[..count].join(", ")),
        };
        let fitting = (1..=self.parameters.len())
            .rfind(|count| !is_terse || text.width() + with(*count).width() <= width);
        text.extend(fitting.map(with));
        hanging("", &text, width)
    }

    /// The figure after an empty row; nothing if the nodes show no state.
    fn figure(&self, width: usize) -> Vec<String> {
        let lines = self.story.figure().text_within(&[], width - 2);
        let indented = lines.iter().map(|line| format!("  {}", shown(line)).trim_end().into());
        lines.first().map(|_| String::new()).into_iter().chain(indented).collect()
    }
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

impl fmt::Display for explore::Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, step) in (1..).zip(&self.steps) {
            let rows = hanging(&format!("{number:>6}. "), &shown(step), Style::PLAIN.width);
            writeln!(f, "{}", rows.join("\n"))?;
        }
        match &self.run {
            Ok((_, report)) => write!(f, "\n{}", unmarked_verdict(report)),
            Err(why) => {
                writeln!(f, "\nfail  {}", self.rule)?;
                self.facts.iter().try_for_each(|fact| writeln!(f, "  - {fact}"))?;
                write!(f, "  No run repeats these steps: {why}")
            }
        }
    }
}
