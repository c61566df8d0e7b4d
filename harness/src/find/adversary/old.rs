//! Moves with old messages. Many bugs need an answer from an earlier term, ballot, life or configuration.

use orrery_sim::NodeId;

use super::episode::Game;
use super::moves::Player;

/// Old letters are mostly chosen among so many of the latest.
const RECENT: usize = 200;
/// The most old letters that arrive at once.
const BURST: usize = 24;

impl Player {
    /// Delivers many old messages in order, as after a congestion.
    pub(super) fn deliver_burst(&mut self, game: &mut Game<'_>) {
        let to = Some(self.actor).filter(|_| self.dice.percent(60));
        let old = old_letters(game, RECENT, to, true);
        for place in &old[old.len().saturating_sub(BURST)..] {
            self.deliver(game, *place);
        }
    }

    /// Delivers a few old messages of one kind to one node, mostly to the actor.
    pub(super) fn deliver_old(&mut self, game: &mut Game<'_>) {
        let among = self.dice.pick(&[RECENT / 8, RECENT, 8 * RECENT]);
        let to = Some(self.actor).filter(|_| self.dice.percent(60));
        let mut old = old_letters(game, among, to, self.dice.percent(40));
        let Some(kind) = self.dice.any(kinds(game, &old)) else { return };
        let letters = &game.episode.letters;
        old.retain(|place| letters[*place].kind == kind);
        self.actor = letters[self.dice.pick(&old)].address.to;
        old.retain(|place| letters[*place].address.to == self.actor);
        let first_answer = letters.len();
        for _ in 0..self.dice.pick(&[1, 1, 2, 3]) {
            let place = self.dice.pick(&old);
            self.deliver(game, place);
        }
        self.follow(game, first_answer);
    }

    /// Delivers one old message of each kind and sender to the actor, in the order in which they were sent.
    pub(super) fn replay(&mut self, game: &mut Game<'_>) {
        let mut old = old_letters(game, 8 * RECENT, Some(self.actor), false);
        let (letters, epoch) = (&game.episode.letters, game.episode.trail.epoch(self.actor));
        // A message of a later epoch would tell the actor that it is behind.
        if self.dice.percent(75) {
            old.retain(|place| letters[*place].epoch <= epoch);
        }
        match self.dice.below(3) {
            0 => old.reverse(),
            1 => self.dice.shuffle(&mut old),
            _ => {}
        }
        let (mut classes, keeps) = (vec![], self.dice.pick(&[100, 100, 60]));
        old.retain(|place| {
            let letter = &letters[*place];
            let class = (letter.kind_hash, letter.address.from, letter.epoch < epoch);
            !classes.contains(&class) && {
                classes.push(class);
                self.dice.percent(keeps)
            }
        });
        old.truncate(BURST);
        old.sort_unstable();
        let first_answer = letters.len();
        for place in old {
            self.deliver(game, place);
        }
        self.follow(game, first_answer);
    }

    /// Now and then delivers the answers to old messages, whatever the group is.
    fn follow(&mut self, game: &mut Game<'_>, mut first_answer: usize) {
        for _ in 0..self.dice.pick(&[0, 1, 1, 2]) {
            self.await_syncs(game);
            let answers = first_answer..game.episode.letters.len().min(first_answer + BURST);
            first_answer = game.episode.letters.len();
            answers.for_each(|place| self.deliver(game, place));
        }
    }
}

/// The different kinds of the letters at `places`.
fn kinds(game: &Game<'_>, places: &[usize]) -> Vec<&'static str> {
    let mut kinds: Vec<(u64, &str)> = vec![];
    for letter in places.iter().map(|place| &game.episode.letters[*place]) {
        if !kinds.iter().any(|(hash, _)| *hash == letter.kind_hash) {
            kinds.push((letter.kind_hash, letter.kind));
        }
    }
    kinds.into_iter().map(|(_, kind)| kind).collect()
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
