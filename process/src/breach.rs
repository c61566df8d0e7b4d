//! What a program did against the protocol.

use std::fmt::Display;

use orrery_sandbox::{Process, Silence};
use orrery_sim::Duration;
use orrery_sim::text::beginning;

use crate::program::Command;
use crate::wire::Line;

/// The largest number of characters of a line that a verdict quotes.
const QUOTED: usize = 300;
/// The label of an unfinished line.
const PARTIAL: &str = "it wrote, without a line break";

/// A breach of the protocol. It ends the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Breach {
    /// What the node did, as the rest of a sentence that begins with its name.
    pub what: String,
    /// The lines in question, and what was expected.
    pub facts: Vec<String>,
    /// The one of the facts that says what was expected.
    pub expectation: Option<String>,
    /// Whether it used up its time, its memory or the room for its output.
    pub is_at_limit: bool,
    pub cause: Cause,
}

/// What is needed to word a breach for the user of a library.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The process has ended.
    End,
    /// A thread or a task has ended with an exception, and the process lives on.
    Uncaught,
    /// `calls` says where the handler stood, if that is known.
    Timeout {
        limit: Duration,
        calls: Vec<String>,
    },
    /// This line could not be carried out.
    Line(Box<Line>),
    /// Standard output had other text than JSON.
    Text,
    TooMuchOutput,
    Other,
}

impl Breach {
    pub(crate) fn new(what: impl Into<String>, expected: impl Display) -> Self {
        let expectation = format!("expected {expected}");
        Self {
            what: what.into(),
            facts: vec![expectation.clone()],
            expectation: Some(expectation),
            is_at_limit: false,
            cause: Cause::Other,
        }
    }

    pub(crate) fn caused_by(self, cause: Cause) -> Self {
        Self { cause, ..self }
    }

    /// Adds the key that raises the limit which was reached. The facts of other causes name it themselves.
    pub(crate) fn with_key(mut self) -> Self {
        match self.cause {
            Cause::Timeout { .. } => self.what.push_str("; if it needs more, raise `turn_limit`"),
            Cause::End => self.what.push_str("; see `memory_limit` and `cpu_limit`"),
            Cause::TooMuchOutput => self.what.push_str("; this limit grows with `memory_limit`"),
            Cause::Uncaught | Cause::Line(_) | Cause::Text | Cause::Other => {}
        }
        self
    }

    /// Quotes a line before the other facts, unless it is empty.
    pub(crate) fn quoting(mut self, label: &str, line: impl Display) -> Self {
        let line = line.to_string();
        if !line.is_empty() {
            self.facts.insert(0, format!("{label}: {}", shortened(&line)));
        }
        self
    }

    pub(crate) fn not_started(reason: &str) -> Self {
        Self::new("did not start", "a program that reads `init`").quoting("reason", reason)
    }

    pub(crate) fn ended(how: String) -> Self {
        Self::new(how, "a node that runs until the run ends").caused_by(Cause::End)
    }

    pub(crate) fn not_text(lossy: &str) -> Self {
        Self::new("wrote bytes that are not text", "UTF-8").quoting("it wrote", lossy)
    }

    pub(crate) fn unfinished_line(partial: &str) -> Self {
        Self::new("stopped in the middle of a line", "a line break, and standard output flushed")
            .quoting(PARTIAL, partial)
    }

    pub(crate) fn too_much_output(bytes: usize, when: &str) -> Self {
        let breach =
            Self::new(format!("wrote too much {when}"), format!("at most {} MiB", bytes >> 20));
        Self { is_at_limit: true, ..breach.caused_by(Cause::TooMuchOutput) }
    }

    /// No line came from `process`, although `awaited` was due within `limit`.
    pub(crate) fn of_silence(
        command: &Command,
        process: &Process,
        silence: Silence,
        awaited: &str,
        limit: Duration,
    ) -> Self {
        let is_at_limit = matches!(silence, Silence::Timeout { .. } | Silence::TooLong { .. })
            || process.has_exceeded_limit();
        let breach = match silence {
            Silence::Timeout { partial } => Self::new(
                format!("did not answer within {limit} of real time"),
                format!("`{awaited}` with a line break, and standard output flushed"),
            )
            .caused_by(Cause::Timeout { limit, calls: vec![] })
            .quoting(PARTIAL, partial),
            Silence::Ended { how, partial } => Self::ended(how).quoting(PARTIAL, partial),
            Silence::TooLong { start } => {
                let limit = command.launch.limits.line;
                Self::too_much_output(limit, "in one line").quoting("it wrote", start)
            }
            Silence::NotText { lossy } => Self::not_text(&lossy),
        };
        Self { is_at_limit, ..breach }
    }
}

/// The beginning of a long line.
pub(crate) fn shortened(line: &str) -> String {
    beginning(line, QUOTED, " ..")
}
