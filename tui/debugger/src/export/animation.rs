//! The screen while it plays, as an SVG that repeats without a script.
//!
//! Each element is written once, in a group with all that appear and disappear at the same ticks. A viewer that cannot animate
//! shows the last screen.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::screen::painted;
use super::screenshot::{Terminal, file, layers};
use crate::input::action::Action;
use crate::state::model::Model;
use crate::state::update::TICK_MILLIS;
use crate::terminal::app::App as _;

/// A screen with room for the slanted lines of five nodes.
const SIZE: (u16, u16) = (120, 33);
const TICKS_PER_FRAME: u64 = 2;
/// How many ticks the last screen stays.
const ENDING: u64 = 120;
const MAX_SENTENCES: usize = 40;

/// Plays the sentences in `range`.
///
/// # Errors
/// If there are none, or too many.
pub fn export(model: &mut Model, range: RangeInclusive<u64>) -> Result<String, String> {
    model.hide_details();
    model.act(Action::Resize(SIZE.0, SIZE.1));
    model.go_to_started();
    model.go(model.cursor().max(range.start() - 1));
    let last = last_sentence(model, *range.end())?;
    let terminal = Terminal::of(model);
    let mut film = Film::default();
    let mut tick = 0;
    model.act(Action::Play);
    while model.play.is_on && (model.cursor() < last || model.is_animating()) {
        let was_animating = model.is_animating();
        model.act(Action::Tick);
        let has_changed = was_animating != model.is_animating();
        if has_changed || was_animating && tick % TICKS_PER_FRAME == 0 {
            film.add(tick, layers(&painted(model, SIZE), terminal));
        }
        tick += 1;
    }
    Ok(file(SIZE, terminal, &film.groups(tick + ENDING).join("\n")))
}

fn last_sentence(model: &Model, end: u64) -> Result<u64, String> {
    let told = model.told_within(model.cursor() + 1..u64::MAX).take_while(|event| *event <= end);
    let told: Vec<u64> =
        told.filter(|it| !model.is_repeated(*it)).take(MAX_SENTENCES + 1).collect();
    match told[..] {
        [] => Err(String::from("these events have no sentence to play: widen --from and --to")),
        [.., fitting, _] if told.len() > MAX_SENTENCES => Err(format!(
            "an animation has at most {MAX_SENTENCES} sentences: end it with --to {fitting}"
        )),
        [.., last] => Ok(last),
    }
}

/// An element with the number of its layer.
type Element = (usize, String);

#[derive(Default)]
struct Film {
    shown: BTreeSet<Element>,
    /// The ticks at which each element appears and disappears, in turn.
    changes: BTreeMap<Element, Vec<u64>>,
}

impl Film {
    fn add(&mut self, tick: u64, layers: [Vec<String>; 2]) {
        let mut now = BTreeSet::new();
        for (layer, elements) in layers.into_iter().enumerate() {
            now.extend(elements.into_iter().map(|element| (layer, element)));
        }
        for element in now.symmetric_difference(&self.shown) {
            self.changes.entry(element.clone()).or_default().push(tick);
        }
        self.shown = now;
    }

    fn groups(self, length: u64) -> Vec<String> {
        let mut groups: BTreeMap<(usize, Vec<u64>), String> = BTreeMap::new();
        for ((layer, element), ticks) in self.changes {
            groups.entry((layer, ticks)).or_default().push_str(&element);
        }
        groups.iter().map(|((_, ticks), elements)| group(ticks, elements, length)).collect()
    }
}

/// Shows `elements` from the first of the `ticks` to the second, from the third to the fourth, and so on.
fn group(ticks: &[u64], elements: &str, length: u64) -> String {
    let mut times = vec![String::from("0")];
    let mut values = vec!["0"];
    for (tick, value) in ticks.iter().zip(["1", "0"].into_iter().cycle()) {
        times.push(format!("0.{:04}", tick * 10_000 / length));
        values.push(value);
    }
    format!(
        "<g opacity='{}'><animate attributeName='opacity' calcMode='discrete' dur='{}ms' repeatCount='indefinite' keyTimes='{}' values='{}'/>{elements}</g>",
        ticks.len() % 2,
        length * TICK_MILLIS,
        times.join(";"),
        values.join(";")
    )
}
