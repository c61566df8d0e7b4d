//! The last line of the story view: eight keys for a newcomer, or what can be done with the selection.

use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;
use crate::ui::state::selection::Offer;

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
pub(in crate::ui) fn line(model: &Model, theme: &Theme, width: usize) -> Line {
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
    let mut hints = vec![];
    if model.story_end() == Some(model.cursor()) {
        hints.push(hint("r", "edit flags", Need::Basic));
    } else {
        hints.push(hint("Enter", "next", Need::Essential));
    }
    // The footer of 80 columns has room for the first of these.
    let mut ways_back = vec![];
    if model.can_undo() {
        ways_back.push(hint("u", "undo", Need::Extra));
    }
    if let Some(fold) = model.fold_here() {
        ways_back.push(hint("X", if fold.is_unfolded { "fold" } else { "open" }, Need::Extra));
    }
    ways_back.push(hint("[", "back", Need::Extra));
    ways_back[0].need = Need::Basic;
    hints.extend(ways_back);

    hints.push(hint(arrows(theme), "select", Need::Basic));
    if model.play.is_on || model.is_animating() && !model.animation.is_frozen() {
        hints.push(hint("Space", "pause", Need::Essential));
        hints.push(hint("< >", "speed", Need::Extra));
    } else if model.story_end() != Some(model.cursor()) {
        hints.push(hint("Space", "play", Need::Basic));
    }
    hints.push(hint("y", "share", Need::Basic));
    if model.is_free_play() {
        hints.push(hint("E", "can it happen?", Need::Extra));
    } else if model.story_end() != Some(model.cursor()) {
        hints.push(hint("r", "edit flags", Need::Extra));
    }
    hints.push(hint("i", "faults", Need::Extra));
    hints.push(hint("P", "debugger", Need::Essential));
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
    hints.push(hint("Esc", "done", Need::Extra));
    hints.push(hint(arrows(theme), "select", Need::Extra));
    hints.push(hint("y", "share", Need::Extra));
    hints.push(hint("P", "debugger", Need::Extra));
    hints
}
