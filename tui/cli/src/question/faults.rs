//! The faults of the runs that serve a question.

use orrery_harness::Subject;
use orrery_run::spec::{Case, RunOptions, Swarm};
use orrery_sim::ledger::Family;
use orrery_sim::{Probability, SimTime};

/// So many runs with faults show the values that the nodes can have.
const SEEDS: u64 = 12;

/// The cases whose runs show which names and values exist.
pub(super) fn samples(subject: &Subject, case: &Case) -> Vec<Case> {
    let mut cases = vec![case.clone()];
    if !subject.runs_programs() {
        let faulty = with_faults(subject, case.clone());
        cases.extend((0..SEEDS).map(|seed| Case { seed, ..faulty.clone() }));
    }
    cases
}

/// Gives a scenario without a swarm the faults that `explore` would choose: those that the protocol claims to tolerate. A hunt has
/// only the faults of its scenario, but a question is about the protocol. A program claims none.
pub(crate) fn with_faults(subject: &Subject, case: Case) -> Case {
    if case.swarm.is_some() || case.only_interventions || subject.runs_programs() {
        return case;
    }
    let Ok(definition) = subject.definition().with(&case.parameters) else {
        return case;
    };
    let mut swarm = Swarm::new(SimTime::ZERO, SimTime::from_nanos(case.stop_at.as_nanos() / 2));
    for family in definition.fault_model(case.nodes).families {
        if matches!(family, Family::Crash | Family::Partition) {
            swarm.counts.insert(family, 3);
        } else if matches!(family, Family::Loss | Family::Duplication) {
            swarm.shares.insert(family, Probability::ratio(1, 10));
        }
    }
    let faulty = Case { swarm: Some(swarm), ..case.clone() };
    // A plan or a link can contradict a swarm.
    let start = Case { event_budget: 0, ..faulty.clone() };
    if subject.run(&start, &RunOptions::default()).is_ok() { faulty } else { case }
}
