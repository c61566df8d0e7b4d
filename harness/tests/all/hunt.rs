//! The hunt finds a failing run, which is plain data and the same each time.

use crate::support::{Registered, case, swarm};
use orrery_harness::case::Swarm;
use orrery_harness::hunt::{Hunt, HuntOptions, Strategy};
use orrery_harness::{Case, RunOptions, Verdict, registered};

fn hunted(case: &Case, strategy: Strategy) -> Hunt {
    let options = HuntOptions { seed: 7, events: 20_000, strategy, progress: &|_, _| {} };
    registered::<Registered>().hunt(case, &options).unwrap()
}

#[test]
fn what_it_finds_is_a_run_like_any_other_with_aimed_faults() {
    let stale = Case { bugs: vec![String::from("STALE")], swarm: Some(swarm()), ..case(7) };
    let hunt = hunted(&stale, Strategy::Priorities(3));
    let (case, report) = hunt.found.expect("stale reads are everywhere");
    let again = registered::<Registered>().run(&case, &RunOptions::default()).unwrap();
    assert_eq!((&again.digest, again.verdict), (&report.digest, Verdict::Fail));
    // Twelve for each of the seven outages that fit into the time of the faults.
    assert_eq!(case.swarm.as_ref().map(Swarm::aimed), Some(84));
    assert!(0 < report.ledger["moment"].planned);
}

#[test]
fn all_strategies_make_the_same_search_and_spend_no_more_than_they_may() {
    let right = case(7);
    let hunt = hunted(&right, Strategy::Priorities(3));
    assert!(hunt.found.is_none() && 2 < hunt.runs, "{hunt:?}");
    assert!((20_000..25_000).contains(&hunt.events), "{}", hunt.events);
    for alias in [Strategy::Guided, Strategy::Random] {
        let same = hunted(&right, alias);
        assert_eq!((same.runs, same.events), (hunt.runs, hunt.events));
    }
}
