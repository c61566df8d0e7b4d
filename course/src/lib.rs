//! Assignments: their format, the submissions of students, and grading.
//!
//! A [`Submission`] is [built](Submission::build) for an [`Assignment`], and [`evaluate()`] turns the two into
//! [`Results`]. Students, graders and [`calibrate()`] all take this path. The crate prints nothing.
//!
//! The program `orrery` contains this crate:
//!
//! ```sh
//! orrery assignment start echo --in python
//! cd echo && orrery test
//! ```

#![forbid(unsafe_code)]

pub mod assignment;
mod build;
mod calibrate;
mod environments;
mod error;
mod evaluate;
#[doc(hidden)]
pub mod files;
mod generated;
pub mod grading;
mod hand_in;
mod idle_faults;
mod language;
mod main_file;
mod mutants;
mod project;
mod reasons;
mod refresh;
mod results;
mod skeleton;
mod solutions;
mod strength;
mod submission;
mod time_limit;
mod working_folder;
#[doc(hidden)]
pub mod zip;

pub use assignment::{Assignment, Requirement};
pub use build::Built;
pub use calibrate::{
    Calibration, Rejection, calibrate, calibrate_with_problems, calibrate_with_shown_runs,
};
pub use error::Error;
pub(crate) use evaluate::evaluate_in_detail;
pub use evaluate::{Observer, Options, evaluate, untested_timeouts};
pub use language::Language;
pub use mutants::{Fate, Measurement, Mutant, Sample, measure};
pub use refresh::FileChange;
pub use results::{
    Counts, DetailedResults, Failure, Mishap, Outcome, Remark, Results, SavedRun, Verdict,
};
#[doc(hidden)]
pub use strength::{CheatResult, Strength, strength};
pub use submission::{Marker, Submission};
pub use working_folder::{HandIn, WorkingFolder};
