//! The [conformance rules](crate::shared::conformance) of Paxos. Sections are those of *Paxos Made Simple*.

use orrery_sim::{Ending, Position};

use crate::shared::conformance::{
    self, Check, Conforming, Input, Rule, answers_clients, implies, require, rule, sends_to_others,
    syncs_when_needed,
};

use super::acceptor::Acceptor;
use super::proposer::Phase;
use super::{Ballot, Learning, Message, Note, Process, Record, Timer};

type Turn<'a> = conformance::Turn<'a, Process>;

/// What the rules remember of a process.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    /// The highest ballot that its acceptor has promised, or that a refusal has named.
    highest: Option<Ballot>,
}

impl Conforming for Process {
    type Memory = Memory;

    const RULES: &'static [Rule<Self>] = &[
        rule("Stable Storage", "Paxos Made Simple, §2.5", stable_storage),
        rule("No Needless Sync", "Paxos Made Simple, §2.5", syncs_when_needed),
        rule("Roles", "Paxos Made Simple, §2.1", roles),
        rule("No Message to Itself", "Paxos Made Simple, §2.5", sends_to_others),
        rule("Answering Proposers", "Paxos Made Simple, §2.2", acceptor),
        rule("Proposing", "Paxos Made Simple, §2.2 and §2.4", proposer),
        rule("Giving Way", "Paxos Made Simple, §2.2", giving_way),
        rule("Learning", "Paxos Made Simple, §2.3", learner),
        rule("Answering Clients", "Paxos Made Simple, §2.4", clients),
    ];

    fn remember(memory: &mut Memory, turn: &Turn<'_>) {
        memory.highest = memory.highest.max(heard(turn));
    }
}

/// The ballot of which the process heard in this turn.
fn heard(turn: &Turn<'_>) -> Option<Ballot> {
    let promised = turn.after.acceptor.as_ref().and_then(|acceptor| acceptor.promised);
    match turn.received()?.1 {
        Message::Nack { promised, .. } => Some(*promised),
        Message::Prepare { ballot } => Some(*ballot).filter(|it| Some(*it) == promised),
        Message::Accept { proposal } => Some(proposal.ballot).filter(|it| Some(*it) == promised),
        Message::Promise { .. } | Message::Accepted { .. } | Message::Learn { .. } => None,
    }
}

fn stable_storage(turn: &Turn<'_>) -> Check {
    for sent in &turn.sent {
        let is_binding = !matches!(sent.message, Message::Accept { .. } | Message::Learn { .. });
        implies(
            is_binding,
            sent.is_backed,
            "ballots and acceptances are durable before they are sent",
        )?;
    }
    let known = turn.before.acceptor.clone().filter(|_| !turn.is_start()).unwrap_or_default();
    for (record, written) in turn.appended() {
        let is_news = match record {
            Record::Joined => written.position == Position(1),
            Record::Tried { .. } => true,
            Record::Promised { ballot } => known.promised < Some(*ballot),
            Record::Accepted { proposal } => known.accepted.as_ref() != Some(proposal),
        };
        require(is_news, "each record changes what the process must remember")?;
        require(written.is_forced, "each record is synced before the next message")?;
    }
    let Some(acceptor) = &turn.after.acceptor else { return Ok(()) };
    let mut logged = Acceptor::default();
    for record in turn.journal {
        match record {
            Record::Joined | Record::Tried { .. } => {}
            Record::Promised { ballot } => logged.promised = logged.promised.max(Some(*ballot)),
            Record::Accepted { proposal } => {
                logged.promised = logged.promised.max(Some(proposal.ballot));
                logged.accepted = Some(proposal.clone());
            }
        }
    }
    require(*acceptor == logged, "an acceptor has promised and accepted what its journal says")
}

fn roles(turn: &Turn<'_>) -> Check {
    let (after, settings) = (turn.after, turn.config);
    let has_disk = !turn.journal.is_empty();
    let proposes = has_disk && settings.is_proposer;
    require(after.proposer.is_some() == proposes, "the proposers that have their disks propose")?;
    let accepts = has_disk && settings.acceptors.contains(&turn.id);
    require(after.acceptor.is_some() == accepts, "the acceptors that have their disks accept")?;
    let learns = proposes || settings.learners.contains(&turn.id);
    require(after.learner.is_some() == learns, "learners and proposers learn")
}

