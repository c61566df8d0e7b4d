//! The questions about a whole run, and their possible answers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// A question about a whole run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Question {
    /// Did all rules of safety and all checks of the history hold?
    Safe,
    /// Did the protocol choose its value, fill its log, or end its transactions?
    Decided,
    /// Do all running nodes have the latest updates?
    Converged,
    /// Did all running nodes notice each crash?
    Detected,
    /// Was no running node declared failed?
    Accurate,
    /// Did the clients' requests succeed?
    Served,
    /// Did all [rules of liveness](orrery_sim::Monitor::liveness_rules) hold? Only a run that violates one answers this.
    Live,
}

impl Question {
    /// How a report asks it.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Safe => "Safe?",
            Self::Decided => "Decided?",
            Self::Converged => "Converged?",
            Self::Detected => "Detected?",
            Self::Accurate => "Accurate?",
            Self::Served => "Served?",
            Self::Live => "Live?",
        }
    }
}

/// The answer to a [`Question`], from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// Without exception.
    Yes,
    /// Yes, but with long pauses.
    WithGaps,
    /// The run has ended too soon to say.
    NotYet,
    /// Something was not checked.
    Unknown,
    /// For some requests, transactions, updates or crashes, but not for others.
    NotAll,
    /// For a while, and then no more.
    NotToTheEnd,
    /// Never; or for safety and accuracy, not always.
    No,
}

/// The answers of one run.
pub type Answers = BTreeMap<Question, Answer>;

impl Answer {
    /// The answer as it stands in a sentence.
    pub const fn words(self) -> &'static str {
        match self {
            Self::Yes => "yes",
            Self::WithGaps => "with gaps",
            Self::NotYet => "not yet",
            Self::Unknown => "unknown",
            Self::NotAll => "not all",
            Self::NotToTheEnd => "not to the end",
            Self::No => "no",
        }
    }
}

/// The progress of a run in one word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// Nobody has waited long.
    Steady,
    /// No client had a response for a long time, and then the service resumed.
    Resumed,
    /// Somebody has waited long when the run ends.
    Blocked,
}
