//! The additional columns in the table of bugs: the duration of a search, and the size of the shrunk run.

use std::collections::BTreeMap;

use orrery_harness::Registry;
use orrery_sim::internal::grouped;
use serde::{Deserialize, Serialize};

use super::searches::Searches;
use crate::Result;
use crate::clocks::spent_ns;
use crate::run::Run;

/// Cells of a row of the table, from the first `|` on.
const EVENTS: usize = 9;
const SECONDS: usize = 10;
const SHRUNK: usize = 11;
const TOKEN: usize = 12;
/// How long a scenario runs to measure its speed.
const SAMPLE_NS: u64 = 200_000_000;
/// Shorter times, in milliseconds, count as this one.
const LEAST: u64 = 100;

/// The smallest run found by shrinking, as stored in the state file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Smallest {
    /// The token that reproduces the run.
    pub token: String,
    /// The digest of the run. If it has changed, the other values are outdated.
    pub digest: String,
    /// The number of plan items and client operations, before and after shrinking.
    pub items: [usize; 2],
    pub operations: [usize; 2],
    /// The number of runs that shrinking took.
    pub runs: u64,
}

/// Fills in the cells of `lines` that do not come from a search. `old` contains the previous lines of the table.
pub(super) fn completed(
    registry: &Registry,
    lines: &str,
    old: &str,
    searches: &mut Searches,
) -> Result<String> {
    let mut known: BTreeMap<&str, &str> = BTreeMap::new();
    for line in old.lines() {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        if let (Some(scenario), Some(seconds)) = (cells.get(5), cells.get(SECONDS)) {
            known.insert(scenario, seconds);
        }
    }
    let mut completed = String::new();
    for line in lines.lines() {
        let mut cells: Vec<String> = line.split('|').map(|cell| cell.trim().to_string()).collect();
        let token = cells.get(TOKEN).map(|cell| cell.trim_matches('`').to_string());
        if let Some(token) = token.filter(|token| !token.is_empty()) {
            let run = Run::of_token(registry, &token)?;
            let events = cells[EVENTS].replace(',', "").parse().unwrap_or(0);
            let millis = millis(&run, events)?;
            let old = known.get(cells[5].as_str());
            cells[SECONDS] = seconds(millis, old.copied().unwrap_or_default());
            let smallest = smallest(&run, searches)?;
            let [items, operations] = [smallest.items, smallest.operations];
            cells[SHRUNK] =
                format!("{} + {} → {} + {}", items[0], operations[0], items[1], operations[1]);
            println!(
                "{:<4} {} s; {} items and operations in {} runs",
                cells[1],
                cells[SECONDS],
                cells[SHRUNK],
                grouped(smallest.runs)
            );
        }
        completed.push('|');
        // The parts before the first and after the last bar are empty.
        for cell in &cells[1..cells.len() - 1] {
            let cell = if cell.is_empty() { cell } else { &format!(" {cell}") };
            completed += cell;
            completed += " |";
        }
        completed.push('\n');
    }
    Ok(completed)
}

/// The time of one core for this many events of a scenario, in milliseconds.
fn millis(run: &Run, events: u64) -> Result<u64> {
    let start = spent_ns();
    let mut made = 0_u64;
    let mut seed = run.case.seed;
    let spent = loop {
        made += run.report(seed)?.events;
        seed = seed.wrapping_add(1);
        let spent = spent_ns().saturating_sub(start);
        if SAMPLE_NS <= spent {
            break spent;
        }
    };
    let millis = u128::from(spent) * u128::from(events) / u128::from(made.max(1)) / 1_000_000;
    Ok(u64::try_from(millis).unwrap_or(u64::MAX))
}

/// Seconds with one digit. The previous value is kept if it is close enough, because no two measurements are equal.
fn seconds(millis: u64, old: &str) -> String {
    let known = match old.split_once("0.") {
        _ if old.starts_with('<') => Some(LEAST),
        Some(("", tenths)) => tenths.parse().ok().map(|tenths: u64| tenths * 100),
        _ => old.replace(',', "").parse().ok().map(|seconds: u64| seconds * 1_000),
    };
    let measured = millis.max(LEAST);
    if known.is_some_and(|known| known <= 2 * measured && measured <= 2 * known) {
        return old.to_string();
    }
    if millis < LEAST {
        return String::from("< 0.1");
    }
    let unit = 10_u64.pow(millis.ilog10());
    let rounded = (millis + unit / 2) / unit * unit;
    if rounded < 1_000 { format!("0.{}", rounded / 100) } else { grouped(rounded / 1_000) }
}

/// The size of the shrunk run, from the state file if that has the same run.
fn smallest(run: &Run, searches: &mut Searches) -> Result<Smallest> {
    let token = run.token(run.case.seed);
    let digest = run.report(run.case.seed)?.digest;
    if let Some(known) = searches.smallest(&token).filter(|known| known.digest == digest) {
        return Ok(known.clone());
    }
    let shrunk = run.shrunk()?;
    let before = shrunk.before;
    let after = shrunk.after;
    let smallest = Smallest {
        token,
        digest,
        items: [before.items, after.items],
        operations: [before.operations, after.operations],
        runs: shrunk.runs,
    };
    searches.keep_smallest(&smallest)?;
    Ok(smallest)
}

#[cfg(test)]
mod tests {
    use super::seconds;

    #[test]
    fn seconds_have_one_digit_and_stay_where_they_are_as_good() {
        for (millis, shown) in [
            (3, "< 0.1"),
            (120, "0.1"),
            (951, "1"),
            (1_300, "1"),
            (26_000, "30"),
            (3_456_789, "3,000"),
        ] {
            assert_eq!(seconds(millis, ""), shown);
            assert_eq!(seconds(millis * 3 / 2, shown), shown);
            assert_eq!(seconds(millis, "what it was"), shown);
        }
        assert_eq!(seconds(130, "< 0.1"), "< 0.1");
        assert_eq!(seconds(900, "< 0.1"), "0.9");
        assert_eq!(seconds(900, "0.4"), "0.9");
    }
}
