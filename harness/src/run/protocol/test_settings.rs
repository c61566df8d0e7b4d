//! The settings of a property test that a `Case` cannot hold, and that every search must keep.
//!
//! A search that ignored a setting would give a false pass. So `harness/tests/all/settings` tries each method of a test's builder in
//! a sweep, a hunt and an exploration, and fails for a method without a row.

use std::ops::Range;
use std::sync::Arc;

use orrery_sim::{Duration, NodeId};

use crate::run::histories::reads::Reads;
use crate::run::protocol::pilot::Pilots;
use crate::run::spec::settings::Stated;

/// Makes the call of a node's handler with this name, so that one which does not return is reported.
pub(crate) type WatchCall = Arc<dyn Fn(NodeId, &'static str, &mut dyn FnMut()) + Send + Sync>;

/// What the author of a property test has fixed. Searches vary these things in a scenario.
#[doc(hidden)]
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct TestSettings {
    /// Whether a client waits for its whole patience, and does not send its operation again.
    pub(crate) never_retries: bool,
    /// The lengths of outages, if the test states them.
    pub(crate) outages: Option<Range<Duration>>,
    /// Whether the test states its swarm, so that a hunt aims no further faults.
    pub(crate) has_own_swarm: bool,
    /// How many nodes may be down at once, if the test states that.
    pub(crate) down_at_most: Option<u32>,
    /// The times that the test states. `None` if it states its whole swarm, or if this is no test.
    pub(crate) stated: Option<Stated>,
    pub(crate) pilots: Pilots,
    pub(crate) reads: Reads,
    /// Surrounds the calls of an exploration.
    pub(crate) watch_call: Option<WatchCall>,
}

impl TestSettings {
    /// For traced programs. They cannot recognize a retry, and would execute it again.
    pub fn of_traced_programs() -> Self {
        Self { never_retries: true, ..Self::default() }
    }

    /// The times that a test states, if its hunts are [adaptive](crate::adaptive).
    pub const fn stated(&self) -> Option<Stated> {
        self.stated
    }

    /// Whether outages have a shortest length.
    pub(crate) fn has_shortest_outage(&self) -> bool {
        self.outages.as_ref().is_some_and(|lengths| lengths.start > Duration::ZERO)
    }
}
