//! The failing runs of one bug, with their stories and wrong steps.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::Half;
use super::score::{Row, Score, WrongStep, WrongSteps};
use super::switches::{MEASURE, NO_NOTES};
use crate::bugs::{Bug, NO_ASSERTIONS, SCRIPTS, VARIABLE, read};
use crate::{Result, root};

/// Where a failing run comes from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    /// The bug's token or script, shrunk.
    Full,
    /// The same without notes, figures and assertions.
    Bare,
    /// What the last hunt without assertions has found. It is told without notes and figures.
    Hunt,
}

impl Source {
    pub(super) const ALL: [Self; 3] = [Self::Full, Self::Bare, Self::Hunt];

    pub(super) const fn heading(self) -> &'static str {
        match self {
            Self::Full => "with notes, figures and assertions",
            Self::Bare => "without them",
            Self::Hunt => "hunted without them",
        }
    }

    /// The folder of all such runs, and the name of each file.
    const fn place(self) -> (&'static str, &'static str) {
        match self {
            Self::Full => ("target/stories", "full.toml"),
            Self::Bare => ("target/stories", "bare.toml"),
            Self::Hunt => ("target/real-bugs-found", "found-without-assertions.toml"),
        }
    }
}

/// A planted or real bug.
pub(super) struct Sample<'a> {
    pub(super) name: String,
    /// The number in a planted bug's id, or a real bug's place in `bugs.toml`, from 1.
    number: usize,
    /// The token or script of a failing run.
    run: Option<String>,
    real: Option<&'a Bug>,
    program: &'a Path,
}

impl<'a> Sample<'a> {
    pub(super) fn all(program: &'a Path, bugs: &'a [Bug]) -> Result<Vec<Self>> {
        let mut all = vec![];
        for (number, bug) in (1..).zip(bugs) {
            let script = bug.scripts.first().map(|script| root().join(SCRIPTS).join(script));
            let run = script.map(|path| path.display().to_string());
            all.push(Self { name: bug.name.clone(), number, run, real: Some(bug), program });
        }
        for line in read(root(), "tui/cli/bug-tokens.txt")?.lines() {
            let (id, token) = line.split_once(' ').ok_or("a planted bug has no token")?;
            let number = id.trim_matches(char::is_alphabetic).parse()?;
            all.push(Self {
                name: id.into(),
                number,
                run: Some(token.into()),
                real: None,
                program,
            });
        }
        Ok(all)
    }

    pub(super) const fn half(&self) -> Half {
        if self.number.is_multiple_of(2) { Half::Even } else { Half::Odd }
    }

    /// Tells the story, and keeps it beside its run. `None` if there is no failing run with a wrong step.
    pub(super) fn score(&self, source: Source) -> Result<Option<Score>> {
        #[derive(Deserialize)]
        struct Told {
            verdict: String,
            screen: String,
            rows: Vec<Row>,
        }
        let Some(path) = self.run_file(source)? else { return Ok(None) };
        let wrong = self.wrong_steps(source, &path)?;
        let Told { verdict, screen, rows } = self.measure(source, "story")?;
        if verdict != "fail" || wrong.is_empty() {
            return Ok(None);
        }
        fs::write(path.with_extension("txt"), &screen)?;
        Ok(Some(Score::of(&screen, &rows, &wrong)))
    }

    /// Shrinks the run once, so that all later measurements tell the same run.
    fn run_file(&self, source: Source) -> Result<Option<PathBuf>> {
        let (folder, file) = source.place();
        let folder = root().join(folder).join(&self.name);
        let path = folder.join(file);
        let tried = path.with_extension("log");
        if let Some(run) = &self.run
            && source != Source::Hunt
            && !tried.exists()
        {
            fs::create_dir_all(folder)?;
            if self.real.is_some_and(|bug| bug.goal.is_some()) {
                // Shrinking cannot switch a real bug off, so it would find a run that misses the goal anyway.
                fs::copy(run, &path)?;
            } else {
                let output = self.command(source).args(["shrink", run, "--out", file]).output()?;
                fs::write(tried, [output.stdout, output.stderr].concat())?;
            }
        }
        Ok(path.exists().then_some(path))
    }

    /// The wrong steps of the run in `path`. They are kept beside it.
    fn wrong_steps(&self, source: Source, path: &Path) -> Result<WrongSteps> {
        #[derive(Deserialize)]
        struct Steps {
            wrong: WrongSteps,
            results: Vec<String>,
        }
        let kept = path.with_extension("wrong");
        if let Ok(text) = fs::read_to_string(&kept) {
            return Ok(serde_json::from_str(&text)?);
        }
        let wrong = if let Some(bug) = self.real.filter(|bug| bug.assignment.is_some()) {
            // A program has no switch, so only its first difference from the reference is known.
            let mut runs = vec![];
            for solution in bug.solutions(root())? {
                fs::write(path.with_file_name("node.py"), solution)?;
                runs.push(self.measure::<Steps>(source, "steps")?.results);
            }
            let same = runs[0].iter().zip(&runs[1]).take_while(|(right, wrong)| right == wrong);
            WrongSteps::from([(same.count() as u64 + 1, WrongStep::default())])
        } else {
            self.measure::<Steps>(source, "steps")?.wrong
        };
        fs::write(kept, serde_json::to_string(&wrong)?)?;
        Ok(wrong)
    }

    fn measure<T: DeserializeOwned>(&self, source: Source, what: &str) -> Result<T> {
        let (_, file) = source.place();
        let mut command = self.command(source);
        if source != Source::Full {
            command.env(NO_NOTES, "1");
        }
        let output = command.env(MEASURE, what).args(["why", file]).output()?;
        serde_json::from_slice(&output.stdout).map_err(|error| {
            let said = String::from_utf8_lossy(&output.stderr);
            format!("the program printed no {what} of {file} ({error})\n{said}").into()
        })
    }

    fn command(&self, source: Source) -> Command {
        let (folder, _) = source.place();
        let mut command = Command::new(self.program);
        command.current_dir(root().join(folder).join(&self.name)).env(VARIABLE, &self.name);
        if source != Source::Full {
            command.env(NO_ASSERTIONS, "1");
        }
        command
    }
}
