//! Recordings of the release 4f7eff06 show a restart count of `commit` as a posting to an account that no bank has.
//! Older recordings may also have the released name of a renamed rule, or the plural in "1 events waited".

use serde_json::Value as Json;

use super::rules::{LIBRARY_RULES, NODE_PROTOCOL_TITLE, RENAMED};

/// The start of such a posting, and whether it refuses the work.
const POSTINGS: [(&str, bool); 2] = [
    ("Posting { account: 4294967295, amount: ", false),
    ("Posting { account: 4294967294, amount: ", true),
];

/// Whether a recorded line describes the same event as a line of this release.
pub fn is_same_event(recorded: &Json, now: &Json) -> bool {
    if recorded == now {
        return true;
    }
    let recorded = &with_singular(with_current_rule(recorded, now));
    let text = now.to_string();
    if text.contains(r#""restarts""#) || text.contains(r#""is_refused""#) {
        return with_restarts(without_queues(recorded)) == without_queues(now);
    }
    with_restarts(recorded.to_string()) == text
}

/// Releases before 0.1.6 wrote the plural, in the titles of `resume` and `slow`.
fn with_singular(mut line: Json) -> Json {
    if let Some(Json::String(title)) = line.get_mut("event") {
        for before in ["(", ", "] {
            *title = title
                .replace(&format!("{before}1 events waited)"), &format!("{before}1 event waited)"));
        }
    }
    line
}

/// The line with the current name of the rule that its event violates.
fn with_current_rule(line: &Json, now: &Json) -> Json {
    let mut line = line.clone();
    if let Some(Json::String(title)) = line.get_mut("violation") {
        for (released, current) in RENAMED {
            *title = title.replace(released, current);
        }
        let current = now["violation"].as_str().unwrap_or_default();
        if title == NODE_PROTOCOL_TITLE && LIBRARY_RULES.iter().any(|it| current.starts_with(it)) {
            *title = current.into();
        }
    }
    line
}

/// Replaces each such posting in the text of a message by the fields that it stands for.
fn with_restarts(mut line: String) -> String {
    for (posting, is_refused) in POSTINGS {
        while let Some((before, rest)) = line.split_once(posting)
            && let Some((count, after)) = rest.split_once(" }]")
        {
            let is_reply = before.rfind("Work {") < before.rfind("Worked {");
            let refusal =
                if is_reply { format!(", is_refused: {is_refused}") } else { String::new() };
            line = format!("{}], restarts: {count}{refusal}{after}", before.trim_end_matches(", "));
        }
    }
    line
}

/// The line without the patches of the messages between two roles of one node. Such a patch cannot be converted without
/// the state before it. The effects of these messages are still compared.
fn without_queues(line: &Json) -> String {
    let mut line = line.clone();
    for node in line.pointer_mut("/change/nodes").and_then(Json::as_array_mut).into_iter().flatten()
    {
        if let Some(Json::Array(patches)) = node.pointer_mut("/state/patch") {
            patches.retain(|patch| patch[0][0] != "desk" || patch[0][1] != "waiting");
        }
    }
    line.to_string()
}
