//! The settings of a ledger, and the lengths of experiments that follow from them.

use super::ATTACKER;
use crate::prelude::*;

/// The mining strategy of `n1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Strategy {
    /// It follows the protocol.
    Honest,
    /// It pays `n2`, and mines a secret branch without the payment.
    DoubleSpend,
    /// It withholds its blocks, so that honest miners waste their work.
    Selfish,
}

/// A duration, or a number of seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "write a duration such as `10s`, or a number of seconds")]
enum Time {
    Duration(Duration),
    Seconds(Millionths),
}

impl Time {
    const fn get(self) -> Duration {
        match self {
            Self::Duration(duration) => duration,
            Self::Seconds(seconds) => Duration::from_nanos(seconds.0.saturating_mul(1_000)),
        }
    }
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The mean time between two blocks of all miners together.
    interval: Time,
    /// The time until a new block is sent. No miner builds on it before that, not even its own.
    delay: Time,
    /// The number of blocks that are measured. Without an attacker, mining ends after them.
    pub(super) blocks: u32,
    /// The difficulty is adjusted after this many blocks, or never for 0.
    pub(super) retarget: u32,
    /// Whether each miner makes a random payment about once per interval.
    pub(super) payments: bool,
    /// The number of blocks that confirm a payment, including its own, before the payee accepts it.
    pub(super) confirmations: u32,
    /// The mining strategy of `n1`.
    pub(super) strategy: Strategy,
    /// The attacker's share of the mining power. Honest miners have equal parts of the rest.
    pub(super) share: Probability,
    /// The probability that an honest miner prefers the attacker's block in a tie.
    pub(super) reach: Probability,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            interval: Time::Duration(Duration::from_secs(1)),
            delay: Time::Duration(Duration::ZERO),
            blocks: 50,
            retarget: 0,
            payments: false,
            confirmations: 3,
            strategy: Strategy::Honest,
            share: Probability::ratio(3, 10),
            reach: Probability::NEVER,
        }
    }
}

impl Parameters {
    pub(super) fn check(&self, nodes: u32) -> Result<(), String> {
        check_range("nodes", nodes, 2..=200)?;
        check_range("interval", self.interval(), TIMER)?;
        check_range("delay", self.delay(), Duration::ZERO..=self.interval() * 100)?;
        check_range("blocks", self.blocks, 1..=100_000)?;
        check_range("retarget", self.retarget, 0..=10_000)?;
        check_range("confirmations", self.confirmations, 0..=1_000)?;
        let is_plain = self.delay() == Duration::ZERO && self.retarget == 0;
        if self.strategy != Strategy::Honest && !is_plain {
            return Err(
                "attacks need `retarget` and `delay` 0: `link.latency` delays blocks".into()
            );
        }
        let (share, percent) = (self.share.as_ppb(), BILLION / 100);
        let is_minority = share <= 49 * percent;
        let is_majority = (51 * percent..=99 * percent).contains(&share);
        match self.strategy {
            Strategy::DoubleSpend if !is_minority && !is_majority => Err(
                "a race with this `share` may never end: write at most 49%, or from 51% to 99%".into(),
            ),
            Strategy::Selfish if !is_minority => Err(
                "a selfish miner with half of the power never has to publish: write a `share` of at most 49%".into(),
            ),
            _ => Ok(()),
        }
    }

    pub(super) const fn interval(&self) -> Duration {
        self.interval.get()
    }

    pub(super) const fn delay(&self) -> Duration {
        self.delay.get()
    }

    pub(super) fn is_attacker(&self, id: NodeId) -> bool {
        id == ATTACKER && self.strategy != Strategy::Honest
    }

    /// A miner's share of the power, as a numerator and a denominator.
    pub(super) fn power(&self, id: NodeId, nodes: u32) -> (u64, u64) {
        match self.strategy {
            Strategy::Honest => (1, nodes.into()),
            _ if id == ATTACKER => (self.share.as_ppb(), BILLION),
            _ => (BILLION - self.share.as_ppb(), BILLION * u64::from(nodes - 1)),
        }
    }

    /// The deficit at which a double spender gives up. It catches up from d blocks behind with probability (q/p)^d, and
    /// gives up when that is below 10^-7. With a majority it never does.
    pub(super) fn hopeless_deficit(&self) -> Option<usize> {
        let (q, p) = (self.share.as_ppb(), BILLION - self.share.as_ppb());
        let chances = std::iter::successors(Some(BILLION * 10), |chance| Some(chance * q / p));
        (q < p).then(|| chances.take_while(|chance| 1_000 <= *chance).count())
    }

    /// The height at which a miner gives up waiting for the end of an attack. Without a crash, the attacker's lead would
    /// have to stray by six standard deviations.
    pub(super) fn last_height(&self) -> Option<usize> {
        (self.strategy != Strategy::Honest).then(|| {
            let share = self.share.as_ppb();
            let inverse_drift = BILLION.div_ceil(BILLION.abs_diff(2 * share));
            let blocks =
                u64::from(self.blocks + 2 * self.confirmations) + 64 * inverse_drift.pow(2);
            (blocks * BILLION / (BILLION - share)) as usize
        })
    }

    /// The heights that are not measured under selfish mining. The attacker's lead is a random walk that forgets its start
    /// within about 1/(p - q)² blocks.
    pub(super) fn warm_up(&self) -> usize {
        let drift = BILLION.saturating_sub(2 * self.share.as_ppb()).max(BILLION / 50);
        (8 * BILLION * BILLION / (drift * drift)) as usize
    }
}
