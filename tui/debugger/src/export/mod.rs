//! Exports a run to files for other programs: pictures, traces, logs, a test, and a web page.
//!
//! Everything is created from a [`Session`], so live runs, forks and recordings can be exported in the same way. The
//! documentation of each format says what it leaves out. Everything else is either written completely or refused.
//!
//! A new export needs a file in this folder, and its `Format` in this file.

pub mod animation;
mod asciicast;
mod changes;
mod dot;
mod edn;
mod figure;
mod film;
mod html;
mod jsonl;
mod mermaid;
#[cfg(target_family = "wasm")]
pub mod page;
mod perfetto;
mod rust_test;
mod screen;
pub mod screenshot;
pub mod sequence;
mod shiviz;
mod spans;
mod svg;

use std::fmt::Write as _;
use std::io::{self, Write};
use std::ops::RangeInclusive;
use std::rc::Rc;

use orrery_check::text::clip;
use orrery_explain::events::Row;
use orrery_explain::session::{Session, SessionError};
use serde_json::Value as Json;

use crate::input::key::Key;
use crate::state::model::Model;
use crate::terminal::app::press;

pub use figure::SERIES;
pub use screen::text as screen_text;

/// A kind of file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// JSON Lines: a header, each event, then the verdict
    Jsonl,
    /// A log with vector clocks, for `ShiViz`
    Shiviz,
    /// A Mermaid sequence diagram, for Markdown
    Mermaid,
    /// The figure and the space-time diagram as a picture
    Svg,
    /// A trace for Perfetto or <chrome://tracing>
    Perfetto,
    /// The happened-before graph, for Graphviz
    Dot,
    /// Clients' requests and responses, in Jepsen's EDN, for checkers of histories
    Edn,
    /// The debugger's screens as a recording for asciinema
    Asciicast,
    /// The debugger's screen after the last event, as text
    Screen,
    /// A Rust test that reproduces the run and asserts its result
    Rust,
    /// One page that plays the figure and the diagram, for any browser
    Html,
    /// The figure after the last event as SVG, for slides
    Figure,
    /// A sequence diagram as SVG, as wide as a page
    Sequence,
    /// The debugger's screen after the last event, as SVG
    Screenshot,
    /// The debugger while it plays, as an animated SVG
    Animation,
}

impl Format {
    /// All formats, in the order in which they are offered.
    pub const ALL: [Self; 15] = [
        Self::Jsonl,
        Self::Shiviz,
        Self::Mermaid,
        Self::Svg,
        Self::Perfetto,
        Self::Dot,
        Self::Edn,
        Self::Asciicast,
        Self::Screen,
        Self::Rust,
        Self::Html,
        Self::Figure,
        Self::Sequence,
        Self::Screenshot,
        Self::Animation,
    ];

    /// Whether only `orrery export` writes it. These formats have options of that command, or play the run in a debugger of their own.
    pub(crate) const fn needs_command(self) -> bool {
        matches!(self, Self::Sequence | Self::Screenshot | Self::Animation)
    }

    /// How the command line and the debugger's menu offer it.
    pub const fn name_and_summary(self) -> (&'static str, &'static str) {
        match self {
            Self::Jsonl => ("jsonl", "JSON Lines: a header, each event, then the verdict"),
            Self::Shiviz => ("shiviz", "A log with vector clocks, for ShiViz"),
            Self::Mermaid => ("mermaid", "A Mermaid sequence diagram, for Markdown"),
            Self::Svg => ("svg", "The figure and the space-time diagram as a picture"),
            Self::Perfetto => ("perfetto", "A trace for Perfetto or chrome://tracing"),
            Self::Dot => ("dot", "The happened-before graph, for Graphviz"),
            Self::Edn => (
                "edn",
                "Clients' requests and responses, in Jepsen's EDN, for checkers of histories",
            ),
            Self::Asciicast => ("asciicast", "The debugger's screens as a recording for asciinema"),
            Self::Screen => ("screen", "The debugger's screen after the last event, as text"),
            Self::Rust => ("rust", "A Rust test that reproduces the run and asserts its result"),
            Self::Html => {
                ("html", "One page that plays the figure and the diagram, for any browser")
            }
            Self::Figure => ("figure", "The figure after the last event as SVG, for slides"),
            Self::Sequence => ("sequence", "A sequence diagram as SVG, as wide as a page"),
            Self::Screenshot => {
                ("screenshot", "The debugger's screen after the last event, as SVG")
            }
            Self::Animation => ("animation", "The debugger while it plays, as an animated SVG"),
        }
    }

