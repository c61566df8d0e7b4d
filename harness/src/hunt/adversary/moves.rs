//! The moves of the adversary, which are those of somebody who writes a script. Something happens at one node. That node
//! exchanges a few rounds of messages with a group, and the exchange stops after any of them.

use orrery_sim::erased::AnyData;
use orrery_sim::step::Event;
use orrery_sim::{ClientId, Node, NodeId};

use super::episode::{Choice, Due, Fault, Game};
use super::reach::Reach;
use crate::hunt::dice::Dice;

/// The most letters that wait for the current exchange. Earlier ones become old.
const FRESH_AT_MOST: usize = 48;
/// Old letters are chosen among so many of the latest.
const RECENT: usize = 200;

/// So many messages of each kind count as rare.
const FIRST_FEW: u32 = 4;
/// The most old letters that arrive at once.
const BURST: usize = 24;

/// How a move begins.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Opening {
    Timer,
    Ask,
    Administer,
    /// Old messages arrive.
    Old,
    /// Many old messages arrive in order, as after a congestion.
    Burst,
    Crash,
    Pause,
    Stall,
    /// A fault ends.
    Repair,
    /// Time passes and the group works as usual.
    Work,
}

/// The adversary of one episode. Its habits are drawn, so that some episodes lack what would hide a bug (Groce et al.,
/// "Swarm Testing", ISSTA 2012). Shares are in percent.
pub(super) struct Player {
    pub dice: Dice,
    openings: [(Opening, usize); 10],
    /// The share of the messages that an exchange skips.
    loss: u32,
    /// The same for the first few messages of each kind. They often matter more than the routine ones.
    rare_loss: u32,
    /// The share of the rounds after which old messages arrive.
    late: u32,
    /// The share of the rounds after which the group changes.
    switch: u32,
    /// The share of the delivered messages that can arrive again.
    copies: u32,
    /// The share of the notes and new roles at which a move stops.
    interrupts: u32,
    /// The share of the moves that keep the group of the one before.
    loyalty: u32,
    actor: NodeId,
    /// Whether the last move stopped at an event of the actor.
    has_stopped: bool,
    pub reach: Reach,
}

impl Player {
    pub(super) fn new(game: &Game<'_>, reach: Reach, mut dice: Dice) -> Self {
        let mut some =
            |least, doublings| if dice.percent(25) { 0 } else { dice.scaled(least, doublings) };
        let is_administered = !game.arena.operations.administrative.is_empty();
        let mut openings = [
            (Opening::Timer, 0),
            (Opening::Ask, some(10, 3)),
            (Opening::Administer, some(5, 3) * usize::from(is_administered)),
            (Opening::Old, some(4, 4)),
            (Opening::Burst, some(1, 3)),
            (Opening::Crash, some(3, 4)),
            (Opening::Pause, some(1, 3)),
            (Opening::Stall, some(1, 4)),
            (Opening::Repair, 8),
            (Opening::Work, some(6, 4)),
        ];
        openings[0].1 = dice.scaled(20, 2);
        let nodes = game.arena.case.nodes as usize;
        Self {
            openings,
            loss: dice.pick(&[0, 0, 3, 15]),
            rare_loss: dice.pick(&[0, 10, 30]),
            late: dice.pick(&[0, 0, 5, 30]),
            switch: dice.pick(&[0, 5, 20, 40]),
            copies: dice.pick(&[0, 30, 100]),
            interrupts: dice.pick(&[0, 5, 25]),
            loyalty: dice.pick(&[0, 40, 80]),
            actor: game
                .world()
                .last()
                .event
                .node()
                .unwrap_or(NodeId::from_index(dice.below(nodes))),
            has_stopped: false,
            reach,
            dice,
        }
    }

    /// Lets all nodes work without faults for a while.
    pub(super) fn warm_up(&mut self, game: &mut Game<'_>) {
        let rounds = self.dice.scaled(4, 4);
        let habits = (self.loss, self.rare_loss, self.late, self.switch);
        (self.loss, self.rare_loss, self.late, self.switch) = (0, 0, 0, 0);
        self.exchange(game, rounds, true);
        (self.loss, self.rare_loss, self.late, self.switch) = habits;
    }

