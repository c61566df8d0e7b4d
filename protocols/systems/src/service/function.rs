//! The instances of a serverless function. A request that finds no instance with room starts a new one, and an instance
//! is reclaimed a fixed time after its last request arrived (Shahrad et al., *Serverless in the wild*, 2020).

use serde::Serialize;

use orrery_sim::{Duration, Law, LocalTime};

use super::agenda::Alarm;
use super::keys::Keys;
use super::node::Io;
use super::slab::Slab;
use super::wire::{Note, Timer};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    startup: Law,
    keep_alive: Duration,
    /// The requests that one instance runs at the same time.
    concurrency: u64,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        keys.require("keep_alive", "\"10min\"");
        Self {
            startup: keys.law("startup").unwrap_or_default(),
            keep_alive: keys.duration("keep_alive").unwrap_or_default(),
            concurrency: keys.limit("concurrency", 1).unwrap_or(1),
        }
    }
}

#[derive(Clone, Serialize)]
struct Instance {
    ready: LocalTime,
    running: u64,
    expiry: Option<Alarm>,
}

/// Where a request runs, and how long it waits until that instance is ready.
#[derive(Default)]
pub(super) struct Placement {
    pub(super) instance: u64,
    pub(super) delay: Duration,
    pub(super) is_cold: bool,
}

#[derive(Clone, Serialize)]
pub(super) struct Instances {
    #[serde(skip)]
    settings: Settings,
    alive: Slab<Instance>,
    /// The instances with room, the most recently freed one last. Some of them may be reclaimed.
    free: Vec<u64>,
    started: u64,
}

impl Instances {
    pub(super) fn new(settings: &Settings) -> Self {
        Self { settings: settings.clone(), alive: Slab::new(0), free: vec![], started: 0 }
    }

    pub(super) fn place(&mut self, io: &mut Io<'_, '_>) -> Placement {
        let mut free = std::iter::from_fn(|| self.free.pop());
        let warm = free.find(|number| self.alive.get_mut(*number).is_some());
        let number = warm.unwrap_or_else(|| self.start(io));
        let Some(instance) = self.alive.get_mut(number) else { return Placement::default() };
        instance.running += 1;
        if instance.running < self.settings.concurrency {
            self.free.push(number);
        }
        io.cancel(instance.expiry);
        instance.expiry = Some(io.set(Timer::KeepAlive, self.settings.keep_alive, number));
        Placement {
            instance: number,
            delay: instance.ready.since(io.now()),
            is_cold: warm.is_none(),
        }
    }

    fn start(&mut self, io: &mut Io<'_, '_>) -> u64 {
        self.started += 1;
        io.note(Note::ColdStart { instances: self.alive.len() + 1 });
        let ready = io.now() + io.draw(&self.settings.startup);
        self.alive.insert(Instance { ready, running: 0, expiry: None })
    }

    pub(super) fn release(&mut self, number: u64) {
        let Some(instance) = self.alive.get_mut(number) else { return };
        if instance.running == self.settings.concurrency {
            self.free.push(number);
        }
        instance.running -= 1;
    }

    /// The instance takes no more requests. Those that it is running still end.
    pub(super) fn reclaim(&mut self, number: u64, io: &mut Io<'_, '_>) {
        self.alive.remove(number);
        io.note(Note::Reclaimed { instances: self.alive.len() });
    }

    pub(super) fn summary(&self) -> String {
        format!("{} warm, {} starts", self.alive.len(), self.started)
    }
}
