//! A walk: a row of phases, and the faults at the start of each.

use std::cmp::Reverse;

use orrery_sim::step::Event;
use orrery_sim::{Effect, NodeId};

use super::fields::Fields;
use super::holds::Hold;
use super::phase::{Cut, Phase, Task};
use super::{Shared, are_copies_dear};
use crate::adversary::connectivity::Connectivity;
use crate::adversary::decision::Decision;
use crate::adversary::dice::Dice;
use crate::adversary::episode::{Episode, Game};
use crate::adversary::faults::Fault;
use crate::adversary::moves::Adversary;
use crate::adversary::odds;
use crate::adversary::old_messages::latest_undelivered;
use crate::adversary::strategy::Strategy;

/// A walk reads about so many fields for each event. So large nodes are compared less often, and their events stay cheap.
const FIELDS_PER_EVENT: u64 = 3;
/// No state after more events is kept.
const MAX_KEPT_EVENTS: u64 = 1_600;

/// One episode in phases.
pub(super) struct Walk<'a> {
    pub game: Game<'a>,
    pub adversary: Adversary,
    pub shared: &'a mut Shared,
    pub holds: Vec<Hold>,
    are_copies_dear: bool,
    /// Whether the current run is a copy, which will be discarded.
    is_copy: bool,
    /// Whether it has only groups and restarts. The other faults cost events, and can hide a bug.
    is_plain: bool,
    /// `None` while its states are not compared, which would double the cost of its events.
    fields: Option<Fields>,
    first_event: u64,
    discarded_events: u64,
}

impl<'a> Walk<'a> {
    pub(super) fn new(game: Game<'a>, mut dice: Dice, shared: &'a mut Shared) -> Self {
        let is_plain = dice.percent(odds::phases::IS_PLAIN);
        Self::begin(game, dice, shared, is_plain)
    }

    /// The walk of a race.
    pub(super) fn with_holds(
        game: Game<'a>,
        dice: Dice,
        shared: &'a mut Shared,
        holds: Vec<Hold>,
    ) -> Self {
        Self { holds, ..Self::begin(game, dice, shared, true) }
    }

    fn begin(game: Game<'a>, mut dice: Dice, shared: &'a mut Shared, is_plain: bool) -> Self {
        let mut strategy = Strategy::after(None, &game, &mut dice);
        if is_plain {
            strategy.copies = 0;
            strategy.restarts = 0;
        }
        Self {
            is_plain,
            adversary: Adversary::new(&game, strategy, dice),
            shared,
            are_copies_dear: are_copies_dear(&game),
            is_copy: false,
            holds: vec![],
            fields: None,
            first_event: game.world().events(),
            discarded_events: 0,
            game,
        }
    }

    /// The events that this walk has made, with those of its copies.
    pub(super) fn events(&self) -> u64 {
        self.game.world().events() - self.first_event + self.discarded_events
    }

    pub(super) const fn dice(&mut self) -> &mut Dice {
        &mut self.adversary.dice
    }

    /// Whether a fault happens that has this share, in percent, in the walks that are not plain.
    fn disturbs(&mut self, share: u32) -> bool {
        !self.is_plain && self.dice().percent(share)
    }

    pub(super) fn is_over(&self) -> bool {
        self.game.has_ended() || self.game.is_past_horizon()
    }

    pub(super) fn play_from_start(&mut self) {
        self.fields = self.dice().percent(odds::phases::COMPARES_FIELDS).then(Fields::default);
        self.game.draw_first_version(&mut self.adversary.dice);
        for _ in 0..self.dice().pick(odds::phases::FIRST_PHASES) {
            self.play_phase();
        }
    }

    pub(super) fn play_from_rare_state(&mut self) {
        self.fields = Some(Fields::default());
        let cut_node = self.game.world().last().event.node();
        self.adversary.actor = cut_node.unwrap_or(self.adversary.actor);
        for _ in 0..self.dice().pick(odds::phases::FURTHER_PHASES) {
            self.play_phase();
        }
    }

    pub(super) fn end_fairly(&mut self) {
        let ending = self.game.draw_ending(&mut self.adversary.dice);
        self.game.play(Decision::End(ending));
    }

    /// One majority reads, and often another one after it, which must agree.
    pub(super) fn end_with_reads(&mut self) {
        self.fields = None;
        let mut group = self.draw_group(self.majority());
        if self.dice().percent(odds::phases::READS_AT_IDLE_NODES) {
            let mut latest: Vec<NodeId> = self.game.nodes().collect();
            latest.sort_by_key(|id| Reverse(self.game.episode.summaries.event(*id)));
            group = self.other_majority(&latest[..self.majority()]);
        }
        for _ in 0..self.dice().pick(odds::phases::LAST_READS) {
            if self.dice().percent(odds::phases::RESTARTS_BEFORE_READ) {
                self.restart_some();
            }
            self.isolate(&group);
            self.work(&Phase::reading(&group));
            group = self.other_majority(&group);
        }
    }

