//! A failing episode as the list of its decisions. It is shrunk by removing decisions, and then written as a plan.

use orrery_run::checks::Oracle;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::support::panics;
use orrery_run::verdict::{Failure, Report, Verdict};
use orrery_sim::Duration;

use super::arena::Arena;
use super::campaign::Campaign;
use super::decision::Decision;
use super::episode::Game;
use super::failing_episode;
use super::shrinker::{EXAMPLE_EVENTS, SHRINK_EVENTS, reduce};
use super::transcript::shrunk_in;

/// A script with at most so many decisions is short enough.
const SHORT: usize = 24;
/// The most other failing episodes that are tried, and the events of the search for all of them.
const MAX_OTHER_EPISODES: u64 = 8;
const OTHER_EPISODES_EVENTS: u64 = 600_000;
/// An episode with so many times the decisions of the script is not worth reducing.
const MAX_LENGTH_RATIO: usize = 8;

/// A failing episode, which its decisions repeat in its arena.
#[derive(Clone)]
pub(crate) struct Script {
    pub arena: Arena,
    pub(super) decisions: Vec<Decision>,
    pub failure: Failure,
    /// Whether two failures are the same. By default, they need only violate the same rule.
    pub are_same: fn(&Failure, &Failure) -> bool,
}

impl Script {
    pub(super) fn new(mut arena: Arena, decisions: Vec<Decision>, failure: Failure) -> Self {
        // A campaign only samples with its oracles. A replay must not miss the step, so this oracle sees all of them.
        let of_suspect = arena.suspect.as_deref().and_then(Oracle::of_kind);
        arena.oracle = Oracle::of_failure(&failure).or(of_suspect);
        arena.explains = false;
        Self { arena, decisions, failure, are_same: Failure::has_rule_of }
    }

    /// The ordinary case whose plan has the decisions, and the failure of their episode.
    fn as_case(&self) -> Result<(Case, Option<Failure>), CaseError> {
        let mut game = Game::timed(&self.arena, &self.decisions, true)?;
        play(&mut game, &self.decisions);
        let mut case = self.arena.case.clone();
        case.plan.items = game.episode.plan.take().unwrap_or_default();
        // The run stops right after the failure, which leaves no time for other goals.
        let mut end = game.world().now();
        // The failure can precede the last moment, and a scenario refuses an item after its end.
        for decision in &self.decisions {
            if let Decision::Until(time) = decision {
                end = end.max(*time);
            }
        }
        case.stop_at = end.saturating_add(Duration::from_nanos(1));
        case.checks.goals.retain(|goal| self.failure.is_goal() && goal.name == self.failure.rule);
        if let Some(deadline) = game.episode.deadline
            && self.failure.is_goal()
        {
            case.stop_at = case.stop_at.max(deadline);
        }
        if Oracle::of_failure(&self.failure).is_some() {
            case.checks.has_oracles = true;
        }
        Ok((case, game.episode.runner.failure().cloned()))
    }

    fn run(&self, case: &Case) -> Result<Report, CaseError> {
        Runner::new(&*self.arena.definition, case, &RunOptions::default()).map(Runner::finish)
    }

    /// The limit at which a program has ended the episode, if that is no failure of an ordinary run.
    pub(crate) fn reached_limit(&self) -> Result<Option<String>, CaseError> {
        if !self.arena.kind.is_external() || self.failure.is_of_history() {
            return Ok(None);
        }
        Ok(self.run(&self.as_case()?.0)?.reached_limit())
    }

    /// A short run that ends with the suspect of the arena, its report, and that step.
    pub(super) fn example(mut self) -> Result<Option<(Case, Report, Failure)>, CaseError> {
        // The shortest of several episodes is the cheapest to reduce.
        let others = self.other_episodes(EXAMPLE_EVENTS / 2, &|| false);
        let others = others.collect::<Result<Vec<_>, _>>()?;
        let shortest = others.into_iter().chain([self.decisions.clone()]).min_by_key(Vec::len);
        self.decisions = reduce(&self, shortest.unwrap_or_default(), EXAMPLE_EVENTS, &|| false)?;
        let (mut case, step) = self.as_case()?;
        let mut report = self.run(&case)?;
        // Monitors that judge the end of a run expect a fair one.
        if report.verdict == Verdict::Fail {
            case.checks.invariants = Some(vec![]);
            report = self.run(&case)?;
        }
        Ok(step.map(|step| (case, report, step)))
    }

