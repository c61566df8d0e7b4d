//! An adversary plays short episodes in one world. Later episodes continue from the rare states of earlier ones, after
//! Ecoffet et al., "First return, then explore", Nature 2021.

mod arena;
mod ending;
mod episode;
mod moves;
mod operations;
mod reach;
mod script;
mod story;

use orrery_sim::Protocol;
use orrery_sim::erased::AnyProtocol;

use super::campaign::{Campaign, Find};
use super::dice::Dice;
use super::novelty::{Feature, Novelty};
use crate::subject::CaseError;

pub(super) use arena::Arena;
use episode::{Choice, Episode, Game};
use moves::Player;
use reach::Reach;
pub(super) use script::Script;
pub(super) use story::story;

/// The most states that a campaign keeps.
const KEPT_AT_MOST: usize = 600;
/// A state is kept if its step was seen at most this often.
const RARE: u16 = 2;
/// No state after more events is kept.
const DEPTH_AT_MOST: u64 = 2_500;
/// The share of the episodes that continue from a kept state, in percent.
const CONTINUED: u32 = 80;
/// Fair ends get one in so many events.
const END_SHARE: u64 = 3;

/// A state after a rare step.
struct Kept {
    episode: Episode,
    reach: Reach,
    feature: Feature,
    /// How many episodes have continued from it.
    uses: u32,
}

/// The rare states of a campaign.
#[derive(Default)]
struct Archive(Vec<Kept>);

impl Archive {
    /// The places of a few states, each with a number that is low if it is rare and little used.
    fn sample(&self, novelty: &Novelty, dice: &mut Dice) -> [(u32, usize); 4] {
        [(); 4].map(|()| {
            let place = dice.below(self.0.len());
            let Kept { feature, uses, .. } = &self.0[place];
            (u32::from(novelty.count(*feature)) + 3 * uses, place)
        })
    }

    fn take(&mut self, novelty: &Novelty, dice: &mut Dice) -> Option<(Episode, Reach)> {
        if self.0.is_empty() || !dice.percent(CONTINUED) {
            return None;
        }
        let (_, place) = self.sample(novelty, dice).into_iter().min()?;
        self.0[place].uses += 1;
        Some((self.0[place].episode.clone(), self.0[place].reach.clone()))
    }

    /// Keeps the state of `game` if its last move had a rare step.
    fn consider(&mut self, game: &mut Game<'_>, player: &mut Player) {
        let (Some(feature), Some(novelty)) = (game.rarest.take(), &game.novelty) else { return };
        if RARE < novelty.count(feature)
            || DEPTH_AT_MOST < game.world().events()
            || game.has_ended()
        {
            return;
        }
        let kept =
            Kept { episode: game.episode.clone(), reach: player.reach.clone(), feature, uses: 0 };
        if self.0.len() < KEPT_AT_MOST {
            self.0.push(kept);
        } else if let Some((_, place)) = self.sample(novelty, &mut player.dice).into_iter().max() {
            self.0[place] = kept;
        }
    }
}

/// Plays episodes until the campaign is over or one fails.
pub(super) fn play(arena: Arena, campaign: &mut Campaign<'_>) -> Result<Option<Find>, CaseError> {
    let start = Game::start(&arena, Some(&mut campaign.novelty), false)?.episode;
    let mut archive = Archive::default();
    let mut end_events = 0;
    while campaign.goes_on() {
        campaign.episodes += 1;
        let mut dice = Dice::new(arena.case.seed, campaign.episodes);
        let kept = archive.take(&campaign.novelty, &mut dice);
        let is_new = kept.is_none();
        let moves = if is_new { dice.scaled(4, 3) } else { dice.scaled(2, 3) };
        let (episode, reach) =
            kept.unwrap_or_else(|| (start.clone(), Reach::everything(arena.case.nodes)));
        let mut game = Game::resume(&arena, episode, Some(&mut campaign.novelty));
        let (before, history) = (game.world().events(), game.world().history().len());
        game.play(Choice::Reseed(dice.0.word().into()));
        let mut player = Player::new(&game, reach, dice);
        if is_new && player.dice.percent(60) {
            player.warm_up(&mut game);
        }
        for _ in 0..moves {
            player.play(&mut game);
            archive.consider(&mut game, &mut player);
        }
        let played = game.world().events();
        if end_events * END_SHARE <= campaign.events {
            let ending = game.draw_ending(!is_administered(&game), &mut player.dice);
            game.play(Choice::End(ending));
            end_events += game.world().events() - played;
        }
        if history < game.world().history().len() {
            game.episode.runner.check_history();
        }
        campaign.events += (game.world().events() - before).max(1);
        if let Some(failure) = game.episode.runner.failure().cloned() {
            let choices = game.episode.choices;
            return Ok(Some(Find::Script(Box::new(Script { arena, choices, failure }))));
        }
    }
    Ok(None)
}

/// Whether an administrator has asked for anything, such as other members.
fn is_administered(game: &Game<'_>) -> bool {
    let names = game.arena.definition.administrative();
    game.episode.choices.iter().any(|choice| {
        matches!(choice, Choice::Ask { operation, .. } if names.contains(&AnyProtocol::kind(operation).name))
    })
}
