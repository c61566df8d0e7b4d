//! Two Rust types as the versions of one node.
//!
//! To the engine a version is a configuration, so the configuration selects the type.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};

use orrery_sim::election::ReportedRoles;
use orrery_sim::journal::{Change, Damaged, DiskError};
use orrery_sim::plan::Version;
use orrery_sim::random::Draw;
use orrery_sim::{
    Context, Effect, Labelled, Node, NodeId, OperationId, Position, Protocol, Sketch, Start,
};

use Versioned::{New, Old};

/// A node, a configuration or other data of the old or the new version.
///
/// As a node, it runs `A` or `B`, as its configuration says. Each reads the messages and records of the other from their JSON.
/// The run fails if it cannot. Both have the same operations and outputs.
///
/// ```text
/// orrery::sweep::<Versioned<v1::Server, v2::Server>>(Versioned::Old(()))
///     .upgrade_to(Versioned::New(()))
///     .always("one leader", |w| w.up().filter(|n| n.either(v1::Server::leads, v2::Server::leads)).count() <= 1)
/// ```
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Versioned<A, B> {
    /// Of the old version.
    Old(A),
    /// Of the new version.
    New(B),
}

/// It reads a value with the tag `Old` or `New`. `Serialize` leaves that tag out, so that each version reads the data of the other.
impl<'de, A: Deserialize<'de>, B: Deserialize<'de>> Deserialize<'de> for Versioned<A, B> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        enum Tagged<A, B> {
            Old(A),
            New(B),
        }
        Ok(match Tagged::deserialize(deserializer)? {
            Tagged::Old(old) => Old(old),
            Tagged::New(new) => New(new),
        })
    }
}

impl<A, B> Versioned<A, B> {
    /// Calls the function for its version.
    pub fn either<'a, T>(
        &'a self,
        old: impl FnOnce(&'a A) -> T,
        new: impl FnOnce(&'a B) -> T,
    ) -> T {
        match self {
            Old(it) => old(it),
            New(it) => new(it),
        }
    }
}

impl<P: Protocol, Q: Protocol> Protocol for Versioned<P, Q> {
    type Config = Versioned<P::Config, Q::Config>;
    type Message = Versioned<P::Message, Q::Message>;
    type Timer = Versioned<P::Timer, Q::Timer>;
    type Record = Versioned<P::Record, Q::Record>;
    type Note = Versioned<P::Note, Q::Note>;
    type Operation = P::Operation;
    type Output = P::Output;
}

/// A handler unwinds with this if its version cannot read its input.
pub(crate) struct Unreadable {
    /// What the node cannot do, without its id.
    pub problem: String,
    pub data: String,
}

/// Reads a message or a record of the other version.
fn convert<T: DeserializeOwned>(data: &impl Serialize, what: &str, reader: Version) -> T {
    let fail = |error: serde_json::Error, data: String| -> ! {
        let (writer, place) =
            (reader.other(), format!(" at line {} column {}", error.line(), error.column()));
        let problem = format!(
            "runs the {reader} version, which cannot read a {what} of the {writer} version: {}",
            error.to_string().trim_end_matches(&place)
        );
        std::panic::resume_unwind(Box::new(Unreadable { problem, data }))
    };
    let text = serde_json::to_string(data).unwrap_or_else(|error| {
        fail(error, format!("the {what} has no JSON form: serialize its maps as lists of pairs"))
    });
    serde_json::from_str(&text).unwrap_or_else(|error| fail(error, format!("the {what} is {text}")))
}

impl<A: Serialize + DeserializeOwned, B: Serialize + DeserializeOwned> Versioned<A, B> {
    fn into_old(self, what: &str) -> A {
        if let Old(own) = self { own } else { convert(&self, what, Version::Old) }
    }

