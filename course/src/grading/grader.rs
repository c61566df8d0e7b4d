//! Has the submissions of a class tested, and saves their results.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use orrery_harness::Registry;
use orrery_run::files::check_writable;

use super::copies::{self, Resemblance};
use super::formats::folder_of_marks;
use super::isolation::Isolation;
use super::progress::{AfterEach, Progress};
use super::record::{self, Inputs, Record};
use super::testing::{OnStep, Test};
use super::{Course, Entry};
use crate::files::Files;
use crate::main_file::MainFile;
use crate::submission::ignored_files;
use crate::{Assignment, Error, Language, Marker, Submission};

/// The folder of saved results, inside the folder of the marks.
pub(super) const SAVED: &str = "saved-results";

/// Why an unfinished record gives no mark.
const TOO_SLOW: &str = "the grading machine was too busy or too slow to finish within `time_limit`, which costs no point: \
    grade again to resume, or raise that limit";

/// A submission with its results.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Graded<'c> {
    /// Whether all results were saved earlier.
    pub is_resumed: bool,
    /// The number of requirements that were tested, because no saved result held for them.
    pub tested_requirements: usize,
    /// The version of the student's tests, if it is not that of the assignment.
    pub(super) other_tests: Option<String>,
    /// The uploaded files that are no sources.
    pub(super) ignored_files: Vec<String>,
    pub(super) main_file: Option<MainFile>,
    /// Whether the upload has several solutions, or several files that could be the main one.
    pub(super) is_ambiguous: bool,
    pub(super) language: Option<Language>,
    pub(super) entry: Entry<'c>,
    pub(super) marker: Option<Marker>,
    pub(super) is_skeleton: bool,
    /// Whether the time limit ended the tests, although the submission has not used it up.
    pub(super) is_unfinished: bool,
    /// Empty if the submission cannot be read.
    pub(super) fingerprint: String,
    /// An error gives no mark. Only [`Error::Submission`] is worded for the student.
    pub(super) record: Result<Record, Error>,
    /// The files that were tested.
    pub(super) sources: Files,
    pub(super) resemblances: Vec<Resemblance>,
}

impl Graded<'_> {
    /// The error that prevented a mark, if there is one.
    pub fn error(&self) -> Option<&Error> {
        self.record.as_ref().err()
    }
}

/// Tests the submissions to a course.
pub struct Grader<'c> {
    registry: &'c Registry,
    course: &'c Course,
    isolation: Isolation,
    saved: PathBuf,
}

impl<'c> Grader<'c> {
    /// Creates a grader that saves its results in `out`.
    ///
    /// # Errors
    /// Returns an error if `out` is among the submissions, holds other files, would replace the roster, or cannot be written.
    pub fn new(
        registry: &'c Registry,
        course: &'c Course,
        submissions: &Path,
        out: &Path,
    ) -> Result<Self, Error> {
        let absolute =
            |path| std::path::absolute(path).map_err(|error| Error::io("use", path, &error));
        let (saved, shown) = (out.join(SAVED), out.display());
        if absolute(out)?
            .strip_prefix(absolute(submissions)?)
            .is_ok_and(|rest| !rest.starts_with(".."))
        {
            return Err(Error::Other(format!(
                "{shown} is among the submissions: choose another `--out`"
            )));
        }
        if fs::read_dir(out).is_ok_and(|mut entries| entries.next().is_some()) && !saved.is_dir() {
            return Err(Error::Other(format!(
                "{shown} holds other files: choose a new folder for `--out`"
            )));
        }
        folder_of_marks(out)
            .refuse_inputs(&[&course.paths[..], course.roster.as_slice()].concat())?;
        folder_of_marks(out).create()?;
        fs::create_dir_all(&saved).map_err(|error| Error::io("create", &saved, &error))?;
        check_writable(&out.join("marks.csv"))
            .map_err(|error| Error::io("write into", out, &error))?;
        let private =
            [&course.paths[..], &[submissions.into(), out.into()], course.roster.as_slice()]
                .concat();
        Ok(Self { registry, course, isolation: Isolation { private }, saved })
    }

    /// Tries to open the course file with the rights of a submission.
    ///
    /// # Errors
    /// Returns an error if that succeeds, and the course has a secret or hidden scenarios.
    pub fn check_secrecy(&self) -> Result<(), Error> {
        let file = &self.course.paths[0];
        let has_secret = !self.course.secret.is_empty()
            || self.course.units.iter().any(|unit| unit.assignment.has_hidden_scenarios());
        if !has_secret || self.isolation.hides(file)? {
            return Ok(());
        }
        Err(Error::Other(format!(
            "a submission could read the secret in {}: use Linux with Landlock, or close the file to other users and grade as root",
            file.display()
        )))
    }

    /// Grades `jobs` entries at a time, and calls `progress` after each.
    pub fn grade(
        &self,
        entries: &[Entry<'c>],
        jobs: usize,
        progress: &(dyn Fn() + Sync),
    ) -> Vec<Graded<'c>> {
        self.grade_with_progress(entries, jobs, &AfterEach(progress))
    }

