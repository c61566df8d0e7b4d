//! Chooses what a hunt sweeps and visits first.

use std::collections::BTreeMap;

use orrery_run::spec::Case;
use orrery_search::hunt::Survey;

use super::{NODES, Worlds, stream};
use crate::cases::compare::COMPARE;

/// The most worlds that are built in the search for one visit.
const TRIES: usize = 8;

impl Worlds {
    /// A sweep of each scenario and compared entry, a visit to each, and a visit to each further number of nodes. `seed` is
    /// that of the search.
    pub fn survey(&self, seed: u64) -> Survey {
        let mut survey = Survey::default();
        let candidates: Vec<u64> = Survey::candidates(seed).collect();
        let cases = self.scenarios.iter().map(|(scenario, entry)| self.case(scenario, entry));
        // The first campaign reports an invalid scenario.
        let Ok(cases) = cases.collect::<Result<Vec<_>, _>>() else { return survey };
        for (place, plain) in cases.iter().enumerate() {
            for case in self.swept_cases(place, plain) {
                survey.sweep(&self.name(place), case);
            }
            if let Some(world) = self.world_to_visit(place, plain, &candidates) {
                survey.visit(&self.name(place), &world);
            }
        }
        self.visit_other_sizes(&mut survey, &cases, &candidates);
        survey
    }

    /// The name of a scenario, with its compared entry.
    fn name(&self, place: usize) -> String {
        let (scenario, entry) = &self.scenarios[place];
        match entry.iter().find(|change| change.key == COMPARE) {
            Some(entry) => format!("{} ({})", scenario.name(), entry.value),
            None => scenario.name().into(),
        }
    }

    /// The scenario as it is written. If the user varies keys, there is a case for each value instead.
    fn swept_cases(&self, place: usize, plain: &Case) -> Vec<Case> {
        let (scenario, entry) = &self.scenarios[place];
        if scenario.is_about_one_seed() {
            return vec![];
        }
        if self.varied.is_empty() && self.overrides.is_empty() {
            return vec![plain.clone()];
        }
        let with_values = |turn: usize| {
            let values = self.varied.iter().filter_map(|values| values.iter().cycle().nth(turn));
            let drawn: Vec<_> = entry.iter().chain(values.flatten()).cloned().collect();
            self.world(scenario, &drawn, plain)
        };
        let turns = self.varied.iter().map(Vec::len).max().unwrap_or(1);
        (0..turns).filter_map(with_values).collect()
    }

    /// A world of this scenario that keeps as many of its goals as possible.
    fn world_to_visit(&self, place: usize, plain: &Case, candidates: &[u64]) -> Option<Case> {
        let seeds = candidates.iter().filter(|seed| self.draw_place(&mut stream(**seed)) == place);
        let mut best: Option<Case> = None;
        for &seed in seeds.take(TRIES) {
            let world = Case { seed, ..self.draw(seed).ok()? };
            let goals = world.checks.goals.len();
            if goals >= plain.checks.goals.len() {
                return Some(world);
            }
            if best.as_ref().is_none_or(|best| goals > best.checks.goals.len()) {
                best = Some(world);
            }
        }
        best
    }

    /// Adds a visit for each number of nodes that has none. Building a world is slow, so its draws are looked at first.
    fn visit_other_sizes(&self, survey: &mut Survey, cases: &[Case], candidates: &[u64]) {
        let mut tries: BTreeMap<(usize, u32), usize> = BTreeMap::new();
        let mut sized = cases.to_vec();
        for &seed in candidates {
            let draw = &mut stream(seed);
            let place = self.draw_place(draw);
            let changes = self.draw_changes(&cases[place], draw);
            let drawn = self.draw_overrides(&changes, draw);
            let set = drawn.iter().chain(&self.overrides).rfind(|it| it.key == NODES);
            sized[place].nodes =
                set.and_then(|it| it.value.parse().ok()).unwrap_or(cases[place].nodes);
            sized[place].seed = seed;
            let nodes = sized[place].drawn_nodes();
            let tried = tries.entry((place, nodes)).or_default();
            if survey.has_nodes(nodes) || *tried == TRIES {
                continue;
            }
            *tried += 1;
            let Ok(world) = self.draw(seed).map(|world| Case { seed, ..world }) else { continue };
            // The protocol may have refused the first draws.
            if !survey.has_nodes(world.drawn_nodes()) {
                survey.visit(&self.name(place), &world);
            }
        }
    }
}
