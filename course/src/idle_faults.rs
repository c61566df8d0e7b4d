//! Finds the planned faults that happen in no run. A test with such a fault gives points for less than it seems to ask.

use std::sync::{Mutex, PoisonError};

use orrery_search::sweep::PlannedFault;

use crate::evaluate::Observer;

/// The faults of the runs that it has observed, each after its scenario.
#[derive(Default)]
pub(crate) struct IdleFaults(Mutex<Vec<(String, PlannedFault)>>);

impl Observer for IdleFaults {
    fn run_has_planned(&self, scenario: &str, faults: &[PlannedFault]) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for fault in faults {
            match all.iter_mut().find(|(of, known)| of == scenario && known.name == fault.name) {
                None => all.push((scenario.into(), fault.clone())),
                Some((_, known)) if fault.why_idle.is_none() => known.why_idle = None,
                Some(_) => {}
            }
        }
    }
}

impl IdleFaults {
    /// A sentence for each fault that has happened in none of the runs.
    pub(crate) fn problems(self) -> Vec<String> {
        let all = self.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        let problem = |(scenario, PlannedFault { name, why_idle, .. })| {
            Some(format!("{scenario}: {name} happens in no run of the reference: {}", why_idle?))
        };
        all.into_iter().filter_map(problem).collect()
    }
}
