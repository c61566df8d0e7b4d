//! Changes of membership and of the leader that an administrator requests.

use orrery_sim::{Ending, NodeId, OperationId};

use crate::raft::administration::Request;
use crate::raft::membership::ROUNDS;
use crate::raft::{Configuration, Message, Note, Role, Timer};
use crate::shared::conformance::{Check, Input, implies, require};
use crate::shared::kv::Administered;

use super::{Turn, current, is_settled, knows_commits, leadership, led, reconfigures};

pub(super) fn configuration_in_use(turn: &Turn<'_>) -> Check {
    let after = turn.after;
    if !turn.is_start() && turn.written.is_empty() {
        return Ok(());
    }
    let base = after.log.base_index();
    let entries = (base.0 + 1..).zip(after.log.slice(base.next(), u32::MAX));
    let logged = entries.filter_map(|(index, entry)| Some((index, entry.configuration()?)));
    let known = after.configurations.iter().skip(1).map(|(index, it)| (index.0, it));
    require(logged.eq(known), "a server knows the configurations of its log, and no others")?;
    let configuration = after.configuration();
    let (voters, learners) = (configuration.voters(), configuration.learners());
    let is_set = voters.is_sorted_by(|one, next| one < next);
    let are_apart = learners.iter().all(|learner| !voters.contains(learner));
    require(is_set && are_apart, "a server is one voter or one learner")?;
    implies(reconfigures(turn), !voters.is_empty(), "a configuration has a voter")
}

pub(super) fn changes(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let Some(leadership) = leadership(after) else { return Ok(()) };
    let configuration = after.configuration();
    if is_settled(after) && knows_commits(after) {
        require(configuration.is_voter(turn.id), "a removed leader steps down")?;
        require(!configuration.is_joint(), "a leader leaves a committed joint configuration")?;
        require(
            leadership.changes.is_empty() || leadership.catch_up.is_some(),
            "a leader begins the next change when the last one is committed",
        )?;
    }
    let is_retry =
        leadership.changes.front().is_some_and(|(id, _)| before.configuration().includes(*id));
    implies(
        reconfigures(turn) && !before.configuration().is_joint(),
        !is_retry,
        "a retry of a change needs no entry",
    )?;
    implies(
        reconfigures(turn),
        !configuration.has_same_servers(before.configuration()),
        "a change that is already in effect needs no entry",
    )
}

pub(super) fn catching_up(turn: &Turn<'_>) -> Check {
    let Some((old, new)) = led(turn) else { return Ok(()) };
    let (before, after) = (turn.before, turn.after);
    let members = before.configuration().members();
    let admits = after.configuration().voters().iter().any(|id| !members.contains(id));
    if let Some(next) = new.catch_up.as_ref().filter(|_| old.catch_up != new.catch_up) {
        let is_fresh = next.since == turn.now && before.log.last_index() <= next.until;
        require(is_fresh, "a round begins now, and covers the whole log")?;
        let is_same_change = old.catch_up.is_some() && old.changes.front() == new.changes.front();
        let last = old.catch_up.as_ref().filter(|_| is_same_change).map_or(0, |it| it.round);
        require(next.round == last + 1 && next.round <= ROUNDS, "there are at most ten rounds")?;
        let is_asked =
            |id: &NodeId| turn.sent_to(*id).next().is_some() || new.sending.contains_key(id);
        implies(last == 0, next.servers.iter().all(is_asked), "new servers get the log at once")?;
    }
    let Some(round) = &old.catch_up else {
        return require(!admits, "a new server catches up before it votes");
    };
    let (took, timeout) = (turn.now.since(round.since), after.settings.election_timeout);
    let is_complete = round.servers.iter().all(|id| Some(&round.until) <= new.match_index.get(*id));
    let limit = timeout.max.checked_mul_ratio(u64::from(ROUNDS), 1);
    let is_overdue = turn.fired(&Timer::Heartbeat) && limit.is_some_and(|limit| limit < took);
    let has_ended = new.catch_up.as_ref() != Some(round);
    let has_progress =
        round.servers.iter().any(|id| old.match_index.get(*id) < new.match_index.get(*id));
    let is_reported = current(turn).is_some_and(|(from, _)| round.servers.contains(&from));
    implies(
        is_overdue || (is_complete && has_progress),
        has_ended,
        "a complete or overdue round ends",
    )?;
    implies(has_ended, is_overdue || (is_complete && is_reported), "any other round continues")?;
    let is_fast = is_complete && took < timeout.min;
    implies(has_ended, reconfigures(turn) || !is_fast, "a server that keeps up is admitted")?;
    implies(admits, is_fast, "a server is admitted after a round within an election timeout")?;
    implies(
        old.changes.front().is_some_and(|(id, _)| turn.answer(*id) == Some(&Ending::Fail)),
        is_overdue || round.round == ROUNDS,
        "a leader gives up only after ten rounds, or a long silence",
    )
}

