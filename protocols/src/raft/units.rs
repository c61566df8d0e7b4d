//! The units in which a run of Raft is told: pre-votes, elections and entries.

use orrery_sim::units::{Fact, Key, Moment, Purpose, Scope, TakenStep, Topic, UnitKind, UnitStep};

use super::message::Outcome;
use super::{Message, Note, Payload, Record, Server};

pub(super) const UNITS: &[UnitKind] = &[
    UnitKind::new("pre-vote", "{owner}'s pre-vote", Purpose::Preparation, pre_vote)
        .or_else("[fails|fail]")
        .needs_quorum("votes", &["follower"]),
    UnitKind::new("election", "the election of {owner} for term {key}", Purpose::Leader, election)
        .or_else("[ends|end] without a winner")
        .needs_quorum("votes", &["follower", "pre-candidate"])
        .with_moments(ELECTION_MOMENTS),
    UnitKind::new("[entry|entries]", "{owner}'s entry {key}", Purpose::Log, entry)
        .with_key(|key| key.index.to_string())
        .decided_as("committed")
        .or_else("[is|are] never committed")
        .needs_quorum("acknowledgements", &["follower"])
        .with_moments(ENTRY_MOMENTS),
];

#[rustfmt::skip]
const ELECTION_MOMENTS: &[Moment] = &[
    Moment::new("candidate", "a server has become a candidate", "note BecameCandidate"),
    Moment::new("elected", "a candidate has won an election", "note Elected"),
    Moment::new("deposed", "a leader has stepped down for a higher term", "note SteppedDown where term < node.current_term"),
];

#[rustfmt::skip]
const ENTRY_MOMENTS: &[Moment] = &[
    Moment::new("appended", "a leader has appended an entry", r#"write append where payload = "Append" and node.role = "leader""#),
    Moment::new("committed", "the leader has committed an entry, and no follower knows it", "note Committed"),
];

static PRE_CANDIDATE: UnitStep = UnitStep::new("pre-candidate").opens().waits_for("votes");
static ENCOURAGED: UnitStep = UnitStep::new("encouraged").succeeds("");

fn pre_vote(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.note()? {
        Note::BecamePreCandidate { term } => {
            Some(PRE_CANDIDATE.of(Key::group(term.0).of(fact.node)))
        }
        Note::BecameCandidate { term } => Some(ENCOURAGED.of(Key::group(term.0).of(fact.node))),
        _ => None,
    }
}

static CANDIDATE: UnitStep = UnitStep::new("candidate")
    .says_in_detail("{who} [asks|ask] for votes in term {key}")
    .opens()
    .waits_for("votes");
static VOTED: UnitStep =
    UnitStep::new("voted").says_in_detail("{who} [votes|vote] for {text} in term {key}");
static ELECTED: UnitStep = UnitStep::new("elected")
    .says("{who} [wins|win] term {key} with the votes of {nodes}")
    .succeeds("[is|are] won by {winners}");
static DEPOSED: UnitStep = UnitStep::new("deposed")
    .says("{who} steps down: {message} carries term {text}")
    .counted_as("deposed by a higher term");
static RESIGNED: UnitStep = UnitStep::new("resigned")
    .says("{who} steps down: it has not heard from a majority")
    .counted_as("given up for lack of a majority");

fn election(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.note()? {
        Note::BecameCandidate { term } => Some(CANDIDATE.of(Key::group(term.0))),
        Note::Voted { term, candidate } if *candidate != fact.node => {
            Some(VOTED.of(Key::group(term.0)).text(candidate.to_string()))
        }
        Note::Elected { term, votes } => Some(ELECTED.of(Key::group(term.0)).nodes(votes)),
        Note::LostQuorum { term } => Some(RESIGNED.of(Key::group(term.0))),
        Note::SteppedDown { term } => {
            let heard = fact.state::<Server>()?.current_term;
            (heard > *term).then(|| DEPOSED.of(Key::group(term.0)).text(heard.0.to_string()))
        }
        _ => None,
    }
}

static APPENDED: UnitStep = UnitStep::new("appended")
    .says_in_detail("{who} appends {text} to its log, as entry {key}")
    .opens()
    .waits_for("a majority");
static COPIED: UnitStep =
    UnitStep::new("copied").says_in_detail("{who} [copies|copy] entry {key} from the leader");
static DELETED: UnitStep = UnitStep::new("deleted")
    .fails("[is|are] never committed, and later deleted")
    .applies_to(Scope::OwnFromIndex);
static COMMITTED: UnitStep = UnitStep::new("committed")
    .says_in_detail("{who} [commits|commit] entry {key}, because {text}")
    .succeeds("[is|are] committed");
static INSTALLED: UnitStep = UnitStep::new(UnitStep::LEARNED);

fn entry(fact: &Fact<'_>) -> Option<TakenStep> {
    let is_leader = fact.state().is_some_and(Server::is_leader);
    if let Some(Record::Append { index, entry }) = fact.appended() {
        let key = Key::group(entry.term.0).at(index.0);
        if !is_leader {
            return Some(COPIED.of(key));
        }
        let content = match &entry.payload {
            Payload::Command(command) => command.phrase(),
            Payload::Configuration(_) => String::from("a configuration"),
        };
        // Entries of two terms differ, even if their commands are the same.
        return Some(APPENDED.of(key).text(format!("{content} with term {}", entry.term.0)));
    }
    match fact.note()? {
        Note::Truncated { from } => Some(DELETED.of(Key::group(0).at(from.0))),
        // One commit can cover several entries. Each of them is applied at once.
        Note::Committed { index, term } | Note::Applied { index, term, .. } => {
            let reason =
                if is_leader { "it counts a majority of copies" } else { "the leader has done so" };
            Some(COMMITTED.of(Key::group(term.0).at(index.0)).text(reason))
        }
        Note::Installed { index } => Some(INSTALLED.of(Key::group(0).at(index.0))),
        _ => None,
    }
}

pub(super) fn topic(fact: &Fact<'_>) -> Option<Topic> {
    let term = |term: u64| Topic::of(Key::group(term));
    Some(match fact.sent()? {
        Message::RequestVote(request) => term(request.term.0),
        Message::RequestVoteResponse(response) if response.vote_granted => {
            term(response.term.0).answered()
        }
        // §5.2 and §5.4.1 are the two reasons to refuse a vote in the candidate's own term.
        Message::RequestVoteResponse(response) => match fact.state::<Server>()?.voted_for {
            Some(_) => term(response.term.0).refused("had already voted"),
            None => term(response.term.0).refused("had a more up-to-date log"),
        },
        Message::PreVote(request) => Topic::of(Key::group(request.term.0).of(fact.node)),
        Message::PreVoteResponse(response) if response.would_vote => return None,
        Message::PreVoteResponse(response) => term(response.term.0).refused("refused"),
        Message::AppendEntries(request) => {
            let last = request.prev_log_index.0 + request.entries.len() as u64;
            term(request.term.0).at(1..=last)
        }
        Message::AppendEntriesResponse(response) => match response.outcome {
            Outcome::Matched(index) => term(response.term.0).at(1..=index.0).answered(),
            Outcome::Refused { .. } => term(response.term.0).refused("lacked earlier entries"),
        },
        _ => return None,
    })
}
