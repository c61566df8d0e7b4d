//! The queue, the store and the workers.

use super::{ACK_BEFORE_RESULT, Ctx, IGNORES_FENCING_TOKEN, Parameters, QUEUE, STORE, WorkQueue};
use crate::prelude::*;

/// A worker repeats a request that is unanswered after this time. It also polls an empty queue at this interval.
const RETRY: Duration = Duration::from_millis(500);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Take,
    Lease {
        job: usize,
        token: u32,
    },
    /// Every job is done or parked.
    Empty,
    Read {
        job: usize,
        token: u32,
    },
    Absent {
        job: usize,
        token: u32,
    },
    Write {
        job: usize,
        token: u32,
    },
    Stored {
        job: usize,
        token: u32,
    },
    Stale {
        job: usize,
        token: u32,
    },
    Ack {
        job: usize,
    },
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Take => f.write_str("Take"),
            Self::Lease { job, token } => write!(f, "Lease job {job}, token {token}"),
            Self::Empty => f.write_str("Empty"),
            Self::Read { job, token } => write!(f, "Read job {job}, token {token}"),
            Self::Absent { job, .. } => write!(f, "Absent job {job}"),
            Self::Write { job, token } => write!(f, "Write job {job}, token {token}"),
            Self::Stored { job, .. } => write!(f, "Stored job {job}"),
            Self::Stale { job, token } => write!(f, "Stale token {token} of job {job}"),
            Self::Ack { job } => write!(f, "Ack job {job}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Expire(usize),
    Retry,
    Work,
}

/// A job, and a token where there is one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Leased(usize, u32),
    Done(usize),
    Fence(usize, u32),
    Applied(usize, u32),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Applied { job: usize, token: u32 },
    Fenced { job: usize, token: u32, fence: u32 },
    Done { job: usize },
    Expired { job: usize },
    Parked { job: usize },
    Drained,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Applied { job, token } => write!(f, "Applied job {job}, token {token}"),
            Self::Fenced { job, token, fence } => {
                write!(f, "Fenced job {job}, token {token} < {fence}")
            }
            Self::Done { job } => write!(f, "Done job {job}"),
            Self::Expired { job } => write!(f, "Expired job {job}"),
            Self::Parked { job } => write!(f, "Parked job {job}"),
            Self::Drained => f.write_str("Drained"),
        }
    }
}

#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Member {
    Queue(Queue),
    Store(Store),
    Worker(Worker),
}

impl Node for Member {
    type Protocol = WorkQueue;

