//! Shows the fields of the selected message or node in the details.

use orrery_explain::events::{Fate, Row};
use orrery_sim::plan::MessageAddress;
use orrery_sim::{NodeId, SimTime, Value};

use super::model::Model;
use super::selection::{Offer, OfferedMessage};

/// What the details show in place of their pane.
pub(crate) enum Reading {
    Message(Box<MessageDetails>),
    Node(NodeId),
}

/// All that the run knows about one message at the cursor.
pub(crate) struct MessageDetails {
    pub address: MessageAddress,
    /// The protocol's short words for the content.
    pub label: String,
    /// `None` in a recording, which has only the text of a message.
    pub fields: Option<Value>,
    pub sent_at: Option<SimTime>,
    pub fate: Fate,
    /// The event in which the receiver has handled the message.
    pub handling: Option<Row>,
}

impl Model {
    /// Shows the selection in the details. A timer has no fields, so its node is shown.
    pub(super) fn read_selection(&mut self) {
        self.scroll = 0;
        self.reading = self.selected_offer().map(|offer| match offer {
            Offer::Message(message) => Reading::Message(Box::new(self.details_of(message))),
            Offer::Timer(timer) => Reading::Node(timer.node),
            Offer::Node(node) => Reading::Node(node.id),
        });
    }

    fn details_of(&self, message: OfferedMessage) -> MessageDetails {
        let OfferedMessage { address, label, fate, drawn } = message;
        let drawn = drawn.as_ref();
        let mut handling = None;
        if fate == Fate::Handled {
            handling = drawn.and_then(|drawn| self.row(drawn.ended)).as_deref().cloned();
        }
        // A pending message is in the network at the cursor.
        let event = drawn.map_or(self.cursor(), |drawn| drawn.sent);
        let fields = self.session().message(event, address);
        let sent_at = drawn.map(|drawn| drawn.sent_at);
        MessageDetails { address, label, fields, sent_at, fate, handling }
    }
}
