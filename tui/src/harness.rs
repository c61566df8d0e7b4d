//! Registering a protocol, and the results of runs and searches. The crate `orrery-harness` has the same names.

#[doc(inline)]
pub use orrery_harness::check;
pub use orrery_harness::property::sweep;
pub use orrery_harness::{
    Case, CaseError, Registry, Report, RunOptions, Session, Subject, Testable, Verdict, WorldView,
    explore, node, registered, registered_with, servable, servable_as, sweep_groups,
};

pub use crate::{prelude, sim};

/// The parts of a [`Case`].
pub mod case {
    pub use orrery_harness::case::{
        Case, Checks, Clients, Goal, HistoryCheck, Lasting, Liveness, Narration, StateCheck, Swarm,
    };
}

/// A failing run as people read it.
pub mod counterexample {
    pub use orrery_harness::counterexample::{Counterexample, Style};
}

/// The types of a node's protocol.
pub mod definition {
    pub use orrery_harness::definition::{ConfigOf, OperationOf, Testable};
}

/// The results of a hunt.
pub mod hunt {
    pub use orrery_harness::hunt::{Coverage, Method, Oracle, ShrunkFailure, Suspect};
}

/// The types of property tests.
pub mod property {
    pub use orrery_harness::property::{
        Answered, Answers, Bounds, Failing, Held, NoOutput, NodeSelector, PropertyTest, Seen,
        TestRun, faults, model, ms, ppm, secs, strategies,
    };

    pub use crate::prelude;
}

/// The parts of a [`Report`].
pub mod report {
    pub use orrery_harness::report::{
        Failure, FailureKind, FailureTitle, GoalReport, Measured, Report, Verdict,
    };
}

/// What a [`Session`] shows of a run.
pub mod session {
    pub use orrery_harness::session::{
        EffectKind, EffectRow, FlightView, Header, NodeView, NoteRow, OperationView, Row, RowKind,
        SentRow, Session, SessionError, WorldView,
    };
}

/// The result of a sweep.
pub mod sweep {
    pub use orrery_harness::sweep::SweepReport;
}
