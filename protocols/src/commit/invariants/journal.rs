//! Journal Assertions: once its writes are durable, a node would lose nothing in a crash that others rely on.

use std::collections::BTreeMap;

use crate::commit::coordinator::Phase;
use crate::commit::{Acceptor, Coordinator, Outcome, Participant, Record, Site, State};
use crate::shared::assertion::{Turn, differs};

pub(super) fn check((): &mut (), turn: &Turn<'_, Site>) -> Option<String> {
    let site = turn.state_to_compare()?;
    (site.participant.as_ref().and_then(|it| of_participant(it, turn)))
        .or_else(|| of_coordinator(site.coordinator.as_ref()?, turn))
        .or_else(|| of_acceptor(site.acceptor.as_ref()?, turn))
}

/// The last record of a transaction gives its state. The balances are the sums of the committed postings.
fn of_participant(participant: &Participant, turn: &Turn<'_, Site>) -> Option<String> {
    let Participant { bank, prepared, finished, .. } = participant;
    let initial = turn.world.config(turn.id).balance;
    let mut sums: BTreeMap<_, _> = bank.balances().keys().map(|it| (*it, initial)).collect();
    let (mut in_doubt, mut outcomes) = (BTreeMap::new(), BTreeMap::new());
    for record in turn.disk(turn.id).rev() {
        match record {
            Record::Checkpoint { balances, finished } => {
                sums.clone_from(balances);
                outcomes = finished.iter().map(|(tx, it)| (tx, it.outcome)).collect();
            }
            Record::Prepared { branch, peers } => {
                in_doubt.insert(&branch.tx, (State::Uncertain, peers, &branch.postings));
            }
            Record::PreCommitted { tx } => {
                in_doubt.entry(tx).and_modify(|it| it.0 = State::Committable);
            }
            Record::Concluded { tx, outcome, .. } => {
                outcomes.insert(tx, *outcome);
                let committed = in_doubt.remove(tx).filter(|_| *outcome == Outcome::Commit);
                for posting in committed.into_iter().flat_map(|(.., postings)| postings) {
                    *sums.entry(posting.account).or_default() += posting.amount;
                }
            }
            _ => {}
        }
    }
    let prepared =
        prepared.iter().map(|(tx, it)| (tx, (it.state(), &it.peers, &it.branch.postings)));
    let finished = finished.iter().map(|(tx, it)| (tx, it.outcome));
    differs("the balance of account", bank.balances(), &sums)
        .or_else(|| differs("its part of", prepared, in_doubt))
        .or_else(|| differs("the outcome of", finished, outcomes))
}

/// A transaction without an end record is remembered with its decision, unless this would be presumed.
fn of_coordinator(coordinator: &Coordinator, turn: &Turn<'_, Site>) -> Option<String> {
    let form = Some(turn.world.config(turn.id).protocol).filter(|it| it.coordinator_decides())?;
    let mut needed = BTreeMap::new();
    for record in turn.disk(turn.id).rev() {
        match record {
            Record::Collecting { tx, .. } if !coordinator.is_undecided(*tx) => {
                needed.insert(tx, Outcome::Abort)
            }
            Record::Decided { tx, outcome, .. } if form.acks(*outcome) || form.keeps(*outcome) => {
                needed.insert(tx, *outcome)
            }
            Record::Decided { tx, .. } | Record::End { tx } => needed.remove(tx),
            _ => None,
        };
    }
    let telling = coordinator.open.iter().filter_map(|(tx, open)| match open.phase {
        Phase::Telling { outcome, .. } => Some((tx, outcome)),
        _ => None,
    });
    let known = coordinator.known.iter().map(|(tx, outcome)| (tx, *outcome));
    differs("the decision on", telling.chain(known).collect::<BTreeMap<_, _>>(), needed)
}

/// An acceptor keeps the promise and the values of each record, or those of a higher ballot.
fn of_acceptor(acceptor: &Acceptor, turn: &Turn<'_, Site>) -> Option<String> {
    turn.disk(turn.id).find_map(|record| {
        let Record::Accepted { tx, promised, accepted } = record else { return None };
        let is_kept = acceptor.instances.get(tx).is_some_and(|now| {
            let ballot = |voter| now.accepted.get(voter).map(|(ballot, _)| ballot);
            *promised <= now.promised && accepted.iter().all(|(id, it)| Some(&it.0) <= ballot(id))
        });
        (!is_kept).then(|| format!("has forgotten what it promised or accepted for {tx}"))
    })
}
