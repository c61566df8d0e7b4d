//! The state machine: values and sessions.
//!
//! **Source:** Ongaro, *Consensus: Bridging Theory and Practice*, 2014, section 6.3, for the
//! sessions: a client numbers its operations, the store keeps the number and output of the last one
//! that it executed for each client, and a retry that reaches the log twice takes effect once.
//!
//! *Ours:* a client has one operation open at a time, so one number and one output per client are enough. Its first
//! operation registers it, without a separate request. Of an expired session, the store only remembers the last number.
//! It then [refuses](Reply::Expired) retries, because they may belong to operations that took effect. The first attempt
//! of a later operation opens the next session.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use orrery_sim::{ClientId, Context, OperationId, Protocol};

use crate::migrate::{expired_pieces, serialize_expired};
use crate::shared::figure::Facts;

use super::{Command, Operation, Output, Request};

/// What the store remembers about a client: enough to recognize a retry of its last operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Session {
    /// The number of the last operation that was executed.
    number: u64,
    /// What that one gave.
    output: Output,
}

/// The store and its sessions. Equal sequences of commands lead to equal stores.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Store {
    values: BTreeMap<String, String>,
    sessions: BTreeMap<ClientId, Session>,
    /// The clients whose last session has expired, each with the number of its last operation.
    #[serde(serialize_with = "serialize_expired", skip_deserializing)]
    pub(crate) expired: BTreeMap<ClientId, u64>,
}

/// A piece of a store, as snapshots travel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Piece {
    /// A key and its value.
    Value {
        /// The key.
        key: String,
        /// Its value.
        value: String,
    },
    /// A client's session.
    Session {
        /// The client.
        client: ClientId,
        /// The number of the last operation that was executed in it.
        number: u64,
        /// What that one gave.
        output: Output,
    },
    /// A client whose last session has expired. The piece before it has that session's last number.
    Expired {
        /// The client.
        client: ClientId,
    },
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Reply {
    /// It was executed, now or before, and gave this.
    Output(Output),
    /// Its client has already continued with another operation, so nobody waits for this one.
    Superseded,
    /// Its client's session has expired, so it is unknown whether the request was executed.
    Expired,
}

impl Reply {
    /// Answers the client, if it is waiting.
    pub fn tell<P: Protocol<Output = Output>>(self, id: OperationId, ctx: &mut Context<'_, P>) {
        match self {
            Self::Output(output) => ctx.complete(id, output),
            // The client has continued with another operation and does not wait.
            Self::Superseded => {}
            Self::Expired => ctx.give_up(id),
        }
    }
}

/// The result of executing a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Execution {
    /// The response to the client, if there is one.
    pub reply: Option<Reply>,
    /// Whether a client's operation took effect. A retry of an executed one does not.
    pub took_effect: bool,
}

impl Execution {
    const NOTHING: Self = Self { reply: None, took_effect: false };

    const fn without_effect(reply: Reply) -> Self {
        Self { reply: Some(reply), took_effect: false }
    }
}

/// The lowest key that has different values in the two maps, or is in only one.
fn first_difference<'a, K: Ord, V: PartialEq>(
    one: &'a BTreeMap<K, V>,
    other: &'a BTreeMap<K, V>,
) -> Option<&'a K> {
    one.keys().chain(other.keys()).filter(|key| one.get(*key) != other.get(*key)).min()
}

impl Store {
    /// Executes the next command of a log.
    pub fn execute(&mut self, command: &Command) -> Execution {
        match command {
            Command::NoOp => Execution::NOTHING,
            Command::Client(request) => self.serve(request),
            Command::ExpireSession { client, through } => {
                self.expire(*client, *through);
                Execution::NOTHING
            }
        }
    }

    /// Executes a client's operation, unless it was executed before.
    fn serve(&mut self, request: &Request) -> Execution {
        let id = request.id;
        match self.sessions.get(&id.client) {
            Some(session) if id.number < session.number => {
                Execution::without_effect(Reply::Superseded)
            }
            Some(session) if id.number == session.number => {
                Execution::without_effect(Reply::Output(session.output.clone()))
            }
            None if self.may_have_expired(request) => Execution::without_effect(Reply::Expired),
            Some(_) | None => self.perform(request),
        }
    }

    /// Whether the request may belong to an expired session. A first attempt can come after its own retry: a leader of
    /// Multi-Paxos may recover it from a later slot.
    fn may_have_expired(&self, request: &Request) -> bool {
        let last = self.expired.get(&request.id.client);
        last.is_some_and(|last| !request.may_open || request.id.number <= *last)
    }