    fn on_start(start: Start<'_, WorkQueue>, ctx: &mut Ctx<'_>) -> Self {
        match start.id {
            QUEUE => Self::Queue(Queue::recover(&start, ctx)),
            STORE => Self::Store(Store::recover(&start)),
            _ => {
                let mut worker = Worker {
                    parameters: start.config.clone(),
                    lease: None,
                    phase: Phase::Idle,
                    backoff: Backoff::default(),
                };
                worker.enter(Phase::Idle, ctx);
                Self::Worker(worker)
            }
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match (self, message) {
            (Self::Queue(queue), Message::Take) => queue.lease(from, ctx),
            (Self::Queue(queue), Message::Ack { job }) => queue.acknowledge(job, ctx),
            (Self::Store(store), Message::Read { job, token }) => store.read(from, job, token, ctx),
            (Self::Store(store), Message::Write { job, token }) => {
                store.write(from, job, token, ctx);
            }
            (Self::Worker(worker), message) => worker.receive(&message, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match (self, timer) {
            (Self::Queue(queue), Timer::Expire(job)) => queue.expire(job, ctx),
            (Self::Worker(worker), Timer::Retry) => {
                worker.backoff.repeat();
                worker.enter(worker.phase, ctx);
            }
            (Self::Worker(worker), Timer::Work) => {
                let fails = happens(worker.parameters.failure, ctx);
                worker.enter(if fails { Phase::Idle } else { Phase::Writing }, ctx);
            }
            _ => {}
        }
    }

    fn role(&self) -> &'static str {
        match self {
            Self::Queue(_) => "queue",
            Self::Store(_) => "store",
            Self::Worker(_) => "worker",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        let tokens = |jobs: usize, slot: &dyn Fn(usize) -> Option<Slot>| {
            Sketch::new()
                .strip("token of job", 0..jobs as u64, |job| slot(job as usize))
                .legend(&[(Stage::Accepted, "leased, or x for parked"), (Stage::Applied, "done")])
        };
        Some(match self {
            Self::Queue(queue) => tokens(queue.jobs.len(), &|job| queue.jobs[job].slot())
                .column("state", format!("{} open", queue.open))
                .curve("open jobs", Combine::Sum, queue.open),
            Self::Store(store) => tokens(store.rows.len(), &|job| store.rows[job].slot()),
            Self::Worker(Worker { lease, phase, .. }) => Sketch::new()
                .column("state", phase)
                .column("job", Cell::or_dash(lease.map(|(job, _)| job)))
                .column("token", Cell::or_dash(lease.map(|(_, token)| token))),
        })
    }

    fn label(data: Labelled<'_, WorkQueue>) -> Option<String> {
        label(data)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum State {
    Ready,
    Leased,
    Done,
    Parked,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Job {
    pub(super) state: State,
    /// The number of its leases, which is the fencing token of the latest one.
    pub(super) token: u32,
}

impl Job {
    fn slot(&self) -> Option<Slot> {
        match self.state {
            State::Ready => None,
            State::Leased => Some(Slot::new(self.token, Tone::Warning, Stage::Accepted)),
            State::Done => Some(Slot::new(self.token, Tone::Good, Stage::Applied)),
            State::Parked => Some(Slot::new('x', Tone::Bad, Stage::Accepted)),
        }
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct Queue {
    #[serde(skip)]
    parameters: Arc<Parameters>,
    pub(super) jobs: Vec<Job>,
    /// The number of jobs that are ready or leased.
    open: u32,
}

impl Queue {
    /// A lease from before the crash runs for its full length again, because its timer is lost.
    fn recover(start: &Start<'_, WorkQueue>, ctx: &mut Ctx<'_>) -> Self {
        let (parameters, mut open) = (start.config.clone(), start.config.jobs);
        let mut jobs = vec![Job { state: State::Ready, token: 0 }; open as usize];
        for record in start.journal.records() {
            if let Record::Leased(job, token) = *record {
                jobs[job] = Job { state: State::Leased, token };
            } else if let Record::Done(job) = *record {
                jobs[job].state = State::Done;
                open -= 1;
            }
        }
        for job in (0..jobs.len()).filter(|job| jobs[*job].state == State::Leased) {
            ctx.set_timer(Timer::Expire(job), parameters.lease);
        }
        Self { parameters, jobs, open }
    }

    fn lease(&mut self, worker: NodeId, ctx: &mut Ctx<'_>) {
        if self.open == 0 {
            return ctx.send(worker, Message::Empty);
        }
        let Some(job) = self.jobs.iter().position(|job| job.state == State::Ready) else { return };
        let token = self.jobs[job].token + 1;
        self.jobs[job] = Job { state: State::Leased, token };

        ctx.append(Record::Leased(job, token));
        ctx.sync();
        ctx.send(worker, Message::Lease { job, token });
        ctx.set_timer(Timer::Expire(job), self.parameters.lease);
    }

    /// The holder of an expired lease may acknowledge too, because the result is in the store. The record needs no sync:
    /// if it is lost, the next holder finds the result.
    fn acknowledge(&mut self, job: usize, ctx: &mut Ctx<'_>) {
        if matches!(self.jobs[job].state, State::Ready | State::Leased) {
            ctx.append(Record::Done(job));
            ctx.cancel_timer(Timer::Expire(job));
            ctx.note(Note::Done { job });
            self.close(job, State::Done, ctx);
        }
    }

    fn expire(&mut self, job: usize, ctx: &mut Ctx<'_>) {
        if self.jobs[job].token < self.parameters.attempts {
            self.jobs[job].state = State::Ready;
            ctx.note(Note::Expired { job });
        } else {
            ctx.note(Note::Parked { job });
            self.close(job, State::Parked, ctx);
        }
    }

    fn close(&mut self, job: usize, state: State, ctx: &mut Ctx<'_>) {
        self.jobs[job].state = state;
        self.open -= 1;
        if self.open == 0 {
            ctx.note(Note::Drained);
            // Workers stop polling after `Empty`, so a job whose `Done` is lost would have no next holder.
            ctx.sync();
        }
    }
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Row {
    /// The highest token that has read the row.
    pub(super) fence: u32,
    /// The tokens of the writes that took effect. A correct store has at most one.
    pub(super) applied: Vec<u32>,
}

impl Row {
    fn slot(&self) -> Option<Slot> {
        match self.applied.last() {
            Some(token) => Some(Slot::new(token, Tone::Good, Stage::Applied)),
            None => (0 < self.fence).then(|| Slot::new(self.fence, Tone::Plain, Stage::Accepted)),
        }
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct Store {
    pub(super) rows: Vec<Row>,
}

impl Store {
    fn recover(start: &Start<'_, WorkQueue>) -> Self {
        let mut rows = vec![Row::default(); start.config.jobs as usize];
        for record in start.journal.records() {
            match *record {
                Record::Fence(job, token) => rows[job].fence = token,
                Record::Applied(job, token) => rows[job].applied.push(token),
                Record::Leased(..) | Record::Done(_) => {}
            }
        }
        Self { rows }
    }

    fn read(&mut self, worker: NodeId, job: usize, token: u32, ctx: &mut Ctx<'_>) {
        if !self.rows[job].applied.is_empty() {
            ctx.send(worker, Message::Stored { job, token });
        } else if !self.refuses(worker, job, token, ctx) {
            self.rows[job].fence = token;
            ctx.append(Record::Fence(job, token));
            ctx.sync();
            ctx.send(worker, Message::Absent { job, token });
        }
    }

    fn write(&mut self, worker: NodeId, job: usize, token: u32, ctx: &mut Ctx<'_>) {
        bug!(ctx, IGNORES_FENCING_TOKEN, return self.apply(worker, job, token, ctx));
        if !self.refuses(worker, job, token, ctx) {
            self.apply(worker, job, token, ctx);
        }
    }

    fn apply(&mut self, worker: NodeId, job: usize, token: u32, ctx: &mut Ctx<'_>) {
        // A worker repeats its write if the answer is lost.
        if !self.rows[job].applied.contains(&token) {
            self.rows[job].applied.push(token);
            ctx.append(Record::Applied(job, token));
            ctx.sync();
            ctx.note(Note::Applied { job, token });
        }
        ctx.send(worker, Message::Stored { job, token });
    }

    /// The fencing rule: a request with a token below the fence is refused.
    fn refuses(&self, worker: NodeId, job: usize, token: u32, ctx: &mut Ctx<'_>) -> bool {
        let fence = self.rows[job].fence;
        if token < fence {
            ctx.note(Note::Fenced { job, token, fence });
            ctx.send(worker, Message::Stale { job, token });
        }
        token < fence
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Phase {
    Idle,
    Reading,
    Working,
    Writing,
}

#[derive(Clone, Debug, Serialize)]
pub struct Worker {
    #[serde(skip)]
    parameters: Arc<Parameters>,
    /// Its job and its token. The worker does not know whether the lease has expired.
    pub(super) lease: Option<(usize, u32)>,
    pub(super) phase: Phase,
    #[serde(skip)]
    backoff: Backoff,
}

impl Worker {
    fn receive(&mut self, message: &Message, ctx: &mut Ctx<'_>) {
        self.backoff.reset();
        let holds = |job, token| self.lease == Some((job, token));
        match (self.phase, message) {
            (Phase::Idle, Message::Empty) => ctx.cancel_timer(Timer::Retry),
            (Phase::Idle, &Message::Lease { job, token }) => {
                self.lease = Some((job, token));
                bug!(ctx, ACK_BEFORE_RESULT, ctx.send(QUEUE, Message::Ack { job }));
                self.enter(Phase::Reading, ctx);
            }
            (Phase::Reading, &Message::Absent { job, token }) if holds(job, token) => {
                self.enter(Phase::Working, ctx);
            }
            (_, &Message::Stored { job, token }) if holds(job, token) => {
                ctx.send(QUEUE, Message::Ack { job });
                self.enter(Phase::Idle, ctx);
            }
            (_, &Message::Stale { job, token }) if holds(job, token) => {
                self.enter(Phase::Idle, ctx);
            }
            _ => {}
        }
    }

    /// Enters a phase and sends its request.
    fn enter(&mut self, phase: Phase, ctx: &mut Ctx<'_>) {
        self.phase = phase;
        match (phase, self.lease) {
            (Phase::Reading, Some((job, token))) => ctx.send(STORE, Message::Read { job, token }),
            (Phase::Writing, Some((job, token))) => ctx.send(STORE, Message::Write { job, token }),
            (Phase::Working, _) => {
                ctx.cancel_timer(Timer::Retry);
                return ctx.set_timer_between(Timer::Work, self.parameters.work);
            }
            _ => {
                if self.lease.take().is_some() {
                    ctx.cancel_timer(Timer::Work);
                }
                ctx.send(QUEUE, Message::Take);
            }
        }
        ctx.set_timer(Timer::Retry, self.backoff.wait(RETRY));
    }
}
