//! The states from which later walks continue: a short run for each way in which two fields of two
//! nodes can be ordered. The sizes of the fields do not count.
//!
//! ```text
//! walk 1, event 200   n3 has epoch 2 and log [a]; n1 has epoch 1 and log [a, b]
//! walk 2, event 190   n2 has epoch 9 and log []; n3 has epoch 4 and log [x]
//! walk 3, event 150   as in walk 1
//! ```
//!
//! All three have the relation "epoch ahead, log behind". The state of walk 1 is kept. That of walk
//! 2 is ignored, because it is not clearly shorter. That of walk 3 takes the place, which is the
//! second visit of the entry. Its cost is then 2 * 40 + 150 = 230, and each use adds 40. A walk
//! continues from the cheapest of five drawn entries.
//!
//! The archive of other episodes ranks whole states, and counts a relation again at each step. A
//! lasting one, such as a lost entry, would look common there. A state for each order of all fields
//! finds no more, and needs far more copies.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::fields::Relation;
use crate::adversary::dice::Dice;
use crate::adversary::episode::Episode;

/// The most entries. This limits the memory of a campaign.
const CAPACITY: usize = 4_000;
/// A tournament compares so many drawn entries.
const TOURNAMENT_SIZE: usize = 5;
/// A visit weighs as much as so many events before the state. Long runs have more states, and would crowd out short ones.
const EVENTS_PER_VISIT: u64 = 40;

struct Entry {
    state: Rc<Episode>,
    /// The number of walks that have offered a state for its key, and the latest of them.
    visits: u64,
    last_walk: u64,
    /// The number of walks that have continued from it.
    uses: u64,
}

impl Entry {
    fn events(&self) -> u64 {
        self.state.runner.world().events()
    }

    fn cost(&self) -> u64 {
        (self.visits + self.uses) * EVENTS_PER_VISIT + self.events()
    }
}

/// The kept states of a campaign.
#[derive(Default)]
pub(super) struct States {
    entries: Vec<Entry>,
    /// The index of the entry for each key of two fields.
    indices: BTreeMap<u64, usize>,
    /// The events of the shortest run to each relation.
    shortest: BTreeMap<u64, u64>,
    walk: u64,
}

impl States {
    pub(super) const fn begin_walk(&mut self) {
        self.walk += 1;
    }

    /// Returns whether `state` has a new relation, or a shorter run to a known one.
    pub(super) fn offer(&mut self, state: &Episode, relations: &[Relation]) -> bool {
        let events = state.runner.world().events();
        let is_clearly_shorter = |other: u64| events + events / 8 < other;
        let mut is_new = false;
        let mut copy = None;
        let mut share = || Rc::clone(copy.get_or_insert_with(|| Rc::new(state.clone())));
        for relation in relations {
            let shortest = self.shortest.entry(relation.key).or_insert(u64::MAX);
            if !is_clearly_shorter(*shortest) {
                continue;
            }
            *shortest = events;
            is_new = true;
            for key in relation.keys_of_two_fields() {
                if let Some(index) = self.indices.get(&key) {
                    let entry = &mut self.entries[*index];
                    entry.visits += u64::from(entry.last_walk != self.walk);
                    entry.last_walk = self.walk;
                    if is_clearly_shorter(entry.events()) {
                        entry.state = share();
                    }
                } else if self.entries.len() < CAPACITY {
                    self.indices.insert(key, self.entries.len());
                    self.entries.push(Entry {
                        state: share(),
                        visits: 1,
                        last_walk: self.walk,
                        uses: 0,
                    });
                }
            }
        }
        is_new
    }

    /// A rare state. `None` while there is none.
    pub(super) fn take(&mut self, dice: &mut Dice) -> Option<&Episode> {
        let count = self.entries.len();
        let drawn = (0..count.min(TOURNAMENT_SIZE)).map(|_| dice.below(count));
        let index = drawn.min_by_key(|index| self.entries[*index].cost())?;
        let entry = &mut self.entries[index];
        entry.uses += 1;
        Some(&entry.state)
    }
}
