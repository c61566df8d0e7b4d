//! Generates scenarios at the corners of an assignment's limits.
//!
//! A mistake often needs two limits at once, such as the highest rate during the longest loss. So each corner takes a base
//! scenario to some of the limits, and the corners of a requirement combine the limits pair by pair.
//!
//! Marks depend on the generated text. A change of it needs a new `format` of assignments.
//!
//! Corners are generated because a written script covers only the mistake that its author has thought of. A corner is an ordinary
//! scenario file, so students can read it, and tokens can name it.

mod document;
mod faults;
mod limits;
mod pairs;
mod scenario;
mod short;

use orrery_harness::sim::Duration;
use orrery_harness::sim::random::{Domain, Draw, Randomness, StreamId};
use serde::Deserialize;

use super::{Assignment, HIDDEN, Requirement, TESTS};
use crate::files::{self, Files};
use crate::grading::fingerprint;

pub(crate) use limits::Limits;
use pairs::Coverage;
use scenario::Base;

/// The `corners` of a requirement.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Corners {
    /// The base scenarios in `tests/`, which have the workload and the checks.
    pub scenarios: Vec<String>,
    /// The number of long corners that students get. Grading adds as many.
    pub count: usize,
    /// The number of short corners that students get. Each has a few requests among many brief faults. Grading adds four times as
    /// many.
    #[serde(default)]
    pub short: usize,
    /// The time at which the faults begin. The default is a tenth of `until`.
    from: Option<Duration>,
    /// The time at which the faults end. The default is `clients.until` of the base scenario.
    until: Option<Duration>,
    /// The node with this role gets half of the faults.
    role: Option<String>,
    /// A request that a node among the clients' `entries` gets just after its pause or delay, before a message can correct it. This
    /// finds stale reads.
    ask: Option<toml::Table>,
    /// A request that changes the answer to `ask`. A corner with delays then begins by replacing the node with the `role`, and gives
    /// this request to its successor.
    change: Option<toml::Table>,
}

/// A base at one size, without added faults. It runs only if no other corner of that size has a verdict.
#[derive(Clone, Debug)]
pub(crate) struct CalmCorner {
    requirement: String,
    pub size: u32,
    /// The name of its scenario.
    pub name: String,
}

impl Corners {
    pub(crate) const KEY: &str = "corners";
    pub(crate) const MAX_COUNT: usize = 100;
    /// Grading adds so many short corners for each public one. Each finds little, and costs little.
    const HIDDEN_SHORT: usize = 4;

    fn bases<'a>(&'a self, assignment: &'a Assignment) -> Result<Vec<Base<'a>>, String> {
        let mut bases = vec![];
        for name in &self.scenarios {
            let text = files::text(&assignment.files, name)
                .filter(|_| name.starts_with(TESTS) && name.matches('/').count() == 1)
                .ok_or_else(|| format!("`{name}` is no file in {TESTS}"))?;
            let base = Base::read(name, &text, self, &assignment.limits);
            bases.push(base.map_err(|why| format!("{name}: {why}"))?);
        }
        Ok(bases)
    }

    /// The texts of `count` corners for each of the `seeds`. The later ones prefer the pairs that the earlier ones lack.
    fn texts(&self, bases: &[Base<'_>], limits: &Limits, seeds: &[u64]) -> Vec<String> {
        let mut coverage = Coverage::new(limits.dimensions(bases.len()));
        let mut texts = vec![];
        for seed in seeds {
            for _ in 0..self.count {
                let draw = &mut stream(*seed, texts.len() as u32);
                let levels = coverage.next_corner(draw);
                let base = levels.iter().find_map(|level| level.base()).unwrap_or(0);
                texts.push(bases[base].at_corner(&levels, draw));
            }
        }
        texts
    }
}

/// Each corner has its own draws, so a higher `count` keeps the earlier corners.
fn stream(seed: u64, corner: u32) -> Draw<'static> {
    Randomness::new(seed).at(StreamId::new(Domain::Config, corner, 0), 0)
}

fn short_stream(seed: u64, corner: u32) -> Draw<'static> {
    Randomness::new(seed).at(StreamId::new(Domain::Config, corner, 1), 0)
}

fn public_seed(requirement: &str) -> u64 {
    u64::from_str_radix(&fingerprint(&[requirement.as_bytes()])[..16], 16)
        .expect("a fingerprint is hexadecimal")
}

