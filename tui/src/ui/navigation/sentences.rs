//! The story of a run: its narration, and sentences for what the scenario could not foresee.

use orrery_harness::report::Failure;
use orrery_harness::session::{Row, RowKind};
use orrery_harness::standing::Standing;
use orrery_harness::{Mark, MarkKind};
use orrery_sim::plan::{Action as Intervention, ActionKind};
use orrery_sim::step::Arrival;

use crate::ui::state::model::Model;

impl Model {
    /// Whether the scenario has notes.
    pub(in crate::ui) fn is_narrated(&self) -> bool {
        self.session().has_sentences()
    }

    /// Whether the story has a sentence for an event.
    pub(in crate::ui) fn is_told(&self, event: u64) -> bool {
        let Some(mark) = self.mark(event) else { return false };
        mark.is_narrated()
            || self.index().violation() == Some(event)
            || self.story_end() == Some(event)
            || self.is_unforeseen(event, mark)
    }

    /// The events with a sentence, in order.
    pub(in crate::ui) fn told_events(&self) -> impl DoubleEndedIterator<Item = u64> {
        let landmarks = self.index().landmarks();
        let end = self.story_end().filter(|end| landmarks.last() != Some(end));
        landmarks.iter().copied().chain(end).filter(|event| self.is_told(*event))
    }

    fn story_end(&self) -> Option<u64> {
        let has_end = self.session().is_complete() && !self.is_free_play() && !self.is_hiding();
        has_end.then(|| self.last())
    }

    /// Most notes of a scenario fall silent after an intervention. Faults and new leaders then carry the story.
    fn is_unforeseen(&self, event: u64, mark: &Mark) -> bool {
        let is_changed = || {
            let first = self.session().case().and_then(|case| case.interventions.first());
            first.is_some_and(|item| item.behind() < Some(event))
        };
        match mark.kind {
            MarkKind::Fault(word) => match word.kind() {
                Some(ActionKind::Fire) => self.is_by_hand(event),
                // These keep other messages waiting while the user delivers one.
                Some(ActionKind::Delay) if self.is_free_play() => false,
                _ => word.traits().is_told && is_changed(),
            },
            _ => mark.has_begun_to_lead() && !self.is_free_play() && is_changed(),
        }
    }

    /// The sentence of the story for an event.
    pub fn told(&self, event: u64) -> Option<String> {
        let mark = self.mark(event)?;
        let mut parts = vec![];
        if mark.is_narrated() {
            parts.extend(self.sentence(event));
        } else if self.is_unforeseen(event, mark) {
            parts.push(self.unforeseen(&*self.row(event)?));
        }
        let report = self.session().report();
        if let Some(failure) = &report.violation
            && self.index().violation() == Some(event)
        {
            parts.push(format!("{}. Press ! to see why", self.failure_words(failure)));
        } else if self.story_end() == Some(event) {
            parts.push(format!("The run ends. Its verdict is {}", report.verdict.word()));
        }
        parts.into_iter().reduce(|first, second| {
            let stop = if first.ends_with(['.', '?', '!']) { "" } else { "." };
            format!("{first}{stop} {second}")
        })
    }

    fn failure_words(&self, failure: &Failure) -> String {
        if failure.is_goal() {
            return String::from("The run ends without reaching a goal");
        }
        Standing::of(self.session()).headline()
    }

    fn unforeseen(&self, row: &Row) -> String {
        let node = row.node.map(|node| node.to_string()).unwrap_or_default();
        let done = self.session().case().map_or(&[][..], |case| &case.interventions);
        let action = done.iter().find(|item| item.behind() == Some(row.number - 1));
        let sentence = match (action.map(|item| &item.action), &row.kind, &row.new_role) {
            (Some(Intervention::Deliver(_) | Intervention::Fire { .. }), ..) => self.forced_by(row),
            (Some(Intervention::Drop(message)), ..) => {
                Some(format!("The network loses a message from {} to {}", message.from, message.to))
            }
            (_, RowKind::Fault { word: "crash", .. }, _) => Some(format!("{node} crashes")),
            (_, RowKind::Fault { word: "restart", .. }, _) => Some(format!("{node} restarts")),
            (.., Some(role)) => Some(format!("{node} is now {role}")),
            _ => None,
        };
        let source = if action.is_some() { "Your change" } else { "The scenario's plan" };
        sentence.unwrap_or_else(|| format!("{source}: {}", row.title))
    }

    /// The arrival or the timeout that an intervention brings about.
    fn forced_by(&self, intervention: &Row) -> Option<String> {
        let row = self.row(intervention.number + 1).filter(|row| row.time == intervention.time)?;
        let node = row.node.filter(|node| Some(*node) == intervention.node)?;
        let RowKind::Arrive { message, fate, .. } = &row.kind else {
            return (row.kind == RowKind::Timer).then(|| format!("{node}'s {} fires", row.title));
        };
        let from = message.from;
        let words = row.payload.as_ref().unwrap_or(&row.title);
        Some(match fate {
            Arrival::Handled => format!("{node} receives from {from}: {words}"),
            Arrival::Down => format!("{node} is down, so it misses {from}'s {words}"),
            Arrival::CutOff => format!("{node} is cut off, so it misses {from}'s {words}"),
            Arrival::Damaged => format!("{node} discards a damaged message from {from}"),
            Arrival::Waits | Arrival::Clogged => format!("{node} cannot yet take {from}'s {words}"),
        })
    }
}
