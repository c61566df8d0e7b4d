//! Carries out the plan and interventions.

pub(super) mod byzantine;
pub(super) mod clocks;
pub(super) mod connections;
pub(super) mod disks;
pub(super) mod flap;
pub(super) mod heal;
pub(super) mod links;
pub(super) mod machines;
pub(super) mod messages;
pub(super) mod nodes;
pub(super) mod overlaps;
pub(super) mod requests;
pub(super) mod responses;
pub(super) mod shapes;
pub(super) mod slow;
pub(super) mod targets;
pub(super) mod upgrades;

use crate::faults::ledger::{Family, Strikes};
use crate::faults::plan::{Action, Item, Trigger, Version};
use crate::network::LinkSet;
use crate::nodes::node::{Node, Protocol};
use crate::support::id::NodeId;
use crate::support::text::plural;
use crate::time::SimTime;
use crate::time::queue::QueueError;
use crate::world::step::{ActionOutcome, Event};

use crate::world::actions::nodes::spared;
use crate::world::plan_state::Urgent;
use crate::world::setup::{SetupError, check_item};
use crate::world::{QueuedEvent, World, tag};

impl<N: Node> World<N> {
    /// Carries out an intervention now. Returns false if there is no node for it to act on.
    ///
    /// # Errors
    /// If the queue overflows.
    pub fn intervene(
        &mut self,
        action: &Action<<N::Protocol as Protocol>::Operation>,
    ) -> Result<bool, QueueError> {
        if !self.finds_target(action) {
            return Ok(false);
        }
        self.begin_event(None);
        self.execute(None, action)?;

        // An intervention is an event, so the same work follows it as in `step`.
        self.check_triggers();
        if self.deferred_work_at <= self.step.number {
            self.run_deferred_work()?;
        }
        Ok(true)
    }

    /// Adds an item to the end of the plan of a running world. The run then continues as if the plan had contained the
    /// item from the start. Its trigger must be [`Trigger::Behind`] the last event or a later one.
    ///
    /// # Errors
    /// If it has another trigger, or names nodes, clients or items that do not exist.
    pub fn add_item(
        &mut self,
        item: Item<<N::Protocol as Protocol>::Operation>,
    ) -> Result<(), SetupError> {
        let now = self.step.number;
        let Some(event) = item.behind().filter(|event| now <= *event) else {
            return Err(SetupError::TooLate(now));
        };
        let items = self.plan.items();
        let names = items.iter().chain([&item]).filter_map(|item| item.name.as_deref()).collect();
        check_item(&item, &names, self.node_count(), self.client_setup.count)?;
        if let Some(family) = item.action.family() {
            self.ledger.tally_mut(family).planned += 1;
        }
        self.plan.add(item);
        self.deferred_work_at = self.deferred_work_at.min(event);

        // The deferred work of the last event has already run, without this item.
        if event == now {
            self.schedule_after_event();
        }
        Ok(())
    }

    /// The items of the plan. [`ActionOutcome::item`] is a place among them.
    #[doc(hidden)]
    pub fn items(&self) -> &[Item<<N::Protocol as Protocol>::Operation>] {
        self.plan.borrowed_items()
    }

    /// Whether the last event reports that a node has stopped itself.
    #[doc(hidden)]
    pub fn has_stopped_itself(&self) -> bool {
        // The crash of an upgrade is followed by its restart.
        let is_upgrade = matches!(self.urgent.front(), Some(Urgent::Upgrading(_)));
        matches!(self.step.event, Event::Action(ActionOutcome { word: "crash", item: None, .. }))
            && self.step.cause.is_some()
            && !is_upgrade
            && self.replay_log.is_none()
    }

    /// Schedules the items that happen directly after the last event, before everything else that waits and in the
    /// plan's order.
    pub(in crate::world) fn schedule_after_event(&mut self) {
        let event = self.step.number;
        let follows_event = |urgent: &Urgent| match urgent {
            Urgent::Item(index) => self.plan.follows_event(*index, event),
            Urgent::CrashedInside { .. }
            | Urgent::Stopped { .. }
            | Urgent::Upgrading(_)
            | Urgent::LostResponse(_)
            | Urgent::ConnectionNotice(_)
            | Urgent::CatchUp(_)
            | Urgent::Replay => false,
        };

        // `add_item` can call this again after the same event. The items that are already scheduled stay in
        // front.
        let mut at = self.urgent.iter().take_while(|urgent| follows_event(urgent)).count();
        while let Some(index) = self.plan.take_item_after(event) {
            self.urgent.insert(at, Urgent::Item(index));
            at += 1;
        }
    }

