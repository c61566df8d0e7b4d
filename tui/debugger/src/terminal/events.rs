//! Reads the events of the terminal, and translates them.

use std::io;
use std::time::Duration;

use crossterm::event::{
    self, Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers, MouseButton, MouseEvent,
    MouseEventKind,
};

use super::app::Input;
use crate::input::key::Key;
use crate::input::mouse::{Gesture, Mouse};

/// Waits for input or the timeout, and adds all input to `events`. Returns whether the terminal is still there.
pub(super) fn read_events(events: &mut Vec<Event>, mut timeout: Duration) -> io::Result<bool> {
    // Checked before each event, because the terminal may disappear directly after the last key.
    while !is_gone_after(timeout) {
        if !event::poll(Duration::ZERO)? {
            return Ok(true);
        }
        events.push(event::read()?);
        timeout = Duration::ZERO;
    }
    Ok(false)
}

/// Waits for input, a signal or the timeout, and returns whether the terminal disappeared meanwhile. crossterm 0.29
/// never returns from reading a terminal that has hung up, so it must not be called then.
#[cfg(unix)]
fn is_gone_after(timeout: Duration) -> bool {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    use rustix::stdio::{stdin, stdout};
    use std::io::IsTerminal as _;
    // If standard input is a pipe or a file, crossterm reads `/dev/tty`. macOS cannot poll that, but the output is the same terminal.
    let terminal = if stdin().is_terminal() { stdin() } else { stdout() };
    let mut watched = [PollFd::new(&terminal, PollFlags::IN)];
    let timeout = Timespec::try_from(timeout).ok();
    // An interruption means that there was a signal, which the caller checks next.
    let is_ready = poll(&mut watched, timeout.as_ref()).is_ok_and(|ready| 0 < ready);
    is_ready && watched[0].revents().intersects(PollFlags::HUP | PollFlags::ERR | PollFlags::NVAL)
}

/// Waits for input or the timeout.
#[cfg(not(unix))]
fn is_gone_after(timeout: Duration) -> bool {
    // An error will occur again when the input is read.
    let _ = event::poll(timeout);
    false
}

/// Recognises an answer to the colour query that arrives after the query has given up: `ESC ] 11;rgb:1e1e/1e1e/2e2e BEL`.
/// crossterm reports its characters as keys, possibly over several reads.
#[derive(Default)]
pub(super) struct LateReply {
    /// The number of its characters so far, after `ESC ]`.
    seen: Option<usize>,
}

impl LateReply {
    const START: &str = "11;rgb";
    const LONGEST: usize = "11;rgba:1e1e/1e1e/2e2e/ffff".len();

    /// Whether `event` is a part of such an answer. A key that cannot be one ends the answer, so a truncated one blocks nothing.
    pub(super) fn takes(&mut self, event: &Event) -> bool {
        let Event::Key(key) = event else { return false };
        let seen = self.seen.take();
        let KeyCode::Char(letter) = key.code else { return false };
        match (seen, key.modifiers, letter) {
            (_, KeyModifiers::ALT, ']') => self.seen = Some(0),
            (Some(_), KeyModifiers::CONTROL, 'g') | (Some(_), KeyModifiers::ALT, '\\') => {
                return true;
            }
            (Some(seen @ ..Self::LONGEST), KeyModifiers::NONE | KeyModifiers::SHIFT, _) => {
                let fits = match Self::START.chars().nth(seen) {
                    Some(expected) => letter == expected,
                    None => letter.is_ascii_hexdigit() || ":/".contains(letter),
                };
                self.seen = fits.then_some(seen + 1);
            }
            _ => {}
        }
        self.seen.is_some()
    }
}

pub(super) fn is_interrupt(event: &Event) -> bool {
    inputs_of(event).contains(&Input::Key(Key::Ctrl('c')))
}

pub(super) fn inputs_of(event: &Event) -> Vec<Input> {
    match event {
        Event::Key(key) => {
            // A terminal sends Alt with a key as Esc and the key, which looks the same as typing both quickly. Nothing
            // here uses Alt, so it counts as two keys.
            let is_alt = key.modifiers.contains(KeyModifiers::ALT) && !is_typed_by_alt_gr(*key);
            let pressed = key_of(*key);
            let esc = pressed.filter(|_| is_alt).map(|_| Key::Esc);
            esc.into_iter().chain(pressed).map(Input::Key).collect()
        }
        Event::Resize(..) => vec![Input::Resize],
        Event::Mouse(mouse) => mouse_of(*mouse).map(Input::Mouse).into_iter().collect(),
        Event::FocusGained | Event::FocusLost | Event::Paste(_) => Vec::new(),
    }
}

