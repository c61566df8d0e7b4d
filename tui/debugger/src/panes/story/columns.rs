//! Chooses what the table says about each node.
//!
//! A protocol sketches its nodes with all that a developer may need. A class needs less: without the details, an experiment shows only the
//! protocol's *main columns*. It also needs what no node knows of itself, such as the error of its clock. Where not everything fits,
//! the *emphasis* says what stays: the nodes, columns and boxes that the text on the screen names.

use std::rc::Rc;

use orrery_explain::events::{NodeView, leads};
use orrery_explain::figure::{Emphasis, Figure, NodeFigure};
use orrery_sim::Duration;
use orrery_sim::figure::{Cell, Tone};
use orrery_sim::units::Purpose;

use super::labels;
use super::safety::Fact;
use crate::panes::{cluster, figure, words};
use crate::render::theme::Theme;
use crate::state::model::Model;

/// The heading of the column with the error of each clock.
pub(super) const CLOCK: &str = "clock";
/// The heading of the column with the time until each node's next timeout. A protocol asks for it among its main columns.
pub(super) const TIMER: &str = "timer";
/// The heading of the column that says which version each node runs.
pub(super) const VERSION: &str = "version";
/// Offsets of clocks and timers are rounded to this many nanoseconds. A clock that is off by less counts as right.
const MILLISECOND: u64 = 1_000_000;
/// A script that fires the timeouts itself sets longer timers than this. Their times would say nothing.
const MAX_TIMER: Duration = Duration::from_secs(60);
/// A clock drifts if its rate is off by so many parts in a billion, which is one percent. A lower rate matters only by its offset.
const MIN_DRIFT: u64 = 10_000_000;
/// The fewest letters of a stem. A shorter one, such as the `i` of `id`, would begin too many words.
const MIN_STEM: usize = 3;

/// How the figure at the cursor is changed for a class. The figure that it is compared with gets the same changes.
pub(super) struct Style<'a> {
    theme: &'a Theme,
    /// Whether a leader gets a star.
    marks_leaders: bool,
    shown: Shown,
    /// The words of the violation's facts, in lower case.
    cited: Vec<String>,
    main_columns: Vec<&'static str>,
    is_brief: bool,
}

/// Whether the nodes keep their columns.
#[derive(PartialEq, Eq)]
enum Shown {
    Columns,
    /// The columns are about each node's present transaction. If tx1 ended differently at two nodes that have gone on to tx2, the
    /// columns would show two nodes that agree beside a headline that says they do not.
    OnlyRoles,
}

impl<'a> Style<'a> {
    pub(super) fn new(
        model: &Model,
        theme: &'a Theme,
        figure: &Figure,
        facts: &[Fact],
        is_brief: bool,
    ) -> Self {
        // A proposer of Paxos has the role of a leader only for one ballot. Without units, a log suggests a lasting leader.
        let marks_leaders = match model.walkthrough() {
            Some(walkthrough) => !walkthrough.has_decisions(),
            None => has_strips(figure),
        };
        let mut cited = vec![];
        for fact in facts {
            cited.extend(labels::words_of(&fact.text.to_lowercase()).map(String::from));
        }
        let is_about_past = !facts.is_empty() && has_violated_transaction_ended(model);
        let shown = if is_about_past { Shown::OnlyRoles } else { Shown::Columns };
        Self { theme, marks_leaders, shown, cited, main_columns: main_columns(figure), is_brief }
    }

    /// Leaves out what a class need not read, and makes leaders and crashed nodes stand out.
    pub(super) fn apply(&self, figure: &mut Figure) {
        for node in figure.nodes.iter_mut().map(Rc::make_mut) {
            self.mark_status(node);
            if self.shown == Shown::OnlyRoles {
                node.sketch.columns.clear();
            }
            if self.is_brief {
                self.abridge(node);
            }
        }
    }

    fn mark_status(&self, node: &mut NodeFigure) {
        let signs = &self.theme.signs;
        let status = &mut node.status;
        if node.is_down {
            status.text = format!("{} DOWN", signs.crash);
        } else if self.marks_leaders && status.tone == Tone::Good && leads(&status.text) {
            status.text = format!("{} {}", signs.star, status.text.to_uppercase());
        }
    }

