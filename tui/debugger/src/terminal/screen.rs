//! The terminal itself. It is always restored: on return, after errors, signals and panics.

use std::any::Any;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::{self, Stdout, Write};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Mutex;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use crossterm::event::{self, Event};
use crossterm::{cursor, execute, style, terminal};
use ratatui::Terminal;
use ratatui::backend::{Backend as _, CrosstermBackend};
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;

use super::app::{Console, Input};
use super::background::Background;
use super::events::{LateReply, inputs_of, is_interrupt, read_events};
use super::signals::Signals;
use super::watchdog::Watchdog;
use crate::state::update::{Command, TICK_MILLIS};

/// How often signals are checked while nothing else happens.
const IDLE: Duration = Duration::from_millis(250);
/// A screen that other threads may print into is written anew after so many waits: about once a second
/// while nothing happens.
const WAITS_PER_REWRITE: u32 = 4;
const TICK: Duration = Duration::from_millis(TICK_MILLIS);

/// The terminal while the debugger uses it.
pub struct Screen {
    terminal: Terminal<CrosstermBackend<Stdout>>,
    signals: &'static Signals,
    watchdog: Watchdog,
    ticks: Ticks,
    /// Whether the debugger captures the mouse.
    has_mouse: bool,
    /// Input for the screen that opens next.
    given_back: Vec<Input>,
    /// The text that was pasted after the last input.
    pasted: Option<String>,
    late_reply: LateReply,
    /// The waits since the whole screen was last written, if other threads may print into it.
    waits_since_rewrite: Option<u32>,
}

impl Screen {
    /// Prepares the terminal.
    ///
    /// # Errors
    /// If this fails. The terminal is then restored.
    pub fn take() -> io::Result<Self> {
        // crossterm 0.29 writes broken sequences under NO_COLOR, which also lose bold and reverse. Our own
        // theme leaves colours out instead.
        style::force_color_output(true);
        let terminal = Terminal::new(CrosstermBackend::new(io::stdout()))?;
        let signals = Signals::take()?;
        let screen = Self {
            terminal,
            signals,
            watchdog: Watchdog::start(signals).inspect_err(|_| signals.give_back())?,
            ticks: Ticks::default(),
            has_mouse: true,
            given_back: vec![],
            pasted: None,
            late_reply: LateReply::default(),
            waits_since_rewrite: None,
        };
        enter(&mut io::stdout(), true)?;
        Ok(screen)
    }

    /// Asks the terminal for its background.
    pub(super) fn background(&self) -> io::Result<Background> {
        let mut shared = self.watchdog.hold();
        // Keys that were typed ahead would be mistaken for the answer.
        read_events(&mut shared.events, Duration::ZERO)?;
        Ok(Background::detect())
    }

    /// Makes the screen mend itself when other threads print into it, as libtest does when another
    /// test ends, or this one has run for 60 seconds. Nothing reports such a line, so all cells are
    /// written again and again.
    pub(super) fn expect_foreign_output(&mut self) {
        self.waits_since_rewrite = Some(0);
    }

    fn is_rewrite_due(&self) -> bool {
        self.waits_since_rewrite.is_some_and(|waits| waits >= WAITS_PER_REWRITE)
    }

    fn suspend(&mut self) -> io::Result<()> {
        let _held = self.watchdog.hold();
        leave(&mut io::stdout())?;
        self.signals.suspend()?;
        enter(&mut io::stdout(), self.has_mouse)?;
        self.terminal.clear()
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        let _held = self.watchdog.hold();
        // Errors cannot be handled here, and the terminal may have disappeared.
        let _ = leave(&mut io::stdout());
        self.signals.give_back();
    }
}

/// Reports clicks, the wheel and dragging, but not every movement. Most terminals only remember the last of these
/// requests.
const NO_MOVES: &str = "\x1b[?1003l\x1b[?1002h";

fn enter(out: &mut impl Write, has_mouse: bool) -> io::Result<()> {
    terminal::enable_raw_mode()?;
    // Old Windows consoles cannot mark pasted text.
    let _ = execute!(out, event::EnableBracketedPaste);
    let shown = execute!(out, terminal::EnterAlternateScreen, cursor::Hide)
        .and_then(|()| if has_mouse { take_mouse(out) } else { Ok(()) });
    if shown.is_err() {
        let _ = leave(out);
    }
    shown
}

