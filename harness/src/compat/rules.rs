//! The released names of renamed rules. Scenarios, lessons and stored files may still have them.

/// Each released name, and the current one.
pub(super) const RENAMED: [(&str, &str); 1] = [("AC5 Log before Send", "Log before Send")];

/// Earlier releases report all failures of a node library's user under this rule, and with this title.
pub(crate) const NODE_PROTOCOL: &str = "Node Protocol";
pub(super) const NODE_PROTOCOL_TITLE: &str = "Node Protocol (docs/reference/node-protocol.md)";
/// The current names of those failures.
pub(super) const LIBRARY_RULES: [&str; 4] =
    ["Handlers Do Not Fail", "Handlers Return", "Valid Replies", "Valid Calls"];

/// Whether two names mean the same rule: they are equal, or one is the released name of the other.
pub fn is_same_rule(one: &str, other: &str) -> bool {
    one == other || is_released_name(one, other) || is_released_name(other, one)
}

fn is_released_name(released: &str, current: &str) -> bool {
    RENAMED.contains(&(released, current))
        || (released == NODE_PROTOCOL && LIBRARY_RULES.contains(&current))
}
