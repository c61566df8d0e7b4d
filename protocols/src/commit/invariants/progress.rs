//! Liveness: all participants decide within a bound (BHG's AC5), and the stronger promises of non-blocking protocols.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::ledger::Family;
use orrery_sim::plan::ActionKind;
use orrery_sim::step::Event;
use orrery_sim::{Duration, EventTime, Monitor, NodeId, SimTime, Step, Violation, WorldRef};

use crate::commit::{Commit, Form, Note, Participant, Settings, Site};
use crate::shared::bank::TxId;

use super::decisions::has_failed;

/// The condition under which all live nodes decide within `decision_bound`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Promise {
    /// There are no faults.
    WithoutFaults,
    /// All faults are repaired: all nodes are up and can reach each other.
    AfterRepair,
    /// Some nodes are permanently down or partitioned, and the protocol does not need them.
    NonBlocking,
}

impl Promise {
    const fn name(self) -> &'static str {
        match self {
            Self::WithoutFaults => "Decided without Faults",
            Self::AfterRepair => "Decided after Repair",
            Self::NonBlocking => "Non-Blocking",
        }
    }

    const fn source(self) -> &'static str {
        match self {
            Self::WithoutFaults | Self::AfterRepair => {
                "BHG, §7.3: AC5, if all failures are repaired and no new ones occur, all processes decide"
            }
            Self::NonBlocking => {
                "Skeen 1981; Gray & Lamport 2006, §4: those who are up decide without those who are not"
            }
        }
    }

    const fn condition(self) -> &'static str {
        match self {
            Self::WithoutFaults => "before the first fault",
            Self::AfterRepair => "after faults that are all repaired",
            Self::NonBlocking => "while some nodes are unreachable and enough others work",
        }
    }
}

/// The time within which all nodes decide, counted from when they started to wait or from the last fault. A message and
/// its response must take less time than each of the timeouts. A quarter is added for clock drift.
pub(crate) fn decision_bound(settings: &Settings) -> Duration {
    let count = |nodes: &[NodeId]| nodes.len() as u64;
    let (participants, acceptors) = (count(&settings.participants), count(&settings.acceptors));
    let wait = settings.vote_timeout.saturating_add(settings.inquiry);
    let (span, times) = match settings.protocol {
        // The coordinator waits for votes, and participants that missed the outcome ask for it.
        Form::TwoPhase
        | Form::PresumedAbort
        | Form::PresumedCommit
        | Form::InitiatedTwoPhase
        | Form::Decentralised => (wait, 2),
        // Each participant asks the next one in the chain, which may have to ask first.
        Form::Linear => (wait, participants + 2),
        // The participants take over from the coordinator one after the other, for three rounds, and those that crashed
        // are the last.
        Form::ThreePhase => {
            let turns = settings.round.checked_mul_ratio(3 * (2 * participants + 1), 1);
            (wait.saturating_add(turns.unwrap_or(Duration::MAX)), 2)
        }
        // Leaders are asked one after the other, and competing ballots start again.
        Form::PaxosCommit | Form::FasterPaxosCommit => {
            (wait.saturating_add(settings.inquiry), 2 * acceptors)
        }
    };
    span.checked_mul_ratio(5 * times, 4).unwrap_or(Duration::MAX)
}

/// What a monitor knows about lasting faults that it cannot see in the world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Weather {
    /// The plan has started none. Links may still be lossy.
    Fair,
    /// The plan has started some.
    Foul,
    /// All of them have ended, and links lose no messages.
    Calm,
}

/// All live nodes decide within `decision_bound`, under the condition of a [`Promise`].
#[derive(Clone, Debug, Serialize)]
pub struct EverybodyDecides {
    promise: Promise,
    bound: Duration,
    /// The nodes that have started to commit or have voted yes and have not decided, and since when.
    undecided: BTreeMap<(NodeId, TxId), EventTime>,
    weather: Weather,
    /// The time of the last change to nodes or links, whether a fault or a repair.
    disturbed: SimTime,
    /// Whether a node has decided while the condition was met.
    #[serde(skip)]
    is_checked: bool,
}

