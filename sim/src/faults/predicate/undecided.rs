//! The third truth value of a condition.

use std::fmt;

/// Why a condition is neither true nor false, as if it compares a list with a number.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Undecided {
    /// The part of the condition, as it prints.
    pub part: String,
    /// What that part cannot do, with the values that it has met.
    pub problem: String,
    /// What was probably meant in place of the part.
    pub correction: Option<String>,
}

impl fmt::Display for Undecided {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` {}", self.part, self.problem)
    }
}

impl std::error::Error for Undecided {}

/// The value of an expression. The rare error is boxed, because conditions are evaluated after every event.
pub(super) type Decided<T> = Result<T, Box<Undecided>>;

/// Kleene's `or` if `decisive` is true, and his `and` if it is false: one such operand outweighs all undecided ones.
pub(super) fn joined(decisive: bool, all: impl Iterator<Item = Decided<bool>>) -> Decided<bool> {
    let mut result = Ok(!decisive);
    for operand in all {
        match operand {
            Ok(truth) if truth == decisive => return Ok(decisive),
            Err(undecided) if result.is_ok() => result = Err(undecided),
            _ => {}
        }
    }
    result
}
