//! For each planted bug of Raft, the forms of Paxos, atomic commit and gossip: a run in which users notice it.
//!
//! The token of a bug names the run that catches it first, and that run often stops at an inner invariant. The runs here go on until a
//! client could see the harm. `tui/tests/harms.rs` runs each of them.

mod runs;

use orrery_run::text::shell_word;
use orrery_sim::Bug;
use serde::Serialize;

use super::token_of;
use crate::environment;

/// What a planted bug does to the users of its protocol.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum KnownHarm {
    /// The run of `command` shows `harm`, and so fails by the rule or goal `violates`.
    Run { harm: &'static str, violates: &'static str, command: String },
    /// The bug breaks no promise to them.
    Harmless { reason: &'static str },
}

/// The harm of a built-in bug, if it is listed.
pub(crate) fn of(bug: &Bug) -> Option<KnownHarm> {
    // A user's own bug may have the id of a built-in one, but it does not have its token.
    token_of(bug)?;
    if let Some((_, reason)) = runs::HARMLESS.iter().find(|(id, _)| *id == bug.id) {
        return Some(KnownHarm::Harmless { reason });
    }
    let run = runs::RUNS.iter().find(|run| run.bug == bug.id)?;
    let mut command = format!("{} run {} --bug {}", environment::command(), run.arguments, bug.id);
    if !run.ignored.is_empty() {
        command = format!("{command} {}", ignoring(run.ignored));
    }
    Some(KnownHarm::Run { harm: run.harm.words, violates: run.harm.violates, command })
}

/// The option that lets a run go on after it has violated these rules.
pub(crate) fn ignoring(rules: &[impl AsRef<str>]) -> String {
    let list: serde_json::Value = rules.iter().map(AsRef::as_ref).collect();
    format!("--set {}", shell_word(&format!("check.ignore={list}")))
}
