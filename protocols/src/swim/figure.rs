//! The figure of SWIM: whom each member probes, and what it believes about the others.

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::figure::{Facts, ROW, joined, or};

use super::member::{Member, Note, Record, Timer};
use super::message::{Message, Opinion, Status, Update};

pub(super) fn sketch(member: &Member) -> Sketch {
    let state = if !member.suspects.is_empty() {
        Tone::Warning.on("suspecting")
    } else if member.faulty.is_empty() {
        Tone::Faint.on("trusting all")
    } else {
        Tone::Good.on("aware of a failure")
    };
    let probe = member.probe.as_ref().map(|probe| match probe.silent_helpers.len() {
        0 => Tone::Plain.on(probe.target),
        helpers => Tone::Warning.on(format!("{} via {helpers}", probe.target)),
    });
    let accused = member.suspects().chain(member.faulty.iter().copied()).take(ROW);
    let mut about: Vec<NodeId> = NodeId::all(member.members).take(ROW).chain(accused).collect();
    about.sort_unstable();
    about.dedup();
    Sketch::new()
        .dot(state)
        .column("probes now", Cell::or_dash(probe))
        .beliefs("believes", about.into_iter().map(|id| (id, belief(member.opinion(id)))))
        .curve("failures known", Combine::Sum, member.faulty.len())
        .curve("suspicions", Combine::Sum, member.suspects.len())
}

/// The words are short, so that eight members fit on the smallest screen.
fn belief(opinion: Opinion) -> Cell {
    let (tone, word) = match opinion.status {
        Status::Alive => (Tone::Faint, "ok"),
        Status::Suspect => (Tone::Warning, "susp"),
        Status::Faulty => (Tone::Bad, "dead"),
    };
    Cell { tone, text: numbered(word, opinion) }
}

/// The word, and the incarnation unless it is the first.
fn numbered(word: &str, Opinion { incarnation, .. }: Opinion) -> String {
    if incarnation.0 == 0 { word.to_string() } else { format!("{word}:{}", incarnation.0) }
}

/// The piggybacked updates.
fn news(updates: &[Update]) -> String {
    let each = updates.iter().map(|update| {
        let word = match update.opinion.status {
            Status::Alive => "alive",
            Status::Suspect => "suspect",
            Status::Faulty => "dead",
        };
        format!("{} {}", update.member, numbered(word, update.opinion))
    });
    or(joined(each, ", ").map(|all| format!(", {all}")), "")
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Ping { sequence, updates } | Self::Ack { sequence, updates } => {
                format!("{sequence}{}", news(updates))
            }
            Self::PingReq { sequence, target, updates } => {
                format!("{sequence} for {target}{}", news(updates))
            }
            Self::Nack { sequence } => sequence.to_string(),
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Period | Self::Timeout => String::new(),
            Self::Suspicion(member) => format!("of {member}"),
            Self::Relay(sequence) => sequence.to_string(),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        format!("incarnation {}", self.0.0)
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::ProbeFailed { member } => member.to_string(),
            Self::Suspects { member, incarnation, by }
            | Self::Confirms { member, incarnation, by } => {
                format!("{member} in {incarnation}, says {by}")
            }
            Self::Trusts { member, incarnation } => format!("{member} in {incarnation}"),
            Self::Incarnates { incarnation } => incarnation.to_string(),
        }
    }
}
