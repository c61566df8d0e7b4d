//! What the user can select, and what is selected.
//!
//! An *offer* is a message, a timer or a node on which the user can act at the cursor. The offers form one list, through which
//! Up and Down move. Every run offers the messages of its diagram and its nodes. In free play time stands still, so the list
//! begins with the *pending* offers: the messages and timers of which the user can make one happen next.

use orrery_explain::events::{Fate, Message as LoggedMessage, NodeView};
use orrery_sim::plan::{Action as Intervention, MessageAddress, Target};
use orrery_sim::{NodeId, SimTime};
use serde_json::Value as Json;

use super::model::Model;

/// The identity of an offer. It stays the same while the list around the offer changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Selection {
    Message(MessageAddress),
    Timer { node: NodeId, kind: &'static str },
    Node(NodeId),
}

/// A line of the list.
pub(crate) enum Offer<'a> {
    Message(OfferedMessage),
    Timer(Timer<'a>),
    Node(&'a NodeView),
}

/// A message in the list.
pub(crate) struct OfferedMessage {
    pub address: MessageAddress,
    /// The content in one line, or the kind if the content is not known.
    pub label: String,
    /// The fate at the cursor.
    pub fate: Fate,
    /// The way of the message so far. `None` for a pending message.
    pub drawn: Option<LoggedMessage>,
}

/// A timer that an intervention can fire.
pub(crate) struct Timer<'a> {
    pub node: NodeId,
    pub label: &'a str,
    pub due: Option<SimTime>,
    kind: &'static str,
}

impl Timer<'_> {
    pub(crate) fn fire(&self) -> Intervention<Json> {
        Intervention::Fire { node: Target::Node(self.node), timer: self.kind.into() }
    }
}

impl Offer<'_> {
    pub(crate) const fn selection(&self) -> Selection {
        match self {
            Self::Message(message) => Selection::Message(message.address),
            Self::Timer(timer) => Selection::Timer { node: timer.node, kind: timer.kind },
            Self::Node(node) => Selection::Node(node.id),
        }
    }

    fn is_under_way(&self) -> bool {
        matches!(self, Self::Message(message) if message.fate == Fate::InFlight)
    }

    /// Whether the user can make this offer happen next.
    pub(crate) const fn is_pending(&self) -> bool {
        match self {
            Self::Message(message) => message.drawn.is_none(),
            Self::Timer(_) => true,
            Self::Node(_) => false,
        }
    }
}

impl Model {
    /// Whether the run waits for the user to choose what happens next.
    pub(crate) fn is_time_stopped(&self) -> bool {
        self.is_free_play() && self.index().violation() != Some(self.cursor())
    }

    /// The first timer of each kind on each node. An intervention names a kind, so it cannot reach the others.
    pub(crate) fn timers(&self) -> Vec<Timer<'_>> {
        let mut timers = vec![];
        for node in &self.session().view().nodes {
            let kinds = self.session().timer_kinds(node.id);
            for (index, ((label, due), kind)) in node.timers.iter().zip(kinds).enumerate() {
                if !kinds[..index].contains(kind) {
                    timers.push(Timer { node: node.id, label, due: *due, kind });
                }
            }
        }
        timers
    }

    /// The messages that can arrive and then the timers, each in the order in which they are due. The list numbers them from 1.
    pub(crate) fn pending_offers(&self) -> Vec<Offer<'_>> {
        let mut offers = vec![];
        if !self.is_time_stopped() {
            return offers;
        }
        let view = self.session().view();
        for flight in view.in_flight.iter().chain(&view.kept_back) {
            let address = flight.message;
            let is_link_open = !view.closed.contains((address.from, address.to));
            let is_receiver_up = view.nodes.get(address.to.index()).is_some_and(|node| node.is_up);
            if is_link_open && is_receiver_up {
                let fate = if flight.arrives.is_some() { Fate::InFlight } else { Fate::Held };
                let label = flight.payload.clone();
                offers.push(Offer::Message(OfferedMessage { address, label, fate, drawn: None }));
            }
        }
        let mut timers = self.timers();
        timers.sort_by_key(|timer| timer.due.unwrap_or(SimTime::MAX));
        offers.extend(timers.into_iter().map(Offer::Timer));
        offers
    }

    /// The whole list: the pending offers, the other messages of the diagram in the order of their rows, and the nodes.
    pub(crate) fn offers(&self) -> Vec<Offer<'_>> {
        let mut offers = self.pending_offers();
        for message in self.messages_of_diagram() {
            let address = message.logged.address;
            let Some(fate) = message.logged.fate_at(self.cursor()) else { continue };
            if offers.iter().any(|offer| offer.selection() == Selection::Message(address)) {
                continue;
            }
            let label = self.content_in_network(address).unwrap_or(message.label);
            let drawn = Some(message.logged);
            offers.push(Offer::Message(OfferedMessage { address, label, fate, drawn }));
        }
        offers.extend(self.session().view().nodes.iter().map(Offer::Node));
        offers
    }

    /// The content of a message, if it is in flight or held at the cursor.
    pub(super) fn content_in_network(&self, address: MessageAddress) -> Option<String> {
        let view = self.session().view();
        let mut flights = view.in_flight.iter().chain(&view.kept_back);
        flights.find(|flight| flight.message == address).map(|flight| flight.payload.clone())
    }

    /// The selected offer.
    pub(crate) fn selected_offer(&self) -> Option<Offer<'_>> {
        let selection = self.selection()?;
        self.offers().into_iter().find(|offer| offer.selection() == selection)
    }

    /// The identity of the selected offer. Only a picture that stands still has one.
    pub(crate) fn selection(&self) -> Option<Selection> {
        if self.is_animating() || self.play.is_on { None } else { self.drawing.selection }
    }

    /// Whether the list has this offer. A message in a later row of the diagram may not have been sent yet.
    pub(crate) fn is_offered(&self, selection: Option<Selection>) -> bool {
        self.offers().iter().any(|offer| Some(offer.selection()) == selection)
    }

    /// Selects an offer, if the list has it. Details that show the selection follow it.
    pub(crate) fn select(&mut self, selection: Option<Selection>) {
        self.play.is_on = false;
        self.drawing.selection = if self.is_offered(selection) { selection } else { None };
        if self.reading.is_some() {
            self.read_selection();
        }
    }

    /// Selects the next offer. If nothing is selected, that is the first message under way, because the user can still lose or delay
    /// it. Without such a message, it is the last one, which is nearest to the cursor.
    pub(super) fn select_next(&mut self) {
        let offers = self.offers();
        let mut all: Vec<Selection> = offers.iter().map(Offer::selection).collect();
        if self.selection().is_none() && !self.is_time_stopped() {
            let last_message = offers.iter().rposition(|offer| matches!(offer, Offer::Message(_)));
            all.rotate_left(
                offers.iter().position(Offer::is_under_way).or(last_message).unwrap_or(0),
            );
        }
        self.select_following(all);
    }

    /// Selects the previous offer. If nothing is selected, that is the last node.
    pub(super) fn select_previous(&mut self) {
        let all = self.offers().iter().rev().map(Offer::selection).collect();
        self.select_following(all);
    }

    fn select_following(&mut self, order: Vec<Selection>) {
        // The list is a ring. In free play, its line "the run goes on by itself" selects nothing.
        let after_last = if self.is_time_stopped() { None } else { order.first().copied() };
        let mut rest = order.into_iter();
        if let Some(current) = self.selection() {
            rest.find(|selection| *selection == current);
        }
        self.select(rest.next().or(after_last));
    }
}
