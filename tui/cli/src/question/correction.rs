//! Proposes the whole question that was probably meant, for one that does not parse.

use std::ops::Range;

use orrery_run::spec::motif::parts;
use orrery_sim::Vocabulary;
use orrery_sim::predicate::{EventKind, PredicateError};

/// The most mistakes that are corrected in one question.
const MISTAKES: u32 = 4;

/// Words of other languages, with ours.
const USUAL: [(&[&str], &str); 18] = [
    (&["and", "&"], "and"),
    (&["or", "|"], "or"),
    (&["not"], "not"),
    (&["then", "->", ";", "before"], "then"),
    (&["where", "with", "if", "when"], "where"),
    (&["is", "===", "equals"], "="),
    (&["<>", "!==", "=/=", "≠"], "!="),
    (&["=>", "≥"], ">="),
    (&["=<", "≤"], "<="),
    (&["contains", "=~"], "~"),
    (&["none", "nil", "null"], "null"),
    (&["true"], "true"),
    (&["false"], "false"),
    (&["partition", "split"], "cut"),
    (&["receive", "receives", "recv"], "deliver"),
    (&["kill", "crashes", "dies"], "crash"),
    (&["recover", "recovers", "reboot"], "restart"),
    (&["lose", "loss"], "drop"),
];

pub(super) struct Corrector<'a> {
    pub vocabulary: Vocabulary,
    pub error_in: &'a dyn Fn(&str) -> Option<PredicateError>,
    /// The operation that has an answer of this name, and the name's right spelling.
    pub operation_answered: &'a dyn Fn(&str) -> Option<(String, &'static str)>,
}

impl Corrector<'_> {
    pub(super) fn correct(&self, text: &str) -> Option<String> {
        self.within(&in_our_words(text), MISTAKES)
    }

    fn within(&self, text: &str, mistakes: u32) -> Option<String> {
        let Some(error) = (self.error_in)(text) else { return Some(text.into()) };
        let left = mistakes.checked_sub(1)?;
        let part = parts(text).into_iter().find(|part| error.span.start <= part.end)?;
        let start = part.end - text[part.clone()].trim_start().len();
        let part = start..start + text[part].trim().len();
        let span = error.span.start.checked_sub(start)?..error.span.end - start;
        let guesses = self.guesses(&text[part.clone()], span, &error);
        guesses.iter().find_map(|guess| self.within(&replaced(text, part.clone(), guess), left))
    }

    /// Other forms of one predicate that has a mistake at `span`, the likeliest first.
    fn guesses(&self, text: &str, span: Range<usize>, error: &PredicateError) -> Vec<String> {
        let Some(word) = text.get(span.clone()) else { return vec![] };
        let before = text[..span.start].trim();
        let after = &text[span.end..];
        let mut all: Vec<String> = self.node_first(text).into_iter().collect();
        if self.vocabulary.roles.contains(&word) && before.ends_with('(') && after.starts_with(')')
        {
            all.push(replaced(text, span.clone(), &format!("role = {word:?}")));
        }
        // A column with a space in its heading.
        if before.ends_with(char::is_alphabetic)
            && before.contains(['.', '('])
            && after.trim_start().starts_with(['=', '!', '<', '>', '~'])
            && !error.needs_quotes()
        {
            all.push(format!("{before}_{word}{after}"));
        }
        if before.is_empty() || EventKind::of_word(before).is_some() {
            all.extend(self.event_named(word, after));
        }
        if let Some(meant) = error.meant() {
            let meant =
                if word.starts_with(['"', '\'']) { format!("{meant:?}") } else { meant.into() };
            all.push(replaced(text, span.clone(), &meant));
        }
        if error.needs_quotes() && word.starts_with(char::is_alphabetic) {
            if before.ends_with(['=', '~', '[', ',']) {
                all.push(replaced(text, span.clone(), &format!("{word:?}")));
            } else if word.starts_with(char::is_uppercase) && before.contains('(') {
                all.push(replaced(text, span.clone(), &format!("self.{word}")));
            } else {
                all.push(format!("any({text})"));
            }
        }
        if word.trim_matches(['"', '\'']) == "down"
            && let Some(node) = before.strip_suffix(".role =")
        {
            all.push(format!("not {node}.up{after}"));
        }
        if is_node(word) && !before.is_empty() {
            all.push(replaced(text, span, &format!("on {word}")));
        }
        all.retain(|guess| guess != text);
        all
    }

    /// For a sentence such as `n1 crashes`, `n2 becomes leader` or `n2 is leader`.
    fn node_first(&self, text: &str) -> Option<String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let (node, rest) = words.split_first().filter(|(it, _)| is_node(it) || **it == "leader")?;
        match rest {
            ["=", "down" | "crashed"] | ["down"] => Some(format!("not {node}.up")),
            ["=", role] | [role] if self.vocabulary.roles.contains(role) => {
                Some(format!("{node}.role = {role:?}"))
            }
            [verb] => Some(format!("{verb} {node}")),
            [verb, name] if verb.starts_with(char::is_alphabetic) => {
                Some(format!("{verb} {name} on {node}"))
            }
            _ => None,
        }
    }

    /// The predicate for the event that has this name, followed by `rest`.
    fn event_named(&self, name: &str, rest: &str) -> Option<String> {
        use EventKind::{Become, Complete, Deliver, Note, Probe, Timer};
        if !name.starts_with(char::is_alphabetic)
            || rest.trim_start().starts_with(['=', '!', '<', '>', '~', '.', '('])
        {
            return None;
        }
        for kind in [Note, Deliver, Become, Complete, Timer, Probe] {
            let (_, names) = self.vocabulary.of_event(kind)?;
            if let Some(name) = names.iter().find(|it| it.eq_ignore_ascii_case(name)) {
                return Some(format!("{} {name}{rest}", kind.word()));
            }
        }
        let (operation, answer) = (self.operation_answered)(name)?;
        let end = rest.find(" where ").or_else(|| rest.find(" #")).unwrap_or(rest.len());
        let (who, condition) = rest.split_at(end);
        let condition = condition.replacen(" where ", " and ", 1);
        Some(format!("complete {operation}{who} where payload = {answer:?}{condition}"))
    }
}

fn is_node(word: &str) -> bool {
    word.strip_prefix('n').is_some_and(|digits| digits.parse::<u32>().is_ok())
}

fn replaced(text: &str, span: Range<usize>, new: &str) -> String {
    format!("{}{new}{}", &text[..span.start], &text[span.end..])
}

/// Replaces the [usual words](USUAL), except in quotes and as names of events.
fn in_our_words(text: &str) -> String {
    let mut words: Vec<&str> = vec![];
    let mut quotes = 0;
    for word in text.split(' ') {
        let is_name = word.starts_with(char::is_uppercase)
            && word.ends_with(char::is_lowercase)
            && words.last().is_some_and(|last| EventKind::of_word(last).is_some());
        let usual =
            USUAL.iter().find(|(others, _)| others.iter().any(|it| it.eq_ignore_ascii_case(word)));
        words.push(usual.filter(|_| quotes % 2 == 0 && !is_name).map_or(word, |(_, ours)| ours));
        quotes += word.matches(['"', '\'']).count();
    }
    words.join(" ").replace(" = not ", " != ").replace(" and then ", " then ")
}
