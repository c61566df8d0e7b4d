//! The course file.

use std::ops::Range;
use std::path::{Path, PathBuf};

use orrery_harness::sim::Duration;
use orrery_run::files::NewFiles;
use orrery_scenarios::{ScenarioErrors, read_text};
use serde::Deserialize;
use toml::Spanned;

use super::time::Moment;
use super::uploads::{children, name_of};
use super::{places, secret};
use crate::assignment::{Answer, Hints};
use crate::{Assignment, Error, Requirement};

/// The assignments of a course, and the rules by which they are graded.
pub struct Course {
    /// The assignments, in the order of the file.
    pub units: Vec<Unit>,
    /// The course file and the folders of its assignments.
    pub(super) paths: Vec<PathBuf>,
    /// Sentences about keys without effect, and about assignments that may be those of another copy of the course.
    notes: Vec<String>,
    pub(super) secret: String,
    pub(super) hidden_factor: u64,
    pub(super) hint_costs: [u64; Hints::LEVELS as usize],
    pub(super) late_cost: u64,
    pub(super) late_days: u64,
    pub(super) roster: Option<PathBuf>,
    /// Whether the tests replace the marks in the files of a platform.
    pub(super) replaces_marks: bool,
    /// The time limit of a submission, if the file has one.
    pub(super) time_limit: Option<Duration>,
}

