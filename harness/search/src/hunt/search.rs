//! Runs campaigns on all cores. Their results are added in the order of their numbers, so the outcome does not depend on
//! the threads.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, mpsc};
use std::time::Duration;

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::runner::sample::failing_run;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{Report, Verdict};

use super::budget::{Budget, Planned};
use super::coverage::Coverage;
use super::found::{Find, Found};
use super::portfolio::{self, Method};
use super::survey::{SEEDS, Survey};
use super::violated::Violated;
use crate::adversary::campaign::Campaign;
use crate::sweep::Shard;

/// How often the watcher is called while no campaign ends.
const TICK: Duration = Duration::from_millis(100);

/// Draws the world of a campaign from a seed.
pub type Worlds<'a> = dyn Fn(u64) -> Result<Case, CaseError> + Sync + 'a;

/// A search for a failing run.
pub struct Search<'a> {
    definition: &'a dyn Definition,
    worlds: &'a Worlds<'a>,
    seed: u64,
    events: u64,
    jobs: usize,
    shard: Shard,
    /// `None` for the default ones.
    methods: Option<Vec<Method>>,
    has_strict_oracles: bool,
    coverage: Coverage,
    survey: Survey,
    violated: Violated,
    /// A case whose ordinary runs are tried too, and further seeds for it.
    plain: Option<(&'a Case, Range<u64>)>,
}

type Watch<'a> = dyn FnMut(&Coverage) -> ControlFlow<()> + 'a;
type Outcome = Result<(Coverage, Option<Found>), CaseError>;

impl<'a> Search<'a> {
    /// A search without end, with seed 1, on all cores.
    pub fn new(definition: &'a dyn Definition, worlds: &'a Worlds<'a>) -> Self {
        let coverage = Coverage::default();
        Self {
            definition,
            worlds,
            seed: 1,
            events: u64::MAX,
            jobs: 0,
            shard: Shard::WHOLE,
            methods: None,
            has_strict_oracles: false,
            coverage,
            survey: Survey::default(),
            violated: Violated::default(),
            plain: None,
        }
    }

    /// The seed of all draws.
    #[must_use]
    pub fn seed(self, seed: u64) -> Self {
        Self { seed, ..self }
    }

    /// Ends the search after about this many events, in all shards together.
    #[must_use]
    pub fn events(self, events: u64) -> Self {
        Self { events, ..self }
    }

    /// The number of threads; 0 for one on each core.
    #[must_use]
    pub fn jobs(self, jobs: usize) -> Self {
        Self { jobs, ..self }
    }

    /// Makes only this part of the search.
    #[must_use]
    pub fn shard(self, shard: Shard) -> Self {
        Self { shard, ..self }
    }

    /// Uses these methods, in place of all but [`Method::Exhaustive`]. A world in which none of them works gets whole runs.
    #[must_use]
    pub fn methods(self, methods: &[Method]) -> Self {
        Self { methods: Some(methods.to_vec()), ..self }
    }

    /// Whether an episode fails at the verdict of an [oracle](orrery_run::checks::Oracle), without any harm. Unlike
    /// [`Checks::has_oracles`](orrery_run::spec::Checks::has_oracles), this samples the steps, and costs no time.
    #[must_use]
    pub fn strict_oracles(self, has_strict_oracles: bool) -> Self {
        Self { has_strict_oracles, ..self }
    }

    /// Continues after what the same search has covered.
    #[must_use]
    pub fn after(self, coverage: Coverage) -> Self {
        Self { coverage, ..self }
    }

    /// Looks only for violations of other rules than these. Runs go on after they have violated one, unless a node has failed,
    /// and a missed goal is no longer demanded. Use [`after`](Self::after) to continue the search that has found them.
    #[must_use]
    pub fn past(self, violated: &Violated) -> Self {
        Self { violated: violated.clone(), ..self }
    }

    /// Begins with the sweep and the visits of `survey`, whose events count. The sweep belongs to [`Method::Runs`].
    #[must_use]
    pub fn survey(self, survey: Survey) -> Self {
        Self { survey, ..self }
    }

    /// Also makes ordinary runs of `case`, whose plan the adversary does not follow. The run with its own seed comes first. If
    /// the search finds nothing, as many of `seeds` follow as take a moment. Only a run that fails counts as covered.
    #[must_use]
    pub fn with_runs(self, case: &'a Case, seeds: Range<u64>) -> Self {
        Self { plain: Some((case, seeds)), ..self }
    }

