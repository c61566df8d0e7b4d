//! The moments at which a swarm aims faults: those that the scenario chooses, those that the protocol names, and those
//! that follow from its vocabulary.
//!
//! If the scenario has a list, no others are used. Otherwise three tactics in four use the protocol's.

use orrery_sim::predicate::{EventKind, EventPattern};
use orrery_sim::random::Draw;
use orrery_sim::{Predicate, Vocabulary};

use crate::spec::case::CaseError;

/// The kinds of events from which moments are derived. Those that mark progress of a protocol are listed twice.
const DERIVED: [EventKind; 12] = [
    EventKind::Become,
    EventKind::Become,
    EventKind::Note,
    EventKind::Note,
    EventKind::Write,
    EventKind::Probe,
    EventKind::Send,
    EventKind::Send,
    EventKind::Deliver,
    EventKind::Timer,
    EventKind::Sync,
    EventKind::Restart,
];

/// The names that a protocol declares.
#[derive(Default)]
pub(crate) struct Names {
    pub moments: &'static [&'static str],
    pub vocabulary: Option<Vocabulary>,
    /// Whether faults use the probes and the site of a [simulated kernel](crate::protocol::kernel).
    pub aims_at_kernel: bool,
    /// Whether the nodes run on a simulated kernel. Its sites are faults, which only their own items may switch on.
    pub has_kernel: bool,
    /// Whether those faults stay within the counts and the time of the swarm.
    pub keeps_to_swarm: bool,
    pub few_runs: Option<super::FewRuns>,
    /// Whether some node ever has the role `leader`, if that is known.
    pub has_leader: Option<bool>,
    /// The nodes that clients ask, if any fault needs them.
    pub entries: Vec<orrery_sim::NodeId>,
}

/// The moments that the faults of a run can wait for.
pub(super) struct Moments {
    /// Those of the scenario, or else those of the protocol.
    listed: Vec<Predicate>,
    /// Whether there are derived moments besides.
    derives: bool,
    vocabulary: Option<Vocabulary>,
}

/// Parses a moment.
///
/// # Errors
/// If the text is no predicate.
pub fn moment(text: &str) -> Result<Predicate, CaseError> {
    let problem = match Predicate::parse(text) {
        Ok(moment) if moment.event.is_some() => return Ok(moment),
        Ok(_) => String::from("it needs an event, as in `note Elected` or `become leader`"),
        Err(error) => error.message,
    };
    Err(CaseError(format!("`{text}` is not a moment: {problem}")))
}

/// A random element; `None` if there is none.
pub(super) fn any_of<'a, T>(all: &'a [T], draw: &mut Draw<'_>) -> Option<&'a T> {
    all.get(draw.below(all.len().max(1) as u64) as usize)
}

impl Moments {
    /// The `chosen` moments of a scenario. If there are none, those that follow from `names`.
    pub(super) fn new(chosen: Vec<Predicate>, names: &Names) -> Result<Self, CaseError> {
        let vocabulary = names.vocabulary;
        if !chosen.is_empty() {
            return Ok(Self { listed: chosen, derives: false, vocabulary });
        }
        let read = |text: &&str| match &vocabulary {
            None => moment(text),
            Some(vocabulary) => moment(text)?
                .in_words_of(vocabulary)
                .map_err(|error| CaseError(format!("`{text}` is not a moment: {error}"))),
        };
        let listed = names.moments.iter().map(read).collect::<Result<_, _>>()?;
        Ok(Self { listed, derives: true, vocabulary })
    }

    /// Draws a moment. Three in four are listed ones, if there are any.
    pub(super) fn draw(&self, draw: &mut Draw<'_>) -> Predicate {
        let is_derived = self.derives && draw.below(4) == 0;
        match any_of(&self.listed, draw) {
            Some(moment) if !is_derived => moment.clone(),
            Some(_) | None => self.derive(draw),
        }
    }

    /// Draws a kind of event, and then one of its names. A rare message is thereby as likely as a frequent one.
    fn derive(&self, draw: &mut Draw<'_>) -> Predicate {
        let names = |kind: EventKind| Some(self.vocabulary?.of_event(kind)?.1);
        let occurs = |kind: &EventKind| names(*kind).is_none_or(|names| !names.is_empty());
        let kinds: Vec<EventKind> = DERIVED.into_iter().filter(occurs).collect();
        let kind = any_of(&kinds, draw).copied().unwrap_or(EventKind::Write);
        let names = names(kind).filter(|_| kind != EventKind::Write).unwrap_or_default();
        let name = any_of(&names, draw).map(ToString::to_string);
        Predicate::of_event(EventPattern { kind, name, from: None, to: None, on: None })
    }

    /// Draws a kind of message: one that a listed moment mentions, or else any that the protocol declares.
    pub(super) fn message(&self, draw: &mut Draw<'_>) -> Option<String> {
        let events = self.listed.iter().filter_map(|moment| moment.event.as_ref());
        let messages = events.filter(|event| event.kind.has_link());
        let listed: Vec<&str> = messages.filter_map(|event| event.name.as_deref()).collect();
        let declared = self.vocabulary.map(|vocabulary| vocabulary.messages).unwrap_or_default();
        any_of(if listed.is_empty() { declared } else { &listed }, draw).map(ToString::to_string)
    }
}
