//! Brings an earlier release's result of grading up to date.

use serde_json::{Map, Value as Json};

/// Up to release 0.1.2, only a sentence among the `gaps` told that reads were not restricted.
pub(super) fn record(saved: &mut Map<String, Json>) {
    let Some(gaps) = saved.get("gaps").and_then(Json::as_array) else { return };
    let restricts_reads = !gaps.iter().filter_map(Json::as_str).any(|gap| gap.starts_with("reads"));
    saved.entry("restricts_reads").or_insert(restricts_reads.into());
}
