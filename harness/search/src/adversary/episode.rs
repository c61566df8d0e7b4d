//! An episode: a run in which every message is held until the adversary delivers it. Timers, disks and clients keep
//! their own times, so it is a legal run of an asynchronous network.

use orrery_run::checks::Oracles;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, PlanItem, RunOptions, start_of_episode};
use orrery_run::support::Log;
use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{ClientId, Effect, NodeId, Protocol, SimTime, World};

use super::arena::Arena;
use super::campaign::Observer;
use super::decision::{Decision, Due};
use super::faults::Faults;
use super::knowledge::Knowledge;
use super::messages::{MessageKind, SentMessage};
use super::novelty::{Feature, NodeSummaries};
use super::suspicion::SuspectState;

/// The most events that happen while the adversary waits for one.
const MAX_WAIT_EVENTS: usize = 300;

/// A run in progress. Copies continue independently.
pub(super) struct Episode {
    pub runner: Runner,
    /// The decisions that had an effect.
    pub decisions: Log<Decision>,
    /// All messages that nodes have sent, in that order.
    pub messages: Log<SentMessage>,
    /// The indices of the messages that the current exchange may still deliver. The others are old.
    pub fresh: Vec<usize>,
    pub kinds: Vec<MessageKind>,
    /// For each node, the syncs that its disk has not answered.
    syncs: Vec<u32>,
    /// For each node, the index of the request that was its last input.
    pub answering: Vec<Option<usize>>,
    pub faults: Faults,
    /// For each client, whether it has an open operation.
    is_waiting: Vec<bool>,
    /// For each client, how many operations it has drawn.
    pub drawn: Vec<u64>,
    /// The index of the plan's next request, if the requests keep their order.
    pub next_request: usize,
    pub summaries: NodeSummaries,
    pub knowledge: Knowledge,
    pub oracles: Oracles,
    /// How the message of the next event is late.
    pub lateness: u64,
    /// The time by which the goals must be reached, once the moves have ended.
    pub deadline: Option<SimTime>,
    /// The actions as a plan, if they are recorded.
    pub plan: Option<Vec<PlanItem>>,
}

orrery_sim::clone_by_fields! {
    Episode: runner decisions messages fresh kinds syncs answering faults is_waiting drawn
    next_request summaries knowledge oracles lateness deadline plan
}

/// An episode while it is played. The rules and the observer are apart from it, so that the archive can copy it.
pub(super) struct Game<'a> {
    pub arena: &'a Arena,
    pub episode: Episode,
    pub observer: Option<Observer<'a>>,
    /// The rarest feature since this was last taken.
    pub rarest: Option<Feature>,
    /// The node and the class of a doubtful step in the current decision.
    pub suspect_step: Option<(NodeId, u64)>,
    /// The states from which follow-ups start after this episode.
    pub suspect_states: Vec<SuspectState>,
}

impl<'a> Game<'a> {
    /// Starts all nodes.
    pub(super) fn start(
        arena: &'a Arena,
        observer: Option<Observer<'a>>,
    ) -> Result<Self, CaseError> {
        Self::begin(arena, &arena.case, observer, false)
    }

    /// Starts all nodes, in a world that has an event at each moment that `decisions` wait for.
    pub(super) fn timed(
        arena: &'a Arena,
        decisions: &[Decision],
        is_recorded: bool,
    ) -> Result<Self, CaseError> {
        let moment = |decision: &Decision| {
            let Decision::Until(time) = decision else { return None };
            let trigger = Trigger::At(*time);
            Some(PlanItem::new(trigger, Action::Moment))
        };
        let mut case = arena.case.clone();
        case.plan.items = decisions.iter().filter_map(moment).collect();
        Self::begin(arena, &case, None, is_recorded)
    }

    fn begin(
        arena: &'a Arena,
        case: &Case,
        observer: Option<Observer<'a>>,
        is_recorded: bool,
    ) -> Result<Self, CaseError> {
        let mut runner = Runner::new(&*arena.definition, case, &RunOptions::default())?;
        // The adversary learns of messages and syncs from the effects of each event.
        runner.trace_effects();
        if !arena.explains {
            runner.skip_explanation();
        }
        let nodes = runner.world().node_count();
        let episode = Episode {
            runner,
            decisions: Log::new(),
            messages: Log::new(),
            fresh: vec![],
            kinds: vec![],
            syncs: vec![0; nodes as usize],
            answering: vec![None; nodes as usize],
            faults: Faults::default(),
            is_waiting: vec![false; case.clients.count as usize],
            drawn: vec![0; case.clients.count as usize],
            next_request: 0,
            summaries: NodeSummaries::new(nodes),
            knowledge: Knowledge::new(nodes),
            oracles: Oracles::new(nodes, case.checks.harmless_suspects.clone())
                .sharing_nodes(arena.kind.is_cloned()),
            lateness: 0,
            deadline: None,
            plan: is_recorded.then(|| case.plan.items.clone()),
        };
        let mut game = Self::resume(arena, episode, observer);
        // The hold comes first, so that it also catches what the nodes send when they start.
        game.act(start_of_episode());
        for _ in 0..nodes {
            game.step();
        }
        game.notify_connections();
        Ok(game)
    }

