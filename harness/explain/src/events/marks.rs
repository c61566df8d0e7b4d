//! A compact record of every event, which is kept for the whole run and used for navigation.

use std::num::NonZeroU64;

use orrery_sim::plan::{ActionKind, NodeChange, Traits};
use orrery_sim::{NodeId, SimTime};

use crate::events::row::{Row, RowKind};
use orrery_sim::step::Arrival;

/// One event in 32 bytes. Its text is in its [`Row`], which is created on demand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    /// When.
    pub time: SimTime,
    cause: Option<NonZeroU64>,
    /// The node where it happened.
    pub node: Option<NodeId>,
    /// What happened.
    pub kind: MarkKind,
    signs: u8,
}

/// The kind of event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkKind {
    /// A node started for the first time.
    Start,
    /// A message arrived.
    Arrive(Arrival),
    /// A timer came due.
    Timer,
    /// The disk answered.
    Synced,
    /// A client invoked or retried an operation.
    Ask,
    /// A client gave up.
    GiveUp,
    /// The plan or an intervention did something.
    Fault(FaultWord),
    /// A node's code panicked.
    Panic,
}

/// How much news an event brings.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum News {
    /// It repeats an earlier one, or is a sync.
    Routine,
    /// It is none of the others.
    Ordinary,
    /// Its node reports a note.
    Note,
    /// An operation of a client ends.
    EndOfOperation,
}

/// The word of an action, such as `crash`, in one byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultWord(u8);

/// Words for events that are drawn as faults but have no [`ActionKind`]. They are numbered after the actions. The last one
/// stands for unknown words.
const OTHERS: [&str; 5] = ["sync", "refused", "connected", "disconnected", ""];

impl FaultWord {
    /// The fault with this word.
    pub fn of(word: &str) -> Self {
        let actions = ActionKind::ALL.iter().map(|kind| kind.word());
        let place = actions.chain(OTHERS).position(|known| known == word);
        Self(place.unwrap_or(ActionKind::ALL.len() + OTHERS.len() - 1) as u8)
    }

    /// Its kind of action, if it is one.
    pub fn kind(self) -> Option<ActionKind> {
        ActionKind::ALL.get(usize::from(self.0)).copied()
    }

    /// Its word; empty if it is unknown.
    pub const fn word(self) -> &'static str {
        let place = self.0 as usize;
        if place < ActionKind::ALL.len() {
            ActionKind::ALL[place].word()
        } else {
            OTHERS[place - ActionKind::ALL.len()]
        }
    }

    /// The properties of its kind of action.
    pub fn traits(self) -> Traits {
        self.kind().map_or(Traits::USUAL, ActionKind::traits)
    }

    /// How it changes the state of its node.
    pub fn change(self) -> NodeChange {
        self.traits().node
    }
}

/// The words of the roles that other nodes follow.
const LEADING_ROLES: [&str; 6] =
    ["leader", "primary", "master", "coordinator", "sequencer", "head"];

/// Whether a role is one that other nodes follow.
pub fn leads(role: &str) -> bool {
    leading_place(role).is_some()
}

/// The place of a role in [`LEADING_ROLES`].
fn leading_place(role: &str) -> Option<usize> {
    let role = role.to_lowercase();
    LEADING_ROLES.iter().position(|word| role.contains(word))
}

const NEW_ROLE: u8 = 1;
const NARRATED: u8 = 2;
const VIOLATED: u8 = 4;
const LOSES: u8 = 8;
const LEADS: u8 = 16;
/// The bits from this one on have the place of a new leading role.
const PLACE_SHIFT: u8 = 5;

impl Mark {
    /// The mark of an event that has a row.
    pub fn of(row: &Row) -> Self {
        let kind = match &row.kind {
            RowKind::Start => MarkKind::Start,
            RowKind::Arrive { fate, .. } => MarkKind::Arrive(*fate),
            RowKind::Timer => MarkKind::Timer,
            RowKind::Synced => MarkKind::Synced,
            RowKind::Ask { .. } => MarkKind::Ask,
            RowKind::GiveUp { .. } => MarkKind::GiveUp,
            RowKind::Fault { word, .. } => MarkKind::Fault(FaultWord::of(word)),
            RowKind::Panic => MarkKind::Panic,
        };
        let mark = Self::new(row.time, row.cause, row.node, kind);
        mark.with_new_role(row.new_role.as_deref())
            .with_narration(!row.narration.is_empty())
            .with_violation(row.violation.is_some())
            .with_loss(row.sent.iter().any(|sent| sent.is_lost))
    }

