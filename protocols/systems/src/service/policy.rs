//! The keys that say how one part calls another.

use std::sync::Arc;

use serde_json::Value as Json;

use orrery_sim::{Duration, Probability};

use super::autoscaler;
use super::compose::{Address, Directory, Kind};
use super::keys::{Keys, LONGEST, MILLION, UNLIMITED};

/// The keys of a call. They stand in the calling part, or in one entry of its `calls`.
pub(super) const KEYS: [&str; 19] = [
    "balance",
    "choices",
    "stale",
    "autoscale",
    "share",
    "fan_out",
    "quorum",
    "timeout",
    "timeout_grows_after",
    "retries",
    "backoff",
    "max_backoff",
    "jitter",
    "budget",
    "hedge",
    "breaker",
    "sends",
    "receives",
    "price",
];

/// How a caller chooses among the nodes of a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Balance {
    RoundRobin,
    /// The least loaded of so many different nodes, drawn at random.
    Choices(u64),
    Key,
    /// The node with the same place in its part as the caller.
    Local,
}

const BALANCES: [(&str, Balance); 5] = [
    ("round-robin", Balance::RoundRobin),
    ("random", Balance::Choices(1)),
    ("shortest", Balance::Choices(UNLIMITED)),
    ("key", Balance::Key),
    ("local", Balance::Local),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Breaker {
    /// So many failures in a row open it.
    pub(super) failures: u64,
    pub(super) pause: Duration,
}

/// When a failed attempt is repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Retries {
    pub(super) most: u64,
    pub(super) backoff: Duration,
    pub(super) max_backoff: Duration,
    pub(super) has_jitter: bool,
    /// The retries and hedges that each call earns, in millionths.
    pub(super) budget: Option<u64>,
}

/// The bytes of a request and of a successful reply, and the price of a gigabyte in millionths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Tariff {
    pub(super) sends: u64,
    pub(super) receives: u64,
    pub(super) price: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Policy {
    pub(super) to: Address,
    pub(super) balance: Balance,
    pub(super) stale: Duration,
    pub(super) autoscale: Option<autoscaler::Settings>,
    pub(super) share: Probability,
    pub(super) fan_out: u32,
    pub(super) quorum: u32,
    pub(super) timeout: Option<Duration>,
    pub(super) timeout_grows_after: Option<Duration>,
    pub(super) retries: Retries,
    pub(super) hedge: Option<Duration>,
    pub(super) breaker: Option<Breaker>,
    pub(super) tariff: Tariff,
}

/// The entries of a list, or a single value as a list.
pub(super) fn items(value: &Json) -> &[Json] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Reads the calls under `key`. Each is the name of a part, or a table with `to` and keys of its own.
pub(super) fn read(
    keys: &mut Keys<'_>,
    key: &'static str,
    directory: &Directory,
) -> Vec<Arc<Policy>> {
    let wanted =
        "the name of a part, a table such as { to = \"db\", timeout = \"1s\" }, or a list of these";
    let is_call = |item: &Json| item.is_string() || item["to"].is_string();
    let calls = keys.read(key, wanted, |value| {
        Some(items(value)).filter(|items| !items.is_empty() && items.iter().all(is_call))
    });
    let mut policies = vec![];
    for call in calls.unwrap_or_default() {
        let name = call.as_str().or(call["to"].as_str()).unwrap_or_default();
        let Some(to) = directory.find(keys, key, name) else { continue };
        policies.push(Arc::new(match call.as_object() {
            None => Policy::read(to, keys),
            Some(table) => keys.heir(key, table, |keys| {
                keys.get("to");
                Policy::read(to, keys)
            }),
        }));
    }
    policies
}

