//! What nodes, monitors and registrations need of the engine. The crate `orrery-sim` has the same names.

pub use orrery_sim::{
    Bandwidth, Bug, Burst, Changes, ClientId, Clock, Conformance, Context, Correction,
    DamageBudget, Data, Difficulty, Disk, Duration, DurationRange, Ending, EventTime, Geography,
    Interval, Journal, JournalRef, Kind, Labelled, Law, Link, Links, LocalTime, Member, Millionths,
    Monitor, Node, NodeId, NodeSummary, OperationId, Order, PerNode, Position, Predicate,
    Probability, Protocol, Registration, Replayed, Results, Sequence, SimTime, Sketch, Start, Step,
    Summarize, TiePolicy, Topology, Value, Violation, Vocabulary, WallClock, WallTime, WorldRef,
    bug, bugs, of_count, protocol,
};
pub use orrery_sim::{
    borrowed, buggify, client, figure, foreign, journal, ledger, monitor, plan, registration, step,
    testing,
};

/// The random numbers of workloads.
pub mod random {
    pub use orrery_sim::random::Draw;
}
