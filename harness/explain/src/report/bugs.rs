//! Says what each planted bug of a run is, and whether it has struck.
//!
//! A bug *strikes* at the first event in which a node acts otherwise than it does in the same run without that bug: it sends, writes,
//! notes or answers something else. Reaching the bug's code is not enough. A candidate that would count a duplicated vote twice acts
//! correctly as long as no vote is duplicated.

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, RunOptions};
use orrery_sim::{Bug, NodeId};

use super::lines::{Line, Rank};
use super::units::Moment;
use super::{END_OF_RUN, Run};

/// A bug that is switched on in a run.
pub(crate) struct PlantedBug {
    bug: Bug,
    strike: Strike,
}

enum Strike {
    First {
        moment: Moment,
        node: NodeId,
    },
    Never,
    /// The runs with and without the bug differ, but in no action of a node. For example, an invariant ends only one of them.
    Unknown,
}

/// The bugs of a case. It is repeated with and without each of them, up to the first difference.
pub(super) fn planted_bugs(definition: &dyn Definition, case: &Case) -> Vec<PlantedBug> {
    let mut planted = vec![];
    for bug in definition.bugs().iter().filter(|bug| case.bugs.iter().any(|id| id == bug.id)) {
        let mut correct = case.clone();
        correct.bugs.retain(|id| id != bug.id);
        let begin = |case| Runner::new(definition, case, &RunOptions::default());
        let strike = match (begin(case), begin(&correct)) {
            (Ok(buggy), Ok(correct)) => first_difference(buggy, correct),
            _ => Strike::Unknown,
        };
        planted.push(PlantedBug { bug: *bug, strike });
    }
    planted
}

/// Steps two runs side by side. The digest of a run includes every effect of its handlers.
fn first_difference(mut buggy: Runner, mut correct: Runner) -> Strike {
    loop {
        let has_stepped = buggy.step();
        if has_stepped != correct.step() {
            return Strike::Unknown;
        }
        if buggy.world().digest() != correct.world().digest() {
            let step = buggy.world().last();
            let moment = Moment { event: step.number, time: step.time };
            return step.handled_by.map_or(Strike::Unknown, |node| Strike::First { moment, node });
        }
        if !has_stepped {
            return if buggy.failure() == correct.failure() {
                Strike::Never
            } else {
                Strike::Unknown
            };
        }
    }
}

impl Run<'_> {
    /// A line for each planted bug. It stands at the first strike, or else at the end of the report.
    pub(super) fn bug_lines(&self) -> Vec<Line> {
        let end = Moment { event: END_OF_RUN, time: self.ending.time };
        let line = |planted: &PlantedBug| {
            let Bug { id, summary, .. } = planted.bug;
            let (moment, text) = match planted.strike {
                Strike::First { moment, node } => {
                    (moment, format!("Bug {id} first strikes, at {node}: {summary}"))
                }
                Strike::Never => (end, format!("Bug {id} has never struck ({summary})")),
                Strike::Unknown => (end, format!("Bug {id} is planted: {summary}")),
            };
            Line::new(moment.event, Rank::Note, [moment.time; 2], &text)
        };
        self.log.bugs.iter().map(line).collect()
    }
}
