//! Reads what released types have no field for.

use orrery_check::Explanation;

use crate::Operation;

/// The node of an operation from Maelstrom's files, which name none. Real nodes count from 1.
pub(crate) const UNKNOWN_NODE: u32 = 0;

impl Operation {
    pub(crate) const fn has_known_node(&self) -> bool {
        self.node != UNKNOWN_NODE
    }

    /// Returns the node that received the request, as messages name it.
    pub(crate) fn server(&self) -> String {
        if self.has_known_node() { format!("n{}", self.node) } else { String::from("a node") }
    }
}

/// Describes an anomaly of transactions. It leaves out the level, which the rule names already, and each `at #17`, which
/// the reader would take for an event.
pub(crate) fn anomaly(explanation: &Explanation) -> String {
    let sentence = explanation.sentence.trim_end_matches('.');
    let mut parts = sentence.split_once(": ").map_or(sentence, |(_, why)| why).split(" at #");
    let first = parts.next().into_iter();
    first.chain(parts.map(|part| part.trim_start_matches(char::is_numeric))).collect()
}
