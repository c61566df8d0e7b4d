//! A failing episode as the list of its decisions. It is shrunk by removing decisions, and then written as a plan.

use std::collections::BTreeSet;

use orrery_sim::{Duration, NodeId};

use super::arena::Arena;
use super::campaign::Campaign;
use super::episode::{Choice, Due, Game};
use super::failing_episode;
use super::transcript::shrunk_in;
use crate::run::case::{Case, CaseError, RunOptions};
use crate::run::oracles::Oracle;
use crate::run::report::{Failure, Report, Verdict};
use crate::run::runner::Runner;

/// Shrinking stops after this many events.
const SHRINK_EVENTS: u64 = 6_000_000;
/// The same for the example of a suspect.
const EXAMPLE_EVENTS: u64 = 200_000;
/// A script with at most so many decisions is short enough.
const SHORT: usize = 24;
/// The most other failing episodes that are tried, and the events of the search for all of them.
const OTHERS: u64 = 8;
const OTHERS_EVENTS: u64 = 600_000;
/// An episode with so many times the decisions of the script is not worth reducing.
const DETOUR: usize = 8;

pub(in crate::find) struct Script {
    pub arena: Arena,
    pub(super) choices: Vec<Choice>,
    pub failure: Failure,
}

impl Script {
    pub(super) fn new(mut arena: Arena, choices: Vec<Choice>, failure: Failure) -> Self {
        let of_suspect = arena.suspect.as_deref().and_then(Oracle::of_kind);
        arena.oracle = Oracle::of_failure(&failure).or(of_suspect);
        Self { arena, choices, failure }
    }

    /// The ordinary case whose plan has the decisions, and the failure of their episode.
    fn as_case(&self) -> Result<(Case, Option<Failure>), CaseError> {
        let mut game = Game::timed(&self.arena, &self.choices, true)?;
        play(&mut game, &self.choices);
        let mut case = self.arena.case.clone();
        case.plan.items = game.episode.plan.take().unwrap_or_default();
        case.stop_at = game.world().now().saturating_add(Duration::from_nanos(1));
        case.checks.goals.retain(|goal| self.failure.is_goal() && goal.name == self.failure.rule);
        if let Some(deadline) = game.episode.deadline.filter(|_| self.failure.is_goal()) {
            case.stop_at = case.stop_at.max(deadline);
        }
        if Oracle::of_failure(&self.failure).is_some() {
            case.checks.add_oracles();
        }
        Ok((case, game.episode.runner.failure().cloned()))
    }

    fn run(&self, case: &Case) -> Result<Report, CaseError> {
        Runner::new(&*self.arena.definition, case, &RunOptions::default()).map(Runner::finish)
    }

    /// A short run that ends with the suspect of the arena, its report, and that step.
    pub(super) fn example(mut self) -> Result<Option<(Case, Report, Failure)>, CaseError> {
        let others = self.other_episodes(EXAMPLE_EVENTS / 2, &|| false);
        let others = others.collect::<Result<Vec<_>, _>>()?;
        let shortest = others.into_iter().chain([self.choices.clone()]).min_by_key(Vec::len);
        self.choices = self.reduced(shortest.unwrap_or_default(), &|| false)?;
        let (mut case, step) = self.as_case()?;
        let mut report = self.run(&case)?;
        // Monitors that judge the end of a run expect a fair one.
        if report.verdict == Verdict::Fail {
            case.checks.set_invariants(Some(vec![]));
            report = self.run(&case)?;
        }
        Ok(step.map(|step| (case, report, step)))
    }

