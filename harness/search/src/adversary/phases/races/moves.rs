//! The moves of a race. Most aim at the sender or the receiver of the latest held message, and some begin another hold.

use orrery_sim::{NodeId, SimTime};

use super::Race;
use crate::adversary::decision::Decision;
use crate::adversary::faults::Fault;
use crate::adversary::novelty::{hash, mix};
use crate::adversary::odds;
use crate::adversary::phases::phase::{Cut, Phase, Task, Timers};

/// A class of group that has failed so often for each success is hardly tried again. It lacks a coordinator, for example.
const MAX_FAILURES: u64 = 5;

#[derive(Clone, Copy)]
enum Move {
    Operate,
    Restart,
    /// The others complete an operation without a node.
    LeaveOut,
    Heal,
    Wait,
    Release,
}

/// What a move was.
#[derive(Clone, Copy)]
pub(super) struct Outcome {
    /// A hash that is equal for moves of the same kind and aim.
    pub class: u64,
    /// False after a read, and after an operation that has not succeeded.
    pub is_progress: bool,
}

impl Outcome {
    fn of(name: &str) -> Self {
        Self { class: hash(name), is_progress: true }
    }

    fn aimed_at(self, part: &str) -> Self {
        Self { class: mix(self.class, hash(part)), ..self }
    }
}

impl Race<'_, '_> {
    /// Lets all nodes work from their start, mostly until something is held.
    pub(super) fn begin(&mut self) -> Outcome {
        self.walk.game.draw_first_version(&mut self.walk.adversary.dice);
        if self.dice().percent(odds::races::WARMS_UP) {
            self.operate(Cut::Never, Timers::Always);
        }
        let (outcome, _) = self.operate(Cut::AtHold(odds::races::HOLD), Timers::Always);
        // Some nodes respond at once, and tell the others later.
        if self.walk.holds.is_empty() {
            self.wait(Cut::AtHold(2 * odds::races::HOLD));
        }
        outcome
    }

    pub(super) fn play_move(&mut self) -> Outcome {
        let arena = self.walk.game.arena;
        let nodes = arena.case.nodes as usize;
        for hold in &mut self.walk.holds {
            if self.walk.adversary.dice.percent(odds::races::CLOSES_HOLD) {
                hold.close();
            }
        }
        let may_hold = self.walk.holds.is_empty() || self.dice().percent(odds::races::FURTHER_HOLD);
        let cut = if may_hold { Cut::AtHold(odds::races::HOLD) } else { Cut::Never };
        let weights = [
            (Move::Operate, odds::races::OPERATE * usize::from(arena.operations.has_workload())),
            (Move::Restart, odds::races::RESTART * usize::from(arena.allows_restarts())),
            (Move::LeaveOut, odds::races::LEAVE_OUT * usize::from(nodes > 1)),
            (Move::Heal, odds::races::HEAL * usize::from(self.group.len() < nodes)),
            (Move::Wait, odds::races::WAIT),
            (Move::Release, self.walk.holds.len()),
        ];
        match self.dice().weighted(&weights) {
            Move::Operate => self.operate_at_once(cut),
            Move::Restart => self.restart(),
            Move::LeaveOut => self.leave_out(may_hold),
            Move::Heal => {
                self.heal();
                self.wait(cut);
                Outcome::of("heal")
            }
            Move::Wait => self.wait(cut),
            Move::Release => {
                let hold = self.take_hold();
                self.release(&hold);
                self.walk.drain();
                Outcome::of("release")
            }
        }
    }

    /// The node that a move aims at, and its part in the race.
    fn draw_target(&mut self) -> (NodeId, &'static str) {
        let adversary = &mut self.walk.adversary;
        match self.walk.holds.last() {
            Some(hold) if adversary.dice.percent(odds::races::AIMS_AT_HOLD) => {
                adversary.dice.pick(&[(hold.from, "sender"), (hold.to, "receiver")])
            }
            _ => (adversary.choose_node(&self.walk.game), "other"),
        }
    }

    /// Mostly no timer fires after the request, because a timeout would also end the operation that is held.
    fn operate_at_once(&mut self, cut: Cut) -> Outcome {
        let timers = if self.dice().percent(odds::races::STOPS_TIMERS) {
            Timers::UntilRequest
        } else {
            Timers::Always
        };
        self.operate(cut, timers).0
    }

    /// Lets the group work on one operation. Also returns whether that has succeeded.
    fn operate(&mut self, cut: Cut, timers: Timers) -> (Outcome, bool) {
        let is_administered = !self.walk.game.arena.operations.administrative.is_empty();
        let dice = self.walk.dice();
        let task = dice.weighted(&[
            (Task::Write, odds::races::WRITE),
            // A read matters only if it is overtaken itself.
            (Task::Read, if matches!(cut, Cut::AtHold(_)) { odds::races::HELD_READ } else { 1 }),
            (Task::Any, 1),
            (Task::Administer, odds::races::ADMINISTER * usize::from(is_administered)),
        ]);
        let is_patient = matches!(timers, Timers::Always);
        let phase = Phase {
            task,
            cut,
            timers,
            steps: Some(dice.scaled(12 * self.group.len(), if is_patient { 2 } else { 1 })),
            spare_requests: usize::from(is_patient),
            is_shuffled: dice.percent(odds::races::SHUFFLES),
            ..Phase::reading(&self.group)
        };
        let has_succeeded = self.walk.work(&phase);
        if self.dice().percent(odds::races::DRAINS) {
            self.walk.drain();
        }
        if has_succeeded && self.checks_history() && self.dice().percent(odds::races::TESTS_SUCCESS)
        {
            self.walk.test_acknowledgement(&self.group);
        }
        let is_progress = has_succeeded && task != Task::Read;
        (Outcome { class: task as u64, is_progress }, has_succeeded)
    }

