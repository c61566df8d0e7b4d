//! An episode: a run in which every message is kept back until the adversary delivers it. Timers, disks and clients keep
//! their own times, so it is a legal run of an asynchronous network.

use serde_json::Value as Json;

use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Item, MessageAddress, Target, Trigger};
use orrery_sim::step::{Event, Outcome, Passage};
use orrery_sim::{ClientId, Effect, Node, NodeId, Protocol, SimTime, World};

use super::arena::Arena;
use super::campaign::Observer;
use super::ending::Ending;
use super::faults::{Fault, Faults};
use super::knowledge::{Heard, Knowledge};
use super::novelty::{Feature, Trail, hash};
use super::suspicion::Lead;
use crate::run::case::{Case, CaseError, RunOptions};
use crate::run::oracles::Oracles;
use crate::run::runner::Runner;
use crate::support::log::Log;

/// The most events that happen while the adversary waits for one.
const WAIT_AT_MOST: usize = 300;

/// One decision of the adversary. It names no event and no address, so it keeps its meaning when others are removed.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Choice {
    /// A message arrives. `age` counts the later messages of its kind on its link.
    Deliver {
        from: NodeId,
        to: NodeId,
        kind: &'static str,
        age: usize,
        keeps_copy: bool,
    },
    /// Time passes until this happens.
    Await(Due),
    /// Time passes until this moment. Only a [timed](Game::timed) game can stop there.
    Until(SimTime),
    Ask {
        client: ClientId,
        operation: AnyData,
        to: Option<NodeId>,
    },
    Fault(Fault, NodeId),
    /// The node that handles this delivery or request crashes after so many effects.
    CrashInside(Box<Self>, u32),
    /// Timeouts and crashes draw from another seed.
    Reseed(u64),
    End(Ending),
}

impl Choice {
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

/// A message that was sent.
#[derive(Clone, Copy)]
pub(super) struct Letter {
    pub address: MessageAddress,
    pub kind: &'static str,
    pub kind_hash: u64,
    /// Whether the world still keeps it back.
    pub is_kept: bool,
    pub has_arrived: bool,
    /// How many of its kind were sent before it.
    pub ordinal: u32,
    sent: SimTime,
    /// The epoch of its sender at that time.
    pub epoch: u64,
    /// The restart counts of its sender and its receiver at that time.
    lives: (u32, u32),
    heard: Heard,
    /// The `kind_hash` of the request, if it is a response. A response to a response is the next request.
    pub answers: Option<u64>,
}

/// A run in progress. Copies continue independently.
#[derive(Clone)]
pub(super) struct Episode {
    pub runner: Runner,
    /// The decisions that had an effect.
    pub choices: Log<Choice>,
    pub letters: Log<Letter>,
    /// The places of the letters that the current exchange may still deliver.
    pub fresh: Vec<usize>,
    /// The kinds of the letters, each with their number and its hash.
    pub kinds: Vec<(&'static str, u32, u64)>,
    /// For each node, the syncs that its disk has not answered.
    syncs: Vec<u32>,
    /// For each node, the place of the request that was its last input.
    answering: Vec<Option<usize>>,
    pub faults: Faults,
    /// For each client, whether it has an open operation.
    is_waiting: Vec<bool>,
    /// For each client, how many operations it has drawn.
    pub drawn: Vec<u64>,
    /// The place of the plan's next request, if the requests keep their order.
    pub next_request: usize,
    pub trail: Trail,
    pub knowledge: Knowledge,
    pub oracles: Oracles,
    /// How the message of the next event is late.
    lateness: u64,
    /// The time by which the goals must be reached, once the moves have ended.
    pub deadline: Option<SimTime>,
    /// The actions as a plan, if they are recorded.
    pub plan: Option<Vec<Item<Json>>>,
}

/// An episode with its rules and its observer.
pub(super) struct Game<'a> {
    pub arena: &'a Arena,
    pub episode: Episode,
    pub observer: Option<Observer<'a>>,
    /// The rarest feature since this was last taken.
    pub rarest: Option<Feature>,
    /// The node and the class of a doubtful step in the current decision.
    pub doubted: Option<(NodeId, u64)>,
    pub leads: Vec<Lead>,
}

impl<'a> Game<'a> {
    /// Starts all nodes.
    pub(super) fn start(
        arena: &'a Arena,
        observer: Option<Observer<'a>>,
    ) -> Result<Self, CaseError> {
        Self::begin(arena, &arena.case, observer, false)
    }

