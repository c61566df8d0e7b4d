//! The promises and acceptances that a scenario puts on the disks before the run. They are written as the figure shows them.

use orrery_sim::NodeId;

use crate::shared::kit::text_of_each;

use super::acceptor::Acceptor;
use super::registration::Parameters;
use super::{Ballot, Proposal, Record};

/// The journal of each node.
pub(super) fn records(
    parameters: &Parameters,
    nodes: u32,
    acceptors: &[NodeId],
) -> Result<Vec<Vec<Record>>, String> {
    let acceptances = text_of_each("accepted", parameters.accepted.as_deref(), nodes)?;
    let promises = text_of_each("promised", parameters.promised.as_deref(), nodes)?;
    let mut states = vec![];
    for id in NodeId::all(nodes) {
        let accepted = acceptances[id.index()].map(|text| proposal(text, nodes)).transpose()?;
        let promised = promises[id.index()].map(|text| ballot(text, nodes)).transpose()?;
        let implied = accepted.as_ref().map(|proposal| proposal.ballot);
        let promised = promised.or(implied);
        if promised < implied {
            return Err(format!(
                "`promised` of {id} is below the ballot that it has accepted: raise it, or write `-`"
            ));
        }
        if promised.is_some() && !acceptors.contains(&id) {
            return Err(format!(
                "{id} is no acceptor: write `-` for it in `promised` and `accepted`"
            ));
        }
        states.push(Acceptor { promised, accepted });
    }
    let proposals = || states.iter().filter_map(|state| state.accepted.as_ref());
    for one in proposals() {
        if let Some(other) = proposals().find(|other| other.ballot == one.ballot && *other != one) {
            return Err(format!(
                "`accepted` has `{}` and `{}` at the same ballot: a ballot has one value",
                one.value, other.value
            ));
        }
    }
    Ok(NodeId::all(nodes).map(|id| journal(id, &states)).collect())
}

fn journal(id: NodeId, states: &[Acceptor]) -> Vec<Record> {
    let own = &states[id.index()];
    // Its next ballot must be above those that it has used, and above its own promise.
    let promised = states.iter().filter_map(|state| state.promised);
    let accepted = states.iter().filter_map(|state| Some(state.accepted.as_ref()?.ballot));
    let used = promised.chain(accepted).filter(|ballot| ballot.proposer == id);
    let round = used.chain(own.promised).map(|ballot| ballot.round).max();

    let mut records = vec![Record::Joined];
    records.extend(round.map(|round| Record::Tried { ballot: Ballot { round, proposer: id } }));
    records.extend(own.accepted.clone().map(|proposal| Record::Accepted { proposal }));
    records.extend(own.promised.map(|ballot| Record::Promised { ballot }));
    records
}

fn ballot(text: &str, nodes: u32) -> Result<Ballot, String> {
    let ballot = text.split_once('.').and_then(|(round, proposer)| {
        Some(Ballot {
            round: round.parse::<u32>().ok().filter(|round| *round > 0)?.into(),
            proposer: NodeId::all(nodes).find(|id| id.to_string() == proposer)?,
        })
    });
    ballot.ok_or_else(|| {
        format!(
            "`{text}` is no ballot: write a round from 1 and one of n1 to n{nodes}, as in `2.n1`"
        )
    })
}

fn proposal(text: &str, nodes: u32) -> Result<Proposal, String> {
    let Some((value, number)) = text.rsplit_once(" at ") else {
        return Err(format!(
            "`accepted` has `{text}`: write a value and its ballot, as in `red at 1.n1`"
        ));
    };
    Ok(Proposal { ballot: ballot(number, nodes)?, value: value.trim_matches('"').into() })
}
