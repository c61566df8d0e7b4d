//! The statistics of each part of a system, and its bottleneck.

use std::collections::BTreeMap;
use std::io;

use orrery_run::text::one_line;
use orrery_run::verdict::Report;
use orrery_scenarios::significant;
use orrery_sim::registration::Statistic;

use super::output::{Output, Tone};
use super::resolve::Resolved;
use super::run::in_unit;

/// The bottleneck of most runs in words, from the names and means of all statistics. `None` if the protocol looks for none.
#[expect(clippy::float_arithmetic, reason = "shares of finished runs")]
pub(super) fn bottleneck<'a>(means: impl Iterator<Item = (&'a String, f64)>) -> Option<String> {
    let means: Vec<_> = means.collect();
    let shares = |known: Statistic| -> BTreeMap<String, f64> {
        let part = |name: &str| Some(one_line(name.strip_suffix(known.name)?.strip_suffix('.')?));
        means.iter().filter_map(|(name, mean)| Some((part(name)?, *mean))).collect()
    };
    let (parts, disks) = (shares(Statistic::BOTTLENECK), shares(Statistic::BOTTLENECK_DISK));
    let [from, to] = Statistic::BOTTLENECK_LINK.map(shares);
    if parts.is_empty() {
        return None;
    }
    let mut all = vec![("none".into(), 1.0 - parts.values().chain(from.values()).sum::<f64>())];
    for (part, share) in parts {
        let disk = disks.get(&part).copied().unwrap_or(0.0);
        all.extend([(format!("disk of {part}"), disk), (part, share - disk)]);
    }
    if let Some(((from, share), (to, _))) = largest(from).zip(largest(to)) {
        all.push((format!("link from {from} to {to}"), share));
    }
    largest(all).map(|(words, _)| words)
}

fn largest(shares: impl IntoIterator<Item = (String, f64)>) -> Option<(String, f64)> {
    shares.into_iter().max_by(|one, other| one.1.total_cmp(&other.1))
}

/// Prints a line for each part, if the protocol has parts.
pub(super) fn table(report: &Report, resolved: &Resolved, output: &mut Output) -> io::Result<()> {
    let definition = resolved.subject.definition();
    if definition.part_statistics().is_empty() {
        return Ok(());
    }
    let Ok(definition) = definition.with(&resolved.case.parameters) else {
        return Ok(());
    };
    let parts = definition.parts();
    let names = parts.iter().map(|(part, _)| one_line(part));
    let mut columns: Vec<Vec<String>> = vec![["part".into()].into_iter().chain(names).collect()];
    let [from, to] = Statistic::BOTTLENECK_LINK;
    let flags = [Statistic::BOTTLENECK, Statistic::BOTTLENECK_DISK, from, to];
    for known in definition.part_statistics().iter().filter(|known| !flags.contains(known)) {
        let cells = parts.iter().map(|(part, _)| {
            let measured = report.stats.get(&format!("{part}.{}", known.name));
            measured.map_or_else(|| "-".into(), |measured| significant(in_unit(measured), 3, 0))
        });
        if cells.clone().all(|cell| cell == "-") {
            continue;
        }
        columns
            .push([super::plot::title(known.name, known.unit)].into_iter().chain(cells).collect());
    }
    if parts.is_empty() {
        return Ok(());
    }
    bands(&columns[0], &columns[1..], output)?;
    match bottleneck(report.stats.iter().map(|(name, measured)| (name, in_unit(measured)))) {
        Some(part) => output.line(format!("    bottleneck: {}", output.paint(Tone::Strong, &part))),
        None => Ok(()),
    }
}

/// Prints the columns beside the `names`. Those that do not fit a screen follow below.
fn bands(names: &[String], columns: &[Vec<String>], output: &mut Output) -> io::Result<()> {
    let width = |cells: &[String]| cells.iter().map(|cell| cell.chars().count()).max().unwrap_or(0);
    let room = output.screen().map_or(usize::MAX, |(columns, _)| columns);
    let first: Vec<String> = names.iter().map(|name| format!("    {name}")).collect();
    let (mut lines, mut band) = (vec![String::new()], first.clone());
    for cells in columns {
        if band != first && room < width(&band) + 2 + width(cells) {
            lines.extend(std::mem::replace(&mut band, first.clone()));
        }
        let used = width(&band);
        band = band.iter().zip(cells).map(|(line, cell)| format!("{line:used$}  {cell}")).collect();
    }
    lines.iter().chain(&band).try_for_each(|line| output.line(line))
}
