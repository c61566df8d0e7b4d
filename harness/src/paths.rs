//! The public paths of the modules, side by side at the root of the crate.
//!
//! Most are an alias of one module. The others put together what lies in several layers.

pub use crate::find::{counterexample, determinism, hunt, inevitable, saved, search, sweep};
pub use crate::run::checks::statistics;
pub use crate::run::protocol::{definition, host, upgrade};
pub use crate::run::spec::{case, motif};
pub use crate::run::verdict::report;
pub use crate::support::text;
#[doc(hidden)]
pub use crate::support::traceback;
pub use crate::view::events::{describe, marks};
#[doc(hidden)]
pub use crate::view::events::{fault, words};
#[doc(hidden)]
pub use crate::view::report::progress;
pub use crate::view::report::standing;
pub use crate::view::session::{play, scan, why};
#[doc(hidden)]
pub use crate::view::story_view::timeline;
pub use crate::view::{figure, live, recording, trace as story};

/// Random faults that follow the nodes' timeouts.
#[doc(hidden)]
pub mod adaptive {
    pub use crate::run::faults::adaptive::LongTimeout;
    pub use crate::run::runner::adaptation::long_timeout;
    pub use crate::run::spec::settings::Stated;
}

/// Checks the clients' history.
pub mod history {
    pub use crate::run::histories::history::*;
}

/// Rules that say what must never happen, in the language of breakpoints.
pub mod never {
    #[doc(hidden)]
    pub use crate::run::runner::never_mistakes::{Mistake, operation_answered};
    pub use crate::run::spec::never::Never;
}

/// The result of each property: held, violated or not checked.
pub mod properties {
    pub use crate::run::checks::checklist::Checklist;
    pub use crate::run::verdict::properties::{PropertyKind, PropertyResult, PropertyStatus};
}

/// The interface through which the debugger, exporters and the catalogue see a run of any protocol: a cursor over its
/// events, and a view of the world at the cursor.
pub mod session {
    pub use crate::view::events::row::{EffectKind, EffectRow, NoteRow, Row, RowKind, SentRow};
    pub use crate::view::events::snapshot::{
        FlightView, NodeView, OperationView, SHOWN, WorldView,
    };
    pub use crate::view::session::{Header, Illustration, Session, SessionError};
}

/// Shrinks a failing run to the smallest one that still fails in the same way, by delta debugging on all its inputs.
///
/// First the run is made explicit ([`Witness`](shrink::Witness)), and ends where it fails. Then it loses items of its plan, operations
/// of its clients, and nodes. Then its distributions and numbers become simpler. A smaller run is kept only if it fails with the same
/// [`Fingerprint`](shrink::Fingerprint).
pub mod shrink {
    pub use crate::find::shrink::*;
}

/// A registered protocol without its types, for scenario files, the command line and the debugger.
pub mod subject {
    pub use crate::find::subject::{Conclusion, Registry, Subject};
    pub use crate::registered::registered;
    pub use crate::run::spec::case::{CaseError, RunOptions};
    pub use crate::view::session::Illustration;
}

/// Swarm configurations (Groce et al. 2012, "Swarm testing"): faults that are drawn from the seed before the run, as data.
///
/// Each kind of fault is off in half of the runs.
pub mod swarm {
    pub use crate::run::faults::swarm::*;
}
