//! Sends an update to a fleet in growing waves, and halts when too many devices fail (Beyer et al., *Site Reliability
//! Engineering*, 2016, chapter 27). The update of a device is one write, whose key is the number of the device or of its group.
//!
//! If the fleet consists of [devices](super::device), a halt also recalls the update, even after the last wave. The rollout
//! keeps on disk how far it has gone and what it has decided, so that a restart neither forgets a device nor undoes a halt.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Duration, NodeId, bug};

use super::bugs::SILENCE_IS_HEALTHY;
use super::figure::Row;
use super::groups::Groups;
use super::keys::{self, Keys, MILLION};
use super::node::{Behaviour, Io, Job};
use super::policy::Policy;
use super::wire::{Answer, Message, Note, Record, Request, RequestId, Status, Timer};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    pub(super) devices: u64,
    /// The share of the fleet that is updated after each wave, in millionths.
    waves: Vec<u64>,
    /// In millionths of the updated devices.
    halt_above: u64,
    pause: Duration,
    /// Its call, if that goes to devices.
    pub(super) fleet: Option<Arc<Policy>>,
    pub(super) groups: Groups,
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
            fleet: None,
            groups: Groups::default(),
        }
    }

    pub(super) fn aim_at(&mut self, call: &Arc<Policy>, keys: &mut Keys<'_>) {
        let (name, count) = (&call.to.name, call.to.members);
        let text = format!("has more `devices` than `{name}`: write `devices = {count}`");
        keys.refuse(u64::from(count) < self.devices, &text);
        keys.refuse(call.timeout.is_none(), "has no `timeout` in `calls`: write one");
        self.fleet = Some(Arc::clone(call));
    }

    /// The devices that are updated after each wave.
    pub(super) fn sizes(&self) -> impl Iterator<Item = u64> {
        self.waves.iter().map(|share| (share * self.devices).div_ceil(MILLION))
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
    updated: u64,
    open: u64,
    failed: u64,
    #[serde(skip)]
    healthy: u64,
    is_halted: bool,
    /// The devices that it has ever sent the update to, also before a restart.
    #[serde(skip)]
    pub(super) reached: u64,
    /// The devices that have not confirmed the recall.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    recalling: BTreeSet<NodeId>,
}

impl Rollout {
    pub(super) fn new(
        settings: &Settings,
        first: u64,
        records: &mut dyn Iterator<Item = &Record>,
        io: &mut Io<'_, '_>,
    ) -> Self {
        let (mut reached, mut decided) = (0, None);
        for record in records {
            match *record {
                Record::Reached { devices } => reached = devices,
                Record::Decided { is_halted } => decided = Some(is_halted),
                _ => {}
            }
        }
        let (settings, recalling) = (settings.clone(), BTreeSet::new());
        let is_halted = decided == Some(true);
        let mut rollout = Self {
            settings,
            first,
            updated: 0,
            open: 0,
            failed: 0,
            healthy: 0,
            is_halted,
            reached,
            recalling,
        };
        match decided {
            Some(_) => rollout.conclude(io),
            None => _ = io.set(Timer::Wave, Duration::ZERO, 0),
        }
        rollout
    }

    fn conclude(&mut self, io: &mut Io<'_, '_>) {
        let Some(fleet) = &self.settings.fleet else { return };
        let settled = (!self.is_halted).then_some(Note::Settled { recalled: 0 });
        io.persist(Record::Decided { is_halted: self.is_halted }, settled);
        if self.is_halted {
            let nodes = self.settings.groups.nodes(self.reached);
            self.recalling = fleet.to.nodes().take(nodes as usize).collect();
            self.recall(io);
        }
    }

    /// Sends the recall, and repeats it after each `timeout` until all devices have confirmed it.
    fn recall(&self, io: &mut Io<'_, '_>) {
        let timeout = self.settings.fleet.as_ref().and_then(|fleet| fleet.timeout);
        if let Some(timeout) = timeout.filter(|_| !self.recalling.is_empty()) {
            self.recalling.iter().for_each(|device| io.ctx.send(*device, Message::Recall));
            io.set(Timer::Recall, timeout, 0);
        }
    }

    pub(super) fn on_reverted(&mut self, device: NodeId, io: &mut Io<'_, '_>) {
        if self.recalling.remove(&device) {
            io.note(Note::Recalled { device });
            if self.recalling.is_empty() {
                io.note(Note::Settled { recalled: self.reached });
            }
        }
    }
}

impl Behaviour for Rollout {
    fn on_alarm(&mut self, timer: Timer, _number: u64, io: &mut Io<'_, '_>) {
        if timer == Timer::Recall {
            return self.recall(io);
        }
        let Some(size) = self.settings.sizes().find(|size| self.updated < *size) else { return };
        self.open = size - self.updated;
        io.note(Note::Wave { devices: self.open, updated: self.updated, healthy: self.healthy });
        self.reached = self.reached.max(size);
        if self.settings.fleet.is_some() {
            io.persist(Record::Reached { devices: self.reached }, None);
        }
        let groups = &self.settings.groups;
        for key in groups.nodes(self.updated) + 1..=groups.nodes(size) {
            let id = RequestId { source: io.ctx.id(), number: self.first + key };
            io.call(Job::own(Request::new(id, key as u32, true), 0, io.now()));
        }
        self.updated = size;
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        io.reply(&job, answer);
        let devices = self.settings.groups.size(job.request.key - 1);
        let failed =
            if answer.status == Status::Ok { answer.failed_devices.into() } else { devices };
        self.failed += failed;
        bug!(io.ctx, SILENCE_IS_HEALTHY, {
            if matches!(answer.status, Status::Ok | Status::TimedOut) {
                self.failed -= failed;
            }
        });
        self.healthy += devices - failed;
        self.open -= devices;
        if self.open > 0 {
            return;
        }
        let Self { updated, failed, .. } = *self;
        let can_act = updated < self.settings.devices || self.settings.fleet.is_some();
        self.is_halted = can_act && self.settings.is_too_many(failed, updated);
        if self.is_halted {
            io.note(Note::Halted { updated, failed });
        }
        if self.is_halted || updated == self.settings.devices {
            io.note(Note::Finished { requests: updated, succeeded: self.healthy });
            self.conclude(io);
        } else {
            io.set(Timer::Wave, self.settings.pause, 0);
        }
    }

    fn row(&self) -> Row {
        let word = if self.is_halted { "halted at" } else { "sent" };
        let state = format!("{word} {}/{}", self.reached, self.settings.devices);
        Row { busy: self.open + self.recalling.len() as u64, state, ..Row::default() }
    }
}
