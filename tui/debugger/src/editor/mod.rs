//! The editor of the first line, in which the user types an experiment with the flags of the command line.
//!
//! The editor has no parser of its own. It reaches the command line's parser, with its corrections, through the trait `Experiments`.

pub mod experiments;
mod pane;
mod rerun;

use std::rc::Rc;

use crate::input::action::Action;
use crate::input::key::Key;
use crate::input::keys::{self, Context};
use experiments::{Completions, Experiment, Experiments, Refusal};

/// What stands before the arguments.
pub(crate) const COMMAND: &str = "orrery tui ";

/// The number of completions that are visible at once.
const OFFERS: usize = 8;

/// A line that is being edited.
pub(crate) struct Editor {
    experiments: Rc<dyn Experiments>,
    text: String,
    /// The byte before which the user types.
    caret: usize,
    completions: Completions,
    /// The place of the chosen completion.
    chosen: usize,
    /// Why Enter has refused this text.
    refusal: Option<Refusal>,
}

impl Editor {
    /// The editor with its caret after `line`, ready for another flag.
    pub(crate) fn new(experiments: Rc<dyn Experiments>, line: &str) -> Self {
        let mut editor = Self {
            experiments,
            text: String::new(),
            caret: 0,
            completions: Completions::default(),
            chosen: 0,
            refusal: None,
        };
        editor.insert(&format!("{line} "));
        editor
    }

    /// The action of `key`. Those that move the caret borrow the actions of a run.
    pub(crate) fn action_of(key: Key) -> Option<Action> {
        match key {
            Key::Left => Some(Action::NodeLeft),
            Key::Right => Some(Action::NodeRight),
            Key::Home | Key::Ctrl('a') => Some(Action::Start),
            Key::End | Key::Ctrl('e') => Some(Action::End),
            Key::PageDown => Some(Action::PageDown),
            Key::PageUp => Some(Action::PageUp),
            Key::Ctrl('w') => Some(Action::Remove),
            _ => keys::action_of(Context::Prompt, key),
        }
    }

    pub(crate) fn hints() -> Vec<(String, &'static str)> {
        let hints = [
            ("Esc", "cancel"),
            ("Enter", "run"),
            ("Tab", "complete"),
            ("Up/Down", "choose"),
            ("Ctrl-u", "clear"),
            ("Ctrl-w", "delete a word"),
        ];
        hints.map(|(keys, words)| (keys.into(), words)).into()
    }

    /// Moves the caret, chooses a completion, or changes the text.
    pub(crate) fn edit(&mut self, action: &Action) {
        let (before, after) = self.text.split_at(self.caret);
        let left = before.char_indices().next_back().map_or(0, |(start, _)| start);
        let right = self.caret + after.chars().next().map_or(0, char::len_utf8);
        let word = before.trim_end().rfind(' ').map_or(0, |blank| blank + 1);
        let last = self.completions.offers.len().saturating_sub(1);
        match action {
            Action::NodeLeft => self.move_to(left),
            Action::NodeRight => self.move_to(right),
            Action::Start => self.move_to(0),
            Action::End => self.move_to(self.text.len()),
            Action::Next => self.chosen = (self.chosen + 1).min(last),
            Action::Previous => self.chosen = self.chosen.saturating_sub(1),
            Action::PageDown => self.chosen = (self.chosen + OFFERS).min(last),
            Action::PageUp => self.chosen = self.chosen.saturating_sub(OFFERS),
            Action::Type(letter) if !letter.is_control() => self.insert(&letter.to_string()),
            Action::Erase => self.replace_from(left, ""),
            Action::Remove => self.replace_from(word, ""),
            Action::EraseAll => self.replace_all(""),
            Action::Complete => self.complete(),
            _ => {}
        }
    }

    /// Types `text` at the caret.
    pub(crate) fn insert(&mut self, text: &str) {
        self.replace_from(self.caret, text);
    }

    /// Gives the experiment of the line to `open`. If there is none, or `open` fails, the editor shows why.
    pub(crate) fn accept<T>(
        &mut self,
        open: impl FnOnce(Experiment) -> Result<T, String>,
    ) -> Option<T> {
        let opened = self.experiments.resolve(&self.text).and_then(|it| Ok(open(it)?));
        opened.map_err(|refusal| self.refusal = Some(refusal)).ok()
    }

    /// Takes the correction of a refused line, or else the chosen completion.
    fn complete(&mut self) {
        if let Some(refusal) = self.refusal.take() {
            // Without a correction, the completions were hidden. They are shown first.
            if let Some(line) = refusal.correction {
                self.replace_all(&format!("{line} "));
            }
        } else if let Some((text, _)) = self.completions.offers.get(self.chosen).cloned() {
            if text.ends_with(' ') {
                // It replaces the rest of the word too.
                let rest = self.text[self.caret..].find(' ');
                self.caret = rest.map_or(self.text.len(), |blank| self.caret + blank + 1);
            }
            self.replace_from(self.completions.start, &text);
        }
    }

    fn replace_all(&mut self, text: &str) {
        self.caret = self.text.len();
        self.replace_from(0, text);
    }

    /// Replaces the text from `start` to the caret.
    fn replace_from(&mut self, start: usize, text: &str) {
        self.text.replace_range(start..self.caret, text);
        self.refusal = None;
        self.move_to(start + text.len());
    }

    fn move_to(&mut self, caret: usize) {
        self.caret = caret;
        self.completions = self.experiments.completions(&self.text[..caret]);
        self.chosen = 0;
    }
}
