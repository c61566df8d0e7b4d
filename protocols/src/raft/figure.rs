//! Raft as its paper draws it: the logs side by side, with the term and the command of each entry in its box.

use orrery_sim::figure::{Cell, Combine, Sketch, Slot, Tone};

use crate::shared::figure::{Facts, few, joined, or, stage, when, yes_no};
use crate::shared::kv::{Command, Operation};
use crate::shared::quorum::majority;

use super::administration::Request;
use super::message::{AppendEntries, AppendEntriesResponse, Outcome};
use super::{
    Configuration, Entry, Index, Message, Note, Payload, Record, Role, Round, Server, Term, Timer,
};

/// The most keys whose values get columns.
const KEYS: usize = 2;
/// The number of entries at the end of a log whose commands are drawn.
const COMMANDS: usize = 16;

pub(super) fn sketch(server: &Server) -> Sketch {
    let Server { log, current_term, commit_index, last_applied, .. } = server;
    let mut sketch = Sketch::new()
        .internal_fields(&["written", "forced"])
        .main_columns(main_columns(server))
        .badge("term", current_term.0)
        .column("term", Tone::Series(current_term.0).on(current_term.0))
        .column("voted for", vote(server))
        .column("commit", commit_index.0);
    // The first configuration needs no column.
    if log.base_index() < server.configuration_index() {
        sketch = sketch.column("voters", members(server.configuration()));
    }
    let values = server.state_machine.values();
    if values.len() <= KEYS {
        for (key, value) in values {
            sketch = sketch.column(key, value);
        }
    }
    let indices = log.base_index().0 + 1..log.last_index().0 + 1;
    if !indices.is_empty() {
        let last = indices.clone().rev().take(COMMANDS);
        let commands = last.clone().filter_map(|index| Some((index, command(server, index)?)));
        let kinds = last.filter_map(|index| Some((index, kind(log.get(Index(index))?))));
        sketch = sketch.details("box: term, command", commands).short_details(kinds);
    }
    with_role(sketch, server)
        .strip("log", indices, |index| {
            let entry = log.get(Index(index))?;
            let text = format!("{}{}", entry.term.0, when(entry.configuration().is_some(), "c"));
            let stage = stage(index, commit_index.0, last_applied.0);
            Some(Slot::new(text, Tone::Series(entry.term.0), stage))
        })
        .stretches(log.base_index().0 + 1, |index| {
            let term = log.get(Index(index))?.term.0;
            Some(Slot::new(term, Tone::Series(term), stage(index, commit_index.0, last_applied.0)))
        })
        .curve("committed", Combine::Highest, commit_index.0)
        .curve("leaders", Combine::Sum, server.is_leader())
}

/// During an election, the votes show how it splits, and the timers show who will stand next.
fn main_columns(server: &Server) -> &'static [&'static str] {
    let is_electing = match server.role {
        Role::Candidate { .. } | Role::PreCandidate { .. } => true,
        Role::Follower { leader: Some(_) } | Role::Leader(_) => false,
        Role::Follower { leader: None } => {
            // At the start, the first election is coming. A server that is absent or has not joined takes no part in it.
            let is_member = server.settings.is_live && !server.configuration().voters().is_empty();
            server.voted_for.is_some() || (server.current_term.0 == 0 && is_member)
        }
    };
    if is_electing { &["term", "voted for", "timer", "voters"] } else { &["term", "voters"] }
}

/// The command in a box. Given logs consist of no-ops, and a row of that word would hide their terms.
/// So only the first entry of a term is labelled as a no-op. All servers that have an entry agree on whether it is the first.
fn command(server: &Server, index: u64) -> Option<String> {
    let entry = server.log.get(Index(index))?;
    let is_no_op = matches!(entry.payload, Payload::Command(Command::NoOp));
    let begins_term = server.log.term_at(Index(index - 1)) != Some(entry.term);
    if is_no_op && !(server.settings.no_op && begins_term) {
        return None;
    }
    Some(match &entry.payload {
        Payload::Command(command) => command.boxed(),
        Payload::Configuration(_) => String::from("config"),
    })
}

/// What an entry is, in one word.
fn kind(entry: &Entry) -> &'static str {
    match &entry.payload {
        Payload::Configuration(_) => "config",
        Payload::Command(Command::NoOp) => "no-op",
        Payload::Command(Command::ExpireSession { .. }) => "expiry",
        Payload::Command(Command::Client(request)) => match *request.operation {
            Operation::Get { .. } => "read",
            _ => "write",
        },
    }
}

fn quorum(server: &Server) -> usize {
    majority(server.configuration().voters().len() as u32) as usize
}

/// Adds a candidate's votes, or what a leader knows of the other logs.
fn with_role(sketch: Sketch, server: &Server) -> Sketch {
    let voters = server.configuration().voters();
    match &server.role {
        Role::Candidate { votes_granted: votes } | Role::PreCandidate { would_vote: votes } => {
            sketch.votes(votes.len(), quorum(server))
        }
        Role::Leader(leader) => [("next", &leader.next_index), ("match", &leader.match_index)]
            .into_iter()
            .fold(sketch, |sketch, (name, indices)| {
                sketch
                    .pointers(name, voters.iter().filter_map(|&id| Some((id, indices.get(id)?.0))))
            }),
        Role::Follower { .. } => sketch,
    }
}

/// The server's vote. A candidate adds how many of all votes it has, as a report counts them.
fn vote(server: &Server) -> Cell {
    match &server.role {
        Role::Candidate { votes_granted: votes } | Role::PreCandidate { would_vote: votes } => {
            let count = match votes.len() {
                // Its own vote counts only when it is on disk.
                0 => String::new(),
                // A joint configuration needs two majorities.
                won if server.configuration().old_voters.is_some() => format!(" ({won})"),
                won => format!(" ({won} of {})", server.configuration().voters().len()),
            };
            Tone::Warning.on(or(server.voted_for, "-") + &count)
        }
        Role::Follower { .. } | Role::Leader(_) => Cell::or_dash(server.voted_for),
    }
}