    /// Searches until a run fails, the events are spent, or `watch` breaks. `watch` is called several times a second with
    /// the campaigns that are complete.
    ///
    /// # Errors
    /// If a world cannot be run: what is wrong, and how to correct it.
    pub fn run(
        mut self,
        watch: &mut dyn FnMut(&Coverage) -> ControlFlow<()>,
    ) -> Result<(Coverage, Option<Found>), CaseError> {
        let mut coverage = std::mem::take(&mut self.coverage);
        coverage.evidence.beside_ignored.retain(|_, has_held| !*has_held);
        if self.methods.as_ref().is_some_and(|methods| !methods.contains(&Method::Runs)) {
            self.survey = self.survey.without_sweep();
        }
        if coverage.events() == 0 {
            coverage.survey = self.survey.start(self.shard);
        }
        let Some((case, seeds)) = self.plain.take() else {
            return self.run_stages(coverage, watch);
        };
        let case = &self.violated.ignored_in(case);
        let mut failed = failing_run(self.definition, case, [case.seed], &mut |runner| {
            coverage.evidence.add_run(runner);
        })?;
        if failed.is_none() && !coverage.evidence.is_at_limit() {
            coverage = match self.run_stages(coverage, watch)? {
                (coverage, None) => coverage,
                found => return Ok(found),
            };
            failed = failing_run(self.definition, case, seeds, &mut |runner| {
                coverage.evidence.add_run(runner);
            })?;
        }
        let Some((case, report)) = failed else { return Ok((coverage, None)) };
        let mut campaign = Campaign::new(0, &|| false);
        (campaign.episodes, campaign.events) = (1, report.events);
        coverage.add_run(Coverage::of(&case, campaign));
        Ok((coverage, Some(self.found_by_run(case, report))))
    }

    fn found_by_run(&self, case: Case, report: Report) -> Found {
        let world = case.clone();
        self.in_world(Found::new(Find::Run(Box::new((case, report))), Method::Runs), &world)
    }

    /// Lets shrinking replace a whole run by an episode in `world`, unless the methods were chosen.
    fn in_world(&self, mut found: Found, world: &Case) -> Found {
        if self.methods.is_none() && matches!(found.find, Find::Run(_)) {
            found.world = Some(Box::new(world.clone()));
        }
        found
    }

    /// Makes the sweep, then the visits, and then campaigns in random worlds.
    fn run_stages(&self, coverage: Coverage, watch: &mut Watch<'_>) -> Outcome {
        let budget = Budget::new(self.events, self.shard, &self.definition.node_kind());
        let is_stopped = Cell::new(false);
        let watch = &mut |coverage: &Coverage| {
            let flow = if coverage.evidence.is_at_limit() {
                ControlFlow::Break(())
            } else {
                watch(coverage)
            };
            is_stopped.set(flow.is_break());
            flow
        };
        let (coverage, found) = self.sweep(budget, coverage, watch)?;
        if found.is_some() || is_stopped.get() {
            return Ok((coverage, found));
        }
        let visits = budget.visits(&coverage.survey).into_iter();
        let (coverage, found) = self.run_campaigns(visits, Coverage::add_visit, coverage, watch)?;
        if found.is_some() || is_stopped.get() {
            return Ok((coverage, found));
        }
        let campaigns = budget.campaigns(self.seed, &coverage);
        self.run_campaigns(campaigns, Coverage::add_campaign, coverage, watch)
    }

    fn sweep(&self, budget: Budget, mut coverage: Coverage, watch: &mut Watch<'_>) -> Outcome {
        for (name, case, seed) in self.survey.runs(self.shard).skip(coverage.survey.runs) {
            if !budget.allows_run(&coverage.survey) {
                break;
            }
            // No seed of an adaptive case is special, so searches with other seeds need not repeat these runs.
            let first = if case.is_adaptive() { self.seed.wrapping_sub(1) } else { 0 };
            let seed = first.wrapping_mul(SEEDS).wrapping_add(seed);
            let case = Case { seed, ..self.violated.ignored_in(case) };
            let mut runner = Runner::at_end(self.definition, &case, &RunOptions::default())?;
            let report = runner.conclude();

            let mut campaign = Campaign::new(0, &|| false);
            campaign.episodes = 1;
            campaign.events = report.events.max(1);
            campaign.evidence.add_run(&runner);
            campaign.evidence.add_recovery(&runner);
            campaign.novelty.note_report(&report);
            coverage.add_run(Coverage::of(&case, campaign));
            coverage.survey.unswept.remove(name);
            if report.verdict == Verdict::Fail {
                return Ok((coverage, Some(self.found_by_run(case, report))));
            }
            if watch(&coverage).is_break() {
                break;
            }
        }
        Ok((coverage, None))
    }

