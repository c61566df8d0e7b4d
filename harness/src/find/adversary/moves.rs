//! The moves of the adversary, which are those of somebody who writes a script. Something happens at one node. That node
//! exchanges a few rounds of messages with a group, and the exchange stops after any of them.

use orrery_sim::erased::{AnyData, AnyProtocol};
use orrery_sim::step::Event;
use orrery_sim::{ClientId, Node, NodeId, Protocol};

use super::dice::Dice;
use super::episode::{Choice, Due, Game};
use super::faults::Fault;
use super::habits::{Habits, Opening};
use super::work::Work;

/// The most letters that wait for the current exchange. Earlier ones become old.
const FRESH_AT_MOST: usize = 48;
/// So many messages of each kind can always arrive again.
const COPIED: u32 = 12;

/// The adversary of one episode.
pub(super) struct Player {
    pub dice: Dice,
    pub habits: Habits,
    pub actor: NodeId,
    /// Whether the last move stopped at an event of the actor.
    has_stopped: bool,
    /// The number of deliveries and requests before the one inside which a node crashes.
    crash_in: Option<usize>,
}

impl Player {
    pub(super) fn new(game: &Game<'_>, habits: Habits, mut dice: Dice) -> Self {
        let actor = NodeId::from_index(dice.below(game.arena.case.nodes as usize));
        Self { dice, habits, actor, has_stopped: false, crash_in: None }
    }

    /// Lets all nodes work without faults for a while.
    pub(super) fn warm_up(&mut self, game: &mut Game<'_>) {
        let work =
            Work { successes: self.dice.pick(&[1, 1, 2]), ..Work::of(self.dice.scaled(30, 3)) };
        self.work(game, work);
    }

    /// Makes one move.
    pub(super) fn play(&mut self, game: &mut Game<'_>) {
        let share = if std::mem::take(&mut self.has_stopped) { 25 } else { 65 };
        if game.arena.case.nodes < self.actor.0 || self.dice.percent(share) {
            self.actor = self.choose_node(game);
        }
        game.rarest = None;
        let opening = self.dice.weighted(&self.habits.openings);
        let rounds = self.open(game, opening);
        if !self.dice.percent(self.habits.loyalty) {
            self.habits.reach.redraw(game, self.actor, &mut self.dice);
        }
        let actor = self.actor;
        self.exchange(game, rounds, opening == Opening::Work);
        while 4 <= rounds && !self.has_stopped && self.dice.percent(self.habits.sequels) {
            self.actor = actor;
            let opening = self.dice.pick(&[Opening::Ask, Opening::Ask, Opening::Administer]);
            let rounds = self.open(game, opening);
            self.exchange(game, rounds, false);
            if rounds < 2 || game.has_ended() {
                break;
            }
        }
        if self.dice.percent(70) {
            game.episode.fresh.clear();
        }
    }

    /// A node. Each role is equally likely, so a single leader is chosen as often as all followers together. A
    /// node that has missed an operation has a role of its own.
    fn choose_node(&mut self, game: &Game<'_>) -> NodeId {
        let is_stale = |id| game.episode.knowledge.is_stale(id);
        let role = |id| (game.world().node(id).map_or("", Node::role), is_stale(id));
        let mut roles: Vec<(&str, bool)> = game.nodes().map(role).collect();
        roles.sort_unstable();
        roles.dedup();
        let chosen = self.dice.pick(&roles);
        self.dice.any(game.nodes().filter(|id| role(*id) == chosen)).unwrap_or(self.actor)
    }

