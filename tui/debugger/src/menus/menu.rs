//! Lists to choose from: places, file formats, and all actions by name.

use std::collections::BTreeSet;

use orrery_search::explore::Faults;
use orrery_sim::plan::Action as Intervention;
use orrery_sim::{ClientId, NodeId};
use serde_json::Value as Json;

use crate::export::Format;

use crate::input::action::Action;
use crate::input::key::Key;
use crate::input::keys::{Binding, Context, KEYS};
use crate::input::selection_keys::NAMED_COMMANDS;
use crate::navigation::place::Place;

/// A list to choose from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Menu {
    /// What it is about.
    pub title: String,
    /// The entries. There is at least one, unless a typed filter excludes all.
    pub entries: Vec<Entry>,
    /// The typed filter; `None` if the list has none.
    pub typed: Option<String>,
    /// The kind of list, if its entries can be edited.
    pub list: Option<List>,
    /// The place of the one that is chosen.
    pub chosen: usize,
}

/// A list whose entries can be changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum List {
    /// The runs that are open.
    Branches,
    /// The breakpoints.
    Stops,
    /// The marked events.
    Marks,
}

/// An entry of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// What it says.
    pub text: String,
    /// The effect of choosing it.
    pub then: Then,
}

/// The effect of choosing an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Then {
    /// Applies this intervention.
    Do(Box<Intervention<Json>>),
    /// Opens another list.
    Choose(Menu),
    /// Shows the ways to partition these nodes from the others. A node that just changed sides remains selected.
    Sides(BTreeSet<NodeId>, Option<NodeId>),
    /// Asks for an operation, which the client then invokes at this node first.
    Ask(ClientId, Option<NodeId>),
    /// Explores everything that can follow here, with these faults.
    Explore(Faults),
    /// Goes to this event.
    Go(u64),
    /// Switches to the run with this number.
    Branch(u32),
    /// Goes to the next match of this breakpoint.
    Stop(usize),
    /// Exports the run in this format.
    Export(Format),
    /// Executes this action, as if its key had been pressed.
    Act(Action),
}

impl Menu {
    /// A list to choose from once.
    pub fn new(title: impl Into<String>, entries: Vec<Entry>) -> Self {
        Self { title: title.into(), entries, typed: None, list: None, chosen: 0 }
    }

    /// A list whose entries can be changed.
    pub(crate) fn of_list(list: List, title: &str, entries: Vec<Entry>, chosen: usize) -> Self {
        Self { list: Some(list), chosen, ..Self::new(title, entries) }
    }

    /// A list of events, each with a description. The first selectable one is `chosen`.
    pub(crate) fn of_events(
        title: impl Into<String>,
        events: Vec<(u64, String)>,
        chosen: usize,
    ) -> Self {
        let entry = |(event, text): (u64, String)| Entry { text, then: Then::Go(event) };
        Self { chosen, ..Self::new(title, events.into_iter().map(entry).collect()) }
    }

    /// The kinds of files that a run can be written as.
    pub(crate) fn of_exports() -> Self {
        let entry = |format: Format| {
            let (name, summary) = format.name_and_summary();
            Entry { text: format!("{name:<10} {summary}"), then: Then::Export(format) }
        };
        let formats = Format::ALL.into_iter().filter(|format| !format.needs_command());
        let entries = formats.map(entry).collect();
        Self::new("write the run as", entries)
    }

    /// All actions whose texts contain the typed filter, ignoring case.
    pub(crate) fn of_everything(typed: String) -> Self {
        let wanted = typed.to_lowercase();
        let entry = |line: &Binding| {
            let keys: Vec<String> = line.keys.iter().map(Key::to_string).collect();
            let text = format!("{:<10} {}", keys.join(" "), line.help);
            Entry { text, then: Then::Act(line.action.clone()) }
        };
        let fits = |line: &&Binding| {
            line.context == Context::Run
                && line.action != Action::Palette
                && (line.help.to_lowercase().contains(&wanted)
                    || line.action.name().contains(&wanted))
        };
        let mut entries: Vec<Entry> = KEYS.iter().filter(fits).map(entry).collect();
        // `lose` is a part of "close", but begins no word of a key. So "lose a message" comes before "close the run".
        let has_good_match = KEYS.iter().filter(fits).any(|line| {
            begins_a_word(&wanted, line.help) || begins_a_word(&wanted, line.action.name())
        });
        let index = if has_good_match { entries.len() } else { 0 };
        entries.splice(index..index, named_commands(&wanted));
        // `start` and `end` are the names of commands too.
        if let Ok(Place::Event(_) | Place::Time(_) | Place::Violation) = wanted.parse() {
            let text = format!("{:<10} go to {}", "g", wanted.trim());
            entries.insert(0, Entry { text, then: Then::Act(Action::GoTo(wanted)) });
        }
        let title = if typed.is_empty() {
            String::from("type what you want to do, or a time to go to")
        } else if entries.is_empty() {
            format!(": {typed}   no command has these words; Esc closes")
        } else {
            format!(": {typed}")
        };
        Self { typed: Some(typed), ..Self::new(title, entries) }
    }

    /// The selected entry.
    pub fn entry(&self) -> Option<&Entry> {
        self.entries.get(self.chosen)
    }
}

/// Whether `wanted`, which is in lower case, stands in `text` at the beginning of a word.
fn begins_a_word(wanted: &str, text: &str) -> bool {
    let text = text.to_lowercase();
    text.match_indices(wanted).any(|(index, _)| !text[..index].ends_with(char::is_alphanumeric))
}

/// The commands without a key of their own that have a word beginning with `wanted`.
fn named_commands(wanted: &str) -> Vec<Entry> {
    let mut entries = vec![];
    for command in NAMED_COMMANDS {
        if begins_a_word(wanted, command.help) {
            let text = format!("{:<10} {}", "", command.help);
            entries.push(Entry { text, then: Then::Act(command.action) });
        }
    }
    entries
}