    /// The file extension of the format.
    pub const fn extension(self) -> &'static str {
        match self {
            Self::Jsonl => "jsonl",
            Self::Shiviz => "shiviz.log",
            Self::Mermaid => "mmd",
            Self::Svg | Self::Sequence | Self::Screenshot | Self::Animation => "svg",
            Self::Perfetto => "trace.json",
            Self::Dot => "dot",
            Self::Edn => "edn",
            Self::Asciicast => "cast",
            Self::Screen => "txt",
            Self::Rust => "rs",
            Self::Html => "html",
            Self::Figure => "figure.svg",
        }
    }

    /// The default range of events: all of them, or as many as fit, up to the cursor if that is far enough.
    pub(crate) fn range_around(self, session: &dyn Session) -> RangeInclusive<u64> {
        let events = session.events().max(1);
        match self.most(session) {
            _ if self == Self::Figure => 1..=session.cursor().max(1),
            Some(most) if most < events => {
                let last = session.cursor().clamp(most, events);
                last - most + 1..=last
            }
            _ => session.oldest() + 1..=events,
        }
    }

    /// Whether programs read such a file. They get whole values, and people get labels.
    const fn is_data(self) -> bool {
        matches!(self, Self::Jsonl | Self::Shiviz | Self::Perfetto)
    }

    /// The largest number of events that is useful in such a file; `None` if there is no limit.
    fn most(self, session: &dyn Session) -> Option<u64> {
        match self {
            Self::Svg | Self::Html if !svg::has_diagram(session) => None,
            _ => self.event_limit(),
        }
    }

    /// The same for any run that is small enough to have a diagram.
    pub const fn event_limit(self) -> Option<u64> {
        match self {
            Self::Jsonl
            | Self::Shiviz
            | Self::Perfetto
            | Self::Edn
            | Self::Screen
            | Self::Rust
            | Self::Figure
            | Self::Screenshot
            | Self::Animation => None,
            Self::Mermaid => Some(500),
            Self::Svg | Self::Dot | Self::Html | Self::Sequence => Some(5_000),
            Self::Asciicast => Some(2_000),
        }
    }
}

