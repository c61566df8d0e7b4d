//! Which messages an exchange delivers: a partition of the nodes, and filters. The other messages stay held.

use orrery_sim::NodeId;

use super::dice::Dice;
use super::episode::Game;
use super::messages::SentMessage;
use super::odds;

/// A filter takes its parts from one of so many of the latest messages.
const RECENT: usize = 200;

/// Selects messages. Absent parts match everything.
#[derive(Clone, Copy)]
struct Filter {
    from: Option<NodeId>,
    to: Option<NodeId>,
    kind: Option<&'static str>,
}

impl Filter {
    fn draw(game: &Game<'_>, actor: NodeId, dice: &mut Dice) -> Option<Self> {
        let messages = &game.episode.messages;
        let message = dice.any(messages.iter().rev().take(RECENT))?;
        let from = Some(message.address.from);
        let to = Some(message.address.to);
        let actor = Some(actor);
        let declared = game.arena.definition.vocabulary().map_or(&[][..], |names| names.messages);
        let kind = match dice.any(declared) {
            Some(kind) if dice.percent(odds::network::BLOCKS_DECLARED_KIND) => Some(*kind),
            _ => Some(message.kind),
        };
        let (from, to, kind) = dice.pick(&[
            (None, None, kind),
            (None, None, kind),
            (None, to, kind),
            (from, None, kind),
            (from, to, None),
            (actor, None, None),
            (None, actor, None),
        ]);
        Some(Self { from, to, kind })
    }

    fn matches(&self, message: &SentMessage) -> bool {
        self.from.is_none_or(|from| from == message.address.from)
            && self.to.is_none_or(|to| to == message.address.to)
            && self.kind.is_none_or(|kind| kind == message.kind)
    }
}

/// The links and kinds of messages that work.
#[derive(Clone)]
pub(super) struct Connectivity {
    /// For each node, its side. Messages stay on their side.
    sides: Vec<usize>,
    /// What does not arrive until the sides are drawn again.
    blocked: Option<Filter>,
    /// What does not arrive during several partitions in a row.
    blocked_longer: Option<Filter>,
}

impl Connectivity {
    pub(super) fn everything(nodes: u32) -> Self {
        Self { sides: vec![0; nodes as usize], blocked: None, blocked_longer: None }
    }

    /// The nodes with the bits of `group` on one side, and the others on the other.
    pub(super) fn split(nodes: u32, group: u32) -> Self {
        let sides = (0..nodes).map(|index| (group >> index & 1) as usize).collect();
        Self { sides, blocked: None, blocked_longer: None }
    }

    /// Whether an exchange may deliver this message.
    pub(super) fn delivers(&self, message: &SentMessage) -> bool {
        let side = |id: NodeId| self.sides.get(id.index());
        let is_connected = match (side(message.address.from), side(message.address.to)) {
            (Some(from), Some(to)) => from == to,
            // The node of the services has no side.
            _ => true,
        };
        let mut filters = self.blocked.iter().chain(&self.blocked_longer);
        is_connected && !filters.any(|filter| filter.matches(message))
    }

    /// Whether two nodes are on the same side.
    pub(super) fn connects(&self, one: NodeId, other: NodeId) -> bool {
        self.sides.get(one.index()) == self.sides.get(other.index())
    }

    /// Whether there are several sides.
    pub(super) fn is_partitioned(&self) -> bool {
        self.sides.iter().any(|side| *side != self.sides[0])
    }

    /// Blocks a kind of message, a link, or one direction of `actor`.
    pub(super) fn block_some(&mut self, game: &Game<'_>, actor: NodeId, dice: &mut Dice) {
        self.blocked = Filter::draw(game, actor, dice);
    }

    /// Draws another group for `actor`.
    pub(super) fn redraw(&mut self, game: &Game<'_>, actor: NodeId, dice: &mut Dice) {
        let nodes = self.sides.len();
        let mut others: Vec<NodeId> =
            NodeId::all(nodes as u32).filter(|other| *other != actor).collect();
        dice.shuffle(&mut others);
        if dice.percent(odds::network::PREFERS_IDLE_PEERS) {
            others.sort_by_key(|other| game.episode.summaries.event(*other));
        }
        others.insert(0, actor);
        game.arena.majorities.put_first(&mut others);
        others.remove(0);
        // How many others are on the actor's side: a bare majority, all, all but one, none, or any number.
        let half = game.arena.majorities.size() - 1;
        let any = dice.below(nodes);
        let peers = dice.pick(&[half, half, nodes, nodes, nodes, nodes.saturating_sub(2), 0, any]);
        let is_rest_together = peers == 0 || dice.percent(odds::network::REST_IS_TOGETHER);
        self.sides.fill(0);
        for other in others.into_iter().skip(peers).map(NodeId::index) {
            self.sides[other] = if is_rest_together { 1 } else { 1 + other };
        }
        // Without a partition, only a filter disturbs the exchange, so it is more likely then.
        let is_filtered = dice.percent(if peers == nodes {
            odds::network::FILTER_WITHOUT_PARTITION
        } else {
            odds::network::FILTER_IN_PARTITION
        });
        self.blocked = if is_filtered { Filter::draw(game, actor, dice) } else { None };
        if dice.percent(odds::network::ENDS_LONG_FILTER) {
            self.blocked_longer = if dice.percent(odds::network::LONG_FILTER) {
                Filter::draw(game, actor, dice)
            } else {
                None
            };
        }
    }
}
