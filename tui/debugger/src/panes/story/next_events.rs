//! The list of what can happen next, which free play has below its picture.

use crate::panes::words;
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::selection::{Offer, Selection};

/// The offers that have a digit as their key.
const MAX_NUMBER: usize = 9;
/// The columns for the sender and the receiver, or for the node.
const NODES_WIDTH: usize = 9;

/// A line of the list.
pub(super) struct ListLine {
    pub text: Line,
    /// What a click on the line selects.
    pub selection: Option<Selection>,
}

/// The title and the lines around the selection, as many as fit into `height`.
pub(super) fn list(model: &Model, theme: &Theme, height: usize) -> Vec<ListLine> {
    if model.is_animating() {
        return vec![];
    }
    let selected = model.selection();
    let offers = model.pending_offers();
    let mut lines = vec![line_without_selection(model, theme, selected.is_none())];
    for (offer, number) in offers.iter().zip(1..) {
        let key = if number <= MAX_NUMBER { number.to_string() } else { String::from(" ") };
        let selection = Some(offer.selection());
        let text = marked(describe(model, offer, theme), &key, selection == selected, theme);
        lines.push(ListLine { text, selection });
    }

    let page = height.saturating_sub(1).max(1);
    let selected_index = lines.iter().position(|line| line.selection == selected).unwrap_or(0);
    // The line after the selection shows where Down leads.
    let shown_end = (selected_index + page.min(2)).min(lines.len());
    let first = shown_end.saturating_sub(page);
    let below = lines.len().saturating_sub(first + page);
    let mut shown = vec![ListLine { text: title(!offers.is_empty(), below), selection: None }];
    shown.extend(lines.into_iter().skip(first).take(page));
    shown
}

fn title(has_offers: bool, lines_below: usize) -> Line {
    let mut title = Line::of(Tone::Title, "What happens next?");
    if has_offers {
        title.add(Tone::Faint, "  Press a number, or choose with Up and Down.");
    }
    if lines_below > 0 {
        title.add(Tone::Faint, format!(" {lines_below} more below"));
    }
    title
}

/// The first line. It says what Enter does while nothing is selected.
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

/// The words for a pending offer.
fn describe(model: &Model, offer: &Offer<'_>, theme: &Theme) -> Line {
    let columns =
        |tone, nodes: String, text: &str| theme.line(tone, format!("{nodes:<NODES_WIDTH$} {text}"));
    match offer {
        Offer::Message(message) => {
            let address = message.address;
            let way = format!("{} {} {}", address.from, theme.signs.to, address.to);
            columns(Tone::Message, way, &message.label)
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
        Offer::Node(node) => theme.line(Tone::Plain, node.id.to_string()),
    }
}
