//! Caches the descriptions of events, which are made on demand.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::events::row::Row;

/// The number of events that are described together.
const WINDOW: u64 = 256;
/// The largest number of windows to keep.
const MAX_WINDOWS: usize = 64;

/// The recently described events.
#[derive(Clone, Default)]
pub(super) struct Rows {
    windows: BTreeMap<u64, Window>,
    /// Counts requests, to find the window that was not used for the longest time.
    asked: u64,
}

#[derive(Clone)]
struct Window {
    rows: Rc<[Rc<Row>]>,
    asked: u64,
}

/// The event before the window that contains `event`, and the last event of that window.
pub(super) const fn window(event: u64) -> (u64, u64) {
    let before = event.saturating_sub(1) / WINDOW * WINDOW;
    (before, before + WINDOW)
}

impl Rows {
    /// The row of `event`, if its window is cached.
    pub(super) fn get(&mut self, event: u64) -> Option<Rc<Row>> {
        let (before, _) = window(event);
        self.asked += 1;
        let kept = self.windows.get_mut(&before)?;
        kept.asked = self.asked;
        kept.rows.get((event - before).checked_sub(1)? as usize).cloned()
    }

    /// Keeps the rows of a window that starts after the event `before`.
    pub(super) fn keep(&mut self, before: u64, rows: Vec<Rc<Row>>) {
        self.windows.insert(before, Window { rows: rows.into(), asked: self.asked });
        if self.windows.len() <= MAX_WINDOWS {
            return;
        }
        let oldest = self.windows.iter().min_by_key(|(_, kept)| kept.asked);
        if let Some(before) = oldest.map(|(before, _)| *before) {
            self.windows.remove(&before);
        }
    }

    /// The windows that end at or before `event`.
    pub(super) fn up_to(&self, event: u64) -> Self {
        let mut copy = self.clone();
        copy.windows.retain(|before, _| before + WINDOW <= event);
        copy
    }
}
