//! The votes that a scenario puts on the disks before the run.

use orrery_sim::NodeId;

use crate::shared::kv::Command;

use super::{Config, Entry, Index, Record, Term};

/// The journal of server `id`, which has given this vote. Without a vote, the server writes its term and log itself.
pub(super) fn records(
    id: NodeId,
    vote: Option<&str>,
    configs: &[Config],
) -> Result<Vec<Record>, String> {
    let Some(vote) = vote else { return Ok(vec![]) };
    let nodes = configs.len() as u32;
    let Some(candidate) = NodeId::all(nodes).find(|node| node.to_string() == vote) else {
        return Err(format!(
            "`votes` has `{vote}`: write one of n1 to n{nodes}, or `-` for nobody"
        ));
    };
    let config = &configs[id.index()];
    let term = config.initial_term;
    if term == Term(0) {
        return Err(format!(
            "`votes` gives {id} a vote, but it has no term: set `terms` or `logs`"
        ));
    }
    if configs[candidate.index()].initial_term < term {
        return Err(format!(
            "`votes` says that {id} voted for {candidate} in term {}, which {candidate} has not reached: raise it in `terms`",
            term.0
        ));
    }
    let mut records = vec![Record::Vote { term, voted_for: Some(candidate) }];
    for (term, index) in config.initial_log.iter().zip(1..) {
        let entry = Entry::of_command(*term, Command::NoOp);
        records.push(Record::Append { index: Index(index), entry });
    }
    Ok(records)
}
