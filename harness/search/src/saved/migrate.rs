//! Reads the names of rules in the table `[saved]` of an earlier release.

use serde::{Deserialize, Deserializer};

use orrery_run::verdict::current_rule_name;

pub(super) fn rule<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Ok(current_rule_name(&String::deserialize(from)?).into())
}

pub(super) fn optional_rule<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<Option<String>, D::Error> {
    rule(from).map(Some)
}
