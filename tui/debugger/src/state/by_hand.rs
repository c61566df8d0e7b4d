//! The user as the network: applies a verb to the selected message, timer or node.

use orrery_explain::events::{MarkKind, RowKind};
use orrery_sim::Duration;
use orrery_sim::plan::{Action as Intervention, Cut, Item, MessageAddress, Target};
use orrery_sim::text::plural;
use serde_json::Value as Json;

use super::model::Model;
use super::selection::{Offer, OfferedMessage, Selection};
use super::verbs::Verb;
use crate::menus::interventions::LATER;

/// The events that are searched for the end of a sync, and the most syncs and delays of one press.
const AHEAD: u64 = 64;
/// How long after a sync a message arrives that would have overtaken it.
const MARGIN: Duration = Duration::from_millis(10);

impl Model {
    /// Applies a verb of [`Verb::of`] to the selection. If nothing fitting is selected, asks the user to choose.
    pub(super) fn apply_verb(&mut self, verb: Verb) {
        let selected = self.selected_offer().filter(|offer| offer.verbs().contains(&verb));
        let Some(offer) = selected else {
            self.ask_for_object(verb);
            // Reading changes nothing, so it needs no second key.
            if verb == Verb::Read {
                self.read_selection();
            }
            return;
        };
        if verb == Verb::Read {
            if self.reading.take().is_none() {
                self.read_selection();
            }
            return;
        }
        if let Some(objection) = self.objection(verb, &offer) {
            return self.say(objection);
        }
        let selection = offer.selection();
        match (offer, verb) {
            (Offer::Message(message), Verb::Lose) => {
                self.change_message(&message, &Intervention::Drop(message.address));
            }
            (Offer::Message(message), _) => {
                let delay = Intervention::Delay { message: message.address, by: LATER };
                self.change_message(&message, &delay);
            }
            (Offer::Node(node), _) => {
                let cut = Intervention::Cut(Cut::Isolate(Target::Node(node.id)));
                self.intervene(&cut);
            }
            (Offer::Timer(_), _) => {}
        }
        if verb == Verb::Lose && self.is_time_stopped() {
            self.select_first_pending_message();
        } else {
            self.select(Some(selection));
        }
    }

    /// Selects something for `verb`: the message that has just arrived, the node of the event, or else the first fitting offer.
    fn ask_for_object(&mut self, verb: Verb) {
        let of_event = match self.here().as_deref().map(|row| &row.kind) {
            Some(RowKind::Arrive { message, .. }) if !self.is_pinned => {
                Selection::Message(*message)
            }
            _ => Selection::Node(self.target()),
        };
        let mut fitting = vec![];
        for offer in self.offers() {
            if offer.verbs().contains(&verb) && self.objection(verb, &offer).is_none() {
                fitting.push(offer.selection());
            }
        }
        match Some(of_event)
            .filter(|selection| fitting.contains(selection))
            .or(fitting.first().copied())
        {
            Some(selection) => self.select(Some(selection)),
            None => self.say(format!("the picture has nothing to {}: Enter goes on", verb.word())),
        }
    }

    /// Loses or delays a message. If the message has arrived, the new run differs from just before that arrival.
    fn change_message(&mut self, message: &OfferedMessage, change: &Intervention<Json>) {
        let moment = self.moment();
        let origin = self.cursor();
        let parent = self.branches.here().id();
        let outcome = self.go_to_flight(message).and_then(|()| {
            let later = self.changes_since_cursor(origin);
            self.try_intervene(change)?;
            Ok(later)
        });
        match outcome {
            Ok(later) => self.repeat_changes(&later),
            Err(problem) => {
                self.go(origin);
                return self.problem(problem);
            }
        }
        self.mark_since(moment);
        // `u` must lead back to the picture in which the user has selected the message.
        if let Some(branch) = self.branches.get_mut(parent)
            && let Err(error) = branch.session.seek(origin)
        {
            self.problem(error.to_string());
        }
    }

    /// Goes to the last event up to the cursor after which the network has the message.
    ///
    /// A vote that leaves in event 9 and is handled in event 12 is in flight after event 11. If the vote has waited in the inbox
    /// of a paused node since event 10, it is in flight only after event 9.
    fn go_to_flight(&mut self, message: &OfferedMessage) -> Result<(), String> {
        if self.is_in_network(message.address) {
            return Ok(());
        }
        if let Some(drawn) = &message.drawn {
            for event in [drawn.ended.saturating_sub(1), drawn.sent] {
                self.go(event);
                if self.is_in_network(message.address) {
                    return Ok(());
                }
            }
        }
        Err(String::from("the run does not go back to when this message was under way"))
    }

    fn is_in_network(&self, address: MessageAddress) -> bool {
        self.content_in_network(address).is_some()
    }

    /// The user's changes after the cursor, up to the event `last`. A fork at the cursor does not have them.
    fn changes_since_cursor(&self, last: u64) -> Vec<Intervention<Json>> {
        let span = self.cursor()..last;
        let is_within =
            |item: &&Item<Json>| item.behind().is_some_and(|event| span.contains(&event));
        let items = self.session().case().into_iter().flat_map(|case| &case.interventions);
        items.filter(is_within).map(|item| item.action.clone()).collect()
    }

    /// Repeats the losses and delays among `changes` in the current run, and says how many other changes are gone.
    ///
    /// The user loses the second vote of an election, and then the first. The second vote is under way when the first is lost, so it
    /// stays lost. A crash after both votes has no moment in the new run.
    fn repeat_changes(&mut self, changes: &[Intervention<Json>]) {
        let status = self.status.take();
        let mut gone = 0;
        for change in changes {
            let is_repeatable = match change {
                Intervention::Drop(message) | Intervention::Delay { message, .. } => {
                    self.is_in_network(*message)
                }
                _ => false,
            };
            if is_repeatable && let Ok(fork) = self.session().fork(change) {
                self.branches.replace(fork);
                self.show_other();
            } else {
                gone += 1;
            }
        }
        self.status = status;
        if gone > 0 {
            self.say(format!("this replaces {}: u undoes it", plural(gone, "later change")));
        }
    }

    /// Delivers the pending message, or fires the timer, that has this number in the list.
    pub(super) fn make_happen_by_number(&mut self, number: usize) {
        let selection = self.pending_offers().get(number - 1).map(Offer::selection);
        match selection {
            Some(selection) => self.make_happen(selection),
            None => self.say(format!("the list has no line {number}")),
        }
    }

    /// Delivers a pending message, or fires a timer.
    pub(super) fn make_happen(&mut self, selection: Selection) {
        let had_selection = self.selection().is_some();
        let offer = self.pending_offers().into_iter().find(|offer| offer.selection() == selection);
        let intervention = match offer {
            Some(Offer::Message(message)) => Intervention::Deliver(message.address),
            Some(Offer::Timer(timer)) => timer.fire(),
            Some(Offer::Node(_)) | None => return,
        };
        let moment = self.moment();
        if let Err(problem) = self.try_intervene(&intervention) {
            return self.problem(problem);
        }
        if !self.session().had_no_effect() {
            // The arrival or the timeout is an event of its own.
            self.make(1);
            self.go(self.cursor() + 1);
            self.complete_syncs();
        }
        self.mark_since(moment);
        if had_selection {
            self.select_first_pending_message();
        }
    }

    /// The user who is the network goes on with the next message.
    fn select_first_pending_message(&mut self) {
        let first = self.pending_offers().first().map(Offer::selection);
        self.select(first.filter(|selection| matches!(selection, Selection::Message(_))));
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
