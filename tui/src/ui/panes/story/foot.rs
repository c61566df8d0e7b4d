//! The list of offers at the foot of the story view. Free play always shows it, and any other run while something is selected.

use orrery_harness::session::NodeView;
use ratatui::layout::Size;

use crate::ui::panes::reading::fate_words;
use crate::ui::panes::words;
use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;
use crate::ui::state::selection::{Offer, Selection};

/// The offers that have a digit as their key.
const MAX_NUMBER: usize = 9;
/// The columns for the cursor and the key.
const KEY_WIDTH: usize = 4;
/// The columns for the sender and the receiver, or for the node.
const NODES_WIDTH: usize = 9;

/// A line of the list.
pub(super) struct ListLine {
    pub text: Line,
    /// What a click on the line selects.
    pub selection: Option<Selection>,
}

/// The title and the lines around the selection, as many as fit into `room`.
pub(super) fn list(model: &Model, theme: &Theme, room: Size) -> Vec<ListLine> {
    if model.is_animating() {
        return vec![];
    }
    let selected = model.selection();
    let offers = if selected.is_some() { model.offers() } else { model.pending_offers() };
    let width = usize::from(room.width).saturating_sub(KEY_WIDTH);
    let mut lines = vec![];
    if model.is_time_stopped() {
        lines.push(line_without_selection(model, theme, selected.is_none()));
    }
    for (index, offer) in offers.iter().enumerate() {
        let has_number = offer.is_pending() && index < MAX_NUMBER;
        let key = if has_number { (index + 1).to_string() } else { String::from(" ") };
        let selection = Some(offer.selection());
        let text = marked(describe(model, offer, theme, width), &key, selection == selected, theme);
        lines.push(ListLine { text, selection });
    }

    let page = usize::from(room.height).saturating_sub(1).max(1);
    let selected_index = lines.iter().position(|line| line.selection == selected).unwrap_or(0);
    // The line after the selection shows where Down leads.
    let shown_end = (selected_index + page.min(2)).min(lines.len());
    let first = shown_end.saturating_sub(page);
    let below = lines.len().saturating_sub(first + page);
    let mut shown =
        vec![ListLine { text: title(model, !offers.is_empty(), below), selection: None }];
    shown.extend(lines.into_iter().skip(first).take(page));
    shown
}

fn title(model: &Model, has_offers: bool, lines_below: usize) -> Line {
    let mut title;
    if model.is_time_stopped() {
        title = Line::of(Tone::Title, "What happens next?");
        if has_offers {
            title.add(Tone::Faint, "  Press a number, or choose with Up and Down.");
        }
    } else {
        title = Line::of(Tone::Title, "What if?");
        title.add(Tone::Faint, "  Up and Down choose a message, or a node after them.");
    }
    if lines_below > 0 {
        title.add(Tone::Faint, format!(" {lines_below} more below"));
    }
    title
}

/// The first line in free play. It says what Enter does while nothing is selected.
fn line_without_selection(model: &Model, theme: &Theme, is_selected: bool) -> ListLine {
    let is_idle = model.pending_offers().is_empty() && model.landmark(true).is_none();
    let words = if is_idle {
        "nothing, until you make a request; h and l choose its node"
    } else {
        "the run goes on by itself"
    };
    ListLine {
        text: marked(theme.line(Tone::Plain, words), " ", is_selected, theme),
        selection: None,
    }
}

/// `text` after the cursor's column and the key.
fn marked(text: Line, key: &str, is_selected: bool, theme: &Theme) -> Line {
    if !is_selected {
        return theme.line(Tone::Key, format!("  {key} ")).and(text);
    }
    let mut line = theme.line(Tone::Key, format!("{} {key} ", theme.signs.cursor));
    for (_, piece) in text.pieces() {
        line = line.and(Line::of(Tone::Selected, piece));
    }
    line
}

/// The words for an offer. A long label is cut, so that the fate of its message fits into `width`.
fn describe(model: &Model, offer: &Offer<'_>, theme: &Theme, width: usize) -> Line {
    let columns =
        |tone, nodes: String, text: &str| theme.line(tone, format!("{nodes:<NODES_WIDTH$} {text}"));
    match offer {
        Offer::Message(message) => {
            let address = message.address;
            let way = format!("{} {} {}", address.from, theme.signs.to, address.to);
            let line = columns(Tone::Message, way, &message.label);
            if offer.is_pending() {
                return line;
            }
            let fate = theme.line(Tone::Faint, format!("  ({})", fate_words(message.fate)));
            line.clipped(width.saturating_sub(fate.width()), theme.signs.ellipsis).and(fate)
        }
        Offer::Timer(timer) => {
            let mut line = columns(Tone::Plain, timer.node.to_string(), "timeout: ");
            line.add(Tone::Plain, timer.label);
            if let Some(due) = timer.due {
                let wait = due.since(model.session().view().time);
                line.add(Tone::Plain, format!(", due in {}", words::rounded(wait)));
            }
            line
        }
        Offer::Node(node) => columns(Tone::Plain, node.id.to_string(), &describe_node(node)),
    }
}

fn describe_node(node: &NodeView) -> String {
    if !node.is_up {
        String::from("the node  (down)")
    } else if node.role.is_empty() {
        String::from("the node")
    } else {
        format!("the node  ({})", node.role)
    }
}
