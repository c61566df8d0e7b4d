//! The page of one student, in Markdown.

use orrery_harness::text::{shell_word, shown};

use super::feedback;
use crate::SavedRun;
use crate::grading::Marks;
use crate::grading::marks::{BY_HAND, Cell, Item, Mark, Score};

const ADVICE: &str = "To reproduce a run, use its command in the assignment's folder beside this page. That folder has the code and the tests that were graded.";

pub(super) fn page<'a>(marks: &Marks<'a>, student: &str, row: &[Cell<'a>]) -> String {
    let mut blocks = vec![format!("# Marks of {}", escaped(student))];
    if let Score::Points(total) = marks.total(row) {
        blocks.push(format!("Weighted total: {total} %"));
    }
    blocks.push(ADVICE.into());
    for cell in row {
        let (name, possible) = (&cell.unit.assignment.name, cell.unit.assignment.points());
        let score = marks.score(cell);
        blocks.push(match score {
            Score::Points(points) => format!("## {name}: {points} of {possible} points"),
            Score::Missing => format!("## {name}: nothing handed in"),
            Score::Excused => format!("## {name}: excused"),
            Score::Withheld => format!("## {name}: withheld"),
            Score::NotGraded => format!("## {name}: not graded yet"),
        });
        if score == Score::Withheld {
            blocks.push("Your lecturer has not released this mark.".into());
            continue;
        }
        match cell.graded.map(|graded| marks.mark(graded).ok_or(graded)) {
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
                    blocks.push(overview(&mark));
                }
                if mark.record.refusal.is_none() {
                    blocks.extend(losses(&mark));
                }
            }
        }
    }
    blocks.join("\n\n") + "\n"
}

/// The run whose file comes with the page.
pub(super) fn saved_run<'a>(mark: &Mark<'_>, item: &Item<'a>) -> Option<&'a SavedRun> {
    let outcome = if mark.unit.is_revealed { item.counted() } else { item.public };
    outcome.failure.as_ref()?.saved.as_ref()
}

fn overview(mark: &Mark<'_>) -> String {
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
