//! What the editor needs from the command line, which a program or a browser may lack.

use orrery_harness::{Case, Subject};
use orrery_scenarios::{Override, Scenario};

/// Reads lines such as `raft --partition leader@2s..5s`.
pub(crate) trait Experiments {
    /// The line with which the editor opens for the topic with this title, or for none.
    fn example(&self, topic: Option<&str>) -> Option<String>;

    /// What can be typed at the end of `text`.
    fn completions(&self, text: &str) -> Completions;

    /// The run that `line` names.
    fn resolve(&self, line: &str) -> Result<Experiment, Refusal>;
}

/// A run that has not begun.
pub(crate) struct Experiment {
    pub scenario: Scenario,
    pub overrides: Vec<Override>,
    pub bugs: Vec<String>,
    pub subject: Subject,
    pub case: Case,
    /// What the user must know about it.
    pub remark: Option<String>,
}

/// Why a line names no run.
pub(crate) struct Refusal {
    pub problem: String,
    /// The line that is probably meant.
    pub correction: Option<String>,
}

impl From<String> for Refusal {
    fn from(problem: String) -> Self {
        Self { problem, correction: None }
    }
}

/// The ways to continue a text.
#[derive(Default)]
pub(crate) struct Completions {
    /// The byte from which each of them replaces the text.
    pub start: usize,
    /// The help of the flag whose value is being typed.
    pub help: Option<String>,
    /// Each text with its meaning, which may be empty.
    pub offers: Vec<(String, String)>,
}
