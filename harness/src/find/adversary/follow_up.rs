//! Short continuations that turn a wrong step into harm. Little time passes in them, because leases end and heartbeats repair.

use orrery_sim::{Node, NodeId};

use super::arena::Arena;
use super::dice::Dice;
use super::episode::{Choice, Due, Game};
use super::moves::Player;
use super::operations::Access;
use super::reach::Reach;
use super::work::Work;

/// The most restarts, and the most majorities. Five nodes have as many majorities.
const EACH_AT_MOST: usize = 10;
/// The most rounds of messages in which no timer fires.
const ROUNDS: usize = 12;
/// A group has so many events to complete an operation, which is enough for an election.
const PATIENCE: usize = 120;

#[derive(Clone, Copy)]
pub(super) enum FollowUp {
    /// The messages that are still on their way arrive.
    Plain,
    Restart(NodeId),
    /// The nodes with these bits work alone.
    Majority(u32),
}

impl FollowUp {
    /// The follow-ups of one suspect.
    pub(super) fn all(arena: &Arena, dice: &mut Dice) -> Vec<Self> {
        let nodes = arena.case.nodes;
        let restarts = NodeId::all(nodes).filter(|_| arena.allows_restarts()).map(Self::Restart);
        let groups = (0..(1_u32 << nodes) - 1).filter(|group| group.count_ones() == nodes / 2 + 1);
        let mut all = vec![Self::Plain];
        for mut some in [restarts.collect::<Vec<_>>(), groups.map(Self::Majority).collect()] {
            dice.shuffle(&mut some);
            all.extend(some.into_iter().take(EACH_AT_MOST));
        }
        all
    }
}

impl Player {
    /// Plays one follow-up of a step of `suspect`.
    pub(super) fn follow_up(&mut self, game: &mut Game<'_>, how: FollowUp, suspect: NodeId) {
        // The suspect often has to act on what it believes first.
        if self.dice.percent(50) {
            let rounds = self.dice.pick(&[1, 2, ROUNDS]);
            self.settle(game, rounds);
        }
        match how {
            FollowUp::Plain => {
                self.actor = suspect;
                self.deliver_burst(game);
            }
            FollowUp::Restart(node) => {
                game.restart(node);
                self.actor = node;
                self.habits.reach.redraw(game, node, &mut self.dice);
                if self.dice.percent(50) {
                    self.replay(game);
                }
            }
            FollowUp::Majority(group) => {
                self.habits.reach = Reach::split(game.arena.case.nodes, group);
                for node in game.nodes().filter(|node| group >> node.index() & 1 == 1) {
                    game.repair(node);
                    self.actor = node;
                }
            }
        }
        let (reach, member) = (self.habits.reach.clone(), self.actor);
        let (inside, outside): (Vec<_>, Vec<_>) =
            game.nodes().partition(|node| reach.joins(*node, member));
        self.settle(game, ROUNDS);
        // A write shows that a node is stale, but hides that an earlier write is lost.
        let access = self.dice.pick(&[Access::Write, Access::Write, Access::Read]);
        let standing = |id| game.world().node(id).map(|it| (it.role() == "leader", it.epoch()));
        let first = inside.iter().copied().max_by_key(|id| standing(*id)).unwrap_or(member);
        if !self.request(game, access, first) {
            let absent = outside.first().copied();
            self.work(game, Work { successes: 1, absent, ..Work::of(PATIENCE) });
        }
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
            game.play(Choice::Ask { client, operation, to });
            self.settle(game, ROUNDS);
        }
        0 < game.successes_since(first_entry)
    }

    /// Lets the disks answer and the messages within reach arrive, for so many rounds.
    fn settle(&mut self, game: &mut Game<'_>, rounds: usize) {
        for _ in 0..rounds {
            for node in game.nodes() {
                game.play(Choice::Await(Due::Sync(node)));
            }
            for place in self.take_round(game) {
                self.deliver(game, place);
            }
        }
    }
}
