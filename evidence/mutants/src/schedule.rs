//! Decides which run of which scenario comes next.

use std::error::Error;
use std::fs;
use std::path::Path;

use orrery_harness::Registry;
use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::Verdict;
use orrery_scenarios::{Override, Scenario};

/// A scenario, or one part of a comparison.
struct Source {
    scenario: Scenario,
    set: Vec<Override>,
    /// The run with its own seed.
    own: Case,
    /// The events of that run.
    events: u64,
    /// The number of its runs so far.
    runs: u64,
}

/// The runs of a protocol's scenarios that are expected to pass. A script runs once, and a scenario with random faults
/// with one seed after the other. All scenarios get the same number of events, so short ones get more seeds.
pub(crate) struct Schedule<'a> {
    registry: &'a Registry,
    sources: Vec<Source>,
}

impl<'a> Schedule<'a> {
    /// Reads the scenarios from the folder of their crate, so that a changed one needs no build.
    pub(crate) fn new(
        registry: &'a Registry,
        protocol: &str,
        scenarios: &Path,
    ) -> Result<Self, Box<dyn Error>> {
        let subject = registry.get(protocol).ok_or("the protocol is not registered")?;
        let (real, mut sources) = (orrery_scenarios::registry(), vec![]);
        for (name, text) in files(scenarios)? {
            let scenario = Scenario::from_text(&name, &text).map_err(|errors| errors.plain())?;
            if scenario.protocol() != protocol {
                continue;
            }
            let parts = scenario.compared().into_iter();
            let parts = parts.map(|value| vec![Override { key: "compare".into(), value }]);
            let parts: Vec<_> = parts.collect();
            for set in if parts.is_empty() { vec![vec![]] } else { parts } {
                // A part may name a protocol that has no mutants.
                let original = scenario.case(&real, None, &set, &[]).map_err(|e| e.plain())?;
                if original.protocol == protocol && original.expect == Verdict::Pass {
                    let events = subject.run(&original, &RunOptions::default())?.events;
                    sources.push(Source {
                        scenario: scenario.clone(),
                        set,
                        own: original,
                        events,
                        runs: 0,
                    });
                }
            }
        }
        Ok(Self { registry, sources })
    }

    /// The runs of the scenarios without random faults.
    pub(crate) fn scripts(&self) -> impl Iterator<Item = &Case> {
        self.sources.iter().map(|source| &source.own).filter(|case| case.swarm.is_none())
    }
}

impl Iterator for Schedule<'_> {
    type Item = Case;

    fn next(&mut self) -> Option<Case> {
        let open = self.sources.iter_mut().filter(|s| s.runs == 0 || s.own.swarm.is_some());
        let source = open.min_by_key(|source| (source.runs + 1) * source.events)?;
        let seed = source.own.seed + source.runs;
        source.runs += 1;
        source.scenario.case(self.registry, Some(seed), &source.set, &[]).ok()
    }
}

/// The names and texts of the catalogue's scenarios and of the scripts of rare schedules, ordered by name.
fn files(scenarios: &Path) -> std::io::Result<Vec<(String, String)>> {
    let families = fs::read_dir(scenarios.join("catalogue"))?.map(|family| Ok(family?.path()));
    let mut files = vec![];
    for family in families.chain([Ok::<_, std::io::Error>(scenarios.join("tests/all/rare"))]) {
        let family = family?;
        for file in fs::read_dir(&family)? {
            let path = file?.path();
            let [folder, stem] = [&family, &path].map(|it| it.file_stem().unwrap_or_default());
            let name = format!("{}/{}", folder.display(), stem.display());
            files.push((name, fs::read_to_string(&path)?));
        }
    }
    files.sort();
    Ok(files)
}