    /// Executes a client's operation regardless of its session.
    pub(crate) fn perform(&mut self, request: &Request) -> Execution {
        let output = self.outcome(&request.operation);
        self.change(&request.operation, &output);
        let session = Session { number: request.id.number, output: output.clone() };
        self.sessions.insert(request.id.client, session);
        self.expired.remove(&request.id.client);
        Execution { reply: Some(Reply::Output(output)), took_effect: true }
    }

    /// Ends the session of `client`, unless it executed an operation after that numbered `through`.
    pub(crate) fn expire(&mut self, client: ClientId, through: u64) {
        let last = self.sessions.get(&client).map(|session| session.number);
        if let Some(last) = last.filter(|last| *last <= through) {
            self.sessions.remove(&client);
            self.expired.insert(client, last);
        }
    }

    /// The store in pieces, in a fixed order.
    pub fn pieces(&self) -> Vec<Piece> {
        let values = self.values.iter().map(|(key, value)| (key.clone(), value.clone()));
        let sessions = self.sessions.iter().map(|(client, session)| (*client, session.clone()));
        (values.map(|(key, value)| Piece::Value { key, value }))
            .chain(sessions.map(|(client, Session { number, output })| Piece::Session {
                client,
                number,
                output,
            }))
            .chain(expired_pieces(&self.expired))
            .collect()
    }

    /// The store that has these pieces.
    pub(crate) fn of_pieces(pieces: impl IntoIterator<Item = Piece>) -> Self {
        let mut store = Self::default();
        for piece in pieces {
            match piece {
                Piece::Value { key, value } => {
                    store.values.insert(key, value);
                }
                Piece::Session { client, number, output } => {
                    store.sessions.insert(client, Session { number, output });
                }
                Piece::Expired { client } => {
                    let last = store.sessions.remove(&client).map_or(0, |session| session.number);
                    store.expired.insert(client, last);
                }
            }
        }
        store
    }

    /// The first thing in which this store differs from `other`, for the facts of a violation: `x=3`, or `no session of c1`.
    pub(crate) fn words_unlike(&self, other: &Self) -> String {
        if let Some(key) = first_difference(&self.values, &other.values) {
            return match self.values.get(key) {
                Some(value) => format!("{key}={value}"),
                None => format!("no value of {key}"),
            };
        }
        let client = first_difference(&self.sessions, &other.sessions)
            .or_else(|| first_difference(&self.expired, &other.expired));
        let Some(client) = client else { return String::from("the same state") };
        match (self.sessions.get(client), self.expired.get(client)) {
            (Some(Session { number, output }), _) => {
                format!("a session in which {client}.{number} gave {}", output.label())
            }
            (None, Some(number)) => format!("a session that expired after {client}.{number}"),
            (None, None) => format!("no session of {client}"),
        }
    }

    /// The values alone, as in a snapshot that omits the sessions.
    #[must_use]
    pub(crate) fn without_sessions(&self) -> Self {
        Self { values: self.values.clone(), ..Self::default() }
    }

    /// The output of `id`, if it is the last operation that was executed for its client.
    pub fn answer(&self, id: OperationId) -> Option<&Output> {
        let session = self.sessions.get(&id.client)?;
        (session.number == id.number).then_some(&session.output)
    }

