//! Completes the settings that depend on other parts: the rate for a utilisation, the length of a warm-up, the requests
//! that statistics count, and those that a warm cache has seen.

use std::sync::Arc;

use orrery_sim::{Duration, Probability};

use super::broker::Guarantee;
use super::compose::{Address, Kind, Part, Settings, reached};
use super::keys::{LONGEST, MILLION, UNLIMITED};
use super::policy::Balance;
use super::source::{self, Rate};
use super::tally::Measured;
use super::{server, warm};

/// The longest automatic warm-up, in requests.
const WARM_UP_MAX: u128 = 200_000_000;
/// The shortest automatic run after its warm-up. A request with a fan-out counts as several calls.
const CALLS_MIN: u64 = 2_000;
const REQUESTS_MIN: u64 = 60;
const ONE: u128 = MILLION as u128;
/// In a message, this stands for the key that `--set` takes for the warm-up of the source.
const WARM_UP: &str = "WARM_UP";

pub(super) fn complete(parts: &mut [Part]) -> Result<(), String> {
    for index in 0..parts.len() {
        let keeper = keeper(parts, index, &mut vec![false; parts.len()]);
        if let Settings::Device(device) = &mut parts[index].settings {
            Arc::make_mut(device).keeper.clone_from(&keeper);
        }
        let Settings::Source(written) = &parts[index].settings else { continue };
        let mut settings = source::Settings::clone(written);
        let place = parts[index].address.place();
        let key = format!("parameters.parts.{}.warm_up", parts[index].address.name);
        size(&mut settings, parts, index)
            .map_err(|mistake| format!("{place} {}", mistake.replace(WARM_UP, &key)))?;
        settings.keeper = keeper;
        parts[index].settings = Settings::Source(Arc::new(settings));
    }
    let counted = sources(parts).filter(|(_, source)| source.is_measured);
    let counted = counted.map(|(Address { first, count, .. }, source)| {
        (first.0..first.0 + count, source.warm_up.unwrap_or(0))
    });
    let measured: Measured = counted.collect();
    for index in 0..parts.len() {
        parts[index].measured = Arc::clone(&measured);
        if matches!(&parts[index].settings, Settings::Cache(cache) if cache.is_warm) {
            let feeds = feeds(parts, index);
            if let Settings::Cache(cache) = &mut parts[index].settings {
                cache.feeds = feeds;
            }
        }
    }
    Ok(())
}

fn sources(parts: &[Part]) -> impl Iterator<Item = (&Address, &source::Settings)> {
    parts.iter().filter_map(|part| match &part.settings {
        Settings::Source(source) => Some((&part.address, &**source)),
        _ => None,
    })
}

/// What a cache has seen of the sources that start no later than its first reader.
fn feeds(parts: &[Part], cache: usize) -> Vec<warm::Feed> {
    let readers = sources(parts).filter(|(from, source)| {
        source.writes != Probability::ALWAYS && reached(parts, from.index)[cache]
    });
    let start = readers.map(|(_, source)| source.rates[0].0).min();
    let running = sources(parts).filter(|(_, source)| Some(source.rates[0].0) <= start);
    running
        .flat_map(|(from, source)| warm::feeds(parts, from.index, cache, rate(parts, from, source)))
        .collect()
}

/// The first rate of all nodes of a source, in millionths of a request per second. A user is taken to wait for one
/// service time, and to need at least a millisecond for each request.
fn rate(parts: &[Part], from: &Address, settings: &source::Settings) -> u64 {
    let Rate { requests, period } = settings.users.map_or(settings.rates[0].1, |users| {
        let think = settings.think.mean().unwrap_or(LONGEST).as_nanos();
        let service = pool(parts, from.index).map_or(0, |pool| pool.mean);
        Rate { requests: users.into(), period: (u128::from(think) + service).max(ONE) }
    });
    let second = u128::from(Duration::from_secs(1).as_nanos());
    let rate = requests.saturating_mul(u128::from(from.count) * second * ONE).div_ceil(period);
    u64::try_from(rate).unwrap_or(u64::MAX)
}

/// The first servers on the way of a source's requests.
struct Pool<'a> {
    settings: &'a server::Settings,
    /// The mean service time in nanoseconds.
    mean: u128,
    /// The workers of all nodes, and the number of them that one request occupies.
    workers: u128,
    fan_out: u128,
    /// The workers that share their load, as if they had one queue.
    sharing: u128,
}

