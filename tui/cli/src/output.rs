//! The output of commands.
//!
//! Text from scenarios, files and arguments must not control the terminal. So control characters are removed from all
//! output, and only [`Output::paint`] adds colours.

use std::io::{self, BufWriter, IsTerminal, Write};

use clap::builder::StyledStr;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use orrery_debugger::terminal;
use orrery_debugger::text::Line;
use orrery_debugger::theme;
use orrery_run::text::{shown, shown_json};
use serde::Serialize;

use super::{CliError, Exit};

/// Standard output, with or without colours.
pub(super) struct Output {
    out: Box<dyn Write>,
    brush: Brush,
    /// The columns and rows to fit the output to.
    screen: Option<(usize, usize)>,
    /// Whether nothing should be abridged.
    is_verbose: bool,
    /// The number of lines so far.
    rows: usize,
}

/// A stream whose reader may leave, as `head` does. The rest of the output is then discarded, so that the command reaches its
/// verdict and its exit code.
struct Pipe(io::Stdout);

impl Write for Pipe {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        unless_closed(self.0.write(bytes), bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        unless_closed(self.0.flush(), ())
    }
}

fn unless_closed<T>(result: io::Result<T>, discarded: T) -> io::Result<T> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(discarded),
        result => result,
    }
}

/// The purpose of a coloured text.
#[derive(Clone, Copy)]
pub(super) enum Tone {
    Good,
    Bad,
    Doubtful,
    Strong,
    Faint,
    Input,
    Fault,
}

/// Colours for one stream.
struct Brush {
    has_colour: bool,
    /// Replaces the escape character in painted text until it is written. It is random, so no file can contain it.
    escape: String,
}

impl Brush {
    fn of(stream: &impl IsTerminal) -> Self {
        let escape = format!("\u{fdd0}{}", std::process::id());
        let has_colour = terminal::has_colour(stream);
        // A console of Windows prints escape sequences as text, until this call has switched them on.
        #[cfg(windows)]
        let has_colour =
            has_colour && (!stream.is_terminal() || crossterm::ansi_support::supports_ansi());
        Self { has_colour, escape }
    }

    fn paint(&self, tone: Tone, text: &str) -> String {
        if !self.has_colour || text.is_empty() {
            return text.to_string();
        }
        let code = match tone {
            Tone::Good => "32",
            Tone::Bad => "1;31",
            Tone::Doubtful => "33",
            Tone::Strong => "1",
            // The debugger's colours, from the part of the palette that suits dark and light terminals.
            Tone::Faint => "38;5;244",
            Tone::Input => "94",
            Tone::Fault => "1;35",
        };
        let escape = &self.escape;
        format!("{escape}[{code}m{text}{escape}[0m")
    }

    fn styled(&self, text: &StyledStr) -> String {
        if self.has_colour { text.ansi().to_string() } else { text.to_string() }
    }

    /// The text in its final form for the stream.
    fn finish(&self, text: &str) -> String {
        let text = shown(text);
        if self.has_colour { text.replace(&self.escape, "\u{1b}") } else { text.into_owned() }
    }
}

impl Output {
    /// The process's own.
    pub(super) fn standard() -> Self {
        let out = io::stdout();
        Self {
            brush: Brush::of(&out),
            out: Box::new(BufWriter::new(Pipe(out))),
            screen: None,
            is_verbose: false,
            rows: 0,
        }
    }

    /// An output that discards everything.
    pub(super) fn nowhere() -> Self {
        Self::to(io::sink())
    }

    /// An output without colours that goes to `out`.
    pub(super) fn to(out: impl Write + 'static) -> Self {
        let brush = Brush { has_colour: false, escape: String::new() };
        Self { out: Box::new(out), brush, screen: None, is_verbose: false, rows: 0 }
    }

    /// From now on, wraps and shortens the output if it goes to a terminal.
    pub(super) fn fit_screen(&mut self) {
        self.screen = terminal::screen_size();
    }

    /// From now on, leaves out nothing if `is_verbose`, and otherwise [fits the screen](Self::fit_screen).
    pub(super) fn set_verbose(&mut self, is_verbose: bool) {
        self.is_verbose = is_verbose;
        if !is_verbose {
            self.fit_screen();
        }
    }

    pub(super) const fn is_verbose(&self) -> bool {
        self.is_verbose
    }

    /// From now on, fits the output to `page` if it has no screen. Returns the size that it fits.
    pub(super) fn fit_page(&mut self, page: (usize, usize)) -> (usize, usize) {
        *self.screen.get_or_insert(page)
    }

    /// The columns and rows that the output should fit. `None` if it should be complete, with whole lines.
    pub(super) const fn screen(&self) -> Option<(usize, usize)> {
        self.screen
    }

    /// The number of lines that `print` would write.
    pub(super) fn rows_of(
        &self,
        print: impl FnOnce(&mut Self) -> io::Result<()>,
    ) -> io::Result<usize> {
        let mut trial = Self { screen: self.screen, ..Self::nowhere() };
        print(&mut trial).map(|()| trial.rows)
    }

    /// A line without colours. A screen wraps it at words, and indents the further rows.
    pub(super) fn prose(&mut self, text: &str, indent: usize) -> io::Result<()> {
        self.line(self.wrapped(text, indent))
    }

    /// Like [`prose`](Self::prose), but a pipe gets rows as wide as those of a report.
    pub(super) fn folded(&mut self, text: &str, indent: usize) -> io::Result<()> {
        let width = self.screen.map_or(super::summary::PAGE.0, |(columns, _)| columns);
        self.line(wrap(text, width, indent))
    }

