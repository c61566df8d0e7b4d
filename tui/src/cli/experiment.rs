//! The short report of a person's own experiment: what happened, whether it was consistent, and whether it made progress.

use std::collections::BTreeSet;
use std::io;

use orrery_harness::Verdict;
use orrery_harness::progress::seconds;
use orrery_harness::properties::{PropertyKind, PropertyResult, PropertyStatus};
use orrery_harness::session::{Row, RowKind};
use orrery_harness::standing::listed;
use orrery_harness::text::one_line;
use orrery_sim::{NodeId, SimTime};

use super::environment;
use super::output::{Output, Tone};
use super::summary::{self, INDENT, counted};
use super::telling::{PROMPTS, Telling};

/// The columns and rows of a report in a pipe.
const PAGE: (usize, usize) = (80, 24);
/// The column at which a sentence begins.
const STORY_INDENT: usize = 9;
/// The fewest sentences that a report keeps, however small the screen is.
const FEWEST: usize = 6;

/// The sentences of a run.
#[derive(Default)]
pub(super) struct Story(Vec<Moment>);

struct Moment {
    time: SimTime,
    text: String,
    /// Whether it is a fault or a new leader. These stay longest if the story must be shortened.
    is_major: bool,
    /// `crash` or `restart`, with the nodes that did it at this time.
    together: Option<(&'static str, Vec<NodeId>)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Weight {
    /// An earlier sentence differs from it only in nodes and numbers.
    Repeated,
    New,
    Major,
}

impl Story {
    /// Adds the sentence of an event. A protocol without a base has none about its leaders, so it gets a plain one.
    pub(super) fn add(&mut self, row: &Row, has_base: bool) {
        let new_leader = if row.new_role.as_deref() == Some("leader") { row.node } else { None };
        let text = match (row.narration.first(), new_leader) {
            (Some(sentence), _) => one_line(sentence),
            (None, Some(node)) if !has_base => format!("{node} is now leader"),
            (None, _) => return,
        };
        let together = match (&row.kind, row.node) {
            (RowKind::Fault { word: word @ ("crash" | "restart"), .. }, Some(node)) => {
                Some((*word, vec![node]))
            }
            _ => None,
        };
        if let Some(last) = self.0.last_mut().filter(|last| last.time == row.time)
            && let (Some((word, nodes)), Some((same, node))) = (&mut last.together, &together)
            && word == same
        {
            nodes.extend(node);
            last.text = format!("{} {word}", listed(nodes));
            return;
        }
        let is_major = new_leader.is_some() || matches!(row.kind, RowKind::Fault { .. });
        self.0.push(Moment { time: row.time, text, is_major, together });
    }

    /// Its lines, within so many rows. The lightest sentences go first: the last ones, or of major ones those in the middle.
    fn lines(&self, rows: usize, wrap: impl Fn(&str) -> String) -> Vec<String> {
        let mut told = BTreeSet::new();
        let mut kept = vec![];
        for moment in &self.0 {
            let is_new = told.insert(moment.text.replace(char::is_numeric, ""));
            let weight = match (moment.is_major, is_new) {
                (true, _) => Weight::Major,
                (false, true) => Weight::New,
                (false, false) => Weight::Repeated,
            };
            kept.push((weight, wrap(&format!("{:>7}  {}", seconds(moment.time), moment.text))));
        }
        let mut height: usize = kept.iter().map(|(_, line)| line.lines().count()).sum();
        if height <= rows || kept.len() <= FEWEST {
            return kept.into_iter().map(|(_, line)| line).collect();
        }
        while height >= rows && kept.len() > FEWEST {
            let last = |weight| kept.iter().rposition(|it| it.0 == weight);
            let lightest = last(Weight::Repeated).or_else(|| last(Weight::New));
            height -= kept.remove(lightest.unwrap_or(kept.len() / 2)).1.lines().count();
        }
        let note = format!(
            "{:STORY_INDENT$}({} more sentences are left out)",
            "",
            self.0.len() - kept.len()
        );
        kept.into_iter().map(|(_, line)| line).chain([note]).collect()
    }
}

impl Telling<'_> {
    /// Prints the report of a run that has not failed.
    pub(super) fn experiment(&self, output: &mut Output) -> io::Result<()> {
        let (_, height) = output.fit_page(PAGE);
        summary::title(&self.header(), output)?;
        // The title and two empty lines take three rows.
        let taken = output.rows_of(|trial| self.answers(trial))? + 3 + PROMPTS;
        let wrap = |line: &str| output.wrapped(&self.moments.groups.with_names(line), STORY_INDENT);
        let story = self.moments.story.lines(height.saturating_sub(taken), wrap);
        if !story.is_empty() {
            output.line(format!("\n{}", story.join("\n")))?;
        }
        output.line("")?;
        self.answers(output)
    }

    fn answers(&self, output: &mut Output) -> io::Result<()> {
        let Self { resolved, report, properties, .. } = self;
        if report.verdict == Verdict::Pass {
            let text = output.wrapped(&format!("pass  {}", held(properties).join("; ")), 6);
            output.line(text.replacen("pass", &output.paint(Tone::Good, "pass"), 1))?;
        } else {
            summary::verdict(report, output)?;
        }
        if self.moments.progress.is_none() && report.verdict == Verdict::Pass {
            output
                .line("  progress: not judged, because no client had a response or waited long")?;
        }
        self.remarks(output)?;
        let skipped: Vec<_> = (properties.iter())
            .filter(|it| {
                it.kind == PropertyKind::Invariant && it.status == PropertyStatus::NotChecked
            })
            .collect();
        let text = match skipped[..] {
            [only] => format!("{}: {}", only.name, only.reason.as_deref().unwrap_or_default()),
            _ => format!("{} invariants; --verbose says why", skipped.len()),
        };
        if !skipped.is_empty() {
            output.labelled(Tone::Doubtful, "not checked:", &text, INDENT)?;
        }
        if !super::run::has_story(report) {
            output
                .line("  The story of a run this long ends early. The debugger shows the rest.")?;
        }
        let line = format!(
            "  step it:  {} tui {}",
            environment::command(),
            resolved.arguments(report.seed)
        );
        if output.screen().is_some_and(|(width, _)| line.chars().count() > width) {
            output.line("  step it:  the same command, with `tui` for `run`")
        } else {
            output.line(line)
        }
    }
}

/// The properties that have held, in a few words.
pub(super) fn held(properties: &[PropertyResult]) -> Vec<String> {
    let of = |kind| {
        properties.iter().filter(move |it| it.kind == kind && it.status == PropertyStatus::Held)
    };
    let mut parts = vec![];
    match of(PropertyKind::Invariant).collect::<Vec<_>>()[..] {
        [] => {}
        [only] => parts.push(format!("{} holds", only.name)),
        ref all => parts.push(format!("{} invariants hold", all.len())),
    }
    parts.extend(of(PropertyKind::History).map(|it| format!("the history is {}", it.name)));
    let goals = of(PropertyKind::Goal).count() as u64;
    if goals > 0 {
        parts.push(format!("{} reached", counted(goals, "goal")));
    }
    parts
}
