//! The worlds of a hunt: scenarios, and the values that are drawn in them.

mod changes;
mod name;
mod survey;

use std::collections::BTreeMap;

use serde::Deserialize;

use orrery_harness::Registry;
use orrery_run::spec::{Case, RunOptions, Swarm};
use orrery_run::verdict::Verdict;
use orrery_sim::plan::Action;
use orrery_sim::random::{Domain, Draw, Randomness, StreamId};

use self::changes::Changes;
use self::name::Algorithm;
use crate::cases::catalogue::Catalogue;
use crate::cases::compare::COMPARE;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::ScenarioErrors;

/// What may vary in the protocols that come with Orrery.
const DECLARED: &str = include_str!("../../../worlds.toml");
/// After so many combinations that the protocol refuses, a world is the scenario as it is written.
const ATTEMPTS: usize = 40;
/// One in so many worlds of a protocol has a [change](changes).
const CHANGED: u64 = 5;
/// Scenarios without a swarm are worlds only up to this size.
const MAX_NODES: u32 = 16;
/// The key of the number of nodes.
const NODES: &str = "nodes";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    worlds: Vec<Declared>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Declared {
    protocols: Vec<String>,
    #[serde(default)]
    vary: BTreeMap<String, Vec<serde_json::Value>>,
    #[serde(default)]
    together: Vec<serde_json::Map<String, serde_json::Value>>,
    /// Values for a [change](changes), in place of those that follow from the parameter's type.
    #[serde(default)]
    seldom: BTreeMap<String, Vec<serde_json::Value>>,
    /// The parameters that keep the values of their scenario, by the reason.
    #[serde(default)]
    fixed: BTreeMap<String, Vec<String>>,
    #[serde(default)]
    removals_need: Vec<String>,
    #[serde(default)]
    goals_of_members: Vec<String>,
}

/// Sets of overrides, of which a world takes at most one.
type Alternatives = Vec<Vec<Override>>;

/// A scenario, the overrides that select one of its runs, and the case of that run.
type Entry = (Scenario, Vec<Override>, Case);

/// The worlds in which a [`Search`](orrery_search::hunt::Search) looks for a failure.
pub struct Worlds {
    registry: Registry,
    /// Each scenario with the override that selects an entry of its comparison, if it has one.
    scenarios: Vec<(Scenario, Vec<Override>)>,
    /// The places of the scenarios with administrative requests. They give half of the worlds, besides their share.
    administered: Vec<usize>,
    /// What two worlds in three take.
    declared: Vec<Alternatives>,
    changes: Changes,
    /// Switches among the parameters. If there are some, a world with administrative requests has goals only with one of them.
    removals_need: Vec<String>,
    /// The goals that need every node to be a member. A world whose nodes are drawn lacks them.
    goals_of_members: Vec<String>,
    /// What no world may change.
    algorithm: Algorithm,
    /// What all worlds take.
    varied: Vec<Alternatives>,
    overrides: Vec<Override>,
    bugs: Vec<String>,
}

impl Worlds {
    /// The one world of a scenario.
    pub fn of_scenario(
        scenario: Scenario,
        registry: &Registry,
        overrides: &[Override],
        bugs: &[String],
    ) -> Self {
        Self {
            registry: registry.clone(),
            scenarios: vec![(scenario, vec![])],
            administered: vec![],
            declared: vec![],
            changes: Changes::default(),
            removals_need: vec![],
            goals_of_members: vec![],
            algorithm: Algorithm::default(),
            varied: vec![],
            overrides: overrides.to_vec(),
            bugs: bugs.to_vec(),
        }
    }

