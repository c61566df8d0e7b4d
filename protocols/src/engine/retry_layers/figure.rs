//! The figure of layered retries: the calls multiply from row to row.

use orrery_sim::figure::{Combine, Sketch};

use crate::shared::figure::Facts;

use super::{Layer, Message, Note};

pub(super) fn sketch(layer: &Layer) -> Sketch {
    let mut sketch = Sketch::new().column("calls received", layer.calls);
    if layer.config.below.is_some() {
        let most = u64::from(layer.config.parameters.retries) + 1;
        sketch = sketch.column("attempt", format!("{}/{most}", layer.attempts));
    }
    if 0 < layer.done {
        sketch = sketch.column("succeeded", format!("{} of {}", layer.succeeded, layer.done));
    }
    sketch
        .edges("calls", layer.config.below)
        .curve("calls at the busiest layer", Combine::Highest, layer.calls)
        .curve("requests done", Combine::Sum, layer.done)
}

impl Facts for Message {}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Failed { request } => format!("request {request}"),
            Self::Finished { succeeded } => format!("with {succeeded} succeeded"),
        }
    }
}
