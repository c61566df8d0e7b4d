//! Continues a table of nodes below itself, so that no column that matters is left out.

use std::collections::BTreeSet;
use std::rc::Rc;

use orrery_sim::Sketch;
use orrery_sim::figure::Cell;

use crate::figure::{Figure, Layout, NodeFigure};

/// The figure with the columns that fit into `width`, and then tables with the others that `is_needed` accepts.
pub(super) fn split(
    mut figure: Figure,
    width: usize,
    is_needed: impl Fn(&String) -> bool,
) -> Vec<Figure> {
    let mut bands = vec![];
    // A crowd has no row for each node.
    while !figure.is_crowd() {
        let layout = Layout { width, height: figure.nodes.len() + 2, ..Layout::default() };
        let spans = figure.nodes_grid(&layout).lines.into_iter().flatten();
        let shown: BTreeSet<_> = spans.filter_map(|span| Some((span.node?, span.part))).collect();
        let has_room =
            |node: &NodeFigure, heading: &String| shown.contains(&(node.id, heading.clone()));
        let moves =
            |node: &NodeFigure, heading: &String| is_needed(heading) && !has_room(node, heading);
        let rest = with_columns(&figure, moves);
        if columns(&rest) == 0 || !bands.is_empty() && columns(&rest) == columns(&figure) {
            break;
        }
        bands.push(with_columns(&figure, |node, heading| !moves(node, heading)));
        figure = only_columns(&rest);
    }
    bands.push(figure);
    bands
}

fn columns(figure: &Figure) -> usize {
    figure.nodes.iter().map(|node| node.sketch.columns.len()).sum()
}

fn with_columns(figure: &Figure, keeps: impl Fn(&NodeFigure, &String) -> bool) -> Figure {
    let mut kept = figure.clone();
    for (node, whole) in kept.nodes.iter_mut().zip(&figure.nodes) {
        Rc::make_mut(node).sketch.columns.retain(|(heading, _)| keeps(whole, heading));
    }
    kept
}

/// The nodes that have columns, without their roles, strips and other parts.
fn only_columns(figure: &Figure) -> Figure {
    let mut nodes = vec![];
    for node in figure.nodes.iter().filter(|node| !node.sketch.columns.is_empty()) {
        let mut sketch = Sketch::new();
        sketch.columns.clone_from(&node.sketch.columns);
        sketch.group.clone_from(&node.sketch.group);
        sketch.name.clone_from(&node.sketch.name);
        let status = Cell::from("");
        nodes.push(Rc::new(NodeFigure { id: node.id, is_down: node.is_down, status, sketch }));
    }
    Figure { nodes }
}
