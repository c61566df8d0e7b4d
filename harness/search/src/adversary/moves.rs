//! The moves of the adversary. In a move, something happens at one node, the actor. A group around it then exchanges a few
//! rounds of messages, and the exchange may stop after any message.

use orrery_sim::erased::{AnyData, AnyProtocol};
use orrery_sim::predicate::LEADER;
use orrery_sim::step::Event;
use orrery_sim::{ClientId, Node, NodeId, Protocol};

use super::decision::{Decision, Due};
use super::dice::Dice;
use super::episode::Game;
use super::faults::Fault;
use super::odds;
use super::strategy::{MoveKind, Strategy};
use super::work::Work;

/// The most messages that wait for the current exchange. Earlier ones become old.
const MAX_FRESH: usize = 48;
/// The first so many messages of each kind can always arrive again.
const ALWAYS_COPIED: u32 = 12;

/// The adversary of one episode.
pub(super) struct Adversary {
    pub dice: Dice,
    pub strategy: Strategy,
    /// The node at which the current move happens.
    pub actor: NodeId,
    /// Whether the last move stopped at an event of the actor.
    has_stopped: bool,
    /// The number of deliveries and requests before the one inside which a node crashes.
    crash_in: Option<usize>,
}

impl Adversary {
    pub(super) fn new(game: &Game<'_>, strategy: Strategy, mut dice: Dice) -> Self {
        let actor = NodeId::from_index(dice.below(game.arena.case.nodes as usize));
        Self { dice, strategy, actor, has_stopped: false, crash_in: None }
    }

    /// Lets all nodes work without faults for a while.
    pub(super) fn warm_up(&mut self, game: &mut Game<'_>) {
        let work = Work {
            successes: self.dice.pick(odds::episode::WARM_UP_SUCCESSES),
            ..Work::of(self.dice.on_scale(odds::episode::WORK_EVENTS))
        };
        self.work(game, work);
    }

    /// Makes one move.
    pub(super) fn play(&mut self, game: &mut Game<'_>) {
        let share = if std::mem::take(&mut self.has_stopped) {
            odds::moves::NEW_ACTOR_AFTER_STOP
        } else {
            odds::moves::NEW_ACTOR
        };
        // The node of the services comes after the others, and no move begins there.
        let is_service = self.actor.0 > game.arena.case.nodes;
        if is_service || self.dice.percent(share) {
            self.actor = self.choose_node(game);
        }
        // Only a new feature of this move may stop it.
        game.rarest = None;

        let kind = self.dice.weighted(&self.strategy.weights);
        let rounds = self.begin_move(game, kind);
        if !self.dice.percent(self.strategy.same_group) {
            self.strategy.connectivity.redraw(game, self.actor, &mut self.dice);
        }
        let actor = self.actor;
        self.exchange(game, rounds, kind == MoveKind::Work);

        // A long exchange may have made the actor a leader. Requests let it use that role before the group changes.
        while rounds >= 4 && !self.has_stopped && self.dice.percent(self.strategy.further_requests)
        {
            self.actor = actor;
            let kind =
                self.dice.pick(&[MoveKind::Request, MoveKind::Request, MoveKind::Administer]);
            let rounds = self.begin_move(game, kind);
            self.exchange(game, rounds, false);
            if rounds < 2 || game.has_ended() {
                break;
            }
        }

        // What this move has not delivered mostly becomes old. Otherwise the next move would complete the exchange.
        if self.dice.percent(odds::moves::LEAVES_MESSAGES) {
            game.episode.fresh.clear();
        }
    }

    /// A node. Each role is equally likely, so a single leader is chosen as often as all followers together. A
    /// node that has missed an operation has a role of its own.
    pub(super) fn choose_node(&mut self, game: &Game<'_>) -> NodeId {
        let is_stale = |id| game.episode.knowledge.is_stale(id);
        let role = |id| (game.world().node(id).map_or("", Node::role), is_stale(id));
        let mut roles: Vec<(&str, bool)> = game.nodes().map(role).collect();
        roles.sort_unstable();
        roles.dedup();
        let chosen = self.dice.pick(&roles);
        self.dice.any(game.nodes().filter(|id| role(*id) == chosen)).unwrap_or(self.actor)
    }

