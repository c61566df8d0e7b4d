//! The earlier names of renamed rules. The readers of scenarios, lessons, saved failures and sweep files replace them.

/// Each earlier name, and the current one.
const RENAMED: [(&str, &str); 1] = [("AC5 Log before Send", "Log before Send")];

/// Today's name of the rule that a stored file calls `name`.
pub fn current_rule_name(name: &str) -> &str {
    let renamed = RENAMED.iter().find(|(earlier, _)| *earlier == name);
    renamed.map_or(name, |(_, current)| current)
}