impl Requirement {
    /// The files of its public corners, or those that `hidden_seed` adds to them.
    pub(super) fn corner_files(
        &self,
        assignment: &Assignment,
        hidden_seed: Option<u64>,
    ) -> Result<Vec<(String, String)>, String> {
        let Some(corners) = &self.corners else { return Ok(vec![]) };
        let name = &self.name;
        let seeds: Vec<_> = [public_seed(name)].into_iter().chain(hidden_seed).collect();
        let (folder, skipped) =
            if hidden_seed.is_some() { (HIDDEN, corners.count) } else { (TESTS, 0) };
        let bases = corners.bases(assignment)?;
        let texts = corners.texts(&bases, &assignment.limits, &seeds);
        let mut files = vec![];
        for (number, text) in (1..).zip(texts).skip(skipped) {
            files.push((format!("{folder}corner-{name}-{number}.toml"), text));
        }
        let public = corners.short;
        let all = public * (1 + Corners::HIDDEN_SHORT);
        for place in if hidden_seed.is_some() { public..all } else { 0..public } {
            let draw = &mut short_stream(hidden_seed.unwrap_or(seeds[0]), place as u32);
            let text = bases[place % bases.len()].at_short_corner(draw);
            files.push((format!("{folder}corner-{name}-short-{}.toml", place + 1), text));
        }
        Ok(files)
    }
}

impl Assignment {
    /// Adds the public corners to the files and to the scenarios of their requirements.
    pub(super) fn add_public_corners(&mut self) {
        for (place, requirement) in self.requirements.clone().into_iter().enumerate() {
            let names = self.add_corners(&requirement, None);
            self.requirements[place].scenarios.extend(names);
            self.add_calm_corners(&requirement);
        }
    }

    fn add_calm_corners(&mut self, requirement: &Requirement) {
        let Some(corners) = &requirement.corners else { return };
        let bases = corners.bases(self).expect("the corners are valid");
        let sizes = self.declared_sizes();
        let texts: Vec<_> = sizes.iter().map(|size| bases[0].calm(*size)).collect();
        for (size, text) in sizes.into_iter().zip(texts) {
            let name = format!("{TESTS}corner-{}-calm-{size}.toml", requirement.name);
            self.files.insert(name.clone(), text.into());
            self.corner_names.insert(name.clone());
            self.calm_corners.push(CalmCorner {
                requirement: requirement.name.clone(),
                size,
                name,
            });
        }
    }

    pub(crate) fn calm_corners_of(&self, requirement: &Requirement) -> Vec<&CalmCorner> {
        self.calm_corners.iter().filter(|corner| corner.requirement == requirement.name).collect()
    }

    pub(crate) fn is_calm_corner(&self, scenario: &str) -> bool {
        self.calm_corners.iter().any(|corner| corner.name == scenario)
    }

    /// Adds the hidden corners, which `seed_of` the requirement's name draws.
    pub(crate) fn add_hidden_corners(&mut self, seed_of: impl Fn(&str) -> u64) {
        for requirement in self.requirements.clone().into_iter().filter(|it| it.corners.is_some()) {
            let name = &requirement.name;
            let names = self.add_corners(&requirement, Some(seed_of(name)));
            self.hidden.entry(name.clone()).or_default().extend(names);
        }
    }

    /// Adds as hidden corners those that higher numbers would make public.
    pub(crate) fn add_next_corners(&mut self) {
        self.add_hidden_corners(public_seed);
    }

    fn add_corners(&mut self, requirement: &Requirement, hidden_seed: Option<u64>) -> Vec<String> {
        let mut names = vec![];
        for (name, text) in
            requirement.corner_files(self, hidden_seed).expect("the corners are valid")
        {
            self.files.insert(name.clone(), text.into());
            self.corner_names.insert(name.clone());
            names.push(name);
        }
        names
    }

    /// Whether this scenario is generated.
    pub(crate) fn is_corner(&self, scenario: &str) -> bool {
        self.corner_names.contains(scenario)
    }

    pub(crate) fn declared_sizes(&self) -> Vec<u32> {
        self.limits.nodes.clone()
    }

    /// The files that its author has written.
    pub fn own_files(&self) -> Files {
        let mut files = self.files.clone();
        files.retain(|path, _| !self.is_corner(path));
        files
    }

    /// What the tests may do at most, each in a few words. Empty if the assignment declares no limits.
    pub fn limits(&self) -> Vec<String> {
        self.limits.in_words()
    }
}
