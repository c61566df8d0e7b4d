//! Episodes that have ended. A search copies one every few dozen events, and a copy into a spare one reuses its buffers.

use orrery_sim::Node;

use super::episode::{Episode, Game};

/// A walk has no more copies at once.
const CAPACITY: usize = 4;

pub(super) struct Spares {
    episodes: Vec<Episode>,
    /// A node that is copied by replay may own a process, which must end with its episode.
    keeps_none: bool,
}

impl Spares {
    pub(super) fn new(start: &Game<'_>) -> Self {
        Self { episodes: vec![], keeps_none: are_copies_dear(start) }
    }

    pub(super) fn copy(&mut self, original: &Episode) -> Episode {
        let Some(mut spare) = self.episodes.pop() else { return original.clone() };
        spare.clone_from(original);
        spare
    }

    pub(super) fn recycle(&mut self, mut episode: Episode) {
        if !self.keeps_none && self.episodes.len() < CAPACITY {
            episode.runner.drop_nodes();
            self.episodes.push(episode);
        }
    }
}

/// Whether a node returns to an earlier state by repeating its calls.
pub(super) fn are_copies_dear(game: &Game<'_>) -> bool {
    !game.arena.kind.is_cloned() || game.world().up().any(|(_, node)| node.copies_by_replay())
}