    /// Keeps the main columns of a node and those that the violation cites, and one word of each box's detail.
    fn abridge(&self, node: &mut NodeFigure) {
        let sketch = &mut node.sketch;
        if !sketch.main_columns.is_empty() {
            sketch.columns.retain(|(heading, _)| {
                self.main_columns.contains(&heading.as_str()) || is_named(heading, &self.cited)
            });
        }
        // A violation can be about the values in the boxes, so these keep their whole details then.
        if self.cited.is_empty() {
            for (number, detail) in &mut sketch.details {
                if let Some(word) = sketch.short_details.get(number) {
                    *detail = String::from(*word);
                }
            }
        }
    }
}

/// The main columns of the figure, which are those of any node. While one Raft server is a candidate, all show their votes.
///
/// A node that is down has no say as long as another is up, because its sketch is from before its crash.
fn main_columns(figure: &Figure) -> Vec<&'static str> {
    let is_any_up = figure.nodes.iter().any(|node| !node.is_down);
    let mut headings = vec![];
    for node in figure.nodes.iter().filter(|node| !(node.is_down && is_any_up)) {
        for heading in node.sketch.main_columns {
            if !headings.contains(heading) {
                headings.push(*heading);
            }
        }
    }
    headings
}

/// Whether the violated unit is a transaction that has ended at several nodes.
fn has_violated_transaction_ended(model: &Model) -> bool {
    let Some(walkthrough) = model.walkthrough() else { return false };
    let violated = walkthrough.violated().and_then(|index| walkthrough.units().get(index));
    violated.is_some_and(|unit| unit.purpose == Purpose::Transaction && unit.outcomes.len() > 1)
}

/// Whether a node has a row of boxes, such as a log.
pub(super) fn has_strips(figure: &Figure) -> bool {
    figure.nodes.iter().any(|node| !node.sketch.strips.is_empty())
}

/// Adds a column with one cell for each node, unless it is empty or the protocol has its own of that name.
pub(super) fn add_column(figure: &mut Figure, heading: &str, cells: &[Option<Cell>]) {
    let mut own_columns = figure.nodes.iter().flat_map(|node| &node.sketch.columns);
    if own_columns.any(|(other, _)| other == heading) || cells.iter().all(Option::is_none) {
        return;
    }
    for (node, cell) in figure.nodes.iter_mut().zip(cells) {
        if let Some(cell) = cell {
            Rc::make_mut(node).sketch.columns.push((heading.into(), cell.clone()));
        }
    }
}

/// What must be visible. For "n2 votes for n3 and stores entry 7", these are the rows of n2 and n3, the column `voted for`, and box 7.
pub(super) fn emphasis(model: &Model, figure: &Figure, facts: &[Fact], is_brief: bool) -> Emphasis {
    let text = text_on_screen(model, facts);
    let said: Vec<String> = labels::words_of(&text).map(String::from).collect();

    let mut emphasis = Emphasis {
        has_captions: true,
        last_columns: &[TIMER, CLOCK],
        nodes: figure::wanted_nodes(model),
        ..Emphasis::default()
    };
    emphasis.nodes.extend(labels::named_nodes(&text));
    for pair in said.windows(2) {
        if matches!(pair[0].as_str(), "entry" | "index" | "slot") {
            emphasis.boxes.extend(pair[1].parse::<u64>());
        }
    }
    emphasis.columns = vec!["side".into(), "role".into()];
    for node in figure.nodes.iter().take(cluster::MAX_NODES) {
        let headings = node.sketch.columns.iter().map(|(heading, _)| heading);
        emphasis.columns.extend(headings.filter(|heading| is_named(heading, &said)).cloned());
    }
    emphasis.columns.extend([CLOCK, VERSION].map(String::from));
    if is_brief {
        emphasis.columns.extend(main_columns(figure).into_iter().map(String::from));
    }
    emphasis
}

