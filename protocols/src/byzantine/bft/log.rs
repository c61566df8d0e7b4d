//! A list of commands that messages share.
//!
//! A checkpoint of PBFT carries the whole log, and most messages of `HotStuff` a whole branch. The digest of a run takes in the name of
//! each command in each message. So a log prints each command once, and keeps the text.

use std::cmp::Ordering;
use std::fmt::{self, Debug, Formatter};
use std::ops::Deref;
use std::sync::Arc;

use serde::ser::SerializeSeq;
use serde::{Serialize, Serializer};

use super::messages::Command;

/// Follows each name in the text, so that `c1.1` is no beginning of `c1.10`.
const SEPARATOR: char = ' ';

/// It is ordered, printed and serialized like a `Vec<Command>`. Copies share their memory until one of them changes.
#[derive(Clone, Default)]
pub struct Log(Arc<Entries>);

#[derive(Clone, Default)]
struct Entries {
    commands: Vec<Command>,
    /// The names of the commands, as in `c1.1 null c2.1 `.
    text: String,
    /// The length of each name.
    lengths: Vec<usize>,
}

impl Log {
    pub(super) fn push(&mut self, command: Command) {
        let Entries { commands, text, lengths } = Arc::make_mut(&mut self.0);
        let name = command.to_string();
        commands.push(command);
        text.push_str(&name);
        text.push(SEPARATOR);
        lengths.push(name.len());
    }

    /// Whether it begins with all commands of `other`.
    pub(super) fn extends(&self, other: &Self) -> bool {
        self.0.text.starts_with(&other.0.text)
    }
}

impl Deref for Log {
    type Target = [Command];

    fn deref(&self) -> &[Command] {
        &self.0.commands
    }
}

impl FromIterator<Command> for Log {
    fn from_iter<I: IntoIterator<Item = Command>>(commands: I) -> Self {
        let mut log = Self::default();
        for command in commands {
            log.push(command);
        }
        log
    }
}

impl PartialEq for Log {
    fn eq(&self, other: &Self) -> bool {
        self.0.text == other.0.text
    }
}

impl Eq for Log {}

impl Ord for Log {
    /// Most votes are for equal logs, and texts are compared much faster than commands.
    fn cmp(&self, other: &Self) -> Ordering {
        if self == other { Ordering::Equal } else { self.0.commands.cmp(&other.0.commands) }
    }
}

impl PartialOrd for Log {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Debug for Log {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.0.commands.fmt(f)
    }
}

impl Serialize for Log {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Entries { text, lengths, .. } = &*self.0;
        let mut names = serializer.serialize_seq(Some(lengths.len()))?;
        let mut start = 0;
        for length in lengths {
            names.serialize_element(&text[start..start + length])?;
            start += length + SEPARATOR.len_utf8();
        }
        names.end()
    }
}

#[cfg(test)]
mod tests {
    use orrery_sim::Digest;

    use super::*;

    #[test]
    fn a_log_behaves_like_a_list_of_commands() {
        let [one, nine, ten] = [1, 9, 10].map(Command::Decoy);
        let lists = [vec![], vec![one], vec![nine], vec![ten], vec![one, Command::Null, ten]];
        let log_of = |list: &[Command]| list.iter().copied().collect::<Log>();
        for list in &lists {
            let log = log_of(list);
            assert_eq!(Digest::of(&log), Digest::of(list));
            assert_eq!(format!("{log:?}"), format!("{list:?}"));
            for other in &lists {
                assert_eq!(log.cmp(&log_of(other)), list.cmp(other));
                assert_eq!(log.extends(&log_of(other)), list.starts_with(other));
            }
        }
    }
}
