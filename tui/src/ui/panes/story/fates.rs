//! The messages of the current unit in words, where slanted lines have no room: beside the rows of their nodes, or as a list.

use std::collections::BTreeMap;

use orrery_harness::words::listed;
use orrery_sim::NodeId;

use super::labels::{self, fate_sign};
use super::table::Rows;
use crate::ui::navigation::exchange::{Exchange, Message};
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;
use orrery_harness::internal::Fate;

const INDENT: usize = 2;

/// What a row says about one or more messages, or about an outcome.
struct Entry {
    event: u64,
    /// An entry with a lower rank gets its line first.
    rank: Rank,
    line: Line,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Outcome,
    Loss,
    Message,
    /// It is between two other nodes than the one that has begun the exchange.
    Aside,
}

/// One end of a message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Sender,
    Receiver,
}

impl Side {
    const fn node(self, message: &Message) -> NodeId {
        match self {
            Self::Sender => message.logged.address.from,
            Self::Receiver => message.logged.address.to,
        }
    }
}

struct Column<'a> {
    model: &'a Model,
    theme: &'a Theme,
    width: usize,
}

/// Draws, from the column `left` on, what has become of each node's messages.
pub(super) fn draw_column(
    model: &Model,
    theme: &Theme,
    exchange: &Exchange,
    (rows, left): (&Rows, usize),
    pen: &mut Pen<'_>,
) {
    let column = Column {
        model,
        theme,
        width: pen.width().saturating_sub(left + usize::from(rows.pitch > 1) * INDENT),
    };
    let entries = column.entries(exchange);
    if entries.is_empty() {
        return;
    }
    let first = rows.nodes.values().min().copied().unwrap_or(0);
    if first > 0 {
        pen.line(left, first - 1, &Line::of(Tone::Title, labels::unit(model, exchange)));
    }
    let mut bottom = 0;
    for (node, mut own) in entries {
        let Some(top) = rows.nodes.get(&node) else { continue };
        // A single line has the newest message and no older loss, because a retry may have made up for them.
        let newest = own.iter().filter(|it| it.rank != Rank::Aside).map(|it| it.event).max();
        let is_first =
            |it: &Entry| it.rank == Rank::Outcome || (Some(it.event) == newest && rows.pitch == 1);
        own.sort_by_key(|it| (!is_first(it), it.rank, std::cmp::Reverse(it.event)));
        own.truncate(rows.pitch);
        own.sort_by_key(|it| it.event);
        for (entry, y) in own.iter().zip(*top..) {
            // The further lines of a node are indented, so that they do not seem to be the next node's.
            pen.line(left + usize::from(y > *top) * INDENT, y, &entry.line);
            bottom = bottom.max(y);
        }
    }
    let last = rows.nodes.values().max().copied().unwrap_or(0);
    if let Some(latency) = labels::latency(exchange, model.cursor()) {
        pen.line(left, bottom.max(last) + 1, &Line::of(Tone::Faint, latency));
    }
}

