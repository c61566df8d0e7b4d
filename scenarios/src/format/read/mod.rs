//! Reads a document in which knobs have been replaced by their values. It reads every part and reports all problems.

mod actions;
mod administration;
mod checks;
mod clients;
mod fields;
mod geography;
mod law;
mod links;
mod machines;
mod names;
mod order;
mod parameters;
mod parts;
mod plan;
mod play;
mod predicate;
pub(crate) mod settings;
mod size;
mod state_checks;
mod swarm;
mod upgrade;

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_harness::Subject;
use orrery_run::spec::Case;
use orrery_sim::plan::{Item, Plan};
use orrery_sim::registration::NodeLimit;
use orrery_sim::{Predicate, SimTime, TiePolicy, Vocabulary, vocabulary};

use crate::document::error::{Problem, Problems};
use crate::document::tree::{Entry, Tree, Value};
use crate::format::command::{CHECKER, CLIENT, COMMAND, COMMANDS, SETUP};
use crate::format::keys::{self, GROUPS};
use crate::format::plan_file::PlanFile;
use crate::format::short_keys::{KEYS, Kind as FaultKind};
use crate::support::algorithms::{Algorithm, all_names};
use orrery_sim::suggest::{closest, did_you_mean};

use names::Named;
use parts::Parts;
use settings::{NUMBERS, SETTINGS};

pub(crate) use fields::{Fields, SCENARIO, boolean, list, one_or_more, scaled, text, time, whole};
pub(crate) use machines::has_slow_syncs;
pub(crate) use parameters::parameter_variants;
pub(crate) use play::free_play;
pub(crate) use predicate::in_words_of;

/// The default limit on the events of a run. This many take some minutes.
pub(crate) const EVENT_BUDGET: u64 = 5_000_000;
/// The key by which a scenario says that only its own seed must have the expected verdict.
pub(crate) const ONE_SEED: &str = "one_seed";
/// More nodes than this are a mistake.
pub(crate) const NODES_MAX: u32 = 100_000;

/// The part of a scenario that identifies it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Header {
    pub title: String,
    pub about: String,
    pub protocol: String,
    pub seed: u64,
    pub is_about_one_seed: bool,
    pub settings: Vec<settings::Offer>,
    pub numbers: Vec<settings::Labelled>,
}

/// The context that the parts of a document are read in.
pub(crate) struct ReadContext<'a> {
    pub nodes: Option<u32>,
    pub parts: &'a Parts,
    pub clients: u32,
    pub subject: Option<&'a Subject>,
    pub algorithm: &'a Algorithm,
    /// The items of the plan by name.
    pub items: BTreeMap<String, Named>,
    /// The other item names that are accepted.
    pub others: Others,
    /// Whether the plan has items that a swarm has drawn, as in a recording. They aim at a leader even if the protocol has none.
    pub has_drawn_items: bool,
}

/// Which unknown names of items are accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Others {
    /// None.
    None,
    /// Names that a swarm generates, such as `crash-1`.
    Drawn,
    /// Any.
    Any,
}

impl Others {
    fn has(self, name: &str) -> bool {
        let is_drawn = |(word, number): (&str, &str)| {
            !word.is_empty() && !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit())
        };
        match self {
            Self::None => false,
            Self::Drawn => name.rsplit_once('-').is_some_and(is_drawn),
            Self::Any => true,
        }
    }
}

/// Whether an item of a plan has the form that a swarm gives it: `{ name = "crash-2", within = "0s", .. }`.
fn is_drawn(item: &Tree) -> bool {
    let has_drawn_name =
        item.at("name").and_then(Tree::as_text).is_some_and(|it| Others::Drawn.has(it));
    has_drawn_name && item.at("within").and_then(Tree::as_text) == Some("0s")
}