    /// The ordinary case whose plan has the decisions, and the report of its failing run.
    pub(crate) fn written(&self) -> Result<(Case, Report), CaseError> {
        let (mut case, _) = self.as_case()?;
        let is_same =
            |report: &Report| report.failing().is_some_and(|failure| self.is_same(failure));
        let mut report = self.run(&case)?;
        // Monitors that judge the end of a run expect a fair one.
        if !is_same(&report) && self.failure.is_of_history() {
            case.checks.invariants = Some(vec![]);
            report = self.run(&case)?;
        }
        if !is_same(&report) {
            return Err(CaseError(format!(
                "an episode broke `{}`, but its plan does not. Check that the nodes are deterministic, and that their operations \
                 read back as they were written",
                self.failure.rule
            )));
        }
        Ok((case, report))
    }

    /// Whether `other` is the failure of this script.
    pub(super) fn is_same(&self, other: &Failure) -> bool {
        (self.are_same)(&self.failure, other)
    }

    /// The smallest case and its report. In a fair end the network decides, so such a run is shrunk once more, with a decision
    /// for each message.
    pub(crate) fn shrunk(
        mut self,
        is_cancelled: &dyn Fn() -> bool,
    ) -> Result<(Case, Report), CaseError> {
        let found = self.decisions.clone();
        self.shrink(is_cancelled)?;
        // The checks at the end of a run have seen no candidate yet.
        let Ok(written) = panics::catch(|| self.written()) else {
            self.decisions = found;
            return self.written();
        };
        let (case, report) = written?;
        let has_end = matches!(self.decisions.last(), Some(Decision::End(_)));
        if has_end
            && let Some(failure) = &report.violation.as_ref()
            && !failure.is_goal()
            && let Ok(other) = panics::catch(|| shrunk_in(self.arena, &case, failure, is_cancelled))
            && let Some((other_case, other_report)) = other?
            && other_report.events < report.events
        {
            return Ok((other_case, other_report));
        }
        Ok((case, report))
    }

    /// Removes decisions for so many events. Returns the ordinary case with the rest, which has not been run.
    pub(crate) fn reduced(
        mut self,
        events: u64,
        is_cancelled: &dyn Fn() -> bool,
    ) -> Result<Case, CaseError> {
        self.decisions = reduce(&self, self.decisions.clone(), events, is_cancelled)?;
        Ok(self.as_case()?.0)
    }

    /// Makes the script short. Each decision of a detour can be needed, so a long script is compared with other episodes
    /// that break the same rule.
    pub(super) fn shrink(&mut self, is_cancelled: &dyn Fn() -> bool) -> Result<(), CaseError> {
        self.decisions = reduce(self, self.decisions.clone(), SHRINK_EVENTS, is_cancelled)?;
        let mut others = self.other_episodes(OTHER_EPISODES_EVENTS, is_cancelled);
        while self.decisions.len() > SHORT
            && let Some(decisions) = others.next().transpose()?
        {
            if decisions.len() < MAX_LENGTH_RATIO * self.decisions.len() {
                let decisions = reduce(self, decisions, SHRINK_EVENTS, is_cancelled)?;
                if decisions.len() < self.decisions.len() {
                    self.decisions = decisions;
                }
            }
        }
        Ok(())
    }

    /// The decisions of other episodes that fail in the same way. The search for all of them has so many events.
    fn other_episodes<'a>(
        &self,
        events: u64,
        is_cancelled: &'a dyn Fn() -> bool,
    ) -> impl Iterator<Item = Result<Vec<Decision>, CaseError>> + use<'a> {
        let arena = self.arena.clone();
        let failure = self.failure.clone();
        let mut left = if arena.kind.has_slow_events() { events / 30 } else { events };
        let failed = (1..=MAX_OTHER_EPISODES).map_while(move |round| {
            let mut campaign = Campaign::new(left, is_cancelled);
            // The number of an episode is the address of its draws.
            campaign.episodes = round << 32;
            let failed = panics::catch(|| failing_episode(&arena, &mut campaign)).ok()?.transpose();
            left = left.saturating_sub(campaign.events);
            failed
        });
        failed.filter_map(move |failed| {
            failed
                .map(|(decisions, other)| failure.has_rule_of(&other).then_some(decisions))
                .transpose()
        })
    }
}

/// Plays the decisions, and then checks the history.
pub(super) fn play(game: &mut Game<'_>, decisions: &[Decision]) {
    for decision in decisions {
        game.play(decision.clone());
    }
    game.episode.runner.check_history();
}
