//! Short continuations that turn a wrong step into harm. Little time passes in them, because leases end and heartbeats repair.
//!
//! Follow-ups get at most a third of the events, shared evenly among the kinds. The shortest operation of a workload is
//! taken for its read.
//!
//! The hunt copies the run at the suspect step, and plays short continuations: the messages in flight arrive, each single
//! node restarts, and each majority works alone. Each ends with a quick write, and reads at all nodes.

use orrery_sim::{Node, NodeId};

use super::arena::Arena;
use super::connectivity::Connectivity;
use super::decision::{Decision, Due};
use super::dice::Dice;
use super::episode::Game;
use super::moves::Adversary;
use super::odds;
use super::operations::Access;
use super::work::Work;

/// The most restarts, and the most majorities. Five nodes have as many majorities.
const MAX_PER_KIND: usize = 10;
/// The most rounds of messages in which no timer fires.
const ROUNDS: usize = 12;
/// A group has so many events to complete an operation, which is enough for an election.
const EVENTS_PER_OPERATION: usize = 120;

/// How a follow-up begins. Each ends with a read at every node that clients know.
#[derive(Clone, Copy)]
pub(super) enum FollowUp {
    /// The messages that are still on their way arrive.
    Plain,
    /// This node restarts, and so loses what is not on its disk.
    Restart(NodeId),
    /// The nodes with these bits work alone.
    Majority(u32),
}

impl FollowUp {
    /// The follow-ups of one suspect.
    pub(super) fn all(arena: &Arena, dice: &mut Dice) -> Vec<Self> {
        let nodes = arena.case.nodes;
        let mut restarts = vec![];
        if arena.allows_restarts() {
            restarts.extend(NodeId::all(nodes).map(Self::Restart));
        }
        // Each bare majority that leaves out some node, as a set of bits.
        let groups = (0..(1_u32 << nodes) - 1).filter(|group| arena.majorities.contains(*group));
        let mut all = vec![Self::Plain];
        for mut candidates in [restarts, groups.map(Self::Majority).collect()] {
            dice.shuffle(&mut candidates);
            all.extend(candidates.into_iter().take(MAX_PER_KIND));
        }
        all
    }
}

impl Adversary {
    /// Plays one follow-up of a step of `suspect`.
    pub(super) fn follow_up(&mut self, game: &mut Game<'_>, how: FollowUp, suspect: NodeId) {
        // The suspect often has to act on what it believes first.
        if self.dice.percent(odds::network::SUSPECT_ACTS_FIRST) {
            let rounds = self.dice.pick(&[1, 2, ROUNDS]);
            self.deliver_rounds(game, rounds);
        }
        match how {
            FollowUp::Plain => {
                self.actor = suspect;
                self.deliver_burst(game);
            }
            FollowUp::Restart(node) => {
                game.restart(node);
                self.actor = node;
                self.strategy.connectivity.redraw(game, node, &mut self.dice);
                if self.dice.percent(odds::network::REPLAYS_IN_FOLLOW_UP) {
                    self.replay(game);
                }
            }
            FollowUp::Majority(group) => {
                self.strategy.connectivity = Connectivity::split(game.arena.case.nodes, group);
                for node in game.nodes().filter(|node| group >> node.index() & 1 == 1) {
                    game.repair(node);
                    self.actor = node;
                }
            }
        }
        self.test_with_requests(game, suspect);
    }

    /// Lets the actor's group complete an operation, and then reads at each node, so that any harm shows in the history.
    fn test_with_requests(&mut self, game: &mut Game<'_>, suspect: NodeId) {
        let member = self.actor;
        let (inside, outside): (Vec<_>, Vec<_>) =
            game.nodes().partition(|node| self.strategy.connectivity.connects(*node, member));
        self.deliver_rounds(game, ROUNDS);
        // A write shows that a node is stale, but hides that an earlier write is lost.
        let access = self.dice.pick(&[Access::Write, Access::Write, Access::Read]);
        // The newest leader is the most likely to answer before any time passes.
        let rank = |id| game.world().node(id).map(|it| (it.role() == "leader", it.epoch()));
        let first = inside.iter().copied().max_by_key(|id| rank(*id)).unwrap_or(member);
        if !self.request(game, access, first) {
            // The group may need an election first.
            let absent = outside.first().copied();
            self.work(game, Work { successes: 1, absent, ..Work::of(EVENTS_PER_OPERATION) });
        }
        // The suspect reads first, before the messages of other reads can correct it.
        let others = game.arena.entries.iter().copied().filter(|node| *node != suspect);
        for node in std::iter::once(suspect).chain(others) {
            self.request(game, Access::Read, node);
        }
    }

    /// Lets an idle client ask `node`, and the nodes answer. Returns whether the operation has succeeded.
    fn request(&mut self, game: &mut Game<'_>, access: Access, node: NodeId) -> bool {
        let first_entry = game.world().history().len();
        if game.world().node(node).is_some()
            && let Some(client) = self.idle_client(game)
            && let Some((operation, entry)) = game.draw_access(client, access, &mut self.dice)
        {
            let to = entry.or(game.arena.entries.contains(&node).then_some(node));
            game.play(Decision::Request { client, operation, to });
            self.deliver_rounds(game, ROUNDS);
        }
        game.successes_since(first_entry) > 0
    }

    /// Lets the disks answer and the messages on working links arrive, for so many rounds.
    fn deliver_rounds(&mut self, game: &mut Game<'_>, rounds: usize) {
        for _ in 0..rounds {
            for node in game.nodes() {
                game.play(Decision::Await(Due::Sync(node)));
            }
            for index in self.take_round(game) {
                self.deliver(game, index);
            }
        }
    }
}