impl ReadContext<'_> {
    /// The names that the protocol declares.
    fn vocabulary(&self) -> Option<Vocabulary> {
        self.subject.and_then(|subject| subject.vocabulary())
    }

    /// Reads the name of a `what`. It must be in the `list` of names that the protocol declares.
    pub(crate) fn declared(
        &self,
        tree: &Tree,
        what: &str,
        list: fn(&Vocabulary) -> &'static [&'static str],
        problems: &mut Problems,
    ) -> Option<String> {
        let written = text(tree, problems)?;
        let Some(names) = self.vocabulary().map(|vocabulary| list(&vocabulary)) else {
            return Some(written.into());
        };
        let known = vocabulary::meant(written, names);
        if known.is_none() {
            let own = self.algorithm.own(names.iter().copied());
            let hint = match closest(written, &own) {
                Some(name) => format!("did you mean `{name}`?"),
                None => all_names(&format!("{what}s of this protocol"), &own),
            };
            let message = format!("this protocol has no {what} `{written}`");
            problems.push(tree.problem(message).help(hint));
        }
        known.map(String::from)
    }

    /// Reports an item that does not exist. Returns whether it exists.
    pub(crate) fn check_item(
        &self,
        name: &str,
        problems: &mut Problems,
        problem: impl FnOnce(String) -> Problem,
    ) -> bool {
        if self.items.contains_key(name) || self.others.has(name) {
            return true;
        }
        let names: Vec<&str> = self.items.keys().map(String::as_str).collect();
        let hint = if names.is_empty() {
            String::from("no item of the plan has a name: give one `name = \"..\"`")
        } else {
            did_you_mean(name, &names, "named items")
        };
        problems.push(problem(format!("the plan has no item named `{name}`")).help(hint));
        false
    }

    /// Reports an item that does not exist or acts on no single node. Returns whether it is valid.
    pub(crate) fn check_item_node(
        &self,
        name: &str,
        problems: &mut Problems,
        problem: impl Fn(String) -> Problem,
    ) -> bool {
        if !self.check_item(name, problems, &problem) {
            return false;
        }
        match self.items.get(name) {
            Some(Named { word, has_node: false }) if !word.is_empty() => {
                let message = format!("`{name}` is a `{word}`, which acts on no single node");
                let help = "name an item that acts on a node, such as a crash";
                problems.push(problem(message).help(help));
                false
            }
            _ => true,
        }
    }
}

/// Reads the part of a document that identifies it.
pub(crate) fn header(document: &Tree, problems: &mut Problems) -> Header {
    let Some(mut fields) = Fields::of(document, SCENARIO, problems) else {
        return Header::default();
    };
    let is_known = |tree: &Tree| matches!(tree.value, Value::Integer(1 | 2));
    if let Some(tree) = fields.get("format").filter(|tree| !is_known(tree)) {
        let message = format!("this version of Orrery reads formats 1 and 2, not {}", tree.shown());
        problems.push(tree.problem(message).help("write `format = 2`"));
    }
    let mut line = |key, help: Option<&str>| {
        let Some(tree) = fields.get(key) else {
            if let Some(help) = help {
                problems.push(missing(key, help));
            }
            return String::new();
        };
        text(tree, problems).unwrap_or_default().trim().to_string()
    };
    let title = line("title", None);
    let about = line("about", None);
    let protocol = line("protocol", Some("name the protocol: `protocol = \"raft\"`"));
    let seed = fields.get("seed").and_then(|tree| whole(tree, 0, problems));
    let one_seed = fields.get(ONE_SEED).and_then(|tree| boolean(tree, problems));
    Header {
        title,
        about,
        protocol,
        seed: seed.unwrap_or(1),
        is_about_one_seed: one_seed == Some(true),
        settings: settings::settings(fields.get(SETTINGS), problems),
        numbers: settings::numbers(fields.get(NUMBERS), problems),
    }
}

fn missing(key: &str, help: &str) -> Problem {
    Problem::at(
        &crate::document::error::Place::in_file(0..0),
        format!("the scenario has no `{key}`"),
    )
    .help(help)
}

