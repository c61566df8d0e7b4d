//! Prints the parts of a report around its story: the heading, the verdict and the numbers.

use std::io;

use orrery_explain::session::Header;
use orrery_run::text::one_line;
use orrery_run::verdict::{Failure, PropertyKind, PropertyResult, PropertyStatus, Report, Verdict};
use orrery_sim::internal::grouped;
use orrery_sim::text::{in_seconds, plural};

use super::output::{Output, Tone};
use super::resolve::Resolved;

pub(super) use orrery_sim::internal::counted;

/// What is being told.
pub(super) fn heading(header: &Header, output: &mut Output) -> io::Result<()> {
    title(header, "", output)?;
    output.prose(&format!("  {}", one_line(&header.title)), 2)
}

/// The first line of the heading. `limits` says what a name models, if that is less than the name suggests.
pub(super) fn title(header: &Header, limits: &str, output: &mut Output) -> io::Result<()> {
    let bugs = if header.bugs.is_empty() {
        String::new()
    } else {
        format!(", with bug {}", header.bugs.join(" and "))
    };
    let clients = match header.clients {
        0 => String::new(),
        count => format!(", {}", plural(count, "client")),
    };
    let name = output.paint(Tone::Strong, &header.scenario);
    let nodes = plural(header.nodes, "node");
    let limits = if limits.is_empty() { String::new() } else { format!(". {limits}") };
    output.line(format!("{name}  seed {}, {nodes}{clients}{bugs}{limits}", header.seed))
}

/// The columns and rows of a report in a pipe.
pub(super) const PAGE: (usize, usize) = (80, 24);
/// The column at which the text after a label begins.
pub(super) const INDENT: usize = 12;
/// The most invariants that a screen names if they have held.
const NAMED: usize = 4;
/// The milliseconds from which the lag of a run in real time is reported.
const NOTABLE_LAG: i64 = 50;

/// The verdict of a run without a counterexample, with its facts.
pub(super) fn verdict(report: &Report, output: &mut Output) -> io::Result<()> {
    verdict_line(
        report,
        &report.violation.as_ref().map(Failure::title).unwrap_or_default(),
        output,
    )?;
    let mut facts = report.violation.iter().flat_map(Failure::plain_facts);
    facts.try_for_each(|fact| output.prose(&format!("  - {fact}"), 4))
}

/// The word of the verdict, followed by `text`.
pub(super) fn verdict_line(report: &Report, text: &str, output: &mut Output) -> io::Result<()> {
    let tone = match report.verdict {
        Verdict::Pass => Tone::Good,
        Verdict::Fail => Tone::Bad,
        Verdict::Unknown | Verdict::Error => Tone::Doubtful,
    };
    let word = report.verdict.word();
    let line = output.wrapped(format!("{word}  {text}").trim_end(), word.len() + 2);
    output.line(line.replacen(word, &output.paint(tone, word), 1))
}

/// The properties that have held, in a few words.
pub(super) fn held(properties: &[PropertyResult]) -> Vec<String> {
    let of = |kind| {
        properties.iter().filter(move |it| it.kind == kind && it.status == PropertyStatus::Held)
    };
    let mut parts = vec![];
    match of(PropertyKind::Invariant).collect::<Vec<_>>()[..] {
        [] => {}
        [only] => parts.push(format!("{} holds", only.name)),
        ref all => parts.push(format!("{} invariants hold", all.len())),
    }
    parts.extend(of(PropertyKind::History).map(|it| format!("the history is {}", it.name)));
    let goals = of(PropertyKind::Goal).count() as u64;
    if goals > 0 {
        parts.push(format!("{} reached", counted(goals, "goal")));
    }
    parts
}

/// The invariants that were not checked, in one line.
pub(super) fn skipped(properties: &[PropertyResult], output: &mut Output) -> io::Result<()> {
    let is_skipped = |it: &&PropertyResult| {
        it.kind == PropertyKind::Invariant && it.status == PropertyStatus::NotChecked
    };
    let text = match properties.iter().filter(is_skipped).collect::<Vec<_>>()[..] {
        [] => return Ok(()),
        [only] => format!("{}: {}", only.name, only.reason.as_deref().unwrap_or_default()),
        ref all => format!("{} invariants; --verbose says why", all.len()),
    };
    output.labelled(Tone::Doubtful, "not checked:", &text, INDENT)
}

