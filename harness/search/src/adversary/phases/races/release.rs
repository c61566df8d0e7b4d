//! The end of a hold. Correct nodes ignore most late messages, so only an unusual effect is worth a search for its harm.

use orrery_run::support::panics;
use orrery_sim::{NodeId, SimTime, Value};

use super::Race;
use super::tree::Position;
use crate::adversary::novelty::{hash, mix};
use crate::adversary::odds;
use crate::adversary::phases::holds::Hold;
use crate::adversary::phases::phase::{Phase, Task, Timers};
use crate::adversary::phases::walk::Walk;

/// An effect is always examined so many times, and then more and more seldom.
const ALWAYS_EXAMINED: usize = 4;
/// Fair ends get at most one in so many events.
const END_SHARE: u64 = 4;
/// So many of these events are kept for the ends that are likely to fail.
const END_RESERVE: u64 = 250;

impl Race<'_, '_> {
    /// Removes one of the holds.
    pub(super) fn take_hold(&mut self) -> Hold {
        assert!(!self.walk.holds.is_empty(), "only a race with a hold can release one");
        let index = self.walk.adversary.dice.below(self.walk.holds.len());
        self.walk.holds.remove(index)
    }

    /// Ends a hold, and looks for harm if its effect is unusual.
    pub(super) fn test_release(&mut self) {
        let hold = self.take_hold();
        let first_entry = self.walk.game.world().history().len();
        self.walk.game.rarest = None;
        self.prepare_receiver(&hold);
        let Some(effect) = self.release(&hold) else { return };
        if self.dice().percent(odds::races::DRAINS_AFTER_RELEASE) {
            self.walk.drain();
        }

        let has_success = self.walk.game.successes_since(first_entry) > 0;
        let count = self.learned.effects.entry(mix(effect, has_success.into())).or_default();
        *count += 1;
        let count = *count;
        let is_unusual = self.dice().below(count) < ALWAYS_EXAMINED;
        if is_unusual
            || self.dice().percent(if has_success {
                odds::races::EXAMINES_SUCCESS
            } else {
                odds::races::EXAMINES_USUAL_EFFECT
            })
        {
            self.keep(Position { depth: 1, key: effect });
            self.look_for_harm(is_unusual);
        }
    }

    /// A node is most easily misled right after a restart, and while it waits for responses.
    fn prepare_receiver(&mut self, hold: &Hold) {
        let is_in_group = self.group.contains(&hold.from) && self.group.contains(&hold.to);
        if !is_in_group && self.dice().percent(odds::races::HEALS_BEFORE_RELEASE) {
            self.heal();
        }
        if self.walk.game.arena.allows_restarts()
            && self.dice().percent(odds::races::RESTARTS_RECEIVER)
        {
            self.walk.game.restart(hold.to);
        }
        if self.dice().percent(odds::races::ASKS_RECEIVER) {
            self.walk.game.wake(hold.to);
            let task = self.dice().pick(&[Task::Read, Task::Read, Task::Write]);
            if self.walk.may_accept(hold.to, task) {
                self.walk.try_request(hold.to, task, None);
            }
        }
    }

    /// Delivers the messages of a hold, or ends its stall. Returns a hash of the effect, if there was any.
    pub(super) fn release(&mut self, hold: &Hold) -> Option<u64> {
        let changes = if hold.is_of_disk() {
            if self.walk.game.arena.allows_restarts()
                && self.dice().percent(odds::races::CRASHES_STALLED_NODE)
            {
                self.walk.game.restart(hold.to);
            }
            self.walk.game.repair(hold.to);
            0
        } else {
            self.deliver_late(hold)?
        };
        let [step, _] = self.walk.game.episode.summaries.steps(hold.to);
        Some(mix(mix(step, hold.kind), changes))
    }

