//! Draws a scene in words beside the rows of its nodes, where slanted lines have no room.
//!
//! The *hub* is the node around which the exchange turns, such as the coordinator. A message between the hub and
//! another node is told in the row of the other node, so a quorum can be counted down the column. The hub's own row
//! sums up what it has sent. An *entry* is one line of words. A node has room for only a few, and keeps the most
//! important ones.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use orrery_harness::internal::Fate;
use orrery_harness::words::listed;
use orrery_sim::NodeId;

use super::drawn::{self, DrawnMessage};
use super::labels::{self, Sign};
use super::scene::{Arrow, Meaning, MilestoneKind, Scene};
use super::table::Rows;
use crate::ui::navigation::exchange::Exchange;
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// The further lines of a node are indented, so that they do not seem to be the next node's.
const INDENT: usize = 2;

/// What one line says about some messages, or about a milestone.
struct Entry<'a> {
    event: u64,
    rank: Rank,
    line: Line,
    /// The messages that it tells of.
    arrows: Vec<&'a Arrow>,
}

/// The order in which the entries of a node get a line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The node has ended the unit, or has lost its disk.
    Milestone,
    Refusal,
    Loss,
    Message,
    /// The message is between two nodes of which neither is the hub.
    Aside,
}

/// The end of a message in whose row it is told.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Sender,
    Receiver,
}

/// Collects the entries of all nodes.
struct Column<'a> {
    scene: &'a Scene,
    theme: &'a Theme,
    width: usize,
    entries: BTreeMap<NodeId, Vec<Entry<'a>>>,
}

/// Draws, from the column `left` on, what has become of each node's messages. Returns the messages that it shows.
pub(super) fn draw_column(
    model: &Model,
    theme: &Theme,
    exchange: &Exchange,
    (rows, left): (&Rows, usize),
    pen: &mut Pen<'_>,
) -> Vec<DrawnMessage> {
    let scene = Scene::of(model, exchange);
    let indent = if rows.pitch > 1 { INDENT } else { 0 };
    let width = pen.width().saturating_sub(left + indent);
    let entries = Column { scene: &scene, theme, width, entries: BTreeMap::new() }.into_entries();
    if entries.is_empty() {
        return vec![];
    }

    let mut messages = vec![];
    let mut summed_up = vec![];
    let mut bottom = rows.nodes.values().max().copied().unwrap_or(0);
    for (node, own_entries) in entries {
        let Some(&top) = rows.nodes.get(&node) else { continue };
        for (entry, y) in most_important(own_entries, rows.pitch).iter().zip(top..) {
            let start = if y == top { left } else { left + indent };
            let width = pen.line(start, y, &entry.line) - start;
            let list = if Some(node) == scene.hub { &mut summed_up } else { &mut messages };
            list.extend(
                entry.arrows.iter().map(|arrow| DrawnMessage::in_row(arrow, pen, start, y, width)),
            );
            bottom = bottom.max(y);
        }
    }
    // A message that is told twice keeps the first of its rows, which is not the hub's summary.
    messages.append(&mut summed_up);
    let messages = drawn::in_order(messages);

    let mut footnotes = Vec::from_iter(labels::latency(&scene));
    let mut title = theme.line(Tone::Title, &scene.title);
    let first_row = rows.nodes.values().min().copied().unwrap_or(0);
    if let Some(share) = labels::share_drawn(&scene, messages.len()) {
        if first_row > 0 && left + title.width() + 2 + share.len() <= pen.width() {
            title.add(Tone::Faint, format!("  {share}"));
        } else {
            footnotes.insert(0, share);
        }
    }
    if first_row > 0 {
        pen.line(left, first_row - 1, &title);
    }
    for (footnote, y) in footnotes.into_iter().zip(bottom + 1..) {
        pen.line(left, y, &theme.line(Tone::Faint, footnote));
    }
    messages
}

