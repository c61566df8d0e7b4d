//! The monitor that watches programs. It reports the failures of a node library's user under rules of their own.

/// The name of the monitor, and of its rule for programs without a library.
pub(crate) const NODE_PROTOCOL: &str = "Node Protocol";
/// Its rules for the user of a library.
const LIBRARY_RULES: [&str; 4] =
    ["Handlers Do Not Fail", "Handlers Return", "Valid Replies", "Valid Calls"];

/// Whether two names mean the same rule: they are equal, or one is "Node Protocol" and the other one of its rules.
pub fn is_same_rule(one: &str, other: &str) -> bool {
    let has = |monitor, rule| monitor == NODE_PROTOCOL && LIBRARY_RULES.contains(&rule);
    one == other || has(one, other) || has(other, one)
}
