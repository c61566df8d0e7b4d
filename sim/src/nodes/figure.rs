//! How a protocol is drawn: labels for its data, and a sketch of each node.
//!
//! A node describes only itself, in [`Node::sketch`](crate::Node::sketch). The sketches of all nodes make the figure that
//! the debugger, stories and exports show. Neither labels nor sketches affect a run or its digest.
//!
//! A node has a figure without any code. Its plain fields become columns, except for `id`, `role`, `config` and `parameters`. Its
//! first two sequences become strips, and its messages are shown whole. To choose what is shown, implement `Node::sketch` as in the
//! example below, and [`Node::label`](crate::Node::label). A sentence about what no single node knows, such as that a value is
//! chosen, comes from [`Monitor::remark`](crate::Monitor::remark).
//!
//! ```
//! use orrery_sim::figure::{Sketch, Slot, Stage, Tone};
//!
//! let (term, log, committed) = (3, [1, 1, 3], 2);
//! let sketch = Sketch::new().column("term", term).strip("log", 1..4, |index| {
//!     let term = log[index as usize - 1];
//!     let stage = if index <= committed { Stage::Committed } else { Stage::Accepted };
//!     Some(Slot::new(term, Tone::Series(term), stage))
//! });
//! assert_eq!(sketch.strips[0].slots.len(), 3);
//! ```

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::Range;

use crate::nodes::node::Protocol;
use crate::support::id::NodeId;
use crate::support::value::Value;

/// A piece of a protocol's data that [`Node::label`](crate::Node::label) describes.
#[derive(Clone, Debug)]
pub enum Labelled<'a, P: Protocol> {
    /// A message.
    Message(&'a P::Message),
    /// The name of a timer.
    Timer(&'a P::Timer),
    /// A record of the journal.
    Record(&'a P::Record),
    /// A note.
    Note(&'a P::Note),
    /// An operation of a client.
    Operation(&'a P::Operation),
    /// The result of an operation.
    Output(&'a P::Output),
}

impl<P: Protocol> Copy for Labelled<'_, P> {}

impl<P: Protocol> Labelled<'_, P> {
    /// The whole value.
    pub fn value(self) -> Value {
        match self {
            Self::Message(data) => Value::of(data),
            Self::Timer(data) => Value::of(data),
            Self::Record(data) => Value::of(data),
            Self::Note(data) => Value::of(data),
            Self::Operation(data) => Value::of(data),
            Self::Output(data) => Value::of(data),
        }
    }
}

/// The meaning of a colour. Each output chooses the colour. Some outputs have none, so the text must be clear without it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tone {
    /// Unimportant, or not involved yet.
    Faint,
    /// Ordinary text.
    #[default]
    Plain,
    /// Waiting, suspected or uncertain.
    Warning,
    /// Decided, granted or alive.
    Good,
    /// Refused, aborted or dead.
    Bad,
    /// One of many, such as a term or an author. Equal numbers have equal colours, and neighbouring numbers differ.
    Series(u64),
}

impl Tone {
    /// A cell with this tone.
    pub fn on(self, text: impl Display) -> Cell {
        Cell { text: text.to_string(), tone: self }
    }
}

/// A short text with a tone. Everything that is `Display` converts to a plain cell.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cell {
    /// Its tone.
    pub tone: Tone,
    /// Its text.
    pub text: String,
}

impl Cell {
    /// The cell of `value`, or a faint dash if there is none.
    pub fn or_dash(value: Option<impl Into<Self>>) -> Self {
        value.map_or_else(|| Tone::Faint.on('-'), Into::into)
    }

    /// The items with spaces between them, or a faint dash if there are none.
    pub fn list(items: impl IntoIterator<Item: Display>) -> Self {
        let words: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
        Self::or_dash((!words.is_empty()).then(|| words.join(" ")))
    }
}

impl<T: Display> From<T> for Cell {
    fn from(text: T) -> Self {
        Tone::Plain.on(text)
    }
}

/// How final the content of a [`Slot`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// The node has it. Strips without a commit rule, such as queues, use only this stage.
    Accepted,
    /// The node knows that it is final.
    Committed,
    /// The node has executed or delivered it.
    Applied,
}

/// One box of a [`Strip`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slot {
    /// Its content, in a few characters.
    pub cell: Cell,
    /// How final the content is.
    pub stage: Stage,
}

