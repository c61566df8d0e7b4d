//! Searches for the saved failure in the present code: first in the runs that follow it closely, then in runs near them.
//!
//! The *fitted run* follows the saved events:
//!
//! 1. Each saved message gets its saved delay, loss or copy. New messages travel as their link decides. If the adversary
//!    holds all, they wait, or arrive at once.
//! 2. Messages may have another content, and events another time. No timer fires early.
//! 3. A new kind of message takes the place of a kind that is no longer sent, if more saved events happen then.
//!
//! If that run does not fail, the search goes on near it:
//!
//! 1. Faults and requests move with the timeouts that have changed. Requests also get more time after a fault, or go to the
//!    present leader.
//! 2. If the saved run has a restart, a node also crashes between each response or message and its sync. So a sync that
//!    comes too late is no fix.
//! 3. Up to 400 runs draw other timeouts, delays and crash points. They end after 100,000 events. External programs get
//!    20,000, and starting a process counts as 150 events.
//! 4. The fitted run goes on without faults for 2 s, or for 30 s if its rule is still unchecked. A goal gets no extra time.

use std::collections::BTreeSet;

use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::FailureKind;
use orrery_sim::Duration;
use orrery_sim::internal::sort_by_key;
use orrery_sim::plan::Action;

use super::evidence::{Evidence, Run};
use super::follow::{self, Attempt};
use super::guide::Guide;
use super::record::SavedFailure;
use super::way::{EarlyCrash, Way};
use super::{Fit, service};
use crate::adversary::dice::Dice;

/// The search near a saved run ends after so many runs, or so many events. Programs are slower.
const NEAR_RUNS: u64 = 400;
const NEAR_EVENTS: u64 = 100_000;
const NEAR_EVENTS_OF_PROGRAMS: u64 = 20_000;
/// A crash before a sync is tried with so many seeds, because the writes may survive it.
const CRASH_SEEDS: u64 = 12;
/// The plan is moved to so many timers that fire at another time.
const ALIGNED_TIMERS: usize = 6;
/// The lengths of the ends without faults. The longer one is for a rule that the shorter one leaves unchecked.
const ENDINGS: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(30)];
/// The times that nodes get to recover, if they do not serve the saved requests.
const RECOVERIES: [Duration; 3] =
    [Duration::from_millis(500), Duration::from_secs(2), Duration::from_secs(8)];

/// Why a search ends early.
pub(super) enum Stop {
    Failure(Fit, Box<Run>),
    Error(CaseError),
}

impl From<CaseError> for Stop {
    fn from(error: CaseError) -> Self {
        Self::Error(error)
    }
}

/// A way to follow a guide, and how well its run has matched.
#[derive(Clone)]
struct Candidate {
    guide: Guide,
    way: Way,
    fitting: usize,
    differences: usize,
    serves_all: bool,
}

impl Candidate {
    const fn new(guide: Guide, way: Way, attempt: &Attempt) -> Self {
        Self {
            guide,
            way,
            fitting: attempt.fitting,
            differences: attempt.differences,
            serves_all: attempt.serves_all,
        }
    }
}

pub(super) struct Search<'a> {
    definition: &'a dyn Definition,
    saved: &'a SavedFailure,
    /// The kinds of message that the present code has sent in any run.
    kinds: BTreeSet<&'static str>,
}

impl<'a> Search<'a> {
    pub(super) const fn new(definition: &'a dyn Definition, saved: &'a SavedFailure) -> Self {
        Self { definition, saved, kinds: BTreeSet::new() }
    }

    /// Stops at the first failure. Without one, it returns what the fitted run shows about the saved rule.
    pub(super) fn run(&mut self, case: &Case) -> Result<Evidence, Stop> {
        let mut fitted = self.fit(&Guide { case: case.clone(), saved: self.saved.clone() })?;
        while let Some(guide) = self.find_renamed_kind(&fitted.guide)? {
            fitted = self.fit(&guide)?;
        }
        let starts = self.align(&fitted.guide)?;
        self.ask_later(&fitted)?;
        self.crash_before_syncs(&fitted)?;
        self.search_nearby(starts)?;
        self.evidence(&fitted)
    }

    /// Tries the ways that keep the seeds, and returns the one that has matched best.
    fn fit(&mut self, guide: &Guide) -> Result<Candidate, Stop> {
        let mut candidates = vec![];
        for way in Way::close(&guide.case) {
            let attempt = self.attempt(guide, &way, Fit::Fails)?;
            candidates.push(Candidate::new(guide.clone(), way, &attempt));
        }
        let best = candidates.into_iter().min_by_key(|candidate| candidate.differences);
        Ok(best.expect("there are close ways"))
    }

