//! Adds to a figure what no single node knows.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use orrery_sim::figure::Tone;

use super::Figure;
use crate::events::network::Cuts;
use crate::events::snapshot::WorldView;

/// The number of colours that all outputs have for a series.
const COLOURS: u64 = 6;

impl Figure {
    /// The figure with each node's side of a partition in `view`, and with different colours for different dots.
    #[must_use]
    pub fn annotated(mut self, view: &WorldView) -> Self {
        self.mark_sides(view);
        self.separate_colours();
        self
    }

    fn mark_sides(&mut self, view: &WorldView) {
        let sides = Cuts::of_view(view).groups(self.nodes.iter().map(|node| node.id));
        if sides.len() < 2 {
            return;
        }
        for (side, number) in sides.iter().zip(1..) {
            for id in side {
                Rc::make_mut(&mut self.nodes[id.index()]).sketch.side = Some(number);
            }
        }
    }

    /// Two numbers of a series can fall on one colour. Sites that have diverged would then look alike.
    fn separate_colours(&mut self) {
        let dots = self.nodes.iter().filter_map(|node| node.sketch.dot.as_ref());
        let tones: BTreeSet<Tone> = dots.map(|dot| dot.tone).collect();
        let mut colours = BTreeMap::new();
        for tone in tones {
            let Tone::Series(number) = tone else { continue };
            let mut candidates = (0..COLOURS).map(|step| (number % COLOURS + step) % COLOURS);
            let Some(free) = candidates.find(|one| colours.values().all(|used| used != one)) else {
                return;
            };
            colours.insert(tone, free);
        }
        for node in &mut self.nodes {
            if let Some(colour) = node.sketch.dot.as_ref().and_then(|dot| colours.get(&dot.tone))
                && let Some(dot) = &mut Rc::make_mut(node).sketch.dot
            {
                dot.tone = Tone::Series(*colour);
            }
        }
    }
}
