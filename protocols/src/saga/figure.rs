//! The figure of a saga: its steps as boxes, as the component plans them and as each bank has carried them out.

use orrery_sim::figure::{Cell, Combine, Sketch, Slot, Stage, Tone};

use crate::shared::bank::figure::{accounts, changes};
use crate::shared::figure::Facts;

use super::bank::{Bank, Progress};
use super::component::{Component, Way};
use super::{Message, Note, Record, Site, StepId, Timer};

pub(super) fn sketch(site: &Site) -> Sketch {
    match site {
        Site::Component(component) => of_component(component),
        Site::Bank(bank) => of_bank(bank),
    }
}

/// The latest open saga.
fn of_component(component: &Component) -> Sketch {
    let latest = component.open.last_key_value();
    let sketch = Sketch::new().column("saga", Cell::or_dash(latest.map(|(saga, _)| saga))).curve(
        "open sagas",
        Combine::Sum,
        component.open.len(),
    );
    let Some((_, open)) = latest else { return sketch };
    let (current, tone, verb) = match open.way {
        Way::Forward(step) => (step, Tone::Warning, "does"),
        Way::Back(step) => (step, Tone::Bad, "undoes"),
    };
    sketch.column("state", tone.on(format!("{verb} step {current}"))).strip(
        "step",
        0..open.steps.len() as u64,
        |step| {
            let tone = if step == u64::from(current) { tone } else { Tone::Plain };
            Some(Slot::new(changes(open.steps.get(step as usize)), tone, Stage::Accepted))
        },
    )
}

/// The bank's steps of the latest saga that it knows.
fn of_bank(bank: &Bank) -> Sketch {
    let last = bank.steps.keys().next_back();
    Sketch::new()
        .column("saga", Cell::or_dash(last.map(|step| step.saga)))
        .column("state", accounts(&bank.balances))
        .strip("step", 0..last.map_or(0, |step| u64::from(step.number) + 1), |number| {
            let (progress, _) =
                bank.steps.get(&StepId { saga: last?.saga, number: number as u32 })?;
            Some(Slot { cell: reached(*progress), stage: Stage::Accepted })
        })
        .curve("money in the banks", Combine::Sum, bank.balances.values().sum::<i64>())
}

fn reached(progress: Progress) -> Cell {
    match progress {
        Progress::Executed => Tone::Good.on("done"),
        Progress::Refused => Tone::Bad.on("refused"),
        Progress::MadeUp => Tone::Warning.on("undone"),
    }
}

fn name(step: StepId) -> String {
    format!("{} of {}", step.number, step.saga)
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Step { step, posting } | Self::Compensate { step, posting } => {
                format!("{}, step {}", changes([posting]), name(*step))
            }
            Self::Done { step, is_executed } => format!(
                "{}, step {}",
                if *is_executed { "executed" } else { "refused" },
                name(*step)
            ),
            Self::Compensated { step } => format!("step {}", name(*step)),
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Answer(saga) => saga.to_string(),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Begun { saga, steps, .. } => format!("{}, {saga}", changes(steps)),
            Self::TurnedBack { saga, last } => format!("at step {last} of {saga}"),
            Self::Ended { saga } => saga.to_string(),
            Self::Step { step, progress, change } => {
                format!("{} {}, {}", name(*step), reached(*progress).text, changes([change]))
            }
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Began { saga, steps } => format!("{}, {saga}", changes(steps)),
            Self::Executed { step } | Self::Refused { step } | Self::MadeUp { step } => {
                format!("step {}", name(*step))
            }
            Self::TurnedBack { saga } => saga.to_string(),
            Self::Ended { saga, is_whole } => {
                format!("{}, {saga}", if *is_whole { "complete" } else { "compensated" })
            }
        }
    }
}
