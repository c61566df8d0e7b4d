//! Edge computing: a server keeps a few requests, and sends the others to a larger part far away. If that call fails, the
//! server does the work itself, so a site works on without its uplink.

use serde::{Serialize, Serializer};

use orrery_sim::bug;

use super::bugs::NO_FALLBACK_WHILE_OPEN;
use super::keys::Keys;
use super::node::{Io, Job};
use super::wire::{Answer, Note, Status};

/// The tag of an offloaded job. No task has this number.
pub(super) const TAG: u64 = u64::MAX;

/// Shows [`TAG`] by its meaning.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
pub(super) fn serialize_tag<S: Serializer>(tag: &u64, serializer: S) -> Result<S::Ok, S::Error> {
    if *tag == TAG && serializer.is_human_readable() {
        return serializer.serialize_str("offloaded");
    }
    serializer.serialize_u64(*tag)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    /// A request that finds so many others at work or in the queue is offloaded.
    pub(super) keep: u64,
    pub(super) falls_back: bool,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>, workers: u64) -> Option<Self> {
        keys.depend("keep", "offload");
        keys.depend("fallback", "offload");
        keys.get("offload").map(|_| Self {
            keep: keys.limit("keep", 0).unwrap_or(workers),
            falls_back: keys.flag("fallback").unwrap_or(true),
        })
    }
}

/// The requests that a server has offloaded, and what became of them.
#[derive(Clone, Serialize)]
pub(super) struct Offload {
    #[serde(skip)]
    settings: Settings,
    pub(super) sent: u64,
    pub(super) away: u64,
    pub(super) answered: u64,
    pub(super) taken_back: u64,
}

impl Offload {
    pub(super) const fn new(settings: Settings) -> Self {
        Self { settings, sent: 0, away: 0, answered: 0, taken_back: 0 }
    }

    /// Offloads a job if the server holds enough others. Returns whether it did.
    pub(super) fn takes(&mut self, mut job: Job, held: u64, io: &mut Io<'_, '_>) -> bool {
        if held < self.settings.keep {
            io.measure(&job, false);
            return false;
        }
        (self.sent, self.away, job.tag) = (self.sent + 1, self.away + 1, TAG);
        io.note(Note::Offloaded { number: job.request.id.number });
        io.call_aside(job);
        true
    }

    /// Ends the call for a job. Returns whether the server must do the work itself.
    pub(super) fn gives_back(&mut self, job: &Job, answer: Answer, io: &mut Io<'_, '_>) -> bool {
        let has_failed = answer.status.is_transient();
        let mut falls_back = has_failed && self.settings.falls_back;
        bug!(io.ctx, NO_FALLBACK_WHILE_OPEN, falls_back &= answer.status != Status::Refused);
        self.away -= 1;
        self.answered += u64::from(!has_failed);
        io.measure(job, !has_failed);
        if falls_back {
            self.taken_back += 1;
            io.note(Note::FellBack { number: job.request.id.number });
        } else {
            io.reply(job, Answer { sojourn: io.now().since(job.arrived), ..answer });
        }
        falls_back
    }
}
