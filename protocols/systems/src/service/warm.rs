//! The start of a warm cache: it replays the requests that it would have seen before the run.
//!
//! The replay has no messages and no queues. It follows each request through the caches on its way, so a node sees only
//! its own keys, and only the misses of the caches before it.
//!
//! It includes expiry, evictions, writes, purges, and the choice among the nodes of the part. Sources that start after the
//! cache's first reader are left out. A user is taken to think and to wait for one service time.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_protocols::shared::kit::BILLION;
use orrery_sim::{Duration, LocalTime, WallTime};

use super::Ctx;
use super::compose::{Address, Kind, Part, Settings, reached};
use super::eviction::{Contents, Eviction, Stored};
use super::keys::MILLION;
use super::policy::{Balance, Policy};
use super::popularity::Popularity;

/// The most requests that are replayed.
const HISTORY_MAX: u64 = 20_000_000;
/// LFU learns from so many requests for each place, to tell apart keys of nearly equal popularity.
const LESSONS: u64 = 5_000;
/// A request each nanosecond, in millionths of a request per second.
const FASTEST: u64 = BILLION * MILLION;

/// A cache on the way of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Tier {
    address: Address,
    eviction: Eviction,
    capacity: u64,
    ttl: Option<Duration>,
    /// The share of the requests from the tier before that come here, in billionths.
    share: u64,
    /// The nodes that a request reaches, and whether its key chooses the first of them.
    fan_out: u32,
    is_by_key: bool,
}

/// The reads or the writes of one source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Feed {
    /// In millionths of a request per second.
    rate: u64,
    popularity: Arc<Popularity>,
    is_write: bool,
    /// The caches that it passes. The last is the warm one.
    tiers: Vec<Tier>,
}

/// What the source `from` sends to the cache `to`, at `rate` millionths of a request per second.
pub(super) fn feeds(parts: &[Part], from: usize, to: usize, rate: u64) -> Vec<Feed> {
    let Settings::Source(source) = &parts[from].settings else { return vec![] };
    let writes = scaled(rate, source.writes.as_ppb());
    let way = way(parts, from, to);
    let purges = |part: &Part| {
        matches!(&part.settings, Settings::Server(server)
            if server.store.iter().flat_map(|store| &store.purges).any(|cache| cache.index == to))
    };
    let mut stores = parts.iter().zip(reached(parts, from));
    let purged = stores.any(|(part, is_reached)| is_reached && purges(part));
    let everywhere = tier(&parts[to], BILLION, parts[to].address.count, false).filter(|_| purged);
    let written = everywhere.map(|tier| vec![tier]).or_else(|| way.clone());
    let feed = |(rate, is_write, tiers): (u64, bool, Option<Vec<Tier>>)| {
        let (mut tiers, popularity) = (tiers?, Arc::clone(&source.popularity));
        let mut rate = scaled(rate, std::mem::replace(&mut tiers.first_mut()?.share, BILLION));
        // Any node of the first cache gets the same mix of keys, so the requests of the others need no replay.
        if let [only] = &mut tiers[..]
            && !only.is_by_key
        {
            let count = only.address.count;
            let share = u64::from(only.fan_out) * BILLION / u64::from(count);
            (rate, only.fan_out) = (scaled(rate, share), count);
        }
        (0 < rate).then_some(Feed { rate, popularity, is_write, tiers })
    };
    [(rate - writes, false, way), (writes, true, written)].into_iter().filter_map(feed).collect()
}

fn scaled(rate: u64, billionths: u64) -> u64 {
    (u128::from(rate) * u128::from(billionths)).div_ceil(BILLION.into()) as u64
}

fn tier(part: &Part, share: u64, fan_out: u32, is_by_key: bool) -> Option<Tier> {
    let Settings::Cache(cache) = &part.settings else { return None };
    let (address, eviction, capacity) = (part.address.clone(), cache.eviction, cache.capacity);
    Some(Tier { address, eviction, capacity, ttl: cache.ttl, share, fan_out, is_by_key })
}

/// The caches on the first way from one part to another.
fn way(parts: &[Part], mut from: usize, to: usize) -> Option<Vec<Tier>> {
    let (mut tiers, mut share) = (vec![], BILLION);
    while from != to {
        let leads_there =
            |policy: &&Arc<Policy>| policy.to.index == to || reached(parts, policy.to.index)[to];
        let policy = parts[from].calls.iter().find(leads_there)?;
        (from, share) = (policy.to.index, scaled(share, policy.share.as_ppb()));
        if policy.to.kind == Kind::Cache {
            tiers.extend(tier(&parts[from], share, policy.fan_out, policy.balance == Balance::Key));
            share = BILLION;
        }
    }
    Some(tiers)
}

/// The caches of a replay, by the numbers of their nodes.
struct Replay<'a, 'c> {
    caches: BTreeMap<u32, Contents>,
    now: i64,
    /// While the caches fill, a copy gets a random age. Popular copies would otherwise expire together for a long time.
    is_filling: bool,
    ctx: &'a mut Ctx<'c>,
}

