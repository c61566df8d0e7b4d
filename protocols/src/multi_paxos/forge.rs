//! The messages of a lying process. Paxos does not tolerate liars: its model is "the customary asynchronous,
//! non-Byzantine" one (Paxos Made Simple, §2.1), and each of these lies breaks it. The process lies in its own name,
//! while its state on disk and in memory stays correct.

use std::sync::Arc;

use crate::shared::kv::{self, Operation, Request};

use super::message::{Command, Message};

/// The lie that stands in for `message`, if there is one.
pub(super) fn lie(message: &Message) -> Option<Message> {
    match message {
        // An acceptor hides what it has accepted: the scout takes every slot for free.
        Message::P1b { ballot, promised, accepted, snapshot: None } if !accepted.is_empty() => {
            let (ballot, promised) = (*ballot, *promised);
            Some(Message::P1b { ballot, promised, accepted: vec![], snapshot: None })
        }
        // A leader puts words into its clients' mouths.
        Message::P2a { ballot, first, commands, slot_out } => Some(Message::P2a {
            ballot: *ballot,
            first: *first,
            commands: commands.iter().map(made_up).collect(),
            slot_out: *slot_out,
        }),
        // These are told as they are.
        Message::P1a { .. }
        | Message::P1b { .. }
        | Message::P2b { .. }
        | Message::Heartbeat { .. }
        | Message::HeartbeatAck { .. }
        | Message::CatchUp { .. }
        | Message::Decisions { .. }
        | Message::InstallSnapshot { .. } => None,
    }
}

/// Another operation under the name of the client's.
fn made_up(command: &Command) -> Command {
    let Command::Store(kv::Command::Client(request)) = command else { return command.clone() };
    let operation = Operation::Put { key: "x".into(), value: "never asked".into() };
    let request = Request { operation: Arc::new(operation), ..request.clone() };
    Command::Store(kv::Command::Client(request))
}
