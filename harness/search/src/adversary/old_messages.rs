//! Moves with old messages. Many bugs need an answer from an earlier term, ballot, incarnation or configuration.

use orrery_sim::NodeId;

use super::episode::Game;
use super::moves::Adversary;
use super::odds;

/// Old messages are mostly chosen among so many of the latest.
const RECENT: usize = 200;
/// The most old messages that arrive at once.
const BURST: usize = 24;

impl Adversary {
    /// Delivers many old messages in order, as after a congestion.
    pub(super) fn deliver_burst(&mut self, game: &mut Game<'_>) {
        let to =
            if self.dice.percent(odds::network::OLD_TO_ACTOR) { Some(self.actor) } else { None };
        let old = deliverable(game, RECENT, to, true);
        for index in &old[old.len().saturating_sub(BURST)..] {
            self.deliver(game, *index);
        }
    }

    /// Delivers a few old messages of one kind to one node, mostly to the actor.
    pub(super) fn deliver_old(&mut self, game: &mut Game<'_>) {
        let window = self.dice.pick(&[RECENT / 8, RECENT, 8 * RECENT]);
        let to =
            if self.dice.percent(odds::network::OLD_TO_ACTOR) { Some(self.actor) } else { None };
        let only_undelivered = self.dice.percent(odds::network::ONLY_UNDELIVERED);
        let mut old = deliverable(game, window, to, only_undelivered);
        // The kind is drawn first, so that frequent messages such as heartbeats do not crowd out the others.
        let Some(kind) = self.dice.any(kinds(game, &old)) else { return };
        let messages = &game.episode.messages;
        old.retain(|index| messages[*index].kind == kind);
        self.actor = messages[self.dice.pick(&old)].address.to;
        old.retain(|index| messages[*index].address.to == self.actor);
        let first_response = messages.len();
        for _ in 0..self.dice.pick(odds::network::OLD_MESSAGES) {
            let index = self.dice.pick(&old);
            self.deliver(game, index);
        }
        self.deliver_responses(game, first_response);
    }

    /// Delivers old messages to the actor, in the order in which they were sent. For each kind and sender, there is at most one
    /// from an earlier epoch and one other.
    pub(super) fn replay(&mut self, game: &mut Game<'_>) {
        let mut old = deliverable(game, 8 * RECENT, Some(self.actor), false);
        let messages = &game.episode.messages;
        let epoch = game.episode.summaries.epoch(self.actor);
        if self.dice.percent(odds::network::HIDES_LATER_EPOCHS) {
            old.retain(|index| messages[*index].epoch <= epoch);
        }
        // The first message of each class is taken below: the newest, a random one, or the oldest.
        match self.dice.below(3) {
            0 => old.reverse(),
            1 => self.dice.shuffle(&mut old),
            _ => {}
        }
        let mut classes = vec![];
        let delivered_share = self.dice.pick(odds::network::REPLAYED_CLASSES);
        old.retain(|index| {
            let message = &messages[*index];
            let class = (message.kind_hash, message.address.from, message.epoch < epoch);
            if classes.contains(&class) {
                return false;
            }
            classes.push(class);
            self.dice.percent(delivered_share)
        });
        old.truncate(BURST);
        old.sort_unstable();
        let first_response = messages.len();
        for index in old {
            self.deliver(game, index);
        }
        self.deliver_responses(game, first_response);
    }

    /// Mostly delivers the answers to old messages, whatever the group is.
    fn deliver_responses(&mut self, game: &mut Game<'_>, mut first_response: usize) {
        for _ in 0..self.dice.pick(odds::network::ROUNDS_OF_RESPONSES) {
            self.await_syncs(game);
            let answers = first_response..game.episode.messages.len().min(first_response + BURST);
            first_response = game.episode.messages.len();
            for index in answers {
                self.deliver(game, index);
            }
        }
    }
}

/// The different kinds of the messages at `indices`.
fn kinds(game: &Game<'_>, indices: &[usize]) -> Vec<&'static str> {
    let mut kinds: Vec<(u64, &str)> = vec![];
    for message in indices.iter().map(|index| &game.episode.messages[*index]) {
        if !kinds.iter().any(|(hash, _)| *hash == message.kind_hash) {
            kinds.push((message.kind_hash, message.kind));
        }
    }
    kinds.into_iter().map(|(_, kind)| kind).collect()
}

/// The indices of the messages that can arrive now, among the latest `window`.
fn deliverable(
    game: &Game<'_>,
    window: usize,
    to: Option<NodeId>,
    only_undelivered: bool,
) -> Vec<usize> {
    let messages = &game.episode.messages;
    let can_arrive = |index: &usize| {
        let message = &messages[*index];
        to.is_none_or(|to| to == message.address.to)
            && !(only_undelivered && message.has_arrived)
            && game.can_arrive(message)
            && game.world().node(message.address.to).is_some()
    };
    (messages.len().saturating_sub(window)..messages.len()).filter(can_arrive).collect()
}

/// The indices of the responses to earlier requests like the one at `index`.
pub(super) fn old_responses(game: &Game<'_>, index: usize) -> impl Iterator<Item = usize> {
    let request = game.episode.messages[index];
    (index.saturating_sub(2 * RECENT)..index).filter(move |earlier| {
        let message = &game.episode.messages[*earlier];
        message.answers == Some(request.kind_hash)
            && (message.address.to, message.address.from)
                == (request.address.from, request.address.to)
            && game.can_arrive(message)
    })
}

/// For each link and kind, the index of the latest message, if it has not arrived. They are in the order of sending.
pub(super) fn latest_undelivered(game: &Game<'_>) -> Vec<usize> {
    let mut classes = vec![];
    let mut indices = vec![];
    for (index, message) in game.episode.messages.iter().enumerate().rev().take(RECENT) {
        let class = (message.address.from, message.address.to, message.kind_hash);
        if classes.contains(&class) {
            continue;
        }
        classes.push(class);
        if !message.has_arrived && game.can_arrive(message) {
            indices.push(index);
        }
    }
    indices.reverse();
    indices
}
