//! What must be true of one server's memory, of its journal, and of what it believes of others.

use orrery_sim::NodeId;

use crate::raft::{Entry, Index, Leadership, Note, Reads, Record, Role, Server, Term};
use crate::shared::assertion::requirements::{self, Check, RECENT, ensure, or_none};

type After<'a> = requirements::After<'a, Server>;

pub(super) fn state(after: &After<'_>) -> Check {
    if !is_due(after) {
        return Ok(());
    }
    let Server { log, current_term, commit_index, last_applied, voted_for, role, .. } = after.node;
    ensure!(
        "committed entries are applied",
        last_applied == commit_index,
        "has committed {commit_index:#} and applied {last_applied:#}"
    );
    ensure!(
        "no entry is of a future term",
        log.last_term() <= *current_term,
        "is in {current_term:#} with an entry of {:#}",
        log.last_term()
    );
    ensure!(
        "a candidate or leader has its own vote",
        *voted_for == Some(after.id) || !matches!(role, Role::Candidate { .. } | Role::Leader(_)),
        "has voted for {} in {current_term:#}",
        or_none(*voted_for)
    );
    if is_unusual(after) {
        snapshot(after)?;
        configurations(after)?;
    }
    let Role::Leader(leadership) = role else { return Ok(()) };
    for note in &after.step.notes {
        if let Note::Reconfiguring { index, .. } = note {
            change_is_new(after.node, *index)?;
        }
    }
    no_work_is_left(after, leadership)
}

/// Plain replication is checked at each index of a short log, and at some indexes of a long one.
fn is_due(after: &After<'_>) -> bool {
    const SHORT: u64 = 64;
    const SPACING: u64 = 8;
    let last = after.node.log.last_index().0;
    last <= SHORT || last.is_multiple_of(SPACING) || is_unusual(after)
}

/// Whether the event did more than replicate commands. The longer comparisons are made only then.
fn is_unusual(after: &After<'_>) -> bool {
    let (node, step) = (after.node, after.step);
    let is_usual = |note: &Note| match note {
        // A snapshot has just been taken if the log begins there.
        Note::Committed { index, .. } => node.log.base_index() < *index,
        _ => matches!(note, Note::Applied { .. }),
    };
    after.is_restart() || !step.notes.iter().all(is_usual)
}

fn snapshot(after: &After<'_>) -> Check {
    let Server { log, snapshot: Some(snapshot), state_machine, last_applied, .. } = after.node
    else {
        return Ok(());
    };
    let (index, term) = (snapshot.last_included_index, snapshot.last_included_term);
    ensure!(
        "the log begins where the snapshot ends",
        log.base_index() == index && log.holds(index, term),
        "has a snapshot up to {index:#} of {term:#}, and a log after {:#}",
        log.base_index()
    );
    ensure!(
        "a snapshot has the values and sessions of its index",
        index < *last_applied || *snapshot.state == *state_machine,
        "has {} at {last_applied:#}, and a snapshot with {}",
        state_machine.words_unlike(&snapshot.state),
        snapshot.state.words_unlike(state_machine)
    );
    Ok(())
}

fn configurations(after: &After<'_>) -> Check {
    let Server { log, snapshot, configurations, commit_index, .. } = after.node;
    let initial = &after.world.config(after.id).initial_configuration;
    let (base, first) =
        (log.base_index(), snapshot.as_ref().map_or(initial, |it| &it.configuration));
    ensure!(
        "a founding member always has a configuration",
        initial.is_empty() || !first.is_empty(),
        "began with {initial:?}, and has a snapshot without voters"
    );
    for (index, known) in configurations {
        let logged = log.get(*index).and_then(Entry::configuration).map(|it| &**it);
        let logged = if *index == base { Some(first) } else { logged };
        ensure!(
            "a server's configurations are those of its snapshot and log",
            logged == Some(known),
            "has the configuration {known:?} for {index:#}, where its log has {}",
            or_none(logged)
        );
    }
    for (entry, index) in log.slice(commit_index.next(), u32::MAX).zip(commit_index.next().0..) {
        let Some(logged) = entry.configuration() else { continue };
        ensure!(
            "a server knows each configuration in its log",
            after.node.configuration_at(Index(index)) == logged,
            "ignores {logged:?} at {:#}",
            Index(index)
        );
    }
    Ok(())
}

/// A leader has appended a configuration at `index`.
fn change_is_new(leader: &Server, index: Index) -> Check {
    let (old, new) = (leader.configuration_at(index.previous()), leader.configuration_at(index));
    let keeps_all =
        old.sessions.iter().all(|(client, last)| Some(last) <= new.sessions.get(client));
    ensure!(
        "an administrator's request takes effect once",
        keeps_all && (old.is_joint() || old.sessions != new.sessions),
        "changes {old:?} to {new:?} at {index:#}, and does not record exactly the new request"
    );
    Ok(())
}

