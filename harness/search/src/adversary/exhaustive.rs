//! Small exhaustive searches. Each begins in a state that a run without faults reaches, and tries
//! all orders of a few events at one or two nodes. The other nodes handle each input at once.
//!
//! The explorer ignores time, so it can find a path that no run has. Let n1 lead and answer reads
//! from a lease. A search draws n1 and n2, one timeout, a write and a read, and finds this path:
//!
//! ```text
//! 1   the election timer of n2 fires, and n3 elects it; the messages to n1 wait
//! 2   a write succeeds at n2
//! 3   n1 answers the read from its old state
//! ```
//!
//! So an episode plays the path, up to four times with other timeouts, and only its failure counts.
//! There, step 1 lets time pass until the timer is due. A correct lease is over by then, and one
//! that is too long is found. The rules of the arena hold there too.
//!
//! A step counts as one event and a call of a handler as four more, up to 16 000 for a search.

use orrery_run::spec::CaseError;
use orrery_sim::erased::{AnyData, AnyMessage, AnyProtocol};
use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;
use orrery_sim::predicate::LEADER;
use orrery_sim::{ClientId, Node, NodeId, Protocol};

use super::arena::Arena;
use super::campaign::Campaign;
use super::decision::{Decision, Due};
use super::dice::Dice;
use super::episode::Game;
use super::faults::Fault;
use super::odds;
use super::script::Script;
use crate::explore::focus::{Bounds, search};
use crate::explore::{Event, Faults};

/// A search may cost one of these numbers of events. This bounds its memory too.
const EVENTS: [u64; 4] = [2_000, 4_000, 4_000, 16_000];
/// How often a path is played. Each time has other timeouts, and other writes survive a crash.
const ATTEMPTS: u64 = 4;

impl Arena {
    /// Whether the explorer knows its links, and can keep thousands of copies of its nodes.
    pub(crate) fn can_be_explored(&self) -> Result<bool, CaseError> {
        if !self.kind.is_cloned() || self.has_connections {
            return Ok(false);
        }
        let game = Game::start(self, None)?;
        Ok(!game.nodes().filter_map(|id| game.world().node(id)).any(Node::copies_by_replay))
    }
}

/// Searches with drawn bounds until the campaign is over or an episode confirms a violation.
pub(crate) fn explore(
    arena: Arena,
    campaign: &mut Campaign<'_>,
) -> Result<Option<Script>, CaseError> {
    let start = Game::start(&arena, None)?.episode;
    while campaign.goes_on() {
        campaign.episodes += 1;
        let mut dice = Dice::new(arena.case.seed, campaign.episodes);
        let mut game = Game::resume(&arena, start.clone(), None);
        game.play_without_faults(&mut dice);
        let events = (campaign.budget - campaign.events).min(dice.pick(&EVENTS));
        let bounds = game.draw_bounds(events, &mut dice);
        let prefix = game.episode;

        // The explorer orders the messages itself, so it starts from a copy without the adversary's hold.
        let mut released = prefix.runner.clone();
        released.act(Action::Calm);
        campaign.events += released.world().events().max(1);
        // If the run has already ended, the empty path confirms its failure.
        let mut path = Some(vec![]);
        if !released.has_ended() {
            let searched = search(&released, &bounds, &|| campaign.goes_on());
            campaign.events += searched.events;
            path = searched.path;
        }
        let Some(path) = path else { continue };
        for attempt in 0..ATTEMPTS {
            let mut game = Game::resume(&arena, prefix.clone(), None);
            game.play(Decision::Reseed(attempt));
            for (node, event) in &path {
                game.play_explored(*node, event, &bounds);
            }
            game.episode.runner.check_history();
            campaign.events += game.world().events() - prefix.runner.world().events();
            if let Some(failure) = game.episode.runner.failure().cloned() {
                let decisions = game.episode.decisions.into_vec();
                return Ok(Some(Script::new(arena, decisions, failure)));
            }
        }
    }
    Ok(None)
}