/// Why a run cannot be exported.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// Too many events for one file.
    #[error(
        "{count} events are more than the {most} that fit in such a file: choose some, as in --from {from} --to {to}"
    )]
    TooMany {
        /// How many were asked for.
        count: u64,
        /// How many there may be.
        most: u64,
        /// The first of a range that fits.
        from: u64,
        /// The last of it.
        to: u64,
    },
    /// The run has no such events.
    #[error("there are no events from {from} to {to}: the run has {events}")]
    NoSuchEvents {
        /// The first.
        from: u64,
        /// The last.
        to: u64,
        /// How many the run has.
        events: u64,
    },
    /// The run cannot be reproduced up to there.
    #[error(transparent)]
    Session(#[from] SessionError),
    /// The run cannot be named in a test.
    #[error("{0}")]
    NotNamed(String),
    /// These events cannot be played as an animation.
    #[error("{0}")]
    NotPlayable(String),
    /// The file cannot be written.
    #[error(transparent)]
    Write(#[from] io::Error),
    /// Only the command line writes this format.
    #[error("only `orrery export` writes this format")]
    NeedsCommand,
}

/// Writes the events `range` of the run of `model` as a file of `format`; all events if absent. The cursor returns to its
/// position. Formats without a limit on events are written piece by piece, so `out` should have a buffer.
///
/// # Errors
/// If the range is empty or too large for the format, if the run cannot be reproduced, if only `orrery export` writes the format,
/// or if `out` fails.
pub fn export(
    model: &mut Model,
    format: Format,
    range: Option<RangeInclusive<u64>>,
    out: &mut dyn Write,
) -> Result<(), ExportError> {
    while !model.has_made(crate::Place::End) && !model.is_hiding() {
        model.make(u64::MAX);
    }
    export_made(model, format, range, out)
}

/// Like [`export`], for the part of the run that has been made.
pub(crate) fn export_made(
    model: &mut Model,
    format: Format,
    range: Option<RangeInclusive<u64>>,
    out: &mut dyn Write,
) -> Result<(), ExportError> {
    let range = chosen(model.session(), format, range)?;
    let here = model.cursor();
    let has_labels = model.branches.has_labels();
    model.branches.use_labels(has_labels && !format.is_data());
    let written = write(model, format, range, out);
    model.branches.use_labels(has_labels);
    model.go(here);
    written
}

/// The requested events, if they exist and fit.
fn chosen(
    session: &dyn Session,
    format: Format,
    range: Option<RangeInclusive<u64>>,
) -> Result<RangeInclusive<u64>, ExportError> {
    let events = session.events();
    let range = range.unwrap_or(1..=events);
    let (from, to) = (*range.start().max(&(session.oldest() + 1)), *range.end().min(&events));
    if to < from {
        let (from, to) = (*range.start(), *range.end());
        return Err(ExportError::NoSuchEvents { from, to, events });
    }
    let count = to - from + 1;
    if let Some(most) = format.most(session).filter(|most| *most < count) {
        // The events before the failure are the most useful ones.
        let failed = session.report().violation.as_ref().map(|failure| failure.event);
        let last = failed.unwrap_or(from + most - 1).clamp(from, to);
        let first = from.max((last + 1).saturating_sub(most));
        return Err(ExportError::TooMany { count, most, from: first, to: last });
    }
    Ok(from..=to)
}

/// The keys that a text names: letters as they are, others by their name in angle brackets, as in `i<Enter>`.
///
/// # Errors
/// If there is no key with that name.
pub fn keys_of(text: &str) -> Result<Vec<Key>, String> {
    let (mut keys, mut rest) = (Vec::new(), text);
    while let Some(first) = rest.chars().next() {
        let named = rest.strip_prefix('<').and_then(|rest| rest.split_once('>'));
        let (key, after) = match named {
            Some((name, after)) => (name.parse::<Key>()?, after),
            None => (Key::Char(first), &rest[first.len_utf8()..]),
        };
        keys.push(key);
        rest = after;
    }
    Ok(keys)
}

/// Presses these [keys](keys_of) in the debugger, one after the other.
///
/// # Errors
/// If there is no key with that name.
pub fn press_all(model: &mut Model, keys: &str) -> Result<(), String> {
    for key in keys_of(keys)? {
        press(model, key);
    }
    Ok(())
}

fn write(
    model: &mut Model,
    format: Format,
    range: RangeInclusive<u64>,
    out: &mut dyn Write,
) -> Result<(), ExportError> {
    let text = match format {
        Format::Jsonl => return Ok(jsonl::export(model.session(), range, out)?),
        Format::Shiviz => return Ok(shiviz::export(model.session(), range, out)?),
        Format::Perfetto => return perfetto::export(model.session_mut(), range, out),
        Format::Edn => return edn::export(model.session(), range, out),
        Format::Mermaid => mermaid::export(model.session(), range),
        Format::Svg => figure::file(
            &figure::slide(model, *range.end()),
            &svg::diagram(model.session_mut(), range)?,
        ),
        Format::Figure => figure::alone(figure::slide(model, *range.end())),
        Format::Dot => dot::export(model.session(), range),
        Format::Asciicast => asciicast::export(model, range),
        Format::Screen => screen::export(model, range),
        Format::Rust => rust_test::export(model.session())?,
        Format::Html => html::export(model, range)?,
        Format::Sequence | Format::Screenshot | Format::Animation => {
            return Err(ExportError::NeedsCommand);
        }
    };
    Ok(out.write_all(text.as_bytes())?)
}

/// The rows of these events, in order.
fn rows(session: &dyn Session, range: RangeInclusive<u64>) -> impl Iterator<Item = Rc<Row>> + '_ {
    range.filter_map(|event| session.row(event))
}

/// A JSON text that no reader can mistake for anything else. Characters that end a line or control a terminal are
/// escaped.
fn json_text(value: &Json) -> String {
    let text = value.to_string();
    if !text.contains(is_control) {
        return text;
    }
    let mut plain = String::with_capacity(text.len());
    for letter in text.chars() {
        if is_control(letter) {
            write!(plain, "\\u{:04x}", u32::from(letter)).expect("strings grow");
        } else {
            plain.push(letter);
        }
    }
    plain
}

/// Whether a character ends a line or controls a terminal.
fn is_control(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}' | '\u{2029}')
}

/// At most this many columns of a text, in one line.
fn line(text: &str, most: usize) -> String {
    clip(text, most, "...").replace(is_control, " ")
}

/// A text on one line, inside of XML or HTML.
pub fn escaped(text: &str) -> String {
    orrery_check::xml::escape(&text.replace(is_control, " "))
}
