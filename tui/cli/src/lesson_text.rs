//! A lesson as Markdown, for a course page or for reading without a terminal.

use std::fmt::Write as _;

use orrery_explain::events::Row;
use orrery_explain::session::Session;
use orrery_run::text::shell_path;
use orrery_scenarios::lesson::{Answer, Kind, Prepared, Question, Step, Stop, paragraphs};

use super::CliError;

/// The largest number of lines for the events between two steps.
const TOLD: usize = 8;

/// The whole lesson, with folded answers.
pub(super) fn markdown(lesson: &Prepared) -> Result<String, CliError> {
    let mut session = lesson.begin()?;
    session.use_labels(true);
    let told = &lesson.lesson;
    let mut text = format!("# {}\n\n{}\n\n", inline(&told.title), inline(&told.idea));
    let token = &lesson.case.token;
    let _ = writeln!(
        text,
        "About {} minutes. To step through it: `orrery lesson {}`; the run alone: `orrery tui {token}`.",
        told.minutes,
        shell_path(told.name())
    );
    let (mut here, mut drawn) = (0, vec![]);
    for (place, (step, stop)) in told.steps.iter().zip(&lesson.stops).enumerate() {
        // The run is made step by step, so that no curve shows an answer.
        session.advance(stop.event.saturating_sub(session.events()));
        session.seek(stop.event).map_err(|error| CliError::Input(error.to_string()))?;
        let _ = writeln!(text, "\n## {}. {}\n", place + 1, moment(&*session, stop.event));
        happened(&mut text, &*session, here, stop.event);
        write_paragraphs(&mut text, &step.text);
        let figure = session.figure().text(session.curves());
        if !figure.is_empty() && figure != drawn {
            let _ = writeln!(text, "```text\n{}\n```\n", figure.join("\n"));
            drawn = figure;
        }
        session.advance(stop.shown.saturating_sub(session.events()));
        here = stop.shown;
        if let Some(question) = &step.question {
            write_question(&mut text, &*session, (step, stop), question);
        }
    }
    write_task(&mut text, lesson);
    Ok(text)
}

/// The time of an event, and what happens there.
fn moment(session: &dyn Session, event: u64) -> String {
    let Some(row) = session.row(event) else { return String::from("Before the first event") };
    format!("{}: {}", row.time, what(&row))
}

/// The event in a few words, with the names of its notes.
fn what(row: &Row) -> String {
    let node = row.node.map(|node| node.to_string());
    let is_named = |node: &String| row.title.split(' ').any(|word| word == node);
    let node = node.filter(|node| !is_named(node)).map(|node| node + " ").unwrap_or_default();
    let names = row.notes.iter().filter_map(|note| note.text.split(' ').next());
    let mut line = format!("{node}{}", inline(&row.title));
    for name in names {
        line.extend([", `", name, "`"]);
    }
    line
}

/// The landmarks between two events.
fn happened(text: &mut String, session: &dyn Session, from: u64, to: u64) {
    let is_landmark = |event: &u64| {
        let mark = event.checked_sub(1).and_then(|place| session.marks().get(place as usize));
        mark.is_some_and(orrery_explain::events::Mark::is_landmark)
    };
    let events: Vec<u64> = (from + 1..to).filter(is_landmark).collect();
    let older = events.len().saturating_sub(TOLD);
    if 0 < older {
        let _ = writeln!(text, "- ({older} earlier)");
    }
    for event in &events[older..] {
        let _ = writeln!(text, "- {}", moment(session, *event));
    }
    if !events.is_empty() {
        text.push('\n');
    }
}

/// A text of the lesson as Markdown. Text in backquotes becomes code, and everything else is escaped.
fn plain(text: &str) -> String {
    let parts: Vec<&str> = text.split('`').collect();
    let mut written = String::new();
    for (place, part) in parts.iter().enumerate() {
        let is_code = place % 2 == 1 && place + 1 < parts.len();
        if 0 < place {
            written.push_str(if place % 2 == 1 && !is_code { "\\`" } else { "`" });
        }
        let is_markup = |(at, letter): (usize, char)| {
            "\\*_<>[]&#|~".contains(letter) || place + at == 0 && "-+=".contains(letter)
        };
        for (at, letter) in part.char_indices() {
            if !is_code && is_markup((at, letter)) {
                written.push('\\');
            }
            written.push(letter);
        }
    }
    written
}

/// The same on one line.
fn inline(text: &str) -> String {
    plain(&paragraphs(text).join(" "))
}

fn write_paragraphs(text: &mut String, written: &str) {
    for paragraph in paragraphs(written) {
        let _ = writeln!(text, "{}\n", plain(&paragraph));
    }
}

fn write_question(
    text: &mut String,
    session: &dyn Session,
    (_, stop): (&Step, &Stop),
    question: &Question,
) {
    let _ = writeln!(text, "**{}**\n", inline(&question.ask));
    if let Kind::Choice(choices, _) = &question.kind {
        for (place, choice) in choices.iter().enumerate() {
            let _ = writeln!(text, "{}. {}", place + 1, inline(&choice.text));
        }
        text.push('\n');
    }
    text.push_str("<details><summary>Answer</summary>\n\n");
    let right = stop.answer.map(|answer| match (answer, &question.kind) {
        (Answer::Node(node), _) => node.to_string(),
        (Answer::Number(number), _) => number.to_string(),
        (Answer::Choice(place), Kind::Choice(choices, _)) => {
            choices.get(place).map_or_else(String::new, |choice| inline(&choice.text))
        }
        (Answer::Choice(_), _) => String::new(),
    });
    if let Some(right) = right {
        let shows = if stop.shown == stop.event {
            String::new()
        } else {
            format!(" ({})", moment(session, stop.shown))
        };
        let _ = writeln!(text, "**{right}**{shows}\n");
    }
    write_paragraphs(text, &question.why);
    write_source(text, &question.source);
    text.push_str("</details>\n");
}

fn write_source(text: &mut String, source: &str) {
    if !source.is_empty() {
        let _ = writeln!(text, "*{}*\n", inline(source));
    }
}

fn write_task(text: &mut String, lesson: &Prepared) {
    let task = &lesson.lesson.task;
    text.push_str("\n## Now break it yourself\n\n");
    write_paragraphs(text, &task.text);
    let _ = writeln!(
        text,
        "Start with `orrery tui {} --at {}`.\n",
        lesson.case.token,
        lesson.task_start()
    );
    if !task.hints.is_empty() {
        text.push_str("<details><summary>Hints</summary>\n\n");
        for hint in &task.hints {
            let _ = writeln!(text, "- {}", inline(hint));
        }
        text.push_str("\n</details>\n\n");
    }
    let name = shell_path(lesson.lesson.name());
    let _ = writeln!(
        text,
        "`orrery lesson {name} --did TOKEN` says whether a run does it; `w` in the debugger writes what you did and gives the token."
    );
    if !task.why.is_empty() {
        text.push_str("\n<details><summary>What it shows</summary>\n\n");
        write_paragraphs(text, &task.why);
        write_source(text, &task.source);
        text.push_str("</details>\n");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_code_is_markup() {
        assert_eq!(plain("`a_b` <b>*x*</b>"), "`a_b` \\<b\\>\\*x\\*\\</b\\>");
        assert_eq!(plain("- one ` </details>"), "\\- one \\` \\</details\\>");
        assert_eq!(inline("# two\nlines"), "\\# two lines");
    }
}