    /// Begins a move. Returns the number of rounds that follow.
    fn open(&mut self, game: &mut Game<'_>, opening: Opening) -> usize {
        let actor = self.actor;
        match opening {
            Opening::Timer => self.await_timer(game),
            Opening::Ask => self.ask(game, None, Some(actor)),
            Opening::Administer => {
                let operation = self.dice.any(&game.arena.operations.administrative).cloned();
                let to = game
                    .nodes()
                    .find(|id| game.world().node(*id).is_some_and(|node| node.role() == "leader"));
                let to = to.filter(|_| self.dice.percent(70)).unwrap_or(actor);
                self.ask(game, operation, Some(to));
            }
            Opening::Old => self.deliver_old(game),
            Opening::Retry => self.await_retry(game),
            Opening::Disconnect => {
                let peer = self.choose_node(game);
                game.play(Choice::Fault(Fault::Disconnect(peer), actor));
            }
            Opening::CrashInside => {
                self.crash_in = Some(self.dice.scaled(1, 3) - 1);
                self.ask(game, None, Some(actor));
                return 8;
            }
            Opening::LateRequest => self.delay_request(game),
            Opening::Crash | Opening::Wipe => {
                let fault = if opening == Opening::Wipe { Fault::Wipe } else { Fault::Crash };
                game.play(Choice::Fault(fault, actor));
                if self.dice.percent(70) {
                    game.play(Choice::Fault(Fault::Restart, actor));
                }
            }
            Opening::Upgrade => game.change_version(actor, &mut self.dice),
            Opening::Pause => game.play(Choice::Fault(Fault::Pause, actor)),
            Opening::Stall => game.play(Choice::Fault(Fault::Stall, actor)),
            Opening::Repair => {
                let world = game.world();
                let has_fault = |id: &NodeId| {
                    world.node(*id).is_none()
                        || world.is_paused(*id)
                        || game.episode.faults.stalled.contains(id)
                };
                self.actor = self.dice.any(game.nodes().filter(has_fault)).unwrap_or(actor);
                game.repair(self.actor);
            }
            Opening::Work => return self.dice.scaled(6, 5),
        }
        self.dice.pick(&[0, 1, 1, 2, 2, 3, 4, 4, 6, 8, 12])
    }

    /// Keeps back a request while its client and the others go on, or lets one arrive that was kept back.
    fn delay_request(&mut self, game: &mut Game<'_>) {
        if game.episode.faults.hold.is_none() {
            let (Some(client), entries) = (self.idle_client(game), &game.arena.entries) else {
                return;
            };
            let Some((operation, _)) = game.draw_operation(client, &mut self.dice) else { return };
            let to =
                if entries.contains(&self.actor) { self.actor } else { self.dice.pick(entries) };
            game.play(Choice::Fault(Fault::HoldRequests(AnyProtocol::kind(&operation).name), to));
            game.play(Choice::Ask { client, operation, to: Some(to) });
            let work =
                Work { successes: self.dice.pick(&[1, 3, 9]), ..Work::of(self.dice.scaled(30, 3)) };
            self.work(game, work);
        }
        if let Some((node, _)) = game.episode.faults.hold
            && self.dice.percent(70)
        {
            self.actor = node;
            game.play(Choice::Fault(Fault::ReleaseRequests, node));
        }
    }

    pub(super) fn idle_client(&mut self, game: &Game<'_>) -> Option<ClientId> {
        let clients = (1..=game.arena.case.clients.count).map(ClientId);
        self.dice.any(clients.filter(|id| !game.is_pending(Due::Client(*id))))
    }

    /// Plays a delivery or a request, with a crash inside it if one is due.
    fn bring(&mut self, game: &mut Game<'_>, input: Choice) {
        let crashes = self.crash_in == Some(0);
        self.crash_in = self.crash_in.and_then(|left| left.checked_sub(1));
        if !crashes {
            return game.play(input);
        }
        game.play(Choice::CrashInside(input.into(), self.dice.scaled(1, 3) as u32));
        if let Some(node) = game.world().last().event.node().filter(|_| self.dice.percent(60)) {
            game.play(Choice::Fault(Fault::Restart, node));
        }
    }

    /// Lets a client with an open operation ask again.
    fn await_retry(&mut self, game: &mut Game<'_>) {
        let clients = (1..=game.arena.case.clients.count).map(|id| Due::Client(ClientId(id)));
        if let Some(due) = self.dice.any(clients.filter(|due| game.is_pending(*due))) {
            game.play(Choice::Await(due));
            self.actor = game.world().last().event.node().unwrap_or(self.actor);
        }
    }

    /// Waits for a timer of the actor, or for the first one of that kind on any node.
    fn await_timer(&mut self, game: &mut Game<'_>) {
        let Some((_, kind)) = self.dice.any(game.timers(self.actor)) else {
            game.play_next();
            return;
        };
        if self.dice.percent(50) {
            let due =
                |id| game.timers(id).filter(|(_, armed)| *armed == kind).min().map(|due| (due, id));
            self.actor = game.nodes().filter_map(due).min().map_or(self.actor, |(_, id)| id);
        }
        game.play(Choice::Await(Due::Timer(self.actor, kind)));
    }

