//! A device of a fleet. It keeps each reading on its disk until the upload is acknowledged (store and forward).
//!
//! It has two slots for firmware. An update goes into the spare slot, so a crash during the installation does no harm. If
//! the new firmware hangs, a watchdog boots the old slot. A recall by the [rollout](super::rollout) does the same.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::figure::{Cell, Tone};
use orrery_sim::{Duration, Law, LocalTime, NodeId, Probability};

use super::bugs::{Y25, Y26};
use super::compose::Address;
use super::figure::Row;
use super::keys::Keys;
use super::meter::Load;
use super::node::{Behaviour, Io, Job};
use super::tally::Tally;
use super::wire::{Answer, Message, Note, Record, Request, RequestId, Status, Timer};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    every: Option<Duration>,
    backlog: u64,
    pub(super) buffers: bool,
    reconnect: Duration,
    install: Law,
    bricked: Probability,
    watchdog: Option<Duration>,
    /// The store or broker that each reading reaches first.
    pub(super) keeper: Option<Address>,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        // Without a timeout, one lost message would hold back all later readings.
        keys.require("timeout", "\"5s\"");
        Self {
            every: keys.period("every"),
            backlog: keys.count("backlog", 0..=1_000).unwrap_or(0),
            buffers: keys.flag("buffer").unwrap_or(true),
            reconnect: keys.period("reconnect").unwrap_or(Duration::from_secs(60)),
            install: keys.law("install").unwrap_or_default(),
            bricked: keys.chance("bricked").unwrap_or_default(),
            watchdog: keys.period("watchdog"),
            keeper: None,
        }
    }
}

/// What a device runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum Firmware {
    #[default]
    Old,
    Installing,
    Updated,
    /// The new firmware hangs. The device takes no readings and answers nobody.
    Bricked,
    RolledBack,
    /// The recall came before the update was installed.
    Spared,
}

/// What a device has on its disk. It has the readings after `uploaded` up to `taken`.
#[derive(Default)]
pub(super) struct Flash {
    pub(super) taken: u64,
    pub(super) uploaded: u64,
    pub(super) firmware: Firmware,
}

