//! The main result of a run: how far the clocks were corrected, and how far they are apart at the end.

use orrery_sim::internal::{Results, of_count, rough, seconds};
use orrery_sim::registration::NoteEntry;
use orrery_sim::{Duration, SimTime, WorldRef};

use super::host::{Host, Note};
use super::{ClockSync, FIRST};

pub(super) fn describe(world: WorldRef<'_, Host>, notes: &[NoteEntry<ClockSync>]) -> Vec<String> {
    let mut results = Results::of::<ClockSync>(world, notes);
    let mut largest = Duration::ZERO;
    let mut last: Option<SimTime> = None;
    let mut partial_averages = 0;
    for entry in notes {
        match entry.note {
            Note::Adjusted { amount, .. } => {
                largest = largest.max(amount);
                last = Some(entry.time);
            }
            Note::Averaged { used, read } => partial_averages += usize::from(used < read),
        }
    }
    match last {
        Some(last) => results.add(format!(
            "clocks are corrected by up to {}, last at {}",
            rough(largest),
            seconds(last)
        )),
        None => results.add("no clock is corrected"),
    }
    if partial_averages > 0 {
        results.add(of_count(
            partial_averages,
            "[average leaves|averages leave] out a clock that is too far off",
        ));
    }
    if !world.config(FIRST).algorithm.has_server() {
        results.fill("at the end, the running clocks differ by at most <error>");
    } else if world.node(FIRST).is_some() {
        results.fill("at the end, the running clocks are within <error> of the server's");
    } else {
        results.add(format!("the server {FIRST} is down, so the clocks are on their own"));
    }
    results.fill("the algorithm's bound on that error is <bound>");
    results.finish()
}
