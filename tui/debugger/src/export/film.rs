//! A picture that changes from moment to moment, for a page. Each element is stored once.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};

use super::figure::Picture;

#[derive(Default)]
pub(super) struct Film {
    width: usize,
    height: usize,
    /// Each element with its number.
    elements: BTreeMap<String, usize>,
    /// The elements of the last moment.
    shown: BTreeSet<usize>,
    /// For each moment, the elements that appear or disappear. The same list leads back.
    toggled: Vec<Vec<usize>>,
}

impl Film {
    /// Adds the picture of the next moment.
    pub(super) fn push(&mut self, picture: Picture) {
        (self.width, self.height) =
            (self.width.max(picture.width), self.height.max(picture.height));
        let number = |element| {
            let next = self.elements.len();
            *self.elements.entry(element).or_insert(next)
        };
        let now: BTreeSet<usize> = picture.elements.into_iter().map(number).collect();
        self.toggled.push(now.symmetric_difference(&self.shown).copied().collect());
        self.shown = now;
    }

    /// `None` if the picture is always empty.
    pub(super) fn into_json(self) -> Option<Json> {
        let mut elements = vec![String::new(); self.elements.len()];
        for (element, number) in self.elements {
            elements[number] = element;
        }
        (!elements.is_empty()).then(|| {
            json!({"width": self.width, "height": self.height, "elements": elements, "toggled": self.toggled})
        })
    }
}
