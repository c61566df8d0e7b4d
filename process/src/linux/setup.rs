//! The `setup` of a scenario: a run of its own, whose disks all seeds start from.
//!
//! It depends on neither the seed nor the links, clocks and disks of the case. So a shrunk or replayed run gets the same files.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, OnceLock};

use orrery_kernel::Recovered;
use orrery_linux::Spec;
use orrery_run::protocol::erased;
use orrery_sim::erased::AnyNode;
use orrery_sim::{Duration, Law, NodeId, Setup, SimTime, WallClock, World, WorldRef};

use super::definition::Machines;
use super::execution::Execution;
use super::host::{Run, connect};
use super::node::LinuxNode;
use super::parameters::for_node;
use super::transcript::RecordedTurn;
use crate::lock;

/// The simulated time that a setup has by default, and at most.
const LIMIT: Duration = Duration::from_secs(60);
pub(super) const LONGEST: Duration = Duration::from_secs(3600);
const LATENCY: Duration = Duration::from_millis(1);
/// The disks of so many setups are kept. A comparison or a class has several.
const KEPT: usize = 4;

/// What a setup leaves.
#[derive(Default)]
pub(super) struct Prepared {
    /// One for each node.
    pub disks: Vec<Recovered>,
    /// Its turns with a declined request or a crashed process, which may explain a failure of any run.
    pub incidents: Vec<(NodeId, Arc<RecordedTurn>)>,
}

type Outcome = Arc<OnceLock<Result<Arc<Prepared>, String>>>;

/// All that the outcome of a setup depends on.
#[derive(PartialEq)]
struct Key {
    specs: Vec<Spec>,
    limit: Duration,
}

/// The latest setups. Runs that need the same one wait for the first of them.
#[derive(Default)]
pub(super) struct Setups(Mutex<VecDeque<(Key, Outcome)>>);

impl Setups {
    fn outcome(&self, key: Key) -> Outcome {
        let mut kept = lock(&self.0);
        let index = kept.iter().position(|(known, _)| *known == key);
        let known = index.and_then(|index| kept.remove(index));
        let outcome = known.map(|(_, outcome)| outcome).unwrap_or_default();
        kept.push_front((key, Arc::clone(&outcome)));
        kept.truncate(KEPT);
        outcome
    }
}

impl Machines {
    /// What `command` leaves on the machines of `run`.
    pub(super) fn prepared_by(&self, command: &str, mut run: Run) -> Result<Arc<Prepared>, String> {
        let groups = self.parameters.common.node_groups();
        for (index, spec) in run.specs.iter_mut().enumerate() {
            spec.command = for_node(command, NodeId::from_index(index), &groups);
            spec.client = None;
            spec.shows_calls = false;
            spec.is_supervised = false;
        }
        run.execution = Mutex::new(Execution::new(Arc::default(), self.shared.end.get().copied()));
        let limit = self.parameters.setup_limit.unwrap_or(LIMIT);
        let key = Key { specs: run.specs.clone(), limit };
        let outcome = self.shared.linux.setups.outcome(key);
        outcome.get_or_init(|| self.run_setup(&Arc::new(run), limit)).clone()
    }

    fn run_setup(&self, run: &Arc<Run>, limit: Duration) -> Result<Arc<Prepared>, String> {
        let mut world = self.world_of_setup(run, limit)?;
        let ids = NodeId::all(world.node_count()).collect::<Vec<_>>();
        let end = SimTime::ZERO.saturating_add(limit);
        let is_running =
            |world: &World<AnyNode>, id| !node(world, id).is_some_and(|it| it.has_exited);
        while let Some(&waiting) = ids.iter().find(|id| is_running(&world, **id)) {
            if world.step(end).map_err(|error| error.to_string())?.is_none() {
                let reason = format!(
                    "it has not ended after {limit}: start servers in the background with `&`, or raise `setup_limit`"
                );
                return Err(error(run, &world, waiting, &reason, &[]));
            }
            if let Some(id) = world.last().handled_by
                && let Some(halt) = node(&world, id).and_then(|it| it.halt.as_ref())
            {
                return Err(error(run, &world, id, &halt.reason, &halt.facts));
            }
        }
        let is_verified = self.parameters.verify == Some(true);
        let difference = if is_verified { lock(&run.execution).repeat() } else { None };
        if let Some((id, halt)) = difference {
            return Err(error(run, &world, id, &halt.reason, &halt.facts));
        }
        let nodes = ids.iter().filter_map(|id| node(&world, *id));
        let disks = nodes.map(LinuxNode::disk_after_shutdown).collect();
        let mut incidents: Vec<_> = lock(&run.execution).all_turns().collect();
        incidents.retain(|(_, it)| !it.turn.declined.is_empty() || !it.turn.crashes.is_empty());
        Ok(Arc::new(Prepared { disks, incidents }))
    }

    fn world_of_setup(&self, run: &Arc<Run>, limit: Duration) -> Result<World<AnyNode>, String> {
        let definition = erased(Arc::new(Self {
            shared: Arc::clone(&self.shared),
            parameters: self.parameters.clone(),
            run: Some(Arc::clone(run)),
        }));
        let mut setup = Setup::new(0, definition.set_up(run.specs.len() as u32)?);
        setup.links.default.latency = Law::Constant(LATENCY);
        connect(&mut setup.links);
        // No run finds a file or a timestamp from its future.
        let early = WallClock { offset: -limit.as_nanos().cast_signed(), ..WallClock::default() };
        setup.wall_clocks = vec![early; run.specs.len()];
        let mut world = World::new(setup).map_err(|error| error.to_string())?;
        world.set_groups(definition.groups());
        Ok(world)
    }
}

fn node(world: &World<AnyNode>, id: NodeId) -> Option<&LinuxNode> {
    WorldRef::from(world).known::<LinuxNode>().node(id)
}

fn error(run: &Run, world: &World<AnyNode>, id: NodeId, reason: &str, facts: &[String]) -> String {
    let mut lines = vec![format!("`setup` failed on {}: {reason}", world.groups().name_of(id))];
    lines.extend_from_slice(facts);
    if let Some(node) = node(world, id) {
        lines.extend(node.last_output());
        lines.extend(node.denials());
    }
    lines.extend(run.incidents().into_keys());
    lines.join("\n")
}