    /// Continues an episode, which is usually a copy.
    pub(super) fn resume(
        arena: &'a Arena,
        episode: Episode,
        observer: Option<Observer<'a>>,
    ) -> Self {
        Self { arena, episode, observer, rarest: None, suspect_step: None, suspect_states: vec![] }
    }

    pub(super) const fn world(&self) -> &World<AnyNode> {
        self.episode.runner.world()
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        NodeId::all(self.arena.case.nodes)
    }

    pub(super) const fn has_ended(&self) -> bool {
        self.episode.runner.has_ended()
    }

    /// Whether the time of the moves is over.
    pub(super) fn is_past_horizon(&self) -> bool {
        self.world().now() >= self.arena.horizon
    }

    /// Carries out a decision. One that is impossible or against the rules changes nothing.
    pub(super) fn play(&mut self, decision: Decision) {
        let is_late = self.is_past_horizon() && !matches!(decision, Decision::End(_));
        if self.has_ended() || is_late {
            return;
        }
        let events = self.world().events();
        self.apply(&decision);
        // A decision without an effect would only lengthen the script.
        if self.world().events() > events || matches!(decision, Decision::Until(_)) {
            self.episode.decisions.push(decision);
        }
        self.save_suspect_state();
    }

    fn apply(&mut self, decision: &Decision) {
        match decision {
            Decision::Deliver { from, to, kind, age, keeps_copy } => {
                let index = self.latest_of_kind(*from, *to, kind).nth(*age);
                if let Some(index) = index
                    && self.can_arrive(&self.episode.messages[index])
                {
                    self.deliver_in_order(index, *keeps_copy);
                }
            }
            Decision::Await(due) => self.wait_for(*due),
            Decision::Until(time) => while self.world().now() < *time && self.step() {},
            Decision::Request { client, operation, to } => {
                self.invoke(*client, operation.clone(), *to);
            }
            Decision::Fault(fault, node) => self.inject(*fault, *node),
            Decision::CrashInside(input, after_effects) => {
                self.episode.faults.crash_after = Some(*after_effects);
                self.apply(input);
                self.episode.faults.crash_after = None;
            }
            Decision::Reseed(seed) => self.act(Action::Reseed(*seed)),
            Decision::End(ending) => self.end(ending),
        }
    }

    /// Lets time pass until `due` happens. Everything that is due earlier happens first, so no timer fires early or late.
    fn wait_for(&mut self, due: Due) {
        if !self.is_pending(due) {
            return;
        }
        // An earlier event can cancel or postpone the awaited one, so the wait needs a bound.
        for _ in 0..MAX_WAIT_EVENTS {
            // Clients are only as patient as the scenario's faults need.
            if self.world().next_time().is_some_and(|next| next > self.arena.horizon) {
                break;
            }
            if !self.step() || self.last_due() == Some(due) || self.is_past_horizon() {
                break;
            }
        }
    }

    /// Lets time pass until anything happens. Returns false if nothing will.
    pub(super) fn wait_for_any(&mut self) -> bool {
        let clients = (1..=self.arena.case.clients.count).map(|id| Due::Client(ClientId(id)));
        let is_any_pending =
            self.nodes().map(Due::Sync).chain(clients).any(|due| self.is_pending(due))
                || self.nodes().any(|node| self.timers(node).next().is_some());
        if !is_any_pending || self.world().next_time().is_none_or(|next| next >= self.arena.horizon)
        {
            return false;
        }
        while self.step() {
            if let Some(due) = self.last_due() {
                // The script names what has happened, so that a replay waits for the same thing.
                self.episode.decisions.push(Decision::Await(due));
                self.save_suspect_state();
                return true;
            }
        }
        false
    }

    /// The timers of a running node that are due during the moves.
    pub(super) fn timers(&self, node: NodeId) -> impl Iterator<Item = (SimTime, &'static str)> {
        let world = self.world();
        let horizon = self.arena.horizon;
        world.timers(node).filter_map(move |(timer, due)| {
            let due = due.filter(|due| *due < horizon && !world.is_paused(node))?;
            Some((due, AnyProtocol::kind(&timer).name))
        })
    }

