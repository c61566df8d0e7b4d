//! A Rust test that reproduces the run. If the run failed, the test requires that it passes, so the test fails until the
//! problem is fixed. If the run has a planted bug, the test requires that the bug is caught.

use orrery_explain::session::Session;
use orrery_run::text::one_line;
use orrery_run::verdict::Verdict;

use super::ExportError;

pub(super) fn export(session: &dyn Session) -> Result<String, ExportError> {
    let header = session.header();
    let interventions = session.case().is_some_and(|case| !case.interventions.is_empty());
    if interventions && !header.token.contains("+plan=") {
        return Err(ExportError::NotNamed(String::from(
            "this run has interventions, and a test must read them from a file: save it first, then export the token of what was saved",
        )));
    }
    let report = session.report();
    let has_bug = !header.bugs.is_empty();
    let facts = report.violation.as_ref().map(|failure| one_line(&failure.facts.join("; ")));
    let facts = facts.map(|facts| format!("\n/// It failed: {facts}")).unwrap_or_default();
    let (used, demand) = match (&report.violation, has_bug, report.verdict) {
        (Some(failure), true, Verdict::Fail) => (
            "RunOptions",
            format!(
                "    let failure = report.violation.expect(\"the planted bug is caught\");\n    assert_eq!(failure.rule, {:?});\n",
                failure.rule
            ),
        ),
        _ => (
            "{RunOptions, Verdict}",
            String::from(
                "    assert_eq!(report.verdict, Verdict::Pass, \"{:#?}\", report.violation);\n",
            ),
        ),
    };
    Ok(format!(
        "//! Needs the crate `orrery`: `orrery = {{ git = \"URL\" }}` in Cargo.toml, where URL is the address that Orrery was cloned\n\
         //! from.\n\n\
         use orrery::harness::{used};\n\
         use orrery::scenarios::{{Catalogue, Token, registry}};\n\n\
         /// {title}{facts}\n\
         #[test]\n\
         fn {name}() {{\n\
         \x20   let token: Token = {token:?}.parse().expect(\"a token\");\n\
         \x20   let (scenario, seed, overrides, bugs) =\n\
         \x20       token.resolve(&Catalogue::builtin()).expect(\"its scenario\");\n\
         \x20   let registry = registry();\n\
         \x20   let case = scenario.case(&registry, Some(seed), &overrides, &bugs).expect(\"its case\");\n\
         \x20   let subject = registry.get(&case.protocol).expect(\"its protocol\");\n\
         \x20   let fitted = scenario.fit(subject, case).expect(\"a case that can be run\");\n\
         \x20   let report = fitted.subject.run(&fitted.case, &RunOptions::default()).expect(\"a run\");\n\
         {demand}}}\n",
        title = one_line(&header.title),
        name = name(&header.scenario, header.seed),
        token = header.token,
    ))
}

/// A name for the test. It ends with the seed, so that it is no word of the language.
fn name(scenario: &str, seed: u64) -> String {
    let plain = |letter: char| {
        if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '_' }
    };
    let name: String = scenario.chars().map(plain).collect();
    let name = name.trim_matches('_');
    let start =
        if name.starts_with(|letter: char| letter.is_ascii_alphabetic()) { "" } else { "run_" };
    format!("{start}{name}_seed_{seed}")
}

#[cfg(test)]
mod tests {
    use super::name;

    #[test]
    fn tests_have_names_that_rust_accepts() {
        for (scenario, wanted) in [
            ("raft/figure-8", "raft_figure_8_seed_8"),
            ("3nodes.toml", "run_3nodes_toml_seed_8"),
            ("../_x.toml", "x_toml_seed_8"),
            ("fn", "fn_seed_8"),
            ("日本", "run__seed_8"),
        ] {
            assert_eq!(name(scenario, 8), wanted);
        }
    }
}
