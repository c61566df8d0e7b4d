//! Builds the cases of a test. Their parameters refer to temporary folders, and their tokens refer to the student's
//! working folder.

use std::collections::BTreeSet;
use std::path::Path;

use orrery_harness::{Registry, Subject};
use orrery_process::internal::{time_checkers, time_nodes};
use orrery_process::{Pool, traces};
use orrery_run::spec::Case;
use orrery_scenarios::internal::for_assignment;
use orrery_scenarios::{Override, Scenario, Token};

use super::shared_runs::SharedRuns;
use super::source::Source;
use super::{Observer, Options};
use crate::assignment::Answer;
use crate::build::relative;
use crate::time_limit::TimeLimit;
use crate::{Assignment, Built, Error, Failure, Language, Requirement};

/// The state that the requirements of one evaluation share.
pub(super) struct Bench<'a> {
    pub registry: Registry,
    /// The processes of that registry.
    pub pool: Pool,
    pub shared_runs: SharedRuns,
    pub assignment: &'a Assignment,
    pub built: &'a Built,
    pub source: Option<&'a Source>,
    /// The folder with the public files of the assignment.
    pub tests: &'a Path,
    pub options: Options<'a>,
    pub observer: &'a dyn Observer,
    pub time_limit: Option<TimeLimit<'a>>,
}

/// The description of a run, with the same information as its token.
#[derive(Clone)]
pub(super) struct Recipe<'a> {
    pub scenario: &'a Scenario,
    pub seed: u64,
    pub overrides: Vec<Override>,
}

impl Recipe<'_> {
    pub(super) fn with(mut self, key: &str, value: &str) -> Self {
        self.overrides.push(Override { key: key.into(), value: value.into() });
        self
    }

    pub(super) fn token(&self) -> String {
        Token::of(self.scenario, self.seed, &for_assignment(self.scenario, &self.overrides), &[])
            .to_string()
    }
}

impl<'a> Bench<'a> {
    /// A bench for single runs outside of an evaluation, without a time limit.
    pub(super) fn alone(
        registry: &Registry,
        assignment: &'a Assignment,
        built: &'a Built,
        tests: &'a Path,
        options: &Options<'a>,
    ) -> Self {
        let pool = Pool::default();
        Self {
            registry: pool.add_to(registry.clone()),
            pool,
            shared_runs: SharedRuns::default(),
            assignment,
            built,
            source: None,
            observer: &(),
            tests,
            options: *options,
            time_limit: None,
        }
    }

    /// A bench that shares no process with this one. A process that is reused keeps its code and its global variables.
    pub(super) fn with_new_processes(&self) -> Self {
        let pool = self.time_limit.map_or_else(Pool::default, |limit| Pool::until(limit.end));
        let pool = pool.for_grading();
        if let Some(limit) = self.time_limit {
            match self.assignment.answer {
                Answer::Node => time_nodes(&pool, limit.own_time),
                Answer::Checker => time_checkers(&pool, limit.own_time),
                Answer::Run => {}
            }
        }
        let registry = pool.add_to(self.registry.clone());
        Self { registry, pool, shared_runs: SharedRuns::default(), ..*self }
    }

    pub(super) fn is_in_time(&self) -> bool {
        self.time_limit.is_none_or(|limit| !limit.has_ended())
    }

    pub(super) fn scenarios(&self, requirement: &Requirement) -> Result<Vec<Scenario>, Error> {
        requirement.scenarios.iter().map(|name| self.assignment.scenario(name)).collect()
    }