/// Prints what was not checked. The further lines of a remark are to be copied, so they stay whole.
pub(super) fn unchecked(remarks: &[String], output: &mut Output) -> io::Result<()> {
    for remark in remarks {
        let mut lines = remark.lines();
        output.labelled(
            Tone::Doubtful,
            "not checked:",
            lines.next().unwrap_or_default(),
            INDENT,
        )?;
        lines.try_for_each(|line| output.line(format!("{:INDENT$}{line}", "")))?;
    }
    Ok(())
}

/// The counts and the results of the checks.
pub(super) fn numbers(
    report: &Report,
    properties: &[PropertyResult],
    resolved: &Resolved,
    output: &mut Output,
) -> io::Result<()> {
    let time = if resolved.is_real_time() { "real" } else { "simulated" };
    output.line(format!(
        "  run:      {}, {}, {} s of {time} time",
        plural(grouped(report.events), "event"),
        plural(grouped(report.messages), "message"),
        in_seconds(report.sim_ns, 3)
    ))?;
    let groups = resolved.subject.groups(&resolved.case);
    let of_kind = |kind| properties.iter().filter(move |result| result.kind == kind);
    for (label, status) in
        [("  violated: ", PropertyStatus::Violated), ("  held:     ", PropertyStatus::Held)]
    {
        let results = of_kind(PropertyKind::Invariant).filter(|result| result.status == status);
        let mut names: Vec<String> =
            results.map(|result| groups.with_names(rule_of(result, report)).into()).collect();
        names.sort_unstable();
        if output.screen().is_some() && status == PropertyStatus::Held && NAMED < names.len() {
            names = vec![format!("{} invariants", names.len())];
        }
        wrapped(label, &names, output)?;
    }
    for result in of_kind(PropertyKind::Invariant) {
        if let Some(reason) = why_not_checked(result) {
            let text = format!("{}: {reason}", result.name);
            output.labelled(Tone::Doubtful, "not checked:", &text, INDENT)?;
        } else if let (PropertyStatus::Held, Some(remark)) = (result.status, &result.reason) {
            output.prose(&format!("  note:     {}: {remark}", result.name), INDENT)?;
        }
    }
    for result @ PropertyResult { name, status, .. } in of_kind(PropertyKind::History) {
        let operations = report.stats.get("operations").map_or(0, |it| it.value.unsigned_abs());
        let how = match why_not_checked(result) {
            Some(reason) => format!("not checked whether {name}: {reason}"),
            None if *status == PropertyStatus::Held => name.clone(),
            None => format!("not {name}"),
        };
        let text = format!("  history:  {}, {how}", outcomes(operations, properties));
        output.prose(&text, INDENT)?;
    }
    measurements(report, properties, resolved, output)?;
    goals(report, properties, output)?;
    if output.screen().is_some() {
        return Ok(());
    }
    faults(report, output)?;
    output.line(format!("  digest:   {}", report.digest))
}

/// What the scenario has asked to be measured.
pub(super) fn measurements(
    report: &Report,
    properties: &[PropertyResult],
    resolved: &Resolved,
    output: &mut Output,
) -> io::Result<()> {
    for result in
        properties.iter().filter(|it| it.kind == PropertyKind::NewVersion && !it.counts.is_empty())
    {
        output.prose(&format!("  versions: {}", counts(result)), INDENT)?;
    }
    statistics(report, resolved, output)?;
    let lag = report.stats.get("lag_max").filter(|_| resolved.is_real_time());
    if let Some(lag @ NOTABLE_LAG..) = lag.map(|lag| lag.value / 1_000_000) {
        let text = format!(
            "  behind:   this machine was up to {lag} ms late, so the measured times are unreliable"
        );
        output.line(output.paint(Tone::Doubtful, &text))?;
    }
    Ok(())
}

/// The name of a property. One monitor can check several rules, and the failure names the one that was violated.
fn rule_of<'a>(result: &'a PropertyResult, report: &'a Report) -> &'a str {
    match &report.violation {
        Some(failure)
            if result.status == PropertyStatus::Violated
                && result.reason == Some(failure.facts.join("; ")) =>
        {
            &failure.rule
        }
        _ => &result.name,
    }
}

