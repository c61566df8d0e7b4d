//! ABD: a replicated register that is read and written by messages, and is available as long as a majority of its
//! replicas is.
//!
//! **Sources:** H. Attiya, A. Bar-Noy and D. Dolev, *Sharing Memory Robustly in Message-Passing Systems*, Journal of
//! the ACM 42(1), 1995, cited as "ABD": one writer. N. Lynch and A. Shvartsman, *Robust emulation of shared memory
//! using dynamic quorum-acknowledged broadcasts*, FTCS 1997, cited as "LS": many writers, by tags of a number and a
//! writer.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links. No clocks, no leader, no
//! failure detector: an operation ends as soon as a majority of the replicas answers.
//!
//! # The idea
//!
//! Every replica keeps a value and its *tag*. Each operation contacts all replicas and waits for a majority. Any two
//! majorities share a replica, so an operation learns of everything that an earlier one left with a majority:
//!
//! - A *write* chooses a tag that is higher than those of all earlier writes, and stores its value at a majority. A
//!   single writer only has to count its writes. If there are several writers, each first asks a majority for the
//!   highest tag.
//! - A *read* asks a majority and takes the value with the highest tag. Then it *writes that value back* to a majority.
//!   The write may still be in progress, and a later read must not return an older value ("readers must write").
//!
//! **Kept:** both phases, the write-back, tags, majorities. **Ours:** many keys, each an independent register; the
//! journal (in both papers a process that crashes stays down); phases are repeated to replicas that do not answer,
//! because our links lose messages; a process also sends to itself over the network, as "to all processors" says, so
//! that *n* replicas cost *n* messages whichever process asks. **Left out:** bounded labels (ABD, section 5), changing
//! quorums (LS, section 4), and the optimization that skips the second phase of a read if a majority agreed at once.
//!
#![doc = include_str!("details.md")]

mod figure;
mod invariants;
mod registration;
mod units;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};

use orrery_sim::{
    Context, Duration, Labelled, Node, NodeId, OperationId, Sketch, Start, bug, bugs, protocol,
};

use crate::shared::kv::{Operation, Output};
use crate::shared::quorum::majority;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Abd;

protocol!(Abd {
    Config = Settings,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The only node that writes (ABD). Other nodes redirect their clients to it. If absent, every node writes (LS).
    pub writer: Option<NodeId>,
    /// The number of nodes that keep a copy, from `n1` on; all if absent. The others only make requests.
    pub replicas: Option<u32>,
    /// The timeout for asking a replica again. It should exceed a round trip, or every request is sent twice.
    pub resend: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { writer: None, replicas: None, resend: Duration::from_millis(100) }
    }
}

/// The settings of a process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The only process that writes, if there is a single writer.
    pub writer: Option<NodeId>,
    /// The processes from `n1` to this one are replicas.
    pub replicas: u32,
    /// How long to wait before a silent replica is asked again.
    pub resend: Duration,
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// As a replica: the new copy of a register. It is durable before the replica acknowledges it.
    Stored {
        /// Which register.
        key: String,
        /// Tag and value.
        copy: Versioned,
    },
    /// As a writer: this number may be used in a tag. It is durable before that, because a writer that forgot it could
    /// give the same tag to two values.
    Issued {
        /// The number.
        number: u64,
    },
}

/// Orders the values of a register by number, then by writer (LS, section 3). No two writes of a register have the same
/// tag.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tag {
    /// The number of the write; 0 before the first one.
    pub number: u64,
    /// The writer; `None` before the first write.
    pub writer: Option<NodeId>,
}

impl fmt::Debug for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.writer {
            Some(writer) => f.pad(&format!("{}@{writer}", self.number)),
            None => f.pad(&self.number.to_string()),
        }
    }
}

impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl Serialize for Tag {
    /// The text `7@n2` in human-readable formats; the two parts in digests and for the size of a message.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(self)
        } else {
            (self.number, self.writer).serialize(serializer)
        }
    }
}

/// A replica's copy of one register.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Versioned {
    /// The tag of the value.
    pub tag: Tag,
    /// The value; `None` before the first write, and after a delete.
    pub value: Option<String>,
}

/// The messages in the order of an operation. A response names its operation, so that late responses can be recognized
/// (ABD, section 3).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// To all replicas, first phase: asks for their copy.
    Query {
        /// The operation.
        operation: OperationId,
        /// The key.
        key: String,
    },
    /// The response: the replica's copy, which is durable.
    Report {
        /// The operation of the question.
        operation: OperationId,
        /// What the replica has.
        copy: Versioned,
    },
    /// To all replicas, second phase: asks them to store this copy unless they have a newer one.
    Store {
        /// The operation.
        operation: OperationId,
        /// The key.
        key: String,
        /// What to keep.
        copy: Versioned,
    },
    /// The response: this copy or a newer one is durable.
    Ack {
        /// The operation of the request.
        operation: OperationId,
        /// The tag that was to be kept.
        tag: Tag,
    },
}