    /// Takes a new kind of message for a saved kind that is no longer sent, if more of the saved events happen then.
    fn find_renamed_kind(&mut self, guide: &Guide) -> Result<Option<Guide>, Stop> {
        let saved: BTreeSet<&str> = guide.saved.messages.iter().map(|it| &*it.kind).collect();
        let sent: BTreeSet<&str> = self.kinds.clone();
        if saved.is_subset(&sent) || sent.is_subset(&saved) {
            return Ok(None);
        }
        let way = Way::loosest();
        let distance = |attempt: Attempt| (attempt.differences, attempt.unsent);
        let mut least = distance(self.attempt(guide, &way, Fit::Fails)?);
        let mut best = None;
        for old in saved.difference(&sent) {
            for new in sent.difference(&saved) {
                let renamed = guide.renamed(old, new);
                let distance = distance(self.attempt(&renamed, &way, Fit::Fails)?);
                if distance < least {
                    least = distance;
                    best = Some(renamed);
                }
            }
        }
        Ok(best)
    }

    /// The runs near which the search goes on. If timeouts have changed, faults and requests must move with them.
    fn align(&mut self, guide: &Guide) -> Result<Vec<Candidate>, Stop> {
        let way = Way { has_sequel: true, ..Way::loosest() };
        let mut attempt = self.attempt(guide, &way, Fit::FailsNearby)?;
        let mut starts = vec![Candidate::new(guide.clone(), way.clone(), &attempt)];
        // The items of an episode follow events, so they move by themselves.
        if guide.case.is_episode() {
            return Ok(starts);
        }
        let Some((saved, now)) = attempt.moved_timer else { return Ok(starts) };
        let mut variants = vec![guide.scaled(saved, now), guide.relaxed()];
        // A request finds no node while none leads, and a goal may need that request.
        if attempt.has_leader && guide.saved.goal(&guide.case).is_none() {
            variants.push(guide.relaxed().asking_leader());
        }
        for variant in variants {
            let attempt = self.attempt(&variant, &way, Fit::FailsNearby)?;
            starts.push(Candidate::new(variant, way.clone(), &attempt));
        }

        let mut moved = guide.clone();
        for _ in 0..ALIGNED_TIMERS {
            let Some((saved, now)) = attempt.moved_timer else { break };
            moved = moved.moved(saved, now);
            attempt = self.attempt(&moved, &way, Fit::FailsNearby)?;
        }
        starts.push(Candidate::new(moved, way, &attempt));
        Ok(starts)
    }

    /// The events of the search near the saved run, and those that the start of each run counts as.
    fn budget(&self) -> (u64, u64) {
        let kind = self.definition.node_kind();
        let events = if kind.has_slow_events() { NEAR_EVENTS_OF_PROGRAMS } else { NEAR_EVENTS };
        (events, kind.start_cost())
    }

    /// A request that is refused shows no wrong result. So each one is made later, until the nodes are ready for it.
    fn ask_later(&mut self, fitted: &Candidate) -> Result<(), Stop> {
        // A goal's requests must keep their times.
        if fitted.serves_all || self.saved.kind() == FailureKind::Goal {
            return Ok(());
        }
        for recovery in RECOVERIES {
            let guide = fitted.guide.relaxed_by(recovery);
            let way = Way { has_sequel: true, ..Way::default() };
            if self.attempt(&guide, &way, Fit::FailsNearby)?.serves_all {
                break;
            }
        }
        Ok(())
    }

    /// Repeats the reads that the fitted run has not served after its end, and checks that history.
    fn read_again(&self, fitted: &Run) -> Result<(), Stop> {
        let Some(case) = service::with_repeated_reads(self.saved, &fitted.runner) else {
            return Ok(());
        };
        let run = Run::of(self.definition, &case)?;
        if run.failure().is_some_and(|failure| self.saved.has_rule_of(failure)) {
            return Err(Stop::Failure(Fit::FailsNearby, Box::new(run)));
        }
        Ok(())
    }

