//! An attacker on the way. It passes each request on, and sends a copy of it later.

use serde::Serialize;

use orrery_sim::Law;

use super::figure::Row;
use super::keys::Keys;
use super::node::{Behaviour, Io, Job};
use super::slab::Slab;
use super::wire::{Answer, Request, Status, Timer};

/// The tag of a copy.
const REPLAY: u64 = 1;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    after: Law,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        keys.require("after", "\"5s\"");
        Self { after: keys.law("after").unwrap_or_default() }
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Replayer {
    #[serde(skip)]
    settings: Settings,
    recorded: Slab<Request>,
    sent: u64,
    pub(super) accepted: u64,
}

impl Replayer {
    pub(super) fn new(settings: &Settings) -> Self {
        Self { settings: settings.clone(), recorded: Slab::new(0), sent: 0, accepted: 0 }
    }
}

impl Behaviour for Replayer {
    fn on_request(&mut self, job: Job, io: &mut Io<'_, '_>) {
        let after = io.draw(&self.settings.after);
        io.set(Timer::Replay, after, self.recorded.insert(job.request));
        io.call(job);
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        if job.tag == REPLAY {
            self.accepted += u64::from(answer.status == Status::Ok);
        } else {
            io.reply(&job, answer);
        }
    }

    fn on_alarm(&mut self, _timer: Timer, number: u64, io: &mut Io<'_, '_>) {
        let Some(request) = self.recorded.remove(number) else { return };
        self.sent += 1;
        io.call(Job::own(request, REPLAY, io.now()));
    }

    fn row(&self) -> Row {
        let state = format!("{}/{} replays pass", self.accepted, self.sent);
        Row { busy: self.recorded.len(), state, ..Row::default() }
    }
}
