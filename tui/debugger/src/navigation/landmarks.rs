//! Landmarks: important moments of the run, of all kinds or of one.

use orrery_explain::events::{Mark, MarkKind};

use crate::input::action::Action;
use crate::menus::menu::{Entry, Menu, Then};
use crate::state::model::Model;

/// The kind of landmark at which to stop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Landmarks {
    /// At all of them.
    All,
    /// Faults and interventions.
    Faults,
    /// Changes of a node's role.
    Roles,
    /// The headlines.
    #[default]
    Narrated,
    /// Operations that clients invoke or give up.
    Clients,
    /// Lost messages.
    Losses,
}

impl Landmarks {
    /// All kinds with their words.
    const KINDS: [(Self, &'static str); 6] = [
        (Self::Narrated, "the headlines, violated rules and the end"),
        (Self::All, "all: faults, new roles, narration, violated rules"),
        (Self::Faults, "faults and other interventions"),
        (Self::Roles, "changes of role"),
        (Self::Clients, "requests, and clients that give up"),
        (Self::Losses, "messages that are lost"),
    ];

    /// Whether the event is a landmark of this kind.
    fn has(self, mark: &Mark) -> bool {
        match self {
            Self::All => mark.is_landmark(),
            Self::Faults => matches!(mark.kind, MarkKind::Fault(_) | MarkKind::Panic),
            Self::Roles => mark.has_new_role() && mark.kind != MarkKind::Start,
            Self::Narrated => mark.is_narrated(),
            Self::Clients => matches!(mark.kind, MarkKind::Ask | MarkKind::GiveUp),
            Self::Losses => {
                use orrery_sim::step::Arrival::{CutOff, Damaged, Down};
                mark.loses() || matches!(mark.kind, MarkKind::Arrive(CutOff | Damaged | Down))
            }
        }
    }
}

impl Model {
    /// The next or the previous landmark of the selected kind. Of repeated sentences, only the last one counts.
    pub fn landmark(&self, is_forward: bool) -> Option<u64> {
        let merges = matches!(self.landmarks, Landmarks::All | Landmarks::Narrated);
        let mut event = self.landmark_from(self.cursor(), is_forward)?;
        while merges && self.is_repeated(event) {
            event = self.landmark_from(event, is_forward)?;
        }
        Some(event)
    }

    fn landmark_from(&self, here: u64, is_forward: bool) -> Option<u64> {
        let index = self.index();
        match (self.landmarks, is_forward) {
            (Landmarks::All, true) => index.landmark_after(here),
            (Landmarks::All, false) => index.landmark_before(here),
            (Landmarks::Narrated, true) => self.told_within(here + 1..u64::MAX).next(),
            (Landmarks::Narrated, false) => self.told_within(0..here).next_back(),
            (kind, true) => (here + 1..=self.last()).find(|event| self.is_one_of(kind, *event)),
            (kind, false) => (1..here).rev().find(|event| self.is_one_of(kind, *event)),
        }
    }

    pub(crate) fn is_one_of(&self, kind: Landmarks, event: u64) -> bool {
        self.mark(event).is_some_and(|mark| kind.has(mark))
            || kind == Landmarks::Narrated && self.is_told(event)
    }

    /// Asks at which landmarks to stop.
    pub(crate) fn open_landmarks(&mut self) {
        let entry = |(kind, words): (Landmarks, &str)| Entry {
            text: words.to_owned(),
            then: Then::Act(Action::LandmarksOf(kind)),
        };
        let chosen = Landmarks::KINDS.iter().position(|(kind, _)| *kind == self.landmarks);
        let menu = Menu::new("] and [ stop at", Landmarks::KINDS.map(entry).into());
        self.menus = vec![Menu { chosen: chosen.unwrap_or(0), ..menu }];
    }

    /// Stops at landmarks of this kind from now on.
    pub(crate) fn stop_at_landmarks(&mut self, kind: Landmarks) {
        self.landmarks = kind;
        let words = Landmarks::KINDS
            .iter()
            .find(|(candidate, _)| *candidate == kind)
            .map(|(_, words)| *words);
        self.say(format!("] and [ stop at {}", words.unwrap_or_default()));
    }
}
