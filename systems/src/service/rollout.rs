//! Sends an update to a fleet in growing waves, and halts when too many devices fail (Beyer et al., *Site Reliability
//! Engineering*, 2016, chapter 27). The update of a device is one write, whose key is the device's number.

use serde::Serialize;

use orrery_sim::Duration;

use super::bugs::Y23;
use super::figure::Row;
use super::keys::{self, Keys, MILLION};
use super::node::{Behaviour, Io, Job};
use super::wire::{Answer, Note, Request, RequestId, Status, Timer};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    pub(super) devices: u64,
    /// The share of the fleet that is updated after each wave, in millionths.
    waves: Vec<u64>,
    /// In millionths of the updated devices.
    halt_above: u64,
    pause: Duration,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        keys.require("devices", "10000");
        keys.require("timeout", "\"30s\"");
        let wanted = "rising shares that end with \"100%\", as in [\"1%\", \"10%\", \"100%\"]";
        let waves = keys.read("waves", wanted, |value| {
            let waves: Vec<u64> =
                value.as_array()?.iter().map(keys::millionths).collect::<Option<_>>()?;
            (waves.is_sorted() && waves.last() == Some(&MILLION)).then_some(waves)
        });
        Self {
            devices: keys.count("devices", 1..=MILLION).unwrap_or(1),
            waves: waves.unwrap_or_else(|| vec![MILLION]),
            halt_above: keys.number("halt_above", 0..=MILLION).unwrap_or(0),
            pause: keys.duration("pause").unwrap_or_default(),
        }
    }

    pub(super) const fn is_too_many(&self, failed: u64, updated: u64) -> bool {
        self.halt_above * updated < failed * MILLION
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Rollout {
    #[serde(skip)]
    pub(super) settings: Settings,
    /// The number before that of its first request.
    first: u64,
    pub(super) updated: u64,
    open: u64,
    failed: u64,
    is_halted: bool,
}

impl Rollout {
    pub(super) fn new(settings: &Settings, first: u64, io: &mut Io<'_, '_>) -> Self {
        io.set(Timer::Wave, Duration::ZERO, 0);
        Self { settings: settings.clone(), first, updated: 0, open: 0, failed: 0, is_halted: false }
    }
}

impl Behaviour for Rollout {
    fn on_alarm(&mut self, _timer: Timer, _number: u64, io: &mut Io<'_, '_>) {
        let Settings { devices, ref waves, .. } = self.settings;
        let mut sizes = waves.iter().map(|share| (share * devices).div_ceil(MILLION));
        let Some(size) = sizes.find(|size| self.updated < *size) else { return };
        self.open = size - self.updated;
        io.note(Note::Wave { devices: self.open, updated: self.updated, healthy: io.common.ok });
        for device in self.updated + 1..=size {
            let id = RequestId { source: io.ctx.id(), number: self.first + device };
            io.call(Job::own(Request::new(id, device as u32, true), 0, io.now()));
        }
        self.updated = size;
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        io.reply(&job, answer);
        let is_overlooked = answer.status == Status::TimedOut && io.ctx.bug(&Y23);
        self.failed += u64::from(answer.status != Status::Ok && !is_overlooked);
        self.open -= 1;
        if 0 < self.open {
            return;
        }
        let Self { updated, failed, .. } = *self;
        self.is_halted =
            updated < self.settings.devices && self.settings.is_too_many(failed, updated);
        if self.is_halted {
            io.note(Note::Halted { updated, failed });
        }
        if self.is_halted || updated == self.settings.devices {
            io.note(Note::Finished { requests: updated, succeeded: io.common.ok });
        } else {
            io.set(Timer::Wave, self.settings.pause, 0);
        }
    }

    fn row(&self) -> Row {
        let word = if self.is_halted { "halted at" } else { "sent" };
        let state = format!("{word} {}/{}", self.updated, self.settings.devices);
        Row { busy: self.open, state, ..Row::default() }
    }
}
