//! Breakpoints in the words of the screen, such as `Vote no` or `n5 → leader`.

use orrery_explain::session::Session;
use orrery_run::spec::motif::{self, Motif};
use orrery_sim::Vocabulary;

use crate::panes::words::row_line;
use crate::render::theme::{Theme, ThemeName};

/// Words that follow each other in the diagram's line of an event. Case and punctuation do not matter. A node at the
/// beginning may also be the node of the event.
#[derive(Clone, Debug)]
pub(crate) struct Phrase {
    pub text: String,
    words: Vec<String>,
    /// Whether the last word was cut off at the edge of a pane.
    is_cut: bool,
}

impl Phrase {
    /// `None` if `text` has no words.
    pub(crate) fn new(text: &str) -> Option<Self> {
        let (text, words) = (text.trim(), words(text));
        let is_cut = text.ends_with(['…', '~']);
        (!words.is_empty()).then(|| Self { text: text.into(), words, is_cut })
    }

    /// Whether the screen shows it for `event`.
    pub(crate) fn is_at(&self, session: &dyn Session, event: u64) -> bool {
        let Some(row) = session.row(event) else { return false };
        let line =
            row_line(&row, session.header().nodes, &Theme::new(ThemeName::Mono, false), true);
        let line = line.text();
        let lost = row.sent.iter().filter(|sent| sent.is_lost);
        let lost = lost.map(|sent| format!("{} lost in flight", sent.kind));
        let groups = session.groups();
        let is_on_node =
            row.node.is_some_and(|node| groups.name_of(node).to_lowercase() == self.words[0]);
        let wanted = &self.words[usize::from(is_on_node)..];
        let Some((last, others)) = wanted.split_last() else { return true };
        let fits = |shown: &[String]| {
            let end = &shown[others.len()];
            shown.starts_with(others) && (end == last || self.is_cut && end.starts_with(last))
        };
        let mut texts = std::iter::once(line).chain(row.payload.clone()).chain(lost);
        texts.any(|text| words(&groups.with_names(&text)).windows(wanted.len()).any(fits))
    }
}

/// The words of `text` in lower case. A ballot such as `2.n1` is one word.
fn words(text: &str) -> Vec<String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"._".contains(letter));
    words
        .map(|word| word.trim_matches('.').to_lowercase())
        .filter(|word| !word.is_empty())
        .collect()
}

/// Parses a motif whose predicates may leave out the kind of event, as the screen does: `Elected #2` is
/// `note Elected #2`. `None` unless exactly one kind fits each.
pub(crate) fn with_kinds(text: &str, vocabulary: &Vocabulary) -> Option<Motif> {
    let parse = |text: &str| Motif::parse_in(text, Some(vocabulary)).ok();
    let whole = |part: &str| {
        if parse(part).is_some() {
            return Some(part.to_owned());
        }
        let tried = ["deliver", "note", "timer", "invoke"].map(|kind| format!("{kind} {part}"));
        let mut valid = tried.into_iter().filter(|text| parse(text).is_some());
        valid.next().filter(|_| valid.next().is_none())
    };
    let parts: Option<Vec<String>> =
        motif::parts(text).into_iter().map(|part| whole(text[part].trim())).collect();
    parse(&parts?.join(" then "))
}