/// The timers of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Some replicas have not answered and are asked again.
    Resend(OperationId),
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A process begins an operation.
    Began {
        /// The operation.
        operation: OperationId,
        /// The key.
        key: String,
    },
    /// A majority has answered the first phase.
    Queried {
        /// The operation.
        operation: OperationId,
        /// The highest tag that it reported.
        tag: Tag,
        /// Who answered.
        by: Vec<NodeId>,
    },
    /// A write has its tag.
    Tagged {
        /// Which write.
        operation: OperationId,
        /// The key.
        key: String,
        /// Its tag and value.
        copy: Versioned,
    },
    /// A replica stored a newer copy.
    Adopted {
        /// The key.
        key: String,
        /// Its tag and value.
        copy: Versioned,
    },
    /// A majority has a durable copy from the second phase, or a newer one.
    Propagated {
        /// The operation.
        operation: OperationId,
        /// The key.
        key: String,
        /// The tag of what it has.
        tag: Tag,
        /// Who answered.
        by: Vec<NodeId>,
    },
    /// The operation is complete, and the client gets its response.
    Completed {
        /// The operation.
        operation: OperationId,
        /// The key.
        key: String,
        /// The tag of the value that it read or wrote.
        tag: Tag,
        /// Whether it was a write.
        is_write: bool,
    },
}

/// What an operation does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Wish {
    Read,
    /// This value; `None` for a register without one.
    Write(Option<String>),
}

/// An operation in progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Open {
    key: String,
    wish: Wish,
    phase: Phase,
    /// The replicas that have answered in this phase.
    answered: BTreeSet<NodeId>,
}

/// The phase of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Phase {
    /// The first phase, with the copy of the highest tag reported so far.
    Query { best: Versioned },
    /// The second phase, with the copy that is being stored.
    Propagate { copy: Versioned },
}

/// A process. It carries out the operations of clients, and may also be a replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Process {
    /// As a replica: the copies of all registers that have been written.
    copies: BTreeMap<String, Versioned>,
    /// As a writer: the highest number that it has used in a tag.
    issued: u64,
    /// The operations that it carries out.
    open: BTreeMap<OperationId, Open>,
    /// The settings of the process.
    settings: Settings,
    /// Whether it is a replica.
    is_replica: bool,
}

impl Node for Process {
    type Protocol = Abd;

