//! What is wrong with a name or value of a rule, and which words would correct it.

use orrery_sim::suggest::closest;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Problem {
    pub text: String,
    /// A part of the rule as it prints, and what should stand there.
    replacement: Option<(String, String)>,
}

impl Problem {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), replacement: None }
    }

    pub(crate) fn replacing(self, old: impl Into<String>, new: Option<String>) -> Self {
        Self { replacement: new.map(|new| (old.into(), new)), ..self }
    }

    /// Makes the replacement in `rule`, except inside longer words.
    pub(crate) fn correct(&self, rule: &str) -> String {
        let Some((old, new)) = &self.replacement else { return rule.into() };
        let in_word = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '"');
        let mut corrected = rule.to_string();
        for (start, _) in rule.rmatch_indices(old) {
            let end = start + old.len();
            if !rule[..start].ends_with(in_word) && !rule[end..].starts_with(in_word) {
                corrected.replace_range(start..end, new);
            }
        }
        corrected
    }
}

/// The one of `names` that `word` misspells, shortens or lengthens.
pub(super) fn near<'n>(word: &str, names: &[&'n str]) -> Option<&'n str> {
    let word = word.to_lowercase();
    let overlaps = |name: &&str| {
        let name = name.to_lowercase();
        name.len().min(word.len()) > 3 && (name.starts_with(&word) || word.starts_with(&name))
    };
    closest(&word, names.iter().copied()).or_else(|| names.iter().copied().find(overlaps))
}
