//! The built-in scenarios, and those that users have written.
//!
//! To add a built-in scenario, begin with the file that `orrery new scenario NAME` writes:
//!
//! 1. Move it to `catalogue/FAMILY/NAME.toml`. The build lists that folder, and a test compares each scenario's verdict with its `expect`.
//!    `orrery sweep NAME --seeds 0..100` must pass too, unless the file says `one_seed = true`.
//! 2. Say in `about` what to watch for, and narrate the important moments with `notes`. If `about` mentions `--set`, offer that in `settings`.
//!    A note that is true only for some values names them in `with`. `tests/all/offered.txt` keeps the narration of each value, and a test
//!    requires that the figure differs when a setting is `false` or `none`.
//! 3. Give a new family its topic in `topics/table.rs`. That file also has the usual names, and the scenarios under "more".
//! 4. Update the golden digests and the generated tables, as CONTRIBUTING.md says.
//!
//! The catalogue has the order of the lines in `golden-digests.txt`. A new scenario follows the last of its family, and a new family comes last.
//! For another place, move its line there. Updates keep the order.
//!
//! A schedule that sweeps do not draw belongs in `tests/all/rare`, as a script. Write one for each bug that you find by reading.

use std::borrow::Cow;
use std::path::Path;

use crate::cases::lesson::Lesson;
use crate::cases::scenario::Scenario;
use crate::cases::topics::{Entry, Index, Suggestion};
use crate::document::error::{Problem, ScenarioErrors};
use crate::support::text::read_text;
use orrery_sim::suggest::closest;

/// The names and texts of scenarios below `programs/`.
macro_rules! compiled_in {
    ($($name:literal,)*) => {
        &[$(($name, include_str!(concat!("../../programs/", $name, ".toml"))),)*]
    };
}

/// The built-in scenarios, in the recommended reading order. `build.rs` lists them.
const COMPILED_IN: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/catalogue.rs"));

/// The built-in scenarios that run only with a program of the user.
const FOR_PROGRAMS: &[(&str, &str)] = compiled_in![
    "maelstrom/echo",
    "maelstrom/unique-ids",
    "maelstrom/broadcast",
    "maelstrom/g-set",
    "maelstrom/g-counter",
    "maelstrom/pn-counter",
    "maelstrom/lin-kv",
    "maelstrom/kafka",
    "maelstrom/txn-list-append",
    "maelstrom/txn-rw-register",
    "process/election",
];

pub(crate) fn is_builtin(name: &str, text: &str) -> bool {
    COMPILED_IN.contains(&(name, text))
}

/// All scenarios that can be found by name.
#[derive(Clone, Debug)]
pub struct Catalogue {
    entries: Vec<(Cow<'static, str>, Cow<'static, str>)>,
    /// A user's protocols, which run by their names.
    protocols: Vec<&'static str>,
}

impl Default for Catalogue {
    fn default() -> Self {
        Self::builtin()
    }
}

impl Catalogue {
    /// The scenarios that come with Orrery.
    pub fn builtin() -> Self {
        let entries = COMPILED_IN.iter().map(|(name, text)| ((*name).into(), (*text).into()));
        Self { entries: entries.collect(), protocols: Vec::new() }
    }

    /// No scenarios, for a program without the built-in protocols.
    pub const fn empty() -> Self {
        Self { entries: Vec::new(), protocols: Vec::new() }
    }

    /// Adds a scenario. It replaces an earlier one with the same name.
    #[must_use]
    pub fn with(
        mut self,
        name: impl Into<Cow<'static, str>>,
        text: impl Into<Cow<'static, str>>,
    ) -> Self {
        let (name, text) = (name.into(), text.into());
        match self.entries.iter_mut().find(|(known, _)| *known == name) {
            Some(entry) => entry.1 = text,
            None => self.entries.push((name, text)),
        }
        self
    }

    /// Lets the name of a user's protocol stand for a plain run of it.
    #[doc(hidden)]
    #[must_use]
    pub fn with_protocol(mut self, name: &'static str) -> Self {
        self.protocols.push(name);
        self
    }

