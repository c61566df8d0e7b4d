//! The invariants, which are derived from the steps that the banks executed.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::borrowed::Records;
use orrery_sim::step::Event;
use orrery_sim::{Monitor, NodeId, Step, Violation, WorldRef};

use crate::shared::assertion::differs;
use crate::shared::bank::{Posting, TxId};

use super::bank::Bank;
use super::component::Way;
use super::{Note, Progress, Record, Saga, Settings, Site, StepId};

/// The node that the event has restarted. A crash between a record and its note hides the note, so the monitors read
/// what the node has recovered.
fn restarted<'a>(step: &Step<Saga>, world: WorldRef<'a, Site>) -> Option<&'a Site> {
    let id = step.handled_by.filter(|_| matches!(step.event, Event::Action(_)))?;
    world.node(id)
}

/// Balances Are Steps: a bank's balances equal the initial ones plus all steps that it has executed and not
/// compensated. So the money of all banks, together with that in open sagas, is constant.
#[derive(Clone, Debug, Serialize)]
pub(super) struct BalancesAreSteps {
    balance: i64,
    /// The changes of each step, for all sagas that were seen to begin.
    postings: BTreeMap<TxId, Vec<Posting>>,
    /// The last sum of each bank that has many steps. It only saves time, so it is no part of the state.
    #[serde(skip)]
    sums: BTreeMap<NodeId, Sum>,
}

/// What the steps of a bank come to.
#[derive(Clone, Debug, Default)]
struct Sum {
    total: i64,
    /// The amount of each step, which is 0 unless the step stands.
    amounts: BTreeMap<StepId, i64>,
}

impl Sum {
    fn set(&mut self, step: StepId, amount: i64) {
        self.total += amount - self.amounts.insert(step, amount).unwrap_or(0);
    }

    fn has_step_of(&self, saga: TxId) -> bool {
        let next = self.amounts.range(StepId { saga, number: 0 }..).next();
        next.is_some_and(|(step, _)| step.saga == saga)
    }
}

impl BalancesAreSteps {
    const NAME: &'static str = "Balances Are Steps";
    /// Up to this many steps are added up after each event. Searches copy the monitor often, and their runs are this short.
    const FEW_STEPS: usize = 64;

    /// The monitor.
    pub(super) const fn new(settings: &Settings) -> Self {
        Self { balance: settings.balance, postings: BTreeMap::new(), sums: BTreeMap::new() }
    }

    /// What a step adds to the balances of its bank.
    fn amount(&self, step: StepId, state: Option<&(Progress, Posting)>) -> i64 {
        let stands = matches!(state, Some((Progress::Executed, _)));
        if !stands {
            return 0;
        }
        let postings = self.postings.get(&step.saga);
        postings.map_or(0, |steps| steps[step.number as usize].amount)
    }

    /// What the steps that stand at a bank come to. `gain` is what its balances say.
    ///
    /// Adding up all steps after each event would take quadratic time. So only the steps in the event's notes update the last
    /// sum. If that sum then misses a step or differs from `gain`, all steps are added up again, and decide.
    fn due(&mut self, id: NodeId, bank: &Bank, notes: &[Note], gain: i64) -> i64 {
        if let Some(mut sum) = self.sums.remove(&id) {
            for note in notes {
                if let Note::Executed { step } | Note::Refused { step } | Note::MadeUp { step } =
                    note
                {
                    sum.set(*step, self.amount(*step, bank.steps.get(step)));
                }
            }
            if sum.total == gain && sum.amounts.len() == bank.steps.len() {
                self.sums.insert(id, sum);
                return gain;
            }
        }
        let amounts =
            bank.steps.iter().map(|(step, state)| (*step, self.amount(*step, Some(state))));
        if bank.steps.len() <= Self::FEW_STEPS {
            return amounts.map(|(_, amount)| amount).sum();
        }
        let amounts: BTreeMap<StepId, i64> = amounts.collect();
        let total = amounts.values().sum();
        self.sums.insert(id, Sum { total, amounts });
        total
    }
}