    fn restart(&mut self) -> Outcome {
        let (target, part) = self.draw_target();
        let mut nodes = vec![target];
        let mut outcome = Outcome::of("restart").aimed_at(part);
        if self.dice().percent(odds::races::RESTARTS_SEVERAL) {
            nodes.clone_from(&self.group);
            self.dice().shuffle(&mut nodes);
            nodes.truncate(2 + self.dice().below(nodes.len()));
            outcome = Outcome::of("restart");
        } else if self.walk.game.arena.wipes > 0 && self.dice().percent(odds::races::WIPES) {
            self.walk.game.play(Decision::Fault(Fault::Wipe, target));
            outcome = Outcome::of("wipe").aimed_at(part);
        }
        for node in nodes {
            self.walk.game.restart(node);
            self.walk.game.repair(node);
            self.walk.holds.retain(|hold| !(hold.is_of_disk() && hold.to == node));
        }
        self.walk.drain();
        outcome
    }

    fn leave_out(&mut self, may_hold: bool) -> Outcome {
        // An election has many kinds of messages, and some races should get past them.
        let cut = if may_hold { Cut::AtHold(odds::races::HOLD / 2) } else { Cut::Never };
        let (target, part) = self.draw_target();
        let mut group: Vec<NodeId> = self.walk.game.nodes().filter(|id| *id != target).collect();
        if self.dice().percent(odds::races::BARE_MAJORITY) {
            self.dice().shuffle(&mut group);
            self.walk.game.arena.majorities.put_first(&mut group);
            group.truncate(self.walk.majority());
        }
        let class = mix(self.walk.game.episode.summaries.role(target), group.len() as u64);
        let (tries, successes) = self.learned.groups.get(&class).copied().unwrap_or_default();
        if tries > MAX_FAILURES * (1 + successes)
            && self.dice().percent(odds::races::AVOIDS_FAILING_GROUP)
        {
            return self.operate_at_once(cut);
        }

        self.regroup(group);
        let (outcome, has_succeeded) = self.operate(cut, Timers::Always);
        if !may_hold && self.walk.game.arena.operations.has_workload() {
            self.learned.groups.insert(class, (tries + 1, successes + u64::from(has_succeeded)));
            // The group may be stuck for good.
            if !has_succeeded && self.can_afford_end(true) {
                self.end_copy_fairly();
            }
        }
        if self.dice().percent(odds::races::HEALS_AT_ONCE) {
            self.heal();
        }
        outcome.aimed_at(part)
    }

    pub(super) fn heal(&mut self) {
        self.regroup(self.walk.game.nodes().collect());
    }

    /// The nodes outside `group` are cut off, and mostly paused or down.
    fn regroup(&mut self, group: Vec<NodeId>) {
        self.walk.game.episode.fresh.clear();
        self.walk.connect(&group);
        let fault =
            self.dice().pick(&[None, Some(Fault::Pause), Some(Fault::Pause), Some(Fault::Crash)]);
        for node in self.walk.game.nodes() {
            if group.contains(&node) {
                self.walk.game.wake(node);
            } else if let Some(fault) = fault {
                self.walk.game.play(Decision::Fault(fault, node));
            }
        }
        self.group = group;
    }

    /// Lets the group work until a certain timer is due, or a client asks again.
    fn wait(&mut self, cut: Cut) -> Outcome {
        let deadlines = self.draw_deadlines();
        let Some((due, name)) = self.dice().any(deadlines) else {
            return self.operate_at_once(cut);
        };
        let is_long = self.dice().percent(odds::races::WAITS_LONG);
        let phase = Phase {
            task: Task::Wait,
            cut,
            timers: if is_long { Timers::Always } else { Timers::Until(due) },
            steps: Some(self.walk.dice().scaled(8 * self.group.len(), 2)),
            ..Phase::reading(&self.group)
        };
        self.walk.work(&phase);
        self.walk.drain();
        Outcome::of(if is_long { "wait" } else { name })
    }

    /// The times and names of the timers of a target, or else of the group.
    fn draw_deadlines(&mut self) -> Vec<(SimTime, &'static str)> {
        let (target, _) = self.draw_target();
        let game = &self.walk.game;
        let mut deadlines: Vec<_> = game.timers(target).collect();
        if deadlines.is_empty() {
            deadlines.extend(self.group.iter().flat_map(|id| game.timers(*id)));
        }
        if !game.world().are_clients_idle() {
            let clients = &game.arena.case.clients;
            let timeout = game.world().now().saturating_add(clients.timeout);
            deadlines.push((timeout.saturating_add(clients.retry), "retry"));
        }
        deadlines
    }
}
