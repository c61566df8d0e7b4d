//! A cache answers reads from its copies, and passes misses and writes on.
//!
//! **Sources:** RFC 9111, section 4.2 (freshness and age); RFC 5861 (stale-while-revalidate); Nishtala et al., *Scaling
//! Memcache at Facebook*, 2013 (stale sets and thundering herds).

use std::collections::{BTreeMap, VecDeque};

use serde::Serialize;

use orrery_protocols::shared::figure::few;
use orrery_sim::{Duration, Law, LocalTime, bug};

use super::bugs::{AGE_BY_WALL_CLOCK, CACHES_PURGED_VERSION};
use super::eviction::{Contents, Eviction, Stored};
use super::figure::Row;
use super::keys::{Keys, UNLIMITED};
use super::meter::Load;
use super::node::{Behaviour, Io, Job};
use super::warm::{self, Feed};
use super::wire::{Answer, Note, Status, Timer};

const POLICIES: [(&str, Eviction); 4] = [
    ("lru", Eviction::Lru),
    ("lfu", Eviction::Lfu),
    ("fifo", Eviction::Fifo),
    ("ttl", Eviction::Fifo),
];

/// The tag of a fetch that the jobs in `fetching` wait for.
const SHARED: u64 = 1;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    pub(super) capacity: u64,
    pub(super) eviction: Eviction,
    pub(super) ttl: Option<Duration>,
    /// How long after its `ttl` a copy is still served while a new one is fetched.
    pub(super) grace: Duration,
    coalesces: bool,
    /// The workers and the time of a look-up, if it takes any. A miss frees its worker before the fetch.
    service: Option<(u64, Law)>,
    pub(super) is_warm: bool,
    /// What a warm cache has seen before the run.
    pub(super) feeds: Vec<Feed>,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        keys.depend("stale_while_revalidate", "ttl");
        keys.depend("workers", "service");
        Self {
            capacity: keys.limit("capacity", 0).unwrap_or(UNLIMITED),
            eviction: keys.word("policy", &POLICIES).unwrap_or(Eviction::Lru),
            ttl: keys.duration("ttl"),
            grace: keys.duration("stale_while_revalidate").unwrap_or_default(),
            coalesces: keys.flag("coalesce").unwrap_or(false),
            service: keys.law("service").map(|law| (keys.limit("workers", 1).unwrap_or(1), law)),
            is_warm: keys.flag("warm").unwrap_or(false),
            feeds: vec![],
        }
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Cache {
    #[serde(skip)]
    pub(super) settings: Settings,
    pub(super) contents: Contents,
    /// For each purged key, the oldest version that may be stored.
    pub(super) floors: BTreeMap<u32, u64>,
    /// The keys that a shared fetch is under way for, each with the jobs that wait for it.
    fetching: BTreeMap<u32, Vec<Job>>,
    open: u64,
    reads: u64,
    hits: u64,
    #[serde(skip_serializing_if = "VecDeque::is_empty")]
    queue: VecDeque<Job>,
    /// The jobs of the workers, by the numbers of their alarms.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    working: BTreeMap<u64, Job>,
}

impl Cache {
    pub(super) fn new(settings: &Settings, is_restart: bool, io: &mut Io<'_, '_>) -> Self {
        let warm = if is_restart { None } else { warm::contents(&settings.feeds, io.ctx) };
        let contents = warm.unwrap_or_else(|| Contents::new(settings.eviction, settings.capacity));
        let (floors, fetching) = (BTreeMap::new(), BTreeMap::new());
        let (settings, queue, working) = (settings.clone(), VecDeque::new(), BTreeMap::new());
        Self { settings, contents, floors, fetching, open: 0, reads: 0, hits: 0, queue, working }
    }

    pub(super) fn purge(&mut self, key: u32, version: u64, io: &mut Io<'_, '_>) {
        let floor = self.floors.entry(key).or_default();
        *floor = version.max(*floor);
        self.contents.remove_below(key, version);
        io.note(Note::Purged { key, version });
    }

    /// Answers from a copy if there is a usable one.
    fn serve(&mut self, job: &Job, io: &mut Io<'_, '_>) -> bool {
        let key = job.request.key;
        let Some(Stored { version, date, born }) = self.contents.request(key) else { return false };
        let (age, ttl) = (io.now().since(born), self.settings.ttl.unwrap_or(Duration::MAX));
        if ttl.saturating_add(self.settings.grace) <= age {
            return false;
        }
        self.hits += 1;
        io.note(Note::Hit { key, version, is_stale: ttl <= age });
        io.reply(job, Answer { version, date, age, is_hit: true, ..Answer::default() });
        if ttl <= age {
            self.share_fetch(job, io);
        }
        true
    }

