//! The last line of the screen: eight keys for a newcomer, or what can be done with the selection.

use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::selection::Offer;

/// A key with its words.
struct KeyHint {
    keys: String,
    words: &'static str,
    need: Need,
}

/// How much the user needs a hint. A narrow footer leaves out the least needed hints first, and of these the last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    /// The hint is shown only in room that is left over.
    Extra,
    /// The hint fits into 80 columns.
    Basic,
    /// Without the hint, the user cannot go on or get out.
    Essential,
}

fn hint(keys: impl Into<String>, words: &'static str, need: Need) -> KeyHint {
    KeyHint { keys: keys.into(), words, need }
}

/// The footer in at most `width` columns. Dots stand between the hints, unless a basic hint needs their room.
pub(crate) fn line(model: &Model, theme: &Theme, width: usize) -> Line {
    let mut hints = match model.selected_offer() {
        Some(offer) => selection_hints(model, &offer, theme),
        None => story_hints(model, theme),
    };
    hints.push(hint("q", model.quit_words(), Need::Essential));
    hints.push(hint("?", "help", Need::Essential));
    let mut gap = format!(" {} ", theme.signs.dot);
    while joined(&hints, &gap).width() > width && hints.len() > 1 {
        let least = hints.iter().map(|hint| hint.need).min().unwrap_or(Need::Extra);
        if least > Need::Extra && !gap.trim().is_empty() {
            gap = String::from("  ");
        } else if least == Need::Essential {
            hints.remove(0);
        } else if let Some(index) = hints.iter().rposition(|hint| hint.need == least) {
            hints.remove(index);
        }
    }
    joined(&hints, &gap)
}

fn joined(hints: &[KeyHint], gap: &str) -> Line {
    let mut line = Line::default();
    for (index, hint) in hints.iter().enumerate() {
        line.add(Tone::Faint, if index == 0 { " " } else { gap });
        line.add(Tone::Key, &hint.keys);
        line.add(Tone::Plain, format!(" {}", hint.words));
    }
    line
}

const fn arrows(theme: &Theme) -> &'static str {
    if theme.is_ascii() { "Down" } else { "↑↓" }
}

fn story_hints(model: &Model, theme: &Theme) -> Vec<KeyHint> {
    let is_at_end = model.story_end() == Some(model.cursor());
    let mut hints = vec![];
    if !is_at_end {
        hints.push(hint("Enter", "next", Need::Essential));
    } else if model.can_run_on() {
        hints.push(hint("+", "run on", Need::Essential));
    }
    // The footer of 80 columns has room for the first of these.
    let mut choices = vec![];
    let is_playing = model.play.is_on || model.is_animating() && !model.animation.is_frozen();
    if is_playing {
        choices.push(hint("Space", "pause", Need::Extra));
    }
    if model.can_undo() {
        choices.push(hint("u", "undo", Need::Extra));
    }
    if let Some(fold) = model.fold_here() {
        choices.push(hint("X", if fold.is_unfolded { "fold" } else { "open" }, Need::Extra));
    }
    if model.cursor() > model.drawing.start {
        choices.push(hint("[", "back", Need::Extra));
    }
    if !is_playing && !is_at_end {
        choices.push(hint("Space", "play", Need::Extra));
    }
    if let Some(first) = choices.first_mut() {
        first.need = Need::Basic;
    }
    hints.extend(choices);

    hints.push(hint(arrows(theme), "select", Need::Basic));
    if model.has_details {
        hints.push(hint("j/k", "step", Need::Basic));
        hints.push(hint("Tab", "pane", Need::Extra));
    } else if model.is_free_play() {
        // The line above has the keys of its faults.
        hints.push(hint("E", "can it happen?", Need::Extra));
    } else if model.may_have_link_faults() {
        hints.push(hint("H", "heal", Need::Basic));
    } else {
        hints.push(hint("p", "partition", Need::Basic));
    }
    hints.push(hint("i", "faults", Need::Basic));
    if !model.is_free_play() {
        hints.push(hint("r", "edit flags", Need::Extra));
    }
    hints.push(hint("y", "share", Need::Extra));
    hints.push(hint("P", "details", Need::Essential));
    hints
}

fn selection_hints(model: &Model, offer: &Offer<'_>, theme: &Theme) -> Vec<KeyHint> {
    let mut hints = vec![];
    for verb in offer.verbs() {
        if model.objection(*verb, offer).is_none() {
            hints.push(hint(verb.key().to_string(), verb.word(), Need::Essential));
        }
    }
    if model.can_undo() {
        hints.push(hint("u", "undo", Need::Basic));
    }
    if !offer.is_pending() {
        hints.push(hint("Enter", "next", Need::Basic));
    }
    hints.push(hint("Esc", if model.reading.is_some() { "close" } else { "done" }, Need::Extra));
    hints.push(hint(arrows(theme), "select", Need::Extra));
    hints.push(hint("y", "share", Need::Extra));
    hints
}
