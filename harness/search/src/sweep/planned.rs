//! Which of the faults that a scenario plans have happened in a run.

use std::cell::RefCell;
use std::collections::BTreeSet;

use orrery_run::checks::Checklist;
use orrery_run::runner::Runner;
use orrery_run::spec::Case;
use orrery_run::verdict::Report;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Item, Trigger};
use orrery_sim::step::Event;
use serde_json::Value as Json;

use super::faults::names;

/// An item of a scenario's plan, or a type of fault that its swarm names.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct PlannedFault {
    /// The subject of a sentence. It is the same for all seeds.
    pub name: String,
    /// Why it has not happened in this run, if it has not.
    pub why_idle: Option<String>,
}

/// Makes the run of a new `runner` for `case`. The faults are those that the scenario does not call harmless.
#[doc(hidden)]
pub fn run_with_faults(mut runner: Runner, case: &Case) -> (Report, Checklist, Vec<PlannedFault>) {
    let changing = RefCell::new(BTreeSet::new());
    runner.run_while(&|world| {
        if let Event::Action(outcome) = &world.last().event
            && outcome.changed
        {
            changing.borrow_mut().extend(outcome.item);
        }
        true
    });
    let changing: BTreeSet<usize> = changing.into_inner();
    let undone = runner.world().undone_items();
    let ledger = runner.world().ledger();
    let counts = |family| family != Family::Moment && !case.checks.harmless.contains(&family);

    let mut faults = vec![];
    // The items that a swarm draws come after those of the scenario.
    for (index, item) in case.plan.items.iter().enumerate() {
        let Some(family) = item.action.family() else { continue };
        if !counts(family) {
            continue;
        }
        let why_idle = if undone.contains(&index) {
            Some(why_undone(item, case, &undone))
        } else {
            let has_effect = ledger.tally(family).effective > 0;
            why_in_vain(&item.action, changing.contains(&index), has_effect).map(String::from)
        };
        let word = item.name.as_deref().unwrap_or(item.action.word());
        let name = format!("item {} of the plan (`{word}`)", index + 1);
        faults.push(PlannedFault { name, why_idle });
    }
    for family in Family::ALL {
        if counts(family) && case.swarm.as_ref().is_some_and(|swarm| names(swarm, family)) {
            let why = "no seed draws one that can strike; raise `seeds`, or put one into the plan";
            let why_idle = if ledger.tally(family).applied > 0 { None } else { Some(why.into()) };
            faults
                .push(PlannedFault { name: format!("the swarm's `{}`", family.name()), why_idle });
        }
    }
    let report = runner.conclude();
    let (_, checklist) = runner.into_results();
    (report, checklist, faults)
}

fn why_undone(item: &Item<Json>, case: &Case, undone: &[usize]) -> String {
    const NO_NODE: &str =
        "it finds no node to act on; check that a node reports the role that it names";
    let Trigger::After { item: earlier, .. } = &item.trigger else { return NO_NODE.into() };
    let mut undone = undone.iter().filter_map(|index| case.plan.items.get(*index));
    if undone.any(|other| other.name.as_ref() == Some(earlier)) {
        format!("it waits for `{earlier}`, which does not happen")
    } else {
        format!("it is due after the end of the run, or {NO_NODE}")
    }
}

/// Why an action that was carried out is no fault. A partition is one even if these nodes send nothing across it, because others may.
const fn why_in_vain(
    action: &Action<Json>,
    has_changed: bool,
    family_has_effect: bool,
) -> Option<&'static str> {
    match action {
        Action::Crash { .. } | Action::Pause(_) if !has_changed => {
            Some("its node is not running then; restart or resume it first")
        }
        Action::Drop(_) | Action::Duplicate(_) | Action::Delay { .. } if !has_changed => {
            Some("its message is not on the way then; check its number and the time")
        }
        Action::Hold(_) | Action::Disturb(_) if !family_has_effect => {
            Some("it affects no message; check which ones it selects, and when")
        }
        _ => None,
    }
}
