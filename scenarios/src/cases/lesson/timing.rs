//! The moment at which the task of a lesson can be solved, and attempts that fail only because of their timing.

use orrery_explain::session::Session;
use orrery_run::spec::Case;
use orrery_sim::plan::Trigger;

use super::{Attempt, Prepared};

impl Prepared {
    /// The event at which the task starts: the one after which its solution intervenes. It is 0 if the solution has no
    /// interventions, as with another seed.
    pub fn task_start(&self) -> u64 {
        let start = || self.planned().and_then(|case| self.shared_events(case));
        *self.task_start.get_or_init(|| start().unwrap_or(0))
    }

    /// Whether the solution also works if all its interventions directly follow [`Prepared::task_start`]. A plan can
    /// act at any time, but the debugger only at the time of an event.
    pub fn is_solvable_at_start(&self) -> bool {
        self.planned().is_none_or(|case| self.solves_after(case, self.task_start()))
    }

    /// The solution, if it has interventions.
    fn planned(&self) -> Option<&Case> {
        self.solution.as_ref().filter(|case| !case.interventions.is_empty())
    }

    /// The explanation for a failed attempt whose interventions solve the task at [`Prepared::task_start`].
    pub(super) fn wrong_time(&self, case: &Case) -> Option<String> {
        let start = self.planned().map(|_| self.task_start())?;
        if case.interventions.is_empty() || !self.solves_after(case, start) {
            return None;
        }
        let when = if self.shared_events(case)? < start { "early" } else { "late" };
        Some(format!("the idea is right, but it comes too {when}. Do the same after event {start}"))
    }

    /// Whether the interventions of `case` solve the task if they directly follow `event`.
    fn solves_after(&self, case: &Case, event: u64) -> bool {
        let mut moved = case.clone();
        for (item, event) in moved.interventions.iter_mut().zip(event..) {
            (item.trigger, item.within) = (Trigger::Behind(event), None);
        }
        matches!(self.conditions().attempt(&moved), Ok(Attempt::Done(_)))
    }

    /// The number of events in the run of `case` before its first intervention.
    fn shared_events(&self, case: &Case) -> Option<u64> {
        let plain = Case { interventions: vec![], ..case.clone() };
        let (mut one, mut other) =
            (self.subject.begin(case).ok()?, self.subject.begin(&plain).ok()?);
        let next =
            |session: &mut dyn Session| session.advance(1).then(|| session.marks().last().copied());
        let mut shared = 0;
        while next(&mut *one).is_some_and(|mark| Some(mark) == next(&mut *other)) {
            shared += 1;
        }
        Some(shared)
    }
}