    pub(crate) fn protocols(&self) -> impl Iterator<Item = &'static str> {
        self.protocols.iter().copied()
    }

    /// All scenarios in the recommended reading order, except those that cannot be parsed. For these,
    /// [`Catalogue::load`] returns the errors.
    pub fn list(&self) -> impl Iterator<Item = Scenario> + '_ {
        self.entries.iter().filter_map(|(name, text)| Scenario::from_text(name, text).ok())
    }

    /// The names of the scenarios that need a `command`. They are found by name, but are not among [`Self::names`].
    pub fn for_programs() -> impl Iterator<Item = &'static str> {
        FOR_PROGRAMS.iter().map(|(name, _)| *name)
    }

    /// The names and texts of all scenarios.
    fn texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.listed().chain(FOR_PROGRAMS.iter().copied())
    }

    /// The names and texts of the scenarios that run as they are.
    pub(crate) fn listed(&self) -> impl Iterator<Item = (&str, &str)> {
        self.entries.iter().map(|(name, text)| (name.as_ref(), text.as_ref()))
    }

    /// The names of all scenarios that run as they are.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.entries.iter().map(|(name, _)| name.as_ref())
    }

    /// The scenario of that name.
    pub fn get(&self, name: &str) -> Option<Scenario> {
        let (name, text) = self.texts().find(|(known, _)| *known == name)?;
        Scenario::from_text(name, text).ok()
    }

    /// Whether `scenario` comes from this catalogue, and not from a file.
    pub(crate) fn provides(&self, scenario: &Scenario) -> bool {
        let own = self.get(scenario.name()).or_else(|| self.base(scenario.name()));
        own.is_some_and(|own| own.text() == scenario.text())
    }

    /// The scenario of that name, the one in the file at that path, or the base of a protocol such as `raft`.
    ///
    /// # Errors
    /// Returns an error if there is no such scenario or file, or if the file cannot be read or is invalid.
    pub fn load(&self, name_or_path: &str) -> Result<Scenario, ScenarioErrors> {
        if let Some((name, text)) = self.texts().find(|(known, _)| *known == name_or_path) {
            return Scenario::from_text(name, text);
        }
        let path = Path::new(name_or_path);
        let has_extension =
            path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
        if !has_extension && !path.is_file() {
            let unknown = || ScenarioErrors::nowhere(name_or_path, self.unknown(name_or_path));
            return self.base(name_or_path).ok_or_else(unknown);
        }
        match read_text(path) {
            Ok(text) => Scenario::from_text(name_or_path, &text),
            Err(error) => {
                let message = format!("the file `{name_or_path}` cannot be read: {error}");
                let problem = Problem::nowhere(message);
                Err(ScenarioErrors::nowhere(name_or_path, problem))
            }
        }
    }

    /// Suggests what the search finds for `name`, or for the family of which it is a misspelling.
    fn search_suggestion(&self, name: &str) -> Option<Suggestion> {
        let entry =
            |it: Scenario| Entry::scenario(it.name(), it.title(), it.about(), it.protocol());
        let index: Index = self.list().map(entry).collect();
        index.suggestion(name).or_else(|| {
            let near = closest(name, self.texts().flat_map(|(known, _)| known.split('/')))?;
            let is_family = self.names().any(|known| known.split('/').next() == Some(near));
            let best = self.introduction(near).filter(|_| is_family)?;
            let help = format!("did you mean `{best}`?\n`orrery list {near}` shows all");
            Some(Suggestion { help, best: best.into() })
        })
    }

    fn unknown(&self, name: &str) -> Problem {
        let problem = Problem::nowhere(format!("there is no scenario `{name}`"));
        if let Some(Ok(lesson)) = Lesson::names().find(|known| *known == name).map(Lesson::load) {
            let scenario = lesson.scenario_name();
            return problem.help(format!(
                "it is a lesson: `orrery lesson {name}`\nits scenario is `{scenario}`"
            ));
        }
        // The first letter tells a slip from another short name, such as `pbft`.
        let bases = self.base_names();
        if closest(name, &bases).is_some_and(|near| near.get(..1) == name.get(..1)) {
            return problem.suggest(name, &bases, "protocols");
        }
        if !name.contains('/')
            && let Some(Suggestion { help, best }) = self.search_suggestion(name)
        {
            return problem.help(help).fix(name, &best);
        }
        let names: Vec<&str> = self.texts().map(|(name, _)| name).collect();
        // The family is often left out or wrong: compare the last part too.
        let last = |name: &str| name.rsplit('/').next().unwrap_or_default().to_string();
        let lasts: Vec<String> = names.iter().map(|name| last(name)).collect();
        let near = closest(name, &names).map(String::from).or_else(|| {
            let near = closest(&last(name), &lasts)?.to_string();
            let place = lasts.iter().position(|last| *last == near)?;
            Some(names[place].to_string())
        });
        match near {
            Some(near) => problem.help(format!("did you mean `{near}`?")).fix(name, &near),
            None => problem.help("`orrery list` shows all; a file of your own ends in `.toml`"),
        }
    }
}
