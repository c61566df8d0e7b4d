//! Data that released types carry in a string or in a special value, because they cannot gain a field.
//!
//! Only this module knows these encodings. It adds typed methods to the released types, and all other code uses those.
//! Programs and stored files depend on the encodings, so they never change.

pub(crate) mod case;
mod checks;
mod counterexample;
pub(crate) mod effect;
pub(crate) mod fact;
pub(crate) mod failure;
pub(crate) mod history;
pub(crate) mod recordings;
mod row;
pub(crate) mod rules;
pub(crate) mod run;
pub(crate) mod shrink;
pub(crate) mod subject;