/// Whether a character was typed with `AltGr`, such as `@` and `[` on many keyboards. Windows and some terminals report
/// Ctrl and Alt with it. ASCII letters and digits are never typed with `AltGr`, so with these, both keys were really
/// pressed.
fn is_typed_by_alt_gr(key: KeyEvent) -> bool {
    let is_both = key.modifiers.contains(KeyModifiers::CONTROL | KeyModifiers::ALT);
    is_both
        && matches!(key.code, KeyCode::Char(letter) if letter.is_ascii_punctuation() || !letter.is_ascii())
}

/// What the mouse did, unless nothing here uses it.
fn mouse_of(mouse: MouseEvent) -> Option<Mouse> {
    let gesture = match mouse.kind {
        MouseEventKind::Down(MouseButton::Left) => Gesture::Press,
        MouseEventKind::Drag(MouseButton::Left) => Gesture::Drag,
        MouseEventKind::ScrollDown => Gesture::WheelDown,
        MouseEventKind::ScrollUp => Gesture::WheelUp,
        _ => return None,
    };
    Some(Mouse { x: mouse.column, y: mouse.row, gesture })
}

/// The key of an event of the terminal, unless it is one that nothing here uses.
fn key_of(key: KeyEvent) -> Option<Key> {
    if key.kind == KeyEventKind::Release {
        return None;
    }
    let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL) && !is_typed_by_alt_gr(key);
    Some(match key.code {
        KeyCode::Char(letter) if is_ctrl => Key::Ctrl(letter.to_ascii_lowercase()),
        KeyCode::Char(letter) => Key::Char(letter),
        KeyCode::Up => Key::Up,
        KeyCode::Down => Key::Down,
        KeyCode::Left => Key::Left,
        KeyCode::Right => Key::Right,
        KeyCode::PageUp => Key::PageUp,
        KeyCode::PageDown => Key::PageDown,
        KeyCode::Home => Key::Home,
        KeyCode::End => Key::End,
        KeyCode::Tab => Key::Tab,
        KeyCode::BackTab => Key::BackTab,
        KeyCode::Enter => Key::Enter,
        KeyCode::Esc => Key::Esc,
        KeyCode::Backspace => Key::Backspace,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_colour_is_dropped_and_the_keys_around_it_stay() {
        // `{` stands for ESC ], `}` for ESC \ and `!` for BEL.
        let event = |letter| {
            let (letter, modifiers) = match letter {
                '{' => (']', KeyModifiers::ALT),
                '}' => ('\\', KeyModifiers::ALT),
                '!' => ('g', KeyModifiers::CONTROL),
                _ => (letter, KeyModifiers::NONE),
            };
            Event::Key(KeyEvent::new(KeyCode::Char(letter), modifiers))
        };
        for (sent, typed) in [
            ("j{11;rgb:1e1e/1e1e/2e2e!a", "ja"),
            ("{11;rgba:FF/ff/ff/00}1", "1"),
            ("{11;rgb:1eqa", "qa"),
            ("]11;rgb", "]11;rgb"),
        ] {
            let mut reply = LateReply::default();
            let kept: String = sent.chars().filter(|it| !reply.takes(&event(*it))).collect();
            assert_eq!(kept, typed);
        }
    }

    #[test]
    fn keys_are_translated_and_releases_are_not_presses() {
        let press = |code, modifiers| key_of(KeyEvent::new(code, modifiers));
        assert_eq!(press(KeyCode::Char('c'), KeyModifiers::CONTROL), Some(Key::Ctrl('c')));
        assert_eq!(press(KeyCode::Char('J'), KeyModifiers::SHIFT), Some(Key::Char('J')));
        assert_eq!(press(KeyCode::F(1), KeyModifiers::NONE), None);
        let alt = Event::Key(KeyEvent::new(KeyCode::Char('q'), KeyModifiers::ALT));
        assert_eq!(inputs_of(&alt), [Key::Esc, Key::Char('q')].map(Input::Key));
        for letter in ['@', '[', ']', '{', '}', '\\', '|', '~', '€', 'ą'] {
            let typed =
                KeyEvent::new(KeyCode::Char(letter), KeyModifiers::CONTROL | KeyModifiers::ALT);
            assert_eq!(inputs_of(&Event::Key(typed)), [Input::Key(Key::Char(letter))]);
        }
        let mut release = KeyEvent::new(KeyCode::Char('j'), KeyModifiers::NONE);
        release.kind = KeyEventKind::Release;
        assert_eq!(key_of(release), None);
    }
}