/// What a lesson points at, the facts of a violation and the headline, in lower case. An animation has the headline of its end.
fn text_on_screen(model: &Model, facts: &[Fact]) -> String {
    let coming = model.animation.target().and_then(|event| model.sentences_at(event).pop());
    let headline = coming.or_else(|| Some(model.last_sentence()?.1));
    let mut texts = model.drawing.pointed.clone();
    texts.extend(facts.iter().map(|fact| fact.text.clone()));
    texts.extend(headline.map(|sentence| sentence.text));
    texts.join(" ").to_lowercase()
}

/// Whether one of the words is the first word of a heading, in any form: `votes` names `voted for`, because both begin with `vot`.
fn is_named(heading: &str, said: &[String]) -> bool {
    let first = labels::words_of(heading).next().unwrap_or(heading);
    let stem = first.trim_end_matches(['s', 'd']).trim_end_matches('e');
    said.iter().any(|word| word == first || (stem.len() >= MIN_STEM && word.starts_with(stem)))
}

/// The version of each node, if the run has upgrades.
pub(super) fn versions(model: &Model) -> Vec<Option<Cell>> {
    let nodes = model.session().view().nodes.iter();
    nodes.map(|node| Some(Cell::from(model.version(node.id)?.to_string()))).collect()
}

/// The time until the next timeout of each node. The list is empty unless the protocol asks for it.
///
/// Two candidates with `12ms` and `15ms` will split the next vote. A leader has no cell, because its timer only paces its heartbeats.
pub(super) fn timers(model: &Model, figure: &Figure) -> Vec<Option<Cell>> {
    // In free play the user fires the timers, and a lesson needs the width for the columns that it asks about.
    if model.is_free_play() || model.drawing.is_lesson || !main_columns(figure).contains(&TIMER) {
        return vec![];
    }
    let view = model.session().view();
    let timer = |node: &NodeView| {
        if leads(&node.role) {
            return None;
        }
        let due = node.timers.iter().filter_map(|(_, due)| *due).min()?;
        let left = due.since(view.time.min(due));
        if left > MAX_TIMER { None } else { Some(Cell::from(short_duration(left))) }
    };
    view.nodes.iter().map(timer).collect()
}

/// A duration in at most five letters, so that its column keeps its width: `7ms`, `283ms`, `1.25s`.
fn short_duration(duration: Duration) -> String {
    let millis = duration.as_nanos().div_ceil(MILLISECOND);
    words::rounded(Duration::from_nanos(millis.saturating_mul(MILLISECOND)))
}

/// How the clock of each node deviates from true time. The list is empty if all clocks agree.
///
/// A clock that drifts shows its rate. It also shows its offset if the table `is_roomy`.
pub(super) fn clocks(model: &Model, is_roomy: bool) -> Vec<Option<Cell>> {
    let nodes = &model.session().view().nodes;
    let cells: Vec<_> = nodes.iter().map(|node| clock(model, node, is_roomy)).collect();
    let do_all_agree = cells.windows(2).all(|pair| pair[0] == pair[1]);
    if do_all_agree { vec![] } else { cells }
}

fn clock(model: &Model, node: &NodeView, is_roomy: bool) -> Option<Cell> {
    let now = model.session().view().time;
    let rate = model.session().clock_rate(node.id);
    let offset = node.wall_clock.as_nanos().saturating_sub_unsigned(now.as_nanos());
    let is_drifting = rate.unsigned_abs() >= MIN_DRIFT;
    let mut parts = vec![];
    if is_drifting {
        parts.push(orrery_explain::events::words::clock_rate(rate));
    }
    if offset.unsigned_abs() >= MILLISECOND && (is_roomy || !is_drifting) {
        let sign = if offset < 0 { '-' } else { '+' };
        let size = Duration::from_nanos(offset.unsigned_abs() / MILLISECOND * MILLISECOND);
        parts.push(format!("{sign}{:5}", words::rounded(size)));
    }
    if parts.is_empty() { None } else { Some(Tone::Warning.on(parts.join(" "))) }
}
