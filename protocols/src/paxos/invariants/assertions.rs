//! What must be true of one process's journal.

use crate::assertion::requirements::{After, Check, ensure, or_none};
use crate::paxos::process::{Process, Record};

pub(super) fn journal(after: &After<'_, Process>) -> Check {
    if !after.is_all_durable() {
        return Ok(());
    }
    let disk = after.disk(after.id);
    if let Some(proposer) = after.node.proposer() {
        let tried = disk.clone().find_map(|record| match record {
            Record::Tried { ballot } => Some(*ballot),
            _ => None,
        });
        ensure!(
            "a restart restores the last ballot that was tried",
            proposer.tried == tried,
            "has tried {}, and by its journal {}",
            or_none(proposer.tried),
            or_none(tried)
        );
    }
    let Some(acceptor) = after.node.acceptor() else { return Ok(()) };
    let promised = disk.clone().find_map(|record| match record {
        Record::Promised { ballot } => Some(*ballot),
        Record::Accepted { proposal } => Some(proposal.ballot),
        _ => None,
    });
    ensure!(
        "a restart restores the promise",
        acceptor.promised == promised,
        "has promised {}, and by its journal {}",
        or_none(acceptor.promised),
        or_none(promised)
    );
    let accepted = disk.clone().find_map(|record| match record {
        Record::Accepted { proposal } => Some(proposal),
        _ => None,
    });
    ensure!(
        "a restart restores the accepted proposal",
        acceptor.accepted.as_ref() == accepted,
        "has accepted {}, and by its journal {}",
        or_none(acceptor.accepted.as_ref()),
        or_none(accepted)
    );
    Ok(())
}
