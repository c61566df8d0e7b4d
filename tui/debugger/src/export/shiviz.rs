//! A log for `ShiViz`: each event with its host and its vector clock (Fidge 1988; Mattern 1989).
//!
//! The page parses it with its default expression: a line with the event, then one with the host and its clock. The
//! hosts are the nodes, and a client's operation is an event of the node that it contacts. Events without a node, such
//! as a partition, are left out.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::RangeInclusive;

use orrery_explain::events::RowKind;
use orrery_explain::session::Session;
use orrery_sim::NodeId;
use orrery_sim::step::Arrival;
use serde_json::{Map, Value as Json};

type Clock = BTreeMap<NodeId, u64>;

pub(super) fn export(
    session: &dyn Session,
    range: RangeInclusive<u64>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let mut clocks: BTreeMap<NodeId, Clock> = BTreeMap::new();
    // For each event that sent a message: the sender's clock at that time.
    let mut at: BTreeMap<u64, Clock> = BTreeMap::new();
    for row in super::rows(session, range) {
        let Some(node) = row.node.filter(|_| is_local(&row.kind)) else { continue };
        let clock = clocks.entry(node).or_default();
        if let RowKind::Arrive { sent_at, .. } = &row.kind {
            for (other, count) in at.get(sent_at).into_iter().flatten() {
                let known = clock.entry(*other).or_default();
                *known = (*known).max(*count);
            }
        }
        *clock.entry(node).or_default() += 1;
        if !row.sent.is_empty() {
            at.insert(row.number, clock.clone());
        }
        let entries = clock.iter().map(|(node, count)| (node.to_string(), Json::from(*count)));
        let clock = Json::Object(entries.collect::<Map<_, _>>());
        let payload = row.payload.as_deref().map(|payload| format!(" {payload}"));
        let event = format!("{} {}{}", row.time, row.title, payload.unwrap_or_default());
        writeln!(out, "{}\n{node} {clock}", event.replace(super::is_control, " "))?;
    }
    Ok(())
}

/// Whether the node itself takes part. An undelivered message is not an event of its receiver.
const fn is_local(kind: &RowKind) -> bool {
    match kind {
        RowKind::Arrive { fate, .. } => matches!(fate, Arrival::Handled),
        RowKind::Start
        | RowKind::Timer
        | RowKind::Synced
        | RowKind::Ask { .. }
        | RowKind::GiveUp { .. }
        | RowKind::Fault { .. }
        | RowKind::Panic => true,
    }
}
