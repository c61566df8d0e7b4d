//! The result of a checker, and the evidence for it.

use std::fmt;

use serde::Serialize;

use crate::evidence::counted;
use crate::history::Operation;
use crate::picture::Picture;

pub use crate::evidence::{
    Budget, Edge, Explanation, Finding, Happening, KeyOrder, Orders, Stuck, Unknown, Witness,
};
pub use crate::interval::WindowOperation;

/// The result of a checker, with what it counted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Report {
    /// Whether the history satisfies the rule.
    pub finding: Finding,
    /// The number of operations in the history, including failed ones.
    pub operations: usize,
    /// The number of parts that were judged, one per key.
    pub keys: usize,
    /// How many times an operation was tried, without the explanation.
    pub steps: u64,
    /// The strongest models that the history satisfies, if the check compares it with several.
    /// Models are only partially ordered, so there may be more than one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub strongest_kept: Vec<&'static str>,
    /// The weakest models that the history violates.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub weakest_violated: Vec<&'static str>,
    /// The picture, if it was [requested](crate::subject::Options::picture).
    #[serde(skip)]
    pub picture: Option<Box<Picture>>,
}

impl Report {
    /// Returns a report that names no other models.
    pub fn new(finding: Finding, operations: usize, keys: usize, steps: u64) -> Self {
        let (strongest_kept, weakest_violated) = (Vec::new(), Vec::new());
        let picture = None;
        Self { finding, operations, keys, steps, strongest_kept, weakest_violated, picture }
    }

    /// Turns *holds* into *unknown* if no operation has completed, or none of those that `observe` the state.
    pub(crate) fn requiring_evidence<I, O>(
        self,
        operations: &[Operation<I, O>],
        observe: impl Fn(&I, Option<&O>) -> bool,
    ) -> Self {
        let has_completed = operations.iter().any(|it| it.output().is_some());
        let mut reads = operations.iter().filter(|it| observe(&it.input, it.output())).peekable();
        let lacks_reads = reads.peek().is_some() && reads.all(|read| read.output().is_none());
        if lacks_reads || !has_completed { self.without_evidence(has_completed) } else { self }
    }

    /// Turns *holds* into *unknown*, for a history in which no response could have been wrong.
    pub(crate) fn without_evidence(mut self, has_completed: bool) -> Self {
        if self.holds() {
            let reason = if has_completed { Unknown::NoneObserved } else { Unknown::NoneCompleted };
            self.finding = Finding::Unknown(reason);
            self.strongest_kept.clear();
        }
        self
    }

    /// Returns the picture of the history if it was requested, or else that of the explanation if there is one.
    pub fn drawn(&self) -> Picture {
        let mut picture = match (&self.picture, &self.finding) {
            (Some(picture), _) => (**picture).clone(),
            (None, finding) => Picture::of_finding(finding, std::iter::empty()),
        };
        for (what, levels) in [
            ("Weakest model violated", &self.weakest_violated),
            ("Strongest model kept", &self.strongest_kept),
        ] {
            if !levels.is_empty() {
                picture.notes.push(format!("{what}: {}.", levels.join(", ")));
            }
        }
        picture
    }

    /// Whether the finding is *holds*.
    pub fn holds(&self) -> bool {
        matches!(self.finding, Finding::Holds(_))
    }

    /// Whether the finding is *violated*.
    pub fn is_violated(&self) -> bool {
        matches!(self.finding, Finding::Violated(_))
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.finding)?;
        let operations = counted(self.operations as u64, "operation");
        let keys = counted(self.keys as u64, "key");
        let steps = counted(self.steps, "step");
        if !self.weakest_violated.is_empty() {
            writeln!(f, "weakest model violated: {}", self.weakest_violated.join(", "))?;
        }
        if !self.strongest_kept.is_empty() {
            writeln!(f, "strongest model kept: {}", self.strongest_kept.join(", "))?;
        }
        write!(f, "({operations}, {keys}, {steps})")
    }
}
