//! What a trace says in one row, before it is laid out.

use orrery_run::text::one_line;
use orrery_sim::groups::Groups;
use orrery_sim::{ClientId, NodeId, SimTime};

use crate::events::row::{Row, RowKind};
use crate::events::words;

/// Where the input of an event comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    Peers(Vec<NodeId>),
    Client(ClientId),
    /// The node's start, timer or disk.
    Local,
    /// The text of a fault names its nodes itself.
    Fault,
}

/// One thing that an event has changed or caused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Part {
    pub text: String,
    /// The text with the old value, for wide screens.
    pub with_old: Option<String>,
    /// Whether it only adds to what the row has said, and is not worth another line.
    pub is_optional: bool,
    /// The nodes that it is about.
    pub nodes: Vec<NodeId>,
}

impl Part {
    pub(super) fn new(text: &str) -> Self {
        Self { text: one_line(text), with_old: None, is_optional: false, nodes: vec![] }
    }

    pub(super) fn optional_if(self, is_optional: bool) -> Self {
        Self { is_optional, ..self }
    }

    /// Whether it stands in brackets, behind the list of changes.
    pub(super) fn is_remark(&self) -> bool {
        self.text.starts_with('[')
    }
}

/// A row of a trace.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The row has the number and the time of the first.
    pub(super) events: Vec<u64>,
    pub(super) time: SimTime,
    pub(super) nodes: Vec<NodeId>,
    pub(super) origin: Origin,
    pub(super) input: String,
    pub(super) parts: Vec<Part>,
    /// What the node printed, the scenario's narration, and an oracle's doubt, each after its sign.
    pub(super) below: Vec<(char, String)>,
    /// The row that it replies to, if it may join that.
    pub(super) request: Option<u64>,
    /// The nodes whose replies have joined it.
    pub(super) repliers: Vec<NodeId>,
    /// A sentence about the rest of the run.
    pub(super) then: Option<String>,
}

pub(super) const PRINTED: char = '|';
pub(super) const NARRATION: char = '*';
/// A line of the kernel about a crash. It is never shortened.
pub(super) const LOSS: char = '!';
pub(super) const DOUBT: char = '^';

impl Entry {
    /// The event of `row`, with its input alone.
    pub fn of(row: &Row) -> Self {
        let (origin, input) = match &row.kind {
            RowKind::Arrive { message, fate, .. } => {
                let fate =
                    words::short_fate(*fate).map(|fate| format!(" ({fate})")).unwrap_or_default();
                let label = row.payload.as_ref().unwrap_or(&row.title);
                (Origin::Peers(vec![message.from]), format!("{label}{fate}"))
            }
            RowKind::Ask { client, .. } => (Origin::Client(*client), row.title.clone()),
            RowKind::Fault { .. } => (Origin::Fault, row.title_with_sides()),
            RowKind::Panic => (Origin::Local, format!("panics: {}", row.title)),
            _ => (Origin::Local, row.title.clone()),
        };
        Self {
            events: vec![row.number],
            time: row.time,
            nodes: Vec::from_iter(row.node),
            origin,
            input: one_line(&input),
            parts: vec![],
            below: vec![],
            request: None,
            repliers: vec![],
            then: None,
        }
    }

    /// Gives the input other words.
    pub fn set_input(&mut self, input: &str) {
        self.input = one_line(input);
    }

    /// Leaves out the input and its sender.
    pub fn hide_input(&mut self) {
        self.origin = Origin::Local;
        self.input.clear();
    }

    /// Adds something that the event has changed or caused.
    pub fn add_change(&mut self, change: &str) {
        self.parts.push(Part { nodes: self.nodes.clone(), ..Part::new(change) });
    }

    /// Adds a line that the node has printed.
    pub fn add_printed(&mut self, line: &str) {
        self.below.push((PRINTED, one_line(line)));
    }

    pub(super) fn peers(&self) -> &[NodeId] {
        if let Origin::Peers(peers) = &self.origin { peers } else { &[] }
    }

    /// The input after its senders and receivers: `n1 -> n2 n3 Vote`.
    pub(super) fn addressed_input(&self, groups: &Groups) -> String {
        let input = &self.input;
        let to = names(&self.nodes, groups);
        match &self.origin {
            _ if to.is_empty() => input.clone(),
            Origin::Fault => input.clone(),
            Origin::Peers(from) => format!("{} -> {to} {input}", names(from, groups)),
            Origin::Client(from) => format!("{from} -> {to} {input}"),
            Origin::Local => format!("{to} {input}").trim_end().into(),
        }
    }

    /// The whole round: `Read key=a: Found value=3`. The replies leave out the fields that the request has shown.
    pub(super) fn with_replies(&self, replies: &Self, groups: &Groups) -> Self {
        let shown = fields(&self.input);
        let mut news = fields(&replies.input);
        news.retain(|field| !field.contains('=') || !shown.contains(field));
        let mut round = self.clone();
        round.input = format!("{}: {}", self.input, news.join(" "));
        round.repliers = replies.peers().to_vec();
        if round.repliers != self.nodes {
            round.input = format!("{} (from {})", round.input, names(&round.repliers, groups));
        }
        round.parts.extend(
            replies.parts.iter().filter(|part| !part.is_optional || !part.is_remark()).cloned(),
        );
        round.below.extend(replies.below.iter().cloned());
        round
    }

    /// Calls the nodes of groups by their names, except in what a node has printed.
    pub(crate) fn use_names(&mut self, groups: &Groups) {
        for text in self.own_texts_mut() {
            *text = groups.with_names(text).into();
        }
    }

    pub(crate) fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.texts_with_signs(|_| true)
    }

    /// Its texts, without what a node has printed.
    pub(super) fn own_texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.texts_with_signs(|sign| sign != PRINTED && sign != LOSS)
    }

    fn texts_with_signs(
        &mut self,
        is_wanted: fn(char) -> bool,
    ) -> impl Iterator<Item = &mut String> {
        let parts =
            self.parts.iter_mut().flat_map(|part| part.with_old.iter_mut().chain([&mut part.text]));
        let below = self.below.iter_mut().filter(move |(sign, _)| is_wanted(*sign));
        parts.chain(below.map(|(_, text)| text)).chain([&mut self.input])
    }

    /// Whether it mentions a time or a duration.
    pub(crate) fn mentions_time(&self) -> bool {
        let mut parts = self.parts.iter().filter(|part| !part.is_optional);
        parts.any(|part| super::mentions_time(&part.text))
    }
}

pub(super) fn names(nodes: &[NodeId], groups: &Groups) -> String {
    nodes.iter().map(|node| groups.name_of(*node)).collect::<Vec<_>>().join(" ")
}

/// Splits a label at the spaces outside of brackets and quotes.
fn fields(label: &str) -> Vec<&str> {
    let mut depth = 0;
    let mut is_quoted = false;
    let is_gap = |letter| {
        match letter {
            '"' => is_quoted = !is_quoted,
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
        letter == ' ' && depth == 0 && !is_quoted
    };
    label.split(is_gap).collect()
}