    fn into_new(self, what: &str) -> B {
        if let New(own) = self { own } else { convert(&self, what, Version::New) }
    }
}

/// Runs a handler of one version, and marks its effects with that version.
macro_rules! within {
    ($version:ident, $ctx:ident => $handler:expr) => {
        $ctx.nested(
            |$ctx| $handler,
            |effect| mapped(effect, $version, $version, $version, $version),
        )
    };
}

/// Calls a handler whose input is the same for both versions.
macro_rules! forward {
    ($self:ident.$handler:ident($($input:ident),*; $ctx:ident)) => {
        match $self {
            Old(node) => within!(Old, $ctx => node.$handler($($input,)* $ctx)),
            New(node) => within!(New, $ctx => node.$handler($($input,)* $ctx)),
        }
    };
}

fn mapped<P: Protocol, Q: Protocol<Output = P::Output>>(
    effect: Effect<P>,
    of_message: fn(P::Message) -> Q::Message,
    of_timer: fn(P::Timer) -> Q::Timer,
    of_record: fn(P::Record) -> Q::Record,
    of_note: fn(P::Note) -> Q::Note,
) -> Effect<Q> {
    match effect {
        Effect::Send { to, message } => Effect::Send { to, message: of_message(message) },
        Effect::SetTimer { timer, deadline } => {
            Effect::SetTimer { timer: of_timer(timer), deadline }
        }
        Effect::CancelTimer { timer } => Effect::CancelTimer { timer: of_timer(timer) },
        Effect::Write(change) => Effect::Write(match change {
            Change::Append(record) => Change::Append(of_record(record)),
            Change::Truncate(keep) => Change::Truncate(keep),
            Change::Checkpoint(all) => Change::Checkpoint(all.into_iter().map(of_record).collect()),
        }),
        Effect::Sync { in_background } => Effect::Sync { in_background },
        Effect::Note(note) => Effect::Note(of_note(note)),
        Effect::Complete { operation, ending } => Effect::Complete { operation, ending },
        Effect::Stop => Effect::Stop,
    }
}

type Ctx<'a, P, Q> = Context<'a, Versioned<P, Q>>;
type Config<P, Q> = <Versioned<P, Q> as Protocol>::Config;
type Message<P, Q> = <Versioned<P, Q> as Protocol>::Message;

impl<A, B, P, Q> Node for Versioned<A, B>
where
    A: Node<Protocol = P>,
    B: Node<Protocol = Q>,
    P: Protocol<Message: DeserializeOwned, Record: DeserializeOwned>,
    Q: Protocol<Operation = P::Operation, Output = P::Output>,
    Q::Message: DeserializeOwned,
    Q::Record: DeserializeOwned,
{
    type Protocol = Versioned<P, Q>;

    fn on_start(start: Start<'_, Versioned<P, Q>>, ctx: &mut Ctx<'_, P, Q>) -> Self {
        let Start { id, config, incarnation, journal } = start;
        match config {
            Old(config) => {
                let journal = &journal.converted(|record| record.clone().into_old("record"));
                let start = Start { id, config, incarnation, journal: journal.into() };
                Old(within!(Old, ctx => A::on_start(start, ctx)))
            }
            New(config) => {
                let journal = &journal.converted(|record| record.clone().into_new("record"));
                let start = Start { id, config, incarnation, journal: journal.into() };
                New(within!(New, ctx => B::on_start(start, ctx)))
            }
        }
    }

    fn on_message(&mut self, from: NodeId, sent: Message<P, Q>, ctx: &mut Ctx<'_, P, Q>) {
        match self {
            Old(node) => within!(Old, ctx => node.on_message(from, sent.into_old("message"), ctx)),
            New(node) => within!(New, ctx => node.on_message(from, sent.into_new("message"), ctx)),
        }
    }

    fn on_timer(&mut self, timer: Versioned<P::Timer, Q::Timer>, ctx: &mut Ctx<'_, P, Q>) {
        match (self, timer) {
            (Old(node), Old(timer)) => within!(Old, ctx => node.on_timer(timer, ctx)),
            (New(node), New(timer)) => within!(New, ctx => node.on_timer(timer, ctx)),
            _ => unreachable!("a restart clears all timers"),
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: P::Operation, ctx: &mut Ctx<'_, P, Q>) {
        forward!(self.on_operation(id, operation; ctx));
    }
    fn on_synced(&mut self, through: Position, ctx: &mut Ctx<'_, P, Q>) {
        forward!(self.on_synced(through; ctx));
    }
    fn on_sync_failed(&mut self, through: Position, error: DiskError, ctx: &mut Ctx<'_, P, Q>) {
        forward!(self.on_sync_failed(through, error; ctx));
    }
    fn on_connected(&mut self, peer: NodeId, ctx: &mut Ctx<'_, P, Q>) {
        forward!(self.on_connected(peer; ctx));
    }
    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Ctx<'_, P, Q>) {
        forward!(self.on_disconnected(peer; ctx));
    }

    fn forge(
        &self,
        to: NodeId,
        sent: &Message<P, Q>,
        draw: &mut Draw<'_>,
    ) -> Option<Message<P, Q>> {
        match (self, sent) {
            (Old(node), Old(sent)) => node.forge(to, sent, draw).map(Old),
            (New(node), New(sent)) => node.forge(to, sent, draw).map(New),
            _ => None,
        }
    }

    fn corrupt(
        config: &Config<P, Q>,
        sent: &Message<P, Q>,
        draw: &mut Draw<'_>,
    ) -> Option<Message<P, Q>> {
        match (config, sent) {
            (Old(config), Old(sent)) => A::corrupt(config, sent, draw).map(Old),
            (New(config), New(sent)) => B::corrupt(config, sent, draw).map(New),
            _ => None,
        }
    }

    fn is_datagram(config: &Config<P, Q>, sent: &Message<P, Q>) -> bool {
        match (config, sent) {
            (Old(config), Old(sent)) => A::is_datagram(config, sent),
            (New(config), New(sent)) => B::is_datagram(config, sent),
            _ => false,
        }
    }

    fn stream_of(config: &Config<P, Q>, sent: &Message<P, Q>) -> Option<u64> {
        match (config, sent) {
            (Old(config), Old(sent)) => A::stream_of(config, sent),
            (New(config), New(sent)) => B::stream_of(config, sent),
            _ => None,
        }
    }

    fn label(data: Labelled<'_, Versioned<P, Q>>) -> Option<String> {
        use Labelled::{Message, Note, Operation, Output, Record, Timer};
        match data {
            Message(it) => it.either(|it| A::label(Message(it)), |it| B::label(Message(it))),
            Timer(it) => it.either(|it| A::label(Timer(it)), |it| B::label(Timer(it))),
            Record(it) => it.either(|it| A::label(Record(it)), |it| B::label(Record(it))),
            Note(it) => it.either(|it| A::label(Note(it)), |it| B::label(Note(it))),
            Operation(it) => B::label(Operation(it)),
            Output(it) => B::label(Output(it)),
        }
    }

    fn recovers_from(config: &Config<P, Q>, damage: &[Damaged]) -> bool {
        config.either(|it| A::recovers_from(it, damage), |it| B::recovers_from(it, damage))
    }
    fn crash_message(&self) -> Option<Message<P, Q>> {
        self.either(|it| it.crash_message().map(Old), |it| it.crash_message().map(New))
    }
    fn keeps_unsynced_writes(&self) -> bool {
        self.either(A::keeps_unsynced_writes, B::keeps_unsynced_writes)
    }
    fn is_recovering(&self) -> bool {
        self.either(A::is_recovering, B::is_recovering)
    }
    fn role(&self) -> &'static str {
        self.either(A::role, B::role)
    }
    fn epoch(&self) -> u64 {
        self.either(A::epoch, B::epoch)
    }
    fn reported_roles(&self) -> Option<&ReportedRoles> {
        self.either(A::reported_roles, B::reported_roles)
    }
    fn sketch(&self) -> Option<Sketch> {
        self.either(A::sketch, B::sketch)
    }
    fn printed(&self) -> &str {
        self.either(A::printed, B::printed)
    }
    fn thread_waits(&self) -> Vec<String> {
        self.either(A::thread_waits, B::thread_waits)
    }
    fn crash_probe(&self) -> Option<&'static str> {
        self.either(A::crash_probe, B::crash_probe)
    }
    fn copies_by_replay(&self) -> bool {
        self.either(A::copies_by_replay, B::copies_by_replay)
    }
    fn replay_alone(&self) -> Option<(usize, String)> {
        self.either(A::replay_alone, B::replay_alone)
    }
}
