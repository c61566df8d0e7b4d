//! Episodes in rounds, for protocols with quorums. One node after the other sends requests, and a
//! drawn group gets them and answers. The round that would complete an operation mostly lacks one
//! answer, so half-done operations pile up. After Drăgoi et al., "Testing Consensus Implementations
//! Using Communication Closure", OOPSLA 2020.
//!
//! In Paxos with three nodes, an earlier success has shown that `Accept` is that last round. An
//! actor that sends nothing to itself needs one answer, so a round that lacks one reaches nobody:
//!
//! ```text
//! actor   `Prepare` reaches   `Accept` reaches   result
//! n1      n2                  nobody             only n1 has accepted a
//! n3      n2                  nobody             only n3 has accepted b
//! n2      n1                  n1                 a is chosen, and only n2 knows that
//! ```
//!
//! Now n1 and n3 go on without n2. They see both values, and a proposer that takes `b` is wrong.
//!
//! Rounds are a method of their own, not a move of other episodes. Their bugs need several such
//! rounds in a row, and any other move would complete the operation.

use orrery_run::spec::CaseError;
use orrery_sim::NodeId;

use super::archive::Archive;
use super::arena::Arena;
use super::campaign::Campaign;
use super::decision::{Decision, Due};
use super::dice::Dice;
use super::episode::Game;
use super::judge;
use super::moves::Adversary;
use super::odds;
use super::old_messages::old_responses;
use super::script::Script;
use super::spares::Spares;
use super::strategy::Strategy;

/// The most rounds of one node in a row.
const ROUNDS: usize = 4;
/// So many nodes act after an operation has succeeded.
const ACTORS_AFTER_SUCCESS: usize = 3;
/// Requests are chosen among so many of the latest messages.
const RECENT: usize = 400;

/// Plays episodes until the campaign is over or one fails.
pub(crate) fn play_rounds(
    arena: Arena,
    campaign: &mut Campaign<'_>,
) -> Result<Option<Script>, CaseError> {
    let start = Game::start(&arena, Some(campaign.observer_of_steps()))?;
    let mut spares = Spares::new(&start);
    let start = start.episode;
    let mut archive = Archive::new(&arena);
    let mut last_round = None;
    while campaign.goes_on() {
        campaign.episodes += 1;
        let mut dice = Dice::new(arena.case.seed, campaign.episodes);
        let archived = if dice.percent(odds::episode::CONTINUES) {
            archive.take(&mut dice, &mut spares)
        } else {
            None
        };
        let is_new = archived.is_none();
        let episode = archived.map_or_else(|| spares.copy(&start), |(episode, _)| episode);
        let mut game = Game::resume(&arena, episode, Some(campaign.observer_of_steps()));
        let before = game.world().events();
        let checked_entries = game.world().history().len();
        // Episodes that continue from the same state get different timeouts.
        game.play(Decision::Reseed(dice.0.word().into()));
        let mut rounds = Rounds::new(&game, dice, &mut last_round);
        rounds.play(&mut game, is_new, &mut archive);
        let events = game.world().events() - before;
        let failed = judge(&arena, game.episode, checked_entries, campaign, &mut spares);
        campaign.events += events.max(1);
        if let Some((decisions, failure)) = failed {
            return Ok(Some(Script::new(arena, decisions, failure)));
        }
    }
    Ok(None)
}

/// The adversary of one episode. Shares are in percent.
struct Rounds<'a> {
    adversary: Adversary,
    /// The kind of the requests whose responses have last completed an operation in this campaign.
    last_round: &'a mut Option<u64>,
    /// The nodes that neither act nor answer.
    silent: Vec<NodeId>,
    has_succeeded: bool,
    /// Whether a round that does not fail reaches all its nodes. Otherwise it reaches a bare majority.
    reaches_all: bool,
    /// Whether a node that gets no request is heard anyway, with its response to an earlier one.
    has_old_responses: bool,
    /// The share of the last rounds that do not fail.
    completions: u32,
    /// The share of the rounds in which an old request arrives.
    old_requests: u32,
    /// The share of the actors before which some node restarts.
    restarts: u32,
    /// The share of the actors that get an operation although they have a timer.
    operations: u32,
}

