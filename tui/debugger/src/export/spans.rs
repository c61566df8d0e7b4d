//! Time spans: the roles, outages and pauses of nodes, and the operations of clients.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use orrery_explain::events::{FaultWord, MarkKind, OperationView, RowKind};
use orrery_explain::session::{Session, SessionError};
use orrery_sim::plan::NodeChange;
use orrery_sim::{NodeId, SimTime};

/// The state of a node during a span.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Being {
    /// It has this role.
    Role(String),
    /// It is down.
    Down,
    /// It is paused.
    Paused,
}

/// An event and when it was. Of events at the same time, the number says which came first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Moment {
    pub(super) event: u64,
    pub(super) time: SimTime,
}

/// A time span in which a node's state does not change. If it continues after the last event, it ends at the number
/// after that.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Span {
    pub(super) node: NodeId,
    pub(super) being: Being,
    pub(super) from: Moment,
    pub(super) to: Moment,
}

/// The spans of all nodes, by their beginning. What nodes were before the first event is looked up there.
pub(super) fn spans(
    session: &mut dyn Session,
    range: RangeInclusive<u64>,
) -> Result<Vec<Span>, SessionError> {
    session.seek(range.start().saturating_sub(1))?;
    let start = Moment { event: session.view().event, time: session.view().time };
    let mut now: BTreeMap<NodeId, (Option<Being>, String, Moment)> = BTreeMap::new();
    for node in &session.view().nodes {
        let being = if !node.is_up {
            // Before its first event a node is not down: it has not started.
            (0 < session.view().event).then_some(Being::Down)
        } else if node.is_paused {
            Some(Being::Paused)
        } else {
            Some(Being::Role(node.role.clone()))
        };
        now.insert(node.id, (being, node.role.clone(), start));
    }
    let (mut spans, mut end) = (Vec::new(), start);
    let session = &*session;
    for event in range {
        let Some(mark) = session.mark_of(event) else { continue };
        let here = Moment { event, time: mark.time };
        end = Moment { event: event + 1, ..here };
        // Describing an event takes far longer than making it, and few events change a span.
        if !mark.has_new_role() && !matches!(mark.kind, MarkKind::Fault(_)) {
            continue;
        }
        let Some(row) = session.row(event) else { continue };
        let Some(node) = row.node else { continue };
        let Some((being, role, since)) = now.get_mut(&node) else { continue };
        if let Some(new) = &row.new_role {
            role.clone_from(new);
        }
        let next = match &row.kind {
            RowKind::Fault { word, .. } => match FaultWord::of(word).change() {
                NodeChange::Down => Some(Being::Down),
                NodeChange::Paused => Some(Being::Paused),
                NodeChange::Up => Some(Being::Role(role.clone())),
                NodeChange::Nothing => None,
            },
            _ => row.new_role.as_ref().map(|_| Being::Role(role.clone())),
        };
        if let Some(next) = next.filter(|next| Some(next) != being.as_ref()) {
            let before = being.replace(next);
            let from = std::mem::replace(since, here);
            spans.extend(before.map(|being| Span { node, being, from, to: here }));
        }
    }
    for (node, (being, _, from)) in now {
        spans.extend(being.map(|being| Span { node, being, from, to: end }));
    }
    spans.sort_by_key(|span| (span.from, span.node));
    Ok(spans)
}

/// A view shows at least this many operations, and at most this many more begin between two views.
const BETWEEN_LOOKS: usize = 32;

/// The operations of clients that were open at some time in the range, by their invocation, as they were at its end.
pub(super) fn operations(
    session: &mut dyn Session,
    range: RangeInclusive<u64>,
) -> Result<Vec<OperationView>, SessionError> {
    let is_request =
        |event: &u64| session.mark_of(*event).is_some_and(|mark| mark.kind == MarkKind::Ask);
    let looks: Vec<u64> = range.clone().filter(is_request).skip(1).step_by(BETWEEN_LOOKS).collect();
    let mut found: BTreeMap<(u64, String), OperationView> = BTreeMap::new();
    for event in looks.into_iter().chain([*range.end()]) {
        session.seek(event)?;
        for operation in &session.view().operations {
            let is_over = operation.ended_at.is_some_and(|ended| ended < *range.start());
            if !is_over {
                found.insert((operation.invoked_at, operation.id.clone()), operation.clone());
            }
        }
    }
    Ok(found.into_values().collect())
}
