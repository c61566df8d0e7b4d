//! An assignment: `assignment.toml` and the files beside it. `docs/teach/assignments.md` describes the format.

mod builtin;
mod corners;
mod handed_out;
mod hidden;
mod migrate;
mod requirement;
mod reruns;
mod rules;
mod systems;
mod validate;
mod version;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use orrery_scenarios::{Catalogue, Scenario, did_you_mean, read_text};
use serde::Deserialize;
use serde_json::{Map, Value as Json};

use crate::Error;
use crate::files::{self, Files, Links};

pub(crate) use corners::Corners;
pub(crate) use requirement::Hunt;
pub use requirement::{Band, Bounds, Hints, Kind, ManualRequirement, Requirement, Task};
pub(crate) use systems::RUNNING;

pub(crate) const MANIFEST: &str = "assignment.toml";
pub(crate) const HANDOUT: &str = "handout.md";
pub(crate) const TESTS: &str = "tests/";
pub(crate) const STARTER: &str = "starter/";
pub(crate) const HIDDEN: &str = "hidden/";
pub(crate) const SOLUTIONS: &str = "solutions/";

/// An assignment with all its files.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Assignment {
    /// The name of the assignment's folder.
    #[serde(skip)]
    pub name: String,
    /// Whether the assignment is built in.
    #[serde(skip)]
    pub is_builtin: bool,
    /// The files of the assignment, including the solutions.
    #[serde(skip)]
    pub files: Files,
    /// The version of the file format, which is 1.
    format: u32,
    /// The title, which states the task in a few words.
    pub title: String,
    /// The concept that the assignment teaches, in one sentence.
    pub idea: String,
    /// The hours that students are expected to need.
    pub hours: u32,
    /// The kind of answer that students submit. The default is `node`.
    #[serde(default)]
    pub answer: Answer,
    /// The shell command that builds a submission. By default, the submission's main file decides it.
    pub(crate) build: Option<String>,
    /// The command that starts a submission. By default, the submission's main file decides it.
    pub(crate) command: Option<String>,
    /// The packages of Ubuntu that students and grading services install.
    #[serde(default)]
    pub(crate) packages: Vec<String>,
    /// The requests that a node must answer. Skeletons are written from them.
    #[serde(default)]
    pub requests: Vec<Request>,
    /// The facts that a node must report. Skeletons are written from them.
    #[serde(default)]
    pub notes: Vec<Note>,
    /// The requirements, in the order in which students work on them.
    pub requirements: Vec<Requirement>,
    /// The requirements that the lecturer marks by hand, such as a report.
    #[serde(default)]
    pub manual_requirements: Vec<ManualRequirement>,
    /// With `true`, nodes must report a role and an epoch, and a failure says so if none does. This is the default if the handout
    /// mentions `role` in backquotes.
    pub(crate) roles: Option<bool>,
    /// The table `rules.NAME` replaces a requirement's title and hints when the rule with this name is violated.
    #[serde(default)]
    rules: BTreeMap<String, rules::Rule>,
    /// The files that come from built-in assignments, as in `shared."tests/votes.toml" = "raft/tests/votes.toml"`.
    #[serde(default)]
    shared: BTreeMap<String, String>,
    /// The conditions that the handout allows, from which the `corners` of requirements are generated.
    #[serde(default)]
    limits: corners::Limits,
    /// The scenarios that safety requirements run again under other conditions.
    reruns: Option<reruns::Reruns>,
    /// The scenarios that are generated from the limits.
    #[serde(skip)]
    corner_names: BTreeSet<String>,
    /// Those of them that no requirement has among its `scenarios`.
    #[serde(skip)]
    calm_corners: Vec<corners::CalmCorner>,
    /// The hidden scenarios, by requirement. They are not among its `scenarios`.
    #[serde(skip)]
    hidden: BTreeMap<String, Vec<String>>,
    #[serde(skip)]
    unused_files: Vec<String>,
}

/// The kind of answer that students submit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Answer {
    /// Students write the program that each node runs.
    #[default]
    Node,
    /// Students hand in a token or a plan file for each requirement.
    Run,
    /// Students write a program that judges runs.
    Checker,
}

/// A request of the contract.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// An example of the request's body, which must have a `type`.
    pub example: Map<String, Json>,
    /// The body of the reply to the example.
    pub reply: Map<String, Json>,
    /// A description of how the node must handle the request.
    pub about: String,
}

/// A note of the contract.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Note {
    /// An example of the note's body, which must have a `type`.
    pub example: Map<String, Json>,
    /// A description of when the node must report the note.
    pub about: String,
}