    /// Executes an item of the plan, or reports a crash, as the current event.
    pub(in crate::world) fn run_urgent(&mut self, urgent: Urgent) -> Result<(), QueueError> {
        match urgent {
            Urgent::CrashedInside { item, node, after, event } => {
                let detail = format!("inside event {event}, after {after} effects");
                let outcome = ActionOutcome { item, detail, ..outcome("crash", Some(node)) };
                self.count_fault(Some(Family::Crash), &outcome);
                self.announce_crash(node)?;
                self.finish_action(item, outcome)
            }
            Urgent::Item(index) => {
                let items = self.plan.items();
                let item = &items[index];
                if !self.execute(Some(index), &item.action)? {
                    // No node has the role yet, so the item waits. This event records only that.
                    let deadline = item.within.map_or(SimTime::MAX, |within| self.after(within));
                    self.plan.waiting.push((index, deadline));
                    let word = item.action.word();
                    let item = Some(index);
                    let detail = String::from("waits: nobody to act on");
                    self.record_action(ActionOutcome {
                        item,
                        detail,
                        changed: false,
                        ..outcome(word, None)
                    });
                }
                Ok(())
            }
            Urgent::Stopped { node, event, error } => {
                let detail = match error {
                    Some(error) => format!("stops itself: a sync failed ({error})"),
                    None => format!("stops itself inside event {event}"),
                };
                self.step.cause = Some(event);
                self.record_action(ActionOutcome { detail, ..outcome("crash", Some(node)) });
                self.schedule_own_restart(node)?;
                self.announce_crash(node)
            }
            Urgent::Upgrading(next) => self.continue_upgrade(next),
            Urgent::LostResponse(lost) => self.report_lost_response(lost),
            // `next_urgent` handles these itself.
            Urgent::CatchUp(_) | Urgent::ConnectionNotice(_) | Urgent::Replay => Ok(()),
        }
    }

    /// Executes an action and records it. Returns false if there is no node to act on.
    #[expect(clippy::too_many_lines, reason = "it has an arm for each kind of action")]
    fn execute(
        &mut self,
        item: Option<usize>,
        action: &Action<<N::Protocol as Protocol>::Operation>,
    ) -> Result<bool, QueueError> {
        if let Some(spared) = self.spared_by_group(item, action) {
            return self.count_and_finish(item, None, Some(spared));
        }
        if let Some(outlasted) = self.outlasted_end(item, action) {
            return self.count_and_finish(item, action.family(), Some(outlasted));
        }
        let outcome = match action {
            Action::Crash { node, .. } => {
                self.resolve(node).map(|id| self.do_crash(item, id)).transpose()?
            }
            // A restart records itself, because its event must precede the effects of `on_start`.
            Action::Restart(node) => {
                let Some(id) = self.resolve_down(node) else { return Ok(false) };
                self.do_restart(item, id)?;
                return Ok(true);
            }
            Action::Pause(node) => self.resolve_for(item, node).map(|id| self.do_pause(item, id)),
            Action::Resume(node) => self.resolve(node).map(|id| self.do_resume(id)).transpose()?,
            Action::Cut(cut) => self.do_cut(item, cut),
            Action::Heal(name) => Some(self.do_heal(name.as_deref())?),
            Action::Hold(filter) => self.do_hold(item, filter),
            Action::Release(name) => Some(self.do_release(name.as_deref())?),
            Action::Drop(message) => Some(self.do_drop(*message)),
            Action::Duplicate(message) => Some(self.do_duplicate(item, *message)?),
            Action::Deliver(message) => Some(self.do_deliver(item, *message)?),
            Action::Wipe(node) => match self.resolve(node) {
                Some(id) if self.must_spare(item, id) => Some(spared("wipe", id)),
                Some(id) => Some(self.do_wipe(id)?),
                None => None,
            },
            Action::Slow { node, service } => {
                self.resolve(node).map(|id| self.do_slow(id, service)).transpose()?
            }
            Action::Byzantine { node, behaviour } => {
                self.resolve(node).map(|id| self.do_byzantine(id, *behaviour))
            }
            Action::Flap(flapping) => self.do_flap(item, flapping)?,
            Action::Clog(cut) => self.do_clog(item, cut),
            Action::Disconnect(cut) => self.do_disconnect(item, cut)?,
            Action::Disturb(disturbance) => self.do_disturb(item, disturbance),
            Action::Calm => Some(self.do_calm()?),
            Action::Moment => Some(self.do_moment(item)),
            Action::Delay { message, by } => Some(self.do_delay(*message, *by)?),
            Action::ClockJump { node, by } => {
                self.resolve_for(item, node).map(|id| self.do_clock_jump(id, *by)).transpose()?
            }
            // A disk fault counts itself, because one beyond its budget is not applied.
            Action::Disk { node, fault } => {
                let Some(id) = self.resolve(node) else { return Ok(false) };
                self.do_disk(item, id, *fault)?;
                return Ok(true);
            }
            Action::Reseed(seed) => Some(self.do_reseed(*seed)),
            Action::Buggify { site, share } => Some(self.do_buggify(item, site, *share)),
            Action::Fire { node, timer } => {
                self.resolve(node).map(|id| self.do_fire(item, id, timer)).transpose()?
            }
            Action::Request { client, operation, to } => {
                let to = match to {
                    None => None,
                    Some(target) => match self.resolve(target) {
                        Some(id) => Some(id),
                        None => return Ok(false),
                    },
                };
                self.request(item, *client, operation.clone(), to)?;
                Some(ActionOutcome { client: Some(*client), ..outcome("request", to) })
            }
            Action::ClockRate { node, ppb } => match self.resolve_for(item, node) {
                Some(id) => {
                    let ppb = self.next_rate(item, node, *ppb);
                    Some(self.do_clock_rate(id, ppb)?)
                }
                None => None,
            },
            Action::Upgrade(node) => {
                self.resolve(node).map(|id| self.do_install(item, id, Version::New))
            }
            Action::Rollback(node) => {
                self.resolve(node).map(|id| self.do_install(item, id, Version::Old))
            }
            Action::Terminate(node) => {
                self.resolve(node).map(|id| self.do_terminate(item, id)).transpose()?
            }
            Action::LoseResponse { client, away } => {
                self.await_response(item, *client, *away);
                return Ok(true);
            }
        };
        self.count_and_finish(item, action.family(), outcome)
    }