impl Game<'_> {
    /// Plays without faults for a drawn number of steps, often none. One client works, and messages arrive at once.
    fn play_without_faults(&mut self, dice: &mut Dice) {
        let client = ClientId(1);
        let steps = if dice.percent(odds::exhaustive::BEGINS_AT_START) {
            0
        } else {
            dice.on_scale(odds::exhaustive::FIRST_STEPS)
        };
        self.play(Decision::Reseed(dice.0.word().into()));
        // The second half only finishes what is under way.
        for step in 0..2 * steps {
            let is_idle =
                self.arena.case.clients.count > 0 && !self.is_pending(Due::Client(client));
            let first = self.episode.messages.iter().position(|it| self.can_arrive(it));
            if let Some(index) = first {
                self.play(self.delivery(index, false));
            } else if let Some(sync) = self.pending_sync() {
                self.play(Decision::Await(sync));
            } else if step >= steps {
                break;
            } else if is_idle
                && dice.percent(odds::exhaustive::REQUESTS)
                && let Some((operation, to)) = self.draw_operation(client, dice)
            {
                self.play(Decision::Request { client, operation, to });
            } else {
                self.wait_for_any();
            }
        }
    }

    /// Draws one or two nodes whose events are tried in all orders, and up to three timeouts and faults.
    fn draw_bounds(&mut self, events: u64, dice: &mut Dice) -> Bounds {
        let arena = self.arena;
        let mut focus: Vec<NodeId> = self.nodes().collect();
        dice.shuffle(&mut focus);
        focus.truncate(dice.pick(odds::exhaustive::NODES));
        let mut faults = Faults::default();
        let mut timers = 0;
        for _ in 0..dice.pick(odds::exhaustive::FAULTS) {
            match dice.below(3) {
                0 if arena.allows(Family::Restart) && arena.down_at_most > 0 => faults.crashes += 1,
                // On other links, a message that waits for ever is as good as lost.
                1 if arena.is_fifo && arena.allows_loss() => faults.drops += 1,
                1 if !arena.is_fifo && arena.allows(Family::Duplication) => faults.duplicates += 1,
                _ => timers += 1,
            }
        }
        let operations = self.draw_requests(dice);
        Bounds {
            focus,
            has_slow_disks: dice.percent(odds::exhaustive::SLOW_DISKS),
            faults,
            timers,
            operations,
            events,
        }
    }

    /// One or two requests, often at a leader. They differ in kind if possible, because it takes a read to see a wrong write.
    fn draw_requests(&mut self, dice: &mut Dice) -> Vec<(ClientId, AnyData, NodeId)> {
        let Arena { case, entries, operations, .. } = self.arena;
        let mut requests = vec![];
        let mut last_kind = None;
        let kind = |operation: &AnyData| Some(AnyProtocol::kind(operation).name);
        for client in (1..=case.clients.count)
            .rev()
            .take(dice.pick(odds::exhaustive::OPERATIONS))
            .map(ClientId)
        {
            let operation = match dice.any(&operations.administrative) {
                Some(change) if dice.percent(odds::exhaustive::ADMINISTERS) => Some(change.clone()),
                _ => {
                    let drawn = (0..4).filter_map(|_| Some(self.draw_operation(client, dice)?.0));
                    drawn.min_by_key(|operation| kind(operation) == last_kind)
                }
            };
            let leads =
                |id: &&NodeId| self.world().node(**id).is_some_and(|it| it.role() == LEADER);
            let to = match entries.iter().find(leads) {
                Some(leader) if dice.percent(odds::exhaustive::ASKS_LEADER) => Some(leader),
                _ => dice.any(entries),
            };
            if let Some(operation) = operation
                && let Some(to) = to
            {
                last_kind = kind(&operation);
                requests.push((client, operation, *to));
            }
        }
        requests
    }

    /// Takes a step of the explorer, if it is possible. Time passes until a timer or a sync is due.
    fn play_explored(&mut self, node: NodeId, event: &Event<AnyProtocol>, bounds: &Bounds) {
        match event {
            Event::Deliver { from, message } | Event::Duplicate { from, message } => {
                if let Some(index) = self.find_held((*from, node), message) {
                    self.play(self.delivery(index, matches!(event, Event::Duplicate { .. })));
                }
            }
            // The next arrival on its link loses it.
            Event::Drop { .. } => {}
            Event::Timer(timer) => {
                self.play(Decision::Await(Due::Timer(node, AnyProtocol::kind(timer).name)));
            }
            Event::Synced => self.play(Decision::Await(Due::Sync(node))),
            Event::Ask(index) => {
                let (client, operation, _) = bounds.operations[*index].clone();
                self.play(Decision::Request { client, operation, to: Some(node) });
            }
            Event::Crash => self.play(Decision::Fault(Fault::Crash, node)),
            Event::Start { .. } => self.play(Decision::Fault(Fault::Restart, node)),
        }
    }

    /// The index of the held message that equals `message`, or else of the oldest of its kind. A message with a time in it
    /// differs from the explorer's.
    fn find_held(&self, link: (NodeId, NodeId), message: &AnyMessage) -> Option<usize> {
        let kind = AnyProtocol::kind(message).name;
        let alike = self.world().kept_back().filter(|(address, kept)| {
            (address.from, address.to) == link && AnyProtocol::kind(*kept).name == kind
        });
        let (address, _) = alike.min_by_key(|(_, kept)| *kept != message)?;
        self.episode.messages.iter().rposition(|sent| sent.address == address)
    }
}
