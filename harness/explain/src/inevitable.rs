//! Finds out when a failure became inevitable, by repeating the rest of a failing run from several moments with other
//! random draws.
//!
//! Up to each moment the run is unchanged, and after it every draw differs. If almost no other ending fails, the
//! failure was bad luck. From the moment at which all endings fail, it was inevitable. The faults of the plan stay the
//! same.

use serde::Serialize;

use orrery_run::verdict::Verdict;
use orrery_sim::SimTime;
use orrery_sim::plan::Action;

use crate::session::{Session, SessionError};

/// The outcomes of other endings from one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Endings {
    /// The number of endings that pass.
    pub passed: u64,
    /// The number that violate the same invariant or miss the same goal.
    pub same: u64,
    /// The number that fail in another way.
    pub other: u64,
    /// The number without a verdict.
    pub unknown: u64,
}

impl Endings {
    /// The number of endings.
    pub const fn all(&self) -> u64 {
        self.passed + self.same + self.other + self.unknown
    }
}

/// A moment of the run, with the endings from there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Moment {
    /// The last event that is unchanged; 0 if none is.
    pub event: u64,
    /// Its time, in nanoseconds.
    pub time_ns: u64,
    /// The endings.
    pub endings: Endings,
}

/// The moments, in order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Inevitability {
    /// What failed: the rule or goal.
    pub failed: String,
    /// The event at which it failed.
    pub at: u64,
    /// What became of each moment.
    pub moments: Vec<Moment>,
}

impl Inevitability {
    /// The first moment from which all endings fail in the same way; `None` if there is none.
    pub fn decided(&self) -> Option<&Moment> {
        let is_certain = |moment: &&Moment| moment.endings.same == moment.endings.all();
        let count = self.moments.iter().rev().take_while(is_certain).count();
        self.moments.get(self.moments.len() - count)
    }
}

/// The name of the invariant, goal or checker that failed in a run.
pub fn failure(session: &dyn Session) -> Option<String> {
    let report = session.report();
    if report.verdict != Verdict::Fail {
        return None;
    }
    let missed = || report.goals.iter().find(|goal| goal.reached_at_event.is_none());
    let found = report.violation.as_ref().map(|failure| failure.found_by.clone());
    Some(found.or_else(|| missed().map(|goal| goal.name.clone())).unwrap_or_default())
}

/// What decides the result of a run whose endings all fail, even from its start.
pub fn decider(session: &dyn Session) -> &'static str {
    match session.case() {
        Some(case) if !case.interventions.is_empty() => "the plan with its interventions",
        Some(case) if case.swarm.is_some() => "the plan of faults drawn for this seed",
        Some(case) if !case.plan.items.is_empty() => "the scenario's own plan",
        _ => "the scenario itself",
    }
}

/// Other endings of a run after one of its events, made step by step. Ending number `i` uses the seed `seed + i`.
pub struct Draws {
    event: u64,
    failed: Option<String>,
    seed: u64,
    runs: u64,
    endings: Endings,
    /// The ending in progress.
    current: Option<Box<dyn Session>>,
}

impl Draws {
    /// Prepares `runs` endings after `event`. `failed` is what failed in the run itself.
    pub const fn new(event: u64, failed: Option<String>, seed: u64, runs: u64) -> Self {
        let endings = Endings { passed: 0, same: 0, other: 0, unknown: 0 };
        Self { event, failed, seed, runs, endings, current: None }
    }

    /// The event after which they start.
    pub const fn event(&self) -> u64 {
        self.event
    }

    /// The outcomes of the finished endings.
    pub const fn endings(&self) -> Endings {
        self.endings
    }

    /// What failed in the run itself.
    pub fn failed(&self) -> Option<&str> {
        self.failed.as_deref()
    }

    /// Starts an ending, or makes up to `events` events of the current one. Returns whether there is more to do. If an
    /// ending was started, the cursor of `session` is then at [`Draws::event`].
    ///
    /// # Errors
    /// If the run had already ended there, or cannot be changed.
    pub fn advance(
        &mut self,
        session: &mut dyn Session,
        events: u64,
    ) -> Result<bool, SessionError> {
        if self.runs <= self.endings.all() {
            return Ok(false);
        }
        let Some(ending) = &mut self.current else {
            session.seek(self.event)?;
            let seed = self.seed.wrapping_add(self.endings.all());
            self.current = Some(session.fork(&Action::Reseed(seed))?);
            return Ok(true);
        };
        if ending.advance_to_verdict(events) {
            return Ok(true);
        }
        let failed = self.failed.as_deref();
        match ending.report().verdict {
            Verdict::Pass => self.endings.passed += 1,
            Verdict::Fail if failed.is_some() && failure(&**ending).as_deref() == failed => {
                self.endings.same += 1;
            }
            Verdict::Fail => self.endings.other += 1,
            Verdict::Unknown | Verdict::Error => self.endings.unknown += 1,
        }
        self.current = None;
        Ok(self.endings.all() < self.runs)
    }
}

