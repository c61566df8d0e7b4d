//! The decisions of the adversary. Their list repeats an episode, and the shrinker removes some.
//!
//! A plan names a message by its number on its link, which shifts when an earlier message is not
//! sent. So a decision names the link, the kind, and the age: the number of later messages of that
//! kind. Here the shrinker removes the request for which n1 sends the first `Ping`:
//!
//! ```text
//!          n1 has sent to n2          `Ping` of age 0   `Vote` of age 0
//! before   #1 Ping, #2 Vote, #3 Ping  #3                #2
//! after    #1 Vote, #2 Ping           #2                #1
//! ```
//!
//! Both deliveries keep their meaning. A delivery of the `Ping` of age 1 now finds no message, so
//! it has no effect and leaves the list.

use orrery_sim::erased::AnyData;
use orrery_sim::{ClientId, NodeId, SimTime};

use super::ending::Ending;
use super::faults::Fault;

/// One decision of the adversary. It names no event and no address, so it keeps its meaning when others are removed.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Decision {
    /// A message arrives. `age` counts the later messages of its kind on its link. With `keeps_copy`, it can arrive again.
    Deliver {
        from: NodeId,
        to: NodeId,
        kind: &'static str,
        age: usize,
        keeps_copy: bool,
    },
    /// Time passes until this happens.
    Await(Due),
    /// Time passes until this moment. Only a [timed](super::episode::Game::timed) game can stop there.
    Until(SimTime),
    /// An idle client invokes an operation. Without `to`, it chooses the node itself.
    Request {
        client: ClientId,
        operation: AnyData,
        to: Option<NodeId>,
    },
    Fault(Fault, NodeId),
    /// The node that handles this delivery or request crashes after so many effects.
    CrashInside(Box<Self>, u32),
    /// Timeouts and crashes draw from another seed.
    Reseed(u64),
    /// The faults end, and the goals must be reached.
    End(Ending),
}

impl Decision {
    pub(super) fn without_crash(&self) -> &Self {
        if let Self::CrashInside(input, _) = self { input } else { self }
    }
}

/// Something that happens when time passes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Due {
    Timer(NodeId, &'static str),
    Sync(NodeId),
    /// The client asks again or gives up.
    Client(ClientId),
}