/// An assignment as a part of a course.
#[derive(Debug)]
pub struct Unit {
    /// The assignment.
    pub assignment: Assignment,
    pub(super) weight: u32,
    pub(super) due: Option<Moment>,
    pub(super) is_revealed: bool,
    /// Its heading in the roster, if the course file names one.
    pub(super) column: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenCourse {
    /// The version of the file format, which is 1.
    format: Spanned<u32>,
    /// The secret determines the hidden seeds and corners, so keep it from students. `orrery course new` draws one.
    secret: Option<Spanned<String>>,
    /// The number of hidden seeds for each public one. With 0, there are none.
    hidden_factor: Spanned<UpTo100>,
    /// The cost of each of the four hints, in percent of the points earned in its requirement. By default, hints are free.
    #[serde(default)]
    hint_costs: [UpTo100; Hints::LEVELS as usize],
    /// The cost of each started day after `due`, in percent of the points earned. The default is 0, but `orrery course new` writes
    /// 10.
    #[serde(default)]
    late_cost: UpTo100,
    /// The number of days that each student may be late in the whole course without that cost. The default is 0.
    #[serde(default)]
    late_days: UpTo100,
    /// The file that lists the class. The default is `roster.csv` beside the course file, if it exists.
    roster: Option<PathBuf>,
    /// The real time that the tests of one submission may take. The default is 30 minutes, and 8 minutes on Gradescope.
    time_limit: Option<Spanned<Duration>>,
    /// The assignments of the course.
    assignments: Vec<WrittenUnit>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenUnit {
    /// A built-in assignment, or a folder relative to the course file, such as `./mine`. Move or copy the file and the folder
    /// together.
    name: Spanned<String>,
    /// This key has no effect, and is accepted so that files of releases before 0.2.0 open.
    edition: Option<u32>,
    /// The assignment's share of the total. Only assignments with submissions count. The default is 1.
    weight: Option<u32>,
    /// The deadline, as a time with an offset, such as `2027-03-01T23:59:00+01:00`.
    due: Option<Moment>,
    /// With `true`, students get the hidden scenarios, and the runs with hidden seeds.
    #[serde(default)]
    reveal: bool,
    /// The heading of the assignment in the roster, if that is neither its name nor its title. With `""`, it has no column.
    column: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(try_from = "toml::Value")]
struct UpTo100(u64);

impl TryFrom<toml::Value> for UpTo100 {
    type Error = &'static str;

    fn try_from(value: toml::Value) -> Result<Self, Self::Error> {
        match value.as_integer() {
            Some(number @ 0..=100) => Ok(Self(number.unsigned_abs())),
            _ => Err("write a whole number from 0 to 100"),
        }
    }
}

impl Course {
    /// The usual name of the file.
    pub const FILE: &str = "course.toml";

    /// Writes a course file with a new secret into `folder`, and a folder for the submissions to each assignment.
    ///
    /// # Errors
    /// Returns an error if an assignment is unknown, or if the file exists or cannot be written.
    pub fn create(folder: &Path, assignments: &[String]) -> Result<(), Error> {
        let path = folder.join(Self::FILE);
        if path.exists() {
            return Err(Error::Other(format!("{} exists: choose another name", path.display())));
        }
        let failed = |error| Error::io("write", &path, &error);
        let mut new = NewFiles::default();
        new.create_folder(folder).map_err(failed)?;
        let mut text =
            include_str!("templates/course.toml").replace("@SECRET@", &secret::generate()?);
        for name in assignments {
            let assignment = Assignment::load(name)?;
            let name = if assignment.is_builtin {
                name.clone()
            } else {
                places::relative(Path::new(name), folder).map_err(failed)?
            };
            text += &include_str!("templates/unit.toml")
                .replace("@NAME@", &toml::Value::from(name).to_string());
        }
        for unit in Self::parse(&path, &text)?.units {
            new.create_folder(&folder.join("submissions").join(unit.assignment.name))
                .map_err(failed)?;
        }
        new.write_secret(&path, text).map_err(failed)?;
        new.keep();
        Ok(())
    }

    /// Reads a course file and its assignments.
    ///
    /// # Errors
    /// Returns an error if the course file or an assignment is missing or invalid.
    pub fn load(path: &Path) -> Result<Self, Error> {
        if !path.is_file() {
            return Err(Error::Other(format!(
                "there is no file {}: change to the folder that `orrery course new NAME` wrote, or use `--course FILE`",
                path.display()
            )));
        }
        Self::parse(path, &read_text(path).map_err(|error| Error::io("read", path, &error))?)
    }

    fn parse(path: &Path, text: &str) -> Result<Self, Error> {
        let text = &text.replace("\r\n", "\n").replace('\r', "\n");
        let (file, quoted) = (path.display().to_string(), without_secret(text));
        let at = |span: Range<usize>, why: &str| {
            Error::from(ScenarioErrors::in_file(&file, &quoted, span, why))
        };
        let written: WrittenCourse = toml::from_str(text)
            .map_err(|error| Error::masked_toml(&file, text, &quoted, &error))?;
        if *written.format.get_ref() != 1 {
            return Err(at(written.format.span(), "this format is unknown: write 1"));
        }
        let of_secret = written.secret.as_ref().map_or(written.hidden_factor.span(), Spanned::span);
        let mut course = Self {
            units: Vec::new(),
            paths: vec![path.into()],
            notes: Vec::new(),
            secret: written.secret.map(Spanned::into_inner).unwrap_or_default(),
            hidden_factor: written.hidden_factor.get_ref().0,
            hint_costs: written.hint_costs.map(|cost| cost.0),
            late_cost: written.late_cost.0,
            late_days: written.late_days.0,
            roster: (written.roster.map(|name| path.with_file_name(name)))
                .or_else(|| Some(path.with_file_name("roster.csv")).filter(|file| file.exists())),
            replaces_marks: false,
            time_limit: written.time_limit.as_ref().map(|limit| *limit.get_ref()),
        };
        if let Some(limit) =
            written.time_limit.filter(|limit| *limit.get_ref() < Duration::from_secs(1))
        {
            return Err(at(limit.span(), "this is too short: write a time such as \"30min\""));
        }
        if 0 < course.hidden_factor && course.secret.len() < secret::LENGTH {
            let why = format!(
                "hidden seeds need a `secret` of at least {} random characters",
                secret::LENGTH
            );
            return Err(at(of_secret, &why));
        }
        if written.assignments.iter().any(|unit| unit.edition.is_some()) {
            course.notes.push(Assignment::NOTE_ON_EDITION.into());
        }
        for WrittenUnit { name, weight, due, reveal, column, .. } in written.assignments {
            let mut assignment =
                course.open(path, name.get_ref()).map_err(|error| match error {
                    Error::Other(why) => at(name.span(), &why),
                    located => located,
                })?;
            course.add_hidden_corners(&mut assignment);
            if course.unit(&assignment.name).is_ok() {
                return Err(at(
                    name.span(),
                    "two assignments have this name: remove or rename one",
                ));
            }
            course.units.push(Unit {
                assignment,
                weight: weight.unwrap_or(1),
                due,
                is_revealed: reveal,
                column,
            });
        }
        if course.units.iter().all(|unit| unit.weight == 0) {
            return Err(Error::Other(format!("{file} needs an assignment with a weight above 0")));
        }
        Ok(course)
    }

    fn add_hidden_corners(&self, assignment: &mut Assignment) {
        if self.hidden_factor > 0 {
            let unit = assignment.name.clone();
            let seed_of =
                |name: &str| secret::seed(&self.secret, &unit, &format!("{name}/corners"), 0);
            assignment.add_hidden_corners(seed_of);
        }
    }

    /// Loads a built-in assignment, or a folder relative to the course `file`.
    fn open(&mut self, file: &Path, name: &str) -> Result<Assignment, Error> {
        if Assignment::builtin_names().contains(&name) {
            return Assignment::load(name);
        }
        let folder = file.with_file_name(name);
        if let Some(doubt) = places::doubt(Path::new(name), &file.with_file_name(".")) {
            if !folder.is_dir() {
                return Err(Error::Other(doubt));
            }
            self.notes.push(doubt);
        }
        self.paths.push(folder.clone());
        let assignment = Assignment::load(&folder.to_string_lossy())?;
        // A copy for students loads without its hidden scenarios, but must not grade.
        assignment.with_hidden_scenarios()?;
        Ok(assignment)
    }

    /// The assignment with this name.
    ///
    /// # Errors
    /// Returns an error if the course has no such assignment.
    pub fn unit(&self, name: &str) -> Result<&Unit, Error> {
        self.units.iter().find(|unit| unit.assignment.name == name).ok_or_else(|| {
            let names: Vec<_> = self.units.iter().map(|unit| &*unit.assignment.name).collect();
            Error::Other(format!(
                "the course has no assignment `{name}`: it has {}",
                names.join(", ")
            ))
        })
    }

    /// What the lecturer should know about the course file, one sentence each.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Takes the class from this CSV file, whatever the course file says.
    pub fn set_roster(&mut self, path: &Path) {
        self.roster = Some(path.into());
    }

    /// Lets the tests of a submission replace its mark in the roster or in Moodle's worksheet. Excused students stay excused.
    pub const fn replace_marks(&mut self) {
        self.replaces_marks = true;
    }

    /// A file beside the course file that is named like a roster, if the course has none.
    pub(super) fn unread_roster(&self) -> Option<String> {
        let paths = children(&self.paths[0].with_file_name(".")).ok()?;
        let mut names = paths.iter().map(|path| name_of(path));
        names.find(|name| self.roster.is_none() && name.to_lowercase().starts_with("roster"))
    }

    pub(super) fn is_roster(&self, path: &Path) -> bool {
        let roster = self.roster.as_ref().and_then(|roster| roster.canonicalize().ok());
        roster.is_some() && roster == path.canonicalize().ok()
    }

    /// The real time in which one submission is built and tested.
    pub(super) fn time_limit(&self) -> std::time::Duration {
        std::time::Duration::from_nanos(
            self.time_limit.unwrap_or(Duration::from_secs(1_800)).as_nanos(),
        )
    }

    /// Whether submissions to this assignment get a second test, with hidden seeds or scenarios.
    pub fn has_hidden_test(&self, assignment: &Assignment) -> bool {
        (self.hidden_factor > 0 && assignment.answer != Answer::Run)
            || assignment.has_hidden_scenarios()
    }

    /// The seeds of the hidden test. Without hidden seeds, hidden scenarios run with the public ones.
    pub fn hidden_seeds(&self, assignment: &Assignment, requirement: &Requirement) -> Vec<u64> {
        if self.hidden_factor == 0 && assignment.has_hidden_scenarios() {
            return requirement.public_seeds();
        }
        let seed = |index| secret::seed(&self.secret, &assignment.name, &requirement.name, index);
        let mut seeds: Vec<_> = (0..requirement.seeds * self.hidden_factor).map(seed).collect();
        // Only the public seeds are known to expose the mistake of a wrong node to a checker.
        if assignment.answer == Answer::Checker {
            seeds.extend(requirement.public_seeds());
        }
        seeds
    }
}

/// Masks the secret with asterisks, and keeps all offsets. Errors quote neighboring lines, and end up in logs.
fn without_secret(text: &str) -> String {
    let lines = text.split('\n').map(|line| match line.split_inclusive(['=', ':']).next() {
        Some(key) if key.to_lowercase().contains("secret") => {
            format!("{key}{}", "*".repeat(line.len() - key.len()))
        }
        _ => line.into(),
    });
    lines.collect::<Vec<_>>().join("\n")
}
