//! The kind of a [`PredicateError`] is in its help.

use crate::faults::predicate::PredicateError;

#[doc(hidden)]
impl PredicateError {
    /// The name that the mistyped word is close to, if there is one.
    pub fn meant(&self) -> Option<&str> {
        self.help.as_ref()?.strip_prefix("did you mean `")?.strip_suffix("`?")
    }

    /// Whether the word may be a text without its quotes.
    pub fn needs_quotes(&self) -> bool {
        self.help.as_ref().is_some_and(|help| help.contains("needs quotes"))
    }
}
