//! Prints a counterexample. A screen gets the verdict last, near the prompt. A pipe gets it first, where scripts read it.

use std::io;

use orrery_explain::counterexample::{Counterexample, Page, Style};
use orrery_explain::trace::Ink;
use orrery_run::verdict::Verdict;

use super::environment;
use super::output::{Output, Tone};

/// The rows of [`step_it`].
pub(super) const COMMAND_ROWS: usize = 1;

/// Prints the story and the verdict. `below` rows will follow on a screen.
pub(super) fn print(found: &Counterexample, below: usize, output: &mut Output) -> io::Result<()> {
    let found = if output.is_verbose() { &found.unabridged() } else { found };
    let paint = |ink, text: &str| output.paint(tone_of(ink), text);
    let Page { story, mut verdict, .. } = found.painted_page(style(below, output), &paint);
    let word = found.report().verdict.word();
    let tone = if found.report().verdict == Verdict::Fail { Tone::Bad } else { Tone::Doubtful };
    if let Some(first) = verdict.first_mut().filter(|first| first.starts_with(word)) {
        *first = first.replacen(word, &output.paint(tone, word), 1);
    }
    let parts = if output.screen().is_some() { [story, verdict] } else { [verdict, story] };
    output.line(parts.map(|rows| rows.join("\n")).join("\n\n"))?;
    output.flush()
}

const fn tone_of(ink: Ink) -> Tone {
    match ink {
        Ink::Input => Tone::Input,
        Ink::Fault => Tone::Fault,
        Ink::Cited => Tone::Bad,
        Ink::Faint => Tone::Faint,
    }
}

fn style(below: usize, output: &Output) -> Style {
    let Some((columns, rows)) = output.screen() else { return Style::PLAIN };
    // The next prompt takes a row too.
    let style = Style::screen(columns, rows.saturating_sub(below + 1));
    if orrery_debugger::Options::from_environment().ascii { style.ascii() } else { style }
}

/// The one command below a failure on a screen. `run` is a token or a quoted file name.
pub(super) fn step_it(run: &str, output: &mut Output) -> io::Result<()> {
    output.line(format!("  step it:  {} tui {run} --at violation", environment::command()))
}
