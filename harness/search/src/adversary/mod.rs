//! An adversary plays short episodes in one world. Later episodes continue from the rare states of
//! earlier ones. A hunt searches with episodes, and the shrinker repeats a large run as one.
//!
//! All messages are held. In a move, something happens at one node, and a group around it exchanges
//! a few rounds of messages. Two episodes break a Raft whose nodes forget their votes in a crash:
//!
//! ```text
//! episode 1   the timer of n1 fires; n1 and n2 exchange two rounds, and n1 leads in term 1
//!             n3 has heard nothing; this state is rare, so the archive keeps a copy
//! episode 2   it continues from that copy; n2 crashes and restarts
//!             the timer of n3 fires; n3 and n2 exchange two rounds, and n3 leads in term 1 too
//! ```
//!
//! The [`Arena`] has the rules. An [`Adversary`] draws moves by its [`Strategy`]. Each move
//! consists of [`Decision`]s, which a [`Game`] carries out on an ordinary run. Begin to read at
//! [`failing_episode`].
//!
//! | part | file | what it has |
//! |---|---|---|
//! | a campaign | `campaign` | its budget and its counters |
//! | | `arena` | its world, and the faults that are allowed there |
//! | | `operations` | what its clients can invoke |
//! | | `evidence` | what its runs have checked |
//! | | `dice`, `odds` | random draws, and the odds of each with its reason |
//! | an episode | `episode` | the run, and how time passes in it |
//! | | `spares` | ended episodes, whose buffers the next copies reuse |
//! | | `decision` | what the adversary can decide |
//! | | `messages`, `faults`, `upgrades` | how each decision is carried out |
//! | | `ending`, `final_state` | the fair end, which checks liveness |
//! | the next move | `strategy`, `connectivity` | the weights of moves, and the links that work |
//! | | `moves` | an event at one node, and the exchange of messages after it |
//! | | `old_messages`, `work` | late messages, and normal operation |
//! | feedback | `novelty`, `rarity` | which steps and which states are rare |
//! | | `knowledge` | which node can have heard of which operation |
//! | | `archive` | the rare states, from which episodes continue |
//! | | `suspicion`, `follow_up` | the steps that oracles doubt, and the search for their harm |
//! | other methods | `phases` | groups that work alone, and races with a held message |
//! | | `rounds`, `exhaustive` | rounds that lack one response, and all orders of a few events |
//! | a failure | `script`, `shrinker` | its decisions as a plan, and their reduction |
//! | | `transcript` | an ordinary run as decisions |
//!
//! A suspect is stored as the seed of its campaign. So a change of the order or number of draws
//! invalidates stored suspects.
//!
//! A delivery is two events, the action and the arrival, so monitors see the same run in an episode
//! and in its file. One event would save an estimated 5 %. No timer fires early: a protocol may
//! take a timer as proof that time has passed, as the master of `chain` does.
//!
//! **Before you add a move**, switch it off and on, and count the finds for the same events and
//! many seeds. The moves overlap: without any single one, the real bugs are found nearly as often.
//! So a move needs a bug that only it reaches.
//!
//! The adversary acts only by the actions of plans, so a failing episode becomes a scenario file. A decision names a message by its
//! link, its kind, and the number of later messages of that kind. The ids of messages would shift when the shrinker removes anything.

mod archive;
mod arena;
pub(super) mod campaign;
mod connectivity;
mod decision;
pub(super) mod dice;
mod ending;
mod episode;
pub(super) mod evidence;
mod exhaustive;
mod faults;
mod final_state;
mod follow_up;
mod knowledge;
mod majorities;
mod messages;
mod moves;
pub(super) mod novelty;
mod odds;
mod old_messages;
mod operations;
mod phases;
mod rarity;
mod rounds;
mod script;
mod shrinker;
mod spares;
mod strategy;
mod suspicion;
mod transcript;
mod upgrades;
mod work;

use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::{Failure, Report};

use archive::Archive;
pub(super) use arena::{Arena, why_goal_is_unfair};
use campaign::Campaign;
use decision::Decision;
use dice::Dice;
use episode::{Episode, Game};
pub(super) use exhaustive::explore;
pub(super) use final_state::RESTED;
use follow_up::FollowUp;
use moves::Adversary;
pub(super) use phases::{play_phases, play_races};
pub(super) use rounds::play_rounds;
pub(super) use script::Script;
use spares::Spares;
use strategy::Strategy;
pub(super) use suspicion::Sighting;
use suspicion::SuspectState;
pub(super) use transcript::transcribe;

/// Goals get this many times their bound, because a hunt leaves more to repair than the scenario does.
pub const SLACK: u64 = 3;
/// An episode whose moves have made so many events may leave out its other moves.
const LONG_EPISODE_EVENTS: u64 = 150;

/// Plays episodes until the campaign is over or one fails.
pub(super) fn play(arena: Arena, campaign: &mut Campaign<'_>) -> Result<Option<Script>, CaseError> {
    let failed = failing_episode(&arena, campaign)?;
    Ok(failed.map(|(decisions, failure)| Script::new(arena, decisions, failure)))
}

