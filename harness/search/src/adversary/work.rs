//! Normal operation: all messages on working links arrive, time passes, and clients invoke operations.

use orrery_sim::NodeId;

use super::decision::Decision;
use super::episode::Game;
use super::moves::Adversary;
use super::odds;

/// Clients invoke at most one operation in so many events, unless all are idle.
const EVENTS_PER_REQUEST: u64 = 40;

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

impl Adversary {
    /// Lets the nodes work. Messages come first, then disks, then new requests. Time passes last, so that no timeout fires
    /// while its answer could arrive.
    pub(super) fn work(&mut self, game: &mut Game<'_>, work: Work) {
        let start = game.world().events();
        let first_entry = game.world().history().len();
        let mut next_request = start;
        let administrative_share = self.dice.pick(odds::episode::ADMINISTRATIVE_REQUESTS);
        let mut was_refused = false;
        // Mostly the messages that follow the last answer still arrive.
        let drains = self.dice.percent(odds::episode::DRAINS);
        let mut round = vec![];
        while game.world().events() < start + work.events
            && !game.has_ended()
            && !game.is_past_horizon()
        {
            let is_done = work.successes > 0 && game.successes_since(first_entry) >= work.successes;
            if is_done && !drains {
                break;
            }
            let before = game.world().events();
            if round.is_empty() {
                round = self.take_round(game);
                round.reverse();
            }
            if let Some(index) = round.pop() {
                self.deliver(game, index);
                game.episode.fresh.retain(|fresh| *fresh != index);
            } else if let Some(due) = game.pending_sync() {
                game.play(Decision::Await(due));
                // Nothing has happened if the disk answers only after the horizon.
                if before == game.world().events() {
                    break;
                }
            } else if is_done {
                break;
            } else {
                // After a refusal, time must pass. Otherwise the client would be refused again and again in one instant.
                let is_idle = !std::mem::take(&mut was_refused) && game.world().are_clients_idle();
                if work.successes > 0 && (next_request <= before || is_idle) {
                    next_request = before + EVENTS_PER_REQUEST;
                    self.invoke_in_group(game, work.absent, administrative_share);
                    was_refused = game.world().are_clients_idle();
                }
                if before == game.world().events() && !game.wait_for_any() {
                    break;
                }
            }
        }
    }

    /// Asks a node that is not with `absent`. `administrative_share` is the share of administrative requests, in percent.
    fn invoke_in_group(
        &mut self,
        game: &mut Game<'_>,
        absent: Option<NodeId>,
        administrative_share: u32,
    ) {
        let connectivity = &self.strategy.connectivity;
        let is_away = |id: NodeId| {
            game.world().node(id).is_none()
                || absent.is_some_and(|absent| {
                    connectivity.is_partitioned() && connectivity.connects(id, absent)
                })
        };
        let to = self.dice.any(game.arena.entries.iter().copied().filter(|id| !is_away(*id)));
        let operation = match self.dice.any(&game.arena.operations.administrative) {
            Some(operation) if self.dice.percent(administrative_share) => Some(operation.clone()),
            _ => None,
        };
        self.invoke(game, operation, to);
    }
}
