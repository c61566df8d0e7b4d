//! The statistics of each part of a system, and its bottleneck.

use std::io;

use orrery_harness::Report;
use orrery_harness::text::one_line;
use orrery_sim::registration::Statistic;

use super::digits::significant;
use super::output::{Output, Tone};
use super::resolve::Resolved;
use super::run::in_unit;

/// The part that was the bottleneck in most runs, from the names and means of all statistics.
pub(super) fn bottleneck<'a>(means: impl Iterator<Item = (&'a String, f64)>) -> Option<String> {
    let parts = means.filter(|(_, mean)| 0.0 < *mean).filter_map(|(name, mean)| {
        Some((name.strip_suffix(Statistic::BOTTLENECK.name)?.strip_suffix('.')?, mean))
    });
    parts.max_by(|one, other| one.1.total_cmp(&other.1)).map(|(part, _)| one_line(part))
}

/// Prints a line for each part, if the protocol has parts.
pub(super) fn table(report: &Report, resolved: &Resolved, output: &mut Output) -> io::Result<()> {
    let definition =
        resolved.subject.definition().filter(|known| !known.part_statistics().is_empty());
    let Some(Ok(definition)) = definition.map(|known| known.with(&resolved.case.parameters)) else {
        return Ok(());
    };
    let parts = definition.parts();
    let names = parts.iter().map(|(part, _)| one_line(part));
    let mut columns: Vec<Vec<String>> = vec![["part".into()].into_iter().chain(names).collect()];
    for known in
        definition.part_statistics().iter().filter(|known| **known != Statistic::BOTTLENECK)
    {
        let cells = parts.iter().map(|(part, _)| {
            let measured = report.stats.get(&format!("{part}.{}", known.name));
            measured.map_or_else(|| "-".into(), |measured| significant(in_unit(measured), 3, 0))
        });
        columns
            .push([super::plot::title(known.name, known.unit)].into_iter().chain(cells).collect());
    }
    if parts.is_empty() {
        return Ok(());
    }
    output.line("")?;
    for row in 0..=parts.len() {
        let cells = columns.iter().map(|cells| {
            let width = cells.iter().map(|cell| cell.chars().count()).max().unwrap_or(0);
            format!("{:width$}", cells[row])
        });
        output.line(format!("    {}", cells.collect::<Vec<_>>().join("  ").trim_end()))?;
    }
    match bottleneck(report.stats.iter().map(|(name, measured)| (name, in_unit(measured)))) {
        Some(part) => output.line(format!("    bottleneck: {}", output.paint(Tone::Strong, &part))),
        None => Ok(()),
    }
}
