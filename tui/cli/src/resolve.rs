//! Finds the run that the arguments name.

use std::path::Path;

use orrery_explain::recording::{self, RecordedSession, RecordingHeader, Source};
use orrery_harness::{Registry, Subject};
use orrery_run::protocol::host::Hosting;
use orrery_run::spec::Case;
use orrery_run::text::shell_path;
use orrery_scenarios::internal::{Expansion, expand, recorded_scenario, recorded_swarm};
use orrery_scenarios::{Fitted, Override, PlanFile, Scenario, Token};

use super::args::Which;
use super::output::Output;
use super::{Cli, CliError, plans};

/// What all output says about a run in real time.
pub(super) const REAL_TIME: &str =
    "the program runs in real time, so a run cannot be reproduced from its seed";
/// The way out of real time.
pub(super) const TURNS: &str = "Add `--turns` for Python, Node.js or the folder of a Go program, or use a library: `orrery new node --help`";

/// A run with its scenario, its protocol and its case.
pub(super) struct Resolved {
    pub scenario: Scenario,
    pub subject: Subject,
    pub case: Case,
    pub overrides: Vec<Override>,
    pub bugs: Vec<String>,
    /// How the nodes run, if they are programs.
    pub hosting: Option<Hosting>,
    /// How the scenario fits the code, if it is a saved failure.
    pub fit: Option<orrery_search::saved::Fit>,
    /// The mistakes in a file or a token that do not keep it from running.
    pub notes: Vec<String>,
    /// The scenario with all options expanded, for a recording.
    pub expanded: String,
}

impl Resolved {
    pub(super) fn is_real_time(&self) -> bool {
        self.hosting.as_ref().is_some_and(|hosting| hosting.is_real_time)
    }

    /// Refuses a run in real time, for commands that must make the same run many times.
    pub(super) fn repeatable(self) -> Result<Self, CliError> {
        if self.is_real_time() {
            return Err(CliError::Input(format!(
                "this command needs a reproducible run, but {REAL_TIME}.\n{TURNS}"
            )));
        }
        Ok(self)
    }

    /// Says on standard error what must be known about the scenario and its programs before they run.
    pub(super) fn announced(self) -> Self {
        let remarks = self.hosting.iter().flat_map(|hosting| &hosting.remarks).map(String::as_str);
        let of_fit = self.fit_remark();
        let remarks = remarks.chain(of_fit.as_deref()).chain(self.notes.iter().map(String::as_str));
        for remark in self.is_real_time().then_some(REAL_TIME).into_iter().chain(remarks) {
            Output::aside(&format!("note: {remark}"));
        }
        self
    }

    /// The origin of the run, for a recording.
    pub(super) fn source(&self, cli: &Cli) -> Source {
        // A run in real time is never replayed.
        let swarm =
            if self.is_real_time() { None } else { recorded_swarm(&self.case, &cli.registry) };
        let plan = self.scenario.plan_file();
        Source {
            text: Some(self.scenario.text().to_string()),
            plan: plan.map(|plan| (plan.name().to_string(), plan.text().to_string())),
            overrides: self.overrides.iter().map(ToString::to_string).collect(),
            expanded: Some(self.expanded.clone()),
            swarm,
        }
    }

    /// The seeds of the short sweep with which a search compares its result.
    pub(super) fn other_seeds(&self) -> std::ops::Range<u64> {
        0..if self.scenario.is_about_one_seed() { 0 } else { 100 }
    }

    /// The arguments of `orrery run` for the run of `seed`, as a person would type them.
    pub(super) fn arguments(&self, seed: u64) -> String {
        // An option that has got a note here would be refused if it were typed.
        if !self.notes.is_empty() && !self.overrides.is_empty() {
            return self.token(seed);
        }
        orrery_debugger::arguments::of_run(&self.scenario, seed, &self.overrides, &self.bugs)
    }

    /// What its runs do not check, with the lines that would.
    pub(super) fn unchecked(&self, is_idle: bool) -> Vec<String> {
        self.scenario.unchecked(&self.case, &self.overrides, &self.subject, is_idle)
    }

    /// The token that reproduces the run of `seed`.
    pub(super) fn token(&self, seed: u64) -> String {
        Token::of(&self.scenario, seed, &self.overrides, &self.bugs).to_string()
    }
}

/// Whether a text is a token and no name or path.
pub(super) fn is_token(text: &str) -> bool {
    text.contains('@') && text.contains('~')
}