    /// Returns a hash of the receiver's changed fields. `None` if the messages were ignored.
    fn deliver_late(&mut self, hold: &Hold) -> Option<u64> {
        self.walk.game.wake(hold.to);
        let before = self.state_of(hold.to);
        let mut has_outcome = false;
        for index in self.draw_late_messages(hold) {
            let events = self.walk.game.world().events();
            self.walk.adversary.deliver(&mut self.walk.game, index);
            let world = self.walk.game.world();
            has_outcome |= world.events() > events && !world.last().outcomes.is_empty();
        }
        let after = self.state_of(hold.to);
        (has_outcome || before != after).then(|| changed_fields(&before, &after))
    }

    /// The first or all messages of a hold, often after duplicates of those before them.
    fn draw_late_messages(&mut self, hold: &Hold) -> Vec<usize> {
        let mut indices = hold.messages.clone();
        if self.dice().percent(odds::races::RELEASES_ONLY_FIRST) {
            indices.truncate(1);
        }
        let duplicates = self.dice().weighted(odds::races::DUPLICATES);
        let is_on_link = |index: &usize| {
            let address = self.walk.game.episode.messages[*index].address;
            address.from == hold.from && address.to == hold.to
        };
        indices.extend((0..hold.messages[0]).rev().filter(is_on_link).take(duplicates));
        indices.sort_unstable();
        indices
    }

    fn state_of(&self, id: NodeId) -> Value {
        let Some(node) = self.walk.game.world().node(id) else { return Value::Null };
        panics::catch(|| Value::of(node)).unwrap_or(Value::Null)
    }

    /// Ends the race fairly, or with reads.
    pub(super) fn look_for_harm(&mut self, is_unusual: bool) {
        self.walk.holds.clear();
        let is_client_waiting = !self.walk.game.world().are_clients_idle();
        let majorities_percent = if self.checks_history() {
            odds::races::READS_BY_MAJORITIES
        } else {
            odds::races::READS_BY_MAJORITIES_UNJUDGED
        };
        if self.can_afford_end(is_unusual || is_client_waiting) {
            self.end_fairly();
        } else if self.dice().percent(majorities_percent) {
            self.walk.end_with_reads();
        } else {
            self.read_at_once();
        }
    }

    /// Reads before any timer can repair the harm, in the group or at the nodes that it has left out.
    fn read_at_once(&mut self) {
        let outsiders: Vec<NodeId> =
            self.walk.game.nodes().filter(|id| !self.group.contains(id)).collect();
        if !outsiders.is_empty() && self.dice().percent(odds::races::READS_ELSEWHERE) {
            self.group = if self.dice().percent(odds::races::READS_IN_MINORITY) {
                outsiders
            } else {
                self.walk.other_majority(&self.group)
            };
            self.walk.isolate(&self.group);
        }
        self.walk.work(&Phase {
            timers: Timers::Until(SimTime::ZERO),
            steps: Some(8 * self.group.len()),
            is_shuffled: true,
            ..Phase::reading(&self.group)
        });
    }

    pub(super) const fn checks_history(&self) -> bool {
        self.walk.game.arena.checks_history()
    }

    pub(super) const fn can_afford_end(&self, is_promising: bool) -> bool {
        let reserve = if is_promising { 0 } else { END_RESERVE };
        self.walk.game.arena.end_share.is_some()
            && (self.learned.end_events + reserve) * END_SHARE < self.learned.events
    }

    pub(super) fn end_copy_fairly(&mut self) {
        let before = self.walk.events();
        self.walk.on_copy(Walk::end_fairly);
        self.learned.end_events += self.walk.events() - before;
    }

    fn end_fairly(&mut self) {
        let before = self.walk.events();
        self.walk.end_fairly();
        self.learned.end_events += self.walk.events() - before;
    }
}

/// A hash of the names of the fields that differ.
fn changed_fields(before: &Value, after: &Value) -> u64 {
    match (before, after) {
        (Value::Struct(_, before), Value::Struct(_, after)) => {
            let changed = before.iter().zip(after).filter(|(old, new)| old != new);
            let paths =
                changed.map(|((name, old), (_, new))| mix(hash(name), changed_fields(old, new)));
            paths.fold(0, mix)
        }
        (Value::Variant(_, before), Value::Variant(_, after)) => changed_fields(before, after),
        _ => 0,
    }
}
