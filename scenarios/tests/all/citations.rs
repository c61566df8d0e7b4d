//! The facts of built-in checks cite the events that they are about.

use std::collections::BTreeSet;

use crate::support::{PLANTED_RUNS, PlantedRun, bug_tokens, case_of_token, run};

/// The rules that judge a state, which no single event has made.
const OF_STATES: [&str; 9] = [
    "Active Links Are Mutual",
    "Every Cycle Detected",
    "Every Request Granted",
    "Everybody Learns",
    "Ideal Ring",
    "Keys At Their Owners",
    "No Lost Reading",
    "No Lost Write",
    "One Ordered Ring",
];

/// A fact with one of these words after its subject is about an event.
const VERBS: &str = "accepted acknowledged admitted adopted applied became broadcast committed counted decided deleted \
                     delivered elected executed learned prepared proposed received sent served sold voted wrote";

fn is_about_an_event(fact: &str) -> bool {
    let verb = fact.split(' ').skip(1).find(|word| !["has", "had", "was"].contains(word));
    VERBS.split(' ').any(|known| Some(known) == verb)
}

#[test]
fn both_sides_of_a_conflict_are_cited() {
    for bug in ["H1", "P3", "T20", "C14", "C39", "G7", "Y43", "Y60"] {
        let (_, token) = bug_tokens().find(|(id, _)| *id == bug).unwrap();
        let failure = run(&case_of_token(token)).violation.unwrap();
        assert!(failure.cited_events().collect::<BTreeSet<_>>().len() >= 2, "{failure:?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_fact_about_an_event_cites_it() {
    let mut uncited = vec![];
    for PlantedRun { bug, report, .. } in &*PLANTED_RUNS {
        let failure = report.violation.as_ref().expect(bug);
        let needs_event = !failure.is_goal() && !OF_STATES.contains(&failure.rule.as_str());
        if needs_event && failure.cited_events().next().is_none() {
            uncited.push(format!("{bug}: {}", failure.rule));
        }
        for fact in failure.plain_facts().iter().filter(|fact| is_about_an_event(fact)) {
            let alone = failure.clone().with_facts(vec![fact.clone()]);
            if alone.cited_events().next().is_none() {
                uncited.push(format!("{bug}: {fact}"));
            }
        }
    }
    assert!(uncited.is_empty(), "{uncited:#?}");
}
