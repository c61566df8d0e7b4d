//! Registrations make a protocol known to scenario files, the command line and the debugger. No other code matches on a
//! protocol's name.

use std::collections::BTreeMap;
use std::fmt::Debug;

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::faults::bug::Bug;
use crate::faults::buggify::Site;
use crate::faults::ledger::Family;
use crate::faults::vocabulary::Vocabulary;
use crate::monitors::base::{Base, Wait};
use crate::monitors::monitor::{Conformance, Monitor, Summarize};
use crate::monitors::world_ref::WorldRef;
use crate::network::Topology;
use crate::nodes::client::Generator;
use crate::nodes::node::{Node, Protocol};
use crate::support::id::NodeId;
use crate::time::{Duration, SimTime};

/// The operation type of a registered protocol.
pub type OperationOf<R> = <ProtocolOf<R> as Protocol>::Operation;
/// The protocol type of a registered protocol.
pub type ProtocolOf<R> = <<R as Registration>::Node as Node>::Protocol;
type Records<R> = Vec<<ProtocolOf<R> as Protocol>::Record>;

/// Everything that the tools need to know about a protocol.
pub trait Registration: Send + Sync + 'static {
    /// Its nodes.
    type Node: Node<Protocol: Protocol<Operation: DeserializeOwned>> + Clone + Send + Sync + 'static;
    /// The parameters that a scenario may set. They must refuse unknown keys (`#[serde(deny_unknown_fields)]`).
    type Parameters: Clone
        + Debug
        + Default
        + Serialize
        + DeserializeOwned
        + JsonSchema
        + Send
        + Sync;

    /// The name in scenario files, such as `raft`.
    const NAME: &'static str;
    /// One line that says what the protocol is and where it comes from.
    const SUMMARY: &'static str = Self::NAME;
    /// The names of its roles, messages, timers, notes and operations. Scenarios and breakpoints that use any other
    /// name are refused. Without a vocabulary, every name is accepted.
    const VOCABULARY: Option<Vocabulary> = None;
    /// Its usual setting, with its checks and its sentences.
    #[doc(hidden)]
    const BASE: Option<&'static Base> = None;
    /// Its planted bugs.
    const BUGS: &'static [Bug] = &[];
    /// The probes that its code has.
    const PROBES: &'static [&'static str] = &[];
    /// The sites at which its nodes can be made to take rare paths more often.
    const SITES: &'static [Site] = &[];
    /// The moments at which a fault is most likely to reveal a bug, as [predicates](crate::predicate) with an event:
    /// `note Voted`, `become leader`. Swarms with aimed faults prefer them to the moments that they derive.
    const MOMENTS: &'static [&'static str] = &[];
    /// The kinds of operation that administrators invoke rather than clients, such as a change of servers or of the
    /// leader. Consistency checkers skip them.
    const ADMINISTRATIVE: &'static [&'static str] = &[];
    /// Whether its [entries](Self::entries) only pass the clients' requests to the servers, and the responses back. The clients of other
    /// protocols reach a server without a network, so a comparison leaves these two hops out.
    #[doc(hidden)]
    const HAS_CLIENT_NODES: bool = false;
    /// The name of each [monitor](Self::monitors) that it has with any parameters, and what that monitor requires.
    /// The manual's tables of the built-in protocols show these sentences.
    #[doc(hidden)]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[];
    /// The statistics that it reports in addition to the engine's own.
    const STATISTICS: &'static [Statistic] = &[];
    /// The statistics that it reports for each of its [parts](Self::parts), under names such as `db.utilisation`.
    const PART_STATISTICS: &'static [Statistic] = &[];

    /// Computes a summary of a node, so that monitors are called only after events that concern them. Without it, they
    /// are called after every event. All monitors of the protocol must keep the promise described at [`Summarize`].
    const SUMMARIZE: Option<Summarize<Self::Node>> = None;

    /// The name of a parameter that is set and puts records on the disks before the run. A real cluster refuses it.
    #[doc(hidden)]
    fn given_parameter(_parameters: &Self::Parameters) -> Option<&'static str> {
        None
    }

    /// The records on each node's disk at the start. It is called only if there is a
    /// [`given_parameter`](Self::given_parameter).
    ///
    /// # Errors
    /// If the parameters are wrong: a message that says how to correct them.
    #[doc(hidden)]
    fn given_records(
        _parameters: &Self::Parameters,
        _nodes: u32,
    ) -> Result<Vec<Records<Self>>, String> {
        Ok(vec![])
    }

    /// Makes the nodes' configurations from the parameters.
    ///
    /// # Errors
    /// If the parameters contradict each other: a message that says what is wrong and how to correct it.
    fn set_up(
        parameters: &Self::Parameters,
        nodes: u32,
    ) -> Result<Vec<<ProtocolOf<Self> as Protocol>::Config>, String>;

    /// The most nodes that a scenario may have. It is checked before [`set_up`](Self::set_up), which could exhaust the memory.
    fn node_limit(_parameters: &Self::Parameters) -> NodeLimit {
        NodeLimit::None
    }

    /// The links over which the nodes send. A run whose topology lacks one of them is refused. With `None`, any topology is
    /// accepted, as suits nodes that send only to their [neighbours](crate::Context::neighbours).
    fn needed_topology(_parameters: &Self::Parameters) -> Option<Topology> {
        None
    }

    /// The monitors, which check the protocol's invariants after every event.
    fn monitors(_parameters: &Self::Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Self::Node>>> {
        vec![]
    }

    /// The checker of its conformance rules, if it has any. Only runs that ask for them check them.
    fn conformance() -> Option<Box<dyn Conformance>> {
        None
    }

    /// The values of [`Registration::STATISTICS`] for a finished run, by their names.
    fn measure(
        _world: WorldRef<'_, Self::Node>,
        _notes: &[NoteEntry<ProtocolOf<Self>>],
    ) -> Measurements {
        vec![]
    }

    /// The same values in the order of [`Registration::STATISTICS`]. A protocol implements either this or
    /// [`measure`](Self::measure).
    fn statistics(
        world: WorldRef<'_, Self::Node>,
        notes: &[NoteEntry<ProtocolOf<Self>>],
    ) -> Vec<Option<i64>> {
        Statistic::values(Self::STATISTICS, &Self::measure(world, notes))
    }

    /// The main result of a finished run, which its report prints after `Result`: a few sentences without their final periods,
    /// such as `n5 is elected with 19 messages`. They must be true under any faults, also if a violation has ended the run early.
    fn describe_outcome(
        _world: WorldRef<'_, Self::Node>,
        _notes: &[NoteEntry<ProtocolOf<Self>>],
    ) -> Vec<String> {
        vec![]
    }

    /// Orrery does not call it: the [units](Base::units) of a base say who waits.
    #[doc(hidden)]
    fn waits(
        _world: WorldRef<'_, Self::Node>,
        _notes: &mut dyn Iterator<Item = NoteEntry<ProtocolOf<Self>>>,
    ) -> Vec<Wait> {
        vec![]
    }

    /// The name and the number of nodes of each part, if the parameters divide the nodes into parts. The first part begins
    /// at `n1`. A scenario may then leave `nodes` out, and name nodes by their parts. The parameters are not checked yet.
    fn parts(_parameters: &Self::Parameters) -> Vec<(String, u32)> {
        vec![]
    }

    /// The values of [`Registration::PART_STATISTICS`] for each part.
    fn part_statistics(_world: WorldRef<'_, Self::Node>) -> Vec<Vec<Option<i64>>> {
        vec![]
    }

    /// Whether [`Registration::measure`] or [`Registration::describe_outcome`] uses this note. Other notes are not kept,
    /// which saves memory, because most notes accompany single operations.
    fn is_measured(_note: &<ProtocolOf<Self> as Protocol>::Note) -> bool {
        true
    }

    /// Makes the generator of the operations that clients invoke on their own, without a request in the plan. By default it is
    /// [`Workload::generator`].
    ///
    /// # Errors
    /// If the workload names an operation that the protocol does not have: a message that lists the existing ones.
    fn generator(workload: &Workload) -> Result<Generator<OperationOf<Self>>, String> {
        let remedy = "write requests into the plan, or implement `Registration::generator`";
        workload.generator().map_err(|problem| format!("{problem}; for other operations, {remedy}"))
    }

    /// The nodes that clients may contact. By default all of them.
    fn entries(_parameters: &Self::Parameters, nodes: u32) -> Vec<NodeId> {
        NodeId::all(nodes).collect()
    }

    /// The faults under which the protocol claims to be correct.
    fn fault_model(_parameters: &Self::Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: Family::crash_recovery_with_retries(),
            down_at_most: nodes.saturating_sub(1) / 2,
            drift_ppb: 0,
            bears_harsh: false,
        }
    }

    /// The longest that a message may be on its way, if the protocol is correct only with such a bound. A hunt delivers no
    /// older message. With zero, it leaves the times of messages to the links, as a protocol needs that relies on a least
    /// latency.
    fn message_lifetime(_parameters: &Self::Parameters) -> Option<Duration> {
        None
    }

    /// Whether the nodes in `set` can make progress if all of them are up and connected.
    fn is_core(parameters: &Self::Parameters, nodes: u32, set: &[NodeId]) -> bool {
        nodes - Self::fault_model(parameters, nodes).down_at_most <= set.len() as u32
    }

    /// Whether the nodes that are up in `world` can make progress if they are connected. A protocol says this if its core
    /// depends on which nodes are up. A hunt then leaves any nodes down at the end of an episode, and
    /// demands progress where this is true. With `None`, it asks [`is_core`](Self::is_core).
    fn has_core(_world: WorldRef<'_, Self::Node>) -> Option<bool> {
        None
    }

    /// A protocol whose members change provides this in place of [`has_core`](Self::has_core).
    fn membership(
        _parameters: &Self::Parameters,
        _nodes: u32,
    ) -> Option<Box<dyn Membership<Self::Node>>> {
        None
    }
}

