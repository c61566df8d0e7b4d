//! An effect of a handler, as people read it.

use std::fmt;

/// The result in the answer to an operation that has failed.
pub(crate) const FAILED: &str = "fail";

/// One effect. `Display` writes its line, such as `send n2 Ping (lost)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectRow {
    /// What the node has done.
    pub kind: EffectKind,
    /// The line without the word of its kind.
    pub detail: String,
}

/// The kinds of effects that views tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EffectKind {
    /// The node sent a message.
    Send,
    /// It answered a client.
    Answer,
    /// Its program printed a line.
    Print,
    /// Anything else, such as a write or a timer. The detail is the whole line.
    Other,
}

impl EffectKind {
    /// What the line of such an effect begins with.
    pub const fn prefix(self) -> &'static str {
        match self {
            Self::Send => "send ",
            Self::Answer => "answer ",
            Self::Print => "print ",
            Self::Other => "",
        }
    }

    /// An effect of this kind.
    pub fn with(self, detail: impl Into<String>) -> EffectRow {
        EffectRow { kind: self, detail: detail.into() }
    }
}

impl fmt::Display for EffectRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.kind.prefix(), self.detail)
    }
}