    /// Starts all nodes, in a world that has an event at each moment that `choices` wait for.
    pub(super) fn timed(
        arena: &'a Arena,
        choices: &[Choice],
        is_recorded: bool,
    ) -> Result<Self, CaseError> {
        let moment = |choice: &Choice| {
            let Choice::Until(time) = choice else { return None };
            let trigger = Trigger::At(*time);
            Some(Item { name: None, trigger, within: None, action: Action::Moment })
        };
        let mut case = arena.case.clone();
        case.plan.items = choices.iter().filter_map(moment).collect();
        Self::begin(arena, &case, None, is_recorded)
    }

    fn begin(
        arena: &'a Arena,
        case: &Case,
        observer: Option<Observer<'a>>,
        is_recorded: bool,
    ) -> Result<Self, CaseError> {
        let mut runner = Runner::new(&*arena.definition, case, &RunOptions::default())?;
        runner.trace_effects();
        let nodes = runner.world().node_count();
        let episode = Episode {
            runner,
            choices: Log::new(),
            letters: Log::new(),
            fresh: vec![],
            kinds: vec![],
            syncs: vec![0; nodes as usize],
            answering: vec![None; nodes as usize],
            faults: Faults::default(),
            is_waiting: vec![false; case.clients.count as usize],
            drawn: vec![0; case.clients.count as usize],
            next_request: 0,
            trail: Trail::new(nodes),
            knowledge: Knowledge::new(nodes),
            oracles: Oracles::new(nodes, case.checks.harmless_suspects())
                .sharing_nodes(!arena.runs_programs),
            lateness: 0,
            deadline: None,
            plan: is_recorded.then(|| case.plan.items.clone()),
        };
        let mut game = Self::resume(arena, episode, observer);
        game.act(&Case::start_of_episode());
        for _ in 0..nodes {
            game.step();
        }
        game.hear_news();
        Ok(game)
    }

