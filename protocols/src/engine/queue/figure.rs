//! The figure of a queue: the jobs that wait, and the job of each server.

use orrery_sim::figure::{Cell, Combine, Sketch, Slot, Stage, Tone};

use crate::shared::figure::Facts;

use super::{Dispatcher, Message, Note, Server, Station, Timer};

pub(super) fn sketch(station: &Station) -> Sketch {
    match station {
        Station::Dispatcher(Dispatcher { arrived, departed, waiting, .. }) => Sketch::new()
            .column("arrived", arrived)
            .column("done", departed)
            .strip("queue", 1..waiting.len() as u64 + 1, |place| {
                let job = waiting.get(place as usize - 1)?.number;
                Some(Slot::new(job, Tone::Series(job), Stage::Accepted))
            })
            .curve("waiting jobs", Combine::Sum, waiting.len()),
        Station::Server(Server { job, .. }) => Sketch::new()
            .column("serves", Cell::or_dash(job.map(|job| Tone::Series(job).on(job))))
            .curve("busy servers", Combine::Sum, job.is_some()),
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Serve { job } | Self::Done { job } => format!("job {job}"),
        }
    }
}

impl Facts for Timer {}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Drained { jobs } => format!("after job {jobs}"),
        }
    }
}
