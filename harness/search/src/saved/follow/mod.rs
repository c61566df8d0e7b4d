//! One run of the present code that follows the saved events. It acts only by adding items to its
//! plan, so the result is an ordinary case.
//!
//! The code has changed since this episode was saved: n1 sends a `Hello` before its `Vote`, and n2
//! has a longer timeout. So the saved plan would deliver the wrong message:
//!
//! ```text
//! saved                          now                  the follower
//! n1 sends `Vote` as n1>n2#1     it is n1>n2#2        knows it by link, kind and content
//! timer of n2 at 150 ms          it is due at 200 ms  waits, and expects the rest 50 ms later
//! then: deliver n1>n2#1                               adds the item: deliver n1>n2#2
//! ```
//!
//! So the items that name an event or a message by number leave the plan at the start, and each
//! returns when its turn has come. The [`Way`] says whether times and contents may differ.

mod end;
mod exposure;
mod legal;

use std::collections::BTreeMap;

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, PlanItem, RunOptions};
use orrery_sim::erased::AnyNode;
use orrery_sim::plan::{Action, MessageAddress, PartMut, Target, Trigger};
use orrery_sim::step::Outcome;
use orrery_sim::{Duration, NodeId, Order, SimTime, World};
use serde_json::Value as Json;

use super::guide::Guide;
use super::network::Network;
use super::record::{Entry, Label, Name, SavedFailure, delays, is_numbered};
use super::way::Way;

pub(super) use end::Attempt;
use exposure::Exposure;

/// A sync is awaited for so many times its mean duration.
const SYNCS: u64 = 10;
/// A run with a sequel lasts half as long again, and this much more.
const SEQUEL: Duration = Duration::from_millis(100);
/// A timer is awaited until the run is so many times as long as the saved one.
const STRETCH: u64 = 10;
/// Held messages arrive in no time, so new ones that answer each other could stop the clock. Only so many are delivered.
const NEW_MESSAGES: usize = 200;

#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
struct Follower<'a> {
    saved: &'a SavedFailure,
    way: &'a Way,
    runner: Runner,
    network: Network<'a>,
    /// The numbered items that have not happened, by their saved places.
    numbered: BTreeMap<usize, PlanItem>,
    /// The saved places of the items that the run starts with.
    places: Vec<usize>,
    /// Events that happened while another was awaited, with their times.
    early: BTreeMap<Name, SimTime>,
    sent: BTreeMap<MessageAddress, SimTime>,
    /// How much later than in the saved run the last awaited event happened, in nanoseconds.
    shift: i64,
    /// Whether all items of the plan have triggers of their own.
    is_timed: bool,
    steers: bool,
    /// No saved event is awaited for longer. If the plan is timed, the faults end here.
    horizon: SimTime,
    /// The number of held messages of new kinds that were delivered.
    delivered_new: usize,
    /// The saved place of the item from which the saved goal counts, and its time in this run.
    awaited_item: Option<usize>,
    goal_start: Option<SimTime>,
    moved_timer: Option<(Duration, Duration)>,
    refusal: Option<String>,
    fitting: usize,
    differences: usize,
    has_all_events: bool,
    exceeds_model: bool,
    exposures: Vec<Exposure>,
}

pub(super) fn attempt(
    definition: &dyn Definition,
    Guide { case, saved }: &Guide,
    way: &Way,
) -> Result<Attempt, CaseError> {
    let mut follower = Follower::new(definition, way.applied(case), saved, way)?;
    for (place, entry) in saved.events.iter().enumerate() {
        if let Some(seed) = way.reseeds.get(&place) {
            follower.act(Action::Reseed(*seed));
        }
        follower.follow(entry);
        follower.fitting += usize::from(follower.differences == 0);
    }
    let end = follower.finish(case);
    Ok(follower.into_attempt(end))
}

const fn sequel(case: &Case) -> Duration {
    Duration::from_nanos(case.stop_at.as_nanos() / 2).saturating_add(SEQUEL)
}

impl<'a> Follower<'a> {
    fn new(
        definition: &dyn Definition,
        mut case: Case,
        saved: &'a SavedFailure,
        way: &'a Way,
    ) -> Result<Self, CaseError> {
        let has_goal = saved.goal(&case).is_some();
        let awaited_item = saved.awaited_item(&case);
        let network = Network::new(saved, &case);
        let (numbered, places) = take_numbered(&mut case);
        let is_timed = numbered.is_empty();
        let horizon = if way.is_elastic && !is_timed {
            SimTime::from_nanos(
                case.stop_at.saturating_add(SEQUEL).as_nanos().saturating_mul(STRETCH),
            )
        } else if way.has_sequel && !has_goal {
            case.stop_at.saturating_add(sequel(&case))
        } else {
            case.stop_at
        };
        let ending = if has_goal { None } else { way.ending };
        if let Some(ending) = ending {
            end::plan_final_reads(definition, &mut case, ending)?;
        }
        // Checker programs are told the end in advance. If it is not known yet, they take the time of the last event.
        case.stop_at = if way.is_elastic && !is_timed {
            SimTime::MAX
        } else {
            horizon.saturating_add(ending.unwrap_or(Duration::ZERO))
        };
        let mut runner = Runner::new(definition, &case, &RunOptions::default())?;
        runner.trace();
        Ok(Self {
            saved,
            way,
            runner,
            network,
            numbered,
            places,
            early: BTreeMap::new(),
            sent: BTreeMap::new(),
            shift: 0,
            is_timed,
            horizon,
            steers: way.steers,
            delivered_new: 0,
            awaited_item,
            goal_start: (has_goal && awaited_item.is_none()).then_some(SimTime::ZERO),
            moved_timer: None,
            refusal: None,
            fitting: 0,
            differences: 0,
            has_all_events: true,
            exceeds_model: false,
            exposures: vec![],
        })
    }

