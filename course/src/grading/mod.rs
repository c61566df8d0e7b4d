//! Grades a class. `docs/teach/lecturers.md` describes the files.
//!
//! [`find`] lists the submissions to a [`Course`]. A [`Grader`] tests them in isolation and saves each result. [`Marks`]
//! applies weights and deductions, so a change to those needs no new tests.

mod course;
mod formats;
mod grader;
mod isolation;
mod kit;
mod marks;
mod roster;
mod secret;
mod time;

pub use course::{Course, Unit};
pub use grader::{Graded, Grader};
pub use isolation::gaps;
pub use kit::{Installation, Kit};
pub use marks::Marks;
pub use roster::{Entry, find};
