//! Checks that a value which a read returns was written before.

use std::fmt::Display;

use crate::Operation;

use super::{Checked, violated};

/// Requires that one of the `writers` of a value was invoked before the read ended.
pub(super) fn written(value: &dyn Display, writers: &[&Operation], read: &Operation) -> Checked {
    if writers.iter().any(|writer| writer.may_reach(read)) {
        return Ok(());
    }
    let what = format!("{} returned {value}, which no client had sent", read.server());
    Err(violated("no invented values", what, read, &[]))
}

/// Also requires that this writer did not fail.
pub(super) fn committed(value: &dyn Display, writers: &[&Operation], read: &Operation) -> Checked {
    if writers.iter().any(|writer| writer.may_reach(read) && !writer.is_failed()) {
        return Ok(());
    }
    written(value, writers, read)?;
    let what = format!(
        "{} returned {value}, although an error said that it took no effect",
        read.server()
    );
    Err(violated("failed writes stay invisible", what, read, &writers[..1]))
}
