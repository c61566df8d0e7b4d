//! The longest move. Something is cut off in the middle of an exchange, the other nodes move on, and then it returns with
//! what it knew before. Single moves would hardly ever add up to this.

use orrery_sim::NodeId;

use super::episode::{Choice, Due, Game, Letter};
use super::faults::Fault;
use super::habits::Opening;
use super::moves::Player;
use super::reach::Reach;
use super::work::Work;

/// The most letters that arrive when an absence ends.
const HELD_AT_MOST: usize = 10;
/// The most absences at the same time.
const NESTED_AT_MOST: usize = 3;

/// An absence that has not ended.
#[derive(Clone, Copy)]
pub(super) struct Absence {
    node: NodeId,
    /// The place of the first letter of the exchange that it interrupted.
    first_letter: usize,
}

impl Player {
    /// Begins an exchange, and interrupts it with an absence.
    pub(super) fn begin_absence(&mut self, game: &mut Game<'_>) {
        if self.dice.percent(60) {
            self.habits.reach = Reach::everything(game.arena.case.nodes);
        }
        let mut first_letter = game.episode.letters.len();
        let opening = self.dice.pick(&[
            Opening::Ask,
            Opening::Ask,
            Opening::Administer,
            Opening::Timer,
            Opening::Work,
        ]);
        self.open(game, opening);
        let work = if opening == Opening::Work {
            Work { successes: 3, interrupts: 20, ..Work::of(self.dice.scaled(50, 2)) }
        } else {
            Work { interrupts: self.dice.pick(&[0, 30]), ..Work::of(self.dice.scaled(2, 4) - 2) }
        };
        let mut interrupted = self.work(game, work);
        let interrupts = self.dice.pick(&[0, 0, 5, 20]);
        loop {
            let node = self.cut_off(game, interrupted);
            self.habits.absences.push(Absence { node, first_letter });
            for _ in 0..self.dice.pick(&[0, 0, 1, 2]) {
                let near =
                    self.dice.any(game.nodes().filter(|id| self.habits.reach.joins(*id, node)));
                let to = near.filter(|_| self.dice.percent(50)).unwrap_or(node);
                self.invoke(game, None, Some(to));
                self.work(game, Work::of(10));
            }
            let work = Work {
                successes: self.dice.pick(&[1, 1, 2, 3, 9]),
                absent: Some(node),
                interrupts: if self.habits.absences.len() < NESTED_AT_MOST {
                    interrupts
                } else {
                    0
                },
                ..Work::of(self.dice.scaled(30, 4))
            };
            // What the others do about the absence is interrupted by another one.
            interrupted = self.work(game, work);
            let Some(place) = interrupted else { return };
            first_letter = place;
        }
    }

    /// Cuts off a node or some of its messages, mostly an end of the letter at `place`. Returns the node.
    fn cut_off(&mut self, game: &mut Game<'_>, place: Option<usize>) -> NodeId {
        let place = place.or_else(|| self.dice.any(game.episode.fresh.iter().copied()));
        let letter = place.map(|place| game.episode.letters[place]);
        let last = game.world().last().event.node().unwrap_or(self.actor);
        let ends = letter.map_or([last, self.actor], |sent| [sent.address.from, sent.address.to]);
        let node = self
            .dice
            .pick(&[self.actor, ends[0], ends[0], ends[1]])
            .min(NodeId(game.arena.case.nodes));
        let hold = |game: &mut Game<'_>, is_held: &dyn Fn(&Letter) -> bool| {
            let letters = &game.episode.letters;
            game.episode.fresh.retain(|place| !is_held(&letters[*place]));
        };
        match self.dice.below(10) {
            0..3 => {
                game.play(Choice::Fault(Fault::Crash, node));
                if self.dice.percent(80) {
                    hold(game, &|sent| sent.address.from == node || sent.address.to == node);
                }
                if self.dice.percent(40) {
                    game.play(Choice::Fault(Fault::Restart, node));
                }
                if game.world().node(node).is_none() || self.dice.percent(50) {
                    return node;
                }
            }
            3 if self.dice.percent(60) => {
                game.play(Choice::Fault(Fault::Stall, node));
                if game.episode.faults.stalled.contains(&node) {
                    return node;
                }
            }
            // Only this letter is late.
            4 | 5 if let Some(letter) = letter => {
                hold(game, &|sent| sent.address == letter.address);
                return self.dice.pick(&ends).min(NodeId(game.arena.case.nodes));
            }
            _ => {}
        }
        self.habits.reach.cut_off(node, letter, &mut self.dice);
        node
    }

    /// Lets the node that was absent act, and delivers some of the letters that were held.
    pub(super) fn end_absence(&mut self, game: &mut Game<'_>, absence: Absence) {
        let node = absence.node;
        if game.episode.faults.stalled.contains(&node) {
            game.play(Choice::Fault(Fault::Mend, node));
            if self.dice.percent(60) {
                game.play(Choice::Await(Due::Sync(node)));
            }
            if self.dice.percent(70) {
                game.play(Choice::Fault(Fault::Crash, node));
            }
        } else if self.dice.percent(15) {
            game.play(Choice::Fault(Fault::Crash, node));
        }
        if self.dice.percent(65) {
            game.play(Choice::Fault(Fault::Restart, node));
        }
        game.episode.fresh.clear();
        self.actor = node;
        let first = self.dice.pick(&[
            Opening::Ask,
            Opening::Ask,
            Opening::Timer,
            Opening::Retry,
            Opening::Work,
            Opening::Work,
        ]);
        self.open(game, first);
        for _ in 0..self.dice.pick(&[0, 1, 1, 1, 2]) {
            self.actor = node;
            match self.dice.below(5) {
                0 => self.replay(game),
                1 => self.echo(game, None),
                _ => self.deliver_held(game, absence),
            }
        }
        self.actor = node;
        if self.dice.percent(25) {
            // What the node has just answered must last without it.
            self.habits.reach = Reach::everything(game.arena.case.nodes);
            self.habits.reach.isolate(node);
            let work =
                Work { successes: 3, absent: Some(node), ..Work::of(self.dice.scaled(40, 2)) };
            self.work(game, work);
            return;
        }
        if self.dice.percent(60) {
            self.habits.reach.redraw(game, node, &mut self.dice);
        }
        let work = Work { successes: self.dice.below(2), ..Work::of(self.dice.scaled(8, 4) - 8) };
        self.work(game, work);
    }

    /// Delivers the first letter of each kind on each link of the absent node, since the exchange began.
    fn deliver_held(&mut self, game: &mut Game<'_>, Absence { node, first_letter }: Absence) {
        let (takes_from, takes_to) = self.dice.pick(&[(true, false), (false, true), (true, true)]);
        let (share, repeats) = (self.dice.pick(&[100, 100, 50]), self.dice.percent(50));
        let (mut classes, mut held) = (vec![], vec![]);
        for (place, letter) in game.episode.letters.iter().enumerate().skip(first_letter) {
            let (from, to) = (letter.address.from, letter.address.to);
            let class = (letter.kind_hash, from, to);
            if (takes_from && from == node || takes_to && to == node)
                && (repeats || !letter.has_arrived)
                && game.can_arrive(letter)
                && !classes.contains(&class)
            {
                classes.push(class);
                held.extend(self.dice.percent(share).then_some(place));
            }
        }
        // Later letters would undo what the first ones do.
        let count = self.dice.pick(&[1, 2, 3, HELD_AT_MOST, HELD_AT_MOST]);
        let first_answer = game.episode.letters.len();
        held.into_iter().take(count).for_each(|place| self.deliver(game, place));
        self.follow(game, first_answer);
    }
}