/// Replays so many requests that the contents of this node no longer depend on the empty start. That takes a few times
/// the requests that fill the caches.
pub(super) fn contents(feeds: &[Feed], ctx: &mut Ctx<'_>) -> Option<Contents> {
    let total = feeds.iter().fold(0_u64, |sum, feed| sum.saturating_add(feed.rate));
    let reads = || feeds.iter().filter(|feed| !feed.is_write);
    let read = reads().fold(0_u64, |sum, feed| sum.saturating_add(feed.rate));
    let last_tier = reads().next()?.tiers.last()?;
    // The requests in which each cache sees what `needs` says for so many places.
    let longest = |needs: &dyn Fn(&Popularity, u64) -> u64| {
        let of_feed = |feed: &Feed| {
            let is_spread = |tier: &Tier| tier.fan_out < tier.address.count;
            let of_tier = |tier: &Tier| {
                let nodes = if is_spread(tier) { tier.address.count.into() } else { 1 };
                if tier.is_by_key {
                    needs(&feed.popularity, tier.capacity.saturating_mul(nodes))
                } else {
                    needs(&feed.popularity, tier.capacity).saturating_mul(nodes)
                }
            };
            feed.tiers.iter().map(of_tier).max()
        };
        reads().filter_map(of_feed).max().unwrap_or(0).saturating_mul(total.div_ceil(read))
    };
    let filling = longest(&Popularity::draws_to_see);
    let history = filling.saturating_mul(8).saturating_add(100).min(HISTORY_MAX);
    // Time passes only if a copy can expire.
    let expires = feeds.iter().flat_map(|feed| &feed.tiers).any(|tier| tier.ttl.is_some());
    let gap = if expires { (FASTEST / total).max(1) } else { 0 };
    let (node, start) = (ctx.id().0, ctx.now().as_nanos());
    let time = |left: u64| start.saturating_sub_unsigned(left.saturating_mul(gap));
    let mut replay = Replay { caches: BTreeMap::new(), now: time(history), is_filling: true, ctx };
    if last_tier.eviction == Eviction::Lfu {
        let lessons = longest(&|keys, places| places.min(keys.keys.into()) * LESSONS);
        replay.learn(feeds, total, last_tier, lessons.clamp(history, HISTORY_MAX));
        let is_static = |feed: &Feed| !feed.is_write && feed.tiers.len() == 1;
        if last_tier.ttl.is_none() && feeds.iter().all(is_static) {
            return replay.caches.remove(&node);
        }
    }
    for done in 0..history {
        (replay.now, replay.is_filling) = (time(history - done), done < history / 8);
        let feed = replay.choose(feeds, total);
        let key = feed.popularity.draw(replay.ctx);
        replay.pass(&feed.tiers, key, feed.is_write);
    }
    replay.caches.remove(&node)
}

impl Replay<'_, '_> {
    fn choose<'f>(&mut self, feeds: &'f [Feed], total: u64) -> &'f Feed {
        let mut drawn = if feeds.len() == 1 { 0 } else { self.ctx.below(total) };
        let is_drawn =
            |feed: &&Feed| drawn.checked_sub(feed.rate).map(|left| drawn = left).is_none();
        feeds.iter().find(is_drawn).unwrap_or(&feeds[0])
    }

    /// The nodes of a tier that a request reaches. Of the warm cache, only this node matters.
    fn nodes(&mut self, tier: &Tier, key: u32) -> impl Iterator<Item = u32> + use<> {
        let (Address { first, count, .. }, me) = (&tier.address, self.ctx.id().0);
        let (first, count, fan_out) = (first.0, *count, tier.fan_out);
        let is_called = tier.share == BILLION || self.ctx.below(BILLION) < tier.share;
        let chosen = match (fan_out == count, tier.is_by_key) {
            (true, _) => 0,
            (false, true) => (key - 1) % count,
            (false, false) => self.ctx.below(count.into()) as u32,
        };
        let is_own = (first..first + count).contains(&me);
        let places = if is_own { me - first..me - first + 1 } else { 0..count };
        let is_reached = move |place: &u32| is_called && (place + count - chosen) % count < fan_out;
        places.filter(is_reached).map(move |place| first + place)
    }

    fn cache(&mut self, tier: &Tier, node: u32) -> &mut Contents {
        self.caches.entry(node).or_insert_with(|| Contents::new(tier.eviction, tier.capacity))
    }

    fn fetched(&mut self, tier: &Tier) -> Stored {
        let ttl = tier.ttl.filter(|ttl| self.is_filling && Duration::ZERO < *ttl);
        let age = ttl.map_or(0, |ttl| self.ctx.below(ttl.as_nanos()));
        let born = LocalTime::from_nanos(self.now.saturating_sub_unsigned(age));
        Stored { version: 0, date: WallTime::default(), born }
    }

    /// Passes a request through the tiers. Returns the copy that answers a read.
    fn pass(&mut self, tiers: &[Tier], key: u32, is_write: bool) -> Option<Stored> {
        let (tier, rest) = tiers.split_first()?;
        let (now, mut answer) = (LocalTime::from_nanos(self.now), None);
        for node in self.nodes(tier, key) {
            if is_write {
                self.cache(tier, node).remove_below(key, u64::MAX);
                self.pass(rest, key, is_write);
                continue;
            }
            let is_fresh = |copy: &Stored| tier.ttl.is_none_or(|ttl| now.since(copy.born) < ttl);
            answer = self.cache(tier, node).request(key).filter(is_fresh).or_else(|| {
                let copy = self.pass(rest, key, is_write).unwrap_or_else(|| self.fetched(tier));
                self.cache(tier, node).insert(key, copy);
                Some(copy)
            });
        }
        answer
    }

    /// Counts the reads that come straight to this node, and stores the keys that LFU ranks highest.
    fn learn(&mut self, feeds: &[Feed], total: u64, last_tier: &Tier, lessons: u64) {
        let (node, mut contents) =
            (self.ctx.id().0, Contents::new(last_tier.eviction, last_tier.capacity));
        for _ in 0..lessons {
            let feed = self.choose(feeds, total);
            let key = feed.popularity.draw(self.ctx);
            if let ([tier], false) = (&feed.tiers[..], feed.is_write) {
                self.nodes(tier, key).for_each(|_| contents.count(key));
            }
        }
        for key in contents.counted() {
            contents.insert(key, self.fetched(last_tier));
        }
        self.caches.insert(node, contents);
    }
}
