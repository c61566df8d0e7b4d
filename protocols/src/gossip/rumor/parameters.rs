//! The parameters that a scenario may set.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::Duration;

/// The direction in which updates are exchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// Infective sites send the update to others.
    #[default]
    Push,
    /// All sites ask others for the update.
    Pull,
    /// Infective sites push, all others pull.
    PushPull,
}

/// Whether a site learns whether its update was needed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Feedback {
    /// Sites get feedback, and only needless contacts count.
    #[default]
    Feedback,
    /// There is no feedback, so every contact counts.
    Blind,
}

/// How a site loses interest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Removal {
    /// After `k` cycles that count.
    #[default]
    Counter,
    /// With probability 1/`k` in each cycle that counts.
    Coin,
    /// Never: a simple epidemic.
    Never,
}

/// What the counter counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Counting {
    /// Consecutive needless cycles. A needed update resets the counter.
    #[default]
    Consecutive,
    /// All needless cycles.
    Cumulative,
}

/// The moment at which a site's knowledge decides whether an update was needed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Knowledge {
    /// The start of the cycle: all updates that reach a site in the cycle of its infection were needed.
    #[default]
    Start,
    /// The moment of arrival: only the first update was needed.
    Sequential,
}

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// Which sites contact others.
    pub mode: Mode,
    /// Whether a sender learns if the receiver needed the update.
    pub feedback: Feedback,
    /// When a site loses interest in the update.
    pub removal: Removal,
    /// The number k of `removal`: the limit of the counter, or the number of sides of the coin.
    pub k: u32,
    /// Whether the counter counts needless cycles in a row (`consecutive`) or all of them (`cumulative`).
    pub counting: Counting,
    /// Whether an update counts as needed if its receiver lacked it at the `start` of the cycle, or only if the receiver
    /// lacks it when it arrives (`sequential`).
    pub knowledge: Knowledge,
    /// How many contacts a site accepts in a cycle. Unlimited if absent.
    pub connection_limit: Option<u32>,
    /// How many further sites a site tries in a cycle when it is refused.
    pub hunt: u32,
    /// When two infective sites meet, whether only the one with the smaller counter counts the contact. It applies to
    /// `push-pull` with a counter and feedback.
    pub minimisation: bool,
    /// The length of a cycle. It must be long enough for all its contacts, refusals and answers.
    pub cycle: Duration,
    /// The number of cycles in which sites make contacts. It ends runs in which all sites pull or none loses interest.
    pub cycles: u64,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            mode: Mode::default(),
            feedback: Feedback::default(),
            removal: Removal::default(),
            k: 1,
            counting: Counting::default(),
            knowledge: Knowledge::default(),
            connection_limit: None,
            hunt: 0,
            minimisation: false,
            cycle: Duration::from_secs(1),
            cycles: 200,
        }
    }
}

impl Parameters {
    /// Whether receivers report if they needed an update. In a simple epidemic this is not needed.
    pub(crate) fn has_feedback(&self) -> bool {
        self.feedback == Feedback::Feedback && self.removal != Removal::Never
    }
}