impl Slot {
    /// A box with this content.
    pub fn new(text: impl Display, tone: Tone, stage: Stage) -> Self {
        Self { cell: tone.on(text), stage }
    }
}

/// A row of numbered boxes, such as a log. Strips with the same name are aligned by their numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Strip {
    /// Its heading.
    pub name: String,
    /// The number of the first box. Earlier ones are compacted or left out.
    pub first: u64,
    /// The boxes. `None` is a gap.
    pub slots: Vec<Option<Slot>>,
}

/// The largest number of boxes in a strip, and of beliefs in a sketch.
pub const MOST: usize = 64;

/// The number of positions on a ring.
pub const TURN: u32 = 3_600;

/// How the values that the nodes give for a curve are combined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Combine {
    /// Their sum.
    Sum,
    /// The highest.
    Highest,
    /// The difference between the highest and the lowest.
    Spread,
}

/// The way of a request across the ring, from the node that sketches it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Path {
    /// A figure shows only the path with the highest rank, such as the time of its last hop.
    pub rank: u64,
    /// The line below the ring.
    pub caption: String,
    /// The end of each hop, and its label.
    pub hops: Vec<(NodeId, Cell)>,
    /// The position that the request seeks, and its label.
    pub target: Option<(u32, Cell)>,
}

/// One node's part of the figure. Its name, its role and whether it is down are drawn without being asked for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sketch {
    /// Its cells in the table, each with the heading of its column.
    pub columns: Vec<(String, Cell)>,
    /// Its rows of boxes.
    pub strips: Vec<Strip>,
    /// Its state in the crowd.
    pub dot: Option<Cell>,
    /// The heading of the matrix, and its row there.
    pub beliefs: Option<(String, Vec<(NodeId, Cell)>)>,
    /// Its positions on the ring, clockwise from the top and below [`TURN`].
    pub positions: Vec<u32>,
    /// Its edges to other nodes, each with its label.
    pub edges: Vec<(NodeId, Cell)>,
    /// Its values for the curves.
    pub curves: Vec<(String, Combine, i64)>,
    /// What it has at positions of the ring, such as keys.
    pub marks: Vec<(u32, Cell)>,
    /// Its path across the ring.
    pub path: Option<Path>,
    /// Its words for the stages of boxes.
    pub legend: Vec<(Stage, &'static str)>,
    /// The rank and the name of its tier.
    pub tier: Option<(usize, String)>,
    /// The votes that it has, and those that it seeks.
    pub votes: Option<(usize, usize)>,
    /// The length of its queue.
    pub queue: u64,
    /// The boxes of other nodes that it points at: the pointer's name, the node, and the number of the box.
    pub pointers: Vec<(&'static str, NodeId, u64)>,
    /// The name and the value of the number that is drawn at the node, such as its term.
    pub badge: Option<(&'static str, u64)>,
    /// What the boxes of its first strip contain, in words for the legend.
    pub box_legend: Option<&'static str>,
    /// More text for boxes of its first strip, by their numbers.
    pub details: BTreeMap<u64, String>,
    /// Whether the details are about this node's copy of a box, so that equal boxes can have different details.
    pub are_details_local: bool,
    /// The boxes that its first strip leaves out, as stretches of equal ones. The newest comes first.
    pub stretches: Vec<(Range<u64>, Slot)>,
    /// The states of its links to other nodes.
    pub links: Vec<(NodeId, Cell)>,
    /// Its side of a partition, counted from 1. The figure sets it, because a node cannot know it.
    pub side: Option<u64>,
    /// The name of its group, which the figure sets too.
    pub group: Option<String>,
    /// Its own name in that group.
    pub name: Option<String>,
    /// The fields of its state that the debugger shows only with whole values.
    pub internal_fields: &'static [&'static str],
    /// The headings of the columns that the story view shows in an experiment. If there are none, it shows all.
    ///
    /// They may change with the node's state, and a column is shown for all nodes while one of them names it. The story view itself
    /// fills a column `timer`, with the time until the next timeout of each node that does not lead.
    pub main_columns: &'static [&'static str],
    /// One word for each of the [details](Self::details), which replaces it there.
    pub short_details: BTreeMap<u64, &'static str>,
}

