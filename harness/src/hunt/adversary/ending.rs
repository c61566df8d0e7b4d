//! The fair end of an episode. Faults end, the network works by itself, and clients invoke operations until the goals are
//! reached. This turns hidden damage into a verdict.

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Target};
use orrery_sim::step::Event;
use orrery_sim::{ClientId, Duration, NodeId, SimTime};

use super::episode::{Fault, Game};
use crate::case::Swarm;
use crate::hunt::dice::Dice;

/// Clients invoke their operations in batches, which are spread over the time of the goals. Goals on the state of nodes may
/// need the pauses.
const BATCHES: u64 = 12;
const BATCH: u64 = 16;

/// How an episode ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ending {
    /// The nodes that stay down.
    pub outside: Vec<NodeId>,
    /// Whether the run rests after the goals, so that monitors can judge its end.
    pub rests: bool,
    /// Clients invoke at least this many operations. They see what the moves have left, but can also repair it.
    pub operations: u64,
    /// The seed of the operations.
    seed: u64,
}

impl Game<'_> {
    /// Draws an end. Only a core is healed if the scenario demands that and the members are still the first ones.
    pub(super) fn draw_ending(&self, has_same_members: bool, dice: &mut Dice) -> Ending {
        let arena = self.arena;
        let mut core: Vec<NodeId> = self.nodes().collect();
        let mut outside = vec![];
        if arena.heals_core && has_same_members && arena.allows(Family::Restart) && dice.percent(50)
        {
            // Nodes that are down or paused come first, because the moves have prepared their absence.
            let mut order = core.clone();
            dice.shuffle(&mut order);
            order
                .sort_by_key(|id| self.world().node(*id).is_some() && !self.world().is_paused(*id));
            for node in order.into_iter().take(1 + dice.below(core.len())) {
                let rest: Vec<NodeId> =
                    core.iter().copied().filter(|other| *other != node).collect();
                if arena.definition.is_core(arena.case.nodes, &rest) {
                    core = rest;
                    outside.push(node);
                }
            }
        }
        Ending {
            operations: dice.pick(&[0, 4, 4]),
            outside,
            rests: arena.case.checks.goals.is_empty() || dice.percent(15),
            seed: dice.0.bits(),
        }
    }

    pub(super) fn end(&mut self, ending: &Ending) {
        if self.arena.allows_loss() {
            self.lose_messages();
        }
        self.act(&Action::Calm);
        self.episode.stalled.clear();
        for node in self.nodes().filter(|node| !ending.outside.contains(node)) {
            self.strike(Fault::Resume, node);
            self.strike(Fault::Restart, node);
        }
        for node in &ending.outside {
            if self.world().node(*node).is_some() {
                self.act(&Action::Crash { node: Target::Node(*node), after_effects: None });
            }
        }
        if self.has_ended() {
            return;
        }
        self.act(&Action::Heal(None));
        if let Some(item) = self.episode.plan.as_mut().and_then(|plan| plan.last_mut()) {
            item.name = Some(Swarm::QUIET.into());
        }
        self.episode.runner.start_goals(Swarm::QUIET);
        let deadline = self.world().now().saturating_add(self.arena.goal_time);
        self.episode.deadline = Some(deadline);
        if !self.serve(deadline, ending) {
            return;
        }
        let is_reached = self.episode.runner.are_goals_reached();
        if is_reached && ending.rests {
            let end = self.world().now().saturating_add(self.arena.rest);
            while self.world().now() < end && self.step() {}
        }
        if (ending.rests || !is_reached) && !self.episode.runner.is_cut_short() {
            self.episode.runner.check_end();
        }
    }

    /// Releases the messages that were kept back into a network in which all links are cut.
    fn lose_messages(&mut self) {
        let mut left = self.episode.letters.iter().filter(|letter| letter.is_kept).count();
        if left == 0 || self.arena.case.nodes < 2 {
            return;
        }
        let alone = self.nodes().map(|node| vec![Target::Node(node)]);
        self.act(&Action::Cut(Cut::Groups(alone.collect())));
        self.act(&Action::Release(None));
        while 0 < left && self.step() {
            left -= usize::from(matches!(self.world().last().event, Event::Arrive { .. }));
        }
    }

    /// Runs until the goals are reached or the time is up. Clients invoke one operation at a time, so that none conflicts
    /// with another, and a stalled one stalls all. Returns whether the checks of the end are fair.
    fn serve(&mut self, deadline: SimTime, ending: &Ending) -> bool {
        let mut dice = Dice::new(ending.seed, 0);
        let (clients, lasts) =
            (u64::from(self.arena.case.clients.count), self.arena.has_lasting_goal);
        let pause = Duration::from_nanos(self.arena.goal_time.as_nanos() / (BATCHES + 1));
        let (mut asked, mut has_more, mut next_batch) =
            (0, 0 < clients && self.arena.operations.has_workload(), SimTime::ZERO);
        while !self.has_ended() && self.world().now() <= deadline {
            let is_idle = self.world().are_clients_idle();
            let has_seen_enough = !has_more || ending.operations <= asked && is_idle;
            if has_seen_enough && !lasts && self.episode.runner.are_goals_reached() {
                break;
            }
            if !(has_more && is_idle) {
                self.step();
            } else if self.world().now() < next_batch
                && self.world().next_time().is_some_and(|next| next < next_batch)
            {
                // The entry in the queue may be stale, so that the pause lasts too long.
                if !self.step() || deadline < self.world().now() {
                    return false;
                }
            } else {
                let client = ClientId(1 + (asked % clients) as u32);
                // Goals can count operations, so a workload that runs out may leave them open.
                let Some(operation) = self.draw_operation(client, &mut dice) else { return false };
                self.ask(client, operation, None);
                asked += 1;
                has_more = asked < BATCHES * BATCH;
                // A goal that recurs allows no pause.
                if lasts && !has_more {
                    return false;
                } else if !lasts && asked % BATCH == 0 {
                    next_batch = self.world().now().saturating_add(pause);
                }
            }
        }
        !(lasts && self.episode.runner.are_goals_reached())
    }
}
