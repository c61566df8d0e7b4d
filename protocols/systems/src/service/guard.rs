//! A guard passes on the requests whose token is valid and whose nonce is new.
//!
//! **Sources:** RFC 7662 (asking about tokens, and caching the responses); RFC 4120, section 3.2.3 (timestamps and the
//! replay cache). **Left out:** cryptography. Nobody forges a token or a timestamp.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Duration, LocalTime, WallTime, bug};

use super::bugs::{FORGETS_NONCE_EARLY, TRUSTS_EXPIRED_ANSWER};
use super::figure::Row;
use super::keys::Keys;
use super::node::{Behaviour, Io, Job};
use super::wire::{Answer, Note, Reason, Request, RequestId, Status};

/// The tag of a job whose token the authority is asked about.
const ASKING: u64 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    /// How long it trusts a response of the authority.
    pub(super) remember: Duration,
    /// How far a timestamp may be from its own wall clock. Without it, replays pass.
    pub(super) skew: Option<Duration>,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        Self { remember: keys.duration("remember").unwrap_or_default(), skew: keys.period("skew") }
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Guard {
    #[serde(skip)]
    pub(super) settings: Settings,
    /// For the number of each token, when the guard asked the question that the authority last answered with yes.
    valid: BTreeMap<u32, LocalTime>,
    /// The nonces that it has seen, each with the time at which it forgets them.
    #[serde(skip)]
    nonces: BTreeMap<(WallTime, RequestId), WallTime>,
    /// It cannot tell whether it has seen timestamps up to this one.
    forgotten: Option<WallTime>,
    open: u64,
}

impl Guard {
    pub(super) fn new(settings: Settings, is_restart: bool, io: &Io<'_, '_>) -> Self {
        let forgotten = settings.skew.filter(|_| is_restart).map(|skew| io.ctx.wall_clock() + skew);
        Self { settings, valid: BTreeMap::new(), nonces: BTreeMap::new(), forgotten, open: 0 }
    }

    fn check_nonce(&mut self, request: &Request, io: &Io<'_, '_>) -> Result<(), Reason> {
        let Some(skew) = self.settings.skew else { return Ok(()) };
        let (now, signed) = (io.ctx.wall_clock(), request.signed);
        while let Some(oldest) =
            self.nonces.first_entry().filter(|entry| entry.key().0 + skew < now)
        {
            self.forgotten = self.forgotten.max(Some(oldest.remove_entry().0.0));
        }
        if signed + skew < now || now + skew < signed || Some(signed) <= self.forgotten {
            return Err(Reason::Outdated);
        }
        if self.nonces.get(&(signed, request.id)).is_some_and(|until| now <= *until) {
            return Err(Reason::Replayed);
        }
        // The timestamp of a sender whose clock is ahead stays acceptable for longer than `skew`.
        let mut until = signed + skew;
        bug!(io.ctx, FORGETS_NONCE_EARLY, until = now + skew);
        self.nonces.insert((signed, request.id), until);
        Ok(())
    }

    fn admit(&mut self, mut job: Job, io: &mut Io<'_, '_>) {
        let Request { id, token, signed, .. } = job.request;
        io.note(Note::Admitted { id, token, signed, waited: io.now().since(job.arrived) });
        self.open += 1;
        job.tag = 0;
        io.call(job);
    }
}

fn deny(job: &Job, reason: Reason, io: &mut Io<'_, '_>) {
    io.note(Note::Denied { number: job.request.id.number, reason });
    io.reply(job, if reason == Reason::Unverified { Status::Failed } else { Status::Denied });
}

impl Behaviour for Guard {
    fn on_request(&mut self, mut job: Job, io: &mut Io<'_, '_>) {
        if let Err(reason) = self.check_nonce(&job.request, io) {
            return deny(&job, reason, io);
        }
        let asked = self.valid.get(&job.request.token.0);
        if asked.is_some_and(|asked| io.now().since(*asked) < self.settings.remember) {
            return self.admit(job, io);
        }
        self.open += 1;
        job.tag = ASKING;
        io.call_aside(job);
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        self.open -= 1;
        let token = job.request.token.0;
        match answer.status {
            _ if job.tag != ASKING => io.reply(&job, answer),
            Status::Ok => {
                self.valid.insert(token, job.arrived);
                self.admit(job, io);
            }
            Status::Denied => {
                self.valid.remove(&token);
                deny(&job, Reason::Revoked, io);
            }
            _ => {
                bug!(io.ctx, TRUSTS_EXPIRED_ANSWER, {
                    if self.valid.contains_key(&token) {
                        return self.admit(job, io);
                    }
                });
                deny(&job, Reason::Unverified, io);
            }
        }
    }

    fn row(&self) -> Row {
        Row { busy: self.open, state: format!("{} nonces", self.nonces.len()), ..Row::default() }
    }
}