    /// Lets an idle client invoke `operation`, or one of its workload. If all are busy, one may ask again.
    fn ask(&mut self, game: &mut Game<'_>, operation: Option<AnyData>, to: Option<NodeId>) {
        if !self.invoke(game, operation, to) && to.is_some() && self.dice.percent(50) {
            self.await_retry(game);
        }
    }

    /// Returns whether a client was idle.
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
            self.bring(game, Choice::Ask { client, operation, to });
            self.actor = game.world().last().event.node().unwrap_or(self.actor);
        }
        true
    }

    /// Delivers the letter at `place`, unless its node is down.
    pub(super) fn deliver(&mut self, game: &mut Game<'_>, place: usize) {
        let letter = game.episode.letters[place];
        let to = letter.address.to;
        if game.world().node(to).is_some() {
            // The receiver must still keep the promises of its own epoch.
            if game.episode.trail.epoch(to) < letter.epoch
                && self.dice.percent(self.habits.restarts)
            {
                game.restart(to);
            }
            let keeps_copy = letter.ordinal < COPIED || self.dice.percent(self.habits.copies);
            self.bring(game, game.delivery(place, keeps_copy));
            game.episode.fresh.retain(|fresh| *fresh != place);
        }
    }

    /// Delivers `rounds` rounds of messages. If no message is left, time passes if `waits`; otherwise the exchange ends.
    fn exchange(&mut self, game: &mut Game<'_>, rounds: usize, waits: bool) {
        let asks = self.dice.pick(&[0, 10, 30]);
        for _ in 0..rounds {
            if self.await_syncs(game) {
                return;
            }
            let round = self.take_round(game);
            if round.is_empty() {
                if waits && self.dice.percent(asks) {
                    self.ask(game, None, None);
                } else if !(waits && game.play_next()) || self.stops(game) {
                    return;
                }
            }
            for place in &round {
                if self.dice.percent(self.habits.loss) {
                    continue;
                }
                self.deliver(game, *place);
                if self.stops(game) {
                    return;
                }
            }
            game.episode.fresh.retain(|fresh| !round.contains(fresh));
            // A long time of work would hardly ever pass undisturbed.
            let rarity = if waits { 8 } else { 1 };
            if self.dice.percent(self.habits.late / rarity) {
                self.deliver_old(game);
            }
        }
        if self.dice.percent(50) {
            self.await_syncs(game);
        }
    }

    /// The fresh letters within reach.
    pub(super) fn take_round(&mut self, game: &mut Game<'_>) -> Vec<usize> {
        let fresh = &mut game.episode.fresh;
        fresh.drain(..fresh.len().saturating_sub(FRESH_AT_MOST));
        let arrives = |place: &usize| {
            let letter = &game.episode.letters[*place];
            self.habits.reach.has(letter) && game.world().node(letter.address.to).is_some()
        };
        let mut round: Vec<usize> = game.episode.fresh.iter().copied().filter(arrives).collect();
        if !game.arena.is_fifo && self.dice.percent(50) {
            self.dice.shuffle(&mut round);
        }
        round
    }

    /// Waits for the disks. Returns whether the move stops.
    pub(super) fn await_syncs(&mut self, game: &mut Game<'_>) -> bool {
        game.nodes().any(|node| {
            game.is_pending(Due::Sync(node)) && {
                game.play(Choice::Await(Due::Sync(node)));
                self.stops(game)
            }
        })
    }

    /// Whether the move stops after the last event: at something new, and now and then at a milestone. Its node becomes
    /// the actor.
    fn stops(&mut self, game: &Game<'_>) -> bool {
        let step = game.world().last();
        let is_new = game
            .observer
            .as_ref()
            .zip(game.rarest)
            .is_some_and(|(observer, rarest)| observer.novelty.count(rarest) <= 1);
        let is_milestone = !step.notes.is_empty() || matches!(step.event, Event::GiveUp { .. });
        let stops = is_new && self.dice.percent(30)
            || is_milestone && self.dice.percent(self.habits.interrupts);
        if stops {
            (self.actor, self.has_stopped) = (step.event.node().unwrap_or(self.actor), true);
        }
        stops || game.has_ended()
    }
}
