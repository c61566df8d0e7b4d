//! The smallest failing runs of the past, in files beside the source file. Unlike seeds, they survive a change of the code.

use std::collections::BTreeSet;
use std::panic::Location;
use std::path::{Path, PathBuf};

use orrery_check::encoding::read_text;
use orrery_explain::counterexample::Counterexample;
use orrery_run::files::write_under_free_name;
use orrery_run::spec::{Case, CaseError, Checks, RunOptions};
use orrery_run::verdict::Report;
use orrery_search::saved::{Fit, Replay, SavedFailure, TestSettings};
use orrery_search::shrink::Deadline;
use orrery_sim::Digest;
use orrery_sim::plan::Action;
use serde_json::Value as Json;

use super::failing::message;
use super::progress::tell;
use super::run::{Test, cargo_command, name_of};
use crate::subject::Subject;

/// Writes a saved failure as a scenario. That format belongs to a crate that depends on this one.
pub(super) type Write = fn(&Case, &SavedFailure) -> String;
/// Reads it from a file's name and text.
pub(super) type Read = fn(&str, &str) -> Result<(Case, SavedFailure), String>;

/// Where and how the tests of one source file save their failures.
#[derive(Clone, Copy)]
pub(super) struct Store {
    pub place: &'static Location<'static>,
    pub write: Write,
    pub read: Read,
}

