//! The fair end of an episode. Faults end, the network works by itself, and clients invoke operations until the goals are
//! reached. This turns hidden damage into a verdict.

use std::collections::BTreeMap;

use orrery_run::spec::Swarm;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Target};
use orrery_sim::step::Event;
use orrery_sim::{ClientId, Duration, NodeId, Protocol, SimTime};

use super::decision::{Decision, Due};
use super::dice::Dice;
use super::episode::Game;
use super::faults::Fault;
use super::final_state::{RESTED, is_final};
use super::odds;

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
    /// Whether the run ends without a verdict on the goals when these operations have succeeded. Most stalls show at once.
    pub is_brief: bool,
    /// Clients invoke at least this many operations. They see what the moves have left, but can also repair it.
    pub operations: u64,
    /// The seed of the operations.
    seed: u64,
    /// How many operations each client had drawn, and the index of the plan's next request. A replay draws nothing before its
    /// end, and would repeat their values there.
    drawn: (Vec<u64>, usize),
}

impl Game<'_> {
    pub(super) fn draw_ending(&self, dice: &mut Dice) -> Ending {
        let arena = self.arena;
        // Without such goals, only the state after the rest can be judged.
        let must_rest = !self.has_goals_before_rest() && !arena.kind.has_slow_events();
        let is_brief =
            !must_rest && !arena.has_lasting_goal && dice.percent(odds::ending::IS_BRIEF);
        let has_final_goals = self.time_of_final_goals().is_some();
        Ending {
            operations: if is_brief {
                dice.pick(odds::ending::BRIEF_OPERATIONS)
            } else {
                dice.pick(odds::ending::OPERATIONS)
            },
            outside: if dice.percent(odds::ending::LEAVES_NODES_DOWN) {
                self.draw_outside(dice)
            } else {
                vec![]
            },
            rests: !is_brief
                && (!self.has_goals_before_rest()
                    || has_final_goals
                    || dice.percent(odds::ending::RESTS)),
            is_brief,
            seed: dice.0.bits(),
            drawn: (self.episode.drawn.clone(), self.episode.next_request),
        }
    }

    fn has_goals_before_rest(&self) -> bool {
        !self.arena.case.checks.goals.iter().all(is_final)
    }

    /// How long the goals about the final state may take, if there are any.
    fn time_of_final_goals(&self) -> Option<Duration> {
        self.arena.case.checks.goals.iter().find(|goal| is_final(goal))?.within
    }

    /// Draws nodes without which the others must make progress.
    fn draw_outside(&self, dice: &mut Dice) -> Vec<NodeId> {
        let arena = self.arena;
        let knows_core = self.has_core().is_some();
        let may_stay_down = if knows_core {
            arena.heals_core || arena.has_general_goals
        } else {
            arena.heals_core && !self.is_administered()
        };
        if !(may_stay_down && arena.allows(Family::Restart)) {
            return vec![];
        }
        let mut order: Vec<NodeId> = self.nodes().collect();
        dice.shuffle(&mut order);
        // Nodes that have missed something stay up, because they are the likely obstacles.
        if dice.percent(odds::ending::STALE_NODES_STAY_UP) {
            order.sort_by_key(|id| self.episode.knowledge.is_stale(*id));
        }
        // Nodes that are down or paused come first, because the moves have prepared their absence.
        if dice.percent(odds::ending::ABSENT_NODES_STAY_DOWN) {
            order
                .sort_by_key(|id| self.world().node(*id).is_some() && !self.world().is_paused(*id));
        }
        let some = 1 + dice.below(order.len());
        order.truncate(dice.pick(&[1, some, order.len()]));
        if knows_core {
            return self.dispensable(order);
        }
        let mut core: Vec<NodeId> = self.nodes().collect();
        order.retain(|node| {
            let rest: Vec<NodeId> = core.iter().copied().filter(|other| other != node).collect();
            let is_core = arena.definition.is_core(arena.case.nodes, &rest);
            if is_core {
                core = rest;
            }
            is_core
        });
        order
    }

    /// Those of `nodes` that can crash one after the other, in a copy of the run, and leave a core.
    fn dispensable(&self, mut nodes: Vec<NodeId>) -> Vec<NodeId> {
        let mut runner = self.episode.runner.clone();
        for node in self.nodes().filter(|id| self.world().node(*id).is_none()) {
            runner.act(Action::Restart(Target::Node(node)));
        }
        nodes.retain(|node| {
            let node = Target::Node(*node);
            runner.act(Action::Crash { node: node.clone(), after_effects: None });
            let has_core = runner.has_core() == Some(true);
            if !has_core {
                runner.act(Action::Restart(node));
            }
            has_core
        });
        nodes
    }

    /// Whether the nodes that are up must make progress. `None` if the protocol does not say.
    fn has_core(&self) -> Option<bool> {
        self.episode.runner.has_core()
    }

    /// Whether an administrator has asked for anything, such as other members.
    fn is_administered(&self) -> bool {
        self.requests().any(|(_, is_administrative)| is_administrative)
    }

    /// The administrators that wait for an answer.
    fn waiting_administrators(&self) -> Vec<ClientId> {
        let mut latest: BTreeMap<ClientId, bool> = BTreeMap::new();
        latest.extend(self.requests());
        latest
            .retain(|id, is_administrator| *is_administrator && self.is_pending(Due::Client(*id)));
        latest.into_keys().collect()
    }

    /// The client of each request so far, and whether the request is administrative.
    fn requests(&self) -> impl Iterator<Item = (ClientId, bool)> {
        let names = self.episode.runner.administrative().all();
        self.episode.decisions.iter().filter_map(|decision| {
            let Decision::Request { client, operation, .. } = decision.without_crash() else {
                return None;
            };
            Some((*client, names.contains(&AnyProtocol::kind(operation).name)))
        })
    }

    /// Ends the faults, lets a client work, and judges the goals if they have had a fair chance.
    pub(super) fn end(&mut self, ending: &Ending) {
        (self.episode.drawn, self.episode.next_request) = ending.drawn.clone();
        // Changes of members take turns, and each may wait for a node that is down. A goal has time for only one such wait.
        let outside =
            if self.waiting_administrators().len() > 1 { &[] } else { &ending.outside[..] };
        // Held messages could repair what the protocol must repair by itself.
        if self.arena.allows_loss() {
            self.lose_messages();
        }
        self.act(Action::Calm);
        self.episode.faults.stalled.clear();
        for node in self.nodes().filter(|node| !outside.contains(node)) {
            self.inject(Fault::Resume, node);
            self.inject(Fault::Restart, node);
        }
        for node in outside {
            if self.world().node(*node).is_some() {
                self.act(Action::Crash { node: Target::Node(*node), after_effects: None });
            }
        }
        // Shrinking can change the members.
        for node in outside.iter().rev() {
            if self.has_core() == Some(false) {
                self.inject(Fault::Restart, *node);
            }
        }
        if self.has_ended() {
            return;
        }

        self.start_goals(Swarm::QUIET);
        let deadline = self.world().now().saturating_add(self.arena.goal_time);
        self.episode.deadline = Some(deadline);
        // A change of members can complete during the end.
        if !self.run_until_goals(deadline, ending) || self.has_core() == Some(false) {
            return;
        }
        let is_reached = self.episode.runner.are_goals_reached();
        if is_reached && ending.rests {
            self.rest(outside);
        }
        if (ending.rests || !is_reached) && !self.episode.runner.is_cut_short() {
            self.episode.runner.check_end();
        }
    }

    /// The client that works after the faults. An open operation blocks those behind it, so a waiting client shows a stall best.
    fn draw_last_client(&self, ending: &Ending, dice: &mut Dice) -> ClientId {
        let mut clients: Vec<ClientId> =
            (1..=self.arena.case.clients.count).map(ClientId).collect();
        // An administrator may wait for a node that stays down, such as the one that it adds. That is no stall.
        if !ending.outside.is_empty() {
            let administrators = self.waiting_administrators();
            clients.retain(|id| !administrators.contains(id));
        }
        let waiting = clients.iter().copied().filter(|id| self.is_pending(Due::Client(*id)));
        dice.any(waiting).or(clients.first().copied()).unwrap_or(ClientId(1))
    }

    /// Lets the goals that wait for `item` count. A recorded plan gets an item with that name.
    fn start_goals(&mut self, item: &str) {
        let action = Action::Heal(None);
        if self.has_ended() {
            // The nodes are idle for good. Their state can still be judged.
            self.record(&action);
        } else {
            self.act(action);
        }
        if let Some(last) = self.episode.plan.as_mut().and_then(|plan| plan.last_mut()) {
            last.name = Some(item.into());
        }
        self.episode.runner.start_goals(item);
    }

    /// Runs without requests, and then until the goals about the final state are reached or their time is up.
    fn rest(&mut self, outside: &[NodeId]) {
        let final_time = self.time_of_final_goals();
        if final_time.is_some() {
            // The final state may need all nodes.
            for node in outside {
                self.inject(Fault::Restart, *node);
            }
        }
        let end = self.world().now().saturating_add(self.arena.rest);
        while self.world().now() < end && self.step() {}

        let Some(final_time) = final_time else { return };
        if self.episode.runner.failure().is_some() || self.episode.runner.has_panicked() {
            return;
        }
        self.start_goals(RESTED);
        let deadline = self.world().now().saturating_add(final_time);
        self.episode.deadline = Some(deadline);
        while !self.episode.runner.are_goals_reached()
            && self.world().now() <= deadline
            && self.step()
        {}
    }

    /// Releases the messages that were held into a network in which all links are cut.
    fn lose_messages(&mut self) {
        let mut left = self.episode.messages.iter().filter(|message| message.is_held).count();
        if left == 0 || self.arena.case.nodes < 2 {
            return;
        }
        let alone = self.nodes().map(|node| vec![Target::Node(node)]);
        self.act(Action::Cut(Cut::Groups(alone.collect())));
        self.act(Action::Release(None));
        while left > 0 && self.step() {
            left -= usize::from(matches!(self.world().last().event, Event::Arrive { .. }));
        }
    }

    /// Runs until the goals are reached or the time is up. Returns whether the checks of the end are fair.
    fn run_until_goals(&mut self, deadline: SimTime, ending: &Ending) -> bool {
        let arena = self.arena;
        let mut dice = Dice::new(ending.seed, 0);
        let has_lasting_goal = arena.has_lasting_goal;
        let pause = Duration::from_nanos(arena.goal_time.as_nanos() / (BATCHES + 1));
        let has_workload = arena.case.clients.count > 0 && arena.operations.has_workload();
        let mut batches = if has_workload { BATCHES } else { 0 };
        let mut next_batch = SimTime::ZERO;
        let client = self.draw_last_client(ending, &mut dice);
        let first_entry = self.world().history().len();
        // Each operation has two entries in the history.
        let mut enough_entries = first_entry + 2 * ending.operations as usize;
        let is_open = has_workload && self.is_pending(Due::Client(client));
        let mut missing = ending.operations + u64::from(is_open);
        let mut counted = first_entry;
        let has_goals = self.has_goals_before_rest();
        while !self.has_ended() && self.world().now() <= deadline {
            let world = self.world();
            let is_first_batch = batches == BATCHES;
            let is_idle = world.are_clients_idle();
            let entries = world.history().len();
            let new = world.history().range(counted..entries);
            counted = entries;
            let of_client = new.filter(|entry| entry.operation.client == client);
            let successes =
                of_client.filter(|entry| matches!(entry.what, HistoryKind::Ok(_))).count();
            missing = missing.saturating_sub(successes as u64);

            // The test for a core reads all nodes, so it is not made after every event.
            let has_lost_core =
                || world.events().is_multiple_of(64) && self.has_core() == Some(false);
            if (ending.is_brief && has_workload && missing == 0) || has_lost_core() {
                return false;
            }
            let has_seen_enough =
                !has_workload || (entries >= enough_entries && (is_idle || !ending.rests));
            if has_seen_enough && !has_lasting_goal && self.episode.runner.are_goals_reached() {
                break;
            }
            if has_lasting_goal && has_workload && batches == 0 && is_idle {
                // A goal that recurs needs more operations.
                return false;
            }

            // The next batch waits for the previous one, and then for the end of the pause.
            if batches == 0 || !(is_first_batch || is_idle) {
                self.step();
            } else if !has_lasting_goal && world.next_time().is_some_and(|next| next < next_batch) {
                // The entry in the queue may be stale, so that the pause lasts too long.
                if !self.step() || deadline < self.world().now() {
                    return false;
                }
            } else {
                let is_small = (ending.is_brief && is_first_batch) || !has_goals;
                let count = if is_small { ending.operations } else { BATCH };
                if !self.request(client, count, &mut dice) {
                    // Goals can count operations, so a workload that runs out may leave them open.
                    if has_goals {
                        return false;
                    }
                    enough_entries = 0;
                }
                batches -= 1;
                next_batch = self.world().now().saturating_add(pause);
            }
        }
        !(has_lasting_goal && self.episode.runner.are_goals_reached())
    }

    /// Gives a client so many operations. Returns false if the workload runs out.
    fn request(&mut self, client: ClientId, count: u64, dice: &mut Dice) -> bool {
        for _ in 0..count {
            let Some((operation, to)) = self.draw_operation(client, dice) else { return false };
            self.act(Action::Request { client, operation, to: to.map(Target::Node) });
        }
        true
    }
}
