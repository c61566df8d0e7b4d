//! Plan files: the plan of a run, separate from its scenario. Runs that a person changed, and shrunk plans, are
//! identified by their scenario and such a file.

mod write;

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use serde_json::Value as Json;

use orrery_sim::SimTime;
use orrery_sim::plan::Item;

use crate::document::error::{Place, Problem, Problems, ScenarioErrors, Source};
use crate::document::tree::{Tree, Value, parse_document};
use crate::format::key_value::Override;
use crate::format::read::{Fields, boolean, list, text, time, whole};
use crate::support::text::{plain, read_text};

pub use write::PlanFileError;
pub(crate) use write::checked;

const KEYS: [&str; 9] =
    ["format", "scenario", "replaces", "plan", "seed", "set", "bugs", "goals", "runs_until"];

/// A plan in a file of its own.
#[derive(Clone, Debug)]
pub struct PlanFile {
    name: String,
    text: Arc<str>,
    /// The list `plan`.
    pub(crate) items: Tree,
    pub(crate) replaces: bool,
    /// The scenario to which it belongs, according to the file.
    scenario: Option<Tree>,
    options: Options,
}

/// How the run of a plan file differs from the default run of its scenario.
#[derive(Clone, Debug, Default)]
pub(crate) struct Options {
    pub seed: Option<u64>,
    pub overrides: Vec<Override>,
    pub bugs: Vec<String>,
    /// Whether it has `goals = false`.
    pub has_tentative_goals: bool,
    pub runs_until: Option<SimTime>,
}

impl Options {
    fn read(fields: &mut Fields<'_>, problems: &mut Problems) -> Self {
        let seed = fields.get("seed").and_then(|tree| whole(tree, 0, problems));
        let mut options = Self { seed, ..Self::default() };
        if let Some(set) = fields.get("set") {
            for tree in list(set, "`set`", problems) {
                match text(tree, problems).map(str::parse::<Override>) {
                    Some(Ok(change)) => options.overrides.push(change),
                    Some(Err(error)) => problems.push(tree.problem(error.to_string())),
                    None => {}
                }
            }
        }
        if let Some(bugs) = fields.get("bugs") {
            for tree in list(bugs, "`bugs`", problems) {
                options.bugs.extend(text(tree, problems).map(String::from));
            }
        }
        options.has_tentative_goals =
            fields.get("goals").and_then(|it| boolean(it, problems)) == Some(false);
        options.runs_until = fields.get("runs_until").and_then(|tree| time(tree, problems));
        options
    }
}

impl PlanFile {
    /// Reads the plan file at `path`, relative to the current folder.
    ///
    /// # Errors
    /// Returns an error if it cannot be read, or is not a plan file.
    pub fn load(path: &str) -> Result<Self, ScenarioErrors> {
        match read_text(Path::new(path)) {
            Ok(text) => Self::from_text(path, &text),
            Err(error) => {
                let message = format!("the plan file `{path}` cannot be read: {error}");
                let help = "its path is relative to the current folder";
                Err(ScenarioErrors::nowhere(path, Problem::nowhere(message).help(help)))
            }
        }
    }

    /// Parses the plan file `text`, whose path is `name`. Its items are checked together with a scenario, by
    /// [`Scenario::case`](crate::Scenario::case).
    ///
    /// # Errors
    /// Returns an error if it is not a plan file.
    pub fn from_text(name: &str, text: &str) -> Result<Self, ScenarioErrors> {
        let mut problems = Problems::default();
        let text: Arc<str> = plain(text).into();
        let file = Arc::new((name.to_string(), Arc::clone(&text)));
        let place =
            |span: Range<usize>| Place { source: Source::OtherFile(Arc::clone(&file)), span };
        let document = parse_document(&text, &place, &mut problems);
        let head = problems.is_empty().then(|| Head::read(&document, &mut problems)).flatten();
        match head.filter(|_| problems.is_empty()) {
            None => Err(problems.into_errors(name, &text)),
            Some(Head { items, replaces, scenario, options }) => {
                Ok(Self { name: name.into(), text, items, replaces, scenario, options })
            }
        }
    }