    /// The worlds of a protocol: its scenarios that have a swarm and pass, with the values that `scenarios/worlds.toml`
    /// lets vary. Without such scenarios, its other small ones that pass. `None` if it has none.
    ///
    /// # Errors
    /// If none of these scenarios takes the overrides and bugs.
    pub fn of_protocol(
        protocol: &str,
        catalogue: &Catalogue,
        registry: &Registry,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<Option<Self>, ScenarioErrors> {
        Self::among(protocol, &catalogue.list().collect::<Vec<_>>(), registry, overrides, bugs)
    }

    fn among(
        protocol: &str,
        all: &[Scenario],
        registry: &Registry,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<Option<Self>, ScenarioErrors> {
        let entries = candidates(protocol, all, &Algorithm::default(), registry);
        Self::of_entries(protocol, entries, registry, overrides, bugs)
    }

    fn of_entries(
        protocol: &str,
        entries: Vec<Entry>,
        registry: &Registry,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<Option<Self>, ScenarioErrors> {
        let (mut scenarios, mut administered, mut refusal) = (vec![], vec![], None);
        for (scenario, entry, _) in entries {
            match scenario.case(registry, None, &[&entry[..], overrides].concat(), bugs) {
                Ok(case) => {
                    administered
                        .extend(is_administered(&case, registry).then_some(scenarios.len()));
                    scenarios.push((scenario, entry));
                }
                Err(errors) => refusal = refusal.or(Some(errors)),
            }
        }
        let Some((first, _)) = scenarios.first() else { return refusal.map_or(Ok(None), Err) };
        let plain = Self::of_scenario(first.clone(), registry, overrides, bugs);
        let removals_need = of_protocol(protocol).flat_map(|world| world.removals_need).collect();
        let goals_of_members =
            of_protocol(protocol).flat_map(|world| world.goals_of_members).collect();
        let declared = declared(protocol);
        let schema = registry.get(protocol).map(|subject| subject.definition().parameters_schema());
        let changes = Changes::new(protocol, &schema.unwrap_or_default(), &declared);
        Ok(Some(Self {
            scenarios,
            administered,
            declared,
            changes,
            removals_need,
            goals_of_members,
            ..plain
        }))
    }

    /// Gives `key` one of `values` in each world.
    ///
    /// # Errors
    /// If no scenario takes one of the values.
    pub fn vary(mut self, key: &str, values: &[String]) -> Result<Self, ScenarioErrors> {
        let set = |value: &String| vec![Override { key: key.into(), value: value.clone() }];
        for value in values.iter().map(set) {
            let scenarios = self.scenarios.iter();
            let cases = scenarios
                .map(|(scenario, entry)| self.case(scenario, &[&entry[..], &value].concat()));
            cases.reduce(Result::or).transpose()?;
        }
        self.algorithm.release(key);
        self.varied.push(values.iter().map(set).collect());
        Ok(self)
    }

    /// The scenarios that the worlds are made of.
    pub fn scenarios(&self) -> impl Iterator<Item = &Scenario> {
        self.scenarios.iter().map(|(scenario, _)| scenario)
    }

    /// The cases of these scenarios with only the user's overrides. They have all goals, which a drawn world may lack.
    pub fn as_written(&self) -> Vec<Case> {
        let cases = self.scenarios.iter().map(|(scenario, entry)| self.case(scenario, entry));
        cases.filter_map(Result::ok).collect()
    }

    /// The world of a seed.
    ///
    /// # Errors
    /// If its scenario is invalid.
    pub fn draw(&self, seed: u64) -> Result<Case, ScenarioErrors> {
        let draw = &mut stream(seed);
        let (scenario, entry) = &self.scenarios[self.draw_place(draw)];
        self.draw_in(scenario, entry, draw)
    }

    /// A world of this scenario.
    fn draw_in(
        &self,
        scenario: &Scenario,
        entry: &[Override],
        draw: &mut Draw<'_>,
    ) -> Result<Case, ScenarioErrors> {
        let plain = self.case(scenario, entry)?;
        let changes = self.draw_changes(&plain, draw);
        for _ in 0..ATTEMPTS {
            let drawn = [entry.to_vec(), self.draw_overrides(&changes, draw)].concat();
            if let Some(mut case) = self.world(scenario, &drawn, &plain) {
                if !changes.is_empty() {
                    case.checks.goals.clear();
                }
                return Ok(case);
            }
        }
        Ok(plain)
    }

    /// Draws the place of a scenario.
    fn draw_place(&self, draw: &mut Draw<'_>) -> usize {
        if !self.administered.is_empty() && draw.below(2) == 0 {
            *pick(&self.administered, draw)
        } else {
            draw.below(self.scenarios.len() as u64) as usize
        }
    }

    /// The changes of which a world takes one. Most worlds have none.
    fn draw_changes(&self, plain: &Case, draw: &mut Draw<'_>) -> Vec<Vec<Override>> {
        if draw.below(CHANGED) == 0 { self.changes.of(plain) } else { vec![] }
    }

    fn draw_overrides(&self, changes: &[Vec<Override>], draw: &mut Draw<'_>) -> Vec<Override> {
        let mut drawn = vec![];
        for alternatives in &self.declared {
            if draw.below(3) > 0 {
                drawn.extend_from_slice(&pick(alternatives, draw)[..]);
            }
        }
        if !changes.is_empty() {
            drawn.push(pick(&pick(changes, draw)[..], draw).clone());
        }
        drawn.extend(self.varied.iter().flat_map(|alternatives| pick(alternatives, draw)).cloned());
        drawn
    }

    /// The scenario with drawn values, and with the goals that are fair there. `None` if the values do not fit it.
    fn world(&self, scenario: &Scenario, drawn: &[Override], plain: &Case) -> Option<Case> {
        let mut case = self.case(scenario, drawn).ok()?;
        // Links between single nodes give these nodes their parts in the scenario.
        let keeps_links = plain.links.overrides.is_empty() || case.nodes >= plain.nodes;
        if !keeps_links || !self.algorithm.is_that_of(&case) || !self.can_start(&case) {
            return None;
        }
        if self.can_be_disrupted(&case) {
            case.checks.goals.clear();
        }
        if drawn.iter().any(|it| it.key == NODES) {
            case.checks.goals.retain(|goal| !self.goals_of_members.contains(&goal.name));
        }
        Some(with_general_goals(case, plain))
    }

    /// Whether a server that the plan removes can keep the others from making progress.
    fn can_be_disrupted(&self, case: &Case) -> bool {
        !self.removals_need.is_empty()
            && self.removals_need.iter().all(|switch| case.parameters[switch] != true)
            && is_administered(case, &self.registry)
    }

    /// Some contradictions show only when the swarm is drawn.
    fn can_start(&self, case: &Case) -> bool {
        let subject = self.registry.get(&case.protocol).filter(|subject| !subject.runs_programs());
        subject.is_none_or(|subject| {
            subject.run(&Case { event_budget: 0, ..case.clone() }, &RunOptions::default()).is_ok()
        })
    }

    /// The user's overrides come last, so they hold in every world.
    fn case(&self, scenario: &Scenario, drawn: &[Override]) -> Result<Case, ScenarioErrors> {
        let overrides = [drawn, &self.overrides].concat();
        if self.overrides.iter().any(|change| change.option().is_some()) {
            let mut case = scenario.case(&self.registry, None, &overrides, &self.bugs)?;
            // A hunt looks only for failures, and never passes. So it need not wait for goals that cannot fail a run.
            if case.checks.has_tentative_goals {
                case.checks.goals.clear();
            }
            return Ok(case);
        }
        // The sizes that a hunt draws itself leave no script, so its seeds keep their worlds and their goals.
        scenario.clone().into_literal().case(&self.registry, None, &overrides, &self.bugs)
    }
}

/// The world without the goals that need the nodes and parameters of `plain`, such as that a certain node answers a
/// request. Goals that count from the end of the faults stay, and so do those of a system without clients.
fn with_general_goals(mut case: Case, plain: &Case) -> Case {
    let is_other = (case.nodes, &case.parameters) != (plain.nodes, &plain.parameters);
    if is_other && 0 < case.clients.count {
        case.checks.goals.retain(|goal| goal.after.as_deref() == Some(Swarm::QUIET));
    }
    case
}

/// Whether the plan asks for other members, another leader, or the like.
fn is_administered(case: &Case, registry: &Registry) -> bool {
    let definition = registry.get(&case.protocol).map(|subject| subject.definition());
    let names = definition.map_or(&[][..], |definition| definition.administrative());
    case.plan.items.iter().any(|item| {
        matches!(&item.action, Action::Request { operation, .. } if names.iter().any(|name| operation.get(name).is_some()))
    })
}

/// The draws of the world of a seed.
fn stream(seed: u64) -> Draw<'static> {
    Randomness::new(seed).at(StreamId::new(Domain::Config, 0, 1), 0)
}

fn pick<'a, T>(choices: &'a [T], draw: &mut Draw<'_>) -> &'a T {
    &choices[draw.below(choices.len() as u64) as usize]
}

/// The entries of `all` scenarios that run this algorithm and have a swarm. Without any, its other small ones.
fn candidates(
    protocol: &str,
    all: &[Scenario],
    algorithm: &Algorithm,
    registry: &Registry,
) -> Vec<Entry> {
    let mut entries: Vec<Entry> =
        all.iter().flat_map(|scenario| passing(scenario, protocol, registry)).collect();
    entries.retain(|(_, _, case)| algorithm.is_that_of(case));
    if entries.iter().any(|(_, _, case)| case.swarm.is_some()) {
        entries.retain(|(_, _, case)| case.swarm.is_some());
    } else {
        entries.retain(|(_, _, case)| case.nodes <= MAX_NODES);
    }
    entries
}

/// The entries of a scenario that run `protocol` and must pass with every seed.
fn passing(scenario: &Scenario, protocol: &str, registry: &Registry) -> Vec<Entry> {
    let select = |value| vec![Override { key: COMPARE.into(), value }];
    let mut entries: Alternatives = scenario.compared().into_iter().map(select).collect();
    if entries.is_empty() {
        entries.push(vec![]);
    }
    entries
        .retain(|entry| !scenario.is_about_one_seed() && scenario.protocol_with(entry) == protocol);
    let with_case = |entry: Vec<Override>| {
        let case = scenario.case(registry, None, &entry, &[]).ok()?;
        (case.expect == Verdict::Pass && case.bugs.is_empty())
            .then(|| (scenario.clone(), entry, case))
    };
    entries.into_iter().filter_map(with_case).collect()
}

fn file() -> File {
    toml::from_str(DECLARED).expect("a test reads it")
}

fn of_protocol(protocol: &str) -> impl Iterator<Item = Declared> {
    let is_about = move |world: &Declared| world.protocols.iter().any(|name| name == protocol);
    file().worlds.into_iter().filter(is_about)
}

fn set(key: &str, value: &serde_json::Value) -> Override {
    Override { key: key.into(), value: crate::format::write::json(value) }
}

fn declared(protocol: &str) -> Vec<Alternatives> {
    let mut all: Vec<Alternatives> = vec![];
    for world in of_protocol(protocol) {
        let vary = world.vary.iter();
        all.extend(
            vary.map(|(key, values)| values.iter().map(|value| vec![set(key, value)]).collect()),
        );
        let together = world.together.iter();
        all.push(
            together
                .map(|table| table.iter().map(|(key, value)| set(key, value)).collect())
                .collect(),
        );
    }
    all.retain(|alternatives| !alternatives.is_empty());
    all
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// The scenarios as they are, and a world for each declared value and for a change of each key.
    fn samples(worlds: &Worlds, problems: &mut Vec<String>) -> Vec<Case> {
        let with = |set: &[Override]| {
            let mut scenarios = worlds.scenarios.iter();
            scenarios.find_map(|(it, entry)| worlds.case(it, &[&entry[..], set].concat()).ok())
        };
        let plain = worlds.scenarios.iter().map(|(it, entry)| worlds.case(it, entry).unwrap());
        let mut cases: Vec<Case> = plain.collect();
        for values in worlds.changes.of(&cases[0]) {
            cases.extend(values.chunks(1).find_map(with));
        }
        for set in worlds.declared.iter().flatten() {
            match with(set) {
                Some(case) => cases.push(case),
                None => problems.push(format!("{}: no scenario takes {set:?}", cases[0].protocol)),
            }
        }
        cases
    }

    #[test]
    fn worlds_have_five_nodes_and_vary_each_parameter_unless_a_reason_is_given() {
        let (catalogue, registry) = (Catalogue::builtin(), crate::registry());
        let mut problems = vec![];
        let mut named = file().worlds.into_iter().flat_map(|world| world.protocols);
        assert_eq!(named.find(|name| registry.get(name).is_none()), None);
        let scenarios: Vec<Scenario> = catalogue.list().collect();
        for subject in registry.all().filter(|subject| !subject.runs_programs()) {
            let (name, schema) = (subject.name(), subject.definition().parameters_schema());
            let worlds = Worlds::among(name, &scenarios, &registry, &[], &[]).unwrap().expect(name);
            let cases = samples(&worlds, &mut problems);
            let mut fixed: BTreeSet<String> =
                of_protocol(name).flat_map(|world| world.fixed.into_values().flatten()).collect();
            if !fixed.remove("nodes") && cases.iter().all(|case| case.nodes != 5) {
                problems.push(format!("{name}: no world has five nodes"));
            }
            for key in schema["properties"].as_object().unwrap().keys() {
                let is_same = |case: &Case| case.parameters[key] == cases[0].parameters[key];
                if !fixed.remove(key) && cases.iter().all(is_same) {
                    problems.push(format!("{name}: `{key}` never varies"));
                }
            }
            problems.extend(fixed.iter().map(|key| format!("{name}: `{key}` is no parameter")));
        }
        assert!(problems.is_empty(), "update scenarios/worlds.toml:\n{}", problems.join("\n"));
    }

    #[test]
    fn another_world_keeps_only_the_general_goals() {
        let scenario = Catalogue::builtin().load("dynamo/chaos").unwrap();
        let worlds = Worlds::of_scenario(scenario, &crate::registry(), &[], &[]);
        assert_eq!(worlds.draw(0).unwrap().checks.goals.len(), 3);
        let larger = worlds.vary("nodes", &[String::from("4")]).unwrap();
        assert_eq!(larger.draw(0).unwrap().checks.goals.len(), 2);
    }

    #[test]
    fn a_world_that_a_removed_server_can_disrupt_has_no_goals() {
        for (sticky, has_goals) in [("sticky=true", true), ("sticky=false", false)] {
            let set = ["pre_vote=false", sticky].map(|text| text.parse().unwrap());
            let worlds =
                Worlds::of_protocol("raft", &Catalogue::builtin(), &crate::registry(), &set, &[]);
            let worlds = worlds.unwrap().unwrap();
            let cases = (0..20).map(|seed| worlds.draw(seed).unwrap());
            let mut cases = cases.filter(|case| is_administered(case, &worlds.registry));
            assert_eq!(cases.any(|case| !case.checks.goals.is_empty()), has_goals);
        }
    }

    #[test]
    fn worlds_differ_and_keep_what_the_user_sets() {
        let set = ["pre_vote=true".parse().unwrap()];
        let worlds =
            Worlds::of_protocol("raft", &Catalogue::builtin(), &crate::registry(), &set, &[]);
        let worlds = worlds.unwrap().unwrap();
        let cases: Vec<Case> = (0..40).map(|seed| worlds.draw(seed).unwrap()).collect();
        assert!(cases.iter().all(|case| case.parameters["pre_vote"] == true));
        assert_eq!(
            cases.iter().map(|case| case.nodes).collect::<BTreeSet<_>>(),
            [2, 3, 4, 5].into()
        );
    }
}
