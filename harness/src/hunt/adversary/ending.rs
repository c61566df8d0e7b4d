//! The fair end of an episode. Faults end, the network works by itself, and clients invoke operations until the goals are
//! reached. This turns hidden damage into a verdict.

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Target};
use orrery_sim::step::Event;
use orrery_sim::{ClientId, Duration, NodeId, SimTime};

use super::episode::{Due, Fault, Game};
use crate::case::Swarm;
use crate::hunt::dice::Dice;

/// One client invokes the operations, so that none conflicts with another. They come in batches, which are spread over the
/// time of the goals, because goals on the state of nodes may need the pauses.
const BATCHES: u64 = 12;
const BATCH: u64 = 12;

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

    /// Runs until the goals are reached or the time is up. Returns whether the checks of the end are fair.
    fn serve(&mut self, deadline: SimTime, ending: &Ending) -> bool {
        let (arena, mut dice) = (self.arena, Dice::new(ending.seed, 0));
        let lasts = arena.has_lasting_goal;
        let pause = Duration::from_nanos(arena.goal_time.as_nanos() / (BATCHES + 1));
        let has_workload = 0 < arena.case.clients.count && arena.operations.has_workload();
        let (mut batches, mut next_batch) = (if has_workload { BATCHES } else { 0 }, SimTime::ZERO);
        let size = if arena.case.checks.goals.is_empty() { ending.operations } else { BATCH };
        // An operation that is open blocks those behind it, so a stalled one stalls all.
        let clients = (1..=arena.case.clients.count).map(ClientId);
        let client =
            dice.any(clients.filter(|id| self.is_pending(Due::Client(*id)))).unwrap_or(ClientId(1));
        // Each operation has two entries in the history.
        let seen_enough = self.world().history().len() + 2 * ending.operations as usize;
        while !self.has_ended() && self.world().now() <= deadline {
            let (world, is_first) = (self.world(), batches == BATCHES);
            let is_idle = world.are_clients_idle();
            let has_seen_enough =
                !has_workload || seen_enough <= world.history().len() && (is_idle || !ending.rests);
            if has_seen_enough && !lasts && self.episode.runner.are_goals_reached() {
                break;
            }
            if lasts && has_workload && batches == 0 && is_idle {
                // A goal that recurs needs more operations.
                return false;
            }
            if batches == 0 || !(is_first || is_idle) {
                self.step();
            } else if !lasts && world.next_time().is_some_and(|next| next < next_batch) {
                // The entry in the queue may be stale, so that the pause lasts too long.
                if !self.step() || deadline < self.world().now() {
                    return false;
                }
            } else {
                for _ in 0..size {
                    // Goals can count operations, so a workload that runs out may leave them open.
                    let Some(operation) = self.draw_operation(client, &mut dice) else {
                        return false;
                    };
                    self.act(&Action::Request { client, operation, to: None });
                }
                (batches, next_batch) = (batches - 1, self.world().now().saturating_add(pause));
            }
        }
        !(lasts && self.episode.runner.are_goals_reached())
    }
}
