//! `--set KEY=VALUE`: one value of a scenario changed for a run.

use std::ops::Range;
use std::sync::Arc;

use orrery_harness::Subject;

use crate::cases::compare::{COMPARE, PROTOCOL};
use crate::cases::experiment::{AT_WORK_KEY, FaultKind, RANDOM_FAULTS, VICTIM, first_time, short};
use crate::cases::scenario::plain;
use crate::document::error::{Place, Problem, Problems};
use crate::document::tree::{Entry, Table, Tree, Value, parse_value};
use crate::format::keys::paths_to;
use crate::support::algorithms::{Algorithm, all_names};
use crate::support::usual::{mentions, path_meant, synonym};
use orrery_sim::text::quoted_list;

pub use crate::format::key_value::{Override, OverrideError};

/// The command line option. It precedes the key in the places of errors.
const OPTION: &str = "--set ";
/// What precedes the kind of a fault in a key. It keeps `--crash` apart from a variable of that name.
const FAULTS: &str = "faults.";
/// Keys of a document that `--set` can reach although they are neither knobs nor parameters.
const TOP_LEVEL: [&str; 11] = [
    "nodes",
    "seed",
    "stop_at",
    "event_budget",
    "title",
    "tie",
    "topology",
    "links",
    RANDOM_FAULTS,
    VICTIM,
    AT_WORK_KEY,
];

impl Override {
    /// The option that is short for it, such as `crash`.
    #[doc(hidden)]
    pub fn option(&self) -> Option<&str> {
        match self.key.as_str() {
            _ if self.asks_for_random_faults() => Some("random-faults"),
            key if key == "nodes" || short::path_of(key).is_some() => Some(key),
            _ => self.fault().map(FaultKind::word),
        }
    }

    /// Sorts the overrides of each kind of fault by time, so that the order of options changes neither the run nor its token.
    #[doc(hidden)]
    pub fn sort_faults(overrides: &mut [Self]) {
        for same_key in overrides.chunk_by_mut(|one, next| one.key == next.key) {
            if same_key.iter().any(|change| change.fault().is_some()) {
                same_key.sort_by_cached_key(|change| {
                    let time = change.fault().map(|kind| first_time(kind, &change.value));
                    (time, change.value.clone())
                });
            }
        }
    }

    /// Whether it is `--random-faults`.
    pub(crate) fn asks_for_random_faults(&self) -> bool {
        self.key == RANDOM_FAULTS && self.value == "true"
    }

    /// Whether it changes a value of the random faults.
    #[doc(hidden)]
    pub fn changes_swarm(&self) -> bool {
        self.key.starts_with("swarm.")
    }

    /// Whether it sets the end of the run.
    pub(crate) fn sets_end(&self) -> bool {
        ["duration", "stop_at"].contains(&self.key.as_str())
    }

    /// Whether it adds faults to the run.
    #[doc(hidden)]
    pub fn gives_faults(&self) -> bool {
        let keys = ["loss", "link.loss", "link.duplicate", RANDOM_FAULTS];
        self.fault().is_some() || keys.contains(&self.key.as_str()) || self.changes_swarm()
    }

    pub(crate) fn fault(&self) -> Option<FaultKind> {
        let Some(word) = self.key.strip_prefix(FAULTS) else {
            return FaultKind::of_links(&self.key, &self.value);
        };
        FaultKind::OF_NODES.into_iter().find(|kind| kind.word() == word)
    }

    /// Whether its key is a variable of `document`. A variable `latency` that is a number takes no duration.
    pub(crate) fn sets_knob_of(&self, document: &Tree) -> bool {
        let Some(knob) = document.at("knobs").and_then(|knobs| knobs.at(&self.key)) else {
            return false;
        };
        let is_duration =
            self.value.split("..").all(|part| part.parse::<orrery_sim::Duration>().is_ok());
        !(self.key == "latency" && knob.is_number() && is_duration)
    }

    /// The override as errors quote it.
    #[doc(hidden)]
    pub fn argument(&self) -> Arc<str> {
        match self.option() {
            Some(option) => format!("--{option} {}", self.value).into(),
            None => format!("{OPTION}{self}").into(),
        }
    }

    pub(crate) fn key_place(&self) -> Place {
        let argument = self.argument();
        let start = if self.option().is_some() { 0 } else { OPTION.len() };
        Place::in_argument(&argument, start..argument.len() - self.value.len() - 1)
    }

    /// Parses the value of the override.
    pub(crate) fn tree(&self, problems: &mut Problems) -> Tree {
        let argument = self.argument();
        let start = argument.len() - self.value.len();
        let place = |span: Range<usize>| {
            Place::in_argument(&argument, start + span.start..start + span.end)
        };
        parse_value(&self.value, &place, problems).unwrap_or_else(|| {
            let whole = place(0..self.value.len());
            Tree::new(
                whole.clone(),
                Value::Text(crate::document::tree::Text::verbatim(&self.value, whole.span.start)),
            )
        })
    }

