//! The messages and records of programs on real sockets and disks. They keep the text that the program wrote.

use orrery_run::protocol::Codec;
use orrery_sim::ClientId;
use serde::{Deserialize, Serialize};

use crate::body::{Body, Raw, intern};
use crate::member::{Lines, Message};

pub(crate) fn codec() -> Codec {
    Codec::new::<Lines, Sent, Stored>()
}

#[derive(Serialize, Deserialize)]
struct Sent {
    kind: String,
    text: String,
    service: Option<String>,
    client: Option<ClientId>,
}

impl From<Message> for Sent {
    fn from(message: Message) -> Self {
        let (body, service, client) = match message {
            Message::Peer(body) => (body, None, None),
            Message::Service(name, body) => (body, Some(name.to_string()), None),
            Message::Forwarded(client, body) => (body, None, Some(client)),
        };
        Self { kind: body.kind.to_string(), text: body.text().to_string(), service, client }
    }
}

impl From<Sent> for Message {
    fn from(sent: Sent) -> Self {
        let body = Body::new(&sent.kind, Raw(sent.text.into()));
        match (sent.service, sent.client) {
            (Some(name), _) => Self::Service(intern(&name), body),
            (None, Some(client)) => Self::Forwarded(client, body),
            (None, None) => Self::Peer(body),
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Stored(String);

impl From<Raw> for Stored {
    fn from(record: Raw) -> Self {
        Self(record.0.to_string())
    }
}

impl From<Stored> for Raw {
    fn from(stored: Stored) -> Self {
        Self(stored.0.into())
    }
}
