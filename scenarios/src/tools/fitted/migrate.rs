//! A failure that was saved without its events. The story in its file still shows whether the run has changed.

use orrery_explain::trace::event_line;
use orrery_harness::Subject;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::Verdict;
use orrery_search::saved::Fit;

/// [`StoryDiffers`](Fit::StoryDiffers) if the run of `case` passes, but an event of the story in `about` has another time, or
/// brings another kind of message.
pub(super) fn fit_of_story(
    about: &str,
    subject: &Subject,
    case: &Case,
) -> Result<Option<Fit>, CaseError> {
    let told: Vec<_> = about.lines().filter_map(stamp).collect();
    if told.is_empty() {
        return Ok(None);
    }
    let mut session = subject.open(case)?;
    session.use_labels(true);
    let differs = |(time, event, text): &&(&str, u64, &str)| {
        session.row(*event).is_none_or(|row| {
            !is_same_time(time, &row.time.to_string()) || is_other_message(text, &event_line(&row))
        })
    };
    let first = told.iter().find(differs).filter(|_| session.report().verdict == Verdict::Pass);
    Ok(first.map(|(time, event, _)| {
        Fit::StoryDiffers(format!("event {event} at {time} is not the one that `about` tells"))
    }))
}

/// The time, the event and the text of a line such as `0.152s  #17  n1 -> n2 Vote`.
fn stamp(line: &str) -> Option<(&str, u64, &str)> {
    let (time, rest) = line.trim().split_once(" #")?;
    let time = time.trim_end();
    let (event, text) = rest.split_once(' ')?;
    time.parse::<orrery_sim::Duration>().ok()?;
    Some((time, event.parse().ok()?, text.trim_start()))
}

/// A trace can leave out the last digits of a time.
fn is_same_time(told: &str, actual: &str) -> bool {
    actual.starts_with(told.trim_end_matches('s'))
}

/// Whether `told` is about a message, and `actual` is not about that one. One line of a trace can have several receivers.
fn is_other_message(told: &str, actual: &str) -> bool {
    let Some((told_sender, told_words)) = message(told) else { return false };
    let Some((sender, words)) = message(actual) else { return true };
    let mut receiver_and_kind = words.iter().take(2);
    sender != told_sender || receiver_and_kind.any(|word| !told_words.contains(word))
}

/// The sender of a message, and the words after the arrow. Two spaces separate these from its effects.
fn message(text: &str) -> Option<(&str, Vec<&str>)> {
    let (sender, rest) = text.split("  ").next()?.split_once(" -> ")?;
    if sender.contains(' ') {
        return None;
    }
    let words = rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    Some((sender, words.collect()))
}
