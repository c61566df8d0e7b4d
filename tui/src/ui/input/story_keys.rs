//! The keys that mean something else in the story view than in the debugger, and the commands that only `:` lists.

use super::action::Action;
use super::key::Key;
use crate::ui::state::model::Model;
use crate::ui::state::verbs::Verb;

/// A command that has no line in the table of keys.
pub(in crate::ui) struct NamedCommand {
    pub action: Action,
    pub help: &'static str,
}

/// Without a selection, each verb first opens the story view and selects something that fits.
pub(in crate::ui) const NAMED_COMMANDS: [NamedCommand; 5] = [
    NamedCommand { action: Verb::Lose.action(), help: "lose a message: select it, then x" },
    NamedCommand { action: Verb::Delay.action(), help: "delay a message: select it, then d" },
    NamedCommand {
        action: Verb::Read.action(),
        help: "read a message or the state of a node: select it, then v",
    },
    NamedCommand { action: Verb::CutOff.action(), help: "cut off a node: select it, then x" },
    NamedCommand {
        action: Action::OpenList,
        help: "lessons and scenarios: leave the run for their list",
    },
];

impl Model {
    /// The action of a key in the story view, if the table of keys does not decide it.
    pub(in crate::ui) fn story_action(&self, key: Key) -> Option<Action> {
        if let Some(action) = self.selection_action(key) {
            return Some(action);
        }
        match key {
            Key::Char(digit @ '1'..='9') if self.is_time_stopped() => Some(Action::Type(digit)),
            Key::Right => Some(Action::NextLandmark),
            Key::Left | Key::Backspace => Some(Action::PreviousLandmark),
            _ => None,
        }
    }

    /// The action of a key that moves the selection, or applies a verb to it.
    pub(in crate::ui) fn selection_action(&self, key: Key) -> Option<Action> {
        match key {
            Key::Up => Some(Action::SelectPrevious),
            Key::Down => Some(Action::SelectNext),
            _ => {
                let verbs = self.selected_offer()?.verbs();
                verbs.iter().find(|verb| verb.key() == key).map(|verb| verb.action())
            }
        }
    }
}