/// Whether a text names no run, so that it can only be a topic or words to search for.
pub(super) fn is_query(cli: &Cli, text: &str) -> bool {
    let path = Path::new(text);
    let is_file = path.extension().is_some() || path.exists() && !path.is_dir();
    !is_token(text) && !is_file && cli.catalogue.get(text).is_none()
}

/// Whether a text is the name of a protocol or a topic, and of no scenario or file.
pub(super) fn is_protocol_or_topic(cli: &Cli, text: &str) -> bool {
    base_named(cli, text).is_some() || introduction_to_topic(cli, text).is_some()
}

/// Splits `raft/election@2`, as screens name a run.
fn name_and_seed(text: &str) -> (&str, Option<u64>) {
    match text.rsplit_once('@').map(|(name, seed)| (name, seed.parse())) {
        Some((name, Ok(seed))) if !Path::new(text).exists() => (name, Some(seed)),
        _ => (text, None),
    }
}

/// Whether a text is the path of a recording, or of an empty file that was meant to become one.
pub(super) fn is_recording(cli: &Cli, text: &str) -> bool {
    let path = Path::new(text);
    let is_scenario = path.extension().is_some_and(|extension| extension == "toml");
    let is_empty =
        || !is_scenario && path.metadata().is_ok_and(|file| file.is_file() && file.len() == 0);
    cli.catalogue.get(text).is_none() && (recording::is_recording(path) || is_empty())
}

/// Finds the run that `which` names.
pub(super) fn resolve(cli: &Cli, which: &Which) -> Result<Resolved, CliError> {
    if is_recording(cli, &which.what) {
        let path = shell_path(&which.what);
        return Err(CliError::Input(format!(
            "`{}` is a recording, which is a run already: `orrery tui {path}` opens it, `orrery replay {path}` reruns it and compares",
            which.what
        )));
    }
    if let Some(plan) = plans::load(cli, &which.what)? {
        return plans::resolve(cli, plan, which);
    }
    if !is_token(&which.what) {
        let (name, seed) = name_and_seed(&which.what);
        let mut overrides = which.shorthands.and(&which.set);
        let scenario = with_plan(load(cli, name, &mut overrides)?, which)?;
        let run = complete(cli, scenario, which.seed.or(seed), overrides, which.bugs.clone())?;
        return plans::past_last_change(cli, run, which);
    }
    let token: Token = which.what.parse().map_err(|error| CliError::Input(format!("{error}")))?;
    let (scenario, seed, mut overrides, mut bugs) =
        token.resolve(&cli.catalogue).map_err(|error| CliError::Input(error.to_string()))?;
    let scenario = with_plan(scenario, which)?;
    overrides.extend(which.shorthands.and(&which.set));
    bugs.extend(which.bugs.iter().filter(|bug| !bugs.contains(bug)).cloned().collect::<Vec<_>>());
    let resolved = complete(cli, scenario, Some(which.seed.unwrap_or(seed)), overrides, bugs)?;
    if let Some(revised) = token.revised(&resolved.scenario) {
        let today = resolved.token(resolved.case.seed);
        Output::aside(&format!("note: {revised}. Today's token is {today}"));
    }
    Ok(resolved)
}

/// The scenario that `name` means. It adds the usual victim to `overrides` if they need one.
pub(super) fn load(
    cli: &Cli,
    name: &str,
    overrides: &mut Vec<Override>,
) -> Result<Scenario, CliError> {
    let scenario = scenario_named(cli, name)?;
    if let Some(introduction) = introduction_to_topic(cli, name) {
        Output::aside(&format!(
            "note: the topic `{name}` runs its introductory scenario, {introduction}"
        ));
    }
    overrides.extend(scenario.usual_victim(overrides));
    Ok(scenario)
}

/// The scenario that a word means in every command: a built-in scenario, a file, the base of a name, or the introduction to a topic.
pub(super) fn scenario_named(cli: &Cli, name: &str) -> Result<Scenario, CliError> {
    let name = introduction_to_topic(cli, name).unwrap_or(name);
    // A file's name may look like an option. With its folder, its tokens can be pasted.
    if name.starts_with('-') {
        return Ok(cli.catalogue.load(&format!("./{name}"))?);
    }
    Ok(cli.catalogue.load(name)?)
}

/// The base of `name`, if that is the name of a protocol or an algorithm, and of no scenario or file.
pub(super) fn base_named(cli: &Cli, name: &str) -> Option<Scenario> {
    if is_query(cli, name) { cli.catalogue.base(name) } else { None }
}

/// The first scenario of a topic such as `clocks`, which has no base.
pub(super) fn introduction_to_topic<'c>(cli: &'c Cli, word: &str) -> Option<&'c str> {
    let is_topic = is_query(cli, word) && cli.catalogue.base(word).is_none();
    if is_topic { cli.catalogue.introduction(word) } else { None }
}