pub(super) fn transfer(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_armed = turn.timers.contains(&Timer::Transfer);
    require(is_armed == after.transfer.is_some(), "a timer limits a transfer, and nothing else")?;
    let orders = turn.sends(|message| matches!(message, Message::TimeoutNow(_)));
    let (Some(transfer), Some(leadership)) = (&after.transfer, leadership(after)) else {
        return Ok(());
    };
    let begins = turn.noted(|note| matches!(note, Note::TransferBegun { .. }));
    implies(
        begins,
        turn.sent_to(transfer.to).any(|message| matches!(message, Message::AppendEntries(_)))
            || leadership.sending.contains_key(&transfer.to),
        "a transfer begins by bringing the target up to date",
    )?;
    let has_all = leadership.match_index.get(transfer.to) == Some(&after.log.last_index());
    implies(
        begins || current(turn).is_some(),
        orders == (has_all && (begins || !turn.memory.has_ordered)),
        "the target is told once to stand, as soon as it has the whole log",
    )?;
    implies(
        matches!(turn.input, Input::Operation(_, Administered::Store(_))),
        before.log.last_index() == after.log.last_index(),
        "a leader appends no operation during a transfer",
    )
}

pub(super) fn answers(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    if let Some(transfer) = &before.transfer
        && let Some(ending) = turn.answer(transfer.id)
        && !matches!(ending, Ending::Elsewhere(_))
        && (before.configuration().is_voter(transfer.to) || after.transfer.is_none())
    {
        require(after.transfer.is_none(), "a transfer in progress has no result")?;
        let has_succeeded = after.role == Role::Follower { leader: Some(transfer.to) }
            && !turn.fired(&Timer::Transfer);
        let is_true = match ending {
            Ending::Ok(_) => has_succeeded,
            Ending::Unknown => !has_succeeded && turn.memory.has_ordered,
            _ => !has_succeeded && !turn.memory.has_ordered,
        };
        require(is_true, "a transfer succeeds if its target leads, and fails if it was not told")?;
    }
    let Some(leadership) = leadership(before) else { return Ok(()) };
    let committed = after.configuration_at(after.commit_index);
    for (place, (id, request)) in leadership.changes.iter().enumerate() {
        let is_done = matches!(turn.answer(*id), Some(Ending::Ok(_)));
        let holds = is_in_effect(request, committed);
        implies(
            is_done,
            holds || committed.includes(*id),
            "a change succeeds only if it is committed",
        )?;
        let settles = turn.noted(|note| matches!(note, Note::Reconfigured { .. }));
        let is_due = place == 0 && holds && settles && before.current_term == after.current_term;
        implies(is_due, is_done, "a change succeeds as soon as it is committed")?;
    }
    match turn.input {
        Input::Operation(id, Administered::Administrative(request)) => {
            new_request(turn, id, request)
        }
        _ => Ok(()),
    }
}

/// A leader's immediate answer.
fn new_request(turn: &Turn<'_>, id: OperationId, request: &Request) -> Check {
    let (before, answer) = (turn.before, turn.answer(id));
    let configuration = before.configuration();
    let exists = |id: &NodeId| NodeId::all(turn.nodes).any(|node| node == *id);
    let is_possible = match request {
        Request::AddServer { server } | Request::AddLearner { server } => exists(server),
        Request::RemoveServer { server } => **configuration.voters() != [*server],
        Request::ChangeServers { servers } => !servers.is_empty() && servers.iter().all(exists),
        Request::TransferLeadership { to } => {
            let is_free = before.transfer.as_ref().is_none_or(|transfer| transfer.id == id);
            configuration.is_voter(*to) && (is_free || *to == turn.id)
        }
    };
    let is_change = !matches!(request, Request::TransferLeadership { .. });
    implies(
        is_change && matches!(answer, Some(Ending::Ok(_))),
        is_in_effect(request, configuration) || configuration.includes(id),
        "a change succeeds at once only if it is in effect, or has taken effect before",
    )?;
    require(
        (answer == Some(&Ending::Fail)) != (is_possible || configuration.includes(id)),
        "a request fails at once if it is impossible, and only then",
    )
}

fn is_in_effect(request: &Request, configuration: &Configuration) -> bool {
    let voters = configuration.voters();
    let holds = match request {
        Request::AddServer { server } => voters.contains(server),
        Request::AddLearner { server } => configuration.members().contains(server),
        Request::RemoveServer { server } => !configuration.members().contains(server),
        Request::ChangeServers { servers } => {
            servers.iter().all(|id| voters.contains(id))
                && voters.iter().all(|id| servers.contains(id))
        }
        Request::TransferLeadership { .. } => false,
    };
    holds && !configuration.is_joint()
}
