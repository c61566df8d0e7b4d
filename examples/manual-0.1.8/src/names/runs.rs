// Scenarios, runs and sessions.

use std::error::Error;

use super::harness::{self, Case, Registry, Report, RunOptions, Session, Verdict};
use super::monitors::Least;
use super::nodes::{Op, Server};
use super::prelude::*;
use super::property_tests::Tokens;
use super::scenarios::{self, Catalogue, PlanFile, Scenario, Token};
use super::sim::plan::Action;
use super::sim::testing::{crash, item};

fn registers() -> Registry {
    let model = model::own("tokens", Tokens, Op::clone, u64::clone);
    Registry::default()
        .with(harness::registered::<Least>())
        .with(harness::registered_with::<Least>(model))
}

fn runs_a_token(token: Token) -> Result<Report, Box<dyn Error>> {
    let registry: Registry = scenarios::registry();
    let (scenario, seed, overrides, bugs) = token.resolve(&Catalogue::builtin())?;
    if let Some(corrections) = token.revised(&scenario) {
        println!("{corrections}");
    }
    let case: Case = scenario.case(&registry, Some(seed), &overrides, &bugs)?;
    let fitted = scenario.fit(registry.get(&case.protocol).unwrap(), case)?;
    Ok(fitted.subject.run(&fitted.case, &RunOptions::default())?)
}

fn reads(report: Report, other: Report) {
    assert_eq!((report.digest, report.goals), (other.digest, other.goals));
    assert!(report.verdict == Verdict::Pass || report.verdict == Verdict::Fail);
    let failure = report.violation.unwrap();
    assert_eq!(failure.rule, "one holder");
    let _: Vec<String> = failure.facts;
}

fn debugs(registry: &Registry, case: &Case) -> Result<(), Box<dyn Error>> {
    let subject = registry.get("raft").unwrap();
    subject.open(case)?.seek(700)?;
    let mut session = subject.begin(case)?;
    let _: bool = session.advance(10_000);
    session.complete();
    let _ = session.view();
    let _: bool = session.row(1).is_some();
    let _: Option<&Case> = session.case();
    let _: &Report = session.fork(&Action::Reseed(1))?.report();
    Ok(())
}

fn writes_files(test: fn() -> PropertyTest<Server>) -> Result<(), Box<dyn Error>> {
    let (subject, case) = test().built();
    subject.run(&Case { seed: 1, ..case }, &RunOptions::default())?;
    let (subject, case) = test().offered_as("mine");
    let registry = Registry::default().with(subject);
    let _: Scenario = Scenario::from_text("mine", &scenarios::write_test_scenario(&case))?;
    let _: Scenario = Catalogue::builtin().load("raft/leader-crash")?;
    let _: String = scenarios::write_case(&case, "mine.toml", "Mine", &[], &registry)?;
    let _: String = PlanFile::write("raft/play", false, &[item(100, crash(1))])?;
    let _: Vec<(String, String)> = scenarios::starter_protocol("store");
    Ok(())
}

fn leads_to_other_crates(id: harness::sim::NodeId) -> harness::node::NodeId {
    let _ = harness::check::linearizability::Detail::Blame;
    id
}