    /// [Prose](Self::prose) after a coloured label.
    pub(super) fn labelled(
        &mut self,
        tone: Tone,
        label: &str,
        text: &str,
        indent: usize,
    ) -> io::Result<()> {
        let text = self.wrapped(&format!("  {label} {text}"), indent);
        self.line(text.replacen(label, &self.paint(tone, label), 1))
    }

    pub(super) fn wrapped(&self, text: &str, indent: usize) -> String {
        let Some((width, _)) = self.screen else { return text.into() };
        wrap(text, width, indent)
    }

    /// One line, or several.
    pub(super) fn line(&mut self, text: impl AsRef<str>) -> io::Result<()> {
        self.rows += text.as_ref().split('\n').count();
        writeln!(self.out, "{}", self.brush.finish(text.as_ref()))
    }

    /// Writes text that contains its own line breaks.
    pub(super) fn text(&mut self, text: &str) -> io::Result<()> {
        self.out.write_all(self.brush.finish(text).as_bytes())
    }

    /// Writes a message of clap with its colours.
    pub(super) fn message(&mut self, message: &StyledStr) -> io::Result<()> {
        self.out.write_all(self.brush.styled(message).as_bytes())
    }

    /// Writes a message of clap to standard error. Any typed text in it must have been made [safe](shown).
    pub(super) fn refuse(message: &StyledStr) {
        let _ = write!(io::stderr(), "{}", Brush::of(&io::stderr()).styled(message));
    }

    /// One JSON value on a line of its own.
    pub(super) fn json<T: Serialize>(&mut self, value: &T) -> io::Result<()> {
        let text = serde_json::to_string(value).map_err(io::Error::other)?;
        writeln!(self.out, "{}", shown_json(&text))
    }

    /// Runs a command that reports as it goes. With `is_json`, its text is discarded, and one JSON object is printed at the
    /// end: `as_expected`, and the command's results under `key`.
    pub(super) fn text_or_json<T: Serialize>(
        &mut self,
        is_json: bool,
        key: &str,
        command: impl FnOnce(&mut Self) -> Result<(Exit, T), CliError>,
    ) -> Result<Exit, CliError> {
        if !is_json {
            return Ok(command(self)?.0);
        }
        let (exit, results) = command(&mut Self::nowhere())?;
        self.json(&serde_json::json!({ "as_expected": exit == Exit::AsExpected, key: results }))?;
        Ok(exit)
    }

    /// Colours a text. The meaning never depends on the colour alone.
    pub(super) fn paint(&self, tone: Tone, text: &str) -> String {
        self.brush.paint(tone, text)
    }

    /// The stream itself, for files. Its content is written unchanged.
    pub(super) fn writer(&mut self) -> &mut dyn Write {
        &mut self.out
    }

    pub(super) fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }

    /// Writes an error to standard error.
    pub(super) fn complain(message: &str) {
        let text = format!("orrery: {message}");
        let Some((width, _)) = terminal::screen_size() else { return Self::aside(&text) };
        // An indented line is a command to paste, or a part of a picture.
        let fitted =
            |line: &str| if line.starts_with(' ') { line.into() } else { wrap(line, width, 2) };
        Self::aside(&text.lines().map(fitted).collect::<Vec<_>>().join("\n"));
    }

    /// Writes to standard error what is not part of the command's output.
    pub(super) fn aside(message: &str) {
        // If this fails, there is no other place for the message.
        let _ = writeln!(io::stderr(), "{}", shown(message));
    }

    /// Shows the errors in a scenario on standard error, with its lines.
    pub(super) fn report(errors: &orrery_scenarios::ScenarioErrors) {
        let theme = miette::GraphicalTheme::unicode_nocolor();
        let (width, height) = terminal::screen_size().unwrap_or((80, 24));
        let width = width.max(40);
        let handler = miette::GraphicalReportHandler::new_themed(theme)
            .with_width(width)
            .with_break_words(false);
        let mut text = String::new();
        if handler.render_report(&mut text, errors).is_err() || text.lines().count() + 3 > height {
            // Without the drawings, the first error stays on the screen.
            text = wrap(&errors.plain(), width, 8);
        }
        let brush = Brush::of(&io::stderr());
        let painted = text.lines().map(|line| match line.trim_start().chars().next() {
            Some('×') => brush.paint(Tone::Bad, line),
            Some('·') => brush.paint(Tone::Doubtful, line),
            _ => line.to_string(),
        });
        let text = painted.collect::<Vec<_>>().join("\n");
        let _ = writeln!(io::stderr(), "{}", brush.finish(&text));
    }
}

pub(super) fn wrap(text: &str, width: usize, indent: usize) -> String {
    let rows = text.lines().flat_map(|line| Line::of(theme::Tone::Plain, line).wrap(width, indent));
    let plain = |row: Line| row.text();
    rows.map(|row| plain(row).trim_end().to_string()).collect::<Vec<_>>().join("\n")
}

/// A progress bar on standard error for `count` steps. It appears only if the work takes longer than a moment. `style`
/// is a template of indicatif.
pub(super) fn bar(count: u64, style: &str, is_silent: bool) -> ProgressBar {
    if is_silent || !terminal::can_draw(&io::stderr()) {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::with_draw_target(Some(count), ProgressDrawTarget::stderr_with_hz(5));
    match ProgressStyle::with_template(style) {
        Ok(style) => bar.with_style(style),
        Err(_) => bar,
    }
}
