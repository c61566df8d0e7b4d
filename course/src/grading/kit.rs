//! The files that make Gradescope grade an assignment, and GitHub Actions test it.

use std::path::{Path, PathBuf};

use orrery_harness::sim::Duration;
use orrery_run::text::shell_word;

use super::Course;
use crate::assignment::{HIDDEN, MANIFEST, RUNNING};
use crate::files::Files;
use crate::generated::GeneratedFolder;
use crate::{Assignment, Error, Language, zip};

/// How a grading service installs Orrery.
pub enum Installation {
    /// The service builds the repository at this address.
    Git(String),
    /// The service receives this Linux executable, or this [wheel](Self::wheel).
    Program(Vec<u8>),
}

impl Installation {
    /// The service installs this wheel. `None` unless it is one of `orrery-lab` for Linux on x86-64.
    pub fn wheel(bytes: Vec<u8>) -> Option<Self> {
        wheel_name(&bytes).map(|_| Self::Program(bytes))
    }

    /// Whether this is a wheel without the file of solutions.
    pub fn is_for_students(&self) -> bool {
        let Self::Program(bytes) = self else { return false };
        wheel_name(bytes).is_some()
            && !zip::entries(bytes)
                .iter()
                .flatten()
                .any(|entry| entry.path.ends_with("/solutions.zip"))
    }
}

/// The file name that pip requires for a wheel that the services can install. A browser may have changed it.
fn wheel_name(bytes: &[u8]) -> Option<String> {
    let entries = zip::entries(bytes).ok()?;
    let (release, entry) = entries
        .iter()
        .find_map(|entry| Some((entry.path.strip_suffix(".dist-info/WHEEL")?, entry)))?;
    let text = String::from_utf8(entry.content().ok()?).ok()?;
    let mut tags = text.lines().filter_map(|line| line.strip_prefix("Tag: "));
    let tag = tags.find(|tag| tag.contains("-manylinux") && tag.ends_with("_x86_64"))?;
    let name = format!("{release}-{tag}.whl");
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._+-".contains(&byte));
    (is_plain && name.starts_with("orrery_lab-")).then_some(name)
}

/// An assignment of a course, for a grading service.
pub struct Kit<'a> {
    /// The course.
    pub course: &'a Course,
    /// One of its assignments.
    pub assignment: &'a Assignment,
    /// How the service installs Orrery.
    pub installation: Installation,
}