    /// Makes the campaigns, and enters each into the coverage with `add`.
    fn run_campaigns(
        &self,
        campaigns: impl Iterator<Item = Planned> + Send,
        add: fn(&mut Coverage, Coverage),
        mut coverage: Coverage,
        watch: &mut Watch<'_>,
    ) -> Outcome {
        if cfg!(target_family = "wasm") {
            return self.run_without_threads(campaigns, add, coverage, watch);
        }
        let limit = self.limit()?;
        let queue = Mutex::new((0..).zip(campaigns));
        // Campaigns after the first one that fails do not matter.
        let (last, is_stopped) = (AtomicU64::new(u64::MAX), AtomicBool::new(false));
        let cores = || std::thread::available_parallelism().map_or(1, usize::from);
        let (sender, results) = mpsc::channel::<(u64, Outcome)>();
        let work = |sender: mpsc::Sender<_>| {
            while let Some((number, planned)) = queue.lock().ok().and_then(|mut all| all.next()) {
                let is_cancelled = || is_stopped.load(Relaxed) || last.load(Relaxed) < number;
                if is_cancelled() {
                    break;
                }
                let outcome = self.campaign(planned, &is_cancelled);
                if !matches!(outcome, Ok((_, None))) {
                    last.fetch_min(number, Relaxed);
                }
                let _ = sender.send((number, outcome));
            }
        };
        std::thread::scope(|scope| {
            for sender in
                std::iter::repeat_n(sender, if self.jobs == 0 { cores() } else { self.jobs })
            {
                scope.spawn(|| work(sender));
            }
            let mut waiting = BTreeMap::new();
            let mut next = 0;
            loop {
                match results.recv_timeout(TICK) {
                    Ok((number, outcome)) => drop(waiting.insert(number, outcome)),
                    Err(mpsc::RecvTimeoutError::Timeout) => {}
                    Err(mpsc::RecvTimeoutError::Disconnected) => break,
                }
                while let Some(outcome) = waiting.remove(&next) {
                    next += 1;
                    let (covered, find) = outcome?;
                    add(&mut coverage, covered);
                    if find.is_some() || coverage.events() >= limit {
                        is_stopped.store(true, Relaxed);
                        return Ok((coverage, find));
                    }
                }
                if !is_stopped.load(Relaxed) && watch(&coverage).is_break() {
                    is_stopped.store(true, Relaxed);
                }
            }
            // A stopped search may have left out a campaign before one that failed.
            let find = waiting.into_values().flatten().find_map(|(_, find)| find);
            Ok((coverage, find))
        })
    }

    /// Has the same result as the threads. `watch` is called only between campaigns.
    fn run_without_threads(
        &self,
        campaigns: impl Iterator<Item = Planned>,
        add: fn(&mut Coverage, Coverage),
        mut coverage: Coverage,
        watch: &mut Watch<'_>,
    ) -> Outcome {
        let limit = self.limit()?;
        for planned in campaigns {
            let (covered, find) = self.campaign(planned, &|| false)?;
            add(&mut coverage, covered);
            if find.is_some() || coverage.events() >= limit || watch(&coverage).is_break() {
                return Ok((coverage, find));
            }
        }
        Ok((coverage, None))
    }

    /// The events after which no further campaign counts. The long runs of an adaptive world make its campaigns exceed their plans.
    fn limit(&self) -> Result<u64, CaseError> {
        let is_adaptive = (self.worlds)(self.seed)?.is_adaptive();
        Ok(if is_adaptive { self.events.div_ceil(self.shard.count()) } else { u64::MAX })
    }

    fn campaign(&self, planned: Planned, is_cancelled: &dyn Fn() -> bool) -> Outcome {
        let Planned { seed, events } = planned;
        let mut campaign = Campaign::new(events, is_cancelled);
        let case = Case { seed, ..self.violated.ignored_in(&(self.worlds)(seed)?) };
        campaign.has_strict_oracles = self.has_strict_oracles;
        let find =
            portfolio::search(self.definition, &case, self.methods.as_deref(), &mut campaign)?;
        if let Some(Found { find: Find::Script(script), .. }) = &find
            && let Some(limit) = script.reached_limit()?
        {
            campaign.evidence.add_limit(&limit);
            return Ok((Coverage::of(&case, campaign), None));
        }
        Ok((Coverage::of(&case, campaign), find.map(|found| self.in_world(found, &case))))
    }
}
