//! Turns the text of a recorded event back into the data of a [`Row`]. Only this module parses that text.
//!
//! It must understand the text of every release. `events/recorded_text.rs` writes today's.

use orrery_run::notation::{EffectKind, EffectRow};
use orrery_run::verdict::{FailureTitle, GOAL_NOT_REACHED};
use orrery_sim::plan::ActionKind;

use crate::events::fault::{Fault, FaultKind, Lasting, Links};
use crate::events::recorded_text::{TIMER, UNCHANGED};
use crate::events::row::{Row, RowKind};

/// The timer that fires in an event with this kind and title: `Election` for `timer Election`.
pub(super) fn timer(kind: &RowKind, title: &str) -> Option<String> {
    if *kind == RowKind::Timer { title.strip_prefix(TIMER).map(String::from) } else { None }
}

/// The effect that a recording has stored as this line.
pub(super) fn effect(line: String) -> EffectRow {
    for kind in [EffectKind::Send, EffectKind::Answer, EffectKind::Print] {
        if let Some(detail) = line.strip_prefix(kind.prefix()) {
            return kind.with(detail);
        }
    }
    EffectKind::Other.with(line)
}

/// Reads `Election Safety (Raft, figure 3)`, or `goal not reached: a leader`.
pub(super) fn failure_title(title: &str) -> FailureTitle {
    if let Some(goal) = title.strip_prefix(GOAL_NOT_REACHED) {
        return FailureTitle { rule: goal.into(), source: None, is_goal: true };
    }
    match split_at_last_brackets(title) {
        Some((rule, source)) => {
            FailureTitle { rule: rule.into(), source: Some(source.into()), is_goal: false }
        }
        None => FailureTitle { rule: title.into(), source: None, is_goal: false },
    }
}

/// Splits `a (b) (c (d))` into `a (b)` and `c (d)`. Both a rule and its source may have brackets of their own.
fn split_at_last_brackets(text: &str) -> Option<(&str, &str)> {
    let text = text.strip_suffix(')')?;
    let mut splits = text.rmatch_indices(" (").map(|(at, _)| (&text[..at], &text[at + 2..]));
    splits.find(|(_, inner)| inner.matches('(').count() == inner.matches(')').count())
}

/// The fault of a recorded row, among so many nodes. A recording has only the text, and no distributions or roles.
pub fn recorded_fault(row: &Row, nodes: u32) -> Option<Fault> {
    let RowKind::Fault { word, pairs } = &row.kind else { return None };
    // The title ends with the details, as in `clock_rate n2 (500 ppb, 1 timers moved)`.
    let detail = row.title.split_once(" (").and_then(|(_, rest)| rest.strip_suffix(')'));
    if detail == Some(UNCHANGED) {
        return None;
    }
    let kind = match ActionKind::of_word(word)? {
        ActionKind::Crash => FaultKind::Crash,
        ActionKind::Restart => FaultKind::Restart,
        ActionKind::Pause => FaultKind::Pause,
        ActionKind::Resume => FaultKind::Resume,
        ActionKind::Wipe => FaultKind::Wipe,
        ActionKind::Calm => FaultKind::Calm,
        ActionKind::ClockRate => FaultKind::ClockRate(detail?.split_once(" ppb")?.0.parse().ok()?),
        ActionKind::Cut | ActionKind::Flap => FaultKind::Cut(Links::of(pairs, nodes)?),
        ActionKind::Heal if !pairs.is_empty() => {
            FaultKind::Heal { ended: vec![Lasting::Partition], rest: None }
        }
        _ => return None,
    };
    // An action that has found no node waits for one.
    if kind.is_of_node() && row.node.is_none() {
        return None;
    }
    Some(Fault::new(kind, row.node))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_title_is_read_as_its_rule_and_is_written_as_it_was() {
        for (text, rule) in [
            ("Election Safety (Raft, figure 3)", "Election Safety"),
            ("convergence (members) (the scenario)", "convergence (members)"),
            ("Agreement (Lamport (1998), section 2)", "Agreement"),
            ("goal not reached: a leader (of n1)", "a leader (of n1)"),
            ("Validity (step 2))", "Validity (step 2))"),
        ] {
            let title = failure_title(text);
            assert_eq!(title.rule, rule);
            assert_eq!(title.to_string(), text);
        }
    }
}
