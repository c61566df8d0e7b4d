//! The figure of Multi-Paxos: the slots side by side, each with its command and the round that it was accepted in.

use orrery_sim::figure::{Cell, Combine, MOST, Sketch, Slot, Stage, Tone};

use crate::shared::figure::{Facts, ballot_of, few, joined, listed, or, positions, when};

use super::message::{Administration, Command, Message};
use super::numbers::Ballot;
use super::numbers::Slot as Number;
use super::role::Role;
use super::server::{Note, Record, Server, Timer};

pub(super) fn sketch(server: &Server) -> Sketch {
    let Server { acceptor, replica, .. } = server;
    let promised = acceptor.ballot_num.map(|ballot| Tone::Series(ballot.round).on(number(ballot)));
    let answers = match &server.role {
        Role::Follower { .. } => None,
        Role::Candidate(scout) => Some(format!("{} promised", scout.promises.len())),
        Role::Leader(leadership) => leadership
            .commanders
            .first_key_value()
            .map(|(slot, oldest)| format!("{} for {slot}", oldest.accepted_by.len())),
    };
    let mut sketch = Sketch::new()
        .column("promised", Cell::or_dash(promised))
        .column("answers so far", listed(Tone::Warning, answers));
    if 1 < replica.configurations.count() {
        sketch = sketch.column("acceptors", few(replica.configurations.last()));
    }
    let first = acceptor.accepted.first().min(replica.decisions.first());
    let end = acceptor.accepted.end().max(replica.decisions.end());
    let last_slots = (first.0..end.0).rev().take(MOST);
    sketch
        .details(
            "r2: accepted in round 2",
            last_slots.filter_map(|slot| Some((slot, round(server, Number(slot))?))),
        )
        .with_local_details()
        .strip("slot", first.0..end.0, |slot| content(server, Number(slot)))
        .curve("slots performed", Combine::Highest, replica.slot_out.0.saturating_sub(1))
        .curve(
            "highest round",
            Combine::Highest,
            acceptor.ballot_num.map_or(0, |ballot| ballot.round),
        )
}

/// The decision if the server knows it, and otherwise what it has accepted. A command has its client's colour in any ballot.
fn content(server: &Server, slot: Number) -> Option<Slot> {
    let (command, stage) = match server.replica.decisions.get(slot) {
        Some(command) if slot < server.replica.slot_out => (command, Stage::Applied),
        Some(command) => (command, Stage::Committed),
        None => (&server.acceptor.accepted.get(slot)?.command, Stage::Accepted),
    };
    let tone = command.operation().map_or(Tone::Plain, |id| Tone::Series(id.client.0.into()));
    Some(Slot::new(boxed(command), tone, stage))
}

/// The round in which the server has accepted a command that it does not know to be chosen.
fn round(server: &Server, slot: Number) -> Option<String> {
    let pvalue = server.acceptor.accepted.get(slot)?;
    server.replica.decisions.get(slot).is_none().then(|| format!("r{}", pvalue.ballot.round))
}

fn boxed(command: &Command) -> String {
    match command {
        Command::Store(command) => command.boxed(),
        Command::Reconfigure { .. } => String::from("config"),
    }
}

/// A command as labels and facts write it.
pub(super) fn words(command: &Command) -> String {
    match command {
        Command::Store(command) => command.words(),
        Command::Reconfigure { id, members } => format!("Reconfigure to {} of {id}", few(members)),
    }
}

fn batch(first: Number, commands: &[Command]) -> String {
    format!(
        "slot {}: {}",
        positions(first.0, commands.len()),
        or(joined(commands.iter().map(words), ", "), "none")
    )
}

/// A ballot as figures, labels and facts write it.
pub(super) fn number(ballot: Ballot) -> String {
    ballot_of(ballot.round, ballot.leader)
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::P1a { ballot, slot_out } => {
                format!("{}, from slot {}", number(*ballot), slot_out.0)
            }
            Self::P1b { ballot, promised, .. }
            | Self::P2b { ballot, promised, .. }
            | Self::HeartbeatAck { ballot, promised, .. }
                if ballot != promised =>
            {
                format!("no to {}, promised {}", number(*ballot), number(*promised))
            }
            Self::P1b { ballot, accepted, snapshot, .. } => {
                let pvalues = accepted.iter().map(|(slot, pvalue)| {
                    format!("{slot} at {}: {}", number(pvalue.ballot), words(&pvalue.command))
                });
                let pvalues = or(joined(pvalues, ", "), "nothing");
                format!(
                    "{}, {}accepted {pvalues}",
                    number(*ballot),
                    or(
                        snapshot
                            .as_ref()
                            .map(|it| format!("snapshot below slot {}, ", it.slot_out.0)),
                        ""
                    )
                )
            }
            Self::P2a { ballot, first, commands, slot_out } => {
                format!(
                    "{}, {}, chosen below {}",
                    number(*ballot),
                    batch(*first, commands),
                    slot_out.0
                )
            }
            Self::P2b { ballot, first, count, .. } => format!(
                "{}, accepted slot {}",
                number(*ballot),
                positions(first.0, *count as usize)
            ),
            Self::Heartbeat { ballot, slot_out, round } => {
                format!("{}, chosen below {}, {round}", number(*ballot), slot_out.0)
            }
            Self::HeartbeatAck { ballot, round, .. } => format!("{}, {round}", number(*ballot)),
            Self::CatchUp { slot_out } => format!("from slot {}", slot_out.0),
            Self::Decisions { first, commands } => batch(*first, commands),
            Self::InstallSnapshot { snapshot } => format!("below slot {}", snapshot.slot_out.0),
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::InUse => String::new(),
            Self::Snapshot(snapshot) => format!("below slot {}", snapshot.slot_out.0),
            Self::Promised { ballot } => number(*ballot),
            Self::Accepted { slot, ballot, command } => {
                format!("slot {} at {}: {}", slot.0, number(*ballot), words(command))
            }
            Self::Chosen { slot, command } => format!("slot {}: {}", slot.0, words(command)),
            Self::Decided { slot_out } => format!("below slot {}", slot_out.0),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Scouting { ballot } | Self::Retired { ballot } => number(*ballot),
            Self::Adopted { ballot, promises } => {
                format!("{}, by {}", number(*ballot), few(promises))
            }
            Self::Preempted { ballot, by } => format!("{} by {}", number(*ballot), number(*by)),
            Self::Proposed { slot, ballot, fills_gap } => format!(
                "slot {} at {}{}",
                slot.0,
                number(*ballot),
                when(*fills_gap, ", fills a gap")
            ),
            Self::Chosen { slot, ballot } => format!("slot {} at {}", slot.0, number(*ballot)),
            Self::Performed { slot, took_effect, command: Command::Store(command) } => {
                command.executed(slot.0, *took_effect)
            }
            Self::Performed { slot, command, .. } => format!("{}: {}", slot.0, words(command)),
            Self::Reconfigured { governs_from, members } => {
                format!("to {}, from slot {}", few(members), governs_from.0)
            }
            Self::SnapshotTaken { slot_out } => format!("below slot {}", slot_out.0),
            Self::Installed { through } => format!("up to slot {}", through.0),
            Self::DiskLost => String::new(),
        }
    }
}

impl Facts for Administration {
    fn facts(&self) -> String {
        match self {
            Self::Reconfigure { members } => format!("to {}", few(members)),
        }
    }
}