impl Monitor<Site> for BalancesAreSteps {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Saga>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            if let Note::Began { saga, steps } = note {
                self.postings.insert(*saga, steps.clone());
                self.sums.retain(|_, sum| !sum.has_step_of(*saga));
            }
        }
        let restarted = restarted(step, world);
        if restarted.is_some() {
            self.sums.clear();
        }
        if let Some(Site::Component(component)) = restarted {
            let sagas = component.open.iter();
            self.postings.extend(sagas.map(|(saga, open)| (*saga, open.steps.clone())));
        }
        let Some(bank) = world.node(id).and_then(Site::bank) else { return Ok(()) };
        let began = bank.balances.values().map(|_| self.balance).sum::<i64>();
        let has: i64 = bank.balances.values().sum();
        let due = self.due(id, bank, &step.notes, has - began);
        if began + due == has {
            return Ok(());
        }
        Err(Violation {
            rule: Self::NAME,
            source: "Garcia-Molina & Salem 1987, §2: a compensation undoes what its step did",
            facts: vec![
                format!("{id} began with {began}, and its steps that stand come to {due}"),
                format!("at {} it has {has}", step.when()),
            ],
            nodes: vec![id],
        })
    }
}

/// All or Compensated (§2): when a saga has ended, either all of its steps are in effect or none is.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct AllOrCompensated {
    steps: BTreeMap<TxId, usize>,
    /// The progress of each step.
    progress: BTreeMap<StepId, Progress>,
    /// The sagas that have ended, and whether they completed.
    ended: BTreeMap<TxId, bool>,
}

impl AllOrCompensated {
    const NAME: &'static str = "All or Compensated";

    fn sees(&mut self, step: StepId, progress: Progress) -> TxId {
        self.progress.insert(step, progress);
        step.saga
    }

    /// The first step whose state contradicts the outcome of its saga.
    fn odd(&self, saga: TxId) -> Option<(u32, Option<Progress>)> {
        let is_whole = *self.ended.get(&saga)?;
        let steps = 0..*self.steps.get(&saga)? as u32;
        let progress = |number| self.progress.get(&StepId { saga, number }).copied();
        let mut steps = steps.map(|number| (number, progress(number)));
        steps.find(|(_, how)| (*how == Some(Progress::Executed)) != is_whole)
    }
}

impl Monitor<Site> for AllOrCompensated {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Saga>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        match restarted(step, world) {
            Some(Site::Component(component)) => {
                let sagas = component.open.iter();
                self.steps.extend(sagas.map(|(saga, open)| (*saga, open.steps.len())));
            }
            Some(Site::Bank(bank)) => {
                self.progress.extend(bank.steps.iter().map(|(step, (how, _))| (*step, *how)));
            }
            None => {}
        }
        for note in &step.notes {
            let saga = match note {
                Note::Began { saga, steps } => {
                    self.steps.insert(*saga, steps.len());
                    continue;
                }
                Note::Executed { step } => self.sees(*step, Progress::Executed),
                Note::Refused { step } => self.sees(*step, Progress::Refused),
                Note::MadeUp { step } => self.sees(*step, Progress::MadeUp),
                Note::Ended { saga, is_whole } => {
                    self.ended.insert(*saga, *is_whole);
                    *saga
                }
                Note::TurnedBack { .. } => continue,
            };
            let Some((number, how)) = self.odd(saga) else { continue };
            return Err(Violation {
                rule: Self::NAME,
                source: "Garcia-Molina & Salem 1987, §2: T1 to Tn, or T1 to Tj and Cj to C1",
                facts: vec![
                    format!("{saga} is over, and whole: {}", self.ended[&saga]),
                    format!("step {number} is {how:?} at {}", step.when()),
                ],
                nodes: vec![id],
            });
        }
        Ok(())
    }
}

/// The component works on the sagas that have begun and not ended, each in its recorded direction. A bank knows what became
/// of each step.
pub(super) fn journal(site: &Site, records: Records<'_, Record>) -> Option<String> {
    let (mut ways, mut steps) = (BTreeMap::new(), BTreeMap::new());
    for record in records {
        match record {
            Record::Begun { saga, .. } => drop(ways.insert(saga, "forward")),
            Record::TurnedBack { saga, .. } => drop(ways.insert(saga, "back")),
            Record::Ended { saga } => drop(ways.remove(saga)),
            Record::Step { step, progress, .. } => drop(steps.insert(step, progress)),
        }
    }
    match site {
        Site::Component(component) => {
            let word = |way| if matches!(way, Way::Back(_)) { "back" } else { "forward" };
            let open = component.open.iter().map(|(saga, open)| (saga, word(open.way)));
            differs("the direction of", open, ways)
        }
        Site::Bank(bank) => {
            let named = |(step, it): (&StepId, &Progress)| {
                (format!("step {} of {}", step.number, step.saga), *it)
            };
            let known = bank.steps.iter().map(|(step, (progress, _))| (step, progress));
            differs("the progress of", known.map(named), steps.into_iter().map(named))
        }
    }
}
