//! Peer Assertions: no crash of the queue or the store takes back what a worker was told.

use orrery_protocols::shared::assertion::Turn;

use super::nodes::{Member, Phase, Record, State, Worker};
use super::{QUEUE, STORE};

pub(super) fn check((): &mut (), turn: &Turn<'_, Member>) -> Option<String> {
    match turn.node? {
        Member::Worker(worker) => token(worker, turn).or_else(|| empty(turn)),
        Member::Queue(queue) if turn.is_restart() => {
            turn.disk(QUEUE).find_map(|record| match *record {
                Record::Leased(job, token) if queue.jobs[job].token < token => {
                    Some(format!("has forgotten token {token} of job {job}"))
                }
                Record::Done(job) if queue.jobs[job].state != State::Done => {
                    Some(format!("has forgotten that job {job} is done"))
                }
                _ => None,
            })
        }
        Member::Store(store) if turn.is_restart() => {
            turn.disk(STORE).find_map(|record| match *record {
                Record::Fence(job, token) if store.rows[job].fence < token => {
                    Some(format!("has forgotten fence {token} of job {job}"))
                }
                Record::Applied(job, token) if !store.rows[job].applied.contains(&token) => {
                    Some(format!("has forgotten the result of job {job}"))
                }
                _ => None,
            })
        }
        _ => None,
    }
}

/// A worker's token is on the queue's disk. Before it works, its fence is on the store's.
fn token(worker: &Worker, turn: &Turn<'_, Member>) -> Option<String> {
    let (job, token) = worker.lease?;
    let (id, record) = match worker.phase {
        Phase::Reading => (QUEUE, Record::Leased(job, token)),
        Phase::Working => (STORE, Record::Fence(job, token)),
        Phase::Idle | Phase::Writing => return None,
    };
    (turn.disk(id).all(|it| *it != record))
        .then(|| format!("relies on token {token} of job {job}, which the disk of {id} lacks"))
}

/// A worker stops polling only if the queue's disk has no job that needs another lease.
fn empty(turn: &Turn<'_, Member>) -> Option<String> {
    let parameters = turn.world.config(turn.sender_of("Empty")?);
    let mut is_open = vec![true; parameters.jobs as usize];
    for record in turn.disk(QUEUE) {
        match *record {
            Record::Done(job) => is_open[job] = false,
            Record::Leased(job, token) if parameters.attempts <= token => is_open[job] = false,
            _ => {}
        }
    }
    let job = is_open.iter().position(|is_open| *is_open)?;
    Some(format!("is told that the queue is empty, but job {job} is open on the queue's disk"))
}