impl Kit<'_> {
    /// The name of the [archive for Gradescope](Self::gradescope) in a kit's folder.
    pub const GRADESCOPE: &'static str = "gradescope.zip";
    /// The name of the [template for GitHub Actions](Self::github).
    pub const GITHUB: &'static str = "github";
    /// The longest timeout that Gradescope offers.
    const MAX_MINUTES: u64 = 40;
    /// The time in which Gradescope starts its container, and Orrery writes the results.
    const SPARE_MINUTES: u64 = 2;

    /// Writes both into `out`, replacing an earlier kit. A file that somebody has edited since is moved into `.replaced/`
    /// there. Returns the new places of such files. `inputs` are further files that must not be replaced.
    ///
    /// # Errors
    /// Returns an error if `out` holds something else, if a file cannot be written, or if the assignment has no skeleton in this
    /// language.
    pub fn write(
        &self,
        out: &Path,
        language: Language,
        inputs: &[PathBuf],
    ) -> Result<Vec<PathBuf>, Error> {
        let outputs = &[Self::GRADESCOPE, Self::GITHUB];
        let folder = GeneratedFolder { root: out, outputs };
        let is_empty = out.read_dir().map_or(!out.exists(), |mut all| all.next().is_none());
        let has_archive = out.join(Self::GRADESCOPE).is_file();
        // The marks have a list too.
        let has_only_kit = folder.has_list() && !out.join(super::grader::SAVED).exists();
        if !(is_empty || has_archive || has_only_kit) {
            return Err(Error::Other(format!(
                "{} exists, and is no kit: choose a new folder for `--out`",
                out.display()
            )));
        }
        folder.refuse_inputs(&[inputs, &self.course.paths].concat())?;
        let mut files = Files::from([(Self::GRADESCOPE.into(), self.gradescope())]);
        for (path, content) in self.github(language)? {
            files.insert(format!("{}/{path}", Self::GITHUB), content);
        }
        folder.replace(&files, |_| false)
    }

    /// The archive for Gradescope. It contains the secret and the hidden scenarios.
    pub fn gradescope(&self) -> Vec<u8> {
        let Course { secret, hidden_factor, hint_costs, .. } = self.course;
        let secret = toml::Value::from(secret.as_str());
        let limit = self.time_limit();
        let mut files = self.common(&format!(
            "secret = {secret}\nhidden_factor = {hidden_factor}\nhint_costs = {hint_costs:?}\ntime_limit = \"{limit}\""
        ));
        if !self.assignment.is_builtin {
            // The public manifest does not name the hidden scenarios.
            let all = self.assignment.files.iter();
            for (path, content) in
                all.filter(|(path, _)| *path == MANIFEST || path.starts_with(HIDDEN))
            {
                files.insert(
                    format!("assignments/{}/{path}", self.assignment.name),
                    content.clone(),
                );
            }
        }
        files.insert("setup.sh".into(), self.filled(include_str!("templates/setup.sh")).into());
        files.extend(self.assignment.running_page().map(|text| (RUNNING.into(), text.into())));
        files.insert(
            "run_autograder".into(),
            self.filled(include_str!("templates/run_autograder")).into(),
        );
        zip::pack(&files)
    }

    /// The minutes that Gradescope's timeout must have. They are its default of 10, unless the course has a time limit.
    pub fn gradescope_minutes(&self) -> u64 {
        self.time_limit().as_nanos().div_ceil(60_000_000_000) + Self::SPARE_MINUTES
    }

    fn time_limit(&self) -> Duration {
        let longest = Duration::from_secs(60 * (Self::MAX_MINUTES - Self::SPARE_MINUTES));
        self.course.time_limit.unwrap_or(Duration::from_secs(480)).min(longest)
    }

    /// A template repository: a working folder with a workflow for GitHub Actions that runs the public tests.
    ///
    /// # Errors
    /// Returns an error if the assignment has no skeleton in this language.
    pub fn github(&self, language: Language) -> Result<Files, Error> {
        let mut files = self.assignment.working_files(language)?;
        let installation = self.installation().into_iter();
        files.extend(
            installation.map(|(path, content)| (format!(".github/orrery/{path}"), content)),
        );
        files.insert(
            ".github/workflows/tests.yml".into(),
            self.filled(include_str!("templates/actions.yml")).into(),
        );
        Ok(files)
    }

    /// A course with these settings and this assignment, without solutions, and a script that installs Orrery.
    fn common(&self, settings: &str) -> Files {
        let (mut files, mut name) = (self.installation(), self.assignment.name.clone());
        if !self.assignment.is_builtin {
            name = format!("assignments/{name}");
            files.extend(
                self.assignment
                    .public_files()
                    .into_iter()
                    .map(|(path, content)| (format!("{name}/{path}"), content)),
            );
        }
        let name = toml::Value::from(name);
        let course = format!("format = 1\n{settings}\n\n[[assignments]]\nname = {name}\n");
        files.insert(Course::FILE.into(), course.into());
        files
    }

    fn installation(&self) -> Files {
        let mut files = Files::new();
        let install = match &self.installation {
            Installation::Git(address) => {
                format!("cargo install --locked --root \"$1\" --git {} orrery", shell_word(address))
            }
            Installation::Program(wheel) if let Some(name) = wheel_name(wheel) => {
                files.insert(name.clone(), wheel.clone());
                format!(
                    r#"python3 -m pip install --no-index --target "$1/wheel" "$(dirname "$0")/{name}" &&
  mkdir -p "$1/bin" && mv "$1/wheel/bin/orrery" "$1/bin/orrery""#
                )
            }
            Installation::Program(program) => {
                files.insert("orrery".into(), program.clone());
                String::from(r#"install -D "$(dirname "$0")/orrery" "$1/bin/orrery""#)
            }
        };
        let script = format!("#!/bin/sh\n# Installs Orrery as $1/bin/orrery.\n{install}\n");
        files.insert("install.sh".into(), script.into());
        files
    }

    fn filled(&self, template: &str) -> String {
        let packages = self.assignment.packages.join(" ");
        let mut lines: Vec<_> = template.split_inclusive('\n').collect();
        if packages.is_empty() {
            lines.retain(|line| !line.contains("@PACKAGES@"));
        }
        lines
            .concat()
            .replace("@PACKAGES@", &packages)
            .replace("@ASSIGNMENT@", &shell_word(&self.assignment.name))
    }
}
