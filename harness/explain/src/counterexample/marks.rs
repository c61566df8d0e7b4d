//! The letters that tie the facts of a failure to their events in the story.

use std::collections::BTreeMap;

use orrery_run::verdict::{Fact, Marks};

use crate::trace::Excerpt;

/// Gives a letter to each event that a fact cites and the story shows.
pub(super) fn marks(facts: &[Fact], excerpt: &Excerpt) -> Marks {
    let mut rows: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    for event in facts.iter().filter_map(Fact::event) {
        if let Some(row) = excerpt.row_of(event) {
            rows.entry(row).or_default().extend([row, event]);
        }
    }
    let lettered = rows.into_values().zip('A'..='Z');
    lettered.flat_map(|(events, mark)| events.into_iter().map(move |event| (event, mark))).collect()
}
