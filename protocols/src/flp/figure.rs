//! The figure of the FLP run: three processes that try to decide, and the messages that the scheduler holds.

use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::figure::{Facts, few, joined, listed, or};

use super::consensus::{Accepted, Content, Phase, Process};
use super::node::{Member, Message, Note};

pub(super) fn sketch(member: &Member) -> Sketch {
    match member {
        Member::Process(process) => of_process(process),
        Member::Scheduler(scheduler) => Sketch::new()
            .column(
                "progress",
                format!("step {}, holds {}", scheduler.steps, scheduler.configuration.buffer.len()),
            )
            .curve("steps postponed", Combine::Sum, scheduler.postponed),
    }
}

fn of_process(process: &Process) -> Sketch {
    let Process { ballot, promised, .. } = *process;
    let progress = match (&process.phase, process.decided) {
        (_, Some(value)) => Tone::Good.on(format!("decided {value}")),
        (Phase::Idle, None) => Tone::Faint.on('-'),
        (Phase::Preparing { promises, .. }, None) => {
            Tone::Warning.on(format!("b{ballot}: {} promised", few(promises)))
        }
        (Phase::Accepting { votes, value }, None) => {
            Tone::Warning.on(format!("b{ballot}: {} accepted {value}", few(votes)))
        }
    };
    Sketch::new()
        .column("input", process.input)
        .column(
            "promised",
            listed(Tone::Series(promised), (0 < promised).then(|| format!("b{promised}"))),
        )
        .column("accepted", Cell::or_dash(process.accepted.map(words)))
        .column("progress", progress)
        .curve("highest ballot", Combine::Highest, promised)
        .curve("processes decided", Combine::Sum, process.decided.is_some())
}

fn words(Accepted { ballot, value }: Accepted) -> String {
    format!("{value} at b{ballot}")
}

impl Facts for Content {
    fn facts(&self) -> String {
        match self {
            Self::Null { leader } => format!("with leader {leader}"),
            Self::Prepare(ballot) | Self::Voted(ballot) => format!("b{ballot}"),
            Self::Promise(ballot, accepted) => {
                format!("b{ballot}, accepted {}", or(accepted.map(words), "nothing"))
            }
            Self::Accept(proposal) => words(*proposal),
            Self::Nack(ballot, promised) => format!("b{ballot}, promised b{promised}"),
            Self::Decide(value) => value.to_string(),
        }
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Step { from, content } => format!("{}, from {from}", content.label()),
            Self::Sent { sends } => {
                let each = sends.iter().map(|(to, content)| format!("{} to {to}", content.label()));
                or(joined(each, ", "), "nothing")
            }
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Postponed { process, by } => format!("{process} by {by}"),
            Self::Released { steps } | Self::Lost { steps } | Self::Halted { steps } => {
                format!("after step {steps}")
            }
            Self::Decided { value } => value.to_string(),
        }
    }
}