/// Repeats a campaign that has seen this kind of suspect after so many events. Returns a short run, and its suspect step.
pub(super) fn example(
    mut arena: Arena,
    kind: &str,
    events: u64,
) -> Result<Option<(Case, Report, Failure)>, CaseError> {
    arena.suspect = Some(kind.into());
    // An episode without events counts as one, so the budget has room to spare.
    let script = play(arena, &mut Campaign::new(2 * events, &|| false))?;
    script.map_or(Ok(None), Script::example)
}

/// The decisions of a failing episode, and its failure.
type Failed = (Vec<Decision>, Failure);

/// The first episode that fails.
fn failing_episode(
    arena: &Arena,
    campaign: &mut Campaign<'_>,
) -> Result<Option<Failed>, CaseError> {
    let start = Game::start(arena, Some(campaign.observer()))?;
    let mut spares = Spares::new(&start);
    let start = start.episode;
    // A program returns to a state by repeating its turns, so its episodes are longer.
    let length_factor = if arena.kind.is_cloned() { 1 } else { 2 };
    let mut archive = Archive::new(arena);
    let mut end_events = 0;
    while campaign.goes_on() {
        campaign.episodes += 1;
        let mut dice = Dice::new(arena.case.seed, campaign.episodes);

        // Most episodes continue from a rare state, so that several rare steps can add up.
        let archived = if dice.percent(odds::episode::CONTINUES) {
            archive.take(&mut dice, &mut spares)
        } else {
            None
        };
        let is_new = archived.is_none();
        // A fair end is long, so an episode has one only while the ends are within their share of the events.
        let has_end = arena.end_share.is_some_and(|share| end_events * share <= campaign.events);
        let moves = match (is_new, has_end && dice.percent(odds::episode::ENDS_AT_ONCE)) {
            (true, _) => dice.on_scale(odds::episode::FIRST_MOVES),
            // The end tests the rare state itself, before any move can repair it.
            (false, true) => 0,
            (false, false) => dice.on_scale(odds::episode::FURTHER_MOVES.times(length_factor)),
        };

        let (episode, strategy) = archived.unzip();
        let episode = episode.unwrap_or_else(|| spares.copy(&start));
        let mut game = Game::resume(arena, episode, Some(campaign.observer()));
        let before = game.world().events();
        let checked_entries = game.world().history().len();
        // Episodes that continue from the same state get different timeouts.
        game.play(Decision::Reseed(dice.0.word().into()));
        if is_new {
            game.draw_first_version(&mut dice);
        }
        let strategy = Strategy::after(strategy, &game, &mut dice);
        let mut adversary = Adversary::new(&game, strategy, dice);
        if is_new && adversary.dice.percent(odds::episode::WARMS_UP) {
            adversary.warm_up(&mut game);
        }

        for _ in 0..moves {
            adversary.play(&mut game);
            archive.consider(&game, &adversary.strategy, &mut adversary.dice);
            let is_long =
                game.world().events() - before >= LONG_EPISODE_EVENTS * length_factor as u64;
            if is_long && adversary.dice.percent(odds::episode::STOPS_WHEN_LONG) {
                break;
            }
        }
        if has_end {
            let played = game.world().events();
            let ending = game.draw_ending(&mut adversary.dice);
            game.play(Decision::End(ending));
            end_events += game.world().events() - played;
        }

        let suspect_states = std::mem::take(&mut game.suspect_states);
        let events = game.world().events() - before;
        let failed = judge(arena, game.episode, checked_entries, campaign, &mut spares);
        // An episode without events counts as one, so that every campaign ends.
        campaign.events += events.max(1);
        if failed.is_some() {
            return Ok(failed);
        }
        for suspect in &suspect_states {
            if let Some(failed) =
                follow_up(arena, suspect, campaign, &mut adversary.dice, &mut spares)
            {
                return Ok(Some(failed));
            }
        }
    }
    Ok(None)
}

/// Plays each follow-up on a copy of the suspect state, until one fails.
fn follow_up(
    arena: &Arena,
    suspect: &SuspectState,
    campaign: &mut Campaign<'_>,
    dice: &mut Dice,
    spares: &mut Spares,
) -> Option<Failed> {
    let world = suspect.episode.runner.world();
    for how in FollowUp::all(arena, dice) {
        if !campaign.goes_on() {
            break;
        }
        let mut game =
            Game::resume(arena, spares.copy(&suspect.episode), Some(campaign.observer()));
        let mut dice = Dice::new(dice.0.bits(), 0);
        Adversary::new(&game, Strategy::after(None, &game, &mut dice), dice).follow_up(
            &mut game,
            how,
            suspect.node,
        );
        let events = game.world().events() - world.events();
        let failed = judge(arena, game.episode, world.history().len(), campaign, spares);
        campaign.events += events;
        campaign.suspicion.charge(suspect, events);
        if failed.is_some() {
            return failed;
        }
    }
    None
}

/// Ends an episode. So many entries of its history were checked before.
fn judge(
    arena: &Arena,
    mut episode: Episode,
    checked: usize,
    campaign: &mut Campaign<'_>,
    spares: &mut Spares,
) -> Option<Failed> {
    let runner = &mut episode.runner;
    if arena.kind.is_external() || runner.world().history().len() > checked {
        runner.check_history();
    }
    let Some(failure) = runner.failure().cloned() else {
        campaign.evidence.add_episode(runner);
        spares.recycle(episode);
        return None;
    };
    Some((episode.decisions.into_vec(), failure))
}
