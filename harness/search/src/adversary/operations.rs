//! The operations that the adversary lets clients invoke: those of the workload, and those that the scenario's plan requests.

use orrery_run::checks::Kinds;
use orrery_run::faults::swarm::with_other_nodes;
use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError};
use orrery_sim::client::{Generator, HistoryKind};
use orrery_sim::erased::AnyData;
use orrery_sim::plan::{Action, Target};
use orrery_sim::registration::Workload;
use orrery_sim::{ClientId, NodeId};

use super::dice::Dice;
use super::episode::Game;
use super::odds;

/// How many variants of the administrative requests a campaign has.
const VARIANTS: usize = 24;
/// A read or a write is chosen among so many drawn operations.
const CANDIDATES: usize = 6;

#[derive(Clone, Copy)]
pub(super) enum Access {
    Read,
    Write,
}

/// Where the operations of a campaign come from.
#[derive(Clone)]
pub(super) struct Operations {
    pub generator: Option<Generator<AnyData>>,
    /// Changes of membership and the like.
    pub administrative: Vec<AnyData>,
    /// The other requests of the plan, if the clients have no workload.
    scripted: Vec<(AnyData, Option<NodeId>)>,
}

impl Operations {
    pub(super) fn new(
        definition: &dyn Definition,
        case: &Case,
        nodes: u32,
        dice: &mut Dice,
    ) -> Result<Self, CaseError> {
        let mut workload = case.clients.workload.clone();
        if let Some(workload) = &mut workload
            && dice.percent(odds::world::FEW_KEYS)
        {
            let few = workload.keys.min(dice.pick(odds::world::KEYS));
            let with = |keys| Workload { keys, ..workload.clone() };
            // Some workloads need more than one key.
            let mut fewer = (few..workload.keys.min(few + 2)).map(with);
            if let Some(fewer) = fewer.find(|workload| definition.generator(workload).is_ok()) {
                *workload = fewer;
            }
        }
        let generator = workload.map(|workload| definition.generator(&workload));
        let items = case.plan.items.iter().chain(&case.interventions);
        let requests = items.filter_map(|item| match &item.action {
            Action::Request { operation, to: Some(Target::Node(to)), .. } => {
                Some((operation, Some(*to)))
            }
            Action::Request { operation, .. } => Some((operation, None)),
            _ => None,
        });
        let kinds = Kinds::of(definition, case)?;
        let (mut administrative, scripted): (Vec<_>, Vec<_>) =
            requests.partition(|(request, _)| kinds.includes(definition, request));
        let listed = &case.checks.administration.requests;
        administrative.splice(..0, listed.iter().map(|request| (request, None)));
        // The written changes of membership would reach only the few configurations that their author chose.
        let groups = definition.groups();
        let variants = administrative.iter().cycle().take(VARIANTS.max(listed.len()));
        let variants =
            variants.map(|(request, _)| with_other_nodes(request, nodes, &groups, &mut dice.0));
        Ok(Self {
            generator: generator.transpose().map_err(CaseError)?,
            administrative: variants.flat_map(|request| definition.operation(&request)).collect(),
            scripted: scripted
                .into_iter()
                .filter_map(|(json, to)| Some((definition.operation(json).ok()?, to)))
                .collect(),
        })
    }

    pub(super) const fn has_workload(&self) -> bool {
        self.generator.is_some() || !self.scripted.is_empty()
    }

    /// Whether the plan has all operations.
    pub(super) const fn is_scripted(&self) -> bool {
        self.generator.is_none() && !self.scripted.is_empty()
    }
}

impl Game<'_> {
    /// Like [`draw_operation`](Self::draw_operation), but prefers a read or a write. A write carries a value, so the shortest
    /// operation of a workload is taken for its read.
    pub(super) fn draw_access(
        &mut self,
        client: ClientId,
        access: Access,
        dice: &mut Dice,
    ) -> Option<(AnyData, Option<NodeId>)> {
        let (first, entry) = self.draw_operation(client, dice)?;
        let mut drawn = vec![first];
        let number = self.episode.drawn[client.index()];
        if let Some(generator) = &self.arena.operations.generator {
            drawn.extend((1..CANDIDATES).filter_map(|_| generator(client, number, &mut dice.0)));
        }
        drawn.sort_by_cached_key(|it| serde_json::to_string(it).map_or(0, |text| text.len()));
        let index = match access {
            Access::Read => 0,
            // One of the longer half, so that different kinds of writes occur.
            Access::Write => drawn.len() - 1 - dice.below(drawn.len().div_ceil(2)),
        };
        Some((drawn.swap_remove(index), entry))
    }

    /// The number of operations that have succeeded, from this entry of the history on.
    pub(super) fn successes_since(&self, first_entry: usize) -> usize {
        let history = self.world().history();
        let new = history.range(first_entry..history.len());
        new.filter(|entry| matches!(entry.what, HistoryKind::Ok(_))).count()
    }

    /// The next operation of a client, with the node that it must ask, if any. `None` if there are no more.
    pub(super) fn draw_operation(
        &mut self,
        client: ClientId,
        dice: &mut Dice,
    ) -> Option<(AnyData, Option<NodeId>)> {
        let Operations { generator, scripted, .. } = &self.arena.operations;
        let number = &mut self.episode.drawn[client.index()];
        *number += 1;
        if let Some(generator) = generator {
            return Some((generator(client, *number, &mut dice.0)?, None));
        }
        if !self.arena.kind.is_external() {
            return Some((dice.any(scripted)?.0.clone(), None));
        }
        // A program may rely on the plan: that requests come in its order, at most once, and at their nodes.
        let skipped = dice.pick(odds::world::SKIPPED_REQUESTS);
        let index = self.episode.next_request + skipped;
        self.episode.next_request = index + 1;
        scripted.get(index).cloned()
    }
}