    /// The ordinary case whose plan has the decisions, and the report of its failing run.
    pub(in crate::find) fn written(&self) -> Result<(Case, Report), CaseError> {
        let (mut case, _) = self.as_case()?;
        let is_same = |report: &Report| {
            report.verdict == Verdict::Fail
                && report.violation.as_ref().is_some_and(|failure| self.is_same(failure))
        };
        let mut report = self.run(&case)?;
        // Monitors that judge the end of a run expect a fair one.
        if !is_same(&report) && self.failure.is_of_history() {
            case.checks.set_invariants(Some(vec![]));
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

    fn is_same(&self, other: &Failure) -> bool {
        is_same(&self.failure, other)
    }

    /// The smallest case and its report. In a fair end the network decides, so such a run is shrunk once more, with a decision
    /// for each message.
    pub(in crate::find) fn shrunk(
        mut self,
        is_due: &dyn Fn() -> bool,
    ) -> Result<(Case, Report), CaseError> {
        self.shrink(is_due)?;
        let (case, report) = self.written()?;
        let has_end = matches!(self.choices.last(), Some(Choice::End(_)));
        let failure = report.violation.as_ref().filter(|failure| has_end && !failure.is_goal());
        let again = failure.map(|failure| shrunk_in(self.arena, &case, failure, is_due));
        let smaller =
            again.transpose()?.flatten().filter(|(_, other)| other.events < report.events);
        Ok(smaller.unwrap_or((case, report)))
    }

    /// Makes the script short. Each decision of a detour can be needed, so a long script is compared with other episodes
    /// that break the same rule.
    pub(super) fn shrink(&mut self, is_due: &dyn Fn() -> bool) -> Result<(), CaseError> {
        self.choices = self.reduced(self.choices.clone(), is_due)?;
        let mut others = self.other_episodes(OTHERS_EVENTS, is_due);
        while SHORT < self.choices.len()
            && let Some(choices) = others.next().transpose()?
        {
            if choices.len() < DETOUR * self.choices.len() {
                let choices = self.reduced(choices, is_due)?;
                if choices.len() < self.choices.len() {
                    self.choices = choices;
                }
            }
        }
        Ok(())
    }

    /// The decisions of other episodes that fail in the same way. The search for all of them has so many events.
    fn other_episodes<'a>(
        &self,
        events: u64,
        is_due: &'a dyn Fn() -> bool,
    ) -> impl Iterator<Item = Result<Vec<Choice>, CaseError>> + use<'a> {
        let (arena, failure) = (self.arena.clone(), self.failure.clone());
        let mut left = if arena.runs_programs { events / 30 } else { events };
        let failed = (1..=OTHERS).map_while(move |round| {
            let mut campaign = Campaign::new(left, is_due);
            // The number of an episode is the address of its draws.
            campaign.episodes = round << 32;
            let failed = failing_episode(&arena, &mut campaign).transpose();
            left = left.saturating_sub(campaign.events);
            failed
        });
        failed.filter_map(move |failed| {
            failed.map(|(choices, other)| is_same(&failure, &other).then_some(choices)).transpose()
        })
    }

    /// Removes decisions until each of the rest is needed.
    fn reduced(
        &self,
        choices: Vec<Choice>,
        is_due: &dyn Fn() -> bool,
    ) -> Result<Vec<Choice>, CaseError> {
        let start = Game::start(&self.arena, None)?.episode;
        let mut shrinker = Shrinker { best: choices, script: self, start, events: 0, is_due };
        loop {
            let before = shrinker.best.clone();
            shrinker.fewer_kinds();
            shrinker.fewer_choices();
            shrinker.plainer_choices();
            if shrinker.best == before {
                shrinker.fewer_pairs();
            }
            if shrinker.best == before {
                break;
            }
        }
        Ok(shrinker.best)
    }
}

fn is_same(one: &Failure, other: &Failure) -> bool {
    (&one.found_by, &one.rule) == (&other.found_by, &other.rule)
}

const fn is_until(choice: &Choice) -> bool {
    matches!(choice, Choice::Until(_))
}

fn play(game: &mut Game<'_>, choices: &[Choice]) {
    for choice in choices {
        game.play(choice.clone());
    }
    game.episode.runner.check_history();
}

struct Shrinker<'a> {
    script: &'a Script,
    start: super::episode::Episode,
    best: Vec<Choice>,
    events: u64,
    is_due: &'a dyn Fn() -> bool,
}

