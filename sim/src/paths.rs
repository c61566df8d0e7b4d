//! The public modules, side by side at the root of the crate, wherever their files are. The crate's own code imports from
//! the folders instead, so that its layers show.

#[doc(hidden)]
pub use crate::faults::groups;
pub use crate::faults::{bug, buggify, ledger, plan, predicate, vocabulary};
#[doc(hidden)]
pub use crate::monitors::{base, election, units};
pub use crate::monitors::{monitor, registration};
pub use crate::nodes::{alone, client, context, figure, foreign};
pub use crate::randomness::random;
pub use crate::support::{digest, measure, sequence};
#[doc(hidden)]
pub use crate::support::{suggest, text};

/// Read-only views of a world, for monitors.
pub mod borrowed {
    pub use crate::monitors::world_ref::WorldRef;
    pub use crate::nodes::borrowed::*;
}

/// Nodes of any protocol behind one type, so that one compiled engine serves all protocols. Data, digests and random draws
/// are the same as with the protocol's own types.
pub mod erased {
    pub use crate::monitors::erased::{note, panel};
    pub use crate::nodes::erased::*;
}

/// A node's durable log of records, as in the commit papers.
pub mod journal {
    pub use crate::storage::*;
}

/// The behaviour of a directed link.
pub mod link {
    pub use crate::network::link::*;
}

/// The event queue.
#[doc(hidden)]
pub mod queue {
    pub use crate::time::queue::*;
}

/// What the crate `orrery-real` needs to run a node on a real machine, and to reproduce that run in a world.
#[doc(hidden)]
pub mod real {
    pub use crate::nodes::alone::driver::{Driver, Readings};
    pub use crate::nodes::call::Call;
    pub use crate::world::replay::{Input, Origin, Turn, fingerprint};
}

/// One step of a run: an event, its cause and its consequences.
pub mod step {
    pub use crate::network::LinkSet;
    pub use crate::world::step::*;
}

#[doc(hidden)]
pub use crate::support::field;