    /// The value, without the quotes of a TOML string.
    pub(crate) fn unquoted(&self) -> String {
        self.tree(&mut Problems::default()).as_argument().unwrap_or_else(|| self.value.clone())
    }

    /// Whether its key is a spelling of `key`.
    pub(crate) fn sets(&self, key: &str) -> bool {
        let short = |key: &str| {
            let inner = key.strip_prefix("knobs.").or(key.strip_prefix("parameters."));
            inner.unwrap_or(key).replace('-', "_")
        };
        short(&self.key) == short(key)
    }

    /// Whether it selects an entry of a comparison. This happens [before](crate::cases::compare::choose) other overrides are
    /// applied.
    pub(crate) fn chooses(&self) -> bool {
        [COMPARE, PROTOCOL].contains(&self.key.as_str())
    }

    /// Applies the override to `document`.
    pub(crate) fn apply(
        &self,
        document: &mut Tree,
        subject: Option<&Subject>,
        problems: &mut Problems,
    ) {
        if self.chooses() {
            return;
        }
        let value = self.tree(problems);
        if let Some(kind) = self.fault() {
            return short::add_fault(document, kind, value);
        }
        if self.key.contains('.') {
            let path: Vec<&str> = self.key.split('.').collect();
            return self.put(document, &path, value, problems);
        }
        let knobs = table_keys(document, "knobs");
        let parameters = subject.map(|subject| subject.parameter_names()).unwrap_or_default();
        // `node-count` means `node_count`, as in the command line option of that name.
        let underscored = self.key.replace('-', "_");
        let is_exact = knobs.contains(&self.key) || parameters.contains(&self.key);
        let key = if is_exact { &self.key } else { &underscored }.as_str();
        if let Some(path) = short::path_of(key)
            && !self.sets_knob_of(document)
            && !parameters.contains(&self.key)
        {
            short::set(document, path, value, subject);
        } else if knobs.iter().any(|knob| knob == key) {
            self.put(document, &["knobs", key], value, problems);
        } else if parameters.iter().any(|name| name == key) {
            self.put(document, &["parameters", key], value, problems);
        } else if TOP_LEVEL.contains(&key) {
            self.put(document, &[key], value, problems);
        } else {
            problems.push(self.unknown(document, subject, &knobs, parameters));
        }
    }

    fn unknown(
        &self,
        document: &Tree,
        subject: Option<&Subject>,
        knobs: &[String],
        parameters: &[String],
    ) -> Problem {
        let message = format!("there is neither a variable nor a parameter `{}`", self.key);
        let problem = Problem::at(&self.key_place(), message);
        let mut deeper = paths_in_lists(document, &self.key);
        if deeper.is_empty() {
            deeper = paths_to(&self.key);
        }
        if deeper.is_empty() {
            deeper.extend(path_meant(&self.key).map(String::from));
        }
        if FaultKind::OF_NODES.iter().any(|kind| kind.word() == self.key) {
            deeper = vec![format!("{FAULTS}{}", self.key)];
        }
        if let Some(first) = deeper.first() {
            let listed = quoted_list(&deeper[..deeper.len().min(5)]);
            return problem
                .help(format!("it belongs inside a table: write {listed}"))
                .fix(&self.key, first);
        }
        let algorithm = algorithm_of(&plain(document), subject);
        let parameters = parameters.iter().filter(|it| algorithm.has(it) && !knobs.contains(it));
        let own: Vec<&str> = knobs.iter().chain(parameters).map(String::as_str).collect();
        let all = [&own[..], &TOP_LEVEL, &short::KEYS.map(|(key, _)| key)].concat();
        let problem = problem.suggest(&self.key, &all, "keys");
        if problem.fix.is_some() {
            return problem;
        }
        let listed = all_names("variables and parameters", &own);
        problem.help(format!(
            "{listed}\n`orrery schema` describes all parameters, and paths such as `link.loss`"
        ))
    }

    /// Puts `value` at `path` below `tree`, and creates missing tables.
    fn put(&self, tree: &mut Tree, path: &[&str], value: Tree, problems: &mut Problems) {
        let Some((step, rest)) = path.split_first() else {
            *tree = value;
            return;
        };
        let place = self.key_place();
        match &mut tree.value {
            Value::Table(table) => {
                if table.get(step).is_none() {
                    let made = Tree::new(place.clone(), Value::Table(Table::default()));
                    table.0.push(Entry { key: (*step).into(), key_place: place, value: made });
                }
                if let Some(entry) = table.get_mut(step) {
                    self.put(&mut entry.value, rest, value, problems);
                }
            }
            Value::List(items) => {
                let count = items.len();
                match position(items, step) {
                    Some(at) => self.put(&mut items[at], rest, value, problems),
                    None => problems.push(self.no_such_step(step, count)),
                }
            }
            _ => {
                let message = format!("`{}` leads through {}", self.key, tree.kind());
                let help = "a path leads through tables and lists only";
                problems.push(Problem::at(&place, message).help(help));
            }
        }
    }

