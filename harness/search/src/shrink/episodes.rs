//! Gives a run that stays long to the shrinker of hunts.
//!
//! A plan cannot leave out ordinary messages, or the time before its first fault. An episode can. There are two ways to get one:
//! a short hunt for the same failure, and a transcript of the run. All budgets count events, so the result is deterministic.
//!
//! A run that keeps more than 150 events or 30 items goes through these stages, until one makes it short:
//!
//! | stage | events for each run of `--max-runs` |
//! |---|---|
//! | the passes | 25 |
//! | the run itself as an episode, if it has at most 300 events | 150 |
//! | a hunt for the same failure, with the kinds of fault that the run has | at most 1,000, and less for a short run or plan |
//! | shrinking each of up to three episodes that it finds | 150 |
//! | the passes, to their end | as many as the runs have |
//! | the run itself as an episode, of any length | 150 to 750 |
//!
//! Programs get fewer events, and a checker program's rule gets no hunt. The deliveries of an episode do not count as
//! faults or items.
//!
//! A run stays a plan unless its rule [bears any delay](super::fairness).

use orrery_run::spec::Case;
use orrery_run::support::panics;
use orrery_run::verdict::Report;

use super::edit::with_nodes;
use super::fingerprint::are_same;
use super::search::Search;
use crate::adversary::campaign::Campaign;
use crate::adversary::dice::Dice;
use crate::adversary::{self, Arena, Script};

/// A run with more events is long.
pub(super) const LONG_RUN: u64 = 150;
/// So is one with more items in its plan.
pub(super) const LONG_PLAN: usize = 30;
/// The events that each stage gets for each run of the limit: the passes before the hunt, the hunt, the reduction of a short
/// episode, and that of a long transcript.
const PASS_EVENTS: u64 = 25;
const MAX_HUNT_EVENTS: u64 = 1_000;
const REDUCTION_EVENTS: u64 = 150;
const TRANSCRIPT_EVENTS: u64 = 750;
/// A program returns to a state by repeating its turns, so its hunt has at most so many events.
const HUNT_EVENTS_OF_PROGRAMS: u64 = 10_000;
/// The events of the first campaigns. Later ones are longer, because a deep failure needs several rare steps.
const CAMPAIGN_EVENTS: u64 = 15_000;
/// The hunt ends after so many failing episodes.
const FINDS: usize = 3;
/// Most failures need no more nodes.
const FEW_NODES: u32 = 3;

type Run = (Case, Report);

