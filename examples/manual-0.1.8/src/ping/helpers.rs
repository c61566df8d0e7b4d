//! Stand-ins for the private code that `ping.rs` imports.

use std::collections::BTreeMap;
use std::fmt::Display;

use orrery_sim::figure::{Cell, Tone};
use serde::Serialize;

macro_rules! bug {
    ($ctx:expr, $bug:ident, $statement:expr) => {
        if $ctx.bug(&$bug) {
            $statement;
        }
    };
}

pub(super) use bug;

pub(super) fn listed(tone: Tone, items: impl IntoIterator<Item: Display>) -> Cell {
    let words: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    tone.on(words.join(" "))
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct FirstEvents<K> {
    #[serde(skip)]
    events: BTreeMap<K, String>,
}

impl<K> Default for FirstEvents<K> {
    fn default() -> Self {
        Self { events: BTreeMap::new() }
    }
}

impl<K: Ord> FirstEvents<K> {
    pub(super) fn record(&mut self, what: K, when: impl Display) {
        self.events.entry(what).or_insert(when.to_string());
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(&K) -> bool) {
        self.events.retain(|what, _| is_kept(what));
    }

    pub(super) fn cite(&self, what: &K, fact: String) -> String {
        format!("{fact}, at {}", self.events[what])
    }
}
