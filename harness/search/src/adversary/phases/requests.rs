//! The requests of a phase. A request is made only where a node accepts it, so it can reach a leader in the instant after its
//! election.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_run::histories::Reads;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyData;
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{ClientId, Effect, Ending, NodeId, OperationId};

use super::phase::{Phase, Standing, Task, standing};
use super::walk::Walk;
use crate::adversary::decision::{Decision, Due};
use crate::adversary::dice::Dice;
use crate::adversary::episode::Game;
use crate::adversary::odds;

/// Reads and writes are chosen among so many drawn operations.
const CANDIDATES: usize = 32;
/// A role that has refused so many requests and accepted none is hardly asked again.
const MAX_REFUSALS: u32 = 12;
/// The length of a phase follows so many of the latest operations.
const LENGTHS: usize = 32;

/// What a campaign has learned about requests.
#[derive(Default)]
pub(super) struct Requests {
    /// For each client and number of an operation, which make its value unique.
    accesses: BTreeMap<(ClientId, u64), Accesses>,
    /// For each role and task, the refused and the accepted requests.
    responses: BTreeMap<(&'static str, Task), (u32, u32)>,
    /// The steps that the latest successful operations took.
    lengths: Vec<usize>,
}

impl Requests {
    pub(super) fn record_length(&mut self, steps: usize) {
        if self.lengths.len() == LENGTHS {
            self.lengths.remove(0);
        }
        self.lengths.push(steps);
    }

    /// The steps that are enough for nearly all operations, with the election before them.
    pub(super) fn usual_length(&self, nodes: u32) -> usize {
        let guess = 30 * nodes as usize;
        match self.lengths.iter().max() {
            Some(longest) if self.lengths.len() >= LENGTHS / 2 => {
                (*longest).clamp(guess / 3, 4 * guess)
            }
            _ => guess,
        }
    }
}

/// A read, and writes of the same key.
struct Accesses {
    read: Option<AnyData>,
    writes: Vec<AnyData>,
}

impl Accesses {
    /// A write carries a value, so the shortest operation is taken for the read. Its arguments are the key.
    /// The reads that a test states come first.
    fn among(drawn: impl Iterator<Item = AnyData>, reads: &Reads) -> Self {
        let mut drawn: Vec<_> = counted(drawn)
            .into_iter()
            .map(|it| (serde_json::to_value(&it.0).unwrap_or_default(), it))
            .collect();
        let is_read = |operation: &AnyData| reads.only_reads(operation) == Some(true);
        drawn.sort_by_cached_key(|(json, (operation, _))| {
            let text = json.to_string();
            (!is_read(operation), arguments(json).len(), text.len(), text)
        });
        let Some((read, _)) = drawn.first() else { return Self { read: None, writes: vec![] } };
        let key = arguments(read);
        let others =
            drawn.iter().filter(|(json, (operation, _))| json != read && !is_read(operation));
        let mut writes: Vec<_> =
            others.filter(|(json, _)| arguments(json).starts_with(&key)).collect();
        if writes.is_empty() {
            writes.extend(&drawn);
        }
        let (_, (read, _)) = &drawn[0];
        let writes = writes
            .into_iter()
            .flat_map(|(_, (write, count))| std::iter::repeat_n(write.clone(), *count));
        Self { read: Some(read.clone()), writes: writes.collect() }
    }
}

/// The different operations, and how often each was drawn. There are few, and only they need to become JSON.
fn counted(drawn: impl Iterator<Item = AnyData>) -> Vec<(AnyData, usize)> {
    let mut counted: Vec<(AnyData, usize)> = vec![];
    for operation in drawn {
        match counted.iter_mut().find(|(known, _)| *known == operation) {
            Some((_, count)) => *count += 1,
            None => counted.push((operation, 1)),
        }
    }
    counted
}

/// The texts and numbers in an operation, without its name.
fn arguments(operation: &Json) -> Vec<&Json> {
    fn leaves(json: &Json) -> Vec<&Json> {
        match json {
            Json::Array(items) => items.iter().flat_map(leaves).collect(),
            Json::Object(fields) => {
                let fields = fields.iter().filter(|(name, _)| *name != "type");
                fields.flat_map(|(_, value)| leaves(value)).collect()
            }
            _ => vec![json],
        }
    }
    if operation.is_string() { vec![] } else { leaves(operation) }
}

/// The requests of one phase.
pub(super) struct Clients {
    first_entry: usize,
    /// The nodes that have made a step since they were last asked.
    unasked: Vec<NodeId>,
    /// The accepted requests, with the role and the epoch of their node.
    accepted: Vec<(OperationId, Standing)>,
    makes_requests: bool,
}

impl Clients {
    pub(super) fn new(game: &Game<'_>, phase: &Phase) -> Self {
        Self {
            first_entry: game.world().history().len(),
            unasked: phase.group.clone(),
            accepted: vec![],
            makes_requests: match phase.task {
                Task::Finish | Task::Wait => false,
                Task::Administer => true,
                Task::Write | Task::Read | Task::Any => game.arena.operations.has_workload(),
            },
        }
    }

