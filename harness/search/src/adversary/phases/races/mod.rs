//! A search for races. One message or sync is held in an otherwise healthy run, while operations,
//! restarts, timeouts and elections overtake it. After each such move, a copy of the run releases
//! it. Most concurrency bugs of real systems need just one such untimely event (Leesatapornwongsa
//! et al., ASPLOS 2016, §3).
//!
//! Two moves break a node that numbers its requests from 1 again after a restart:
//!
//! ```text
//! hold     n1 serves a read, and sends request 1 to n2; the response "1: x = 0" is held
//! move 1   a write of x = 1 succeeds
//!   copy   the response arrives, and the read returns 0; it began before the write, so it may
//! move 2   n1 restarts
//!   copy   n1 gets a new read, and sends request 1; the response arrives, and the read is stale
//! ```
//!
//! | file | what it has |
//! |---|---|
//! | `moves` | what overtakes a hold |
//! | `release` | the end of a hold, and the reads that show its harm |
//! | `tree` | the kept states, so that races share their beginnings |
//!
//! - Each kind of message is held about equally often, however rare it is. A move can begin another
//!   hold, up to three.
//! - The receiver sometimes restarts, or gets a request, right before the release.
//! - A release with an unusual effect on its receiver is followed by reads, or by a fair end. A
//!   group that completes no operation gets a fair end too.

mod moves;
mod release;
mod tree;

use std::collections::BTreeMap;

use orrery_run::spec::CaseError;
use orrery_sim::NodeId;

use super::walk::Walk;
use super::{Shared, set_up_clients};
use crate::adversary::arena::Arena;
use crate::adversary::campaign::Campaign;
use crate::adversary::decision::Decision;
use crate::adversary::dice::Dice;
use crate::adversary::episode::Game;
use crate::adversary::judge;
use crate::adversary::novelty::mix;
use crate::adversary::odds;
use crate::adversary::script::Script;

use moves::Outcome;
use tree::{Position, State, Tree};

const MAX_MOVES: usize = 5;

/// What the races of a campaign have learned.
#[derive(Default)]
struct Learned {
    tree: Tree,
    /// For each class of group, the operations that it has tried, and those that have succeeded.
    groups: BTreeMap<u64, (u64, u64)>,
    /// How often a release has had each effect.
    effects: BTreeMap<u64, usize>,
    events: u64,
    /// The events of fair ends.
    end_events: u64,
}

/// A walk with holds.
struct Race<'a, 'w> {
    walk: &'a mut Walk<'w>,
    learned: &'a mut Learned,
    /// The nodes that work together.
    group: Vec<NodeId>,
    position: Position,
}

/// Makes races until the campaign is over or one fails.
pub(crate) fn play_races(
    mut arena: Arena,
    campaign: &mut Campaign<'_>,
) -> Result<Option<Script>, CaseError> {
    set_up_clients(&mut arena, odds::races::PATIENT_CLIENTS);
    let game = Game::start(&arena, Some(campaign.observer_of_steps()))?;
    let mut shared = Shared::new(&game);
    let start = State {
        group: game.nodes().collect(),
        episode: game.episode,
        holds: vec![],
        position: Position::default(),
    };
    let mut learned = Learned::default();
    while campaign.goes_on() {
        campaign.episodes += 1;
        let mut dice = Dice::new(arena.case.seed, campaign.episodes);
        let kept = if dice.percent(odds::races::CONTINUES) {
            learned.tree.take(&campaign.novelty, &mut dice)
        } else {
            None
        };
        let is_new = kept.is_none();
        let state = kept.unwrap_or(&start);
        let episode = shared.spares.copy(&state.episode);
        let holds = state.holds.clone();
        let group = state.group.clone();
        let position = state.position;

        let game = Game::resume(&arena, episode, Some(campaign.observer_of_steps()));
        let checked_entries = game.world().history().len();
        // Races that continue from the same state get different timeouts.
        let reseed = Decision::Reseed(dice.0.word().into());
        let mut walk = Walk::with_holds(game, dice, &mut shared, holds);
        walk.game.play(reseed);
        walk.connect(&group);
        let mut race = Race { walk: &mut walk, learned: &mut learned, group, position };
        if is_new {
            let outcome = race.begin();
            race.keep_as_root(outcome);
        }
        race.play();

        let events = walk.events().max(1);
        let failed =
            judge(&arena, walk.game.episode, checked_entries, campaign, &mut shared.spares);
        campaign.events += events;
        learned.events += events;
        if let Some((decisions, failure)) = failed {
            return Ok(Some(Script::new(arena, decisions, failure)));
        }
    }
    Ok(None)
}

impl Race<'_, '_> {
    const fn dice(&mut self) -> &mut Dice {
        self.walk.dice()
    }

    fn play(&mut self) {
        for _ in 0..=self.dice().below(MAX_MOVES) {
            if self.walk.is_over() {
                break;
            }
            self.walk.game.rarest = None;
            let holds = self.walk.holds.len();
            let outcome = self.play_move();
            let has_new_hold = self.walk.holds.len() > holds;
            let stops = !outcome.is_progress
                && !has_new_hold
                && self.dice().percent(odds::races::STOPS_WITHOUT_PROGRESS);
            self.position = self.position.after(outcome, &self.walk.holds);
            let is_root = has_new_hold && self.keep_as_root(outcome);
            if !is_root && !stops {
                self.keep(self.position);
            }
            if !self.walk.holds.is_empty() {
                self.test_release_on_copy();
            }
            if stops {
                break;
            }
        }
        // The held messages may also never arrive.
        if self.dice().percent(odds::races::NEVER_RELEASES) {
            self.look_for_harm(false);
        }
    }

    /// Offers the state in which a hold has just begun as the start of further races. Returns whether it was kept.
    fn keep_as_root(&mut self, outcome: Outcome) -> bool {
        let Some(hold) = self.walk.holds.last() else { return false };
        let occasion = if self.walk.holds.len() == 1 { outcome.class } else { 0 };
        let role = self.walk.game.episode.summaries.role(hold.to);
        let root = Position { depth: 0, key: mix(mix(hold.kind, occasion), role) };
        let is_kept = self.keep(root);
        if is_kept {
            self.position = root;
        }
        is_kept
    }

    /// Offers the state for later races. Returns whether it was kept.
    fn keep(&mut self, position: Position) -> bool {
        let game = &self.walk.game;
        let has_time = game.world().now().as_nanos() <= game.arena.horizon.as_nanos() / 4 * 3;
        has_time
            && self.walk.can_be_kept()
            && self.learned.tree.offer(self.walk, &self.group, position)
    }

    fn test_release_on_copy(&mut self) {
        let Self { walk, learned, group, position } = self;
        walk.on_copy(|walk| {
            Race { walk, learned, group: group.clone(), position: *position }.test_release();
        });
    }
}
