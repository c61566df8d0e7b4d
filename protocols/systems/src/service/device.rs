//! A device of a fleet. It keeps each reading on its disk until the upload is acknowledged (store and forward).
//!
//! It has two slots for firmware. An update goes into the spare slot, so a crash during the installation does no harm. If
//! the new firmware hangs, a watchdog boots the old slot. A recall by the [rollout](super::rollout) does the same.
//!
//! In a large fleet, a node stands for a [group](super::groups) of devices. They share its links, its disk and its timers. The
//! update hangs on each of them by its own chance.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::figure::{Cell, Tone};
use orrery_sim::{Duration, Law, LocalTime, NodeId, Probability, bug};

use super::bugs::{DELETES_READING_WHEN_SENT, ROLLBACK_NOT_DURABLE};
use super::compose::{Address, NODES_MAX};
use super::figure::Row;
use super::groups::Groups;
use super::keys::Keys;
use super::meter::Load;
use super::node::{Behaviour, Io, Job};
use super::tally::Tally;
use super::wire::{Answer, Message, Note, Record, Request, RequestId, Status, Timer, is_default};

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
    pub(super) groups: Groups,
    /// Whether one upload has a reading of each device of a node.
    pub(super) batches: bool,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        // Without a timeout, one lost message would hold back all later readings.
        keys.require("timeout", "\"5s\"");
        keys.count("max_nodes", 1..=NODES_MAX);
        Self {
            every: keys.period("every"),
            backlog: keys.count("backlog", 0..=1_000).unwrap_or(0),
            buffers: keys.flag("buffer").unwrap_or(true),
            reconnect: keys.period("reconnect").unwrap_or(Duration::from_secs(60)),
            install: keys.law("install").unwrap_or_default(),
            bricked: keys.chance("bricked").unwrap_or_default(),
            watchdog: keys.period("watchdog"),
            keeper: None,
            groups: Groups::default(),
            batches: keys.flag("batch").unwrap_or(false),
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

/// The devices of a node on which the update failed, if it succeeded on others. The [`Firmware`] is that of the others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Failed {
    devices: u32,
    /// Whether they still hang. Otherwise the watchdog has rolled them back.
    hang: bool,
}

impl Failed {
    fn hanging(self) -> u64 {
        if self.hang { self.devices.into() } else { 0 }
    }
}

/// What a node has on its disk. It has the readings, or batches of them, after `uploaded` up to `taken`.
#[derive(Default)]
pub(super) struct Flash {
    pub(super) devices: u64,
    pub(super) taken: u64,
    pub(super) uploaded: u64,
    firmware: Firmware,
    failed: Failed,
    /// The batches that lack the failed devices, because those hung.
    partial: Range<u64>,
}

impl Flash {
    pub(super) fn read(
        settings: &Settings,
        place: u32,
        records: &mut dyn Iterator<Item = &Record>,
    ) -> Self {
        let mut flash = Self { devices: settings.groups.size(place), ..Self::default() };
        for record in records {
            match *record {
                Record::Reading { number } => {
                    flash.taken = number;
                    if flash.failed.hang {
                        let first =
                            if flash.partial.is_empty() { number } else { flash.partial.start };
                        flash.partial = first..number + 1;
                    }
                }
                Record::Delivered { sequence } => flash.uploaded = sequence,
                Record::Slot { firmware, failed } => {
                    (flash.firmware, flash.failed) = (firmware, failed);
                }
                _ => {}
            }
        }
        flash
    }

    /// The readings in the batch with this number.
    pub(super) fn batch(&self, number: u64) -> u64 {
        self.devices
            - if self.partial.contains(&number) { u64::from(self.failed.devices) } else { 0 }
    }

    /// The devices that hang.
    pub(super) fn dead(&self) -> u64 {
        if self.firmware == Firmware::Bricked { self.devices } else { self.failed.hanging() }
    }

