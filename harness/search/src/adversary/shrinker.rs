//! Removes and simplifies the decisions of a failing episode, as long as it still violates the same rule.

use std::collections::BTreeSet;

use orrery_run::spec::CaseError;
use orrery_run::support::panics;
use orrery_sim::NodeId;

use super::decision::{Decision, Due};
use super::episode::{Episode, Game};
use super::script::{Script, play};

/// Shrinking stops after this many events.
pub(super) const SHRINK_EVENTS: u64 = 6_000_000;
/// The same for the example of a suspect.
pub(super) const EXAMPLE_EVENTS: u64 = 200_000;

/// Removes decisions until each of the rest is needed for the failure of `script`, or so many `events` are spent. Programs get a tenth.
pub(super) fn reduce(
    script: &Script,
    decisions: Vec<Decision>,
    events: u64,
    is_cancelled: &dyn Fn() -> bool,
) -> Result<Vec<Decision>, CaseError> {
    let start = Game::start(&script.arena, None)?.episode;
    let limit = if script.arena.kind.has_slow_events() { events / 10 } else { events };
    let mut shrinker = Shrinker { best: decisions, script, start, events: 0, limit, is_cancelled };
    // One removal can make another possible, so the passes repeat until none changes anything.
    loop {
        let before = shrinker.best.clone();
        shrinker.replace_moments();
        shrinker.remove_classes();
        shrinker.replace_moments();
        shrinker.remove_chunks();
        shrinker.simplify();
        // Pairs need the most replays, so they are the last resort.
        if shrinker.best == before {
            shrinker.remove_pairs();
        }
        if shrinker.best == before {
            return Ok(shrinker.best);
        }
    }
}

const fn is_until(decision: &Decision) -> bool {
    matches!(decision, Decision::Until(_))
}

struct Shrinker<'a> {
    script: &'a Script,
    start: Episode,
    /// The shortest failing decisions so far.
    best: Vec<Decision>,
    /// The events of all attempts.
    events: u64,
    limit: u64,
    is_cancelled: &'a dyn Fn() -> bool,
}