    /// Begins a move. Returns the number of rounds that follow.
    fn begin_move(&mut self, game: &mut Game<'_>, kind: MoveKind) -> usize {
        let actor = self.actor;
        match kind {
            MoveKind::Timer => self.await_timer(game),
            MoveKind::Request => self.invoke_or_retry(game, None, Some(actor)),
            MoveKind::Administer => self.administer(game),
            MoveKind::Old => self.deliver_old(game),
            MoveKind::Retry => self.await_retry(game),
            MoveKind::Disconnect => {
                let peer = self.choose_node(game);
                game.play(Decision::Fault(Fault::Disconnect(peer), actor));
            }
            MoveKind::CrashInside => {
                self.crash_in = Some(self.dice.on_scale(odds::moves::INPUT_OF_CRASH) - 1);
                self.invoke_or_retry(game, None, Some(actor));
                // The exchange must be long enough to reach the input with the crash.
                return 8;
            }
            MoveKind::LateRequest => self.delay_request(game),
            MoveKind::Crash | MoveKind::Wipe => {
                let fault = if kind == MoveKind::Wipe { Fault::Wipe } else { Fault::Crash };
                game.play(Decision::Fault(fault, actor));
                if self.dice.percent(odds::moves::RESTARTS_AT_ONCE) {
                    game.play(Decision::Fault(Fault::Restart, actor));
                }
            }
            MoveKind::Upgrade => game.change_version(actor, &mut self.dice),
            MoveKind::Pause => game.play(Decision::Fault(Fault::Pause, actor)),
            MoveKind::Stall => game.play(Decision::Fault(Fault::Stall, actor)),
            MoveKind::Repair => self.repair_some_node(game),
            MoveKind::Work => return self.dice.on_scale(odds::moves::ROUNDS_OF_WORK),
        }
        self.dice.pick(odds::moves::ROUNDS)
    }

    /// Makes an administrative request, mostly at a leader, because other nodes would only redirect it.
    fn administer(&mut self, game: &mut Game<'_>) {
        let operation = self.dice.any(&game.arena.operations.administrative).cloned();
        let leads = |id: &NodeId| game.world().node(*id).is_some_and(|node| node.role() == LEADER);
        let to = match game.nodes().find(leads) {
            Some(leader) if self.dice.percent(odds::moves::ADMINISTERS_AT_LEADER) => leader,
            _ => self.actor,
        };
        self.invoke_or_retry(game, operation, Some(to));
    }

    /// Ends the faults of a node that has any. That node becomes the actor.
    fn repair_some_node(&mut self, game: &mut Game<'_>) {
        let world = game.world();
        let has_fault = |id: &NodeId| {
            world.node(*id).is_none()
                || world.is_paused(*id)
                || game.episode.faults.stalled.contains(id)
        };
        self.actor = self.dice.any(game.nodes().filter(has_fault)).unwrap_or(self.actor);
        game.repair(self.actor);
    }

    /// Holds a request while its client and the others go on, or lets one arrive that was held.
    fn delay_request(&mut self, game: &mut Game<'_>) {
        if game.episode.faults.hold.is_none() {
            let Some(client) = self.idle_client(game) else { return };
            let entries = &game.arena.entries;
            let Some((operation, _)) = game.draw_operation(client, &mut self.dice) else { return };
            let to =
                if entries.contains(&self.actor) { self.actor } else { self.dice.pick(entries) };
            game.play(Decision::Fault(Fault::HoldRequests(AnyProtocol::kind(&operation).name), to));
            game.play(Decision::Request { client, operation, to: Some(to) });
            // Later operations overtake the held request.
            let work = Work {
                successes: self.dice.pick(odds::moves::OVERTAKING_SUCCESSES),
                ..Work::of(self.dice.on_scale(odds::episode::WORK_EVENTS))
            };
            self.work(game, work);
        }
        if let Some((node, _)) = game.episode.faults.hold
            && self.dice.percent(odds::moves::RELEASES_REQUEST)
        {
            self.actor = node;
            game.play(Decision::Fault(Fault::ReleaseRequests, node));
        }
    }