    /// The devices that have returned to their old firmware.
    pub(super) fn rolled_back(&self) -> u64 {
        let is_all = self.firmware == Firmware::RolledBack;
        let concerned = if is_all { self.devices } else { self.failed.devices.into() };
        concerned - self.failed.hanging()
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Device {
    #[serde(skip)]
    pub(super) settings: Arc<Settings>,
    pub(super) firmware: Firmware,
    #[serde(skip)]
    devices: u64,
    #[serde(skip_serializing_if = "is_default")]
    failed: Failed,
    /// The latest request for the update that it is installing.
    update: Option<Job>,
    pub(super) taken: u64,
    /// The readings without an acknowledgement, each with its time.
    pub(super) buffer: BTreeMap<u64, LocalTime>,
    /// Those of them that wait for their turn.
    #[serde(skip)]
    unsent: VecDeque<u64>,
    /// Whether it waits for the end of an upload, or for the time to repeat it.
    is_waiting: bool,
    /// Whether its last upload succeeded.
    is_online: Option<bool>,
    /// The successful uploads since the last failed one.
    #[serde(skip)]
    streak: u64,
    #[serde(skip)]
    pub(super) tally: Tally,
}

impl Device {
    pub(super) fn new(settings: &Arc<Settings>, flash: &Flash, io: &mut Io<'_, '_>) -> Self {
        let kept = (flash.uploaded + 1..=flash.taken).filter(|_| settings.buffers);
        let mut device = Self {
            settings: Arc::clone(settings),
            firmware: flash.firmware,
            devices: flash.devices,
            failed: flash.failed,
            update: None,
            taken: flash.taken,
            unsent: kept.clone().collect(),
            buffer: kept.map(|number| (number, io.now())).collect(),
            is_waiting: false,
            is_online: None,
            streak: 0,
            tally: Tally::default(),
        };
        if let Some(every) = settings.every {
            set_within(Timer::Sense, every, 0, io);
        }
        (flash.taken / device.senders()..settings.backlog).for_each(|_| device.sense(io));
        device.resume(io);
        device
    }

    /// The uploads that can be open at once: one for each device that runs, or one batch.
    fn senders(&self) -> u64 {
        if self.settings.batches { 1 } else { self.devices - self.failed.hanging() }
    }

    /// The readings in its buffer, for the figure. A batch counts for the devices that run.
    pub(super) fn buffered(&self) -> u64 {
        self.buffer.len() as u64 * (self.devices - self.failed.hanging()) / self.senders()
    }

    fn sense(&mut self, io: &mut Io<'_, '_>) {
        let numbers = self.taken + 1..=self.taken + self.senders();
        self.taken = *numbers.end();
        io.persist(Record::Reading { number: self.taken }, None);
        for number in numbers {
            self.buffer.insert(number, io.now());
            if self.settings.buffers {
                self.unsent.push_back(number);
            } else {
                send(number, io.now(), io);
            }
        }
        self.upload(io);
    }

    /// Sends the oldest readings. One upload at a time keeps those of a device in order.
    fn upload(&mut self, io: &mut Io<'_, '_>) {
        while self.firmware != Firmware::Bricked
            && ((self.buffer.len() - self.unsent.len()) as u64) < self.senders()
            && let Some(number) = self.unsent.pop_front()
        {
            bug!(io.ctx, DELETES_READING_WHEN_SENT, {
                io.persist(Record::Delivered { sequence: number }, None);
            });
            send(number, self.buffer[&number], io);
        }
        self.is_waiting = self.settings.buffers && self.unsent.len() < self.buffer.len();
    }

    fn boot(&mut self, firmware: Firmware, note: Option<Note>, io: &mut Io<'_, '_>) {
        self.firmware = firmware;
        io.persist(Record::Slot { firmware, failed: self.failed }, note);
        if let Some(job) = self.update.take() {
            self.on_request(job, io);
        }
        self.resume(io);
    }

    fn resume(&mut self, io: &mut Io<'_, '_>) {
        let hangs = self.firmware == Firmware::Bricked || self.failed.hang;
        if let Some(after) = self.settings.watchdog.filter(|_| hangs) {
            io.set(Timer::Watchdog, after, 0);
        }
        self.upload(io);
    }

    fn install(&mut self, io: &mut Io<'_, '_>) {
        let devices = (0..self.devices).filter(|_| io.chance(self.settings.bricked)).count() as u32;
        if u64::from(devices) == self.devices {
            return self.boot(Firmware::Bricked, Some(Note::Bricked), io);
        }
        self.failed = Failed { devices, hang: 0 < devices };
        let note = if self.failed.hang { Note::Bricked } else { Note::Updated };
        self.boot(Firmware::Updated, Some(note), io);
    }

    /// A device that has not seen the update remembers the recall too, because the update may still be on its way.
    pub(super) fn recall(&mut self, rollout: NodeId, io: &mut Io<'_, '_>) {
        bug!(io.ctx, ROLLBACK_NOT_DURABLE, {
            if self.firmware == Firmware::Updated {
                self.firmware = Firmware::RolledBack;
            }
        });
        match self.firmware {
            Firmware::Bricked => return,
            Firmware::Updated => {
                self.boot(Firmware::RolledBack, Some(Note::RolledBack { by: "recall" }), io);
            }
            Firmware::Old | Firmware::Installing => self.boot(Firmware::Spared, None, io),
            Firmware::RolledBack | Firmware::Spared => {}
        }
        if !self.failed.hang {
            io.ctx.send(rollout, Message::Reverted);
        }
    }

    /// Its dot in the figure. The two series are drawn as `I` and `R`.
    pub(super) fn dot(&self) -> Cell {
        match self.firmware {
            Firmware::Bricked => Tone::Bad.on("bricked"),
            _ if self.failed.hang => Tone::Bad.on("partly bricked"),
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
fn set_within(timer: Timer, longest: Duration, number: u64, io: &mut Io<'_, '_>) {
    let after = Duration::from_nanos(1 + io.ctx.below(longest.as_nanos()));
    io.set(timer, after, number);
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
            Firmware::Updated => {
                io.answer(
                    &job,
                    Answer { failed_devices: self.failed.devices, ..Answer::default() },
                );
            }
            Firmware::RolledBack | Firmware::Spared => io.answer(&job, Status::Failed.into()),
            Firmware::Bricked => {}
        }
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        let (number, is_ok) = (job.request.id.number, answer.status == Status::Ok);
        self.streak = if is_ok { self.streak + 1 } else { 0 };
        if self.is_online.replace(is_ok) != Some(is_ok) || is_ok && self.streak <= self.senders() {
            let buffered = self.buffer.len() as u64;
            io.note(if is_ok { Note::Online { buffered } } else { Note::Offline });
        }
        if self.settings.buffers && !is_ok {
            return set_within(Timer::Reconnect, self.settings.reconnect, number, io);
        }
        self.buffer.remove(&number);
        // The uploads of several devices can end out of order.
        let gapless = self.buffer.first_key_value().map_or(self.taken, |(oldest, _)| oldest - 1);
        let sequence = if self.settings.buffers { gapless } else { number };
        // This needs no sync. If a crash loses it, the reading is uploaded again.
        io.ctx.append(Record::Delivered { sequence });
        self.tally.add(&job, &answer, None, io.now());
        io.reply(&job, answer);
        self.upload(io);
    }

    fn on_alarm(&mut self, timer: Timer, number: u64, io: &mut Io<'_, '_>) {
        match (timer, self.firmware) {
            (Timer::Sense, firmware) => {
                io.set(Timer::Sense, self.settings.every.unwrap_or_default(), 0);
                if firmware != Firmware::Bricked {
                    self.sense(io);
                }
            }
            (Timer::Reconnect, _) => {
                self.unsent.push_front(number);
                self.upload(io);
            }
            (Timer::Install, Firmware::Installing) => self.install(io),
            (Timer::Watchdog, firmware) if firmware == Firmware::Bricked || self.failed.hang => {
                let firmware = if self.failed.hang { firmware } else { Firmware::RolledBack };
                self.failed.hang = false;
                self.boot(firmware, Some(Note::RolledBack { by: "watchdog" }), io);
            }
            _ => {}
        }
    }

    fn load(&self, _calling: u64) -> Load {
        Load { queued: Some(self.buffer.len() as u64), ..Load::default() }
    }

    fn row(&self) -> Row {
        Row { queue: Some(self.buffered()), state: self.dot().text, ..Row::default() }
    }
}