    /// If the saved run has a restart, adds one at each moment at which a node has told something before its sync.
    fn crash_before_syncs(&mut self, Candidate { guide, way, .. }: &Candidate) -> Result<(), Stop> {
        let has_restart =
            guide.case.plan.items.iter().any(|item| matches!(item.action, Action::Restart(_)));
        // A further fault could make correct code miss a goal.
        if !has_restart || guide.saved.goal(&guide.case).is_some() {
            return Ok(());
        }
        let mut way = Way { has_sequel: true, delivers_new: way.delivers_new, ..Way::loosest() };
        let mut exposures = self.attempt(guide, &way, Fit::FailsNearby)?.exposures;
        sort_by_key(&mut exposures, |exposure| !exposure.is_response);
        let (events, start) = self.budget();
        let mut left = events / 4;
        for seed in std::iter::once(None).chain((1..CRASH_SEEDS).map(Some)) {
            for exposure in &exposures {
                way.early_crash = Some(EarlyCrash { event: exposure.event, seed });
                let attempt = self.attempt(guide, &way, Fit::FailsNearby)?;
                let Some(rest) = left.checked_sub(start + attempt.events) else { return Ok(()) };
                left = rest;
            }
        }
        Ok(())
    }

    /// Hill climbing towards the saved events, from each of the candidates in turn.
    fn search_nearby(&mut self, mut candidates: Vec<Candidate>) -> Result<(), Stop> {
        let (mut left, start) = self.budget();
        for (number, place) in (0..NEAR_RUNS).zip((0..candidates.len()).cycle()) {
            let Candidate { guide, way, fitting, differences, .. } = &candidates[place];
            let mut dice = Dice::new(guide.case.seed, number);
            let way = way.near(&guide.case, (*fitting, guide.saved.events.len()), &mut dice);
            let is_jittered = !guide.case.is_episode() && dice.percent(30);
            let tried = if is_jittered { guide.jittered(&mut dice) } else { guide.clone() };
            let attempt = self.attempt(&tried, &way, Fit::FailsNearby)?;
            if !is_jittered && attempt.differences <= *differences {
                candidates[place] = Candidate::new(tried, way, &attempt);
            }
            let Some(rest) = left.checked_sub(start + attempt.events) else { break };
            left = rest;
        }
        Ok(())
    }

    /// A shrunk run ends at its failure, but a fix often needs more messages or time. So the run gets an end without faults.
    fn evidence(&mut self, Candidate { guide, way, .. }: &Candidate) -> Result<Evidence, Stop> {
        let attempt = self.attempt(guide, way, Fit::Fails)?;
        let mut evidence = Evidence::of(self.definition, self.saved, attempt)?;
        for ending in ENDINGS {
            let way = Way { ending: Some(ending), ..way.clone() };
            let attempt = self.attempt(guide, &way, Fit::FailsNearby)?;
            if evidence.fit != Fit::Passes {
                evidence = Evidence::of(self.definition, self.saved, attempt)?;
            }
            if evidence.fit == Fit::Passes {
                break;
            }
        }
        if evidence.fit == Fit::Passes {
            self.read_again(&evidence.run)?;
        }
        Ok(evidence)
    }

    /// Makes one run. Stops the search with `fit` if its case fails as an ordinary run too.
    fn attempt(&mut self, guide: &Guide, way: &Way, fit: Fit) -> Result<Attempt, Stop> {
        let attempt = follow::attempt(self.definition, guide, way)?;
        self.kinds.extend(&attempt.kinds);
        let is_close = fit == Fit::Fails;
        let suspected = attempt.failure.as_ref();
        // A run that is only near the saved one may break the assumptions of other rules.
        let is_suspect = suspected.is_some_and(|it| is_close || self.saved.has_rule_of(it));
        if !(attempt.is_legal && (is_suspect || attempt.has_same_end)) {
            return Ok(attempt);
        }
        let run = Run::of(self.definition, &attempt.case)?;
        let Some(failure) = run.failure() else { return Ok(attempt) };
        let is_confirmed = suspected.is_some_and(|it| it.rule == failure.rule);
        if self.saved.has_rule_of(failure) && (is_confirmed || attempt.has_same_end) {
            return Err(Stop::Failure(fit, Box::new(run)));
        }
        // Other checks of the end do not count, because a shrunk run leaves correct code no time to spare.
        let needs_no_time =
            matches!(failure.kind, FailureKind::Linearizability | FailureKind::Purity);
        if is_close && (is_confirmed || needs_no_time) {
            return Err(Stop::Failure(Fit::FailsAnotherRule, Box::new(run)));
        }
        Ok(attempt)
    }
}