    fn play_phase(&mut self) {
        if self.is_over() {
            return;
        }
        let seed = self.dice().0.word().into();
        // Walks that continue from the same state get different timeouts.
        self.game.play(Decision::Reseed(seed));
        self.restart_some();
        if self.disturbs(odds::phases::MOVE) {
            self.adversary.play(&mut self.game);
        }
        let phase = self.draw_phase();
        self.isolate(&phase.group);
        if self.disturbs(odds::phases::STALL) {
            let node = self.dice().pick(&phase.group);
            self.game.play(Decision::Fault(Fault::Stall, node));
        }
        if self.disturbs(odds::phases::FILTER) {
            let node = self.dice().pick(&phase.group);
            self.adversary.strategy.connectivity.block_some(
                &self.game,
                node,
                &mut self.adversary.dice,
            );
        }
        if self.work(&phase) {
            self.test_acknowledgement(&phase.group);
        }
    }

    fn draw_phase(&mut self) -> Phase {
        let nodes = self.game.arena.case.nodes as usize;
        let majority = self.majority();
        let is_administered = !self.game.arena.operations.administrative.is_empty();
        let any = 1 + self.dice().below(nodes);
        let size = self.dice().weighted(&[
            (majority, odds::phases::MAJORITY),
            (nodes, odds::phases::ALL_NODES),
            (any, odds::phases::ANY_GROUP),
        ]);
        let group = self.draw_group(size);
        let has_old_responses = self.disturbs(if size < majority {
            odds::phases::OLD_RESPONSES_IN_MINORITY
        } else {
            odds::phases::OLD_RESPONSES_IN_MAJORITY
        });
        let has_old_messages = self.disturbs(odds::phases::HAS_OLD_MESSAGES);
        let dice = self.dice();
        let task = dice.weighted(&[
            (Task::Write, odds::phases::WRITE),
            (Task::Read, odds::phases::READ),
            (Task::Any, odds::phases::ANY_OPERATION),
            (Task::Finish, odds::phases::FINISH),
            (Task::Administer, odds::phases::ADMINISTER * usize::from(is_administered)),
        ]);
        let steps = dice.on_scale(odds::phases::CUT_POINTS) + dice.below(size) - 1;
        let cut = dice.weighted(&[
            (Cut::Never, odds::phases::UNCUT),
            (Cut::AfterRequest(steps), odds::phases::CUT_AFTER_REQUEST),
            (Cut::AfterStart(2 * steps + 1), odds::phases::CUT_AFTER_START),
        ]);
        Phase {
            task,
            cut,
            operations: if dice.percent(odds::phases::HAS_MANY_OPERATIONS) {
                dice.on_scale(odds::phases::MANY_OPERATIONS)
            } else {
                1
            },
            concurrency: if dice.percent(odds::phases::IS_CONCURRENT) {
                dice.pick(odds::phases::CONCURRENCY)
            } else {
                1
            },
            delay: if dice.percent(odds::phases::DELAYS_REQUEST) {
                dice.below(8 * size)
            } else {
                0
            },
            is_shuffled: dice.percent(odds::phases::SHUFFLES),
            drains: dice.percent(odds::phases::DRAINS),
            old_responses: if has_old_responses {
                dice.pick(odds::phases::OLD_RESPONSES)
            } else {
                0
            },
            old_messages: if has_old_messages { odds::phases::OLD_MESSAGES } else { 0 },
            may_read_first: true,
            ..Phase::reading(&group)
        }
    }

    pub(super) fn majority(&self) -> usize {
        self.game.arena.majorities.size()
    }

    fn draw_group(&mut self, size: usize) -> Vec<NodeId> {
        let mut group: Vec<NodeId> = self.game.nodes().collect();
        self.dice().shuffle(&mut group);
        self.game.arena.majorities.put_first(&mut group);
        group.truncate(size);
        group
    }

    /// A bare majority that has as few nodes of `group` as possible.
    pub(super) fn other_majority(&mut self, group: &[NodeId]) -> Vec<NodeId> {
        let mut other = self.draw_group(usize::MAX);
        if self.dice().percent(odds::phases::AVOIDS_LAST_ACTOR) {
            other.sort_by_key(|id| *id == self.adversary.actor);
        }
        other.sort_by_key(|id| group.contains(id));
        self.game.arena.majorities.put_first(&mut other);
        other.truncate(self.majority());
        other
    }

    /// Restarts a few nodes, most often the one at which the last phase has stopped.
    fn restart_some(&mut self) {
        let has_begun = self.game.episode.messages.len() > 0;
        if !has_begun || !self.game.arena.allows_restarts() {
            return;
        }
        let cut_node = self.adversary.actor;
        for node in self.game.nodes() {
            let has_unsynced = self.game.world().journal(node).unsynced().len() > 0;
            let share = if node == cut_node {
                odds::phases::RESTARTS_CUT_NODE
            } else if has_unsynced {
                odds::phases::RESTARTS_UNSYNCED_NODE
            } else {
                odds::phases::RESTARTS_OTHER_NODE
            };
            if self.dice().percent(share) {
                self.game.restart(node);
                if self.disturbs(odds::phases::REPLAYS) {
                    self.adversary.actor = node;
                    self.adversary.replay(&mut self.game);
                }
            }
        }
    }

