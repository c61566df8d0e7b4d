//! A node that runs `noraft`. The library has `Clone`, and hands out its writes, messages and timeouts as actions. Its log
//! has only the places of commands, so the node stores and sends the commands beside it.

use std::collections::BTreeMap;
use std::fmt;

use noraft::{
    Action, ClusterConfig, Log, LogEntries, LogEntry, LogIndex, LogPosition, Message,
    NodeGeneration, Role, Term,
};
use orrery_harness::property::ms;
use orrery_sim::foreign::Printed;
use orrery_sim::{
    Context, DurationRange, Kind, Labelled, Node, NodeId, OperationId, Protocol, Start,
};
use published::Outcome;
use published::consensus::{under_faults, without_faults};
use published::store::{Command, Executed, Operation, Output, Store};
use serde::Serialize;

#[test]
fn hunt_under_faults() {
    under_faults::<Server>(()).hunt(1_000_000);
}

#[test]
fn sweep_under_faults() {
    under_faults::<Server>(()).run(0..300);
}

#[test]
fn hunt_without_faults() {
    without_faults::<Server>(()).hunt(200_000);
}

#[test]
fn sweep_without_faults() {
    without_faults::<Server>(()).run(0..200);
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Noraft;

impl Protocol for Noraft {
    type Config = ();
    type Message = Printed<Packet>;
    type Timer = Timer;
    type Record = Record;
    type Note = Executed;
    type Operation = Operation;
    type Output = Output;
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Timer {
    Election,
    Heartbeat,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Record {
    /// The term, and the vote in it.
    Vote(u64, Option<u64>),
    /// The log after this many entries.
    Entries(usize, Vec<Entry>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Entry {
    Term(u64),
    Command(Command),
}

#[derive(Clone, Serialize)]
struct Server {
    #[serde(skip)]
    library: noraft::Node,
    /// A position has the same command in all logs.
    #[serde(skip)]
    commands: BTreeMap<LogPosition, Command>,
    /// The index of the last entry that the store has seen.
    applied: u64,
    store: Store,
}

impl Server {
    /// Does what the library wants after each call: saves, then sends, then answers.
    fn work(&mut self, ctx: &mut Context<'_, Noraft>) {
        let (mut messages, mut has_written) = (vec![], false);
        while let Some(action) = self.library.actions_mut().next() {
            let record = match action {
                Action::SaveCurrentTerm | Action::SaveVotedFor => {
                    let vote = self.library.voted_for().map(noraft::NodeId::get);
                    Record::Vote(self.library.current_term().get(), vote)
                }
                Action::AppendLogEntries(entries) => self.record(&entries),
                Action::SetElectionTimeout => {
                    self.set_timer(ctx);
                    continue;
                }
                Action::BroadcastMessage(message) => {
                    messages.extend(ctx.others().map(|to| (to, message.clone())));
                    continue;
                }
                Action::SendMessage(to, message) => {
                    messages.push((NodeId(to.get() as u32), message));
                    continue;
                }
                Action::InstallSnapshot(_) => panic!("no node has made a snapshot"),
            };
            ctx.append(record);
            has_written = true;
        }
        if has_written {
            ctx.sync();
        }
        for (to, message) in messages {
            ctx.send(to, self.packet(message));
        }
        while self.applied < self.library.commit_index().get() {
            self.applied += 1;
            let index = LogIndex::new(self.applied);
            let term = self
                .library
                .log()
                .entries()
                .get_term(index)
                .expect("the log has what is committed");
            if let Some(command) = self.commands.get(&LogPosition { term, index }) {
                self.store.execute(command, ctx);
            }
        }
    }

    fn set_timer(&self, ctx: &mut Context<'_, Noraft>) {
        if self.library.role().is_leader() {
            ctx.cancel_timer(Timer::Election);
            ctx.set_timer(Timer::Heartbeat, ms(75));
        } else {
            ctx.cancel_timer(Timer::Heartbeat);
            ctx.set_timer_between(Timer::Election, DurationRange::new(ms(250), ms(500)));
        }
    }

    fn record(&self, entries: &LogEntries) -> Record {
        let entry = |(position, entry)| match entry {
            LogEntry::Term(term) => Entry::Term(term.get()),
            LogEntry::Command => Entry::Command(self.commands[&position].clone()),
            LogEntry::ClusterConfig(_) => panic!("nobody reconfigures"),
        };
        let kept = entries.prev_position().index.get() as usize;
        Record::Entries(kept, entries.iter_with_positions().map(entry).collect())
    }

    fn packet(&self, message: Message) -> Printed<Packet> {
        let mut commands = vec![];
        if let Message::AppendEntriesCall { entries, .. } = &message {
            let command = |(position, _)| Some((position, self.commands.get(&position)?.clone()));
            commands.extend(entries.iter_with_positions().filter_map(command));
        }
        Printed::new(kind(&message), Packet { message, commands })
    }
}

impl Node for Server {
    type Protocol = Noraft;

    fn on_start(start: Start<'_, Noraft>, ctx: &mut Context<'_, Noraft>) -> Self {
        let (mut term, mut vote) = (Term::ZERO, None);
        let (mut log, mut commands) = (LogEntries::new(LogPosition::ZERO), BTreeMap::new());
        for record in start.journal.records() {
            match record {
                Record::Vote(number, given) => {
                    (term, vote) = (Term::new(*number), given.map(noraft::NodeId::new));
                }
                Record::Entries(kept, entries) => {
                    log.truncate(*kept);
                    for entry in entries {
                        match entry {
                            Entry::Term(term) => log.push(LogEntry::Term(Term::new(*term))),
                            Entry::Command(command) => {
                                log.push(LogEntry::Command);
                                commands.insert(log.last_position(), command.clone());
                            }
                        }
                    }
                }
            }
        }
        let name = |id: NodeId| noraft::NodeId::new(id.0.into());
        let mut cluster = ClusterConfig::new();
        cluster.voters.extend(NodeId::all(ctx.node_count()).map(name));
        let (generation, log) =
            (NodeGeneration::new(start.incarnation.into()), Log::new(cluster, log));
        let library = noraft::Node::restart(name(start.id), generation, term, vote, log);
        let mut server = Self { library, commands, applied: 0, store: Store::default() };
        server.work(ctx);
        server
    }

    fn on_message(&mut self, _: NodeId, packet: Printed<Packet>, ctx: &mut Context<'_, Noraft>) {
        let Packet { message, commands } = packet.into_inner();
        self.commands.extend(commands);
        self.library.handle_message(&message).must_succeed();
        self.work(ctx);
    }

    fn on_timer(&mut self, _: Timer, ctx: &mut Context<'_, Noraft>) {
        self.library.handle_election_timeout();
        self.work(ctx);
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Noraft>,
    ) {
        let Some(command) = self.store.ask(id, operation, ctx) else { return };
        // A node that knows of no leader lets the client wait.
        if self.library.voted_for().is_none() || self.library.role().is_candidate() {
            return;
        }
        let position = self.library.propose_command();
        if position.is_invalid() {
            return self.store.redirect(id, ctx);
        }
        self.commands.insert(position, command);
        self.work(ctx);
    }

    fn label(data: Labelled<'_, Noraft>) -> Option<String> {
        match data {
            Labelled::Message(packet) => Some(format!("{packet:?}")),
            Labelled::Note(note) => Some(note.label()),
            _ => None,
        }
    }

    fn role(&self) -> &'static str {
        match self.library.role() {
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        }
    }

    fn epoch(&self) -> u64 {
        self.library.current_term().get()
    }
}

/// A message of the library, with the commands of its entries.
#[derive(Clone)]
struct Packet {
    message: Message,
    commands: Vec<(LogPosition, Command)>,
}

const fn kind(message: &Message) -> Kind {
    match message {
        Message::RequestVoteCall { .. } => Kind { index: 0, name: "RequestVote" },
        Message::RequestVoteReply { .. } => Kind { index: 1, name: "Vote" },
        Message::AppendEntriesCall { .. } => Kind { index: 2, name: "AppendEntries" },
        Message::AppendEntriesReply { .. } => Kind { index: 3, name: "Appended" },
    }
}

/// Stories show this text. `5@t2` is entry 5, of term 2.
impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at =
            |position: LogPosition| format!("{}@t{}", position.index.get(), position.term.get());
        write!(f, "{} t{}", kind(&self.message).name, self.message.term().get())?;
        match &self.message {
            Message::RequestVoteCall { last_position, .. }
            | Message::AppendEntriesReply { last_position, .. } => {
                write!(f, ", last {}", at(*last_position))
            }
            Message::RequestVoteReply { vote_granted, .. } => write!(f, ", {vote_granted}"),
            Message::AppendEntriesCall { commit_index, entries, .. } => {
                let (after, last) = (at(entries.prev_position()), at(entries.last_position()));
                write!(f, ", after {after} up to {last}, commit {}", commit_index.get())
            }
        }
    }
}
