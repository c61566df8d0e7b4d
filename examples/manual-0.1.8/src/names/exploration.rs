// The explorer for simulated nodes.

use super::harness::explore::{
    Action, Attempt, Broken, Counterexample, Event, Exploration, ExploreError, ExploreOptions,
    Explored, Explorer, Faults, Finding, Found, Model, Nodes, NodesState, NotAlike, Order, Possible,
    Progress, Report, Resources, SearchBounds, View, Wire, explore, explore_properties,
    explore_rising, explore_steps, explore_with, models,
};
use super::nodes::{Op, Server};
use super::sim::{Bug, ClientId, NodeId};

fn is_empty(view: &View<'_, Server>) -> bool {
    view.up().all(|(_, server)| server.log.is_empty()) && view.node(NodeId(1)).is_some()
}

fn explores_nodes(bug: Bug) -> Result<bool, ExploreError> {
    let nodes = Nodes::<Server>::new(vec![true; 3])
        .bugs([bug])
        .operation(NodeId(1), Op::Read)
        .asks(ClientId(1), Op::Read, &[NodeId(1)])
        .faults(Faults { drops: 1, duplicates: 1, crashes: 1 })
        .timers(1)
        .wire(Wire::Unordered)
        .wire(Wire::InOrder)
        .freeze_time()
        .always("always", is_empty)
        .sometimes("sometimes", is_empty)
        .eventually("eventually", is_empty);
    let report = nodes.explore(|explorer| explorer.max_depth(9))?;
    Ok(report.finding("always").is_some())
}