    /// Makes one move.
    pub(super) fn play(&mut self, game: &mut Game<'_>) {
        if self.dice.percent(if std::mem::take(&mut self.has_stopped) { 25 } else { 65 }) {
            self.actor = self.choose_node(game);
        }
        let opening = self.dice.weighted(&self.openings);
        let rounds = self.open(game, opening);
        if !self.dice.percent(self.loyalty) {
            self.reach.redraw(game, self.actor, &mut self.dice);
        }
        self.exchange(game, rounds, opening == Opening::Work);
        if self.dice.percent(70) {
            game.episode.fresh.clear();
        }
    }

    /// A node. Each role is equally likely, so a single leader is chosen as often as all followers together.
    fn choose_node(&mut self, game: &Game<'_>) -> NodeId {
        let role = |id| game.world().node(id).map_or("", Node::role);
        let mut roles: Vec<&str> = game.nodes().map(role).collect();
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
                let all = &game.arena.operations.administrative;
                let operation = all[self.dice.below(all.len())].clone();
                let to = game
                    .nodes()
                    .find(|id| game.world().node(*id).is_some_and(|node| node.role() == "leader"));
                let to = to.filter(|_| self.dice.percent(70)).unwrap_or(actor);
                self.ask(game, Some(operation), Some(to));
            }
            Opening::Old => self.deliver_old(game),
            Opening::Burst => {
                let to = Some(actor).filter(|_| self.dice.percent(60));
                let old = old_letters(game, RECENT, to, true);
                for place in &old[old.len().saturating_sub(BURST)..] {
                    game.play_letter(*place, false);
                }
            }
            Opening::Crash => {
                game.play(Choice::Fault(Fault::Crash, actor));
                if self.dice.percent(70) {
                    game.play(Choice::Fault(Fault::Restart, actor));
                }
            }
            Opening::Pause => game.play(Choice::Fault(Fault::Pause, actor)),
            Opening::Stall => game.play(Choice::Fault(Fault::Stall, actor)),
            Opening::Repair => {
                let world = game.world();
                let has_fault = |id: &NodeId| {
                    world.node(*id).is_none()
                        || world.is_paused(*id)
                        || game.episode.stalled.contains(id)
                };
                self.actor = self.dice.any(game.nodes().filter(has_fault)).unwrap_or(actor);
                for fault in [Fault::Mend, Fault::Resume, Fault::Restart] {
                    game.play(Choice::Fault(fault, self.actor));
                }
            }
            Opening::Work => return self.dice.scaled(6, 5),
        }
        self.dice.pick(&[0, 1, 1, 2, 2, 3, 4, 4, 6, 8, 12])
    }

    /// Waits for a timer of the actor, or for the first one of that kind on any node.
    fn await_timer(&mut self, game: &mut Game<'_>) {
        let Some((_, kind)) = self.dice.any(game.timers(self.actor)) else {
            game.play_next();
            return;
        };
        if self.dice.percent(50) {
            let due =
                |id| game.timers(id).filter(|(_, own)| *own == kind).min().map(|due| (due, id));
            self.actor = game.nodes().filter_map(due).min().map_or(self.actor, |(_, id)| id);
        }
        game.play(Choice::Await(Due::Timer(self.actor, kind)));
    }

    /// Lets an idle client invoke `operation`, or one of its workload.
    fn ask(&mut self, game: &mut Game<'_>, operation: Option<AnyData>, to: Option<NodeId>) {
        let clients = || (1..=game.arena.case.clients.count).map(ClientId);
        let Some(client) = self.dice.any(clients().filter(|id| !game.is_pending(Due::Client(*id))))
        else {
            // All are busy, so one asks again.
            if let Some(client) = self.dice.any(clients()).filter(|_| to.is_some()) {
                game.play(Choice::Await(Due::Client(client)));
            }
            return;
        };
        let to = to.filter(|to| game.arena.entries.contains(to));
        if let Some(operation) = operation.or_else(|| game.draw_operation(client, &mut self.dice)) {
            game.play(Choice::Ask { client, operation, to });
            self.actor = game.world().last().event.node().unwrap_or(self.actor);
        }
    }

    /// Delivers a few old messages of one kind to one node, mostly to the actor.
    fn deliver_old(&mut self, game: &mut Game<'_>) {
        let among = self.dice.pick(&[RECENT / 8, RECENT, 8 * RECENT]);
        let to = Some(self.actor).filter(|_| self.dice.percent(60));
        let mut old = old_letters(game, among, to, self.dice.percent(50));
        let letters = &game.episode.letters;
        let mut kinds: Vec<&str> = vec![];
        for place in &old {
            if !kinds.contains(&letters[*place].kind) {
                kinds.push(letters[*place].kind);
            }
        }
        let Some(kind) = self.dice.any(kinds) else { return };
        old.retain(|place| letters[*place].kind == kind);
        self.actor = letters[self.dice.pick(&old)].address.to;
        old.retain(|place| letters[*place].address.to == self.actor);
        for _ in 0..self.dice.pick(&[1, 1, 2, 3]) {
            game.play_letter(self.dice.pick(&old), self.dice.percent(self.copies));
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
                let is_rare = game.episode.letters[*place].ordinal < FIRST_FEW;
                if self.dice.percent(if is_rare {
                    self.loss.max(self.rare_loss)
                } else {
                    self.loss
                }) {
                    continue;
                }
                game.play_letter(*place, self.dice.percent(self.copies));
                game.episode.fresh.retain(|fresh| fresh != place);
                if self.stops(game) {
                    return;
                }
            }
            game.episode.fresh.retain(|fresh| !round.contains(fresh));
            // A long time of work would hardly ever pass undisturbed.
            let rarity = if waits { 8 } else { 1 };
            if self.dice.percent(self.late / rarity) {
                self.deliver_old(game);
            }
            if self.dice.percent(self.switch / rarity) {
                self.reach.redraw(game, self.actor, &mut self.dice);
            }
        }
        if self.dice.percent(50) {
            self.await_syncs(game);
        }
    }

    /// The fresh letters within reach.
    fn take_round(&mut self, game: &mut Game<'_>) -> Vec<usize> {
        let fresh = &mut game.episode.fresh;
        fresh.drain(..fresh.len().saturating_sub(FRESH_AT_MOST));
        let arrives = |place: &usize| {
            let letter = &game.episode.letters[*place];
            self.reach.has(letter) && game.world().node(letter.address.to).is_some()
        };
        let mut round: Vec<usize> = game.episode.fresh.iter().copied().filter(arrives).collect();
        if !game.arena.is_fifo && self.dice.percent(50) {
            self.dice.shuffle(&mut round);
        }
        round
    }

    /// Waits for the disks. Returns whether the move stops.
    fn await_syncs(&mut self, game: &mut Game<'_>) -> bool {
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
        let is_new =
            game.novelty.as_ref().zip(game.rarest).is_some_and(|(all, own)| all.count(own) <= 1);
        let is_milestone = !step.notes.is_empty() || matches!(step.event, Event::GiveUp { .. });
        let stops =
            is_new && self.dice.percent(30) || is_milestone && self.dice.percent(self.interrupts);
        if stops {
            (self.actor, self.has_stopped) = (step.event.node().unwrap_or(self.actor), true);
        }
        stops || game.has_ended()
    }
}

/// The places of the letters that can arrive now, among so many of the latest.
fn old_letters(
    game: &Game<'_>,
    among: usize,
    to: Option<NodeId>,
    is_first_arrival: bool,
) -> Vec<usize> {
    let letters = &game.episode.letters;
    let can_arrive = |place: &usize| {
        let letter = &letters[*place];
        to.is_none_or(|to| to == letter.address.to)
            && !(is_first_arrival && letter.has_arrived)
            && game.can_arrive(letter)
            && game.world().node(letter.address.to).is_some()
    };
    (letters.len().saturating_sub(among)..letters.len()).filter(can_arrive).collect()
}

impl Game<'_> {
    /// The next operation of a client's workload.
    pub(super) fn draw_operation(&mut self, client: ClientId, dice: &mut Dice) -> Option<AnyData> {
        let drawn = &mut self.episode.clients[client.index()].1;
        *drawn += 1;
        self.arena.operations.draw(client, *drawn, dice)
    }
}