    /// The open sessions, each with the number of its last operation.
    pub fn sessions(&self) -> impl Iterator<Item = (ClientId, u64)> + '_ {
        self.sessions.iter().map(|(client, session)| (*client, session.number))
    }

    /// The output that `operation` would have now.
    pub fn outcome(&self, operation: &Operation) -> Output {
        match operation {
            Operation::Put { .. } | Operation::Append { .. } | Operation::Delete { .. } => {
                Output::Written
            }
            Operation::Get { key } => Output::Value(self.values.get(key).cloned()),
            Operation::Cas { key, expected, .. } => {
                Output::Swapped(self.values.get(key) == expected.as_ref())
            }
        }
    }

    pub(crate) const fn values(&self) -> &BTreeMap<String, String> {
        &self.values
    }

    /// Sets a value, and reuses the memory of the previous one.
    fn set(&mut self, key: &str, value: &str) {
        match self.values.get_mut(key) {
            Some(known) => value.clone_into(known),
            None => {
                self.values.insert(key.to_owned(), value.to_owned());
            }
        }
    }

    fn change(&mut self, operation: &Operation, output: &Output) {
        match operation {
            Operation::Put { key, value } => {
                self.set(key, value);
            }
            Operation::Cas { key, new, .. } => {
                if *output == Output::Swapped(true) {
                    self.set(key, new);
                }
            }
            Operation::Append { key, value } => match self.values.get_mut(key) {
                Some(known) => known.push_str(value),
                None => self.set(key, value),
            },
            Operation::Delete { key } => {
                self.values.remove(key);
            }
            Operation::Get { .. } => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    fn id(client: u32, number: u64) -> OperationId {
        OperationId { client: ClientId(client), number }
    }

    fn request(id: OperationId, operation: Operation) -> Request {
        Request { id, operation: Arc::new(operation), may_open: true }
    }

    fn append(value: &str) -> Operation {
        Operation::Append { key: "x".into(), value: value.into() }
    }

    fn get(store: &Store) -> Output {
        store.outcome(&Operation::Get { key: "x".into() })
    }

    fn reply(store: &mut Store, request: Request) -> (Reply, bool) {
        let execution = store.execute(&Command::Client(request));
        (execution.reply.unwrap(), execution.took_effect)
    }

    #[test]
    fn a_repeated_operation_takes_effect_once_and_gives_its_first_output() {
        let mut store = Store::default();
        let cas = Operation::Cas { key: "x".into(), expected: None, new: "1".into() };
        let swapped = |truth| Reply::Output(Output::Swapped(truth));
        assert_eq!(reply(&mut store, request(id(1, 1), cas.clone())), (swapped(true), true));
        assert_eq!(reply(&mut store, request(id(1, 1), cas.clone())), (swapped(true), false));
        assert_eq!(reply(&mut store, request(id(2, 1), cas)), (swapped(false), true));
        assert_eq!(get(&store), Output::Value(Some("1".into())));
    }

    #[test]
    fn an_operation_that_its_client_has_left_behind_is_not_executed() {
        let mut store = Store::default();
        let written = Reply::Output(Output::Written);
        assert_eq!(reply(&mut store, request(id(1, 2), append("b"))), (written, true));
        let late = reply(&mut store, request(id(1, 1), append("a")));
        assert_eq!(late, (Reply::Superseded, false));
        assert_eq!(store.answer(id(1, 1)), None);
        assert_eq!(get(&store), Output::Value(Some("b".into())));
    }

    #[test]
    fn the_operations_do_what_they_say() {
        let mut store = Store::default();
        assert_eq!(get(&store), Output::Value(None));
        store.execute(&Command::Client(request(id(1, 1), append("a"))));
        store.execute(&Command::Client(request(id(1, 2), append("b"))));
        assert_eq!(get(&store), Output::Value(Some("ab".into())));
        let delete = Operation::Delete { key: "x".into() };
        store.execute(&Command::Client(request(id(1, 3), delete)));
        assert_eq!(get(&store), Output::Value(None));
    }

    #[test]
    fn a_retry_whose_session_has_expired_is_refused_and_a_first_attempt_opens_another() {
        let mut store = Store::default();
        let first = request(id(1, 1), append("a"));
        store.execute(&Command::Client(first.clone()));
        store.execute(&Command::ExpireSession { client: ClientId(1), through: 1 });
        assert_eq!(store.sessions().count(), 0);
        assert_eq!(reply(&mut store, first.clone()), (Reply::Expired, false));
        let retry = Request { may_open: false, ..first };
        assert_eq!(reply(&mut store, retry), (Reply::Expired, false));
        let (next, took_effect) = reply(&mut store, request(id(1, 2), append("b")));
        assert_eq!((next, took_effect), (Reply::Output(Output::Written), true));
        assert_eq!(get(&store), Output::Value(Some("ab".into())));
    }

    #[test]
    fn a_store_is_the_sum_of_its_pieces() {
        let mut store = Store::default();
        store.execute(&Command::Client(request(id(1, 1), append("a"))));
        store.execute(&Command::Client(request(id(2, 7), append("b"))));
        store.execute(&Command::ExpireSession { client: ClientId(2), through: 7 });
        assert_eq!(store.pieces().len(), 4);
        assert_eq!(Store::of_pieces(store.pieces()), store);
        assert_ne!(Store::of_pieces(store.without_sessions().pieces()), store);
    }

    #[test]
    fn a_session_that_was_used_since_does_not_expire() {
        let mut store = Store::default();
        store.execute(&Command::Client(request(id(1, 2), append("a"))));
        store.execute(&Command::ExpireSession { client: ClientId(1), through: 1 });
        assert_eq!(store.answer(id(1, 2)), Some(&Output::Written));
    }
}