    fn no_such_step(&self, step: &str, count: usize) -> Problem {
        let message = format!("`{}` leads to no entry of the list", self.key);
        let help = match count {
            0 => String::from("the list is empty"),
            _ => format!(
                "write the name of an entry, or its number from 0 to {}, for `{step}`",
                count - 1
            ),
        };
        Problem::at(&self.key_place(), message).help(help)
    }
}

/// The position of the item that a step of a path names, by its number or its name.
fn position(items: &[Tree], step: &str) -> Option<usize> {
    step.parse::<usize>().ok().filter(|at| *at < items.len()).or_else(|| {
        items.iter().position(|item| {
            let name = item.as_table().and_then(|table| table.get("name"));
            name.and_then(|entry| entry.value.as_text()) == Some(step)
        })
    })
}

/// The value of `document` that an override of `key` replaces, if it is written there.
pub(crate) fn value_in<'t>(document: &'t Tree, key: &str) -> Option<&'t Tree> {
    let at = |path: &str| {
        path.split('.').try_fold(document, |tree, step| match &tree.value {
            Value::List(items) => items.get(position(items, step)?),
            _ => Some(&tree.as_table()?.get(step)?.value),
        })
    };
    if key.contains('.') {
        return at(key);
    }
    ["knobs.", "parameters.", ""].iter().find_map(|table| at(&format!("{table}{key}")))
}

/// The paths to `key` in the named tables that parameters list, such as the parts of a service.
fn paths_in_lists(document: &Tree, key: &str) -> Vec<String> {
    let parameters =
        document.as_table().and_then(|table| table.get("parameters")?.value.as_table());
    let mut paths = Vec::new();
    for list in parameters.iter().flat_map(|table| &table.0) {
        let Value::List(items) = &list.value.value else { continue };
        let tables =
            items.iter().filter_map(Tree::as_table).filter(|table| table.get(key).is_some());
        let names = tables.filter_map(|table| table.get("name")?.value.as_text());
        paths.extend(names.map(|name| format!("parameters.{}.{name}.{key}", list.key)));
    }
    paths
}

fn table_keys(document: &Tree, key: &str) -> Vec<String> {
    let entry = document.as_table().and_then(|table| table.get(key));
    let table = entry.and_then(|entry| entry.value.as_table());
    table.map(|table| table.keys().into_iter().map(String::from).collect()).unwrap_or_default()
}

/// The algorithm that a document without variables chooses.
pub(crate) fn algorithm_of(document: &Tree, subject: Option<&Subject>) -> Algorithm {
    Algorithm::of_stated(subject, document.at("parameters").map(Tree::to_json).as_ref())
}

/// Reports bugs that the protocol of `document` does not have.
pub(crate) fn check_bugs(
    bugs: &[String],
    subject: &Subject,
    document: &Tree,
    problems: &mut Problems,
) {
    let is_known = |id: &str| subject.bugs().iter().any(|bug| bug.id == id);
    for bug in bugs.iter().filter(|bug| !is_known(bug)) {
        let argument: Arc<str> = format!("--bug {bug}").into();
        let place = Place::in_argument(&argument, 6..argument.len());
        let message = format!("`{}` has no planted bug `{bug}`", subject.name());
        let problem = Problem::at(&place, message);

        let algorithm = algorithm_of(&plain(document), Some(subject));
        let own = || subject.bugs().iter().filter(|it| algorithm.has(it.id));
        let ids: Vec<&str> = own().map(|it| it.id).collect();
        let about: Vec<_> = own().filter(|it| mentions(it.summary, bug)).take(5).collect();
        problems.push(if let Some(first) = about.first() {
            let lines: Vec<String> =
                about.iter().map(|it| format!("{}: {}", it.id, it.summary)).collect();
            problem.help(lines.join("\n")).fix(bug, first.id)
        } else if let Some(id) = synonym(bug, &ids) {
            // Only the letter case is corrected. An id with another digit or letter is an unrelated bug.
            problem.help(format!("did you mean `{id}`?")).fix(bug, id)
        } else {
            let listed = all_names("bugs of this protocol", &ids);
            let first = ids.first().map(|id| format!("\n`orrery bugs {id}` describes one"));
            problem.help(listed + &first.unwrap_or_default())
        });
    }
}