impl<'a> Rounds<'a> {
    fn new(game: &Game<'_>, mut dice: Dice, last_round: &'a mut Option<u64>) -> Self {
        Self {
            last_round,
            silent: vec![],
            has_succeeded: false,
            reaches_all: dice.percent(odds::rounds::REACHES_ALL),
            has_old_responses: dice.percent(odds::rounds::OLD_RESPONSES),
            completions: dice.pick(odds::rounds::COMPLETIONS),
            old_requests: dice.pick(odds::rounds::OLD_REQUESTS),
            restarts: dice.pick(odds::rounds::RESTARTS) * u32::from(game.arena.allows_restarts()),
            operations: dice.pick(odds::rounds::OPERATIONS),
            adversary: Adversary::new(game, Strategy::after(None, game, &mut dice), dice),
        }
    }

    /// Lets nodes act until an operation succeeds. Those that have not heard of the success then go on alone.
    fn play(&mut self, game: &mut Game<'_>, is_new: bool, archive: &mut Archive) {
        // A warm-up would use up the few requests of a plan.
        if is_new
            && !game.arena.operations.is_scripted()
            && self.adversary.dice.percent(odds::rounds::WARMS_UP)
        {
            self.adversary.warm_up(game);
        }
        let actors = if is_new { odds::episode::FIRST_MOVES } else { odds::episode::FURTHER_MOVES };
        for _ in 0..self.adversary.dice.on_scale(actors) {
            self.has_succeeded = self.play_actor(game);
            if self.has_succeeded {
                break;
            }
            archive.consider(game, &self.adversary.strategy, &mut self.adversary.dice);
        }
        if !self.has_succeeded {
            return;
        }
        for _ in 0..ACTORS_AFTER_SUCCESS {
            self.silent = game.nodes().filter(|id| game.episode.knowledge.is_aware(*id)).collect();
            // The others can go on alone only if they are a majority.
            if 2 * self.silent.len() >= game.arena.case.nodes as usize {
                self.silent.clear();
            }
            if self.play_actor(game) && self.silent.is_empty() {
                break;
            }
        }
    }

    /// Plays the rounds of one node. Returns whether an operation has succeeded.
    fn play_actor(&mut self, game: &mut Game<'_>) -> bool {
        let first_entry = game.world().history().len();
        if self.adversary.dice.percent(self.restarts) {
            game.restart(NodeId::from_index(self.adversary.dice.below(game.nodes().count())));
        }
        let mut first_message = self.begin(game);
        let actor = self.adversary.actor;
        let mut answered = None;
        for round in 0..=ROUNDS {
            // The actor's requests, or its response to the client, may wait for its disk.
            game.play(Decision::Await(Due::Sync(actor)));
            if game.successes_since(first_entry) > 0 {
                // Only the first success shows which round completes an operation. A later one may just learn its result.
                if !self.has_succeeded && answered.is_some() {
                    *self.last_round = answered;
                }
                return true;
            }
            // The extra pass only looks for a success of the last round.
            if round == ROUNDS {
                break;
            }
            let requests = latest_requests(game, actor, first_message);
            let Some(first) = requests.first() else { break };
            answered = Some(game.episode.messages[*first].kind_hash);
            let responses = self.deliver_requests(game, &requests);
            first_message = game.episode.messages.len();
            for index in responses {
                self.adversary.deliver(game, index);
            }
        }
        game.episode.fresh.clear();
        false
    }

    /// Chooses the actor, and makes it send requests. Returns the index from which its messages count.
    fn begin(&mut self, game: &mut Game<'_>) -> usize {
        let adversary = &mut self.adversary;
        let messages = &game.episode.messages;
        let actors = game.nodes().filter(|id| !self.silent.contains(id));
        let actor = adversary.dice.any(actors).unwrap_or(adversary.actor);
        adversary.actor = actor;
        let waiting = latest_requests(game, actor, 0);
        let is_undelivered =
            !waiting.is_empty() && waiting.iter().all(|it| !messages[*it].has_arrived);
        let first_message = messages.len();
        game.repair(actor);
        let timer = if adversary.dice.percent(odds::rounds::LONGEST_TIMER) {
            game.timers(actor).max()
        } else {
            adversary.dice.any(game.timers(actor))
        };
        if let Some((_, kind)) = timer
            && !adversary.dice.percent(self.operations)
        {
            if is_undelivered && adversary.dice.percent(odds::rounds::REUSES_REQUESTS) {
                return 0;
            }
            game.play(Decision::Await(Due::Timer(actor, kind)));
        } else {
            adversary.invoke(game, None, Some(actor));
        }
        first_message
    }

