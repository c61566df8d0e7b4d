//! Calls the nodes of groups by their names.
//!
//! Ids reach the screen in the texts of all layers, and a line must know its width before it is laid out. So each text gets the
//! names when it enters a [`Line`](super::text::Line). The released constructors of that type have no parameter for them.

use std::borrow::Cow;
use std::cell::RefCell;

use orrery_sim::groups::Groups;

std::thread_local! {
    static GROUPS: RefCell<Groups> = const { RefCell::new(Groups::NONE) };
}

/// While it lives, the lines of this thread get the names of its groups.
pub(in crate::ui) struct Names {
    outer: Groups,
}

impl Names {
    pub(in crate::ui) fn of(groups: Groups) -> Self {
        Self { outer: GROUPS.replace(groups) }
    }
}

impl Drop for Names {
    fn drop(&mut self) {
        GROUPS.set(std::mem::take(&mut self.outer));
    }
}

pub(in crate::ui) fn with_names(text: &str) -> Cow<'_, str> {
    GROUPS.with_borrow(|groups| groups.with_names(text))
}