    const fn world(&self) -> &World<AnyNode> {
        self.runner.world()
    }

    /// The time of this run that corresponds to a saved one.
    fn shifted(&self, at: Duration) -> SimTime {
        SimTime::from_nanos(at.as_nanos().saturating_add_signed(self.shift)).max(self.world().now())
    }

    fn is_due(&self, limit: SimTime) -> bool {
        !self.runner.has_ended() && self.world().next_time().is_some_and(|next| next <= limit)
    }

    fn after_sync(&self) -> SimTime {
        let mean = self.runner.case().disk.sync.mean().unwrap_or(SEQUEL);
        self.world()
            .now()
            .saturating_add(Duration::from_nanos(mean.as_nanos().saturating_mul(SYNCS)))
    }

    /// Whether later events move if one comes at another time. Requests must stay within the time limit of a goal.
    const fn may_shift(&self) -> bool {
        self.way.is_elastic && (self.is_timed || self.goal_start.is_none())
    }

    /// Makes the saved time `at` correspond to the present one.
    fn shift_to_now(&mut self, at: Duration) {
        if self.may_shift() {
            self.shift = self.world().now().as_nanos().wrapping_sub(at.as_nanos()).cast_signed();
        }
    }

    /// Makes a saved event happen, or waits for it.
    fn follow(&mut self, entry: &Entry) {
        let item =
            if let Name::Item(place) = entry.name { self.numbered.remove(&place) } else { None };
        let is_next = item.as_ref().is_some_and(|item| item.behind().is_some());
        let has_come = is_next || self.wait_for(entry, self.limit(entry).min(self.horizon));
        if let Some(item) = item {
            self.carry_out(item);
            if self.awaited_item.is_some_and(|place| entry.name == Name::Item(place)) {
                self.shift_to_now(entry.at);
                self.goal_start = Some(self.world().now());
            }
        }
        if !has_come {
            if let Some(due) = self.due_time(&entry.name) {
                self.note_timer(&entry.name, entry.at, due);
            }
            self.has_all_events = false;
            self.differences += 1;
        } else if let Name::Arrival(label) = &entry.name
            && !self.network.labels[&self.network.addresses[label]].1
        {
            self.differences += 1;
        }
    }

    /// How long an event is awaited. No timer is fired early, because a protocol may take it as proof that time has passed.
    fn limit(&self, entry: &Entry) -> SimTime {
        let usual = self.shifted(entry.at);
        match entry.name {
            _ if !self.may_shift() => usual,
            // Without numbered items, nothing is missed by waiting for too long.
            _ if self.is_timed => self.horizon,
            Name::Timer(_) => self.due_time(&entry.name).unwrap_or(usual),
            Name::Sync(_) => usual.max(self.after_sync()),
            _ => usual.max(SimTime::ZERO.saturating_add(entry.at).min(self.after_sync())),
        }
    }

    /// When the timer with this name fires next, if it is set.
    fn due_time(&self, name: &Name) -> Option<SimTime> {
        let of_node = |node| {
            let timers = self.world().timers(node);
            timers.filter(move |(timer, _)| Name::of_timer(node, timer) == *name)
        };
        NodeId::all(self.world().node_count()).flat_map(of_node).filter_map(|(_, due)| due).min()
    }

    fn wait_for(&mut self, Entry { at, name }: &Entry, limit: SimTime) -> bool {
        let is_elastic = self.way.is_elastic;
        let is_in_time = |time: SimTime| is_elastic || time.since(SimTime::ZERO) == *at;
        if let Some(time) = self.early.remove(name).filter(|time| is_in_time(*time)) {
            self.differences += 1;
            self.note_timer(name, *at, time);
            return true;
        }
        while self.is_due(limit) {
            let (Some(next), now) = (self.step(), self.world().now()) else { continue };
            if next == *name && is_in_time(now) {
                self.shift_to_now(*at);
                self.note_timer(name, *at, now);
                return true;
            }
            self.early.insert(next, now);
        }
        false
    }

    fn note_timer(&mut self, name: &Name, saved: Duration, time: SimTime) {
        let now = time.since(SimTime::ZERO);
        if matches!(name, Name::Timer(_)) && now != saved {
            self.moved_timer.get_or_insert((saved, now));
        }
    }