    pub(super) fn idle_client(&mut self, game: &Game<'_>) -> Option<ClientId> {
        let clients = (1..=game.arena.case.clients.count).map(ClientId);
        self.dice.any(clients.filter(|id| !game.is_pending(Due::Client(*id))))
    }

    /// Plays a delivery or a request, with a crash inside it if one is due.
    fn play_input(&mut self, game: &mut Game<'_>, input: Decision) {
        let crashes = self.crash_in == Some(0);
        self.crash_in = self.crash_in.and_then(|left| left.checked_sub(1));
        if !crashes {
            return game.play(input);
        }
        game.play(Decision::CrashInside(
            input.into(),
            self.dice.on_scale(odds::moves::EFFECTS_BEFORE_CRASH) as u32,
        ));
        // After an immediate restart, the rest of the exchange meets what the node has recovered.
        if let Some(node) = game.world().last().event.node()
            && self.dice.percent(odds::moves::RESTARTS_IN_EXCHANGE)
        {
            game.play(Decision::Fault(Fault::Restart, node));
        }
    }

    /// Lets a client with an open operation ask again.
    fn await_retry(&mut self, game: &mut Game<'_>) {
        let clients = (1..=game.arena.case.clients.count).map(|id| Due::Client(ClientId(id)));
        if let Some(due) = self.dice.any(clients.filter(|due| game.is_pending(*due))) {
            game.play(Decision::Await(due));
            self.actor = game.world().last().event.node().unwrap_or(self.actor);
        }
    }

    /// Waits for a timer of the actor, or for the first one of that kind on any node.
    fn await_timer(&mut self, game: &mut Game<'_>) {
        let Some((_, kind)) = self.dice.any(game.timers(self.actor)) else {
            game.wait_for_any();
            return;
        };
        if self.dice.percent(odds::moves::EARLIEST_TIMER) {
            let due =
                |id| game.timers(id).filter(|(_, armed)| *armed == kind).min().map(|due| (due, id));
            self.actor = game.nodes().filter_map(due).min().map_or(self.actor, |(_, id)| id);
        }
        game.play(Decision::Await(Due::Timer(self.actor, kind)));
    }

    /// Like [`invoke`](Self::invoke). If all clients are busy, one may retry its operation.
    fn invoke_or_retry(
        &mut self,
        game: &mut Game<'_>,
        operation: Option<AnyData>,
        to: Option<NodeId>,
    ) {
        if !self.invoke(game, operation, to)
            && to.is_some()
            && self.dice.percent(odds::moves::RETRIES_IF_BUSY)
        {
            self.await_retry(game);
        }
    }

    /// Lets an idle client invoke `operation`, or one of its workload. Returns whether a client was idle.
    pub(super) fn invoke(
        &mut self,
        game: &mut Game<'_>,
        operation: Option<AnyData>,
        to: Option<NodeId>,
    ) -> bool {
        let Some(client) = self.idle_client(game) else {
            return false;
        };
        let given = operation.map(|operation| (operation, None));
        if let Some((operation, entry)) =
            given.or_else(|| game.draw_operation(client, &mut self.dice))
        {
            let to = entry.or(to.filter(|to| game.arena.entries.contains(to)));
            self.play_input(game, Decision::Request { client, operation, to });
            self.actor = game.world().last().event.node().unwrap_or(self.actor);
        }
        true
    }

    /// Delivers the message at `index`, unless its node is down.
    pub(super) fn deliver(&mut self, game: &mut Game<'_>, index: usize) {
        let message = game.episode.messages[index];
        let to = message.address.to;
        if game.world().node(to).is_none() {
            return;
        }
        // A restart right before a later epoch tests whether the receiver still keeps the promises of its own epoch.
        if message.epoch > game.episode.summaries.epoch(to)
            && self.dice.percent(self.strategy.restarts)
        {
            game.restart(to);
        }
        // A message can arrive again later only if a copy of it stays held now.
        let keeps_copy = message.ordinal < ALWAYS_COPIED || self.dice.percent(self.strategy.copies);
        self.play_input(game, game.delivery(index, keeps_copy));
        game.episode.fresh.retain(|fresh| *fresh != index);
    }

