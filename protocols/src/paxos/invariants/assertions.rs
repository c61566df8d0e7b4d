//! What must be true of one process's journal.

use serde::Serialize;

use crate::paxos::ballot::{Ballot, Proposal};
use crate::paxos::figure::{number, quoted};
use crate::paxos::process::{Process, Record};
use crate::shared::assertion::requirements::{After, Check, ensure};
use crate::shared::figure::or;

/// What has been read of each journal. It follows from the disks, so it is no part of an explored state.
#[derive(Clone, Serialize)]
pub(super) struct Journals {
    #[serde(skip)]
    read: Vec<Latest>,
}

/// The last record of each kind, among the first `records` of a journal.
#[derive(Clone, Default)]
struct Latest {
    incarnation: u32,
    records: usize,
    tried: Option<Ballot>,
    promised: Option<Ballot>,
    accepted: Option<Proposal>,
}

impl Journals {
    pub(super) fn new(nodes: u32) -> Self {
        Self { read: vec![Latest::default(); nodes as usize] }
    }

    /// Reads the node's new records. After a restart or damage, it reads all again.
    fn latest(&mut self, after: &After<'_, Process>) -> &Latest {
        let latest = &mut self.read[after.id.index()];
        let incarnation = after.world.incarnation(after.id);
        let records = after.world.journal(after.id).records();
        if latest.incarnation != incarnation || records.len() < latest.records {
            *latest = Latest { incarnation, ..Latest::default() };
        }
        for record in records.range(latest.records..records.len()) {
            match record {
                Record::Joined => {}
                Record::Tried { ballot } => latest.tried = Some(*ballot),
                Record::Promised { ballot } => latest.promised = Some(*ballot),
                Record::Accepted { proposal } => {
                    latest.promised = Some(proposal.ballot);
                    latest.accepted = Some(proposal.clone());
                }
            }
        }
        latest.records = records.len();
        latest
    }
}

pub(super) fn journal(journals: &mut Journals, after: &After<'_, Process>) -> Check {
    if !after.is_notable() || !after.is_all_durable() {
        return Ok(());
    }
    let Latest { tried, promised, ref accepted, .. } = *journals.latest(after);
    if let Some(proposer) = after.node.proposer() {
        ensure!(
            "a restart restores the last ballot that was tried",
            proposer.tried == tried,
            "has tried {}, and by its journal {}",
            or(proposer.tried.map(number), "none"),
            or(tried.map(number), "none")
        );
    }
    let Some(acceptor) = after.node.acceptor() else { return Ok(()) };
    ensure!(
        "a restart restores the promise",
        acceptor.promised == promised,
        "has promised {}, and by its journal {}",
        or(acceptor.promised.map(number), "none"),
        or(promised.map(number), "none")
    );
    ensure!(
        "a restart restores the accepted proposal",
        acceptor.accepted == *accepted,
        "has accepted {}, and by its journal {}",
        or(acceptor.accepted.as_ref().map(quoted), "none"),
        or(accepted.as_ref().map(quoted), "none")
    );
    Ok(())
}
