//! What can be done with a selected message, timer or node. The footer and the keys both read it here.

use orrery_explain::events::{Fate, NodeView};

use super::model::Model;
use super::selection::{Offer, OfferedMessage};
use super::shortcuts::Shortcut;
use crate::input::action::Action;
use crate::input::key::Key;

/// One thing to do with the selection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    Deliver,
    Fire,
    Read,
    Lose,
    Delay,
    Crash,
    Restart,
    CutOff,
    Heal,
}

impl Verb {
    pub(crate) const fn key(self) -> Key {
        match self {
            Self::Deliver | Self::Fire => Key::Enter,
            Self::Read => Key::Char('v'),
            Self::Lose | Self::CutOff => Key::Char('x'),
            Self::Delay => Key::Char('d'),
            Self::Crash => Key::Char(Shortcut::Crash.letter()),
            Self::Restart => Key::Char(Shortcut::Restart.letter()),
            Self::Heal => Key::Char(Shortcut::Heal.letter()),
        }
    }

    /// The word after the key in the footer.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Deliver => "deliver",
            Self::Fire => "fire",
            Self::Read => "read",
            Self::Lose => "lose",
            Self::Delay => "delay",
            Self::Crash => "crash",
            Self::Restart => "restart",
            Self::CutOff => "cut off",
            Self::Heal => "heal",
        }
    }

    pub(crate) const fn action(self) -> Action {
        match self {
            Self::Deliver | Self::Fire => Action::Accept,
            Self::Read => Action::Read,
            Self::Lose => Action::Lose,
            Self::Delay => Action::Delay,
            Self::CutOff => Action::CutOff,
            Self::Crash => Action::Shortcut(Shortcut::Crash),
            Self::Restart => Action::Shortcut(Shortcut::Restart),
            Self::Heal => Action::Shortcut(Shortcut::Heal),
        }
    }

    /// The verb of an action, if that action means nothing without a selection.
    pub(super) fn of(action: &Action) -> Option<Self> {
        let verbs = [Self::Read, Self::Lose, Self::Delay, Self::CutOff];
        verbs.into_iter().find(|verb| verb.action() == *action)
    }
}

impl Offer<'_> {
    /// The verbs for this kind of offer. Some may not apply at the moment, as `Lose` does not to a lost message.
    pub(crate) const fn verbs(&self) -> &'static [Verb] {
        match self {
            Self::Message(_) if self.is_pending() => {
                &[Verb::Deliver, Verb::Lose, Verb::Delay, Verb::Read]
            }
            Self::Message(_) => &[Verb::Read, Verb::Lose, Verb::Delay],
            Self::Timer(_) => &[Verb::Fire],
            Self::Node(_) => &[Verb::Read, Verb::Crash, Verb::Restart, Verb::CutOff, Verb::Heal],
        }
    }
}

impl Model {
    /// Why `verb` does not apply to `offer` at the cursor. `None` if it does.
    pub(crate) fn objection(&self, verb: Verb, offer: &Offer<'_>) -> Option<&'static str> {
        if verb != Verb::Read && self.session().recorded().is_some() {
            return Some("a recording cannot be changed: open the run from its token");
        }
        match offer {
            Offer::Message(message) => objection_to_message(verb, message),
            Offer::Timer(_) => None,
            Offer::Node(node) => self.objection_to_node(verb, node),
        }
    }

    fn objection_to_node(&self, verb: Verb, node: &NodeView) -> Option<&'static str> {
        let view = self.session().view();
        let closed_links = view.closed.iter().filter(|link| link.0 == node.id || link.1 == node.id);
        let is_cut_off = closed_links.count() >= 2 * (view.nodes.len() - 1);
        match verb {
            Verb::Crash if !node.is_up => Some("this node is down"),
            Verb::Restart if node.is_up || node.incarnation == 0 => {
                Some("this node has not crashed")
            }
            Verb::CutOff if is_cut_off => Some("this node reaches no other node"),
            Verb::Heal if !self.may_have_link_faults() => Some("the network has no partition"),
            _ => None,
        }
    }
}

fn objection_to_message(verb: Verb, message: &OfferedMessage) -> Option<&'static str> {
    match verb {
        Verb::Lose | Verb::Delay if message.fate.is_loss() => Some("this message is lost already"),
        Verb::Delay if message.fate == Fate::Held => Some("a fault holds this message up already"),
        _ => None,
    }
}