fn pool(parts: &[Part], index: usize) -> Option<Pool<'_>> {
    let policy = parts[index].calls.first()?;
    let Settings::Server(settings) = &parts[policy.to.index].settings else {
        return pool(parts, policy.to.index);
    };
    let each = u128::from(settings.workers);
    let workers = each * u128::from(policy.to.count);
    let is_shared =
        matches!(policy.balance, Balance::Choices(2..)) && policy.stale == Duration::ZERO;
    Some(Pool {
        settings,
        mean: settings.mean().filter(|mean| *mean <= LONGEST)?.as_nanos().into(),
        workers,
        fan_out: policy.fan_out.into(),
        sharing: if is_shared { workers } else { each },
    })
}

fn size(settings: &mut source::Settings, parts: &[Part], index: usize) -> Result<(), &'static str> {
    let pool = pool(parts, index).filter(|pool| 0 < pool.mean);
    let sources = u128::from(parts[index].address.count);
    if let Some(utilisation) = settings.utilisation {
        let Some(pool) = pool.as_ref().filter(|pool| pool.settings.workers != UNLIMITED) else {
            return Err(
                "has `utilisation`, but its servers have no finite capacity: write a `rate` in its place",
            );
        };
        let requests = u128::from(utilisation) * pool.workers;
        let period = pool.mean * ONE * pool.fan_out * sources;
        if u128::from(LONGEST.as_nanos()) < period / requests || u128::MAX >> 40 < period {
            return Err("would hardly ever send a request: raise its `utilisation`");
        }
        settings.rates[0].1 = Rate { requests, period };
    }
    if settings.warm_up.is_none() {
        let Some(pool) = pool.filter(|_| settings.users.is_none()) else {
            return Err(
                "has no rate or no service time for `warm_up = \"auto\"`: write a number of requests, as in `--set WARM_UP=100`",
            );
        };
        settings.warm_up = Some(warm_up(&pool, settings.rates[0].1, sources)?);
    }
    let fan_out = parts[index].calls.first().map_or(1, |policy| policy.fan_out.into());
    let least = REQUESTS_MIN.max(CALLS_MIN / fan_out);
    settings.requests = settings.requests.or(settings.warm_up.max(Some(least)));
    Ok(())
}

/// The requests after which a queue has forgotten that it began empty. One server needs some multiple of 1 / (1 - ρ)²
/// service times (Whitt 1989). Workers that share their load divide this time, down to a multiple of 1 / (1 - ρ).
fn warm_up(pool: &Pool<'_>, rate: Rate, sources: u128) -> Result<u64, &'static str> {
    // The requests of one source in a mean service time, and the idle share of the workers, both in millionths.
    let arrivals = rate.requests.saturating_mul(pool.mean).div_ceil(rate.period / ONE);
    let idle = ONE.saturating_sub(arrivals.saturating_mul(sources * pool.fan_out) / pool.workers);
    let unbounded =
        (0 < idle).then(|| 12 * ONE / idle + 16 * ONE * ONE / (idle * idle) / pool.sharing);
    let queue = pool.settings.queue.min(pool.settings.offload.map_or(UNLIMITED, |rule| rule.keep));
    let bounded = (queue != UNLIMITED).then(|| 16 * (u128::from(queue) + 1).pow(2));
    let Some(service_times) = unbounded.into_iter().chain(bounded).min() else {
        return Err(
            "overloads its servers, so their queues never settle: lower the load, or write a number for `warm_up`, as in `--set WARM_UP=0`",
        );
    };
    match service_times.saturating_mul(arrivals) / ONE + 20 {
        requests if requests <= WARM_UP_MAX => Ok(requests as u64),
        _ => Err(
            "needs a warm-up of more than 200 million requests: lower the load, or write a number for `warm_up`, as in `--set WARM_UP=0`",
        ),
    }
}

/// The store or broker that every successful write of a part has passed.
fn keeper(parts: &[Part], index: usize, is_visited: &mut [bool]) -> Option<Address> {
    let certain = parts[index].calls.iter().filter(|policy| policy.share == Probability::ALWAYS);
    certain.map(|policy| &policy.to).find_map(|to| match &parts[to.index].settings {
        Settings::Broker(_) => Some(to.clone()),
        _ if to.kind == Kind::Store => Some(to.clone()),
        _ if parts[to.index].offload.is_some() => None,
        _ if std::mem::replace(&mut is_visited[to.index], true) => None,
        _ => keeper(parts, to.index, is_visited),
    })
}

/// Whether each write may take effect only once at this store: it is idempotent, and no broker removes the keys.
pub(super) fn promises_once(parts: &[Part], store: usize) -> bool {
    let removes_keys = |part: &Part| {
        matches!(&part.settings, Settings::Broker(broker) if broker.guarantee == Guarantee::AtLeastOnce)
            && reached(parts, part.address.index)[store]
    };
    let is_idempotent =
        |server: &server::Settings| server.store.as_ref().is_some_and(|store| store.is_idempotent);
    matches!(&parts[store].settings, Settings::Server(server) if is_idempotent(server))
        && !parts.iter().any(removes_keys)
}
