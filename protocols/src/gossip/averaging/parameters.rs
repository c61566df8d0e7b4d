//! The parameters that a scenario may set.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::Duration;

/// How sites average.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// A site sends half of its sum and weight to a random site (Kempe).
    PushSum,
    /// Two sites take the mean of their values (Jelasity).
    #[default]
    Pairwise,
}

/// When sites make requests in pairwise averaging.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// One after the other, each once per cycle.
    #[default]
    Sequential,
    /// At random times, once per cycle on average. Both sites of an exchange are random.
    Random,
    /// All at once, twice per cycle, in a perfect matching (Jelasity's `GETPAIR_PM`). All sites must know
    /// the pairs in advance, so this is a bound for the other orders rather than a practical protocol.
    Matching,
}

/// The initial values of the sites.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Values {
    /// Independent values, uniform from 0 to 1000.
    #[default]
    Uniform,
    /// `n1` starts with the number of sites and all others with 0, so the mean is 1.
    Peak,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The method by which sites compute the mean.
    pub method: Method,
    /// When sites make their requests in pairwise averaging.
    pub order: Order,
    /// The values with which the sites start.
    pub values: Values,
    /// The length of a cycle.
    pub cycle: Duration,
    /// The number of cycles.
    pub cycles: u64,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            method: Method::default(),
            order: Order::default(),
            values: Values::default(),
            cycle: Duration::from_secs(1),
            cycles: 20,
        }
    }
}