impl Test<'_> {
    /// The folder of this test. The path of a source file is relative to its workspace, and a test runs in its package.
    fn folder(&self) -> Option<(Store, PathBuf)> {
        let (store, here) = (self.store?, std::env::current_dir().ok()?);
        let source =
            here.ancestors().map(|it| it.join(store.place.file())).find(|it| it.is_file())?;
        let name =
            if self.case.scenario.is_empty() { &self.case.protocol } else { &self.case.scenario };
        let name = name.replace("::", "-").replace(|c: char| !c.is_alphanumeric() && c != '-', "_");
        Some((
            store,
            source.strip_prefix(&here).unwrap_or(&source).with_extension("failures").join(name),
        ))
    }

    /// Saves the failing run of `case`, with the `message` of the test and the `command` that repeats it. Returns the line that says so.
    pub(super) fn save(&self, case: &Case, message: &str, command: &str) -> Option<String> {
        let (store, folder) = self.folder()?;
        let mut saved = SavedFailure::of(self.subject, case).ok()??;
        let title = format!("A failure of {}", name_of(case));
        // Claims and strategies are code. Operations become JSON, because TOML has no null.
        let mut written = Case { title, checks: Checks::default(), bugs: vec![], ..case.clone() };
        for operation in operations(&mut written) {
            *operation = operation.to_string().into();
        }
        if case.checks.has_oracles {
            written.checks.has_oracles = true;
        }
        written.checks.ignored.clone_from(&case.checks.ignored);
        saved.test = Some(TestSettings {
            conditions: conditions(self.subject, self.case, &saved.rule),
            workload: written.clients.workload.take_if(|it| it.mix.is_empty()).is_some(),
            within: case.checks.goals.first().and_then(|goal| goal.within),
            message: Some(message.into()),
            command: Some(command.into()),
            kernel_revision: None,
        });
        let text = (store.write)(&written, &saved);
        // The user may have edited an earlier file of this run.
        let name = |number| match number {
            1 => folder.join(format!("{:.8}{}.toml", saved.digest, self.suffix_of(case))),
            _ => folder.join(format!("{:.8}-{number}{}.toml", saved.digest, self.suffix_of(case))),
        };
        let result = (store.read)("the file", &text).and_then(|(back, saved)| {
            let report = self
                .completed(back, &saved)
                .and_then(|it| self.subject.run(&it, &RunOptions::default()));
            if report.map_err(|error| error.0)?.digest != saved.digest {
                return Err(String::from("a scenario cannot express this run"));
            }
            std::fs::create_dir_all(&folder)
                .and_then(|()| write_under_free_name(name, &text))
                .map_err(|error| error.to_string())
        });
        Some(match result {
            Ok(path) => saved_in(&path),
            Err(error) => format!("\nThe run cannot be saved in {}: {error}", name(1).display()),
        })
    }

    fn completed(&self, case: Case, saved: &SavedFailure) -> Result<Case, CaseError> {
        case_for_test(saved, self.subject, self.case, case)
    }

    /// Replays the saved failures, unless one seed was requested. Returns a message if one fails, leaves its rule
    /// unchecked, or cannot be read.
    pub(super) fn replay_saved(&self) -> Result<(), String> {
        self.replay_each_saved(&mut |_, message| Err(message))
    }

    /// The same, but `failed` gets the report and the message of each that fails.
    pub(super) fn replay_each_saved(
        &self,
        failed: &mut dyn FnMut(&Report, String) -> Result<(), String>,
    ) -> Result<(), String> {
        let Some((store, folder)) = self.folder().filter(|_| self.settings.seed.is_none()) else {
            return Ok(());
        };
        let files =
            std::fs::read_dir(folder).into_iter().flatten().flatten().map(|file| file.path());
        for path in
            files.filter(|path| path.extension() == Some("toml".as_ref())).collect::<BTreeSet<_>>()
        {
            let name = path.display().to_string();
            let text = read_text(&path).map_err(|error| format!("{name}: {error}"));
            let (case, saved) = (text.and_then(|text| (store.read)(&name, &text)))
                .map_err(|error| format!("correct or delete this saved failure:\n{error}"))?;
            match self.completed(case, &saved).and_then(|case| saved.replay(self.subject, &case)) {
                Ok(replay) if replay.fails() => {
                    let message = self.fails_again(&path, &saved, &replay);
                    failed(&replay.report, message.unwrap_or_else(|error| error.0))?;
                }
                Ok(Replay { fit: Fit::NotChecked(why), .. }) => {
                    return Err(format!(
                        "the saved failure {name} has not checked `{}`: {why}\nIf the nodes are meant to act so, delete that file.",
                        saved.rule
                    ));
                }
                Ok(Replay { fit: Fit::DoesNotFit(why), .. }) | Err(CaseError(why)) => {
                    tell(&format!(
                        "{}: the saved failure {name} does not fit: {why}\n  the test goes on without it",
                        name_of(self.case)
                    ));
                }
                Ok(_) => {}
            }
        }
        Ok(())
    }

    /// The message of a replay that fails. It keeps the words of the first failure, because a test may expect them.
    fn fails_again(
        &self,
        path: &Path,
        saved: &SavedFailure,
        replay: &Replay,
    ) -> Result<String, CaseError> {
        let first = saved.test.as_ref().and_then(|it| it.message.clone().zip(it.command.clone()));
        let mut again = cargo_command(&replay.case.scenario);
        let mut origin = String::from("The smallest run that fails this way has been replayed:");
        if let Some((text, command)) = first
            && replay.fit != Fit::FailsAnotherRule
        {
            // Every release begins a message with these two paragraphs.
            let mut paragraphs = text.split("\n\n");
            let first_summary = paragraphs.next().unwrap_or_default();
            let first_origin = paragraphs.next().unwrap_or_default();
            if replay.fit == Fit::Same {
                again = command;
                origin = first_origin.into();
            } else {
                origin = format!(
                    "The code has changed since the first failure, which was:\n  {first_summary}\n  {}\n{origin}",
                    first_origin.trim_end_matches(':').replace('\n', " ")
                );
            }
        }
        let found = Counterexample::of(self.subject, &replay.case, &replay.report)?;
        let mut parts = vec![message(&found, &origin)];
        parts.push(match replay.fit {
            Fit::FailsAnotherRule => {
                format!("{}\nIt was saved for another rule: {}.", saved_in(path), saved.rule)
            }
            _ => format!("{}\nThe saved failure still fails.", saved_in(path)),
        });
        let deadline = Deadline::after(self.settings.shrink_time);
        Ok(self.with_next_steps(parts, &replay.case, &again, deadline))
    }
}

