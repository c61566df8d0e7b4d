//! Lease reads (dissertation, §6.4.1): a leader that recently heard from a quorum answers reads alone.
//!
//! After a quorum has answered a round of heartbeats, no other leader can be elected until the first of its servers may
//! vote again. Each of them sticks to this leader for the shortest election timeout after the heartbeat, by its own
//! clock, and the heartbeat arrived after the round began. So the lease starts at the *start* of the round, by the
//! leader's clock. Its duration is that timeout divided by how much faster the followers' clocks may run. During a
//! lease, a read needs no messages. Otherwise, `ReadIndex` is used.
//!
//! A lease is only safe under its assumptions: clocks stay within the bound, voters stick to their leader even across a
//! restart, and no `TimeoutNow` is in flight.

use std::collections::VecDeque;
use std::fmt;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use orrery_sim::text::quotient;
use orrery_sim::{Context, Duration, LocalTime, bug};

use super::bugs::{IGNORES_DRIFT, LEASE_AFTER_TRANSFER, LEASE_FROM_RESPONSE};
use super::{Raft, Reads, Role, Round, Server};

/// How often 1 goes into a drift bound.
const ONE: u64 = 1_000_000;

/// The state of a leader's own lease.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Lease {
    /// The rounds that no quorum has answered, each with its start by the leader's own clock.
    pub begun: VecDeque<(Round, LocalTime)>,
    /// The start of the latest round that a quorum has answered.
    pub start: Option<LocalTime>,
    /// Whether `TimeoutNow` may be in flight. Another leader may then be elected at any time during the rest of the
    /// term.
    pub is_void: bool,
}

impl Server {
    /// Starts a round of heartbeats. A lease counts from this time, because followers receive the heartbeat later.
    pub(super) fn begin_round(&mut self, ctx: &Context<'_, Raft>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.round = leadership.round.next();
        if self.settings.reads == Reads::Lease {
            leadership.lease.begun.push_back((leadership.round, ctx.now()));
            self.renew_lease(ctx); // A server that is a quorum by itself waits for no answer.
        }
    }

    /// With leases, each heartbeat starts a new round.
    pub(super) fn begin_round_of_lease(&mut self, ctx: &Context<'_, Raft>) {
        if self.settings.reads == Reads::Lease {
            self.begin_round(ctx);
        }
    }

    /// A quorum may have answered another round: the lease counts from its start, and never from its responses.
    pub(super) fn renew_lease(&mut self, ctx: &Context<'_, Raft>) {
        if self.settings.reads != Reads::Lease {
            return;
        }
        let confirmed = self.confirmed_round(ctx);
        let Role::Leader(leadership) = &mut self.role else { return };
        let lease = &mut leadership.lease;
        while let Some((_, start)) =
            lease.begun.pop_front_if(|(round, _)| Some(*round) <= confirmed)
        {
            lease.start = Some(start);
            bug!(ctx, LEASE_FROM_RESPONSE, lease.start = Some(ctx.now()));
        }
    }

    /// Whether certainly no other leader has been elected, by this leader's own clock.
    pub(super) fn has_lease(&self, ctx: &Context<'_, Raft>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let lease = &leadership.lease;
        let mut is_void = lease.is_void;
        bug!(ctx, LEASE_AFTER_TRANSFER, is_void = false);
        let mut length = self.settings.drift_bound.divide(self.settings.election_timeout.min);
        bug!(ctx, IGNORES_DRIFT, length = self.settings.election_timeout.min);
        !is_void && lease.start.is_some_and(|start| ctx.now().since(start) < length)
    }
}

/// How many times faster than the slowest clock the fastest may run, in millionths: at least 1. Written `2` or `1.25`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DriftBound(u64);

impl DriftBound {
    /// 1: no two clocks run apart.
    pub(crate) const NONE: Self = Self(ONE);
    /// 1.25: clocks that are off by up to a ninth.
    pub(crate) const DEFAULT: Self = Self(ONE + ONE / 4);

    /// A duration on the fastest clock, as the slowest may measure it; rounded down.
    pub(crate) fn divide(self, duration: Duration) -> Duration {
        duration.checked_mul_ratio(ONE, self.0).unwrap_or(duration)
    }

    /// How far each clock may run from true time, in parts per billion, so that no two are farther apart than this:
    /// with a drift of *d*, (1 + *d*) / (1 - *d*) is at most the bound.
    pub const fn drift_ppb(self) -> u64 {
        let parts = (self.0 - ONE) as u128 * 1_000_000_000 / (self.0 + ONE) as u128;
        parts as u64
    }
}

impl fmt::Display for DriftBound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&quotient(self.0, ONE))
    }
}

impl fmt::Debug for DriftBound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for DriftBound {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let problem = || {
            format!(
                "`{text}` is not a drift bound: write a number of at least 1 with at most six decimals, such as `1.25`"
            )
        };
        let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
        let is_decimal = |digits: &str| {
            !digits.is_empty() && digits.len() <= 6 && digits.bytes().all(|b| b.is_ascii_digit())
        };
        if !is_decimal(whole) || !is_decimal(fraction) {
            return Err(problem());
        }
        let whole: u64 = whole.parse().map_err(|_| problem())?;
        let fraction: u64 = format!("{fraction:0<6}").parse().map_err(|_| problem())?;
        Some(Self(whole * ONE + fraction)).filter(|bound| Self::NONE <= *bound).ok_or_else(problem)
    }
}

impl Serialize for DriftBound {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for DriftBound {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Number;
        impl de::Visitor<'_> for Number {
            type Value = DriftBound;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a number of at least 1, as in 1.25")
            }
            fn visit_str<E: de::Error>(self, text: &str) -> Result<DriftBound, E> {
                text.parse().map_err(E::custom)
            }
            fn visit_i64<E: de::Error>(self, number: i64) -> Result<DriftBound, E> {
                self.visit_str(&number.to_string())
            }
            fn visit_u64<E: de::Error>(self, number: u64) -> Result<DriftBound, E> {
                self.visit_str(&number.to_string())
            }
            fn visit_f64<E: de::Error>(self, number: f64) -> Result<DriftBound, E> {
                // Converts the decimal digits of the file to an integer, without float arithmetic.
                self.visit_str(&number.to_string())
            }
        }
        deserializer.deserialize_any(Number)
    }
}

impl JsonSchema for DriftBound {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "DriftBound".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": ["string", "number"],
            "description": "The largest ratio between the rates of two clocks, at least 1.",
            "examples": [1, 1.25, "2"],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_are_read_and_written_exactly() {
        for (text, millionths) in [("1", 1_000_000), ("1.25", 1_250_000), ("2", 2_000_000)] {
            let bound: DriftBound = text.parse().unwrap();
            assert_eq!((bound, bound.to_string()), (DriftBound(millionths), text.into()));
        }
        for wrong in ["0.9", "", "1.", ".5", "1.0000001", "-2", "x"] {
            assert!(wrong.parse::<DriftBound>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_lease_is_the_timeout_divided_by_the_bound() {
        let timeout = Duration::from_millis(300);
        assert_eq!(DriftBound(2 * ONE).divide(timeout), Duration::from_millis(150));
        assert_eq!(DriftBound::NONE.divide(timeout), timeout);
        // Of two clocks, one a fifth too fast and one a fifth too slow, the first runs 1.5 times as fast.
        assert_eq!(DriftBound(1_500_000).drift_ppb(), 200_000_000);
        assert_eq!(DriftBound::NONE.drift_ppb(), 0);
    }
}