impl Policy {
    fn read(to: Address, keys: &mut Keys<'_>) -> Self {
        let (fan_out, quorum) = read_fan_out(&to, keys);
        keys.exclude("fan_out", "autoscale");
        keys.depend("breaker", "timeout");
        keys.depend("timeout_grows_after", "timeout");
        let balance = read_balance(&to, keys);
        let autoscale = keys.table("autoscale", |keys| autoscaler::Settings::read(keys, to.count));
        let text = "would move keys between nodes with `autoscale`: choose another `balance`";
        keys.refuse(balance == Balance::Key && autoscale.is_some(), text);
        Self {
            balance,
            stale: keys.duration("stale").unwrap_or_default(),
            autoscale,
            share: keys.chance("share").unwrap_or(Probability::ALWAYS),
            fan_out,
            quorum,
            timeout: keys.period("timeout"),
            timeout_grows_after: keys.period("timeout_grows_after"),
            retries: Retries::read(keys),
            hedge: keys.duration("hedge"),
            breaker: keys.table("breaker", |keys| {
                keys.require("pause", "\"1s\"");
                let failures = keys.count("failures", 1..=MILLION).unwrap_or(5);
                Breaker { failures, pause: keys.period("pause").unwrap_or_default() }
            }),
            tariff: Tariff {
                sends: keys.size("sends").unwrap_or(0),
                receives: keys.size("receives").unwrap_or(0),
                price: keys.number("price", 0..=1_000 * MILLION).unwrap_or(0),
            },
            to,
        }
    }
}

fn read_balance(to: &Address, keys: &mut Keys<'_>) -> Balance {
    keys.exclude("balance", "choices");
    let chosen = keys.word("balance", &BALANCES).or(keys.limit("choices", 1).map(Balance::Choices));
    // The nodes of a store are shards, and the key of an update is the number of its device.
    let usual = if matches!(to.kind, Kind::Store | Kind::Device) {
        Balance::Key
    } else {
        Balance::RoundRobin
    };
    let balance = chosen.unwrap_or(usual);
    let is_stale = keys.duration("stale").is_some_and(|stale| Duration::ZERO < stale);
    let text =
        "has `stale`, but does not balance by load: add `choices` or `balance = \"shortest\"`";
    keys.refuse(is_stale && !matches!(balance, Balance::Choices(_)), text);
    balance
}

/// How many nodes a call goes to, and how many of them must succeed.
fn read_fan_out(to: &Address, keys: &mut Keys<'_>) -> (u32, u32) {
    keys.depend("quorum", "fan_out");
    let count = u64::from(to.count);
    let wanted = format!("\"all\", or a number from 1 to the {count} nodes of `{}`", to.name);
    let fan_out = keys.read("fan_out", &wanted, |value| {
        let written = super::keys::whole(value).filter(|written| (1..=count).contains(written));
        written.or((value == "all").then_some(count))
    });
    let fan_out = fan_out.unwrap_or(1);
    (fan_out as u32, keys.count("quorum", 1..=fan_out).unwrap_or(fan_out) as u32)
}

impl Retries {
    fn read(keys: &mut Keys<'_>) -> Self {
        keys.depend("backoff", "retries");
        keys.depend("max_backoff", "backoff");
        keys.depend("jitter", "backoff");
        let backoff = keys.duration("backoff").unwrap_or_default();
        let max_backoff = keys.duration("max_backoff").unwrap_or(LONGEST.min(backoff * 64));
        keys.refuse(max_backoff < backoff, "has a `max_backoff` below its `backoff`: raise it");
        Self {
            most: keys.limit("retries", 0).unwrap_or(0),
            backoff,
            max_backoff,
            has_jitter: keys.flag("jitter").unwrap_or(false),
            budget: keys.number("budget", 0..=1_000 * MILLION),
        }
    }

    /// The longest pause after so many failed attempts. It doubles with each of them.
    pub(super) fn pause(&self, failed: u32) -> Duration {
        let factor = 2_u64.saturating_pow(failed - 1);
        Duration::from_nanos(self.backoff.as_nanos().saturating_mul(factor)).min(self.max_backoff)
    }
}
