//! The messages that an exchange delivers.

use orrery_sim::NodeId;

use super::dice::Dice;
use super::episode::{Game, Letter};

/// A filter takes its parts from one of so many of the latest letters.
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
        let letters = &game.episode.letters;
        let letter = dice.any(letters.iter().rev().take(RECENT))?;
        let (from, to, actor) = (Some(letter.address.from), Some(letter.address.to), Some(actor));
        // A declared kind can be one that has not been sent yet.
        let declared = game.arena.definition.vocabulary().map_or(&[][..], |names| names.messages);
        let kind =
            dice.any(declared.iter().copied()).filter(|_| dice.percent(50)).or(Some(letter.kind));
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

    fn matches(&self, letter: &Letter) -> bool {
        self.from.is_none_or(|from| from == letter.address.from)
            && self.to.is_none_or(|to| to == letter.address.to)
            && self.kind.is_none_or(|kind| kind == letter.kind)
    }
}

/// The links and kinds of messages that work.
#[derive(Clone)]
pub(super) struct Reach {
    /// For each node, its side. Messages stay on their side.
    sides: Vec<usize>,
    /// What does not arrive while the sides stay, and what does not arrive for longer.
    blocked: [Option<Filter>; 2],
}

impl Reach {
    pub(super) fn everything(nodes: u32) -> Self {
        Self { sides: vec![0; nodes as usize], blocked: [None; 2] }
    }

    /// The nodes with the bits of `group` on one side, and the others on the other.
    pub(super) fn split(nodes: u32, group: u32) -> Self {
        let sides = (0..nodes).map(|index| (group >> index & 1) as usize).collect();
        Self { sides, blocked: [None; 2] }
    }

    pub(super) fn has(&self, letter: &Letter) -> bool {
        let side = |id: NodeId| self.sides.get(id.index());
        // The node of the services has no side.
        side(letter.address.from).zip(side(letter.address.to)).is_none_or(|(from, to)| from == to)
            && !self.blocked.iter().flatten().any(|filter| filter.matches(letter))
    }

    /// Whether two nodes are on the same side.
    pub(super) fn joins(&self, one: NodeId, other: NodeId) -> bool {
        self.sides.get(one.index()) == self.sides.get(other.index())
    }

    /// Whether there are several sides.
    pub(super) fn is_apart(&self) -> bool {
        self.sides.iter().any(|side| *side != self.sides[0])
    }

    /// Draws another group for `actor`.
    pub(super) fn redraw(&mut self, game: &Game<'_>, actor: NodeId, dice: &mut Dice) {
        let nodes = self.sides.len();
        let mut others: Vec<usize> = (0..nodes).filter(|other| *other != actor.index()).collect();
        dice.shuffle(&mut others);
        // Nodes that have missed the latest events are the most likely to contradict them.
        if dice.percent(35) {
            others.sort_by_key(|other| game.episode.trail.event(NodeId::from_index(*other)));
        }
        // How many others are on the actor's side: a bare majority, all, all but one, none, or any number.
        let (half, any) = (nodes / 2, dice.below(nodes));
        let with = dice.pick(&[half, half, nodes, nodes, nodes, nodes.saturating_sub(2), 0, any]);
        let is_rest_together = with == 0 || dice.percent(50);
        self.sides.fill(0);
        for other in others.into_iter().skip(with) {
            self.sides[other] = if is_rest_together { 1 } else { 1 + other };
        }
        let is_filtered = dice.percent(if with == nodes { 50 } else { 10 });
        self.blocked[0] = is_filtered.then(|| Filter::draw(game, actor, dice)).flatten();
        if dice.percent(15) {
            self.blocked[1] = dice.percent(50).then(|| Filter::draw(game, actor, dice)).flatten();
        }
    }
}