    /// Whether `due` can happen if time passes.
    pub(super) fn is_pending(&self, due: Due) -> bool {
        match due {
            Due::Timer(node, kind) => self.timers(node).any(|(_, armed)| armed == kind),
            Due::Sync(node) => {
                self.episode.syncs[node.index()] > 0
                    && !self.world().is_paused(node)
                    && !self.episode.faults.stalled.contains(&node)
            }
            Due::Client(client) => self.episode.is_waiting[client.index()],
        }
    }

    /// A sync that a disk will answer.
    pub(super) fn pending_sync(&self) -> Option<Due> {
        self.nodes().map(Due::Sync).find(|due| self.is_pending(*due))
    }

    /// What the last event was, if time brought it.
    pub(super) fn last_due(&self) -> Option<Due> {
        match &self.world().last().event {
            Event::Timer { node, timer, is_waiting: false } => {
                Some(Due::Timer(*node, AnyProtocol::kind(timer).name))
            }
            Event::Synced { node, is_waiting: false, .. } => Some(Due::Sync(*node)),
            Event::Ask { operation, .. } | Event::GiveUp { operation } => {
                Some(Due::Client(operation.client))
            }
            _ => None,
        }
    }

    /// Lets an idle client invoke an operation, and runs until its request arrives.
    fn invoke(&mut self, client: ClientId, operation: AnyData, to: Option<NodeId>) {
        if !self.is_pending(Due::Client(client)) {
            self.episode.is_waiting[client.index()] = true;
            self.act(Action::Request { client, operation, to: to.map(Target::Node) });
            if to.is_some_and(|to| self.crash_inside(to)) {
                return;
            }
            while self.step() && self.last_due() != Some(Due::Client(client)) {}
        }
    }

    /// Applies an action. If a plan is recorded, the action becomes an item of it, so that an ordinary run can repeat the episode.
    pub(super) fn act(&mut self, action: Action<AnyData>) {
        if self.has_ended() {
            return;
        }
        let events = self.world().events();
        let action = action;
        self.record(&action);
        self.episode.runner.act(action);
        if self.world().events() > events {
            self.observe();
        }
    }

    /// Adds an action to the recorded plan, behind the last event.
    pub(super) fn record(&mut self, action: &Action<AnyData>) {
        let events = self.world().events();
        if let Some(plan) = &mut self.episode.plan {
            // An operation that cannot be written makes the plan fail its trial.
            let written = action.clone().try_map(|operation| serde_json::to_value(&operation));
            plan.extend(written.map(|action| PlanItem::new(Trigger::Behind(events), action)));
        }
    }

    /// Makes the next event. Returns false if the run has ended.
    pub(super) fn step(&mut self) -> bool {
        let has_stepped = self.episode.runner.step();
        if has_stepped {
            self.observe();
        }
        has_stepped
    }

    /// Records the last event, and shows it to the oracles and to the observer.
    fn observe(&mut self) {
        self.record_event();
        if self.episode.plan.is_some() {
            self.count_input();
        }
        self.consult_oracles();
        let Episode { runner, summaries, lateness, .. } = &mut self.episode;
        let lateness = std::mem::take(lateness);
        let Some(id) = runner.world().last().handled_by else { return };
        let Some(Observer { novelty, .. }) = &mut self.observer else { return };
        let role = summaries.role(id);
        if !runner.has_panicked()
            && let Some(feature) = novelty.observe(runner.world(), summaries, lateness)
            && self.rarest.is_none_or(|known| novelty.count(feature) <= novelty.count(known))
        {
            self.rarest = Some(feature);
        }
        if role != summaries.role(id) {
            self.detect_deposed_node(id);
        }
    }

    /// Records the messages, syncs and operations of the last event.
    fn record_event(&mut self) {
        let Episode { runner, syncs, answering, is_waiting, knowledge, .. } = &mut self.episode;
        let world = runner.world();
        let step = world.last();
        match (&step.event, step.event.node()) {
            (Event::Synced { is_waiting: false, .. }, Some(id)) => {
                syncs[id.index()] = syncs[id.index()].saturating_sub(1);
            }
            // A crash discards the open syncs.
            (Event::Action(_), Some(id)) if world.node(id).is_none() => syncs[id.index()] = 0,
            // What a node sends after a timer or an operation is no response.
            (Event::Timer { .. } | Event::Ask { .. }, Some(id)) => answering[id.index()] = None,
            _ => {}
        }
        knowledge.observe(world);
        for operation in &step.ended {
            is_waiting[operation.client.index()] = false;
        }
        for outcome in &step.outcomes {
            if let Outcome::Done(Effect::Sync { .. }) = outcome
                && let Some(id) = step.event.node()
            {
                syncs[id.index()] += 1;
            }
        }
        self.record_sent();
    }
}
