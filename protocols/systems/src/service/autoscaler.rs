//! Chooses how many nodes of a part a caller uses, from the mean number of its open attempts. Knative's autoscaler
//! follows the same rule.

use serde::Serialize;

use orrery_sim::{Duration, LocalTime};

use super::agenda::Alarm;
use super::keys::{Keys, MILLION};
use super::node::Io;
use super::wire::{Note, Timer};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    min: u32,
    max: u32,
    /// The open attempts that each server should have, in millionths.
    target: u64,
    every: Duration,
    boot: Duration,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>, max: u32) -> Self {
        keys.require("target", "0.7");
        keys.require("every", "\"10s\"");
        Self {
            min: keys.count("min", 1..=max.into()).unwrap_or(1) as u32,
            max,
            target: keys.number("target", 1..=MILLION * MILLION).unwrap_or(MILLION),
            every: keys.period("every").unwrap_or_default(),
            boot: keys.duration("boot").unwrap_or_default(),
        }
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Autoscaler {
    #[serde(skip)]
    settings: Settings,
    pub(super) active: u32,
    pub(super) peak: u32,
    /// The servers that will be active when the booting ones are ready.
    pub(super) wanted: u32,
    boot: Option<Alarm>,
    open: u64,
    /// The integral of `open` over time since the last decision, up to `counted`. That is `None` while the autoscaler
    /// rests, so that a run without requests can end.
    #[serde(skip)]
    area: u128,
    counted: Option<LocalTime>,
}

impl Autoscaler {
    pub(super) const fn new(settings: Settings) -> Self {
        let min = settings.min;
        let (boot, counted) = (None, None);
        Self { settings, active: min, peak: min, wanted: min, boot, open: 0, area: 0, counted }
    }

    pub(super) fn occupy(&mut self, route: u64, io: &mut Io<'_, '_>) {
        if self.counted.is_none() {
            io.set(Timer::Scale, self.settings.every, route);
        }
        self.integrate(io.now());
        self.open += 1;
    }

    pub(super) fn release(&mut self, now: LocalTime) {
        self.integrate(now);
        self.open -= 1;
    }

    fn integrate(&mut self, now: LocalTime) {
        let time = now.since(self.counted.replace(now).unwrap_or(now));
        self.area += u128::from(self.open) * u128::from(time.as_nanos());
    }

    /// Adds all missing servers at once, and removes one at a time. It decides nothing while servers boot.
    pub(super) fn decide(&mut self, route: u64, io: &mut Io<'_, '_>) {
        let Settings { min, max, target, every, boot } = self.settings;
        self.integrate(io.now());
        let area = std::mem::take(&mut self.area) * u128::from(MILLION);
        let needed = area.div_ceil(u128::from(every.as_nanos()) * u128::from(target));
        let needed = needed.clamp(min.into(), max.into()) as u32;
        if self.boot.is_none() && self.active < needed {
            self.wanted = needed;
            self.boot = Some(io.set(Timer::Boot, boot, route));
        } else if self.boot.is_none() && needed < self.active {
            self.wanted = self.active - 1;
            self.activate(io);
        }
        if self.open == 0 && self.wanted == min {
            self.counted = None;
        } else {
            io.set(Timer::Scale, every, route);
        }
    }

    pub(super) fn on_boot(&mut self, io: &mut Io<'_, '_>) {
        self.boot = None;
        self.activate(io);
    }

    fn activate(&mut self, io: &mut Io<'_, '_>) {
        io.note(Note::Scaled { before: self.active, servers: self.wanted });
        self.active = self.wanted;
        self.peak = self.peak.max(self.active);
    }
}
