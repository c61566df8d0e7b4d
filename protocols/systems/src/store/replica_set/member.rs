//! A member of a replica set: its documents, and the concerns of reads and writes.

use serde::Serialize;

use orrery_protocols::shared::figure::{self, Facts, stage};
use orrery_protocols::shared::kv::{Command, Operation, Reply, Request, Store};
use orrery_sim::figure::{Cell, Combine, Slot, Stage, Tone};
use orrery_sim::{Context, Labelled, Node, NodeId, OperationId, Sketch, Start, bug};

use crate::store::bugs::UNCONFIRMED_PRIMARY_READ;
use crate::store::oplog::invariants::Replica;
use crate::store::oplog::{self, Group, Message, OpTime, Timer};

use super::{Parameters, ReadConcern, ReplicaSet, WriteConcern};

type Ctx<'a> = Context<'a, ReplicaSet>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Note {
    /// The write concern of an entry is met.
    Acknowledged { id: OperationId, index: usize, members: usize },
    #[serde(untagged)]
    Group(oplog::Note),
}

/// A response that waits until this many members have an entry.
#[derive(Clone, Debug, Serialize)]
struct Waiting {
    id: OperationId,
    index: usize,
    members: usize,
    reply: Reply,
}

#[derive(Clone, Debug, Serialize)]
pub struct Member {
    #[serde(skip)]
    parameters: Parameters,
    group: Group<ReplicaSet>,
    /// The documents after the whole log. A member applies entries before they are committed.
    newest: Store,
    applied: OpTime,
    /// The documents at the commit point. A rollback starts from them.
    stable: Store,
    stable_index: usize,
    waiting: Vec<Waiting>,
}

impl Node for Member {
    type Protocol = ReplicaSet;

    fn on_start(start: Start<'_, ReplicaSet>, ctx: &mut Ctx<'_>) -> Self {
        let members = NodeId::all(ctx.node_count()).collect();
        let mut member = Self {
            parameters: start.config.clone(),
            group: Group::start(&start, members, start.config.heartbeat, ctx),
            newest: Store::default(),
            applied: OpTime::default(),
            stable: Store::default(),
            stable_index: 0,
            waiting: vec![],
        };
        member.group.is_chained = start.config.chained;
        member.advance(ctx);
        member
    }

    fn on_message(&mut self, from: NodeId, message: Message<Command>, ctx: &mut Ctx<'_>) {
        self.group.on_message(from, message, ctx);
        self.advance(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        self.group.on_timer(timer, ctx);
        self.advance(ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        match (&operation, self.group.is_primary()) {
            (Operation::Get { .. }, is_primary)
                if is_primary || self.parameters.secondary_reads =>
            {
                self.read(id, &operation, ctx);
            }
            (_, true) => self.write(id, operation, ctx),
            (_, false) => ctx.redirect(id, self.group.primary),
        }
        self.advance(ctx);
    }

    fn role(&self) -> &'static str {
        self.group.role()
    }

    fn epoch(&self) -> u64 {
        self.group.term
    }

    fn sketch(&self) -> Option<Sketch> {
        let Group { term, source, commit, ref log, .. } = self.group;
        let sketch = Sketch::new()
            .column("term", term)
            .column("pulls from", Cell::or_dash(source))
            .column("commit", commit)
            .strip("oplog", 1..log.len() as u64 + 1, |index| {
                let term = self.group.entry(index as usize)?.term;
                Some(Slot::new(term, Tone::Series(term), stage(index, commit as u64, 0)))
            })
            .legend(&[(Stage::Accepted, "written"), (Stage::Committed, "majority-committed")])
            .curve("replication lag", Combine::Spread, log.len());
        Some(sketch)
    }

    fn label(data: Labelled<'_, ReplicaSet>) -> Option<String> {
        figure::label(data)
    }
}

impl Member {
    /// A retry gets an entry of its own, which changes nothing. So it waits for the write concern like the first attempt.
    fn write(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        let command = Command::Client(Request::new(id, operation, ctx));
        let Some(reply) = self.newest.execute(&command).reply else { return };
        let members = match self.parameters.w {
            WriteConcern::Members(members) => members as usize,
            WriteConcern::Majority => self.group.majority(),
        };
        self.append(command, Waiting { id, index: self.applied.index + 1, members, reply }, ctx);
    }

    fn read(&mut self, id: OperationId, operation: &Operation, ctx: &mut Ctx<'_>) {
        match self.parameters.read_concern {
            ReadConcern::Majority => ctx.complete(id, self.stable.outcome(operation)),
            // If a majority stores a new entry in this term, no other primary had written before the read.
            ReadConcern::Linearizable => {
                bug!(
                    ctx,
                    UNCONFIRMED_PRIMARY_READ,
                    return ctx.complete(id, self.newest.outcome(operation))
                );
                let reply = Reply::Output(self.newest.outcome(operation));
                let (index, members) = (self.applied.index + 1, self.group.majority());
                self.append(Command::NoOp, Waiting { id, index, members, reply }, ctx);
            }
            ReadConcern::Local => ctx.complete(id, self.newest.outcome(operation)),
        }
    }

    /// Appends a command that `newest` already reflects.
    fn append(&mut self, command: Command, waiting: Waiting, ctx: &mut Ctx<'_>) {
        self.group.propose(command, ctx);
        self.applied = self.group.last();
        self.waiting.push(waiting);
    }

    /// Brings the documents up to date with the log, and answers the clients whose concern is met.
    fn advance(&mut self, ctx: &mut Ctx<'_>) {
        let group = &self.group;
        while self.stable_index < group.commit
            && let Some(entry) = group.entry(self.stable_index + 1)
        {
            self.stable.execute(&entry.command);
            self.stable_index += 1;
        }
        if !group.has(self.applied) {
            (self.newest, self.applied) = (self.stable.clone(), group.at(self.stable_index));
        }
        while let Some(entry) = group.entry(self.applied.index + 1) {
            self.newest.execute(&entry.command);
            self.applied = group.at(self.applied.index + 1);
        }
        let is_over =
            |it: &mut Waiting| !group.is_primary() || it.index <= group.held_by(it.members);
        for Waiting { id, index, members, reply } in self.waiting.extract_if(.., is_over) {
            if !group.is_primary() {
                ctx.hand_over(id, group.primary);
                continue;
            }
            if group.entry(index).is_some_and(|entry| entry.command != Command::NoOp) {
                ctx.note(Note::Acknowledged { id, index, members });
            }
            reply.tell(id, ctx);
        }
    }
}

impl Replica for Member {
    fn group(&self) -> &Group<ReplicaSet> {
        &self.group
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Acknowledged { id, index, members } => format!("{id} at {index}, w={members}"),
            Self::Group(note) => note.facts(),
        }
    }
}
