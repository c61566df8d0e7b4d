//! Questions about other runs: how two differ, and what else could have happened.

pub(crate) mod difference;
pub(crate) mod endings;
pub(crate) mod exploration;
pub(super) mod question;