/// The entries of one node that get its `lines`, in the order of their events.
///
/// A single line has the newest message and no older loss or refusal, because a retry may have made up for them:
/// a Prepare to n2 is lost at 1.0s and arrives at 1.2s, so the row of n2 says `got Prepare`.
fn most_important(mut entries: Vec<Entry<'_>>, lines: usize) -> Vec<Entry<'_>> {
    let with_hub = entries.iter().filter(|entry| entry.rank != Rank::Aside);
    let newest = with_hub.map(|entry| entry.event).max();
    entries.sort_by_key(|entry| {
        let is_only_line = lines == 1 && Some(entry.event) == newest;
        let comes_first = entry.rank == Rank::Milestone || is_only_line;
        (!comes_first, entry.rank, Reverse(entry.event))
    });
    entries.truncate(lines);
    entries.sort_by_key(|entry| entry.event);
    entries
}

impl<'a> Column<'a> {
    fn into_entries(mut self) -> BTreeMap<NodeId, Vec<Entry<'a>>> {
        for broadcast in self.scene.broadcasts() {
            self.add_broadcast(&broadcast);
        }
        self.add_losses();
        for milestone in self.scene.milestones() {
            if (milestone.is_outcome() || milestone.kind == MilestoneKind::Wipe)
                && let Some(name) = labels::milestone_name(milestone.kind)
            {
                let line =
                    labels::milestone_sign(milestone.kind, self.theme).with(name, self.theme);
                let entry =
                    Entry { event: milestone.event, rank: Rank::Milestone, line, arrows: vec![] };
                self.add(milestone.node, entry);
            }
        }
        self.entries
    }

    /// Adds an entry. It replaces an earlier one with the same words, and then tells of the messages of both.
    fn add(&mut self, node: NodeId, mut entry: Entry<'a>) {
        let own = self.entries.entry(node).or_default();
        if let Some(index) = own.iter().position(|earlier| earlier.line == entry.line) {
            entry.arrows.extend(own.remove(index).arrows);
        }
        own.push(entry);
    }

    fn is_hub(&self, node: NodeId) -> bool {
        self.scene.hub == Some(node)
    }

    /// Adds an entry for each message of a broadcast that is not lost, and the hub's summary of them.
    fn add_broadcast(&mut self, broadcast: &[&'a Arrow]) {
        let not_lost: Vec<&Arrow> =
            broadcast.iter().copied().filter(|arrow| !arrow.fate.is_loss()).collect();
        let Some(&first) = not_lost.first() else { return };
        let event = first.logged.sent;
        let is_from_hub = self.is_hub(first.sender());
        let side = if is_from_hub { Side::Receiver } else { Side::Sender };
        for &arrow in &not_lost {
            let rank = if !is_from_hub && !self.is_hub(arrow.receiver()) {
                Rank::Aside
            } else if arrow.has_refused() {
                Rank::Refusal
            } else {
                Rank::Message
            };
            let line = self.first_fitting(
                labels::arrow_sign(arrow, self.theme),
                &texts_of_one(arrow, side, self.theme),
            );
            let node = if is_from_hub { arrow.receiver() } else { arrow.sender() };
            self.add(node, Entry { event, rank, line, arrows: vec![arrow] });
        }
        // The replies of the hub need no summary, because the rows of the others have them.
        if is_from_hub && first.meaning == Meaning::Request {
            let kind = first.logged.kind;
            let receivers = peers(&not_lost, Side::Sender);
            let texts = [format!("sent {kind} {receivers}"), format!("sent {kind}")];
            let line =
                self.first_fitting(Sign { text: self.theme.signs.to, tone: Tone::Plain }, &texts);
            self.add(first.sender(), Entry { event, rank: Rank::Message, line, arrows: not_lost });
        }
    }

    /// Adds one entry for all that a node has sent in vain, and one for all that has not reached it from the hub.
    fn add_losses(&mut self) {
        let mut losses: BTreeMap<(NodeId, Side), Vec<&Arrow>> = BTreeMap::new();
        for arrow in self.scene.arrows().filter(|arrow| arrow.fate.is_loss()) {
            losses.entry((arrow.sender(), Side::Sender)).or_default().push(arrow);
            if self.is_hub(arrow.sender()) {
                losses.entry((arrow.receiver(), Side::Receiver)).or_default().push(arrow);
            }
        }
        for ((node, side), arrows) in losses {
            let Some(&last) = arrows.last() else { continue };
            let has_one_reason = arrows.iter().all(|arrow| arrow.fate == last.fate);
            let fate = if has_one_reason { last.fate } else { Fate::Lost };
            let sign = labels::arrow_sign(last, self.theme);
            let line = self.first_fitting(sign, &texts_of_undelivered(&arrows, fate, side));
            self.add(node, Entry { event: last.logged.sent, rank: Rank::Loss, line, arrows });
        }
    }

    /// The sign with the first of the texts that fits, or else with the last.
    fn first_fitting(&self, sign: Sign, texts: &[String]) -> Line {
        let mut line = self.theme.empty_line();
        for text in texts {
            line = sign.with(text, self.theme);
            if line.width() <= self.width {
                break;
            }
        }
        line
    }
}

/// The words for a message that is not lost, as one side sees it, the longest first.
fn texts_of_one(arrow: &Arrow, side: Side, theme: &Theme) -> Vec<String> {
    if arrow.fate != Fate::Handled {
        return texts_of_undelivered(&[arrow], arrow.fate, side);
    }
    let label = &arrow.label;
    let kind = kind_of(arrow);
    let peer = peers(&[arrow], side);
    let short_label = labels::short_label(arrow, theme);
    let names = [Some(label.as_str()), short_label.as_deref(), Some(kind)].into_iter().flatten();
    match side {
        Side::Sender if arrow.has_refused() => {
            vec![format!("{label} {peer}"), format!("said no {peer}")]
        }
        Side::Receiver if arrow.has_refused() => {
            vec![format!("got {label}"), format!("got a no {peer}")]
        }
        Side::Sender => names.map(|name| format!("{name} {peer}")).collect(),
        Side::Receiver => names.map(|name| format!("got {name}")).collect(),
    }
}

/// The words for messages that have one `fate` and were not handled, the longest first.
///
/// `PreCommit, Commit to n2 and n3 lost` speaks of four messages. If only the `PreCommit` to n2 and the `Commit` to n3
/// were lost, the words therefore name no nodes.
fn texts_of_undelivered(arrows: &[&Arrow], fate: Fate, side: Side) -> Vec<String> {
    let kinds = distinct(arrows.iter().map(|arrow| kind_of(arrow)));
    let nodes = distinct(arrows.iter().map(|arrow| peer_of(arrow, side)));
    let pairs = distinct(arrows.iter().map(|arrow| (kind_of(arrow), peer_of(arrow, side))));
    let all_kinds = kinds.join(", ");
    let fate_name = labels::fate_name(fate);
    let mut texts = vec![];
    if pairs.len() == kinds.len() * nodes.len() {
        let peers = peers(arrows, side);
        texts.push(format!("{all_kinds} {peers} {}", labels::fate_with_reason(fate)));
        texts.push(format!("{all_kinds} {peers} {fate_name}"));
    }
    texts.push(format!("{all_kinds} {fate_name}"));
    if kinds.len() > 1 {
        texts.push(format!("{} messages {fate_name}", arrows.len()));
    }
    texts
}

/// The kind of a request. An answer is a `reply`, because its kind is long and says little.
fn kind_of(arrow: &Arrow) -> &'static str {
    if arrow.meaning == Meaning::Request { arrow.logged.kind } else { "reply" }
}

/// The node at the other end of a message, seen from `side`.
const fn peer_of(arrow: &Arrow, side: Side) -> NodeId {
    match side {
        Side::Sender => arrow.receiver(),
        Side::Receiver => arrow.sender(),
    }
}

/// The other ends of some messages in words: `to n2 and n3`, or `from n1`.
fn peers(arrows: &[&Arrow], side: Side) -> String {
    let nodes = listed(&distinct(arrows.iter().map(|arrow| peer_of(arrow, side))));
    match side {
        Side::Sender => format!("to {nodes}"),
        Side::Receiver => format!("from {nodes}"),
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