impl EverybodyDecides {
    /// The monitor for one promise.
    pub fn new(promise: Promise, settings: &Settings) -> Self {
        let (undecided, weather) = (BTreeMap::new(), Weather::Fair);
        let bound = decision_bound(settings);
        Self { promise, bound, undecided, weather, disturbed: SimTime::ZERO, is_checked: false }
    }

    /// Records an action of the plan.
    fn notice(&mut self, kind: Option<ActionKind>, now: SimTime) {
        use ActionKind::{
            Calm, Clog, Crash, Cut, Heal, Moment, Pause, Release, Request, Reseed, Restart, Resume,
        };
        match kind {
            Some(Request | Reseed | Moment) => return,
            Some(Calm) => self.weather = Weather::Calm,
            // The world shows which nodes are down or paused and which links are closed.
            Some(Crash | Restart | Pause | Resume | Cut | Clog | Heal | Release) => {}
            _ => self.weather = Weather::Foul,
        }
        self.disturbed = now;
    }

    /// A node started to wait at one time and has not decided at another. Fails if that is too late and the condition
    /// of the promise is met.
    fn judge(
        &self,
        (id, tx): (NodeId, TxId),
        (began, until): (EventTime, SimTime),
        world: WorldRef<'_, Site>,
    ) -> Result<(), Violation> {
        let since = began.time().max(self.disturbed);
        if !self.is_late(since, until) || !self.is_due(id, tx, world) {
            return Ok(());
        }
        let (rule, source) = (self.promise.name(), self.promise.source());
        let facts = vec![
            format!(
                "{id} has waited for the outcome of {tx}, and nothing went wrong, since {since}"
            ),
            format!("it began to wait at {began}"),
            format!("it has not decided within {}", self.bound),
        ];
        Err(Violation { rule, source, facts, nodes: vec![id] })
    }

    fn is_late(&self, since: SimTime, until: SimTime) -> bool {
        since.max(self.disturbed).saturating_add(self.bound) < until
    }

    /// The live nodes that have not decided at the end of the run, with the start and the earliest end of their wait.
    fn waiting(
        &self,
        world: WorldRef<'_, Site>,
    ) -> impl Iterator<Item = ((NodeId, TxId), (EventTime, SimTime))> {
        // Nothing changes before the next event. If there is none, nothing ever changes.
        let until = world.next_time().unwrap_or(SimTime::MAX);
        let all = self.undecided.iter().map(move |(place, since)| (*place, (*since, until)));
        all.filter(move |((id, tx), _)| is_undecided(*id, *tx, world))
    }

    /// Whether links lose and delay no messages, and no other fault goes on that the world does not show.
    fn is_quiet(&self, world: WorldRef<'_, Site>) -> bool {
        const OF_LINKS: [Family; 5] =
            [Family::Loss, Family::Burst, Family::Corruption, Family::Delay, Family::Bandwidth];
        match self.weather {
            Weather::Fair => {
                OF_LINKS.iter().all(|family| world.ledger().tally(*family).applied == 0)
            }
            Weather::Foul => false,
            Weather::Calm => true,
        }
    }

    /// Whether the condition is met now.
    fn is_due(&self, id: NodeId, tx: TxId, world: WorldRef<'_, Site>) -> bool {
        let is_all = |company: &[NodeId]| company.len() == world.node_count() as usize;
        self.is_quiet(world)
            && match self.promise {
                Promise::WithoutFaults => !has_failed(world),
                Promise::AfterRepair => has_failed(world) && is_all(&company(id, world)),
                Promise::NonBlocking => {
                    let company = company(id, world);
                    !is_all(&company) && is_enough(&company, id, tx, world)
                }
            }
    }
}

/// The live nodes that can reach `id` and each other, including `id`. Empty if some live nodes cannot.
fn company(id: NodeId, world: WorldRef<'_, Site>) -> Vec<NodeId> {
    let stopped = world.closed_pairs().union(&world.clogged_pairs());
    let works = |id: NodeId| world.node(id).is_some() && !world.is_paused(id) && !world.is_slow(id);
    let hears = |other| !stopped.contains((id, other)) && !stopped.contains((other, id));
    let all = NodeId::all(world.node_count());
    let company: Vec<NodeId> = all.filter(|other| works(*other) && hears(*other)).collect();
    let is_member = |node: &NodeId| company.binary_search(node).is_ok();
    let is_split = company.iter().any(|from| stopped.receivers(*from).iter().any(is_member));
    if is_split { vec![] } else { company }
}