impl Column<'_> {
    /// A message is in the row of the node that is not the hub of the exchange. The hub's row sums up what it has sent.
    fn entries(&self, exchange: &Exchange) -> BTreeMap<NodeId, Vec<Entry>> {
        let model = self.model;
        let here = model.cursor();
        let mut entries: BTreeMap<NodeId, Vec<Entry>> = BTreeMap::new();
        let mut add = |node, event, rank, line| {
            let own = entries.entry(node).or_default();
            own.retain(|entry| entry.line != line);
            own.push(Entry { event, rank, line });
        };
        let hub = labels::hub(model, exchange);
        let mut losses: BTreeMap<(NodeId, Side), Vec<&Message>> = BTreeMap::new();
        for group in broadcasts(exchange) {
            let mut receivers = vec![];
            for message in &group {
                let Some(fate) = message.logged.fate_at(here) else { continue };
                let side = if Some(message.logged.address.from) == hub {
                    Side::Receiver
                } else {
                    Side::Sender
                };
                let node = side.node(message);
                if fate.is_loss() {
                    losses
                        .entry((message.logged.address.from, Side::Sender))
                        .or_default()
                        .push(message);
                    if side == Side::Receiver {
                        losses.entry((node, side)).or_default().push(message);
                    }
                    continue;
                }
                let is_aside = side == Side::Sender && Some(message.logged.address.to) != hub;
                let rank = if is_aside { Rank::Aside } else { Rank::Message };
                add(node, message.logged.sent, rank, self.words(&[message], fate, side));
                receivers.extend((side == Side::Receiver).then_some(message.logged.address.to));
            }
            // The rows of the others have its replies.
            if !receivers.is_empty() && !group[0].is_answer {
                let logged = &group[0].logged;
                let kind = logged.kind;
                let texts =
                    [format!("sent {kind} to {}", listed(&receivers)), format!("sent {kind}")];
                add(
                    logged.address.from,
                    logged.sent,
                    Rank::Message,
                    self.fitting(Tone::Plain, self.theme.signs.to, texts),
                );
            }
        }
        for ((node, side), lost) in losses {
            let fates = distinct(lost.iter().filter_map(|message| message.logged.fate_at(here)));
            let fate = if let [only] = fates[..] { only } else { Fate::Lost };
            add(node, lost[lost.len() - 1].logged.sent, Rank::Loss, self.words(&lost, fate, side));
        }
        for (event, node, line) in labels::outcomes(model, self.theme, exchange) {
            add(node, event, Rank::Outcome, line);
        }
        entries
    }

    /// Messages with one fate, as one side sees them. Only lost ones come several at a time.
    fn words(&self, messages: &[&Message], fate: Fate, side: Side) -> Line {
        let first = messages[0];
        let kinds =
            distinct(messages.iter().map(|it| if it.is_answer { "reply" } else { it.logged.kind }));
        let kind = kinds[0];
        let peers = |peer: fn(&&Message) -> NodeId| listed(&distinct(messages.iter().map(peer)));
        let way = match side {
            Side::Sender => format!("to {}", peers(|it| it.logged.address.to)),
            Side::Receiver => format!("from {}", peers(|it| it.logged.address.from)),
        };
        let label = &first.label;
        let texts = match (fate, side) {
            (Fate::Handled, Side::Sender) if first.refusal.is_some() => {
                vec![format!("said no {way}")]
            }
            (Fate::Handled, Side::Receiver) if first.refusal.is_some() => {
                vec![format!("got a no {way}")]
            }
            (Fate::Handled, Side::Sender) => {
                vec![format!("{label} {way}"), format!("{kind} {way}")]
            }
            (Fate::Handled, Side::Receiver) => vec![format!("got {label}"), format!("got {kind}")],
            _ => {
                let [short, long] = labels::fate(fate);
                let all = kinds.join(", ");
                let mut texts = vec![format!("{all} {way} {long}"), format!("{all} {way} {short}")];
                texts.push(format!("{all} {short}"));
                texts.push(format!("{kind} {short}"));
                texts
            }
        };
        let (sign, tone) = fate_sign(first, fate, self.theme);
        self.fitting(tone, sign, texts)
    }

    /// The first of the texts that fits, or else the last.
    fn fitting(&self, tone: Tone, sign: &str, texts: impl IntoIterator<Item = String>) -> Line {
        let mut line = Line::default();
        for text in texts {
            line = Line::of(tone, format!("{sign} {text}"));
            if line.width() <= self.width {
                break;
            }
        }
        line
    }
}

/// Each item once, in the order in which they first come.
fn distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut seen = vec![];
    for item in items {
        if !seen.contains(&item) {
            seen.push(item);
        }
    }
    seen
}

/// The messages in groups that one event has sent, and that have one kind.
fn broadcasts(exchange: &Exchange) -> Vec<Vec<&Message>> {
    let mut groups: Vec<Vec<&Message>> = vec![];
    for message in &exchange.messages {
        let is_alike = |group: &&mut Vec<&Message>| {
            group[0].logged.sent == message.logged.sent
                && group[0].logged.kind == message.logged.kind
        };
        match groups.iter_mut().find(is_alike) {
            Some(group) => group.push(message),
            None => groups.push(vec![message]),
        }
    }
    groups
}

/// A line for each broadcast, in at most `height` lines. Losses and the newest ones stay.
pub(super) fn list(
    model: &Model,
    theme: &Theme,
    exchange: &Exchange,
    (width, height): (usize, usize),
) -> Vec<Line> {
    let here = model.cursor();
    let mut lines = vec![];
    for group in broadcasts(exchange) {
        let mut by_fate: BTreeMap<Fate, Vec<&Message>> = BTreeMap::new();
        for message in &group {
            if let Some(fate) = message.logged.fate_at(here) {
                by_fate.entry(fate).or_default().push(message);
            }
        }
        let Some(first) = by_fate.values().next().map(|messages| messages[0]) else { continue };
        let label = if first.logged.ended <= here { &first.label } else { first.logged.kind };
        let line = |label: &str, has_reasons: bool| {
            let mut line = Line::of(Tone::Faint, labels::time(first.logged.sent_at)).pad_to(8);
            line.add(
                Tone::Plain,
                format!("{label}: {} {} ", first.logged.address.from, theme.signs.to),
            );
            for (fate, messages) in &by_fate {
                let (sign, tone) = fate_sign(messages[0], *fate, theme);
                let receivers =
                    listed(&messages.iter().map(|it| it.logged.address.to).collect::<Vec<_>>());
                let words = labels::fate(*fate)[usize::from(has_reasons)];
                let gap = if Some(fate) == by_fate.keys().next() { "" } else { "  " };
                line.add(tone, format!("{gap}{receivers} {sign} {words}").trim_end());
            }
            line
        };
        let mut forms = [line(label, true), line(label, false)].into_iter();
        let fitting = forms.find(|line| line.width() <= width);
        let has_loss = by_fate.keys().any(|fate| fate.is_loss());
        lines.push((has_loss, fitting.unwrap_or_else(|| line(first.logged.kind, false))));
    }
    while lines.len() > height {
        let older = &lines[..lines.len() - 1];
        lines.remove(older.iter().position(|(has_loss, _)| !has_loss).unwrap_or(0));
    }
    lines.into_iter().map(|(_, line)| line).collect()
}
