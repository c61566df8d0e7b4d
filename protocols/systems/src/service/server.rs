//! A queue in front of workers. Functions, stores and authorities are servers that do something more.

use std::collections::VecDeque;
use std::sync::Arc;

use serde::Serialize;

use orrery_protocols::shared::kit::BILLION;
use orrery_sim::{Duration, Law, Probability, bug};

use super::authority::{self, Authority};
use super::bugs::{LEAKS_WORKER, NO_DEADLINE_AFTER_QUEUE};
use super::compose::{Directory, Kind};
use super::figure::Row;
use super::function::{self, Instances};
use super::keys::{Keys, UNLIMITED};
use super::meter::Load;
use super::node::{Behaviour, Io, Job};
use super::offload::{self, Offload};
use super::slab::Slab;
use super::store::{self, Store};
use super::wire::{Answer, Note, Record, Status, Timer};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Order {
    Fifo,
    Lifo,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    pub(super) workers: u64,
    pub(super) queue: u64,
    order: Order,
    service: Law,
    /// The share of requests that have another service time.
    slow: (Probability, Law),
    failure: Probability,
    silence: Probability,
    pub(super) drops_late: bool,
    pub(super) has_calls: bool,
    /// Whether a worker waits for the calls of its request.
    pub(super) is_blocking: bool,
    function: Option<function::Settings>,
    pub(super) store: Option<store::Settings>,
    pub(super) authority: Option<authority::Settings>,
    pub(super) offload: Option<offload::Settings>,
}

impl Settings {
    pub(super) fn read(kind: Kind, keys: &mut Keys<'_>, directory: &Directory) -> Self {
        if matches!(kind, Kind::Server | Kind::Function) {
            keys.require("service", "{ exponential = \"10ms\" }");
        }
        let slow = keys.table("slow", |keys| {
            keys.require("share", "\"1%\"");
            keys.require("service", "\"1s\"");
            (keys.chance("share").unwrap_or_default(), keys.law("service").unwrap_or_default())
        });
        let may_call = matches!(kind, Kind::Server | Kind::Function);
        let order = keys.word("order", &[("fifo", Order::Fifo), ("lifo", Order::Lifo)]);
        let workers = if kind == Kind::Function { UNLIMITED } else { 1 };
        let workers = keys.limit("workers", 1).unwrap_or(workers);
        Self {
            workers,
            queue: keys.limit("queue", 0).unwrap_or(UNLIMITED),
            order: order.unwrap_or(Order::Fifo),
            service: keys.law("service").unwrap_or_default(),
            slow: slow.unwrap_or_default(),
            failure: keys.chance("failure").unwrap_or_default(),
            silence: keys.chance("silence").unwrap_or_default(),
            drops_late: keys.flag("drop_late").unwrap_or(true),
            has_calls: may_call && keys.get("calls").is_some(),
            is_blocking: may_call && keys.flag("blocking").unwrap_or(true),
            function: (kind == Kind::Function).then(|| function::Settings::read(keys)),
            store: (kind == Kind::Store).then(|| store::Settings::read(keys, directory)),
            authority: (kind == Kind::Authority)
                .then(|| authority::Settings::read(keys, directory)),
            offload: (kind == Kind::Server)
                .then(|| offload::Settings::read(keys, workers))
                .flatten(),
        }
    }

    /// The mean service time, if it is finite.
    pub(super) fn mean(&self) -> Option<Duration> {
        let share = self.slow.0.as_ppb();
        let usual = self.service.mean()?.checked_mul_ratio(BILLION - share, BILLION)?;
        Some(usual.saturating_add(self.slow.1.mean()?.checked_mul_ratio(share, BILLION)?))
    }
}

/// A job that a worker has begun.
#[derive(Clone, Serialize)]
struct Task {
    job: Job,
    /// The instance of a function that runs it.
    instance: u64,
    is_cold: bool,
    saw_stock: bool,
}

#[derive(Clone, Serialize)]
pub(super) struct Server {
    #[serde(skip)]
    pub(super) settings: Arc<Settings>,
    pub(super) queue: VecDeque<Job>,
    longest_queue: u64,
    pub(super) busy: u64,
    tasks: Slab<Task>,
    pub(super) received: u64,
    /// The jobs whose work is done, those of them that were late by then, and the jobs that began late.
    pub(super) worked: u64,
    pub(super) wasted: u64,
    pub(super) begun_late: u64,
    instances: Option<Instances>,
    pub(super) store: Option<Store>,
    pub(super) authority: Option<Authority>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) offload: Option<Offload>,
}

impl Server {
    pub(super) fn new(
        settings: &Arc<Settings>,
        records: &mut dyn Iterator<Item = &Record>,
        io: &mut Io<'_, '_>,
    ) -> Self {
        Self {
            settings: Arc::clone(settings),
            queue: VecDeque::new(),
            longest_queue: 0,
            busy: 0,
            tasks: Slab::new(0),
            received: 0,
            worked: 0,
            wasted: 0,
            begun_late: 0,
            instances: settings.function.as_ref().map(Instances::new),
            store: settings.store.as_ref().map(|store| Store::new(store, records)),
            authority: settings
                .authority
                .as_ref()
                .map(|authority| Authority::new(authority, records, io)),
            offload: settings.offload.map(Offload::new),
        }
    }

    /// The jobs that are begun and not ended.
    pub(super) const fn tasks(&self) -> u64 {
        self.tasks.len()
    }