    /// Delivers `rounds` rounds of messages. If no message is left, time passes if `waits`; otherwise the exchange ends.
    fn exchange(&mut self, game: &mut Game<'_>, rounds: usize, waits: bool) {
        let request_share = self.dice.pick(odds::moves::REQUESTS_WHILE_WAITING);
        for _ in 0..rounds {
            // A message that follows a sync is sent only when the disk has answered.
            if self.await_syncs(game) {
                return;
            }
            let round = self.take_round(game);
            if round.is_empty() {
                if !waits {
                    return;
                }
                if self.dice.percent(request_share) {
                    self.invoke_or_retry(game, None, None);
                } else if !game.wait_for_any() || self.should_stop(game) {
                    return;
                }
            }
            for index in &round {
                if self.dice.percent(self.strategy.loss) {
                    continue;
                }
                self.deliver(game, *index);
                if self.should_stop(game) {
                    return;
                }
            }
            // The skipped messages become old, so that the next round does not deliver them.
            game.episode.fresh.retain(|fresh| !round.contains(fresh));
            // An exchange that waits has many rounds. At the full share, hardly any would pass undisturbed.
            let divisor = if waits { 8 } else { 1 };
            if self.dice.percent(self.strategy.old_messages / divisor) {
                self.deliver_old(game);
            }
        }
        // Half of the exchanges leave their last syncs open, so that a crash can lose those writes.
        if self.dice.percent(odds::moves::AWAITS_LAST_SYNCS) {
            self.await_syncs(game);
        }
    }

    /// The indices of the fresh messages whose link works and whose receiver is up.
    pub(super) fn deliverable_fresh(&self, game: &mut Game<'_>) -> Vec<usize> {
        let fresh = &mut game.episode.fresh;
        fresh.drain(..fresh.len().saturating_sub(MAX_FRESH));
        let arrives = |index: &usize| {
            let message = &game.episode.messages[*index];
            self.strategy.connectivity.delivers(message)
                && game.world().node(message.address.to).is_some()
        };
        game.episode.fresh.iter().copied().filter(arrives).collect()
    }

    /// The messages of the next round, in the order of their arrival.
    pub(super) fn take_round(&mut self, game: &mut Game<'_>) -> Vec<usize> {
        let mut round = self.deliverable_fresh(game);
        if !game.arena.is_fifo && self.dice.percent(odds::moves::SHUFFLES) {
            self.dice.shuffle(&mut round);
        }
        round
    }

    /// Waits for the disks. Returns whether the move stops.
    pub(super) fn await_syncs(&mut self, game: &mut Game<'_>) -> bool {
        for node in game.nodes() {
            if game.is_pending(Due::Sync(node)) {
                game.play(Decision::Await(Due::Sync(node)));
                if self.should_stop(game) {
                    return true;
                }
            }
        }
        false
    }

    /// Whether the move stops after the last event: now and then at a new feature, a note or a client that gives up.
    /// The node of that event becomes the actor, so that the next move can hit it in this state.
    fn should_stop(&mut self, game: &Game<'_>) -> bool {
        let step = game.world().last();
        let is_new = match (&game.observer, game.rarest) {
            (Some(observer), Some(rarest)) => observer.novelty.count(rarest) <= 1,
            _ => false,
        };
        let is_milestone = !step.notes.is_empty() || matches!(step.event, Event::GiveUp { .. });
        let stops = (is_new && self.dice.percent(odds::moves::STOPS_AT_NEW_STEP))
            || (is_milestone && self.dice.percent(self.strategy.stops_at_milestone));
        if stops {
            self.actor = step.event.node().unwrap_or(self.actor);
            self.has_stopped = true;
        }
        stops || game.has_ended()
    }
}
