//! Words the *remarks* of a row. They stand in brackets, and say what the node itself cannot know: what a crash or the network has
//! lost, that the input is late or a duplicate, and how many events like this one have no row.

use orrery_sim::context::Effect;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::journal::Change as Write;
use orrery_sim::text::plural;
use orrery_sim::{Labelled, NodeId};

use super::input::name_of_message;
use super::lists::{listed, with_receivers};
use super::{MAX_WIDTH, Writer, row_number};
use crate::events::messages::Fate;
use crate::trace::entry::Part;
use crate::trace::event::{Event, Sent};
use crate::trace::rounds::Round;
use crate::trace::value::shortened;
use crate::trace::{table, traced};

/// After more shown events than this, a reader has forgotten which one sent a message.
const MAX_REMEMBERED_EVENTS: usize = 10;

impl Writer<'_> {
    pub(super) fn remarks(&self, event: &Event, rounds: &[Round<'_>]) -> Vec<Part> {
        let mut texts = Vec::from_iter(self.lost_in_crash(event));
        for way in &self.selection.ways {
            if let Some(word) = way.carriers.get(&event.number) {
                texts.push(format!("has {} of {}", shortened(word), way.operation));
            }
        }
        texts.extend(event.rare_paths.iter().map(|site| format!("rare path `{site}`")));
        texts.extend(self.further_attempts(event));
        if let Some(first) = event.duplicate_of {
            texts.push(format!("duplicate of #{}", row_number(rounds, first)));
        } else if let Some(sender) = self.late_since(event) {
            texts.push(format!("sent in #{}", row_number(rounds, sender)));
        }
        texts.extend(self.lost_messages(event, "lost", |fate| *fate != Fate::NoLink));
        texts.extend(self.lost_messages(event, "no link", |fate| *fate == Fate::NoLink));

        let mut remarks: Vec<Part> =
            texts.iter().map(|text| Part::new(&format!("[{text}]"))).collect();
        // The events of traced programs all look alike, so their number would say nothing.
        let repetitions = self.selection.repetitions(event);
        // A sync in the row of its request has no count of its own.
        let has_own_row = self.trace.request_of_sync(event).is_none();
        if repetitions > 1 && !self.kind.is_traced && has_own_row {
            remarks.push(Part::new(&format!("[{repetitions} more like it]")).optional_if(true));
        }
        remarks
    }

    /// `180 more attempts until 3.990s`, if this attempt of a request stands for others.
    fn further_attempts(&self, event: &Event) -> Option<String> {
        let retries = self.selection.retries.get(&event.number)?;
        let until = table::time(self.trace.event(*retries.last()?).time);
        Some(format!("{} until {until}", plural(retries.len(), "more attempt")))
    }

    /// `lost in the crash: write Voted n2; send n2 Granted`.
    fn lost_in_crash(&self, event: &Event) -> Option<String> {
        let effects = event.losses.iter().map(|(_, effect)| effect);
        let mut losses = vec![];
        if self.kind.is_traced {
            losses = self.describe_calls(effects.clone().filter_map(|effect| match effect {
                Effect::Write(write) => Some(write),
                _ => None,
            }));
        }
        losses.extend(effects.filter_map(|effect| self.describe_loss(effect)));
        if losses.is_empty() {
            return None;
        }
        // Any file of a program can be the cause, so none is left out.
        let list =
            if self.kind.is_traced { losses.join("; ") } else { listed(&losses, "; ", MAX_WIDTH) };
        Some(format!("lost in the crash: {list}"))
    }

    /// The words for a lost effect. `None` if it would not have outlived its node anyway, or is told as a call of a program.
    fn describe_loss(&self, effect: &Effect<AnyProtocol>) -> Option<String> {
        match effect {
            Effect::Write(Write::Checkpoint(_)) => Some(String::from("checkpoint")),
            Effect::Write(Write::Append(_)) if self.kind.is_traced => None,
            Effect::Sync { .. } => Some(String::from("sync")),
            Effect::Write(_) | Effect::Send { .. } | Effect::Complete { .. } => {
                Some(self.words.effect(effect).to_string())
            }
            Effect::SetTimer { .. }
            | Effect::CancelTimer { .. }
            | Effect::Note(_)
            | Effect::Stop => None,
        }
    }

    /// `lost: Vote to n2 n3`, for the lost messages with a wanted fate.
    fn lost_messages(
        &self,
        event: &Event,
        reason: &str,
        is_wanted: fn(&Fate) -> bool,
    ) -> Option<String> {
        let name = |sent: &Sent| match sent.message.kind {
            // All datagrams have one kind, so only their bytes tell them apart.
            traced::DATAGRAM => self.label(Labelled::Message(&sent.payload), MAX_WIDTH),
            kind => name_of_message(kind).into(),
        };
        let lost =
            self.messages(event).filter(|sent| self.is_lost(sent) && is_wanted(&sent.message.fate));
        let texts = with_receivers(lost.map(|sent| (name(sent), sent.message.address.to)));
        if texts.is_empty() {
            return None;
        }
        Some(format!("{reason}: {}", listed(&texts, ", ", MAX_WIDTH / 2)))
    }

    /// Whether the row of a message's sender says that the message is lost. A message that a fault drops has the row of that fault.
    /// An episode loses most messages, and says so once in its heading.
    pub(super) const fn is_lost(&self, sent: &Sent) -> bool {
        sent.message.fate.is_loss() && !sent.message.is_dropped && !self.kind.is_episode
    }

    /// The event that sent the input of `event`, if that input is late. A message that waited for a sync counts as sent by the
    /// event that asked for the sync, since the two share a row.
    pub(in crate::trace) fn late_since(&self, event: &Event) -> Option<u64> {
        let sender = event.sender?;
        if !self.is_late(event, sender) {
            return None;
        }
        Some(self.trace.request_of_sync(self.trace.event(sender)).unwrap_or(sender))
    }

    /// Whether a reader would take the input of `event` for newer than it is. It was sent in the event `sender`.
    fn is_late(&self, event: &Event, sender: u64) -> bool {
        let (Some(from), Some(to)) = (event.peer(), event.node) else { return event.is_overtaken };
        // The connections of traced programs overtake each other all the time.
        let is_overtaken = event.is_overtaken && !self.kind.is_traced;
        let is_forgotten = self.kind.is_episode
            && self.selection.shown.range(sender..event.number).count() > MAX_REMEMBERED_EVENTS;
        // In an episode, every message is held until the plan delivers it.
        let was_held = event.was_held && !self.kind.is_episode;
        is_overtaken
            || was_held
            || is_forgotten
            || self.has_moved_on(from, sender, event.number)
            || self.has_moved_on(to, sender, event.number)
            || self.seems_later_reply(event, sender)
    }

    /// Whether a node has restarted while a message was in flight, or in an episode has begun another epoch.
    fn has_moved_on(&self, node: NodeId, sent: u64, arrived: u64) -> bool {
        let mut meanwhile =
            self.trace.handled_before(node, arrived).take_while(|event| event.number > sent);
        meanwhile.any(|event| event.is_fault() || self.kind.is_episode && event.epochs.is_some())
    }

    /// Whether the last event would be read as the reply to a message that arrived only after it was sent.
    ///
    /// n2 replies to the first `Read` in #5, gets a second `Read` in #8, and its first reply arrives in #9. The rows #8 and #9 would
    /// look like a request and its reply.
    fn seems_later_reply(&self, event: &Event, sender: u64) -> bool {
        if event.number != self.trace.last() {
            return false;
        }
        let goes_other_way =
            |other: &Event| other.node == event.peer() && other.peer() == event.node;
        let meanwhile = self.trace.events_of(self.selection.shown.range(sender..event.number));
        meanwhile.into_iter().any(|other| other.number > sender && goes_other_way(other))
    }
}