    /// Lets messages arrive only within `group`, and among the others.
    pub(super) fn connect(&mut self, group: &[NodeId]) {
        let members = group.iter().fold(0, |bits, id| bits | 1 << id.index());
        self.adversary.strategy.connectivity =
            Connectivity::split(self.game.arena.case.nodes, members);
    }

    /// Repairs the nodes of `group`, and separates them from the others.
    pub(super) fn isolate(&mut self, group: &[NodeId]) {
        self.connect(group);
        let Self { game, adversary: Adversary { dice, .. }, .. } = self;
        // The group either continues what was interrupted, or has lost those messages.
        if dice.percent(odds::phases::KEEPS_MESSAGES) {
            game.episode.fresh = latest_undelivered(game);
        } else {
            game.episode.fresh.clear();
            game.disconnect_backlogs(group);
        }
        let pauses = dice.percent(odds::phases::PAUSES_OTHERS);
        for node in game.nodes() {
            if group.contains(&node) {
                game.repair(node);
            } else if pauses {
                game.play(Decision::Fault(Fault::Pause, node));
            }
        }
    }

    /// Offers the state after a step of `node` for later walks. If it is new, a copy restarts `node`, which shows what its disk has.
    pub(super) fn remember(&mut self, node: NodeId) {
        let Some(fields) = &self.fields else { return };
        let world = self.game.world();
        let is_sync = matches!(world.last().event, Event::Synced { .. });
        let waiting = world.waiting_for_disk(node).filter(|it| matches!(it, Effect::Write(_)));
        let open_writes = world.journal(node).unsynced().len() + waiting.count();
        // The last sync mostly leaves the fields as they are, and a crash has nothing to lose.
        let is_settled = is_sync && open_writes == 0;
        let is_affordable = fields.read <= FIELDS_PER_EVENT * (self.events() + 20);
        if self.is_copy || is_settled || !is_affordable {
            return;
        }
        let is_new = self.offer_state(node);
        // What a crash between two writes leaves does not show in the fields.
        let is_between_writes = is_sync || open_writes > 1;
        let restarts = is_new
            || (is_between_writes && self.dice().percent(odds::phases::RESTARTS_BETWEEN_WRITES));
        if restarts && self.game.arena.allows_restarts() && !self.are_copies_dear {
            let original = self.copy();
            self.game.restart(node);
            self.offer_state(node);
            self.return_to(original);
        }
    }

    /// Whether later walks could continue from its state.
    pub(super) fn can_be_kept(&self) -> bool {
        let limit = if self.are_copies_dear { MAX_KEPT_EVENTS / 4 } else { MAX_KEPT_EVENTS };
        !self.is_over() && self.game.world().events() <= limit
    }

    /// Returns whether the state is new.
    fn offer_state(&mut self, node: NodeId) -> bool {
        if !self.can_be_kept() {
            return false;
        }
        let Some(fields) = &mut self.fields else { return false };
        let relations = fields.relations(&self.game, node);
        self.shared.states.offer(&self.game.episode, &relations)
    }

    /// A copy of its run.
    pub(super) fn copy(&mut self) -> Episode {
        self.shared.spares.copy(&self.game.episode)
    }

    /// Like [`on_other`](Self::on_other), with a copy of the present state.
    pub(super) fn on_copy(&mut self, test: impl FnOnce(&mut Self)) {
        if !self.is_copy && !self.is_over() {
            let copy = self.copy();
            self.on_other(copy, test);
        }
    }

    /// Lets `test` continue `copy`, and checks its history. The walk goes on with its own run, unless the copy has failed.
    pub(super) fn on_other(&mut self, copy: Episode, test: impl FnOnce(&mut Self)) {
        if self.is_copy || self.is_over() {
            return;
        }
        let first_event = copy.runner.world().events();
        let first_entry = copy.runner.world().history().len();
        let original = std::mem::replace(&mut self.game.episode, copy);
        let connectivity = self.adversary.strategy.connectivity.clone();
        let actor = self.adversary.actor;
        let holds = self.holds.clone();
        self.is_copy = true;
        test(self);
        self.is_copy = false;
        if self.game.successes_since(first_entry) > 0 {
            self.game.episode.runner.check_history();
        }
        if let Some(failure) = self.game.episode.runner.failure().cloned() {
            // This ends the run, and so the walk.
            return self.game.episode.runner.fail(failure);
        }
        self.discarded_events += self.game.world().events() - first_event;
        self.shared.spares.recycle(std::mem::replace(&mut self.game.episode, original));
        self.adversary.strategy.connectivity = connectivity;
        self.adversary.actor = actor;
        self.holds = holds;
    }

    /// Discards what has happened since `original`, unless it has failed.
    pub(super) fn return_to(&mut self, original: Episode) {
        if self.game.episode.runner.failure().is_some() {
            return;
        }
        let events = original.runner.world().events();
        self.discarded_events += self.game.world().events() - events;
        if let Some(fields) = &mut self.fields {
            fields.forget_after(events);
        }
        self.shared.spares.recycle(std::mem::replace(&mut self.game.episode, original));
    }
}
