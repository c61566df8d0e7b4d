//! The settings of a property test that a `Case` cannot hold, and that every search must keep.
//!
//! A test can be searched in three ways: a sweep draws random faults, a hunt aims them, and an exploration tries every order of events.
//! A search that ignored a setting would give a false pass. So `harness/tests/all/settings` has a table with a row for each method of a
//! test's builder, tries that row in all three searches, and fails if a method has no row.

use std::ops::Range;
use std::sync::Arc;

use orrery_sim::{Duration, NodeId};

use crate::histories::reads::Reads;
use crate::protocol::pilot::Pilots;
use crate::spec::settings::Stated;

/// Takes a node, the name of a handler and the call of that handler. It makes the call, and reports the handler if it does not return.
pub type WatchCall = Arc<dyn Fn(NodeId, &'static str, &mut dyn FnMut()) + Send + Sync>;

/// What the author of a property test has fixed. A scenario file has the default, which leaves each search free to vary these things.
#[doc(hidden)]
#[derive(Clone, Default)]
pub struct TestSettings {
    /// Whether a client waits for its whole patience, and does not send its operation again.
    pub never_retries: bool,
    /// The lengths of outages, if the test states them.
    pub outages: Option<Range<Duration>>,
    /// Whether the test states its swarm, so that a hunt aims no further faults.
    pub has_own_swarm: bool,
    /// How many nodes may be down at once, if the test states that.
    pub down_at_most: Option<u32>,
    /// Which times the test states, such as the length of the run or the clients' timeouts. Orrery fits the other times to the nodes'
    /// timers. `None` if it fits nothing, because the test states its whole swarm, or because this is no test.
    pub stated: Option<Stated>,
    /// The results of the pilot runs, which measure the nodes' timers before a search. All runs of a sweep share them.
    pub pilots: Pilots,
    /// Which operations only read. By default, their names decide that.
    pub reads: Reads,
    /// Surrounds each call of a handler in an exploration.
    pub watch_call: Option<WatchCall>,
}

impl TestSettings {
    /// For traced programs. They cannot recognize a retry, and would execute it again.
    pub fn of_traced_programs() -> Self {
        Self { never_retries: true, ..Self::default() }
    }

    /// Which times the test states. `None` unless Orrery fits the other times to the nodes' timers.
    pub const fn stated(&self) -> Option<Stated> {
        self.stated
    }

    /// Whether outages have a shortest length.
    pub fn has_shortest_outage(&self) -> bool {
        self.outages.as_ref().is_some_and(|lengths| lengths.start > Duration::ZERO)
    }
}
