//! The forms in which the folders of real clusters hold replicated sessions.
//!
//! Configurations remember each administrator's last operation, and a store that of each expired session. The journals and
//! call logs of the first clusters have no place for these numbers:
//!
//! | form | the numbers are |
//! |---|---|
//! | digests | included, as [`Unrecorded`] |
//! | trees and JSON, for predicates and recordings | left out |
//! | messages and journals of real servers | beside the JSON, in [`WithSessions`] |
//!
//! Equality, the digests of states and the explorer see the numbers. A run's digest, the fingerprints in call logs and
//! the size of a message do not, because `orrery merge` matches the messages of a stored cluster by their fingerprints.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};

use orrery_sim::ClientId;
use orrery_sim::digest::Unrecorded;

use crate::multi_paxos::configuration::Configurations;
use crate::raft::{Configuration, Entry, Message, Payload, Record};
use crate::shared::kv::{Output, Piece};

/// The number of each client's last operation.
type Sessions = BTreeMap<ClientId, u64>;

impl Serialize for Configuration {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let has_sessions = !to.is_human_readable();
        let mut fields = to.serialize_struct("Configuration", 3 + usize::from(has_sessions))?;
        fields.serialize_field("voters", self.voters())?;
        fields.serialize_field("old_voters", &self.old_voters)?;
        fields.serialize_field("learners", self.learners())?;
        if has_sessions {
            fields.serialize_field("sessions", &Unrecorded::new(&self.sessions))?;
        }
        fields.end()
    }
}

impl Serialize for Configurations {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        serialize_list(&self.all, &self.sessions, to)
    }
}

/// The stored form of expired sessions is the list of their clients.
pub(crate) fn serialize_expired<S: Serializer>(all: &Sessions, to: S) -> Result<S::Ok, S::Error> {
    serialize_list(&all.keys().collect::<Vec<_>>(), all, to)
}

fn serialize_list<S: Serializer>(
    list: &[impl Serialize],
    sessions: &Sessions,
    to: S,
) -> Result<S::Ok, S::Error> {
    if to.is_human_readable() {
        return list.serialize(to);
    }
    (list, Unrecorded::new(sessions)).serialize(to)
}

/// [`Piece::Expired`] has no number, so it follows a session that has the number, and ends it.
pub(crate) fn expired_pieces(expired: &Sessions) -> impl Iterator<Item = Piece> {
    expired.iter().flat_map(|(&client, &number)| {
        [Piece::Session { client, number, output: Output::Done }, Piece::Expired { client }]
    })
}

/// A message or a record of Raft, with the sessions that its JSON leaves out.
#[derive(Debug, Serialize, Deserialize)]
pub struct WithSessions<T>(T, Vec<Sessions>);

fn of_entry(entry: &mut Entry) -> Option<&mut Sessions> {
    match &mut entry.payload {
        Payload::Command(_) => None,
        Payload::Configuration(configuration) => Some(&mut Arc::make_mut(configuration).sessions),
    }
}

fn of_message(message: &mut Message) -> Vec<&mut Sessions> {
    match message {
        Message::AppendEntries(request) => {
            request.entries.iter_mut().filter_map(of_entry).collect()
        }
        Message::InstallSnapshot(request) => {
            vec![&mut Arc::make_mut(&mut request.configuration).sessions]
        }
        _ => vec![],
    }
}

fn of_record(record: &mut Record) -> Vec<&mut Sessions> {
    match record {
        Record::Append { entry, .. } => of_entry(entry).into_iter().collect(),
        Record::Snapshot(snapshot) => vec![
            &mut Arc::make_mut(&mut snapshot.configuration).sessions,
            &mut Arc::make_mut(&mut snapshot.state).expired,
        ],
        Record::Vote { .. } | Record::TruncateFrom { .. } => vec![],
    }
}

impl<T> WithSessions<T> {
    fn split(mut data: T, places: fn(&mut T) -> Vec<&mut Sessions>) -> Self {
        let sessions = places(&mut data).into_iter().map(std::mem::take).collect();
        Self(data, sessions)
    }

    fn join(mut self, places: fn(&mut T) -> Vec<&mut Sessions>) -> T {
        for (place, sessions) in places(&mut self.0).into_iter().zip(self.1) {
            *place = sessions;
        }
        self.0
    }
}

impl From<Message> for WithSessions<Message> {
    fn from(message: Message) -> Self {
        Self::split(message, of_message)
    }
}

impl From<WithSessions<Self>> for Message {
    fn from(sent: WithSessions<Self>) -> Self {
        sent.join(of_message)
    }
}

impl From<Record> for WithSessions<Record> {
    fn from(record: Record) -> Self {
        Self::split(record, of_record)
    }
}

impl From<WithSessions<Self>> for Record {
    fn from(stored: WithSessions<Self>) -> Self {
        stored.join(of_record)
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Debug;

    use orrery_sim::measure::size_of;
    use orrery_sim::real::fingerprint;
    use orrery_sim::{Digest, NodeId, Value};

    use super::*;
    use crate::shared::kv::Store;

    /// Two values differ only in the number of a session. The explorer tells states apart by their
    /// digests.
    fn check<T: Serialize + Eq + Clone + Debug>(value: &T, sessions: fn(&mut T) -> &mut Sessions) {
        let [one, other] = [1, 2].map(|number| {
            let mut value = value.clone();
            sessions(&mut value).insert(ClientId(1), number);
            value
        });
        assert_ne!(one, other);
        assert_ne!(Digest::of(&one), Digest::of(&other));
        assert_eq!(fingerprint(&one), fingerprint(&other));
        assert_ne!(Value::whole(&one), Value::whole(&other));
        assert_eq!(Value::of(&one), Value::of(&other));
    }

    #[test]
    fn sessions_tell_states_apart_and_leave_the_stored_forms_alone() {
        let configuration = Configuration::of([NodeId(1)]);
        check(&configuration, |it| &mut it.sessions);
        check(&Configurations::new(vec![NodeId(1)]), |it| &mut it.sessions);
        check(&Store::default(), |it| &mut it.expired);
        let stored = (configuration.voters(), None::<()>, configuration.learners());
        assert_eq!(fingerprint(&configuration), fingerprint(&stored));
        assert_eq!(size_of(&configuration), size_of(&stored));
    }
}
