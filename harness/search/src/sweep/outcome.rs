//! What a sweep stores about each run, and the header that all runs share.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use orrery_run::Runnable;
use orrery_run::checks::Checklist;
use orrery_run::spec::Case;
use orrery_run::verdict::{Failure, FailureKind, Report, Verdict};

use super::{Shard, migrate};

/// The version of the format of progress files. A reader accepts only its own.
pub(super) const FORMAT: u32 = 1;

/// The last release in which the engine changed runs. Sweep files stay valid as long as it stays.
const RUNS_VERSION: &str = "0.1.0";

/// Describes a sweep, with everything that its report needs apart from the runs. It is the first line of a progress
/// file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SweepHeader {
    /// The version of the format.
    pub orrery_sweep: u32,
    /// The version of the engine. It changes only with `RUNS_VERSION` or the random streams.
    pub engine: String,
    /// The scenario's name, or the path of its file.
    pub scenario: String,
    /// The scenario with its changes, as on a command line: `raft/chaos --bug R1 --set servers=7`.
    pub what: String,
    /// The arguments of `orrery sweep` that continue the sweep, if `what` is not enough: `raft/chaos --plot events`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub arguments: Option<String>,
    /// Identifies the scenario and its plan file, without their prose.
    pub text: String,
    /// The digest of the run with the scenario's own seed. Different builds of the same version of the engine rarely
    /// agree on it.
    pub digest: String,
    /// The seeds of the whole sweep: the first, and the one after the last.
    pub seeds: [u64; 2],
    /// The part of the seeds that this file covers.
    pub shard: Shard,
    /// The verdict that every run is expected to have.
    pub expected: Verdict,
    /// The scenario's goals.
    pub goals: Vec<String>,
    /// The protocol's probes.
    pub probes: Vec<String>,
    /// The probes that some run must reach.
    pub sometimes: Vec<String>,
    /// Fault families that may have no effect in any run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub harmless: Vec<String>,
    /// The statistics to show.
    pub statistics: Vec<Column>,
}

/// A statistic. All runs have its value in the same column.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Column {
    /// Its name.
    pub name: String,
    /// The divisor for display.
    pub scale: u64,
    /// The unit after the division; empty for plain numbers.
    pub unit: String,
}

impl Column {
    /// All statistics of runs with these parameters: the engine's, the protocol's, and those of each part.
    pub fn all(subject: &Runnable, parameters: &serde_json::Value) -> Vec<Self> {
        let column = |prefix: &str, known: &orrery_sim::registration::Statistic| Self {
            name: format!("{prefix}{}", known.name),
            scale: known.scale,
            unit: known.unit.into(),
        };
        let mut all: Vec<_> = subject.statistics().iter().map(|known| column("", known)).collect();
        let has_parts = !subject.definition().part_statistics().is_empty();
        if has_parts && let Ok(definition) = subject.definition().with(parameters) {
            for prefix in definition.parts().into_iter().map(|(part, _)| part + ".") {
                all.extend(definition.part_statistics().iter().map(|known| column(&prefix, known)));
            }
        }
        all
    }
}

impl SweepHeader {
    /// The header for a sweep of `case`.
    pub(super) fn of(subject: &Runnable, case: &Case, seeds: &Range<u64>, shard: Shard) -> Self {
        let chosen = &case.checks.statistics;
        let mut statistics = Column::all(subject, &case.parameters);
        statistics.retain(|known| chosen.is_empty() || chosen.contains(&known.name));
        Self {
            orrery_sweep: FORMAT,
            engine: format!("{RUNS_VERSION}+rng{}", orrery_sim::random::RNG_VERSION),
            scenario: case.scenario.clone(),
            what: case.scenario.clone(),
            arguments: None,
            text: String::new(),
            digest: String::new(),
            seeds: [seeds.start, seeds.end],
            shard,
            expected: case.expect,
            goals: case.checks.goals.iter().map(|goal| goal.name.clone()).collect(),
            probes: subject.definition().probes().iter().map(|name| (*name).to_string()).collect(),
            sometimes: case.checks.sometimes.clone(),
            harmless: case.checks.harmless.iter().map(|family| family.name().into()).collect(),
            statistics,
        }
    }

    /// The seeds of the whole sweep.
    pub const fn range(&self) -> Range<u64> {
        self.seeds[0]..self.seeds[1]
    }

    /// The number of runs in this part.
    pub const fn runs(&self) -> u64 {
        self.shard.len(&self.range())
    }

