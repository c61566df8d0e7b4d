//! A requirement, as `assignment.toml` declares it.

use std::collections::BTreeMap;

use orrery_harness::sim::{Millionths, Predicate};
use orrery_run::verdict::Verdict;
use orrery_scenarios::Override;
use orrery_search::hunt::Method;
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
    /// The largest number of points.
    pub points: u32,
    /// The files that students hand in for it. `orrery hand-in` fails if one is missing.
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
    /// One line that says what is required.
    pub title: String,
    /// The rule by which points are awarded.
    pub kind: Kind,
    /// The largest number of points.
    pub points: u32,
    /// The scenarios to run, which are files of the assignment or built-in scenarios such as `maelstrom/broadcast`.
    pub scenarios: Vec<String>,
    /// Changes to these scenarios, each written as for `--set`, as in `["node_count=3"]`.
    #[serde(default, deserialize_with = "overrides")]
    pub set: Vec<Override>,
    /// The number of public seeds for each scenario, counted from seed 0. Students test with these. The default is 1.
    #[serde(default = "one")]
    pub seeds: u64,
    /// The earlier requirements that must have all points in the public test, or else this one is skipped. Name only those that stop
    /// a cheat or guard a budget.
    #[serde(default)]
    pub needs: Vec<String>,
    /// The wrong solutions that must fail this requirement within its seeds, or miss its best band.
    #[serde(default)]
    pub rejects: Vec<String>,
    /// With `true`, each run is repeated with a crash after each event in which a node writes or syncs.
    #[serde(default)]
    pub crash_points: bool,
    /// With this table, the first scenario is also explored within these bounds. A violation costs all points.
    pub explore: Option<Bounds>,
    /// With this table, a safety requirement also hunts for a failing run, after the runs of its seeds have passed. A violation costs
    /// all points.
    pub(crate) hunt: Option<Hunt>,
    /// With this table, the requirement also has scenarios that are generated from the assignment's `limits`.
    pub(crate) corners: Option<Corners>,
    /// The limits of a requirement of the kind `budget`, each with its points.
    #[serde(default)]
    pub bands: Vec<Band>,
    /// The task that the student's run must complete, for the kind `task`.
    pub task: Option<Task>,
    /// The wrong nodes that the student's checker must detect, for the kind `detection`.
    #[serde(default)]
    pub detects: Vec<String>,
    /// Up to four hints, each more revealing than the one before. Students can read them in this file.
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
    /// The requirement earns all points if every run passes, and otherwise none.
    Safety,
    /// The points are in proportion to the runs that pass, rounded down.
    Liveness,
    /// If every run passes, the requirement earns the points of the best of its `bands` that the runs keep.
    Budget,
    /// The requirement earns all points if the student's run completes the `task`.
    Task,
    /// The points are in proportion to the wrong nodes that the student's checker detects, rounded down.
    Detection,
}

/// Points for staying within limits.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Band {
    /// The points for staying within the limits of this band.
    pub points: u32,
    /// The upper limit on the mean of each statistic, in the units that `orrery sweep` prints, as in `{ msgs_per_op = 20 }`.
    pub most: BTreeMap<String, Millionths>,
}

/// The bounds of an exploration, named as the options of `orrery explore`.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Bounds {
    /// The number of timers that may expire. By default, any number may.
    pub(crate) timers: Option<u32>,
    /// The number of crashes that may happen. The default is 0.
    pub(crate) crashes: u32,
    /// The number of messages that may be lost. The default is 0.
    pub(crate) drops: u32,
    /// The number of messages that may be duplicated. The default is 0.
    pub(crate) duplicates: u32,
    /// The number of operations that clients request. The default is 1.
    pub(crate) operations: Option<usize>,
    /// The largest number of steps in a sequence. By default, there is no limit.
    pub(crate) depth: Option<u32>,
    /// The largest number of states. A search that ends there costs no points. The default is 10,000.
    pub(crate) states: Option<u32>,
}

/// The `hunt` of a requirement.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Hunt {
    /// The scenario to search. The default is the first scenario of the requirement.
    pub scenario: Option<String>,
    /// Changes to that scenario, which follow those of the requirement.
    #[serde(default, deserialize_with = "overrides")]
    pub set: Vec<Override>,
    /// The changes for each of several configurations, as in `[[], ["nodes=5"]]`. They share the events evenly, so give each at least
    /// 8,000.
    #[serde(default)]
    pub vary: Vec<Variant>,
    /// The methods of `orrery hunt --method` that share the events. The default is all but `phases` and `races`.
    #[serde(default)]
    pub methods: Vec<Method>,
    /// With `true`, a checkpoint that resets a durable field, or an epoch that falls, costs the points even if it does no harm.
    #[serde(default)]
    pub oracles: bool,
    /// With `true`, the remarks of `orrery test` also list stale replies, late duplicates and values that a restart loses, although
    /// these are often correct.
    #[serde(default)]
    pub all_suspects: bool,
    /// The number of events that the hunt simulates for the public seeds.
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
    /// The event or condition that must occur in the run.
    #[serde(default, deserialize_with = "predicate")]
    pub(crate) when: Option<Predicate>,
    /// The verdict that the run must have.
    pub(crate) verdict: Option<Verdict>,
    /// The property that the run must violate, named as in a report.
    pub(crate) broken: Option<String>,
    /// The largest number of items in the student's plan.
    pub(crate) most: Option<u32>,
    /// The actions that the student's plan may use, as in `["cut", "heal"]`.
    pub(crate) actions: Vec<String>,
}

/// Up to four hints, each more revealing than the previous one.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Hints {
    /// The first hint says what goes wrong.
    symptom: String,
    /// The second hint states the rule that the solution must keep.
    rule: String,
    /// The third hint says which event to look at.
    event: String,
    /// The fourth hint says where to read about the rule.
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