    /// Delivers some of the actor's requests. Returns the indices of the responses that shall arrive.
    fn deliver_requests(&mut self, game: &mut Game<'_>, requests: &[usize]) -> Vec<usize> {
        let actor = self.adversary.actor;
        let first_response = game.episode.messages.len();
        let group = self.draw_group(game, requests);
        let mut responses = vec![];
        for index in requests {
            if group.contains(&game.episode.messages[*index].address.to) {
                self.adversary.deliver(game, *index);
            } else if self.has_old_responses {
                // An actor that counts this stale response believes in a quorum that it does not have.
                responses.extend(self.adversary.dice.any(old_responses(game, *index)));
            }
        }
        if self.adversary.dice.percent(self.old_requests) {
            self.deliver_old_request(game);
        }
        for node in group {
            game.play(Decision::Await(Due::Sync(node)));
        }
        let new = game.episode.messages.iter().enumerate().skip(first_response);
        let new =
            new.filter(|(_, message)| message.address.to == actor && message.answers.is_some());
        responses.extend(new.map(|(index, _)| index));
        self.adversary.dice.shuffle(&mut responses);
        responses
    }

    /// The nodes that get their request.
    fn draw_group(&mut self, game: &Game<'_>, requests: &[usize]) -> Vec<NodeId> {
        assert!(!requests.is_empty(), "a round has a request");
        let messages = &game.episode.messages;
        let dice = &mut self.adversary.dice;
        let mut group: Vec<NodeId> = requests.iter().map(|it| messages[*it].address.to).collect();
        // An actor that sends nothing to itself has answered already.
        let own = usize::from(!group.contains(&self.adversary.actor));
        let majority = usize::midpoint(group.len(), own) + 1 - own;
        let enough = if self.reaches_all { group.len() } else { majority };
        let is_last = *self.last_round == Some(messages[requests[0]].kind_hash);
        // Earlier rounds mostly succeed and the last one mostly fails, which leaves an operation half done.
        let success_share =
            if is_last { self.completions } else { odds::rounds::EARLIER_ROUND_SUCCEEDS };
        let size = if self.has_succeeded || dice.percent(success_share) {
            enough
        } else if dice.percent(odds::rounds::LACKS_ONE_RESPONSE) {
            majority - 1
        } else {
            dice.below(majority)
        };
        group.retain(|node| !self.silent.contains(node));
        dice.shuffle(&mut group);
        group.truncate(size);
        group
    }

    fn deliver_old_request(&mut self, game: &mut Game<'_>) {
        let recent = game.episode.messages.iter().enumerate().rev().take(RECENT / 10);
        let requests = recent.filter(|(_, message)| {
            let is_heard = !self.silent.contains(&message.address.from);
            message.answers.is_none() && is_heard && game.can_arrive(message)
        });
        if let Some((index, _)) = self.adversary.dice.any(requests) {
            self.adversary.deliver(game, index);
        }
    }
}

/// The indices of the latest requests of `actor`, from `first` on. They have one kind, and different receivers.
fn latest_requests(game: &Game<'_>, actor: NodeId, first: usize) -> Vec<usize> {
    let messages = &game.episode.messages;
    let recent = messages.iter().enumerate().skip(first).rev().take(RECENT);
    let mut round: Vec<usize> = vec![];
    for (index, message) in
        recent.filter(|(_, it)| it.address.from == actor && it.answers.is_none())
    {
        // Another kind, or a second request to the same node, belongs to an earlier round.
        let mut later = round.iter().map(|index| &messages[*index]);
        if later.any(|it| it.address.to == message.address.to || it.kind_hash != message.kind_hash)
        {
            break;
        }
        round.push(index);
    }
    round
}