    /// The command that makes this part of the sweep, without the name of its file. It begins with `executable`.
    pub fn command(&self, executable: &str) -> String {
        let [from, to] = self.seeds;
        let shard =
            if self.shard.is_whole() { String::new() } else { format!(" --shard {}", self.shard) };
        let arguments = self.arguments.as_ref().unwrap_or(&self.what);
        format!("{executable} sweep {arguments} --seeds {from}..{to}{shard}")
    }

    /// Why the runs of both headers cannot be added up; `None` if they can. It says what this one has, and after `not`
    /// what the other has.
    pub(super) fn differs_from(&self, other: &Self) -> Option<String> {
        let (ours, others) = (&self.engine, &other.engine);
        if ours != others {
            return Some(format!("was made by version {ours} of the engine, not by {others}"));
        }
        if self.what != other.what {
            return Some(format!("is a sweep of `{}`, not of `{}`", self.what, other.what));
        }
        if self.text != other.text && migrate::can_compare_texts(self, other) {
            return Some(format!(
                "is a sweep of `{}` with another text of the scenario",
                self.what
            ));
        }
        if self.digest != other.digest {
            return Some(format!(
                "was made by another build, in which `orrery run {}` has the digest {}, not {}",
                self.what, self.digest, other.digest
            ));
        }
        let of_one_text = Self {
            arguments: other.arguments.clone(),
            text: other.text.clone(),
            seeds: other.seeds,
            shard: other.shard,
            ..self.clone()
        };
        (of_one_text != *other)
            .then(|| String::from("was made by another build: its runs are judged by other rules"))
    }
}

/// What a sweep stores about a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outcome {
    /// Its seed.
    pub seed: u64,
    /// Its verdict.
    pub verdict: Verdict,
    /// Details, if the verdict is not as expected. A run that has only left a property to other runs has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Unexpected>,
    /// For each goal of the header, whether it was reached.
    pub goals: Vec<bool>,
    /// For each probe of the header, how often it was reached.
    pub probes: Vec<u64>,
    /// How often probes were reached that the protocol does not list.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unlisted: BTreeMap<String, u64>,
    /// For each fault family, how many faults were planned, applied and effective.
    pub faults: BTreeMap<String, [u64; 3]>,
    /// The value of each statistic of the header; `None` if it does not apply to the run.
    pub stats: Vec<Option<i64>>,
}

/// A run that was not as expected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Unexpected {
    /// The token that reproduces it.
    pub token: String,
    /// What found the failure.
    pub found_by: String,
    /// The first fact.
    pub fact: String,
    /// The event at which it was found.
    pub event: u64,
}

impl Outcome {
    /// What is stored about a run with this report.
    pub(super) fn of(
        header: &SweepHeader,
        report: Report,
        checklist: &Checklist,
        token: &dyn Fn(u64) -> String,
    ) -> Self {
        // The faults of one run can keep a property from being checked. The sweep needs it in some run.
        let is_excused = report.expected == Verdict::Pass && checklist.lacks_only_evidence();
        let mut probes = report.probes;
        let of = |name: &String| probes.remove(name).unwrap_or(0);
        let listed = header.probes.iter().map(of).collect();
        let value = |column: &Column| Some(report.stats.get(&column.name)?.value);
        let faults = report.ledger.into_iter();
        let failure = report.violation;
        Self {
            seed: report.seed,
            verdict: report.verdict,
            failure: (!report.as_expected && !is_excused).then(|| Unexpected {
                token: token(report.seed),
                found_by: failure
                    .as_ref()
                    .map(|failure| failure.found_by.clone())
                    .unwrap_or_default(),
                fact: failure.as_ref().map(first_fact).unwrap_or_default(),
                event: failure.as_ref().map_or(0, |failure| failure.event),
            }),
            goals: report.goals.iter().map(|goal| goal.reached_at_event.is_some()).collect(),
            probes: listed,
            unlisted: probes,
            faults: faults.map(|(name, t)| (name, [t.planned, t.applied, t.effective])).collect(),
            stats: header.statistics.iter().map(value).collect(),
        }
    }

    /// Whether the outcome has as many columns as the header says.
    pub(super) const fn fits(&self, header: &SweepHeader) -> bool {
        self.goals.len() == header.goals.len()
            && self.probes.len() == header.probes.len()
            && self.stats.len() == header.statistics.len()
    }
}

/// A history has many rules, so its fact begins with the violated one.
fn first_fact(failure: &Failure) -> String {
    let fact = failure.facts.first().cloned().unwrap_or_default();
    if failure.kind == FailureKind::History { format!("{}: {fact}", failure.rule) } else { fact }
}
