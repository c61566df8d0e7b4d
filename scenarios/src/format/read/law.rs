//! Reads distributions of durations, and bursts of losses.

use std::sync::Arc;

use orrery_sim::{Burst, Duration, Law, Millionths};

use crate::document::error::{Problem, Problems};
use crate::document::tree::{Entry, Tree};
use crate::format::keys;
use crate::format::keys::declare::Keys;
use orrery_sim::suggest::did_you_mean;

use super::fields::{Fields, duration, duration_range, list, millionths, needed, probability};

/// Distributions that are nested deeper are refused, so that no file can exhaust the stack.
const DEPTH_MAX: u32 = 8;

/// Reads a table with one distribution, such as `{ uniform = "1ms..10ms" }`. A plain duration is constant, and a range uniform.
pub(super) fn law(tree: &Tree, problems: &mut Problems) -> Option<Law> {
    law_at(tree, 0, problems)
}

fn law_at(tree: &Tree, depth: u32, problems: &mut Problems) -> Option<Law> {
    if let Some(problem) = super::fields::misspelt_durations(tree, "ms") {
        problems.push(problem);
        return None;
    }
    if tree.as_text().is_some_and(|text| text.contains("..")) {
        return duration_range(tree, problems).map(Law::Uniform);
    }
    if tree.as_text().is_some() {
        return duration(tree, problems).map(Law::Constant);
    }
    if depth == DEPTH_MAX {
        let message = format!("distributions are nested deeper than {DEPTH_MAX} levels");
        problems.push(tree.problem(message).help("add the durations up into one shift"));
        return None;
    }
    let entries = tree.as_table().map(|table| table.0.as_slice()).unwrap_or_default();
    let [entry] = entries else {
        let help = "write `\"5ms\"`, `\"1ms..10ms\"`, or a distribution such as `{ exponential = \"5ms\" }`";
        let found =
            if tree.as_table().is_some() { "not exactly one distribution" } else { tree.kind() };
        problems.push(
            tree.problem(format!("this is {found}, not a distribution of durations")).help(help),
        );
        return None;
    };
    named(entry, depth, problems)
}

fn named(entry: &Entry, depth: u32, problems: &mut Problems) -> Option<Law> {
    let tree = &entry.value;
    match entry.key.as_str() {
        "constant" => duration(tree, problems).map(Law::Constant),
        "uniform" => duration_range(tree, problems).map(Law::Uniform),
        "exponential" => duration(tree, problems).map(Law::Exponential),
        "normal" => {
            const HELP: &str = "write `{ normal = { mean = \"10ms\", sd = \"2ms\" } }`";
            let (mean, sd) =
                pair(tree, "`normal`", &keys::NORMAL, HELP, problems, duration, duration)?;
            Some(Law::Normal { mean, sd })
        }
        "log-normal" => {
            const HELP: &str = "write `{ log-normal = { median = \"10ms\", sigma = 0.5 } }`";
            let keys = &keys::LOG_NORMAL;
            let (median, sigma) =
                pair(tree, "`log-normal`", keys, HELP, problems, duration, millionths)?;
            Some(Law::LogNormal { median, sigma: Millionths(sigma) })
        }
        "pareto" => {
            const HELP: &str = "write `{ pareto = { scale = \"1ms\", shape = 1.5 } }`";
            let (scale, shape) =
                pair(tree, "`pareto`", &keys::PARETO, HELP, problems, duration, millionths)?;
            Some(Law::Pareto { scale, shape: Millionths(shape) })
        }
        "empirical" => empirical(tree, problems),
        "shifted" => {
            const HELP: &str =
                "write `{ shifted = { by = \"5ms\", law = { exponential = \"1ms\" } } }`";
            let inner = |tree: &Tree, problems: &mut Problems| law_at(tree, depth + 1, problems);
            let (by, law) =
                pair(tree, "`shifted`", &keys::SHIFTED, HELP, problems, duration, inner)?;
            Some(Law::Shifted { by, law: Arc::new(law) })
        }
        other => {
            let message = format!("there is no distribution `{other}`");
            let hint = did_you_mean(other, &keys::LAW.names, "distributions");
            problems.push(Problem::at(&entry.key_place, message).help(hint));
            None
        }
    }
}

/// Reads a table with two required fields, each with its own function.
fn pair<A, B>(
    tree: &Tree,
    what: &'static str,
    keys: &Keys,
    help: &str,
    problems: &mut Problems,
    read_first: impl FnOnce(&Tree, &mut Problems) -> Option<A>,
    read_second: impl FnOnce(&Tree, &mut Problems) -> Option<B>,
) -> Option<(A, B)> {
    let mut fields = Fields::of(tree, what, problems)?;
    let first = needed(&mut fields, keys.names[0], tree, help, problems);
    let second = needed(&mut fields, keys.names[1], tree, help, problems);
    fields.finish(&keys.names, problems);
    let first = first.and_then(|tree| read_first(tree, problems));
    let second = second.and_then(|tree| read_second(tree, problems));
    Some((first?, second?))
}

/// Measured durations, in any order.
fn empirical(tree: &Tree, problems: &mut Problems) -> Option<Law> {
    let written = list(tree, "`empirical`", problems);
    let mut measured: Vec<Duration> =
        written.iter().filter_map(|tree| duration(tree, problems)).collect();
    if written.is_empty() {
        let help = "write what was measured, as in `{ empirical = [\"1ms\", \"2ms\", \"9ms\"] }`";
        problems.push(tree.problem("the list of durations is empty").help(help));
    }
    let is_whole = !measured.is_empty() && measured.len() == written.len();
    measured.sort_unstable();
    is_whole.then(|| Law::Empirical(measured.into()))
}

/// `{ begin = "1%", end = "20%", loss = "80%" }`.
pub(super) fn burst(tree: &Tree, problems: &mut Problems) -> Option<Burst> {
    const HELP: &str = "write `{ begin = \"1%\", end = \"20%\", loss = \"80%\" }`: how likely a good link \
        turns bad before a message, a bad one good, and how likely a bad one loses a message";
    let mut fields = Fields::of(tree, "`burst`", problems)?;
    let written =
        ["begin", "end", "loss"].map(|key| needed(&mut fields, key, tree, HELP, problems));
    fields.finish(&keys::BURST.names, problems);
    let [begin, end, loss] = written.map(|tree| tree.and_then(|tree| probability(tree, problems)));
    Some(Burst { begin: begin?, end: end?, loss: loss? })
}