    fn on_start(start: Start<'_, Abd>, _ctx: &mut Context<'_, Abd>) -> Self {
        Self::recover(&start)
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Abd>) {
        match message {
            Message::Query { operation, key } => self.report(from, operation, &key, ctx),
            Message::Report { operation, copy } => self.on_report(from, operation, copy, ctx),
            Message::Store { operation, key, copy } => self.store(from, operation, key, copy, ctx),
            Message::Ack { operation, tag } => self.on_ack(from, operation, tag, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Abd>) {
        match timer {
            Timer::Resend(operation) => self.communicate(operation, ctx),
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Abd>) {
        match operation {
            Operation::Get { key } => self.read(id, key, ctx),
            Operation::Put { key, value } => self.write(id, key, Some(value), ctx),
            Operation::Delete { key } => self.write(id, key, None, ctx),
            // A register supports neither, because both require consensus (Herlihy 1991).
            Operation::Cas { .. } | Operation::Append { .. } => ctx.fail(id),
        }
    }

    fn role(&self) -> &'static str {
        if self.is_replica { "replica" } else { "client" }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, Abd>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

/// The process that carries out an operation.
impl Process {
    /// Restores the state from the journal. Operations in progress are lost, and their clients contact another process.
    fn recover(start: &Start<'_, Abd>) -> Self {
        let mut process = Self {
            copies: BTreeMap::new(),
            issued: 0,
            open: BTreeMap::new(),
            settings: start.config.clone(),
            is_replica: start.id.0 <= start.config.replicas,
        };
        for record in start.journal.records() {
            match record {
                Record::Stored { key, copy } => {
                    process.copies.insert(key.clone(), copy.clone());
                }
                Record::Issued { number } => process.issued = *number,
            }
        }
        process
    }

    /// `read` (ABD, figure 2; LS, section 3): query, then write back.
    fn read(&mut self, id: OperationId, key: String, ctx: &mut Context<'_, Abd>) {
        if !self.open.contains_key(&id) {
            self.query(id, key, Wish::Read, ctx);
        }
    }

    /// `write`. A single writer knows the highest tag, which is its own (ABD, figure 2). If there are several writers,
    /// each has to ask for it (LS, section 3).
    ///
    /// If an earlier attempt of a write may still be in progress somewhere, it is not started again. The two attempts
    /// would have different tags, so the register could take the value twice, with other writes in between. The outcome
    /// is unknown.
    fn write(
        &mut self,
        id: OperationId,
        key: String,
        value: Option<String>,
        ctx: &mut Context<'_, Abd>,
    ) {
        if self.open.contains_key(&id) {
            return;
        }
        let writer = self.settings.writer;
        if writer.is_some_and(|writer| writer != ctx.id()) {
            return ctx.redirect(id, writer);
        }
        if !ctx.is_first_attempt() {
            return ctx.give_up(id);
        }
        // A single writer knows the highest tag, because it has issued all of them.
        let mut knows_highest_tag = writer.is_some();
        bug!(ctx, WRITES_WITHOUT_QUERY, knows_highest_tag = true);
        if knows_highest_tag {
            ctx.note(Note::Began { operation: id, key: key.clone() });
            self.tag_and_propagate(id, key, value, Tag::default(), ctx);
        } else {
            self.query(id, key, Wish::Write(value), ctx);
        }
    }

    /// First phase: asks all replicas for their copies.
    fn query(&mut self, id: OperationId, key: String, wish: Wish, ctx: &mut Context<'_, Abd>) {
        ctx.note(Note::Began { operation: id, key: key.clone() });
        let phase = Phase::Query { best: Versioned::default() };
        self.open.insert(id, Open { key, wish, phase, answered: BTreeSet::new() });
        self.communicate(id, ctx);
    }

    /// A replica answered the first phase. The highest tag of a majority is at least that of every operation completed
    /// before, because the two majorities share a replica.
    fn on_report(
        &mut self,
        from: NodeId,
        id: OperationId,
        copy: Versioned,
        ctx: &mut Context<'_, Abd>,
    ) {
        let Some(open) = self.open.get_mut(&id) else { return };
        let Phase::Query { best } = &mut open.phase else { return };
        if best.tag < copy.tag {
            *best = copy;
        }
        open.answered.insert(from);
        if open.answered.len() < self.quorum() {
            return;
        }
        let Some(Open { key, wish, phase: Phase::Query { best }, answered }) =
            self.open.remove(&id)
        else {
            unreachable!("the operation is in its first phase")
        };
        let by = answered.into_iter().collect();
        ctx.note(Note::Queried { operation: id, tag: best.tag, by });
        match wish {
            Wish::Write(value) => self.tag_and_propagate(id, key, value, best.tag, ctx),
            // Write-back, because the value may come from a write that has not reached a majority.
            Wish::Read => {
                bug!(ctx, NO_WRITE_BACK, return Self::complete(id, key, &Wish::Read, best, ctx));
                self.propagate(id, key, Wish::Read, best, ctx);
            }
        }
    }

    /// A write gets a tag higher than `highest` and than all tags that this process has used.
    fn tag_and_propagate(
        &mut self,
        id: OperationId,
        key: String,
        value: Option<String>,
        highest: Tag,
        ctx: &mut Context<'_, Abd>,
    ) {
        self.issued = highest.number.max(self.issued) + 1;
        ctx.append(Record::Issued { number: self.issued });
        ctx.sync();
        let mut tag = Tag { number: self.issued, writer: Some(ctx.id()) };
        bug!(ctx, TAG_WITHOUT_WRITER, tag.writer = None);
        let copy = Versioned { tag, value: value.clone() };
        ctx.note(Note::Tagged { operation: id, key: key.clone(), copy: copy.clone() });
        self.propagate(id, key, Wish::Write(value), copy, ctx);
    }

    /// Second phase: sends the copy to all replicas.
    fn propagate(
        &mut self,
        id: OperationId,
        key: String,
        wish: Wish,
        copy: Versioned,
        ctx: &mut Context<'_, Abd>,
    ) {
        let phase = Phase::Propagate { copy };
        self.open.insert(id, Open { key, wish, phase, answered: BTreeSet::new() });
        self.communicate(id, ctx);
    }

    /// A replica answered the second phase.
    fn on_ack(&mut self, from: NodeId, id: OperationId, tag: Tag, ctx: &mut Context<'_, Abd>) {
        let Some(open) = self.open.get_mut(&id) else { return };
        let Phase::Propagate { copy } = &open.phase else { return };
        if copy.tag != tag {
            return; // For what this process had left before a crash, for the same operation.
        }
        open.answered.insert(from);
        if open.answered.len() < self.quorum() {
            return;
        }
        let Some(Open { key, wish, phase: Phase::Propagate { copy }, answered }) =
            self.open.remove(&id)
        else {
            unreachable!("the operation is in its second phase")
        };
        let by = answered.into_iter().collect();
        ctx.note(Note::Propagated { operation: id, key: key.clone(), tag, by });
        Self::complete(id, key, &wish, copy, ctx);
    }

    fn complete(
        id: OperationId,
        key: String,
        wish: &Wish,
        copy: Versioned,
        ctx: &mut Context<'_, Abd>,
    ) {
        let (output, is_write) = match wish {
            Wish::Read => (Output::Value(copy.value), false),
            Wish::Write(_) => (Output::Written, true),
        };
        ctx.cancel_timer(Timer::Resend(id));
        ctx.note(Note::Completed { operation: id, key, tag: copy.tag, is_write });
        ctx.complete(id, output);
    }

    /// `communicate` (ABD, section 3): sends the message of the current phase to all replicas that have not answered
    /// it, and repeats it after some time.
    fn communicate(&mut self, id: OperationId, ctx: &mut Context<'_, Abd>) {
        let Some(open) = self.open.get(&id) else { return };
        let key = || open.key.clone();
        let message = match &open.phase {
            Phase::Query { .. } => Message::Query { operation: id, key: key() },
            Phase::Propagate { copy } => {
                Message::Store { operation: id, key: key(), copy: copy.clone() }
            }
        };
        let silent = NodeId::all(self.settings.replicas).filter(|to| !open.answered.contains(to));
        for to in silent {
            ctx.send(to, message.clone());
        }
        ctx.set_timer(Timer::Resend(id), self.settings.resend);
    }

    /// The size of a majority of the replicas.
    const fn quorum(&self) -> usize {
        majority(self.settings.replicas) as usize
    }
}

/// As a replica.
impl Process {
    /// Reports its copy. The message waits until pending writes are synced, so the reported copy is durable.
    fn report(&self, to: NodeId, operation: OperationId, key: &str, ctx: &mut Context<'_, Abd>) {
        let copy = self.copies.get(key).cloned().unwrap_or_default();
        ctx.send(to, Message::Report { operation, copy });
    }

    /// Stores a newer copy, and acknowledges once it is durable.
    fn store(
        &mut self,
        to: NodeId,
        operation: OperationId,
        key: String,
        copy: Versioned,
        ctx: &mut Context<'_, Abd>,
    ) {
        let tag = copy.tag;
        let stored = self.copies.entry(key.clone()).or_default();
        if stored.tag < tag {
            stored.clone_from(&copy);
            ctx.append(Record::Stored { key: key.clone(), copy: copy.clone() });
            ctx.sync();
            ctx.note(Note::Adopted { key, copy });
        } else if tag < stored.tag {
            ctx.probe("store-overtaken");
        }
        ctx.send(to, Message::Ack { operation, tag });
    }
}

/// Accessors for monitors, tests and other tools.
impl Process {
    /// Its copy of the register `key`, as a replica.
    pub fn copy(&self, key: &str) -> Option<&Versioned> {
        self.copies.get(key)
    }

    /// Its copies of all registers that have been written, as a replica.
    pub const fn copies(&self) -> &BTreeMap<String, Versioned> {
        &self.copies
    }
}

use Q1 as NO_WRITE_BACK;
use Q2 as TAG_WITHOUT_WRITER;
use Q3 as WRITES_WITHOUT_QUERY;

bugs! {
    Q1: Easy, "a read returns what it found and does not write it back to a majority",
        breaks ["Order of Tags", "linearizability"]
        of "ABD, section 3: readers must write, or a later read may return an older value",
        found by ["replication/read-inversion", "replication/abd-chaos"];
    Q2: Easy, "a tag is a number without the writer's id, so two writes may share a tag",
        breaks ["One Value per Tag", "Order of Tags", "linearizability"]
        of "LS, section 3: tags are pairs, ordered lexicographically",
        found by ["replication/concurrent-writers", "replication/abd-chaos"];
    Q3: Easy, "one of several writers uses its own next number without querying the highest tag",
        breaks ["Order of Tags", "linearizability"] of "LS, section 3: a write begins with a query phase",
        found by ["replication/blind-write", "replication/abd-chaos"];
}