    pub(super) fn resume(
        arena: &'a Arena,
        episode: Episode,
        observer: Option<Observer<'a>>,
    ) -> Self {
        Self { arena, episode, observer, rarest: None, doubted: None, leads: vec![] }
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
    pub(super) fn is_over(&self) -> bool {
        self.arena.horizon <= self.world().now()
    }

    /// Carries out a decision. One that is impossible or against the rules changes nothing.
    pub(super) fn play(&mut self, choice: Choice) {
        let is_late = self.is_over() && !matches!(choice, Choice::End(_));
        if self.has_ended() || is_late {
            return;
        }
        let events = self.world().events();
        self.carry_out(&choice);
        if events < self.world().events() || matches!(choice, Choice::Until(_)) {
            self.episode.choices.push(choice);
        }
        self.keep_lead();
    }

    fn carry_out(&mut self, choice: &Choice) {
        match choice {
            Choice::Deliver { from, to, kind, age, keeps_copy } => {
                let place = self.like(*from, *to, kind).nth(*age);
                if let Some(place) =
                    place.filter(|place| self.can_arrive(&self.episode.letters[*place]))
                {
                    self.deliver_in_order(place, *keeps_copy);
                }
            }
            Choice::Await(due) => {
                for _ in 0..if self.is_pending(*due) { WAIT_AT_MOST } else { 0 } {
                    // Clients are only as patient as the scenario's faults need.
                    if self.world().next_time().is_some_and(|next| self.arena.horizon < next) {
                        break;
                    }
                    if !self.step() || self.last_due() == Some(*due) || self.is_over() {
                        break;
                    }
                }
            }
            Choice::Until(time) => while self.world().now() < *time && self.step() {},
            Choice::Ask { client, operation, to } => self.ask(*client, operation.clone(), *to),
            Choice::Fault(fault, node) => self.strike(*fault, *node),
            Choice::CrashInside(input, after_effects) => {
                self.episode.faults.crash_after = Some(*after_effects);
                self.carry_out(input);
                self.episode.faults.crash_after = None;
            }
            Choice::Reseed(seed) => self.act(&Action::Reseed(*seed)),
            Choice::End(ending) => self.end(ending),
        }
    }

    pub(super) fn can_arrive(&self, letter: &Letter) -> bool {
        let age = self.world().now().since(letter.sent);
        letter.is_kept && self.arena.lifetime.is_none_or(|lifetime| age < lifetime)
    }

    /// The decision that delivers the letter at `place`.
    pub(super) fn delivery(&self, place: usize, keeps_copy: bool) -> Choice {
        let Letter { address: MessageAddress { from, to, .. }, kind, .. } =
            self.episode.letters[place];
        let age = self.like(from, to, kind).take_while(|later| place < *later).count();
        Choice::Deliver { from, to, kind, age, keeps_copy }
    }

    /// Lets time pass until anything happens. Returns false if nothing will.
    pub(super) fn play_next(&mut self) -> bool {
        let clients = (1..=self.arena.case.clients.count).map(|id| Due::Client(ClientId(id)));
        let is_any = self.nodes().map(Due::Sync).chain(clients).any(|due| self.is_pending(due))
            || self.nodes().any(|node| self.timers(node).next().is_some());
        if !is_any || self.world().next_time().is_none_or(|next| self.arena.horizon <= next) {
            return false;
        }
        while self.step() {
            if let Some(due) = self.last_due() {
                self.episode.choices.push(Choice::Await(due));
                self.keep_lead();
                return true;
            }
        }
        false
    }

    /// The places of the letters of a kind on a link, the latest first.
    fn like(&self, from: NodeId, to: NodeId, kind: &str) -> impl Iterator<Item = usize> {
        let letters = self.episode.letters.iter().enumerate().rev();
        let on_link =
            letters.filter(move |(_, sent)| (sent.address.from, sent.address.to) == (from, to));
        on_link.filter(move |(_, letter)| letter.kind == kind).map(|(place, _)| place)
    }

    /// The timers of a running node that are due during the moves.
    pub(super) fn timers(&self, node: NodeId) -> impl Iterator<Item = (SimTime, &'static str)> {
        let (world, horizon) = (self.world(), self.arena.horizon);
        world.timers(node).filter_map(move |(timer, due)| {
            let due = due.filter(|due| *due < horizon && !world.is_paused(node))?;
            Some((due, AnyProtocol::kind(&timer).name))
        })
    }

    pub(super) fn is_pending(&self, due: Due) -> bool {
        match due {
            Due::Timer(node, kind) => self.timers(node).any(|(_, armed)| armed == kind),
            Due::Sync(node) => {
                0 < self.episode.syncs[node.index()]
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
    fn last_due(&self) -> Option<Due> {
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

    /// Delivers a letter. On a link that keeps the order, the earlier ones arrive first or never.
    fn deliver_in_order(&mut self, place: usize, keeps_copy: bool) {
        let link = |letter: &Letter| (letter.address.from, letter.address.to);
        for earlier in 0..if self.arena.is_fifo { place } else { 0 } {
            let letter = self.episode.letters[earlier];
            if !letter.is_kept || link(&letter) != link(&self.episode.letters[place]) {
                continue;
            }
            if self.arena.allows_loss() {
                self.episode.letters[earlier].is_kept = false;
                self.act(&Action::Drop(letter.address));
            } else {
                self.deliver(earlier, false);
            }
        }
        let (from, to) = link(&self.episode.letters[place]);
        // The node of the services comes after the others, and expects each request once.
        let may_copy = self.arena.allows(Family::Duplication)
            && !self.arena.is_fifo
            && from.max(to).0 <= self.arena.case.nodes;
        self.deliver(place, keeps_copy && may_copy);
    }

    fn deliver(&mut self, place: usize, keeps_copy: bool) {
        let letter = self.episode.letters[place];
        let address = letter.address;
        // A write would copy the letters around it, which other episodes share.
        if (letter.is_kept, letter.has_arrived) != (keeps_copy, true) {
            self.episode.letters[place] =
                Letter { is_kept: keeps_copy, has_arrived: true, ..letter };
        }
        self.act(&if keeps_copy { Action::Duplicate(address) } else { Action::Deliver(address) });
        self.episode.knowledge.hear(address.to, letter.heard);
        self.episode.answering[address.to.index()] = letter.answers.is_none().then_some(place);
        let is_stale = !self.episode.fresh.contains(&place) && letter.sent < self.world().now();
        self.episode.lateness = self.lateness(&letter) << 1 | u64::from(is_stale);
        if self.crash_inside(address.to) {
            return;
        }
        // Only the news that a node has stopped itself can come first.
        while self.step() && matches!(self.world().last().event, Event::Deed(_)) {}
    }

    /// The ways in which a letter is late, as flags.
    pub(super) fn lateness(&self, letter: &Letter) -> u64 {
        let (world, MessageAddress { from, to, .. }) = (self.world(), letter.address);
        let flags = [
            letter.has_arrived,
            letter.epoch < self.episode.trail.epoch(to),
            letter.lives.0 != world.incarnation(from),
            letter.lives.1 != world.incarnation(to),
        ];
        flags.into_iter().fold(0, |all, flag| all << 1 | u64::from(flag))
    }

    fn ask(&mut self, client: ClientId, operation: AnyData, to: Option<NodeId>) {
        if !self.is_pending(Due::Client(client)) {
            self.episode.is_waiting[client.index()] = true;
            self.act(&Action::Request { client, operation, to: to.map(Target::Node) });
            if to.is_some_and(|to| self.crash_inside(to)) {
                return;
            }
            while self.step() && self.last_due() != Some(Due::Client(client)) {}
        }
    }

    pub(super) fn act(&mut self, action: &Action<AnyData>) {
        if self.has_ended() {
            return;
        }
        let events = self.world().events();
        if let Some(plan) = &mut self.episode.plan {
            // An operation that cannot be written makes the plan fail its trial.
            let written = action.clone().try_map(|operation| serde_json::to_value(&operation));
            let item = |action| Item {
                name: None,
                trigger: Trigger::Behind(events),
                within: None,
                action,
            };
            plan.extend(written.map(item));
        }
        self.episode.runner.act(action);
        if events < self.world().events() {
            self.observe();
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

    fn observe(&mut self) {
        self.record_event();
        if self.episode.plan.is_some() {
            self.count_input();
        }
        self.consult_oracles();
        let Episode { runner, trail, lateness, .. } = &mut self.episode;
        let (lateness, id) = (std::mem::take(lateness), runner.world().last().handled_by);
        let (Some(Observer { novelty, .. }), Some(id)) = (&mut self.observer, id) else { return };
        let role = trail.role(id);
        if !runner.has_panicked()
            && let Some(feature) = novelty.observe(runner.world(), trail, lateness)
            && self.rarest.is_none_or(|known| novelty.count(feature) <= novelty.count(known))
        {
            self.rarest = Some(feature);
        }
        if role != trail.role(id) {
            self.notice_rival(id);
        }
    }

    /// Records the messages, syncs and operations of the last event.
    fn record_event(&mut self) {
        let Episode {
            runner, letters, fresh, kinds, syncs, answering, is_waiting, knowledge, ..
        } = &mut self.episode;
        let world = runner.world();
        let step = world.last();
        match (&step.event, step.event.node()) {
            (Event::Synced { is_waiting: false, .. }, Some(id)) => {
                syncs[id.index()] = syncs[id.index()].saturating_sub(1);
            }
            (Event::Deed(_), Some(id)) if world.node(id).is_none() => syncs[id.index()] = 0,
            (Event::Timer { .. } | Event::Ask { .. }, Some(id)) => answering[id.index()] = None,
            _ => {}
        }
        knowledge.observe(world);
        for operation in &step.ended {
            is_waiting[operation.client.index()] = false;
        }
        for outcome in &step.outcomes {
            match (outcome, step.event.node()) {
                (Outcome::Sent { message, kind, passage: Passage::Held, .. }, _) => {
                    let index = kinds.iter().position(|(name, ..)| *name == kind.name);
                    let index = index.unwrap_or_else(|| {
                        kinds.push((kind.name, 0, hash(kind.name)));
                        kinds.len() - 1
                    });
                    kinds[index].1 += 1;
                    fresh.push(letters.len());
                    let request = answering[message.from.index()].map(|place| letters[place]);
                    let request = request.filter(|request| request.address.from == message.to);
                    letters.push(Letter {
                        address: *message,
                        kind: kind.name,
                        kind_hash: kinds[index].2,
                        is_kept: true,
                        has_arrived: false,
                        ordinal: kinds[index].1 - 1,
                        sent: step.time,
                        heard: knowledge.of(message.from),
                        epoch: world.node(message.from).map_or(0, Node::epoch),
                        lives: (world.incarnation(message.from), world.incarnation(message.to)),
                        answers: request.map(|request| request.kind_hash),
                    });
                }
                (Outcome::Done(Effect::Sync { .. }), Some(id)) => syncs[id.index()] += 1,
                _ => {}
            }
        }
    }
}