    /// Treats the list `items` from the file `name` as the content of a plan file.
    pub(crate) fn of_items(name: &str, text: &Arc<str>, items: &Tree) -> Self {
        let (name, text) = (name.into(), Arc::clone(text));
        Self {
            name,
            text,
            items: items.clone(),
            replaces: false,
            scenario: None,
            options: Options::default(),
        }
    }

    /// The text of a plan file with these items for `scenario`. With `replaces`, nothing else happens in the run.
    /// Otherwise, the items follow those of the scenario.
    ///
    /// # Errors
    /// Returns an error if an item contains something that a file cannot express, such as a name with a blank.
    pub fn write(
        scenario: &str,
        replaces: bool,
        items: &[Item<Json>],
    ) -> Result<String, PlanFileError> {
        checked(scenario, &Options::default(), replaces, items)
    }

    /// The name of its scenario, if the file has one.
    pub fn scenario(&self) -> Option<&str> {
        self.scenario.as_ref()?.as_text()
    }

    /// The seed of its run, if the file has one. [`Scenario::case`](crate::Scenario::case) applies neither this, nor the overrides and the bugs.
    pub const fn seed(&self) -> Option<u64> {
        self.options.seed
    }

    /// The overrides of its run.
    pub fn overrides(&self) -> &[Override] {
        &self.options.overrides
    }

    /// The planted bugs of its run.
    pub fn bugs(&self) -> &[String] {
        &self.options.bugs
    }

    /// Whether the goals of a built-in story are tentative with it. With other plans they bind: they may be counterexamples of a goal.
    pub(crate) const fn has_tentative_goals(&self) -> bool {
        self.options.has_tentative_goals
    }

    /// The later end to which its run goes on.
    pub(crate) const fn runs_until(&self) -> Option<SimTime> {
        self.options.runs_until
    }

    /// The path of the file.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The file as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether its items replace those of the scenario instead of following them.
    pub const fn replaces(&self) -> bool {
        self.replaces
    }

    /// Reports an error if the file belongs to another scenario than `name`.
    pub(crate) fn check_scenario(&self, name: &str, problems: &mut Problems) {
        let Some(tree) = &self.scenario else { return };
        if let Some(other) = tree.as_text().filter(|other| *other != name) {
            let message = format!("this plan belongs to `{other}`, not to `{name}`");
            let help = format!("run `{other}` with it, or write `scenario = \"{name}\"`");
            problems.push(tree.problem(message).help(help));
        }
    }
}

/// The content of a plan file.
struct Head {
    items: Tree,
    replaces: bool,
    scenario: Option<Tree>,
    options: Options,
}

impl Head {
    fn read(document: &Tree, problems: &mut Problems) -> Option<Self> {
        const HELP: &str = "write `format = 1` at the top of the file";
        let mut fields = Fields::of(document, "a plan file", problems)?;
        let missing = |key: &str| {
            let start = Place { span: 0..0, ..document.place.clone() };
            Problem::at(&start, format!("the plan file has no `{key}`"))
        };
        match fields.get("format") {
            Some(Tree { value: Value::Integer(1), .. }) => {}
            Some(tree) => {
                let message =
                    format!("this version of Orrery reads format 1, not {}", tree.shown());
                problems.push(tree.problem(message).help(HELP));
            }
            None => problems.push(missing("format").help(HELP)),
        }
        let scenario = fields.get("scenario");
        if let Some(tree) = scenario {
            text(tree, problems);
        }
        let replaces = fields.get("replaces").and_then(|tree| boolean(tree, problems));
        let items = fields.get("plan");
        let options = Options::read(&mut fields, problems);
        fields.finish(&KEYS, problems);
        if items.is_none() {
            let help = "write an item: `[[plan]]`, and below it `at = \"2s\"` and `crash = \"n1\"`";
            problems.push(missing("plan").help(help));
        }
        let items = items?;
        list(items, "`plan`", problems);
        Some(Self {
            items: items.clone(),
            replaces: replaces.unwrap_or(false),
            scenario: scenario.cloned(),
            options,
        })
    }
}
