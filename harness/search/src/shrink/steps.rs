//! Gives each step of an explored run a time of its own.
//!
//! An exploration forces its steps one behind the other, within one instant. Such items count events, so none of them can be
//! removed, and a story cannot tell them apart by their times.
//!
//! So each step comes 1 ms after the one before it, and all other messages are held. Steps are 1 µs apart if a sync or a
//! timer would come between them. If the failure needs an open sync and syncs take no time, they take 1 ms in the file. No
//! messages are held for a missed goal or a check of the final state. If the failure needs equal times, the steps keep
//! them.

use orrery_run::spec::{Case, PlanItem, start_of_episode};
use orrery_sim::erased::AnyNode;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, ActionKind, Item, Trigger};
use orrery_sim::step::Event;
use orrery_sim::{Duration, Law, Order, SimTime, World};

use super::Witness;
use super::edit::{until, without};
use super::explicit::{Extent, NANOSECOND, explicit};
use super::search::Search;

/// The time between two steps, if no other message can arrive.
const WIDE_GAP: Duration = Duration::from_millis(1);
/// The least time that a story shows. Few messages, syncs or timers come between such steps.
const NARROW_GAP: Duration = Duration::from_micros(1);

impl Search<'_> {
    /// Starts with the steps of `witness` at distinct times. Returns false if it has no steps, or does not fail then.
    pub(super) fn start_with_steps(&mut self, witness: &Witness) -> bool {
        if !witness.case.interventions.iter().any(is_step) {
            return false;
        }
        let mut candidates = if self.may_hold(&witness.case) { held(witness) } else { vec![] };
        let operations = !self.keeps_workload(&witness.case);
        for gap in [NARROW_GAP, NANOSECOND] {
            let extent = Extent { operations, moments: true, effective: false };
            candidates.push(explicit(&spaced(witness, gap).0, extent, self.heal.as_ref()));
        }
        self.has_steps = true;
        for mut candidate in candidates {
            self.judge_only_what_failed(&mut candidate);
            if self.attempt(candidate) {
                return true;
            }
        }
        self.has_steps = false;
        false
    }

    /// Whether the steps are all that happens, and the messages that they do not deliver may take any time.
    fn may_hold(&self, case: &Case) -> bool {
        let definition = self.subject.definition().with(&case.parameters).ok();
        let Some(definition) = definition else { return false };
        case.only_interventions
            && !self.is_goal
            && definition.fault_model(case.nodes).families.contains(&Family::Delay)
            && definition.message_lifetime().is_none()
    }
}

const fn is_step(item: &PlanItem) -> bool {
    matches!(item.trigger, Trigger::Behind(1..))
}

/// The run as if each step came `gap` after the one before it. Also returns the time at which a next step would come.
fn spaced(witness: &Witness, gap: Duration) -> (Witness, SimTime) {
    let mut spaced = witness.clone();
    let mut last = SimTime::ZERO;
    for (place, happened) in &mut spaced.happened {
        let item = &mut spaced.case.plan.items[*place];
        if is_step(item) {
            last = last.max(happened.time).saturating_add(gap);
            happened.time = last;
            item.trigger = Trigger::At(last);
        }
    }
    let end = last.saturating_add(gap);
    // The clients' own operations came after all steps.
    if witness.case.only_interventions {
        for asked in &mut spaced.asked {
            asked.time = asked.time.max(end);
        }
    }
    (spaced, end)
}

/// The steps alone, as episodes: only the messages that they deliver arrive. The most readable one comes first.
fn held(witness: &Witness) -> Vec<Case> {
    let with_gap = |gap| {
        let (mut spaced, end) = spaced(witness, gap);
        spaced.asked.clear();
        let extent = Extent { operations: true, moments: true, effective: false };
        let case = until(&explicit(&spaced, extent, None), end);
        // `calm` would end the hold, and a held message suffers no fault of its link.
        let mut case = without(&case, |_, item| item.action == Action::Calm);
        let action = start_of_episode();
        let hold = Item { name: None, trigger: Trigger::Behind(0), within: None, action };
        case.plan.items.insert(0, hold);
        case.plan.places.insert(0, witness.case.plan.items.len() as u32);
        case
    };
    // A crash cannot come before the end of a sync that takes no time.
    let mut slow_disk = with_gap(NARROW_GAP);
    slow_disk.disk.sync = Law::Constant(WIDE_GAP);
    vec![with_gap(WIDE_GAP), with_gap(NARROW_GAP), slow_disk]
}

/// Whether the last event lets a message overtake another on a link that keeps the order. The removal of a step can cause that.
pub(super) fn overtakes(case: &Case, world: &World<AnyNode>) -> bool {
    let Event::Action(outcome) = &world.last().event else { return false };
    let Some(message) = outcome.message else { return false };
    let delivers = matches!(outcome.kind(), Some(ActionKind::Deliver | ActionKind::Duplicate));
    let order = case.links.law(message.from, message.to).order;
    if !delivers || !outcome.changed || order == Order::Free {
        return false;
    }
    let in_flight = world.in_flight().into_iter().map(|(_, address, _)| address);
    let mut others = world.kept_back().map(|(address, _)| address).chain(in_flight);
    others.any(|other| other.from == message.from && other.to == message.to && other < message)
}
