//! The parameters that a scenario may set.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::Duration;

use crate::gossip::rumor::Mode;

use super::space::Space;

/// How an update is first spread.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Distribution {
    /// It is left to anti-entropy.
    None,
    /// To all other sites, once.
    #[default]
    Mail,
    /// As a rumor: to random sites, until `k` in a row knew it.
    Rumor,
}

/// How two sites compare their databases.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Compare {
    /// All entries are sent.
    #[default]
    Full,
    /// Recent updates and a checksum are sent. If the checksums still differ, all entries are sent.
    Recent,
    /// Updates from the newest to the oldest, until the checksums agree.
    PeelBack,
    /// Hashes of a tree over the keys, from its root to the leaves that differ.
    Merkle,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How a site spreads the update of a client.
    pub distribute: Distribution,
    /// How a site spreads an update that it got by anti-entropy (Demers, section 1.5).
    pub redistribute: Distribution,
    /// How often a site sends its rumors. It should exceed a round trip.
    pub rumor_cycle: Duration,
    /// A site stops spreading a rumor after this many consecutive contacts that already knew it.
    pub k: u32,
    /// How often a site compares its database with another's. The default is 1s, and `none` is never.
    pub anti_entropy: Option<Duration>,
    /// Which site a comparison updates: the chosen one (`push`), the initiator (`pull`), or both.
    pub mode: Mode,
    /// How two sites compare their databases.
    pub comparison: Compare,
    /// The maximum age of updates in the recent list. It should exceed the time that updates take to reach most sites.
    pub recent: Duration,
    /// How long all sites keep a death certificate. It should exceed the time that updates take to reach them all.
    pub tau_1: Duration,
    /// How much longer the retention sites keep it. It should exceed the time that any site is unreachable.
    pub tau_2: Duration,
    /// How many retention sites a certificate has.
    pub retention: u32,
    /// The layout of the sites, which determines their distances for the choice of partners.
    pub space: Space,
    /// With a `space`, a partner at distance *d* is chosen with a probability proportional to 1 / *d*^`exponent`.
    pub exponent: u32,
    /// To how many different sites a site sends its rumors in each cycle; 1 if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fanout: Option<u32>,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            distribute: Distribution::Mail,
            redistribute: Distribution::None,
            rumor_cycle: Duration::from_millis(100),
            k: 2,
            anti_entropy: Some(Duration::from_secs(1)),
            mode: Mode::PushPull,
            comparison: Compare::Full,
            recent: Duration::from_secs(5),
            tau_1: Duration::from_secs(30),
            tau_2: Duration::from_secs(3_600),
            retention: 2,
            space: Space::Uniform,
            exponent: 2,
            fanout: None,
        }
    }
}