/// Reads a whole document, as a case without the scenario's name and without a token. Returns `None` only if there are
/// problems. Without `subject`, the parts that only the protocol can check are not checked.
#[expect(clippy::too_many_lines, reason = "a line or two for each field of a file")]
pub(crate) fn case(
    document: &Tree,
    plan_file: Option<&PlanFile>,
    subject: Option<&Subject>,
    problems: &mut Problems,
) -> Option<Case> {
    let header = header(document, problems);
    let mut fields = Fields::of(document, SCENARIO, problems)?;
    check_keys_of_earlier_steps(&mut fields, subject, problems);
    // Only the protocol reads groups. Without it, each name of a group would be a false error.
    if subject.is_none() && document.at(GROUPS).is_some() && !problems.is_empty() {
        return None;
    }
    let parts = parts(document, subject);
    if parts.is_none() && are_nodes_unreadable(document, &mut fields, subject, problems) {
        return None;
    }
    let parts = parts.as_ref().unwrap_or(Parts::NONE);
    let count = nodes_value(&mut fields, parts, problems);
    let count = count.as_ref();
    let most = max_nodes(subject, fields.get("parameters"), fields.get("topology"));
    let nodes = count.and_then(|tree| fields::limited(tree, "nodes", 1..=most, problems));
    let stop_at = stop_at(fields.get("stop_at"), problems);
    let budget = fields.get("event_budget").and_then(|tree| whole(tree, 1, problems));
    let counted = nodes.zip(count);
    let parameters = parameters::parameters(fields.entry("parameters"), counted, subject, problems);
    let bugs = bugs(fields.get("bugs"), subject, problems);
    let tie = fields.get("tie").and_then(|tree| tie(tree, problems)).unwrap_or_default();
    let links = geography::wide(fields.get("topology"), fields.get("geography"), nodes, problems);
    let links =
        links::links(links, fields.get("link"), fields.get("links"), nodes, parts, problems);
    let clocks = machines::clocks(fields.get("clocks"), nodes, parts, problems);
    let disk = machines::disk(fields.get("disk"), problems);
    let clients = clients::clients(fields.get("clients"), nodes, parts, subject, problems);
    let swarm = swarm::swarm(fields.get("swarm"), nodes, stop_at, problems);
    let liveness = swarm::liveness(fields.get("liveness"), swarm.as_ref(), stop_at, problems);
    let has_drawn = swarm.is_some() || liveness.is_some();
    let plans = plans(fields.get("plan"), plan_file, has_drawn, problems);
    // The number of nodes may be drawn. Nodes that are named must exist in every run.
    let least = swarm.as_ref().and_then(|swarm| swarm.nodes_at_least).or(nodes);
    let context = ReadContext {
        algorithm: &Algorithm::of(subject, &parameters),
        nodes: least,
        parts,
        clients: clients.count,
        subject,
        has_drawn_items: document.items("plan").iter().any(is_drawn),
        items: plans.names,
        others: if plan_file.is_some() && has_drawn { Others::Drawn } else { Others::None },
    };
    let PlanItems { written, own_count, places } =
        plan_items(plans.own, plan_file, &context, problems);
    order::check(&written, stop_at, problems);
    machines::check_terminations(&written, subject, problems);
    let new_version = upgrade::new_version(&mut fields, &written, counted, subject, problems);
    let mut items: Vec<Item<Json>> = written.into_iter().map(|(item, _)| item).collect();
    let interventions = items.split_off(own_count);
    items.extend(swarm::moments(fields.get("swarm"), &context, problems));
    // Goals and notes may refer to items that a plan file removes. These items then never happen.
    let context = ReadContext { items: plans.mentioned, ..context };
    let check = fields.get("check");
    let mut checks = checks::checks(check, &parameters, &context, problems);
    let of_test = || Some(crate::format::property_test::case_of(subject?)?.checks.administration);
    let administration = (fields.get("administration"))
        .map_or_else(of_test, |tree| administration::administration(tree, &context, problems));
    checks.administration = administration.unwrap_or_default();
    fields.get("play").and_then(|tree| play::play(tree, &context, problems));
    let expect = checks::expect(fields.get("expect"), problems);
    let narration = checks::notes(fields.get("notes"), &context, problems);
    let declared = remaining_keys(subject);
    fields.finish_with(
        &declared,
        || subject.map(|subject| subject.parameter_names()).unwrap_or_default().to_vec(),
        problems,
    );
    let mut case = Case {
        new_version,
        scenario: String::new(),
        title: header.title,
        protocol: header.protocol,
        seed: header.seed,
        nodes: nodes?,
        bugs,
        parameters,
        tie,
        links,
        clocks: clocks.monotonic,
        wall_clocks: clocks.wall,
        disk,
        clients,
        plan: Plan { items, places, ..Plan::default() },
        interventions,
        only_interventions: plan_file.is_some_and(PlanFile::replaces),
        swarm,
        liveness,
        stop_at: stop_at?,
        runs_until: plan_file.and_then(PlanFile::runs_until),
        event_budget: budget.unwrap_or(EVENT_BUDGET),
        checks,
        expect,
        narration,
        token: String::new(),
    };
    swarm::fit_outage(&mut case, document, subject);
    if let Some(test) = subject.and_then(crate::format::property_test::case_of) {
        checks::inherit(&mut case, check, &test.checks);
    }
    Some(case)
}

