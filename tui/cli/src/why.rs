//! `orrery why`: shows the causes of an event.

use std::collections::BTreeMap;

use orrery_debugger::Place;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::with_node;
use orrery_explain::events::{Row, RowKind};
use orrery_explain::session::{Session, why};
use orrery_run::notation::EffectKind;
use serde_json::json;

use super::args::Why;
use super::output::{Output, Tone};
use super::{Cli, CliError, Exit, export, summary};

/// The longest chain to print completely. Of a longer one, only the beginning and the end are printed.
const TOLD: usize = 40;
/// The length of the chain to an event that the violation rests on.
const LAST: usize = 3;

pub(super) fn why(cli: &Cli, arguments: &Why, output: &mut Output) -> Result<Exit, CliError> {
    let model = Model::new(export::session(cli, &arguments.which)?, Settings::default());
    let model = export::complete(model);
    let has_violation = model.resolve(Place::Violation).is_ok();
    let otherwise = if has_violation { Place::Violation } else { Place::End };
    let place = arguments.event.unwrap_or(otherwise);
    let event =
        model.resolve(place).map_err(|reason| CliError::Input(format!("`{place}`: {reason}")))?;
    let session = model.session();
    let cone = why::cone(session, event);
    let grounds = why::grounds(session, event);
    if arguments.json {
        let (chain, events, faults) = (&cone.chain, &cone.events, &cone.faults);
        let rests_on: Vec<&u64> = grounds.keys().collect();
        let whole = json!({
            "event": event, "chain": chain, "events": events, "faults": faults, "rests_on": rests_on,
        });
        output.json(&whole)?;
        return Ok(Exit::AsExpected);
    }
    summary::heading(session.header(), output)?;
    if cone.chain.is_empty() {
        output.line(format!("\nEvent {event}: the start, which has no cause."))?;
        return Ok(Exit::AsExpected);
    }
    let title = output.paint(Tone::Strong, &format!("What brought event {event} about"));
    output.line(format!("\n{title}"))?;
    tell_chain(session, &cone.chain, output)?;
    for (number, fact) in grounds {
        let fact = session.groups().with_names(fact);
        let title = format!("The violation rests on event {number}");
        output.line(format!("\n{}: {fact}", output.paint(Tone::Strong, &title)))?;
        let chain = why::cone(session, number).chain;
        tell_chain(session, &chain[chain.len().saturating_sub(LAST)..], output)?;
    }
    let all = cone.events.len();
    let nodes = summary::counted(nodes(session, &cone) as u64, "node");
    output.line(format!(
        "\nIn all, {all} of the {event} events can have influenced event {event}, on {nodes}."
    ))?;
    if !cone.faults.is_empty() {
        output.line("Faults among them:")?;
        for number in &cone.faults {
            tell(session, *number, output)?;
        }
    }
    Ok(Exit::AsExpected)
}

/// Prints a chain of causes, and counts what it leaves out.
fn tell_chain(session: &dyn Session, chain: &[u64], output: &mut Output) -> Result<(), CliError> {
    let rows: Vec<_> = chain.iter().filter_map(|event| session.row(*event)).collect();
    let is_last = |row: &Row| chain.last() == Some(&row.number);
    let rows: Vec<_> = rows.iter().filter(|row| is_last(row) || !is_bare_sync(row)).collect();

    // Of repeated rounds, the first and the last are enough.
    let mut rounds: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (place, row) in rows.iter().enumerate() {
        // The title of a request has its id and its key.
        let kind = if matches!(row.kind, RowKind::Ask { .. }) { "request" } else { &row.title };
        rounds.entry((row.node, kind, &row.new_role)).or_default().push(place);
    }
    let mut places = vec![];
    for alike in rounds.into_values() {
        match alike[..] {
            [first, _, _, .., last] => places.extend([first, last]),
            _ => places.extend(alike),
        }
    }
    places.sort_unstable();
    if places.len() > TOLD {
        places.drain(TOLD / 2..places.len() - TOLD / 2);
    }

    let mut next = 0;
    for place in &places {
        if *place > next {
            output.line(format!("      ... {} more ...", place - next))?;
        }
        tell(session, rows[*place].number, output)?;
        next = place + 1;
    }
    if places.len() < chain.len() {
        let all = chain.len();
        let left_out = all - places.len();
        output.line(format!(
            "  Left out: {left_out} of {all} events. `--json` lists the whole chain."
        ))?;
    }
    Ok(())
}

/// Whether a sync has only released messages.
fn is_bare_sync(row: &Row) -> bool {
    row.kind == RowKind::Synced
        && row.notes.is_empty()
        && row.new_role.is_none()
        && row.effects_of(EffectKind::Answer).next().is_none()
}

fn nodes(session: &dyn Session, cone: &why::Cone) -> usize {
    let node = |event: &u64| session.marks().get(*event as usize - 1)?.node;
    let nodes: std::collections::BTreeSet<_> = cone.events.iter().filter_map(node).collect();
    nodes.len()
}

fn tell(session: &dyn Session, event: u64, output: &mut Output) -> Result<(), CliError> {
    let Some(row) = session.row(event) else { return Ok(()) };
    let Row { number, time, node, title, payload, notes, violation, .. } = &*row;
    let title = match payload {
        Some(payload) if payload.starts_with(title) => payload.clone(),
        Some(payload) if !title.contains(payload) => format!("{title} {payload}"),
        _ => row.title_with_sides(),
    };
    let is_named = matches!(row.kind, RowKind::Fault { .. });
    let node = node.filter(|_| !is_named).map(|node| format!("{node} ")).unwrap_or_default();
    let has_sides = matches!(&row.kind, RowKind::Fault { pairs, .. } if !pairs.is_empty());
    let title = if has_sides { title } else { with_node(&(node + &title), row.node) };
    let groups = session.groups();
    output.line(format!("  {number:>6} {time} {}", groups.with_names(&title)))?;
    for note in notes {
        output.line(format!("           {}", groups.with_names(&note.text)))?;
    }
    if let Some(rule) = violation {
        output.line(format!("           {}", output.paint(Tone::Bad, &rule.to_string())))?;
    }
    Ok(())
}