impl Assignment {
    /// The names of the built-in assignments, in teaching order.
    pub fn builtin_names() -> Vec<&'static str> {
        builtin::names()
    }

    /// Loads a built-in assignment or a folder. A built-in name takes precedence, so `./raft` names the
    /// folder.
    ///
    /// # Errors
    /// Returns an error if there is no such assignment, or if it is invalid.
    pub fn load(name_or_folder: &str) -> Result<Self, Error> {
        let names = builtin::names();
        if names.contains(&name_or_folder) {
            return Self::parse(name_or_folder, None, builtin::files(name_or_folder));
        }
        let folder = Path::new(name_or_folder);
        if !folder.is_dir() {
            let hint = did_you_mean(name_or_folder, &names, "built-in assignments");
            return Err(Error::Other(format!(
                "there is no assignment or folder `{name_or_folder}`: {hint}"
            )));
        }
        Self::from_folder(folder)
    }

    /// Loads the assignment in `folder`.
    ///
    /// # Errors
    /// Returns an error if the folder cannot be read or the assignment is invalid.
    pub fn from_folder(folder: &Path) -> Result<Self, Error> {
        let failed = |error| Error::io("read", folder, &error);
        let manifest = folder.join(MANIFEST);
        manifest.metadata().map_err(|error| Error::io("read", &manifest, &error))?;
        let handout = read_text(&folder.join(HANDOUT)).unwrap_or_default();
        let files = files::read(folder, Links::Follow, |path| {
            handed_out::includes(path, &handout) || is_private(path)
        });
        let mut files = files.map_err(failed)?;
        for (path, content) in &mut files {
            let path = folder.join(path);
            if path.extension().is_some_and(|extension| extension == "md" || extension == "toml") {
                *content =
                    read_text(&path).map_err(|error| Error::io("read", &path, &error))?.into();
            }
        }
        let absolute = folder.canonicalize().map_err(failed)?;
        let name = absolute.file_name().unwrap_or_default().to_string_lossy();
        let mut unused_files = files::paths(folder);
        unused_files.retain(|path| files::has_room(&files, path));
        Ok(Self { unused_files, ..Self::parse(&name, Some(folder), files)? })
    }

    /// A built-in assignment has no `folder`.
    fn parse(name: &str, folder: Option<&Path>, files: Files) -> Result<Self, Error> {
        let is_builtin = folder.is_none();
        let path = folder.unwrap_or_else(|| Path::new(name)).join(MANIFEST).display().to_string();
        let text = files::text(&files, MANIFEST).unwrap_or_default();
        let parsed: Self =
            toml::from_str(&text).map_err(|error| Error::toml(&path, &text, &error))?;
        let mut assignment = Self { name: name.into(), files, is_builtin, ..parsed };
        assignment.add_shared_files();
        // This reads every scenario, and a course loads all its assignments. A test validates the built-in ones.
        if !is_builtin {
            validate::assignment(&assignment).map_err(|mistake| mistake.located(&path, &text))?;
        }
        assignment.separate_hidden_scenarios();
        assignment.add_public_corners();
        Ok(assignment)
    }

    /// A file in the folder takes precedence, so a copy of an assignment can change it.
    fn add_shared_files(&mut self) {
        for (path, source) in &self.shared {
            let Some((name, file)) = source.split_once('/') else { continue };
            if let Some(content) = builtin::files(name).remove(file) {
                self.files.entry(path.clone()).or_insert(content);
            }
        }
    }

    /// The paths in the assignment's folder that are no part of it. Neither students nor tests get them.
    pub fn unused_files(&self) -> &[String] {
        &self.unused_files
    }

    /// Why a built-in assignment has no solutions, if it has none.
    pub fn why_no_solutions(&self) -> Option<String> {
        (self.is_builtin && self.solutions().is_empty()).then(|| {
            let why = builtin::why_no_solutions();
            format!("this installation has no solutions of `{}`: {why}", self.name)
        })
    }

    /// The points of all requirements, including those that are marked by hand.
    pub fn points(&self) -> u32 {
        let manual = self.manual_requirements.iter().map(|requirement| requirement.points);
        self.tested_points() + manual.sum::<u32>()
    }

    /// The points that tests award.
    pub fn tested_points(&self) -> u32 {
        self.requirements.iter().map(|requirement| requirement.points).sum()
    }

    /// The task, in Markdown.
    pub fn handout(&self) -> String {
        files::text(&self.files, HANDOUT).unwrap_or_default()
    }

    /// The requirement with this name.
    ///
    /// # Errors
    /// Returns an error if there is no such requirement.
    pub fn requirement(&self, name: &str) -> Result<&Requirement, Error> {
        self.requirements.iter().find(|requirement| requirement.name == name).ok_or_else(|| {
            if self.manual_requirements.iter().any(|manual| manual.name == name) {
                return Error::Other(format!(
                    "`{name}` is marked by hand: it has no test and no hints"
                ));
            }
            let names: Vec<&str> =
                self.requirements.iter().map(|requirement| &*requirement.name).collect();
            let hint = did_you_mean(name, &names, "requirements");
            Error::Other(format!("`{}` has no requirement `{name}`: {hint}", self.name))
        })
    }

    /// Loads one of the assignment's scenario files, or a built-in scenario.
    ///
    /// # Errors
    /// Returns an error if it is missing or invalid.
    #[doc(hidden)]
    pub fn scenario(&self, name: &str) -> Result<Scenario, Error> {
        if (is_public(name) || name.starts_with(HIDDEN))
            && let Some(text) = files::text(&self.files, name)
        {
            return Ok(Scenario::from_text(name, &text)?);
        }
        // Its goals are requirements, so neither a plan nor a setting may remove them.
        Catalogue::builtin().get(name).map(Scenario::into_literal).ok_or_else(|| {
            Error::Other(format!(
                "`{name}` is neither a file in tests/ or hidden/ nor a built-in scenario"
            ))
        })
    }
}

fn is_private(path: &str) -> bool {
    path.starts_with(HIDDEN) || path.starts_with(SOLUTIONS)
}

/// Whether this is the manifest, the handout or a public test.
pub(crate) fn is_public(path: &str) -> bool {
    path == MANIFEST || path == HANDOUT || path.starts_with(TESTS)
}