    /// Fetches the key of a job unless that is under way. Returns the jobs that wait for it.
    fn share_fetch(&mut self, job: &Job, io: &mut Io<'_, '_>) -> &mut Vec<Job> {
        self.fetching.entry(job.request.key).or_insert_with(|| {
            self.open += 1;
            let mut fetch = Job::own(job.request, SHARED, io.now());
            fetch.deadline = job.deadline;
            io.call(fetch);
            vec![]
        })
    }

    /// The age counts from when the fetch was sent, by this node's own clock. So it includes the time on the way, and it
    /// needs no agreement between clocks.
    fn fill(&mut self, fetch: &Job, answer: &Answer, io: &mut Io<'_, '_>) {
        let (key, Answer { version, date, age, .. }) = (fetch.request.key, *answer);
        let mut is_purged = self.floors.get(&key).is_some_and(|floor| version < *floor);
        bug!(io.ctx, CACHES_PURGED_VERSION, is_purged = false);
        if is_purged {
            return;
        }
        let mut born = fetch.arrived.as_nanos().saturating_sub_unsigned(age.as_nanos());
        bug!(io.ctx, AGE_BY_WALL_CLOCK, {
            let age = io.ctx.wall_clock().as_nanos().saturating_sub(date.as_nanos());
            born = io.now().as_nanos().saturating_sub(age);
        });
        let copy = Stored { version, date, born: LocalTime::from_nanos(born) };
        if let Some(key) = self.contents.insert(key, copy).filter(|evicted| *evicted != key) {
            io.note(Note::Evicted { key });
        }
    }

    /// Gives the next job to a worker, if one is free.
    fn begin(&mut self, io: &mut Io<'_, '_>) {
        if let Some((workers, law)) = &self.settings.service
            && (self.working.len() as u64) < *workers
            && let Some(job) = self.queue.pop_front()
        {
            let number = self.working.last_key_value().map_or(0, |(last, _)| last + 1);
            let time = io.draw(law);
            io.set(Timer::Work, time, number);
            self.working.insert(number, job);
        }
    }

    fn look_up(&mut self, job: Job, io: &mut Io<'_, '_>) {
        let is_read = !job.request.is_write;
        self.reads += u64::from(is_read);
        let is_hit = is_read && self.serve(&job, io);
        if is_read {
            io.measure(&job, is_hit);
        }
        if is_hit {
            return;
        }
        if is_read && self.settings.coalesces {
            self.share_fetch(&job, io).push(job);
        } else {
            self.open += 1;
            io.call(job);
        }
    }
}

impl Behaviour for Cache {
    fn on_request(&mut self, job: Job, io: &mut Io<'_, '_>) {
        if self.settings.service.is_none() {
            return self.look_up(job, io);
        }
        self.queue.push_back(job);
        self.begin(io);
    }

    fn on_alarm(&mut self, _timer: Timer, number: u64, io: &mut Io<'_, '_>) {
        if let Some(job) = self.working.remove(&number) {
            self.look_up(job, io);
        }
        self.begin(io);
    }

    fn on_result(&mut self, job: Job, mut answer: Answer, io: &mut Io<'_, '_>) {
        let key = job.request.key;
        self.open -= 1;
        match (answer.status, job.request.is_write) {
            (Status::Ok, false) => self.fill(&job, &answer, io),
            (Status::Ok, true) => {
                self.contents.remove_below(key, u64::MAX);
                self.purge(key, answer.version, io);
            }
            _ => {}
        }
        answer.age = answer.age.saturating_add(io.now().since(job.arrived));
        if job.tag == SHARED {
            self.fetching
                .remove(&key)
                .iter()
                .flatten()
                .for_each(|waiting| io.reply(waiting, answer));
        } else {
            io.reply(&job, answer);
        }
    }

    fn load(&self, _calling: u64) -> Load {
        let Some((workers, _)) = self.settings.service else { return Load::default() };
        let queued = Some(self.queue.len() as u64);
        Load { workers: Some(workers), working: self.working.len() as u64, blocked: 0, queued }
    }

    fn row(&self) -> Row {
        let percent = (self.hits * 100).checked_div(self.reads).unwrap_or(0);
        let state = format!("{percent}% hit: {}", few(self.contents.keys()));
        let Load { working, queued, .. } = self.load(0);
        Row { busy: self.open + working, limit: None, queue: queued, state }
    }
}
