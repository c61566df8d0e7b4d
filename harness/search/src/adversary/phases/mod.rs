//! A search in phases. In a phase, one group of nodes works alone until an operation succeeds. It
//! is often cut short, and the next phase begins with restarts and another group. A row of phases
//! is a walk.
//!
//! Three phases lose a write, if a follower stores a new epoch before the log of that epoch:
//!
//! ```text
//!           group   what happens
//! phase 1   n1 n2   n1 leads, and a write succeeds; n3 misses it
//! phase 2   n2 n3   n2 is elected; the phase is cut when n3 has stored the epoch, but no log
//! phase 3   n1 n3   n3 restarts, and wins by its later epoch; a read misses the write
//! ```
//!
//! That takes a few draws here, and dozens of moves in other episodes. A walk is an episode too, so
//! the [`Arena`] limits its faults, and its failure shrinks as a [`Script`].
//!
//! | file | what it has |
//! |---|---|
//! | `walk` | a row of phases, and the faults between them |
//! | `phase` | the work of one group |
//! | `requests` | which operation is invoked, and at which node |
//! | `acknowledgements` | the reads that test a success on a copy of the run |
//! | `fields` | the comparison of the nodes' fields, which tells rare states from common ones |
//! | `states` | the rare states, from which walks continue |
//! | `races`, `holds` | another method, whose phases overtake a held message |
//!
//! - A request is tried on a copy of the run, and made only where a node accepts it. Reads and
//!   writes mostly have one key.
//! - Before a write, a copy often reads, so that the write cannot hide a lost one.
//! - After a success, a copy often restarts those who took part, and reads with another majority.
//!   Another copy reads at the nodes that were left out.
//! - Half of the events go to walks that continue from rare states, such as that after phase 2.
//!   Programs and nodes without `Clone` are costly to copy, so it is three in ten there.

mod acknowledgements;
mod fields;
mod holds;
mod phase;
mod races;
mod requests;
mod states;
mod walk;

use orrery_run::spec::CaseError;

use super::arena::Arena;
use super::campaign::Campaign;
use super::dice::Dice;
use super::episode::Game;
use super::judge;
use super::odds;
use super::script::Script;
use super::spares::{Spares, are_copies_dear};

use holds::HeldKinds;
pub(crate) use races::play_races;
use requests::Requests;
use states::States;
use walk::Walk;

/// Each phase that is cut short can leave a client waiting.
const CLIENTS: u32 = 10;

/// What the walks of a campaign share.
struct Shared {
    states: States,
    requests: Requests,
    held_kinds: HeldKinds,
    spares: Spares,
}

impl Shared {
    fn new(start: &Game<'_>) -> Self {
        Self {
            states: States::default(),
            requests: Requests::default(),
            held_kinds: HeldKinds::default(),
            spares: Spares::new(start),
        }
    }
}

/// Makes walks until the campaign is over or one fails.
pub(crate) fn play_phases(
    mut arena: Arena,
    campaign: &mut Campaign<'_>,
) -> Result<Option<Script>, CaseError> {
    set_up_clients(&mut arena, odds::phases::PATIENT_CLIENTS);
    let start = Game::start(&arena, Some(campaign.observer_of_steps()))?;
    // The share of the events for walks that continue from a kept state.
    let archive_percent = if are_copies_dear(&start) {
        odds::phases::CONTINUED_EVENTS_IF_DEAR
    } else {
        odds::phases::CONTINUED_EVENTS
    };
    let mut shared = Shared::new(&start);
    let start = start.episode;
    let first_event = campaign.events;
    let mut archive_events = 0;
    let mut end_events = 0;
    while campaign.goes_on() {
        campaign.episodes += 1;
        shared.states.begin_walk();
        let mut dice = Dice::new(arena.case.seed, campaign.episodes);
        let spent = campaign.events - first_event;
        let continues = archive_events * 100 < spent * archive_percent;
        let archived = if continues { shared.states.take(&mut dice) } else { None };
        let is_new = archived.is_none();
        // Fair ends get half the share that they have in other episodes.
        let has_end = arena.end_share.is_some_and(|share| end_events * share * 2 < spent);

        let episode = shared.spares.copy(archived.unwrap_or(&start));
        let game = Game::resume(&arena, episode, Some(campaign.observer_of_steps()));
        let checked_entries = game.world().history().len();
        let mut walk = Walk::new(game, dice, &mut shared);
        if is_new {
            walk.play_from_start();
        } else {
            walk.play_from_rare_state();
        }
        if has_end {
            let played = walk.events();
            walk.end_fairly();
            end_events += walk.events() - played;
        } else {
            walk.end_with_reads();
        }

        let events = walk.events().max(1);
        let failed =
            judge(&arena, walk.game.episode, checked_entries, campaign, &mut shared.spares);
        campaign.events += events;
        if !is_new {
            archive_events += events;
        }
        if let Some((decisions, failure)) = failed {
            return Ok(Some(Script::new(arena, decisions, failure)));
        }
    }
    Ok(None)
}

/// A client that asks again completes its half-done operation, which hides a loss. Other bugs need just that retry. So the clients
/// are patient in this share of the campaigns.
fn set_up_clients(arena: &mut Arena, patient_percent: u32) {
    arena.add_clients(CLIENTS);
    if Dice::new(arena.case.seed, u64::MAX).percent(patient_percent) {
        arena.make_clients_patient();
    }
}
