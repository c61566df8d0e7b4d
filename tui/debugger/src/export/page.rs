//! What the lab in a browser shows of the moment at the cursor.

use orrery_explain::figure::{Chart, Figure};
use ratatui::buffer::Buffer;

use super::asciicast;
use super::figure::{self, Picture};
use crate::state::model::Model;

/// The escape sequences that show this screen.
pub fn screen(buffer: &Buffer) -> String {
    asciicast::screen(buffer)
}

/// The protocol's figure as SVG files: its nodes, and its ring or graph if it has one.
pub fn figures(model: &Model) -> Vec<String> {
    let [nodes, circle, _chart] = figure::pictures(model, None);
    let drawn = [nodes, circle].into_iter().filter(|picture| !picture.elements.is_empty());
    drawn.map(|picture| figure::file(&picture, &Picture::default())).collect()
}

/// The last narration up to the cursor.
pub fn narration(model: &Model) -> Option<String> {
    model.narration().map(|(_, text)| text)
}

/// The curve up to the cursor, where the world has this figure.
pub fn chart<'a>(model: &'a Model, figure: &Figure) -> Option<Chart<'a>> {
    model.chart(figure)
}