pub(super) fn members(configuration: &Configuration) -> String {
    let old = configuration.old_voters.as_ref().map(|old| format!("{} and ", few(old.iter())));
    let learners =
        joined(configuration.learners().iter(), " ").map(|ids| format!(", learners {ids}"));
    format!("{}{}{}", or(old, ""), few(configuration.voters().iter()), or(learners, ""))
}

/// An entry by its index and term: `2 of t3`.
fn entry_at(index: Index, term: Term) -> String {
    format!("{} of {term}", index.0)
}

fn candidacy(term: Term, last_index: Index, last_term: Term) -> String {
    match last_index {
        Index(0) => format!("{term}, empty log"),
        _ => format!("{term}, last {}", entry_at(last_index, last_term)),
    }
}

/// An entry in a message: its term, and the operation or configuration in it.
fn carried(Entry { term, payload }: &Entry) -> String {
    match payload {
        Payload::Command(command) => {
            format!("{term}{}", or(command.operation().map(|id| format!(":{id}")), ""))
        }
        Payload::Configuration(configuration) => format!("{term}:({})", members(configuration)),
    }
}

/// Only reads and leases begin rounds.
fn of_round(round: Round) -> String {
    if round.0 == 0 { String::new() } else { format!(", {round}") }
}

fn append_entries(request: &AppendEntries) -> String {
    let AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, .. } = request;
    let terms = joined(entries.iter().map(carried), " ").unwrap_or_default();
    let previous = entry_at(*prev_log_index, *prev_log_term);
    format!(
        "{term}, [{terms}] after {previous}, commit {}{}",
        leader_commit.0,
        of_round(request.round)
    )
}

fn append_response(
    AppendEntriesResponse { term, outcome, round }: &AppendEntriesResponse,
) -> String {
    let round = of_round(*round);
    match outcome {
        Outcome::Matched(index) => format!("yes, {term}, has {}{round}", index.0),
        Outcome::Refused { retry_from, .. } => {
            format!("no, {term}, retry from {}{round}", retry_from.0)
        }
    }
}

/// What an entry holds, as labels and facts write it.
pub(super) fn content(payload: &Payload) -> String {
    match payload {
        Payload::Command(command) => command.words(),
        Payload::Configuration(configuration) => format!("voters {}", members(configuration)),
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::RequestVote(ask) => candidacy(ask.term, ask.last_log_index, ask.last_log_term),
            Self::RequestVoteResponse(reply) => {
                format!("{}, {}", yes_no(reply.vote_granted), reply.term)
            }
            Self::AppendEntries(request) => append_entries(request),
            Self::AppendEntriesResponse(reply) => append_response(reply),
            Self::InstallSnapshot(chunk) => format!(
                "{}, up to {}, offset {}{}",
                chunk.term,
                entry_at(chunk.last_included_index, chunk.last_included_term),
                chunk.offset,
                when(chunk.done, ", done")
            ),
            Self::InstallSnapshotResponse(reply) if reply.is_installed => {
                format!("{}, installed {}", reply.term, reply.last_included_index.0)
            }
            Self::InstallSnapshotResponse(reply) => {
                format!("{}, next offset {}", reply.term, reply.received)
            }
            Self::PreVote(ask) => candidacy(ask.term, ask.last_log_index, ask.last_log_term),
            Self::PreVoteResponse(reply) => {
                format!("{} to {}, in {}", yes_no(reply.would_vote), reply.asked_for, reply.term)
            }
            Self::TimeoutNow(order) => order.term.to_string(),
            Self::ReadIndex(ask) => format!("{}, for {}", ask.term, ask.read),
            Self::ReadIndexResponse(reply) => {
                format!("{} for {}, {}", reply.read_index.0, reply.read, reply.term)
            }
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Vote { term, voted_for } => format!("{term}, for {}", or(*voted_for, "nobody")),
            Self::Append { index, entry } => {
                format!("{}: {}", entry_at(*index, entry.term), content(&entry.payload))
            }
            Self::TruncateFrom { index } => index.0.to_string(),
            Self::Snapshot(snapshot) => format!(
                "up to {}",
                entry_at(snapshot.last_included_index, snapshot.last_included_term)
            ),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::BecameCandidate { term }
            | Self::BecamePreCandidate { term }
            | Self::SteppedDown { term }
            | Self::LostQuorum { term } => term.to_string(),
            Self::Voted { term, candidate } => format!("for {candidate} in {term}"),
            Self::Elected { term, votes } => format!("{term}, by {}", few(votes)),
            Self::Truncated { from } => format!("from {}", from.0),
            Self::Committed { index, term } => entry_at(*index, *term),
            Self::Applied { index, command, took_effect, .. } => {
                command.executed(index.0, *took_effect)
            }
            Self::Reconfiguring { index, configuration }
            | Self::Reconfigured { index, configuration } => {
                format!("to {}, at {}", members(configuration), index.0)
            }
            Self::Installed { index } => format!("up to {}", index.0),
            Self::TransferBegun { to } | Self::TransferAbandoned { to } => format!("to {to}"),
        }
    }
}

impl Facts for Request {
    fn facts(&self) -> String {
        match self {
            Self::AddServer { server }
            | Self::AddLearner { server }
            | Self::RemoveServer { server } => server.to_string(),
            Self::ChangeServers { servers } => format!("to {}", few(servers)),
            Self::TransferLeadership { to } => format!("to {to}"),
        }
    }
}
