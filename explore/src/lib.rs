//! Explores every state of a model.
//!
//! A [`Model`] is a state machine with choices: the specification of a protocol, a lock-free queue, a puzzle, or a
//! simulated world. An [`Explorer`] takes every choice and keeps a 128-bit fingerprint of each state. For each
//! [`Property`], it reports that it *holds*, that it is *violated*, with a path that shows it, or that it is
//! *unknown*, with the bound that prevented an answer.
//!
//! A report depends only on the model and the bounds, never on a clock, the number of threads or the order of a hash map. The crate
//! does not depend on simulators or protocols.
//!
//! # Example
//!
//! Two processes increment a counter. Each reads it, and then writes the value that it read plus one.
//!
//! ```
//! use orrery_explore::{Explorer, Model, Property};
//!
//! struct Counter;
//!
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! struct State {
//!     counter: u8,
//!     read: [Option<u8>; 2],
//!     is_done: [bool; 2],
//! }
//!
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! enum Action {
//!     Read(usize),
//!     Write(usize),
//! }
//!
//! impl Model for Counter {
//!     type State = State;
//!     type Action = Action;
//!
//!     fn initial(&self) -> Vec<State> {
//!         vec![State { counter: 0, read: [None; 2], is_done: [false; 2] }]
//!     }
//!
//!     fn actions(&self, state: &State, actions: &mut Vec<Action>) {
//!         for process in (0..2).filter(|process| !state.is_done[*process]) {
//!             actions.push(match state.read[process] {
//!                 None => Action::Read(process),
//!                 Some(_) => Action::Write(process),
//!             });
//!         }
//!     }
//!
//!     fn step(&self, state: &mut State, action: &Action) {
//!         match action {
//!             Action::Read(process) => state.read[*process] = Some(state.counter),
//!             Action::Write(process) => {
//!                 state.counter = state.read[*process].map_or(0, |read| read + 1);
//!                 state.is_done[*process] = true;
//!             }
//!         }
//!     }
//!
//!     fn properties(&self) -> Vec<Property<Self>> {
//!         vec![Property::always("no update is lost", |_, state: &State| {
//!             state.is_done != [true; 2] || state.counter == 2
//!         })]
//!     }
//! }
//!
//! let report = Explorer::new(&Counter).run()?;
//! let path = report.finding("no update is lost").and_then(|finding| finding.path()).unwrap();
//! assert_eq!(
//!     path.actions().collect::<Vec<_>>(),
//!     [&Action::Read(0), &Action::Read(1), &Action::Write(0), &Action::Write(1)]
//! );
//! # Ok::<(), orrery_explore::Refusal>(())
//! ```
//!
//! Only the paths that Orrery's manual shows are stable. The other public items serve its other crates, and can change in any release.

/// The README. Its example is tested here.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
pub struct Pages;

mod explorer;
mod fingerprint;
mod model;
mod pieces;
mod replicas;
mod report;
mod search;
mod shards;
mod table;
mod visited;

pub use explorer::{Explorer, Order, Progress, Refusal};
pub use fingerprint::{Fingerprint, Mixer};
pub use model::{Demand, Model, Property};
pub use replicas::Replicas;
pub use report::{Bound, Finding, Judged, Path, Report, ReportOf, Verdict};
