//! Notices when a whole class fails. The cause is then more likely the assignment or the machine than the students.

use std::collections::BTreeMap;

use super::formats::brief;
use super::record::Record;
use super::{Graded, Marks, Unit};
use crate::build::{INSTEAD, is_error};
use crate::{Failure, Mishap};

impl Record {
    fn failures(&self) -> impl Iterator<Item = &Failure> {
        self.public.requirements.iter().filter_map(|outcome| outcome.failure.as_ref())
    }

    /// Whether the program was not built, or ended with an error in every test.
    pub(super) fn never_starts(&self, is_server: bool) -> bool {
        let has_ended = |failure: &Failure| match failure.mishap {
            Some(mishap) => mishap == Mishap::NoStart,
            // A server takes simulated time to start, so the time of its error tells nothing.
            None => is_server && (failure.is_cut_short() || lacks_program(failure)),
        };
        self.public.points() == 0 && self.failures().all(has_ended)
    }
}

/// Whether the shell of a machine could not start a program. Such a run has no verdict.
fn lacks_program(failure: &Failure) -> bool {
    failure.is_unknown
        && ["was not found", "could not be started"]
            .iter()
            .any(|words| failure.sentence.contains(words))
}

impl Graded<'_> {
    /// Why it has no points, in one line that leaves out what is particular to this submission.
    fn cause(&self) -> String {
        let text = match &self.record {
            Err(error) => error.to_string(),
            Ok(Record { refusal: Some(why), .. }) => why.clone(),
            Ok(record) => record.failures().next().map(with_last_output).unwrap_or_default(),
        };
        let first = text.lines().next().unwrap_or_default();
        if first.ends_with(':') {
            return brief(&text);
        }
        brief(first.split(INSTEAD).next().unwrap_or(first))
    }
}

fn with_last_output(failure: &Failure) -> String {
    let printed: Vec<_> = failure
        .facts
        .iter()
        .filter_map(|it| it.strip_prefix("output: ").or(it.strip_prefix("stderr: ")))
        .collect();
    match printed.iter().find(|line| is_error(line)).or(printed.last()) {
        Some(line) => format!("the program prints `{}`", line.trim()),
        None => failure.sentence.clone(),
    }
}

impl Marks<'_> {
    /// For each assignment in which the whole class fails, some lines with the most common cause.
    pub fn alarms(&self) -> Vec<String> {
        self.units().into_iter().filter_map(|unit| self.alarm(unit)).collect()
    }

    fn alarm(&self, unit: &Unit) -> Option<String> {
        let assignment = &unit.assignment;
        let mut class: Vec<_> = self.graded.iter().collect();
        class.retain(|graded| std::ptr::eq(graded.entry.unit, unit));
        class.retain(|graded| graded.entry.doubt.is_none() && !graded.is_unfinished);
        let records = || class.iter().flat_map(|graded| &graded.record);
        let is_server = assignment.is_for_servers();
        // One broken submission casts no doubt on the layout of a language.
        if records().any(|record| record.public.points() > 0)
            || class.iter().all(|graded| graded.entry.decision().is_some())
            || (class.len() == 1 && !is_server && !assignment.takes_projects())
        {
            return None;
        }
        let what = if records().all(|record| record.never_starts(is_server)) {
            "starts"
        } else if is_server && class.len() > 1 {
            // A server that listens on another port, or dies behind a router, only looks silent.
            "earns a point"
        } else {
            return None;
        };

        // Causes that differ only in times, nodes and line numbers are the same.
        let mut groups = BTreeMap::<String, Vec<&Graded<'_>>>::new();
        for graded in &class {
            groups.entry(graded.cause().replace(char::is_numeric, "")).or_default().push(graded);
        }
        let largest = groups.values().max_by_key(|group| group.len())?;
        let advice = if assignment.is_builtin {
            "Check that these are the right uploads."
        } else {
            "Check `build` and `command` in assignment.toml, and the installed packages."
        };
        Some(format!(
            "{}: no submission {what}, so do not publish these marks\n  The most common cause, in {} of {} (such as {}): {}\n  {advice}",
            assignment.name,
            largest.len(),
            class.len(),
            largest[0].entry.student,
            largest[0].cause()
        ))
    }
}
