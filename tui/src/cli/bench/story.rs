//! Measures how soon the story view draws after Enter in a long run, and how long its further frames take.

use orrery_harness::Registry;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::seek::{Times, begin};
use crate::cli::CliError;
use crate::cli::args::Bench;
use crate::cli::clocks::clock_ns;
use crate::cli::export::complete;
use crate::cli::output::Output;
use crate::ui::action::Action;
use crate::ui::app::App as _;
use crate::ui::model::{Model, Settings};
use crate::ui::text::grouped;

const SCREEN: Rect = Rect::new(0, 0, 140, 42);
/// The sentences lie ever further apart, so that passages have from a few events to half of the run.
const NOTES: u32 = 20;

pub(super) fn story(
    registry: &Registry,
    arguments: &Bench,
    output: &mut Output,
) -> Result<(), CliError> {
    let note = |power| {
        format!(r#"{{ when = "complete #{}", say = "A client has its response" }}"#, 1_u64 << power)
    };
    let notes: Vec<String> = (0..NOTES).map(note).collect();
    let session = begin(registry, arguments, &format!("notes = [{}]", notes.join(", ")))?;
    let mut model = complete(Model::new(session, Settings::default()));
    model.project();
    model.allow_animation();
    model.go_to_started();
    frame(&mut model, Action::Resize(SCREEN.width, SCREEN.height));
    let mut presses = vec![];
    let mut frames = vec![];
    while model.cursor() < model.last() && model.status.is_none() {
        presses.push(frame(&mut model, Action::NextLandmark));
        while model.is_animating() {
            frames.push(frame(&mut model, Action::Tick));
        }
    }

    let events = model.last();
    if !arguments.json {
        output.line(format!(
            "{} presses of Enter in a Raft run of {} events",
            presses.len(),
            grouped(events)
        ))?;
        output.line(format!("{:14}{:>11}{:>11}{:>11}", "", "median", "95 %", "worst"))?;
    }
    for (name, times) in [("first frame", presses), ("later frames", frames)] {
        let times = Times::new(times);
        let [median, most, worst] = [50, 95, 100].map(|share| times.quantile(share));
        output.line(if arguments.json {
            format!(r#"{{"workload":"story","events":{events},"of":"{name}","ms":{{"median":{median},"p95":{most},"max":{worst}}}}}"#)
        } else {
            format!("{name:14}{median:>8} ms{most:>8} ms{worst:>8} ms")
        })?;
    }
    Ok(())
}

/// Executes `action` and draws the screen. Returns how long that took.
fn frame(model: &mut Model, action: Action) -> u64 {
    let started = clock_ns();
    model.act(action);
    model.paint(SCREEN, &mut Buffer::empty(SCREEN));
    clock_ns() - started
}