/// Whatever waits at a leader waits for something that can still happen.
fn no_work_is_left(after: &After<'_>, leadership: &Leadership) -> Check {
    let Server { log, current_term, commit_index, .. } = after.node;
    let Leadership { match_index, unsynced, asked, parked, reads, changes, catch_up, .. } =
        leadership;
    let (configuration, last) = (after.node.configuration(), log.last_index());
    ensure!(
        "each waiting write has an uncommitted entry",
        commit_index.plus(asked.len()) <= last,
        "lets {} writes wait, with a log up to {last:#} that is committed up to {commit_index:#}",
        asked.len()
    );
    if *commit_index < last && unsynced.is_empty() && log.last_term() == *current_term {
        ensure!(
            "a leader commits its entries once a quorum has them",
            !configuration.is_quorum(|id| match_index.get(id) == Some(&last)),
            "has committed only {commit_index:#}, although a quorum has {last:#}"
        );
    }
    if !log.holds(*commit_index, *current_term) {
        ensure!(
            "reads wait for a committed entry of the leader's term",
            reads.is_empty(),
            "has begun a read in {current_term:#} at {commit_index:#}"
        );
        return Ok(());
    }
    ensure!(
        "reads begin once an entry of the leader's term is committed",
        parked.is_empty(),
        "has committed {commit_index:#} of {current_term:#}, and has not begun a read"
    );
    if after.node.configuration_index() <= *commit_index {
        ensure!(
            "a read waits only for other voters",
            reads.is_empty() || !configuration.is_quorum(|id| id == after.id),
            "is the only voter, and lets a read wait"
        );
        ensure!(
            "a membership change goes on once the last configuration is committed",
            catch_up.is_some() || (changes.is_empty() && !configuration.is_joint()),
            "stays in {configuration:?}, while {} requests wait",
            changes.len()
        );
    }
    Ok(())
}

pub(super) fn journal(after: &After<'_>) -> Check {
    let Server { log, current_term, voted_for, settings, last_heard, .. } = after.node;
    if !is_due(after) || !(after.is_sync() || is_unusual(after)) || !after.is_all_durable() {
        return Ok(());
    }
    let disk = after.disk(after.id);
    if disk.len() <= 2 * RECENT || is_unusual(after) {
        let (term, vote) = durable_vote(after, after.id);
        ensure!(
            "a restart restores the term and the vote",
            (term, vote) == (*current_term, *voted_for),
            "has voted for {} in {current_term:#}, and by its journal for {} in {term:#}",
            or_none(*voted_for),
            or_none(vote)
        );
    }
    ensure!(
        "a restarted server honours the lease that it may have granted",
        settings.reads != Reads::Lease
            || !after.is_restart()
            || disk.len() == 0
            || last_heard.is_some(),
        "would vote at once after its restart"
    );
    let last = log.last_index();
    for index in [last, last.next()].into_iter().filter(|index| Index(0) < *index) {
        let stored = durable_entry(after, after.id, index).map(|(_, term)| term);
        ensure!(
            "a restart restores the log",
            stored == log.term_at(index),
            "has {} as the term of {index:#}, and its journal has {}",
            or_none(log.term_at(index)),
            or_none(stored)
        );
    }
    Ok(())
}

fn durable_vote(after: &After<'_>, id: NodeId) -> (Term, Option<NodeId>) {
    let vote = after.disk(id).find_map(|record| match record {
        Record::Vote { term, voted_for } => Some((*term, *voted_for)),
        _ => None,
    });
    vote.unwrap_or_default()
}

/// The index and term of the entry at `wanted` on a disk, or those of the snapshot that covers it.
fn durable_entry(after: &After<'_>, id: NodeId, wanted: Index) -> Option<(Index, Term)> {
    let found = after.disk(id).find_map(|record| match record {
        Record::Append { index, entry } if *index <= wanted => Some(Some((*index, entry.term))),
        Record::TruncateFrom { index } if *index <= wanted => Some(None),
        Record::Snapshot(it) => Some(Some((it.last_included_index, it.last_included_term))),
        _ => None,
    });
    found.flatten().filter(|(index, _)| wanted <= *index)
}

pub(super) fn peers(after: &After<'_>) -> Check {
    if !is_due(after) {
        return Ok(());
    }
    for note in &after.step.notes {
        match note {
            Note::Elected { term, votes } => {
                for voter in votes {
                    let (stored, vote) = durable_vote(after, *voter);
                    ensure!(
                        "a counted vote is on the voter's disk",
                        *term < stored || (stored, vote) == (*term, Some(after.id)),
                        "counts {voter} in {term:#}, whose disk has a vote for {} in {stored:#}",
                        or_none(vote)
                    );
                }
            }
            Note::Installed { index } => same_configuration(after, *index)?,
            Note::Committed { .. } => progress(after)?,
            _ => {}
        }
    }
    Ok(())
}

fn same_configuration(after: &After<'_>, index: Index) -> Check {
    let own = after.node.configuration_at(index);
    for (id, other) in after.world.up() {
        let theirs = other.configuration_at(index);
        let knows = (other.log.base_index()..=other.commit_index).contains(&index);
        ensure!(
            "servers agree on the configuration at a committed index",
            !knows || own.is_empty() || theirs.is_empty() || own == theirs,
            "has {own:?} at {index:#}, and {id} has {theirs:?}"
        );
    }
    Ok(())
}

/// What a leader knows of each server's progress.
fn progress(after: &After<'_>) -> Check {
    let Server { log, current_term, role: Role::Leader(leadership), .. } = after.node else {
        return Ok(());
    };
    for id in NodeId::all(after.world.node_count()) {
        let round = leadership.acknowledged.get(id);
        ensure!(
            "an acknowledged round has begun",
            round <= Some(&leadership.round),
            "is in {:#}, and counts {} for {id}",
            leadership.round,
            or_none(round)
        );
        let Some(&matched) = leadership.match_index.get(id).filter(|it| Index(0) < **it) else {
            continue;
        };
        let has_it = durable_entry(after, id, matched)
            .is_some_and(|(index, term)| matched < index || log.covers(index, term));
        // A later leader may have replaced the entry.
        ensure!(
            "a server has the leader's log on its disk up to its match index",
            has_it || *current_term < durable_vote(after, id).0,
            "leads {current_term:#} with the match index {matched} for {id}, whose disk lacks that entry"
        );
    }
    Ok(())
}
