//! Property tests for distributed protocols. [`sweep()`] runs your nodes under many seeds and random faults, and
//! checks their properties. If a property is violated, the test panics with the smallest counterexample.
//!
//! The front page of the crate `orrery` shows a whole test with its node. That crate also has the debugger. If you do not
//! need the debugger, write `orrery_harness` in place of `orrery` in that test.
//!
//! [`property`] begins with a short example, and has all properties, faults and environments.
//!
//! The other modules only name what programs need of the crates that do the work: `orrery-run`, `orrery-search` and
//! `orrery-explain`. This crate must never know a terminal or a scenario file. Users' tests compile it without
//! optimisation, so what an event calls here must be generic, or cheap.

#![forbid(unsafe_code)]
// The lint does not accept an `expect` at a narrower place.
#![expect(
    clippy::disallowed_macros,
    reason = "`property/watchdog.rs` needs the state of its thread"
)]

pub mod property;
mod registered;
mod subject;

pub use property::{prelude, sweep, sweep_groups};
#[doc(hidden)]
pub use registered::defined;
pub use registered::{registered, registered_with, servable, servable_as};
pub use subject::{Registry, Subject};

pub use orrery_check as check;
pub use orrery_explain::events::WorldView;
pub use orrery_explain::session::Session;
pub use orrery_run::Runnable;
pub use orrery_run::protocol::Testable;
pub use orrery_run::spec::{Case, CaseError, RunOptions};
pub use orrery_run::verdict::{Report, Verdict};
pub use orrery_search::explore;
pub use orrery_sim as sim;

/// Everything that a node needs: `use orrery::node::*`. The derives need `serde` among the crate's dependencies.
pub mod node {
    pub use crate::property::{ms, secs};
    pub use orrery_sim::buggify::Site;
    pub use orrery_sim::journal::DiskError;
    pub use orrery_sim::{
        ClientId, Context, Duration, DurationRange, LocalTime, Node, NodeId, OperationId, Position,
        Protocol, Start, protocol,
    };
    pub use serde::{Deserialize, Serialize};
}

/// The parts of a [`Case`].
pub mod case {
    pub use orrery_run::histories::HistoryCheck;
    pub use orrery_run::spec::{
        Case, Checks, Clients, Goal, Lasting, Liveness, Narration, StateCheck, Swarm,
    };
}

/// A failing run as people read it.
pub mod counterexample {
    pub use orrery_explain::counterexample::{Counterexample, Style};
}

/// The types of a node's protocol.
pub mod definition {
    pub use orrery_run::protocol::{ConfigOf, OperationOf, Testable};
}

/// The results of a hunt.
pub mod hunt {
    pub use orrery_explain::counterexample::ShrunkFailure;
    pub use orrery_run::checks::Oracle;
    pub use orrery_search::hunt::{Coverage, Method, Suspect};
}

/// The parts of a [`Report`].
pub mod report {
    pub use orrery_run::verdict::{
        Failure, FailureKind, FailureTitle, GoalReport, Measured, Report, Verdict,
    };
}

/// What a [`Session`] shows of a run.
pub mod session {
    pub use orrery_explain::events::{
        FlightView, NodeView, OperationView, Row, RowKind, SentRow, WorldView,
    };
    pub use orrery_explain::session::{Header, Session, SessionError};
    pub use orrery_run::notation::{EffectKind, EffectRow, NoteRow};
}

/// The result of a sweep.
pub mod sweep {
    pub use orrery_search::sweep::SweepReport;
}