    /// Carries out a numbered item now, unless its message was not sent.
    fn carry_out(&mut self, mut item: PlanItem) {
        for part in item.action.parts_mut() {
            let PartMut::Message(message) = part else { continue };
            let (label, limit) = (Label(*message), self.after_sync());
            while self.way.is_elastic
                && !self.network.addresses.contains_key(&label)
                && (self.way.delivers_new
                    || self.world().waiting_for_disk(message.from).next().is_some())
                && self.is_due(limit)
            {
                let name = self.step();
                self.early.extend(name.zip(Some(self.runner.world().now())));
            }
            let Some(address) = self.network.addresses.get(&label) else { return };
            *message = *address;
        }
        if self.runner.case().links.all().any(|link| link.order != Order::Free) {
            self.keep_order(&item.action);
        }
        if let Err(CaseError(why)) = self.add(item) {
            self.refusal.get_or_insert(why);
        }
    }

    fn act(&mut self, action: Action<Json>) {
        // These actions only steer. The run is valid without one that is refused.
        let _ = self.add(PlanItem::new(Trigger::Behind(0), action));
    }

    /// Makes `item` the next event.
    fn add(&mut self, mut item: PlanItem) -> Result<(), CaseError> {
        item.trigger = Trigger::Behind(self.world().events());
        if !self.runner.has_ended() {
            self.runner.add_item(item)?;
            self.step();
        }
        Ok(())
    }

    /// Makes the next event, and steers the messages that it sends. Returns its name, if the saved run can have it.
    fn step(&mut self) -> Option<Name> {
        if !self.runner.step() {
            return None;
        }
        self.exceeds_model |= self.is_beyond_model();
        let step = self.runner.world().last();
        let name = match Name::of(&step.event) {
            Name::Item(place) => self.places.get(place).copied().map(Name::Item),
            Name::Arrival(Label(address)) => {
                self.network.labels.get(&address).map(|it| Name::Arrival(it.0))
            }
            name => Some(name),
        };
        if self.awaited_item.is_some_and(|place| name == Some(Name::Item(place))) {
            self.goal_start = Some(step.time);
        }
        let now = step.time.since(SimTime::ZERO);
        let as_saved = Duration::from_nanos(now.as_nanos().saturating_sub_signed(self.shift));
        let exposure = Exposure::of(self.runner.world());
        let mut actions = vec![];
        for outcome in &step.outcomes {
            let Outcome::Sent { message, kind, payload, passage } = outcome else { continue };
            let saved =
                self.network.recognize((*message, kind.name, payload), as_saved, self.way.is_loose);
            let Some(drawn) = delays(*passage, step.time) else {
                self.sent.insert(*message, step.time);
                if self.way.delivers_new
                    && self.delivered_new < NEW_MESSAGES
                    && self.network.is_new(kind.name)
                    && self.may_arrive_next(*message)
                {
                    self.delivered_new += 1;
                    actions.push(Action::Deliver(*message));
                }
                continue;
            };
            if self.steers {
                actions.extend(self.network.steer(
                    self.runner.case(),
                    (*message, saved),
                    now,
                    &drawn,
                ));
            }
        }
        for action in actions {
            self.act(action);
        }
        if let Some(exposure) = exposure {
            self.expose(exposure);
        }
        name
    }
}

/// Takes the numbered items out of the plan. Returns them by their saved places, and the saved places of the items that remain.
fn take_numbered(case: &mut Case) -> (BTreeMap<usize, PlanItem>, Vec<usize>) {
    let is_episode = case.is_episode();
    let plan = std::mem::take(&mut case.plan);
    let mut numbered = BTreeMap::new();
    let mut places = vec![];
    for (place, mut item) in plan.items.iter().cloned().enumerate() {
        // In an episode, a fault or a request with a time must keep its place among the deliveries, even if these come later.
        let is_step =
            is_episode && matches!(item.trigger, Trigger::At(_)) && item.action != Action::Moment;
        if (is_numbered(&item) || is_step) && !is_needed_at_start(&item, &plan.items) {
            numbered.insert(place, item.clone());
            if item.behind().is_some() {
                continue;
            }
            // It keeps its trigger, and acts when its message is known.
            (item.name, item.action) = (None, Action::Moment);
        }
        places.push(place);
        case.plan.places.push(plan.address(place));
        case.plan.items.push(item);
    }
    (numbered, places)
}

/// Whether an item with a trigger of its own may refer to `item`, which then cannot be added later.
fn is_needed_at_start(item: &PlanItem, items: &[PlanItem]) -> bool {
    let Some(name) = &item.name else { return false };
    items.iter().filter(|other| other.behind().is_none()).any(|other| {
        matches!(&other.trigger, Trigger::After { item, .. } if item == name)
            || other.action.ended_item() == Some(name)
            || other.action.targets().any(|it| matches!(it, Target::Item(item) if item == name))
    })
}