    pub(super) fn notice_step(&mut self, node: NodeId) {
        if !self.unasked.contains(&node) {
            self.unasked.push(node);
        }
    }

    pub(super) fn has_made_all(&self, phase: &Phase) -> bool {
        !self.makes_requests || self.accepted.len() >= phase.wanted()
    }

    /// The number of this phase's operations that have succeeded.
    pub(super) fn successes(&self, game: &Game<'_>) -> usize {
        let history = game.world().history();
        let new = history.range(self.first_entry..history.len());
        let succeeded = new.filter(|entry| matches!(entry.what, HistoryKind::Ok(_)));
        let is_own = |operation| self.accepted.iter().any(|(id, _)| *id == operation);
        succeeded.filter(|entry| !self.makes_requests || is_own(entry.operation)).count()
    }
}

impl Walk<'_> {
    /// Makes a request, if the phase needs one and a node accepts it. Returns whether it was made.
    pub(super) fn request(&mut self, phase: &Phase, clients: &mut Clients) -> bool {
        let wanted = phase.wanted();
        if !clients.makes_requests || clients.accepted.len() >= wanted + phase.spare_requests {
            return false;
        }
        while let Some(node) = self.dice().any(clients.unasked.iter().copied()) {
            // An open operation is repeated only at a node with another role or epoch, such as a new leader.
            let standing = standing(&self.game, node);
            let open = clients
                .accepted
                .iter()
                .filter(|(id, at)| *at == standing && self.game.is_pending(Due::Client(id.client)));
            let open = open.count();
            clients.unasked.retain(|other| *other != node);
            if open >= phase.concurrency || open + clients.successes(&self.game) >= wanted {
                continue;
            }
            let is_first = clients.accepted.is_empty();
            // Concurrent operations are of any kind.
            let task = if open == 0 {
                phase.task
            } else {
                self.dice().pick(&[Task::Read, Task::Write, phase.task])
            };
            if !self.may_accept(node, task) {
                continue;
            }
            let reads_first = phase.may_read_first
                && is_first
                && task != Task::Read
                && self.should_read_first(&phase.group);
            if let Some(id) = self.try_request(node, task, reads_first.then_some(&phase.group)) {
                clients.accepted.push((id, standing));
                return true;
            }
        }
        false
    }

    pub(super) fn may_accept(&mut self, node: NodeId, task: Task) -> bool {
        let Some((role, _)) = standing(&self.game, node) else { return false };
        let responses = self.shared.requests.responses.get(&(role, task));
        let (refused, accepted) = responses.copied().unwrap_or_default();
        self.game.arena.entries.contains(&node)
            && (refused <= MAX_REFUSALS * (1 + accepted)
                || self.dice().percent(odds::phases::ASKS_REFUSING_ROLE))
    }