/// The most nodes of a protocol whose nodes each keep lists of all others. With more, these lists alone take over 16 GB.
///
/// Messages are not counted, because only the run shows how many there are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum NodeLimit {
    /// Only the limit of all scenarios applies.
    #[default]
    None,
    /// This many, in any topology.
    Always(u32),
    /// This many if all nodes are linked, because the lists have only a node's neighbours.
    InClique(u32),
}

/// A monitor that records the changes of a cluster's members. The nodes are not asked for them, because a node with wrong
/// members would excuse the stall that it causes.
pub trait Membership<N: Node>: Send {
    /// Sees a note that the node `id` has reported in the last event.
    fn record(
        &mut self,
        id: NodeId,
        note: &<N::Protocol as Protocol>::Note,
        world: WorldRef<'_, N>,
    );
    /// Whether the nodes that are up can make progress if they are connected.
    fn has_core(&self, world: WorldRef<'_, N>) -> bool;
    /// A copy that continues independently.
    fn copy(&self) -> Box<dyn Membership<N>>;
}

impl<N: Node> Clone for Box<dyn Membership<N>> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

/// A note that a node reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteEntry<P: Protocol> {
    /// The time of the event.
    pub time: SimTime,
    /// The number of the event.
    pub event: u64,
    /// The node that reported it.
    pub node: NodeId,
    /// The note.
    pub note: P::Note,
}