fn angle(position: u64, size: u128) -> u32 {
    let size = size.max(1);
    (u128::from(position) % size * u128::from(TURN) / size) as u32
}

impl Sketch {
    /// An empty sketch.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a cell to the node's row of the table. Nodes may have different columns. A narrow screen drops the last ones.
    pub fn column(mut self, heading: &str, cell: impl Into<Cell>) -> Self {
        self.columns.push((heading.to_string(), cell.into()));
        self
    }

    /// Adds a row of boxes with these numbers. `slot` is called only for the last [`MOST`] of them.
    pub fn strip(
        mut self,
        name: &str,
        numbers: Range<u64>,
        slot: impl FnMut(u64) -> Option<Slot>,
    ) -> Self {
        let first = numbers.start.max(numbers.end.saturating_sub(MOST as u64));
        let slots = (first..numbers.end).map(slot).collect();
        self.strips.push(Strip { name: name.to_string(), first, slots });
        self
    }

    /// Summarizes the boxes from the number `first` on that the first [strip](Self::strip) leaves out. Call it after `strip`.
    ///
    /// The ends of stretches are found by bisection, so equal boxes must be neighbours, as the terms of a log are.
    pub fn stretches(mut self, first: u64, slot: impl Fn(u64) -> Option<Slot>) -> Self {
        let mut end = self.strips.first().map_or(first, |strip| strip.first);
        while end > first && self.stretches.len() < MOST {
            let last = slot(end - 1);
            let mut low = first;
            let mut start = end - 1;
            while low < start {
                let middle = low.midpoint(start);
                if slot(middle) == last {
                    start = middle;
                } else {
                    low = middle + 1;
                }
            }
            self.stretches.extend(last.map(|last| (start..end, last)));
            end = start;
        }
        self
    }

    /// Adds text to boxes of the first strip, which is shown where there is room. `legend` says what a box contains.
    pub fn details(
        mut self,
        legend: &'static str,
        details: impl IntoIterator<Item = (u64, String)>,
    ) -> Self {
        self.box_legend = Some(legend);
        self.details.extend(details.into_iter().take(MOST));
        self
    }

    /// Sets [`are_details_local`](Self::are_details_local).
    pub const fn with_local_details(mut self) -> Self {
        self.are_details_local = true;
        self
    }

    /// Sets the [`short_details`](Self::short_details).
    pub fn short_details(mut self, words: impl IntoIterator<Item = (u64, &'static str)>) -> Self {
        self.short_details.extend(words.into_iter().take(MOST));
        self
    }

    /// Sets the [`main_columns`](Self::main_columns).
    pub const fn main_columns(mut self, headings: &'static [&'static str]) -> Self {
        self.main_columns = headings;
        self
    }