/// Computes the curve of a failing run step by step. It first examines moments spread evenly over the events up to the
/// failure. Then it examines as many between the last moment from which some ending passes and the first from which
/// none does.
pub struct Inquiry {
    curve: Inevitability,
    points: u64,
    runs: u64,
    /// The moments that remain to be examined, the next one last.
    open: Vec<u64>,
    draws: Option<Draws>,
    /// Whether the second, closer examination has begun.
    is_close: bool,
}

impl Inquiry {
    /// Prepares the examination of the run of `session`, which must be complete.
    ///
    /// # Errors
    /// If the run does not fail.
    pub fn new(session: &dyn Session, points: u64, runs: u64) -> Result<Self, SessionError> {
        let Some(failed) = failure(session) else {
            let verdict = session.report().verdict;
            return Err(SessionError(format!(
                "the run's verdict is {verdict}: only a failure can become inevitable"
            )));
        };
        let violation = session.report().violation.as_ref();
        let at = violation.map_or(session.events(), |failure| failure.event).max(1);
        let last = (at - 1).min(session.events().saturating_sub(1));
        let curve = Inevitability { failed, at, moments: vec![] };
        let open = spread((0, last), points);
        Ok(Self { curve, points, runs, open, draws: None, is_close: false })
    }

    /// The results so far.
    pub const fn curve(&self) -> &Inevitability {
        &self.curve
    }

    /// How many endings are finished, and how many are planned so far.
    pub fn progress(&self) -> (u64, u64) {
        let begun = self.draws.iter().len() as u64;
        let drawn = self.draws.as_ref().map_or(0, |draws| draws.endings.all());
        let done = self.curve.moments.len() as u64;
        (done * self.runs + drawn, (done + begun + self.open.len() as u64) * self.runs)
    }

    /// Makes up to `events` events of one ending. Returns whether there is more to do. This may move the cursor of
    /// `session`.
    ///
    /// # Errors
    /// If the run cannot be changed.
    pub fn advance(
        &mut self,
        session: &mut dyn Session,
        events: u64,
    ) -> Result<bool, SessionError> {
        if let Some(draws) = &mut self.draws {
            if draws.advance(session, events)? {
                return Ok(true);
            }
            let (event, endings) = (draws.event, draws.endings);
            let mark = event.checked_sub(1).and_then(|place| session.marks().get(place as usize));
            let time = mark.map_or(SimTime::ZERO, |mark| mark.time);
            let moments = &mut self.curve.moments;
            let place = moments.partition_point(|moment| moment.event < event);
            moments.insert(place, Moment { event, time_ns: time.as_nanos(), endings });
            self.draws = None;
        }
        if self.open.is_empty() && !self.is_close {
            self.is_close = true;
            self.look_closer();
        }
        let seed = session.header().seed.wrapping_add(1);
        let failed = || Some(self.curve.failed.clone());
        self.draws = self.open.pop().map(|event| Draws::new(event, failed(), seed, self.runs));
        Ok(self.draws.is_some())
    }

    /// Adds moments between the last from which some ending passes and the first from which none does.
    fn look_closer(&mut self) {
        let moments = &self.curve.moments;
        let Some(decided) = self.curve.decided() else { return };
        let before = moments.iter().rev().find(|moment| moment.event < decided.event);
        if let Some(before) = before.filter(|before| before.event + 1 < decided.event) {
            self.open = spread((before.event + 1, decided.event - 1), self.points);
        }
    }
}

/// The curve of a failing run, computed by an [`Inquiry`].
///
/// # Errors
/// If the run does not fail or cannot be changed.
pub fn inevitability(
    session: &mut dyn Session,
    points: u64,
    runs: u64,
) -> Result<Inevitability, SessionError> {
    session.complete();
    let mut inquiry = Inquiry::new(session, points, runs)?;
    while inquiry.advance(session, u64::MAX)? {}
    Ok(inquiry.curve)
}

/// Up to `points` events evenly spread over a range that includes both ends, in reverse order.
fn spread((from, to): (u64, u64), points: u64) -> Vec<u64> {
    let steps = points.saturating_sub(1).clamp(1, (to - from).max(1));
    let place = |step| from + (u128::from(to - from) * u128::from(step) / u128::from(steps)) as u64;
    let mut events: Vec<u64> = (0..=steps).rev().map(place).collect();
    events.dedup();
    events
}
