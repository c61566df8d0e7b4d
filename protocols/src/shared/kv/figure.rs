//! The store's operations in labels and in the boxes of logs.

use crate::shared::figure::{Facts, or, when, yes_no};

use super::administered::Administered;
use super::command::{Command, Request};
use super::store::Reply;
use super::{Operation, Output};

impl Facts for Operation {
    fn facts(&self) -> String {
        match self {
            Self::Put { key, value } => format!("{key}={value}"),
            Self::Get { key } | Self::Delete { key } => key.clone(),
            Self::Cas { key, expected, new } => {
                format!("{key}={new} if {}", or(expected.as_ref(), "absent"))
            }
            Self::Append { key, value } => format!("{key}+={value}"),
        }
    }
}

impl Facts for Output {
    fn facts(&self) -> String {
        match self {
            Self::Written | Self::Done => String::new(),
            Self::Value(value) => or(value.as_ref(), "absent"),
            Self::Swapped(is_swapped) => yes_no(*is_swapped).to_string(),
        }
    }
}

impl<A: Facts> Facts for Administered<A> {
    fn facts(&self) -> String {
        match self {
            Self::Store(operation) => operation.facts(),
            Self::Administrative(request) => request.facts(),
        }
    }
}

impl Request {
    /// The operation and its id: `Put x=1 of c1.2`.
    pub(crate) fn words(&self) -> String {
        format!("{} of {}", self.operation.label(), self.id)
    }
}

impl Command {
    /// The command as a part of a label.
    pub(crate) fn words(&self) -> String {
        match self {
            Self::NoOp => String::from("no-op"),
            Self::Client(request) => request.words(),
            Self::ExpireSession { client, .. } => format!("expire {client}"),
        }
    }

    /// The command in the few characters of a box.
    pub(crate) fn boxed(&self) -> String {
        match self {
            Self::NoOp => String::from("no-op"),
            Self::Client(request) => request.operation.boxed(),
            Self::ExpireSession { client, .. } => format!("end {client}"),
        }
    }

    /// The command in a sentence: `the request c1.4 (x=1)`.
    pub(crate) fn phrase(&self) -> String {
        match self {
            Self::NoOp => String::from("a no-op"),
            Self::Client(request) => format!("the request {} ({})", request.id, self.boxed()),
            Self::ExpireSession { client, .. } => format!("the end of {client}'s session"),
        }
    }

    /// The facts of a note that says that the command at `position` was executed.
    pub(crate) fn executed(&self, position: u64, took_effect: bool) -> String {
        let is_skipped = !took_effect && self.operation().is_some();
        format!("{position}: {}{}", self.words(), when(is_skipped, ", no effect"))
    }
}

impl Operation {
    /// The operation in the few characters of a box: `x=1`, or `x?` for a read.
    pub(crate) fn boxed(&self) -> String {
        match self {
            Self::Put { .. } | Self::Append { .. } => self.facts(),
            Self::Get { key } => format!("{key}?"),
            Self::Cas { key, new, .. } => format!("{key}?={new}"),
            Self::Delete { key } => format!("del {key}"),
        }
    }
}

impl Reply {
    /// The reply as a part of a label.
    pub(crate) fn words(&self) -> String {
        match self {
            Self::Output(output) => output.label(),
            Self::Superseded => String::from("superseded"),
            Self::Expired => String::from("session expired"),
        }
    }
}
