//! Reads and changes a document by paths such as `link.loss`.

use orrery_sim::Duration;
use serde_json::Value as Json;

use crate::document::tree::{Entry, Table, Text, Tree, Value};

impl Tree {
    pub(crate) fn at(&self, path: &str) -> Option<&Self> {
        path.split('.').try_fold(self, |tree, key| Some(&tree.as_table()?.get(key)?.value))
    }

    pub(crate) fn at_mut(&mut self, path: &str) -> Option<&mut Self> {
        path.split('.').try_fold(self, |tree, key| match &mut tree.value {
            Value::Table(table) => Some(&mut table.get_mut(key)?.value),
            _ => None,
        })
    }

    /// The items of the list at `path`. Any other value counts as one item.
    pub(crate) fn items(&self, path: &str) -> &[Self] {
        self.at(path).map_or(&[], one_or_more)
    }

    /// Puts `value` at `path`, and creates missing tables. Another value on the way stays, for the reader to report.
    pub(crate) fn set(&mut self, path: &str, value: Self) {
        let mut tree = self;
        for key in path.split('.') {
            let Value::Table(table) = &mut tree.value else { return };
            let index = table.0.iter().position(|entry| entry.key == key).unwrap_or(table.0.len());
            if index == table.0.len() {
                let empty = Self::new(value.place.clone(), Value::Table(Table::default()));
                table.0.push(Entry {
                    key: key.into(),
                    key_place: value.place.clone(),
                    value: empty,
                });
            }
            tree = &mut table.0[index].value;
        }
        *tree = value;
    }

    pub(crate) fn remove(&mut self, path: &str) -> Option<Self> {
        if let Some((outer, key)) = path.rsplit_once('.') {
            return self.at_mut(outer)?.remove(key);
        }
        let Value::Table(table) = &mut self.value else { return None };
        let index = table.0.iter().position(|entry| entry.key == path)?;
        Some(table.0.remove(index).value)
    }

    pub(crate) fn as_duration(&self) -> Option<Duration> {
        self.as_text()?.parse().ok()
    }

    pub(crate) fn as_count(&self) -> Option<u32> {
        let Value::Integer(number) = self.value else { return None };
        number.try_into().ok()
    }

    pub(crate) const fn is_number(&self) -> bool {
        matches!(self.value, Value::Integer(_) | Value::Decimal(_))
    }

    /// `json` as a tree whose errors point at this value.
    pub(crate) fn made(&self, json: &Json) -> Self {
        let entry = |(key, value): (&String, &Json)| Entry {
            key: key.clone(),
            key_place: self.place.clone(),
            value: self.made(value),
        };
        let value = match json {
            Json::Null => Value::Table(Table::default()),
            Json::Bool(flag) => Value::Boolean(*flag),
            Json::Number(number) => {
                number.as_i128().map_or_else(|| Value::Decimal(number.to_string()), Value::Integer)
            }
            Json::String(text) => Value::Text(Text::computed(text.clone())),
            Json::Array(items) => Value::List(items.iter().map(|item| self.made(item)).collect()),
            Json::Object(fields) => Value::Table(Table(fields.iter().map(entry).collect())),
        };
        Self::new(self.place.clone(), value)
    }
}

/// One value, or a list of them.
pub(crate) fn one_or_more(tree: &Tree) -> &[Tree] {
    match &tree.value {
        Value::List(items) => items,
        _ => std::slice::from_ref(tree),
    }
}
