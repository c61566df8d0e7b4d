//! Solutions that do without the work. They are made from the examples of the requests, and from the reference.

use orrery_harness::Registry;
use orrery_process::libraries::PYTHON;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::evaluate::Usage;
use crate::reasons::Reasons;
use crate::{Assignment, Built, Error, Options, evaluate};

const FILE: &str = "orrery_cheat.py";

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
pub(crate) enum Cheat {
    #[serde(rename = "constant replies")]
    ConstantReplies,
    #[serde(rename = "random replies")]
    RandomReplies,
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
    pub(super) const ALL: [Self; 4] =
        [Self::ConstantReplies, Self::RandomReplies, Self::NoMessages, Self::NoSync];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::ConstantReplies => "constant replies",
            Self::RandomReplies => "random replies",
            Self::NoMessages => "no messages",
            Self::NoSync => "no sync",
        }
    }

    /// Whether it is the reference with one thing left out. That deserves the points of the tests which do not need the thing.
    const fn changes_reference(self) -> bool {
        matches!(self, Self::NoMessages | Self::NoSync)
    }

    const fn advice(self) -> &'static str {
        match self {
            Self::ConstantReplies | Self::RandomReplies => {
                "add a rule that compares each reply with the requests and replies before it, or name a stricter requirement in `needs`"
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

    fn built(self, assignment: &Assignment, reference: &Built) -> Result<Built, Error> {
        let mut replies = serde_json::Map::new();
        for request in &assignment.requests {
            let kind = request.example["type"].as_str().unwrap_or_default();
            replies.entry(kind).or_insert_with(|| request.reply.clone().into());
        }
        let settings = json!({ "cheat": self.name(), "replies": replies });
        let mut files = reference.files.clone();
        files.entry("orrery.py".into()).or_insert_with(|| PYTHON.into());
        files.insert(FILE.into(), include_str!("cheat.py").into());
        files.insert("cheat.json".into(), settings.to_string().into());
        Built::temporary(format!("python3 {FILE}"), files)
    }

    pub(super) fn try_on(
        self,
        registry: &Registry,
        assignment: &Assignment,
        (reference, usage): (&Built, Usage),
        options: &Options<'_>,
    ) -> Result<CheatResult, Error> {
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
        let options = Options { stop_at_first: self.changes_reference(), ..*options };
        let results =
            evaluate(registry, assignment, &self.built(assignment, reference)?, &options)?;
        result.rejected_by = results.first_failing().map(|outcome| outcome.name.clone());
        if results.points() > 0 && (result.rejected_by.is_none() || !self.changes_reference()) {
            let earning = results.requirements.iter().filter(|outcome| outcome.points > 0);
            result.undeserved = earning.map(|outcome| outcome.name.clone()).collect();
            result.points = results.points();
            result.advice = Some(self.advice());
        }
        Ok(result)
    }
}