impl Search<'_> {
    /// Shrinks the plan, and tries episodes if the run stays long. `first` is the first run, with its swarm drawn. Returns
    /// whether the result is such an episode.
    pub(super) fn shrink_by_all_means(&mut self, first: &Case) -> bool {
        if !self.bears_any_delay() || self.options.runs == 0 {
            self.shrink();
            return false;
        }
        self.pause_at = self.events.get().saturating_add(self.budget(PASS_EVENTS));
        self.shrink();
        if !self.is_long() {
            return false;
        }
        let is_paused = self.is_paused();
        self.pause_at = u64::MAX;
        // A transcript keeps the cause of this run, whereas a hunt may find another.
        let mut episode = None;
        if self.report.events <= 2 * LONG_RUN {
            episode = self.transcribed(self.budget(REDUCTION_EVENTS));
        }
        if !has_at_most(episode.as_ref(), LONG_RUN) {
            episode = shorter(episode, self.hunted(first, self.hunt_events()));
        }
        if is_paused && !has_at_most(episode.as_ref(), 2 * LONG_RUN) {
            self.shrink();
        }
        // A long transcript comes last. If nodes draw timeouts, each removal changes the later draws, and few removals succeed.
        if self.is_long() && !has_at_most(episode.as_ref(), LONG_RUN.max(self.report.events / 4)) {
            let events = self
                .events
                .get()
                .clamp(self.budget(REDUCTION_EVENTS), self.budget(TRANSCRIPT_EVENTS));
            episode = shorter(episode, self.transcribed(events));
        }
        let Some((case, report)) = episode else { return false };
        if report.events >= self.report.events {
            return false;
        }
        self.best = case;
        self.report = report;
        true
    }

    const fn is_long(&self) -> bool {
        self.report.events > LONG_RUN || self.best.plan.items.len() > LONG_PLAN
    }

    /// Whether the passes must give way to episodes.
    pub(super) const fn is_paused(&self) -> bool {
        self.events.get() >= self.pause_at && self.is_long()
    }

    const fn budget(&self, events_per_run: u64) -> u64 {
        self.options.runs.saturating_mul(events_per_run)
    }

    /// The hunt may be in vain, so it gets about a third of the events that the passes would take.
    fn hunt_events(&self) -> u64 {
        let expected_runs = 150 + 15 * self.best.plan.items.len() as u64;
        let of_passes = self.options.runs.min(expected_runs).saturating_mul(self.report.events);
        self.budget(MAX_HUNT_EVENTS).min(of_passes / 3)
    }

    pub(super) fn arena(&self, case: &Case) -> Option<Arena> {
        let definition = self.subject.definition();
        let arena = panics::catch(|| Arena::new(&*definition, case, &mut Dice::new(case.seed, 0)));
        let Ok(Ok(Some(mut arena))) = arena else { return None };
        arena.explains = false;
        Some(arena)
    }

    /// The best run as an episode, reduced for so many events.
    fn transcribed(&self, events: u64) -> Option<Run> {
        if (self.is_due)() {
            return None;
        }
        let arena = self.arena(&self.best)?;
        let failure = &self.report.violation.as_ref()?;
        let script = panics::catch(|| adversary::transcribe(arena, &self.best, failure));
        let Ok(Ok(Some(script))) = script else { return None };
        self.reduced(script, events)
    }

    /// Another episode with the same failure, under the kinds of fault that the `first` run has. The hunt has so many `events`.
    fn hunted(&self, first: &Case, mut events: u64) -> Option<Run> {
        let failure = &self.report.violation.as_ref()?;
        // A rule of a checker program may rely on the requests of its scenario, so correct nodes could violate it with others.
        if self.is_rule_of_checker() {
            return None;
        }
        if self.subject.node_kind(first).has_slow_events() {
            events = HUNT_EVENTS_OF_PROGRAMS.min(events / 10);
        }
        let mut shortest = None;
        let mut finds = 0;
        let mut round = 0;
        let mut spent = 0;
        while spent < events
            && finds < FINDS
            && !has_at_most(shortest.as_ref(), LONG_RUN)
            && !(self.is_due)()
        {
            let length = CAMPAIGN_EVENTS.max(spent / 8).min(events - spent);
            let mut campaign = Campaign::new(length, self.is_due);
            let script = panics::catch(|| self.campaign(first, round, &mut campaign));
            // A campaign that cannot start must count too.
            spent += campaign.events.max(LONG_RUN);
            round += 1;
            if let Ok(Some(script)) = script
                && are_same(failure, &script.failure)
            {
                finds += 1;
                // The shrinker of hunts gives a tenth to programs, which is too little with a small limit on runs.
                let per_run = if script.arena.kind.has_slow_events() {
                    TRANSCRIPT_EVENTS
                } else {
                    REDUCTION_EVENTS
                };
                shortest = shorter(shortest, self.reduced(script, self.budget(per_run)));
            }
        }
        shortest
    }

    /// Each round has its own seed, and the methods take turns.
    fn campaign(&self, first: &Case, round: u64, campaign: &mut Campaign<'_>) -> Option<Script> {
        let mut nodes = self.best.nodes;
        // Only a control shows that the rule does not assume the number of nodes.
        if self.control.is_some() && round % 3 != 2 && !self.keeps_nodes() {
            nodes = nodes.min(FEW_NODES);
        }
        let mut case = with_nodes(first, nodes);
        case.seed = first.seed.wrapping_add(round);
        case.checks.goals.clear();
        let arena = self.arena(&case)?;
        let script = match round % 5 {
            1 => adversary::play_phases(arena, campaign),
            3 => adversary::play_races(arena, campaign),
            4 => adversary::play_rounds(arena, campaign),
            _ => adversary::play(arena, campaign),
        };
        script.ok()?
    }

    /// The run of the reduced script, if it is shorter than the best run and fails in the same way.
    fn reduced(&self, mut script: Script, events: u64) -> Option<Run> {
        script.are_same = are_same;
        let Ok(Ok(mut case)) = panics::catch(|| script.reduced(events, self.is_due)) else {
            return None;
        };
        let mut report = self.fails(&case);
        // Monitors that judge the end of a run expect a fair one, and would hide a wrong history.
        if report.is_none() && self.report.violation.as_ref()?.is_of_history() {
            case.checks.invariants = Some(vec![]);
            report = self.fails(&case);
        }
        let report = report?;
        // A swarm counts a paused node as away, and the adversary does not.
        if self.under_crash_limit(&case).is_some_and(|it| !self.has_digest(&it, &report.digest)) {
            return None;
        }
        (report.events < self.report.events && self.passes_control(&case)).then_some((case, report))
    }
}

fn has_at_most(run: Option<&Run>, events: u64) -> bool {
    run.is_some_and(|(_, report)| report.events <= events)
}

fn shorter(one: Option<Run>, other: Option<Run>) -> Option<Run> {
    one.into_iter().chain(other).min_by_key(|(_, report)| report.events)
}