/// Whether these nodes must be able to decide on their own. A blocking protocol is held to the same promise, and
/// violates it when it blocks.
fn is_enough(company: &[NodeId], id: NodeId, tx: TxId, world: WorldRef<'_, Site>) -> bool {
    if !company.contains(&id) {
        return false;
    }
    let settings = world.config(id);
    let is_here = |id: &&NodeId| company.contains(id);
    if settings.protocol.is_paxos() {
        return settings.quorum() <= settings.acceptors.iter().filter(is_here).count();
    }
    if settings.protocol != Form::ThreePhase {
        return true;
    }
    let in_doubt = |id: NodeId| world.node(id)?.participant.as_ref()?.in_doubt().get(&tx);
    let Some(prepared) = in_doubt(id) else {
        // The coordinator tells at least one participant of the transaction before it commits.
        let open = world.node(id).and_then(|site| site.coordinator.as_ref()?.open.get(&tx));
        return open.is_none_or(|open| open.parts.keys().any(|id| company.contains(id)));
    };
    // If all have crashed since they voted, a missing node may have decided last.
    let has_crashed = |id: &NodeId| in_doubt(*id).is_some_and(|prepared| prepared.has_crashed);
    let here: Vec<&NodeId> = prepared.peers.iter().filter(is_here).collect();
    here.len() == prepared.peers.len() || here.iter().any(|id| !has_crashed(id))
}

/// Whether a node has an undecided transaction.
fn is_undecided(id: NodeId, tx: TxId, world: WorldRef<'_, Site>) -> bool {
    let Some(site) = world.node(id) else { return false };
    let is_in_doubt = |it: &Participant| it.in_doubt().contains_key(&tx);
    site.participant.as_ref().is_some_and(is_in_doubt)
        || site.coordinator.as_ref().is_some_and(|coordinator| coordinator.is_undecided(tx))
}

impl Monitor<Site> for EverybodyDecides {
    fn name(&self) -> &'static str {
        self.promise.name()
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Commit>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        if let Event::Action(performed) = &step.event {
            self.notice(performed.kind(), step.time);
        }
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            match note {
                Note::Began { tx, .. } | Note::Prepared { tx, .. } => {
                    self.undecided.insert((id, *tx), step.when());
                }
                Note::Decided { tx, .. } => {
                    let since = self.undecided.remove(&(id, *tx));
                    if is_undecided(id, *tx, world) {
                        // A node with both roles has decided as the coordinator but not yet as a participant.
                        self.undecided.insert((id, *tx), step.when());
                    }
                    if let Some(since) = since {
                        self.is_checked = self.is_checked || self.is_due(id, *tx, world);
                        self.judge((id, *tx), (since, step.time), world)?;
                    }
                }
                Note::Heuristic { tx, .. } => drop(self.undecided.remove(&(id, *tx))),
                Note::Waits { .. }
                | Note::Voted { .. }
                | Note::Counted { .. }
                | Note::TookOver { .. }
                | Note::BallotBegan { .. }
                | Note::HeuristicDamage { .. } => {}
            }
        }
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        self.waiting(world).try_for_each(|(place, times)| self.judge(place, times, world))
    }

    fn why_not_checked(&self, world: WorldRef<'_, Site>) -> Option<String> {
        let needs_calm = self.promise != Promise::WithoutFaults && !self.is_quiet(world);
        let condition = if needs_calm {
            "after the plan has ended its faults with `calm`"
        } else {
            self.promise.condition()
        };
        if let Some(((id, _), _)) =
            self.waiting(world).find(|(_, (since, until))| self.is_late(since.time(), *until))
        {
            return Some(format!(
                "{id} is still undecided, but a decision is due only {condition}"
            ));
        }
        (!self.is_checked)
            .then(|| format!("it applies only {condition}, and no node decided in that time"))
    }
}
