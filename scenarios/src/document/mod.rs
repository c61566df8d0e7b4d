//! A TOML document as a tree, its knobs, and the errors that point into it.

pub(crate) mod error;
pub(crate) mod expression;
pub(crate) mod knobs;
pub(crate) mod paths;
pub(crate) mod rejection;
pub(crate) mod tree;
