//! Undisturbed work: all messages within reach arrive, time passes, and clients ask.

use orrery_sim::NodeId;

use super::episode::{Choice, Game};
use super::moves::Player;

/// Clients invoke at most one operation in so many events, unless all are idle.
const ASK_EVERY: u64 = 40;

/// How long the nodes work.
#[derive(Clone, Copy)]
pub(super) struct Work {
    /// The most events.
    pub events: u64,
    /// Clients ask until so many operations have succeeded, which ends the work. With zero, they do not ask.
    pub successes: usize,
    /// Clients do not ask this node or those on its side.
    pub absent: Option<NodeId>,
}

impl Work {
    pub(super) const fn of(events: usize) -> Self {
        Self { events: events as u64, successes: 0, absent: None }
    }
}

impl Player {
    /// Lets the nodes work.
    pub(super) fn work(&mut self, game: &mut Game<'_>, work: Work) {
        let (start, first_entry) = (game.world().events(), game.world().history().len());
        let (mut next_ask, administers) = (start, self.dice.pick(&[0, 30, 60]));
        let mut was_refused = false;
        // Mostly the messages that follow the last answer still arrive.
        let (settles, mut round) = (self.dice.percent(70), vec![]);
        while game.world().events() < start + work.events && !game.has_ended() && !game.is_over() {
            let is_done = 0 < work.successes && work.successes <= game.successes_since(first_entry);
            if is_done && !settles {
                break;
            }
            let before = game.world().events();
            if round.is_empty() {
                round = self.take_round(game);
                round.reverse();
            }
            if let Some(place) = round.pop() {
                self.deliver(game, place);
                game.episode.fresh.retain(|fresh| *fresh != place);
            } else if let Some(due) = game.pending_sync() {
                game.play(Choice::Await(due));
                // The disk answers after the time of the moves.
                if before == game.world().events() {
                    break;
                }
            } else if is_done {
                break;
            } else {
                // After a refusal, time must pass.
                let is_idle = !std::mem::take(&mut was_refused) && game.world().are_clients_idle();
                if 0 < work.successes && (next_ask <= before || is_idle) {
                    next_ask = before + ASK_EVERY;
                    self.ask_others(game, work.absent, administers);
                    was_refused = game.world().are_clients_idle();
                }
                if before == game.world().events() && !game.play_next() {
                    break;
                }
            }
        }
    }

    /// Asks a node that is not with `absent`. `administers` is the share of administrative requests, in percent.
    fn ask_others(&mut self, game: &mut Game<'_>, absent: Option<NodeId>, administers: u32) {
        let reach = &self.habits.reach;
        let is_away = |id: NodeId| {
            game.world().node(id).is_none()
                || absent.is_some_and(|absent| reach.is_apart() && reach.joins(id, absent))
        };
        let to = self.dice.any(game.arena.entries.iter().copied().filter(|id| !is_away(*id)));
        let operation = self.dice.any(&game.arena.operations.administrative);
        let operation = operation.filter(|_| self.dice.percent(administers)).cloned();
        self.invoke(game, operation, to);
    }
}