fn acceptor(turn: &Turn<'_>) -> Check {
    let (Some(acceptor), Some((from, message))) = (&turn.before.acceptor, turn.received()) else {
        return Ok(());
    };
    let ballot = match message {
        Message::Prepare { ballot } => *ballot,
        Message::Accept { proposal } => proposal.ballot,
        _ => return Ok(()),
    };
    let is_refused = Some(ballot) < acceptor.promised;
    require(
        turn.sends(|it| matches!(it, Message::Nack { .. })) == (is_refused && turn.config.nacks),
        "with `nacks`, an acceptor refuses exactly the ballots below its promise",
    )?;
    let tells_all =
        matches!(message, Message::Accept { .. }) && turn.config.learning == Learning::Everybody;
    let learners = turn.config.learners.iter().copied().filter(|_| tells_all);
    let told =
        turn.receivers(|it| matches!(it, Message::Promise { .. } | Message::Accepted { .. }));
    require(
        told == turn.others(learners.chain([from]).filter(|_| !is_refused)),
        "an acceptor answers any other ballot, and tells each listener once what it accepted",
    )
}

fn proposer(turn: &Turn<'_>) -> Check {
    let Some(proposer) = &turn.after.proposer else { return Ok(()) };
    let is_trying = !matches!(proposer.phase, Phase::Idle | Phase::Prepared { .. });
    let is_armed = turn.timers.contains(&Timer::Retry);
    require(is_armed == is_trying, "a proposer awaits a timeout while it tries, and only then")?;
    let old = turn.before.proposer.as_ref().map(|proposer| &proposer.phase);
    if let (
        Some(Phase::Preparing { ballot: current, promises, .. }),
        Some((from, Message::Promise { ballot, .. })),
    ) = (old, turn.received())
    {
        implies(
            current != ballot || promises.contains(&from),
            old == Some(&proposer.phase),
            "a promise counts once, and for its own ballot",
        )?;
    }
    let runs_ahead = turn.config.distinguished == Some(turn.id) && turn.after.learned().is_none();
    let has_reason = runs_ahead || !proposer.clients.is_empty();
    implies(has_reason, proposer.phase != Phase::Idle, "a proposer tries until a value is chosen")?;
    let tried = turn.appended().find_map(|(record, _)| match record {
        Record::Tried { ballot } => Some(*ballot),
        _ => None,
    });
    let Some(ballot) = tried else { return Ok(()) };
    require(has_reason, "a ballot is for a client, or the distinguished proposer's head start")?;
    require(turn.memory.highest < Some(ballot), "a new ballot is above all that were heard of")
}

fn giving_way(turn: &Turn<'_>) -> Check {
    let current = turn.after.proposer.as_ref().and_then(|proposer| proposer.phase.ballot());
    implies(
        current.is_some(),
        heard(turn) <= current,
        "a proposer abandons its ballot for a higher one",
    )?;
    let gives_way = turn.noted(|note| matches!(note, Note::GaveWay { .. }));
    implies(gives_way, turn.sets(&Timer::Retry), "a proposer that gives way backs off")
}

fn learner(turn: &Turn<'_>) -> Check {
    implies(
        turn.sends(|message| matches!(message, Message::Learn { .. })),
        turn.config.learning == Learning::Proposer,
        "learners that hear from the acceptors are not told again",
    )?;

    let (Some(learner), Some(learned)) = (&turn.after.learner, turn.after.learned()) else {
        return Ok(());
    };
    implies(
        turn.received().is_some() && turn.before.learned() != Some(learned),
        learner.votes.keys().all(|ballot| learned.ballot < *ballot),
        "a learner forgets the votes up to the ballot that it has learned",
    )
}

fn clients(turn: &Turn<'_>) -> Check {
    let proposer = turn.after.proposer.as_ref();
    let clients = proposer.map_or(&[][..], |proposer| &proposer.clients);
    answers_clients(turn, clients)?;
    let has_wish = proposer.is_some_and(|proposer| proposer.wish.is_some());
    require(has_wish != clients.is_empty(), "a proposer's own value is that of a waiting client")?;
    let Input::Operation(id, _) = turn.input else { return Ok(()) };
    let serves = proposer.is_some() && turn.config.distinguished.is_none_or(|only| only == turn.id);
    require(
        matches!(turn.answer(id), Some(Ending::Elsewhere(_))) != serves,
        "only the distinguished proposer serves clients, if there is one",
    )?;
    let remembers = serves && turn.config.remembers && turn.before.learned().is_some();
    require(
        matches!(turn.answer(id), Some(Ending::Ok(_))) == remembers,
        "a proposer answers without a ballot if it `remembers` the chosen value",
    )
}
