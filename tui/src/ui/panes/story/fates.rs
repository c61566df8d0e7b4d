//! The messages of the current unit in words, where slanted lines have no room: beside the rows of their nodes, or as a list.

use std::collections::BTreeMap;

use orrery_harness::words::listed;
use orrery_sim::NodeId;

use super::labels::{self, fate_sign};
use super::table::Rows;
use crate::ui::navigation::exchange::{Exchange, Fate, Message};
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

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
    let column = Column { model, theme, width: pen.width().saturating_sub(left) };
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
        // The newest message comes before older losses, because a retry may have made up for them.
        let newest = own.iter().filter(|it| it.rank != Rank::Aside).map(|it| it.event).max();
        own.sort_by_key(|it| (Some(it.event) != newest, it.rank, std::cmp::Reverse(it.event)));
        own.truncate(rows.pitch);
        own.sort_by_key(|it| it.event);
        for (entry, y) in own.iter().zip(*top..) {
            pen.line(left, y, &entry.line);
            bottom = bottom.max(y);
        }
    }
    let last = rows.nodes.values().max().copied().unwrap_or(0);
    if let Some(latency) = labels::latency(exchange, model.cursor()) {
        pen.line(left, bottom.max(last) + 1, &Line::of(Tone::Faint, latency));
    }
}

impl Column<'_> {
    fn entries(&self, exchange: &Exchange) -> BTreeMap<NodeId, Vec<Entry>> {
        let model = self.model;
        let here = model.cursor();
        let mut entries: BTreeMap<NodeId, Vec<Entry>> = BTreeMap::new();
        let hub = labels::hub(model, exchange);
        for group in broadcasts(exchange) {
            let first = group[0];
            if Some(first.from) == hub && first.sent.0 <= here {
                let all = listed(&group.iter().map(|it| it.to).collect::<Vec<_>>());
                let texts =
                    [format!("sends {} to {all}", first.kind), format!("sends {}", first.kind)];
                let line = self.fitting(Tone::Plain, self.theme.signs.to, texts);
                let entry = Entry { event: first.sent.0, rank: Rank::Message, line };
                entries.entry(first.from).or_default().push(entry);
            }
            for message in group {
                let Some(fate) = message.fate_at(here) else { continue };
                let is_sent = Some(message.from) != hub;
                let rank = match fate {
                    _ if is_sent && Some(message.to) != hub => Rank::Aside,
                    Fate::Arrived | Fate::UnderWay => Rank::Message,
                    _ => Rank::Loss,
                };
                let line = self.words(message, fate, is_sent);
                let node = if is_sent { message.from } else { message.to };
                entries.entry(node).or_default().push(Entry { event: message.sent.0, rank, line });
            }
        }
        for (event, node, line) in labels::outcomes(model, self.theme, exchange) {
            entries.entry(node).or_default().push(Entry { event, rank: Rank::Outcome, line });
        }
        entries
    }

    /// A message as its sender or its receiver sees it.
    fn words(&self, message: &Message, fate: Fate, is_sent: bool) -> Line {
        let Message { from, to, label, .. } = message;
        let kind = if message.is_answer { "reply" } else { &message.kind };
        let way = if is_sent { format!("to {to}") } else { format!("from {from}") };
        let (sign, tone) = fate_sign(message, fate, self.theme);
        let texts = match (fate, message.refusal) {
            (Fate::Arrived, Some(_)) if is_sent => vec![format!("says no to {to}")],
            (Fate::Arrived, _) if is_sent => {
                vec![
                    format!("{label} {way}"),
                    format!("{} {way}", message.kind),
                    format!("{kind} {way}"),
                ]
            }
            (Fate::Arrived, _) => {
                vec![
                    format!("gets {label}"),
                    format!("gets {}", message.kind),
                    format!("gets {kind}"),
                ]
            }
            _ => {
                let [short, long] = labels::fate(fate);
                vec![
                    format!("{kind} {way} {long}"),
                    format!("{kind} {way} {short}"),
                    format!("{kind} {short}"),
                ]
            }
        };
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

/// The messages in groups that one event has sent, and that have one kind.
fn broadcasts(exchange: &Exchange) -> Vec<Vec<&Message>> {
    let mut groups: Vec<Vec<&Message>> = vec![];
    for message in &exchange.messages {
        let is_alike = |group: &&mut Vec<&Message>| {
            group[0].sent.0 == message.sent.0 && group[0].kind == message.kind
        };
        match groups.iter_mut().find(is_alike) {
            Some(group) => group.push(message),
            None => groups.push(vec![message]),
        }
    }
    groups
}

/// A line for each broadcast, in at most `height` lines. Losses and the newest ones stay.
pub(super) fn list(model: &Model, theme: &Theme, exchange: &Exchange, height: usize) -> Vec<Line> {
    let here = model.cursor();
    let mut lines = vec![];
    for group in broadcasts(exchange) {
        let mut by_fate: BTreeMap<Fate, Vec<&Message>> = BTreeMap::new();
        for message in &group {
            if let Some(fate) = message.fate_at(here) {
                by_fate.entry(fate).or_default().push(message);
            }
        }
        let Some(first) = by_fate.values().next().map(|messages| messages[0]) else { continue };
        let label = if first.ended <= here { &first.label } else { &first.kind };
        let mut line = Line::of(Tone::Faint, labels::time(first.sent.1)).pad_to(8);
        line.add(Tone::Plain, format!("{} {} ", first.from, theme.signs.to));
        for (fate, messages) in &by_fate {
            let (sign, tone) = fate_sign(messages[0], *fate, theme);
            let receivers = listed(&messages.iter().map(|it| it.to).collect::<Vec<_>>());
            let [_, words] = labels::fate(*fate);
            line.add(tone, format!("{receivers} {sign} {words}").trim_end().to_owned() + "  ");
        }
        let has_loss = by_fate.keys().any(|fate| fate.is_loss());
        lines.push((has_loss, line.then(Tone::Plain, label)));
    }
    while lines.len() > height {
        let older = &lines[..lines.len() - 1];
        lines.remove(older.iter().position(|(has_loss, _)| !has_loss).unwrap_or(0));
    }
    lines.into_iter().map(|(_, line)| line).collect()
}
