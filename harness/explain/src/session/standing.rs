//! The standing of a session: at the end of its run, or at the cursor in free play.

use orrery_run::runner::Runner;
use orrery_run::verdict::{Failure, FailureKind, Verdict};

use crate::events::snapshot::WorldView;
use crate::report::standing::{
    Obstacle, Stall, Standing, has_core, lasting_faults, waiting_client,
};
use crate::session::Session;
use crate::session::play::FreePlay;

impl Standing {
    /// The standing at the cursor in free play, and otherwise at the end of the run.
    pub fn of(session: &dyn Session) -> Self {
        let (report, is_free) = (session.report(), session.free_play().is_some());
        let is_reached = |failure: &&Failure| !is_free || failure.event <= session.cursor();
        match (report.violation.as_ref().filter(is_reached), session.stall()) {
            _ if !is_free && !session.is_complete() => Self::Unknown,
            (Some(failure), _) if failure.kind == FailureKind::Undecided => Self::Unknown,
            (Some(_), Some(stall)) if stall.violates_liveness() => Self::Stalled(stall),
            // The stall of free play is that at the cursor, which knows no results.
            (Some(failure), _) if !failure.is_goal() => {
                match Stall::of_report(report, &session.properties()) {
                    Some(stall) => Self::Stalled(stall),
                    None => Self::Violated(failure.clone()),
                }
            }
            (_, Some(stall)) if stall.lacks_progress() => Self::Stalled(stall),
            (_, Some(stall)) => Self::GoalMissed(stall),
            (Some(failure), None) => Self::Violated(failure.clone()),
            (None, None) if is_free || report.verdict == Verdict::Pass => Self::Safe,
            (None, None) => Self::Unknown,
        }
    }
}

impl Stall {
    /// Repeats the run of `session`. `None` unless it fails only by a missed goal or a rule of liveness, and can be repeated.
    pub fn of_run(session: &dyn Session) -> Option<Self> {
        let mut runner = session.rerun().filter(|_| session.free_play().is_none())?;
        runner.skip_explanation();
        while runner.step() {}
        Self::at_end(&runner.conclude(), &runner)
    }

    /// The stall at one moment of free play: too few nodes can work together, or a client has used half of its patience.
    pub(crate) fn in_play(play: &FreePlay, view: &WorldView, runner: &Runner) -> Option<Self> {
        let cause = if play.needs.is_some() && !has_core(runner, view) {
            Obstacle::TooFew(play.needs.clone())
        } else {
            waiting_client(view, runner.case().clients.patience)?
        };
        let mut obstacles = lasting_faults(view);
        obstacles.push(cause);
        Some(Self { obstacles, is_checked: !runner.monitors().names().is_empty() })
    }
}
