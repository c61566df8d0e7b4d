//! Finds the message that a fault has lost or delayed, so that the picture at that fault shows it.
//!
//! Two proposers compete, and the user delays a promise for ballot 1.n2. The latest step belongs to ballot 1.n1, but the picture
//! must stay with 1.n2, where the promise is.

use orrery_explain::events::MarkKind;
use orrery_explain::events::fault::FaultKind;
use orrery_explain::story_view::UnitView;
use orrery_sim::plan::MessageAddress;

use crate::state::model::Model;

/// The most events of the sender that are searched for the message. A message that is under way has left recently.
const MAX_SENDER_EVENTS: usize = 256;

/// A single message that a fault has lost or delayed.
#[derive(Clone, Copy)]
pub(super) struct ChangedMessage {
    pub address: MessageAddress,
    /// The event in which the message has left its sender.
    pub sent: u64,
}

impl ChangedMessage {
    /// The message that `event` changes, if that event is such a fault.
    pub(super) fn at(model: &Model, event: u64) -> Option<Self> {
        if !matches!(model.mark(event)?.kind, MarkKind::Fault(_)) {
            return None;
        }
        let (FaultKind::Drop(address) | FaultKind::Delay(address, _)) =
            model.session().fault(event)?.kind
        else {
            return None;
        };
        let mut earlier = event;
        for _ in 0..MAX_SENDER_EVENTS {
            earlier = model.index().on_node_before(address.from, earlier)?;
            if model.row(earlier)?.sent.iter().any(|sent| sent.message == address) {
                return Some(Self { address, sent: earlier });
            }
        }
        None
    }

    /// The index of the latest unit that the message concerns, among those that had begun when it was sent.
    pub(super) fn unit(self, model: &Model) -> Option<usize> {
        let walkthrough = model.walkthrough()?;
        let topic = walkthrough.topic(self.address, self.sent)?;
        let has_begun = |unit: &UnitView| unit.steps.first().is_some_and(|step| *step <= self.sent);
        walkthrough.units().iter().rposition(|unit| has_begun(unit) && topic.concerns(unit.key))
    }
}
