//! The keys that act on the selection, and the commands that only `:` lists.

use super::action::Action;
use super::key::Key;
use crate::state::model::Model;
use crate::state::verbs::Verb;

/// A command that has no line in the table of keys.
pub(crate) struct NamedCommand {
    pub action: Action,
    pub help: &'static str,
}

/// Without a selection, each verb first selects something that fits.
pub(crate) const NAMED_COMMANDS: [NamedCommand; 4] = [
    NamedCommand { action: Verb::Lose.action(), help: "lose a message: select it, then x" },
    NamedCommand { action: Verb::Delay.action(), help: "delay a message: select it, then d" },
    NamedCommand { action: Verb::CutOff.action(), help: "cut off a node: select it, then x" },
    NamedCommand {
        action: Action::OpenList,
        help: "lessons and scenarios: leave the run for their list",
    },
];

impl Model {
    /// The action of a key that the selection or the list of free play has taken from the table of keys.
    pub(crate) fn selection_action(&self, key: Key) -> Option<Action> {
        if let Key::Char(digit @ '1'..='9') = key
            && self.is_time_stopped()
        {
            return Some(Action::Type(digit));
        }
        let verbs = self.selected_offer()?.verbs();
        verbs.iter().find(|verb| verb.key() == key).map(|verb| verb.action())
    }
}
