//! Notices a build profile that optimises this crate, but not the crates in which a test spends its time.

use std::sync::Once;

use super::progress::tell;

/// The crates that make the events, each with its `opt-level`.
const HOT_CRATES: [(&str, &str); 2] =
    [("orrery-run", orrery_run::OPT_LEVEL), ("orrery-search", orrery_search::OPT_LEVEL)];

/// Prints the lines that the profile lacks, once for all tests of a program.
pub(super) fn tell_missing_lines() {
    static TOLD: Once = Once::new();
    if let Some(advice) = advice(env!("OPT_LEVEL"), HOT_CRATES) {
        TOLD.call_once(|| tell(&advice));
    }
}

/// A profile that optimises none of these crates gets no advice, because its author may prefer the quicker build.
fn advice(own_level: &str, hot_crates: [(&str, &str); 2]) -> Option<String> {
    let unoptimised = hot_crates.iter().filter(|(_, level)| *level == "0");
    let lines: Vec<String> = unoptimised
        .map(|(name, _)| format!("  {name} = {{ opt-level = 2, debug-assertions = false }}"))
        .collect();
    if own_level == "0" || lines.is_empty() {
        return None;
    }
    Some(format!(
        "note: the simulator is not optimised, so tests take several times as long.\n\
         In Cargo.toml, replace the profile's line for `orrery-harness` by:\n{}",
        lines.join("\n")
    ))
}

#[cfg(test)]
mod tests {
    use super::advice;

    #[test]
    fn a_profile_is_told_only_the_lines_that_it_lacks() {
        let told = |own, run, search| advice(own, [("orrery-run", run), ("orrery-search", search)]);
        let both = told("2", "0", "0").unwrap();
        assert!(both.contains("\n  orrery-run = { opt-level = 2, debug-assertions = false }\n"));
        assert!(both.ends_with("\n  orrery-search = { opt-level = 2, debug-assertions = false }"));
        assert!(!told("1", "2", "0").unwrap().contains("orrery-run"));
        assert_eq!(
            [told("0", "0", "0"), told("0", "2", "2"), told("3", "3", "3")],
            [None, None, None]
        );
    }
}
