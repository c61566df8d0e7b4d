//! What must be true of one server's memory, of its journal, and of what primaries and the view service believe of others.

use orrery_sim::NodeId;

use crate::primary_backup::{Epoch, Index, Log, Note, Party, Record, Server, VIEW_SERVICE};
use crate::shared::assertion::requirements::{self, Check, ensure, or_none};

type After<'a> = requirements::After<'a, Party>;

pub(super) fn state(after: &After<'_>) -> Check {
    let Some(server) = after.node.server() else { return Ok(()) };
    let Server { epoch, log, committed, executed, view, .. } = server;
    ensure!(
        "committed entries are in the log and executed",
        executed == committed && *committed <= log.last(),
        "has committed {committed} and executed {executed}, with a log up to {}",
        log.last()
    );
    let Some(primary) = &server.primary else { return Ok(()) };
    ensure!(
        "a primary is that of its epoch's view",
        (view.epoch, view.primary) == (*epoch, after.id),
        "acts as the primary of {epoch}, and knows {} as that of {}",
        view.primary,
        view.epoch
    );
    ensure!(
        "a primary waits for all backups of its view",
        view.backups.iter().all(|id| primary.needed.contains(id)),
        "waits for {:?}, and its backups are {:?}",
        primary.needed,
        view.backups
    );
    if primary.is_serving() {
        ensure!(
            "a primary serves only after it has committed the log that it took over",
            primary.start <= *committed,
            "took over {} and has committed {committed}",
            primary.start
        );
    }
    Ok(())
}

pub(super) fn journal(after: &After<'_>) -> Check {
    let Some(Server { epoch, log, primary, .. }) = after.node.server() else { return Ok(()) };
    let begins = after.step.notes.iter().any(|note| matches!(note, Note::Serving { .. }));
    if begins || after.is_restart() {
        let stored = durable_epoch(after, after.id);
        ensure!(
            "a server serves and restarts in the epoch on its disk",
            stored == *epoch,
            "is in {epoch}, and its journal in {stored}"
        );
    }
    if let Some(primary) = primary {
        ensure!(
            "a primary counts its own copy once that is durable",
            has_durably(after, after.id, log, primary.own),
            "counts {}, which its disk lacks",
            primary.own
        );
    } else if after.is_all_durable() {
        for index in [log.last(), log.last().next()] {
            ensure!(
                "a restart restores the log",
                has_durably(after, after.id, log, index),
                "has {} as the epoch of {index}, unlike its journal",
                or_none(log.epoch_at(index))
            );
        }
    }
    Ok(())
}

/// The latest epoch on the disk of a server or of the view service. The first one needs no record.
fn durable_epoch(after: &After<'_>, id: NodeId) -> Epoch {
    let epoch = after.disk(id).find_map(|record| match record {
        Record::Entered { epoch } => Some(*epoch),
        Record::View(view) => Some(view.epoch),
        _ => None,
    });
    epoch.unwrap_or(Epoch(1))
}

/// Whether the disk of `id` has at `wanted` what `log` has there.
fn has_durably(after: &After<'_>, id: NodeId, log: &Log, wanted: Index) -> bool {
    let stored = |record: &Record| match record {
        Record::Append { index, entry } if *index == wanted => Some(Some(entry.epoch)),
        Record::Append { index, .. } | Record::TruncateFrom { index } if *index <= wanted => {
            Some(None)
        }
        _ => None,
    };
    wanted == Index(0) || after.disk(id).find_map(stored).flatten() == log.epoch_at(wanted)
}

pub(super) fn peers(after: &After<'_>) -> Check {
    for note in &after.step.notes {
        match note {
            Note::Entered { epoch } => {
                ensure!(
                    "an epoch in use is on the view service's disk",
                    *epoch <= durable_epoch(after, VIEW_SERVICE),
                    "enters {epoch}, which the view service would forget in a crash"
                );
            }
            Note::Serving { epoch, backups } => {
                for id in backups {
                    ensure!(
                        "all backups fence earlier primaries before a new one serves",
                        *epoch <= durable_epoch(after, *id),
                        "serves in {epoch}, which the disk of {id} lacks"
                    );
                }
            }
            Note::ViewChanged { primary, backups, .. } => {
                backups.iter().chain([primary]).try_for_each(|id| may_take_over(after, *id))?;
            }
            Note::Committed { .. } | Note::Vouched { .. } => progress(after)?,
            _ => {}
        }
    }
    Ok(())
}

fn may_take_over(after: &After<'_>, id: NodeId) -> Check {
    for Server { log, committed, .. } in after.world.up().filter_map(|(_, party)| party.server()) {
        ensure!(
            "each server of a view has all committed entries",
            has_durably(after, id, log, *committed),
            "puts {id} into a view, whose disk lacks {committed}"
        );
    }
    Ok(())
}

/// What a primary knows of the servers for which it waits.
fn progress(after: &After<'_>) -> Check {
    let Some(Server { epoch, log, committed, primary: Some(primary), .. }) = after.node.server()
    else {
        return Ok(());
    };
    for id in &primary.needed {
        let matched = primary.followers.get(id).and_then(|progress| progress.matched);
        let index = matched.unwrap_or_default().max(*committed);
        // A later primary may have replaced the entry.
        ensure!(
            "a backup has on its disk what is acknowledged or committed",
            has_durably(after, *id, log, index) || *epoch < durable_epoch(after, *id),
            "relies on {id} for {index}, whose disk lacks that entry"
        );
    }
    Ok(())
}