/// The case of a file, with the present properties of the `test` that has saved it.
///
/// # Errors
/// If the test has changed so much that the case says nothing about it.
pub fn case_for_test(
    saved: &SavedFailure,
    subject: &Subject,
    test: &Case,
    mut case: Case,
) -> Result<Case, CaseError> {
    let settings =
        saved.test.as_ref().filter(|it| has_conditions(subject, test, &saved.rule, &it.conditions));
    let other =
        || CaseError("the test has other nodes, clients, links, faults or time limits now".into());
    let settings = settings.ok_or_else(other)?;
    let test = test.clone();
    let installable = test.installable();
    let items = case.clone().plan.items;
    let mut installed = items.iter().filter_map(|item| item.action.version());
    if let Some(version) = installed.find(|it| !installable.contains(it)) {
        return Err(CaseError(format!("the test has no {}s", version.action())));
    }
    for operation in operations(&mut case) {
        let read = serde_json::from_str(operation.as_str().unwrap_or_default());
        *operation =
            read.map_err(|error| CaseError(format!("{operation} is not JSON: {error}")))?;
    }
    let mut checks = test.checks;
    checks.goals.retain(|goal| goal.name == saved.rule);
    checks.goals.iter_mut().for_each(|goal| goal.within = settings.within);
    if case.checks.has_oracles {
        checks.has_oracles = true;
    }
    checks.ignored.clone_from(&case.checks.ignored);
    if settings.workload {
        case.clients.workload = test.clients.workload;
    }
    Ok(Case { scenario: test.scenario, bugs: test.bugs, checks, ..case })
}

/// Whether some run of the test has the conditions with this digest.
///
/// A test can draw conditions. For example, a failure was saved when all connections broke after a second. If the test now draws
/// between a second and 15 minutes, that failure still refutes it.
fn has_conditions(subject: &Subject, test: &Case, rule: &str, digest: &str) -> bool {
    const TRIED_SEEDS: u64 = 64;
    let mut seeds = std::iter::once(test.seed).chain(0..TRIED_SEEDS);
    seeds.any(|seed| conditions(subject, &Case { seed, ..test.clone() }, rule) == digest)
}

/// A digest of the conditions under which the test claims `rule`. A run under other conditions refutes nothing.
fn conditions(subject: &Subject, test: &Case, rule: &str) -> String {
    let mut case = test.clone();
    let definition = subject.definition();
    definition.draw(&mut case);
    let model = definition.fault_model(case.nodes);
    let groups: BTreeSet<_> =
        model.families.iter().filter_map(|it| Some(it.traits().group? as u8)).collect();
    // Saved failures store this digest, so the shape of these values must stay.
    let model = Some((groups, model.down_at_most, model.drift_ppb));
    let goal = case.checks.goals.iter().find(|goal| goal.name == rule).map(|goal| goal.within);
    let faults = (model, case.swarm.map(|swarm| swarm.outage), case.liveness.is_some());
    let all =
        (case.nodes, case.clients.count, case.clients.timeout, case.links.default, faults, goal);
    let mut digest = Digest::of(&all).unwrap_or_default();

    for group in definition.groups().all() {
        let faults = (&group.families, group.down_at_most, group.drift_ppb);
        let entries = definition.entries(case.nodes);
        digest.feed(&(group, faults, entries)).expect("plain data has a digest");
    }
    format!("{:.8}", digest.to_string())
}

fn saved_in(path: &Path) -> String {
    format!("\nThe run is saved in {}, and is tried first from now on.", path.display())
}

fn operations(case: &mut Case) -> impl Iterator<Item = &mut Json> {
    case.plan.items.iter_mut().filter_map(|item| match &mut item.action {
        Action::Request { operation, .. } => Some(operation),
        _ => None,
    })
}