impl Flash {
    pub(super) fn read(records: &mut dyn Iterator<Item = &Record>) -> Self {
        let mut flash = Self::default();
        for record in records {
            match *record {
                Record::Reading { number } => flash.taken = number,
                Record::Delivered { sequence } => flash.uploaded = sequence,
                Record::Slot { firmware } => flash.firmware = firmware,
                _ => {}
            }
        }
        flash
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Device {
    #[serde(skip)]
    settings: Arc<Settings>,
    pub(super) firmware: Firmware,
    /// The latest request for the update that it is installing.
    update: Option<Job>,
    pub(super) taken: u64,
    /// The readings without an acknowledgement, each with its time.
    pub(super) buffer: BTreeMap<u64, LocalTime>,
    /// Whether it waits for the end of an upload, or for the time to repeat it.
    is_waiting: bool,
    /// Whether its last upload succeeded.
    is_online: Option<bool>,
    #[serde(skip)]
    pub(super) tally: Tally,
}

impl Device {
    pub(super) fn new(settings: &Arc<Settings>, flash: &Flash, io: &mut Io<'_, '_>) -> Self {
        let kept = (flash.uploaded + 1..=flash.taken).filter(|_| settings.buffers);
        let mut device = Self {
            settings: Arc::clone(settings),
            firmware: flash.firmware,
            update: None,
            taken: flash.taken,
            buffer: kept.map(|number| (number, io.now())).collect(),
            is_waiting: false,
            is_online: None,
            tally: Tally::default(),
        };
        if let Some(every) = settings.every {
            set_within(Timer::Sense, every, io);
        }
        (flash.taken..settings.backlog).for_each(|_| device.sense(io));
        device.resume(io);
        device
    }

    fn sense(&mut self, io: &mut Io<'_, '_>) {
        self.taken += 1;
        self.buffer.insert(self.taken, io.now());
        io.persist(Record::Reading { number: self.taken }, None);
        if self.settings.buffers { self.upload(io) } else { send(self.taken, io.now(), io) }
    }

    /// Sends the oldest reading. One upload at a time keeps them in order.
    fn upload(&mut self, io: &mut Io<'_, '_>) {
        let Some((&number, &taken)) = self.buffer.first_key_value() else { return };
        if self.settings.buffers && !self.is_waiting && self.firmware != Firmware::Bricked {
            self.is_waiting = true;
            if io.ctx.bug(&Y25) {
                io.persist(Record::Delivered { sequence: number }, None);
            }
            send(number, taken, io);
        }
    }

    fn boot(&mut self, firmware: Firmware, note: Option<Note>, io: &mut Io<'_, '_>) {
        self.firmware = firmware;
        io.persist(Record::Slot { firmware }, note);
        if let Some(job) = self.update.take() {
            self.on_request(job, io);
        }
        self.resume(io);
    }

    fn resume(&mut self, io: &mut Io<'_, '_>) {
        match (self.firmware, self.settings.watchdog) {
            (Firmware::Bricked, Some(after)) => _ = io.set(Timer::Watchdog, after, 0),
            _ => self.upload(io),
        }
    }

    /// A device that has not seen the update remembers the recall too, because the update may still be on its way.
    pub(super) fn recall(&mut self, rollout: NodeId, io: &mut Io<'_, '_>) {
        match self.firmware {
            Firmware::Bricked => return,
            Firmware::Updated if io.ctx.bug(&Y26) => self.firmware = Firmware::RolledBack,
            Firmware::Updated => {
                self.boot(Firmware::RolledBack, Some(Note::RolledBack { by: "recall" }), io);
            }
            Firmware::Old | Firmware::Installing => self.boot(Firmware::Spared, None, io),
            Firmware::RolledBack | Firmware::Spared => {}
        }
        io.ctx.send(rollout, Message::Reverted);
    }

    /// Its dot in the figure. The two series are drawn as `I` and `R`.
    pub(super) fn dot(&self) -> Cell {
        match self.firmware {
            Firmware::Bricked => Tone::Bad.on("bricked"),
            Firmware::Installing => Tone::Series(8).on("installing"),
            _ if !self.is_online.unwrap_or(self.buffer.is_empty()) => Tone::Warning.on("offline"),
            Firmware::Old | Firmware::Spared => Tone::Plain.on("online"),
            Firmware::Updated => Tone::Good.on("updated"),
            Firmware::RolledBack => Tone::Series(17).on("rolled back"),
        }
    }
}

/// A reading keeps its idempotency key across restarts, so a store recognizes a repeated upload.
fn send(number: u64, taken: LocalTime, io: &mut Io<'_, '_>) {
    let id = RequestId { source: io.ctx.id(), number };
    io.call(Job::own(Request::new(id, io.common.place + 1, true), 0, taken));
}

/// Random times keep the devices of a fleet out of step.
fn set_within(timer: Timer, longest: Duration, io: &mut Io<'_, '_>) {
    let after = Duration::from_nanos(1 + io.ctx.below(longest.as_nanos()));
    io.set(timer, after, 0);
}

impl Behaviour for Device {
    fn on_request(&mut self, job: Job, io: &mut Io<'_, '_>) {
        match self.firmware {
            Firmware::Old => {
                (self.firmware, self.update) = (Firmware::Installing, Some(job));
                let time = io.draw(&self.settings.install);
                io.set(Timer::Install, time, 0);
            }
            Firmware::Installing => self.update = Some(job),
            Firmware::Updated => io.answer(&job, Status::Ok.into()),
            Firmware::RolledBack | Firmware::Spared => io.answer(&job, Status::Failed.into()),
            Firmware::Bricked => {}
        }
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        let (number, is_ok) = (job.request.id.number, answer.status == Status::Ok);
        if self.is_online.replace(is_ok) != Some(is_ok) {
            let buffered = self.buffer.len() as u64;
            io.note(if is_ok { Note::Online { buffered } } else { Note::Offline });
        }
        if self.settings.buffers && !is_ok {
            return set_within(Timer::Reconnect, self.settings.reconnect, io);
        }
        self.buffer.remove(&number);
        // This needs no sync. If a crash loses it, the reading is uploaded again.
        io.ctx.append(Record::Delivered { sequence: number });
        self.tally.add(&job, &answer, None, io.now());
        io.reply(&job, answer);
        self.is_waiting = false;
        self.upload(io);
    }

    fn on_alarm(&mut self, timer: Timer, _number: u64, io: &mut Io<'_, '_>) {
        match (timer, self.firmware) {
            (Timer::Sense, firmware) => {
                io.set(Timer::Sense, self.settings.every.unwrap_or_default(), 0);
                if firmware != Firmware::Bricked {
                    self.sense(io);
                }
            }
            (Timer::Reconnect, _) => {
                self.is_waiting = false;
                self.upload(io);
            }
            (Timer::Install, Firmware::Installing) => {
                if io.chance(self.settings.bricked) {
                    self.boot(Firmware::Bricked, Some(Note::Bricked), io);
                } else {
                    self.boot(Firmware::Updated, Some(Note::Updated), io);
                }
            }
            (Timer::Watchdog, _) => {
                self.boot(Firmware::RolledBack, Some(Note::RolledBack { by: "watchdog" }), io);
            }
            _ => {}
        }
    }

    fn load(&self, _calling: u64) -> Load {
        Load { queued: Some(self.buffer.len() as u64), ..Load::default() }
    }

    fn row(&self) -> Row {
        Row { queue: Some(self.buffer.len() as u64), state: self.dot().text, ..Row::default() }
    }
}
