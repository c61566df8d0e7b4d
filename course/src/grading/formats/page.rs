//! The page of one student, in Markdown.

use orrery_run::text::{shell_word, shown};

use super::feedback;
use super::overview::{Overview, Row};
use crate::SavedRun;
use crate::grading::marks::{BY_HAND, Cell, Item, Mark, Score};
use crate::grading::{Marks, Unit};

const IN_FOLDER: &str = "If a test has failed, the assignment's folder beside this page has the code and the tests that were graded. To reproduce a run, use its command in that folder.";
const IN_WORKING_FOLDER: &str = "To reproduce a run, go to your working folder, with the code that you handed in. `orrery test --all` writes the files of the failing runs there. Then use the run's command.";

/// The page with all assignments.
pub(super) fn page(overview: &Overview<'_>, row: &Row) -> String {
    let mut blocks = vec![format!("# Marks of {}", escaped(&row.student.name))];
    if let Score::Points(total) = overview.total(row) {
        blocks.push(format!("Weighted total: {total} %"));
    }
    blocks.push(IN_FOLDER.into());
    blocks.extend(row.cells.iter().map(|cell| cell.section.clone()));
    blocks.join("\n\n") + "\n"
}

/// The page of one assignment, for a student who gets no other file.
pub(super) fn single_page<'a>(marks: &Marks<'a>, cell: &Cell<'a>) -> String {
    let section = section(marks, cell);
    let mark = cell.graded.and_then(|graded| marks.mark(graded));
    if mark.is_some_and(|mark| mark.items.iter().any(|item| item.counted().failure.is_some())) {
        return format!("{section}\n\n{IN_WORKING_FOLDER}\n");
    }
    section + "\n"
}

pub(super) fn heading(unit: &Unit, score: Score) -> String {
    let (name, possible) = (&unit.assignment.name, unit.assignment.points());
    match score {
        Score::Points(points) => format!("## {name}: {points} of {possible} points"),
        Score::Missing => format!("## {name}: nothing handed in"),
        Score::Excused => format!("## {name}: excused"),
        Score::Withheld => format!("## {name}: withheld"),
        Score::NotGraded => format!("## {name}: not graded yet"),
    }
}

/// What a page says about one assignment.
pub(super) fn section<'a>(marks: &Marks<'a>, cell: &Cell<'a>) -> String {
    let score = marks.score(cell);
    let mut blocks = vec![heading(cell.unit, score)];
    match cell.graded.map(|graded| marks.mark(graded).ok_or(graded)) {
        _ if score == Score::Withheld => {
            blocks.push("Your lecturer has not released this mark.".into());
        }
        None => {}
        Some(Err(graded)) => blocks.push(verbatim(&feedback::of_no_mark(graded))),
        Some(Ok(mark)) => {
            if cell.decision().is_some() && score != Score::Points(mark.points) {
                blocks.push(format!(
                    "Your lecturer has decided this. The tests give {} points.",
                    mark.points
                ));
            }
            blocks.extend(mark.remarks.iter().map(|remark| verbatim(remark)));
            if mark.record.refusal.is_none() || !mark.manual.is_empty() {
                blocks.push(requirements(&mark));
            }
            if mark.record.refusal.is_none() {
                blocks.extend(losses(&mark));
            }
        }
    }
    blocks.join("\n\n")
}

/// The run whose file comes with the page.
pub(super) fn saved_run<'a>(mark: &Mark<'_>, item: &Item<'a>) -> Option<&'a SavedRun> {
    let outcome = if mark.unit.is_revealed { item.counted() } else { item.public };
    outcome.failure.as_ref()?.saved.as_ref()
}

fn requirements(mark: &Mark<'_>) -> String {
    let mut rows = vec![String::from(
        "| requirement | points | verdict | public test | hidden seeds |\n|---|---|---|---|---|",
    )];
    for item in &mark.items {
        let (counted, hidden) =
            (item.counted(), item.hidden.map_or(0, |outcome| outcome.counts.seeds));
        rows.push(format!(
            "| {} | {} of {} | {} | {} | {hidden} |",
            counted.name,
            item.points(),
            counted.possible,
            item.verdict(),
            item.public.counts
        ));
    }
    for (requirement, points) in &mark.manual {
        let points = points.map_or_else(|| "?".into(), |points| points.to_string());
        rows.push(format!(
            "| {} | {points} of {} | {BY_HAND} | | |",
            requirement.name, requirement.points
        ));
    }
    rows.join("\n")
}

fn losses(mark: &Mark<'_>) -> Vec<String> {
    let mut blocks = Vec::new();
    for item in mark.items.iter().filter(|item| item.counted().points < item.public.possible) {
        blocks.push(format!("### {}: {}", item.public.name, item.public.title));
        blocks.push(verbatim(&feedback::of_item(mark, item, mark.unit.is_revealed)));
        if let Some(run) = saved_run(mark, item) {
            blocks.push("The trace is that of the smallest failing run:".into());
            blocks.push(verbatim(&format!("orrery tui {} --at violation", shell_word(&run.token))));
        }
    }
    blocks
}

/// An indented code block. Unlike a fenced one, it cannot be closed by the text inside.
fn verbatim(text: &str) -> String {
    format!("    {}", shown(text).replace('\n', "\n    "))
}

fn escaped(text: &str) -> String {
    let escape = |letter| "\\`*_[]<>&#!~$".contains(letter).then_some('\\');
    text.chars().flat_map(|letter| escape(letter).into_iter().chain([letter])).collect()
}
