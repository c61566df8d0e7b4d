//! Solutions that do without the work. They are made from the examples of the requests, and from the reference.

use orrery_harness::Registry;
use orrery_process::libraries::PYTHON;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::evaluate::{Usage, replies_of_reference};
use crate::reasons::Reasons;
use crate::{Assignment, Built, Error, Options, Requirement, evaluate};

const FILE: &str = "orrery_cheat.py";

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
pub(crate) enum Cheat {
    #[serde(rename = "constant replies")]
    ConstantReplies,
    #[serde(rename = "random replies")]
    RandomReplies,
    #[serde(rename = "public replies")]
    PublicReplies,
    #[serde(rename = "no messages")]
    NoMessages,
    #[serde(rename = "no sync")]
    NoSync,
}

/// What the tests make of a cheat.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct CheatResult {
    /// Such as `no sync`.
    pub name: &'static str,
    /// Why it was not tried, if it was not.
    pub skipped: Option<&'static str>,
    /// The first requirement in which it loses points.
    pub rejected_by: Option<String>,
    /// The requirements in which it earns points that it does not deserve.
    pub undeserved: Vec<String>,
    /// Those points.
    pub points: u32,
    /// What the tests lack, if it earns such points.
    pub advice: Option<&'static str>,
}

impl Cheat {
    pub(super) const ALL: [Self; 5] = [
        Self::ConstantReplies,
        Self::RandomReplies,
        Self::PublicReplies,
        Self::NoMessages,
        Self::NoSync,
    ];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::ConstantReplies => "constant replies",
            Self::RandomReplies => "random replies",
            Self::PublicReplies => "public replies",
            Self::NoMessages => "no messages",
            Self::NoSync => "no sync",
        }
    }

    /// Whether it is the reference with one thing left out. That deserves the points of the tests which do not need the thing.
    const fn changes_reference(self) -> bool {
        matches!(self, Self::NoMessages | Self::NoSync)
    }

    /// Whether it may earn the points of some requirements. A script has fixed requests, and still tests what others do not.
    const fn may_earn_some_points(self) -> bool {
        self.changes_reference() || matches!(self, Self::PublicReplies)
    }

    const fn advice(self) -> &'static str {
        match self {
            Self::ConstantReplies | Self::RandomReplies => {
                "add a rule that compares each reply with the requests and replies before it, or name a stricter requirement in `needs`"
            }
            Self::PublicReplies => {
                "let clients draw their requests from a `mix`, or add a hidden scenario with other requests"
            }
            Self::NoMessages => {
                "add a scenario in which clients ask different nodes, and a rule that compares their replies"
            }
            Self::NoSync => {
                "add `crash_points = true`, or `outage` to the limits of `corners`, and a rule that each reply still holds after a restart"
            }
        }
    }

    fn why_not(
        self,
        assignment: &Assignment,
        reference: &Built,
        usage: Usage,
        reasons: &Reasons,
    ) -> Option<&'static str> {
        if reasons.is_harmless(self) {
            return Some("solutions/mutants.toml calls it harmless");
        }
        if self != Self::NoSync && assignment.is_for_servers() {
            return Some("the messages of a server are not known");
        }
        match self {
            Self::ConstantReplies | Self::RandomReplies if assignment.requests.is_empty() => {
                Some("the assignment lists no `requests`")
            }
            Self::NoMessages if !usage.sends => Some("the reference sends none"),
            Self::NoSync if !usage.syncs => Some("the reference never syncs"),
            _ if self.changes_reference() && !reference.files.contains_key("reference.py") => {
                Some("it needs solutions/reference.py")
            }
            _ => None,
        }
    }

    /// `public` is the assignment without its hidden scenarios.
    fn built(
        self,
        registry: &Registry,
        public: &Assignment,
        reference: &Built,
    ) -> Result<Built, Error> {
        let mut replies = serde_json::Map::new();
        for request in &public.requests {
            let kind = request.example["type"].as_str().unwrap_or_default();
            replies.entry(kind).or_insert_with(|| request.reply.clone().into());
        }
        let runs = if self == Self::PublicReplies {
            replies_of_reference(registry, public)?
        } else {
            vec![]
        };
        let settings = json!({ "cheat": self.name(), "replies": replies, "runs": runs });
        let mut files = reference.files.clone();
        files.entry("orrery.py".into()).or_insert_with(|| PYTHON.into());
        files.insert(FILE.into(), include_str!("cheat.py").into());
        files.insert("cheat.json".into(), settings.to_string().into());
        Built::temporary(format!("python3 {FILE}"), files)
    }

    pub(super) fn try_on(
        self,
        registry: &Registry,
        public: &Assignment,
        (reference, usage): (&Built, Usage),
        options: &Options<'_>,
    ) -> Result<CheatResult, Error> {
        let assignment = &public.with_hidden_scenarios()?;
        let mut result = CheatResult {
            name: self.name(),
            skipped: self.why_not(assignment, reference, usage, &Reasons::of(assignment)?),
            rejected_by: None,
            undeserved: vec![],
            points: 0,
            advice: None,
        };
        if result.skipped.is_some() {
            return Ok(result);
        }
        let mut options = Options { stop_at_first: self.may_earn_some_points(), ..*options };
        if self == Self::PublicReplies {
            options.seeds = &with_unseen_seeds;
        }
        let results =
            evaluate(registry, assignment, &self.built(registry, public, reference)?, &options)?;
        result.rejected_by = results.first_failing().map(|outcome| outcome.name.clone());
        if results.points() > 0 && (result.rejected_by.is_none() || !self.may_earn_some_points()) {
            let earning = results.requirements.iter().filter(|outcome| outcome.points > 0);
            result.undeserved = earning.map(|outcome| outcome.name.clone()).collect();
            result.points = results.points();
            result.advice = Some(self.advice());
        }
        Ok(result)
    }
}

/// The public seeds, and as many others. Grading has hidden seeds too.
fn with_unseen_seeds(requirement: &Requirement) -> Vec<u64> {
    (0..2 * requirement.seeds).collect()
}