    fn begin(&mut self, job: Job, was_queued: bool, io: &mut Io<'_, '_>) {
        if job.is_late(io.now()) {
            let mut drops = self.settings.drops_late;
            bug!(io.ctx, NO_DEADLINE_AFTER_QUEUE, drops &= !was_queued);
            if drops {
                io.note(Note::Expired { number: job.request.id.number });
                return io.reply(&job, Status::TimedOut);
            }
            self.begun_late += 1;
        }
        self.busy += 1;
        let (share, slow) = &self.settings.slow;
        let law = if io.chance(*share) { slow } else { &self.settings.service };
        let service = io.draw(law);
        let placed =
            self.instances.as_mut().map(|instances| instances.place(io)).unwrap_or_default();
        if self.instances.is_some() {
            io.measure(&job, placed.is_cold);
        }
        let saw_stock = self.store.as_ref().is_some_and(Store::has_stock);
        let task = Task { job, instance: placed.instance, is_cold: placed.is_cold, saw_stock };
        io.set(Timer::Work, placed.delay + service, self.tasks.insert(task));
    }

    fn on_work_done(&mut self, number: u64, io: &mut Io<'_, '_>) {
        let Some(&mut Task { job, .. }) = self.tasks.get_mut(number) else { return };
        self.worked += 1;
        self.wasted += u64::from(job.is_late(io.now()));
        if io.chance(self.settings.silence) {
            self.end(number, None, io);
        } else if io.chance(self.settings.failure) {
            self.end(number, Some(Status::Failed.into()), io);
        } else if self.settings.has_calls {
            let mut job = job;
            (job.tag, job.deadline) = (number, job.deadline.filter(|_| self.settings.drops_late));
            io.call(job);
            if self.settings.is_blocking {
                return;
            }
        } else {
            self.end(number, Some(Answer::default()), io);
        }
        self.free_worker(io);
    }

    /// Ends a task. Without a response, the caller hears nothing.
    fn end(&mut self, number: u64, answer: Option<Answer>, io: &mut Io<'_, '_>) {
        let Some(Task { job, instance, is_cold, saw_stock }) = self.tasks.remove(number) else {
            return;
        };
        if let Some(instances) = &mut self.instances {
            instances.release(instance);
        }
        let Some(mut answer) = answer else {
            io.common.failed += 1;
            return;
        };
        if let Some(store) = self.store.as_mut().filter(|_| answer.status == Status::Ok) {
            answer = store.execute(&job.request, saw_stock, io);
        }
        if self.authority.as_ref().is_some_and(|authority| authority.has_revoked(job.request.token))
        {
            answer.status = Status::Denied;
        }
        answer.is_cold |= is_cold;
        answer.sojourn = io.now().since(job.arrived);
        io.reply(&job, answer);
    }

    fn free_worker(&mut self, io: &mut Io<'_, '_>) {
        self.busy -= 1;
        while self.busy < self.settings.workers {
            let next = match self.settings.order {
                Order::Fifo => self.queue.pop_front(),
                Order::Lifo => self.queue.pop_back(),
            };
            let Some(job) = next else { return };
            self.begin(job, true, io);
        }
    }

    /// The jobs that it has offloaded and still waits for.
    pub(super) fn away(&self) -> u64 {
        self.offload.as_ref().map_or(0, |offload| offload.away)
    }

    fn admit(&mut self, job: Job, io: &mut Io<'_, '_>) {
        if self.busy < self.settings.workers {
            self.begin(job, false, io);
        } else if (self.queue.len() as u64) < self.settings.queue {
            self.queue.push_back(job);
            if self.longest_queue < self.queue.len() as u64 {
                self.longest_queue += 1;
                io.note(Note::Queued { length: self.longest_queue });
            }
        } else {
            io.reply(&job, Status::Refused);
        }
    }
}

impl Behaviour for Server {
    fn on_request(&mut self, job: Job, io: &mut Io<'_, '_>) {
        self.received += 1;
        let held = self.busy + self.queue.len() as u64;
        if !self.offload.as_mut().is_some_and(|offload| offload.takes(job, held, io)) {
            self.admit(job, io);
        }
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        if let Some(offload) = self.offload.as_mut().filter(|_| job.tag == offload::TAG) {
            if offload.gives_back(&job, answer, io) {
                self.admit(job, io);
            }
            return;
        }
        self.end(job.tag, Some(answer), io);
        let mut frees_worker = self.settings.is_blocking;
        bug!(io.ctx, LEAKS_WORKER, frees_worker &= answer.status == Status::Ok);
        if frees_worker {
            self.free_worker(io);
        }
    }

    fn on_alarm(&mut self, timer: Timer, number: u64, io: &mut Io<'_, '_>) {
        match (timer, &mut self.instances, &mut self.authority) {
            (Timer::KeepAlive, Some(instances), _) => instances.reclaim(number, io),
            (Timer::Revoke, _, Some(authority)) => authority.revoke(number, io),
            _ => self.on_work_done(number, io),
        }
    }

    fn load(&self, calling: u64) -> Load {
        let blocked = if self.settings.is_blocking { calling - self.away() } else { 0 };
        let (workers, queued) = (Some(self.settings.workers), Some(self.queue.len() as u64));
        Load { workers, working: self.busy - blocked, blocked, queued }
    }

    fn row(&self) -> Row {
        let state = self.instances.as_ref().map(Instances::summary);
        let state = state.or_else(|| self.store.as_ref().map(Store::summary));
        Row {
            busy: self.busy,
            limit: Some(self.settings.workers).filter(|workers| *workers != UNLIMITED),
            queue: Some(self.queue.len() as u64),
            state: state
                .or_else(|| self.authority.as_ref().map(Authority::summary))
                .unwrap_or_default(),
        }
    }
}