/// What became of the operations, as in `9 operations completed, 2 refused`. Administrative requests are counted apart.
fn outcomes(mut completed: u64, properties: &[PropertyResult]) -> String {
    let kinds = || properties.iter().filter(|result| result.kind == PropertyKind::Operation);
    let mut parts = vec![];
    for outcome in ["refused", "unanswered"] {
        let count: u64 = kinds().filter_map(|result| result.counts.get(outcome)).sum();
        if count > 0 {
            parts.push(format!(", {count} {outcome}"));
        }
    }
    for PropertyResult { name, counts, .. } in kinds() {
        if let (Some(done), Some(issued)) = (counts.get("completed"), counts.get("issued")) {
            completed = completed.saturating_sub(*done);
            parts.push(format!(", {done} of {issued} `{name}` completed"));
        }
    }
    format!("{completed} operations completed{}", parts.concat())
}

/// What the check of a property has counted, in one line.
pub(super) fn counts(result: &PropertyResult) -> String {
    let counts = result.counts.iter().map(|(name, count)| format!("{name} {}", grouped(*count)));
    counts.collect::<Vec<_>>().join(", ")
}

/// A line for each goal. A screen only counts those that were reached.
fn goals(report: &Report, properties: &[PropertyResult], output: &mut Output) -> io::Result<()> {
    let results = properties.iter().filter(|result| result.kind == PropertyKind::Goal);
    let mut goals: Vec<_> = report.goals.iter().zip(results).collect();
    if let (Some(_), all @ 2..) = (output.screen(), goals.len()) {
        goals.retain(|(_, result)| result.status != PropertyStatus::Held);
        output.line(format!("  goals:    {} of {all} reached", all - goals.len()))?;
    }
    for (goal, result) in goals {
        let reason = result.reason.as_deref().unwrap_or_default();
        let how = match (result.status, goal.reached_at_ns.zip(goal.reached_at_event)) {
            (PropertyStatus::NotChecked, _) => format!("not checked: {reason}"),
            (PropertyStatus::Held, Some((time, event))) => {
                format!("reached at {} (#{event})", orrery_sim::SimTime::from_nanos(time))
            }
            _ => format!("NOT reached: {reason}"),
        };
        output.folded(&format!("  goal:     {}: {how}", goal.name), INDENT)?;
    }
    Ok(())
}

fn faults(report: &Report, output: &mut Output) -> io::Result<()> {
    // Faults that had no effect are listed too, because they may have been meant to have one.
    let struck = report.ledger.iter().filter(|(_, tally)| 0 < tally.planned.max(tally.applied));
    let struck = struck.map(|(name, tally)| {
        format!("{name} {}/{}/{}", tally.planned, tally.applied, tally.effective)
    });
    let mut struck: Vec<String> = struck.collect();
    if let Some(last) = struck.last_mut() {
        last.push_str(" (planned/applied/effective)");
    }
    wrapped("  faults:   ", &struck, output)
}

fn why_not_checked(result: &PropertyResult) -> Option<&str> {
    result.reason.as_deref().filter(|_| result.status == PropertyStatus::NotChecked)
}

/// The statistics that the scenario names.
fn statistics(report: &Report, resolved: &Resolved, output: &mut Output) -> io::Result<()> {
    let known = orrery_search::sweep::Column::all(&resolved.subject, &resolved.case.parameters);
    let shown = |name: &String| {
        let unit = &known.iter().find(|statistic| statistic.name == *name)?.unit;
        let measured = report.stats.get(name)?;
        let value = orrery_scenarios::significant(super::run::in_unit(measured), 3, 0);
        Some(format!("{name} {value} {unit}").trim_end().to_string())
    };
    let Resolved { scenario, subject, case, .. } = resolved;
    let mut names = case.checks.statistics.clone();
    if output.screen().is_some() && !scenario.settings(&[]).is_empty() {
        // These stand beside the settings.
        let numbers = scenario.numbers(subject, case, report);
        names.retain(|name| numbers.iter().all(|number| number.stat != *name));
    }
    let named: Vec<String> = names.iter().filter_map(shown).collect();
    wrapped("  measured: ", &named, output)
}

/// Prints a list after its label, or nothing if it is empty.
pub(super) fn wrapped(label: &str, parts: &[String], output: &mut Output) -> io::Result<()> {
    if parts.is_empty() {
        return Ok(());
    }
    let mut line = String::from(label);
    let width = output.screen().map_or(PAGE.0, |(columns, _)| columns) - 1;
    for (place, part) in parts.iter().enumerate() {
        let comma = if place + 1 < parts.len() { ", " } else { "" };
        if 0 < place && width < line.chars().count() + part.chars().count() {
            output.prose(line.trim_end(), label.len())?;
            line = " ".repeat(label.len());
        }
        line.push_str(part);
        line.push_str(comma);
    }
    output.prose(&line, label.len())
}