    /// Names fields of the state that are bookkeeping. The debugger shows them only with whole values.
    pub const fn internal_fields(mut self, names: &'static [&'static str]) -> Self {
        self.internal_fields = names;
        self
    }

    /// Writes a number at the node: in a browser, and beside its name on a ring.
    pub const fn badge(mut self, name: &'static str, value: u64) -> Self {
        self.badge = Some((name, value));
        self
    }

    /// Draws the node's links in a browser. A link with [`Tone::Bad`] is blocked, and any other is an arrow.
    pub fn links(mut self, links: impl IntoIterator<Item = (NodeId, Cell)>) -> Self {
        self.links.extend(links.into_iter().take(MOST));
        self
    }

    /// Says what the borders of boxes mean, in place of the words of a replicated log. Only these stages are explained.
    pub fn legend(mut self, words: &[(Stage, &'static str)]) -> Self {
        self.legend.extend(words);
        self
    }

    /// Draws the node as a dot in a crowd. The nodes in each state are counted, now and over time, so there should be few
    /// states.
    pub fn dot(mut self, state: impl Into<Cell>) -> Self {
        self.dot = Some(state.into());
        self
    }

    /// Sets the node's row of a matrix: what it believes about each node. Only the first [`MOST`] are read.
    pub fn beliefs(
        mut self,
        heading: &str,
        about: impl IntoIterator<Item = (NodeId, Cell)>,
    ) -> Self {
        self.beliefs = Some((heading.to_string(), about.into_iter().take(MOST).collect()));
        self
    }

    /// Places the node on a ring with `size` positions. A node may have several.
    pub fn on_ring(mut self, position: u64, size: u128) -> Self {
        self.positions.push(angle(position, size));
        self
    }

    /// Writes short texts inside a ring with `size` positions. Only the first [`MOST`] are read.
    pub fn marks(mut self, size: u128, marks: impl IntoIterator<Item = (u64, Cell)>) -> Self {
        self.marks.extend(marks.into_iter().take(MOST).map(|(at, cell)| (angle(at, size), cell)));
        self
    }

    /// Draws a [`Path`] across the ring, unless another node has one of a higher `rank`.
    pub fn path(mut self, rank: u64, caption: String, hops: Vec<(NodeId, Cell)>) -> Self {
        self.path = Some(Path { rank, caption, hops, target: None });
        self
    }

    /// Marks the position that the [path](Self::path) seeks, on a ring with `size` positions. Call it after `path`.
    pub fn target(mut self, position: u64, size: u128, label: impl Into<Cell>) -> Self {
        if let Some(path) = &mut self.path {
            path.target = Some((angle(position, size), label.into()));
        }
        self
    }

    /// Adds edges with this label, such as `parent` or `waits for`, from the node to others.
    pub fn edges(mut self, label: impl Into<Cell>, to: impl IntoIterator<Item = NodeId>) -> Self {
        let label = label.into();
        self.edges.extend(to.into_iter().map(|to| (to, label.clone())));
        self
    }

    /// Puts the node into a tier. The lab in a browser draws tiers side by side, the lowest `rank` first. A small crowd has
    /// one line for each.
    pub fn tier(mut self, rank: usize, name: impl Display) -> Self {
        self.tier = Some((rank, name.to_string()));
        self
    }

    /// Shows at the node, in a browser, that it has `won` so many of the votes that are `sought`.
    pub const fn votes(mut self, won: usize, sought: usize) -> Self {
        self.votes = Some((won, sought));
        self
    }

    /// Draws a queue in front of the node, in a browser.
    pub const fn queue(mut self, length: u64) -> Self {
        self.queue = length;
        self
    }

    /// Points at a box in the first strip of each of these nodes. A browser draws the pointers of the node with the
    /// highest epoch.
    pub fn pointers(
        mut self,
        name: &'static str,
        boxes: impl IntoIterator<Item = (NodeId, u64)>,
    ) -> Self {
        self.pointers.extend(boxes.into_iter().take(MOST).map(|(node, at)| (name, node, at)));
        self
    }

    /// Gives the node's value for a curve over time. A value that does not fit an `i64` counts as the largest one.
    pub fn curve(mut self, name: &str, combine: Combine, value: impl TryInto<i64>) -> Self {
        self.curves.push((name.to_string(), combine, value.try_into().unwrap_or(i64::MAX)));
        self
    }
}