    /// Makes a request, and takes it back if the node refuses it. With `readers`, a copy of the run reads there in its place.
    pub(super) fn try_request(
        &mut self,
        node: NodeId,
        task: Task,
        readers: Option<&[NodeId]>,
    ) -> Option<OperationId> {
        let (role, _) = standing(&self.game, node)?;
        let client = self.adversary.idle_client(&self.game)?;
        // A copy costs as much as several events, so a role that has always accepted needs none.
        let responses = self.shared.requests.responses.get(&(role, task));
        let may_refuse = responses.is_none_or(|(refused, _)| *refused > 0);
        let original = if may_refuse || readers.is_some() { Some(self.copy()) } else { None };
        let Self { game, adversary, shared, .. } = self;
        let (operation, entry) =
            draw(game, client, task, &mut shared.requests, &mut adversary.dice)?;
        game.play(Decision::Request { client, operation, to: entry.or(Some(node)) });
        let step = game.world().last();
        let Event::Ask { operation: id, .. } = step.event else { return None };
        let is_refused = step.outcomes.iter().any(|outcome| match outcome {
            Outcome::Completed { ending, .. } | Outcome::Waits(Effect::Complete { ending, .. }) => {
                matches!(ending, Ending::Elsewhere(_) | Ending::Fail)
            }
            _ => false,
        });
        let (refused, accepted) = shared.requests.responses.entry((role, task)).or_default();
        if is_refused {
            *refused += 1;
            self.return_to(original?);
            return None;
        }
        *accepted += 1;
        match (original, readers) {
            (Some(original), Some(readers)) => self.read_before_write(original, readers),
            (Some(original), None) => self.shared.spares.recycle(original),
            (None, _) => {}
        }
        Some(id)
    }
}

/// An operation for `task`, with the node that it must ask, if any.
fn draw(
    game: &mut Game<'_>,
    client: ClientId,
    task: Task,
    requests: &mut Requests,
    dice: &mut Dice,
) -> Option<(AnyData, Option<NodeId>)> {
    let operations = &game.arena.operations;
    if task == Task::Administer {
        return Some((dice.any(&operations.administrative)?.clone(), None));
    }
    let drawn = game.draw_operation(client, dice)?;
    let Some(generator) = &operations.generator else { return Some(drawn) };
    if task == Task::Any {
        return Some(drawn);
    }
    let number = game.episode.drawn[client.index()];
    let accesses = requests.accesses.entry((client, number)).or_insert_with(|| {
        let drawn = (0..CANDIDATES).filter_map(|_| generator(client, number, &mut dice.0));
        Accesses::among(drawn, &game.arena.definition.test_settings().reads)
    });
    let operation =
        if task == Task::Read { accesses.read.as_ref() } else { dice.any(&accesses.writes) };
    Some((operation?.clone(), None))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn accesses(operations: &[Json]) -> (Json, Json) {
        let found =
            Accesses::among(operations.iter().cloned().map(AnyData::new), &Reads::default());
        (json!(found.read), json!(found.writes))
    }

    #[test]
    fn the_writes_have_the_key_of_the_read() {
        let get = |key| json!({"Get": {"key": key}});
        let put = |key| json!({"Put": {"key": key, "value": "1"}});
        let found = accesses(&[put("b"), get("b"), put("a"), get("a")]);
        assert_eq!(found, (get("a"), json!([put("a")])));
    }

    #[test]
    fn the_name_of_an_operation_is_no_key() {
        for (read, write) in [
            (json!("ReadTheRegister"), json!({"Set": 1})),
            (json!({"type": "read", "key": 0}), json!({"type": "write", "key": 0, "value": 1})),
        ] {
            assert_eq!(accesses(&[write.clone(), read.clone()]), (read, json!([write])));
        }
    }
}
