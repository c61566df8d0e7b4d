//! The feedback for a student on one requirement, as plain text.

use orrery_run::text::{shell_word, shown};

use crate::grading::Graded;
use crate::grading::marks::{Item, Mark};
use crate::{Error, Outcome, Verdict};

/// The longest story that is quoted in full.
const STORY: usize = 30;

/// Explains the points that count. Text from a hidden run is shown only if `is_revealed`, because a node can print what
/// it saw.
pub(super) fn of_item(mark: &Mark<'_>, item: &Item<'_>, is_revealed: bool) -> String {
    let public = || of_public(mark, item);
    let hidden_tests = mark.hidden_tests();
    match (item.hidden_loss(), item.hidden) {
        (Some(hidden), _) if is_revealed => {
            let text = of_outcome(mark, hidden, true);
            format!(
                "The public seeds earn {} points. With {hidden_tests}:\n{text}",
                item.public.points
            )
        }
        (Some(hidden), _) if mark.record.reached_limit.is_some() && hidden.counts.runs == 0 => {
            format!(
                "The submission used up its time limit before the {hidden_tests} were done. With public seeds:\n{}",
                public()
            )
        }
        (Some(_), _) => format!(
            "Points were lost with {hidden_tests}, which your lecturer reveals later. With public seeds:\n{}",
            public()
        ),
        (None, Some(hidden)) if is_revealed => format!("{}\nhidden: {}", public(), hidden.counts),
        (None, _) => public(),
    }
}

/// Why a submission is not graded. Other errors may name other students, or files of the lecturer.
pub(super) fn of_no_mark(graded: &Graded<'_>) -> String {
    match graded.error() {
        Some(Error::Submission(why)) => shown(why).into(),
        _ => String::from("the submission could not be tested. Ask your lecturer."),
    }
}

pub(super) fn of_public(mark: &Mark<'_>, item: &Item<'_>) -> String {
    of_outcome(mark, item.public, false)
}

fn of_outcome(mark: &Mark<'_>, outcome: &Outcome, is_hidden: bool) -> String {
    let all = &mark.record.public.requirements;
    if let Some(refusal) = &mark.record.refusal {
        return shown(refusal).into();
    }
    let mut lines = Vec::new();
    if let Some(failure) = &outcome.failure {
        lines.push(failure.sentence.clone());
        lines.extend(failure.facts.iter().map(|fact| format!("  {fact}")));
        // The first line can be the setting.
        let (first, rest) = failure.story.split_at(failure.story.len().min(1));
        let skipped = failure.story.len().saturating_sub(STORY);
        let gap = (0 < skipped).then(|| format!("({skipped} earlier lines are left out)"));
        lines.extend(
            first.iter().chain(&gap).chain(&rest[skipped..]).map(|line| format!("  {line}")),
        );
    }
    lines.extend(outcome.next.clone());
    if let Some(failure) = cause(mark, outcome, all).and_then(|cause| cause.failure.as_ref()) {
        let at = if failure.rule.is_some() { " --at violation" } else { "" };
        lines.push(match &failure.token {
            Some(token) => format!("reproduce it: orrery tui {}{at}", shell_word(token)),
            None => match &failure.saved {
                Some(run) if is_hidden => {
                    format!("reproduce it: orrery tui {}{at}", shell_word(&run.token))
                }
                _ => String::from("reproduce it: orrery test --all"),
            },
        });
    }
    if 0 < outcome.counts.runs {
        lines.push(format!("tried: {}", outcome.counts));
    }
    shown(&lines.join("\n")).into()
}

/// The outcome itself if it has a failure, or else the failed requirement that it needs.
fn cause<'a>(mark: &Mark<'_>, outcome: &'a Outcome, all: &'a [Outcome]) -> Option<&'a Outcome> {
    if outcome.failure.is_some() {
        return Some(outcome);
    }
    let needs = &mark.unit.assignment.requirement(&outcome.name).ok()?.needs;
    let unmet =
        all.iter().find(|other| other.verdict != Verdict::Pass && needs.contains(&other.name))?;
    cause(mark, unmet, all)
}