    /// Counts and records the outcome of an action. Returns false if it has none, because it found no node.
    fn count_and_finish(
        &mut self,
        item: Option<usize>,
        family: Option<Family>,
        outcome: Option<ActionOutcome>,
    ) -> Result<bool, QueueError> {
        let Some(outcome) = outcome else { return Ok(false) };
        let outcome = ActionOutcome { item, ..outcome };
        self.count_fault(family, &outcome);
        self.finish_action(item, outcome)?;
        Ok(true)
    }

    fn do_moment(&mut self, item: Option<usize>) -> ActionOutcome {
        let items = self.plan.items();
        let event = item.and_then(|index| match &items[index].trigger {
            Trigger::When(predicate) => predicate.event.as_ref(),
            Trigger::At(_) | Trigger::After { .. } | Trigger::Behind(_) => None,
        });
        let node = item.and_then(|index| self.plan.take_match(index));
        ActionOutcome {
            detail: event.map(ToString::to_string).unwrap_or_default(),
            ..outcome("moment", node)
        }
    }

    /// Records an action of the plan or an intervention.
    pub(in crate::world) fn finish_action(
        &mut self,
        item: Option<usize>,
        outcome: ActionOutcome,
    ) -> Result<(), QueueError> {
        self.track_open_faults(item, &outcome);
        if let Some(index) = item {
            return self.finish_item(index, outcome.node, outcome);
        }
        self.record_action(outcome);
        Ok(())
    }

    /// Counts an action in the ledger.
    pub(in crate::world) fn count_fault(
        &mut self,
        family: Option<Family>,
        outcome: &ActionOutcome,
    ) {
        let Some(family) = family else { return };
        let tally = self.ledger.tally_mut(family);

        // Items were counted as planned when they entered the plan. An intervention was not.
        tally.planned += u64::from(outcome.item.is_none());

        // Some families count later, when they first affect something or for each message.
        let strikes = family.traits().strikes;
        tally.applied += u64::from(strikes != Strikes::EachTime);
        tally.effective += u64::from(strikes == Strikes::AtOnce && outcome.changed);
    }

    /// Records that an item was carried out, and schedules the items that follow it after a delay.
    pub(in crate::world) fn finish_item(
        &mut self,
        index: usize,
        node: Option<NodeId>,
        outcome: ActionOutcome,
    ) -> Result<(), QueueError> {
        self.plan.finish(index, node);
        self.record_action(outcome);
        let items = self.plan.items();
        let Some(name) = &items[index].name else { return Ok(()) };
        for follower in self.plan.followers_of(name) {
            if let Trigger::After { delay, .. } = &items[follower].trigger {
                let at = self.after(*delay);
                self.schedule(at, QueuedEvent::Item(follower))?;
            }
        }
        Ok(())
    }

    /// Makes an action the current event. Its `detail` stays out of the digest.
    pub(in crate::world) fn record_action(&mut self, outcome: ActionOutcome) {
        let node = outcome.node.unwrap_or(NodeId(0));
        self.digest_event(
            tag::ACTION | u64::from(outcome.changed) << 4,
            node,
            &(outcome.word, &outcome.pairs, outcome.message),
        );
        self.step.event = Event::Action(outcome);
    }

    /// Schedules the waiting items that have found a node to act on.
    pub(in crate::world) fn retry_waiting(&mut self) {
        if self.plan.waiting.is_empty() {
            return;
        }
        let now = self.now;
        let items = self.plan.items();
        let waiting = std::mem::take(&mut self.plan.waiting);
        for (index, until) in waiting {
            if until < now {
                continue;
            }
            if self.finds_target(&items[index].action) {
                self.interrupt(Urgent::Item(index));
            } else {
                self.plan.waiting.push((index, until));
            }
        }
    }
}

/// An outcome that changed something and concerns only `node`. Callers set the other fields.
pub(in crate::world) const fn outcome(word: &'static str, node: Option<NodeId>) -> ActionOutcome {
    ActionOutcome {
        item: None,
        word,
        node,
        client: None,
        pairs: LinkSet::new(),
        message: None,
        detail: String::new(),
        changed: true,
    }
}

fn events_waited(count: usize) -> String {
    plural(count, "event") + " waited"
}