/// The names of statistics with their values. A statistic that does not apply to a run is `None`, or is left out.
pub type Measurements = Vec<(&'static str, Option<i64>)>;

/// One integer per run, on a stated scale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Statistic {
    /// Its name, as in the output of `--json`.
    pub name: &'static str,
    /// The divisor that converts a value to `unit` for display. For nanoseconds shown as milliseconds it is 1 000 000.
    pub scale: u64,
    /// The unit after the division; empty for plain numbers.
    pub unit: &'static str,
    /// What it measures.
    pub about: &'static str,
}

impl Statistic {
    /// A statistic of [parts](Registration::parts). Reports name the part for which it is 1.
    pub const BOTTLENECK: Self = Self {
        name: "bottleneck",
        scale: 1,
        unit: "",
        about: "1 for the part that is closest to its capacity",
    };

    /// A statistic of parts. If it is 1 together with [`Self::BOTTLENECK`], reports name the disk of the part.
    pub const BOTTLENECK_DISK: Self = Self {
        name: "bottleneck_disk",
        about: "1 if the bottleneck is its disk",
        ..Self::BOTTLENECK
    };

    /// Two statistics of parts. Reports name the link between the parts for which they are 1.
    pub const BOTTLENECK_LINK: [Self; 2] = [
        Self {
            name: "bottleneck_from",
            about: "1 if the bottleneck is a link from it",
            ..Self::BOTTLENECK
        },
        Self {
            name: "bottleneck_to",
            about: "1 if the bottleneck is a link to it",
            ..Self::BOTTLENECK
        },
    ];

    /// How often the leader or the group of participants changed after the first decision, whatever the protocol calls
    /// this. All protocols that are compared by this statistic report it under this name.
    pub const ELECTIONS: Self = Self {
        name: "elections",
        scale: 1,
        unit: "",
        about: "changes of leader or membership, not counting the first",
    };

    /// The value of each `declared` statistic, in that order.
    pub fn values(declared: &[Self], measured: &[(&str, Option<i64>)]) -> Vec<Option<i64>> {
        let mut values = vec![None; declared.len()];
        for (name, value) in measured {
            let index = declared.iter().position(|statistic| statistic.name == *name);
            let Some(index) = index else { panic!("the statistic `{name}` is not declared") };
            values[index] = *value;
        }
        values
    }
}

/// The operations that clients invoke on their own, as a scenario describes them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Workload {
    /// How many keys the operations spread over.
    pub keys: u32,
    /// The relative frequency of each kind of operation.
    pub mix: BTreeMap<String, u32>,
}

/// The faults under which a protocol claims to be correct.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FaultModel {
    /// The fault families that may occur.
    pub families: Vec<Family>,
    /// The largest number of nodes that may be down at the same time.
    pub down_at_most: u32,
    /// The largest difference between a clock's rate and true time, in parts per billion.
    pub drift_ppb: u64,
    /// Whether a core of nodes makes progress while nodes outside of it can still send to, or receive from, some of its
    /// members. This happens in one-way and partial partitions.
    pub bears_harsh: bool,
}
