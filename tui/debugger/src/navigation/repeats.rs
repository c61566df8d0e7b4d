//! Merges landmarks in a row that say the same about different nodes.

use orrery_explain::events::MarkKind;
use orrery_sim::NodeId;
use orrery_sim::text::joined;

use crate::state::model::Model;

/// The most nodes that a merged sentence names.
const NAMED: usize = 6;

impl Model {
    /// The narration of an event. It includes the nodes of which the landmarks directly before it have said the same.
    pub fn sentence(&self, event: u64) -> Option<String> {
        let mut nodes = vec![];
        let mut first = event;
        while let Some(earlier) = self.index().landmark_before(first)
            && self.is_repeated(earlier)
        {
            nodes.extend(self.mark(earlier)?.node);
            first = earlier;
        }
        if nodes.is_empty() {
            return Some(self.row(event)?.narration.join("; "));
        }
        let (node, rest) = self.subject_and_rest(event)?;
        nodes.push(node);
        nodes.sort_unstable();
        nodes.dedup();
        if nodes.len() > NAMED {
            return Some(format!("Each of {} nodes {rest}", nodes.len()));
        }
        Some(format!("Each of {} {rest}", joined(&nodes, "and")))
    }

    /// Whether the next landmark says the same as this one about another node.
    pub(crate) fn is_repeated(&self, event: u64) -> bool {
        let Some(next) = self.index().landmark_after(event) else { return false };
        // The marks decide most cases, and cost less than rows.
        let subjects = self.subject(event).zip(self.subject(next));
        if subjects.is_none_or(|(one, other)| one == other) || self.unscripted_stops().is_some() {
            return false;
        }
        let Some((_, rest)) = self.subject_and_rest(event) else { return false };
        self.subject_and_rest(next).is_some_and(|(_, next_rest)| next_rest == rest)
    }

    /// The node of a narrated event. Only reactions to messages are merged: timers can repeat for ever.
    fn subject(&self, event: u64) -> Option<NodeId> {
        let mark = self.mark(event)?;
        let is_reaction = matches!(mark.kind, MarkKind::Arrive(_) | MarkKind::Synced);
        if is_reaction && mark.is_narrated() && !mark.is_violation() { mark.node } else { None }
    }

    /// Splits a sentence that begins with the node of its event.
    fn subject_and_rest(&self, event: u64) -> Option<(NodeId, String)> {
        let node = self.subject(event)?;
        let sentence = self.row(event)?.narration.join("; ");
        Some((node, sentence.strip_prefix(&format!("{node} "))?.to_string()))
    }
}
