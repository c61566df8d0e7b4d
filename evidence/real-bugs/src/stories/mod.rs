//! Counts the stories that show a wrong step: an event in which the bug changed a node's state or effects.
//!
//! The story and the wrong steps come from two processes, so the story's writer cannot know them.
//!
//! Each story is printed for a screen of 80 by 24, with the protocol's labels for messages. Its rows include the verdict
//! and the command. A wrong step's value counts as shown if the step's rows, or those in which its messages arrive, have a
//! word that only the bug has produced. That misses a value in other units, and a small number can match by chance.

mod sample;
mod score;
pub(crate) mod switches;

use std::collections::BTreeMap;
use std::io::{Write as _, stdout};
use std::path::Path;

use clap::ValueEnum;

use crate::Result;
use crate::bugs::Bug;
use sample::{Sample, Source};
use score::Score;

/// The bugs with even numbers are for development, and the others for confirmation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum Half {
    Even,
    Odd,
}

/// Prints a row for each bug of these halves whose name contains `only`, and then the totals.
pub(crate) fn print_table(program: &Path, bugs: &[Bug], halves: &[Half], only: &str) -> Result<()> {
    let mut samples = Sample::all(program, bugs)?;
    samples.retain(|sample| halves.contains(&sample.half()) && sample.name.contains(only));
    if samples.is_empty() {
        return Err(format!("no bug of these halves has `{only}` in its name").into());
    }
    let mut out = stdout();
    writeln!(out, "| bug | {} |", Source::ALL.map(Source::heading).join(" | "))?;
    writeln!(out, "|---|---|---|---|")?;
    let mut scores: BTreeMap<(Half, Source), Vec<Score>> = BTreeMap::new();
    for sample in samples {
        let mut cells = vec![];
        for source in Source::ALL {
            let score =
                sample.score(source).map_err(|error| format!("{}: {error}", sample.name))?;
            cells.push(score.map_or_else(|| String::from("no failing run"), cell));
            if let Some(score) = score {
                scores.entry((sample.half(), source)).or_default().push(score);
            }
        }
        writeln!(out, "| {} | {} |", sample.name, cells.join(" | "))?;
    }
    writeln!(out)?;
    for ((half, source), scores) in scores {
        writeln!(out, "{half:?} bugs, {}: {}", source.heading(), total(scores))?;
    }
    Ok(())
}

fn cell(score: Score) -> String {
    let word = match (score.shows_wrong_step, score.shows_value) {
        (true, true) => "shown",
        (true, false) => "shown without its value",
        (false, _) => "left out",
    };
    format!("{word}, {} rows", score.rows)
}

fn total(mut scores: Vec<Score>) -> String {
    scores.sort_by_key(|score| score.rows);
    let all = scores.len();
    let steps = scores.iter().filter(|score| score.shows_wrong_step).count();
    let values = scores.iter().filter(|score| score.shows_value).count();
    let median = scores[all / 2].rows;
    let most = scores[(all * 9).div_ceil(10) - 1].rows;
    format!(
        "{steps} of {all} show a wrong step, {values} with its value. The median has {median} rows, and nine of ten at most {most}."
    )
}