/// Writes each cell, whatever the terminal should be showing. Unlike clearing, this does not flicker.
fn rewrite(backend: &mut CrosstermBackend<Stdout>, painted: &Buffer) -> io::Result<()> {
    // No frame has this sign, so all cells differ.
    let unknown = Buffer::filled(painted.area, Cell::new("\u{e000}"));
    backend.draw(unknown.diff(painted).into_iter())
}

fn take_mouse(out: &mut impl Write) -> io::Result<()> {
    execute!(out, event::EnableMouseCapture, style::Print(NO_MOVES))
}

pub(super) fn leave(out: &mut impl Write) -> io::Result<()> {
    // Each is tried, even if another fails.
    let _ = execute!(out, event::DisableBracketedPaste);
    let written = execute!(
        out,
        event::DisableMouseCapture,
        style::ResetColor,
        terminal::LeaveAlternateScreen,
        cursor::Show
    );
    terminal::disable_raw_mode().and(written)
}

impl Console for Screen {
    fn size(&mut self) -> io::Result<(u16, u16)> {
        let size = self.terminal.size()?;
        Ok((size.width, size.height))
    }

    fn draw(&mut self, paint: &mut dyn FnMut(Rect, &mut Buffer)) -> io::Result<()> {
        // Painting can take long, so it happens while the watchdog is awake.
        self.terminal.autoresize()?;
        let area = self.terminal.get_frame().area();
        let mut painted = Buffer::empty(area);
        paint(area, &mut painted);

        let mut shared = self.watchdog.hold();
        #[cfg(feature = "programs")]
        if orrery_process::has_printed() {
            self.terminal.clear()?;
        }
        execute!(io::stdout(), terminal::BeginSynchronizedUpdate)?;
        if std::mem::take(&mut shared.has_written) {
            // This clears the screen without asking the terminal for its cursor.
            self.terminal.resize(area)?;
        }
        if self.is_rewrite_due() {
            self.waits_since_rewrite = Some(0);
            rewrite(self.terminal.backend_mut(), &painted)?;
        }
        let show = |frame: &mut ratatui::Frame<'_>| {
            // Otherwise the size has just changed, and another frame follows.
            if frame.area() == area {
                *frame.buffer_mut() = painted;
            }
        };
        let drawn = self.terminal.draw(show).map(|_| ());
        execute!(io::stdout(), terminal::EndSynchronizedUpdate)?;
        drawn
    }

    fn wait(&mut self, is_playing: bool) -> io::Result<Vec<Input>> {
        let mut inputs = std::mem::take(&mut self.given_back);
        if !inputs.is_empty() || self.pasted.is_some() {
            return Ok(inputs);
        }
        let mut shared = self.watchdog.hold();
        let timeout = self.ticks.wait(is_playing);
        if shared.events.is_empty() && !read_events(&mut shared.events, timeout)? {
            return Ok(vec![Input::Stop]);
        }
        // What follows pasted text waits for the next call.
        let paste = shared.events.iter().position(|event| matches!(event, Event::Paste(_)));
        let count = paste.map_or(shared.events.len(), |place| place + 1);
        shared.is_interrupted = shared.events.iter().any(is_interrupt);
        for event in shared.events.drain(..count) {
            match event {
                Event::Paste(text) => self.pasted = Some(text),
                other if self.late_reply.takes(&other) => {}
                other => inputs.extend(inputs_of(&other)),
            }
        }
        if self.ticks.is_due(is_playing) {
            inputs.push(Input::Tick);
        }
        if let Some(waits) = &mut self.waits_since_rewrite {
            *waits += 1;
        }
        if self.is_rewrite_due() {
            // This input only asks for a frame.
            inputs.push(Input::Resize);
        }
        inputs.extend(self.signals.pending());
        Ok(inputs)
    }

    fn pasted(&mut self) -> Option<String> {
        self.pasted.take()
    }

    fn give_back(&mut self, inputs: Vec<Input>) {
        self.given_back = inputs;
    }

    fn perform(&mut self, command: &Command) -> io::Result<()> {
        match command {
            Command::Copy(text) => {
                let mut out = io::stdout();
                out.write_all(copy_sequence(text).as_bytes())?;
                out.flush()
            }
            Command::Mouse(is_ours) => {
                self.has_mouse = *is_ours;
                let mut out = io::stdout();
                if *is_ours {
                    take_mouse(&mut out)
                } else {
                    execute!(out, event::DisableMouseCapture)
                }
            }
            Command::Suspend => self.suspend(),
            // Unlike `clear`, this does not wait for the terminal to report its cursor.
            Command::Redraw => self.terminal.resize(self.terminal.size()?.into()),
            Command::Close | Command::Leave => Ok(()),
        }
    }
}