impl Shrinker<'_> {
    /// Keeps the decisions of `candidate` that have an effect, if it fails in the same way.
    fn attempt(&mut self, candidate: &[Choice]) -> bool {
        let arena = &self.script.arena;
        let events = if arena.suspect.is_some() { EXAMPLE_EVENTS } else { SHRINK_EVENTS };
        let limit = events / if arena.runs_programs { 10 } else { 1 };
        if limit <= self.events || candidate == self.best || (self.is_due)() {
            return false;
        }
        let mut game = if candidate.iter().any(is_until) {
            let Ok(game) = Game::timed(arena, candidate, false) else { return false };
            game
        } else {
            Game::resume(arena, self.start.clone(), None)
        };
        play(&mut game, candidate);
        self.events += game.world().events();
        let fails =
            game.episode.runner.failure().is_some_and(|failure| self.script.is_same(failure));
        if fails {
            self.best = game.episode.choices.into_vec();
            self.fewer_moments();
        }
        fails
    }

    /// Removes the moments at which nothing is decided.
    fn fewer_moments(&mut self) {
        let is_idle: Vec<bool> =
            self.best.windows(2).map(|pair| pair.iter().all(is_until)).collect();
        self.without(|place, _| is_idle.get(place) == Some(&true));
    }

    fn without(&mut self, is_removed: impl Fn(usize, &Choice) -> bool) -> bool {
        if (self.is_due)() {
            return false;
        }
        let kept =
            self.best.iter().enumerate().filter(|(place, choice)| !is_removed(*place, choice));
        let candidate: Vec<Choice> = kept.map(|(_, choice)| choice.clone()).collect();
        self.attempt(&candidate)
    }

    /// Removes all that concerns one node, one link or one kind of message.
    fn fewer_kinds(&mut self) {
        let of = |choice: &Choice| match choice {
            Choice::Deliver { from, to, kind, .. } => (Some(*from), Some(*to), *kind),
            Choice::Await(Due::Timer(node, kind)) => (None, Some(*node), *kind),
            Choice::Await(Due::Sync(node)) | Choice::Fault(_, node) => (None, Some(*node), ""),
            _ => (None, None, ""),
        };
        for node in NodeId::all(self.script.arena.case.nodes).map(Some) {
            self.without(|_, choice| of(choice).0 == node || of(choice).1 == node);
        }
        let all: BTreeSet<_> = self.best.iter().map(of).filter(|(_, to, _)| to.is_some()).collect();
        for kind in all.iter().map(|(_, _, kind)| *kind).collect::<BTreeSet<_>>() {
            self.without(|_, choice| of(choice).1.is_some() && of(choice).2 == kind);
        }
        for kind in all {
            self.without(|_, choice| of(choice) == kind);
        }
    }

    /// Delta debugging: removes chunks of decisions, and then smaller ones.
    fn fewer_choices(&mut self) {
        let mut chunk = self.best.len().div_ceil(2);
        while 0 < chunk {
            let mut end = self.best.len();
            while 0 < end {
                let start = end.saturating_sub(chunk);
                self.without(|place, _| (start..end).contains(&place));
                end = start.min(self.best.len());
            }
            chunk = if chunk <= 4 { chunk - 1 } else { chunk.div_ceil(2) };
        }
    }

    /// Removes two decisions that need each other, such as a fault and its repair.
    fn fewer_pairs(&mut self) {
        const APART: usize = 12;
        for first in (0..self.best.len()).rev() {
            for second in first + 2..self.best.len().min(first + APART) {
                self.without(|place, _| place == first || place == second);
            }
        }
    }

    /// Tries to crash inside no event, to deliver each message only once, and to end more plainly.
    fn plainer_choices(&mut self) {
        let changes: [fn(&mut Choice); 5] = [
            |choice| *choice = choice.without_crash().clone(),
            |choice| {
                if let Choice::Deliver { keeps_copy, .. } = choice {
                    *keeps_copy = false;
                }
            },
            |choice| {
                if let Choice::Deliver { age, .. } = choice {
                    *age = 0;
                }
            },
            |choice| {
                if let Choice::End(ending) = choice {
                    ending.outside.pop();
                }
            },
            |choice| {
                if let Choice::End(ending) = choice {
                    ending.operations =
                        ending.operations.saturating_sub(1).max(ending.is_brief.into());
                }
            },
        ];
        for change in changes {
            let mut candidate = self.best.clone();
            candidate.iter_mut().for_each(change);
            if self.attempt(&candidate) {
                continue;
            }
            for place in (0..self.best.len()).rev() {
                let mut candidate = self.best.clone();
                candidate.get_mut(place).map(change);
                self.attempt(&candidate);
            }
        }
    }
}
