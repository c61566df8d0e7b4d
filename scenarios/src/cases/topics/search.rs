//! Ranks entries by how well they match a query.

use super::table::USUAL_NAMES;
use super::{Entry, Kind, is_among};

/// Words that people add to a name, as in "the bully algorithm". An entry need not have them.
const FILLERS: [&str; 8] =
    ["the", "of", "and", "algorithm", "protocol", "problem", "theorem", "pattern"];

/// How an entry matches, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    /// The query is its name.
    Name,
    /// The query is its family, its topic or one of its usual names.
    Subject,
    /// The query begins one of these.
    Beginning,
    /// One of its headings has the words in a row.
    Phrase,
    /// Each word begins a word of a heading.
    Words,
    /// Each word is somewhere in a heading.
    Letters,
    /// Some words are only in its description.
    Description,
}

pub(super) fn search<'e>(entries: impl Iterator<Item = &'e Entry>, query: &str) -> Vec<&'e Entry> {
    let query = query.to_lowercase().replace('*', "");
    let mut typed: Vec<&str> = query.split_whitespace().collect();
    if typed.is_empty() {
        return entries.collect();
    }
    if !typed.iter().all(|word| FILLERS.contains(word)) {
        typed.retain(|word| !FILLERS.contains(word));
    }
    let mut found: Vec<_> = entries.filter_map(|it| Some((matching(it, &typed)?, it))).collect();
    if found.iter().any(|(how, _)| *how < Match::Letters) {
        found.retain(|(how, _)| *how != Match::Description);
    }
    found.sort_by_key(|(how, entry)| {
        (*how != Match::Name, Match::Letters <= *how, entry.kind == Kind::More, *how, entry.kind)
    });
    found.into_iter().map(|(_, entry)| entry).collect()
}

fn matching(entry: &Entry, typed: &[&str]) -> Option<Match> {
    let Entry { name, title, protocol, topic, .. } = entry;
    let usual = USUAL_NAMES.iter().filter(|(_, members)| is_among(name, members));
    let subjects = usual.flat_map(|(names, _)| names.split(',')).chain(name.split('/').next());
    let subjects: Vec<String> = subjects.chain([topic.as_str()]).map(stems).collect();
    let own = [name, title, protocol, entry.kind.word()].map(stems);
    let headings = format!("{}\n{}", own.join("\n"), subjects.join("\n"));
    let letters = format!("{name}\n{title}\n{protocol}").to_lowercase();
    let mut worst = Match::Words;
    for word in typed {
        let stem = stems(word);
        // A part of a name, such as `raft/`, is meant literally.
        let is_word = !stem.is_empty() && !word.contains('/');
        if is_word && headings.contains(&stem) {
            continue;
        }
        worst = worst.max(if letters.contains(word) {
            Match::Letters
        } else if is_word && stems(&entry.about).contains(&stem) {
            Match::Description
        } else {
            return None;
        });
    }
    let phrase = stems(&typed.join(" "));
    Some(match worst {
        _ if typed == [name.as_str()] => Match::Name,
        Match::Words if subjects.contains(&phrase) => Match::Subject,
        Match::Words if subjects.iter().any(|it| it.starts_with(&phrase)) => Match::Beginning,
        Match::Words if headings.contains(&phrase) => Match::Phrase,
        _ => worst,
    })
}

/// The words of `text`, each after a space: in lower case, without a plural's or a possessive's `s`, and in one spelling.
fn stems(text: &str) -> String {
    let text = text.to_lowercase().replace("'s", "");
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|it| !it.is_empty());
    let mut stems = String::new();
    for word in words {
        stems.push(' ');
        stems.push_str(word.strip_suffix('s').filter(|stem| 3 < stem.len()).unwrap_or(word));
    }
    stems.replace("iz", "is").replace("mour", "mor")
}
