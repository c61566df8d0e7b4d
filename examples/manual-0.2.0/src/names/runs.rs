// Scenarios and their runs.

use std::error::Error;

use super::harness::{self, RunOptions, Verdict};
use super::monitors::Registered;
use super::nodes::Op;
use super::prelude::*;
use super::property_tests::Tokens;
use super::scenarios::{self, Catalogue, Scenario, Token};

fn registers() {
    let model = model::own("tokens", Tokens, Op::clone, u64::clone);
    harness::registered::<Registered>();
    harness::servable::<Registered>();
    harness::registered_with::<Registered>(model);
}

fn runs_a_token(token: Token) -> Result<bool, Box<dyn Error>> {
    let registry = scenarios::registry();
    let (scenario, seed, overrides, bugs) = token.resolve(&Catalogue::builtin())?;
    if let Some(corrections) = token.revised(&scenario) {
        println!("{corrections}");
    }
    let case = scenario.case(&registry, Some(seed), &overrides, &bugs)?;
    let fitted = Scenario::fit(&scenario, registry.get(&case.protocol).unwrap(), case)?;
    let report = fitted.subject.run(&fitted.case, &RunOptions::default())?;
    Ok(report.verdict == Verdict::Pass)
}
