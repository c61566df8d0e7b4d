//! Checks that calls return and logs are trimmed once the faults are over. It reads that moment from the run, so it holds
//! for any plan that shrinking makes.

use std::collections::BTreeSet;

use orrery_sim::step::Event;
use orrery_sim::{Duration, Monitor, NodeId, Protocol, SimTime, Step, Violation, WorldRef};
use serde::Serialize;

use super::CLIENTS;
use super::calls::{Call, Calls, Method};
use super::plans::{KEY_OF_EQUAL_APPENDS, KEY_OF_EQUAL_PUTS, MAX_RAFT_STATE};
use crate::lab::progress::{PATIENCE, is_calm};
use crate::lab::server::{self, Note};
use crate::lab::{Part, rules, stacks};
use crate::member::{Lines, Member};
use crate::node::ProcessNode;

/// The lab's tests allow as many bytes of Raft's state.
const LARGEST_STATE: u64 = 8 * MAX_RAFT_STATE;

#[derive(Clone, Serialize)]
pub(in crate::lab) struct Progress {
    part: Part,
    calls: Calls,
    calm: Option<Calm>,
    unexported: BTreeSet<String>,
    pub is_reached: bool,
}

/// A period in which all nodes are up, without faults.
#[derive(Clone, Default, Serialize)]
struct Calm {
    since: SimTime,
    /// When the earlier calls had all returned.
    settled: Option<SimTime>,
    /// The keys that were read after that, and when the last of them was.
    read_keys: BTreeSet<String>,
    all_read: Option<SimTime>,
    /// A server whose state is too large, and since when.
    oversized: Option<(NodeId, SimTime)>,
}

impl Progress {
    pub(in crate::lab) fn new(part: Part) -> Self {
        Self {
            part,
            calls: Calls::default(),
            calm: None,
            unexported: BTreeSet::new(),
            is_reached: false,
        }
    }

    /// Such a call can wait for many others: for each holder of the lock, or for three steps of each moving shard.
    fn patience(&self) -> Duration {
        if self.part == Part::Lock || self.part.is_sharded() {
            PATIENCE.saturating_add(PATIENCE)
        } else {
            PATIENCE
        }
    }

    pub(in crate::lab) fn observe<P: Protocol>(
        &mut self,
        event: &Event<P>,
        notes: &[Note],
        world: WorldRef<'_, Member>,
    ) {
        if matches!(event, Event::Action(outcome) if outcome.changed) {
            self.calm = None;
            self.is_reached = false;
        }
        if self.calm.is_none()
            && is_calm(world)
            && world.up().count() == world.node_count() as usize
        {
            self.calm = Some(Calm { since: world.now(), ..Calm::default() });
        }
        for note in notes {
            if matches!(note, Note::Unexported { .. }) {
                self.unexported.insert(note.to_string());
            }
            if let Some(call) = self.calls.observe(note, world.when())
                && let Some(calm) = &mut self.calm
                && calm.settled.is_some_and(|settled| call.invoked.time >= settled)
                && (call.is(Method::Get) || call.is(Method::Acquire))
            {
                let is_drawn =
                    |key: &String| key != KEY_OF_EQUAL_APPENDS && key != KEY_OF_EQUAL_PUTS;
                calm.read_keys.extend(call.invocation.key.filter(is_drawn));
            }
        }
        if !self.is_reached {
            self.advance(world);
        }
    }

    fn advance(&mut self, world: WorldRef<'_, Member>) {
        let Some(calm) = &mut self.calm else { return };
        let now = world.now();
        let is_earlier =
            |call: &Call| call.invoked.time < calm.since || call.invocation.key.is_none();
        if !self.calls.open().any(is_earlier) {
            calm.settled.get_or_insert(now);
        }
        let keys = server::up(world).find_map(|(node, _)| node.run.configs[0]["keys"].as_array());
        if keys.is_some_and(|keys| calm.read_keys.len() >= keys.len()) {
            calm.all_read.get_or_insert(now);
        }
        if self.part == Part::Compaction || self.part.is_sharded() {
            let large = server::up(world).find(|(_, server)| server.state_bytes > LARGEST_STATE);
            calm.oversized = large.map(|(node, _)| match calm.oversized {
                Some((id, since)) if id == node.id => (id, since),
                _ => (node.id, now),
            });
        }
        // A short log says nothing about its bound. The final clients write until there is a snapshot.
        let has_compacted = self.part != Part::Compaction
            || server::up(world).any(|(_, server)| server.snapshot_bytes > 0);
        let Some(all_read) = calm.all_read else { return };
        self.is_reached = has_compacted
            && calm.oversized.is_none()
            && self.calls.open().all(|call| call.invoked.time >= all_read)
            && server::up(world).all(|(_, it)| it.has_answered_within(now.since(all_read)));
    }

    fn stuck(&self, call: &Call, since: SimTime, world: WorldRef<'_, Member>) -> Violation {
        let mut facts = vec![
            format!("a call does not return within {} without faults", self.patience()),
            call.fact(),
            format!("all servers have been up and connected since {since}"),
        ];
        for (node, server) in server::up(world).filter(|(node, _)| node.epoch > 0) {
            facts.push(format!(
                "{} is {} in term {}, and has applied up to index {}",
                node.id, node.role, node.epoch, server.applied
            ));
        }
        facts.extend(self.unexported.iter().cloned());
        for (node, server) in server::up(world) {
            if [CLIENTS, "leader"].contains(&node.role) || server.handlers > 0 {
                facts.extend(stacks::waiting(node));
            }
        }
        rules::CALLS_RETURN.violated(facts, vec![])
    }
}

fn oversized(node: &ProcessNode, server: &server::Server) -> Violation {
    let mut facts = vec![
        format!("{} keeps more than {LARGEST_STATE} bytes of Raft's state for {PATIENCE}", node.id),
        format!(
            "maxraftstate is {MAX_RAFT_STATE}; its state has {} bytes, and its snapshot {}",
            server.state_bytes, server.snapshot_bytes
        ),
    ];
    facts.extend(stacks::waiting(node));
    rules::LOG_BOUNDED.violated(facts, vec![node.id])
}

impl Monitor<Member> for Progress {
    fn name(&self) -> &'static str {
        "Progress"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![rules::CALLS_RETURN.name, rules::LOG_BOUNDED.name]
    }

    fn after(&mut self, step: &Step<Lines>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        self.observe(&step.event, &server::notes(&step.notes), world);
        let Some(calm) = &self.calm else { return Ok(()) };
        if self.is_reached {
            return Ok(());
        }
        if let Some(call) = self.calls.open().min_by_key(|call| call.invoked.order)
            && step.time.since(call.invoked.time.max(calm.since)) > self.patience()
        {
            return Err(self.stuck(call, calm.since, world));
        }
        if let Some((id, since)) = calm.oversized
            && step.time.since(since) > PATIENCE
            // A server trims its log only when it applies entries, so a stuck call comes first.
            && calm.all_read.is_some()
            && let Some((node, server)) = server::up(world).find(|(node, _)| node.id == id)
        {
            return Err(oversized(node, server));
        }
        Ok(())
    }

    fn why_not_checked(&self, _: WorldRef<'_, Member>) -> Option<String> {
        let patience = self.patience();
        (!self.is_reached).then(|| format!("the run has no {patience} without faults at its end"))
    }
}
