//! Registering a protocol, and the results of runs and searches. The crate `orrery-harness` has the same names.

#[doc(inline)]
pub use orrery_harness::check;
pub use orrery_harness::{
    Case, CaseError, Registry, Report, RunOptions, Runnable, Session, Subject, Testable, Verdict,
    WorldView, case, counterexample, definition, explore, hunt, node, registered, registered_with,
    report, servable, servable_as, session, sweep, sweep_groups,
};

pub use crate::{prelude, sim};

/// The types of property tests.
pub mod property {
    pub use orrery_harness::property::{
        Answered, Answers, Bounds, Failing, Held, NoOutput, NodeSelector, PropertyTest, Seen,
        TestRun, faults, model, ms, ppm, secs, strategies,
    };

    pub use crate::prelude;
}
