//! Measures how soon the debugger draws after Enter and after a jump in a long run, and how long the frames of an animation take.

use orrery_debugger::Place;
use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::model::{Model, Settings};
use orrery_harness::Registry;
use orrery_sim::internal::grouped;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::Options;
use super::seek::{Times, begin};
use crate::Result;
use crate::clocks::clock_ns;

const SCREEN: Rect = Rect::new(0, 0, 140, 42);
/// The number of jumps, and the step between their places in the run. Both are prime, so the jumps go back and forth.
const JUMPS: u64 = 101;
const STRIDE: u64 = 37;

pub(super) fn story(registry: &Registry, options: &Options) -> Result<()> {
    let session = begin(registry, options)?;
    let mut model = Model::new(session, Settings::default());
    while !model.has_made(Place::End) {
        model.make(u64::MAX);
    }
    model.hide_details();
    model.allow_animation();
    model.go_to_started();
    frame(&mut model, Action::Resize(SCREEN.width, SCREEN.height));
    while model.is_busy() {
        model.act(Action::Tick);
    }
    let mut presses = vec![];
    let mut frames = vec![];
    while model.cursor() < model.last() && model.status.is_none() {
        presses.push(frame(&mut model, Action::NextLandmark));
        while model.is_animating() {
            frames.push(frame(&mut model, Action::Tick));
        }
    }

    let events = model.last();
    let places = (0..JUMPS).map(|jump| events * (jump * STRIDE % JUMPS) / JUMPS);
    let jumps = places.map(|event| frame(&mut model, Action::GoTo(event.to_string()))).collect();
    if !options.json {
        println!("{} presses of Enter in a Raft run of {} events", presses.len(), grouped(events));
        println!("{:14}{:>11}{:>11}{:>11}", "", "median", "95 %", "worst");
    }
    for (name, times) in [("first frame", presses), ("later frames", frames), ("jump", jumps)] {
        let times = Times::new(times);
        let [median, most, worst] = [50, 95, 100].map(|share| times.quantile(share));
        if options.json {
            println!(
                r#"{{"workload":"story","events":{events},"of":"{name}","ms":{{"median":{median},"p95":{most},"max":{worst}}}}}"#
            );
        } else {
            println!("{name:14}{median:>8} ms{most:>8} ms{worst:>8} ms");
        }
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
