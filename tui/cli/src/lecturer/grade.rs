//! `orrery grade`: tests the submissions of a class, and writes the marks.

use std::path::{Path, PathBuf};

use orrery_course::grading::{self, Course, Graded, Grader, Kept, MarkChange, Marks};
use orrery_harness::sim::text::plural;
use serde_json::json;
use unicode_width::UnicodeWidthStr;

use super::args::Grade;
use super::progress::Display;
use crate::output::{Output, Tone};
use crate::{Cli, CliError, Exit, sweep};

pub(super) fn grade(cli: &Cli, arguments: &Grade, output: &mut Output) -> Result<Exit, CliError> {
    if cfg!(windows) {
        return Err(CliError::Input(String::from(
            "Windows cannot isolate submissions: grade on Linux, for example in WSL",
        )));
    }
    let Grade { submissions, out, .. } = arguments;
    let (mut course, shard) =
        (Course::load(&arguments.course)?, sweep::shard(arguments.shard, false)?);
    if let Some(roster) = &arguments.roster {
        course.set_roster(roster);
    }
    if arguments.replace_marks {
        course.replace_marks();
    }
    let all = grading::find(&course, submissions, arguments.assignment.as_deref())?;
    let kept = Kept::read(&course, &all, out)?;
    let entries: Vec<_> =
        all.into_iter().skip(shard.number() as usize - 1).step_by(shard.count() as usize).collect();
    check_isolation(arguments.allow_unisolated)?;
    let grader = Grader::new(&cli.registry, &course, submissions, out)?;
    if arguments.protect_secret {
        grader.check_secrecy()?;
    }

    let progress = Display::new(entries.len() as u64);
    let graded = grader.grade_with_progress(&entries, super::jobs(arguments.jobs), &progress);
    progress.finish();
    let resumed = graded.iter().filter(|submission| submission.is_resumed).count();
    let tested: usize = graded.iter().map(|submission| submission.tested_requirements).sum();
    Output::aside(&format!(
        "submissions: {}, with saved results: {resumed}, requirements tested: {tested}",
        graded.len()
    ));

    let marks = Marks::new(&course, &graded, &kept);
    let alarms = if shard.is_whole() { marks.alarms() } else { Vec::new() };
    let is_as_expected = marks.are_certain() && alarms.is_empty();
    let changes = if shard.is_whole() { marks.changes(out) } else { Vec::new() };
    let mut moved = Vec::new();
    if shard.is_whole() {
        moved = marks.write(out)?;
        if let Err(error) = marks.remember() {
            Output::aside(&format!(
                "warning: {error}. After an import, these marks will look like marks by hand"
            ));
        }
    } else {
        for error in graded.iter().filter_map(Graded::error) {
            Output::complain(&error.to_string());
        }
    }
    if arguments.json {
        let notes = marks.notes(false);
        output.json(&json!({
            "as_expected": is_as_expected, "out": out.display().to_string(),
            "shard": (!shard.is_whole()).then(|| shard.to_string()),
            "submissions": graded.len(), "resumed": resumed, "tested_requirements": tested,
            "moved_aside": moved.iter().map(|place| place.display().to_string()).collect::<Vec<_>>(),
            "changes": changes, "alarms": alarms,
            "students": shard.is_whole().then(|| marks.json()),
            "notes": notes.lines().collect::<Vec<_>>(),
        }))?;
    } else if shard.is_whole() {
        tell(&marks, &changes, &moved, out, output)?;
    } else {
        output.line(format!(
            "shard {shard} is saved in {}: after all shards, run the command without `--shard`",
            out.display()
        ))?;
    }
    Ok(if is_as_expected { Exit::AsExpected } else { Exit::Unknown })
}

fn tell(
    marks: &Marks<'_>,
    changes: &[MarkChange],
    moved: &[PathBuf],
    out: &Path,
    output: &mut Output,
) -> std::io::Result<()> {
    let alarms = marks.alarms();
    for alarm in &alarms {
        output.line(format!("{}\n", output.paint(Tone::Bad, alarm)))?;
    }
    table(&marks.rows(), output)?;
    output.line(format!("\n{}", marks.notes(false)))?;
    if !changes.is_empty() {
        output.line("changed since the last grading:")?;
        for change in changes {
            output.line(format!("  {change}"))?;
        }
        output.line("")?;
    }
    super::tell_moved(moved, output)?;
    let books = ["marks.csv", "marks.xlsx", "canvas.csv", "moodle.csv"];
    let books: Vec<_> = books.into_iter().filter(|name| out.join(name).exists()).collect();
    output.line(format!(
        "wrote into {}: {}, notes.txt, copies.txt, and the pages in students",
        out.display(),
        books.join(", ")
    ))?;
    for (path, entries) in marks.feedback_archives() {
        let (path, files) = (out.join(path), plural(entries as u64, "file"));
        output.line(format!(
            "wrote {}: {files} of feedback, to upload to your platform",
            path.display()
        ))?;
    }
    // The table of a large class pushes the first lines off the screen.
    for headline in alarms.iter().filter_map(|alarm| alarm.lines().next()) {
        output.line(output.paint(Tone::Bad, headline))?;
    }
    Ok(())
}

fn check_isolation(is_waived: bool) -> Result<(), CliError> {
    let gaps = grading::gaps();
    if !gaps.is_empty() && !is_waived {
        return Err(CliError::Input(format!(
            "this system does not isolate\n  {}\nGrade on another system. In a container or virtual machine that holds nothing else, add `--allow-unisolated`",
            gaps.join("\n  ")
        )));
    }
    for gap in gaps {
        Output::aside(&format!("warning: this system does not isolate {gap}"));
    }
    Ok(())
}

/// Aligns the first column to the left, and the others to the right.
fn table(rows: &[Vec<String>], output: &mut Output) -> std::io::Result<()> {
    let width = |column: usize| rows.iter().map(|row| row[column].width()).max().unwrap_or(0);
    let widths: Vec<_> = (0..rows[0].len()).map(width).collect();
    for row in rows {
        let cells = row.iter().enumerate().map(|(column, cell)| {
            let padding = " ".repeat(widths[column] - cell.width());
            if column == 0 { format!("{cell}{padding}") } else { padding + cell }
        });
        output.line(cells.collect::<Vec<_>>().join("  "))?;
    }
    Ok(())
}
