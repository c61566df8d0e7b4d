//! A run, a sweep, a hunt and an exploration of one scenario never contradict each other, with and without planted bugs.
//!
//! By default each protocol has its smallest scenario and one bug. With `ORRERY_ALL=1` it has all of them.

use orrery_harness::explore::{ExploreOptions, Faults, explore_properties};
use orrery_harness::report::Failure;
use orrery_harness::{Case, Report, RunOptions, Subject, Verdict};
use orrery_run::verdict::PropertyStatus;
use orrery_scenarios::{Catalogue, PlanFile, Scenario, registry};
use orrery_search::hunt::{HuntOptions, hunt};
use orrery_search::sweep::{SweepOptions, sweep};

/// Larger scenarios are not explored.
const NODES: u32 = 16;

struct Trial<'a> {
    subject: &'a Subject,
    scenario: &'a Scenario,
    case: Case,
    contradictions: &'a mut Vec<String>,
}

impl Trial<'_> {
    fn require(&mut self, holds: bool, otherwise: &str) {
        if !holds {
            self.contradictions
                .push(format!("{} {:?}: {otherwise}", self.case.scenario, self.case.bugs));
        }
    }

    fn run(&self, case: &Case) -> Report {
        self.subject.run(case, &RunOptions::default()).unwrap()
    }

    fn compare(&mut self, faults: &[Faults]) {
        let (verdict, seed) = (self.run(&self.case).verdict, self.case.seed);
        let options = SweepOptions {
            jobs: 1,
            stops_at_failure: false,
            failures_shown: 0,
            progress: &|_, _| {},
        };
        let swept = sweep(self.subject, &self.case, &|_| String::new(), seed..seed + 2, &options);
        let counts = swept.unwrap().counts;
        let has = |verdict: Verdict| counts.get(verdict.word()).is_some_and(|count| 0 < *count);
        self.require(has(verdict), "a sweep lacks the verdict of the run");
        self.hunt(verdict);
        if self.case.nodes <= NODES {
            for faults in faults {
                self.explore(*faults, verdict, has(Verdict::Fail));
            }
        }
    }

    fn hunt(&mut self, of_run: Verdict) {
        let options = HuntOptions { seed: 1, events: 1_000, progress: &|_, _| {} };
        let Some((found, report)) = hunt(self.subject, &self.case, &options).unwrap().found else {
            return self
                .require(of_run != Verdict::Fail, "the run fails, and a hunt finds nothing");
        };
        self.require_failure(&found, &report);
        let again = hunt(self.subject, &found, &options).unwrap().found;
        self.require(again.is_some(), "a hunt finds nothing in what a hunt has found");
    }

    fn require_failure(&mut self, case: &Case, found: &Report) {
        let again = self.run(case);
        let is_same = again.verdict == Verdict::Fail && again.violation == found.violation;
        self.require(is_same, &format!("no run repeats {:?}", found.violation));
    }

    fn explore(&mut self, faults: Faults, of_run: Verdict, sweep_fails: bool) {
        let options = ExploreOptions {
            states: 1_000,
            faults,
            timers: Some(2),
            is_time_frozen: true,
            ..ExploreOptions::default()
        };
        let definition = self.subject.definition();
        let mut explored = match explore_properties(definition, &self.case, &options) {
            Ok(explored) => explored,
            Err(error) => {
                let reasons = ["cannot be explored", "conformance", "while its nodes start"];
                return self.require(reasons.iter().any(|it| error.0.contains(it)), &error.0);
            }
        };
        let is_proof = explored.properties.iter().all(|it| it.status == PropertyStatus::Held)
            && explored.left_out.is_empty();
        self.require(!(is_proof && sweep_fails), "all orders pass, and a sweep fails");
        explored.compare_with_runs(definition, &self.case, 0..0).unwrap();
        let has = |status| explored.properties.iter().any(|it| it.status == status);
        let mut required = explored.properties.iter().filter(|it| it.is_required);
        let lacks_required = required.any(|it| it.status == PropertyStatus::NotChecked);
        let verdict = match (has(PropertyStatus::Violated), lacks_required) {
            (true, _) => Verdict::Fail,
            (false, true) => Verdict::Unknown,
            (false, false) => Verdict::Pass,
        };
        self.require(
            explored.exploration.verdict == verdict,
            "the properties give another verdict",
        );
        let Some(found) = explored.exploration.counterexample else {
            return self.require(of_run != Verdict::Fail, "the run fails, and no exploration");
        };
        let Ok((shown, report)) = &found.run else {
            return self.require(false, &format!("no run shows {found:?}"));
        };
        let text = PlanFile::write(&shown.scenario, shown.only_interventions, &shown.interventions);
        let plan = PlanFile::from_text("found.toml", &text.unwrap()).unwrap();
        let saved = self.scenario.clone().with_plan(plan);
        self.require_failure(&saved.case(&registry(), None, &[], &shown.bugs).unwrap(), report);
        // A scenario with a swarm claims that its protocol is correct in any order. Others may show a weakness.
        let is_correct = self.case.bugs.is_empty()
            && self.case.expect == Verdict::Pass
            && self.case.swarm.is_some();
        let is_alarm =
            faults == Faults::default() && !found.failure().is_some_and(Failure::is_goal);
        self.require(
            !(is_correct && is_alarm),
            &format!("a false alarm: {} after {:?}", found.rule, found.steps),
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn run_sweep_hunt_and_explore_agree() {
    let most = crate::sample(1, usize::MAX);
    let faults = [Faults::default(), Faults { drops: 1, duplicates: 1, crashes: 1 }];
    let (registry, mut contradictions) = (registry(), vec![]);
    let with_case =
        |scenario: Scenario| Some((scenario.case(&registry, None, &[], &[]).ok()?, scenario));
    let mut all: Vec<_> = Catalogue::builtin().list().filter_map(with_case).collect();
    all.sort_by_key(|(case, _)| (case.clients.workload.is_some(), case.nodes, case.stop_at));
    for subject in registry.all().filter(|subject| !subject.runs_programs()) {
        let own = || all.iter().filter(|(case, _)| case.protocol == subject.name());
        let planted = own().flat_map(|(case, scenario)| {
            let bugs =
                subject.bugs().iter().filter(|bug| bug.found_by.first() == Some(&&*case.scenario));
            bugs.map(move |bug| (scenario, vec![String::from(bug.id)]))
        });
        let correct = own().map(|(_, scenario)| (scenario, vec![]));
        for (scenario, bugs) in correct.take(most).chain(planted.take(most)) {
            let case = scenario.case(&registry, None, &[], &bugs).unwrap();
            Trial { subject, scenario, case, contradictions: &mut contradictions }.compare(&faults);
        }
    }
    assert!(contradictions.is_empty(), "{}", contradictions.join("\n"));
}
