//! A requirement, as `assignment.toml` declares it.

use std::collections::BTreeMap;

use orrery_harness::Verdict;
use orrery_harness::hunt::Method;
use orrery_harness::sim::{Millionths, Predicate};
use orrery_scenarios::Override;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use super::Corners;

/// A requirement that the lecturer marks by hand, such as a report.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ManualRequirement {
    /// The name of the requirement in the lecturer's file of marks.
    pub name: String,
    /// A short description of the requirement.
    pub title: String,
    /// The maximum number of points.
    pub points: u32,
    /// The files that students hand in for it.
    #[serde(default)]
    pub files: Vec<String>,
}

/// A graded requirement of an assignment.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Requirement {
    /// The name of the requirement in commands.
    pub name: String,
    /// The heading under which the requirement is listed.
    pub part: Option<String>,
    /// A short description of the requirement.
    pub title: String,
    /// The rule by which points are awarded.
    pub kind: Kind,
    /// The maximum number of points.
    pub points: u32,
    /// The scenarios to run: files of the assignment, or built-in scenarios.
    pub scenarios: Vec<String>,
    /// Overrides for these scenarios.
    #[serde(default, deserialize_with = "overrides")]
    pub set: Vec<Override>,
    /// The number of public seeds, which students test with.
    #[serde(default = "one")]
    pub seeds: u64,
    /// The earlier requirements that this one depends on. It is skipped unless they all earn full
    /// points.
    #[serde(default)]
    pub needs: Vec<String>,
    /// The wrong solutions that must lose points here.
    #[serde(default)]
    pub rejects: Vec<String>,
    /// Whether each run is repeated with a crash after each event in which a node writes or syncs.
    #[serde(default)]
    pub crash_points: bool,
    /// The bounds within which the first scenario is explored.
    pub explore: Option<Bounds>,
    /// The search for a failing run that follows the runs of the seeds.
    pub(crate) hunt: Option<Hunt>,
    /// The scenarios that are generated from the assignment's limits.
    pub(crate) corners: Option<Corners>,
    /// The limits of a budget.
    #[serde(default)]
    pub bands: Vec<Band>,
    /// The task that a submitted run must complete.
    pub task: Option<Task>,
    /// The wrong nodes that a checker must detect.
    #[serde(default)]
    pub detects: Vec<String>,
    /// The hints for the requirement.
    #[serde(default)]
    pub hints: Hints,
}

impl Requirement {
    /// The largest number of seeds.
    pub const MAX_SEEDS: u64 = 100_000;

    /// The public seeds, which students test with.
    pub(crate) fn public_seeds(&self) -> Vec<u64> {
        (0..self.seeds).collect()
    }
}

/// How points are awarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// Full points if every run passes, otherwise none.
    Safety,
    /// Points in proportion to the runs that pass.
    Liveness,
    /// The points of the best band that is met, if every run passes.
    Budget,
    /// Full points if the student's run completes the task.
    Task,
    /// Points in proportion to the wrong nodes that the student's checker detects.
    Detection,
}

/// Points for staying within limits.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Band {
    /// The points.
    pub points: u32,
    /// The upper limit on the mean of each statistic.
    pub most: BTreeMap<String, Millionths>,
}

/// The bounds of an exploration, named as the options of `orrery explore`.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Bounds {
    pub(crate) timers: Option<u32>,
    pub(crate) crashes: u32,
    pub(crate) drops: u32,
    pub(crate) duplicates: u32,
    pub(crate) operations: Option<usize>,
    pub(crate) depth: Option<u32>,
    pub(crate) states: Option<u32>,
}

/// The `hunt` of a requirement.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Hunt {
    /// The world to search. By default, it is the first scenario of the requirement.
    pub scenario: Option<String>,
    /// Overrides that follow those of the requirement.
    #[serde(default, deserialize_with = "overrides")]
    pub set: Vec<Override>,
    /// The worlds that share the budget evenly. Without any, there is one.
    #[serde(default)]
    pub vary: Vec<Variant>,
    /// The methods that share the budget. Without any, all but `phases` and `races` do.
    #[serde(default)]
    pub methods: Vec<Method>,
    /// Whether the verdict of an oracle costs the points, without any harm.
    #[serde(default)]
    pub oracles: bool,
    /// Whether the suspects that right designs often have are remarks too.
    #[serde(default)]
    pub all_suspects: bool,
    /// The budget for the public seeds.
    pub events: u64,
}

/// The overrides that make one world of a hunt.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(transparent)]
pub(crate) struct Variant(#[serde(deserialize_with = "overrides")] pub Vec<Override>);

impl Hunt {
    pub(crate) const KEY: &str = "hunt";
    pub(crate) const MAX_EVENTS: u64 = 100_000_000;

    /// The overrides of each world. There is at least one.
    pub(crate) fn worlds(&self) -> Vec<Vec<Override>> {
        let plain = [Variant::default()];
        let variants = if self.vary.is_empty() { &plain[..] } else { &self.vary };
        variants.iter().map(|variant| [&self.set[..], &variant.0].concat()).collect()
    }
}

/// The conditions that a submitted run must meet. The keys are those of a lesson's task, and
/// `actions`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Task {
    #[serde(default, deserialize_with = "predicate")]
    pub(crate) when: Option<Predicate>,
    pub(crate) verdict: Option<Verdict>,
    pub(crate) broken: Option<String>,
    pub(crate) most: Option<u32>,
    /// The actions that a plan may use.
    pub(crate) actions: Vec<String>,
}

/// Up to four hints, each more revealing than the previous one.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Hints {
    symptom: String,
    rule: String,
    event: String,
    source: String,
}

impl Hints {
    /// The largest number of hints.
    pub const LEVELS: u32 = 4;

    /// The name and text of each hint that the author has written, in the order in which they are given.
    pub fn written(&self) -> Vec<(&'static str, &str)> {
        self.levels().into_iter().filter(|(_, text)| !text.is_empty()).collect()
    }

    /// The name and text of each level. The text is empty if the level has no hint.
    pub fn levels(&self) -> [(&'static str, &str); Self::LEVELS as usize] {
        [
            ("symptom", &self.symptom),
            ("rule", &self.rule),
            ("event", &self.event),
            ("source", &self.source),
        ]
    }
}

const fn one() -> u64 {
    1
}

pub(super) fn overrides<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Override>, D::Error> {
    let texts = Vec::<String>::deserialize(from)?;
    texts.iter().map(|text| text.parse().map_err(D::Error::custom)).collect()
}

fn predicate<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Predicate>, D::Error> {
    String::deserialize(from)?.parse().map(Some).map_err(D::Error::custom)
}
