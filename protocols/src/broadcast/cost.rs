//! What a finished broadcast costs. A broadcast is *finished* when all running processes have delivered it, and none of them has a
//! message about it left to send.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::registration::{Measurements, NoteEntry};
use orrery_sim::{NodeId, SimTime, WorldRef};

use super::Broadcast;
use super::messages::{Id, Note};
use super::process::Process;
use crate::shared::kit::{counts_lost_until, kept_states, measurements};

struct Course {
    began: SimTime,
    last_delivery: SimTime,
    receivers: BTreeSet<NodeId>,
}

pub(super) fn measure(
    world: WorldRef<'_, Process>,
    notes: &[NoteEntry<Broadcast>],
) -> Measurements {
    let queued: BTreeSet<Id> =
        world.up().flat_map(|(_, process)| process.outbox.queue.broadcasts()).collect();
    let mut messages = world.counters().total().sent;
    let processes = kept_states(world);
    let lost_until = counts_lost_until(world);
    let mut is_known = true;
    let mut nanos = 0;
    let mut finished = 0;
    for (id, course) in courses(notes) {
        let has_reached_all = !course.receivers.is_empty()
            && world.up().all(|(node, _)| course.receivers.contains(&node));
        if has_reached_all && !queued.contains(&id) {
            finished += 1;
            nanos += course.last_delivery.since(course.began).as_nanos();
        } else {
            messages -= processes.values().filter_map(|it| it.outbox.sent.get(&id)).sum::<u64>();
            // A crash may have erased the count of a process that has sent messages about this broadcast.
            is_known &= lost_until.is_none_or(|until| until < course.began);
        }
    }
    measurements([
        (
            "messages_per_broadcast",
            if is_known { (messages * 1_000).checked_div(finished) } else { None },
        ),
        ("delivery_time", nanos.checked_div(finished)),
    ])
}

fn courses(notes: &[NoteEntry<Broadcast>]) -> BTreeMap<Id, Course> {
    let mut courses = BTreeMap::new();
    for entry in notes {
        let (Note::Broadcast { id } | Note::HeldBack { id } | Note::Delivered { id }) = entry.note;
        let course = courses.entry(id).or_insert_with(|| Course {
            began: entry.time,
            last_delivery: entry.time,
            receivers: BTreeSet::new(),
        });
        if matches!(entry.note, Note::Delivered { .. }) {
            course.last_delivery = entry.time;
            course.receivers.insert(entry.node);
        }
    }
    courses
}
