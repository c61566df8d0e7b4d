//! Divides the events of a search among its sweep, its visits and its campaigns in random worlds.
//!
//! | stage | what it does | its part of the events |
//! |---|---|---|
//! | sweep | runs each scenario and `compare` variant as it is written, with all its goals and up to 100 seeds | a twentieth, at most 250,000; up to a quarter until each has run once |
//! | visits | a short search of each scenario, for each `compare` variant and cluster size | a fifth, but 10,000 to 50,000 for each |
//! | campaigns | ever longer searches in random worlds | the rest |
//!
//! Programs get shorter stages, and a `--method` without `runs` skips the sweep. A hunt in one scenario also makes its own
//! run and a few others, whatever the budget, unless it has `--vary`. A campaign gets from 50,000 to 1,600,000 events, or a
//! sixth of that for programs.

use orrery_run::protocol::NodeKind;

use super::coverage::Coverage;
use super::survey::SurveyProgress;
use crate::adversary::dice::Dice;
use crate::sweep::Shard;

/// The events of the shortest campaign in a random world.
const SHORTEST: u64 = 50_000;
/// The same for programs. They are slower, and all turns of a campaign stay in memory.
const SHORTEST_OF_PROGRAMS: u64 = 8_000;
/// The longest campaign has 2^`DOUBLINGS` times as many.
const DOUBLINGS: u32 = 5;
/// The sweep gets one in so many events.
const SWEEP_SHARE: u64 = 20;
/// The same while a scenario has had no run.
const FIRST_RUNS_SHARE: u64 = 4;
/// The most events of the sweep. This limits it in a search that ends by the clock.
const LONGEST_SWEEP: u64 = 250_000;
const LONGEST_SWEEP_OF_PROGRAMS: u64 = 4_000;
/// The visits get one in so many events, unless that makes them too short to reach a fair end.
const VISITS_SHARE: u64 = 5;

/// A campaign that is still to be made.
#[derive(Clone, Copy)]
pub(super) struct Planned {
    pub seed: u64,
    pub events: u64,
}

/// The events of one shard.
#[derive(Clone, Copy)]
pub(super) struct Budget {
    events: u64,
    shard: Shard,
    shortest: u64,
    longest_sweep: u64,
}

impl Budget {
    /// `events` are those of all shards together.
    pub(super) fn new(events: u64, shard: Shard, kind: &NodeKind) -> Self {
        let is_slow = kind.has_slow_events();
        Self {
            events: events.div_ceil(shard.count()),
            shard,
            shortest: if is_slow { SHORTEST_OF_PROGRAMS } else { SHORTEST },
            longest_sweep: if is_slow { LONGEST_SWEEP_OF_PROGRAMS } else { LONGEST_SWEEP },
        }
    }

    /// Whether the sweep may begin another run.
    pub(super) fn allows_run(self, done: &SurveyProgress) -> bool {
        let limit = if done.unswept.is_empty() {
            (self.events / SWEEP_SHARE).min(self.longest_sweep)
        } else {
            self.events.div_ceil(FIRST_RUNS_SHARE)
        };
        done.events_of_runs < limit
    }

    /// The visits after those that are `done`.
    pub(super) fn visits(self, done: &SurveyProgress) -> Vec<Planned> {
        let share = self.events / VISITS_SHARE / done.visits.len().max(1) as u64;
        let length = share.clamp(self.shortest / 5, self.shortest);
        let mut left = self.left_after(done);
        let visits = done.visits.iter().skip(done.visited);
        visits.map_while(|visit| take(&mut left, length, visit.seed)).collect()
    }

    /// The campaigns in random worlds after those that are `done`. Each length gets the same share of all events, because some
    /// bugs need a rare world and others a long search in one (after Luby, Sinclair and Zuckerman 1993).
    pub(super) fn campaigns(
        self,
        seed: u64,
        done: &Coverage,
    ) -> impl Iterator<Item = Planned> + use<> {
        let mut left = self.left_after(&done.survey);
        let length =
            move |number: u64| self.shortest << (number + 1).trailing_zeros().min(DOUBLINGS);
        // An earlier limit may have cut a campaign short. The events that it did not make are still to be made.
        for (number, events) in (0..).zip(done.events_of_campaigns()) {
            left = left.saturating_sub(events.min(length(number)));
        }
        (done.campaigns()..).map_while(move |number| {
            let place = number * self.shard.count() + self.shard.number() - 1;
            take(&mut left, length(number), Dice::new(seed, place).0.word().into())
        })
    }

    fn left_after(self, survey: &SurveyProgress) -> u64 {
        // One run can be longer than a small budget, and the adversary must still play.
        let swept = survey.events_of_runs.min(self.events / 2);
        (self.events - swept).saturating_sub(survey.events_of_visits)
    }
}

/// A campaign of at most `length` events, if any are `left`.
fn take(left: &mut u64, length: u64, seed: u64) -> Option<Planned> {
    let events = length.min(*left);
    *left -= events;
    (events > 0).then_some(Planned { seed, events })
}
