//! What the editor needs from the command line, which a program or a browser may lack.

use orrery_harness::Subject;
use orrery_run::spec::Case;
use orrery_scenarios::{Override, Scenario};

/// Reads lines such as `raft --partition leader@2s..5s`.
pub trait Experiments {
    /// The line with which the editor opens for the topic with this title, or for none.
    fn example(&self, topic: Option<&str>) -> Option<String>;

    /// What can be typed at the end of `text`.
    fn completions(&self, text: &str) -> Completions;

    /// The run that `line` names.
    ///
    /// # Errors
    /// If it names none.
    fn resolve(&self, line: &str) -> Result<Experiment, Refusal>;
}

/// A run that has not begun.
pub struct Experiment {
    /// The scenario that the line names.
    pub scenario: Scenario,
    /// What the options of the line change in it.
    pub overrides: Vec<Override>,
    /// The ids of the planted bugs that are switched on.
    pub bugs: Vec<String>,
    /// The protocol that runs it.
    pub subject: Subject,
    /// The scenario with its seed and these changes.
    pub case: Case,
    /// What the user must know about it.
    pub remark: Option<String>,
}

/// Why a line names no run.
pub struct Refusal {
    /// What is wrong with the line.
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
pub struct Completions {
    /// The byte from which each of them replaces the text.
    pub start: usize,
    /// The help of the flag whose value is being typed.
    pub help: Option<String>,
    /// Each text with its meaning, which may be empty.
    pub offers: Vec<(String, String)>,
}