/// Goes through the keys that the header, or a step before this reader, has dealt with. They come first among the keys that an error lists.
fn check_keys_of_earlier_steps(
    fields: &mut Fields<'_>,
    subject: Option<&Subject>,
    problems: &mut Problems,
) {
    // The short keys have been expanded.
    fields.mark_as_read(&KEYS.map(|(key, _)| key));
    fields.mark_as_read(&FaultKind::OF_NODES.map(FaultKind::word));
    fields.mark_as_read(&["random_faults"]);
    // The header has these, and the knobs have been replaced by their values.
    fields.mark_as_read(&["format", "title", "about", "protocol", "seed", ONE_SEED]);
    fields.mark_as_read(&["knobs", SETTINGS, NUMBERS]);
    if let Some(flag) = fields.get(crate::format::folders::RELATIVE_FOLDERS) {
        boolean(flag, problems);
    }
    // At this point, the command of a protocol that takes one has been moved to its parameters.
    if let Some((entry, subject)) = fields.entry(COMMAND).or(fields.entry(CHECKER)).zip(subject) {
        let message = format!("the protocol `{}` runs no programs", subject.name());
        problems
            .push(Problem::at(&entry.key_place, message).help("write `protocol = \"process\"`"));
    }
    fields.mark_as_read(&[GROUPS, COMMANDS, CLIENT, SETUP]);
}

fn parameters_entry(document: &Tree) -> Option<&Entry> {
    document.as_table()?.get("parameters")
}

/// The named parts of the cluster, which the parameters or the protocol's groups define.
fn parts(document: &Tree, subject: Option<&Subject>) -> Option<Parts> {
    match parameters_entry(document) {
        Some(entry) => Parts::of(&entry.value, subject),
        None => subject.and_then(|subject| Parts::of_groups(subject.definition())),
    }
}

/// Whether reading must stop, because the parameters may define the nodes and there are problems. Errors about nodes could then be false.
fn are_nodes_unreadable(
    document: &Tree,
    fields: &mut Fields<'_>,
    subject: Option<&Subject>,
    problems: &mut Problems,
) -> bool {
    let Some(entry) = parameters_entry(document) else { return false };
    let count = fields.get("nodes");
    if count.is_some() && entry.value.at(GROUPS).is_none() {
        return false;
    }
    let nodes = count.and_then(Tree::as_count).unwrap_or(1);
    parameters::parameters(Some(entry), Some((nodes, &entry.value)), subject, problems);
    !problems.is_empty()
}

/// The value of `nodes`, or else the total of the parts. An error about that total points to the key that defines the parts.
fn nodes_value(fields: &mut Fields<'_>, parts: &Parts, problems: &mut Problems) -> Option<Tree> {
    let derived = parts.total().and_then(|total| {
        let entry = fields.entry("parameters").or(fields.entry("protocol"))?;
        Some(Tree::new(entry.key_place.clone(), Value::Integer(total.into())))
    });
    let count = fields.get("nodes").cloned().or(derived);
    if count.is_none() {
        problems.push(missing("nodes", "say how many there are: `nodes = 3`"));
    }
    count
}

/// Reads `stop_at`, which every scenario needs.
fn stop_at(tree: Option<&Tree>, problems: &mut Problems) -> Option<SimTime> {
    if tree.is_none() {
        problems.push(missing("stop_at", "say when the run ends: `stop_at = \"10s\"`"));
    }
    time(tree?, problems)
}

/// The items of the scenario's own plan, followed by those of the plan file.
struct PlanItems<'t> {
    written: plan::Written<'t>,
    /// How many of them are the scenario's own.
    own_count: usize,
    /// The places of the scenario's own items. Those of a plan file cannot have one.
    places: Vec<u32>,
}

fn plan_items<'t>(
    own: Option<&'t Tree>,
    plan_file: Option<&'t PlanFile>,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> PlanItems<'t> {
    let mut written = plan::items(own, context, problems);
    let own_count = written.len();
    let places = plan::places(&written, problems);
    let others = plan::items(plan_file.map(|file| &file.items), context, problems);
    plan::no_places(&others, problems);
    written.extend(others);
    PlanItems { written, own_count, places }
}

