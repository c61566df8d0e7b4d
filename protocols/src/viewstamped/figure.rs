//! The figure of Viewstamped Replication: views, the quorum that a replica waits for, and the logs.

use orrery_sim::figure::{Combine, Sketch, Slot, Tone};

use crate::shared::figure::{Facts, listed, or, positions, stage};

use super::message::Message;
use super::numbers::OpNumber;
use super::replica::{Note, Replica, Status, Timer};

pub(super) fn sketch(replica: &Replica) -> Sketch {
    let (view, committed) = (replica.view_number, replica.commit_number.0);
    let counted = match replica.status {
        Status::Normal => None,
        Status::ViewChange if replica.do_view_changes.is_empty() => {
            Some((replica.start_view_changes.len(), "want it"))
        }
        Status::ViewChange => Some((replica.do_view_changes.len(), "logs")),
        Status::Recovering => Some((replica.responses.len(), "answers")),
    };
    let counted = counted.map(|(count, what)| format!("{count} of {} {what}", replica.replicas));
    Sketch::new()
        .column(
            "view",
            Tone::Series(view.0).on(format!("{view} of {}", view.primary(replica.replicas))),
        )
        .column("has counted", listed(Tone::Warning, counted))
        .strip("log", 1..replica.op_number().0 + 1, |op| {
            let command = replica.at(OpNumber(op))?;
            let tone =
                command.operation().map_or(Tone::Plain, |id| Tone::Series(id.client.0.into()));
            Some(Slot::new(command.boxed(), tone, stage(op, committed, committed)))
        })
        .curve("view", Combine::Highest, view.0)
        .curve("committed", Combine::Highest, committed)
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Prepare(message) => format!(
                "{}, op {}: {}, commit {}",
                message.view_number,
                message.op_number.0,
                message.command.words(),
                message.commit_number.0
            ),
            Self::PrepareOk { view_number, op_number } => {
                format!("{view_number}, op {}", op_number.0)
            }
            Self::Commit { view_number, commit_number } => {
                format!("{view_number}, up to {}", commit_number.0)
            }
            Self::StartViewChange { view_number, .. } => view_number.to_string(),
            Self::DoViewChange(message) => format!(
                "{}, last {} of {}, commit {}",
                message.view_number,
                message.log.len(),
                message.last_normal,
                message.commit_number.0
            ),
            Self::StartView { view_number, log, commit_number } => {
                format!("{view_number}, last {}, commit {}", log.len(), commit_number.0)
            }
            Self::Recovery { nonce } => format!("nonce {nonce}"),
            Self::RecoveryResponse(message) => {
                let log = message.state.as_ref().map(|(log, _)| format!("last {}", log.len()));
                format!("{}, {}, nonce {}", message.view_number, or(log, "no log"), message.nonce)
            }
            Self::GetState { view_number, op_number } => {
                format!("{view_number}, after {}", op_number.0)
            }
            Self::NewState(message) => format!(
                "{}, op {}, commit {}",
                message.view_number,
                positions(message.after.0 + 1, message.log.len()),
                message.commit_number.0
            ),
        }
    }
}

impl Facts for Timer {}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Leads { view, op } | Self::Recovered { view, op } => {
                format!("{view}, last {}", op.0)
            }
            Self::ViewChange { view } | Self::Follows { view } => view.to_string(),
            Self::Committed { view, op } => format!("{} in {view}", op.0),
            Self::Executed { op, command, took_effect } => command.executed(op.0, *took_effect),
            Self::Recovers { nonce } => format!("with nonce {nonce}"),
        }
    }
}