    /// Like [`grade`](Self::grade), and also reports the steps within a submission.
    pub fn grade_with_progress(
        &self,
        entries: &[Entry<'c>],
        jobs: usize,
        progress: &dyn Progress,
    ) -> Vec<Graded<'c>> {
        let slots: Vec<_> = entries.iter().map(|entry| (entry, OnceLock::new())).collect();
        let next = AtomicUsize::new(0);
        let work = || {
            while let Some((entry, slot)) = slots.get(next.fetch_add(1, Ordering::Relaxed)) {
                let label = entry.label();
                let on_step = |step: &str| progress.step_begins(&label, step);
                let graded = slot.get_or_init(|| self.grade_one(entry, &on_step));
                progress.submission_ends(&label, &graded.summary());
            }
        };
        std::thread::scope(|scope| {
            for _ in 1..jobs.min(entries.len()) {
                scope.spawn(work);
            }
            work();
        });
        let mut graded: Vec<_> =
            slots.into_iter().filter_map(|(_, slot)| slot.into_inner()).collect();
        for unit in &self.course.units {
            let mut of_unit: Vec<_> = graded
                .iter_mut()
                .filter(|submission| std::ptr::eq(submission.entry.unit, unit))
                .collect();
            if !of_unit.is_empty() {
                copies::compare(&unit.assignment, &mut of_unit);
            }
        }
        graded
    }

    fn grade_one(&self, entry: &Entry<'c>, on_step: OnStep<'_>) -> Graded<'c> {
        let assignment = &entry.unit.assignment;
        let untested = |record| Graded {
            is_resumed: false,
            tested_requirements: 0,
            other_tests: None,
            ignored_files: Vec::new(),
            main_file: None,
            is_ambiguous: false,
            language: None,
            entry: entry.clone(),
            marker: None,
            is_skeleton: false,
            is_unfinished: false,
            fingerprint: String::new(),
            record,
            sources: Files::new(),
            resemblances: Vec::new(),
        };
        if let Some(doubt) = &entry.doubt {
            return untested(Err(Error::Other(doubt.clone())));
        }
        let mut solutions = entry.solutions();
        if 1 < solutions.len() {
            let places: Vec<_> = solutions.iter().map(|(place, _)| place.as_str()).collect();
            let why =
                format!("there are several solutions; only one may stay: {}", places.join(", "));
            return Graded { is_ambiguous: true, ..untested(Err(Error::Submission(why))) };
        }
        let mut submission = match solutions.remove(0).1 {
            Ok(submission) => submission,
            Err(error) => return untested(Ok(Record::refused(assignment, error.to_string()))),
        };
        let tests_version = submission.tests_version();
        let main_file = match submission.find_main_file(assignment) {
            Ok(main_file) => main_file,
            Err(error) => return Graded { is_ambiguous: true, ..untested(Err(error)) },
        };
        let submission = submission.with_given_files(assignment);
        let fingerprint = record::name(assignment, &submission);
        let (mut record, tested) =
            match self.updated_record(assignment, &submission, &fingerprint, on_step) {
                Ok((record, tested)) => (Ok(record.with_titles(assignment)), tested),
                Err(error) => (Err(error), Some(0)),
            };
        let is_unfinished = record.as_ref().is_ok_and(|record| record.is_unfinished);
        if is_unfinished {
            record = Err(Error::Submission(TOO_SLOW.into()));
        }
        let uploads = entry.uploads.iter().filter(|upload| !upload.path.is_symlink());
        Graded {
            is_resumed: tested.is_none(),
            tested_requirements: tested.unwrap_or(0),
            is_skeleton: is_skeleton(assignment, &submission),
            is_unfinished,
            other_tests: tests_version.filter(|version| *version != assignment.tests_version()),
            ignored_files: uploads
                .flat_map(|upload| ignored_files(&upload.path, assignment))
                .collect(),
            main_file,
            marker: submission.marker,
            language: submission.language,
            sources: submission.files,
            fingerprint,
            ..untested(record)
        }
    }

    /// Tests what the saved record lacks. Also returns the number of those requirements, unless the whole record holds.
    fn updated_record(
        &self,
        assignment: &Assignment,
        submission: &Submission,
        name: &str,
        on_step: OnStep<'_>,
    ) -> Result<(Record, Option<usize>), Error> {
        let path = self.saved.join(format!("{name}.json"));
        let inputs = Inputs::of(self.course, assignment);
        let limit = self.course.time_limit().as_millis() as u64;
        let saved = record::load(&path)
            .filter(|record| record.reached_limit.is_none_or(|reached| reached == limit));
        let saved = match saved {
            // The lecturer may have installed what the project lacked.
            Some(saved)
                if assignment.takes_projects()
                    && saved.public.points() == 0
                    && saved.reached_limit.is_none() =>
            {
                None
            }
            Some(saved) if saved.inputs == inputs && !saved.is_unfinished => {
                return Ok((record::save(saved, &path)?, None));
            }
            other => other,
        };
        let known = saved.as_ref().map(|saved| saved.known(&inputs)).unwrap_or_default();
        let save = |record: Record| {
            let mut record = Record { inputs: inputs.clone(), ..record };
            // The known outcomes may come from a machine with less isolation.
            if let Some(saved) = &saved
                && !known.public.is_empty()
            {
                record.add_gaps_of(saved);
            }
            record::save(record, &path)
        };
        let test = Test {
            registry: self.registry,
            course: self.course,
            isolation: &self.isolation,
            assignment,
            submission,
            known: &known,
            on_step,
            save: &save,
        };
        let record = test.record()?;
        let tested = record.count_tested(&known);
        Ok((save(record)?, Some(tested)))
    }
}

fn is_skeleton(assignment: &Assignment, submission: &Submission) -> bool {
    let given = assignment
        .working_files(submission.language.unwrap_or(Language::Python))
        .unwrap_or_default();
    !submission.files.is_empty()
        && submission.files.iter().all(|(path, content)| given.get(path) == Some(content))
}
