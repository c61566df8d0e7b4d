//! The scenarios and lessons by topic, and the search among them.

mod search;
mod table;

use serde::Serialize;

use crate::cases::catalogue::Catalogue;
use crate::cases::lesson::Lesson;
use crate::support::usual::normal;

use table::{MORE, OTHER, TOPICS};

/// What an entry is for. A topic lists its entries in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Kind {
    /// A run with explanations and questions.
    Lesson,
    /// A scenario without a script and without an end.
    Play,
    /// A scenario that shows one idea.
    Story,
    /// A scenario with random faults, or a special case that is kept as a regression test.
    More,
}

impl Kind {
    /// Its name in lists.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Lesson => "lesson",
            Self::Play => "play",
            Self::Story => "story",
            Self::More => "more",
        }
    }
}

/// A scenario or a lesson.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Entry {
    /// Its name. A lesson and a scenario can have the same.
    pub name: String,
    /// Its title.
    pub title: String,
    /// What to watch for, or what a lesson teaches.
    pub about: String,
    /// The protocol of a scenario; empty for a lesson.
    pub protocol: String,
    /// What it is for.
    pub kind: Kind,
    /// The title of its topic.
    pub topic: String,
}

impl Entry {
    /// A scenario. Its name decides its kind and its topic.
    pub fn scenario(name: &str, title: &str, about: &str, protocol: &str) -> Self {
        let kind = if is_among(name, "*/play") {
            Kind::Play
        } else if is_among(name, MORE) {
            Kind::More
        } else {
            Kind::Story
        };
        let topic = TOPICS.iter().find(|topic| is_among(name, topic.members)).unwrap_or(&OTHER);
        let [name, title, about, protocol, topic] =
            [name, title, about, protocol, topic.title].map(String::from);
        Self { name, title, about, protocol, kind, topic }
    }

    /// A lesson. Its name decides its topic.
    pub fn lesson(name: &str, title: &str, about: &str) -> Self {
        Self { kind: Kind::Lesson, ..Self::scenario(name, title, about, "") }
    }
}

/// Whether `name` matches one of `patterns`. Spaces separate them, and each may have one `*`.
fn is_among(name: &str, patterns: &str) -> bool {
    patterns.split_whitespace().any(|pattern| match pattern.split_once('*') {
        Some((start, end)) => name.starts_with(start) && name.ends_with(end),
        None => name == pattern,
    })
}

/// The entries on one subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Topic {
    /// Its name, such as `Raft`.
    pub title: String,
    /// What it covers, in a few words.
    pub summary: String,
    /// The entries by [`Kind`], and then in the recommended order.
    pub entries: Vec<Entry>,
}

impl Topic {
    /// What it has: `5 lessons, play, 30 examples, 41 more`.
    pub fn contents(&self) -> String {
        let count = |kind| self.entries.iter().filter(|entry| entry.kind == kind).count();
        let words = |kind| match (kind, count(kind)) {
            (_, 0) => None,
            (Kind::Play, _) => Some(String::from("play")),
            (Kind::Lesson, count @ 2..) => Some(format!("{count} lessons")),
            (Kind::Story, 1) => Some(String::from("1 example")),
            (Kind::Story, count) => Some(format!("{count} examples")),
            (_, count) => Some(format!("{count} {}", kind.word())),
        };
        let kinds = [Kind::Lesson, Kind::Play, Kind::Story, Kind::More];
        kinds.into_iter().filter_map(words).collect::<Vec<_>>().join(", ")
    }
}

/// Entries by topic. Any entries can be collected into one.
#[derive(Clone, Debug)]
pub struct Index {
    topics: Vec<Topic>,
}

impl Index {
    /// The scenarios of `catalogue`, and the built-in lessons about them. This parses them all.
    pub fn of(catalogue: &Catalogue) -> Self {
        let lessons = Lesson::names()
            .filter_map(|name| Some((name, Lesson::load(name).ok()?)))
            .filter(|(_, lesson)| catalogue.names().any(|name| name == lesson.scenario_name()))
            .map(|(name, lesson)| Entry::lesson(name, &lesson.title, &lesson.idea));
        let scenarios = catalogue
            .list()
            .map(|it| Entry::scenario(it.name(), it.title(), it.about(), it.protocol()));
        lessons.chain(scenarios).collect()
    }

    /// The topics that have entries.
    pub fn topics(&self) -> &[Topic] {
        &self.topics
    }

    /// The entries that have all words of `query`, the best first. It looks at names, titles, protocols, topics and the
    /// field's usual names, such as `2PC`. If these give nothing, it looks at the descriptions too.
    pub fn search(&self, query: &str) -> Vec<&Entry> {
        search::search(self.topics.iter().flat_map(|topic| &topic.entries), query)
    }

    /// The question for a user who has typed `query` in place of a name. `None` if the search finds nothing.
    pub(crate) fn suggestion(&self, query: &str) -> Option<Suggestion> {
        let found = self.search(query);
        let names: Vec<&str> = found.iter().map(|entry| entry.name.as_str()).collect();
        let help = match names[..] {
            [] => return None,
            [only] => format!("did you mean `{only}`?"),
            [first, second] => format!("did you mean `{first}` or `{second}`?"),
            [first, second, third, ..] => format!(
                "did you mean `{first}`, `{second}` or `{third}`?\n`orrery list {}` shows all",
                crate::shell_word(query)
            ),
        };
        Some(Suggestion { help, best: names[0].into() })
    }
}

pub(crate) struct Suggestion {
    pub help: String,
    /// The name of the best match.
    pub best: String,
}

/// The scenarios that the title of a topic or a usual name means. `word` is [normal].
pub(crate) fn members_of<'c>(word: &str, catalogue: &'c Catalogue) -> Vec<&'c str> {
    let topics = TOPICS.iter().map(|topic| (topic.title, topic.members));
    let rows = topics.chain(table::USUAL_NAMES.iter().copied());
    let meant = rows.filter(|(names, _)| names.split(", ").any(|name| normal(name) == word));
    let patterns = meant.flat_map(|(_, members)| members.split_whitespace());
    patterns.flat_map(|pattern| catalogue.names().filter(|name| is_among(name, pattern))).collect()
}

impl FromIterator<Entry> for Index {
    fn from_iter<I: IntoIterator<Item = Entry>>(entries: I) -> Self {
        let mut all: Vec<Entry> = entries.into_iter().collect();
        all.sort_by_key(|entry| entry.kind);
        let topics = TOPICS.iter().chain([&OTHER]).map(|topic| Topic {
            title: topic.title.into(),
            summary: topic.summary.into(),
            entries: all.extract_if(.., |entry| entry.topic == topic.title).collect(),
        });
        Self { topics: topics.filter(|topic| !topic.entries.is_empty()).collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_entry_has_a_topic_and_every_pattern_an_entry() {
        let index = Index::of(&Catalogue::builtin());
        let all = index.search("");
        assert_eq!(all.iter().find(|entry| entry.topic == OTHER.title), None);
        let lists = TOPICS.iter().map(|topic| topic.members).chain([MORE]);
        let lists = lists.chain(table::USUAL_NAMES.iter().map(|(_, members)| *members));
        for pattern in lists.flat_map(str::split_whitespace) {
            assert!(all.iter().any(|entry| is_among(&entry.name, pattern)), "{pattern}");
        }
    }
}
