//! The arguments of the commands for lecturers.

use std::num::NonZero;
use std::path::PathBuf;

use clap::{Args, Subcommand, value_parser};
use orrery_course::grading::Course;
use orrery_course::{Language, Requirement};

use crate::args::ShardChoice;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Set up a course, check its assignments, or export one to a grading service
    #[command(subcommand)]
    Course(CourseCommand),
    /// Grade the submissions of a class
    Grade(Grade),
}

#[derive(Debug, Subcommand)]
pub(crate) enum CourseCommand {
    /// Write a course file with a new secret, and folders for the submissions
    New(NewCourse),
    /// Check that references earn all points on many seeds, and that wrong solutions fail
    Calibrate(Calibrate),
    /// Write an autograder for Gradescope and a template repository for GitHub Actions
    Export(ExportCourse),
}

#[derive(Debug, Args)]
pub(crate) struct NewCourse {
    /// The folder of the course
    pub name: PathBuf,
    /// Built-in assignments or folders [default: all built-in ones]
    pub assignments: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Calibrate {
    /// Assignments of the course, built-in ones or folders [default: all of the course]
    pub assignments: Vec<String>,
    /// The number of seeds for each requirement. Its public and hidden seeds are always tried
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = value_parser!(u64).range(1..=Requirement::MAX_SEEDS))]
    pub seeds: u64,
    /// The course file [default: course.toml]
    #[arg(long, value_name = "FILE")]
    pub course: Option<PathBuf>,
    /// How many runs to make at a time [default: one per core]
    #[arg(long, value_parser = crate::args::values::nonzero_jobs())]
    pub jobs: Option<NonZero<usize>>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ExportCourse {
    /// An assignment of the course
    pub assignment: String,
    /// The language of the template repository: python, java, go or rust
    #[arg(long = "in", value_name = "LANGUAGE", default_value = "python")]
    pub language: Language,
    /// The grading services install this wheel of `orrery-lab` for Linux, and compile nothing
    #[arg(long, value_name = "FILE", required_unless_present_any = ["git", "program"], conflicts_with_all = ["git", "program"])]
    pub wheel: Option<PathBuf>,
    /// The grading services build Orrery from this repository, in place of a wheel
    #[arg(long, value_name = "ADDRESS")]
    pub git: Option<String>,
    /// The grading services get this build of Orrery, in place of a wheel. It must run on their Ubuntu, on x86-64
    #[arg(long, value_name = "FILE", conflicts_with = "git")]
    pub program: Option<PathBuf>,
    /// The course file
    #[arg(long, value_name = "FILE", default_value = Course::FILE)]
    pub course: PathBuf,
    /// The folder for the files. An earlier export there is replaced [default: export/ASSIGNMENT]
    #[arg(long, value_name = "FOLDER")]
    pub out: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option")]
pub(crate) struct Grade {
    /// A folder with ASSIGNMENT/DOWNLOAD.zip, ASSIGNMENT/STUDENT.zip or ASSIGNMENT/STUDENT
    pub submissions: PathBuf,
    /// The folder for the marks. The same command resumes from what is saved there
    #[arg(long, value_name = "FOLDER", default_value = "marks")]
    pub out: PathBuf,
    /// Grade one assignment, and keep the marks of the others. The folder may then hold its submissions directly, or be a download
    #[arg(long, value_name = "NAME")]
    pub assignment: Option<String>,
    /// The class, as a CSV file of Canvas, Moodle, Gradescope or a spreadsheet [default: as the course file says, or roster.csv beside it]
    #[arg(long, value_name = "FILE")]
    pub roster: Option<PathBuf>,
    /// Let the tests replace the marks in the roster and in Moodle's worksheet. Excused students stay excused
    #[arg(long)]
    pub replace_marks: bool,
    /// Grade even if this system cannot isolate the submissions
    #[arg(long)]
    pub allow_unisolated: bool,
    /// Refuse to grade if a submission could read the course file, even with `--allow-unisolated`
    #[arg(long)]
    pub protect_secret: bool,
    /// The course file
    #[arg(long, value_name = "FILE", default_value = Course::FILE)]
    pub course: PathBuf,
    /// How many submissions to test at a time [default: one per core]
    #[arg(long, value_parser = crate::args::values::nonzero_jobs())]
    pub jobs: Option<NonZero<usize>>,
    /// Test one part of the submissions, such as 1/4, and only save the results. `auto` is as for `sweep`
    #[arg(long, value_name = "I/N|auto")]
    pub shard: Option<ShardChoice>,
    /// Print one JSON object
    #[arg(long)]
    pub json: bool,
}
