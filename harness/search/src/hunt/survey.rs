//! How a search begins: it sweeps each scenario as it is written, and then visits each scenario and number of nodes with a
//! short campaign. Random worlds alone would miss some of them for millions of events.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use orrery_run::spec::Case;

use crate::adversary::dice::Dice;
use crate::sweep::Shard;

/// The sweep of a scenario has at most the seeds below this.
pub(super) const SEEDS: u64 = 100;
/// The number of worlds among which visits are chosen.
const CANDIDATES: u64 = 2_000;

/// What a search sweeps and visits before its campaigns in random worlds.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    swept: Vec<(String, Case)>,
    visits: Vec<Visit>,
}

/// A short campaign in a chosen world.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Visit {
    scenario: String,
    nodes: u32,
    /// The seed that draws the world. A suspect is stored as this seed, so a visit needs a world that can be drawn.
    pub seed: u64,
}

impl Survey {
    /// Sweeps `case`, and visits each number of nodes that its swarm can draw.
    pub fn of_case(case: &Case, seed: u64) -> Self {
        let mut survey = Self::default();
        survey.sweep(&case.scenario, case.clone());
        let mut world = case.clone();
        for candidate in Self::candidates(seed) {
            world.seed = candidate;
            if !survey.has_nodes(world.drawn_nodes()) {
                survey.visit(&case.scenario, &world);
            }
        }
        survey
    }

    /// Seeds of worlds for the visits of a search with this seed. Its other campaigns draw from other streams.
    pub fn candidates(seed: u64) -> impl Iterator<Item = u64> {
        (0..CANDIDATES).map(move |place| Dice::new(!seed, place).0.word().into())
    }

    /// Adds a case that must pass with every seed. Reports call it `name`.
    pub fn sweep(&mut self, name: &str, case: Case) {
        self.swept.push((name.into(), case));
    }

    /// Adds a visit to `world`, which the search must draw from `world.seed`. Reports call its scenario `name`.
    pub fn visit(&mut self, name: &str, world: &Case) {
        self.visits.push(Visit {
            scenario: name.into(),
            nodes: world.drawn_nodes(),
            seed: world.seed,
        });
    }

    /// Whether a visit has so many nodes.
    pub fn has_nodes(&self, nodes: u32) -> bool {
        self.visits.iter().any(|visit| visit.nodes == nodes)
    }

    /// Keeps only the visits.
    pub(super) fn without_sweep(self) -> Self {
        Self { swept: vec![], ..self }
    }

    /// The runs of a shard, each with its name and its seed. The cases take turns.
    pub(super) fn runs(&self, shard: Shard) -> impl Iterator<Item = (&str, &Case, u64)> {
        part_of(0..SEEDS, shard)
            .flat_map(|seed| self.swept.iter().map(move |(name, case)| (name.as_str(), case, seed)))
    }

    /// The progress of a shard that has not begun.
    pub(super) fn start(&self, shard: Shard) -> SurveyProgress {
        // With one scenario and one number of nodes, every campaign is a visit.
        let visits = if self.visits.len() > 1 { &self.visits[..] } else { &[] };
        let first_runs = self.runs(shard).take(self.swept.len());
        SurveyProgress {
            unswept: first_runs.map(|(name, ..)| name.into()).collect(),
            visits: part_of(visits.iter().cloned(), shard).collect(),
            ..SurveyProgress::default()
        }
    }
}

fn part_of<T>(all: impl Iterator<Item = T>, shard: Shard) -> impl Iterator<Item = T> {
    all.skip(shard.number() as usize - 1).step_by(shard.count() as usize)
}

/// How far a search has come with its survey.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SurveyProgress {
    /// The runs of the sweep so far.
    pub runs: usize,
    pub events_of_runs: u64,
    /// The scenarios that have had no run.
    pub unswept: BTreeSet<String>,
    pub visits: Vec<Visit>,
    /// So many of the visits are made.
    pub visited: usize,
    pub events_of_visits: u64,
}

/// The part of its [`Survey`] that a search has not reached. A shard names only what was its own part.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Unvisited {
    /// The scenarios that never ran as they are written.
    pub unswept: Vec<String>,
    /// The scenarios that had no campaign.
    pub scenarios: Vec<String>,
    /// The numbers of nodes that no campaign had.
    pub nodes: Vec<u32>,
}

impl SurveyProgress {
    pub(super) fn unvisited(&self) -> Unvisited {
        let mut scenarios: BTreeSet<_> = self.visits.iter().map(|it| &it.scenario).collect();
        let mut nodes: BTreeSet<_> = self.visits.iter().map(|it| it.nodes).collect();
        for visit in self.visits.iter().take(self.visited) {
            scenarios.remove(&visit.scenario);
            nodes.remove(&visit.nodes);
        }
        Unvisited {
            unswept: self.unswept.iter().cloned().collect(),
            scenarios: scenarios.into_iter().cloned().collect(),
            nodes: nodes.into_iter().collect(),
        }
    }
}

impl Unvisited {
    /// One line of a report for each list that is not empty.
    pub fn lines(&self) -> Vec<String> {
        let nodes = self.nodes.iter().map(u32::to_string).collect();
        let lists = [
            ("scenarios never swept", &self.unswept),
            ("scenarios never visited", &self.scenarios),
            ("numbers of nodes never visited", &nodes),
        ];
        let lists = lists.iter().filter(|(_, names)| !names.is_empty());
        lists.map(|(what, names)| format!("{what}: {}", names.join(", "))).collect()
    }
}
