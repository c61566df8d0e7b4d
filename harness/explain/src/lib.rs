//! A run of Orrery for people: as a report, a trace, a figure, a session of the debugger, or a recording.
//!
//! This crate reads what `orrery-run` and `orrery-search` return. It must never decide a verdict, or know a terminal or
//! a scenario file. Users' tests compile it without optimisation, so no search may wait for it.
//!
//! | module | job |
//! |---|---|
//! | [`events`] | describes single events and states, and follows messages; all views take their words from here |
//! | [`figure`] | lays out the nodes' sketches |
//! | [`trace`] | lists the events that led to a failure |
//! | [`report`] | sums up a run, and says whether it was safe and made progress |
//! | [`story_view`] | gives each line of the report an event, so that a user can step through it |
//! | [`session`] | the cursor through which the debugger and the exports see a run |
//! | [`live`] | the session of a run that is made while somebody looks at it |
//! | [`recording`] | a run as a file, and the session that reads it |
//! | [`counterexample`] | prints a failing run, with its trace and its violated rule |
//! | [`determinism`] | finds the first event in which two runs of one case differ |
//! | [`inevitable`] | finds the moment from which a failure could not be avoided |
//! | [`searches`] | says how far a search has reached that has found nothing |
//!
//! The names of this crate can change in any release. Programs get the stable ones from `orrery-harness`.

#![forbid(unsafe_code)]

pub mod counterexample;
pub mod determinism;
mod differing;
pub mod events;
pub mod figure;
pub mod inevitable;
pub mod live;
pub mod recording;
pub mod report;
pub mod searches;
pub mod session;
pub mod story_view;
pub mod trace;
