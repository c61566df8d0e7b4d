//! Opens the page that shows a selected message or node in full.

use orrery_harness::internal::Fate;
use orrery_harness::session::{Row, RowKind};
use orrery_sim::plan::MessageAddress;
use orrery_sim::{NodeId, SimTime};

use super::model::Model;
use super::selection::OfferedMessage;

/// What the page shows.
pub(in crate::ui) enum Reading {
    Message(Box<MessageDetails>),
    Node(NodeId),
}

/// All that the run knows about one message at the cursor.
pub(in crate::ui) struct MessageDetails {
    pub address: MessageAddress,
    /// The protocol's short words for the content.
    pub label: String,
    /// The content with all fields. `None` if the link has lost the message at once.
    pub value: Option<String>,
    pub sent_at: Option<SimTime>,
    pub fate: Fate,
    /// The event in which the receiver has handled the message.
    pub handling: Option<Row>,
}

impl Model {
    pub(super) fn read_node(&mut self, node: NodeId) {
        self.open_reading(Reading::Node(node));
    }

    pub(super) fn read_message(&mut self, message: &OfferedMessage) {
        let drawn = message.drawn.as_ref();
        let mut handling = None;
        if message.fate == Fate::Handled {
            handling = drawn.and_then(|drawn| self.row(drawn.ended)).as_deref().cloned();
        }
        let had_labels = self.branches.has_labels();
        self.session_mut().use_labels(true);
        let label = self.content_of(message).unwrap_or_else(|| message.label.clone());
        self.session_mut().use_labels(false);
        let value = self.content_of(message);
        self.session_mut().use_labels(had_labels);
        let details = MessageDetails {
            address: message.address,
            label,
            value,
            sent_at: drawn.map(|drawn| drawn.sent_at),
            fate: message.fate,
            handling,
        };
        self.open_reading(Reading::Message(Box::new(details)));
    }

    fn open_reading(&mut self, reading: Reading) {
        self.reading = Some(reading);
        self.has_about = false;
        self.help = Some(0);
    }

    /// The content of a message: from its arrival, or else from the network just after its sending.
    fn content_of(&mut self, message: &OfferedMessage) -> Option<String> {
        let Some(drawn) = &message.drawn else { return self.content_in_network(message.address) };
        if let Some(row) = self.row(drawn.ended)
            && matches!(row.kind, RowKind::Arrive { message, .. } if message == drawn.address)
            && row.payload.is_some()
        {
            return row.payload.clone();
        }
        let here = self.cursor();
        self.session_mut().seek(drawn.sent).ok()?;
        let content = self.content_in_network(message.address);
        self.session_mut().seek(here).ok()?;
        content
    }
}
