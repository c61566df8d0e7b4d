//! What a story says about one event, before it is laid out.

use orrery_sim::groups::Groups;
use orrery_sim::step::Arrival;
use orrery_sim::{ClientId, NodeId, SimTime};

use crate::support::text::one_line;
use crate::view::session::{Row, RowKind};

/// Where the input of an event comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    Peer(NodeId),
    Client(ClientId),
    /// The node's start, timer or disk.
    Local,
    /// The text of a fault names its nodes itself.
    Fault,
}

/// When a row has a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// Always, even if that takes further rows.
    Essential,
    /// If it fits. It gets another row if the screen has room.
    Useful,
    /// If it fits.
    Optional,
}

/// One thing that an event has changed or caused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Part {
    pub text: String,
    /// The text with the old value, for wide screens.
    pub with_old: Option<String>,
    pub need: Need,
}

impl Part {
    pub(super) fn new(need: Need, text: &str) -> Self {
        Self { text: one_line(text), with_old: None, need }
    }

    /// Whether it stands in brackets, behind the list of changes.
    pub(super) fn is_remark(&self) -> bool {
        self.text.starts_with('[')
    }
}

/// An event of a story.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub(super) event: u64,
    /// The sync that shares its row.
    pub(super) sync: Option<u64>,
    pub(super) time: SimTime,
    pub(super) node: Option<NodeId>,
    pub(super) origin: Origin,
    pub(super) input: String,
    pub(super) parts: Vec<Part>,
    /// What the node printed, the scenario's narration, and an oracle's doubt, each after its sign.
    pub(super) below: Vec<(char, String)>,
    /// Whether it keeps its useful parts on a small screen.
    pub(super) is_central: bool,
}

const PRINTED: char = '|';
pub(super) const NARRATION: char = '*';
pub(super) const DOUBT: char = '^';

impl Entry {
    /// The event of `row`, with its input alone.
    pub fn of(row: &Row) -> Self {
        let (origin, input) = match &row.kind {
            RowKind::Arrive { message, fate, .. } => {
                let fate = match fate {
                    Arrival::Handled => "",
                    Arrival::Waits => " (waits)",
                    Arrival::Damaged => " (damaged)",
                    Arrival::Down | Arrival::CutOff | Arrival::Clogged => " (not delivered)",
                };
                let label = row.payload.as_ref().unwrap_or(&row.title);
                (Origin::Peer(message.from), format!("{label}{fate}"))
            }
            RowKind::Ask { client, .. } => (Origin::Client(*client), row.title.clone()),
            RowKind::Fault { .. } => (Origin::Fault, row.title_with_sides()),
            RowKind::Panic => (Origin::Local, format!("panics: {}", row.title)),
            _ => (Origin::Local, row.title.clone()),
        };
        Self {
            event: row.number,
            sync: None,
            time: row.time,
            node: row.node,
            origin,
            input: one_line(&input),
            parts: vec![],
            below: vec![],
            is_central: false,
        }
    }

    /// Gives the input other words, which a small screen does not shorten.
    pub fn set_input(&mut self, input: &str) {
        self.input = one_line(input);
        self.is_central = true;
    }

    /// Leaves out the input and its sender.
    pub fn hide_input(&mut self) {
        self.origin = Origin::Local;
        self.input.clear();
    }

    /// Adds something that the event has changed or caused.
    pub fn add_change(&mut self, change: &str) {
        self.parts.push(Part::new(Need::Essential, change));
    }

    /// Adds a line that the node has printed.
    pub fn add_printed(&mut self, line: &str) {
        self.below.push((PRINTED, one_line(line)));
    }

    pub(super) const fn peer(&self) -> Option<NodeId> {
        if let Origin::Peer(peer) = self.origin { Some(peer) } else { None }
    }

    /// The input after its sender and receiver: `n1 -> n2 Vote`.
    pub(super) fn addressed_input(&self, groups: &Groups) -> String {
        let input = &self.input;
        match (self.origin, self.node.map(|node| groups.name_of(node))) {
            (Origin::Fault, _) | (_, None) => input.clone(),
            (Origin::Peer(from), Some(to)) => format!("{} -> {to} {input}", groups.name_of(from)),
            (Origin::Client(from), Some(to)) => format!("{from} -> {to} {input}"),
            (Origin::Local, Some(node)) => format!("{node} {input}").trim_end().into(),
        }
    }

    /// Calls the nodes of groups by their names, except in what a node has printed.
    pub(crate) fn use_names(&mut self, groups: &Groups) {
        let mut below = std::mem::take(&mut self.below);
        let own = below.iter_mut().filter(|(sign, _)| *sign != PRINTED).map(|(_, text)| text);
        for text in self.texts_mut().chain(own) {
            *text = groups.with_names(text).into();
        }
        self.below = below;
    }

    pub(crate) fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let parts =
            self.parts.iter_mut().flat_map(|it| it.with_old.iter_mut().chain([&mut it.text]));
        parts.chain(self.below.iter_mut().map(|(_, text)| text)).chain([&mut self.input])
    }

    /// Whether it mentions a time or a duration.
    pub(crate) fn mentions_time(&self) -> bool {
        let mut parts = self.parts.iter().filter(|part| part.need < Need::Optional);
        parts.any(|part| super::mentions_time(&part.text))
    }
}