/// The keys that a document can still have when it is read.
fn remaining_keys(subject: Option<&Subject>) -> Vec<&'static str> {
    let mut names = keys::SCENARIO.names.clone();
    names.retain(|key| !["saved", "compare"].contains(key));
    // A protocol that takes these has them among its parameters by now.
    if subject.is_some() {
        names.retain(|key| ![COMMANDS, CLIENT, SETUP].contains(key));
    }
    names
}

/// Reads `bugs`: the planted bugs of every run.
fn bugs(tree: Option<&Tree>, subject: Option<&Subject>, problems: &mut Problems) -> Vec<String> {
    let known: Option<Vec<&str>> =
        subject.map(|subject| subject.bugs().iter().map(|bug| bug.id).collect());
    tree.map_or_else(Vec::new, |tree| {
        checks::names(tree, "`bugs`", "planted bug", known.as_deref(), problems)
    })
}

/// The lists of items, and their names.
struct Plans<'t> {
    /// The scenario's own items, unless a plan file replaces them.
    own: Option<&'t Tree>,
    names: BTreeMap<String, Named>,
    /// The names, and those of the scenario's own items if they are replaced.
    mentioned: BTreeMap<String, Named>,
}

fn plans<'t>(
    inline: Option<&'t Tree>,
    plan_file: Option<&PlanFile>,
    has_drawn: bool,
    problems: &mut Problems,
) -> Plans<'t> {
    let file = plan_file.map(|file| &file.items);
    if !plan_file.is_some_and(|file| file.replaces) {
        let names = names::item_names(&[inline, file], has_drawn, problems);
        return Plans { own: inline, mentioned: names.clone(), names };
    }
    let names = names::item_names(&[file], false, problems);
    let mut mentioned = names::item_names(&[inline], has_drawn, &mut Problems::default());
    mentioned.extend(names.clone());
    Plans { own: None, names, mentioned }
}

/// Surroundings without a scenario, which accept every name.
const ANYTHING: ReadContext<'_> = ReadContext {
    nodes: None,
    parts: Parts::NONE,
    clients: u32::MAX,
    subject: None,
    algorithm: Algorithm::ANY,
    items: BTreeMap::new(),
    others: Others::Any,
    has_drawn_items: false,
};

/// Reads the only item of the list `tree`. It may refer to any name.
pub(crate) fn lone_item(tree: &Tree, problems: &mut Problems) -> Option<Item<Json>> {
    names::item_names(&[Some(tree)], false, problems);
    let written = plan::items(Some(tree), &ANYTHING, problems);
    written.into_iter().next().map(|(item, _)| item)
}

/// Reads the predicate `tree`. It may refer to any name.
pub(crate) fn lone_predicate(tree: &Tree, problems: &mut Problems) -> Option<Predicate> {
    predicate::predicate(tree, &ANYTHING, problems)
}

fn tie(tree: &Tree, problems: &mut Problems) -> Option<TiePolicy> {
    match text(tree, problems)? {
        "fifo" => Some(TiePolicy::Fifo),
        "shuffled" => Some(TiePolicy::Shuffled),
        word => {
            let problem = tree.problem(format!("there is no order of ties `{word}`"));
            problems.push(problem.help(did_you_mean(word, &["fifo", "shuffled"], "orders")));
            None
        }
    }
}

/// The most nodes that the protocol can have with these parameters and this topology.
fn max_nodes(subject: Option<&Subject>, parameters: Option<&Tree>, topology: Option<&Tree>) -> u32 {
    let Some(default) = subject.map(|subject| subject.definition()) else { return NODES_MAX };
    // Parameters that cannot be read are reported later.
    let definition = parameters.and_then(|tree| default.with(&tree.to_json()).ok());
    let is_clique = topology.is_none_or(|tree| tree.as_text() == Some("clique"));
    match definition.as_deref().unwrap_or(default).info().node_limit {
        NodeLimit::Always(limit) => limit,
        NodeLimit::InClique(limit) if is_clique => limit,
        _ => NODES_MAX,
    }
}

pub(crate) fn node_count(tree: &Tree, problems: &mut Problems) -> Option<u32> {
    fields::limited(tree, "nodes", 1..=NODES_MAX, problems)
}
