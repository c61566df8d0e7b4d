//! The scenario's description, its settings, and their effect.

use crate::ui::model::Model;
use crate::ui::text::Line;
use crate::ui::theme::Tone;

/// The text with which the debugger opens.
pub(super) fn opening(model: &Model, width: usize) -> Vec<Line> {
    description(model).flat_map(|line| line.wrap(width, 0)).collect()
}

/// The paragraphs of the description.
fn description(model: &Model) -> impl Iterator<Item = Line> {
    let about = model.source().map_or("", |source| source.scenario.about());
    about.split("\n\n").map(|paragraph| {
        // Code is between backticks.
        let tones = [Tone::Plain, Tone::Story].into_iter().cycle();
        let pieces = paragraph.split('`').zip(tones);
        pieces.fold(Line::default(), |line, (text, tone)| line.then(tone, text.replace('\n', " ")))
    })
}