/// The scenario with the plan file that `which` names, if it names one.
fn with_plan(scenario: Scenario, which: &Which) -> Result<Scenario, CliError> {
    match &which.plan {
        None => Ok(scenario),
        Some(path) => Ok(scenario.with_plan(PlanFile::load(path)?)),
    }
}

/// The run of a recording, according to its header.
pub(super) fn recorded(
    cli: &Cli,
    path: &str,
    header: &RecordingHeader,
) -> Result<Resolved, CliError> {
    if let Some(problem) = unknown_protocol(cli, &header.protocol) {
        return Err(CliError::Input(format!(
            "{path} cannot be replayed: {problem}. `orrery tui {}` can still open it",
            shell_path(path)
        )));
    }
    if header.parameters[orrery_run::protocol::host::REAL_TIME] == true {
        let open = format!("`orrery tui {}` opens it", shell_path(path));
        return Err(CliError::Input(format!(
            "{path} cannot be replayed: {REAL_TIME}. {open}.\n{TURNS}"
        )));
    }
    let Some(text) = &header.text else {
        return Err(CliError::Input(format!(
            "{path} cannot be replayed: its run was made by code or on real machines, not by a scenario. `orrery tui {}` opens it",
            shell_path(path)
        )));
    };
    let scenario = recorded_scenario(header, text)?;
    let overrides = recorded_overrides(path, header)?;
    complete(cli, scenario, Some(header.seed), overrides, header.bugs.clone())
}

fn recorded_overrides(path: &str, header: &RecordingHeader) -> Result<Vec<Override>, CliError> {
    let read =
        |text: &String| text.parse().map_err(|error| CliError::Input(format!("{path}: {error}")));
    header.overrides.iter().map(read).collect()
}

/// Opens a recording, with the protocol's labels and figure if its run can be reproduced.
pub(super) fn open_recording(cli: &Cli, path: &str) -> Result<RecordedSession, CliError> {
    let session = RecordedSession::begin(Path::new(path))?;
    let header = session.first_line();
    // Looking at a file must never start a program that the file names.
    let simulated = cli.registry.all().filter(|subject| !subject.runs_programs());
    let registry = simulated.cloned().fold(Registry::default(), Registry::with);
    let fitted = header.text.as_ref().and_then(|text| {
        let scenario = recorded_scenario(header, text).ok()?;
        let overrides = recorded_overrides(path, header).ok()?;
        let case = scenario.case(&registry, Some(header.seed), &overrides, &header.bugs).ok()?;
        scenario.fit(registry.get(&case.protocol)?, case).ok()
    });
    if let Some(Fitted { subject, case, .. }) = fitted
        && let Ok(twin) = subject.begin(&case)
    {
        return Ok(session.illustrated_by(twin, || subject.record(&case, &Source::default()).ok()));
    }
    #[cfg(feature = "real")]
    if let Some((twin, recorder)) = super::real::cluster::twin(&registry, Path::new(path)) {
        return Ok(session.illustrated_by(twin, || Some(Box::new(recorder))));
    }
    Ok(session)
}

/// The message about a protocol that this program does not have.
pub(super) fn unknown_protocol(cli: &Cli, protocol: &str) -> Option<String> {
    if cli.registry.get(protocol).is_some() {
        return None;
    }
    let known: Vec<&str> = cli.registry.all().map(|subject| subject.name()).collect();
    let known = known.join(", ");
    Some(format!(
        "this program does not have the protocol `{protocol}`; it has {known}, and others come with `orrery::Cli::builtin().with(..)`"
    ))
}

pub(super) fn complete(
    cli: &Cli,
    scenario: Scenario,
    seed: Option<u64>,
    overrides: Vec<Override>,
    bugs: Vec<String>,
) -> Result<Resolved, CliError> {
    let expansion = expand(&scenario, &cli.registry, seed, &overrides, &bugs)?;
    let expanded = expansion.document();
    let Expansion { mut case, notes, .. } = expansion;
    case.token = Token::of(&scenario, case.seed, &overrides, &bugs).to_string();
    let subject = cli.registry.get(&case.protocol).cloned();
    let Some(subject) = subject else {
        return Err(CliError::Internal(format!("`{}` lost its protocol", case.scenario)));
    };
    #[cfg(feature = "course")]
    super::student::build_for(&case)?;
    let hosting = subject.hosting(&case)?;
    Resolved { scenario, subject, case, overrides, bugs, hosting, fit: None, notes, expanded }
        .fitted()
}