impl Shrinker<'_> {
    fn is_spent(&self) -> bool {
        self.events >= self.limit || (self.is_cancelled)()
    }

    /// Keeps the decisions of `candidate` that have an effect, if it fails in the same way.
    fn attempt(&mut self, candidate: &[Decision]) -> bool {
        if candidate == self.best || self.is_spent() {
            return false;
        }
        // A property or a model may rely on something that the candidate lacks.
        let Ok(Some(episode)) = panics::catch(|| self.replay(candidate)) else {
            self.events += candidate.len() as u64;
            return false;
        };
        self.events += episode.runner.world().events();
        let fails = episode.runner.failure().is_some_and(|failure| self.script.is_same(failure));
        if fails {
            self.best = episode.decisions.into_vec();
            self.remove_idle_moments();
        }
        fails
    }

    fn replay(&self, decisions: &[Decision]) -> Option<Episode> {
        let arena = &self.script.arena;
        // Moments are items of the plan, so a candidate with any needs a world of its own.
        let mut game = if decisions.iter().any(is_until) {
            Game::timed(arena, decisions, false).ok()?
        } else {
            Game::resume(arena, self.start.clone(), None)
        };
        play(&mut game, decisions);
        Some(game.episode)
    }

    /// Waits for the last timer, sync or client before each moment, instead of the moment. A wait can be removed together
    /// with its time, whereas a late moment keeps all timers before it in the run.
    fn replace_moments(&mut self) {
        if self.is_spent() || !self.best.iter().any(is_until) {
            return;
        }
        let Ok(mut game) = Game::timed(&self.script.arena, &self.best, false) else { return };
        let mut candidate = vec![];
        for decision in &self.best {
            if let Decision::Until(time) = decision {
                let mut last = None;
                while game.world().now() < *time && game.step() {
                    last = game.last_due().or(last);
                }
                candidate.extend(last.map(Decision::Await));
            } else {
                game.play(decision.clone());
                candidate.push(decision.clone());
            }
        }
        self.events += game.world().events();
        self.attempt(&candidate);
    }

    /// Removes the moments at which nothing is decided.
    fn remove_idle_moments(&mut self) {
        let is_idle: Vec<bool> =
            self.best.windows(2).map(|pair| pair.iter().all(is_until)).collect();
        self.try_without(|index, _| is_idle.get(index) == Some(&true));
    }

    fn try_without(&mut self, is_removed: impl Fn(usize, &Decision) -> bool) -> bool {
        if self.is_spent() {
            return false;
        }
        let kept =
            self.best.iter().enumerate().filter(|(index, decision)| !is_removed(*index, decision));
        let candidate: Vec<Decision> = kept.map(|(_, decision)| decision.clone()).collect();
        self.attempt(&candidate)
    }

    /// Removes all that concerns one node, one link or one kind of message.
    fn remove_classes(&mut self) {
        // The sender, the node and the kind, as far as a decision has them.
        let class = |decision: &Decision| match decision {
            Decision::Deliver { from, to, kind, .. } => (Some(*from), Some(*to), *kind),
            Decision::Await(Due::Timer(node, kind)) => (None, Some(*node), *kind),
            Decision::Await(Due::Sync(node)) | Decision::Fault(_, node) => (None, Some(*node), ""),
            _ => (None, None, ""),
        };
        for node in NodeId::all(self.script.arena.case.nodes).map(Some) {
            self.try_without(|_, decision| {
                let (from, to, _) = class(decision);
                from == node || to == node
            });
        }
        let all: BTreeSet<_> =
            self.best.iter().map(class).filter(|(_, to, _)| to.is_some()).collect();
        for kind in all.iter().map(|(_, _, kind)| *kind).collect::<BTreeSet<_>>() {
            self.try_without(|_, decision| {
                let (_, to, other) = class(decision);
                to.is_some() && other == kind
            });
        }
        for removed in all {
            self.try_without(|_, decision| class(decision) == removed);
        }
    }

    /// Delta debugging: removes chunks of decisions, and then smaller ones.
    fn remove_chunks(&mut self) {
        let mut chunk = self.best.len().div_ceil(2);
        while chunk > 0 {
            // From the end, so that a removal does not shift the chunks that are still to be tried.
            let mut end = self.best.len();
            while end > 0 {
                let start = end.saturating_sub(chunk);
                self.try_without(|index, _| (start..end).contains(&index));
                end = start.min(self.best.len());
            }
            chunk = if chunk <= 4 { chunk - 1 } else { chunk.div_ceil(2) };
        }
    }

    /// Removes two decisions that need each other, such as a fault and its repair.
    fn remove_pairs(&mut self) {
        const MAX_DISTANCE: usize = 12;
        for first in (0..self.best.len()).rev() {
            // Two neighbours were already tried as a chunk.
            for second in first + 2..self.best.len().min(first + MAX_DISTANCE) {
                self.try_without(|index, _| index == first || index == second);
            }
        }
    }

    /// Tries to crash inside no event, to deliver each message only once, and to end more plainly.
    fn simplify(&mut self) {
        let changes: [fn(&mut Decision); 5] = [
            |decision| *decision = decision.without_crash().clone(),
            |decision| {
                if let Decision::Deliver { keeps_copy, .. } = decision {
                    *keeps_copy = false;
                }
            },
            |decision| {
                if let Decision::Deliver { age, .. } = decision {
                    *age = 0;
                }
            },
            |decision| {
                if let Decision::End(ending) = decision {
                    ending.outside.pop();
                }
            },
            |decision| {
                if let Decision::End(ending) = decision {
                    ending.operations =
                        ending.operations.saturating_sub(1).max(ending.is_brief.into());
                }
            },
        ];
        for change in changes {
            // One replay is enough if all decisions can be changed at once.
            let mut candidate = self.best.clone();
            candidate.iter_mut().for_each(change);
            if self.attempt(&candidate) {
                continue;
            }
            for index in (0..self.best.len()).rev() {
                if self.is_spent() {
                    return;
                }
                let mut candidate = self.best.clone();
                // A successful attempt may have shortened the list.
                if let Some(decision) = candidate.get_mut(index) {
                    change(decision);
                }
                self.attempt(&candidate);
            }
        }
    }
}
