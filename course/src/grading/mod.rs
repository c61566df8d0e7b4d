//! Grades a class. `docs/teach/lecturers.md` describes the files.
//!
//! [`find`] lists the submissions to a [`Course`]. A [`Grader`] tests them in isolation and saves each result. [`Marks`]
//! applies weights and deductions, so a change to those needs no new tests.

mod alarms;
mod by_hand;
mod changes;
mod copies;
mod course;
mod decisions;
mod entries;
mod exported;
mod formats;
mod grader;
mod gradescope;
mod isolation;
mod kit;
mod lateness;
mod marks;
mod mentions;
mod migrate;
mod places;
mod progress;
mod record;
mod roster;
mod scale;
mod secret;
mod senders;
mod sheet;
mod standings;
mod student;
mod testing;
mod time;
mod uploads;

pub use changes::MarkChange;
pub use course::{Course, Unit};
pub use entries::{Entry, find};
pub use formats::Kept;
pub use grader::{Graded, Grader};
pub(crate) use isolation::Isolation;
pub use isolation::gaps;
pub use kit::{Installation, Kit};
pub use marks::Marks;
pub use progress::Progress;
pub(crate) use secret::fingerprint;
