//! The middle of the screen: the table of nodes, their messages in the form that `room` chooses, and the details.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::diagram::{self, DrawnRows};
use super::pointing::Picture;
use super::room::{self, Arrangement, Form};
use super::scene::Scene;
use super::table::Table;
use super::{epidemic, wires};
use crate::panes::details;
use crate::render::text::Pen;
use crate::render::theme::Theme;
use crate::state::model::Model;

/// Draws the picture, and returns where its parts are.
pub(super) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Picture {
    let mut pen = Pen::new(buffer, area, theme);
    if epidemic::draw(model, theme, &model.shown_exchange(), &mut pen) {
        return Picture { nodes: pen.into_node_areas(), ..Picture::default() };
    }
    let scene = Scene::shown(model);
    let table = Table::new(model, theme, area.width.into(), area.height.into());
    let Arrangement { grid, table: table_area, form, details } =
        room::arrange(&table, &scene, area);
    let mut pen = Pen::new(buffer, table_area, theme);
    match form {
        Form::Wires { left, pitch } => {
            let rows = table.draw(&grid, pitch, &mut pen);
            let messages = wires::draw(model, theme, &scene, (&rows, left), &mut pen);
            let rows = DrawnRows { messages, events: vec![] };
            Picture { rows, nodes: pen.into_node_areas(), ..Picture::default() }
        }
        Form::Diagram(diagram) => {
            table.draw(&grid, 1, &mut pen);
            let mut nodes = pen.into_node_areas();
            let mut pen = Pen::new(buffer, diagram, theme);
            let rows = diagram::draw(model, theme, &scene, &mut pen);
            nodes.extend(pen.into_node_areas());
            if !details.is_empty() {
                details::draw(model, theme, details, buffer);
            }
            Picture { rows, nodes, diagram, details }
        }
    }
}
