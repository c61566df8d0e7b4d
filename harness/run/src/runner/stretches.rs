//! Makes the checks of long fields cheap. Monitors put them off for a stretch of the run. If they
//! then suspect anything, the stretch is repeated from a copy with all checks, so a run still ends
//! at its first wrong event.
//!
//! Let the nodes agree on a log, which has become long by event 512:
//!
//! ```text
//! events 513 to 1,024   most checks read only the end of a log; the stretch passes
//! event 1,024           the runner copies itself; the next stretch goes to event 2,048
//! event 1,500           n2 overwrites entry 10 of its log, and no check reads it
//! event 1,600           a check reads the whole log of n2, and finds the conflict
//! from the copy         every check reads the whole log, and the run fails at event 1,500
//! ```
//!
//! A caller that watches single events cannot take them back. For it, a copy goes through the
//! stretch first.

use orrery_sim::World;
use orrery_sim::erased::AnyNode;

use super::Runner;
use crate::support::panics;

/// While no monitor has long data, they are asked again after so many events.
const PAUSE: u64 = 256;

#[derive(Clone, Copy)]
pub(super) struct Stretch {
    /// The number of its last event.
    pub end: u64,
    /// Whether monitors put off checks.
    pub is_deferred: bool,
}

impl Stretch {
    pub(super) const FIRST: Self = Self { end: PAUSE, is_deferred: false };
}

impl Runner {
    /// Makes all remaining events.
    pub fn run_to_end(&mut self) {
        self.run_while(&|_| true);
    }

    /// Makes events for as long as `goes_on` accepts the state. It may be asked about a state twice.
    pub fn run_while(&mut self, goes_on: &impl Fn(&World<AnyNode>) -> bool) {
        while !self.has_ended && goes_on(&self.world) {
            if self.world.events() < self.stretch.end {
                self.step();
            } else if self.begin_stretch() {
                let before = self.clone();
                if !self.passes_stretch(goes_on) {
                    *self = before;
                    self.catch_up();
                }
            }
        }
    }

    /// Begins the next stretch, for a caller that watches its events.
    #[cold]
    pub(super) fn look_ahead(&mut self) {
        if !self.begin_stretch() {
            return;
        }
        // The copy runs ahead, which the display of progress must not show.
        let mut copy = Self { gauge: None, ..self.clone() };
        if !copy.passes_stretch(&|_| true) {
            self.catch_up();
        }
    }

    /// Makes all checks at once from now on, because no copy can foresee a run that is steered.
    pub(super) fn stop_deferring(&mut self) {
        self.catch_up();
        self.stretch.end = u64::MAX;
    }

    /// Returns whether checks are put off in the new stretch.
    fn begin_stretch(&mut self) -> bool {
        self.catch_up();
        let events = self.world.events();
        assert!(events >= self.stretch.end, "a stretch begins after the end of the last one");
        let is_deferred = self.monitors.defer();
        // A copy can cost as much as the run so far, so each stretch doubles the run.
        let length = if is_deferred { events } else { PAUSE };
        self.stretch = Stretch { end: events + length, is_deferred };
        is_deferred
    }

    /// Runs to the end of the stretch. Returns whether no monitor suspects anything.
    fn passes_stretch(&mut self, goes_on: &impl Fn(&World<AnyNode>) -> bool) -> bool {
        let passes = panics::catch(|| {
            while self.world.events() < self.stretch.end && goes_on(&self.world) && self.step() {}
            self.violated.is_empty() && !self.has_panicked && self.catch_up()
        });
        passes.unwrap_or(false)
    }

    fn catch_up(&mut self) -> bool {
        !std::mem::take(&mut self.stretch.is_deferred)
            || self.monitors.catch_up((&self.world).into())
    }
}