/// When the next tick is due.
#[derive(Default)]
struct Ticks {
    #[expect(
        clippy::disallowed_types,
        reason = "playing is paced by the clock of the person who watches"
    )]
    next: Option<std::time::Instant>,
}

#[expect(
    clippy::disallowed_types,
    reason = "playing is paced by the clock of the person who watches"
)]
impl Ticks {
    /// How long to wait for a key.
    fn wait(&mut self, is_playing: bool) -> Duration {
        if !is_playing {
            self.next = None;
            return IDLE;
        }
        let now = std::time::Instant::now();
        self.next.get_or_insert(now + TICK).saturating_duration_since(now)
    }

    fn is_due(&mut self, is_playing: bool) -> bool {
        let now = std::time::Instant::now();
        let is_due = is_playing && self.next.is_some_and(|next| next <= now);
        if is_due {
            self.next = Some(now + TICK);
        }
        is_due
    }
}

/// The escape sequence that makes a terminal copy `text` to the clipboard, even over a remote connection (OSC 52).
fn copy_sequence(text: &str) -> String {
    format!("\x1b]52;c;{}\x07", BASE64_STANDARD.encode(text))
}

/// The message of the last panic.
static LAST_PANIC: Mutex<Option<String>> = Mutex::new(None);

/// Runs `work`. A panic is reported only after everything that `work` holds, including the terminal, has been released.
/// Panics that are caught inside `work`, such as those of a node's code, are not reported.
pub(crate) fn guarded<T>(work: impl FnOnce() -> T) -> T {
    match caught(work) {
        Ok(value) => value,
        Err(Panic { payload, text }) => {
            let _ = writeln!(io::stderr(), "{text}\nThis is a bug of orrery, not of the scenario.");
            panic::resume_unwind(payload)
        }
    }
}

/// A panic that came out of [`caught`].
pub struct Panic {
    /// The payload of the panic.
    pub payload: Box<dyn Any + Send>,
    /// Where and why, in words.
    pub text: String,
}

/// Runs `work` and suppresses panic messages until it has finished.
///
/// # Errors
/// The panic that ended it.
pub fn caught<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
    let previous = panic::take_hook();
    panic::set_hook(Box::new(|info| {
        let trace = Backtrace::capture();
        let is_asked_for = trace.status() == BacktraceStatus::Captured;
        let trace = if is_asked_for { format!("\n{trace}") } else { String::new() };
        if let Ok(mut last) = LAST_PANIC.lock() {
            *last = Some(format!("{info}{trace}"));
        }
    }));
    let outcome = panic::catch_unwind(AssertUnwindSafe(work));
    panic::set_hook(previous);
    outcome.map_err(|payload| {
        let text = LAST_PANIC.lock().ok().and_then(|mut last| last.take()).unwrap_or_default();
        Panic { payload, text }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clipboard_gets_the_text() {
        assert_eq!(copy_sequence("raft@1"), "\x1b]52;c;cmFmdEAx\x07");
    }

    #[test]
    fn leaving_writes_what_entering_needs_undone() {
        let mut out = Vec::new();
        // Raw mode cannot be left without a terminal, but the sequences are written nevertheless.
        let _ = leave(&mut out);
        let text = String::from_utf8(out).unwrap();
        for sequence in
            ["\x1b[?1049l", "\x1b[?25h", "\x1b[?1000l", "\x1b[?1002l", "\x1b[?1006l", "\x1b[?2004l"]
        {
            assert!(text.contains(sequence), "{sequence:?} in {text:?}");
        }
    }
}
