//! A student's work on an assignment: its tests, its runs, and the file to hand in.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use orrery_course::files::Files;
use orrery_course::{
    Assignment, Failure, Language, Marker, Options, Outcome, Requirement, Submission, evaluate, zip,
};
use orrery_harness::Registry;
use orrery_process::Pool;
use orrery_run::notation::EffectKind;
use orrery_sandbox::page::Page as _;
use orrery_scenarios::{Catalogue, Token};
use orrery_sim::text::plural;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::boundary::tell;
use crate::link::Run;
use crate::python::{Python, texts};

/// The most printed lines that a failure shows.
const PRINTED: usize = 30;

#[derive(Deserialize)]
pub(crate) struct Work {
    assignment: String,
    /// The files that the student has written, by path.
    files: BTreeMap<String, String>,
    /// The number of hints used, by requirement.
    hints: BTreeMap<String, u32>,
}

impl Work {
    pub(crate) fn describe(name: &str) -> Result<Json, String> {
        let assignment = load(name)?;
        let mut files = texts(&new_folder(&assignment)?);
        let mut library = files.clone();
        library.retain(|path, _| path.starts_with("orrery"));
        files.retain(|path, _| path.starts_with(assignment.answer_path(Language::Python)));
        let requirements = assignment.requirements.iter();
        let hints: BTreeMap<_, _> = requirements
            .map(|requirement| (&requirement.name, requirement.hints.levels()))
            .collect();
        Ok(json!({
            "title": assignment.title,
            "handout": assignment.handout(),
            "files": files,
            "library": library,
            "hints": hints,
        }))
    }

    /// Tests as `orrery test` does, up to the first requirement that loses points.
    pub(crate) fn test(&self, registry: &Registry) -> Result<Json, String> {
        let (assignment, folder) = self.folder()?;
        let built = Submission::from_files(&folder).build(&assignment);
        let options = Options {
            progress: &|requirement: &Requirement| {
                tell(&json!({"do": "progress", "text": requirement.name}));
            },
            stop_at_first: true,
            stories: 1,
            ..Options::default()
        };
        let results = built.and_then(|built| evaluate(registry, &assignment, &built, &options));
        let results = results.map_err(|error| error.to_string())?;
        let line = |outcome: &Outcome| {
            let is_slip = outcome.failure.as_ref().is_some_and(Failure::is_slip);
            // The facts of a slip already quote what was printed.
            let failure = outcome.failure.as_ref().filter(|_| !is_slip);
            json!({
                "outcome": outcome,
                "tried": tried(outcome),
                "isSlip": is_slip,
                "hintOfRule": assignment.hint_of_rule(outcome),
                "printed": failure.and_then(|it| self.printed(registry, it)).unwrap_or_default(),
            })
        };
        Ok(json!({
            "points": results.points(),
            "possible": results.possible(),
            "requirements": results.requirements.iter().map(line).collect::<Vec<_>>(),
        }))
    }

    /// The last lines that the nodes print in the run of a failure.
    fn printed(&self, registry: &Registry, failure: &Failure) -> Option<Vec<String>> {
        let saved = failure.saved.as_ref();
        let token = saved.map(|saved| &saved.token).or(failure.token.as_ref())?;
        let file = saved.map(|saved| (saved.path.clone(), saved.text.clone()));
        let run = self.resolve(registry, token, file).ok()?;
        let mut session = run.subject.begin(&run.case).ok()?;
        session.complete();
        let mut lines = vec![];
        for row in session.rows() {
            let Some(node) = row.node else { continue };
            lines.extend(row.effects_of(EffectKind::Print).map(|text| format!("{node}: {text}")));
        }
        Some(lines.split_off(lines.len().saturating_sub(PRINTED)))
    }

    /// The run of a token that a test has given.
    pub(crate) fn resolve(
        &self,
        registry: &Registry,
        token: &str,
        saved: Option<(String, String)>,
    ) -> Result<Run, String> {
        let (_, folder) = self.folder()?;
        Python.write(&folder);
        let mut files = texts(&folder);
        files.extend(saved);
        let token = token.parse::<Token>().map_err(|error| error.to_string())?;
        let mut catalogue = Catalogue::builtin();
        if let Some(text) = files.get(&token.scenario) {
            catalogue = catalogue.with(token.scenario.clone(), text.clone());
        }
        let scenario = catalogue.load(&token.scenario).map_err(|errors| errors.plain())?;
        let plan = token.plan.as_deref().and_then(|path| Some((path, files.get(path)?.as_str())));
        // The processes of an earlier run have earlier code.
        let registry = registry.clone().with(Pool::default().subject());
        Run::new(&registry, (scenario, token.seed, token.overrides, token.bugs), plan)
    }

    /// The zip file of `orrery hand-in`, in base64.
    pub(crate) fn hand_in(&self) -> Result<Json, String> {
        let (_, folder) = self.folder()?;
        Ok(BASE64_STANDARD.encode(zip::pack(&Submission::from_files(&folder).files)).into())
    }

    /// The assignment, and the working folder that this work would have on a disk.
    fn folder(&self) -> Result<(Assignment, Files), String> {
        let assignment = load(&self.assignment)?;
        let mut folder = new_folder(&assignment)?;
        let marker = Submission::from_files(&folder).marker.ok_or("the folder has no marker")?;
        let marker = Marker { hints: self.hints.clone(), ..marker };
        folder.insert(Marker::FILE.into(), marker.text(&assignment).into());
        folder.extend(self.files.iter().map(|(path, text)| (path.clone(), text.clone().into())));
        Ok((assignment, folder))
    }
}

/// What was tried for a requirement, without the counts that are zero.
fn tried(Outcome { counts, .. }: &Outcome) -> String {
    let all = [(counts.runs, "run"), (counts.states, "state"), (counts.unknown, "unknown verdict")];
    let words = |(count, noun)| plural(count, noun);
    all.into_iter().filter(|(count, _)| 0 < *count).map(words).collect::<Vec<_>>().join(", ")
}

fn load(name: &str) -> Result<Assignment, String> {
    Assignment::load(name).map_err(|error| error.to_string())
}

fn new_folder(assignment: &Assignment) -> Result<Files, String> {
    assignment.working_files(Language::Python).map_err(|error| error.to_string())
}
