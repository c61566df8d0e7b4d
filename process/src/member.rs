//! The protocol's types, and its two kinds of node: programs, and one node for all services.

use std::cmp::Ordering;
use std::fmt;
use std::sync::{Arc, Mutex, OnceLock};

use orrery_maelstrom::Services;
use orrery_run::protocol::host::OUTPUT;
use orrery_sim::{
    ClientId, Context, Duration, Labelled, Node, NodeId, OperationId, Protocol, Sketch, Start,
    Value,
};
use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};

use crate::body::{Body, Raw, Reply, intern};
use crate::conversation::Conversation;
use crate::figure;
use crate::judges::{Judges, ProgramNode};
use crate::names::Names;
use crate::node::ProcessNode;
use crate::program::Program;
use crate::wire::{ORRERY, Output};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lines;

impl Protocol for Lines {
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Raw;
    type Note = Body;
    type Operation = Body;
    type Output = Reply;
}

pub(crate) type Ctx<'a> = Context<'a, Lines>;

/// What all nodes of one run share.
pub(crate) struct Run {
    /// One for each node but that of the services. The nodes of a group share theirs.
    pub programs: Vec<Arc<Program>>,
    pub names: Names,
    pub judges: Judges,
    /// The `config` of `init`, for each node that runs the program.
    pub configs: Vec<Json>,
    /// One for each node that runs the program.
    pub conversations: Vec<Mutex<Conversation>>,
    /// After a run in real time: the longest that an event was overdue.
    pub lag: OnceLock<Duration>,
}

impl Run {
    pub(crate) fn is_real_time(&self) -> bool {
        self.programs.iter().any(|program| program.is_real_time())
    }
}

/// The configuration of a node. No two are equal, so that the explorer never treats nodes as interchangeable: it cannot
/// rename nodes inside of a process.
#[derive(Serialize)]
pub(crate) struct Config<R = Run> {
    pub number: u32,
    #[serde(skip)]
    pub run: Arc<R>,
}

impl<R> Clone for Config<R> {
    fn clone(&self) -> Self {
        Self { number: self.number, run: Arc::clone(&self.run) }
    }
}

impl<R> PartialEq for Config<R> {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl<R> Eq for Config<R> {}

impl<R> fmt::Debug for Config<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        NodeId(self.number).fmt(f)
    }
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Message {
    /// Between two programs.
    Peer(Body),
    /// To or from the service of this name. Under Maelstrom's rules, also from a program that writes in this name.
    Service(&'static str, Body),
    /// A request that a node passes on with its client as `src`.
    Forwarded(ClientId, Body),
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", Value::of(self))
    }
}

impl Serialize for Message {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Peer(body) => body.serialize(serializer),
            Self::Service(name, body) => body.serialize_with(Some(("service", name)), serializer),
            Self::Forwarded(client, body) => {
                body.serialize_with(Some(("src", &client.to_string())), serializer)
            }
        }
    }
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Timer {
    /// A timer that a program has set.
    Named(String),
    /// A program in real time has written something. The number is unique in the run.
    Output(u64, Arc<Output>),
}

impl Timer {
    fn key(&self) -> (&str, u64) {
        match self {
            Self::Named(name) => (name, 0),
            Self::Output(number, _) => (OUTPUT, *number),
        }
    }
}

impl Ord for Timer {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(&other.key())
    }
}

impl PartialOrd for Timer {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Debug for Timer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", Value::of(self))
    }
}

impl Serialize for Timer {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let kind = intern(self.key().0);
        match self {
            _ if !serializer.is_human_readable() => {
                serializer.serialize_newtype_variant("", 0, kind, &self.key())
            }
            Self::Named(_) => serializer.serialize_unit_variant("", 0, kind),
            Self::Output(_, output) => {
                serializer.serialize_newtype_variant("", 0, kind, &output.title())
            }
        }
    }
}

/// A node of the run.
#[derive(Clone, Serialize)]
#[serde(untagged)]
pub(crate) enum Member {
    Process(Box<ProcessNode>),
    Services(Box<Services>),
}

impl Member {
    pub(crate) fn process(&self) -> Option<&ProcessNode> {
        match self {
            Self::Process(node) => Some(node),
            Self::Services(_) => None,
        }
    }

    fn on_connection(&mut self, kind: &str, peer: NodeId, ctx: &mut Ctx<'_>) {
        let Self::Process(node) = self else { return };
        node.begin_event();
        let names = &node.run.names;
        if peer != names.services() && !node.program().is_real_time() {
            let body = json!({"type": kind, "peer": names.of(peer)});
            node.deliver(ORRERY, &body.to_string(), ctx);
        }
    }
}

impl ProgramNode for Member {
    fn record_bytes(record: &Raw) -> usize {
        record.0.len()
    }
}

impl Node for Member {
    type Protocol = Lines;

    fn on_start(start: Start<'_, Lines>, ctx: &mut Ctx<'_>) -> Self {
        if start.id == start.config.run.names.services() {
            return Self::Services(Box::default());
        }
        Self::Process(Box::new(ProcessNode::start(&start, ctx)))
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match (self, message) {
            (Self::Process(node), message) => node.on_message(from, &message, ctx),
            (Self::Services(services), Message::Service(name, request)) => {
                let reply = serve(services, name, from, &request, &mut |bound| ctx.below(bound));
                ctx.send(from, Message::Service(name, reply));
            }
            (Self::Services(_), _) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Self::Process(node) = self {
            node.on_timer(&timer, ctx);
        }
    }

    fn on_operation(&mut self, id: OperationId, request: Body, ctx: &mut Ctx<'_>) {
        match self {
            Self::Process(node) => node.on_request(id, &request, ctx),
            Self::Services(_) => ctx.redirect(id, None),
        }
    }

    fn on_synced(&mut self, through: orrery_sim::Position, _: &mut Ctx<'_>) {
        if let Self::Process(node) = self {
            node.begin_event();
            node.marks.previous_sync = std::mem::replace(&mut node.marks.sync, through);
        }
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Ctx<'_>) {
        self.on_connection("connected", peer, ctx);
    }

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Ctx<'_>) {
        self.on_connection("disconnected", peer, ctx);
    }

    fn role(&self) -> &'static str {
        self.process().map_or("services", |node| node.role)
    }

    fn epoch(&self) -> u64 {
        self.process().map_or(0, |node| node.epoch)
    }

    fn sketch(&self) -> Option<Sketch> {
        match self {
            // The default sketch asks a program for its state only when the figure is shown.
            Self::Process(node) => node.server.as_ref().map(|server| server.sketch(node.epoch)),
            Self::Services(services) => Some(figure::services(services)),
        }
    }

    fn label(data: Labelled<'_, Lines>) -> Option<String> {
        figure::label(data)
    }

    fn printed(&self) -> &str {
        self.process().map_or("", |node| &node.printed)
    }
}

/// The reply of a service to a request of the node `from`.
pub(crate) fn serve(
    services: &mut Services,
    name: &str,
    from: NodeId,
    request: &Body,
    below: &mut dyn FnMut(u64) -> u64,
) -> Body {
    let mut reply = services.handle(name, from.0, &request.content(), below);
    if let Some(id) = request.json().get("msg_id") {
        reply["in_reply_to"] = id.clone();
    }
    Body::of(reply)
}
