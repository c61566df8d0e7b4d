//! The user as the network: in free play, the story view lists the messages and timers, and one press makes one happen.

use orrery_harness::MarkKind;
use orrery_harness::session::RowKind;
use orrery_sim::plan::{Action as Intervention, MessageAddress, Target};
use orrery_sim::{Duration, NodeId, SimTime};
use serde_json::Value as Json;

use super::model::Model;
use crate::ui::input::action::Action;

/// The actions of the arrow keys in the list. [`Action`] is released, and cannot grow.
pub(in crate::ui) const UP: Action = Action::Type('↑');
pub(in crate::ui) const DOWN: Action = Action::Type('↓');

/// The events that are searched for the end of a sync, and the most syncs and delays of one press.
const AHEAD: u64 = 64;
/// How long after a sync a message arrives that would have overtaken it.
const MARGIN: Duration = Duration::from_millis(10);

/// Something that can happen next.
pub(in crate::ui) enum Offer<'a> {
    Message(MessageAddress, &'a str),
    Timer(Timer<'a>),
}

/// A timer that an intervention can fire.
pub(in crate::ui) struct Timer<'a> {
    pub node: NodeId,
    pub label: &'a str,
    pub due: Option<SimTime>,
    kind: &'static str,
}

impl Timer<'_> {
    pub(in crate::ui) fn fire(&self) -> Intervention<Json> {
        Intervention::Fire { node: Target::Node(self.node), timer: self.kind.into() }
    }
}

impl Model {
    /// Whether the list is on the screen.
    pub(in crate::ui) fn has_offers(&self) -> bool {
        self.is_projecting()
            && self.is_free_play()
            && self.index().violation() != Some(self.cursor())
    }

    /// The first timer of each kind on each node. An intervention names a kind, so it cannot reach the others.
    pub(in crate::ui) fn timers(&self) -> Vec<Timer<'_>> {
        let mut timers = vec![];
        for node in &self.session().view().nodes {
            let kinds = self.session().timer_kinds(node.id);
            for (place, ((label, due), kind)) in node.timers.iter().zip(kinds).enumerate() {
                if !kinds[..place].contains(kind) {
                    timers.push(Timer { node: node.id, label, due: *due, kind });
                }
            }
        }
        timers
    }

    /// The messages that can arrive and then the timers, each in the order in which they are due. The list numbers them from 1.
    pub(in crate::ui) fn offers(&self) -> Vec<Offer<'_>> {
        let view = self.session().view();
        let can_arrive = |message: MessageAddress| {
            view.closed.binary_search(&(message.from, message.to)).is_err()
                && view.nodes.get(message.to.index()).is_some_and(|node| node.is_up)
        };
        let flights = view.in_flight.iter().chain(&view.kept_back);
        let flights = flights.filter(|flight| can_arrive(flight.message));
        let messages = flights.map(|flight| Offer::Message(flight.message, &flight.payload));
        let mut timers = self.timers();
        timers.sort_by_key(|timer| timer.due.unwrap_or(SimTime::MAX));
        messages.chain(timers.into_iter().map(Offer::Timer)).collect()
    }

    /// Executes an action of the list. Returns whether it is one.
    pub(super) fn in_offers(&mut self, action: &Action) -> bool {
        let chosen = self.drawing.offer;
        let lines = self.offers().len() + 1;
        match action {
            _ if *action == DOWN => self.drawing.offer = (chosen + 1) % lines,
            _ if *action == UP => self.drawing.offer = (chosen + lines - 1) % lines,
            Action::Accept => self.take_offer(chosen, false),
            Action::Hide => self.take_offer(chosen, true),
            Action::Type(digit @ '1'..='9') => {
                self.take_offer(*digit as usize - '0' as usize, false);
            }
            _ => return false,
        }
        self.play.is_on = false;
        true
    }

    fn take_offer(&mut self, number: usize, is_lost: bool) {
        let offers = self.offers();
        let action = match (number.checked_sub(1).and_then(|place| offers.get(place)), is_lost) {
            (Some(Offer::Message(message, _)), true) => Intervention::Drop(*message),
            (Some(Offer::Message(message, _)), false) => Intervention::Deliver(*message),
            (Some(Offer::Timer(timer)), false) => timer.fire(),
            (_, true) => return self.say("x loses a message: choose one with Up and Down"),
            (None, false) => return self.say(format!("the list has no line {number}")),
        };
        let was_in_list = self.drawing.offer > 0;
        let moment = self.moment();
        if let Err(problem) = self.try_intervene(&action) {
            return self.problem(problem);
        }
        if !is_lost && !self.session().had_no_effect() {
            // The arrival or the timeout is an event of its own.
            self.make(1);
            self.go(self.cursor() + 1);
            self.complete_syncs();
        }
        self.mark_since(moment);
        let has_message = matches!(self.offers().first(), Some(Offer::Message(..)));
        self.drawing.offer = usize::from(was_in_list && has_message);
    }

    /// Goes on until the disks have answered. That takes time, so the messages that would arrive meanwhile are delayed.
    /// The delays join the current branch, and one `u` undoes the whole press.
    pub(super) fn complete_syncs(&mut self) {
        for _ in 0..AHEAD {
            let here = self.cursor();
            self.make((here + AHEAD).saturating_sub(self.last()));
            let sync = (here + 1..=here + AHEAD).find_map(|event| {
                let mark = self.mark(event)?;
                let is_pending = mark.kind == MarkKind::Synced && mark.cause() <= Some(here);
                is_pending.then_some((event, mark.time))
            });
            let Some((sync, end)) = sync else { return };
            let arrival = (here + 1..sync).filter_map(|event| self.row(event)).find_map(|row| {
                let RowKind::Arrive { message, .. } = row.kind else { return None };
                Some((
                    row.number,
                    Intervention::Delay { message, by: end.since(row.time) + MARGIN },
                ))
            });
            let Some((event, delay)) = arrival else {
                self.go(sync);
                continue;
            };
            self.go(event - 1);
            match self.session().fork(&delay) {
                Ok(fork) if !fork.had_no_effect() => {
                    self.branches.replace(fork);
                    self.show_other();
                }
                _ => self.go(event),
            }
        }
    }
}
