//! Decides what the terminal supports and what the user wants, for both the command line and the debugger.

use std::io::{self, IsTerminal};
use std::path::PathBuf;

/// Says what a variable of the environment holds.
type Variable<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The value of an environment variable.
#[expect(clippy::disallowed_methods, reason = "how a run looks is no part of it")]
pub fn variable(name: &str) -> Option<String> {
    std::env::var_os(name).map(|value| value.to_string_lossy().into_owned())
}

/// Whether a stream gets colours.
pub fn has_colour(stream: &impl IsTerminal) -> bool {
    wants_colour(&variable, stream.is_terminal())
}

/// Whether the debugger does without colours.
pub(crate) fn is_plain() -> bool {
    !wants_colour(&variable, true)
}

/// Whether lines can be redrawn on a stream.
pub fn can_draw(stream: &impl IsTerminal) -> bool {
    stream.is_terminal() && !is_dumb(&variable)
}

/// Whether the debugger can be opened.
pub fn has_screen() -> bool {
    can_draw(&io::stdout())
}

/// The columns and rows of standard output, if it is a terminal that knows them.
pub fn screen_size() -> Option<(usize, usize)> {
    let (columns, rows) = has_screen().then(crossterm::terminal::size)?.ok()?;
    (0 < columns.min(rows)).then(|| (columns.into(), rows.into()))
}

/// The folder in which the debugger saves its sessions: `orrery` in `XDG_STATE_HOME`, by default in `~/.local/state`,
/// or in `LOCALAPPDATA` on Windows. `None` if none of these exists.
#[expect(clippy::disallowed_methods, reason = "where something is kept is no part of a run")]
pub fn state_folder() -> Option<PathBuf> {
    let of =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let home =
        || if cfg!(windows) { of("LOCALAPPDATA") } else { Some(of("HOME")?.join(".local/state")) };
    // According to the XDG Base Directory Specification, a relative path must be ignored.
    let state_home = of("XDG_STATE_HOME").filter(|folder| folder.is_absolute());
    Some(state_home.or_else(home)?.join("orrery"))
}

fn is_dumb(of: Variable<'_>) -> bool {
    of("TERM").is_some_and(|name| name == "dumb")
}

/// `NO_COLOR` takes precedence over `CLICOLOR_FORCE`, and that over `CLICOLOR` and the terminal:
/// <https://bixense.com/clicolors>.
fn wants_colour(of: Variable<'_>, is_terminal: bool) -> bool {
    let is_set = |name: &str| of(name).is_some_and(|value| !value.is_empty());
    let is_zero = |name: &str| of(name).is_some_and(|value| value == "0");
    if is_set("NO_COLOR") {
        return false;
    }
    is_set("CLICOLOR_FORCE") && !is_zero("CLICOLOR_FORCE")
        || is_terminal && !is_dumb(of) && !is_zero("CLICOLOR")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_are_decided_as_elsewhere() {
        for (variables, on_terminal, elsewhere) in [
            ("", true, false),
            ("NO_COLOR=1", false, false),
            ("NO_COLOR=", true, false),
            ("TERM=dumb", false, false),
            ("TERM=xterm CLICOLOR=0", false, false),
            ("CLICOLOR=1", true, false),
            ("CLICOLOR_FORCE=1", true, true),
            ("CLICOLOR_FORCE=1 TERM=dumb CLICOLOR=0", true, true),
            ("CLICOLOR_FORCE=0", true, false),
            ("CLICOLOR_FORCE=1 NO_COLOR=1", false, false),
        ] {
            let of = |name: &str| {
                let mut pairs = variables.split(' ').filter_map(|pair| pair.split_once('='));
                pairs.find(|(key, _)| *key == name).map(|(_, value)| value.to_string())
            };
            let said = (wants_colour(&of, true), wants_colour(&of, false));
            assert_eq!(said, (on_terminal, elsewhere), "{variables}");
        }
    }
}