    /// The runs of a requirement with nodes of this `command`, in the [order](Self::seeded) of the test. There is at least one.
    pub(super) fn recipes<'s>(
        &self,
        requirement: &Requirement,
        scenarios: &'s [Scenario],
        command: &str,
    ) -> Result<Vec<Recipe<'s>>, Error> {
        for scenario in scenarios {
            let protocol = scenario.protocol();
            if self.registry.get(protocol).is_some_and(|subject| !subject.runs_programs()) {
                return Err(Error::Other(format!(
                    "{} cannot run a student's program, because the nodes of `{protocol}` are compiled in: \
                     write `protocol = \"process\"` or `\"linux\"`",
                    scenario.name()
                )));
            }
        }
        let mut recipes = Vec::new();
        for Recipe { scenario, seed, overrides: of_rerun } in self.seeded(requirement, scenarios) {
            let mut overrides = Vec::from_iter(scenario.isolation_if_unnamed());
            overrides.extend_from_slice(&requirement.set);
            overrides.extend(of_rerun);
            let recipe = Recipe { scenario, seed, overrides };
            let mut recipe = self.with_programs(recipe, command);
            if scenario.protocol() == "linux" {
                // A program that polls makes an event each time that it wakes.
                let case = self.case(&recipe)?;
                recipe.overrides.extend(Override::for_budget_of_messages(&case));
            }
            recipes.push(recipe);
        }
        if recipes.is_empty() {
            return Err(Error::Other(format!("`{}` needs at least one seed", requirement.name)));
        }
        Ok(recipes)
    }

    /// Each written scenario with each seed, then their reruns, and then the corners.
    ///
    /// Reruns and corners need only a few of the requirement's number of seeds. They are repeated for each further such group.
    fn seeded<'s>(&self, requirement: &Requirement, scenarios: &'s [Scenario]) -> Vec<Recipe<'s>> {
        let seeds = (self.options.seeds)(requirement);
        let groups = || seeds.chunks(requirement.seeds.max(1) as usize);
        let (corners, written): (Vec<_>, Vec<_>) =
            scenarios.iter().partition(|scenario| self.assignment.is_corner(scenario.name()));
        let plain = |scenario, seed| Recipe { scenario, seed, overrides: vec![] };
        let mut all = vec![];
        for seed in &seeds {
            all.extend(written.iter().map(|scenario| plain(*scenario, *seed)));
        }
        for scenario in written {
            let Some(reruns) = self.assignment.reruns_of(requirement, scenario.name()) else {
                continue;
            };
            for seed in groups().flat_map(|group| group.iter().take(reruns.seeds)) {
                all.push(Recipe { scenario, seed: *seed, overrides: reruns.set.clone() });
            }
        }
        for group in groups() {
            let pairs = corners.iter().zip(group.iter().cycle());
            all.extend(pairs.map(|(corner, seed)| plain(*corner, *seed)));
        }
        all
    }

    /// One run of each scenario of the `requirements`, as their tests make it.
    pub(super) fn first_cases(&self, requirements: &[Requirement]) -> Result<Vec<Case>, Error> {
        let mut cases: Vec<Case> = vec![];
        for requirement in requirements {
            let scenarios = self.scenarios(requirement)?;
            let mut seen = BTreeSet::new();
            for recipe in self.recipes(requirement, &scenarios, &self.built.command)? {
                if seen.insert(recipe.scenario.name()) {
                    cases.push(self.case(&recipe)?);
                }
            }
        }
        Ok(cases)
    }

    /// A group without a command runs the submission's Python file of its name. All other nodes without one run `command`.
    fn with_programs<'s>(&self, mut recipe: Recipe<'s>, command: &str) -> Recipe<'s> {
        let groups = recipe.scenario.groups_without_command();
        let mut needs_command = groups.is_empty();
        for name in groups {
            let file = format!("{name}.py");
            if command == Language::Python.command() && self.built.files.contains_key(&file) {
                recipe = recipe.with(&format!("groups.{name}.command"), &format!("python3 {file}"));
            } else {
                needs_command = true;
            }
        }
        if needs_command { recipe.with("command", command) } else { recipe }
    }

    pub(super) fn case(&self, recipe: &Recipe<'_>) -> Result<Case, Error> {
        let overrides = [&recipe.overrides, self.options.overrides].concat();
        let overrides = for_assignment(recipe.scenario, &overrides);
        let mut case = recipe.scenario.case(&self.registry, Some(recipe.seed), &overrides, &[])?;
        case.token = recipe.token();
        // Traced programs repeat only their failures anyway.
        if self.options.verify_below.is_some_and(|end| end <= recipe.seed)
            && !self.subject(&case).node_kind(&case).has_slow_starts()
        {
            case.parameters["verify"] = false.into();
        }
        let (of_node, of_checker) = match self.assignment.answer {
            Answer::Checker => (self.tests, self.built.folder()),
            Answer::Node | Answer::Run => (self.built.folder(), self.tests),
        };
        let mut folders = vec![("folder", of_node), ("checker_folder", of_checker)];
        if !case.parameters["client"].is_null() {
            folders.push(("client_folder", self.tests));
        }
        for (key, root) in folders {
            let folder =
                case.parameters[key].as_str().map_or_else(|| root.into(), |path| root.join(path));
            case.parameters[key] = folder.display().to_string().into();
        }
        let groups = case.parameters.get_mut("groups").and_then(|it| it.as_array_mut());
        for group in groups.into_iter().flatten() {
            let folder = match group["folder"].as_str() {
                None => continue,
                Some(".") => of_node.into(),
                Some(of_lecturer) => self.tests.join(of_lecturer),
            };
            group["folder"] = folder.display().to_string().into();
        }
        Ok(case)
    }

    pub(super) fn subject(&self, case: &Case) -> &Subject {
        self.registry.get(&case.protocol).expect("the case was made with this registry")
    }

    /// Whether the nodes are machines with whole programs.
    pub(super) fn has_machines(&self, case: &Case) -> bool {
        self.subject(case).node_kind(case).has_kernel()
    }

    /// Rewrites the paths in the text to those of a working folder.
    pub(super) fn relative(&self, text: &str) -> String {
        relative(&relative(text, self.tests), self.built.folder())
    }

    pub(super) fn make_relative(&self, failure: &mut Failure, slips: &mut [String]) {
        let Failure { sentence, facts, guess, story, .. } = failure;
        for line in facts.iter_mut().chain(guess).chain(slips).chain(story).chain([sentence]) {
            *line = self.stable(line);
        }
    }

    /// The text without what differs between two evaluations.
    pub(super) fn stable(&self, text: &str) -> String {
        traces::stable(&self.relative(text))
    }
}
