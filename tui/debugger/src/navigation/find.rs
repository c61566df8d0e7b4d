//! Searches the events for a text, and marks events.

use orrery_explain::events::{Row, RowKind};
use orrery_explain::session::why;

use crate::menus::menu::{Entry, List, Menu, Then};
use crate::state::model::Model;

/// A search and its results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// What was searched for, in lower case.
    pub text: String,
    /// The events that contain it.
    pub hits: Vec<u64>,
}

impl Model {
    /// The events whose text contains `text`, whatever the case.
    pub fn find(&self, text: &str) -> Search {
        // Rows have the ids of nodes, where the screen has their names.
        let with_ids = self.session().groups().with_ids(text).to_lowercase();
        let text = text.to_lowercase();
        let has_name = with_ids != text;
        let rows = self.session().rows();
        let hits = rows
            .filter(|row| contains(row, &text) || (has_name && contains(row, &with_ids)))
            .map(|row| row.number)
            .collect();
        Search { text, hits }
    }

    /// Searches for `text` and goes to the next match.
    ///
    /// # Errors
    /// If no event contains it.
    pub(crate) fn search_for(&mut self, text: &str) -> Result<(), String> {
        self.watches.asked = None;
        if text.is_empty() {
            self.search = None;
            return Ok(());
        }
        let search = self.find(text);
        let Some(first) = search.hits.first().copied() else {
            return Err(format!("no event mentions `{text}`"));
        };
        let here = self.cursor();
        let hit = search.hits.iter().copied().find(|hit| here <= *hit).unwrap_or(first);
        self.search = Some(search);
        self.go(hit);
        self.say_hit();
        Ok(())
    }

    /// Goes to the next or previous match of the search or of the requested predicate.
    pub(crate) fn next_hit(&mut self, is_forward: bool) {
        if self.watches.asked.is_some() {
            return self.head(is_forward, true);
        }
        let Some(search) = &self.search else {
            return self.say("nothing was searched for yet: / searches");
        };
        let here = self.cursor();
        let hits = &search.hits;
        let hit = if is_forward {
            hits.iter().find(|hit| here < **hit).or(hits.first())
        } else {
            hits.iter().rev().find(|hit| **hit < here).or(hits.last())
        };
        if let Some(hit) = hit.copied() {
            self.play.is_on = false;
            self.go(hit);
            self.say_hit();
        }
    }

    /// Reports the number of the current match.
    fn say_hit(&mut self) {
        let here = self.cursor();
        if let Some(search) = &self.search {
            let number = search.hits.partition_point(|hit| *hit <= here);
            let text =
                format!("`{}`: {number} of {}; n next, N previous", search.text, search.hits.len());
            self.say(text);
        }
    }

    /// Opens the chain of events that led to the one at the cursor.
    pub(crate) fn open_why(&mut self) {
        let here = self.cursor();
        let cone = why::cone(self.session(), here);
        let grounds = why::grounds(self.session(), here);
        if cone.chain.len() < 2 && grounds.is_empty() {
            return self.say("no event caused this one");
        }
        let told = |event: &u64| {
            let row = self.session().row(*event)?;
            let node = row.node.map(|node| format!("{node} ")).unwrap_or_default();
            Some((*event, format!("{event:>6} {} {node}{}", row.time, row.title)))
        };
        let grounds =
            grounds.iter().map(|(event, fact)| (*event, format!("{event:>6} rests on: {fact}")));
        let chain: Vec<(u64, String)> = grounds.chain(cone.chain.iter().filter_map(told)).collect();
        let (all, faults, last) = (cone.events.len(), cone.faults.len(), chain.len() - 1);
        let title = format!("because (of {all} events before it, {faults} of them faults)");
        self.menus = vec![Menu::of_events(title, chain, last)];
    }

    /// Marks the event at the cursor, or takes its mark away.
    pub(crate) fn bookmark(&mut self) {
        let here = self.cursor();
        let marks = &mut self.branches.here_mut().marks;
        if marks.remove(&here).is_some() {
            return self.say("no longer marked");
        }
        marks.insert(here, String::new());
        self.say("marked: ' lists all marks, \" writes a note on this one");
    }

    /// Opens the list of marked events.
    pub(crate) fn open_bookmarks(&mut self) {
        if self.branches.here().marks.is_empty() {
            return self.say("nothing is marked: m marks the event at the cursor");
        }
        self.menus = vec![self.bookmarks_menu(0)];
    }

    /// The list of marked events as they are now.
    pub(crate) fn bookmarks_menu(&self, chosen: usize) -> Menu {
        let entry = |(event, note): (&u64, &String)| {
            let row = self.session().row(*event);
            let text = row.map(|row| format!("{} {}", row.time, row.title));
            let text = text.unwrap_or_else(|| String::from("the start"));
            let note = if note.is_empty() { String::new() } else { format!(": {note}") };
            Entry { text: format!("{event:>6} {text}{note}"), then: Then::Go(*event) }
        };
        let last = if self.is_hiding() { self.last() } else { u64::MAX };
        let entries = self.branches.here().marks.range(..=last).map(entry).collect();
        Menu::of_list(List::Marks, "marked events", entries, chosen)
    }
}

/// Whether one of the texts of `row` contains `text`, which is in lower case.
fn contains(row: &Row, text: &str) -> bool {
    let node = row.node.map(|node| node.to_string());
    let client = match row.kind {
        RowKind::Ask { client, .. } | RowKind::GiveUp { client } => Some(client.to_string()),
        _ => None,
    };
    let violation = row.violation.as_ref().map(ToString::to_string);
    let single = [&client, &row.payload, &row.new_role, &violation];
    let effects = row.effect_lines();
    let mut all = single
        .into_iter()
        .flatten()
        .chain([&row.title])
        .chain(&effects)
        .chain(row.notes.iter().map(|note| &note.text))
        .chain(&row.narration);
    // A node must be named completely, so that n1 does not match n12.
    node.as_deref() == Some(text) || all.any(|part| part.to_lowercase().contains(text))
}
