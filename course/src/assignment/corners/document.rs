//! A TOML document that keeps the order of its keys, which numbers a scenario's groups, and the spelling of its values.

use std::fmt;

use serde::de::DeserializeOwned;
use toml::de::{DeTable, DeValue};

#[derive(Clone)]
pub(super) enum Item {
    /// The text of a value.
    Plain(String),
    List(Vec<Self>),
    Table(Vec<(String, Self)>),
}

impl Item {
    pub(super) fn parse(text: &str) -> Result<Self, toml::de::Error> {
        Ok(Self::of_table(DeTable::parse(text)?.get_ref(), text))
    }

    fn of_table(table: &DeTable<'_>, text: &str) -> Self {
        let mut entries: Vec<_> = table.iter().collect();
        entries.sort_by_key(|(key, _)| key.span().start);
        let entries = entries.into_iter();
        Self::Table(
            entries
                .map(|(key, value)| (key.get_ref().to_string(), Self::of(value, text)))
                .collect(),
        )
    }

    fn of(value: &toml::Spanned<DeValue<'_>>, text: &str) -> Self {
        match value.get_ref() {
            DeValue::Table(table) => Self::of_table(table, text),
            DeValue::Array(items) => {
                Self::List(items.iter().map(|item| Self::of(item, text)).collect())
            }
            _ => Self::Plain(text[value.span()].into()),
        }
    }

    pub(super) fn text(text: impl fmt::Display) -> Self {
        Self::Plain(toml::Value::from(text.to_string()).to_string())
    }

    /// The item at a path such as `clients.until`.
    pub(super) fn at(&self, path: &str) -> Option<&Self> {
        path.split('.').try_fold(self, |item, key| {
            let Self::Table(entries) = item else { return None };
            entries.iter().find(|(known, _)| known == key).map(|(_, value)| value)
        })
    }

    /// The value at a path, if it has this type.
    pub(super) fn value<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        self.at(path)?.to_string().parse::<toml::Value>().ok()?.try_into().ok()
    }

    /// The items of a list, or the values of a table.
    pub(super) fn children(&self) -> Vec<&Self> {
        match self {
            Self::Plain(_) => vec![],
            Self::List(items) => items.iter().collect(),
            Self::Table(entries) => entries.iter().map(|(_, value)| value).collect(),
        }
    }

    /// Sets the item at a path, or removes it.
    pub(super) fn set(&mut self, path: &str, value: Option<Self>) {
        let Self::Table(entries) = self else { return };
        let (key, rest) = path.split_once('.').unwrap_or((path, ""));
        let place = entries.iter().position(|(known, _)| known == key).unwrap_or_else(|| {
            entries.push((key.into(), Self::Table(vec![])));
            entries.len() - 1
        });
        match value {
            _ if !rest.is_empty() => entries[place].1.set(rest, value),
            Some(value) => entries[place].1 = value,
            None => drop(entries.remove(place)),
        }
    }

    /// Removes from each outermost list the items that contain an `unwanted` value.
    pub(super) fn remove_from_lists(&mut self, unwanted: &impl Fn(&str) -> bool) {
        match self {
            Self::Plain(_) => {}
            Self::List(items) => items.retain(|item| !item.contains(unwanted)),
            Self::Table(entries) => {
                for (_, value) in entries {
                    value.remove_from_lists(unwanted);
                }
            }
        }
    }

    fn contains(&self, fits: &impl Fn(&str) -> bool) -> bool {
        match self {
            Self::Plain(text) => fits(text.trim_matches(['"', '\''])),
            _ => self.children().iter().any(|child| child.contains(fits)),
        }
    }

    /// The table as a file: a line for each key, and for each item of the plan.
    pub(super) fn to_file(&self) -> String {
        let Self::Table(entries) = self else { return self.to_string() };
        let mut lines = vec![];
        for (key, value) in entries {
            if key == "plan" {
                lines.push(String::from("plan = ["));
                lines.extend(value.children().iter().map(|item| format!("  {item},")));
                lines.push(String::from("]"));
            } else {
                lines.push(entry(key, value));
            }
        }
        lines.join("\n") + "\n"
    }
}

fn entry(key: &str, value: &Item) -> String {
    let is_bare = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    if !key.is_empty() && key.chars().all(is_bare) {
        format!("{key} = {value}")
    } else {
        format!("{} = {value}", Item::text(key))
    }
}

impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Plain(text) => f.write_str(text),
            Self::List(items) => {
                let items: Vec<_> = items.iter().map(Self::to_string).collect();
                write!(f, "[{}]", items.join(", "))
            }
            Self::Table(entries) => {
                let entries: Vec<_> =
                    entries.iter().map(|(key, value)| entry(key, value)).collect();
                write!(f, "{{ {} }}", entries.join(", "))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_document_keeps_its_meaning_and_its_order() {
        let text = "a.'b c' = '''x\ny'''\n[groups.web]\ncount = 2\n[groups.db]\n[[plan]]\nat = '1s' # soon\n";
        let written = Item::parse(text).unwrap().to_file();
        assert_eq!(written.parse::<toml::Table>().unwrap(), text.parse().unwrap());
        assert!(written.find("web") < written.find("db"), "{written}");
    }
}