    /// A mark without a new role, narration, violation or lost message.
    pub fn new(time: SimTime, cause: Option<u64>, node: Option<NodeId>, kind: MarkKind) -> Self {
        Self { time, cause: cause.and_then(NonZeroU64::new), node, kind, signs: 0 }
    }

    const fn with(mut self, sign: u8, is_on: bool) -> Self {
        self.signs = self.signs & !sign | if is_on { sign } else { 0 };
        self
    }

    /// Sets whether the node's role changed, and whether the new one leads.
    pub(crate) fn with_new_role(self, role: Option<&str>) -> Self {
        let place = role.and_then(leading_place);
        let flags = self.signs % (1 << PLACE_SHIFT);
        let signs = flags | ((place.unwrap_or(0) as u8) << PLACE_SHIFT);
        Self { signs, ..self }.with(NEW_ROLE, role.is_some()).with(LEADS, place.is_some())
    }

    /// Sets whether the scenario narrates the event.
    pub(crate) const fn with_narration(self, is_so: bool) -> Self {
        self.with(NARRATED, is_so)
    }

    /// Sets whether a rule was violated.
    pub(crate) const fn with_violation(self, is_so: bool) -> Self {
        self.with(VIOLATED, is_so)
    }

    /// Sets whether a message that the node sent was lost at once.
    pub(crate) const fn with_loss(self, is_so: bool) -> Self {
        self.with(LOSES, is_so)
    }

    /// The event that caused it.
    pub fn cause(&self) -> Option<u64> {
        self.cause.map(NonZeroU64::get)
    }

    /// Whether the node's role changed.
    pub const fn has_new_role(&self) -> bool {
        self.signs & NEW_ROLE != 0
    }

    /// Whether the node's role changed to one that other nodes follow.
    pub const fn has_begun_to_lead(&self) -> bool {
        self.signs & LEADS != 0
    }

    /// The word of the role with which the node has begun to lead, such as `head`.
    pub(crate) fn leading_role(&self) -> Option<&'static str> {
        self.has_begun_to_lead().then(|| LEADING_ROLES[usize::from(self.signs >> PLACE_SHIFT)])
    }

    /// Whether the scenario narrates the event.
    pub const fn is_narrated(&self) -> bool {
        self.signs & NARRATED != 0
    }

    /// Whether a rule was violated at this event.
    pub const fn is_violation(&self) -> bool {
        self.signs & VIOLATED != 0
    }

    /// Whether a message that the node sent was lost at once.
    pub const fn loses(&self) -> bool {
        self.signs & LOSES != 0
    }

    /// Whether users want to stop here: at a fault, a change of role, a narrated event or a violation. The first role
    /// of a node that starts does not count.
    pub const fn is_landmark(&self) -> bool {
        match self.kind {
            MarkKind::Fault(_) => true,
            MarkKind::Start => self.is_narrated() || self.is_violation(),
            MarkKind::Arrive(_)
            | MarkKind::Timer
            | MarkKind::Synced
            | MarkKind::Ask
            | MarkKind::GiveUp
            | MarkKind::Panic => self.has_new_role() || self.is_narrated() || self.is_violation(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_keep_their_words() {
        for word in ActionKind::ALL.iter().map(|kind| kind.word()).chain(OTHERS) {
            assert_eq!(FaultWord::of(word).word(), word);
        }
        assert_eq!(FaultWord::of("juggle").word(), "");
        assert_eq!(FaultWord::of("crash").change(), NodeChange::Down);
    }

    #[test]
    fn a_mark_is_small() {
        assert_eq!(size_of::<Mark>(), 32);
    }
}
